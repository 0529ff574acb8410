// SPDX-License-Identifier: GPL-2.0
/* Paxos proposer: crashes and packet loss at every point of a ballot. */
#include "lib/packets.h"

static struct u_sock *s[U_NODES];
static u32 victim;	/* index of the node that dies, U32_MAX: none yet */

/* The node that sends packet number (arg >> 8) of type (arg & 0xff) dies. */
static void pick_victim(struct u_net *net, u32 from, u32 to,
			const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)to;
	(void)fate;
	if (victim != U32_MAX ||
	    host_packet_type(buf) != (net->filter_arg & 0xff))
		return;
	if (net->filter_arg >> 8)
		net->filter_arg -= 0x100;
	else
		victim = from;
}

/* The first (arg >> 8) packets of type (arg & 0xff) are lost. */
static void lossy(struct u_net *net, u32 from, u32 to,
		  const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)from;
	(void)to;
	if (host_packet_type(buf) != (net->filter_arg & 0xff) ||
	    !(net->filter_arg >> 8))
		return;
	net->filter_arg -= 0x100;
	fate->copies = 0;
}

/*
 * Wait until all live nodes share a view, then send a message from each and
 * check that all of them deliver it.
 */
static void settled(struct u_net *net, u64 tag)
{
	u32 mask = 0, i, k;

	for (i = 0; i < net->n; i++)
		mask |= (u32) !!net->node[i].host.engine << i;
	u_wait(net, u_one_view(net, mask), 20000);
	for (i = 0; i < net->n; i++)
		if (mask >> i & 1)
			u_wait(net, u_members(s[i]) == hweight64(mask), 2000);
	for (i = 0; i < net->n; i++)
		if (mask >> i & 1)
			u_push(net, s[i], GPE_TOTAL, 20, tag + i);
	for (i = 0; i < net->n; i++)
		for (k = 0; k < net->n; k++)
			if ((mask >> i & 1) && (mask >> k & 1))
				u_wait(net, u_got(s[i], tag + k), 2000);
	u_check(net);
}

static void traffic(struct u_net *net, u64 *tag)
{
	u32 i, k;

	for (k = 0; k < 5; k++)
		for (i = 0; i < net->n; i++)
			if (net->node[i].host.engine)
				u_send(net, s[i], k & 1 ? GPE_FIFO : GPE_TOTAL,
				       3000, ++*tag);
}

/*
 * Rank 4 of five dies. Another node dies when it sends packet @nr of @type in
 * the ballot that follows.
 */
static void die_at(enum gpe_pkt_type type, u32 nr)
{
	struct u_net *net = u_group(5, s);
	u64 tag = 0, end;

	victim = U32_MAX;
	net->filter = pick_victim;
	net->filter_arg = type | nr << 8;
	traffic(net, &tag);
	u_run(net, U_MS / 5);
	u_kill(net, u_at_rank(net, 4));
	end = net->now + 3000 * U_MS;
	while (victim == U32_MAX && u_turn(net, end))
		;
	net->filter = NULL;
	/* There may be no such packet if there is nothing to repair. */
	assert_true(victim != U32_MAX || type == GPE_PK_REPAIR || nr);
	if (victim != U32_MAX)
		u_kill(net, victim);
	settled(net, 100000);
	u_free(net);
}

static void gpe_proposer_tick__one_more_dies_at_each_packet(void **state)
{
	static const enum gpe_pkt_type types[] = {
		GPE_PK_PREPARE, GPE_PK_PROMISE, GPE_PK_PROPOSE, GPE_PK_READY,
		GPE_PK_ACCEPT, GPE_PK_ACCEPTED, GPE_PK_INSTALL,
		GPE_PK_REPAIR,
	};
	u32 i, nr;

	(void)state;
	for (i = 0; i < ARRAY_SIZE(types); i++)
		for (nr = 0; nr < 4; nr++)
			die_at(types[i], nr);
}

static void gpe_proposer_retransmit__each_packet_lost(void **state)
{
	enum gpe_pkt_type type;
	u32 nr;

	(void)state;
	for (type = GPE_PK_PREPARE; type <= GPE_PK_PART; type++) {
		for (nr = 1; nr < 10; nr += 4) {
			struct u_net *net = u_group(4, s);
			u64 tag = 0;

			net->filter = lossy;
			net->filter_arg = type | nr << 8;
			traffic(net, &tag);
			u_kill(net, u_at_rank(net, 3));
			settled(net, 100000);
			u_free(net);
		}
	}
}

/* Packets are lost during a formation and during an admission. */
static void gpe_proposer_retransmit__each_packet_lost_at_the_start(void **state)
{
	enum gpe_pkt_type type;
	u32 i;

	(void)state;
	for (type = GPE_PK_PREPARE; type <= GPE_PK_PART; type++) {
		struct u_net *net = u_new(4);

		net->filter = lossy;
		net->filter_arg = type | 3 << 8;
		u_supply(net, NULL);
		for (i = 0; i < 3; i++)
			u_start(net, i);
		u_wait(net, u_one_view(net, 7), 10000);
		net->filter_arg = type | 3 << 8;
		u_start(net, 3);
		u_wait(net, u_one_view(net, 15), 10000);
		u_free(net);
	}
}

/* A proposed newcomer that crashes does not block the cluster. */
static void gpe_flush_expired__newcomer_dies(void **state)
{
	struct u_net *net = u_new(4);
	u64 end;
	u32 i;

	(void)state;
	u_supply(net, NULL);
	for (i = 0; i < 3; i++)
		u_start(net, i);
	u_wait(net, u_one_view(net, 7), 5000);
	for (i = 0; i < 3; i++)
		s[i] = u_join(net, i, "g");
	u_run(net, 1000 * U_MS);
	victim = U32_MAX;
	net->filter = pick_victim;
	net->filter_arg = GPE_PK_GET;
	u_start(net, 3);
	end = net->now + 5000 * U_MS;
	while (victim == U32_MAX && u_turn(net, end))
		;
	assert_int_equal(victim, 3);
	net->filter = NULL;
	u_kill(net, 3);
	settled(net, 1);
	u_free(net);
}

static const struct gpe_node *leader;

/* Return true once the leader has added a newcomer to the proposal that it builds. */
static bool builds_admission(void)
{
	const struct gpe_proposer *proposer = &leader->cluster->proposer;

	return proposer->phase == GPE_PH_PREPARE &&
	       proposer->n > leader->ctx.ep.n;
}

/* A newcomer has no rank, so its promise would count as that of the coordinator. */
static void gpe_reasm_wanted__no_promise_of_a_newcomer(void **state)
{
	struct u_net *net = u_new(4);
	const struct gpe_proposer *proposer;
	struct gpe_pkt_ballot v = { .kind = GPE_BK_PROMISE };
	u8 promise[GPE_LEN(promise)] = {};
	struct w_pkt w;
	u32 i, senior;

	(void)state;
	u_supply(net, NULL);
	for (i = 0; i < 3; i++)
		u_start(net, i);
	u_wait(net, u_one_view(net, 7), 5000);
	senior = u_at_rank(net, 0);
	leader = net->node[senior].host.engine;
	proposer = &leader->cluster->proposer;

	/* Without memory for its value, the ballot stays in its first phase. */
	u_start(net, 3);
	gpe_shim_fail = builds_admission;
	u_wait(net, builds_admission(), 5000);

	v.closing = proposer->closing;
	v.ballot = proposer->ballot;
	v.part = promise;
	v.len = sizeof(promise);
	v.total = sizeof(promise);
	w_node = net->node[3].host.engine;
	w_open(&w, GPE_PK_PROMISE, 0);
	w_close(&w, gpe_control_ballot(w.p + GPE_WIRE_HDR, &v), 0);

	gpe_shim_fail = NULL;
	u_inject(net, senior, 3, w.p, w.len);
	assert_true(builds_admission());
	assert_false(proposer->voter[3].promised);

	u_wait(net, u_one_view(net, 15), 5000);
	u_free(net);
}

/* Dueling proposers: the highest ballot wins, and no node is left wedged. */
static void gpe_proposer_rx_nack__dueling_proposers(void **state)
{
	struct u_net *net = u_group(5, s);
	struct gpe_event ev = { .type = GPE_EV_TICK };
	u32 i;

	(void)state;
	for (i = 0; i < 5; i++)
		u_event(net, i, &ev);
	/* Bypass the election and start all ballots at the same time. */
	u_kill(net, u_at_rank(net, 4));
	for (i = 0; i < 5; i++) {
		struct gpe_node *e = net->node[i].host.engine;

		if (!e)
			continue;
		/* The engine has an output only during a step. */
		e->ctx.out = net->node[i].host.out;
		net->node[i].host.out->n = 0;
		gpe_proposer_start(e, e->ctx.ep.epoch);
		e->ctx.out = NULL;
		u_event(net, i, &ev);
	}
	settled(net, 1);
	u_free(net);
}

/* Drop all DATA to one node, so that it cannot complete the flush. */
static void no_repairs(struct u_net *net, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)from;
	if (to == net->filter_arg && host_packet_type(buf) == GPE_PK_DATA)
		fate->copies = 0;
}

static void gpe_flush_expired__one_cannot_repair(void **state)
{
	struct u_net *net = u_group(5, s);
	u32 bad = u_at_rank(net, 2), dead = u_at_rank(net, 4);
	u32 mask = 31 & ~(1 << bad) & ~(1 << dead);

	(void)state;
	net->filter = no_repairs;
	net->filter_arg = bad;
	u_push(net, s[u_at_rank(net, 1)], GPE_FIFO, 3000, 1);
	u_run(net, 5 * U_MS);
	u_kill(net, dead);
	u_wait(net, u_one_view(net, mask), 5000);
	net->filter = NULL;
	settled(net, 100);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			gpe_proposer_tick__one_more_dies_at_each_packet),
		cmocka_unit_test(gpe_proposer_retransmit__each_packet_lost),
		cmocka_unit_test(
			gpe_proposer_retransmit__each_packet_lost_at_the_start),
		cmocka_unit_test(gpe_proposer_rx_nack__dueling_proposers),
		cmocka_unit_test(gpe_flush_expired__newcomer_dies),
		cmocka_unit_test(gpe_reasm_wanted__no_promise_of_a_newcomer),
		cmocka_unit_test(gpe_flush_expired__one_cannot_repair),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
