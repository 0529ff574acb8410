// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * States of a node in an instance:
 *
 *   instance E, at a node of epoch E:
 *
 *             PREPARE b >= promised          PROPOSE b        complete
 *   [open] ------------------------> [wedged] -------> [fetches] ------> [ready]
 *                                     ^   |                                |
 *                                     |   | PREPARE of a higher ballot     |
 *                                     +---+----------------<---------------+
 *                                         |                                |
 *                                         | ACCEPT b >= promised (ready or |
 *                                         v not, in the proposal or not)   |
 *      next epoch <-- INSTALL ----- [accepted] <---------------------------+
 *
 *   at a newcomer:  [fresh] --PROPOSE--> [fetches the directory] --> [ready]
 *                                        --INSTALL--> next epoch
 *
 *   instance 0 (formation) goes from the promise straight to ACCEPT.
 *
 * The rules are those of single-decree Paxos (Lamport, Paxos made simple,
 * SIGACT News 2001), with two differences. First, a promise wedges the node,
 * and says what it holds of each stream. That is the flush of Birman and Joseph
 * (Exploiting virtual synchrony, SOSP 1987), but here it comes before the vote
 * and not after it, so a decided view never waits for a message. Second,
 * nothing is on stable storage: a node that restarts is a new incarnation,
 * which has no vote (compare Liskov and Cowling, Viewstamped replication
 * revisited, 2012).
 */
#include "cluster/acceptor.h"
#include "base/epoch.h"
#include "base/node.h"
#include "wire/packet.h"
#include "wire/value.h"
#include "stream/cut.h"
#include "stream/region.h"
#include "detect/lease.h"
#include "detect/path.h"
#include "detect/timeout.h"
#include "cluster/reasm.h"
#include "cluster/paxos.h"

/* ---- promises ---- */

/*
 * May this node promise in the instance, in its present state? Not while it
 * opens its epoch. The leader repeats its question until then.
 */
static bool gpe_instance_open(const struct gpe_node *node, u64 closing)
{
	if (!closing)
		return node->run.state == GPE_ST_FRESH ||
		       node->run.state == GPE_ST_SUSPENDED;
	return closing == node->run.ep.epoch && !node->left &&
	       !node->run.opening.on && node->run.state != GPE_ST_FRESH &&
	       node->run.state != GPE_ST_STOPPED;
}

static void gpe_report_cuts(struct gpe_node *node, u8 *p, u32 n,
			    struct gpe_cut *cut)
{
	u32 i;

	for (i = 0; i < n; i++) {
		cut[i].holder = node->run.ep.self;
		gpe_cut_put(p + i * GPE_CUT_LEN, &cut[i]);
	}
}

/*
 * Encodes a promise: what this node holds now, and the value that it has
 * accepted. NULL: no memory, or it is too large.
 */
static struct gpe_blob *gpe_report(struct gpe_node *node,
				   const struct gpe_acceptor *acc, u64 closing)
{
	struct gpe_promise pr = { .epoch = node->run.ep.epoch };
	struct gpe_cut *cut = NULL;
	struct gpe_blob *blob;
	u8 *p;

	pr.max_epoch = max(node->max_epoch, node->run.ep.epoch);
	pr.accepted = acc->accepted;
	if (acc->value) {
		pr.value = acc->value->data;
		pr.value_len = acc->value->len;
	}
	if (closing)
		pr.n_cut = gpe_region_report(&node->run, NULL, 0);
	if (pr.n_cut > (GPE_BLOB_MAX - pr.value_len) / GPE_CUT_LEN - 2)
		return NULL;
	if (pr.n_cut) {
		cut = gpe_alloc((size_t)pr.n_cut * sizeof(*cut));
		if (!cut)
			return NULL;
		if (GPE_ASSERT(gpe_region_report(&node->run, cut, pr.n_cut) ==
			       pr.n_cut)) {
			gpe_free(cut);
			return NULL;
		}
	}
	blob = gpe_blob_new(gpe_promise_len(&pr));
	if (blob) {
		p = gpe_promise_put(blob->data, &pr);
		gpe_report_cuts(node, p, pr.n_cut, cut);
	}
	gpe_free(cut);
	return blob;
}

static void gpe_wedge(struct gpe_node *node)
{
	if (node->run.state != GPE_ST_NORMAL)
		return;
	node->run.state = GPE_ST_WEDGED;
	node->why = "the node view is changing";
	node->act_node = true;
}

bool gpe_accept_promise(struct gpe_node *node, u64 closing,
			const struct gpe_ballot *ballot)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_acceptor *acc = gpe_acceptor(node, closing);
	struct gpe_blob *report;
	int cmp = gpe_ballot_cmp(ballot, &acc->promised);

	if (cmp < 0 || (closing && node->run.opening.on))
		return false;
	if (!cmp && acc->report && acc->closing == closing)
		return true;
	report = gpe_report(node, acc, closing);
	if (!report)
		return false;
	if (cl->lead.phase != GPE_PH_IDLE && cl->lead.closing == closing &&
	    gpe_ballot_cmp(&cl->lead.ballot, ballot) < 0)
		gpe_ballot_abort(node);
	/*
	 * The cut of an earlier proposal is void. Stop fetching for it: items
	 * that arrive from now on are not in the report.
	 */
	if (cl->prop.blob && !cl->prop.joiner)
		gpe_proposal_drop(node);
	if (closing)
		gpe_region_drop_cut(&node->run);
	acc->closing = closing;
	acc->promised = *ballot;
	gpe_blob_put(acc->report);
	acc->report = report;
	cl->max_nr = max(cl->max_nr, ballot->nr);
	if (closing)
		gpe_wedge(node);
	gpe_cluster_look_soon(node);
	return true;
}

void gpe_accept_prepare(struct gpe_node *node, struct gpe_pkt *pkt)
{
	const struct gpe_pkt_ballot *v = &pkt->view;
	struct gpe_vpath *vp = &node->cluster->path[pkt->path];
	const struct gpe_acceptor *acc = gpe_acceptor(node, v->closing);

	if (v->closing && gpe_decision(node, v->closing)) {
		vp->decision = v->closing;
		gpe_due(node, pkt->path, GPE_DUE_DECISION);
		return;
	}
	if (!gpe_instance_open(node, v->closing)) {
		gpe_count(&node->run, GPE_CNT_DROP_STATE);
		return;
	}
	/*
	 * Only a node of this epoch may lead a ballot, and only under its own
	 * id.
	 */
	if (v->ballot.id != pkt->src ||
	    (v->closing && node->path[pkt->path].seat >= node->run.ep.n)) {
		gpe_count(&node->run, GPE_CNT_DROP_EPOCH);
		return;
	}
	vp->formation = !v->closing;
	if (gpe_ballot_cmp(&v->ballot, &acc->promised) < 0) {
		vp->nak = v->ballot;
		gpe_due(node, pkt->path, GPE_DUE_NAK);
		return;
	}
	if (!gpe_accept_promise(node, v->closing, &v->ballot)) {
		gpe_count(&node->run, GPE_CNT_DROP_NOMEM);
		return;
	}
	node->cluster->contact_ns = node->run.now;
	gpe_due(node, pkt->path, GPE_DUE_PROMISE);
}

/* ---- proposals ---- */

bool gpe_accept_overtaken(const struct gpe_acceptor *acc,
			  const struct gpe_ballot *ballot)
{
	return gpe_ballot_cmp(ballot, &acc->promised) < 0;
}

bool gpe_accept_wants(const struct gpe_node *node, u64 closing,
		      const struct gpe_ballot *ballot)
{
	const struct gpe_cluster *cl = node->cluster;
	const struct gpe_acceptor *acc = &cl->acc[closing != 0];

	/* A newcomer has promised nothing, so it takes the latest proposal. */
	if (closing && node->run.state == GPE_ST_FRESH)
		return !cl->prop.blob || closing > cl->prop.closing ||
		       (closing == cl->prop.closing &&
			gpe_ballot_cmp(ballot, &cl->prop.ballot) >= 0);
	return gpe_instance_open(node, closing) &&
	       !gpe_accept_overtaken(acc, ballot);
}

static int gpe_value_find(const struct gpe_value *val, u32 id, u64 inc)
{
	u32 i;

	for (i = 0; i < val->next.n; i++)
		if (val->next.seat[i].id == id && val->next.seat[i].inc == inc)
			return i;
	return -ENOENT;
}

/* Are the ranks in the value those of this node's epoch? */
static bool gpe_value_fits(const struct gpe_node *node,
			   const struct gpe_value *val)
{
	const struct gpe_epoch *ep = &node->run.ep;
	struct gpe_set all = gpe_all(ep);
	u32 i;

	for (i = 0; i < val->next.n; i++) {
		const struct gpe_seat *seat = &val->next.seat[i];

		if (!gpe_set_has(val->old, i))
			continue;
		if (val->old_rank[i] >= ep->n ||
		    ep->seat[val->old_rank[i]].id != seat->id ||
		    ep->seat[val->old_rank[i]].inc != seat->inc)
			return false;
	}
	for (i = 0; i < val->n_cut; i++)
		if (!gpe_set_subset(val->cut[i].region, all))
			return false;
	return gpe_set_subset(val->bye, all);
}

/*
 * Finds out whether this node is in the proposed view, and as what. An old node
 * begins to fetch what the cut names. False: the value does not fit.
 */
static bool gpe_proposal_enter(struct gpe_node *node,
			       const struct gpe_value *val)
{
	struct gpe_proposal *prop = &node->cluster->prop;
	int rank = gpe_value_find(val, node->run.cfg.id, node->run.inc);

	prop->in = rank >= 0;
	prop->joiner = false;
	if (!val->closing)
		return true;
	if (node->run.state == GPE_ST_FRESH) {
		prop->joiner = rank >= 0 && !gpe_set_has(val->old, rank);
		return prop->joiner;
	}
	if (!gpe_value_fits(node, val))
		return false;
	if (!prop->in)
		return true;
	if (!gpe_set_has(val->old, rank) ||
	    val->old_rank[rank] != node->run.ep.self)
		return false;
	if (gpe_region_set_cut(&node->run, val->cut, val->n_cut))
		return false;
	prop->cut_set = true;
	return true;
}

bool gpe_accept_value(struct gpe_node *node, u8 path, u64 closing,
		      const struct gpe_ballot *ballot, struct gpe_blob *blob)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_proposal *prop = &cl->prop;
	struct gpe_blob *dir = NULL;
	bool ok;

	if (prop->blob && prop->closing == closing &&
	    !gpe_ballot_cmp(&prop->ballot, ballot))
		return true;
	if (closing && node->run.state != GPE_ST_FRESH &&
	    !gpe_accept_promise(node, closing, ballot))
		return false;
	if (gpe_value_get(blob->data, blob->len, &cl->val))
		return false;
	/* A directory belongs to one cut. Keep it only if the value is the same. */
	if (prop->dir && gpe_blob_same(prop->blob, blob))
		dir = gpe_blob_get(prop->dir);
	gpe_proposal_drop(node);
	ok = cl->val.closing == closing && gpe_proposal_enter(node, &cl->val);
	if (ok) {
		prop->closing = closing;
		prop->ballot = *ballot;
		prop->blob = gpe_blob_get(blob);
		prop->dir = dir;
		prop->path = path;
		prop->word_ns = gpe_word_until(node, &cl->val.next);
		cl->contact_ns = node->run.now;
		gpe_cluster_look_soon(node);
	} else {
		gpe_blob_put(dir);
		gpe_proposal_drop(node);
	}
	gpe_value_free(&cl->val);
	if (ok)
		gpe_accept_check(node);
	return ok;
}

/* ---- getting ready ---- */

void gpe_accept_check(struct gpe_node *node)
{
	struct gpe_proposal *prop = &node->cluster->prop;

	if (!prop->blob || !prop->in || prop->ready)
		return;
	if (prop->joiner) {
		if (!prop->dir) {
			gpe_blob_fetch(node, prop->path, GPE_BK_DIR);
			return;
		}
	} else if (!prop->cut_set || !gpe_region_complete(&node->run)) {
		return;
	}
	prop->ready = true;
	gpe_due(node, prop->path, GPE_DUE_READY);
	gpe_cluster_look_soon(node);
}

void gpe_accept_dir(struct gpe_node *node, struct gpe_blob *blob)
{
	struct gpe_proposal *prop = &node->cluster->prop;

	if (!prop->joiner || prop->dir)
		return;
	prop->dir = gpe_blob_get(blob);
	gpe_accept_check(node);
}

u64 gpe_accept_progress(const struct gpe_node *node)
{
	const struct gpe_proposal *prop = &node->cluster->prop;
	const struct gpe_region *rgn;
	u64 sum = 0;
	u32 i;

	if (prop->joiner)
		return gpe_blob_progress(node, prop->path);
	list_for_each_entry(rgn, &node->run.regions, all)
		for (i = 0; i < rgn->n; i++)
			if (rgn->stream[i].cut != U64_MAX)
				sum += rgn->stream[i].cum;
	return sum % GPE_EPOCH_TOP;
}

bool gpe_accept_starved(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	const struct gpe_proposal *prop = &cl->prop;
	u64 at;

	/*
	 * Without a quorum the items may be at nodes that cannot be reached
	 * now. That time does not count.
	 */
	if (!node->quorate)
		cl->lack_ns = 0;
	if (!node->quorate || !prop->cut_set)
		return false;
	at = gpe_accept_progress(node);
	if (prop->ready || !cl->lack_ns || at != cl->lack_at) {
		cl->lack_ns = prop->ready ? 0 : node->run.now;
		cl->lack_at = at;
	}
	return cl->lack_ns &&
	       node->run.now - cl->lack_ns > 4 * gpe_ready_wait(node);
}

/* ---- votes ---- */

bool gpe_accept_vote(struct gpe_node *node, u64 closing,
		     const struct gpe_ballot *ballot, struct gpe_blob *blob)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_acceptor *acc = gpe_acceptor(node, closing);

	if (!gpe_instance_open(node, closing) ||
	    gpe_accept_overtaken(acc, ballot) ||
	    node->run.now < cl->prop.word_ns)
		return false;
	acc->closing = closing;
	acc->promised = *ballot;
	acc->accepted = *ballot;
	gpe_blob_set(&acc->value, blob);
	/*
	 * The report names the value accepted before. It is made anew when a
	 * leader asks for it.
	 */
	gpe_blob_set(&acc->report, NULL);
	if (!closing && node->run.ep.epoch && !node->left) {
		node->left = true;
		gpe_acceptor_clear(&cl->acc[1]);
		/*
		 * A quorum of the old chain does not count any more. If this
		 * formation fails, the node has to be free for another one.
		 */
		node->quorate = false;
		node->act_node = true;
	}
	cl->contact_ns = node->run.now;
	gpe_cluster_look_soon(node);
	return true;
}
