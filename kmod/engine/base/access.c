// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Permission checks for groups; see gpe_access.h. */
#include "gpe_access.h"

/* Return true if @gid is among the groups that @cred lists. */
static bool gpe_cred_has_group(const struct gpe_cred *cred, u32 gid)
{
	u32 i;

	for (i = 0; i < cred->n_groups; i++)
		if (cred->groups[i] == gid)
			return true;
	return false;
}

u8 gpe_may(const struct gpe_perm *perm, u32 uid, u32 gid,
	   const struct gpe_cred *cred)
{
	/* The mode has three bits for each class, like that of a file. */
	u8 owner = (perm->mode >> 6) & 7;
	u8 group = (perm->mode >> 3) & 7;
	u8 others = perm->mode & 7;

	if (cred->privileged)
		return GPE_MAY_READ | GPE_MAY_WRITE;
	if (uid == perm->uid)
		return owner;
	if (gid == perm->gid || gpe_cred_has_group(cred, perm->gid))
		return group;

	/*
	 * A request has room for only some of the supplementary groups. With an
	 * incomplete list, the user may be in either class.
	 */
	if (cred->truncated)
		return group & others;
	return others;
}

bool gpe_may_change(const struct gpe_perm *cur, const struct gpe_perm *to,
		    u8 mask, u32 uid, const struct gpe_cred *cred)
{
	bool new_owner = (mask & GPE_PERM_UID) && to->uid != cur->uid;
	bool new_group = (mask & GPE_PERM_GID) && to->gid != cur->gid;

	if (cred->privileged)
		return true;

	/* As for a file: the owner may set the mode, and any of its own groups. */
	if (uid != cur->uid || new_owner)
		return false;
	return !new_group || gpe_cred_has_group(cred, to->gid);
}
