// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Paxos messages. Promises, values, decisions and directory snapshots are blobs
 * that may exceed one packet. The announcing packet (PROMISE, PROPOSE, ACCEPT,
 * INSTALL) carries the first part, and the receiver pulls the rest:
 *
 *      receiver                          sender
 *         | <--- announcement, part 0 ----- |   retransmitted until replied to
 *         | ---- GET base, 8 bits --------> |   when half the window is free,
 *         | <--- PART, PART, ... ---------- |   and after a timeout
 *
 * The sender keeps no transfer state: a GET names the blob, and is served if
 * the blob still exists. The receiver has one reassembly per path and starts it
 * only for a blob that it can use, so unsolicited blobs allocate no memory.
 *
 * Packets are queued as bits of a per-path mask and built from the current
 * state at transmit time, so an obsolete packet is never sent.
 *
 * Between PROMISE and ACCEPT comes the flush: PROPOSE announces the value, and
 * a node replies READY with GPE_VF_DONE once it has the messages or the
 * snapshot that it needs to enter that view. INSTALL announces the decision.
 */
#include "cluster/paxos_msg.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/control.h"
#include "wire/packet.h"
#include "stream/cut.h"
#include "detect/lease.h"
#include "detect/negotiate.h"
#include "detect/path.h"
#include "detect/timeout.h"
#include "cluster/acceptor.h"
#include "cluster/proposer.h"
#include "cluster/fsm.h"
#include "cluster/reasm.h"
#include "cluster/paxos.h"

/* ---- receive ---- */

/* Return true if this node has a use for the blob of @kind from @path. */
static bool gpe_reasm_wanted(struct gpe_node *node, u16 path, u8 kind,
			     u64 closing, const struct gpe_ballot *ballot)
{
	const struct gpe_proposal *prop = &node->cluster->prop;
	const struct gpe_voter *voter;

	switch (kind) {
	case GPE_BK_PROMISE:
		voter = gpe_proposer_find_voter(node, path);
		if (!voter || voter->promised)
			return false;

		/* A proposal that could not be built leaves newcomers among the voters. */
		if (closing && !voter->incumbent)
			return false;
		return gpe_proposer_runs(node, closing, ballot) ==
		       GPE_PH_PREPARE;
	case GPE_BK_VALUE:
		return gpe_acceptor_can_use(node, closing, ballot);
	case GPE_BK_DECISION:
		return gpe_cluster_needs_decision(node, closing);
	case GPE_BK_DIR:
		return prop->newcomer && !prop->snapshot &&
		       prop->path == path && prop->closing == closing &&
		       !gpe_ballot_cmp(&prop->ballot, ballot);
	}
	return false;
}

/* Vote for the proposal of @pkt, if this node may, and reply. */
static void gpe_accept_rx(struct gpe_node *node, const struct gpe_pkt *pkt,
			  struct gpe_blob *blob)
{
	const struct gpe_pkt_ballot *v = &pkt->view;

	if (!gpe_acceptor_accept(node, v->closing, &v->ballot, blob))
		return;

	node->cluster->peer[pkt->path].formation = !v->closing;
	gpe_paxos_queue(node, pkt->path, GPE_DUE_ACCEPTED);
}

/* Pass on @blob, which a packet of @type has announced and @pkt has completed. */
static void gpe_reasm_done(struct gpe_node *node, const struct gpe_pkt *pkt,
			   u8 type, struct gpe_blob *blob)
{
	const struct gpe_pkt_ballot *v = &pkt->view;

	switch (v->kind) {
	case GPE_BK_PROMISE:
		gpe_proposer_rx_promise(node, pkt->path, blob);
		break;
	case GPE_BK_VALUE:
		if (!gpe_acceptor_rx_proposal(node, pkt->path, v->closing,
					      &v->ballot, blob))
			break;
		if (type == GPE_PK_ACCEPT)
			gpe_accept_rx(node, pkt, blob);
		break;
	case GPE_BK_DECISION:
		gpe_cluster_decided(node, v->closing, &v->ballot, blob);
		break;
	case GPE_BK_DIR:
		GPE_ASSERT(node->cluster->prop.newcomer);
		gpe_blob_set(&node->cluster->prop.snapshot, blob);
		gpe_acceptor_check_ready(node);
		break;
	}
}

/* Return true if this node holds the proposal of the ballot that @v names. */
static bool gpe_proposal_matches(const struct gpe_proposal *prop,
				 const struct gpe_pkt_ballot *v)
{
	return prop->blob && prop->closing == v->closing &&
	       !gpe_ballot_cmp(&prop->ballot, &v->ballot) &&
	       prop->blob->len == v->total;
}

/*
 * If @v announces as decided the proposal that this node holds, return a new
 * reference to that, which spares the download. Otherwise return NULL.
 */
static struct gpe_blob *gpe_known_decision(struct gpe_node *node,
					   const struct gpe_pkt_ballot *v)
{
	const struct gpe_proposal *prop = &node->cluster->prop;

	if (v->kind != GPE_BK_DECISION || !gpe_proposal_matches(prop, v))
		return NULL;
	if (memcmp(prop->blob->data + v->off, v->part, v->len))
		return NULL;
	return gpe_blob_get(prop->blob);
}

/*
 * Store the part in @pkt, and request further ones. Return a new reference to
 * the blob if it is complete, else NULL.
 */
static struct gpe_blob *gpe_part_store(struct gpe_node *node,
				       const struct gpe_pkt *pkt)
{
	struct gpe_reasm *rx = &node->cluster->peer[pkt->path].reasm;
	const struct gpe_pkt_ballot *v = &pkt->view;
	bool announcement = pkt->type != GPE_PK_PART;
	bool first_part = !v->off;
	bool advanced;

	/* Only an announcement starts a reassembly. */
	if (!gpe_reasm_matches(rx, v)) {
		if (!announcement || !gpe_reasm_begin(node, pkt->path, v))
			return NULL;
	}
	if (announcement)
		rx->type = pkt->type;

	if (!rx->blob)
		rx->blob = gpe_blob_new(v->total);
	if (!rx->blob || rx->blob->len != v->total) {
		gpe_count(&node->ctx, GPE_CNT_DROP_NOMEM);
		gpe_reasm_drop(rx);
		return NULL;
	}

	/*
	 * The sender repeats the first part while it waits, so reply to that
	 * too.
	 */
	advanced = gpe_reasm_add(node, rx, v);
	if (!advanced && !first_part)
		return NULL;
	if (rx->base * GPE_BLOB_PART >= v->total)
		return gpe_blob_get(rx->blob);

	/* Each part of a promise counts as progress of the ballot. */
	if (v->kind == GPE_BK_PROMISE)
		node->cluster->proposer.progress_ns = node->ctx.now;

	/* Request more once half of the window is free. */
	if (first_part || rx->requested <= rx->base + GPE_BLOB_WINDOW / 2)
		gpe_paxos_queue(node, pkt->path, GPE_DUE_GET);
	gpe_paxos_arm_timer(node);
	return NULL;
}

/* Receive the part of a blob in @pkt, and pass on the blob once it is complete. */
static void gpe_blob_rx(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	const struct gpe_pkt_ballot *v = &pkt->view;
	struct gpe_reasm *rx = &node->cluster->peer[pkt->path].reasm;
	struct gpe_blob *blob;
	u8 type;

	/*
	 * Another node may have taken over the path. Its promise would have the
	 * same ballot, and must not complete that of the previous node.
	 */
	if (rx->inc != pkt->src_inc)
		gpe_reasm_drop(rx);

	if (!gpe_reasm_wanted(node, pkt->path, v->kind, v->closing,
			      &v->ballot)) {
		if (gpe_reasm_matches(rx, v))
			gpe_reasm_drop(rx);
		gpe_count(&node->ctx, GPE_CNT_DROP_STATE);
		return;
	}

	blob = gpe_known_decision(node, v);
	if (!blob)
		blob = gpe_part_store(node, pkt);
	if (!blob)
		return;

	type = rx->type;
	gpe_reasm_drop(rx);
	gpe_reasm_done(node, pkt, type, blob);
	gpe_blob_put(blob);
}

void gpe_paxos_msg_tick(struct gpe_node *node)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		struct gpe_reasm *rx = &node->cluster->peer[i].reasm;
		bool dead_source;
		u64 idle;

		if (!rx->kind)
			continue;

		/*
		 * A decision is fetched on at most GPE_REASM_SOURCES paths at a
		 * time. Give up a dead one, so that another node can serve it.
		 */
		idle = node->ctx.now - rx->progress_ns;
		dead_source = rx->kind == GPE_BK_DECISION &&
			      !node->path[i].up &&
			      idle > node->ctx.cfg.detect_ns;
		if (dead_source ||
		    !gpe_reasm_wanted(node, i, rx->kind, rx->closing,
				      &rx->ballot)) {
			gpe_reasm_drop(rx);
			continue;
		}

		/* After an RTO, the parts in flight count as lost. */
		if (idle >= gpe_path_rto(node, i)) {
			rx->requested = 0;
			gpe_paxos_retransmit(node, i, GPE_DUE_GET);
		}
	}
}

/* The node at @path asks whether instance @closing was decided. */
static void gpe_decision_request_rx(struct gpe_node *node, u16 path,
				    u64 closing)
{
	if (gpe_decision_send(node, path, closing))
		return;

	/*
	 * The decision is no longer cached. If a later view has a quorum
	 * without that node, tell it to rejoin.
	 */
	if (!closing || closing >= node->ctx.ep.epoch)
		return;
	if (node->ctx.state != GPE_ST_NORMAL || !node->quorate)
		return;
	if (node->path[path].view_rank < node->ctx.ep.n)
		return;

	node->cluster->peer[path].gone = closing;
	gpe_paxos_queue(node, path, GPE_DUE_GONE);
}

static void gpe_get_rx(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	const struct gpe_pkt_ballot *v = &pkt->view;

	/* A GET without a ballot asks whether an instance was decided. */
	if (v->kind == GPE_BK_DECISION && !v->ballot.id) {
		gpe_decision_request_rx(node, pkt->path, v->closing);
		return;
	}

	node->cluster->peer[pkt->path].get = *v;
	gpe_paxos_queue(node, pkt->path, GPE_DUE_PART);
}

/*
 * Reply to PROPOSE or ACCEPT if we already hold its value; else return false.
 */
static bool gpe_known_value(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	const struct gpe_pkt_ballot *v = &pkt->view;
	struct gpe_cluster *cl = node->cluster;
	struct gpe_proposal *prop = &cl->prop;

	if (!gpe_proposal_matches(prop, v) || prop->path != pkt->path)
		return false;
	cl->contact_ns = node->ctx.now;
	if (pkt->type == GPE_PK_PROPOSE) {
		gpe_acceptor_check_ready(node);
		if (prop->included)
			gpe_paxos_queue(node, pkt->path, GPE_DUE_READY);
	} else {
		gpe_accept_rx(node, pkt, prop->blob);
	}
	return true;
}

/*
 * Reply to a stale PROPOSE or ACCEPT with the decision, or with a NACK if a
 * higher ballot was promised. Return false if the packet is not stale.
 */
static bool gpe_value_stale(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	const struct gpe_pkt_ballot *v = &pkt->view;
	struct gpe_paxos_peer *peer = &node->cluster->peer[pkt->path];
	const struct gpe_acceptor *acc = gpe_acceptor(node, v->closing);

	if (v->closing && gpe_decision_send(node, pkt->path, v->closing))
		return true;

	/* A newcomer has made no promise. */
	if (node->ctx.state == GPE_ST_JOINING && v->closing)
		return false;
	if (!gpe_acceptor_preempted(acc, &v->ballot) ||
	    (v->closing && acc->closing != v->closing))
		return false;

	peer->formation = !v->closing;
	peer->nack = v->ballot;
	gpe_paxos_queue(node, pkt->path, GPE_DUE_NACK);
	return true;
}

/* Handle PROPOSE or ACCEPT, which only the owner of the ballot may send. */
static void gpe_value_rx(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	if (pkt->view.ballot.id != pkt->src) {
		gpe_count(&node->ctx, GPE_CNT_DROP_EPOCH);
		return;
	}

	if (gpe_known_value(node, pkt))
		return;
	if (gpe_value_stale(node, pkt))
		return;
	gpe_blob_rx(node, pkt);
}

void gpe_paxos_msg_rx(struct gpe_node *node, struct gpe_pkt *pkt)
{
	const struct gpe_pkt_ballot *v = &pkt->view;

	switch (pkt->type) {
	case GPE_PK_PREPARE:
		gpe_acceptor_rx_prepare(node, pkt);
		break;
	case GPE_PK_PROMISE:
		if (v->flags & GPE_VF_NAK)
			gpe_proposer_rx_nack(node, v->closing, &v->ballot,
					     v->nonce);
		else
			gpe_blob_rx(node, pkt);
		break;
	case GPE_PK_PROPOSE:
	case GPE_PK_ACCEPT:
		gpe_value_rx(node, pkt);
		break;
	case GPE_PK_READY:
		gpe_proposer_rx_ready(node, pkt->path, v);
		break;
	case GPE_PK_ACCEPTED:
		gpe_proposer_rx_accepted(node, pkt->path, v);
		break;
	case GPE_PK_GET:
		gpe_get_rx(node, pkt);
		break;
	default: /* INSTALL, PART */
		if (v->flags & GPE_VF_GONE)
			gpe_cluster_rx_gone(node, pkt->path, v->closing);
		else
			gpe_blob_rx(node, pkt);
		break;
	}
}

/* ---- transmit ---- */

/*
 * The functions that send return false if the output is full, and the packet
 * then stays queued. They return true if it was sent, or has become obsolete.
 */

static bool gpe_paxos_send(struct gpe_node *node, u32 path,
			   enum gpe_pkt_type type,
			   const struct gpe_pkt_ballot *v)
{
	u8 *p = gpe_path_begin(node, &node->path[path], type,
			       node->path[path].inc);

	if (!p)
		return false;

	gpe_control_end(&node->ctx, p, gpe_control_ballot(p, v));
	return true;
}

/* Send part @nr of @blob, which @v names. Do nothing if there is no such part. */
static bool gpe_send_part(struct gpe_node *node, u32 path,
			  enum gpe_pkt_type type, struct gpe_pkt_ballot *v,
			  const struct gpe_blob *blob, u32 nr)
{
	if (!blob || nr * GPE_BLOB_PART >= blob->len)
		return true;

	v->off = nr * GPE_BLOB_PART;
	v->total = blob->len;
	v->len = min_t(u32, blob->len - v->off, GPE_BLOB_PART);
	v->part = blob->data + v->off;
	return gpe_paxos_send(node, path, type, v);
}

/* Return the blob that @get requests, or NULL if it no longer exists. */
static const struct gpe_blob *gpe_tx_blob(struct gpe_node *node,
					  const struct gpe_pkt_ballot *get)
{
	const struct gpe_acceptor *acc = gpe_acceptor(node, get->closing);
	const struct gpe_decision *dec = gpe_decision(node, get->closing);
	bool active = gpe_proposer_runs(node, get->closing, &get->ballot);

	if (get->kind == GPE_BK_PROMISE && acc->closing == get->closing &&
	    !gpe_ballot_cmp(&acc->promised, &get->ballot))
		return acc->report;
	if (get->kind == GPE_BK_DECISION && dec &&
	    !gpe_ballot_cmp(&dec->ballot, &get->ballot))
		return dec->blob;
	if (get->kind == GPE_BK_VALUE && active)
		return node->cluster->proposer.value;
	if (get->kind == GPE_BK_DIR && active)
		return node->cluster->proposer.snapshot;
	return NULL;
}

/* Send the parts that the last GET from @path has requested. */
static bool gpe_send_parts(struct gpe_node *node, u32 path)
{
	struct gpe_pkt_ballot *get = &node->cluster->peer[path].get;
	const struct gpe_blob *blob = gpe_tx_blob(node, get);
	struct gpe_pkt_ballot v = {
		.closing = get->closing,
		.ballot = get->ballot,
		.kind = get->kind,
	};

	if (!blob)
		return true;

	while (get->parts) {
		u32 nr = get->off / GPE_BLOB_PART + __ffs64(get->parts);

		if (!gpe_send_part(node, path, GPE_PK_PART, &v, blob, nr))
			return false;
		get->parts &= get->parts - 1; /* clear the lowest bit */
	}
	return true;
}

static bool gpe_send_get(struct gpe_node *node, u32 path)
{
	struct gpe_reasm *rx = &node->cluster->peer[path].reasm;
	/* Do not request parts that are still in flight. */
	u32 in_flight = rx->requested > rx->base ? rx->requested - rx->base : 0;
	struct gpe_pkt_ballot v = {
		.closing = rx->closing,
		.ballot = rx->ballot,
		.kind = rx->kind,
		.off = rx->base * GPE_BLOB_PART,
		.parts = ~rx->received & (U8_MAX << in_flight),
	};

	GPE_ASSERT(in_flight <= GPE_BLOB_WINDOW);

	if (!rx->kind || !v.parts)
		return true;

	if (!gpe_paxos_send(node, path, GPE_PK_GET, &v))
		return false;
	rx->requested = rx->base + GPE_BLOB_WINDOW;
	return true;
}

static bool gpe_send_proposer(struct gpe_node *node, u32 path, u32 what)
{
	const struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_pkt_ballot v = {
		.closing = proposer->closing,
		.ballot = proposer->ballot,
	};
	enum gpe_pkt_type type;

	if (what == GPE_DUE_PREPARE) {
		if (proposer->phase != GPE_PH_PREPARE)
			return true;
		return gpe_paxos_send(node, path, GPE_PK_PREPARE, &v);
	}

	type = what == GPE_DUE_ACCEPT ? GPE_PK_ACCEPT : GPE_PK_PROPOSE;
	v.kind = GPE_BK_VALUE;
	return gpe_send_part(node, path, type, &v, proposer->value, 0);
}

static bool gpe_send_acceptor(struct gpe_node *node, u32 path, u32 what)
{
	const struct gpe_paxos_peer *peer = &node->cluster->peer[path];
	u32 slot = peer->formation ? GPE_ACC_FORMATION : GPE_ACC_EPOCH;
	const struct gpe_acceptor *acc = &node->cluster->acc[slot];
	struct gpe_pkt_ballot v = { .closing = acc->closing };

	if (what == GPE_DUE_NACK) {
		v.ballot = peer->nack;
		v.flags = GPE_VF_NAK;

		/* Tell the proposer which ballot number it has to exceed. */
		v.nonce = acc->promised.nr;
		return gpe_paxos_send(node, path, GPE_PK_PROMISE, &v);
	}

	if (what == GPE_DUE_ACCEPTED) {
		if (!acc->accepted.id)
			return true;
		GPE_ASSERT(acc->value);
		v.ballot = acc->accepted;
		return gpe_paxos_send(node, path, GPE_PK_ACCEPTED, &v);
	}

	v.ballot = acc->promised;
	v.kind = GPE_BK_PROMISE;
	return gpe_send_part(node, path, GPE_PK_PROMISE, &v, acc->report, 0);
}

static bool gpe_send_ready(struct gpe_node *node, u32 path)
{
	const struct gpe_proposal *prop = &node->cluster->prop;
	struct gpe_pkt_ballot v = {
		.closing = prop->closing,
		.ballot = prop->ballot,
	};

	if (!prop->blob || prop->path != path)
		return true;

	if (prop->ready)
		GPE_ASSERT(prop->included);
	if (prop->ready && prop->newcomer)
		GPE_ASSERT(prop->snapshot);

	/* Until it is done, report progress, so that the ballot goes on. */
	if (prop->ready) {
		v.flags = GPE_VF_DONE;
	} else {
		v.nonce = gpe_acceptor_progress(node);
		v.holder = gpe_cut_sole_holder(&node->ctx);
	}
	if (prop->ready && gpe_lease_binds(node))
		v.flags |= GPE_VF_BOUND;
	return gpe_paxos_send(node, path, GPE_PK_READY, &v);
}

static bool gpe_send_decision(struct gpe_node *node, u32 path, u32 what)
{
	const struct gpe_paxos_peer *peer = &node->cluster->peer[path];
	const struct gpe_decision *dec;
	struct gpe_pkt_ballot v = { .kind = GPE_BK_DECISION };

	if (what == GPE_DUE_GONE) {
		v.closing = peer->gone;
		v.flags = GPE_VF_GONE;
		return gpe_paxos_send(node, path, GPE_PK_PART, &v);
	}

	if (what == GPE_DUE_DECISION_REQ) {
		v.closing = node->ctx.ep.epoch;
		v.parts = 1;
		return gpe_paxos_send(node, path, GPE_PK_GET, &v);
	}

	dec = gpe_decision(node, peer->decision);
	if (!dec)
		return true;
	v.closing = dec->closing;
	v.ballot = dec->ballot;
	return gpe_send_part(node, path, GPE_PK_INSTALL, &v, dec->blob, 0);
}

static bool gpe_send_due(struct gpe_node *node, u32 path, u32 what)
{
	switch (what) {
	case GPE_DUE_PREPARE:
	case GPE_DUE_PROPOSE:
	case GPE_DUE_ACCEPT:
		return gpe_send_proposer(node, path, what);
	case GPE_DUE_PROMISE:
	case GPE_DUE_NACK:
	case GPE_DUE_ACCEPTED:
		return gpe_send_acceptor(node, path, what);
	case GPE_DUE_READY:
		return gpe_send_ready(node, path);
	case GPE_DUE_GET:
		return gpe_send_get(node, path);
	case GPE_DUE_PART:
		return gpe_send_parts(node, path);
	default:
		return gpe_send_decision(node, path, what);
	}
}

void gpe_paxos_msg_output(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	const struct gpe_path *p;

	/* These packets may let other nodes continue without this one. */
	GPE_ASSERT(node->ctx.suspended || gpe_has_lease(&node->ctx));

	gpe_for_each_path_in(p, node, &cl->due) {
		struct gpe_paxos_peer *peer = &cl->peer[p->nr];

		if (!p->id || !node->n_bearers ||
		    node->ctx.state == GPE_ST_STOPPED)
			peer->due = 0;

		while (peer->due) {
			u32 bit = __ffs64(peer->due);
			u32 what = BIT(bit);

			if (!gpe_send_due(node, p->nr, what))
				return;
			peer->due &= ~what;
			peer->sent_ns[bit] = node->ctx.now;
		}
		gpe_paths_del(&cl->due, p);
	}
	cl->any_due = false;
}
