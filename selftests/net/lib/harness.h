/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The kselftest harness, with a longer timeout per test: the default of 30 s is
 * too short for a debug kernel. The guest as a whole has a separate timeout.
 */
#ifndef HARNESS_H
#define HARNESS_H

#include "kselftest_harness.h"
#include "confined.h"
#include "deadline.h"

#undef TEST_TIMEOUT_DEFAULT
#define TEST_TIMEOUT_DEFAULT 600

/* Skip one test in the sandbox; see NEEDS_GUEST() in confined.h. */
#define SKIP_UNLESS_GUEST(reason)						\
	do {									\
		if (!in_guest())						\
			SKIP(return, "needs a machine of its own: " reason);	\
	} while (0)

#endif /* HARNESS_H */
