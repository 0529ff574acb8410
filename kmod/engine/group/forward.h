/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The multicasts of clients, which a node with members forwards to the group. */
#ifndef GPE_GROUP_FORWARD_H
#define GPE_GROUP_FORWARD_H

#include "gpe.h"
#include "group/load.h"

struct gpe_ctx;
struct gpe_group;
struct gpe_region;

/**
 * struct gpe_route - the way of this node's client multicasts into a group
 * @stamp: names the route. The ingress node has had members since this log entry
 * @rank: the ingress node
 * @chosen: a route has been chosen in this epoch
 * @bulk: it uses the pair region of the bulk class
 * @refused: the ingress node has returned the messages that it will not forward
 * @load: detects bulk traffic on the route
 */
struct gpe_route {
	struct gpe_vid stamp;
	u16 rank;
	bool chosen;
	bool bulk;
	bool refused;
	struct gpe_load load;
};

/**
 * struct gpe_forwarding - the client multicasts of one group at one node
 * @link: on gpe_group_table.forwarding or .stalled
 * @route: as the origin: where it sends them
 * @unconfirmed: as the origin: those that await a receipt, oldest first
 * @unsent: as the origin: later ones, which must be sent again
 * @requests: as an ingress node: those that it is yet to forward, from all origins
 *
 * All three lists have struct gpe_msg, linked by gpe_msg.q, with a reference.
 */
struct gpe_forwarding {
	struct list_head link;
	struct gpe_route route;
	struct list_head unconfirmed;
	struct list_head unsent;
	struct list_head requests;
};

void gpe_forward_init(struct gpe_group *grp);
void gpe_forward_free(struct gpe_ctx *ctx, struct gpe_group *grp);

/**
 * gpe_forward_route() - find the stream for a new client multicast of this node
 * @ctx: the node
 * @grp: the group, which has members
 * @rgn: out: the pair region of this node and the ingress node
 *
 * Return: 0, -ENOMEM, or -EAGAIN while earlier messages wait for a change of the
 * route. The senders of @grp are woken when that has happened.
 */
int gpe_forward_route(struct gpe_ctx *ctx, struct gpe_group *grp,
		      struct gpe_region **rgn);
/*
 * Send a copy of the client multicast @msg in @rgn, and keep @msg, with the caller's
 * reference, until it is confirmed. The pool must have a cell for the copy.
 */
void gpe_forward_send(struct gpe_ctx *ctx, struct gpe_group *grp,
		      struct gpe_region *rgn, struct gpe_msg *msg);
/* Return true if this node's client multicasts up to timestamp @lamport are confirmed. */
bool gpe_forward_confirmed(struct gpe_group *grp, u64 lamport);

/* Queue the @request of an origin, which has arrived for @grp, taking a reference. */
void gpe_forward_rx_request(struct gpe_ctx *ctx, struct gpe_group *grp,
			    struct gpe_msg *request);
/* Handle the GPE_IT_RECEIPT @item of an ingress node. */
void gpe_forward_rx_receipt(struct gpe_ctx *ctx, const struct gpe_msg *item);
/* Record that this node has delivered the forwarded multicast @msg. */
void gpe_forward_delivered(struct gpe_ctx *ctx, struct gpe_group *grp,
			   const struct gpe_msg *msg);
/* Confirm the multicasts that this node has forwarded in @rgn, and that are stable. */
void gpe_forward_stable(struct gpe_ctx *ctx, struct gpe_region *rgn);

/* Continue after the members or the class of @grp have changed, or a view is installed. */
void gpe_forward_schedule(struct gpe_ctx *ctx, struct gpe_group *grp);
/* Forget the routes and requests of the epoch that has ended. */
void gpe_forward_new_epoch(struct gpe_ctx *ctx, struct gpe_group *grp);
/* Resend, forward and send receipts, as far as possible. Return false if out of memory. */
bool gpe_forward_output(struct gpe_ctx *ctx);

#endif /* GPE_GROUP_FORWARD_H */
