/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Access control. Like a file, a group has an owner, a Unix group and a mode.
 * Read permission allows joining and inspecting the group, write permission
 * sending.
 *
 * The coordinator node checks access when it writes the join to the directory
 * log. At that point the group exists or is created by this join, so the check
 * cannot race. Only the member's node knows the supplementary groups, so the
 * request carries them.
 */
#ifndef GPE_ACCESS_H
#define GPE_ACCESS_H

#include "gpe_env.h"

#define GPE_MAY_READ 4
#define GPE_MAY_WRITE 2
/* Valid mode bits: read and write for owner, group and others. */
#define GPE_MODES 0666

/* Attributes that a permission change sets. */
#define GPE_PERM_UID 1
#define GPE_PERM_GID 2
#define GPE_PERM_MODE 4
#define GPE_PERM_ALL 7
/* Changes no attribute, but evicts a member or client, which the owner may do. */
#define GPE_PERM_EVICT 8

/* Uid and gid of an unknown process. */
#define GPE_NOBODY U32_MAX

/* Supplementary groups that fit into a request. */
#define GPE_CRED_GROUPS_MAX 12

/**
 * struct gpe_cred - credentials of a process, besides its uid and gid
 * @privileged: bypasses all permission checks
 * @truncated: the process has more supplementary groups than fit into @groups
 * @n_groups: entries in @groups
 * @groups: supplementary gids in the initial user namespace. If @truncated, the
 *	gid that decides the check must come first
 */
struct gpe_cred {
	bool privileged;
	bool truncated;
	u8 n_groups;
	u32 groups[GPE_CRED_GROUPS_MAX];
};

/* Owner and mode of a group. The ids are of the initial user namespace. */
struct gpe_perm {
	u32 uid;
	u32 gid;
	u16 mode;
	bool assigned; /* @uid was changed, which takes privilege */
};

/*
 * Return true if the process with @uid and @cred may change the attributes in
 * @mask from @cur to @to. As with files, the owner may change the mode, and may
 * change the gid to one of the owner's supplementary groups.
 */
bool gpe_may_change(const struct gpe_perm *cur, const struct gpe_perm *to,
		    u8 mask, u32 uid, const struct gpe_cred *cred);

/*
 * Return the access (GPE_MAY_*) that @perm grants to a process. If its group
 * list is truncated and has no match, return what both "group" and "others" may
 * do.
 */
u8 gpe_may(const struct gpe_perm *perm, u32 uid, u32 gid,
	   const struct gpe_cred *cred);

#endif /* GPE_ACCESS_H */
