// SPDX-License-Identifier: GPL-2.0
/*
 * Flow control: report consumed messages (member/consumed.c) to the engine,
 * which returns their credit to the senders. Readers do this as they read, and
 * the worker does the rest.
 */
#include "member/consumed.h"
#include "member/sock.h"
#include "node/run.h"
#include "socket/consume.h"

/* Maximum batches of consumed messages that one recvmsg() reports. */
#define GSK_READER_BATCHES 8

/*
 * Report up to @batches of consumed messages to the engine, and leave the rest
 * to the worker. During namespace exit the engine accepts none; gsk_net_stop()
 * frees them after the worker has finished.
 */
static void gsk_credit_return(struct gsk_net *gn, u32 batches)
{
	struct gpe_event ev = { .type = GPE_EV_CONSUMED };

	while (batches--) {
		gsk_run_task(gn, &ev);
		if (!READ_ONCE(gn->consumed.n) || READ_ONCE(gn->dead))
			return;
		cond_resched();
	}
	gsk_net_schedule(gn);
}

/*
 * Return credit after a read, once the receive queue is empty or enough
 * messages or bytes have accumulated. May sleep.
 */
void gsk_consume_after_read(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;
	u32 n = READ_ONCE(gn->consumed.n);

	if (!n)
		return;

	if (n > GSK_BATCH || !READ_ONCE(gsk->rxq.len) ||
	    READ_ONCE(gn->consumed.bytes) > READ_ONCE(gsk->rxq.limit) / 8)
		gsk_credit_return(gn, GSK_READER_BATCHES);
}

/* Return the flow-control credit that readers have left to the worker. */
void gsk_consume_work(struct gsk_net *gn)
{
	if (READ_ONCE(gn->consumed.n))
		gsk_credit_return(gn, GSK_WORK_QUANTUM);
}

/* Check for a slow consumer, and announce to the other nodes how this one keeps up. */
void gsk_consume_timer(struct timer_list *t)
{
	struct gsk_sock *gsk = timer_container_of(gsk, t, slow.timer);
	struct gpe_event ev = { .type = GPE_EV_IDLE };
	bool announce;

	spin_lock_bh(&gsk->gn->lock);
	announce = gsk_slow_check(gsk);
	if (announce)
		ev.idle = (struct gpe_ev_idle){ &gsk->local, gsk->grp->idle };
	spin_unlock_bh(&gsk->gn->lock);

	if (announce)
		gsk_run(gsk->gn, &ev);
	sock_put(&gsk->sk);
}
