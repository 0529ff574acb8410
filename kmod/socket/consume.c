// SPDX-License-Identifier: GPL-2.0
/*
 * Returns credit: tells the engine of the messages in gn->spent (spent.c), so
 * that it lets their senders send more. Readers do so as they read; the worker
 * does it for the rest.
 */
#include "member/consumed.h"
#include "node/run.h"
#include "socket/consume.h"

/* Most batches that one reader returns; the worker returns the rest. */
#define GSK_SETTLES 8

/*
 * True: there is more to return. When the namespace ends the engine takes nothing any
 * more; gsk_net_stop() waits for the worker, and then frees the rest.
 */
static bool gsk_credit_return(struct gsk_net *gn)
{
	struct gpe_event ev = { .type = GPE_EV_CONSUMED };

	gsk_run_task(gn, &ev);
	return READ_ONCE(gn->consumed.n) && !READ_ONCE(gn->dead);
}

/**
 * gsk_consume_after_read() - return credit for messages that were read, if it is
 *	time
 * @gsk: a bound socket that has read
 *
 * Context: process; gn->lock not held.
 */
void gsk_consume_after_read(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;
	u32 n = READ_ONCE(gn->consumed.n), i;

	if (!n ||
	    (n <= GSK_BATCH && READ_ONCE(gsk->rxq.len) &&
	     READ_ONCE(gn->consumed.bytes) <= READ_ONCE(gsk->rxq.limit) / 8))
		return;
	for (i = 0; i < GSK_SETTLES; i++)
		if (!gsk_credit_return(gn))
			return;
	gsk_net_schedule(gn);
}

/**
 * gsk_consume_work() - return credit that no reader has returned
 * @gn: the node
 *
 * Context: the worker.
 */
void gsk_consume_work(struct gsk_net *gn)
{
	u32 n;

	for (n = 0; n < GSK_WORK_QUANTUM; n++) {
		if (!READ_ONCE(gn->consumed.n) || !gsk_credit_return(gn))
			return;
		cond_resched();
	}
	gsk_net_schedule(gn);
}
