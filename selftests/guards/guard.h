/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The run-time part of guards.py, which rewrites each "if (COND)" of a source as
 * "if ((COND) && GUARD_ENABLED("FILE:LINE"))". The environment controls the guards:
 *
 *	GUARD_DISABLED	the FILE:LINE of the guard whose condition is always false
 *	GUARD_LOG	a file that gets the FILE:LINE of each guard whose condition was true
 */
#ifndef GUARD_H
#define GUARD_H

enum guard_state { GUARD_UNKNOWN, GUARD_ON, GUARD_OFF };

enum guard_state guard_look_up(const char *name);

/* Each guard consults the environment only once, so that the tests keep their speed. */
#define GUARD_ENABLED(name)                           \
	({                                            \
		static enum guard_state state_;       \
		if (state_ == GUARD_UNKNOWN)          \
			state_ = guard_look_up(name); \
		state_ == GUARD_ON;                   \
	})

#endif /* GUARD_H */
