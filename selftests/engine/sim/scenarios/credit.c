// SPDX-License-Identifier: GPL-2.0
/* Scenarios of flow control: loans, the budget, and overdrafts. */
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

/* Nodes that are idle must not keep the budget from the last one that is busy. */
static void loans_recalled(void)
{
	u32 i;

	form_group();
	for (i = 0; i < S.n_nodes; i++) {
		run_ms(GPE_CREDIT_IDLE_NS / SIM_MS);
		send_burst(i);
	}
	expect_loan(S.n_nodes - 1);
}

/* Send a message of maximum size from node @i. Return true if it is accepted in time. */
static bool send_largest(u32 i)
{
	sim_multicast(sock_of(i, 0), GPE_FIFO, GPE_MSG_MAX);
	run_ms(500);
	return !sock_of(i, 0)->pending;
}

/* The member on node 0 does not read. Each other node can send one large message. */
static void large_from_all(void)
{
	u32 i;

	form_group();
	stop_programs(bit(0));
	for (i = 1; i < S.n_nodes; i++)
		sim_multicast(sock_of(i, 0), GPE_TOTAL, GPE_MSG_MAX);
	for (i = 1; i < S.n_nodes; i++)
		expect_sent(i);

	for (i = 1; i < S.n_nodes && !S.failed; i++)
		if (send_largest(i))
			fail("credit", "a node has two overdrafts");
	resume();
}

/* An overdraft lasts while the messages are large, and no longer. */
static void large_then_small(void)
{
	u32 k;

	form_group();
	send_largest(1);
	run_ms(BOUND_MS);
	sim_multicast(sock_of(1, 0), GPE_FIFO, GPE_MSG_MAX);
	if (!S.failed && sock_of(1, 0)->submit.block == GPE_BLOCK_CREDIT)
		fail("credit", "a second large message needs a request");
	expect_sent(1);

	for (k = 0; k < 2; k++)
		send_burst(1);
	stop_programs(bit(0));
	if (fill(1) > SIM_LIMIT / 2 && !S.failed)
		fail("credit", "small messages keep an overdraft");
	resume();
}

/* Let node @i leave the group, unless its member is blocked, and join again. */
static void replace_sender(u32 i)
{
	if (S.failed || sock_of(i, 0)->pending)
		return;

	sim_leave(sock_of(i, 0));
	run_ms(BOUND_MS);
	if (!sock_of(i, 0)->base.bound)
		join_group(bit(i), 0, false);
}

/*
 * The member on node 0 does not read. The large message of a sender that has left must
 * not block its successor. But a series of senders must not fill the queue without end.
 */
static void large_senders_change(void)
{
	u32 k;

	form_group();
	stop_programs(bit(0));
	send_largest(1);
	replace_sender(1);
	if (!S.failed && !send_largest(1))
		fail("credit", "a node with nothing unread cannot send");

	for (k = 0; k < S.n_nodes && !S.failed && !sock_of(1, 0)->pending;
	     k++) {
		replace_sender(1);
		send_largest(1);
	}
	resume();
}

/*
 * One sender after the other leaves, while its large message has yet to reach a member that
 * does not read. Then all arrive, and that member's node must have counted them.
 */
static void large_in_flight(void)
{
	u32 reader, rank;

	form_group();
	reader = at_rank(S.n_nodes - 1, 0);
	stop_programs(bit(reader));

	for (rank = 1; rank < S.n_nodes - 1 && !S.failed; rank++) {
		u32 i = at_rank(rank, 0);

		tap(i, reader, GPE_PK_DATA, SIM_DROP);
		sim_multicast(sock_of(i, 0), GPE_FIFO, GPE_MSG_MAX);
		run_ms(50);
		if (!sock_of(i, 0)->pending)
			sim_leave(sock_of(i, 0));
		run_ms(20);
	}

	tap_end();
	run_ms(BOUND_MS);
	resume();
}

const struct sim_scenario sim_scenarios_credit[] = {
	{ "lone-sender", "one of many nodes sends", 5, 7, lone_sender },
	{ "slow-sender", "one of many nodes sends now and then", 5, 7,
	  slow_sender },
	{ "loans-move", "one node after the other sends, and keeps its credit",
	  7, 7, loans_move },
	{ "loans-recalled",
	  "the last of several senders needs the credit of the others", 7, 7,
	  loans_recalled },
	{ "large-from-all",
	  "all nodes send a large message to a member that does not read", 3, 7,
	  large_from_all },
	{ "large-then-small", "a sender changes from large to small messages",
	  2, 4, large_then_small },
	{ "large-senders-change",
	  "one sender after the other leaves a large message unread", 3, 4,
	  large_senders_change },
	{ "large-in-flight",
	  "senders leave before their large messages have arrived", 5, 6,
	  large_in_flight },
	{ 0 }
};
