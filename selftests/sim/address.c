// SPDX-License-Identifier: GPL-2.0
/*
 * Addresses that change, the host's part in migration, and the property "migration".
 *
 * An interface is that of one node in one network, and has the number sim_path(). An
 * address is a number too. Unless S.migration is set, each interface keeps the address
 * with its own number, and so does the path to it.
 *
 * migration	A path moves only to an address at which its node has been. Nothing
 *		but path validation is sent to a candidate. No view has an id twice.
 *
 * That no move lowers the expected votes is checked by check/validation.c.
 */
#include "detect/path.h"
#include "sim.h"

enum {
	INTERFACES = SIM_MIGRATION_NODES * SIM_NETWORKS,
	PATHS = INTERFACES + SIM_CANDIDATES,
	/* Above the sources that the attacker draws. */
	FIRST_FRESH = 128,
	ADDRESSES = GPE_PATHS_MAX,
	NOBODY = ADDRESSES,
	KEY_ID = 1,
};

/* What a host knows about one of its paths. */
struct host_path {
	u32 addr;
	u32 home;
	bool exchanges; /* with @other, after the step */
	u32 other;
	u32 wanted; /* the address to try after the step, or NOBODY */
};

/*
 * @at: where packets reach each interface; @own: the address that it has, which NAT
 * may hide; @name: what the configuration gives a node that starts; @holders: all nodes
 * that each address has led to; @relay: the attacker's address for @relayed
 */
static struct {
	u32 at[INTERFACES];
	u32 own[INTERFACES];
	u32 name[INTERFACES];
	u32 holders[ADDRESSES];
	u8 network[ADDRESSES];
	u32 next_fresh;
	u32 relay;
	u32 relayed;
	struct host_path path[SIM_MIGRATION_NODES][PATHS];
} net;

static u32 n_interfaces(void)
{
	return S.n_nodes * S.n_networks;
}

static void assign(u32 interface, u32 addr)
{
	net.at[interface] = addr;
	net.network[addr] = sim_path_network(interface);
	net.holders[addr] |= BIT(sim_path_node(interface));
}

void address_enable(void)
{
	u32 i;

	S.migration = true;
	S.multicast = false;
	memset(&net, 0, sizeof(net));
	net.next_fresh = FIRST_FRESH;
	net.relay = NOBODY;
	for (i = 0; i < n_interfaces(); i++) {
		assign(i, i);
		net.own[i] = net.name[i] = i;
	}
}

u32 address_of(u32 interface)
{
	return S.migration ? net.at[interface] : interface;
}

u32 address_own(u32 interface)
{
	return S.migration ? net.own[interface] : interface;
}

u32 address_network(u32 addr)
{
	if (S.migration && addr >= FIRST_FRESH)
		return net.network[addr];
	return sim_path_network(addr) % S.n_networks;
}

/* ---- the host ---- */

static struct gpe_endpoint endpoint(u32 addr)
{
	return (struct gpe_endpoint){ .port = addr + 1 };
}

static bool is_candidate(u32 path)
{
	return path >= n_interfaces();
}

u32 address_find_path(const struct sim_node *n, u32 addr)
{
	u32 path;

	for (path = 0; path < PATHS; path++)
		if (test_bit(path, n->paths.map) &&
		    net.path[n->index][path].addr == addr)
			return path;
	return GPE_PATHS_MAX;
}

void address_start(struct sim_node *n)
{
	struct gpe_event ev = { .type = GPE_EV_KEY };
	u32 path;

	for (path = 0; path < PATHS; path++)
		net.path[n->index][path].wanted = NOBODY;
	if (S.plain)
		return;

	ev.key = (struct gpe_ev_key){ .op = GPE_KEY_ADD, .id = KEY_ID, .force = true };
	sim_node_step(n, &ev);
	ev.key = (struct gpe_ev_key){ .op = GPE_KEY_USE, .id = KEY_ID, .force = true };
	sim_node_step(n, &ev);
}

void address_describe(const struct sim_node *n, struct gpe_ev_peer *ev,
		      bool is_new)
{
	struct host_path *p = &net.path[n->index][ev->path];
	u32 to = sim_path_node(ev->path);

	if (is_new && !is_candidate(ev->path)) {
		p->home = net.name[ev->path];
		/* Like the module, never let two paths have one address. */
		p->addr = NOBODY;
		if (address_find_path(n, p->home) == GPE_PATHS_MAX)
			p->addr = p->home;
	}

	ev->addr = endpoint(p->addr);
	ev->addr_hash = sim_addr_hash(p->addr);
	if (is_candidate(ev->path)) {
		ev->candidate = true;
		ev->discovered = true;
		ev->config_id = 0;
	} else {
		ev->home = endpoint(p->home);
		ev->node = S.anonymous ? 0 : to + 1;
	}
}

void address_try(struct sim_node *n, u32 addr)
{
	u32 path = n_interfaces();

	if (address_find_path(n, addr) != GPE_PATHS_MAX)
		return;
	while (test_bit(path, n->paths.map))
		path++;
	if (path == n_interfaces() + SIM_CANDIDATES)
		return;

	net.path[n->index][path].addr = addr;
	net.path[n->index][path].exchanges = false;
	sim_node_path(n, path, true);
}

/* An attacker who forwards challenges and responses is a NAT, which nodes must follow. */
static void check_exchange(const struct sim_node *n, u32 addr, u32 own)
{
	u32 owner = n->host.engine->path[own].mh.owner;
	u32 nodes = BIT(sim_path_node(own));

	/* A node that has no path of its own may have replaced the configured one. */
	if (owner)
		nodes |= BIT(sim_index(owner));

	if (S.mix.relay || S.mix.redirect || S.mix.reflect ||
	    S.clone || S.anonymous)
		return;
	if (!(net.holders[addr] & nodes))
		sim_violation("migration",
			      "node %u moves path %u to the address %u, where "
			      "its node never was",
			      n->index, own, addr);
}

void address_act(struct sim_node *n, const struct gpe_act *act)
{
	struct host_path *p = &net.path[n->index][act->peer.path];

	if (act->type == GPE_ACT_PEER_TRY) {
		p->wanted = act->peer.addr.port - 1;
		return;
	}
	check_exchange(n, p->addr, act->peer.other);
	p->exchanges = true;
	p->other = act->peer.other;
}

static void exchange(struct sim_node *n, u32 path, u32 own)
{
	struct host_path *table = net.path[n->index];

	sim_trace("node %u: path %u moves from address %u to %u", n->index, own,
		  table[own].addr, table[path].addr);
	S.moves++;
	swap(table[path].addr, table[own].addr);
	sim_node_path(n, path, !is_candidate(path));
	sim_node_path(n, own, true);
}

void address_work(struct sim_node *n)
{
	u32 path;

	for (path = 0; path < PATHS && !S.failed; path++) {
		struct host_path *p = &net.path[n->index][path];
		bool exchanges = p->exchanges;
		u32 wanted = p->wanted;

		p->exchanges = false;
		p->wanted = NOBODY;
		if (exchanges && test_bit(path, n->paths.map) &&
		    test_bit(p->other, n->paths.map))
			exchange(n, path, p->other);
		if (wanted != NOBODY)
			address_try(n, wanted);
	}
}

u32 address_route(const struct sim_node *from, u32 path,
		  const struct gpe_shim_buf *buf)
{
	u8 type = host_packet_type(buf);
	u32 i, addr;

	if (!S.migration)
		return path;

	if (is_candidate(path) && type != GPE_PK_CHALLENGE &&
	    type != GPE_PK_RESPONSE && type != GPE_PK_REFUSE)
		sim_violation("migration", "node %u sends type %u to a candidate",
			      from->index, type);

	addr = net.path[from->index][path].addr;
	for (i = 0; i < n_interfaces(); i++)
		if (net.at[i] == addr)
			return i;
	return addr == net.relay && addr != NOBODY ? net.relayed : GPE_PATHS_MAX;
}

void address_observe(const struct sim_node *n, const struct gpe_node_info *info)
{
	u32 i, k;

	for (i = 0; i < info->n_nodes; i++)
		for (k = 0; k < i; k++)
			if (info->nodes[i].id == info->nodes[k].id)
				sim_violation("migration",
					      "the view of node %u has id %u twice",
					      n->index, info->nodes[i].id);
}

/* ---- changes ---- */

u32 address_fresh(void)
{
	if (net.next_fresh == ADDRESSES)
		net.next_fresh = FIRST_FRESH;
	return net.next_fresh++;
}

void address_set(u32 interface, u32 addr)
{
	struct sim_node *n = &S.node[sim_path_node(interface)];

	sim_trace("interface %u gets the address %u", interface, addr);
	assign(interface, addr);
	net.own[interface] = addr;
	if (n->host.engine && n->bearer)
		sim_node_bearer(n, true);
}

void address_rebind(u32 interface)
{
	assign(interface, address_fresh());
	sim_trace("NAT gives interface %u the address %u", interface,
		  net.at[interface]);
}

u32 address_relay(u32 interface)
{
	net.relayed = interface;
	net.relay = address_fresh();
	net.holders[net.relay] |= BIT(sim_path_node(interface));
	return net.relay;
}

void address_relay_end(void)
{
	net.relay = NOBODY;
}

void address_follow_names(void)
{
	struct sim_node *n;
	u32 path;

	sim_trace("the names follow");
	memcpy(net.name, net.at, sizeof(net.name));
	for (n = S.node; n < S.node + S.n_nodes; n++) {
		for (path = 0; n->host.engine && path < n_interfaces(); path++) {
			if (!test_bit(path, n->paths.map))
				continue;
			net.path[n->index][path].home = net.name[path];
			sim_node_path(n, path, true);
		}
	}
}

static bool is_paused(const struct sim_node *n)
{
	return n->paused_until > S.now;
}

/* Give an interface of @n a new address, or that of another, which moves on or swaps. */
void address_fault(struct sim_node *n)
{
	struct sim_node *m = &S.node[sim_rand(S.n_nodes)];
	u32 network = sim_rand(S.n_networks);
	u32 a = sim_path(n->index, network), b = sim_path(m->index, network);
	u32 old = net.at[a];

	if (S.nat) {
		address_rebind(a);
	} else if (is_paused(n) || is_paused(m)) {
		return;
	} else if (m == n || sim_chance(500)) {
		address_set(a, address_fresh());
	} else {
		address_set(a, net.at[b]);
		address_set(b, sim_chance(500) ? old : address_fresh());
	}
}
