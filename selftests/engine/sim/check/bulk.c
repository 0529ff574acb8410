// SPDX-License-Identifier: GPL-2.0
/*
 * The property "class", and the part that the hosts have in the bulk port.
 *
 * A datagram is in the bulk class exactly if it has new, retransmitted or announced
 * items of a bulk region. No state travels in the normal class, except as a repair.
 * When the senders have stopped, every group returns to the normal class.
 */
#include "base/msg.h"
#include "group/table.h"
#include "wire/packet.h"
#include "sim.h"

/* In gpe_w_stream.flags; see packets.rst. */
enum { FLAG_REPAIR = 2, FLAG_BULK = 0x40, FLAG_WIDE = 0x80 };

/* What a host knows about the bulk ports on one of its paths. */
struct port_state {
	u16 offered;
	u64 works_until;
};

static struct port_state *ports;

static u32 n_paths(void)
{
	return S.n_nodes * SIM_NETWORKS;
}

void bulk_reset(void)
{
	free(ports);
	ports = NULL;
}

static struct port_state *port_of(u32 node, u32 path)
{
	if (!ports)
		ports = calloc(S.n_nodes * n_paths(), sizeof(*ports));
	if (!ports)
		abort();
	return &ports[node * n_paths() + path];
}

u16 bulk_port(const struct sim_node *n)
{
	return 40000 + n->index;
}

void bulk_port_act(const struct sim_node *n, const struct gpe_act *act)
{
	struct port_state *port;

	if (act->port.path >= n_paths())
		return;

	port = port_of(n->index, act->port.path);
	if (act->type == GPE_ACT_PORT_OFFERED)
		port->offered = act->port.number;
	else
		port->works_until = S.now + act->port.valid_ns;
}

bool bulk_is(const struct gpe_shim_buf *buf)
{
	return ((const struct gpe_w_clear *)buf->data)->flags & GPE_CLEAR_BULK;
}

bool bulk_port_passes(const struct sim_node *from, u32 path,
		      const struct gpe_act_send *send,
		      const struct gpe_shim_buf *buf)
{
	u32 back = sim_path(from->index, sim_path_network(path));
	u32 to = sim_path_node(path);

	if (!bulk_is(buf))
		return true;
	if (!send->port_probe && S.now >= port_of(from->index, path)->works_until)
		return true;

	if (S.one_port & sim_bit(to))
		return false;
	if (port_of(to, back)->offered != bulk_port(from))
		return false;

	if (!send->port_probe)
		S.from_bulk_port++;
	return true;
}

void bulk_check_send(const struct sim_node *n, const struct gpe_shim_buf *buf)
{
	const struct gpe_w_stream *body = (const void *)(buf->data + GPE_WIRE_HDR);
	const u8 *item = (const void *)(body + 1);
	u8 type = host_packet_type(buf);
	bool repair, expected;

	if (type != GPE_PK_DATA && type != GPE_PK_STATUS)
		return;

	repair = body->flags & FLAG_REPAIR;
	expected = (body->flags & FLAG_BULK) && !repair;
	if (bulk_is(buf) != expected)
		sim_violation("class",
			      "node %u sends a packet of type %u in the wrong class",
			      n->index, type);

	if (type != GPE_PK_DATA || !body->items || (body->flags & FLAG_WIDE))
		return;
	if (*item == GPE_IT_CHUNK && !(body->flags & FLAG_BULK))
		sim_violation("class", "node %u sends a state in the normal class",
			      n->index);
	if (*item == GPE_IT_DATA && expected)
		S.bulk_multicasts = true;
	if (*item == GPE_IT_UNICAST && expected)
		S.bulk_unicasts = true;
}

/* Return true if a node with a quorum has a group in the bulk class. */
static bool any_bulk_group(void)
{
	const struct gpe_group *grp;
	u32 i;

	for (i = 0; i < S.n_nodes; i++) {
		const struct gpe_node *engine = S.node[i].host.engine;

		if (!engine || !gpe_data_enabled(&engine->ctx))
			continue;
		for (grp = gpe_group_after(&engine->ctx, 0); grp;
		     grp = gpe_group_next_by_id(grp))
			if (grp->class.bulk && !grp->dead)
				return true;
	}
	return false;
}

void bulk_check_ended(void)
{
	u64 change_ns = 500 * SIM_MS + 10 * S.rtt_ns;
	/* A request also lasts four retransmission timeouts, which faults have inflated. */
	u64 end = S.now + GPE_BULK_KEEP_NS + 4 * GPE_RTT_MAX_NS + change_ns;

	if (!S.bulk_multicasts && !any_bulk_group())
		return;

	while (!S.failed && S.now < end && any_bulk_group())
		sim_run(S.now + 100 * SIM_MS);
	if (!S.failed && any_bulk_group())
		sim_violation("class", "an idle group stays in the bulk class");
	sim_run(S.now + change_ns);
}
