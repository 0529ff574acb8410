// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Permission checks for groups; see gpe_access.h. */
#include "gpe_access.h"

u8 gpe_may(const struct gpe_perm *perm, u32 uid, u32 gid,
	   const struct gpe_cred *cred)
{
	u8 group = perm->mode >> 3 & 7, others = perm->mode & 7;
	u32 i;

	if (cred->privileged)
		return GPE_MAY_READ | GPE_MAY_WRITE;
	if (uid == perm->uid)
		return perm->mode >> 6 & 7;
	if (gid == perm->gid)
		return group;
	for (i = 0; i < cred->n_groups; i++)
		if (cred->groups[i] == perm->gid)
			return group;
	return cred->truncated ? group & others : others;
}

bool gpe_may_change(const struct gpe_perm *cur, const struct gpe_perm *to,
		    u8 mask, u32 uid, const struct gpe_cred *cred)
{
	u32 i = 0;

	if (cred->privileged)
		return true;
	if (uid != cur->uid || (mask & GPE_PERM_UID && to->uid != cur->uid))
		return false;
	if (!(mask & GPE_PERM_GID) || to->gid == cur->gid)
		return true;
	while (i < cred->n_groups && cred->groups[i] != to->gid)
		i++;
	return i < cred->n_groups;
}
