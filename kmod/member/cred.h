/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_CRED_H
#define GSK_MEMBER_CRED_H

#include "member/sock.h"

struct gpe_ident *gsk_cred_new_ident(struct gsk_sock *gsk);
bool gsk_cred_changed(const struct gsk_sock *gsk);
const struct gpe_member *gsk_view_find_member(const struct gpe_view *view,
					      const struct gpe_addr *addr,
					      bool client);
void gsk_cred_put_cmsg(struct gsk_sock *gsk, struct msghdr *msg,
		       const struct gpe_msg_info *info);

#endif /* GSK_MEMBER_CRED_H */
