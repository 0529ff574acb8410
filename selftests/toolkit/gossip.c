// SPDX-License-Identifier: GPL-2.0
/* Gossip: aggregates, samples, ring, tree and lookups come to fit the reachable members. */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include "gossip/member.h"
#include "sim.h"

#define MEMBERS_MAX 48
#define NODES 4
#define ROUND_MS 500
/* The longest epoch of MEMBERS_MAX members. */
#define EPOCH 20
/* Rounds from the last fault until everything is right: see experimental.rst. */
#define RECOVERY (30 + 3 * EPOCH)

/**
 * struct member - a process with one member, or a reader
 * @proc: the process
 * @m: its object, or NULL
 * @load: its value of the key "load"; the members of node 0 also have "disks"
 * @name: the name that it offers, with the name as data
 * @side: members with equal values reach each other
 */
struct member {
	struct sim_proc *proc;
	struct gsock_gossip *m;
	double load;
	char name[16];
	int side;
};

static struct world {
	struct member member[MEMBERS_MAX];
	int n;
	struct member reader;
	const char *wanted;
	bool done;
	struct gsock_gossip_item item;
	struct sim_proc *attacker;
	struct kit_sock *attack_sock;
	uint8_t datagram[GROUP_LOSSY_MAX];
	size_t len;
} * w;

#define for_each_member(a)                             \
	for (a = w->member; a < w->member + w->n; a++) \
		if (a->m && !a->m->state && !a->proc->paused)
#define for_each_reachable(b, a) \
	for_each_member(b)       \
		if (b->side == a->side)

/* Check @cond twice in each round, until it holds. */
#define AWAIT(cond, rounds)                                             \
	do {                                                            \
		for (int n_ = 0; !(cond); n_++) {                       \
			if (n_ == 2 * (rounds))                         \
				sim_fail("line %d: timeout", __LINE__); \
			sim_run(ROUND_MS / 2);                          \
		}                                                       \
	} while (0)
/* Likewise, but it must hold all the time. */
#define HOLDS(cond, rounds)                         \
	for (int n_ = 0; n_ < 2 * (rounds); n_++) { \
		SIM_CHECK(cond);                    \
		sim_run(ROUND_MS / 2);              \
	}

/* ---- the processes ---- */

static void set_load(struct sim_proc *p)
{
	struct member *a = p->arg;

	SIM_CHECK(!gsock_gossip_set(a->m, "load", a->load));
}

static void member_main(struct sim_proc *p)
{
	struct member *a = p->arg;
	int err;

	if (a == &w->reader) {
		err = gsock_gossip_connect(p->loop, "fleet", &a->m);
	} else {
		err = gsock_gossip_join(p->loop, "fleet", ROUND_MS, &a->m) ?:
			      gsock_gossip_offer(a->m, a->name, a->name,
						 sizeof(a->name));
		if (!err)
			set_load(p);
		if (!err && !p->node->index)
			SIM_CHECK(!gsock_gossip_set(a->m, "disks", 3));
	}
	if (!err)
		SIM_UNTIL(p->stopping || !a->m->g.sock, SIM_FOREVER);
	gsock_gossip_free(a->m);
}

static void member_died(struct sim_proc *p)
{
	((struct member *)p->arg)->m = NULL;
}

static void spawn(struct member *a, int node)
{
	a->proc = sim_spawn(sim_node(node), a->name, member_main, a);
	a->proc->on_death = member_died;
}

static struct member *add_member(double load)
{
	struct member *a = &w->member[w->n];

	a->load = load;
	sprintf(a->name, "m%d", w->n);
	spawn(a, w->n++ % NODES);
	return a;
}

/* ---- the checkers ---- */

static bool near(double a, double b)
{
	return fabs(a - b) <= 0.01 * fabs(b);
}

static bool result_of(const struct member *a, struct gsock_gossip_result *r)
{
	if (!a->m || !a->m->aggregate.results)
		return false;
	gossip_estimate(&a->m->aggregate.result, r);
	return true;
}

static bool result_right(const struct member *a)
{
	double n = 0, disks = 0, sum = 0, min = INFINITY, max = -INFINITY;
	const struct gsock_gossip_value *v;
	struct gsock_gossip_result r;
	const struct member *b;

	for_each_reachable(b, a) {
		n++;
		disks += !b->proc->node->index;
		sum += b->load;
		min = b->load < min ? b->load : min;
		max = b->load > max ? b->load : max;
	}
	if (!result_of(a, &r) || r.members != n || r.keys != 1U + !!disks)
		return false;
	v = r.values;
	if (disks && (strcmp(v->key, "disks") || v->sum != 3 * disks))
		return false;
	v += !!disks;
	return !strcmp(v->key, "load") && v->count == n && v->min == min &&
	       v->max == max && near(v->sum, sum) && near(v->average, sum / n);
}

static const struct member *member_at(const struct member *a,
				      struct kit_addr addr)
{
	const struct member *b;

	for_each_reachable(b, a)
		if (kit_addr_equal(b->m->g.self, addr))
			return b;
	return NULL;
}

static bool sample_right(const struct member *a)
{
	const struct gossip *g = &a->m->g;

	for (unsigned int i = 0; i < g->sampled; i++) {
		SIM_CHECK(!kit_addr_equal(g->sample[i].addr, g->self));
		if (!member_at(a, g->sample[i].addr))
			return false;
	}
	return true;
}

static uint64_t position(const struct member *a)
{
	return gossip_position(a->m->g.self);
}

/* Return whether the table @kind of @a begins with @b, or is empty if @b is NULL. */
static bool first_is(const struct member *a, int kind, const struct member *b)
{
	const struct gossip_table *t = &a->m->tables[kind];

	return t->n ? b && kit_addr_equal(t->entries->addr, b->m->g.self) : !b;
}

static bool ring_right(const struct member *a)
{
	const struct member *b, *next = NULL;

	for_each_reachable(b, a)
		if (b != a && (!next || position(b) - position(a) <
						position(next) - position(a)))
			next = b;
	return first_is(a, GOSSIP_SUCCESSORS, next) &&
	       (!next || first_is(next, GOSSIP_PREDECESSORS, a));
}

/* The parents lead to the lowest member in a few steps, and know their children. */
static bool tree_right(const struct member *a)
{
	const struct gossip_table *t = &a->m->tables[GOSSIP_CHILDREN];
	const struct member *b;
	unsigned int i = 0;

	for_each_reachable(b, a)
		i += first_is(b, GOSSIP_PARENTS, a);
	if (i != t->n)
		return false;
	while (i--) {
		b = member_at(a, t->entries[i].addr);
		if (!b || !first_is(b, GOSSIP_PARENTS, a))
			return false;
	}
	for (i = 0; a->m->tables[GOSSIP_PARENTS].n; i++) {
		a = member_at(a, a->m->tables[GOSSIP_PARENTS].entries->addr);
		if (!a || i == 12)
			return false;
	}
	for_each_reachable(b, a)
		if (position(b) < position(a))
			return false;
	return true;
}

static bool all(bool (*right)(const struct member *a))
{
	const struct member *a;

	for_each_member(a)
		if (!right(a))
			return false;
	return true;
}

static bool converged(void)
{
	return all(result_right) && all(sample_right) && all(ring_right) &&
	       all(tree_right);
}

static void found(void *arg, const struct gsock_gossip_item *item)
{
	w->item = *item;
	w->done = true;
	SIM_CHECK(item->error || (item->len == sizeof(w->member->name) &&
				  !strncmp(item->data, w->wanted, item->len)));
}

static void start_find(struct sim_proc *p)
{
	struct member *a = p->arg;

	w->done = gsock_gossip_find(a->m, w->wanted, 2000, found, NULL);
}

/* Return whether @a finds the offer of @b. */
static bool finds(const struct member *a, const struct member *b)
{
	w->wanted = b->name;
	w->item.error = -ENOMEM;
	if (!a->m || !sim_call(a->proc, start_find))
		return false;
	SIM_AWAIT(w->done || !a->m, 3000);
	return !w->item.error && b->m &&
	       w->item.owner.node == b->m->g.self.node &&
	       w->item.owner.port == b->m->g.self.port;
}

static bool finds_all(const struct member *a)
{
	const struct member *b;

	for_each_reachable(b, a)
		if (!finds(a, b))
			return false;
	return true;
}

static void check_send(struct sim_proc *p, const struct kit_dest *dest,
		       const void *data, size_t len)
{
	const uint8_t *bytes = data;

	SIM_CHECK(len <= GROUP_LOSSY_MAX && (dest->to || dest->any));
	SIM_CHECK(p == w->attacker || *bytes != GOSSIP_FIND || bytes[9] <= 4);
}

static void begin(int n)
{
	w = sim_alloc(sizeof(*w));
	sim_cluster(NODES);
	sim->on_send = check_send;
	while (w->n < n)
		add_member(1 + sim_random(1000));
	sim_run(ROUND_MS);
}

static void begin_converged(int n)
{
	begin(n);
	AWAIT(converged(), 3 * EPOCH);
}

/* Run until @rounds are left of the epoch of the first member, or of its next. */
static void run_until_left(int rounds)
{
	const struct gossip_aggregate *a = &w->member->m->aggregate;

	AWAIT((a->deadline - kit_now(a->g->loop)) / ROUND_MS ==
		      (uint64_t)rounds,
	      2 * EPOCH);
}

/* ---- peer sampling ---- */

/* The samples keep changing, stay full, and contain each member about equally often. */
SIM_SCENARIO(gossip, sample)
{
	const struct member *a, *b;
	uint64_t met = 0;

	begin(MEMBERS_MAX);
	for (int round = 0; round < 40; round++) {
		a = w->member;
		for (unsigned int i = 0; i < a->m->g.sampled; i++)
			met |= 1ULL << (member_at(a, a->m->g.sample[i].addr) -
					w->member);
		sim_run(ROUND_MS);
	}
	SIM_CHECK(__builtin_popcountll(met) >= MEMBERS_MAX - 3);
	for_each_member(a) {
		unsigned int holders = 0;

		for_each_member(b)
			for (unsigned int i = 0; i < b->m->g.sampled; i++)
				holders += kit_addr_equal(
					b->m->g.sample[i].addr, a->m->g.self);
		SIM_CHECK(a->m->g.sampled >= 15);
		SIM_CHECK(holders >= 5 && holders <= 38);
	}
	AWAIT(converged(), EPOCH);
}

/* No view reports a member that hangs. */
SIM_SCENARIO(gossip, hang)
{
	begin_converged(12);
	sim_pause(w->member[5].proc);
	AWAIT(all(ring_right), 12 + 6);
	AWAIT(all(sample_right), 30 + 2 - 12);
	AWAIT(converged() && finds_all(w->member), 2 * EPOCH);
	sim_resume(w->member[5].proc);
	AWAIT(converged() && finds_all(w->member), RECOVERY);
}

/* Each side computes its own aggregates. With two nodes on each, no view changes. */
static void split_and_heal(uint32_t nodes)
{
	struct member *a;

	begin_converged(12);
	sim_run(sim_random(EPOCH * ROUND_MS));
	sim_partition(nodes);
	for_each_member(a)
		a->side = nodes >> a->proc->node->index & 1;
	AWAIT(converged(), RECOVERY);
	AWAIT(finds_all(&w->member[0]) && finds_all(&w->member[3]), EPOCH);
	HOLDS(all(result_right), EPOCH);
	sim_recover();
	for (a = w->member; a < w->member + w->n; a++)
		a->side = 0;
	AWAIT(converged() && finds_all(w->member), RECOVERY);
}

SIM_SCENARIO(gossip, minority)
{
	split_and_heal(1);
}

SIM_SCENARIO(gossip, halves)
{
	split_and_heal(3);
}

/* ---- aggregation ---- */

SIM_SCENARIO(gossip, loss)
{
	begin_converged(1 + sim->seed % 12);
	sim->loss = 5;
	HOLDS(all(result_right), 6 * EPOCH);
	w->member->load = -5000;
	sim_call(w->member->proc, set_load);
	AWAIT(all(result_right), 2 * EPOCH);
}

/* A member begins an epoch while its partner is still in the last, which has a lower ticket. */
SIM_SCENARIO(gossip, late_partner)
{
	struct gossip_aggregate *early, *late;
	int elapsed_ms = 0;

	begin_converged(2);
	run_until_left(2);
	early = &w->member[0].m->aggregate;
	late = &w->member[1].m->aggregate;
	early->ticket = 1;
	late->ticket = 1;

	/* The partner's deadline stays ahead for two rounds of the new epoch. */
	while (elapsed_ms < 2 * ROUND_MS || early->exchange) {
		late->deadline = kit_now(late->g->loop) + ROUND_MS;
		sim_run(1);
		elapsed_ms += early->ticket != 1;
	}
	SIM_CHECK(early->mass.marker == 1 && early->mass.weight == 1);
}

/* A joiner does not disturb an epoch that is about to end. */
SIM_SCENARIO(gossip, late_join)
{
	struct gsock_gossip_result r;
	struct member *late, *a;
	double before;

	begin_converged(12);
	run_until_left(2);
	result_of(w->member, &r);
	before = r.values[1].average;
	late = add_member(1e6);
	sim_run(5 * ROUND_MS);
	for_each_member(a)
		SIM_CHECK(a == late || (result_of(a, &r) && r.members == 12 &&
					near(r.values[1].average, before)));
	AWAIT(all(result_right), 2 * EPOCH);
}

static bool at_most_11(const struct member *a)
{
	struct gsock_gossip_result r;

	return result_of(a, &r) && r.members <= 11;
}

/* The initiator dies with a large part of the marker. */
SIM_SCENARIO(gossip, initiator_dies)
{
	struct member *a, *victim = NULL;

	begin_converged(12);
	run_until_left(15);
	for_each_member(a)
		if (!victim ||
		    a->m->aggregate.ticket < victim->m->aggregate.ticket ||
		    (a->m->aggregate.ticket == victim->m->aggregate.ticket &&
		     a->m->aggregate.mass.marker >
			     victim->m->aggregate.mass.marker))
			victim = a;
	sim_kill(victim->proc);
	sim_run(EPOCH * ROUND_MS);
	SIM_CHECK(all(at_most_11));
	AWAIT(all(result_right), EPOCH);
}

/* A reader has the result within a round trip, finds offers, and is not counted. */
SIM_SCENARIO(gossip, reader)
{
	begin_converged(8);
	spawn(&w->reader, 1);
	SIM_AWAIT(w->reader.m && !w->reader.m->state, 1000);
	SIM_AWAIT(result_right(&w->reader), 200);
	SIM_CHECK(finds_all(&w->reader));
	HOLDS(all(result_right) && result_right(&w->reader), 2 * EPOCH);
	for (int i = 0; i < w->n; i++)
		sim_stop(w->member[i].proc);
	SIM_AWAIT(!w->reader.m, 1000);
}

static void set_keys(struct sim_proc *p)
{
	struct member *a = p->arg;
	char key[32];
	int err;

	SIM_CHECK(gsock_gossip_set(a->m, "", 1) == -EINVAL);
	SIM_CHECK(gsock_gossip_set(a->m, "a b", 1) == -EINVAL);
	SIM_CHECK(gsock_gossip_set(a->m, "a", INFINITY) == -EINVAL);
	SIM_CHECK(!gsock_gossip_set(a->m, "load", NAN));
	SIM_CHECK(!gsock_gossip_set(a->m, "disks", NAN));
	for (int i = 0; i <= GSOCK_GOSSIP_VALUES_MAX; i++) {
		sprintf(key, "%023d", i + 4 * (int)(a - w->member));
		err = gsock_gossip_set(a->m, key, 1e100);
		SIM_CHECK(err == (i < GSOCK_GOSSIP_VALUES_MAX ? 0 : -ENOSPC));
	}
}

static bool lowest_keys(const struct member *a)
{
	struct gsock_gossip_result r;

	result_of(a, &r);
	for (unsigned int i = 0; i < r.keys; i++)
		if (atoi(r.values[i].key) != (int)i ||
		    !near(r.values[i].sum, (1 + i / 4) * 1e100))
			return false;
	return r.keys == GSOCK_GOSSIP_VALUES_MAX;
}

SIM_SCENARIO(gossip, too_many_keys)
{
	begin_converged(4);
	for (int i = 0; i < w->n; i++)
		sim_call(w->member[i].proc, set_keys);
	AWAIT(all(lowest_keys), 2 * EPOCH);
}

/* ---- lookup ---- */

static void withdraw(struct sim_proc *p)
{
	struct member *a = p->arg;

	SIM_CHECK(!gsock_gossip_offer(a->m, a->name, NULL, 0));
}

SIM_SCENARIO(gossip, lookup)
{
	const struct member *a, *b;

	begin_converged(16);
	sim_run(10 * ROUND_MS);
	for_each_member(a)
		for_each_member(b)
			SIM_CHECK(finds(a, b) && w->item.hops <= 2);
	sim_call(w->member[1].proc, withdraw);
	SIM_CHECK(!finds(w->member, &w->member[1]) && w->item.error == -ENOENT);
	/* The index survives the death of half of those that keep it. */
	for (int i = 1; i < w->n; i += 2)
		sim_kill(w->member[i].proc);
	AWAIT(finds_all(w->member), 3);
}

/* ---- hostile datagrams ---- */

static void attacker_closed(void *arg, int err)
{
}

static void attacker_main(struct sim_proc *p)
{
	static const struct kit_sock_ops ops = { .closed = attacker_closed };
	struct kit_sock_config config = { "gossip:fleet", .client = true,
					  .dgram = true };

	SIM_CHECK(!kit_open(p->loop, &config, &ops, NULL, &w->attack_sock));
	SIM_UNTIL(p->stopping, SIM_FOREVER);
	kit_close(w->attack_sock);
}

static void attack_all(struct sim_proc *p)
{
	const struct member *a;

	for_each_member(a)
		kit_send(w->attack_sock, &(struct kit_dest){ &a->m->g.self },
			 w->datagram, w->len);
}

/* Send @b to all members, from a client. */
static void attack(struct wbuf *b)
{
	if (!w->attacker) {
		w->attacker =
			sim_spawn(sim_node(1), "attacker", attacker_main, NULL);
		sim_run(ROUND_MS / 2);
	}
	memcpy(w->datagram, b->data, b->len);
	w->len = b->len;
	free(b->data);
	sim_call(w->attacker, attack_all);
}

/* @reals are weight and marker, and count, sum, minimum and maximum of "load". */
static void forge_share(uint64_t ticket, uint32_t left_ms, const double *reals)
{
	struct wbuf b = {};
	uint64_t bits;

	put_num(&b, GOSSIP_SHARE, 1);
	put_num(&b, sim_random(0), 8);
	put_num(&b, ticket, 8);
	put_num(&b, left_ms, 4);
	for (int i = 0; i < 6; i++) {
		if (i == 2)
			put_text(&b, "load");
		memcpy(&bits, &reals[i], sizeof(bits));
		put_num(&b, bits, 8);
	}
	attack(&b);
}

/* A share with one impossible number has no effect at all. */
SIM_SCENARIO(gossip, bad_numbers)
{
	static const double bad[] = { NAN, INFINITY, -INFINITY, 1e300, -1e300 };

	begin_converged(6);
	for (unsigned int i = 0; i < ARRAY_SIZE(bad); i++) {
		double reals[6] = { 1, 1, 1, 1, 1, 1 };

		reals[sim->seed % 6] = bad[i];
		forge_share(1, EPOCH * ROUND_MS, reals);
	}
	HOLDS(all(result_right), 2 * EPOCH);
}

static bool finite_result(const struct member *a)
{
	struct gsock_gossip_result r;

	result_of(a, &r);
	for (unsigned int i = 0; i < r.keys; i++)
		if (!isfinite(r.values[i].sum) ||
		    !isfinite(r.values[i].average))
			return false;
	return true;
}

/* Lies that cannot be detected last for a bounded time. */
SIM_SCENARIO(gossip, lies)
{
	static const double lies[][6] = {
		{ 1e9, 0, 1e9, 1e108, -1e100, 1e100 },
		{ 5e-324, 0, 0, 1e108, 0, 0 },
		{ 0, 1e9, 5e-324, -1e108, -1e100, 1e100 },
	};

	begin_converged(6);
	for (int type = 0; type < 256; type++) {
		struct wbuf b = {};

		/* Entries of age 0 for addresses that do not exist. */
		put_num(&b, type, 1);
		while (b.len < GROUP_LOSSY_MAX - 28) {
			if (type == GOSSIP_INDEX)
				put_num(&b, sim_random(0), 8);
			put_num(&b, sim_random(0), 8);
			put_num(&b, sim_random(0), 8);
			put_num(&b, 0, 4);
		}
		attack(&b);
	}
	forge_share(1, sim->seed % 2 ? UINT32_MAX : 1, lies[sim->seed % 3]);
	HOLDS(all(finite_result), EPOCH + 2);
	w->member->load = -5000;
	sim_call(w->member->proc, set_load);
	AWAIT(converged() && finds_all(w->member), RECOVERY);
}

/* A request of the last epoch arrives late. The next epoch still ends in time. */
SIM_SCENARIO(gossip, late_request)
{
	static const double reals[6] = { 1, 1, 1, 1e6, 1e6, 1e6 };
	uint64_t ticket;

	begin_converged(6);
	run_until_left(1);
	ticket = w->member->m->aggregate.ticket;
	sim_run(3 * ROUND_MS);
	forge_share(ticket, ROUND_MS, reals);
	HOLDS(all(result_right), EPOCH);
}

/* The next epoch arrives just before the deadline of the current one. */
SIM_SCENARIO(gossip, early_request)
{
	static const double reals[6] = {};
	uint32_t results;

	begin_converged(6);
	run_until_left(0);
	results = w->member->m->aggregate.results;
	forge_share(1, EPOCH * ROUND_MS, reals);
	sim_run(2 * ROUND_MS);
	SIM_CHECK(w->member->m->aggregate.results > results);
}

SIM_RANDOM(gossip, chaos)
{
	begin(2 + sim_random(7));
	for (int i = 0; i < w->n; i++)
		w->member[i].proc->restart = true;
	spawn(&w->reader, 0);
	w->reader.proc->restart = true;
	sim_run(2 * ROUND_MS);
	/* This brings queries and their replies before the fuzzer. */
	finds(&w->reader, w->member);
	sim_nemesis(SIM_FAULTS | SIM_EVICT | SIM_NOMEM | SIM_LOSS,
		    30 * ROUND_MS);
	sim_recover();
	sim_run(5000);
	AWAIT(converged() && result_right(&w->reader) && finds_all(&w->reader),
	      RECOVERY);
}
