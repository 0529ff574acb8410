// SPDX-License-Identifier: GPL-2.0
/* Scenarios of flow control: loans, the budget, and competing large messages. */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { LEN = 60000 };

/* Put a member on each node. No node has credit before it requests some. */
static void form_group(void)
{
	form_quiet_cluster();
	gpe_shim_unsolicited_max = 0;
	join_group(all(), 0, false);
}

static void expect_sent(u32 i)
{
	u32 ms;

	for (ms = 0; sock_of(i, 0)->pending && ms < BOUND_MS && !S.failed; ms++)
		run_ms(1);
	if (!S.failed && sock_of(i, 0)->pending)
		fail("V11", "a sender is blocked although all members read");
}

/* Send enough for a loan, and stop with the whole window as credit. */
static void send_burst(u32 i)
{
	u32 k;

	for (k = 0; k < 12 && !S.failed; k++) {
		sim_multicast(sock_of(i, 0), GPE_FIFO, LEN);
		expect_sent(i);
	}
	run_ms(200);
}

/* Send until node @i stays blocked. Return the bytes sent. */
static u32 fill(u32 i)
{
	struct sim_sock *s = sock_of(i, 0);
	u32 bytes = 0;

	while (!S.failed && !s->pending) {
		sim_multicast(s, GPE_FIFO, LEN);
		if (s->pending)
			run_ms(100);
		bytes += s->pending ? 0 : LEN;
	}
	return bytes;
}

static void resume(void)
{
	u32 i;

	stop_programs(0);
	for (i = 0; i < S.n_nodes; i++)
		expect_sent(i);
}

/* Check that node @i has more than its share, which is a tenth of the limit or less. */
static void expect_loan(u32 i)
{
	stop_programs(all() & ~bit(i));
	if (fill(i) < SIM_LIMIT / 5 && !S.failed)
		fail("credit", "the only sender has no more than its share");
	resume();
}

static void lone_sender(void)
{
	u32 i = sim_rand(S.n_nodes);

	form_group();
	send_burst(i);
	expect_loan(i);
}

/* The only sender never counts as busy. */
static void slow_sender(void)
{
	u32 i = sim_rand(S.n_nodes), k;

	form_group();
	for (k = 0; k < 12 && !S.failed; k++) {
		run_ms(4 * GPE_CREDIT_BUSY_NS / SIM_MS);
		sim_multicast(sock_of(i, 0), GPE_FIFO, LEN);
		expect_sent(i);
	}
	run_ms(200);
	expect_loan(i);
}

/*
 * Each node in turn is the only busy sender. Then the member on node 0 stops
 * reading, gets a large message, and all others use the credit that they have left.
 */
static void loans_move(void)
{
	u32 i;

	form_group();
	for (i = 0; i < S.n_nodes; i++) {
		send_burst(i);
		run_ms(GPE_CREDIT_IDLE_NS / SIM_MS);
	}
	stop_programs(bit(0));
	sim_multicast(sock_of(1, 0), GPE_FIFO, GPE_MSG_MAX);
	expect_sent(1);
	for (i = 2; i < S.n_nodes; i++)
		fill(i);
	run_ms(500);
	resume();
}

/* All nodes request grants at once, and each has its own first. */
static void grants_compete(void)
{
	u32 i;

	form_group();
	for (i = 0; i < S.n_nodes; i++)
		sim_multicast(sock_of(i, 0), GPE_FIFO, GPE_MSG_MAX);
	run_ms(BOUND_MS);
	resume();
}

/*
 * A sender gives up a large message when its requests are out, and goes on with small
 * ones. Another node needs the grants.
 */
static void grant_abandoned(void)
{
	u32 i = sim_rand(S.n_nodes), other = (i + 1) % S.n_nodes, ms;

	form_group();
	sim_multicast(sock_of(i, 0), GPE_FIFO, GPE_MSG_MAX);
	if (sock_of(i, 0)->pending)
		gpe_buf_put(sock_of(i, 0)->submit.buf);
	sock_of(i, 0)->pending = false;
	run_ms(50);
	sim_multicast(sock_of(other, 0), GPE_FIFO, GPE_MSG_MAX);
	for (ms = 0; ms < 3000 && sock_of(other, 0)->pending; ms += 50) {
		if (!sock_of(i, 0)->pending)
			sim_multicast(sock_of(i, 0), GPE_FIFO, 10);
		run_ms(50);
	}
	if (!S.failed && sock_of(other, 0)->pending)
		fail("V11", "an abandoned grant blocks another node");
}

const struct sim_scenario sim_scenarios_credit[] = {
	{ "lone-sender", "one of many nodes sends", 5, 7, lone_sender },
	{ "slow-sender", "one of many nodes sends now and then", 5, 7,
	  slow_sender },
	{ "loans-move", "one node after the other sends, and keeps its credit",
	  7, 7, loans_move },
	{ "grants-compete", "all nodes send a large message at once", 3, 4,
	  grants_compete },
	{ "grant-abandoned", "a sender gives up a large message", 2, 4,
	  grant_abandoned },
	{ 0 }
};
