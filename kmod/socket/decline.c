// SPDX-License-Identifier: GPL-2.0
/*
 * Group RPC: send negative replies on behalf of members that will not read a
 * query, so that the querier need not wait. member/query.c queues these
 * declines.
 */
#include <linux/slab.h>
#include "member/query.h"
#include "member/sock.h"
#include "node/run.h"
#include "socket/decline.h"

/*
 * Maximum number of negative replies (declines) kept for a retry while flow
 * control blocks them. Further ones are dropped, so that they cannot fill the
 * node's list, unless their user has at most GSK_DECLINES_USER_MIN pending.
 */
#define GSK_DECLINES_BLOCKED_MAX 256
#define GSK_DECLINES_USER_MIN 32

/* Send a negative reply. Return false if flow control blocks it for now. */
static bool gsk_decline_send(struct gsk_sock *gsk,
			     const struct gsk_decline *decline)
{
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };

	ev.submit.handle = &gsk->local;
	ev.submit.own_copy = true;
	ev.submit.unicast = true;
	ev.submit.dst = decline->to;
	ev.submit.rpc = GPE_RPC_DECLINE;
	ev.submit.query_id = decline->number;
	ev.submit.level = GPE_LEVEL_DEFAULT;
	gsk_run_task(gsk->gn, &ev);
	return ev.submit.ret != -EAGAIN;
}

/* Worker: send the queued negative replies, and keep the blocked ones. */
void gsk_declines_send(struct gsk_net *gn)
{
	struct gsk_decline *decline, *next;
	struct gsk_sock *gsk;
	LIST_HEAD(pending);
	u32 kept = 0;

	spin_lock_bh(&gn->lock);
	list_splice_init(&gn->declines, &pending);
	list_for_each_entry_safe(decline, next, &pending, list) {
		gsk = xa_load(&gn->socks, decline->port);
		if (gsk &&
		    (!decline->refused || decline->gen != gsk->wake.gen)) {
			decline->gen = gsk->wake.gen;
			sock_hold(&gsk->sk);
			spin_unlock_bh(&gn->lock);
			decline->refused = !gsk_decline_send(gsk, decline);
			sock_put(&gsk->sk);
			cond_resched();
			spin_lock_bh(&gn->lock);
			/* The socket may have left its group meanwhile. */
			gsk = xa_load(&gn->socks, decline->port);
		}
		if (gsk && decline->refused) {
			if (kept++ < GSK_DECLINES_BLOCKED_MAX ||
			    gsk->usage.user->n_declines <=
				    GSK_DECLINES_USER_MIN)
				continue;
			gsk_inc_stat(gn, GPE_CNT_LIMIT_QUERIES);
		}
		if (gsk && gsk->query.n_declines) {
			gsk->query.n_declines--;
			gsk->usage.user->n_declines--;
		}
		list_del(&decline->list);
		gn->n_declines--;
		kfree(decline);
	}
	list_splice(&pending, &gn->declines);
	spin_unlock_bh(&gn->lock);
}
