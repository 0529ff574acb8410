/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Assertions, which the toolkit's simulator and fuzzers check. */
#ifndef KIT_INVARIANT_H
#define KIT_INVARIANT_H

#include <stdbool.h>

#ifdef KIT_ASSERTIONS
/* The simulator implements this. It returns only in a run of a mutant. */
void kit_assert_failed(const char *cond, const char *file, int line);
#endif

/**
 * KIT_ASSERT() - state what the code relies on, or what it keeps true
 * @cond: the invariant, which must have no side effect
 *
 * The libraries and commands only compile @cond, so they neither pay for it nor stop.
 *
 * No message, no request, no content of a disk and no failed allocation may be able to make
 * @cond false: such input is validated.
 */
#ifdef KIT_ASSERTIONS
#define KIT_ASSERT(cond) \
	((cond) ? (void)0 : kit_assert_failed(#cond, __FILE__, __LINE__))
#else
#define KIT_ASSERT(cond) ((void)(false && (cond)))
#endif

#endif /* KIT_INVARIANT_H */
