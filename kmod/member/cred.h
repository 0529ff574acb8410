/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_CRED_H
#define GSK_MEMBER_CRED_H

#include "member/sock.h"

struct gpe_ident *gsk_ident_new(struct gsk_sock *gsk);
bool gsk_ident_other(const struct gsk_sock *gsk);
const struct gpe_member *gsk_view_entry(const struct gpe_view *view,
					const struct gpe_addr *addr);
void gsk_put_creds(struct gsk_sock *gsk, struct msghdr *msg,
		   const struct gpe_msg_info *info);

#endif /* GSK_MEMBER_CRED_H */
