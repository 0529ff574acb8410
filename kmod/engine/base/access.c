// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Permission checks for groups; see gpe_access.h. */
#include "gpe_access.h"

u8 gpe_may(const struct gpe_perm *perm, u32 uid, u32 gid,
	   const struct gpe_cred *who)
{
	u8 group = perm->mode >> 3 & 7, others = perm->mode & 7;
	u32 i;

	if (who->privileged)
		return GPE_MAY_READ | GPE_MAY_WRITE;
	if (uid == perm->uid)
		return perm->mode >> 6 & 7;
	if (gid == perm->gid)
		return group;
	for (i = 0; i < who->n_groups; i++)
		if (who->groups[i] == perm->gid)
			return group;
	return who->truncated ? group & others : others;
}

bool gpe_may_change(const struct gpe_perm *is, const struct gpe_perm *to,
		    u8 what, u32 uid, const struct gpe_cred *who)
{
	u32 i = 0;

	if (who->privileged)
		return true;
	if (uid != is->uid || (what & GPE_PERM_UID && to->uid != is->uid))
		return false;
	if (!(what & GPE_PERM_GID) || to->gid == is->gid)
		return true;
	while (i < who->n_groups && who->groups[i] != to->gid)
		i++;
	return i < who->n_groups;
}
