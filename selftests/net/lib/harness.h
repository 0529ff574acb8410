/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The kselftest harness, with a longer timeout per test: the default of 30 s is
 * too short for a debug kernel. The guest as a whole has a separate timeout.
 */
#ifndef HARNESS_H
#define HARNESS_H

#include "kselftest_harness.h"
#include "deadline.h"

#undef TEST_TIMEOUT_DEFAULT
#define TEST_TIMEOUT_DEFAULT 600

#endif /* HARNESS_H */
