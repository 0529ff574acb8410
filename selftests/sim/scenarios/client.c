// SPDX-License-Identifier: GPL-2.0
/* Scenarios of a group that has a node with only clients. */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { GAP_MS = 5, PAUSE_MAX_MS = 50 };

/* Put an idle client on a random node and members on all others; return that node. */
static u32 form_with_client(void)
{
	u32 client;

	gpe_shim_sets_max = GPE_SETS_DEFAULT;
	form_quiet_cluster();
	/* The senior of two nodes is the quorum. */
	client = at_rank(between(S.n_nodes == 2, S.n_nodes - 1), 0);
	join_group(all() & ~bit(client), 0, false);
	join_group(bit(client), 0, true);
	return client;
}

static u32 draw_node(u32 mask)
{
	u32 i;

	do
		i = sim_rand(S.n_nodes);
	while (!(mask & bit(i)));
	return i;
}

/* Send a safe message from @sender, unless it is blocked, and wait for GAP_MS. */
static void send_safe(u32 sender)
{
	if (!sock_of(sender, 0)->pending)
		sim_multicast(sock_of(sender, 0), GPE_SAFE, 64);
	run_ms(GAP_MS);
}

/* Send for @ms. No member on @members may fall behind by more than PAUSE_MAX_MS. */
static void expect_prompt_delivery(u32 members, u32 sender, u32 ms)
{
	u32 read[SIM_NODES], due, i;

	for (i = 0; i < S.n_nodes; i++)
		read[i] = sock_of(i, 0)->n_read;
	for (due = 1; due <= ms / GAP_MS && !S.failed; due++) {
		send_safe(sender);
		for (i = 0; i < S.n_nodes; i++)
			if ((members & bit(i)) &&
			    sock_of(i, 0)->n_read - read[i] +
					    PAUSE_MAX_MS / GAP_MS <
				    due)
				sim_violation("latency",
					      "node %u waits for safe messages "
					      "for more than %u ms",
					      i, PAUSE_MAX_MS);
	}
}

/* The crash may be preceded by no safe message. */
static void client_crash(void)
{
	u32 client = form_with_client(), members = all() & ~bit(client);
	u32 sender = draw_node(members);

	expect_prompt_delivery(members, sender, sim_rand(2) * 200);
	crash(bit(client));
	expect_prompt_delivery(members, sender, 2000);
	expect_view(members, 0, "the crashed node should be excluded");
}

/* The node has missed many messages when it returns, and must catch up. */
static void client_returns(void)
{
	u32 client = form_with_client(), members = all() & ~bit(client);
	u32 sender = draw_node(members), i;

	split(bit(client), true);
	expect_prompt_delivery(members, sender, between(50, 400));
	split(bit(client), false);
	for (i = 0; i < 100; i++)
		send_safe(sender);
	expect_prompt_delivery(members, sender, 200);
	expect_view(all(), 0, "no node should be excluded");
}

/* A silent node with a member is still awaited: here it is the only one to survive. */
static void member_silent(void)
{
	u32 client = form_with_client(), i;
	u32 sender = at_rank(rank_of(client) ? 0 : 1, 0); /* the sequencer */

	send_safe(sender);
	split(bit(sender), true);
	for (i = 0; i < 40; i++)
		send_safe(sender);
	crash(bit(sender));
	expect_view(all() & ~bit(sender), 2 * BOUND_MS,
		    "the others should continue");
}

/* The client leaves while the stream with its last unicast loses all packets. */
static void client_leaves(void)
{
	u32 client = form_with_client();
	struct sim_sock *s = sock_of(client, 0);
	u32 to = sim_index(s->peer.node), read = sock_of(to, 0)->n_read;

	tap_region(client, to, bit(rank_of(client)) | bit(rank_of(to)),
		   SIM_DROP);
	sim_unicast(s, 64);
	/* The first message may have to wait for credit. */
	run_ms(20);
	sim_leave(s);
	run_ms(between(20, 100));
	tap_end();
	run_ms(BOUND_MS);
	if (sock_of(to, 0)->n_read != read + 1 || s->base.bound)
		fail("departure",
		     "the unicast should arrive, and the client leave");
}

/* Each first transmission to the client's node is lost. The delay must not grow. */
static void client_lossy(void)
{
	u32 client = form_with_client();
	u32 sender = at_rank(rank_of(client) ? 0 : 1, 0), i, read;

	sim_delays(10 * SIM_MS);
	run_ms(3000);
	for (i = 0; i < 60 && !S.failed; i++) {
		read = sock_of(sender, 0)->n_read;
		/* At first, the stream learns the round trip. */
		if (i >= 30)
			tap(sender, client, GPE_PK_DATA, SIM_DROP);
		sim_multicast(sock_of(sender, 0), GPE_SAFE, 64);
		run_ms(1);
		tap_end();
		run_ms(300);
		sim_read(&S.node[sender], true);
		if (sock_of(sender, 0)->n_read == read)
			fail("disruption", "a safe message waits too long");
	}
}

const struct sim_scenario sim_scenarios_client[] = {
	{ "client-lossy", "a node with an idle client loses each message once",
	  3, 3, client_lossy },
	{ "client-crash", "a node with an idle client crashes", 2, 5,
	  client_crash },
	{ "client-returns", "a node with an idle client is briefly cut off", 3,
	  5, client_returns },
	{ "client-leaves", "a client leaves with a unicast in flight", 3, 5,
	  client_leaves },
	{ "member-silent", "a sender loses both a member and a client", 3, 3,
	  member_silent },
	{ 0 }
};
