// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * States of a node:
 *
 *          formation decided, or let in by a cluster
 *   FRESH ------------------------------------------> NORMAL <--------.
 *     ^                                               |  | promised   |
 *     |            no quorum heard for twice the      |  v            | decided
 *     |            detection time                     |  WEDGED ------+
 *     |       .---------------------------------------'  |            |
 *     |       v                                          | no quorum  |
 *     |   SUSPENDED <------------------------------------'            |
 *     |       |  |        quorum heard again: the next view, or a     |
 *     |       |  '------------------- formation ----------------------'
 *     '-------' decided without this node, under a new incarnation
 *
 * From each of them GPE_EV_GOODBYE leads to STOPPED, for good. A node without a
 * bearer is a cluster of one, and NORMAL at once.
 */
#include "cluster/fsm.h"
#include "base/epoch.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/control.h"
#include "wire/packet.h"
#include "wire/value.h"
#include "stream/ack.h"
#include "stream/cut.h"
#include "detect/heartbeat.h"
#include "detect/multihome.h"
#include "detect/path.h"
#include "detect/timeout.h"
#include "detect/failover.h"
#include "group/install.h"
#include "group/table.h"
#include "directory/epoch_change.h"
#include "directory/snapshot.h"
#include "cluster/acceptor.h"
#include "cluster/proposer.h"
#include "cluster/clique.h"
#include "cluster/election.h"
#include "cluster/reasm.h"
#include "cluster/paxos.h"
#include "cluster/paxos_msg.h"

/* ---- states ---- */

static u64 gpe_new_inc(struct gpe_node *node)
{
	return (u64)gpe_random(&node->run, U32_MAX) << 32 |
	       (gpe_random(&node->run, U32_MAX) + 1);
}

/* Forgets all ballots and proposals: their instance has ended, or was left. */
static void gpe_cluster_reset(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;

	gpe_ballot_abort(node);
	gpe_proposal_drop(node);
	gpe_blob_drop_all(node);
	gpe_acceptor_clear(&cl->acc[0]);
	gpe_acceptor_clear(&cl->acc[1]);
	memset(&cl->acc[1].promised, 0, sizeof(cl->acc[1].promised));
	cl->acc[1].closing = node->run.ep.epoch;
	node->left = false;
	cl->told = false;
	cl->start_ns = 0;
	cl->wait_ns = 0;
	cl->contact_ns = 0;
	cl->bound_ns = 0;
	cl->lost_ns = 0;
	cl->deaf_ns = 0;
	cl->backoff_ns = 0;
	cl->failed = GPE_SET_NONE;
	cl->lack_ns = 0;
	cl->install = GPE_SET_NONE;
}

/*
 * Enters the view in node->run.ep, and begins to open its groups. @bye: ranks of
 * the closing epoch that said goodbye. @resume: members were told that nothing
 * moves.
 */
static int gpe_cluster_enter(struct gpe_node *node, struct gpe_set bye,
			     bool resume)
{
	node->max_epoch = max(node->max_epoch, node->run.ep.epoch);
	node->whole = node->run.ep.part_of;
	if (!node->whole)
		node->whole = gpe_votes(&node->run.ep, gpe_all(&node->run.ep));
	node->run.state = GPE_ST_NORMAL;
	node->quorate = true;
	node->act_node = true;
	node->view_changes++;
	gpe_count(&node->run, GPE_CNT_VIEW_CHANGES);
	gpe_cluster_reset(node);
	gpe_detect_epoch(node);
	node->why = node->run.doubt ?
			    "has not run: asks whether its epoch is open" :
			    "";
	gpe_cluster_look_soon(node);
	return gpe_epoch_open(node, bye, resume);
}

static int gpe_alone_form(struct gpe_node *node)
{
	int ret;

	gpe_epoch_drop(node);
	node->run.ep.epoch = gpe_first_epoch(node);
	node->run.ep.n = 1;
	node->run.ep.expected = 1;
	node->run.ep.seat[0].id = node->run.cfg.id;
	node->run.ep.seat[0].inc = node->run.inc;
	node->run.ep.seat[0].votes = node->run.cfg.votes;
	node->run.ep.seat[0].path = GPE_NO_PATH;
	ret = gpe_cluster_enter(node, GPE_SET_NONE, false);
	if (!ret)
		return 0;
	gpe_epoch_drop(node);
	node->run.state = GPE_ST_FRESH;
	node->why = "no memory to form a cluster";
	gpe_cluster_look_soon(node);
	return ret;
}

void gpe_cluster_restart(struct gpe_node *node, const char *why)
{
	struct gpe_cluster *cl = node->cluster;

	if (!cl->told)
		gpe_groups_suspend(&node->run);
	gpe_epoch_drop(node);
	node->run.inc = gpe_new_inc(node);
	node->run.state = GPE_ST_FRESH;
	node->why = why;
	node->quorate = false;
	node->run.doubt = false;
	node->act_node = true;
	gpe_cluster_reset(node);
	memset(&cl->acc[0].promised, 0, sizeof(cl->acc[0].promised));
	/*
	 * First the others have to hear of the new incarnation, and to say so
	 * in their heartbeats.
	 */
	cl->form_ns = node->run.now + GPE_REJOIN_NS + 2 * node->slow_ns;
	gpe_detect_epoch(node);
	gpe_cluster_look_soon(node);
	if (!node->n_bearers)
		gpe_alone_form(node);
}

void gpe_cluster_fail(struct gpe_node *node)
{
	gpe_cluster_restart(node, "ran out of memory in its view");
}

void gpe_cluster_suspend(struct gpe_node *node, const char *why)
{
	struct gpe_cluster *cl = node->cluster;

	gpe_ballot_abort(node);
	if (node->run.state != GPE_ST_NORMAL &&
	    node->run.state != GPE_ST_WEDGED)
		return;
	node->run.state = GPE_ST_SUSPENDED;
	cl->lack_ns = 0;
	node->why = why;
	node->quorate = false;
	node->act_node = true;
	gpe_groups_suspend(&node->run);
	cl->told = true;
	gpe_detect_restart(node);
	gpe_cluster_look_soon(node);
}

/* ---- entering the next view ---- */

static int gpe_self_in(const struct gpe_node *node, const struct gpe_value *val)
{
	u32 i;

	for (i = 0; i < val->next.n; i++)
		if (val->next.seat[i].id == node->run.cfg.id &&
		    val->next.seat[i].inc == node->run.inc)
			return i;
	return -ENOENT;
}

static void gpe_epoch_take(struct gpe_node *node, const struct gpe_value *val,
			   u32 rank)
{
	node->run.ep = val->next;
	node->run.ep.self = rank;
}

/*
 * Enters the next view as an old node. For that it needs all items up to the
 * cut. A node that is still opening its epoch has not promised, so it cannot be
 * in a view that follows.
 */
static int gpe_install_old(struct gpe_node *node, struct gpe_value *val,
			   u32 rank)
{
	bool told = node->cluster->told;
	int ret;

	if (!gpe_set_has(val->old, rank) ||
	    val->old_rank[rank] != node->run.ep.self || node->run.opening.on)
		return -EINVAL;
	ret = gpe_region_set_cut(&node->run, val->cut, val->n_cut);
	if (!ret && !gpe_region_complete(&node->run))
		ret = -ENODATA;
	if (!ret)
		ret = gpe_epoch_close(node, val);
	if (ret)
		return ret;
	gpe_epoch_take(node, val, rank);
	return gpe_cluster_enter(node, val->bye, told);
}

static int gpe_install_newcomer(struct gpe_node *node,
				const struct gpe_value *val, u32 rank,
				const struct gpe_blob *blob)
{
	struct gpe_proposal *prop = &node->cluster->prop;
	struct gpe_blob *dir;
	int ret;

	if (!prop->joiner || !prop->dir || !gpe_blob_same(prop->blob, blob))
		return -ENODATA;
	dir = gpe_blob_get(prop->dir);
	gpe_epoch_drop(node);
	ret = gpe_dir_load(node, dir->data, dir->len, val->closing);
	gpe_blob_put(dir);
	if (ret)
		return ret;
	gpe_epoch_take(node, val, rank);
	return gpe_cluster_enter(node, val->bye, false);
}

static int gpe_install_formed(struct gpe_node *node,
			      const struct gpe_value *val, u32 rank)
{
	if (!node->cluster->told)
		gpe_groups_suspend(&node->run);
	gpe_epoch_drop(node);
	gpe_epoch_take(node, val, rank);
	return gpe_cluster_enter(node, GPE_SET_NONE, false);
}

static void gpe_install(struct gpe_node *node, struct gpe_value *val,
			struct gpe_blob *blob)
{
	int rank = gpe_self_in(node, val), ret;
	bool newcomers = !gpe_set_subset(gpe_all(&val->next), val->old);

	if (val->closing && node->left) {
		/*
		 * This node has accepted a formation, and so left the old
		 * chain. That goes on after all, so begin anew.
		 */
		gpe_cluster_restart(node, "has left the chain that goes on");
		return;
	}
	if (rank < 0) {
		/* A node that is in no view ignores the view of others. */
		if (node->run.state != GPE_ST_FRESH && val->closing)
			gpe_cluster_restart(node,
					    "was left out of the node view");
		return;
	}
	if (!val->closing)
		ret = gpe_install_formed(node, val, rank);
	else if (node->run.state == GPE_ST_FRESH)
		ret = gpe_install_newcomer(node, val, rank, blob);
	else
		ret = gpe_install_old(node, val, rank);
	if (ret == -ENOMEM)
		gpe_cluster_fail(node);
	else if (ret == -ENODATA && node->run.state != GPE_ST_FRESH)
		gpe_cluster_restart(node,
				    "lacks what its next node view holds");
	else if (ret)
		gpe_cluster_restart(node, "cannot follow into the node view");
	else if (newcomers)
		node->cluster->join_ns = node->run.now;
}

bool gpe_cluster_wants(const struct gpe_node *node, u64 closing)
{
	if (node->run.state == GPE_ST_STOPPED || !node->n_bearers)
		return false;
	if (node->run.state == GPE_ST_FRESH)
		return true;
	if (!closing)
		return node->run.state == GPE_ST_SUSPENDED;
	return closing == node->run.ep.epoch;
}

/*
 * Has this node voted for another formation, in a higher ballot? Two formations
 * can be decided, since one does not end the other, and the higher one may have
 * been decided with this vote. So the node must not enter the lower one: it
 * would go on there, while its vote counts in the other.
 */
static bool gpe_formation_bound(const struct gpe_node *node,
				const struct gpe_ballot *ballot,
				const struct gpe_blob *blob)
{
	const struct gpe_acceptor *acc = &node->cluster->acc[0];

	return acc->value && gpe_ballot_cmp(ballot, &acc->accepted) < 0 &&
	       !gpe_blob_same(acc->value, blob);
}

/*
 * This node has a seat in a formation that it must not enter. The others count on
 * it, and may wait for its vote for ever. So it gives up the seat by a new
 * incarnation. The formation that it has voted for gets some time first; the others
 * repeat their decision meanwhile.
 */
static void gpe_formation_refuse(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;

	if (!cl->bound_ns)
		cl->bound_ns = node->run.now;
	if (node->run.now - cl->bound_ns > 2 * gpe_ready_wait(node))
		gpe_cluster_restart(node, "has voted for another formation");
}

void gpe_cluster_decided(struct gpe_node *node, u64 closing,
			 const struct gpe_ballot *ballot, struct gpe_blob *blob)
{
	struct gpe_cluster *cl = node->cluster;
	bool news;

	if (!gpe_cluster_wants(node, closing) ||
	    gpe_value_get(blob->data, blob->len, &cl->val))
		return;
	/*
	 * Ignore a decision that is already installed: its epoch is not later
	 * than ours.
	 */
	news = cl->val.closing == closing &&
	       cl->val.next.epoch > node->run.ep.epoch;
	if (news && !closing && gpe_formation_bound(node, ballot, blob)) {
		if (gpe_self_in(node, &cl->val) >= 0)
			gpe_formation_refuse(node);
	} else if (news) {
		gpe_decision_keep(node, closing, cl->val.next.epoch, ballot,
				  blob);
		gpe_install(node, &cl->val, blob);
	}
	gpe_value_free(&cl->val);
}

/* ---- nodes that are behind, ahead, or in another chain ---- */

void gpe_cluster_gone(struct gpe_node *node, u8 path, u64 closing)
{
	const struct gpe_path *p = &node->path[path];

	if (!closing || closing != node->run.ep.epoch ||
	    node->run.state == GPE_ST_FRESH || p->beat_epoch <= closing)
		return;
	/*
	 * This node goes on as well, so two chains have met. gpe_foreign()
	 * decides which one yields.
	 */
	if ((node->run.state == GPE_ST_NORMAL || !node->run.ep.expected) &&
	    node->quorate && !node->run.doubt)
		return;
	gpe_cluster_restart(node, "the cluster has gone on without this node");
}

void gpe_cluster_behind(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	struct gpe_vpath *vp = &node->cluster->path[pkt->path];

	if (!node->run.ep.epoch || node->run.state == GPE_ST_FRESH ||
	    node->run.now - vp->asked_ns < gpe_path_wait(node, pkt->path))
		return;
	vp->asked_ns = node->run.now;
	vp->ask = node->run.ep.epoch;
	gpe_due(node, pkt->path, GPE_DUE_ASK);
}

/*
 * Notes how long the node at @p has been in a foreign chain. After three
 * detection times this node yields to it, if it is the one that has to.
 */
static void gpe_foreign(struct gpe_node *node, struct gpe_path *p)
{
	if (!gpe_is_foreign(node, p)) {
		p->foreign_ns = 0;
		return;
	}
	if (!p->foreign_ns)
		p->foreign_ns = node->run.now;
	if (node->run.now - p->foreign_ns >=
		    3 * node->run.cfg.detect_ns + node->slow_ns &&
	    gpe_yields(node, p))
		gpe_cluster_restart(node, "yields to another cluster");
}

/* Sends a decision to the sender of @pkt, which does not know it yet. */
static void gpe_offer_decision(struct gpe_node *node, const struct gpe_pkt *pkt,
			       const struct gpe_decision *dec)
{
	if (!dec)
		return;
	node->cluster->path[pkt->path].decision = dec->closing;
	gpe_due_again(node, pkt->path, GPE_DUE_DECISION);
}

void gpe_cluster_beat(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];
	struct gpe_cluster *cl = node->cluster;

	if (pkt->epoch > node->run.ep.epoch) {
		gpe_cluster_behind(node, pkt);
	} else if (p->seat < node->run.ep.n) {
		if (pkt->epoch == node->run.ep.epoch)
			gpe_set_del(&cl->install, p->seat);
		else
			gpe_offer_decision(node, pkt, gpe_opened_by(node));
	} else if (pkt->epoch && pkt->epoch < node->run.ep.epoch) {
		gpe_offer_decision(node, pkt, gpe_decision(node, pkt->epoch));
	}
	if (pkt->src == cl->acc[1].promised.id && p->seat < node->run.ep.n &&
	    pkt->epoch == node->run.ep.epoch && p->state != GPE_ST_NORMAL &&
	    (p->flags & GPE_BF_QUORATE))
		cl->contact_ns = node->run.now;
	/*
	 * The leader is still at work: a newcomer waits for other nodes that
	 * are not ready.
	 */
	if (node->run.state == GPE_ST_FRESH && cl->prop.blob &&
	    pkt->path == cl->prop.path && pkt->epoch == cl->prop.closing)
		cl->contact_ns = node->run.now;
	gpe_foreign(node, p);
}

void gpe_cluster_refused(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;

	cl->refused_ns = node->run.now + GPE_BACKOFF_MAX_NS;
	if (node->run.state != GPE_ST_FRESH)
		return;
	node->why = "its node id is in use by another node";
	node->act_node = true;
}

u64 gpe_cluster_before(const struct gpe_node *node)
{
	const struct gpe_decision *dec = gpe_opened_by(node);

	return dec ? dec->closing : 0;
}

bool gpe_cluster_voted(const struct gpe_node *node)
{
	return node->cluster->acc[0].value || node->cluster->acc[1].value;
}

/* ---- news, and time ---- */

void gpe_cluster_consider(struct gpe_node *node)
{
	if (!node->n_bearers)
		return;
	switch (node->run.state) {
	case GPE_ST_STOPPED:
		break;
	case GPE_ST_FRESH:
		gpe_form_consider(node);
		break;
	case GPE_ST_SUSPENDED:
		if (!node->left)
			gpe_regular_consider(node);
		if (node->run.state == GPE_ST_SUSPENDED && !node->quorate)
			gpe_form_consider(node);
		break;
	default:
		gpe_regular_consider(node);
		break;
	}
}

void gpe_cluster_repaired(struct gpe_node *node)
{
	gpe_accept_check(node);
	gpe_timer_sooner(&node->run, &node->cluster->tm, node->run.now);
}

void gpe_cluster_fetch(struct gpe_node *node)
{
	u8 heard;

	if (!gpe_set_empty(node->run.still))
		gpe_ways_look(node);
	if (!gpe_set_empty(node->turned)) {
		gpe_region_turned(&node->run, node->turned);
		node->turned = GPE_SET_NONE;
	}
	heard = node->run.heard;
	node->run.heard = 0;
	if (heard & GPE_HEARD_AWAKE)
		gpe_group_wake_all(&node->run);
	if (heard & GPE_HEARD_REFUSED)
		gpe_cluster_refused(node);
	if (heard & GPE_HEARD_LATER)
		gpe_cluster_behind(node, node->pkt);
	if (heard & GPE_HEARD_BEAT)
		gpe_cluster_beat(node, node->pkt);
	if (heard & GPE_HEARD_CHANGE)
		gpe_cluster_consider(node);
	if (heard & GPE_HEARD_CUT)
		gpe_cluster_repaired(node);
}

void gpe_install_tell(struct gpe_node *node)
{
	const struct gpe_decision *dec = gpe_opened_by(node);
	struct gpe_cluster *cl = node->cluster;
	u32 rank;

	if (!dec)
		cl->install = GPE_SET_NONE;
	gpe_set_for_each(rank, cl->install) {
		u8 path = node->run.ep.seat[rank].path;

		if (path >= GPE_PATHS_MAX)
			continue;
		cl->path[path].decision = dec->closing;
		gpe_due_again(node, path, GPE_DUE_DECISION);
	}
}

static bool gpe_cluster_waits(const struct gpe_node *node)
{
	const struct gpe_cluster *cl = node->cluster;
	u32 i;

	if (cl->lead.phase != GPE_PH_IDLE || cl->prop.blob ||
	    !gpe_set_empty(cl->install) || node->run.state == GPE_ST_WEDGED)
		return true;
	if (node->run.state == GPE_ST_FRESH && !node->n_bearers)
		return true;
	for (i = 0; i < node->paths_end; i++)
		if (cl->path[i].rx.kind)
			return true;
	return false;
}

void gpe_cluster_timer(struct gpe_node *node, struct gpe_timer *tm)
{
	struct gpe_cluster *cl = node->cluster;

	(void)tm;
	if (node->run.state == GPE_ST_STOPPED)
		return;
	if (node->run.state == GPE_ST_FRESH && !node->n_bearers) {
		gpe_alone_form(node);
		return;
	}
	/*
	 * A newcomer drops its proposal when it hears nothing more of that
	 * cluster.
	 */
	if (node->run.state == GPE_ST_FRESH && cl->prop.blob &&
	    node->run.now - cl->contact_ns > 4 * gpe_ready_wait(node))
		gpe_proposal_drop(node);
	gpe_blob_tick(node);
	gpe_accept_check(node);
	if (gpe_accept_starved(node))
		gpe_cluster_restart(node, "lacks what nobody has any more");
	gpe_ballot_tick(node);
	gpe_install_tell(node);
	gpe_cluster_consider(node);
	if (gpe_cluster_waits(node))
		gpe_cluster_look_soon(node);
}

/* ---- settings, start and end ---- */

/*
 * Sends GOODBYE once, before our identity changes. It is not repeated; peers
 * that miss it time out.
 */
static void gpe_goodbye_send(struct gpe_node *node)
{
	u64 paths = 0;
	u32 i, len;
	u8 *p;

	for (i = 0; i < node->paths_end; i++)
		if (node->path[i].used && node->path[i].up)
			paths |= BIT_ULL(i);
	p = paths && node->n_bearers ?
		    gpe_send_begin(&node->run, paths, GPE_WIRE_HDR) :
		    NULL;
	if (!p)
		return;
	len = gpe_wire_open(&node->run, p, GPE_PK_GOODBYE, 0);
	gpe_wire_close(p, len);
	gpe_send_end(&node->run, len);
}

/*
 * Begins to look for a cluster. Does not form one at once, since more peers may
 * be about to be configured.
 */
static void gpe_cluster_seek(struct gpe_node *node)
{
	gpe_cluster_restart(node, "looks for a cluster");
	node->cluster->form_ns = node->run.now + GPE_FORMATION_NS;
}

void gpe_cluster_bearers(struct gpe_node *node, struct gpe_ev_bearers *ev)
{
	u32 was = node->n_bearers;

	node->wall_off = ev->wall_ns - node->run.now;
	if (was && !ev->count)
		gpe_goodbye_send(node);
	node->n_bearers = ev->count;
	node->n_finding = ev->finding;
	if (node->run.state == GPE_ST_STOPPED)
		return;
	if (!was && ev->count)
		gpe_cluster_seek(node);
	else if (was && !ev->count)
		gpe_cluster_restart(node, "");
}

void gpe_cluster_peers(struct gpe_node *node, u32 before)
{
	if (before || !node->n_told || !node->n_bearers ||
	    !gpe_expected(node) || node->run.cfg.expected_votes ||
	    node->run.ep.n != 1)
		return;
	gpe_cluster_seek(node);
}

static bool gpe_cfg_ok(const struct gpe_cfg *cfg)
{
	return cfg->id && cfg->votes <= 16 && cfg->expected_votes <= 1024 &&
	       cfg->partition < GPE_PARTITION_N &&
	       cfg->heartbeat_ns >= 10 * GPE_MS &&
	       cfg->heartbeat_ns <= 10000 * GPE_MS &&
	       cfg->detect_ns >= 3 * cfg->heartbeat_ns &&
	       cfg->detect_ns <= 60000 * GPE_MS && gpe_host_ok(cfg->host);
}

int gpe_cluster_config(struct gpe_node *node, struct gpe_ev_config *ev)
{
	const struct gpe_cfg *cfg = &ev->cfg;
	bool other = cfg->id != node->run.cfg.id ||
		     cfg->cluster != node->run.cfg.cluster;

	if (!gpe_cfg_ok(cfg))
		return -EINVAL;
	if (other)
		gpe_goodbye_send(node);
	node->run.cfg = *cfg;
	node->wall_off = ev->wall_ns - node->run.now;
	if (node->run.state == GPE_ST_STOPPED)
		return 0;
	if (other)
		gpe_cluster_seek(node);
	else if (!node->n_bearers && node->run.ep.n == 1)
		node->run.ep.seat[0].votes = cfg->votes;
	gpe_detect_restart(node);
	node->act_node = true;
	return 0;
}

void gpe_cluster_goodbye(struct gpe_node *node)
{
	gpe_goodbye_send(node);
	node->run.state = GPE_ST_STOPPED;
	node->act_node = true;
	gpe_ballot_abort(node);
}

int gpe_cluster_init(struct gpe_node *node)
{
	int ret;

	node->cluster = gpe_alloc(sizeof(*node->cluster));
	if (!node->cluster)
		return -ENOMEM;
	gpe_timer_init(&node->cluster->tm, GPE_TM_VIEW);
	node->cluster->prop.path = GPE_NO_PATH;
	ret = gpe_alone_form(node);
	if (ret)
		gpe_cluster_destroy(node);
	return ret;
}

void gpe_cluster_destroy(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;

	if (!cl)
		return;
	gpe_timer_cancel(&node->run, &cl->tm);
	gpe_cluster_reset(node);
	gpe_decisions_forget(cl);
	gpe_free(cl);
	node->cluster = NULL;
}
