// SPDX-License-Identifier: GPL-2.0
/*
 * Group RPC: send negative replies on behalf of members that will not read a
 * query, so that the requester need not wait. gsk_queue_decline() queues them.
 *
 * No decline is dropped. A query withholds its sender's credit until it has been
 * declined, so flow control bounds their number. A decline itself needs no
 * credit, so it waits only for the network, and never for a program.
 */
#include <linux/slab.h>
#include "member/log.h"
#include "member/query.h"
#include "member/wake.h"
#include "node/run.h"
#include "socket/decline.h"

/* Decline the query @rec. Drops gn->lock meanwhile. Return 0 or a negative errno. */
static int gsk_decline_send(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };
	struct gpe_msg_info info;

	gpe_msg_info(rec, &info);
	ev.submit.handle = &gsk->local;
	ev.submit.own_copy = true;
	ev.submit.unicast = true;
	ev.submit.dst = info.sender;
	ev.submit.rpc = GPE_RPC_DECLINE;
	ev.submit.query_id = info.query_id;
	ev.submit.level = GPE_LEVEL_DEFAULT;

	spin_unlock_bh(&gsk->gn->lock);
	gsk_run_task(gsk->gn, &ev);
	cond_resched();
	spin_lock_bh(&gsk->gn->lock);
	return ev.submit.ret;
}

/* Free @decline, and release the credit of its query. */
static void gsk_decline_free(struct gsk_sock *gsk, struct gsk_decline *decline)
{
	gsk->query.declines_cost -= gsk_rec_cb(decline->rec)->cost;
	gsk_rec_put_credit(gsk->gn, decline->rec);
	list_del(&decline->list);
	decline->rec = NULL;
	if (decline != &gsk->query.spare)
		kfree(decline);
}

/* Try to send one decline of the first socket in gn->declines. Drops gn->lock. */
static void gsk_decline_step(struct gsk_net *gn)
{
	struct gsk_sock *gsk = list_first_entry(&gn->declines, struct gsk_sock,
						query.declines_node);
	struct gsk_decline *decline = list_first_entry(
		&gsk->query.declines, struct gsk_decline, list);
	u32 gen = gsk->wake.gen;
	int err = 0;

	/* At namespace exit, the decline is only freed. */
	if (!gn->dead)
		err = gsk_decline_send(gsk, decline->rec);

	/* After any other error, the member or the requester has left. */
	if (err != -EAGAIN && err != -ENOMEM)
		gsk_decline_free(gsk, decline);

	/*
	 * Move the socket to the end of the list. If it is blocked, take it off
	 * instead: its next wake-up puts it back, unless that has come already.
	 */
	list_del_init(&gsk->query.declines_node);
	if (err != -EAGAIN || gen != gsk->wake.gen)
		gsk_wake_declines(gsk);
	sock_put(&gsk->sk);
}

/* Worker: send declines, serving the sockets round-robin. */
void gsk_declines_send(struct gsk_net *gn)
{
	u32 n;

	spin_lock_bh(&gn->lock);
	for (n = 0; n < GSK_WORK_QUANTUM && !list_empty(&gn->declines); n++)
		gsk_decline_step(gn);
	if (!list_empty(&gn->declines))
		gsk_net_schedule_locked(gn);
	spin_unlock_bh(&gn->lock);
}

/* Free all declines at namespace exit. Yields gn->lock repeatedly. */
void gsk_declines_purge(struct gsk_net *gn)
{
	while (!list_empty(&gn->declines)) {
		gsk_decline_step(gn);
		gsk_lock_yield(gn);
	}
}
