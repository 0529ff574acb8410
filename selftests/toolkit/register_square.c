// SPDX-License-Identifier: GPL-2.0
/* Registers on a torus: linearizable while zones split, merge and are taken over. */
#include <errno.h>
#include <stdio.h>
#include "register.h"
#include "register/square.h"

/* Keys that store() writes. They end up in random columns. */
#define STORED 12
#define REPAIR_MS (5 * SIM_DETECT_MS)

/* The servers are the first users. Of the clients, @reader never is busy. */
static int servers;
static struct memory_user *reader, *load[2];
static unsigned int sent[SQUARE_TABLE + 1];

#define for_each_server(u) \
	for ((u) = memory->users; (u) < memory->users + servers; (u)++)

static struct square *state(const struct memory_user *u)
{
	return u->reg && !u->reg->error ? u->reg->state : NULL;
}

static bool owns(const struct memory_user *u)
{
	return state(u) && state(u)->own && state(u)->own->state == SQUARE_LIVE;
}

/* Return the number of zones if each has a running owner, and these agree; else 0. */
static unsigned int zones(void)
{
	const struct square *s, *first = NULL;
	unsigned int owners = 0;
	struct memory_user *u;

	for_each_server(u)
	{
		if (!owns(u) || u->proc->node->cut || u->proc->stopping)
			continue;
		s = state(u);
		first = first ?: s;
		if (s->change.due || s->number != first->number ||
		    memcmp(&s->view, &first->view, sizeof(s->view)))
			return 0;
		owners++;
	}
	return first && owners == first->nzones ? owners : 0;
}

/* Return a random server that owns a zone, or one that does not. */
static struct memory_user *pick(bool owner)
{
	struct memory_user *u, *chosen = NULL;
	int n = 0;

	for_each_server(u) if (state(u) && owns(u) == owner && sim_one_in(++n))
		chosen = u;
	SIM_CHECK(chosen);
	return chosen;
}

static void count_sends(struct sim_proc *p, const struct kit_dest *dest,
			const void *data, size_t len)
{
	const uint8_t *type = data;

	if (len && *type >= SQUARE_THWART && *type <= SQUARE_TABLE)
		sent[*type]++;
}

/* Server i runs on node i % @hosts. The clients are on the last node. */
static void begin(int nodes, int hosts, int count, unsigned int capacity)
{
	memory_begin(nodes,
		     &(struct gsock_register_options){ .quorums = "square",
						       .capacity = capacity });
	memset(sent, 0, sizeof(sent));
	sim->on_send = count_sends;
	for (servers = 0; servers < count; servers++)
		memory_serve(servers % hosts);
	SIM_CHECK(!memory_init(0, false));
	SIM_AWAIT(zones() == 2, REPAIR_MS);
	reader = memory_client(nodes - 1);
	load[0] = memory_client(nodes - 1);
	load[1] = memory_client(nodes - 1);
}

static void set_load(bool busy)
{
	for (size_t i = 0; i < ARRAY_SIZE(load); i++) {
		load[i]->busy = busy;
		sim_wake(load[i]->proc);
	}
}

/* The capacity must be small. Without load, the zones then last for a few seconds. */
static void grow(unsigned int count)
{
	set_load(true);
	SIM_AWAIT(zones() >= count, 30000);
	set_load(false);
}

static void store(void)
{
	char key[16];

	for (int i = 0; i < STORED; i++) {
		sprintf(key, "s%d", i);
		/* The first write of a key always goes to the same column. */
		SIM_CHECK(!memory_put(reader, key, ++memory->values));
		SIM_CHECK(!memory_put(reader, key, ++memory->values));
	}
}

/* The history's checker looks at the values. Each read takes another row. */
static void retrieve(void)
{
	char key[16];

	for (int i = 0; i < 3 * STORED; i++) {
		sprintf(key, "s%d", i % STORED);
		SIM_CHECK(memory_get(reader, key) > 0);
	}
}

/* ---- load ---- */

SIM_SCENARIO(square, resize)
{
	begin(10, 10, 10, 2);
	grow(10);
	store();
	retrieve();
	SIM_AWAIT(zones() == 2, 60000);
	SIM_CHECK(!SIM_UNTIL(zones() != 2, 10000));
	retrieve();
	grow(6);
	retrieve();
}

SIM_SCENARIO(square, thwart)
{
	struct memory_user *u;
	struct square *s;

	begin(4, 4, 4, 1000);
	s = state(pick(true));
	s->busy_until = UINT64_MAX;
	set_load(true);
	SIM_CHECK(!SIM_UNTIL(s->accepted || zones() != 2, 3000));
	memory_await_progress(1000);
	for_each_server(u) state(u)->busy_until = owns(u) ? UINT64_MAX : 0;
	SIM_AWAIT(zones() > 2, 3000);
}

SIM_SCENARIO(square, fast_read)
{
	unsigned int before;

	begin(8, 8, 8, 1);
	grow(8);
	sim_run(1500);
	store();
	sim_run(500);
	before = sent[SQUARE_UP];
	retrieve();
	SIM_CHECK(sent[SQUARE_UP] == before);
}

SIM_SCENARIO(square, full)
{
	char key[16];
	int i, err = 0;

	begin(8, 8, 8, 1);
	grow(8);
	memory->unchecked = true;
	for (i = 0; !err && i <= GSOCK_REGISTER_COUNT_MAX; i++) {
		sprintf(key, "f%d", i);
		err = memory_put(reader, key, 1);
	}
	SIM_CHECK(err == -ENOSPC && i > GSOCK_REGISTER_COUNT_MAX - 4);
	SIM_CHECK(!memory_put(reader, "f0", 2));
}

/* ---- failures ---- */

/* Without spares, the survivors take over, until one is left. */
SIM_SCENARIO(square, takeover)
{
	begin(8, 8, 8, 1);
	grow(8);
	store();
	for (unsigned int left = 7; left; left--) {
		sim_kill(pick(true)->proc);
		SIM_AWAIT(zones(), REPAIR_MS);
		retrieve();
	}
}

/* Each node has three servers. */
SIM_SCENARIO(square, node_failure)
{
	begin(4, 3, 9, 1);
	grow(3);
	store();
	sim_crash(pick(true)->proc->node);
	SIM_AWAIT(zones() == 2, REPAIR_MS);
	retrieve();
}

SIM_SCENARIO(square, paused_spare)
{
	begin(5, 5, 5, 1000);
	store();
	sim_pause(pick(false)->proc);
	sim_kill(pick(true)->proc);
	SIM_AWAIT(zones() == 2, REPAIR_MS);
	retrieve();
}

static struct memory_user *writer;

static void ignore_result(void *arg, const struct gsock_register_result *result)
{
}

static void start_write(struct sim_proc *p)
{
	int value = ++memory->values;

	sim_op_begin("w late %d", value);
	SIM_CHECK(!gsock_register_start(writer->reg, "late", &value,
					sizeof(value), -1, ignore_result,
					NULL));
}

/*
 * A spare begins to propagate a value and dies. The first zone in each direction passes
 * the value on only after that view has been installed.
 */
static void abandon_write(void)
{
	struct memory_user *u;

	begin(9, 8, 8, 1);
	grow(8);
	writer = memory_serve(0);
	sim_run(1500);
	sent[SQUARE_UP] = 0;
	sim_call(writer->proc, start_write);
	SIM_AWAIT(sent[SQUARE_UP], 1000);
	for_each_server(u) sim_pause(u->proc);
	sim_run(50);
	sim_kill(writer->proc);
	sim_run(500);
	for_each_server(u) sim_resume(u->proc);
	sim_run(500);
}

/* Once a read has returned the value, all later reads must. */
SIM_SCENARIO(square, partial_write)
{
	abandon_write();
	for (int i = 0; i < 20; i++)
		memory_get(reader, "late");
}

SIM_SCENARIO(square, late_request)
{
	struct memory_user *u;
	int holders = 0;

	abandon_write();
	for_each_server(u)
	{
		struct register_entry e = { "late" };

		register_load(&u->reg->table, &e);
		holders += !!e.tag.counter;
	}
	SIM_CHECK(holders <= 2);
}

/* The claimant is stopped for a while after it has asked for the registers. */
SIM_SCENARIO(square, write_during_handover)
{
	struct memory_user *spare;

	begin(3, 3, 3, 1000);
	spare = pick(false);
	sent[SQUARE_CLAIM] = 0;
	sim_stop(pick(true)->proc);
	SIM_AWAIT(sent[SQUARE_CLAIM], 1000);
	sim_pause(spare->proc);
	sim_run(200);
	memory->timeout_ms = 500;
	memory_put(reader, "late", ++memory->values);
	sim_resume(spare->proc);
	SIM_AWAIT(zones() == 2, REPAIR_MS);
	for (int i = 0; i < 20; i++)
		memory_get(reader, "late");
}

/* Apply @fault to both owners of the smallest torus. */
static void strike_column(void (*fault)(struct sim_proc *p))
{
	struct memory_user *u;

	store();
	for_each_server(u) if (owns(u)) fault(u->proc);
}

static void cut(struct sim_proc *p)
{
	sim_cut(p->node);
}

SIM_SCENARIO(square, column_dies)
{
	begin(5, 4, 4, 1000);
	SIM_CHECK(memory_init(0, true) == -EEXIST);
	strike_column(sim_kill);
	sim_run(REPAIR_MS);
	SIM_CHECK(memory_get(reader, "s0") == -ECONNREFUSED);
	SIM_CHECK(memory_put(reader, "s0", ++memory->values) == -ECONNREFUSED);
	SIM_CHECK(memory_init(0, false) == -EEXIST);
	memory->unchecked = true;
	SIM_CHECK(!memory_init(0, true));
	SIM_CHECK(memory_get(reader, "s0") == -ESTALE);
	SIM_CHECK(memory_get(memory_client(4), "s0") == -ENOENT);
}

SIM_SCENARIO(square, column_returns)
{
	begin(5, 4, 4, 1000);
	strike_column(cut);
	sim_run(REPAIR_MS);
	SIM_CHECK(memory_get(reader, "s0") == -ECONNREFUSED);
	sim_recover();
	sim_run(REPAIR_MS);
	retrieve();
}

/* Both owners are excluded, and a new server founds the group: nobody has the table. */
static void lose_table(void (*fault)(struct sim_proc *p))
{
	begin(5, 2, 2, 1000);
	strike_column(fault);
	sim_run(REPAIR_MS);
	memory_serve(2);
	sim_run(1000);
}

static void check_waits(void)
{
	sim_run(REPAIR_MS);
	SIM_CHECK(memory_get(memory_client(4), "s0") < 0);
}

SIM_SCENARIO(square, owners_return)
{
	lose_table(cut);
	sim_heal(sim_node(0));
	check_waits();
	sim_recover();
	sim_run(REPAIR_MS);
	reader = memory_client(4);
	retrieve();
}

/* An owner has died. The other is told to stop, but has the last copy. */
SIM_SCENARIO(square, table_lost)
{
	lose_table(cut);
	sim_kill(memory->users[1].proc);
	sim_recover();
	check_waits();
	sim_stop(memory->users[0].proc);
	SIM_CHECK(memory_init(0, false) == -EEXIST);
	sim_run(REPAIR_MS);
	SIM_CHECK(!memory_init(0, true));
	SIM_AWAIT(!memory->users[0].proc->alive, REPAIR_MS);
	reader = memory_client(4);
	retrieve();
}

static void cut_donor(struct sim_proc *p)
{
	state(p->arg)->change.frozen = true;
	cut(p);
}

/* A donor cannot tell whether the claimant has gone on. */
SIM_SCENARIO(square, donors_return)
{
	lose_table(cut_donor);
	sim_recover();
	check_waits();
}

/* The first two owners return, but a third has had a zone since, and has died. */
SIM_SCENARIO(square, former_owners_return)
{
	struct memory_user *third;

	begin(7, 2, 2, 1000);
	store();
	cut(memory->users[0].proc);
	third = memory_serve(2);
	SIM_AWAIT(owns(third), 2 * REPAIR_MS);
	sim_run(1000);
	cut(memory->users[1].proc);
	sim_run(REPAIR_MS);
	SIM_CHECK(!memory_put(reader, "s0", ++memory->values));
	sim_kill(third->proc);
	sim_recover();
	check_waits();
}

/* Both servers stop at once, and wait for a third. */
SIM_SCENARIO(square, column_stops)
{
	struct memory_user *u;

	begin(4, 2, 2, 1000);
	u = memory->users;
	strike_column(sim_stop);
	SIM_CHECK(!SIM_UNTIL(!u[0].proc->alive && !u[1].proc->alive, 5000));
	retrieve();
	memory_serve(2);
	SIM_AWAIT(!u[0].proc->alive && !u[1].proc->alive, REPAIR_MS);
	retrieve();
}

/* RG8: the only server is replaced again and again, and a client stays connected. */
SIM_SCENARIO(square, successors)
{
	struct memory_user *last;

	begin(4, 2, 2, 1000);
	store();
	sim_stop(memory->users[0].proc);
	SIM_AWAIT(!memory->users[0].proc->alive, REPAIR_MS);
	last = &memory->users[1];
	for (int i = 0; i < 20; i++) {
		struct sim_proc *p = last->proc;

		sim_stop(p);
		sim_run(10);
		last = memory_serve(i % 2);
		SIM_AWAIT(!p->alive, REPAIR_MS);
		SIM_CHECK(memory_get(reader, "s0") > 0);
	}
}

/* A server proposes an empty table as the successor of the previous one. */
static void propose_late(struct sim_proc *p)
{
	struct square *s = state(p->arg);
	struct wbuf b;

	s->number--;
	b = square_message(s, SQUARE_TABLE);
	s->number++;
	put_num(&b, 0, 8);
	square_send(s, NULL, GROUP_ORDER_SAFE, &b);
}

SIM_SCENARIO(square, late_table)
{
	begin(3, 3, 3, 1000);
	store();
	sim_call(pick(true)->proc, propose_late);
	sim_run(500);
	retrieve();
}

static void ignore_close(void *arg, int err)
{
}

/* A client of the servers' group sends an empty table. */
static void forge_table(struct sim_proc *p)
{
	static const struct kit_sock_ops ops = { .closed = ignore_close };
	struct kit_sock_config config = { "register-config:" MEMORY_NAME,
					  .client = true };
	struct wbuf b = square_message(state(pick(true)), SQUARE_TABLE);
	struct kit_sock *sock;

	put_num(&b, 0, 8);
	SIM_CHECK(!kit_open(p->loop, &config, &ops, NULL, &sock));
	sim_run(500);
	SIM_CHECK(!kit_send(sock,
			    &(struct kit_dest){ .order = GROUP_ORDER_SAFE },
			    b.data, b.len));
	sim_run(500);
	kit_close(sock);
	free(b.data);
}

SIM_SCENARIO(square, forged_table)
{
	begin(3, 3, 3, 1000);
	store();
	sim_spawn(sim_node(0), "forger", forge_table, NULL);
	sim_run(1500);
	retrieve();
}

/* ---- random runs ---- */

static void begin_random(void)
{
	int nodes = 4 + sim_random(6);
	struct memory_user *u;

	begin(nodes, nodes - 1, nodes + sim_random(2), 1 + sim_random(10));
	memory->think_ms = 300;
	for_each_server(u)
	{
		u->proc->restart = true;
		u->busy = sim_one_in(4);
	}
	set_load(true);
}

/* One owner fails or stops at a time, perhaps during a change. The memory must survive. */
SIM_RANDOM(square, single_faults)
{
	struct sim_proc *p;

	begin_random();
	store();
	sim->loss = sim_one_in(2) ? sim_random(10) : 0;
	for (int i = 0; i < 6; i++) {
		set_load(!sim_one_in(4));
		sent[SQUARE_CLAIM] = 0;
		SIM_UNTIL(sent[SQUARE_CLAIM], sim_random(7000));
		memory_rush(30);
		sim_run(sim_random(30));
		p = pick(true)->proc;
		if (sim_one_in(3))
			sim_stop(p);
		else if (sim_one_in(2))
			sim_kill(p);
		else
			(sim_one_in(2) ? sim_cut : sim_crash)(p->node);
		sent[SQUARE_CLAIM] = 0;
		SIM_UNTIL(sent[SQUARE_CLAIM], REPAIR_MS);
		memory_rush(30);
		SIM_AWAIT(zones() >= 2, 2 * REPAIR_MS);
		sim_recover();
		/* Until the node is back, a second fault could take the quorum. */
		SIM_AWAIT(p->node->in_view, REPAIR_MS);
	}
	sim->loss = 0;
	sim_run(REPAIR_MS);
	memory_await_progress(REPAIR_MS);
	retrieve();
}

/* All servers are excluded, and return, in any order and at any step of a change. */
SIM_RANDOM(square, exclusions)
{
	struct memory_user *u;

	begin(9, 4, 4, 1 + sim_random(5));
	memory->think_ms = 300;
	set_load(true);
	for (int i = 0; i < 16; i++) {
		u = &memory->users[(i + (sim->seed >> i / 4 * 2)) % 4];
		sent[SQUARE_CLAIM] = 0;
		SIM_UNTIL(sent[SQUARE_CLAIM], sim_random(2 * SIM_DETECT_MS));
		memory_rush(30);
		sim_run(sim_random(30));
		(i / 4 % 2 ? sim_heal : sim_cut)(u->proc->node);
		if (i % 8 == 3)
			sim_run(REPAIR_MS);
	}
	if (!SIM_UNTIL(zones() >= 2, 2 * REPAIR_MS)) {
		sim_count("lost");
		return;
	}
	sim_count("survived");
	memory_await_progress(REPAIR_MS);
}

static void change_load(void)
{
	set_load(sim_one_in(2));
	memory_rush(20);
}

/* The memory may be lost. Then it returns no value until it is forced. */
SIM_RANDOM(square, chaos)
{
	struct memory_user *u;

	begin_random();
	sim->fault = change_load;
	sim_nemesis(SIM_FAULTS | SIM_LOSS | SIM_EVICT | SIM_NOMEM, 15000);
	sim_recover();
	sim_run(2 * REPAIR_MS);
	if (SIM_UNTIL(zones() >= 2, REPAIR_MS)) {
		sim_count("survived");
		SIM_CHECK(
			!memory_put(memory_client(0), "k0", ++memory->values));
		return;
	}
	sim_count("lost");
	set_load(false);
	for_each_server(u) u->busy = false;
	sim_run(2 * memory->timeout_ms);
	memory->unchecked = true;
	SIM_CHECK(!memory_init(0, true));
	SIM_CHECK(!memory_put(memory_client(0), "k0", 1));
}
