// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Helpers shared by the Paxos roles: blobs, backoff and the decision cache.
 *
 * The decision of an instance is cached for the nodes that have missed it.
 */
#include "cluster/paxos.h"
#include "base/epoch.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "cluster/election.h"

void gpe_acceptor_clear(struct gpe_acceptor *acc)
{
	gpe_blob_set(&acc->value, NULL);
	gpe_blob_set(&acc->report, NULL);
	acc->accepted = (struct gpe_ballot){ 0 };
}

void gpe_proposal_drop(struct gpe_node *node)
{
	struct gpe_proposal *prop = &node->cluster->prop;

	gpe_blob_put(prop->blob);
	gpe_blob_put(prop->snapshot);
	*prop = (struct gpe_proposal){ .path = GPE_NO_PATH };
}

void gpe_proposer_drop_cut(struct gpe_proposer *proposer)
{
	gpe_free(proposer->cut);
	proposer->cut = NULL;
	proposer->n_cut = 0;
	proposer->merged = GPE_SET_NONE;
}

void gpe_proposer_abort(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	u32 i;

	for (i = 0; i < proposer->n; i++)
		gpe_blob_set(&proposer->voter[i].promise, NULL);
	gpe_blob_set(&proposer->value, NULL);
	gpe_blob_set(&proposer->snapshot, NULL);
	gpe_proposer_drop_cut(proposer);

	proposer->n = 0;
	proposer->phase = GPE_PH_IDLE;
}

struct gpe_blob *gpe_blob_new(u32 len)
{
	struct gpe_blob *blob;

	if (!len || len > GPE_BLOB_MAX)
		return NULL;

	blob = gpe_alloc(sizeof(*blob) + len);
	if (!blob)
		return NULL;

	blob->refs = 1;
	blob->len = len;
	return blob;
}

struct gpe_blob *gpe_blob_get(struct gpe_blob *blob)
{
	if (blob)
		blob->refs++;
	return blob;
}

void gpe_blob_put(struct gpe_blob *blob)
{
	if (blob)
		GPE_ASSERT(blob->refs);

	if (blob && !--blob->refs)
		gpe_free(blob);
}

void gpe_blob_set(struct gpe_blob **to, struct gpe_blob *blob)
{
	struct gpe_blob *was = *to;

	*to = gpe_blob_get(blob);
	gpe_blob_put(was);
}

bool gpe_blob_equal(const struct gpe_blob *a, const struct gpe_blob *b)
{
	return a && b && a->len == b->len && !memcmp(a->data, b->data, a->len);
}

void gpe_proposer_back_off(struct gpe_node *node)
{
	struct gpe_election *elect = &node->cluster->elect;
	u64 base = clamp_t(u64, elect->backoff_ns, GPE_BACKOFF_MIN_NS,
			   GPE_BACKOFF_MAX_NS / 2);

	gpe_proposer_abort(node);

	/* Wait one to three times the base, plus one to two response times. */
	elect->backoff_ns = 2 * base;
	elect->backoff_until =
		node->ctx.now + base + node->response_max_ns +
		gpe_random_ns(node, 2 * base + node->response_max_ns);
}

struct gpe_decision *gpe_decision(const struct gpe_node *node, u64 closing)
{
	struct gpe_cluster *cl = node->cluster;
	u32 i;

	for (i = 0; i < GPE_DECISIONS; i++)
		if (cl->decision[i].blob && cl->decision[i].closing == closing)
			return &cl->decision[i];
	return NULL;
}

const struct gpe_decision *gpe_decision_current(const struct gpe_node *node)
{
	const struct gpe_cluster *cl = node->cluster;
	u32 i;

	for (i = 0; i < GPE_DECISIONS; i++)
		if (cl->decision[i].blob && node->ctx.ep.epoch &&
		    cl->decision[i].epoch == node->ctx.ep.epoch)
			return &cl->decision[i];
	return NULL;
}

void gpe_decision_store(struct gpe_node *node, u64 closing, u64 epoch,
			const struct gpe_ballot *ballot, struct gpe_blob *blob)
{
	struct gpe_cluster *cl = node->cluster;
	/* Keep one decision per instance; all new clusters use instance 0. */
	struct gpe_decision *dec = gpe_decision(node, closing);

	GPE_ASSERT(epoch > closing);

	if (!dec)
		dec = &cl->decision[cl->next_decision++ % GPE_DECISIONS];

	dec->closing = closing;
	dec->epoch = epoch;
	dec->ballot = *ballot;
	gpe_blob_set(&dec->blob, blob);
}

bool gpe_decision_send(struct gpe_node *node, u16 path, u64 closing)
{
	if (!gpe_decision(node, closing))
		return false;

	node->cluster->peer[path].decision = closing;
	gpe_paxos_queue(node, path, GPE_DUE_DECISION);
	return true;
}

/*
 * The gap of GPE_EPOCH_SPREAD leaves room for successors of the highest known
 * epoch that this node has missed. The random offset separates clusters that
 * form at equal clock readings.
 */
u64 gpe_first_epoch(struct gpe_node *node)
{
	return max(node->max_epoch + GPE_EPOCH_SPREAD, gpe_wall(node)) +
	       gpe_random(&node->ctx, GPE_EPOCH_SPREAD);
}

void gpe_paxos_arm_timer(struct gpe_node *node)
{
	/* Each run visits all paths. A slow host has a long heartbeat interval. */
	u64 delay = clamp_t(u64, node->ctx.cfg.heartbeat_ns / 16,
			    GPE_CTL_RTX_NS, GPE_READY_WAIT_NS / 4);

	gpe_timer_reduce(&node->ctx, &node->cluster->timer,
			 node->ctx.now + delay);
}
