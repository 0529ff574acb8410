/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_USER_QUOTA_H
#define GSK_MEMBER_USER_QUOTA_H

#include "core/net.h"

struct gsk_quota *gsk_quota_get(const struct user_namespace *ns, kuid_t uid);
void gsk_quota_put(struct gsk_quota *quota);
int gsk_quota_charge(struct gsk_quota *quota, long kbytes);

#endif /* GSK_MEMBER_USER_QUOTA_H */
