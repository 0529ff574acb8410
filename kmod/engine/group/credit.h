/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Credit: room in the receivers' queues, asked for and used by senders.
 * group/grant.h is the receivers' side.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_CREDIT_H
#define GPE_GROUP_CREDIT_H

#include "gpe.h"
#include "base/ctx.h"

struct gpe_group;
struct gpe_pkt;

/**
 * struct gpe_credit - credit between this node and one node of a group, both
 * ways
 * @list: in gpe_group.credits, which has one for each node, this one included
 * @id: the other node
 * @inc: its incarnation
 * @nr: number of this entry, never used again on this node
 * @rank: rank of the other node in the current epoch
 * @since_index: change since which both nodes are in the group, 0: since the epoch began
 * @tx_bytes: cost of what this node has sent to the other one in this epoch
 * @tx_limit: highest value of @tx_bytes that the other node allows
 * @tx_serial: goes up when this node gives a grant back: older answers do not
 *	count
 * @tx_needed: cost of the largest message that waits for room there, 0: none
 * @request_ns: when the other node was asked last
 * @needed_ns: when a sender last needed the room
 * @request_interval: time until the question is repeated, ns
 * @rx_bytes: cost of what the other node has sent and was delivered here in this
 *	epoch
 * @unread: cost of its messages that local members have yet to read, of any
 *	epoch
 * @rx_advertised: limit that the other node was told last
 * @rx_serial: @tx_serial of the other node, as in its last question
 * @rx_needed: @tx_needed of the other node
 * @rx_blocked_ns: when it asked first for the room that it still waits for
 * @return_at: what it had sent when it gave its grant back
 * @grant: room beyond gpe_group.window, for one large message
 * @granted: the other node has the one grant of this group
 * @grant_used: the message that the grant was for has come
 * @returning: the grant ends when @rx_bytes has reached @return_at
 * @slow_ns: when the other node said last that senders wait for its members to read; 0:
 *	its last limit did not say so
 */
struct gpe_credit {
	struct list_head list;
	struct list_head update_link; /* in ctx->credit.updates: to be told */
	struct list_head request_link; /* in ctx->ask_credit while asking */
	struct list_head
		grant_link; /* in ctx->credit.grants: grant not used yet */
	struct gpe_group *grp;
	u32 id;
	u8 rank;
	u64 nr;
	u64 inc;
	u64 since_index;
	u64 tx_bytes;
	u64 tx_limit;
	u32 tx_serial;
	u32 tx_needed;
	u64 request_ns;
	u64 needed_ns;
	u64 request_interval;
	u64 rx_bytes;
	u64 unread;
	u64 rx_advertised;
	u32 rx_serial;
	u32 rx_needed;
	u64 rx_blocked_ns;
	u64 return_at;
	u64 grant;
	bool granted;
	bool grant_used;
	bool returning;
	u64 slow_ns;
};

/*
 * Is there room for a message at every node of @mask? If not, asks for it.
 * Returns GPE_BLOCK_NONE, or what is in the way.
 */
enum gpe_block gpe_credit_check(struct gpe_ctx *ctx, struct gpe_group *grp,
				struct gpe_set mask,
				const struct gpe_ev_submit *ev);
/* Bytes that this node may send now to members at @rank. */
u64 gpe_credit_available_at(const struct gpe_ctx *ctx, struct gpe_group *grp,
			    u32 rank);
/* Uses up room for a message of @cost at the nodes of @mask. */
void gpe_credit_charge(struct gpe_ctx *ctx, struct gpe_group *grp,
		       struct gpe_set mask, u32 cost);
/*
 * Before the view or the epoch of @grp changes: makes entries for the nodes
 * that are new in @mask. @change: change that makes the view, 0: a new epoch.
 * Returns 0 or -ENOMEM.
 */
int gpe_credit_prepare(struct gpe_ctx *ctx, struct gpe_group *grp,
		       struct gpe_set mask, u64 change);
/*
 * After that: frees the entries of nodes that are not in the latest view any
 * more. @new_epoch: all counts of an epoch begin anew. Otherwise wakes senders
 * whose messages were refused: the node that they waited for may be gone.
 */
void gpe_credit_sync(struct gpe_ctx *ctx, struct gpe_group *grp,
		     bool new_epoch);
/*
 * The view that @change has made is installed, so all messages sent before it
 * have come. A grant that was held by a node which left with that change is
 * free again, and so is one of an earlier epoch.
 */
void gpe_credit_installed(struct gpe_ctx *ctx, struct gpe_group *grp,
			  u64 change);
void gpe_credit_free(struct gpe_ctx *ctx, struct gpe_group *grp);
void gpe_credit_rx(struct gpe_ctx *ctx, struct gpe_pkt *pkt);
void gpe_credit_timer(struct gpe_ctx *ctx);
/* Sends the limits and questions that are due. */
void gpe_credit_pump(struct gpe_ctx *ctx);
/*
 * Is the node of @cr known to hold up senders, since its members do not read? Also nodes
 * that send nothing are told that.
 */
bool gpe_credit_is_slow(const struct gpe_ctx *ctx, const struct gpe_credit *cr);
/* Does the node of @cr, which may be this one, wait for room here? */
bool gpe_credit_peer_blocked(const struct gpe_credit *cr);
/* Is there anything to do for gpe_credit_pump()? */
static inline bool gpe_credit_pending(const struct gpe_ctx *ctx)
{
	return !list_empty(&ctx->credit.updates) ||
	       !list_empty(&ctx->credit.requests) ||
	       !list_empty(&ctx->credit.grants);
}

#endif /* GPE_GROUP_CREDIT_H */
