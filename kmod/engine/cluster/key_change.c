// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Changes of a node's keys; see "Rules of keys" in protocol.rst.
 *
 * A change that could lock a node out is a step: the node announces it in its
 * heartbeats, probes the other nodes, and decides on the heartbeats that reply.
 * Each node announces before it probes. So of two conflicting steps at least one
 * sees the other, as in Dekker's mutual exclusion. A step in this file is a change
 * of keys, not a step of the engine.
 *
 * A keyed node accepts several keys (ADD, DEL), and uses one of them to send
 * (USE). A plain node uses the id 0, and neither sends nor accepts sealed packets.
 */
#include "cluster/key_change.h"
#include "detect/keys.h"
#include "detect/path.h"
#include "detect/validate.h"

/* Time after which the datagrams with a node's previous key have arrived. */
#define GPE_KEY_QUIET_NS (1000 * GPE_MS)

/*
 * Return 0 if the node that has reported the keys @k permits @step, -EAGAIN to
 * wait, or -EBUSY to fail. Of two conflicting steps one fails, so that the
 * other can wait for it.
 */
static int gpe_step_check(const struct gpe_node *node,
			  const struct gpe_key_step *step,
			  const struct gpe_path_keys *k)
{
	/* The other node would drop our packets. */
	if (step->op == GPE_KEY_USE &&
	    (!gpe_keyset_has(&k->report.keys, step->id) ||
	     gpe_keys_announce(k, GPE_KEY_DEL, step->id)))
		return -EBUSY;

	/* We would drop its packets, or those that are still in flight. */
	if (step->op == GPE_KEY_DEL &&
	    (k->key_id == step->id ||
	     gpe_keys_announce(k, GPE_KEY_USE, step->id) ||
	     node->ctx.now - k->key_ns < GPE_KEY_QUIET_NS))
		return -EAGAIN;

	return 0;
}

static bool gpe_in_view(const struct gpe_ctx *ctx)
{
	return ctx->state == GPE_ST_NORMAL || ctx->state == GPE_ST_WEDGED;
}

/*
 * Consult the nodes of the view, and all others with a two-way link. A node
 * without a quorum does not wait for its view, which may be unreachable until
 * the node has changed its keys.
 */
static int gpe_step_consult(struct gpe_node *node, struct gpe_key_step *step)
{
	const struct gpe_epoch *ep = &node->ctx.ep;
	bool in_view = gpe_in_view(&node->ctx);
	struct gpe_set missing = in_view ? gpe_all(ep) : GPE_SET_NONE;
	const struct gpe_path *p;

	gpe_set_del(&missing, ep->self);
	step->awaited = (struct gpe_paths){};
	gpe_for_each_path(p, node) {
		const struct gpe_path_keys *k;
		int err;

		if (in_view && p->view_rank < ep->n)
			gpe_set_del(&missing, p->view_rank);
		else if (!p->two_way)
			continue;

		/* Only a heartbeat that is newer than our announcement counts. */
		k = gpe_keys_fetch(node, p, step->since_ns);
		err = k ? gpe_step_check(node, step, k) : -EAGAIN;
		if (err == -EBUSY)
			return err;
		if (err)
			gpe_paths_add(&step->awaited, p);
	}
	if (gpe_paths_count(node, &step->awaited) || !gpe_set_empty(missing))
		return -EAGAIN;

	/* The keys of absent nodes are unknown. */
	if (in_view && !ep->complete)
		return -EHOSTDOWN;
	return 0;
}

/* Begin or continue the step for @ev. Return 0 if it may be completed now. */
static int gpe_step_run(struct gpe_node *node, const struct gpe_ev_key *ev)
{
	struct gpe_key_step *step = &node->detect->key_step;
	bool in_progress = node->ctx.now < step->until_ns;
	int err;

	if (!node->n_bearers)
		return 0;

	/* A node runs one step at a time. */
	if (in_progress && (step->op != ev->op || step->id != ev->id))
		return -EAGAIN;
	if (!in_progress)
		*step = (struct gpe_key_step){
			.op = ev->op,
			.id = ev->id,
			.since_ns = node->ctx.now,
		};

	/* An undecided step expires unless the host repeats its request. */
	err = gpe_step_consult(node, step);
	if (err == -EAGAIN)
		step->until_ns = node->ctx.now + GPE_KEY_STEP_NS;
	else
		step->until_ns = 0;
	return err;
}

/*
 * Make a plain node use the key @id, or make a keyed node plain if @id is 0. With
 * its next bearer, the node has nothing left of other nodes, so only its sockets
 * can carry data across this change.
 */
static int gpe_key_mode_change(struct gpe_node *node, u32 id)
{
	struct gpe_ctx *ctx = &node->ctx;

	GPE_ASSERT(!id || !ctx->key_id);

	if (node->n_bearers)
		return -EISCONN;
	if (!id && ctx->n_secure)
		return -EBUSY;

	/* Anybody could have forged a plain proof of liveness. */
	gpe_validate_revoke(node, 0);
	ctx->key_id = id;
	return 0;
}

/* Add the key @id to @set, or delete it. Return false if the set is full. */
static bool gpe_keyset_change(struct gpe_keyset *set, u32 id, bool add)
{
	u32 slot;

	/* A free slot holds 0. */
	slot = gpe_keyset_find(set, add ? 0 : id);
	if (slot >= GPE_KEYS_MAX)
		return false;

	set->id[slot] = add ? id : 0;
	return true;
}

/* Return 0 if the other nodes permit the change @ev, or need not be asked. */
static int gpe_key_change_check(struct gpe_node *node,
				const struct gpe_ev_key *ev)
{
	/* To accept a further key locks nobody out. */
	if (ev->op == GPE_KEY_ADD || ev->force)
		return 0;
	return gpe_step_run(node, ev);
}

int gpe_key_change(struct gpe_node *node, const struct gpe_ev_key *ev)
{
	struct gpe_ctx *ctx = &node->ctx;
	bool accepted = gpe_keyset_has(&ctx->keys, ev->id);
	bool in_use = ev->id == ctx->key_id;
	int err;

	GPE_ASSERT(!ctx->key_id || gpe_keyset_has(&ctx->keys, ctx->key_id));

	/* A change that is in effect already succeeds. */
	if (ev->op == GPE_KEY_ADD && accepted)
		return 0;
	if (ev->op == GPE_KEY_DEL && !accepted && !in_use)
		return 0;
	if (ev->op == GPE_KEY_USE && in_use)
		return 0;

	/* A node always accepts the key that it uses. */
	if (in_use)
		return -EBUSY;
	if (ev->op == GPE_KEY_USE && ev->id && !accepted)
		return -ENOKEY;
	if (ev->op == GPE_KEY_USE && (!ev->id || !ctx->key_id))
		return gpe_key_mode_change(node, ev->id);

	err = gpe_key_change_check(node, ev);
	if (err)
		return err;

	if (ev->op == GPE_KEY_USE)
		ctx->key_id = ev->id;
	else if (!gpe_keyset_change(&ctx->keys, ev->id, ev->op == GPE_KEY_ADD))
		return -ENOSPC;
	if (ev->op == GPE_KEY_DEL)
		gpe_validate_revoke(node, ev->id);

	GPE_ASSERT(!ctx->key_id || gpe_keyset_has(&ctx->keys, ctx->key_id));

	/* A forced change ends the step that it has replaced. */
	node->detect->key_step.until_ns = 0;
	gpe_detect_announce(node);
	return 0;
}
