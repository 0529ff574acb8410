/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_CORE_SYSCTL_H
#define GSK_CORE_SYSCTL_H

#include "core/net.h"

bool gsk_userns_barred(const struct user_namespace *ns);
int gsk_sysctl_init(struct gsk_net *gn);
void gsk_sysctl_exit(struct gsk_net *gn);
unsigned int gsk_limit(const struct gsk_net *gn, enum gsk_limit which);

#endif /* GSK_CORE_SYSCTL_H */
