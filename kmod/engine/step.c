// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The roof of the engine: gives each event, packet and deadline to the part
 * that it is for, and then lets the parts send what is due. Also makes and
 * frees nodes. Uses all layers; no layer uses it.
 */
#include "base/node.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "wire/packet.h"
#include "stream/ack.h"
#include "stream/receive.h"
#include "stream/region.h"
#include "stream/send.h"
#include "detect/heartbeat.h"
#include "detect/discovery.h"
#include "detect/lease.h"
#include "detect/pmtu.h"
#include "detect/path.h"
#include "detect/failover.h"
#include "group/credit.h"
#include "group/grant.h"
#include "group/install.h"
#include "group/local.h"
#include "group/lossy.h"
#include "group/submit.h"
#include "group/unread.h"
#include "directory/log.h"
#include "directory/perm.h"
#include "directory/epoch_change.h"
#include "directory/request.h"
#include "cluster/fsm.h"
#include "cluster/paxos.h"
#include "cluster/paxos_msg.h"

/* Most timers in one step; then the host is asked for another step. */
#define GPE_TIMERS_STEP 64

const char *const gpe_counter_names[GPE_CNT_N] = {
#define GPE_X(id, name, text) [GPE_CNT_##id] = name,
	GPE_COUNTERS(GPE_X)
#undef GPE_X
};

/* ---- deadlines, packets, events ---- */

static void gpe_timer_fire(struct gpe_node *node, struct gpe_timer *tm)
{
	switch ((enum gpe_timer_kind)tm->kind) {
	case GPE_TM_REGION:
		gpe_region_timer(&node->run,
				 container_of(tm, struct gpe_region, timer));
		break;
	case GPE_TM_CREDIT:
		gpe_credit_timer(&node->run);
		break;
	case GPE_TM_DIR:
		gpe_dir_timer(node);
		break;
	case GPE_TM_BEAT:
	case GPE_TM_CHECK:
		gpe_detect_timer(node, tm);
		gpe_cluster_heard(node);
		break;
	case GPE_TM_VIEW:
		gpe_cluster_timer(node, tm);
		break;
	}
}

static void gpe_timers_run(struct gpe_node *node)
{
	u32 i;

	for (i = 0; i < GPE_TIMERS_STEP; i++) {
		struct rb_node *first = rb_first(&node->run.timers);
		struct gpe_timer *tm;

		if (!first)
			return;
		tm = rb_entry(first, struct gpe_timer, rb);
		if (tm->at > node->run.now)
			return;
		gpe_timer_cancel(&node->run, tm);
		gpe_timer_fire(node, tm);
	}
	node->run.out->more = true;
}

static void gpe_rx(struct gpe_node *node, struct gpe_ev_packet *ev)
{
	struct gpe_pkt *pkt = node->pkt;
	bool heard;
	int reason;

	gpe_count(&node->run, GPE_CNT_RX_PACKETS);
	if (node->run.state == GPE_ST_STOPPED)
		return;
	if (ev->path >= GPE_PATHS_MAX && node->n_finding) {
		gpe_find_rx(node, ev);
		return;
	}
	if (ev->path >= GPE_PATHS_MAX || !node->path[ev->path].used) {
		gpe_count(&node->run, GPE_CNT_DROP_PATH);
		return;
	}
	if (gpe_cells_lack(&node->run)) {
		gpe_count(&node->run, GPE_CNT_DROP_NOMEM);
		return;
	}
	reason = gpe_wire_decode(&node->run, ev, pkt);
	if (reason) {
		gpe_count(&node->run, reason - 1);
		return;
	}
	/* Items of the datagrams before this one may still wait to be taken. */
	if (pkt->type != GPE_PK_DATA)
		gpe_log_run(node);
	heard = gpe_detect_heard(node, pkt);
	gpe_cluster_heard(node);
	if (!heard || gpe_way_rx(node, pkt))
		return;
	switch (pkt->type) {
	case GPE_PK_BEAT:
	case GPE_PK_PROBE:
	case GPE_PK_GOODBYE:
	case GPE_PK_REFUSE:
		gpe_detect_rx(node, pkt);
		gpe_cluster_heard(node);
		break;
	case GPE_PK_DATA:
		gpe_region_rx_data(&node->run, pkt);
		if (!ev->follows)
			gpe_log_run(node);
		break;
	case GPE_PK_ACK:
		gpe_region_rx_ack(&node->run, pkt);
		break;
	case GPE_PK_STATUS:
		gpe_region_rx_status(&node->run, pkt);
		break;
	case GPE_PK_REPAIR:
		gpe_region_rx_repair(&node->run, pkt);
		break;
	case GPE_PK_CREDIT:
		gpe_credit_rx(&node->run, pkt);
		break;
	case GPE_PK_LOSSY:
		gpe_lossy_rx(&node->run, pkt);
		break;
	default:
		gpe_cluster_rx(node, pkt);
		break;
	}
}

static void gpe_event(struct gpe_node *node, struct gpe_event *ev)
{
	u32 told;

	switch (ev->type) {
	case GPE_EV_TICK:
		break;
	case GPE_EV_PACKET:
		gpe_rx(node, &ev->packet);
		break;
	case GPE_EV_SUBMIT:
		gpe_submit(&node->run, &ev->submit);
		break;
	case GPE_EV_JOIN:
		gpe_dir_join(node, &ev->join);
		break;
	case GPE_EV_LEAVE:
		gpe_dir_leave(node, &ev->leave);
		break;
	case GPE_EV_COPY:
		gpe_dir_copied(node, &ev->copy);
		break;
	case GPE_EV_PERM:
		gpe_perm_ask(node, &ev->perm);
		break;
	case GPE_EV_CONSUMED:
		gpe_credit_consumed(&node->run, ev->consumed);
		break;
	case GPE_EV_READ:
		gpe_credit_kept(&node->run, &ev->read);
		break;
	case GPE_EV_LIMIT:
		gpe_credit_limit(&node->run, &ev->limit);
		break;
	case GPE_EV_CONFIG:
		ev->config.ret = gpe_cluster_config(node, &ev->config);
		break;
	case GPE_EV_BEARERS:
		gpe_cluster_bearers(node, &ev->bearers);
		break;
	case GPE_EV_PEER_ADD:
	case GPE_EV_PEER_DEL:
		told = node->n_told;
		gpe_detect_peer(node, &ev->peer, ev->type == GPE_EV_PEER_ADD);
		gpe_cluster_peers(node, told);
		break;
	case GPE_EV_GOODBYE:
		gpe_cluster_goodbye(node);
		break;
	}
}

/* ---- a step ---- */

/* Notifications are kept as flags, so none is lost when the output is full. */
static void gpe_notify_pump(struct gpe_node *node)
{
	struct gpe_act *act;

	while (node->act_peers) {
		u32 path = __ffs64(node->act_peers);

		act = gpe_act_new(&node->run, GPE_ACT_PEER);
		if (!act)
			return;
		act->peer.path = path;
		act->peer.up = node->path[path].up;
		node->act_peers &= node->act_peers - 1;
	}
	while (node->act_lost) {
		act = gpe_act_new(&node->run, GPE_ACT_LOST);
		if (!act)
			return;
		act->peer.path = __ffs64(node->act_lost);
		node->act_lost &= node->act_lost - 1;
	}
	while (node->act_narrow) {
		act = gpe_act_new(&node->run, GPE_ACT_NARROW);
		if (!act)
			return;
		act->narrow.path = __ffs64(node->act_narrow);
		act->narrow.mtu = node->path[act->narrow.path].narrow;
		node->act_narrow &= node->act_narrow - 1;
	}
	if (node->act_node && gpe_act_new(&node->run, GPE_ACT_NODE))
		node->act_node = false;
}

/*
 * If something found no memory cell, it has to be tried again. @whole: the
 * reserve was full when the step began. Then the host can fill it again, so ask
 * for another step at once. Otherwise the host has no memory either: try again
 * after a while, or it would be asked for ever.
 */
static void gpe_cells_end(struct gpe_node *node, bool whole)
{
	if (!node->run.cells_out)
		return;
	node->run.cells_out = false;
	if (whole)
		node->run.out->more = true;
	else
		gpe_dir_retry(node);
}

/* Does detect/ have anything to send? */
static bool gpe_paths_due(const struct gpe_node *node)
{
	const struct gpe_detect *det = node->detect;

	return det->beat_due | det->probe_due | det->echo_due |
	       det->refuse_due | det->new_due | node->big_due |
	       node->trial_due | node->confirm_due | node->hello_due;
}

/*
 * Turns all that is due into actions. The output may get full. The parts that
 * are called first get room first.
 */
static void gpe_pump(struct gpe_node *node, struct gpe_out *out, bool whole)
{
	if (node->cluster->due)
		gpe_cluster_pump(node);
	if (node->run.opening.on && !gpe_epoch_pump(node))
		gpe_cluster_fail(node);
	out->more |= node->run.opening.on && node->run.state != GPE_ST_STOPPED;
	if (gpe_dir_due(node))
		gpe_dir_pump(node);
	gpe_group_pump(&node->run);
	gpe_lease_look(node);
	if (gpe_paths_due(node)) {
		gpe_detect_pump(node);
		gpe_find_pump(node);
		gpe_mtu_pump(node);
		gpe_way_pump(node);
	}
	if (!list_empty(&node->run.work_regions))
		gpe_region_pump(&node->run);
	if (gpe_credit_waits(&node->run))
		gpe_credit_pump(&node->run);
	gpe_notify_pump(node);
	gpe_cells_end(node, whole);
}

void gpe_step(struct gpe_node *node, u64 now_ns, struct gpe_event *ev,
	      struct gpe_out *out)
{
	bool whole = !gpe_cells_lack(&node->run);

	out->n = 0;
	out->used = 0;
	out->more = false;
	node->run.out = out;
	node->run.work = 0;
	if (now_ns > node->run.now)
		node->run.now = now_ns;
	if (!gpe_detect_ran(node))
		gpe_detect_paused(node, gpe_cluster_voted(node));
	gpe_timers_run(node);
	gpe_event(node, ev);
	gpe_cluster_heard(node);
	if (ev->type != GPE_EV_PACKET || !ev->packet.follows) {
		gpe_log_run(node);
		gpe_pump(node, out, whole);
	}
	out->work = node->run.work;
	node->run.out = NULL;
}

u64 gpe_next_deadline(const struct gpe_node *node)
{
	struct rb_node *first = rb_first(&node->run.timers);

	return first ? rb_entry(first, struct gpe_timer, rb)->at : U64_MAX;
}

u32 gpe_pool_need(const struct gpe_node *node)
{
	return gpe_cells_lack(&node->run);
}

void gpe_pool_add(struct gpe_node *node, void *cell)
{
	gpe_cell_add(&node->run, cell);
}

void gpe_rec_free(struct gpe_node *node, struct gpe_rec *rec)
{
	gpe_rec_drop(&node->run, rec);
}

/* ---- make and free a node ---- */

static void gpe_node_lists(struct gpe_node *node)
{
	node->run.timers = RB_ROOT;
	node->run.region_tree = RB_ROOT;
	node->run.groups_by_name = RB_ROOT;
	node->run.groups_by_gid = RB_ROOT;
	node->run.ports = RB_ROOT;
	node->run.dying = RB_ROOT;
	node->run.unread = RB_ROOT;
	INIT_LIST_HEAD(&node->run.regions);
	INIT_LIST_HEAD(&node->run.work_regions);
	INIT_LIST_HEAD(&node->run.fresh_regions);
	INIT_LIST_HEAD(&node->run.seq_regions);
	INIT_LIST_HEAD(&node->run.mark_regions);
	INIT_LIST_HEAD(&node->run.work_groups);
	INIT_LIST_HEAD(&node->run.drafts);
	INIT_LIST_HEAD(&node->run.crowds);
	INIT_LIST_HEAD(&node->run.locals);
	INIT_LIST_HEAD(&node->run.work_locals);
	INIT_LIST_HEAD(&node->run.waiting);
	INIT_LIST_HEAD(&node->run.gone);
	INIT_LIST_HEAD(&node->run.notes);
	INIT_LIST_HEAD(&node->run.reqs);
	INIT_LIST_HEAD(&node->replies);
	INIT_LIST_HEAD(&node->again);
	INIT_LIST_HEAD(&node->wants);
	INIT_LIST_HEAD(&node->run.refused);
	INIT_LIST_HEAD(&node->run.opens);
	INIT_LIST_HEAD(&node->run.work_credit);
	INIT_LIST_HEAD(&node->run.ask_credit);
	INIT_LIST_HEAD(&node->run.held_credit);
	gpe_timer_init(&node->dir_timer, GPE_TM_DIR);
	gpe_timer_init(&node->run.credit_timer, GPE_TM_CREDIT);
}

struct gpe_node *gpe_node_create(const struct gpe_cfg *cfg, u64 inc, u64 seed,
				 u64 now_ns, u64 wall_ns)
{
	struct gpe_node *node = gpe_alloc(sizeof(*node));

	if (!node)
		return NULL;
	gpe_node_lists(node);
	node->run.cfg = *cfg;
	node->run.inc = inc;
	node->run.rng = seed ? seed : 1;
	node->run.now = now_ns;
	node->last_run = now_ns;
	node->wall_off = wall_ns - now_ns;
	node->run.frag_len = GPE_FRAG_MAX;
	node->why = "";
	node->pkt = gpe_alloc(sizeof(*node->pkt));
	if (!node->pkt || gpe_detect_init(node))
		goto err_free;
	if (gpe_cluster_init(node))
		goto err_detect;
	return node;

err_detect:
	gpe_detect_destroy(node);
err_free:
	gpe_free(node->pkt);
	gpe_free(node->run.sets);
	gpe_free(node);
	return NULL;
}

void gpe_node_free(struct gpe_node *node)
{
	struct gpe_local *loc, *next;

	gpe_epoch_drop(node);
	list_for_each_entry_safe(loc, next, &node->run.locals, list) {
		list_del(&loc->list);
		gpe_unread_put(&node->run, loc->unread);
		gpe_ident_put(loc->ident);
		gpe_free(loc->wish);
		gpe_free(loc);
	}
	while (!list_empty(&node->run.notes)) {
		struct gpe_note *note = list_first_entry(
			&node->run.notes, struct gpe_note, rec.link);

		list_del(&note->rec.link);
		gpe_free(note);
	}
	GPE_ASSERT(!node->run.backlog);
	gpe_cluster_destroy(node);
	gpe_detect_destroy(node);
	while (node->run.pool) {
		struct gpe_cell *cell = node->run.pool;

		node->run.pool = cell->next;
		gpe_free(cell);
	}
	gpe_free(node->pkt);
	gpe_free(node->run.sets);
	gpe_free(node);
}
