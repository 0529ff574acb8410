// SPDX-License-Identifier: GPL-2.0
/*
 * Invariants of an engine's state between events. A crash needs a violated
 * invariant and then an event that relies on it. With these checks the fuzzer
 * has to find only the violation.
 */
#include "base/msg.h"
#include "stream/region.h"
#include "stream/store.h"
#include "detect/path.h"
#include "group/credit.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/table.h"
#include "cluster/paxos.h"
#include "step.h"

/* Larger tables are not searched, to keep the fuzzer fast. */
enum { SMALL = 16 };

static void check_region(const struct gpe_region *rgn)
{
	u32 i;

	CHECK(!rgn->unused.top && !rgn->unused.ack_due &&
	      !rgn->unused.ack.progress_ns && !rgn->unused.ack.n_rtx);
	CHECK(rgn->tx_next - 1 <= rgn->own->top);
	for (i = 0; i < rgn->n; i++) {
		const struct gpe_stream *s = rgn->stream[i];

		CHECK(s->stable <= s->cum && s->cum <= s->top);
		CHECK(gpe_commit_point(rgn, s) <= s->stable);
		CHECK(s->next - 1 <= s->cum);
	}
}

/* Sending relies on the group's last stage, and on an entry for each node with credit. */
static void check_group(const struct gpe_ctx *ctx, struct gpe_group *grp)
{
	const struct gpe_stage *last = gpe_stage_last(grp);
	struct gpe_set credits = GPE_SET_NONE;
	const struct gpe_credit *cr;

	CHECK(gpe_set_subset(grp->mask, gpe_all(&ctx->ep)));
	CHECK(!grp->host ==
	      (list_empty(&grp->locals) && list_empty(&grp->local_clients)));
	CHECK(!grp->host == !grp->n_local);
	if (!gpe_set_has(grp->mask, ctx->ep.self))
		return;
	CHECK(grp->nodes && gpe_set_subset(grp->member_nodes, grp->mask));
	list_for_each_entry(cr, &grp->credit.entries, list)
		gpe_set_add(&credits, cr->rank);
	CHECK(gpe_set_subset(credits, grp->mask));

	/* A node with only clients is in no stage and no region of the group. */
	if (!gpe_set_has(grp->member_nodes, ctx->ep.self))
		return;
	CHECK(last && last->view && gpe_set_equal(last->mask, grp->member_nodes));
	CHECK(gpe_set_subset(grp->member_nodes, last->region.mask));
}

/* A joined socket must be listed in its group's view, as member or as client. */
static void check_local(const struct gpe_node *node, const struct gpe_local *loc)
{
	const struct gpe_view *view;
	u32 i, end;

	if (loc->state != GPE_LS_JOINED)
		return;
	view = loc->grp->latest;
	if (gpe_participants(view) > SMALL)
		return;
	end = loc->client ? gpe_participants(view) : view->n;
	for (i = loc->client ? view->n : 0; i < end; i++)
		if (gpe_participant(view, i)->addr.port == loc->port &&
		    gpe_is_self(node, &gpe_participant(view, i)->addr))
			break;
	CHECK(i < end);
}

static void check_voters(const struct gpe_proposer *proposer)
{
	const struct gpe_voter *voter;

	for (voter = proposer->voter; voter < proposer->voter + proposer->n;
	     voter++)
		if (!voter->self && (voter->promised || voter->included))
			CHECK(voter->path < GPE_PATHS_MAX);
}

/* Only a node that has responded to a challenge is up. */
static void check_path(const struct gpe_path *p)
{
	CHECK(p->id || (!p->up && !p->mh.confirmed && !p->proof.expires_ns));
	CHECK(p->hb.number <= p->window.top);
}

/* Check all invariants. No continuation step may be pending. */
void check_state(const struct gpe_node *node)
{
	const struct gpe_ctx *ctx = &node->ctx;
	struct gpe_group *grp = gpe_group_after(ctx, 0);
	const struct gpe_region *rgn;
	const struct gpe_local *loc;
	const struct gpe_path *p;
	u32 n;

	gpe_for_each_path(p, node)
		check_path(p);
	check_voters(&node->cluster->proposer);
	list_for_each_entry(rgn, &ctx->regions.list, all)
		check_region(rgn);
	if (ctx->opening.active)
		return;
	for (n = 0; grp && n < SMALL; n++, grp = gpe_group_next_by_id(grp))
		check_group(ctx, grp);
	list_for_each_entry(loc, &ctx->locals.list, list)
		check_local(node, loc);
}
