// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Changes of the cluster record. Each arrow is one view change:
 *
 *            request          half of the votes of
 *    [old] ----------> [joint] --------------------> [new]
 *                              each have stored it
 *
 * This is joint consensus (Ongaro and Ousterhout, USENIX ATC 2014), except that the
 * nodes store a record after its decision, and not before their vote. So no view change
 * waits for a disk; only the end of a change does. If the cluster restarts during a change,
 * the next lineage finishes it, unless none of its founders had stored the joint record.
 */
#include "cluster/reconfig.h"
#include "wire/record.h"
#include "wire/value.h"
#include "detect/heartbeat.h"
#include "detect/path.h"
#include "directory/hold.h"
#include "cluster/clique.h"
#include "cluster/formation.h"
#include "cluster/paxos.h"

/* Ballot timeouts after which a request expires, so that it cannot take effect much later. */
#define GPE_REQUEST_TIMEOUTS 10

/* ---- the node's record ---- */

void gpe_reconfig_cancel(struct gpe_node *node)
{
	gpe_free(node->record.request);
	node->record.request = NULL;
}

/* A joint record counts with its shorter detection time, and so the shorter leases. */
void gpe_record_apply(struct gpe_node *node)
{
	const struct gpe_record *rec = node->record.rec;
	const struct gpe_params *params;

	if (!rec)
		return;

	params = &rec->params[GPE_OLD];
	if (rec->params[GPE_NEW].detect_ms < params->detect_ms)
		params = &rec->params[GPE_NEW];

	node->ctx.cfg.heartbeat_ns = params->heartbeat_ms * GPE_MS;
	node->ctx.cfg.detect_ns = params->detect_ms * GPE_MS;
}

/* Look up this host and the peers in a new record. */
static void gpe_record_index(struct gpe_node *node)
{
	struct gpe_record_state *state = &node->record;
	struct gpe_path *p;

	state->self = gpe_record_find(state->rec, state->disk, node->ctx.cfg.id,
				      node->ctx.cfg.host);
	gpe_for_each_path(p, node)
		gpe_path_find_host(node, p);
}

void gpe_record_adopt(struct gpe_node *node, struct gpe_record *rec)
{
	struct gpe_record_state *state = &node->record;

	if (rec)
		GPE_ASSERT(rec != state->rec);

	/* Most views keep the record, which then need not be stored again. */
	if (rec && state->rec && gpe_record_equal(rec, state->rec)) {
		gpe_free(rec);
		return;
	}

	gpe_reconfig_cancel(node);
	gpe_free(state->rec);
	state->rec = rec;
	state->revision++;
	state->stored = !state->disk;
	state->forced = false;
	if (!rec)
		state->supplied_open = false;
	node->act_node = true;

	gpe_record_index(node);
	gpe_record_apply(node);
}

void gpe_record_heard(struct gpe_node *node, u32 generation)
{
	struct gpe_record_state *state = &node->record;

	/* A volatile host may get an old record at each start, and must be able to use it. */
	if (!state->disk || !state->rec)
		return;
	if (generation <= state->rec->id.generation ||
	    generation <= state->heard_generation)
		return;

	state->heard_generation = generation;
	node->act_node = true;
}

bool gpe_record_has_others(const struct gpe_node *node)
{
	const struct gpe_record *rec = node->record.rec;

	return rec && (rec->n > 1 || node->record.self == GPE_NO_HOST);
}

bool gpe_record_is_foreign(const struct gpe_node *node,
			   const struct gpe_record_id *id)
{
	const struct gpe_record *rec = node->record.rec;

	return rec && id->cluster && id->cluster != rec->id.cluster;
}

bool gpe_path_has_record(const struct gpe_node *node, const struct gpe_path *p)
{
	const struct gpe_record *rec = node->record.rec;

	return rec && p->hb.record.cluster == rec->id.cluster &&
	       !gpe_record_id_cmp(&p->hb.record, &rec->id);
}

bool gpe_path_admitted(const struct gpe_node *node, const struct gpe_path *p)
{
	return !gpe_record_is_foreign(node, &p->hb.record) &&
	       gpe_record_admits(node->record.rec, gpe_path_host(p));
}

/* ---- the hosts of a view ---- */

void gpe_host_identify(const struct gpe_node *node,
		       const struct gpe_epoch_node *enode,
		       struct gpe_host *host)
{
	u16 path = gpe_path_lookup(node, enode->id, enode->inc);

	host->node = enode->id;
	if (enode->id == node->ctx.cfg.id) {
		host->disk = node->record.disk;
		memcpy(host->name, node->ctx.cfg.host,
		       strlen(node->ctx.cfg.host));
	} else if (path != GPE_NO_PATH) {
		host->disk = node->path[path].hb.disk;
		memcpy(host->name, node->path[path].hb.host,
		       sizeof(host->name));
	}
}

void gpe_hosts_assign(const struct gpe_node *node, struct gpe_epoch *ep,
		      const struct gpe_record *rec)
{
	struct gpe_hosts taken = {};
	u32 rank;

	for (rank = 0; rank < ep->n; rank++) {
		struct gpe_host host = {};
		u16 index;

		gpe_host_identify(node, &ep->nodes[rank], &host);
		index = gpe_record_find(rec, host.disk, host.node, host.name);

		/* Of two machines that claim one entry, the senior has it. */
		if (!gpe_hosts_add(&taken, index))
			index = GPE_NO_HOST;
		ep->nodes[rank].host = index;
	}
	gpe_epoch_weigh(ep, rec);
}

/* ---- the steps of a change ---- */

bool gpe_record_committed(const struct gpe_node *node)
{
	const struct gpe_epoch *ep = &node->ctx.ep;
	struct gpe_set stored = GPE_SET_NONE;
	const struct gpe_path *p;

	if (!node->record.rec || !node->quorate)
		return false;

	if (node->record.stored)
		gpe_set_add(&stored, ep->self);
	gpe_for_each_path(p, node)
		if (p->view_rank < ep->n && p->hb.stored &&
		    gpe_path_has_record(node, p))
			gpe_set_add(&stored, p->view_rank);

	if (ep->provisional)
		return gpe_quorum(ep, stored);
	return gpe_meets_all_majorities(ep, stored);
}

bool gpe_reconfig_requested(const struct gpe_node *node)
{
	return node->record.request &&
	       node->ctx.now < node->record.request_until;
}

/* Return true if the record is joint or provisional, and need not be any longer. */
static bool gpe_final_is_due(const struct gpe_node *node)
{
	const struct gpe_epoch *ep = &node->ctx.ep;

	return (ep->joint || ep->provisional) && gpe_record_committed(node);
}

/* Return true if the record warns of unlisted holders, and none can be left. */
static bool gpe_unlisted_holders_gone(const struct gpe_node *node)
{
	const struct gpe_record *rec = node->record.rec;
	const struct gpe_epoch *ep = &node->ctx.ep;

	if (!rec || !rec->unlisted_holders || rec->params[GPE_OLD].open)
		return false;
	if (ep->joint || ep->provisional || gpe_epoch_has_unlisted(ep))
		return false;

	/* A formation from the joint record on the disks could admit a removed host. */
	if (!gpe_record_committed(node))
		return false;

	return !gpe_holds_awaited(node);
}

bool gpe_reconfig_due(const struct gpe_node *node)
{
	return gpe_final_is_due(node) || gpe_reconfig_requested(node) ||
	       gpe_unlisted_holders_gone(node);
}

/* Return the record that follows this node's, or NULL for -ENOMEM. */
static struct gpe_record *gpe_record_next(const struct gpe_node *node)
{
	struct gpe_record *next;

	GPE_ASSERT(gpe_reconfig_due(node));

	/* Changes do not overlap, and each begins with a joint record. */
	GPE_ASSERT(!node->record.request ||
		   !gpe_record_is_joint(node->record.rec));
	GPE_ASSERT(!node->record.request ||
		   gpe_record_is_joint(node->record.request));

	if (gpe_final_is_due(node))
		return gpe_record_final(node->record.rec);
	if (gpe_reconfig_requested(node))
		return gpe_record_copy(node->record.request);

	next = gpe_record_copy(node->record.rec);
	if (next)
		next->unlisted_holders = false;
	return next;
}

int gpe_reconfig_propose(struct gpe_node *node, struct gpe_value *val)
{
	struct gpe_epoch *next = &val->next;
	bool admits = !gpe_set_equal(val->survivors, gpe_all(next));

	GPE_ASSERT(val->closing == node->ctx.ep.epoch);
	GPE_ASSERT(!val->record);

	/* The newcomers were admitted under the present record, which therefore stays. */
	if (admits || !gpe_reconfig_due(node)) {
		val->record = gpe_record_copy(node->record.rec);
	} else {
		val->record = gpe_record_next(node);
		if (val->record)
			val->record->id.epoch = next->epoch;
	}
	if (!val->record)
		return -ENOMEM;

	gpe_hosts_assign(node, next, val->record);
	if (gpe_quorum(next, gpe_all(next)))
		return 0;

	/* Nodes have failed since the request, which would now cost the quorum. */
	gpe_reconfig_cancel(node);
	return -EAGAIN;
}

/*
 * The record keeps its epoch, since there is no view change. That is safe, because this
 * host is the only one of the old and the new configuration.
 */
void gpe_reconfig_alone(struct gpe_node *node)
{
	struct gpe_record *next;

	if (node->ctx.state != GPE_ST_NORMAL || !gpe_reconfig_due(node))
		return;

	GPE_ASSERT(!node->n_bearers);
	GPE_ASSERT(node->ctx.ep.n == 1);

	next = gpe_record_next(node);
	if (!next)
		return;

	gpe_record_adopt(node, next);
	gpe_epoch_weigh(&node->ctx.ep, node->record.rec);
}

/* ---- the administrator's operations ---- */

bool gpe_record_is_loaded(const struct gpe_node *node, u64 disk,
			  const struct gpe_record *rec)
{
	const struct gpe_record_state *state = &node->record;

	if (disk != state->disk)
		return false;
	if (!state->rec)
		return !rec;

	/* The node's record is at least as new as that on its disk. */
	return disk;
}

int gpe_record_load(struct gpe_node *node, u64 disk,
		    const struct gpe_record *rec)
{
	struct gpe_record_state *state = &node->record;
	struct gpe_record *copy = NULL;

	if (node->n_bearers)
		return -EISCONN;

	if (rec) {
		copy = gpe_record_copy(rec);
		if (!copy)
			return -ENOMEM;
		if (rec->params[GPE_OLD].open)
			copy->unlisted_holders = true;
		gpe_learn_epoch(node, rec->id.epoch);
	}

	state->disk = disk;
	state->heard_generation = 0;
	gpe_record_adopt(node, NULL);
	gpe_record_adopt(node, copy);
	state->stored = true;
	state->supplied_open = !disk && rec && rec->params[GPE_OLD].open;
	return 0;
}

void gpe_record_set_stored(struct gpe_node *node, bool stored)
{
	bool needs_storing = node->record.disk && node->record.rec;

	if (node->record.stored == stored || (!stored && !needs_storing))
		return;

	node->record.stored = stored;
	node->act_node = true;
	node->ctx.pending |= GPE_PENDING_CHANGE;
	gpe_detect_announce(node);
}

/* Set *@wanted to a new record with the configuration that @rec asks for, and our id. */
static int gpe_record_wanted(const struct gpe_node *node,
			     const struct gpe_record *rec,
			     struct gpe_record **wanted)
{
	if (rec->n > GPE_HOSTS_MAX)
		return -EINVAL;

	*wanted = gpe_record_final(rec);
	if (!*wanted)
		return -ENOMEM;
	(*wanted)->id = node->record.rec->id;

	if (!gpe_record_ok(*wanted)) {
		gpe_free(*wanted);
		return -EINVAL;
	}
	return 0;
}

/* Return true if the reachable nodes can go on under the record @joint. */
static bool gpe_joint_keeps_quorum(struct gpe_node *node,
				   const struct gpe_record *joint)
{
	struct gpe_set reachable = gpe_ranks_reachable(node);
	struct gpe_epoch *trial = &node->cluster->val.next;

	*trial = node->ctx.ep;
	gpe_hosts_assign(node, trial, joint);

	/* Half of a pair cannot restart by itself, so it is no substitute for a majority. */
	if (gpe_strict_majority(&node->ctx.ep, reachable))
		return gpe_strict_majority(trial, reachable);
	return gpe_quorum(trial, reachable);
}

/* Return true if the view has a node that the record has removed, and that is about to leave. */
static bool gpe_view_has_removed(const struct gpe_node *node)
{
	const struct gpe_epoch *ep = &node->ctx.ep;
	u32 rank;

	for (rank = 0; rank < ep->n; rank++)
		if (!gpe_record_admits(node->record.rec, ep->nodes[rank].host))
			return true;
	return false;
}

int gpe_reconfig_request(struct gpe_node *node, const struct gpe_record *rec)
{
	struct gpe_record_state *state = &node->record;
	struct gpe_record *wanted, *joint;
	int err;

	if (!state->rec || !node->quorate)
		return -ENOLINK;
	if (node->ctx.ep.joint || node->ctx.ep.provisional ||
	    gpe_reconfig_requested(node))
		return -EBUSY;

	/* A change that relied on the votes of a leaving node could never end. */
	if (gpe_view_has_removed(node))
		return -EBUSY;

	err = gpe_record_wanted(node, rec, &wanted);
	if (err)
		return err;
	joint = gpe_record_joint(state->rec, wanted);
	gpe_free(wanted);
	if (!joint)
		return -ENOMEM;

	if (!gpe_joint_keeps_quorum(node, joint))
		err = -EDEADLK;
	else if (!node->n_bearers && joint->n > 1)
		err = -ENOLINK;
	if (err || !gpe_record_is_joint(joint)) {
		gpe_free(joint);
		return err;
	}

	gpe_reconfig_cancel(node);
	state->request = joint;
	state->request_until =
		node->ctx.now + GPE_REQUEST_TIMEOUTS * gpe_ballot_timeout(node);
	gpe_timer_reduce(&node->ctx, &node->cluster->timer, node->ctx.now);
	return 0;
}

/*
 * Put @forced into a generation above all that are linked or were heard of. Return 0, or an
 * error unless the linked nodes are all of its hosts. A host that is out of reach might be in
 * a quorum, and would later help the forced record to a second one.
 */
static int gpe_force_prepare(const struct gpe_node *node,
			     struct gpe_record *forced)
{
	const struct gpe_cfg *cfg = &node->ctx.cfg;
	u32 generation =
		max(forced->id.generation, node->record.heard_generation);
	struct gpe_hosts reached = {};
	const struct gpe_path *p;

	if (!gpe_hosts_add(&reached, gpe_record_find(forced, node->record.disk,
						     cfg->id, cfg->host)))
		return -EDEADLK;

	gpe_for_each_path(p, node) {
		if (!node->n_bearers || !p->two_way ||
		    gpe_record_is_foreign(node, &p->hb.record))
			continue;

		gpe_hosts_add(&reached, gpe_record_find(forced, p->hb.disk,
							p->id, p->hb.host));
		generation = max(generation, p->hb.record.generation);
	}
	if (!gpe_record_covered(forced, &reached))
		return -EHOSTUNREACH;
	if (generation == U32_MAX)
		return -EINVAL;

	forced->id.generation = generation + 1;
	return 0;
}

/* A volatile node is exempt, since it may have been given an old record at its start. */
static bool gpe_newer_record_linked(const struct gpe_node *node)
{
	const struct gpe_path *p;

	if (!node->record.disk || !node->n_bearers)
		return false;

	gpe_for_each_path(p, node)
		if (gpe_formation_is_newer(node, p) &&
		    !gpe_record_superseded(&node->record, &p->hb.record))
			return true;
	return false;
}

/*
 * Return true if linked hosts could form a cluster from a record that preceded this
 * node's joint one, and that needs the votes of only one configuration.
 */
static bool gpe_change_can_be_lost(const struct gpe_node *node)
{
	const struct gpe_record *rec = node->record.rec;
	struct gpe_hosts outdated = {};
	const struct gpe_path *p;

	if (!node->n_bearers || !gpe_record_is_joint(rec))
		return false;

	/* Until a host has stored its record, a reboot brings back an unknown one. */
	if (!node->record.stored)
		return true;

	gpe_for_each_path(p, node) {
		if (!p->two_way || p->hb.record.cluster != rec->id.cluster)
			continue;
		if (!p->hb.stored)
			return true;
		if (!gpe_path_has_record(node, p))
			gpe_hosts_add(&outdated, gpe_path_host(p));
	}
	return gpe_side_majority(rec, GPE_OLD, &outdated);
}

/* Return 0, or an error if the linked hosts can go on without a force on this one. */
static int gpe_force_check(const struct gpe_node *node)
{
	if (node->quorate || gpe_primary_reachable(node))
		return -EISCONN;
	if (gpe_newer_record_linked(node))
		return -EREMOTE;

	/* The hosts may all have heard of an earlier force, and would then wait for ever. */
	if (gpe_record_superseded(&node->record, &node->record.rec->id))
		return 0;

	/* These hosts could still form a cluster of the old generation, which outgrows them. */
	if (node->n_bearers && gpe_formation_in_reach(node))
		return -EISCONN;
	if (gpe_change_can_be_lost(node))
		return -EBUSY;
	return 0;
}

int gpe_reconfig_force(struct gpe_node *node, const struct gpe_record *rec)
{
	struct gpe_record *forced;
	int err;

	if (!node->record.rec)
		return -ENOENT;
	err = gpe_force_check(node);
	if (err)
		return err;

	err = gpe_record_wanted(node, rec, &forced);
	if (err)
		return err;
	err = gpe_force_prepare(node, forced);
	if (err) {
		gpe_free(forced);
		return err;
	}

	GPE_ASSERT(forced->id.generation > node->record.rec->id.generation);

	/* None of its hosts may go on with an earlier record, and the others had locks. */
	forced->provisional = forced->n > 1;
	forced->unlisted_holders = true;
	gpe_record_adopt(node, forced);
	node->record.forced = true;
	return 0;
}
