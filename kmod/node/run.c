// SPDX-License-Identifier: GPL-2.0
/*
 * The only caller of the engine. For each event: get memory for the engine,
 * take the lock, let the engine take a step, do the actions of the step in
 * their order, drop the lock, wake sockets, transmit. Nothing here waits for
 * another task.
 */
#include <linux/ktime.h>
#include <linux/slab.h>
#include "member/consumed.h"
#include "member/group.h"
#include "member/query.h"
#include "member/sock.h"
#include "member/wake.h"
#include "node/alloc.h"
#include "node/debugfs.h"
#include "node/run.h"
#include "transport/txqueue.h"

/* Rounds and time in one go before the rest is left to the worker. */
#define GSK_ROUNDS	32
#define GSK_HOLD_NS	(500 * NSEC_PER_USEC)
/* Most goes in a row before the worker does its other work. */
#define GSK_WORK_ROUNDS 64
/* Bytes that hold the header part of a datagram with one item, as a rule. */
#define GSK_HDR_DEFAULT 160

static void gsk_run_act(struct gsk_net *gn, const struct gpe_act *act)
{
	switch (act->type) {
	case GPE_ACT_SEND:
		gsk_tx_queue(gn, &act->send);
		break;
	case GPE_ACT_DELIVER:
		gsk_group_deliver(gn, act->deliver.host, act->deliver.rec);
		break;
	case GPE_ACT_DELIVER_ONE:
		gsk_group_deliver_unicast(gn, act->deliver.host,
					  act->deliver.cookie,
					  act->deliver.rec);
		break;
	case GPE_ACT_GONE:
		gsk_group_member_gone(gn, act->gone.cookie, act->gone.error,
				      act->gone.reason);
		break;
	case GPE_ACT_WAKE:
		gsk_wake_group(gn, act->wake.host);
		gsk_slow_discard_agreed(gn, act->wake.host);
		if (gn->n_declines)
			gsk_net_schedule_locked(gn);
		if (act->wake.perm)
			gsk_group_perm_changed(gn, act->wake.host);
		break;
	case GPE_ACT_NODE:
		gn->changed.node = true;
		gsk_net_schedule_locked(gn);
		break;
	case GPE_ACT_PEER:
		gn->changed.peers |= BIT_ULL(act->peer.path);
		gsk_peer_set_up(gn, act->peer.path, act->peer.up);
		gsk_net_schedule_locked(gn);
		break;
	case GPE_ACT_FAULT:
		kfifo_put(&gn->faults, act->fault);
		gsk_net_schedule_locked(gn);
		break;
	case GPE_ACT_PMTU_CLAMP:
		gsk_peer_clamp_mtu(gn, act->clamp.path, act->clamp.mtu);
		break;
	case GPE_ACT_PEER_EXPIRED:
		WRITE_ONCE(gn->changed.peers_expired,
			   gn->changed.peers_expired | BIT_ULL(act->peer.path));
		gsk_net_schedule_locked(gn);
		break;
	}
}

/* ---- the reserve of cells, so that a step itself need not fail ---- */

/*
 * Before the lock is taken, where a task can wait for memory: gets the cells
 * that the reserve lacked last time.
 */
static void gsk_cells_get(struct gsk_net *gn, struct list_head *cells)
{
	u32 n;

	for (n = READ_ONCE(gn->run.cells_needed); n; n--) {
		struct list_head *cell = kmalloc(GPE_CELL_SIZE,
						 GFP_KERNEL | __GFP_NOWARN);

		if (!cell)
			return;
		list_add(cell, cells);
	}
}

static void gsk_cells_free(struct list_head *cells)
{
	struct list_head *cell, *next;

	list_for_each_safe(cell, next, cells)
		kfree(cell);
}

static void gsk_run_fill(struct gsk_net *gn, struct list_head *cells)
{
	lockdep_assert_held(&gn->lock);
	while (!list_empty(cells) && gpe_pool_need(gn->node)) {
		struct list_head *cell = cells->next;

		list_del(cell);
		gpe_pool_add(gn->node, cell);
	}
}

/* Under the lock: gets the cells that the reserve still lacks. */
static void gsk_run_reserve(struct gsk_net *gn)
{
	u32 need;

	lockdep_assert_held(&gn->lock);
	for (need = gpe_pool_need(gn->node); need; need--) {
		void *cell = kmalloc(GPE_CELL_SIZE, GFP_ATOMIC | __GFP_NOWARN);

		if (!cell)
			return;
		gpe_pool_add(gn->node, cell);
	}
}

/* The actions of the same step may already bring a view or an answer for a question. */
static void gsk_run_asked(const struct gpe_ev_submit *ev)
{
	struct gsk_sock *gsk = container_of(ev->handle, struct gsk_sock, local);

	if (!ev->ret && gsk_query_sent(gsk, ev))
		gsk_wake_sock(gsk, GSK_WAKE_READ);
}

static void gsk_run_step(struct gsk_net *gn, u64 now, struct gpe_event *ev)
{
	u32 i;

	lockdep_assert_held(&gn->lock);
	gsk_run_reserve(gn);
	gn->now = now;
	if (unlikely(gn->capture))
		gsk_capture_event(gn, now, ev);
	gpe_step(gn->node, now, ev, gn->run.out);
	if (unlikely(gn->capture))
		gsk_capture_result(gn, ev);
	if (ev->type == GPE_EV_SUBMIT && ev->submit.rpc == GPE_RPC_QUERY)
		gsk_run_asked(&ev->submit);
	gn->run.busy = gn->run.out->more;
	for (i = 0; i < gn->run.out->n; i++)
		gsk_run_act(gn, &gn->run.out->act[i]);
	gn->cost += gn->run.out->work * GSK_COST_VISIT;
}

static void gsk_run_rearm(struct gsk_net *gn)
{
	u64 at = gpe_next_deadline(gn->node);

	if (gn->dead)
		return;
	if (at == U64_MAX)
		hrtimer_try_to_cancel(&gn->run.timer);
	/* A timer that fires too early costs one idle step. Setting it costs
	 * time in every step.
	 */
	else if (!hrtimer_is_queued(&gn->run.timer) ||
		 ktime_to_ns(hrtimer_get_expires(&gn->run.timer)) > at)
		hrtimer_start(&gn->run.timer, ns_to_ktime(at),
			      HRTIMER_MODE_ABS_HARD);
}

/*
 * Lets the engine go on with work that it has left, up to a limit. The time
 * counts from @now, so the limit is for all that is done under the lock. Each
 * tick tells the engine the time, since it measures what its views cost.
 */
static void gsk_run_more(struct gsk_net *gn, u64 now)
{
	struct gpe_event tick = { .type = GPE_EV_TICK };
	int rounds;

	for (rounds = 0; gn->run.busy && rounds < GSK_ROUNDS; rounds++) {
		u64 at = ktime_get_boottime_ns();

		if (at - now >= GSK_HOLD_NS || gsk_lock_budget_exhausted(gn))
			return;
		gsk_run_step(gn, at, &tick);
	}
}

/*
 * Returns credit for a batch of messages. The engine gets back those that no
 * member will read; the glue keeps the others. The engine is told of the kept
 * ones first: until it knows, no member may pass them, and the actions of a
 * step can make one do so.
 */
static void gsk_run_consumed(struct gsk_net *gn, u64 now, struct gpe_event *ev)
{
	struct gpe_event kept = { .type = GPE_EV_READ };
	struct gpe_rec *recs[GSK_BATCH];
	LIST_HEAD(read);

	kept.read.recs = recs;
	kept.read.n = gsk_consumed_dequeue(gn, &read, recs);
	if (kept.read.n)
		gsk_run_step(gn, now, &kept);
	ev->consumed = &read;
	if (!list_empty(&read))
		gsk_run_step(gn, now, ev);
	ev->consumed = NULL;
}

/* @now is read once under the lock for all that is done under it. */
static void gsk_run_event(struct gsk_net *gn, u64 now, struct gpe_event *ev)
{
	/* A backlog of large steps is the worker's: an event must not wait for one. */
	if (gn->run.busy && gn->run.out->work < GPE_STEP_WORK)
		gsk_run_more(gn, now);
	if (ev->type == GPE_EV_CONSUMED)
		gsk_run_consumed(gn, now, ev);
	else
		gsk_run_step(gn, now, ev);
	if (gn->run.busy)
		gsk_run_more(gn, now);
}

/* The last thing that is done under the lock. */
static void gsk_run_settle(struct gsk_net *gn)
{
	lockdep_assert_held(&gn->lock);
	if (gn->run.busy)
		gsk_net_schedule_locked(gn);
	WRITE_ONCE(gn->run.cells_needed, gpe_pool_need(gn->node));
	gsk_run_rearm(gn);
}

/* Without the lock: wakes sockets and sends datagrams. */
static void gsk_run_after(struct gsk_net *gn)
{
	gsk_wake_flush(gn);
	gsk_tx_flush(gn);
}

/* @cells: for the engine's reserve. Those that it does not need are left. */
static bool gsk_run_with(struct gsk_net *gn, struct gpe_event *ev,
			 struct list_head *cells)
{
	bool more = false;

	spin_lock_bh(&gn->lock);
	if (gn->node && !gn->dead) {
		gsk_lock_budget_reset(gn);
		gsk_reserve_enter(gn);
		gsk_run_fill(gn, cells);
		gsk_run_event(gn, ktime_get_boottime_ns(), ev);
		gsk_run_settle(gn);
		gsk_reserve_exit();
		more = gn->run.busy;
	}
	spin_unlock_bh(&gn->lock);
	gsk_run_after(gn);
	return more;
}

void gsk_run(struct gsk_net *gn, struct gpe_event *ev)
{
	LIST_HEAD(none);

	gsk_run_with(gn, ev, &none);
}

bool gsk_run_task(struct gsk_net *gn, struct gpe_event *ev)
{
	LIST_HEAD(cells);
	bool more;

	if (!gsk_bearers(gn))
		return false;
	gsk_cells_get(gn, &cells);
	more = gsk_run_with(gn, ev, &cells);
	gsk_cells_free(&cells);
	return more;
}

void gsk_run_pending(struct gsk_net *gn)
{
	struct gpe_event tick = { .type = GPE_EV_TICK };
	int goes;

	for (goes = 0; gsk_run_task(gn, &tick) && goes < GSK_WORK_ROUNDS;
	     goes++)
		cond_resched();
}

/*
 * Copies the header part of a datagram to @hdr, and returns its length. The
 * engine must not parse it in place: a local sender can still write to pages
 * that it has sent with splice(2).
 */
static u32 gsk_rx_header(struct gsk_skb_reader *p, u32 off, u32 len, u8 *hdr)
{
	u32 have = min_t(u32, len, GSK_HDR_DEFAULT), need;

	if (gsk_skb_reader_copy(p, off, hdr, have))
		return 0;
	need = have < len ? min(len, gpe_hdr_len(hdr)) : have;
	if (need > have &&
	    !gsk_skb_reader_copy(p, off + have, hdr + have, need - have))
		return need;
	return have;
}

bool gsk_run_rx(struct gsk_net *gn, u32 path, u32 gen, struct sk_buff *skb,
		u32 seg, struct gsk_rx_state *rx)
{
	struct gpe_event ev = { .type = GPE_EV_PACKET, .packet.path = path };
	struct gsk_skb_reader packet = { .skb = skb,
					 .start = skb_headlen(skb) };
	struct gpe_ev_packet *pkt = &ev.packet;
	bool found = false;
	u64 now;

	pkt->off = rx->off;
	rx->off = skb->len;
	spin_lock_bh(&gn->lock);
	if (gn->node && !gn->dead && gen == gn->peers_gen) {
		gsk_lock_budget_reset(gn);
		gsk_reserve_enter(gn);
		now = ktime_get_boottime_ns();
		pkt->buf = &packet;
		pkt->hdr = gn->bearers->rx_hdr;
		for (; pkt->off < skb->len && !gsk_lock_budget_exhausted(gn);
		     pkt->off += seg) {
			pkt->len = min(seg, skb->len - pkt->off);
			pkt->hdr_len = gsk_rx_header(&packet, pkt->off, pkt->len,
						     gn->bearers->rx_hdr);
			pkt->more = pkt->off + seg < skb->len;
			if (unlikely(rx->congested) &&
			    pkt->hdr_len >= GPE_PKT_ORIGIN_LEN &&
			    gpe_hdr_lossy(pkt->hdr))
				gn->run.busy = true;
			else
				gsk_run_event(gn, now, &ev);
			found |= pkt->discovered;
		}
		/* The last step may have left its work to a datagram that waits now. */
		gn->run.busy |= pkt->more;
		rx->off = pkt->off;
		rx->cost += gn->cost;
		gsk_run_settle(gn);
		gsk_reserve_exit();
	}
	spin_unlock_bh(&gn->lock);
	gsk_run_after(gn);
	return found;
}

static void gsk_run_tick(struct tasklet_struct *tick)
{
	struct gsk_net *gn = from_tasklet(gn, tick, run.tick);
	struct gpe_event ev = { .type = GPE_EV_TICK };

	/* Heartbeats must not wait for a task. */
	gsk_tx_reserve_hb(gn);
	gsk_run(gn, &ev);
}

/*
 * Before Linux 6.5, all softirqs of a processor wait for ksoftirqd while that
 * is running, and it waits for its turn among all programs. Where many programs
 * spin, that takes a second and more, and a soft timer would wait as well. A
 * tasklet of high priority does not wait. It also runs what else is pending,
 * such as received packets.
 */
static enum hrtimer_restart gsk_run_timer(struct hrtimer *timer)
{
	struct gsk_net *gn = container_of(timer, struct gsk_net, run.timer);

	tasklet_hi_schedule(&gn->run.tick);
	return HRTIMER_NORESTART;
}

void gsk_run_timer_init(struct gsk_net *gn)
{
	tasklet_setup(&gn->run.tick, gsk_run_tick);
	hrtimer_setup(&gn->run.timer, gsk_run_timer, CLOCK_BOOTTIME,
		      HRTIMER_MODE_ABS_HARD);
}

void gsk_run_timer_exit(struct gsk_net *gn)
{
	hrtimer_cancel(&gn->run.timer);
	tasklet_kill(&gn->run.tick);
}
