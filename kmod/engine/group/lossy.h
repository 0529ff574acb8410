/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Best-effort (GPE_LOSSY) messages, and datagram groups, which have no others. */
#ifndef GPE_GROUP_LOSSY_H
#define GPE_GROUP_LOSSY_H

#include "gpe.h"
#include "base/set.h"
#include "group/local.h"

struct gpe_lossy_peer;
struct gpe_pkt;

/**
 * struct gpe_lossy_state - best-effort state of the local sockets of one group name
 * @epoch: the epoch whose ranks index @peer
 * @n_peers: its number of nodes
 * @peer: the last messages delivered from each node
 * @anycast_last: index in @view of the last anycast destination
 * @view: the last view that was installed for these sockets; NULL unless that is
 *	a view of a datagram group
 * @clients: with @view, the latest view of that group, which lists its clients
 * @self: this node's id and incarnation in @view
 * @sent: number of multicasts sent in @view
 */
struct gpe_lossy_state {
	u64 epoch;
	u32 n_peers;
	u32 anycast_last;
	struct gpe_lossy_peer *peer;
	struct gpe_view *view;
	struct gpe_view *clients;
	struct gpe_addr self;
	u64 sent;
};

/* Return true if @loc has been in a view of a datagram group, and so may send. */
static inline bool gpe_dgram_ready(const struct gpe_local *loc)
{
	return gpe_is_dgram(&loc->props) &&
	       (!loc->awaits_view || loc->rejoining);
}

/*
 * Send message @ev with GPE_MSG_* @flags to the nodes @to, and deliver it
 * locally if this node is in @to. Return the value for gpe_ev_submit.ret.
 */
int gpe_lossy_submit(struct gpe_ctx *ctx, struct gpe_group *grp,
		     struct gpe_ev_submit *ev, struct gpe_set to, u8 flags);
/* Likewise for a datagram group, in any state of the node. */
int gpe_dgram_submit(struct gpe_ctx *ctx, struct gpe_ev_submit *ev, u8 flags);
void gpe_lossy_rx(struct gpe_ctx *ctx, const struct gpe_pkt *pkt);
/* Record that the local sockets of @grp have received @view. */
void gpe_lossy_set_view(struct gpe_ctx *ctx, struct gpe_group *grp,
			struct gpe_view *view);
/* Let the local sockets of a datagram group reach the clients of its latest view. */
void gpe_lossy_update_clients(struct gpe_group *grp);

#endif /* GPE_GROUP_LOSSY_H */
