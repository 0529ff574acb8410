/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_WAKE_H
#define GSK_MEMBER_WAKE_H

#include "member/group.h"

#define GSK_WAKE_READ 1 /* sk_data_ready() */
#define GSK_WAKE_WRITE 2 /* sk_write_space() */
#define GSK_WAKE_STATE 4 /* sk_state_change() */

/* Whole jiffies for which signals or wake-ups, whose cost users choose, keep softirqs off. */
#define GSK_SOFTIRQ_SLICE 1

/**
 * struct gsk_sock_wake - pending wake-ups of a socket
 * @sk: the socket
 * @node: in gn->wake_list or gn->wake_backlog while @flags is not 0; holds the socket
 * @flags: mask of GSK_WAKE_*
 * @gen: incremented under gn->lock whenever a refused send is worth retrying
 */
struct gsk_sock_wake {
	struct sock *sk;
	struct llist_node node;
	atomic_t flags;
	u32 gen;
};

void gsk_wake_init(struct gsk_net *gn);
void gsk_wake_exit(struct gsk_net *gn);
void gsk_wake_group(struct gsk_net *gn, struct gsk_group *grp);
void gsk_wake_flush(struct gsk_net *gn);
void gsk_wake(struct gsk_net *gn, struct gsk_sock_wake *wake, int what);
void gsk_wake_sock(struct gsk_sock *gsk, int what);
void gsk_wake_senders(struct gsk_sock *gsk);
void gsk_wake_declines(struct gsk_sock *gsk);
void gsk_wake_request_space(struct gsk_sock *gsk);
void gsk_wake_blocked(struct gsk_group *grp);

#endif /* GSK_MEMBER_WAKE_H */
