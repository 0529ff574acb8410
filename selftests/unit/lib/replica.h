/* SPDX-License-Identifier: GPL-2.0 */
/* Members of group "g" that take part in state transfer. */
#ifndef UNIT_REPLICA_H
#define UNIT_REPLICA_H

#include "lib/cluster.h"

/* Return the last state transfer record with @s as recipient, or NULL. */
static inline const struct gpe_xfer_rec *last_xfer(const struct u_sock *s)
{
	u32 i;

	for (i = s->n_recs; i; i--)
		if (s->rec[i - 1].type == GPE_REC_XFER &&
		    s->rec[i - 1].xfer.recipient.port == s->base.port &&
		    s->rec[i - 1].xfer.recipient.node == s->node->cfg.id)
			return &s->rec[i - 1].xfer;
	return NULL;
}

static inline bool last_xfer_is(const struct u_sock *s, enum gpe_xfer_kind kind)
{
	return last_xfer(s) && last_xfer(s)->kind == kind;
}

/* Report the @result of the current transfer to @s. Return gpe_ev_xfer.ret. */
static inline int xfer_result(struct u_net *net, struct u_sock *s, u8 result)
{
	struct gpe_event ev = { .type = GPE_EV_XFER };

	ev.xfer.handle = &s->base.local;
	ev.xfer.vid = last_xfer(s)->vid;
	ev.xfer.result = result;
	u_event(net, s->node->index, &ev);
	return ev.xfer.ret;
}

static inline struct u_sock *join_replica(struct u_net *net, u32 i,
					  u8 xfer_flags)
{
	net->xfer_flags = xfer_flags;
	return u_member(net, i, "g");
}

#endif /* UNIT_REPLICA_H */
