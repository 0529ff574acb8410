// SPDX-License-Identifier: GPL-2.0
/*
 * Declines questions for members that do not read them, so that those who have asked
 * need not wait. ask.c notes them, and the worker sends the answers.
 */
#include <linux/slab.h>
#include "member/query.h"
#include "member/sock.h"
#include "node/run.h"
#include "socket/decline.h"

/*
 * At most this many declines wait for room at the asker, so that the other places stay
 * free. A user who has only a few is exempt: others must not crowd these out.
 */
#define GSK_DECLINES_KEPT	256
#define GSK_DECLINES_FEW	32

/* False: it cannot be sent now, and GPE_ACT_WAKE tells when to try again. */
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

/**
 * gsk_declines_send() - answer for members that have not read a question
 * @gn: the node
 *
 * Context: the worker.
 */
void gsk_declines_send(struct gsk_net *gn)
{
	struct gsk_decline *decline, *next;
	struct gsk_sock *gsk;
	LIST_HEAD(due);
	u32 kept = 0;

	spin_lock_bh(&gn->lock);
	list_splice_init(&gn->declines, &due);
	list_for_each_entry_safe(decline, next, &due, list) {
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
			if (kept++ < GSK_DECLINES_KEPT ||
			    gsk->usage.user->n_declines <= GSK_DECLINES_FEW)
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
	list_splice(&due, &gn->declines);
	spin_unlock_bh(&gn->lock);
}
