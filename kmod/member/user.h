/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_USER_H
#define GSK_MEMBER_USER_H

#include "member/sock.h"

struct gsk_user *gsk_user_new(struct gsk_sock *gsk);
int gsk_user_join(struct gsk_sock *gsk, struct gsk_user **fresh, bool first);
int gsk_user_charge(struct gsk_sock *gsk, int bytes);
void gsk_user_leave(struct gsk_sock *gsk);
bool gsk_user_privileged(const struct gsk_net *gn);
void gsk_user_cred(struct gsk_net *gn, const char *name, struct gpe_cred *who);
struct gpe_perm gsk_user_initial_perm(const struct gsk_sock *gsk);
int gsk_user_find_group(const struct gsk_net *gn, const char *name,
			struct gpe_group_info *info);
int gsk_user_next_group(const struct gsk_net *gn, u64 gid,
			struct gpe_group_info *info);
bool gsk_group_is_public(struct gsk_net *gn, const char *name);

#endif /* GSK_MEMBER_USER_H */
