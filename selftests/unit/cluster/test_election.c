// SPDX-License-Identifier: GPL-2.0
/* Quorum, leader election, clique selection and formation. */
#include "lib/cluster.h"

static struct u_sock *s[U_NODES];

/* ---- tables ---- */

/* Return a view of @n nodes with @votes, or one each, of a record with @total votes. */
static struct gpe_epoch epoch_of(u32 n, const u32 *votes, u32 total)
{
	struct gpe_epoch ep = { .epoch = 1,
				.n = n,
				.record_votes = { total, total } };
	u32 i, side;

	for (i = 0; i < n; i++)
		gpe_for_each_side(side)
			ep.nodes[i].votes[side] = votes ? votes[i] : 1;
	return ep;
}

static void gpe_quorum__one_vote_each(void **state)
{
	u32 n;
	u64 mask;

	(void)state;
	for (n = 1; n <= 6; n++) {
		struct gpe_epoch ep = epoch_of(n, NULL, n);

		for (mask = 0; mask < 1ULL << n; mask++) {
			u32 have = hweight64(mask);
			bool tie = n == 2 && mask == 1;

			assert_int_equal(gpe_quorum(&ep, U_SET(mask)),
					 2 * have > n || tie);
			/* A set and its complement never both have a quorum. */
			assert_false(
				gpe_quorum(&ep, U_SET(mask)) &&
				gpe_quorum(&ep, gpe_set_minus(gpe_all(&ep),
							      U_SET(mask))));
		}
	}
}

static void gpe_quorum__votes_differ(void **state)
{
	static const struct {
		u32 n, votes[5];
		u64 mask;
		bool quorum;
	} c[] = {
		{ 3, { 0, 1, 1 }, 1, false },
		{ 3, { 0, 1, 1 }, 2, true },	/* lowest with a vote */
		{ 3, { 0, 1, 1 }, 4, false },
		{ 3, { 0, 1, 1 }, 5, false },
		{ 3, { 0, 1, 1 }, 6, true },
		{ 3, { 0, 0, 0 }, 7, false },	/* no node has a vote */
		{ 3, { 3, 1, 1 }, 1, true },
		{ 3, { 3, 1, 1 }, 6, false },
		{ 4, { 2, 1, 1, 2 }, 1 + 2, false },
		{ 4, { 2, 1, 1, 2 }, 4 + 8, false },
		{ 5, { 16, 16, 16, 16, 16 }, 0x1c, true },
		{ 5, { 16, 16, 16, 16, 16 }, 0x3, false },
		{ 2, { 0, 1 }, 2, true },
		{ 2, { 1, 0 }, 1, true },
		{ 2, { 1, 0 }, 2, false },
	};
	u32 i;

	(void)state;
	for (i = 0; i < ARRAY_SIZE(c); i++) {
		struct gpe_epoch ep = epoch_of(c[i].n, c[i].votes, 0);

		ep.record_votes[GPE_OLD] = gpe_votes(&ep, gpe_all(&ep));
		if (gpe_quorum(&ep, U_SET(c[i].mask)) != c[i].quorum)
			fail_msg("case %u", i);
	}
}

static void gpe_quorum__absent_hosts_count(void **state)
{
	u32 n, total;
	u64 mask;

	(void)state;
	for (n = 1; n <= 5; n++) {
		for (total = max(n, 3U); total <= 8; total++) {
			struct gpe_epoch ep = epoch_of(n, NULL, total);

			for (mask = 0; mask < 1ULL << n; mask++)
				assert_int_equal(gpe_quorum(&ep, U_SET(mask)),
						 2 * (u32)hweight64(mask) > total);
		}
	}
}

/* Three hosts become the pair of the ranks 1 and 2. */
static void gpe_quorum__joint_record(void **state)
{
	struct gpe_epoch ep = epoch_of(3, NULL, 3);
	u64 mask;

	(void)state;
	ep.joint = true;
	ep.nodes[0].votes[GPE_NEW] = 0;
	ep.record_votes[GPE_NEW] = 2;
	for (mask = 0; mask < 8; mask++) {
		assert_int_equal(gpe_quorum(&ep, U_SET(mask)),
				 mask == 3 || mask >= 6);
		assert_int_equal(gpe_strict_majority(&ep, U_SET(mask)), mask >= 6);
		assert_int_equal(gpe_meets_all_majorities(&ep, U_SET(mask)),
				 mask == 3 || mask >= 5);
	}
}

static void gpe_votes__of_all_64(void **state)
{
	struct gpe_epoch ep = epoch_of(64, NULL, 64);

	(void)state;
	assert_int_equal(gpe_votes(&ep, gpe_all(&ep)), 64);
	assert_int_equal(gpe_votes(&ep, gpe_set_of(63)), 1);
	assert_false(gpe_quorum(&ep, U_SET(0xffffffffULL)));
	assert_false(gpe_quorum(&ep, U_SET(0xffffffffULL << 32)));
	assert_true(gpe_quorum(&ep, U_SET(0x1ffffffffULL << 31)));
}

static void gpe_proposer_back_off__doubles_up_to_a_bound(void **state)
{
	struct u_net *net = u_new(1);
	struct gpe_node *node;
	u64 base = GPE_BACKOFF_MIN_NS;
	u32 i;

	(void)state;
	u_start_alone(net, 0);
	node = net->node[0].host.engine;
	for (i = 0; i < 12; i++) {
		u64 ns;

		gpe_proposer_back_off(node);
		ns = node->cluster->elect.backoff_until - node->ctx.now;
		assert_true(ns >= base && ns < 3 * base);
		base = min(2 * base, GPE_BACKOFF_MAX_NS / 2);
	}
	u_free(net);
}

/* ---- leader election and clique selection ---- */

static void expect_view(struct u_net *net, u32 mask, u64 ms)
{
	u32 i;

	u_wait(net, u_one_view(net, mask), ms);
	for (i = 0; i < net->n; i++)
		if (mask >> i & 1)
			u_wait(net, u_members(s[i]) == hweight64(mask), 1000);
}

static u32 bit(u32 i)
{
	return 1 << i;
}

static void gpe_election_check_epoch__one_of_three_dies(void **state)
{
	struct u_net *net = u_group(3, s);
	u32 dead = u_at_rank(net, 2), i;
	u64 at;

	(void)state;
	u_kill(net, dead);
	at = net->now;
	expect_view(net, 7 & ~bit(dead), 600);
	assert_true(net->now - at > 200 * U_MS);
	for (i = 0; i < 3; i++) {
		const struct gpe_view *v;

		if (i == dead)
			continue;
		v = u_last_view(s[i])->view;
		assert_int_equal(v->n_left, 1);
		assert_int_equal(v->m[2].reason, GPE_REASON_NODE_DOWN);
	}
	u_check(net);
	u_free(net);
}

static void gpe_election_check_epoch__most_senior_dies(void **state)
{
	struct u_net *net = u_group(3, s);
	u32 dead = u_at_rank(net, 0);

	(void)state;
	u_kill(net, dead);
	expect_view(net, 7 & ~bit(dead), 600);
	u_check(net);
	u_free(net);
}

static void gpe_election_check_epoch__two_of_five_die(void **state)
{
	struct u_net *net = u_group(5, s);
	u32 a = u_at_rank(net, 0), b = u_at_rank(net, 3);

	(void)state;
	u_kill(net, a);
	u_kill(net, b);
	expect_view(net, 31 & ~bit(a) & ~bit(b), 2000);
	u_check(net);
	u_free(net);
}

static void gpe_goodbye_rx__node_left_at_once(void **state)
{
	struct u_net *net = u_group(3, s);
	u32 gone = u_at_rank(net, 1), i;

	(void)state;
	u_goodbye(net, gone);
	expect_view(net, 7 & ~bit(gone), 100);
	for (i = 0; i < 3; i++)
		if (i != gone)
			assert_int_equal(u_last_view(s[i])->view->m[2].reason,
					 GPE_REASON_NODE_LEFT);
	assert_true(u_state_is(net, gone, GPE_ST_STOPPED));
	assert_int_equal(u_send(net, s[gone], GPE_FIFO, 1, 1), -EPIPE);
	u_check(net);
	u_free(net);
}

/*
 * Break a link in both directions (@dir 0), from the senior (1) or from the
 * junior (2). Return the rank that is excluded.
 */
static u32 break_link(u32 senior, u32 junior, u32 dir)
{
	struct u_net *net = u_group(3, s);
	u32 a = u_at_rank(net, senior), b = u_at_rank(net, junior), out;

	net->cut[a][b] = dir != 2;
	net->cut[b][a] = dir != 1;
	assert_true(u_until(net, u_one_view(net, 7 & ~bit(b)) ||
			    u_one_view(net, 7 & ~bit(a)), 4000));
	out = u_one_view(net, 7 & ~bit(b)) ? b : a;
	expect_view(net, 7 & ~bit(out), 1000);
	u_run(net, 1000 * U_MS);
	assert_true(u_one_view(net, 7 & ~bit(out)));
	u_link(net, a, b, true);
	expect_view(net, 7, 10000);
	u_check(net);
	u_free(net);
	return out == b ? junior : senior;
}

static void gpe_cluster_asymmetric__junior_is_excluded(void **state)
{
	u32 dir;

	(void)state;
	for (dir = 0; dir < 3; dir++) {
		assert_int_equal(break_link(1, 2, dir), 2);
		assert_int_equal(break_link(0, 2, dir), 2);
		assert_int_equal(break_link(0, 1, dir), 1);
	}
}

/* The most senior clique has no quorum, so the next one is chosen. */
static void gpe_clique_select__next_choice_by_rank(void **state)
{
	struct u_net *net = u_group(5, s);
	u32 r[5], i;

	(void)state;
	for (i = 0; i < 5; i++)
		r[i] = u_at_rank(net, i);
	for (i = 2; i < 5; i++)
		u_link(net, r[1], r[i], false);
	expect_view(net, 31 & ~bit(r[1]), 5000);
	u_check(net);
	u_free(net);
}

/* One node has lost its links to two others; excluding it keeps more votes. */
static void gpe_clique_select__maximizes_votes(void **state)
{
	struct u_net *net = u_group(6, s);
	u32 r[6], i;

	(void)state;
	for (i = 0; i < 6; i++)
		r[i] = u_at_rank(net, i);
	u_link(net, r[1], r[2], false);
	net->cut[r[3]][r[1]] = true;
	expect_view(net, 63 & ~bit(r[1]), 5000);
	u_check(net);
	u_free(net);
}

/* The search terminates when many broken links create many cliques. */
static void gpe_clique_select__bounded(void **state)
{
	struct u_net *net = u_group(8, s);
	struct gpe_node *node = net->node[u_at_rank(net, 0)].host.engine;
	u32 i, k;

	(void)state;
	/* These seven nodes contain no clique of three. */
	for (i = 1; i < 8; i++)
		for (k = 1; k < 8; k++)
			if ((i + k) % 2 == 0 && i != k)
				u_link(net, u_at_rank(net, i),
				       u_at_rank(net, k), false);
	u_wait(net, !node->quorate, 1000);
	u_wait(net, node->ctx.state == GPE_ST_SUSPENDED, 1000);
	for (i = 0; i < 8; i++)
		for (k = 0; k < 8; k++)
			if (i != k)
				u_link(net, i, k, true);
	expect_view(net, 255, 10000);
	u_check(net);
	u_free(net);
}

/* Every node reaches a quorum, but no clique is a quorum. */
static void gpe_clique_select__needs_a_clique(void **state)
{
	struct u_net *net = u_group(5, s);
	u64 was = u_count(net, 0, GPE_CNT_BALLOTS);
	u32 i, k;

	(void)state;
	for (i = 0; i < 5; i++)
		for (k = 0; k < i; k++)
			if (i - k == 2 || i - k == 3)
				u_link(net, i, k, false);
	for (i = 0; i < 5; i++)
		u_wait(net, u_recs(s[i], GPE_REC_SUSPENDED) == 1, 6000);
	/* Ballots may have begun before all links were known to be bad. */
	assert_in_range(u_count(net, 0, GPE_CNT_BALLOTS) - was, 0, 2);
	assert_int_equal(u_send(net, s[0], GPE_FIFO, 10, 1), -EAGAIN);
	for (i = 0; i < 5; i++)
		for (k = 0; k < i; k++)
			u_link(net, i, k, true);
	expect_view(net, 31, 5000);
	for (i = 0; i < 5; i++)
		u_push(net, s[i], GPE_TOTAL, 10, 1 + i);
	for (i = 0; i < 5; i++)
		u_wait(net, u_msgs(s[i]) == 5, 1000);
	u_check(net);
	u_free(net);
}

/* No node waits for a senior that has only one link and so cannot lead. */
static void gpe_unlinked_senior_leads__not_without_a_quorum(void **state)
{
	struct u_net *net = u_group(5, s);
	u32 lone = u_at_rank(net, 0), i;

	(void)state;
	for (i = 1; i < 4; i++)
		u_link(net, lone, u_at_rank(net, i), false);
	expect_view(net, 31 & ~bit(lone), 600);
	u_check(net);
	u_free(net);
}

/* A node that receives nothing starts no ballot, even if its packets arrive. */
static void gpe_ranks_reachable__no_ballot_without_reception(void **state)
{
	struct u_net *net = u_group(3, s);
	u32 no_rx = u_at_rank(net, 0), i;
	u64 was = u_count(net, no_rx, GPE_CNT_BALLOTS);

	(void)state;
	for (i = 0; i < 3; i++)
		net->cut[i][no_rx] = i != no_rx;
	u_run(net, 3000 * U_MS);
	assert_int_equal(u_count(net, no_rx, GPE_CNT_BALLOTS), was);
	assert_true(u_one_view(net, 7 & ~bit(no_rx)));
	u_check(net);
	u_free(net);
}

/*
 * A node whose packets are all lost starts at most one ballot, before the
 * heartbeats of its peers report the loss.
 */
static void gpe_ranks_reachable__no_ballot_without_transmission(void **state)
{
	struct u_net *net = u_group(3, s);
	u32 no_tx = u_at_rank(net, 0), i;
	u64 was = u_count(net, no_tx, GPE_CNT_BALLOTS);

	(void)state;
	for (i = 0; i < 3; i++)
		net->cut[no_tx][i] = i != no_tx;
	u_run(net, 3000 * U_MS);
	assert_true(u_count(net, no_tx, GPE_CNT_BALLOTS) <= was + 1);
	assert_true(u_one_view(net, 7 & ~bit(no_tx)));
	u_check(net);
	u_free(net);
}

/* Delay INSTALL by filter_arg ns, so that heartbeats overtake it. */
static void late_install(struct u_net *net, u32 from, u32 to,
			 const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)from;
	(void)to;
	if (host_packet_type(buf) == GPE_PK_INSTALL)
		fate->delay_ns += net->filter_arg;
}

/*
 * A node that sees the next epoch requests the decision, and starts no ballot.
 */
static void gpe_led_by_other__heartbeat_overtakes_install(void **state)
{
	struct u_net *net = u_group(4, s);
	u32 dead = u_at_rank(net, 3), i;
	u64 sum = 0, was = 0;

	(void)state;
	for (i = 0; i < 4; i++)
		was += i == dead ? 0 : u_count(net, i, GPE_CNT_BALLOTS);
	net->filter = late_install;
	net->filter_arg = 150 * U_MS;
	u_kill(net, dead);
	expect_view(net, 15 & ~bit(dead), 1500);
	for (i = 0; i < 4; i++)
		sum += i == dead ? 0 : u_count(net, i, GPE_CNT_BALLOTS);
	assert_int_equal(sum, was + 1);
	u_check(net);
	u_free(net);
}

/* A lost peer is reported at once, so the next in rank need not wait. */
static void gpe_path_set_up__junior_takes_over_at_once(void **state)
{
	struct u_net *net = u_group(3, s);
	u32 a = u_at_rank(net, 0), b = u_at_rank(net, 1), c = u_at_rank(net, 2);

	(void)state;
	/* Both survivors detect the crash at about the same time. */
	u_kill(net, a);
	u_wait(net,
	       !net->node[b].host.engine->path[a].up &&
		       !net->node[c].host.engine->path[a].up,
	       500);
	u_wait(net, !u_state_is(net, b, GPE_ST_NORMAL), 2);
	u_check(net);
	u_free(net);
}

/* The best clique excludes the senior, so another node must propose. */
static void gpe_is_preferred_leader__best_connected_leads(void **state)
{
	struct u_net *net = u_group(5, s);
	u32 senior = u_at_rank(net, 0);

	(void)state;
	u_link(net, senior, u_at_rank(net, 1), false);
	net->cut[senior][u_at_rank(net, 2)] = true;
	expect_view(net, 31 & ~bit(senior), 1500);
	u_check(net);
	u_free(net);
}

static void gpe_is_preferred_leader__lowest_rank_leads(void **state)
{
	struct u_net *net = u_group(4, s);
	u32 r[4], i;
	u64 was[4];

	(void)state;
	for (i = 0; i < 4; i++) {
		r[i] = u_at_rank(net, i);
		was[i] = u_count(net, r[i], GPE_CNT_BALLOTS);
	}
	u_kill(net, r[3]);
	expect_view(net, 15 & ~bit(r[3]), 1000);
	assert_int_equal(u_count(net, r[0], GPE_CNT_BALLOTS), was[0] + 1);
	assert_int_equal(u_count(net, r[1], GPE_CNT_BALLOTS), was[1]);
	assert_int_equal(u_count(net, r[2], GPE_CNT_BALLOTS), was[2]);
	u_free(net);
}

static void gpe_quorum__senior_of_two_survives(void **state)
{
	struct u_net *net = u_group(2, s);
	u32 a = u_at_rank(net, 0), b = u_at_rank(net, 1);

	(void)state;
	u_link(net, a, b, false);
	expect_view(net, bit(a), 2000);
	u_run(net, 2000 * U_MS);
	assert_true(u_one_view(net, bit(a)));
	assert_true(u_state_is(net, b, GPE_ST_SUSPENDED));
	u_link(net, a, b, true);
	expect_view(net, 3, 5000);
	u_check(net);
	u_free(net);
}

static void gpe_quorum__four_halved(void **state)
{
	struct u_net *net = u_group(4, s);
	u32 r[4], i, k;

	(void)state;
	for (i = 0; i < 4; i++)
		r[i] = u_at_rank(net, i);
	for (i = 0; i < 4; i++)
		for (k = 0; k < 4; k++)
			if ((i == 0 || i == 3) != (k == 0 || k == 3))
				u_link(net, r[i], r[k], false);
	for (i = 0; i < 4; i++)
		u_wait(net, u_state_is(net, i, GPE_ST_SUSPENDED), 2000);
	for (i = 0; i < 4; i++)
		for (k = 0; k < 4; k++)
			u_link(net, i, k, true);
	expect_view(net, 15, 5000);
	u_check(net);
	u_free(net);
}

static void gpe_cluster_suspend__minority_suspends_and_rejoins(void **state)
{
	struct u_net *net = u_group(3, s);
	u32 lone = u_at_rank(net, 2), i, other = u_at_rank(net, 1);
	u64 inc = net->node[lone].host.engine->ctx.inc;

	(void)state;
	u_isolate(net, lone, true);
	u_wait(net, u_recs(s[lone], GPE_REC_SUSPENDED) == 1, 1500);
	u_wait(net, u_state_is(net, lone, GPE_ST_SUSPENDED), 1500);
	assert_int_equal(u_reason(net, lone), GPE_NODE_REASON_NO_QUORUM);
	assert_int_equal(u_send(net, s[lone], GPE_FIFO, 10, 1), -EAGAIN);
	assert_int_equal(s[lone]->block, GPE_BLOCK_SUSPENDED);
	expect_view(net, 7 & ~bit(lone), 1000);
	u_push(net, s[other], GPE_TOTAL, 10, 5);
	u_run(net, 2000 * U_MS);
	assert_false(u_got(s[lone], 5));

	u_isolate(net, lone, false);
	expect_view(net, 7, 5000);
	assert_true(net->node[lone].host.engine->ctx.inc != inc);
	assert_true(s[lone]->base.bound && s[lone]->base.attached);
	assert_int_equal(u_recs(s[lone], GPE_REC_SUSPENDED), 1);
	for (i = 0; i < 3; i++)
		u_push(net, s[i], GPE_TOTAL, 10, 100 + i);
	for (i = 0; i < 3; i++)
		u_wait(net, u_got(s[i], 100) && u_got(s[i], 101) &&
			    u_got(s[i], 102), 1000);
	u_check(net);
	u_free(net);
}

/* A partition shorter than the detection time changes nothing. */
static void gpe_cluster_suspend__healed_in_time(void **state)
{
	struct u_net *net = u_group(3, s);
	u32 lone = u_at_rank(net, 1), i;
	u64 epoch = net->node[0].host.engine->ctx.ep.epoch;

	(void)state;
	u_isolate(net, lone, true);
	u_run(net, 150 * U_MS);
	u_isolate(net, lone, false);
	u_run(net, 1000 * U_MS);
	assert_true(u_one_view(net, 7));
	assert_int_equal(net->node[0].host.engine->ctx.ep.epoch, epoch);
	for (i = 0; i < 3; i++)
		assert_int_equal(u_members(s[i]), 3);
	u_free(net);
}

/* All nodes are suspended, and then the partition heals. */
static void gpe_cluster_suspend__full_partition_heals(void **state)
{
	struct u_net *net = u_group(3, s);
	u32 i;

	(void)state;
	for (i = 0; i < 3; i++)
		u_isolate(net, i, true);
	for (i = 0; i < 3; i++)
		u_wait(net, u_recs(s[i], GPE_REC_SUSPENDED) == 1, 2000);
	for (i = 0; i < 3; i++)
		u_isolate(net, i, false);
	expect_view(net, 7, 10000);
	for (i = 0; i < 3; i++)
		u_push(net, s[i], GPE_TOTAL, 10, 1 + i);
	for (i = 0; i < 3; i++)
		u_wait(net, u_msgs(s[i]) == 3, 1000);
	u_check(net);
	u_free(net);
}

/* ---- formations ---- */

static void gpe_founders_suffice__half_is_not_enough(void **state)
{
	struct u_net *net = u_new(4);

	(void)state;
	u_supply(net, NULL);
	u_start(net, 0);
	u_start(net, 1);
	u_run(net, 5000 * U_MS);
	assert_true(u_state_is(net, 0, GPE_ST_JOINING));
	assert_true(u_state_is(net, 1, GPE_ST_JOINING));
	u_start(net, 3);
	u_wait(net, u_one_view(net, 11), 5000);
	u_start(net, 2);
	u_wait(net, u_one_view(net, 15), 5000);
	u_free(net);
}

static void gpe_election_check_formation__not_before_its_time(void **state)
{
	struct u_net *net = u_new(2);
	u64 at = net->now;

	(void)state;
	u_start(net, 0);
	u_start(net, 1);
	u_wait(net, u_one_view(net, 3), 5000);
	assert_true(net->now - at >= GPE_FORMATION_NS);
	assert_true(net->now - at < GPE_FORMATION_NS + 500 * U_MS);
	/* The first epoch gets its number from the wall clock. */
	assert_true(net->node[0].host.engine->ctx.ep.epoch >
		    1700000000ULL * 1000 * U_MS);
	u_free(net);
}

static void gpe_newcomer_pending__arrivals_are_gathered(void **state)
{
	struct u_net *net = u_new(5);
	u64 was;
	u32 i;

	(void)state;
	u_supply(net, NULL);
	for (i = 0; i < 3; i++)
		u_start(net, i);
	u_wait(net, u_one_view(net, 7), 5000);
	u_run(net, 1000 * U_MS);
	was = u_count(net, 0, GPE_CNT_VIEW_CHANGES);
	u_start(net, 3);
	u_run(net, 20 * U_MS);
	u_start(net, 4);
	u_wait(net, u_one_view(net, 31), 2000);
	assert_true(u_count(net, 0, GPE_CNT_VIEW_CHANGES) - was <= 2);
	u_free(net);
}

static void gpe_flap_account__hold_off_doubles(void **state)
{
	struct u_net *net = u_group(3, s);
	u32 flapper = u_at_rank(net, 2), other = u_at_rank(net, 0), i;
	struct gpe_peer_info info;
	u64 gap = 0, at, until;

	(void)state;
	for (i = 0; i < 4; i++) {
		u_kill(net, flapper);
		u_wait(net, u_one_view(net, 7 & ~bit(flapper)), 2000);
		at = net->now;
		u_start(net, flapper);
		u_run(net, 100 * U_MS);
		gpe_peer_info(net->node[other].host.engine, flapper, &info);
		assert_true(info.up && !info.in_view);
		until = info.holddown_until;
		u_wait(net, u_one_view(net, 7), 60000);
		assert_true(net->now >= until && net->now < until + 1000 * U_MS);
		gpe_peer_info(net->node[other].host.engine, flapper, &info);
		assert_int_equal(info.holddown_until, 0);
		if (i > 1)
			assert_true(net->now - at > gap);
		gap = net->now - at;
	}
	assert_true(gap > 4000 * U_MS);
	u_free(net);
}

/* A split brain, caused by forcing a record while the other hosts are running. */
static void gpe_resolve_split_brain__lower_generation_yields(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_record *alone = u_record_new(net, (u8[]){ U_UNLISTED, U_UNLISTED, 1 });
	u32 i;

	(void)state;
	u_isolate(net, 2, true);
	u_wait(net, u_state_is(net, 2, GPE_ST_SUSPENDED), 3000);
	alone->params[GPE_NEW].open = true;
	assert_int_equal(u_record(net, 2, GPE_RECORD_FORCE, alone), 0);
	free(alone);
	u_wait(net, u_one_view(net, 3) && u_one_view(net, 4), 10000);
	for (i = 0; i < 3; i++)
		s[i] = u_join(net, i, "g");
	u_wait(net, u_members(s[0]) == 2 && u_members(s[2]) == 1, 1000);
	u_isolate(net, 2, false);
	expect_view(net, 7, 10000);
	assert_int_equal(u_recs(s[2], GPE_REC_SUSPENDED), 0);
	assert_int_equal(u_recs(s[0], GPE_REC_SUSPENDED), 1);
	u_check(net);
	u_free(net);
}

/*
 * A node with a majority of the votes restarts with its wall clock an hour
 * behind, as on boards without a battery. While partitioned it forms a new
 * component with a lower epoch number. The other node must still yield to it.
 */
static void gpe_component_reformed__wall_clock_is_slow(void **state)
{
	struct u_net *net = u_new(2);
	u64 alone;
	u32 i;

	(void)state;
	u_supply(net, (u8[]){ 1, 3 });
	for (i = 0; i < 2; i++)
		u_start(net, i);
	u_wait(net, u_one_view(net, 3), 5000);
	/* Node 1 continues alone, in an epoch that node 0 never sees. */
	u_isolate(net, 1, true);
	u_wait(net, u_one_view(net, 2), 5000);
	alone = net->node[1].host.engine->ctx.ep.epoch;
	u_kill(net, 1);
	u_wait(net, u_state_is(net, 0, GPE_ST_SUSPENDED), 3000);
	u_run(net, 10 * U_MS);
	net->node[1].wall_behind = 3600000 * U_MS;
	u_start(net, 1);
	u_wait(net, u_one_view(net, 2), 5000);
	assert_true(net->node[1].host.engine->ctx.ep.epoch <
		    net->node[0].host.engine->ctx.ep.epoch);
	u_isolate(net, 1, false);
	u_wait(net, u_one_view(net, 3), 5000);
	assert_true(net->node[0].host.engine->ctx.ep.epoch > alone);
	u_free(net);
}

static void gpe_admission_due__votes_change_with_a_view(void **state)
{
	struct u_net *net = u_group(3, s);
	struct gpe_record *rec = u_record_new(net, (u8[]){ 1, 3, 1 });
	u32 views[3], i;

	(void)state;
	for (i = 0; i < 3; i++)
		views[i] = u_recs(s[i], GPE_REC_VIEW);
	assert_int_equal(u_record(net, 1, GPE_RECORD_CHANGE, rec), 0);
	free(rec);
	u_wait(net, gpe_votes(&net->node[0].host.engine->ctx.ep, U_SET(7)) == 5,
	       3000);
	u_wait(net, u_one_view(net, 7), 1000);
	u_push(net, s[0], GPE_TOTAL, 10, 1);
	/*
	 * A group whose members are the same keeps its view. A new view would
	 * have preceded this message.
	 */
	for (i = 0; i < 3; i++) {
		u_wait(net, u_got(s[i], 1), 1000);
		assert_int_equal(u_recs(s[i], GPE_REC_VIEW), views[i]);
	}
	/* Now this node is a quorum by itself. */
	u_isolate(net, 1, true);
	expect_view(net, 2, 3000);
	u_check(net);
	u_free(net);
}

/*
 * The proposer restarts after the promises, and so is no longer in the epoch.
 */
static void gpe_led_by_other__proposer_restarts(void **state)
{
	struct u_net *net = u_group(5, s);

	(void)state;
	u_kill(net, 4);
	u_wait(net, u_state_is(net, 1, GPE_ST_WEDGED) &&
		    u_state_is(net, 2, GPE_ST_WEDGED), 2000);
	u_kill(net, 0);
	/* The next in rank misses the restart, and waits. */
	u_link(net, 0, 1, false);
	u_start(net, 0);
	u_run(net, 500 * U_MS);
	u_link(net, 0, 1, true);
	u_wait(net, u_one_view(net, 15), 20000);
	u_check(net);
	u_free(net);
}

/* Drop the ACCEPT packets of node filter_arg. */
static void drop_accept(struct u_net *net, u32 from, u32 to,
			const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)to;
	if (from == net->filter_arg && host_packet_type(buf) == GPE_PK_ACCEPT)
		fate->copies = 0;
}

/*
 * Four of five nodes are suspended in two pairs. The senior of one pair accepts
 * a formation with the fifth node, which fails. The other three then continue
 * the old component. The senior has left it, and must rejoin.
 */
static void
gpe_cluster_needs_decision__left_for_a_formation_that_failed(void **state)
{
	struct u_net *net = u_group(5, s);
	u32 r[5], i, k;

	(void)state;
	for (i = 0; i < 5; i++)
		r[i] = u_at_rank(net, i);
	u_crash(net, r[4]);
	expect_view(net, 31 & ~bit(r[4]), 2000);
	for (i = 0; i < 2; i++)
		for (k = 2; k < 4; k++)
			u_link(net, r[i], r[k], false);
	for (i = 2; i < 4; i++)
		u_link(net, r[i], r[4], false);
	for (i = 0; i < 4; i++)
		u_wait(net, u_state_is(net, r[i], GPE_ST_SUSPENDED), 3000);
	net->filter = drop_accept;
	net->filter_arg = r[0];
	u_start(net, r[4]);
	u_wait(net, net->node[r[0]].host.engine->left_cluster, 5000);
	u_isolate(net, r[0], true);
	net->filter = NULL;
	for (k = 2; k < 4; k++) {
		u_link(net, r[1], r[k], true);
		u_link(net, r[4], r[k], true);
	}
	u_wait(net, u_one_view(net, 31 & ~bit(r[0])), 20000);
	assert_true(net->node[r[0]].host.engine->left_cluster);
	u_isolate(net, r[0], false);
	u_wait(net, u_one_view(net, 31), 10000);
	u_check(net);
	u_free(net);
}

static void drop_ready(struct u_net *n, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)n;
	(void)to;
	if (from == 1 && host_packet_type(buf) == GPE_PK_READY)
		fate->copies = 0;
}

/* A ballot whose newcomer has restarted is retried without a flush timeout. */
static void gpe_flush_check_gone__restart_retries_ballot(void **state)
{
	struct u_net *net = u_cluster(3);
	u64 at;

	(void)state;
	u_run(net, 1000 * U_MS);
	u_kill(net, 2);
	u_wait(net, u_one_view(net, 3), 2000);
	u_run(net, 1000 * U_MS);
	u_start(net, 2);
	u_wait(net,
	       net->node[0].host.engine->cluster->proposer.phase ==
		       GPE_PH_FLUSH,
	       5000);
	/* The newcomer restarts now, and another node is not ready yet. */
	net->filter = drop_ready;
	u_kill(net, 2);
	u_start(net, 2);
	at = net->now;
	u_run(net, 100 * U_MS);
	assert_true(
		gpe_set_empty(net->node[0].host.engine->cluster->flush_failed));
	net->filter = NULL;
	u_wait(net, u_one_view(net, 3), 2000);
	assert_true(net->now - at < 200 * U_MS);
	u_wait(net, u_one_view(net, 7), 10000);
	u_free(net);
}

enum { SLOW = 3, LISTENER = 0 };

/* Of the packets of SLOW, only heartbeats arrive: at LISTENER, one in 200 ms. */
static void slow_uplink(struct u_net *net, u32 from, u32 to,
			const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	if (from != SLOW)
		return;
	if (to != LISTENER || host_packet_type(buf) != GPE_PK_HB) {
		fate->copies = 0;
		return;
	}

	net->filter_arg = max(net->filter_arg + 200 * U_MS, net->now);
	fate->delay_ns = net->filter_arg - net->now;
}

static void gpe_primary_reachable__old_heartbeats_of_excluded_node(void **state)
{
	struct u_net *net = u_cluster(4);
	u32 i;

	(void)state;
	u_run(net, 500 * U_MS);
	net->filter = slow_uplink;
	u_wait(net, u_one_view(net, 7), 3000);
	u_kill(net, SLOW);

	/* The restarted nodes need the vote of LISTENER. */
	for (i = 1; i < SLOW; i++) {
		u_crash(net, i);
		u_start(net, i);
		/* The wait for forgotten grants would outlast the old heartbeats. */
		net->node[i].host.engine->detect->lease.started_ns -= 3000 * U_MS;
	}
	u_wait(net, u_one_view(net, 7), 2500);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			gpe_primary_reachable__old_heartbeats_of_excluded_node),
		cmocka_unit_test(gpe_quorum__joint_record),
		cmocka_unit_test(gpe_votes__of_all_64),
		cmocka_unit_test(gpe_quorum__one_vote_each),
		cmocka_unit_test(gpe_quorum__votes_differ),
		cmocka_unit_test(gpe_quorum__senior_of_two_survives),
		cmocka_unit_test(gpe_quorum__four_halved),
		cmocka_unit_test(gpe_quorum__absent_hosts_count),
		cmocka_unit_test(
			gpe_ranks_reachable__no_ballot_without_reception),
		cmocka_unit_test(
			gpe_ranks_reachable__no_ballot_without_transmission),
		cmocka_unit_test(gpe_cluster_asymmetric__junior_is_excluded),
		cmocka_unit_test(
			gpe_unlinked_senior_leads__not_without_a_quorum),
		cmocka_unit_test(gpe_clique_select__next_choice_by_rank),
		cmocka_unit_test(gpe_clique_select__maximizes_votes),
		cmocka_unit_test(gpe_clique_select__bounded),
		cmocka_unit_test(gpe_clique_select__needs_a_clique),
		cmocka_unit_test(gpe_newcomer_pending__arrivals_are_gathered),
		cmocka_unit_test(gpe_admission_due__votes_change_with_a_view),
		cmocka_unit_test(gpe_proposer_back_off__doubles_up_to_a_bound),
		cmocka_unit_test(gpe_is_preferred_leader__best_connected_leads),
		cmocka_unit_test(gpe_is_preferred_leader__lowest_rank_leads),
		cmocka_unit_test(gpe_led_by_other__heartbeat_overtakes_install),
		cmocka_unit_test(gpe_path_set_up__junior_takes_over_at_once),
		cmocka_unit_test(gpe_election_check_epoch__one_of_three_dies),
		cmocka_unit_test(gpe_election_check_epoch__most_senior_dies),
		cmocka_unit_test(gpe_election_check_epoch__two_of_five_die),
		cmocka_unit_test(gpe_led_by_other__proposer_restarts),
		cmocka_unit_test(gpe_goodbye_rx__node_left_at_once),
		cmocka_unit_test(
			gpe_cluster_suspend__minority_suspends_and_rejoins),
		cmocka_unit_test(gpe_cluster_suspend__healed_in_time),
		cmocka_unit_test(gpe_cluster_suspend__full_partition_heals),
		cmocka_unit_test(gpe_founders_suffice__half_is_not_enough),
		cmocka_unit_test(
			gpe_election_check_formation__not_before_its_time),
		cmocka_unit_test(gpe_flap_account__hold_off_doubles),
		cmocka_unit_test(
			gpe_flush_check_gone__restart_retries_ballot),
		cmocka_unit_test(gpe_resolve_split_brain__lower_generation_yields),
		cmocka_unit_test(gpe_component_reformed__wall_clock_is_slow),
		cmocka_unit_test(
			gpe_cluster_needs_decision__left_for_a_formation_that_failed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
