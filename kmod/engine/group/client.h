/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Clients: delivery to those of this node, and the departure of all. */
#ifndef GPE_GROUP_CLIENT_H
#define GPE_GROUP_CLIENT_H

#include "gpe.h"

struct gpe_ctx;
struct gpe_departure;
struct gpe_group;

/**
 * struct gpe_group_clients - what one node keeps about the clients of one group
 * @inbox: struct gpe_rec for the local clients, in the order of arrival
 * @connecting: local clients whose first view is in @inbox
 * @departures: struct gpe_departure that members are yet to learn of, oldest first
 * @queued: number of client messages in the stages, by gpe_msg.phase
 * @phase: the phase of the messages that arrive now
 * @last_view: in a group that has ended, the last view that listed its clients
 * @lossy_sent: on a node without members, best-effort multicasts under the stamp
 */
struct gpe_group_clients {
	struct list_head inbox;
	struct list_head connecting;
	struct list_head departures;
	u32 queued[2];
	bool phase;
	struct gpe_view *last_view;
	u64 lossy_sent;
};

void gpe_clients_init(struct gpe_group *grp);
void gpe_clients_free(struct gpe_ctx *ctx, struct gpe_group *grp);

/* Queue the unicast @msg for a local client, taking a reference. */
void gpe_client_receive(struct gpe_ctx *ctx, struct gpe_group *grp,
			struct gpe_msg *msg);
/* Deliver the inbox of @grp. Return false if the output is full. */
bool gpe_clients_deliver(struct gpe_ctx *ctx, struct gpe_group *grp);
/* Return the entry for @addr among the @n at @m, or NULL. */
const struct gpe_member *gpe_member_find(struct gpe_ctx *ctx,
					 const struct gpe_member *m, u32 n,
					 const struct gpe_addr *addr);
/* Attach the identity of its sender to @msg, which has just arrived. */
void gpe_client_identify(struct gpe_ctx *ctx, struct gpe_group *grp,
			 struct gpe_msg *msg);

/* Allocate the departure of the @n clients at @left. Return NULL if out of memory. */
struct gpe_departure *gpe_departure_new(struct gpe_ctx *ctx,
					const struct gpe_member *left, u32 n);
/* Free a departure that is not queued, or has been reported. NULL is allowed. */
void gpe_departure_free(struct gpe_ctx *ctx, struct gpe_departure *dep);
/* Queue @dep. The @credit that was promised to its nodes is released with the report. */
void gpe_departure_queue(struct gpe_group *grp, struct gpe_departure *dep,
			 u64 credit);
/* Report the departures that are due. Return false if the output is full. */
bool gpe_departures_report(struct gpe_ctx *ctx, struct gpe_group *grp);

#endif /* GPE_GROUP_CLIENT_H */
