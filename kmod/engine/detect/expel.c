// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Expulsion; see "Rules of expulsion" in protocol.rst. The list is a state-based
 * CRDT (Shapiro et al., SSS 2011) with a last-writer-wins register for each host.
 * It needs no agreement, because an expulsion acts only as a link failure does.
 *
 * The administrator expels a host to keep its node out of all node views, until
 * it is readmitted. The list has the last decision about each host name, since
 * a node id may change with each start. A decision's stamp orders it, and
 * follows the wall clock, as epoch numbers do. REFUSE packets carry the list to
 * each node that is not known to have the same.
 */
#include "detect/expel.h"
#include "wire/control.h"
#include "detect/negotiate.h"
#include "detect/path.h"

/* Return the index of @host, or @list->n. */
static u32 gpe_expel_find(const struct gpe_expulsions *list, const char *host)
{
	u32 i = 0;

	while (i < list->n && strcmp(list->entry[i].host, host))
		i++;
	return i;
}

/* Stamps are partly random, so their sum identifies a list. */
static u64 gpe_expel_digest(const struct gpe_expulsions *list)
{
	u64 sum = 0;
	u32 i;

	for (i = 0; i < list->n; i++)
		sum += list->entry[i].stamp;
	return sum;
}

bool gpe_host_expelled(const struct gpe_node *node, const char *host)
{
	const struct gpe_expulsions *list = &node->detect->expulsions;
	u32 i = gpe_expel_find(list, host);

	return i < list->n && gpe_is_expelled(&list->entry[i]);
}

bool gpe_expel_cuts(const struct gpe_node *node, const struct gpe_path *p)
{
	return gpe_host_expelled(node, node->ctx.cfg.host) ||
	       gpe_host_expelled(node, p->hb.host);
}

bool gpe_expel_synced(const struct gpe_node *node, const struct gpe_path *p)
{
	return p->expel_digest == gpe_expel_digest(&node->detect->expulsions);
}

void gpe_expel_sync(struct gpe_node *node, const struct gpe_path *p)
{
	if (p->up && !gpe_expel_synced(node, p))
		gpe_detect_queue(node, p, GPE_TX_EXPELLED);
}

/* Return the entry that @new replaces or fills, or NULL if it has no place. */
static struct gpe_expulsion *gpe_expel_slot(struct gpe_expulsions *list,
					    const struct gpe_expulsion *new)
{
	struct gpe_expulsion *entry, *oldest = NULL;
	u32 i = gpe_expel_find(list, new->host);

	/* Of two decisions about a host, the one with the higher stamp wins. */
	if (i < list->n) {
		entry = &list->entry[i];
		return new->stamp > entry->stamp ? entry : NULL;
	}

	if (list->n < GPE_EXPELLED_MAX)
		return &list->entry[list->n++];

	/*
	 * In a full list, replace the oldest readmission and never an expulsion.
	 * A readmission replaces only one that is older than itself.
	 */
	for (entry = list->entry; entry < list->entry + list->n; entry++) {
		if (gpe_is_expelled(entry))
			continue;
		if (!gpe_is_expelled(new) && entry->stamp >= new->stamp)
			continue;
		if (!oldest || entry->stamp < oldest->stamp)
			oldest = entry;
	}
	return oldest;
}

/* Return true if @new has changed the list. */
static bool gpe_expel_merge(struct gpe_node *node,
			    const struct gpe_expulsion *new)
{
	struct gpe_expulsion *entry;
	struct gpe_path *p;

	entry = gpe_expel_slot(&node->detect->expulsions, new);
	if (!entry)
		return false;
	*entry = *new;

	/* Cut the links at once, and pass the list on. */
	gpe_for_each_path(p, node) {
		if (gpe_expel_cuts(node, p))
			p->two_way = false;
		gpe_expel_sync(node, p);
	}

	gpe_detect_announce(node);
	node->ctx.pending |= GPE_PENDING_CHANGE;
	node->act_node = true;
	return true;
}

/*
 * Return the stamp for a new decision about @host. It exceeds the previous one,
 * and its lowest bit is the decision: set to @expel, and clear to readmit.
 */
static u64 gpe_expel_new_stamp(struct gpe_node *node, const char *host,
			       bool expel)
{
	const struct gpe_expulsions *list = &node->detect->expulsions;
	u32 i = gpe_expel_find(list, host);
	u64 stamp;

	/* The other nodes would ignore the time of a clock far ahead. */
	stamp = min(gpe_wall(node), node->max_epoch + GPE_EPOCH_AHEAD / 2);
	if (i < list->n)
		stamp = max(stamp, list->entry[i].stamp);

	/* Add at least 2, so that it is higher even without the lowest bit. */
	stamp += 2 + gpe_random(&node->ctx, GPE_EPOCH_SPREAD);
	return expel ? stamp | 1 : stamp & ~1ULL;
}

/* Return true if the nodes @reachable could continue without the one on @host. */
static bool gpe_quorum_remains(const struct gpe_node *node, const char *host,
			       struct gpe_set reachable)
{
	const struct gpe_epoch *ep = &node->ctx.ep;
	const struct gpe_path *p;

	gpe_for_each_path(p, node)
		if (p->view_rank < ep->n && !strcmp(p->hb.host, host))
			gpe_set_del(&reachable, p->view_rank);
	if (!strcmp(node->ctx.cfg.host, host))
		gpe_set_del(&reachable, ep->self);

	return node->quorate && gpe_can_continue(ep, reachable);
}

int gpe_expel_change(struct gpe_node *node, const struct gpe_ev_expel *ev,
		     struct gpe_set reachable)
{
	struct gpe_expulsion new = ev->entry;
	/* An entry with a stamp is one that was restored from disk. */
	bool restored = new.stamp;

	if (!restored) {
		if (gpe_host_expelled(node, new.host) == ev->expel)
			return 0;
		new.stamp = gpe_expel_new_stamp(node, new.host, ev->expel);
	}
	if (!gpe_expulsion_ok(&new))
		return -EINVAL;

	/* One mistyped name must not suspend all groups. */
	if (ev->expel && !ev->force &&
	    !gpe_quorum_remains(node, new.host, reachable))
		return -EDEADLK;

	/* A restored entry may be outdated; a new one can only lack room. */
	if (!gpe_expel_merge(node, &new) && !restored)
		return -ENOSPC;
	return 0;
}

void gpe_expel_rx(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	const struct gpe_expulsions *list = &pkt->refuse.list;
	struct gpe_path *p = &node->path[pkt->path];
	/* The highest known epoch survives a reboot with a wrong clock. */
	u64 now = max(gpe_wall(node), node->max_epoch);
	bool ignored = false;
	u32 i;

	p->expel_digest = gpe_expel_digest(list);

	for (i = 0; i < list->n; i++) {
		/* No readmission could exceed a stamp from the far future. */
		if (list->entry[i].stamp > now + GPE_EPOCH_AHEAD)
			ignored = true;
		else
			gpe_expel_merge(node, &list->entry[i]);
	}

	/* The lists cannot become equal then, and the replies would never end. */
	if (ignored)
		return;

	/* Reply unless the sender already knows which list this node has. */
	if (pkt->refuse.digest != gpe_expel_digest(&node->detect->expulsions))
		gpe_detect_queue(node, p, GPE_TX_EXPELLED);
}

bool gpe_expel_send(struct gpe_node *node, const struct gpe_path *to)
{
	u8 *body = gpe_path_begin(node, to, GPE_PK_REFUSE, to->inc);
	u32 len;

	if (!body)
		return false;

	len = gpe_control_expelled(body, &node->detect->expulsions,
				   to->expel_digest);
	gpe_control_end(&node->ctx, body, len);
	return true;
}
