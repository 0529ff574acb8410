// SPDX-License-Identifier: GPL-2.0
/*
 * Addresses that change, the host's part in migration, and two properties.
 *
 * An interface is that of one node in one network, and has the number sim_path(). An
 * address is a number too, and stands for an IP address with a port. Unless S.migration
 * is set, each interface keeps the address with its own number, and so does the path to it.
 *
 * migration	A path moves only to an address at which its node has been. Nothing
 *		but path validation is sent to a candidate. No view has an id twice.
 * stranger	No path leaves its configured IP address. No node enters a view with
 *		a machine to which no configuration points.
 *
 * That no move changes the number of peers is checked by check/validation.c.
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
	bool migrates; /* gives its address to @other, after the step */
	u32 other;
	u32 wanted; /* the address to try after the step, or NOBODY */
};

/*
 * @at: where packets reach each interface; @own: the address that it has, which NAT
 * may hide; @name: what the configuration gives a node that starts; @holders: all nodes
 * that each address has led to; @relay: the attacker's address for @relayed;
 * @ip: equal for the addresses that differ only in their ports; @omits_ids: the hosts do
 * not tell their engines which node to expect on a path
 */
static struct {
	u32 at[INTERFACES];
	u32 own[INTERFACES];
	u32 name[INTERFACES];
	u32 holders[ADDRESSES];
	u32 ip[ADDRESSES + 1];
	u8 network[ADDRESSES];
	u32 next_fresh;
	u32 relay;
	u32 relayed;
	bool omits_ids;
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
	for (i = 0; i <= ADDRESSES; i++)
		net.ip[i] = i;
	for (i = 0; i < n_interfaces(); i++) {
		assign(i, i);
		net.own[i] = net.name[i] = i;
	}
}

void address_omit_ids(void)
{
	net.omits_ids = true;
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
	struct gpe_endpoint e = { .port = addr + 1 };

	memcpy(e.ip, &net.ip[addr], sizeof(net.ip[addr]));
	return e;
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
		ev->node = net.omits_ids ? 0 : to + 1;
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
	net.path[n->index][path].migrates = false;
	sim_node_path(n, path, true);
}

/* An attacker who forwards challenges and responses is a NAT, which nodes must follow. */
static void check_move(const struct sim_node *n, u32 addr, u32 own)
{
	u32 id = n->host.engine->path[own].id;
	u32 home = net.path[n->index][own].home;
	u32 nodes = BIT(sim_path_node(own));

	if (net.ip[addr] != net.ip[home])
		sim_violation("stranger",
			      "node %u moves path %u to another IP address",
			      n->index, own);

	/* A node that has no path of its own may have replaced the configured one. */
	if (id)
		nodes |= BIT(sim_index(id));

	if (S.mix.relay || S.mix.redirect || S.mix.reflect || S.n_unlisted)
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
		p->wanted = p->home;
		return;
	}
	check_move(n, p->addr, act->peer.other);
	p->migrates = true;
	p->other = act->peer.other;
}

static void migrate(struct sim_node *n, u32 path, u32 own)
{
	struct host_path *table = net.path[n->index];

	sim_trace("node %u: path %u moves from address %u to %u", n->index, own,
		  table[own].addr, table[path].addr);
	S.moves++;
	table[own].addr = table[path].addr;
	sim_node_path(n, path, false);
	sim_node_path(n, own, true);
}

void address_work(struct sim_node *n)
{
	u32 path;

	for (path = 0; path < PATHS && !S.failed; path++) {
		struct host_path *p = &net.path[n->index][path];
		bool migrates = p->migrates;
		u32 wanted = p->wanted;

		p->migrates = false;
		p->wanted = NOBODY;
		if (migrates && test_bit(path, n->paths.map) &&
		    test_bit(p->other, n->paths.map))
			migrate(n, path, p->other);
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

static void check_no_stranger(const struct sim_node *n, u64 inc)
{
	u32 i;

	for (i = 0; i < S.n_nodes; i++) {
		const struct gpe_node *engine = S.node[i].host.engine;

		if (i == n->index || !(S.strangers & sim_bit(i)))
			continue;
		if (engine && engine->ctx.inc == inc)
			sim_violation("stranger",
				      "the view of node %u has machine %u",
				      n->index, i);
	}
}

void address_observe(const struct sim_node *n, const struct gpe_node_info *info)
{
	u32 i, k;

	for (i = 0; S.strangers && i < info->n_nodes; i++)
		check_no_stranger(n, info->nodes[i].inc);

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

u32 address_new_port(u32 addr)
{
	u32 fresh = address_fresh();

	net.ip[fresh] = net.ip[addr];
	return fresh;
}

void address_share_nat(u32 interface, u32 other)
{
	assign(interface, address_new_port(net.at[other]));
}

void address_set_private(u32 interface, u32 addr)
{
	net.own[interface] = addr;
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
	assign(interface, address_new_port(net.at[interface]));
	sim_trace("NAT gives interface %u the address %u", interface,
		  net.at[interface]);
}

u32 address_relay(u32 interface)
{
	net.relayed = interface;
	net.relay = address_new_port(net.at[interface]);
	net.holders[net.relay] |= BIT(sim_path_node(interface));
	return net.relay;
}

void address_relay_end(void)
{
	net.relay = NOBODY;
}

void address_name(u32 interface, u32 addr)
{
	net.name[interface] = addr;
}

/* Return true if the name of a peer of @n has the address @addr. */
static bool is_named(const struct sim_node *n, u32 addr)
{
	u32 path;

	for (path = 0; path < n_interfaces(); path++)
		if (test_bit(path, n->paths.map) && net.name[path] == addr)
			return true;
	return false;
}

void address_look_up(struct sim_node *n)
{
	u32 path;

	if (!n->host.engine)
		return;

	/* Like the module, let no step see two paths with one address. */
	for (path = n_interfaces(); path < PATHS; path++)
		net.path[n->index][path].addr = NOBODY;
	for (path = 0; path < n_interfaces(); path++) {
		struct host_path *p = &net.path[n->index][path];

		if (p->home != net.name[path] || p->addr == NOBODY ||
		    is_named(n, p->addr))
			p->addr = net.name[path];
		p->home = net.name[path];
	}

	for (path = 0; path < PATHS; path++)
		if (test_bit(path, n->paths.map))
			sim_node_path(n, path, !is_candidate(path));
}

static bool is_paused(const struct sim_node *n)
{
	return n->paused_until > S.now;
}

void address_follow_names(void)
{
	struct sim_node *n;

	sim_trace("the names follow");
	memcpy(net.name, net.at, sizeof(net.name));
	for (n = S.node; n < S.node + S.n_nodes; n++)
		address_look_up(n);
}

/* The names follow, but some nodes do not notice that yet. */
static void follow_names_partly(void)
{
	struct sim_node *n;

	sim_trace("the names follow at some nodes");
	memcpy(net.name, net.at, sizeof(net.name));
	for (n = S.node; n < S.node + S.n_nodes; n++)
		if (!is_paused(n) && sim_chance(800))
			address_look_up(n);
}

/* Give an interface of @n a new port or address, or that of another, which moves too. */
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

	if (sim_chance(500))
		follow_names_partly();
}
