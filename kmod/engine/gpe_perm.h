/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Permissions. A group has an owner, a group of users and a mode, as a file has:
 * to read it means to join it and to look at it, to write means to send.
 *
 * Rank 0 checks it when it writes the join into the log: there the group exists,
 * or is made with this very join, so there is no time in between. Only the
 * kernel of the member's node knows which further groups its user is in. So the
 * request names them (struct gpe_cred).
 */
#ifndef GPE_PERM_H
#define GPE_PERM_H

#include "gpe_env.h"

#define GPE_MAY_READ	4
#define GPE_MAY_WRITE	2
/* The bits that a mode can have: each of the two, for owner, group and others. */
#define GPE_MODES	0666

/* A mask of these says which of user, group and mode change. */
#define GPE_PERM_UID	1
#define GPE_PERM_GID	2
#define GPE_PERM_MODE	4
#define GPE_PERM_ALL	7

/* User and group of a process that is not known. */
#define GPE_NOBODY	U32_MAX

/* Further groups that a request has room for. */
#define GPE_CRED_GROUPS_MAX 12

/**
 * struct gpe_cred - rights of a process, besides those of its user and group
 * @privileged: it may do all
 * @truncated: it is in more groups than @groups has room for
 * @n_groups: how many of @groups there are
 * @groups: groups that it is in, as numbers of the initial user namespace. If there
 *	are too many, the one that decides has to be the first
 */
struct gpe_cred {
	bool privileged;
	bool truncated;
	u8 n_groups;
	u32 groups[GPE_CRED_GROUPS_MAX];
};

/**
 * struct gpe_perm - owner and mode of a group
 * @uid: its owner, as a number of the initial user namespace
 * @gid: its group, likewise
 * @mode: mask of GPE_MODES
 */
struct gpe_perm {
	u32 uid;
	u32 gid;
	u16 mode;
};

/**
 * gpe_perm_set() - change owner and mode
 * @perm: those of a group
 * @to: new values
 * @what: mask of GPE_PERM_*: which of them count
 */
static inline void gpe_perm_set(struct gpe_perm *perm,
				const struct gpe_perm *to, u8 what)
{
	if (what & GPE_PERM_UID)
		perm->uid = to->uid;
	if (what & GPE_PERM_GID)
		perm->gid = to->gid;
	if (what & GPE_PERM_MODE)
		perm->mode = to->mode;
}

/**
 * gpe_may_change() - may a process give a group another owner or mode?
 * @is: of the group
 * @to: new values
 * @what: mask of GPE_PERM_*: which of them count
 * @uid: user of the process
 * @who: its further rights; of @also only @to->gid counts
 *
 * As with files: the owner may change the mode, and hand the group to another group
 * of users that he is in.
 */
bool gpe_may_change(const struct gpe_perm *is, const struct gpe_perm *to,
		    u8 what, u32 uid, const struct gpe_cred *who);

/**
 * gpe_may() - what a process may do with a group
 * @perm: of the group
 * @uid: user of the process
 * @gid: its group
 * @who: its further rights
 *
 * If the process is in groups that @who does not name, it may do what both the
 * group and all others may.
 *
 * Return: mask of GPE_MAY_*.
 */
u8 gpe_may(const struct gpe_perm *perm, u32 uid, u32 gid,
	   const struct gpe_cred *who);

#endif /* GPE_PERM_H */
