/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_PRINCIPAL_H
#define GSK_MEMBER_PRINCIPAL_H

#include "core/container.h"

/**
 * struct gsk_principal - on whose behalf a socket or a request acts
 * @cred: the credentials of the process
 * @container: its attached container, or NULL. The ids and capabilities of a
 *	process in a container count for nothing
 * @privileged: the process may configure the node
 *
 * Whoever keeps a principal holds references to @cred and @container.
 */
struct gsk_principal {
	const struct cred *cred;
	struct gsk_container *container;
	bool privileged;
};

struct gsk_principal gsk_principal_current(const struct gsk_net *gn,
					   struct gsk_container *container);
u32 gsk_principal_uid(const struct gsk_principal *who);
u32 gsk_principal_gid(const struct gsk_principal *who);
int gsk_principal_cred(const struct gsk_net *gn,
		       const struct gsk_principal *who, const char *name,
		       struct gpe_cred *cred);
bool gsk_principal_may_join(const struct gsk_net *gn,
			    const struct gsk_principal *who, const char *name);
bool gsk_principal_may_inspect(const struct gsk_net *gn,
			       const struct gsk_principal *who,
			       const char *name, const struct gpe_perm *perm);
bool gsk_principal_may_tap(const struct gsk_net *gn,
			   const struct gsk_principal *who, const char *name,
			   const struct gpe_props *props);

/* The owner and mode of a group that a member with an access grant creates. */
extern const struct gpe_perm gsk_managed_perm;

#endif /* GSK_MEMBER_PRINCIPAL_H */
