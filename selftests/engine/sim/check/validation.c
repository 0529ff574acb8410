// SPDX-License-Identifier: GPL-2.0
/*
 * Checks what path validation and the replay window promise, in every step of every
 * engine, with or without an attacker.
 *
 * replay	No datagram is accepted twice on a path. Only a datagram that is newer
 *		than all before it is a sign of life. A node believes an incarnation
 *		only if that has run recently, and not after its successor.
 * peers	A node counts each peer of its configuration once, and no further one
 *		because an attacker has redirected a response.
 * residue	After an attack, no address is taken for that of another node.
 * rollback	No incarnation is drawn twice.
 * limits	Discovery adds no address but that of the HELLO's sender.
 *
 * The copy of a node (snapshot.c) inherits what the original had accepted at the
 * snapshot, and may accept again what the original has accepted since.
 */
#include "detect/path.h"
#include "sim.h"

/* The longest time for which a RESPONSE can be withheld, with clock drift. */
#define WITHHELD_NS (10100 * SIM_MS)

/* @first, @last: the times of its first and its latest step */
struct incarnation {
	u64 inc;
	u32 node;
	u64 first;
	u64 last;
	bool resumed; /* from a snapshot, so it has used packet numbers twice */
};

/* 64 consecutive packet numbers of one incarnation on one path. */
struct block {
	u64 inc;
	u64 key; /* of the numbers and the path */
	u64 accepted;
};

/**
 * struct sim_validation - the checker's record of one engine
 * @created: when the engine was created
 * @own: index + 1 of its incarnation, or 0
 * @n_configured: its number of peers at the last check
 * @highest: per path: the highest unicast accepted from the incarnation @highest_inc
 * @owner: per path: the last node that has confirmed its address
 * @size: entries of the hash table @block, a power of two
 * @n: entries in use
 */
struct sim_validation {
	u64 created;
	u32 own;
	u32 n_configured;
	u64 highest[GPE_PATHS_MAX];
	u64 highest_inc[GPE_PATHS_MAX];
	u32 owner[GPE_PATHS_MAX];
	u32 size;
	u32 n;
	struct block block[];
};

static struct incarnation *incarnations;
static u32 n_incarnations;

/* The state before the current step, if its event is a packet. */
static struct {
	u64 refused;
	u64 no_memory;
	u32 path;
	u64 inc;
	u64 heard_ns;
	bool newest;
	bool relies;
} before;

void validation_reset(void)
{
	free(incarnations);
	incarnations = NULL;
	n_incarnations = 0;
}

static struct sim_validation *allocate(u32 size)
{
	struct sim_validation *v =
		calloc(1, sizeof(*v) + size * sizeof(v->block[0]));

	if (!v)
		abort();
	v->size = size;
	return v;
}

struct sim_validation *validation_new(void)
{
	struct sim_validation *v = allocate(64);

	v->created = S.now;
	return v;
}

static struct block *slot(struct sim_validation *v, u64 inc, u64 key)
{
	u32 i = (inc + key) * 0x9e3779b97f4a7c15ULL >> 32;

	for (;; i++) {
		struct block *b = &v->block[i & (v->size - 1)];

		if (!b->inc || (b->inc == inc && b->key == key))
			return b;
	}
}

/* The copy has at least as many free entries as used ones. */
struct sim_validation *validation_copy(const struct sim_validation *from)
{
	u32 size = 2 * from->n < from->size ? from->size : 2 * from->size;
	struct sim_validation *v = allocate(size);
	const struct block *b;

	*v = *from;
	v->size = size;
	for (b = from->block; b < from->block + from->size; b++)
		if (b->inc)
			*slot(v, b->inc, b->key) = *b;
	return v;
}

/* Record that @n has accepted a datagram. Return false if it had done so before. */
static bool note_accepted(struct sim_node *n, u32 path, u64 inc, u64 number)
{
	struct sim_validation *v = n->validation;
	u64 key = number / 64 * GPE_PATHS_MAX + path,
	    bit = BIT_ULL(number % 64);
	struct block *b;

	if (2 * v->n >= v->size) {
		n->validation = validation_copy(v);
		free(v);
		v = n->validation;
	}
	b = slot(v, inc, key);
	if (b->accepted & bit)
		return false;
	v->n += !b->inc;
	*b = (struct block){ inc, key, b->accepted | bit };
	return true;
}

/* ---- incarnations ---- */

static struct incarnation *find(u64 inc)
{
	u32 i = n_incarnations;

	while (i--)
		if (incarnations[i].inc == inc)
			return &incarnations[i];
	return NULL;
}

static void check_own(struct sim_node *n, u64 inc)
{
	struct sim_validation *v = n->validation;

	if (!v->own || incarnations[v->own - 1].inc != inc) {
		if (find(inc))
			sim_violation(
				"rollback",
				"node %u draws the incarnation %llx again",
				n->index, inc & 0xffff);
		incarnations = sim_grow(incarnations, n_incarnations,
					sizeof(*incarnations));
		incarnations[n_incarnations++] = (struct incarnation){
			.inc = inc, .node = n->index, .first = S.now
		};
		v->own = n_incarnations;
	}
	incarnations[v->own - 1].last = S.now;
}

void validation_resumed(struct sim_node *n)
{
	incarnations[n->validation->own - 1].resumed = true;
}

/* Check that @n may believe @inc, which replaces the incarnation @was on a path. */
static void check_believed(const struct sim_node *n, u64 inc, u64 was)
{
	const struct incarnation *new = find(inc), *old = find(was);

	if (new->last < n->validation->created ||
	    (!S.clock_fault && S.now > new->last + WITHHELD_NS))
		sim_violation("replay",
			      "node %u believes %llx of node %u, which has "
			      "ended %llu ms ago",
			      n->index, inc & 0xffff, new->node,
			      (S.now - new->last) / SIM_MS);
	if (old && new->last < old->first && n != &S.node[SIM_COPY])
		sim_violation("replay",
			      "at node %u, %llx of node %u displaces the later "
			      "%llx",
			      n->index, inc & 0xffff, new->node, was & 0xffff);
}

/* ---- packets ---- */

/* Count the datagrams that were dropped as a whole, before they had any effect. */
static u64 refused(const struct sim_node *n)
{
	const u64 *counters = gpe_counters(n->host.engine);
	u64 sum = 0;
	u32 i;

	for (i = GPE_CNT_DROP_SHORT; i <= GPE_CNT_DROP_EPOCH; i++)
		sum += counters[i];
	for (i = GPE_CNT_DROP_KEY; i <= GPE_CNT_DROP_UNVERIFIED; i++)
		sum += counters[i];
	return sum;
}

static const struct gpe_w_head *head_of(const struct gpe_ev_packet *packet)
{
	return (const void *)packet->hdr;
}

/* Return the path on which @packet counts: if it was relayed, that to its source. */
static u32 path_of(const struct sim_node *n, const struct gpe_ev_packet *packet)
{
	const struct gpe_ctx *ctx = &n->host.engine->ctx;
	const struct gpe_w_head *head = head_of(packet);
	int rank;

	if (head->hop != GPE_HOP_SECOND)
		return packet->path;
	rank = gpe_rank_of(ctx, be32_to_cpu(head->src),
			   be64_to_cpu(head->clear.src_inc));
	return rank < 0 || ctx->ep.nodes[rank].path == GPE_NO_PATH ?
		       packet->path :
		       ctx->ep.nodes[rank].path;
}

void validation_prepare(const struct sim_node *n, const struct gpe_event *ev)
{
	const struct gpe_ev_packet *packet = &ev->packet;
	const struct gpe_node *engine = n->host.engine;
	u32 path;

	if (ev->type != GPE_EV_PACKET || packet->path >= engine->paths_end)
		return;
	path = path_of(n, packet);
	before.path = path;
	before.refused = refused(n);
	before.no_memory = gpe_counters(engine)[GPE_CNT_DROP_NOMEM];
	before.inc = engine->path[path].inc;
	before.heard_ns = engine->path[path].heard_ns;
	/* A timer may have given the path back to its former node. */
	if (n->validation->highest_inc[path] != before.inc) {
		n->validation->highest_inc[path] = before.inc;
		n->validation->highest[path] = 0;
	}
	before.newest = be64_to_cpu(head_of(packet)->clear.src_inc) !=
				before.inc ||
			be64_to_cpu(head_of(packet)->clear.number) >
				n->validation->highest[path];
	before.relies = snapshot_relied_on(n, packet->buf, before.newest);
}

static void check_packet(struct sim_node *n, const struct gpe_ev_packet *packet)
{
	const struct gpe_node *engine = n->host.engine;
	const struct gpe_w_head *head = head_of(packet);
	/* The engine may have decoded only an earlier copy, from an unknown address. */
	bool decoded = refused(n) == before.refused &&
		       engine->pkt->path < engine->paths_end &&
		       engine->pkt->number == be64_to_cpu(head->clear.number);
	/* A timer of the same step may have selected another path to the source. */
	u32 path = decoded && head->hop ? engine->pkt->path : before.path;
	const struct gpe_path *p = &engine->path[path];
	u64 *highest = &n->validation->highest[path];
	u64 number = be64_to_cpu(head->clear.number);
	u64 inc = be64_to_cpu(head->clear.src_inc);
	u32 i;

	if (path == before.path && p->inc != before.inc && p->inc == inc) {
		check_believed(n, p->inc, before.inc);
		*highest = 0;
		n->validation->highest_inc[path] = inc;
	}
	if (p->mh.confirmed)
		n->validation->owner[path] = p->id;
	if (head->type == GPE_PK_HELLO)
		return;
	if (path == before.path && p->heard_ns > before.heard_ns &&
	    !before.newest)
		sim_violation("replay",
			      "node %u takes the old datagram %llu on path %u "
			      "for a sign of life",
			      n->index, number, path);
	if (p->heard_ns > before.heard_ns && (head->clear.flags & GPE_CLEAR_MCAST))
		sim_violation("replay",
			      "node %u takes a multicast for a sign of life",
			      n->index);
	if (refused(n) != before.refused || engine->ctx.state == GPE_ST_STOPPED)
		return;
	if (before.relies)
		snapshot_void(n);
	if (gpe_counters(engine)[GPE_CNT_DROP_NOMEM] != before.no_memory)
		return;
	for (i = 0; i <= packet->taken; i++) {
		head = (const void *)(packet->hdr + i * packet->len);
		number = be64_to_cpu(head->clear.number);
		/* note_accepted() may have moved the table. */
		highest = &n->validation->highest[path];
		if (inc == p->inc && !(head->clear.flags & GPE_CLEAR_MCAST))
			*highest = max(*highest, number);
		if (!note_accepted(n, path, inc, number) && !find(inc)->resumed)
			sim_violation("replay",
				      "node %u accepts datagram %llu of type "
				      "%u twice on path %u",
				      n->index, number, head->type, path);
	}
}

void validation_discovered(const struct sim_node *n, u32 path,
			   const struct gpe_shim_buf *buf)
{
	const struct gpe_w_head *head = (const void *)buf->data;
	u32 from = find(be64_to_cpu(head->clear.src_inc))->node;

	if (sim_path_node(path) != from ||
	    sim_path_network(path) >= S.n_networks)
		sim_violation("limits",
			      "node %u adds path %u for a HELLO of node %u",
			      n->index, path, from);
}

/* ---- redirected nodes ---- */

/* Return true if a node may be unable to tell a redirected response from NAT. */
static bool addresses_hidden(void)
{
	return S.nat || S.mix.peer || S.discovery;
}

/* Return true if @n takes @path for an address of a node that does not have it. */
static bool is_stray(const struct sim_node *n, u32 path)
{
	const struct gpe_path *p = &n->host.engine->path[path];

	/* A node that has moved on did have the address that it confirmed. */
	if (S.migration && !p->up && p->id == n->validation->owner[path])
		return false;
	return p->id && sim_index(p->id) != sim_path_node(path);
}

u32 validation_stray_path(const struct sim_node *n)
{
	u32 path;

	for (path = 0; path < n->host.engine->paths_end; path++)
		if (is_stray(n, path))
			return path;
	return GPE_NO_PATH;
}

/* Return true if no node runs that could correct the stray path @p. */
static bool stays_stray(const struct gpe_path *p)
{
	const struct gpe_node *stray = S.node[sim_index(p->id)].host.engine;

	return !p->mh.redirected && !S.node[sim_path_node(p->nr)].host.engine &&
	       (!stray || stray->ctx.cfg.id != p->id);
}

/* Return true if only the administrator can correct @path of @n. */
static bool needs_repair(const struct sim_node *n, u32 path)
{
	const struct gpe_path *p = &n->host.engine->path[path];

	return addresses_hidden() && is_stray(n, path) && stays_stray(p);
}

bool validation_repair(void)
{
	bool acted = false;
	struct sim_node *n;
	u32 path;

	for (n = S.node; n < S.node + S.n_nodes; n++) {
		const struct gpe_node *engine = n->host.engine;

		for (path = 0; engine && path < engine->paths_end; path++) {
			if (!needs_repair(n, path))
				continue;
			sim_trace("node %u: path %u is deleted and added again",
				  n->index, path);
			sim_node_peer(n, sim_path_node(path), false);
			sim_node_peer(n, sim_path_node(path), true);
			acted = true;
		}
	}
	return acted;
}

/* ---- peers ---- */

/* Check that @n counts the peers of its configuration, whatever it has received. */
static void check_peers(const struct sim_node *n,
			const struct gpe_node_info *info)
{
	struct gpe_set peers = GPE_SET_NONE;
	u32 path, n_peers;

	if (S.discovery)
		return;

	for (path = 0; path < S.n_nodes * S.n_networks; path++)
		if (test_bit(path, n->paths.map))
			gpe_set_add(&peers, sim_path_node(path));
	n_peers = gpe_set_count(peers);

	if (n->host.engine->n_configured != n_peers ||
	    (n_peers && info->bootstrap_hosts <= n_peers))
		sim_violation("peers",
			      "node %u waits for %u hosts, with %u peers",
			      n->index, info->bootstrap_hosts, n_peers);
}

void validation_observe(struct sim_node *n, const struct gpe_event *ev,
			const struct gpe_node_info *info)
{
	check_own(n, info->inc);
	if (ev->type == GPE_EV_PACKET &&
	    ev->packet.path < n->host.engine->paths_end)
		check_packet(n, &ev->packet);
	if (ev->type == GPE_EV_PEER_ADD ||
	    n->host.engine->n_configured != n->validation->n_configured)
		check_peers(n, info);
	n->validation->n_configured = n->host.engine->n_configured;
}
