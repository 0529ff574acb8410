// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Expulsion; see "Rules of expulsion" in protocol.rst. The list is a state-based
 * CRDT (Shapiro et al., SSS 2011) with a last-writer-wins register for each host.
 * It needs no agreement, because an expulsion acts only as a link failure does.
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
	struct gpe_expulsion *e, *oldest = NULL;
	u32 i = gpe_expel_find(list, new->host);

	if (i < list->n)
		return new->stamp > list->entry[i].stamp ? &list->entry[i] :
							   NULL;
	if (i < GPE_EXPELLED_MAX)
		return &list->entry[list->n++];
	for (e = list->entry; e < list->entry + list->n; e++)
		if (!gpe_is_expelled(e) &&
		    (gpe_is_expelled(new) || e->stamp < new->stamp) &&
		    (!oldest || e->stamp < oldest->stamp))
			oldest = e;
	return oldest;
}

/* Return true if @new has changed the list. */
static bool gpe_expel_merge(struct gpe_node *node,
			    const struct gpe_expulsion *new)
{
	struct gpe_expulsion *e =
		gpe_expel_slot(&node->detect->expulsions, new);
	struct gpe_path *p;

	if (!e)
		return false;
	*e = *new;
	gpe_for_each_path(p, node) {
		p->two_way &= !gpe_expel_cuts(node, p);
		gpe_expel_sync(node, p);
	}
	gpe_detect_announce(node);
	node->ctx.pending |= GPE_PENDING_CHANGE;
	node->act_node = true;
	return true;
}

int gpe_expel_change(struct gpe_node *node, const struct gpe_ev_expel *ev,
		     struct gpe_set reachable)
{
	const struct gpe_expulsions *list = &node->detect->expulsions;
	const struct gpe_epoch *ep = &node->ctx.ep;
	struct gpe_expulsion new = ev->entry;
	u32 i = gpe_expel_find(list, new.host);
	const struct gpe_path *p;

	if (!new.stamp) {
		if (gpe_host_expelled(node, new.host) == ev->expel)
			return 0;
		/* The other nodes would ignore the time of a clock far ahead. */
		new.stamp = min(gpe_wall(node),
				node->max_epoch + GPE_EPOCH_AHEAD / 2);
		if (i < list->n)
			new.stamp = max(new.stamp, list->entry[i].stamp);
		new.stamp += 2 + gpe_random(&node->ctx, GPE_EPOCH_SPREAD);
		new.stamp = (new.stamp & ~1ULL) | ev->expel;
	}
	if (!gpe_expulsion_ok(&new))
		return -EINVAL;
	gpe_for_each_path(p, node)
		if (p->view_rank < ep->n && !strcmp(p->hb.host, new.host))
			gpe_set_del(&reachable, p->view_rank);
	if (!strcmp(node->ctx.cfg.host, new.host))
		gpe_set_del(&reachable, ep->self);
	if (ev->expel && !ev->force &&
	    !(node->quorate && gpe_can_continue(ep, reachable)))
		return -EDEADLK;
	return gpe_expel_merge(node, &new) || ev->entry.stamp ? 0 : -ENOSPC;
}

void gpe_expel_rx(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	const struct gpe_expulsions *list = &pkt->refuse.list;
	/* The highest known epoch survives a reboot with a wrong clock. */
	u64 now = max(gpe_wall(node), node->max_epoch);
	bool ignored = false;
	u32 i;

	node->path[pkt->path].expel_digest = gpe_expel_digest(list);
	for (i = 0; i < list->n; i++) {
		/* No readmission could exceed a stamp from the far future. */
		if (list->entry[i].stamp > now + GPE_EPOCH_AHEAD)
			ignored = true;
		else
			gpe_expel_merge(node, &list->entry[i]);
	}
	/* The lists cannot become equal then, and the replies would never end. */
	if (!ignored &&
	    pkt->refuse.digest != gpe_expel_digest(&node->detect->expulsions))
		gpe_detect_queue(node, &node->path[pkt->path], GPE_TX_EXPELLED);
}

bool gpe_expel_send(struct gpe_node *node, const struct gpe_path *to)
{
	u8 *p = gpe_path_begin(node, to, GPE_PK_REFUSE, to->inc);

	if (p)
		gpe_control_end(&node->ctx, p,
				gpe_control_expelled(p,
						     &node->detect->expulsions,
						     to->expel_digest));
	return p;
}
