/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_QUERY_H
#define GSK_MEMBER_QUERY_H

#include "core/net.h"

/**
 * struct gsk_decline - a negative reply to a query that a member will not read
 * @list: in gsk_sock.query.declines
 * @rec: the query; the decline holds one of its credit_refs
 */
struct gsk_decline {
	struct list_head list;
	struct gpe_rec *rec;
};

/**
 * struct gsk_sock_query - the open queries of a socket, under gn->lock
 * @list: struct gsk_query, each until its last reply or failure has been read
 * @n: length of @list
 * @last_id: the last query number used on the wire
 * @rejoins: number of times that the socket has joined its group again
 * @unchecked_view: log position of the last view that delivery had no budget to
 *	check against @list. Views up to there are checked at the cursor
 * @timer: expires at the earliest timeout in @list; holds the socket
 * @declines: struct gsk_decline to be sent on behalf of this socket
 * @declines_cost: flow-control cost of the queries in @declines
 * @declines_node: in gn->declines while @declines is worth trying to send;
 *	holds the socket. Otherwise the engine holds it while @declines has entries
 * @spare: the entry to use if an allocation fails; free if its rec is NULL
 */
struct gsk_sock_query {
	struct list_head list;
	u32 n;
	u32 last_id;
	u32 rejoins;
	u64 unchecked_view;
	struct timer_list timer;
	struct list_head declines;
	u64 declines_cost;
	struct list_head declines_node;
	struct gsk_decline spare;
};

int gsk_query_new(struct gsk_sock *gsk, const struct group_query *in,
		  struct gpe_ev_submit *ev);
void gsk_query_abort(struct gsk_sock *gsk, u32 id);
int gsk_query_cancel(struct gsk_sock *gsk, u32 user_id);
void gsk_query_end_all(struct gsk_sock *gsk);
void gsk_query_purge(struct gsk_sock *gsk);
void gsk_query_timeout(struct timer_list *t);
u32 gsk_query_outstanding(const struct gsk_sock *gsk, struct gpe_addr *targets);
bool gsk_query_sent(struct gsk_sock *gsk, const struct gpe_ev_submit *ev);
int gsk_query_check_view(struct gsk_sock *gsk, const struct gpe_rec *rec);
bool gsk_query_match_reply(struct gsk_sock *gsk, const struct gpe_rec *rec);
u64 gsk_query_failure_pos(const struct gsk_sock *gsk);
struct gpe_addr gsk_query_failure_read(struct gsk_sock *gsk, bool consume,
				       struct group_reply *reply);
void gsk_query_reply_read(struct gsk_sock *gsk, u32 id, bool consume,
			  struct group_reply *reply);
void gsk_query_declined(struct gsk_sock *gsk, const struct gpe_msg_info *info);

#endif /* GSK_MEMBER_QUERY_H */
