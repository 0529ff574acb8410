/* SPDX-License-Identifier: GPL-2.0 */
/* For tests that act as the owner of a user namespace. */
#ifndef USERNS_H
#define USERNS_H

#include <sched.h>
#include <stdio.h>
#include <sys/prctl.h>
#include "sockets.h"

/* Switch permanently to @uid, and become root of a new user namespace. Return 0 or -1. */
static inline int become_tenant(uid_t uid)
{
	char map[32];

	snprintf(map, sizeof(map), "0 %u 1", uid);
	if (setresgid(uid, uid, uid) || setresuid(uid, uid, uid) ||
	    prctl(PR_SET_DUMPABLE, 1) || unshare(CLONE_NEWUSER))
		return -1;
	return put_file("/proc/self/uid_map", map) ? -1 : 0;
}

#endif /* USERNS_H */
