/* SPDX-License-Identifier: GPL-2.0 */
/* Questions that sockets have asked, and who is to answer them. */
#ifndef GSK_MEMBER_QUERY_H
#define GSK_MEMBER_QUERY_H

#include "member/sock.h"

/**
 * struct gsk_query_failure - why an answer does not come
 * @from: the member that does not answer; all 0: there was nobody to ask
 * @reply: what the program reads
 */
struct gsk_query_failure {
	struct gpe_addr from;
	struct group_reply reply;
};

/**
 * struct gsk_decline - a member of this node has not read a question
 * @list: in gn->declines, under gn->lock
 * @port: of the member
 * @to: the sender of the question
 * @number: of the question
 * @refused: it could not be sent, when gsk_sock.wake_gen was @gen
 * @gen: the socket's wake_gen at the last attempt to send
 */
struct gsk_decline {
	struct list_head list;
	u32 port;
	struct gpe_addr to;
	u32 number;
	bool refused;
	u32 gen;
};

/* Has the socket questions that are not over? */
static inline bool gsk_has_queries(const struct gsk_sock *gsk)
{
	return unlikely(!list_empty(&gsk->queries));
}

/*
 * Before a question is sent: reserves a number for it, and sets that in @ev, which is
 * not kept. The question stays until gsk_query_sent() or gsk_query_cancel().
 * Returns 0, -EALREADY, -ENOBUFS, -ENOMEM.
 */
int gsk_query_new(struct gsk_sock *gsk, const struct group_query *in,
		  struct gpe_ev_submit *ev);
/* Frees question @nr, which could not be sent; gn->lock not held. */
void gsk_query_cancel(struct gsk_sock *gsk, u32 nr);
/* The socket is closed; gn->lock not held. May sleep. */
void gsk_query_purge(struct gsk_sock *gsk);
/* The time of a question is over. */
void gsk_query_timeout(struct timer_list *t);

/* The functions below are called under gn->lock. */

/*
 * The engine has just accepted the question @ev. Takes over the reference to
 * @ev->view. Returns whether there are reasons to be read.
 */
bool gsk_query_sent(struct gsk_sock *gsk, const struct gpe_ev_submit *ev);
/*
 * Compares the questions with a view: it may lack members who were to answer. Returns 1
 * if that has made reasons to be read, else 0; or -EAGAIN when the budget of the hold is
 * used up. Then the next call for this view continues.
 */
int gsk_query_check_view(struct gsk_sock *gsk, const struct gpe_rec *rec);
/* Is this answer, for this socket alone, one that is waited for? */
bool gsk_query_match_reply(struct gsk_sock *gsk, const struct gpe_rec *rec);
/*
 * Is there a reason to be read before a record at position @pos of the log? If
 * @out is set it gets the reason, which then counts as read if @pass.
 */
bool gsk_query_next_failure(struct gsk_sock *gsk, u64 pos,
			    struct gsk_query_failure *out, bool pass);
/*
 * An answer to question @nr is read. Fills in the number that the program gave it,
 * and how many answers and reasons are to be read after this one.
 */
void gsk_query_reply_read(struct gsk_sock *gsk, u32 nr, bool pass,
			  struct group_reply *ans);

/* The socket does not read this message: if it is a question, declines it. */
void gsk_query_decline(struct gsk_sock *gsk, const struct gpe_rec *rec);
/* The same if its member may not answer, since it may not write to the group. */
static inline void gsk_query_check_access(struct gsk_sock *gsk,
					  const struct gpe_rec *rec)
{
	if (unlikely(rec->rpc == GPE_RPC_QUERY) &&
	    !gpe_may_send(gsk->gn->node, gsk->port))
		gsk_query_decline(gsk, rec);
}

/* The node ends. */
void gsk_query_purge_declines(struct gsk_net *gn);

#endif /* GSK_MEMBER_QUERY_H */
