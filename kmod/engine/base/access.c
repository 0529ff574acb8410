// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Permission checks for groups; see gpe_access.h. */
#include "gpe_access.h"

static bool gpe_cred_has_id(const struct gpe_cred *cred, u32 id)
{
	u32 i;

	for (i = 0; i < cred->n_ids; i++)
		if (cred->ids[i] == id)
			return true;
	return false;
}

enum gpe_share gpe_cred_share(u32 uid, const struct gpe_cred *cred)
{
	if (cred->privileged || uid == 0)
		return GPE_SHARE_ALL;
	return cred->grant ? GPE_SHARE_HIGH : GPE_SHARE_LOW;
}

u8 gpe_may(const struct gpe_perm *perm, u32 gid, const struct gpe_cred *cred)
{
	/* The mode has three bits for each class, like that of a file. */
	u8 group = (perm->mode >> 3) & 7;
	u8 others = perm->mode & 7;

	if (gid == perm->gid || gpe_cred_has_id(cred, perm->gid))
		return group;

	/*
	 * A request has room for only some of the supplementary groups. With an
	 * incomplete list, the user may be in either class.
	 */
	if (cred->truncated)
		return group & others;
	return others;
}

enum gpe_role gpe_role(const struct gpe_perm *perm, u32 uid, u32 gid,
		       const struct gpe_cred *cred)
{
	if (perm->closing)
		return GPE_ROLE_NONE;
	if (cred->grant)
		return cred->grant;

	/* The mode does not restrict the owner, who could change it. */
	if (cred->privileged || uid == perm->uid)
		return GPE_ROLE_OWNER;

	switch (gpe_may(perm, gid, cred)) {
	case GPE_MAY_READ | GPE_MAY_WRITE:
		return GPE_ROLE_MEMBER;
	case GPE_MAY_WRITE:
		return GPE_ROLE_CLIENT;
	case GPE_MAY_READ:
		return GPE_ROLE_READER;
	default:
		return GPE_ROLE_NONE;
	}
}

bool gpe_owner_trusted(const struct gpe_perm *own, const struct gpe_perm *cur,
		       const struct gpe_cred *cred)
{
	/* Only one gid of the owner is known. */
	const struct gpe_cred owner = { .truncated = true };

	if (cur->uid == 0 || cur->managed || cur->uid == own->uid)
		return true;
	if (cred->grant)
		return gpe_cred_has_id(cred, cur->uid);
	if (cur->uid == cred->trusted_uid)
		return true;

	/* A user who could join the process's own group is trusted anyway. */
	return gpe_role(own, cur->uid, cur->gid, &owner) >= GPE_ROLE_MEMBER;
}

bool gpe_may_change(const struct gpe_perm *cur, const struct gpe_perm *to,
		    u8 mask, u32 uid, const struct gpe_cred *cred)
{
	bool new_owner = (mask & GPE_PERM_UID) && to->uid != cur->uid;
	bool new_group = (mask & GPE_PERM_GID) && to->gid != cur->gid;
	enum gpe_role role = gpe_role(cur, uid, GPE_NOBODY, cred);

	/* Nothing may readmit the sockets of a group that has lost its name. */
	if (cur->closing)
		return false;
	if (cred->privileged)
		return true;

	/* An adoption only carries out the administrator's rule, and evicts nobody. */
	if (mask == GPE_PERM_MANAGE)
		return role >= GPE_ROLE_MEMBER && cred->reserved &&
		       !to->closing;

	if (role != GPE_ROLE_OWNER)
		return false;
	if (mask == GPE_PERM_EVICT)
		return true;
	if (mask & ~GPE_PERM_ALL || cur->managed || cred->grant)
		return false;

	/* As for a file: the owner may set the mode, and any of its own groups. */
	return !new_owner && (!new_group || gpe_cred_has_id(cred, to->gid));
}
