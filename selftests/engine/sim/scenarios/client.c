// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of clients; see "Rules of clients" in protocol.rst. At the end of each run,
 * the history checker verifies that their messages arrived once, and in order.
 */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* Many round trips, but much less than the detection time. */
enum { SETTLE_MS = 50 };

/* Form a cluster whose regions have a tree only if @trees is set, and the seed says so. */
static void form_with(bool trees)
{
	if (!trees)
		gpe_shim_fanout = GPE_FANOUT_DEFAULT;
	gpe_shim_sets_max = GPE_SETS_DEFAULT;
	form_quiet_cluster();
}

static void form(void)
{
	form_with(false);
}

static u32 node_at(u32 rank)
{
	return at_rank(rank, 0);
}

/* Put a member or a client of group 0 on the node with @rank, and return the node. */
static u32 place(u32 rank, bool client)
{
	join_group(bit(node_at(rank)), 0, client);
	return node_at(rank);
}

static u32 n_read(u32 node)
{
	return sock_of(node, 0)->n_read;
}

/* Send @n multicasts of the order @level from @node, each in a step of its own. */
static void send_from(u32 node, u8 level, u32 n)
{
	while (n-- && !S.failed && !sock_of(node, 0)->pending) {
		sim_multicast(sock_of(node, 0), level, 64);
		run_ms(1);
	}
}

static u8 draw_level(void)
{
	return between(GPE_FIFO, GPE_SAFE);
}

/* Drop all that @from sends to @to in the region of these two nodes. */
static void drop_pair(u32 from, u32 to)
{
	tap_region(from, to, bit(rank_of(from)) | bit(rank_of(to)), SIM_DROP);
}

/* ---- a client holds up nobody ---- */

/*
 * The nodes of a group: @bad and @good have a client, and the @members, of which
 * @sender is one, have a member. The second socket of each node is spare.
 */
struct layout {
	u32 bad;
	u32 good;
	u32 sender;
	u32 members;
};

static struct layout form_with_clients(bool trees, u32 bad_rank)
{
	struct layout at;

	form_with(trees);
	at.bad = node_at(bad_rank);
	at.good = node_at((bad_rank + 1) % S.n_nodes);
	at.sender = node_at((bad_rank + 2) % S.n_nodes);
	at.members = all() & ~bit(at.bad) & ~bit(at.good);
	join_group(at.members, 0, false);
	join_group(bit(at.bad) | bit(at.good), 0, true);
	return at;
}

/* Let the node of a client die or become slow, with safe multicasts in flight. */
static void fail_client(u32 node, bool dies)
{
	u32 i;

	for (i = sim_rand(4); i; i--)
		sim_multicast(sock_of(node, 0), GPE_SAFE, between(8, 4000));
	sim_run(S.now + sim_rand(400) * 1000ULL);

	if (dies)
		crash(bit(node));
	else
		slow_fault_node(&S.node[node]);
}

/* Open the spare socket of @node, or close it, and expect that to complete promptly. */
static void toggle_spare(u32 node, bool client)
{
	struct sim_sock *s = sock_of(node, 1);

	if (s->base.bound)
		sim_leave(s);
	else
		sim_join(&S.node[node], s, 0, client);
	progress_expect_settled(s);
}

/* Members and other clients send, come and go, while one client is slow or dead. */
static void client_fails(void)
{
	/* A slow parent in the tree of the log does delay the connects below it. */
	bool dies = sim_chance(400);
	struct layout at = form_with_clients(dies, sim_rand(S.n_nodes));
	bool coordinator_fails = rank_of(at.bad) == 0;
	u64 end;

	progress_watch(all() & ~bit(at.bad));
	fail_client(at.bad, dies);

	for (end = S.now + 2 * S.detect_ns; S.now < end && !S.failed;) {
		progress_expect_delivery(sock_of(at.sender, 0), at.members, 64);
		progress_expect_delivery(sock_of(at.good, 0), at.members, 64);
		if (!sock_of(at.bad, 0)->pending && S.node[at.bad].host.engine)
			sim_multicast(sock_of(at.bad, 0), GPE_SAFE, 64);

		if (!coordinator_fails) {
			toggle_spare(at.good, true);
			toggle_spare(at.sender, false);
		}
		progress_run(20 * SIM_MS);
	}
	slow_end(&S.node[at.bad]);
}

/* A member or a client begins to send in bulk when another client has just failed. */
static void client_fails_bulk(void)
{
	/* The class cannot change without the coordinator, which has rank 0. */
	struct layout at = form_with_clients(true, between(1, S.n_nodes - 1));
	u32 from = sim_chance(500) ? at.sender : at.good, i;
	u64 changes = counter_sum(bit(at.sender), GPE_CNT_CLASS_CHANGES);

	progress_watch(all() & ~bit(at.bad));
	crash(bit(at.bad));
	for (i = 0; i < 4 && !S.failed; i++)
		progress_expect_delivery(sock_of(from, 0), at.members, 300000);

	if (counter_sum(bit(at.sender), GPE_CNT_CLASS_CHANGES) == changes)
		fail("class", "the group should move to the bulk class");
}

/* The multicasts of members and of other clients do not reach a node with a client. */
static void client_hears_nothing(void)
{
	struct layout at = form_with_clients(true, sim_rand(S.n_nodes));
	u64 items = counter_sum(bit(at.bad), GPE_CNT_RX_ITEMS);

	send_from(at.sender, draw_level(), 20);
	send_from(at.good, draw_level(), 20);
	run_ms(SETTLE_MS);

	if (n_read(at.sender) != 40)
		fail("V13", "a member should read all multicasts");
	if (counter_sum(bit(at.bad), GPE_CNT_RX_ITEMS) != items)
		fail("latency", "a node with only a client should receive nothing");
}

/* A member is cut off, so a join cannot be flushed. Unicasts and connects go on. */
static void unicast_in_flush(void)
{
	u32 a, b, silent, client;
	struct sim_sock *late;

	form();
	a = place(0, false);
	b = place(1, false);
	silent = place(2, false);
	client = place(3, true);

	split(bit(silent), true);
	sim_join(&S.node[a], sock_of(a, 1), 0, false);
	run_ms(SETTLE_MS);

	sock_of(a, 0)->peer = check_last_view(sock_of(b, 0)->member)->m[1].addr;
	sock_of(client, 0)->peer = sock_of(a, 0)->peer;
	late = sock_of(b, 1);
	sim_join(&S.node[b], late, 0, true);
	sim_unicast(sock_of(a, 0), 64);
	sim_unicast(sock_of(client, 0), 64);
	run_ms(SETTLE_MS);
	if (n_read(b) != 2 || !late->base.attached)
		fail("latency", "unicasts and connects should not wait for a flush");

	/* A member replies to the last client that it has heard from. */
	sim_unicast(sock_of(b, 0), 64);
	run_ms(SETTLE_MS);
	if (n_read(client) != 1)
		fail("latency", "a reply should not wait for a flush");
	split(bit(silent), false);
}

/* ---- exactly once ---- */

/* The ingress node crashes, and has lost requests, multicasts or receipts before. */
static void ingress_crash(void)
{
	u32 ingress, other, client;

	form();
	ingress = place(0, false);
	other = place(1, false);
	place(2, false);
	client = place(3, true);
	send_from(client, draw_level(), 3);

	if (sim_chance(500))
		drop_pair(ingress, client);
	send_from(client, draw_level(), 5);
	tap(ingress, other, GPE_PK_DATA, SIM_DROP);
	tap(ingress, node_at(2), GPE_PK_DATA, sim_rand(2) ? SIM_DROP : SIM_PASS);
	send_from(client, draw_level(), 5);
	drop_pair(client, ingress);
	send_from(client, draw_level(), 5);

	crash(bit(ingress));
	expect_view(all() & ~bit(ingress), BOUND_MS, "the others should continue");
	run_ms(SETTLE_MS);
	if (n_read(other) != 18)
		fail("V13", "a survivor should read each message once");
}

/* The ingress node is cut off with a message, whose repetition awaits its return. */
static void ingress_returns(void)
{
	u32 ingress, other, client;

	form();
	ingress = place(0, false);
	other = place(1, false);
	client = place(2, true);

	tap(ingress, other, GPE_PK_DATA, SIM_DROP);
	tap(client, other, GPE_PK_DATA, SIM_DROP);
	send_from(client, draw_level(), 1);
	run_ms(10);

	split(bit(ingress), true);
	expect_view(all() & ~bit(ingress), BOUND_MS, "the others should continue");
	split(bit(ingress), false);

	/* The flush must get the request. The next one waits for the member's rejoin. */
	await_proposer();
	tap_end();
	await_epoch(other, info_of(other).epoch, BOUND_MS);
	tap(client, other, GPE_PK_DATA, SIM_DROP);
	run_ms(4 * SETTLE_MS);

	tap_end();
	run_ms(BOUND_MS);
	if (!S.failed && n_read(other) != 1)
		fail("V13", "the survivor should read the message");
}

/* The only member hands over to a new one while the requests of a client are delayed. */
static void ingress_leaves(void)
{
	u32 old, new, client;

	form();
	old = place(1, false);
	client = place(2, true);
	drop_pair(client, old);
	send_from(client, draw_level(), 5);

	new = place(0, false);
	sim_leave(sock_of(old, 0));
	run_ms(SETTLE_MS);
	send_from(client, draw_level(), 1);

	tap_end();
	run_ms(BOUND_MS);
	if (n_read(new) != 6)
		fail("V13", "the new member should read all messages");
}

/*
 * A member on the lowest rank joins after a client has sent, and the ingress node
 * crashes. Only the older member can tell that the messages were not delivered.
 */
static void ingress_oldest(void)
{
	u32 ingress, older, client;

	form();
	ingress = place(1, false);
	older = place(2, false);
	client = place(3, true);
	drop_pair(client, ingress);
	send_from(client, draw_level(), 5);

	place(0, false);
	crash(bit(ingress));
	expect_view(all() & ~bit(ingress), BOUND_MS, "the others should continue");
	run_ms(SETTLE_MS);
	if (n_read(older) != 5)
		fail("V13", "the older member should read all messages");
}

/* The only member that has read some messages crashes. A later one must not get them. */
static void ingress_only_new(void)
{
	u32 ingress, client, late;

	form();
	ingress = place(1, false);
	client = place(2, true);
	drop_pair(ingress, client);
	send_from(client, draw_level(), 5);

	late = place(0, false);
	crash(bit(ingress));
	expect_view(all() & ~bit(ingress), BOUND_MS, "the others should continue");
	send_from(client, draw_level(), 1);
	run_ms(SETTLE_MS);
	if (n_read(late) != 1)
		fail("V3", "a new member should read only the later message");
}

/*
 * A confirmed multicast follows a causal message of the ingress node, whose cause is
 * lost with two crashes. The survivor discards that message, but not the client's.
 */
static void ingress_orphan(void)
{
	u32 ingress, cause, survivor, client;

	form();
	ingress = place(0, false);
	cause = place(1, false);
	survivor = place(2, false);
	client = place(3, true);

	tap(cause, survivor, GPE_PK_DATA, SIM_DROP);
	send_from(cause, GPE_CAUSAL, 1);
	run_ms(SETTLE_MS);
	send_from(ingress, between(GPE_CAUSAL, GPE_TOTAL), 1);
	send_from(client, between(GPE_FIFO, GPE_TOTAL), 1);
	run_ms(SETTLE_MS);

	crash(bit(ingress) | bit(cause));
	expect_view(all() & ~bit(ingress) & ~bit(cause), BOUND_MS,
		    "the others should continue");
	run_ms(SETTLE_MS);
	if (n_read(survivor) != 1)
		fail("V13", "the survivor should read the client's message");
}

/*
 * The ingress node delivers the safe message of a new client. Then all nodes that know
 * of that client crash. Return the surviving node that has a member.
 */
static u32 lose_new_client(bool out_of_memory)
{
	u32 coordinator, ingress, survivor, client, rank, dead;

	form();
	coordinator = node_at(0);
	ingress = place(1, false);
	survivor = place(3, false);

	/* An earlier client gets the credit, which the survivor could not give later. */
	client = place(2, true);
	for (rank = 3; rank < S.n_nodes; rank++)
		tap_log(coordinator, node_at(rank), SIM_DROP);

	sim_join(&S.node[client], sock_of(client, 1), 0, true);
	run_ms(SETTLE_MS);
	sim_multicast(sock_of(client, 1), GPE_SAFE, 64);
	run_ms(SETTLE_MS);

	S.node[survivor].nomem_in_cut = out_of_memory;
	dead = bit(coordinator) | bit(ingress) | bit(client);
	crash(dead);

	/* If the survivor leaves, the others lack a majority and form a new cluster. */
	if (out_of_memory)
		run_ms(BOUND_MS);
	expect_view(all() & ~dead, BOUND_MS, "the others should continue");
	run_ms(SETTLE_MS);
	S.node[survivor].nomem_in_cut = false;
	return survivor;
}

/* The survivor delivers the message, and reports the departure. */
static void client_unknown(void)
{
	if (n_read(lose_new_client(false)) != 1)
		fail("V8", "the survivor should read the safe message");
}

/* A survivor that cannot report the departure must not deliver the message. */
static void client_unknown_nomem(void)
{
	if (n_read(lose_new_client(true)))
		fail("departure", "the survivor should not read the message");
}

/* A safe message is forwarded in a view whose new node lacks the log entry. */
static void ingress_new_node(void)
{
	u32 ingress, client;

	form();
	ingress = place(1, false);
	client = place(2, true);
	drop_pair(client, ingress);
	send_from(client, GPE_SAFE, 1);

	tap_log(node_at(0), node_at(3), SIM_DROP);
	place(3, false);
	tap(client, ingress, GPE_PK_DATA, SIM_PASS);
	run_ms(2 * SETTLE_MS);
	if (n_read(ingress))
		fail("V8", "a safe message should wait for the new node");
	tap_end();
}

/* ---- flow control ---- */

/*
 * A client's node loses its last member, or gets its first, while a large multicast of
 * the client is delayed. Its next one must wait for the member that does not read.
 */
static void origin_changes_role(void)
{
	u32 member, origin;

	form();
	/* The delayed stream must carry neither joins nor the markers of a flush. */
	member = place(1, false);
	place(2, false);
	origin = place(0, true);

	/* The first message fixes the ingress node. */
	send_from(origin, GPE_FIFO, 1);
	if (S.seed % 2)
		toggle_spare(origin, false);
	run_ms(SETTLE_MS);

	stop_programs(bit(member));
	drop_pair(origin, member);
	sim_multicast(sock_of(origin, 0), GPE_FIFO, GPE_MSG_MAX);
	run_ms(SETTLE_MS);
	toggle_spare(origin, false);
	run_ms(SETTLE_MS);

	sim_multicast(sock_of(origin, 0), GPE_FIFO, GPE_MSG_MAX);
	run_ms(4 * SETTLE_MS);
	tap_end();
	run_ms(BOUND_MS);
	if (!S.failed && !sock_of(origin, 0)->pending)
		fail("credit", "two large messages of a node should not be unread at once");

	stop_programs(0);
	run_ms(BOUND_MS);
	if (!S.failed && n_read(member) != 3)
		fail("V13", "the member should read all messages");
}

/* ---- leaving ---- */

/* The client leaves while the stream with its last message loses all packets. */
static void client_leaves(void)
{
	struct sim_sock *s;
	u32 member;

	form();
	member = place(1, false);
	s = sock_of(place(2, true), 0);

	drop_pair(s->node->index, member);
	if (sim_chance(500))
		sim_unicast(s, 64);
	else
		sim_multicast(s, draw_level(), 64);
	run_ms(20);
	sim_leave(s);
	run_ms(between(20, 100));

	tap_end();
	run_ms(BOUND_MS);
	if (n_read(member) != 1 || s->base.bound)
		fail("departure",
		     "the message should arrive, and the client leave");
}

/* The last member replies and leaves, and the reply is lost for a while. */
static void last_reply(void)
{
	struct sim_sock *client;
	u32 member, read;

	form();
	member = place(1, false);
	client = sock_of(place(2, true), 0);
	sim_unicast(client, 64);
	run_ms(SETTLE_MS);

	drop_pair(member, client->node->index);
	sim_unicast(sock_of(member, 0), 64);
	sim_leave(sock_of(member, 0));
	run_ms(SETTLE_MS);

	tap_end();
	for (read = 0; client->base.bound && !S.failed; sim_run(S.now + 10000))
		read = client->n_read;
	if (!read)
		fail("V13", "the client should read the reply before the end");
}

const struct sim_scenario sim_scenarios_client[] = {
	{ "client-fails", "a node with a client is slow or dead", 4, 6,
	  client_fails },
	{ "client-fails-bulk", "the traffic class changes after a client's crash",
	  4, 5, client_fails_bulk },
	{ "client-hears-nothing", "a node with a client gets no multicast", 3, 5,
	  client_hears_nothing },
	{ "unicast-in-flush", "unicasts and a connect while a flush is stuck", 4,
	  5, unicast_in_flush },
	{ "ingress-crash", "the node that forwards for a client crashes", 4, 5,
	  ingress_crash },
	{ "ingress-returns", "the ingress rejoins before a message is repeated", 3, 4,
	  ingress_returns },
	{ "ingress-leaves", "all members change while requests are delayed", 3, 4,
	  ingress_leaves },
	{ "ingress-oldest", "an old and a new member survive the ingress", 4, 5,
	  ingress_oldest },
	{ "ingress-only-new", "only a new member survives the ingress", 3, 4,
	  ingress_only_new },
	{ "ingress-orphan", "a client's message follows one that is discarded", 5,
	  6, ingress_orphan },
	{ "ingress-new-node", "a safe message overtakes the join of a node", 4, 5,
	  ingress_new_node },
	{ "client-unknown", "a safe message outlives its client's log entry", 7,
	  7, client_unknown },
	{ "client-unknown-nomem", "an unknown client departs when memory is short", 7,
	  7, client_unknown_nomem },
	{ "origin-changes-role", "the members beside a sending client come or go", 3,
	  4, origin_changes_role },
	{ "client-leaves", "a client leaves with a message in flight", 3, 5,
	  client_leaves },
	{ "last-reply", "the last member leaves with a reply in flight", 3, 4,
	  last_reply },
	{ 0 }
};
