// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Rank 0 turns requests into changes of the log; see directory/log.c. */
#include "directory/batch.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "stream/region.h"
#include "stream/send.h"
#include "group/table.h"
#include "directory/log.h"
#include "directory/request.h"

bool gpe_log_write(struct gpe_node *node, struct gpe_log *log)
{
	struct gpe_region *dir =
		gpe_region_get(&node->run, gpe_all(&node->run.ep), true);
	struct gpe_msg *msg;

	if (!dir || !gpe_region_room(dir, 1, true) ||
	    node->log_out != node->run.last_change || gpe_work_over(&node->run))
		return false;
	msg = gpe_msg_new(&node->run, GPE_IT_LOG);
	if (!msg)
		return false;
	log->change = ++node->log_out;
	msg->inl_len = gpe_log_encode(log, msg->inl);
	gpe_region_append(&node->run, dir, msg);
	/* Apply it now: the next change depends on it. */
	gpe_log_run(node);
	return true;
}

/*
 * Adds one member to a change, with the process @ident that it belongs to; NULL:
 * it leaves. False: the change is full.
 */
static bool gpe_draft_put(struct gpe_log *log, struct gpe_ports one,
			  const u8 *ident)
{
	u32 new_len = log->ident_len, at = 0, i;
	struct gpe_ports *run;

	if (ident && *ident) {
		while (at < log->ident_len &&
		       memcmp(log->ident + at, ident, 1 + *ident))
			at += 1 + log->ident[at];
		if (at == log->ident_len)
			new_len += 1 + *ident;
		one.why |= (at + 1) << 8;
	}
	for (i = 0; i < log->n; i++) {
		run = &log->run[i];
		if (run->rank != one.rank || run->why != one.why ||
		    run->more == U8_MAX)
			continue;
		/*
		 * Ports that follow each other share a run. Sockets are often
		 * closed in the order they were made, or in reverse.
		 */
		if (one.port == run->port + run->more + 1 ||
		    one.port + 1 == run->port) {
			run->port = min(run->port, one.port);
			run->more++;
			log->members++;
			return true;
		}
	}
	if (GPE_LOG_HEAD + (log->n + 1) * GPE_LOG_RUN + new_len >
	    GPE_INLINE_MAX)
		return false;
	if (new_len > log->ident_len)
		memcpy(log->ident + at, ident, 1 + *ident);
	log->ident_len = new_len;
	log->run[log->n++] = one;
	log->members++;
	return true;
}

bool gpe_log_create(struct gpe_node *node, const struct gpe_request *req,
		    const struct gpe_ports *run)
{
	struct gpe_log log = { .op = GPE_OP_JOIN, .props = req->props };

	if (!node->run.next_gid)
		node->run.next_gid = node->run.ep.epoch;
	log.gid = node->run.next_gid;
	memcpy(log.name, req->name, sizeof(log.name));
	gpe_draft_put(&log, *run, req->ident);
	return gpe_log_write(node, &log);
}

u32 gpe_draft_size(const struct gpe_group *grp)
{
	const struct gpe_log *joins = grp->draft[GPE_OP_JOIN - 1];

	return grp->latest->n + (joins ? joins->members : 0);
}

u32 gpe_draft_clients(const struct gpe_group *grp)
{
	const struct gpe_log *come = grp->draft[GPE_OP_CONNECT - 1];

	return grp->latest->n_clients + (come ? come->members : 0);
}

bool gpe_draft_add(struct gpe_node *node, struct gpe_group *grp, u8 op,
		   const struct gpe_ports *run, const u8 *ident)
{
	struct gpe_log **log = &grp->draft[op - 1];

	if (*log && gpe_draft_put(*log, *run, ident)) {
		node->shares.joining += gpe_op_enters(op);
		return true;
	}
	/* The draft is full: write it, and begin another one. */
	if (*log && (!gpe_draft_write(node, grp) || grp->dead))
		return false;
	*log = gpe_cell_get(&node->run, sizeof(**log));
	if (!*log)
		return false;
	(*log)->op = op;
	(*log)->gid = grp->gid;
	gpe_draft_put(*log, *run, ident);
	node->shares.joining += gpe_op_enters(op);
	if (list_empty(&grp->drafts))
		list_add_tail(&grp->drafts, gpe_users(grp->latest) < GPE_CROWD ?
						    &node->run.drafts :
						    &node->run.crowds);
	return true;
}

bool gpe_draft_write(struct gpe_node *node, struct gpe_group *grp)
{
	u64 worth = 0;
	u32 i;

	if (list_empty(&grp->drafts))
		return true;
	for (i = 0; i < GPE_OPS; i++) {
		struct gpe_log **log = &grp->draft[i];

		if (!*log)
			continue;
		worth += gpe_users(grp->latest);
		if (!gpe_log_write(node, *log))
			return false;
		if (gpe_op_enters(i + 1))
			node->shares.joining -= (*log)->members;
		gpe_cell_put(&node->run, *log);
		*log = NULL;
	}
	list_del_init(&grp->drafts);
	if (worth >= GPE_CROWD) {
		node->crowd_at = node->run.now + worth * GPE_CROWD_NS;
		node->crowd_ns = node->run.now;
		node->run.out->more = true;
	}
	return true;
}

/*
 * Called in the step after a large group's change was written. The host has
 * worked on that view until now. If that is longer than expected,
 * wait longer before the next such change: otherwise a slow host would have no
 * time for anything else.
 */
static void gpe_crowd_took(struct gpe_node *node)
{
	u64 took = node->run.now - node->crowd_ns;
	u64 worth = node->crowd_at - node->crowd_ns;

	node->crowd_ns = 0;
	node->crowd_at = node->run.now + clamp(GPE_CROWD_REST * took, worth,
					       GPE_CROWD_SLOW * worth);
}

static struct gpe_group *gpe_draft_first(const struct list_head *list)
{
	return list_first_entry(list, struct gpe_group, drafts);
}

void gpe_drafts_drop(struct gpe_node *node)
{
	while (!list_empty(&node->run.drafts))
		gpe_draft_drop(&node->run, gpe_draft_first(&node->run.drafts));
	while (!list_empty(&node->run.crowds))
		gpe_draft_drop(&node->run, gpe_draft_first(&node->run.crowds));
	node->crowd_at = 0;
	node->crowd_ns = 0;
}

void gpe_drafts_pump(struct gpe_node *node)
{
	bool room = true;

	if (node->crowd_ns)
		gpe_crowd_took(node);
	while (room && !list_empty(&node->run.drafts))
		room = gpe_draft_write(node,
				       gpe_draft_first(&node->run.drafts));
	while (room && !list_empty(&node->run.crowds) &&
	       node->run.now >= node->crowd_at)
		room = gpe_draft_write(node,
				       gpe_draft_first(&node->run.crowds));
	if (!room)
		gpe_dir_retry(node);
	else if (!list_empty(&node->run.crowds))
		gpe_timer_sooner(&node->run, &node->dir_timer, node->crowd_at);
}
