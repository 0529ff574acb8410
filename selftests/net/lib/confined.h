/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Keeps test programs from running where they would do harm. They change links, the
 * node's settings and files with fixed names, so they need a test guest or the sandbox
 * of ../sandbox.sh. Anywhere else, a program that includes this file skips itself.
 */
#ifndef CONFINED_H
#define CONFINED_H

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "kselftest.h"

/* Whether the machine exists only for tests. ../../vm/init creates the file. */
static inline bool in_guest(void)
{
	return !access("/gsock-test-guest", F_OK);
}

static void __attribute__((constructor)) skip_unless_confined(void)
{
	if (in_guest() || !access("/gsock-test-sandbox", F_OK))
		return;

	printf("1..0 # SKIP run this program with selftests/net/sandbox.sh\n");
	exit(KSFT_SKIP);
}

/*
 * NEEDS_GUEST() - at file scope: the program affects the whole machine, so the sandbox
 * does not suffice. @reason is a string literal that says how.
 */
#define NEEDS_GUEST(reason)							\
	static void __attribute__((constructor)) skip_unless_in_guest(void)	\
	{									\
		if (in_guest())							\
			return;							\
		puts("1..0 # SKIP needs a machine of its own: " reason);	\
		exit(KSFT_SKIP);						\
	}

#endif /* CONFINED_H */
