// SPDX-License-Identifier: GPL-2.0
/*
 * An attacker without the key. It cannot read, alter or forge a datagram, but
 * captures all of them, and can deliver any to any node, at any time, and from any
 * source address. It is not bound by partitions.
 */
#include "sim.h"

enum {
	ROUTES = 16,
	/* Datagrams of one replay, to bound the run time. */
	REPLAY_MAX = 5000,
};

/* A captured datagram, which node @from has sent on @path at the time @at. */
struct captured {
	u64 at;
	u32 from;
	u32 path;
	struct gpe_shim_buf *buf;
};

static struct {
	struct captured *captured;
	u32 n_captured;
	struct sim_route route[ROUTES]; /* ring of the latest */
	u64 until[ROUTES];
	u32 n_routes;
} attacker;

void attack_reset(void)
{
	u32 i;

	for (i = 0; i < attacker.n_captured; i++)
		gpe_buf_put(attacker.captured[i].buf);
	free(attacker.captured);
	memset(&attacker, 0, sizeof(attacker));
}

struct sim_route attack_route(u32 from)
{
	return (struct sim_route){ .from = from,
				   .paths = U64_MAX,
				   .types = U32_MAX,
				   .to = SIM_SAME,
				   .source = SIM_SAME };
}

static bool matches(const struct sim_route *r, const struct captured *c)
{
	return r->from == c->from && r->paths >> c->path % 64 & 1 &&
	       r->types >> host_packet_type(c->buf) & 1;
}

static void inject(const struct sim_route *r, const struct captured *c, u64 at)
{
	u32 source = address_of(sim_path(c->from, sim_path_network(c->path)));

	gpe_buf_get(c->buf);
	sim_schedule(at + r->delay_ns, SIM_EV_INJECT,
		     r->to == SIM_SAME ? sim_path_node(c->path) : r->to,
		     r->source == SIM_SAME ? source : r->source, c->buf);
}

bool attack_intercept(u32 from, u32 path, struct gpe_shim_buf *buf)
{
	const struct captured c = { S.now, from, path, buf };
	bool diverted = false;
	u32 i;

	if (S.captures) {
		attacker.captured = sim_grow(attacker.captured,
					     attacker.n_captured, sizeof(c));
		attacker.captured[attacker.n_captured++] = c;
		gpe_buf_get(buf);
	}
	for (i = 0; i < min_t(u32, attacker.n_routes, ROUTES); i++) {
		const struct sim_route *r = &attacker.route[i];

		if (S.now >= attacker.until[i] || !matches(r, &c))
			continue;
		inject(r, &c, S.now + S.link[from][sim_path_node(path)].delay);
		diverted |= r->diverts;
	}
	return diverted;
}

static void trace_route(const char *verb, const struct sim_route *r, u32 ms)
{
	sim_trace("the attacker %s from %u on paths %llx, types %x, to %d as "
		  "path %d, %llu ms late, for %u ms",
		  verb, r->from, r->paths, r->types, (int)r->to, (int)r->source,
		  r->delay_ns / SIM_MS, ms);
}

void attack_forward(const struct sim_route *r, u32 ms)
{
	u32 i = attacker.n_routes++ % ROUTES;

	trace_route(r->diverts ? "diverts" : "copies", r, ms);
	attacker.route[i] = *r;
	attacker.until[i] = S.now + ms * SIM_MS;
}

void attack_replay(const struct sim_route *r, u64 since, u64 until, u64 gap_ns)
{
	const struct captured *c = attacker.captured;
	u64 at = S.now;
	u32 n = 0;

	for (; c < attacker.captured + attacker.n_captured; c++) {
		if (c->at < since || c->at > until || !matches(r, c))
			continue;
		at = gap_ns ? at + gap_ns : S.now + c->at - since;
		inject(r, c, at);
		if (++n == REPLAY_MAX)
			break;
	}
	trace_route("replays", r, (at - S.now) / SIM_MS);
}

void attack_reflect(u32 node, u32 path, bool diverts, u32 ms)
{
	struct sim_route r = attack_route(node);

	r.paths = BIT_ULL(path % 64);
	r.to = node;
	r.source = path;
	r.diverts = diverts;
	attack_forward(&r, ms);
}

void attack_relay(u32 node, u32 path, u32 via, bool diverts, u32 ms)
{
	struct sim_route r = attack_route(node);

	r.paths = BIT_ULL(path % 64);
	r.to = via;
	r.diverts = diverts;
	attack_forward(&r, ms);
	r = attack_route(via);
	r.paths = BIT_ULL(sim_path(node, sim_path_network(path)) % 64);
	r.source = path;
	attack_forward(&r, ms);
}

/* ---- random attacks ---- */

static u32 draw_path(void)
{
	return sim_rand(S.n_nodes * S.n_networks);
}

/* Draw a source address. Some belong to no node. */
static u32 draw_source(void)
{
	return sim_chance(800) ?
		       draw_path() :
		       sim_rand(max(64U, S.n_nodes * S.n_networks + 8));
}

/* Draw a route for the datagrams of @n. Each of its parts may stay as it is. */
static struct sim_route draw_route(const struct sim_node *n)
{
	struct sim_route r = attack_route(n->index);

	if (sim_chance(500))
		r.paths = BIT_ULL(draw_path() % 64);
	if (sim_chance(300))
		r.types = sim_rand(U32_MAX);
	if (sim_chance(500))
		r.to = sim_rand(S.n_nodes);
	if (sim_chance(400))
		r.source = draw_source();
	return r;
}

void attack_random_replay(struct sim_node *n)
{
	struct sim_route r = draw_route(n);
	u64 since = SIM_S + sim_rand((S.now - SIM_S) / SIM_MS) * SIM_MS;

	/* From its start, a capture includes the validation of the paths. */
	if (sim_chance(300))
		since = SIM_S;
	attack_replay(&r, since, since + sim_rand(3000) * SIM_MS,
		      sim_chance(500) ? 0 : 1000ULL << sim_rand(18));
}

void attack_random_redirect(struct sim_node *n)
{
	struct sim_route r = draw_route(n);

	r.diverts = sim_chance(500);
	if (sim_chance(300))
		r.delay_ns = sim_rand(100 << sim_rand(5)) * SIM_MS;
	attack_forward(&r, sim_rand(3000));
}

void attack_random_reflect(struct sim_node *n)
{
	struct sim_route r = draw_route(n);
	u32 path = draw_path(), ms = sim_rand(3000);

	r.to = n->index;
	r.diverts = sim_chance(700);
	if (sim_chance(700))
		attack_reflect(n->index, path, r.diverts, ms);
	else
		attack_forward(&r, ms);
}

void attack_random_relay(struct sim_node *n)
{
	u32 path = draw_path(), via = sim_rand(S.n_nodes), ms = sim_rand(3000);

	attack_relay(n->index, path, via, sim_chance(700), ms);
}
