// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Changes of a node's keys; see "Rules of keys" in protocol.rst.
 *
 * A change that could lock a node out is a step: the node announces it in its
 * heartbeats, probes the other nodes, and decides on the heartbeats that reply.
 * Each node announces before it probes. So of two conflicting steps at least one
 * sees the other, as in Dekker's mutual exclusion.
 */
#include "detect/keys.h"
#include "detect/path.h"

/* Time after which the datagrams with a node's previous key have arrived. */
#define GPE_KEY_QUIET_NS (1000 * GPE_MS)

static bool gpe_step_active(const struct gpe_node *node)
{
	return node->ctx.now < node->detect->key_step.until_ns;
}

void gpe_keys_report(struct gpe_node *node, struct gpe_key_report *report)
{
	const struct gpe_key_step *step = &node->detect->key_step;

	report->keys = node->ctx.keys;
	report->step_op = gpe_step_active(node) ? step->op : 0;
	report->step_id = gpe_step_active(node) ? step->id : 0;
}

void gpe_keys_rx(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	struct gpe_path_keys *k = &node->path[pkt->path].keys;

	k->report = pkt->hb.keys;
	if (k->key_id != pkt->key_id)
		k->key_ns = node->ctx.now;
	k->key_id = pkt->key_id;
}

/* ---- consulting the other nodes ---- */

/*
 * Return the keys of the node at @p, if that node has replied on any path to a
 * probe sent at @since_ns or later. Otherwise probe the node, and return NULL.
 */
static const struct gpe_path_keys *
gpe_keys_fetch(struct gpe_node *node, const struct gpe_path *p, u64 since_ns)
{
	u64 paths = gpe_paths_to(node, p->id, p->inc);
	const struct gpe_path *q, *best = p;

	gpe_for_each_path_in(q, node, paths)
		if (q->keys.probed_ns > best->keys.probed_ns)
			best = q;
	if (best->keys.probed_ns >= since_ns)
		return &best->keys;
	node->detect->due[GPE_TX_PROBE] |= paths;
	return NULL;
}

static bool gpe_announces(const struct gpe_path_keys *k, u32 op, u32 id)
{
	return k->report.step_op == op && k->report.step_id == id;
}

/*
 * Return 0 if the node with @k permits @step, else -EAGAIN or -EBUSY. Of two
 * conflicting steps one fails, so that the other can wait for it.
 */
static int gpe_step_check(const struct gpe_node *node,
			  const struct gpe_key_step *step,
			  const struct gpe_path_keys *k)
{
	if (step->op == GPE_KEY_USE &&
	    (!gpe_keyset_has(&k->report.keys, step->id) ||
	     gpe_announces(k, GPE_KEY_DEL, step->id)))
		return -EBUSY;
	if (step->op == GPE_KEY_DEL &&
	    (k->key_id == step->id || gpe_announces(k, GPE_KEY_USE, step->id) ||
	     node->ctx.now - k->key_ns < GPE_KEY_QUIET_NS))
		return -EAGAIN;
	return 0;
}

/*
 * Consult the nodes of the view, and all others with a two-way link. A node
 * without a quorum does not wait for its view, which may be unreachable until
 * the node has changed its keys.
 */
static int gpe_step_consult(struct gpe_node *node, struct gpe_key_step *step)
{
	const struct gpe_epoch *ep = &node->ctx.ep;
	bool in_view = node->ctx.state == GPE_ST_NORMAL ||
		       node->ctx.state == GPE_ST_WEDGED;
	struct gpe_set missing = in_view ? gpe_all(ep) : GPE_SET_NONE;
	const struct gpe_path *p;

	gpe_set_del(&missing, ep->self);
	step->awaited = 0;
	gpe_for_each_path(p, node) {
		const struct gpe_path_keys *k;
		int err;

		if (in_view && p->view_rank < ep->n)
			gpe_set_del(&missing, p->view_rank);
		else if (!p->two_way)
			continue;
		k = gpe_keys_fetch(node, p, step->since_ns);
		err = k ? gpe_step_check(node, step, k) : -EAGAIN;
		if (err == -EBUSY)
			return err;
		if (err)
			step->awaited |= gpe_path_bit(node, p);
	}
	if (step->awaited || !gpe_set_empty(missing))
		return -EAGAIN;
	if (in_view && gpe_votes(ep, gpe_all(ep)) < ep->expected)
		return -EHOSTDOWN;
	return 0;
}

/* Begin or continue the step for @ev. Return 0 if it may be completed now. */
static int gpe_step_run(struct gpe_node *node, const struct gpe_ev_key *ev)
{
	struct gpe_key_step *step = &node->detect->key_step;
	int err;

	if (!node->n_bearers)
		return 0;
	if (!gpe_step_active(node))
		*step = (struct gpe_key_step){ .op = ev->op,
					       .id = ev->id,
					       .since_ns = node->ctx.now };
	else if (step->op != ev->op || step->id != ev->id)
		return -EAGAIN;
	err = gpe_step_consult(node, step);
	step->until_ns = err == -EAGAIN ? node->ctx.now + GPE_KEY_STEP_NS : 0;
	return err;
}

/* ---- changes ---- */

/* Add the key @id to @set, or delete it. Return false if the set is full. */
static bool gpe_keyset_change(struct gpe_keyset *set, u32 id, bool add)
{
	u32 i = gpe_keyset_find(set, add ? 0 : id);

	if (!id)
		set->no_plain = !add;
	else if (i < GPE_KEYS_MAX)
		set->id[i] = add ? id : 0;
	return !id || i < GPE_KEYS_MAX;
}

int gpe_keys_change(struct gpe_node *node, const struct gpe_ev_key *ev)
{
	struct gpe_ctx *ctx = &node->ctx;
	bool has = gpe_keyset_has(&ctx->keys, ev->id);
	int err;

	if (has == (ev->op == GPE_KEY_ADD) && ev->op != GPE_KEY_USE)
		return 0;
	if (ev->id == ctx->key_id)
		return ev->op == GPE_KEY_USE ? 0 : -EBUSY;
	if (ev->op == GPE_KEY_USE && !has)
		return -ENOKEY;
	err = ev->op == GPE_KEY_ADD || ev->force ? 0 : gpe_step_run(node, ev);
	if (err)
		return err;
	if (ev->op == GPE_KEY_USE)
		ctx->key_id = ev->id;
	else if (!gpe_keyset_change(&ctx->keys, ev->id, ev->op == GPE_KEY_ADD))
		return -ENOSPC;
	/* A forced change ends the step that it has replaced. */
	node->detect->key_step.until_ns = 0;
	gpe_detect_announce(node);
	return 0;
}
