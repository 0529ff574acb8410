// SPDX-License-Identifier: GPL-2.0
/*
 * The property "detour". A relay forwards only the datagram that has just asked for
 * it, once, and changes nothing but the hop. When faults have stopped, all detours
 * end, and the failure of one link then costs no view.
 */
#include "base/node.h"
#include "wire/packet.h"
#include "detect/path.h"
#include "sim.h"

/* The datagram of the current step, until it is forwarded. */
static const struct gpe_ev_packet *received;

void detour_prepare(const struct gpe_event *ev)
{
	received = ev->type == GPE_EV_PACKET ? &ev->packet : NULL;
}

/* Each detour must lead to the node that is at its path now. */
static void check_destinations(const struct sim_node *n)
{
	const struct gpe_node *engine = n->host.engine;
	u32 i;

	for (i = 0; i < engine->ctx.n_detours; i++) {
		const struct gpe_detour *detour = &engine->ctx.detour[i];

		if (detour->inc != engine->path[detour->path].inc)
			sim_violation("detour",
				      "node %u relays to the former node of a path",
				      n->index);
	}
}

void detour_check_send(const struct sim_node *n,
		       const struct gpe_act_send *send,
		       struct gpe_shim_buf *buf)
{
	struct gpe_w_head *head = (void *)buf->data;

	if (head->hop == GPE_HOP_FIRST)
		check_destinations(n);
	if (head->hop != GPE_HOP_SECOND)
		return;
	head->hop = GPE_HOP_FIRST;
	if (!received || send->to.n != 1 || received->len != buf->len ||
	    memcmp(received->hdr, buf->data, buf->len))
		sim_violation("detour",
			      "node %u forwards what it has not received",
			      n->index);
	head->hop = GPE_HOP_SECOND;
	buf->forked = received &&
		      ((struct gpe_shim_buf *)received->buf)->forked;
	received = NULL;
	S.relayed |= head->type == GPE_PK_DATA;
}

u32 detour_relay(u32 from, u32 to)
{
	struct gpe_peer_info info;
	u32 network;

	for (network = 0; network < S.n_networks; network++)
		if (!gpe_peer_info(S.node[from].host.engine,
				   sim_path(to, network), &info) &&
		    info.relay)
			return sim_index(info.relay);
	return SIM_NODES;
}

/* Return true if the running node @i has a detour, or has had one within @ns. */
static bool had_detour(u32 i, u64 ns)
{
	const struct gpe_node *engine = S.node[i].host.engine;
	const struct gpe_path *p;

	gpe_for_each_path(p, engine)
		if (p->fo.detour_end_ns &&
		    engine->ctx.now - p->fo.detour_end_ns < ns)
			return true;
	return engine->ctx.n_detours;
}

/*
 * Return a running node that has a detour, or SIM_NODES. A detour counts for as long
 * as its last packets could start another.
 */
static u32 with_detour(void)
{
	u32 i;

	for (i = 0; i < S.n_nodes; i++)
		if (S.node[i].host.engine && had_detour(i, S.rtt_ns))
			return i;
	return SIM_NODES;
}

static u32 draw_running(u32 except)
{
	u32 i = sim_rand(S.n_nodes);

	while (i == except || !S.node[i].host.engine)
		i = (i + 1) % S.n_nodes;
	return i;
}

void detour_check_ended(void)
{
	/* A hold-down keeps its length if the detection time is lowered meanwhile. */
	u64 detect_ns = max(S.detect_ns, S.longest_detect_ns);
	u64 end = S.now + 12 * detect_ns + 3 * S.rtt_ns;

	while (!S.failed && S.now < end && with_detour() != SIM_NODES)
		sim_run(S.now + S.detect_ns);
	if (!S.failed && with_detour() != SIM_NODES)
		sim_violation("detour",
			      "node %u keeps a detour without a fault",
			      with_detour());
}

void detour_check_link(void)
{
	u32 a, b;
	u64 epoch;

	if (S.failed || S.no_relay || sim_alive() < 3 ||
	    16 * S.rtt_ns > S.detect_ns)
		return;
	a = draw_running(SIM_NODES);
	b = draw_running(a);
	epoch = S.node[a].last_epoch;
	sim_trace("cut: from %u to %u, and perhaps back", a, b);
	S.cut[a][b] = true;
	S.cut[b][a] = sim_chance(500);
	sim_run(S.now + 5 * S.detect_ns);
	if (!S.failed &&
	    (S.node[a].last_epoch != epoch || S.node[b].last_epoch != epoch ||
	     detour_relay(a, b) == SIM_NODES))
		sim_violation("detour", "the link from %u to %u has no detour",
			      a, b);
	S.cut[a][b] = S.cut[b][a] = false;
}
