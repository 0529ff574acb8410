// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The coordinator's writing of the directory log: batching and rate limit.
 *
 * Each entry that adds or removes members costs a view. So the requests of one
 * kind for one group are collected in a batch, an entry that is not written
 * yet. Otherwise the exit of a process with thousands of sockets would cause as
 * many views.
 */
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

/* A group that can have holds counts as large only at this multiple of the usual size. */
#define GPE_LARGE_QUEUE_FACTOR 8

/* Retransmission timeouts of the log after which no batch waits for its ACKs. */
#define GPE_BATCH_TIMEOUTS 3

bool gpe_log_busy(struct gpe_node *node)
{
	return node->dir.log_out != node->ctx.last_index ||
	       gpe_work_exhausted(&node->ctx);
}

bool gpe_log_write(struct gpe_node *node, struct gpe_log_entry *entry)
{
	struct gpe_region *dir =
		gpe_region_get(&node->ctx, gpe_all(&node->ctx.ep), true);
	struct gpe_msg *msg;

	GPE_ASSERT(gpe_is_coordinator(&node->ctx));
	GPE_ASSERT(gpe_data_enabled(&node->ctx));

	if (!dir || !gpe_region_has_window(dir, true) || gpe_log_busy(node))
		return false;
	msg = gpe_msg_new(&node->ctx, GPE_IT_LOG);
	if (!msg)
		return false;
	entry->index = ++node->dir.log_out;
	msg->inl_len = gpe_log_encode(entry, msg->inl);
	gpe_region_append(&node->ctx, dir, msg);
	GPE_ASSERT(msg->first_seq == entry->index);

	/* The other nodes would drop an invalid entry, and wait for it forever. */
	GPE_ASSERT(gpe_log_check(msg->inl, msg->inl_len));

	/* Apply the entry now, since the next entry depends on its result. */
	gpe_log_poll(node);
	return true;
}

/* Return the offset of the encoded identity @ident in @entry, or else its end. */
static u32 gpe_batch_find_ident(const struct gpe_log_entry *entry,
				const u8 *ident)
{
	u32 at = 0;

	/* Each identity begins with the number of its remaining bytes. */
	while (at < entry->ident_len &&
	       memcmp(entry->ident + at, ident, 1 + ident[0]))
		at += 1 + entry->ident[at];
	GPE_ASSERT(at <= entry->ident_len);
	return at;
}

/*
 * Add @member to a range of @entry whose ports are adjacent, in either
 * direction: sockets are often closed in order of creation, or in reverse.
 * Return false if there is no such range.
 */
static bool gpe_batch_extend(struct gpe_log_entry *entry,
			     const struct gpe_port_range *member)
{
	u32 i;

	for (i = 0; i < entry->n; i++) {
		struct gpe_port_range *range = &entry->range[i];
		bool follows = member->port == range->port + range->extra + 1;
		bool precedes = member->port + 1 == range->port;

		if (range->rank != member->rank ||
		    range->reason != member->reason || range->extra == U8_MAX)
			continue;

		if (follows || precedes) {
			range->port = min(range->port, member->port);
			range->extra++;
			entry->members++;
			return true;
		}
	}
	return false;
}

/* Add @member to @entry; @ident is NULL for a leave. Return false if @entry is full. */
static bool gpe_batch_put(struct gpe_log_entry *entry,
			  struct gpe_port_range member, const u8 *ident)
{
	u32 new_ident_len = 0;
	u32 size;

	/*
	 * Members of one process share its identity. The high byte of the
	 * reason is its offset plus 1; see gpe_log_ident().
	 */
	if (ident && ident[0]) {
		u32 at = gpe_batch_find_ident(entry, ident);

		if (at == entry->ident_len)
			new_ident_len = 1 + ident[0];
		member.reason |= (at + 1) << 8;
	}

	if (gpe_batch_extend(entry, &member))
		return true;

	size = GPE_LEN(log) + (entry->n + 1) * GPE_LEN(port_range) +
	       entry->ident_len + new_ident_len;
	if (size > GPE_INLINE_MAX)
		return false;

	GPE_ASSERT(entry->n < ARRAY_SIZE(entry->range));
	GPE_ASSERT(entry->ident_len + new_ident_len <= sizeof(entry->ident));

	if (new_ident_len)
		memcpy(entry->ident + entry->ident_len, ident, new_ident_len);
	entry->ident_len += new_ident_len;
	entry->range[entry->n++] = member;
	entry->members++;
	return true;
}

bool gpe_log_create_group(struct gpe_node *node, const struct gpe_request *req,
			  const struct gpe_port_range *range)
{
	struct gpe_log_entry entry = { .op = GPE_OP_JOIN, .props = req->props };

	/* Count from the epoch number, to avoid the ids of earlier clusters. */
	if (!node->ctx.groups.next_grp_id)
		node->ctx.groups.next_grp_id = node->ctx.ep.epoch;

	entry.grp_id = node->ctx.groups.next_grp_id;
	memcpy(entry.name, req->name, sizeof(entry.name));
	gpe_batch_put(&entry, *range, req->ident);
	return gpe_log_write(node, &entry);
}

bool gpe_group_full(const struct gpe_group *grp, u8 op, enum gpe_share share)
{
	u32 batched = grp->batch[op - 1] ? grp->batch[op - 1]->members : 0;

	GPE_ASSERT(gpe_op_enters(op));

	if (op == GPE_OP_CONNECT)
		return grp->latest->n_clients + batched >=
		       gpe_share_of(GPE_CLIENTS_MAX, share);
	return grp->latest->n + batched >= gpe_share_of(GPE_MEMBERS_MAX, share);
}

/* Return true if @grp is on more nodes than a sender reaches in one hop. */
static bool gpe_group_is_wide(const struct gpe_group *grp)
{
	return gpe_set_count(grp->member_nodes) > GPE_FANOUT + 1;
}

/* Return the size from which the views of @grp fall under the rate limit. */
static u32 gpe_large_size(const struct gpe_group *grp)
{
	/* In the queue of a lock, a delay would batch nothing: each leave awaits the last. */
	if (grp->props.msg_max == 1)
		return GPE_LARGE_GROUP * GPE_LARGE_QUEUE_FACTOR;
	return GPE_LARGE_GROUP;
}

/* Queue @grp for gpe_batches_output(), under the rate limit if it is large. */
static void gpe_batch_schedule(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	if (!list_empty(&grp->batch_link))
		return;

	if (gpe_participants(grp->latest) >= gpe_large_size(grp) ||
	    gpe_group_is_wide(grp))
		list_add_tail(&grp->batch_link, &ctx->large_batches);
	else
		list_add_tail(&grp->batch_link, &ctx->batches);
}

bool gpe_batch_add(struct gpe_node *node, struct gpe_group *grp, u8 op,
		   const struct gpe_port_range *range, const u8 *ident)
{
	struct gpe_log_entry **entry = &grp->batch[op - 1];

	GPE_ASSERT(gpe_op_enters(op) || op == GPE_OP_LEAVE);
	GPE_ASSERT(!*entry || !list_empty(&grp->batch_link));

	/* If the batch is full, write it. */
	if (*entry && !gpe_batch_put(*entry, *range, ident)) {
		if (!gpe_batch_write(node, grp) || grp->dead)
			return false;
		GPE_ASSERT(!*entry);
	}

	if (!*entry) {
		*entry = gpe_cell_get(&node->ctx, sizeof(**entry));
		if (!*entry)
			return false;

		(*entry)->op = op;
		(*entry)->grp_id = grp->grp_id;
		gpe_batch_put(*entry, *range, ident);
		gpe_batch_schedule(&node->ctx, grp);
	}

	if (gpe_op_enters(op))
		node->dir.quotas.joining++;
	return true;
}

bool gpe_batch_write(struct gpe_node *node, struct gpe_group *grp)
{
	u64 cost = 0;
	u32 i;

	if (list_empty(&grp->batch_link))
		return true;

	/*
	 * Joins precede leaves. Otherwise the leave of a member whose join is
	 * still batched would be lost, and the member would stay forever.
	 */
	for (i = 0; i < GPE_OPS; i++) {
		struct gpe_log_entry **entry = &grp->batch[i];

		if (!*entry)
			continue;

		cost += gpe_participants(grp->latest);
		if (!gpe_log_write(node, *entry))
			return false;

		if (gpe_op_enters(i + 1)) {
			GPE_ASSERT(node->dir.quotas.joining >=
				   (*entry)->members);
			node->dir.quotas.joining -= (*entry)->members;
		}
		gpe_cell_put(&node->ctx, *entry);
		*entry = NULL;
	}
	list_del_init(&grp->batch_link);

	/* Delay the next large batch in proportion to the size of these views. */
	if (cost >= gpe_large_size(grp)) {
		node->dir.large_batch_at =
			node->ctx.now + cost * GPE_LARGE_GROUP_NS;
		node->dir.large_batch_ns = node->ctx.now;
		node->ctx.out->more = true;
	}
	return true;
}

/*
 * Extend the delay before the next large-group batch if this machine took long
 * to process the last view, so that a slow machine has time for other work.
 * Called in the step after a large group's batch was written.
 */
static void gpe_large_group_adjust_delay(struct gpe_node *node)
{
	u64 elapsed = node->ctx.now - node->dir.large_batch_ns;
	u64 cost = node->dir.large_batch_at - node->dir.large_batch_ns;

	node->dir.large_batch_ns = 0;
	node->dir.large_batch_at =
		node->ctx.now + clamp(GPE_LARGE_GROUP_IDLE_FACTOR * elapsed,
				      cost,
				      GPE_LARGE_GROUP_DELAY_FACTOR * cost);
}

static struct gpe_group *gpe_batch_first(const struct list_head *list)
{
	return list_first_entry(list, struct gpe_group, batch_link);
}

/*
 * Return true if the batch of @grp waits until all nodes have its last view,
 * so that concurrent requests share a view. An ACK or a timeout of the log ends
 * the wait. The stamp of a view has its log index, which is also the sequence
 * number of its entry in the stream.
 */
static bool gpe_batch_waits(struct gpe_ctx *ctx, const struct gpe_group *grp)
{
	struct gpe_region *dir = gpe_region_dir(ctx);

	return dir && gpe_group_is_wide(grp) &&
	       grp->stamp.epoch == ctx->ep.epoch &&
	       grp->stamp.seq > dir->own->stable &&
	       dir->cc.timeouts < GPE_BATCH_TIMEOUTS;
}

void gpe_batches_drop(struct gpe_node *node)
{
	list_splice_tail_init(&node->ctx.large_batches, &node->ctx.batches);
	while (!list_empty(&node->ctx.batches))
		gpe_group_free_batches(&node->ctx,
				       gpe_batch_first(&node->ctx.batches));
	node->dir.large_batch_at = 0;
	node->dir.large_batch_ns = 0;
}

/* Write the batches that are due. Return false if one must be retried later. */
static bool gpe_batches_write(struct gpe_node *node)
{
	struct gpe_ctx *ctx = &node->ctx;

	while (!list_empty(&ctx->batches))
		if (!gpe_batch_write(node, gpe_batch_first(&ctx->batches)))
			return false;

	while (!list_empty(&ctx->large_batches)) {
		struct gpe_group *grp = gpe_batch_first(&ctx->large_batches);

		if (ctx->now < node->dir.large_batch_at ||
		    gpe_batch_waits(ctx, grp))
			break;
		if (!gpe_batch_write(node, grp))
			return false;
	}
	return true;
}

void gpe_batches_output(struct gpe_node *node)
{
	struct gpe_ctx *ctx = &node->ctx;

	if (node->dir.large_batch_ns)
		gpe_large_group_adjust_delay(node);

	if (!gpe_batches_write(node)) {
		gpe_dir_retry(node);
		return;
	}

	if (!list_empty(&ctx->large_batches) &&
	    ctx->now < node->dir.large_batch_at)
		gpe_timer_reduce(ctx, &node->dir.timer,
				 node->dir.large_batch_at);
}
