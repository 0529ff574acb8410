// SPDX-License-Identifier: GPL-2.0
/* Registers on majorities: linearizable, without a pause, and never silently empty. */
#include <errno.h>
#include <stdio.h>
#include "register.h"
#include "register/majority.h"

#define PAUSE_MAX_MS 50
#define SETTLE_MS 20000

#define for_each_server(u)                            \
	for (struct memory_user *u = memory->users;   \
	     u < memory->users + memory->nusers; u++) \
		if (u->server && u->reg)

static struct memory_user *server(int index)
{
	return &memory->users[index];
}

static const struct majority *state_of(const struct memory_user *u)
{
	return u->reg->state;
}

/* Return the mask of the servers in @set that are running. */
static unsigned int running(const struct majority_set *set)
{
	unsigned int mask = 0;

	for_each_server(u) mask |= majority_bit(set, u->reg->id);
	return mask;
}

/* Return whether all servers are idle, and agree on @n replicas that are running. */
static bool stable(unsigned int n)
{
	const struct majority *first = NULL, *m;

	for_each_server(u)
	{
		m = state_of(u);
		first = first ?: m;
		if (u->proc->stopping || u->proc->paused ||
		    u->proc->node->cut || !m->settled || m->proposed ||
		    m->config.next.n || m->config.cur.n != n ||
		    m->config.number != first->config.number ||
		    u->reg->era != first->reg->era ||
		    running(&m->config.cur) != (1U << n) - 1)
			return false;
	}
	return first;
}

/* Server i runs on node i % @nodes. */
static void begin(int nodes, int servers, unsigned int replicas)
{
	memory_begin(nodes, &(struct gsock_register_options){});
	for (int i = 0; i < servers; i++)
		memory_serve(i % nodes);
	SIM_CHECK(!memory_init(replicas, false));
	SIM_AWAIT(stable(replicas), SETTLE_MS);
}

static void restart_always(void)
{
	for (int i = 0; i < memory->nusers; i++)
		server(i)->proc->restart = server(i)->server || server(i)->busy;
}

static void add_clients(int n)
{
	while (n--)
		memory_client(n % sim->nodes)->busy = true;
}

static void stop(struct memory_user *u)
{
	sim_stop(u->proc);
	SIM_AWAIT(!u->proc->alive, SETTLE_MS);
}

/* Return a running replica that has been one since before @generation began, or NULL. */
static struct memory_user *survivor(const struct majority_set *generation)
{
	for_each_server(u) if (majority_bit(generation, u->reg->id)) return u;
	return NULL;
}

/* All replicas are replaced ten times, by kills and orderly stops, among other faults. */
SIM_SCENARIO(majority, replace)
{
	unsigned int n = (unsigned int[]){ 3, 1, 3, 5 }[sim->seed % 4];
	struct majority_set generation;
	struct memory_user *u;

	begin(5, n + 1 + sim_random(2), n);
	add_clients(2);
	server(0)->busy = true;
	restart_always();
	memory->think_ms = 400;
	for (int i = 0; i < 10; i++) {
		generation = state_of(server(0))->config.cur;
		while ((u = survivor(&generation))) {
			sim->loss = sim_random(30);
			memory_rush(10 + sim->latency_us / 50);
			if (n > 1 && stable(n) && sim_one_in(2))
				sim_kill(u->proc);
			else
				sim_stop(u->proc);
			sim_nemesis(SIM_CUT | SIM_PAUSE, 300);
		}
		sim_recover();
		SIM_AWAIT(server(0)->reg && stable(n), SETTLE_MS);
	}
	memory_await_progress(SETTLE_MS);
}

/* Operations are dense, and half of their messages are lost, while replicas hand over. */
SIM_RANDOM(majority, handover)
{
	unsigned int n = sim_one_in(2) ? 1 : 3;

	begin(3, 2 * n + 1, n);
	sim->latency_us = 1000;
	sim->loss = sim_random(50);
	add_clients(3);
	memory->timeout_ms = sim_one_in(2) ? 30 : 1000;
	memory->think_ms = 10;
	for (int round = 0; round < 10; round++) {
		sim_run(50);
		for_each_server(u) if (majority_includes(&state_of(u)->config,
							 u->reg->id))
			sim_stop(u->proc);
		SIM_AWAIT(stable(n), SETTLE_MS);
		for (unsigned int i = 0; i <= 2 * n; i++)
			sim_start(server(i)->proc);
	}
}

/* After any faults, the memory works if and only if it still has its majorities. */
SIM_RANDOM(majority, chaos)
{
	const struct majority_config *c = NULL, *other;

	begin(3 + sim_random(3), 5, sim_one_in(2) ? 3 : 5);
	add_clients(2);
	server(0)->busy = true;
	restart_always();
	memory->think_ms = 300;
	sim_nemesis((SIM_FAULTS & ~SIM_BLACKOUT) | SIM_EVICT | SIM_NOMEM |
			    SIM_LOSS,
		    8000);
	sim_recover();
	sim_run(5000);
	for_each_server(u)
	{
		other = &state_of(u)->config;
		if (!c || other->number > c->number)
			c = other;
	}
	if (c && c->number && majority_of(&c->cur, running(&c->cur)) &&
	    majority_of(&c->next, running(&c->next))) {
		memory_await_progress(SETTLE_MS);
		SIM_AWAIT(stable(3) || stable(5), SETTLE_MS);
	} else {
		sim_count("lost");
	}
}

/* Any node fails and returns, with or without a spare to take its place. */
SIM_SCENARIO(majority, no_pause)
{
	int nodes = 3 + sim->seed % 2, victim = sim->seed / 2 % nodes;
	struct memory_user *client;

	begin(nodes, nodes, 3);
	sim->latency_us = 100;
	client = memory_client((victim + 1) % nodes);
	SIM_CHECK(!memory_put(client, "x", 1));
	client->longest_ms = 0;
	client->busy = true;
	memory->think_ms = 20;
	sim_wake(client->proc);
	sim_cut(sim_node(victim));
	sim_run(2 * SIM_DETECT_MS);
	sim_heal(sim_node(victim));
	sim_run(SIM_DETECT_MS);
	SIM_CHECK(client->done > 100 && client->longest_ms <= PAUSE_MAX_MS);
}

/* Replicas are spread over the nodes, so that one node does not take a majority along. */
SIM_SCENARIO(majority, spread)
{
	struct memory_user *client;

	begin(3, 1, 1);
	memory->unchecked = true;
	sim_kill(server(0)->proc);
	for (int i = 0; i < 3; i++)
		memory_serve(0);
	SIM_CHECK(!memory_init(3, false));
	memory_serve(1);
	memory_serve(2);
	sim_run(2000);
	sim_crash(sim_node(0));
	client = memory_client(1);
	memory->timeout_ms = SETTLE_MS;
	SIM_CHECK(!memory_put(client, "x", 1));
}

/* A replica that was cut off counts again, even if another has died since. */
SIM_SCENARIO(majority, returning)
{
	struct memory_user *client;

	begin(3, 3, 3);
	client = memory_client(2);
	sim_cut(sim_node(0));
	sim_run(3 * SIM_DETECT_MS);
	SIM_CHECK(!memory_put(client, "x", 1));
	sim_kill(server(1)->proc);
	sim_heal(sim_node(0));
	memory->timeout_ms = SETTLE_MS;
	SIM_CHECK(memory_get(client, "x") == 1);
}

/* Servers stop in order: singly, together, and right after their start. */
SIM_SCENARIO(majority, rolling_restart)
{
	struct memory_user *client;

	begin(3, 3, 3);
	client = memory_client(0);
	SIM_CHECK(!memory_put(client, "x", 7));
	for (int i = 0; i < 3; i++) {
		stop(server(i));
		sim_start(server(i)->proc);
	}
	sim_stop(server(0)->proc);
	stop(server(1));
	SIM_AWAIT(stable(1), SETTLE_MS);
	for (int i = 0; i < 20; i++) {
		sim_start(server(0)->proc);
		SIM_AWAIT(server(0)->reg && state_of(server(0))->npeers, 5000);
		SIM_UNTIL(!sim_random(10), 100);
		stop(server(0));
		SIM_AWAIT(stable(1), SETTLE_MS);
	}
	sim_stop(server(2)->proc);
	SIM_CHECK(!SIM_UNTIL(!server(2)->proc->alive, 5000));
	sim_start(server(0)->proc);
	SIM_AWAIT(!server(2)->proc->alive, SETTLE_MS);
	SIM_CHECK(memory_get(client, "x") == 7);
}

/* A replica does not hand over to a server that hangs. */
SIM_SCENARIO(majority, hung_server)
{
	begin(3, 3, 3);
	sim_pause(server(0)->proc);
	memory_serve(0);
	stop(server(1));
	sim_kill(server(0)->proc);
	SIM_CHECK(!memory_put(memory_client(1), "x", 1));
}

/* The only replica hangs until it is evicted as a slow consumer. It still has the registers. */
SIM_SCENARIO(majority, evicted_replica)
{
	struct memory_user *client, *replica, *spare;

	begin(3, 2, 1);
	replica = survivor(&state_of(server(0))->config.cur);
	spare = server(replica == server(0));
	client = memory_client(2);
	SIM_CHECK(!memory_put(client, "x", 7));

	/* Each joiner makes all servers say hello. The first hellos fill the queue. */
	sim->rcvbuf = 1;
	sim_pause(replica->proc);
	memory_serve(2);
	sim_run(500);
	memory_serve(2);
	SIM_AWAIT(state_of(spare)->npeers == 4, SETTLE_MS);
	SIM_AWAIT(state_of(spare)->npeers == 3, SETTLE_MS);

	sim_resume(replica->proc);
	memory->timeout_ms = SETTLE_MS;
	SIM_CHECK(memory_get(client, "x") == 7);
	SIM_AWAIT(stable(1) && state_of(spare)->npeers == 4, SETTLE_MS);
}

/* Restarted processes are empty, and do not count for the replicas that they were. */
SIM_SCENARIO(majority, lost_quorum)
{
	struct memory_user *client, *fresh;

	begin(3, 3, 3);
	memory->unchecked = true;
	client = memory_client(0);
	SIM_CHECK(!memory_put(client, "x", 7));
	SIM_CHECK(memory_init(0, true) == -EEXIST);
	for (int i = 0; i < 2; i++)
		sim_kill(server(i)->proc);
	for (int i = 0; i < 2; i++)
		sim_start(server(i)->proc);
	SIM_CHECK(memory_init(0, false) == -EEXIST);
	SIM_CHECK(memory_get(client, "x") == -ECONNREFUSED);
	SIM_CHECK(memory_put(client, "x", 8) == -ECONNREFUSED);
	SIM_CHECK(memory_get(server(2), "x") == -ECONNREFUSED);
	SIM_CHECK(!memory_init(0, true));
	SIM_AWAIT(stable(3), SETTLE_MS);
	SIM_CHECK(memory_get(client, "x") == -ESTALE);
	fresh = memory_client(0);
	SIM_CHECK(memory_get(fresh, "x") == 7);
	SIM_CHECK(memory_get(server(2), "x") == 7);
}

/* New servers wait while all replicas are in a minority, where the memory goes on. */
SIM_SCENARIO(majority, absent_replicas)
{
	struct memory_user *inside, *outside;
	bool replaced = sim->seed & 1;

	begin(5, 2, 2);
	memory->unchecked = true;
	inside = memory_client(0);
	SIM_CHECK(!memory_put(inside, "x", 1));
	sim_partition(3);
	sim_run(2 * SIM_DETECT_MS);
	memory_serve(2);
	sim_run(1000);
	outside = memory_client(3);
	SIM_CHECK(memory_get(outside, "x") == -ENODATA);
	SIM_CHECK(!memory_put(inside, "x", 2));
	SIM_CHECK(memory_init(2, false) == -EHOSTDOWN);
	if (replaced) {
		SIM_CHECK(!memory_init(2, true));
		SIM_CHECK(!memory_put(outside, "x", 3));
	}
	sim_recover();
	sim_run(3000);
	SIM_AWAIT(stable(2), SETTLE_MS);
	SIM_CHECK(memory_get(outside, "x") == (replaced ? 3 : 2));
	SIM_CHECK(memory_get(inside, "x") == (replaced ? -ESTALE : 2));
}

/* An era begins on a standalone node, and meets an older one of either kind. */
SIM_SCENARIO(majority, newcomer)
{
	memory_begin(5, &(struct gsock_register_options){});
	memory_serve(0);
	memory_serve(1);
	sim->standalone = sim->seed & 1;
	SIM_CHECK(!memory_init(2, false));
	SIM_CHECK(!memory_put(server(0), "x", 7));
	sim_partition(3);
	sim_run(3 * SIM_DETECT_MS);
	sim->standalone = true;
	memory_serve(2);
	SIM_CHECK(!memory_init(2, false));
	sim->standalone = false;
	sim_recover();
	sim_run(3000);
	SIM_AWAIT(stable(2), SETTLE_MS);
	SIM_CHECK(memory_get(memory_client(2), "x") == 7);
}

/* The only replica hangs, so a new server must not take the memory for a new one. */
SIM_SCENARIO(majority, silent_replica)
{
	begin(3, 1, 1);
	SIM_CHECK(!memory_put(server(0), "x", 7));
	sim_pause(server(0)->proc);
	memory_serve(1);
	SIM_CHECK(memory_init(0, false) == -ETIMEDOUT);
	sim_resume(server(0)->proc);
	SIM_CHECK(memory_get(memory_client(1), "x") == 7);
}

/* A full memory is handed over, and its new replica fails to store one part. */
SIM_SCENARIO(majority, full)
{
	struct memory_user *client;
	char key[16];
	int spare;

	begin(3, 2, 1);
	memory->unchecked = true;
	client = memory_client(0);
	for (int i = 1; i <= GSOCK_REGISTER_COUNT_MAX; i++) {
		sprintf(key, "r%d", i);
		SIM_CHECK(!memory_put(client, key, i));
	}
	spare = majority_includes(&state_of(server(0))->config,
				  server(0)->reg->id);
	server(spare)->proc->fail_alloc = 100;
	stop(server(!spare));
	SIM_CHECK(memory_put(client, "more", 1) == -ENOSPC);
	SIM_CHECK(memory_get(client, "more") == -ENOENT);
	SIM_CHECK(server(spare)->reg->table.count == GSOCK_REGISTER_COUNT_MAX);
	SIM_CHECK(memory_get(client, key) == GSOCK_REGISTER_COUNT_MAX);
	SIM_CHECK(!memory_put(client, "r1", 2));
}

static void ignore_closed(void *arg, int err)
{
}

/* Announce a later era whose only replica does not exist. */
static void impostor(struct sim_proc *p)
{
	static const struct kit_sock_ops ops = { .closed = ignore_closed };
	struct kit_sock_config config = { "register-config:" MEMORY_NAME,
					  .client = true };
	struct majority_config c = { 1, { 1, { 1 } } };
	struct kit_sock *sock;
	struct wbuf b = {};

	put_num(&b, 0, 1);
	for (int i = 0; i < 6; i++)
		put_num(&b, UINT64_MAX, 8);
	put_num(&b, 3, 1);
	majority_put_config(&b, &c);
	put_num(&b, 0, 1);
	SIM_CHECK(!kit_open(p->loop, &config, &ops, NULL, &sock));
	kit_send(sock, &(struct kit_dest){ .order = GROUP_ORDER_FIFO }, b.data,
		 b.len);
	sim_run(1000);
	kit_close(sock);
	free(b.data);
}

SIM_SCENARIO(majority, impostor)
{
	begin(3, 3, 3);
	SIM_CHECK(!memory_put(server(0), "x", 7));
	sim_spawn(sim_node(0), "impostor", impostor, NULL);
	sim_run(2000);
	SIM_CHECK(memory_get(server(1), "x") == 7);
}

/* Tell all servers of a configuration whose only replica does not exist. */
static void forge_config(struct sim_proc *p)
{
	struct gsock_register *r = ((struct memory_user *)p->arg)->reg;
	struct majority_config c = { UINT64_MAX, { 1, { 1 } } };
	struct wbuf b = register_datagram(r, MAJORITY_NEWER);

	put_num(&b, r->serial, 8);
	majority_put_config(&b, &c);
	register_send(r, NULL, &b);
}

SIM_SCENARIO(majority, forged_config)
{
	struct memory_user *client;

	begin(3, 3, 3);
	client = memory_client(0);
	SIM_CHECK(!memory_put(client, "x", 7));
	SIM_CHECK(memory_get(server(1), "x") == 7);
	sim_call(client->proc, forge_config);
	sim_run(100);
	SIM_CHECK(memory_get(server(1), "x") == 7);
}
