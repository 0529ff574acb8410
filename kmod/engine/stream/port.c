// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Validation of the bulk port; see "Bulk port" in kmod/docs/protocol.rst.
 *
 * A router's fair queue tells flows apart by their addresses and ports, so the
 * bulk class has a UDP source port of its own. A firewall may drop that port, and
 * NAT may change it. So a node uses it on a path only while its probes get replies:
 *
 *	OFFER, from the bearer's port	------->  the host accepts the bulk port
 *	PROBE, from the bulk port	------->
 *	the host uses the bulk port	<-------  REPLY
 *
 * The host keeps both results, as it does the addresses of the paths.
 */
#include "stream/port.h"
#include "wire/control.h"
#include "wire/packet.h"

/* If the output is full, the packet is lost. The next round repeats it. */
static void gpe_port_send(struct gpe_ctx *ctx, u32 rank,
			  enum gpe_port_kind kind, u16 value)
{
	u8 *body = gpe_rank_begin(ctx, rank, GPE_PK_PORT);

	if (!body)
		return;

	/* A relay would hide whether the path itself passes the port. */
	gpe_send_current(ctx)->no_detour = true;
	if (kind == GPE_PORT_PROBE) {
		gpe_wire_set_bulk(body - GPE_WIRE_HDR);
		gpe_send_current(ctx)->port_probe = true;
	}
	gpe_control_end(ctx, body, gpe_wire_port(body, kind, value));
}

void gpe_port_poll(struct gpe_ctx *ctx, const struct gpe_set *ranks)
{
	u32 rank;

	gpe_set_for_each(rank, *ranks) {
		struct gpe_pace *p = &ctx->pace[rank];

		if (ctx->now < p->port_probe_at)
			continue;
		p->port_probe_at = ctx->now + ctx->cfg.heartbeat_ns;

		if (!ctx->bulk_port)
			continue;
		gpe_port_send(ctx, rank, GPE_PORT_OFFER, ctx->bulk_port);
		gpe_port_send(ctx, rank, GPE_PORT_PROBE,
			      ctx->ep.nodes[rank].path);
	}
}

void gpe_port_rx(struct gpe_ctx *ctx, const struct gpe_pkt *pkt)
{
	const struct gpe_pkt_port *port = &pkt->port;
	struct gpe_act *act;

	switch (port->kind) {
	case GPE_PORT_OFFER:
		act = gpe_act_new(ctx, GPE_ACT_PORT_OFFERED);
		if (!act)
			return;
		act->port.path = pkt->path;
		act->port.number = port->value;
		break;
	case GPE_PORT_PROBE:
		gpe_port_send(ctx, pkt->rank, GPE_PORT_REPLY, port->value);
		break;
	case GPE_PORT_REPLY:
		/* It names the probed path, which may no longer be in use. */
		if (port->value != ctx->ep.nodes[pkt->rank].path)
			return;
		act = gpe_act_new(ctx, GPE_ACT_PORT_WORKS);
		if (!act)
			return;
		act->port.path = port->value;
		act->port.valid_ns = ctx->cfg.detect_ns / 2;
		break;
	}
}
