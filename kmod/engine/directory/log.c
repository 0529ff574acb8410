// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Applies the changes of the log. Rank 0 makes them out of requests. A change
 * concerns one group: it adds members, removes members, or gives them the state
 * of the group (group/xfer.c); and it makes one view.
 *
 *	request --> draft of its group --> change k --> view (epoch, k)
 *	            at the end of the step, or
 *	            when a large group has its turn
 *
 * A view costs each node time in proportion to its members. So when rank 0 has
 * written a change of a large group (GPE_CROWD), the next change of any large
 * group has to wait. If a program with thousands of sockets dies, they leave in
 * a few views instead of one by one. A single member that comes or goes does
 * not wait.
 *
 * No change has both joins and leaves. Nodes that are new in a view wait for
 * the nodes that were in the view before and stay; with both in one change
 * there might be none. Joins are written first: otherwise the leave of a member
 * whose join is still in a draft would be lost.
 */
#include "directory/log.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "wire/item.h"
#include "stream/region.h"
#include "stream/store.h"
#include "group/view_change.h"
#include "group/xfer.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/dispatch.h"
#include "directory/perm.h"
#include "directory/request.h"
#include "directory/quota.h"

/**
 * struct gpe_runs - the runs of a change, sorted, so that each member of a large view
 *	can be looked up
 * @log: the change
 * @at: indices of its runs, by rank and port
 */
struct gpe_runs {
	const struct gpe_log *log;
	u8 at[GPE_RUNS_MAX];
};

static bool gpe_run_above(const struct gpe_ports *run, int rank, u32 port)
{
	return run->rank != rank ? run->rank > rank : run->port > port;
}

static void gpe_runs_sort(struct gpe_runs *runs, const struct gpe_log *log)
{
	u32 i, j;

	runs->log = log;
	for (i = 0; i < log->n; i++) {
		for (j = i; j && gpe_run_above(&log->run[runs->at[j - 1]],
					       log->run[i].rank, log->run[i].port); j--)
			runs->at[j] = runs->at[j - 1];
		runs->at[j] = i;
	}
}

/* The run that has @port of the node @rank, or NULL. */
static const struct gpe_ports *gpe_runs_find(const struct gpe_runs *runs,
					     int rank, u32 port)
{
	const struct gpe_ports *run = NULL;
	u32 lo = 0, hi = runs->log->n;

	while (lo < hi) {
		u32 mid = (lo + hi) / 2;
		const struct gpe_ports *at = &runs->log->run[runs->at[mid]];

		if (gpe_run_above(at, rank, port)) {
			hi = mid;
		} else {
			run = at;
			lo = mid + 1;
		}
	}
	return run && run->rank == rank && port - run->port <= run->more ? run : NULL;
}

/* The run that a member is in, or NULL. */
static const struct gpe_ports *gpe_ports_of(const struct gpe_node *node,
					    const struct gpe_runs *runs,
					    const struct gpe_addr *addr,
					    struct gpe_near *near)
{
	return gpe_runs_find(runs, gpe_rank_near(&node->run, addr, near),
			     addr->port);
}

/* Do two runs have a member in common? */
static bool gpe_ports_meet(const struct gpe_ports *a, const struct gpe_ports *b)
{
	return a->rank == b->rank && a->port <= b->port + b->more &&
	       b->port <= a->port + a->more;
}

/*
 * Counts the members or clients that come. Marks runs as void whose node is not
 * in the epoch, or that have one which is in the group already, is named twice,
 * or is one too many. All nodes get the same result, even if the writer of the
 * log made a mistake.
 */
static u32 gpe_log_coming(struct gpe_node *node, const struct gpe_view *old,
			  struct gpe_log *log)
{
	bool client = log->op == GPE_OP_CONNECT;
	u32 left = client ? GPE_CLIENTS_MAX - old->n_clients :
			    GPE_MEMBERS_MAX - old->n;
	struct gpe_near near = { .rank = -ENOENT };
	struct gpe_runs runs;
	u32 i, j, n = 0;
	u64 known = 0;

	for (i = 0; i < log->n; i++) {
		if (log->run[i].rank >= node->run.ep.n)
			log->run[i].rank = GPE_NO_RANK;
		for (j = 0; j < i; j++)
			if (gpe_ports_meet(&log->run[i], &log->run[j]))
				log->run[i].rank = GPE_NO_RANK;
	}
	gpe_runs_sort(&runs, log);
	for (i = 0; i < gpe_users(old); i++) {
		const struct gpe_ports *run =
			gpe_ports_of(node, &runs, &gpe_user(old, i)->addr, &near);

		if (run)
			known |= BIT_ULL(run - log->run);
	}
	for (i = 0; i < log->n; i++) {
		struct gpe_ports *run = &log->run[i];

		if ((known & BIT_ULL(i)) || n + run->more + 1 > left)
			run->rank = GPE_NO_RANK;
		if (run->rank == GPE_NO_RANK)
			gpe_count(&node->run, GPE_CNT_DROP_PLACE);
		else
			n += run->more + 1;
	}
	return n;
}

/* ---- the next view of a group ---- */

/*
 * Enters the members of a run into @view, from entry @n on. False: there is no
 * memory for their identity.
 */
static bool gpe_view_enter(const struct gpe_node *node, struct gpe_view *view,
			   u32 n, const struct gpe_log *log,
			   const struct gpe_ports *run)
{
	const struct gpe_seat *seat = &node->run.ep.seat[run->rank];
	const u8 *bytes = gpe_log_ident(log, run);
	struct gpe_ident *ident = NULL;
	struct gpe_member *m;
	u32 i;

	if (bytes) {
		ident = gpe_ident_decode(bytes,
					 n ? view->m[n - 1].ident : NULL);
		if (!ident)
			return false;
	}
	for (i = 0; i <= run->more; i++) {
		m = &view->m[n + i];
		m->addr.node = seat->id;
		m->addr.inc = seat->inc;
		m->addr.port = run->port + i;
		m->ident = gpe_ident_get(ident);
		m->change = 1;
		m->why = GPE_WHY(run->why);
	}
	gpe_ident_put(ident);
	return true;
}

static struct gpe_view *gpe_view_with(struct gpe_node *node,
				      const struct gpe_group *grp,
				      struct gpe_log *log, int *ret)
{
	const struct gpe_view *old = grp->latest;
	u32 come = gpe_log_coming(node, old, log), i, n;
	u32 clients = log->op == GPE_OP_CONNECT ? come : 0;
	struct gpe_view *view = NULL;

	if (come)
		view = gpe_view_new(old->n + come - clients, 0,
				    old->n_clients + clients);
	if (!view) {
		*ret = come ? -ENOMEM : 0;
		return NULL;
	}
	/* New members stand between the old ones and the clients. */
	n = clients ? gpe_users(old) : old->n;
	for (i = 0; i < gpe_users(old); i++)
		gpe_member_copy(&view->m[i < n ? i : i + come],
				gpe_user(old, i));
	for (i = 0; i < log->n; i++) {
		const struct gpe_ports *run = &log->run[i];

		if (run->rank == GPE_NO_RANK)
			continue;
		if (!gpe_view_enter(node, view, n, log, run)) {
			gpe_view_put(view);
			*ret = -ENOMEM;
			return NULL;
		}
		n += run->more + 1;
	}
	view->n_joined = come - clients;
	view->n_linked = clients;
	return view;
}

bool gpe_leave_begin(struct gpe_leaving *out, const struct gpe_group *grp,
		     u32 left, u32 clients)
{
	const struct gpe_view *old = grp->latest;

	/* The clients of a group leave it with its last member. */
	if (left == old->n)
		clients = old->n_clients;
	out->old = old;
	out->i = 0;
	out->n = 0;
	out->left = old->n - left;
	out->clients = old->n;
	out->view = gpe_view_new(old->n - left, left, old->n_clients - clients);
	return out->view;
}

void gpe_leave_next(struct gpe_leaving *out, bool leaves, u16 why)
{
	const struct gpe_member *from = gpe_user(out->old, out->i);
	struct gpe_member *m;

	if (out->i++ >= out->old->n) {
		if (!leaves && out->view->n_clients)
			gpe_member_copy(&out->view->m[out->clients++], from);
		return;
	}
	m = &out->view->m[leaves ? out->left++ : out->n++];
	gpe_member_copy(m, from);
	if (leaves) {
		m->change = 2;
		m->why = why;
	}
}

static struct gpe_view *gpe_view_without(const struct gpe_node *node,
					 const struct gpe_group *grp,
					 struct gpe_log *log, int *ret)
{
	const struct gpe_view *old = grp->latest;
	struct gpe_near near = { .rank = -ENOENT };
	u32 i, left = 0, clients = 0;
	struct gpe_leaving out;
	struct gpe_runs runs;

	gpe_runs_sort(&runs, log);
	for (i = 0; i < gpe_users(old); i++)
		if (gpe_ports_of(node, &runs, &gpe_user(old, i)->addr, &near))
			*(i < old->n ? &left : &clients) += 1;
	*ret = 0;
	if (!left && !clients)
		return NULL;
	if (!gpe_leave_begin(&out, grp, left, clients)) {
		*ret = -ENOMEM;
		return NULL;
	}
	for (i = 0; i < gpe_users(old); i++) {
		const struct gpe_ports *run =
			gpe_ports_of(node, &runs, &gpe_user(old, i)->addr, &near);

		gpe_leave_next(&out, run, run ? run->why : 0);
	}
	return out.view;
}

/*
 * The same members again: the next view is only a place between messages, at
 * which members get the state. Marks pairs as void that are not two members.
 */
static struct gpe_view *gpe_view_again(const struct gpe_node *node,
				       const struct gpe_group *grp,
				       struct gpe_log *log, int *ret)
{
	const struct gpe_view *old = grp->latest;
	struct gpe_near near = { .rank = -ENOENT };
	struct gpe_view *view;
	u64 found = 0;
	u32 i, good = 0;

	for (i = 0; i < old->n; i++) {
		u32 at;

		for (at = 0; at < log->n; at++) {
			const struct gpe_ports *run = &log->run[at];

			if (run->port == old->m[i].addr.port &&
			    run->rank == gpe_rank_near(&node->run,
						       &old->m[i].addr, &near))
				found |= BIT_ULL(at);
		}
	}
	for (i = 0; i < log->n; i += 2) {
		if ((found >> i & 3) == 3) {
			good++;
			continue;
		}
		log->run[i].rank = GPE_NO_RANK;
		log->run[i + 1].rank = GPE_NO_RANK;
	}
	view = good ? gpe_view_new(old->n, 0, old->n_clients) : NULL;
	if (!view) {
		*ret = good ? -ENOMEM : 0;
		return NULL;
	}
	for (i = 0; i < gpe_users(old); i++)
		gpe_member_copy(&view->m[i], gpe_user(old, i));
	return view;
}

/*
 * The next view of @grp. NULL: there is no memory (*@ret is -ENOMEM), or the
 * change has no effect (0).
 */
static struct gpe_view *gpe_log_view(struct gpe_node *node,
				     const struct gpe_group *grp,
				     struct gpe_log *log, int *ret)
{
	struct gpe_view *view = NULL;

	if (gpe_op_enters(log->op))
		view = gpe_view_with(node, grp, log, ret);
	else if (log->op == GPE_OP_LEAVE)
		view = gpe_view_without(node, grp, log, ret);
	else if (log->op == GPE_OP_COPY)
		view = gpe_view_again(node, grp, log, ret);
	if (view) {
		view->stamp.epoch = node->run.ep.epoch;
		view->stamp.seq = log->change;
		/* Members are not told if only clients come or go. */
		view->id = log->op == GPE_OP_CONNECT ||
					   (log->op == GPE_OP_LEAVE &&
					    !view->n_left) ?
				   grp->latest->id :
				   view->stamp;
	}
	return view;
}

/* ---- apply a change ---- */

/*
 * The group that @log is about, made if it is new. NULL: there is no memory
 * (*@ret is -ENOMEM), or the change is void (0).
 */
static struct gpe_group *gpe_log_group(struct gpe_node *node,
				       const struct gpe_log *log, int *ret)
{
	struct gpe_group *grp = gpe_group_by_gid(&node->run, log->gid);

	*ret = 0;
	if (grp)
		return grp->dead ? NULL : grp;
	if (!*log->name || log->op != GPE_OP_JOIN ||
	    !gpe_gid_free(&node->run, log->gid) ||
	    gpe_group_by_name(&node->run, log->name))
		return NULL;
	grp = gpe_group_new(&node->run, log->gid, log->name, &log->props);
	if (!grp)
		*ret = -ENOMEM;
	return grp;
}

/*
 * Enters local members that have joined into @grp, and takes out those that
 * have left.
 */
static void gpe_log_locals(struct gpe_node *node, struct gpe_group *grp,
			   const struct gpe_log *log)
{
	u32 i;

	for (i = 0; i < log->n; i++) {
		const struct gpe_ports *run = &log->run[i];
		struct gpe_local *loc;

		if (run->rank != node->run.ep.self)
			continue;
		loc = gpe_local_after(&node->run, run->port - 1);
		for (; loc && loc->port - run->port <= run->more;
		     loc = gpe_local_succ(loc)) {
			/* A socket enters only as what it has asked to be. */
			if (log->op ==
			    (loc->client ? GPE_OP_CONNECT : GPE_OP_JOIN))
				gpe_local_enter(&node->run, loc, grp);
			else if (log->op == GPE_OP_LEAVE)
				gpe_local_out(loc, grp, run->why);
			else if (log->op == GPE_OP_GOT)
				gpe_local_got(&node->run, loc, grp, run->why);
			else if (log->op == GPE_OP_COPY && !(i % 2))
				gpe_local_cut(loc, grp, run->why);
		}
	}
}

/* Members that leave do not wait for the state any more. */
static void gpe_log_wants(struct gpe_node *node, struct gpe_group *grp,
			  const struct gpe_log *log)
{
	struct gpe_want *w, *next;
	struct gpe_runs runs;

	if (!grp->copies)
		return;
	gpe_runs_sort(&runs, log);
	list_for_each_entry_safe(w, next, &grp->copies->wants, list)
		if (gpe_runs_find(&runs, w->rank, w->port))
			gpe_want_free(&node->run, w);
}

/* A group needs its notes before a local member joins: gpe_group_notes(). */
static bool gpe_log_notes(const struct gpe_node *node, struct gpe_group *grp,
			  const struct gpe_log *log)
{
	u32 i;

	for (i = 0; gpe_op_enters(log->op) && i < log->n; i++)
		if (log->run[i].rank == node->run.ep.self)
			return gpe_group_notes(grp);
	return true;
}

/* Notes what @log says about the state of @grp, if it does. 0 or -ENOMEM. */
static int gpe_log_copies(struct gpe_node *node, struct gpe_group *grp,
			  const struct gpe_log *log)
{
	if (log->op != GPE_OP_COPY && log->op != GPE_OP_GOT)
		return 0;
	return gpe_copies_note(&node->run, grp, log);
}

/* Is this node loading the directory of an epoch that it is not in? */
static bool gpe_is_newcomer(const struct gpe_node *node)
{
	return node->run.ep.self == GPE_NODES_MAX;
}

/* Gives @grp its next view. Returns 0, or -ENOMEM: then it has the old one. */
static int gpe_log_change(struct gpe_node *node, struct gpe_group *grp,
			  const struct gpe_log *log, struct gpe_view *view)
{
	struct gpe_view *old = grp->latest;
	struct list_head recs;
	struct gpe_stage *st;
	int ret = -ENOMEM;

	/* A newcomer is not in the closing epoch: it delivers nothing of it. */
	if (gpe_is_newcomer(node)) {
		gpe_copies_view(grp, view);
		gpe_group_set_view(&node->run, grp, view);
		return 0;
	}
	gpe_view_get(old);
	INIT_LIST_HEAD(&recs);
	if (gpe_log_notes(node, grp, log) &&
	    !gpe_copies_recs(&node->run, log, &view->id, &recs))
		ret = gpe_group_change(&node->run, grp, view,
				       gpe_view_mask(&node->run, view),
				       log->change);
	st = gpe_stage_last(grp);
	if (!ret && st)
		list_splice_tail_init(&recs, &st->copies);
	if (!ret)
		gpe_share_change(node, old, view);
	gpe_copies_drop(&recs);
	gpe_view_put(old);
	return ret;
}

/* Returns 0, or -ENOMEM: then nothing has changed. */
static int gpe_log_apply(struct gpe_node *node, struct gpe_log *log)
{
	struct gpe_group *grp;
	struct gpe_view *view;
	bool made;
	int ret;

	if (log->op == GPE_OP_CALL) {
		gpe_dir_called(node);
		return 0;
	}
	if (gpe_backlog_full(&node->run, true))
		return -ENOMEM;
	grp = gpe_log_group(node, log, &ret);
	if (!grp) {
		if (!ret)
			gpe_count(&node->run, GPE_CNT_DROP_PLACE);
		return ret;
	}
	made = !grp->latest->n;
	gpe_work_add(&node->run, GPE_WORK_REQUEST + gpe_users(grp->latest));
	view = gpe_log_view(node, grp, log, &ret);
	if (!ret)
		ret = gpe_log_copies(node, grp, log);
	if (view && !ret)
		ret = gpe_log_change(node, grp, log, view);
	if (view && ret)
		gpe_view_put(view);
	if (!ret && (view || log->op == GPE_OP_GOT))
		gpe_log_locals(node, grp, log);
	if (!ret && log->op == GPE_OP_LEAVE)
		gpe_log_wants(node, grp, log);
	gpe_perm_apply(node, grp, log);
	if (!grp->latest->n) {
		gpe_clients_out(grp);
		gpe_group_die(&node->run, grp);
	}
	if (grp->dead && (made || gpe_is_newcomer(node)))
		gpe_group_reap(&node->run, grp);
	return ret;
}

static enum gpe_verdict gpe_log_take(struct gpe_node *node, struct gpe_msg *msg)
{
	struct gpe_log log;

	gpe_log_decode(&log, msg->inl);
	if (msg->rank || log.change != node->run.last_change + 1) {
		gpe_count(&node->run, GPE_CNT_DROP_PLACE);
		return GPE_TAKEN;
	}
	if (gpe_log_apply(node, &log)) {
		gpe_count(&node->run, GPE_CNT_DROP_NOMEM);
		gpe_dir_retry(node);
		return GPE_STALL;
	}
	node->run.last_change = log.change;
	node->unstall_due = true;
	return GPE_TAKEN;
}

/* ---- changes from the stream, or from a snapshot ---- */

enum gpe_verdict gpe_log_item(struct gpe_node *node, struct gpe_msg *msg)
{
	/* Region 0 carries the log and nothing else. */
	if (msg->type == GPE_IT_LOG)
		return gpe_log_take(node, msg);
	gpe_count(&node->run, GPE_CNT_DROP_PLACE);
	return GPE_TAKEN;
}

void gpe_log_stream(struct gpe_node *node, struct gpe_stream *s)
{
	struct gpe_msg *msg = NULL;

	if (!gpe_may_take(&node->run))
		return;
	s->stalled = false;
	while ((msg = gpe_stream_next(s, msg))) {
		/* The next step goes on, see gpe_dir_pump(). */
		if (!node->run.draining && gpe_work_over(&node->run)) {
			node->unstall_due = true;
			return;
		}
		/* Changes are in order. One that stalls lacks memory. */
		if (gpe_log_item(node, msg) == GPE_STALL) {
			s->stalled = true;
			return;
		}
	}
}

void gpe_log_apply_all(struct gpe_node *node)
{
	struct gpe_region *dir;
	u32 i;

	while (node->run.log_due) {
		node->run.log_due = false;
		dir = gpe_region_find(&node->run, gpe_all(&node->run.ep), true);
		for (i = 0; dir && i < dir->n; i++) {
			gpe_log_stream(node, &dir->stream[i]);
			gpe_stream_trim(&node->run, dir, &dir->stream[i]);
		}
		gpe_take_news(&node->run);
	}
}

int gpe_log_replay(struct gpe_node *node, const u8 *inl, u32 len, u64 *change)
{
	u32 self = node->run.ep.self;
	struct gpe_log log;
	int ret;

	if (!gpe_log_check(inl, len))
		return -EINVAL;
	gpe_log_decode(&log, inl);
	if (log.change != *change + 1)
		return 0;
	*change = log.change;
	/* No run has this rank, so no change is taken for one of a local member. */
	node->run.ep.self = GPE_NODES_MAX;
	ret = gpe_log_apply(node, &log);
	node->run.ep.self = self;
	return ret;
}
