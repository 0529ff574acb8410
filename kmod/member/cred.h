/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_CRED_H
#define GSK_MEMBER_CRED_H

#include "member/sock.h"

int gsk_cred_of(const struct gsk_sock *gsk, const char *name,
		struct gpe_cred *cred);
int gsk_cred_set(struct gsk_sock *gsk, const char *name, struct gpe_cred *cred);
int gsk_cred_join(struct gsk_sock *gsk, struct gpe_ev_join *join);
bool gsk_cred_changed(const struct gsk_sock *gsk);
const struct gpe_member *gsk_view_find_member(const struct gpe_view *view,
					      const struct gpe_addr *addr,
					      bool client);
void gsk_cred_put_cmsg(struct gsk_sock *gsk, struct msghdr *msg,
		       const struct gpe_msg_info *info);
u32 gsk_cred_msg_flags(const struct gsk_sock *gsk,
		       const struct gpe_msg_info *info);
bool gsk_may_inspect(const struct gsk_net *gn, struct gsk_container *container,
		     const char *name, const struct gpe_perm *perm);
int gsk_user_find_group(const struct gsk_node_ref *ref, const char *name,
			struct gpe_group_info *info);
const struct cred *gsk_user_as_opener(const struct sk_buff *req);

#endif /* GSK_MEMBER_CRED_H */
