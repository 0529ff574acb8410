/* SPDX-License-Identifier: GPL-2.0 */
/* Delivered messages and events (records): control block, accessors, sizes. */
#ifndef GSK_MEMBER_RECORD_H
#define GSK_MEMBER_RECORD_H

#include <linux/refcount.h>
#include <linux/slab.h>
#include "core/buf.h"
#include "core/net.h"

/**
 * struct gsk_rec_cb - the glue's control block of a record, like sk_buff.cb
 * @pos: position in the delivery log. A unicast message has the position of the
 *	log record that it precedes
 * @refs: sockets that have the record queued, gsk_rxq.release_mark, and
 *	readers copying it
 * @credit_refs: sockets among @refs that withhold the sender's credit: members
 *	that are not gone, except for the sender itself; unsent
 *	declines; and the delivery in progress
 * @local_port: port of the sender if that is on this node, else 0
 * @cost: bytes in flow control: the payload plus GPE_RECORD_COST
 * @unicast_credit: the destination of a unicast is among @credit_refs
 * @no_loopback: the local sender had GROUP_LOOPBACK off at delivery
 * @superseded: a view that the next view follows directly, so that sockets may
 *	coalesce the two
 * @next: link in gn->consumed, once @credit_refs is 0
 * @tstamp: time of delivery, CLOCK_BOOTTIME in ns
 */
struct gsk_rec_cb {
	u64 pos;
	u32 refs;
	u32 credit_refs;
	u32 local_port;
	u32 cost : 28;
	u32 unicast_credit : 1;
	u32 no_loopback : 1;
	u32 superseded : 1;
	struct gpe_rec *next;
	u64 tstamp;
};

static_assert(sizeof(struct gsk_rec_cb) <=
	      sizeof_field(struct gpe_rec, host_u64));

static inline struct gsk_rec_cb *gsk_rec_cb(const struct gpe_rec *rec)
{
	return (struct gsk_rec_cb *)rec->host_u64;
}

static inline u64 gsk_rec_pos(const struct gpe_rec *rec)
{
	return gsk_rec_cb(rec)->pos;
}

/* Return the length of the payload of the message @rec. */
static inline u32 gsk_rec_len(const struct gpe_rec *rec)
{
	return gsk_rec_cb(rec)->cost - GPE_RECORD_COST;
}

/* Return true if @rec is a positive or negative reply to a query. */
static inline bool gsk_rec_is_reply(const struct gpe_rec *rec)
{
	return rec->rpc > GPE_RPC_QUERY;
}

static inline const struct gpe_xfer_rec *gsk_rec_xfer(const struct gpe_rec *rec)
{
	return container_of(rec, const struct gpe_xfer_rec, rec);
}

static inline const struct gpe_quorum_rec *
gsk_rec_quorum(const struct gpe_rec *rec)
{
	return container_of(rec, const struct gpe_quorum_rec, rec);
}

static inline struct gpe_view *gsk_rec_view(const struct gpe_rec *rec)
{
	return container_of(rec, const struct gpe_view_rec, rec)->view;
}

/* Return true if @rec is a view in which only clients have joined or left. */
static inline bool gsk_rec_clients_only(const struct gpe_rec *rec)
{
	return rec->type == GPE_REC_VIEW &&
	       container_of(rec, const struct gpe_view_rec, rec)->clients_only;
}

static inline struct gpe_nodes *gsk_rec_nodes(const struct gpe_rec *rec)
{
	if (rec->type == GPE_REC_VIEW)
		return container_of(rec, struct gpe_view_rec, rec)->nodes;
	return container_of(rec, struct gpe_nodes_rec, rec)->nodes;
}

/* Return the memory of a message sent from this node: record and payload. */
static inline u32 gsk_rec_own_truesize(const struct gpe_rec *rec)
{
	return roundup_pow_of_two(GPE_CELL_SIZE) +
	       gsk_buf_truesize(gsk_rec_len(rec));
}

/*
 * Return an upper bound for the memory of records that flow control counts as
 * @cost bytes. Each record's header takes twice GPE_RECORD_COST, and the
 * allocator rounds the payload up to a power of two.
 */
static inline u64 gsk_cost_truesize(u64 cost)
{
	return 2 * cost + cost / 4;
}

/* Return the memory of @view. Views too large for kmalloc are not rounded. */
static inline u32 gsk_view_truesize(const struct gpe_view *view)
{
	size_t size = struct_size(view, m, gpe_view_len(view));

	return size > KMALLOC_MAX_SIZE ? size : kmalloc_size_roundup(size);
}

/* Estimate the work of freeing the payload of @rec, for the lock budget. */
static inline u32 gsk_rec_free_cost(const struct gpe_rec *rec)
{
	return gsk_rec_cb(rec)->cost / 4;
}

static inline bool gsk_vid_equal(const struct gpe_vid *a,
				 const struct gpe_vid *b)
{
	return a->epoch == b->epoch && a->seq == b->seq;
}

#endif /* GSK_MEMBER_RECORD_H */
