/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_GROUP_H
#define GSK_MEMBER_GROUP_H

#include "member/sock.h"

/* Called by run.c under @lock for each action. */
void gsk_group_deliver(struct gsk_net *gn, void *host, struct gpe_rec *rec);
void gsk_group_deliver_unicast(struct gsk_net *gn, void *host, void *cookie,
			       struct gpe_rec *rec);
void gsk_slow_discard_agreed(struct gsk_net *gn, void *host);
void gsk_group_perm_changed(struct gsk_net *gn, void *host);
void gsk_group_member_gone(struct gsk_net *gn, void *cookie, int error,
			   u16 why);

bool gsk_is_self(struct gsk_net *gn, const struct gpe_addr *addr);
bool gsk_group_stats(struct gsk_net *gn, void *host, struct gsk_group_stats *f);
void gsk_sock_put_views(struct gsk_sock *gsk);
void gsk_sock_unlink(struct gsk_sock *gsk);
bool gsk_group_next_changed(struct gsk_net *gn, char *name, bool *last);
void gsk_group_destroy_all(struct gsk_net *gn);

#endif /* GSK_MEMBER_GROUP_H */
