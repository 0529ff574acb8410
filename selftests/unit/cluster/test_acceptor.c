// SPDX-License-Identifier: GPL-2.0
/* Paxos acceptor: packets that must be rejected. */
#include "lib/packets.h"

/* Inject a Paxos packet from node 1 into node 0. */
static void send_view(struct u_net *net, enum gpe_pkt_type type,
		      struct gpe_pkt_ballot v)
{
	struct w_pkt w;

	w_node = net->node[1].host.engine;
	w_open(&w, type, 0);
	w_close(&w, gpe_control_ballot(w.p + GPE_WIRE_HDR, &v), 0);
	u_inject(net, 0, 1, w.p, w.len);
}

/* Garbage, a wrong incarnation, a bad cut, and a nonexistent rank. */
static void gpe_acceptor_rx_proposal__inconsistent_value(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_node *e = net->node[0].host.engine;
	struct gpe_value val = { .closing = e->ctx.ep.epoch,
				 .record = e->record.rec,
				 .survivors = U_SET(1) };
	struct gpe_cut cut = { .region.mask = U_SET(1ULL << 40 | 1), .seq = 5 };
	struct gpe_pkt_ballot v = { .closing = e->ctx.ep.epoch,
				    .kind = GPE_BK_VALUE };
	u8 p[256];
	u32 i;

	(void)state;
	for (i = 0; i < 4; i++) {
		memset(p, 0xee, sizeof(p));
		val.next = e->ctx.ep;
		val.next.epoch = e->ctx.ep.epoch + 1;
		val.next.n = 1;
		val.n_cut = 0;
		val.cut = &cut;
		if (i == 1)
			val.next.nodes[0].inc++;
		if (i == 2)
			val.n_cut = 1;
		if (i == 3)
			val.bye = U_SET(1ULL << 50);
		v.total = gpe_value_len(&val);
		v.len = v.total;
		if (i)
			gpe_value_put(p, &val);
		v.part = p;
		v.ballot.nr = (i + 1) << 20;
		v.ballot.id = 2;
		send_view(net, GPE_PK_ACCEPT, v);
	}
	/* The node has promised these ballots, but accepted no value. */
	assert_true(u_state_is(net, 0, GPE_ST_WEDGED));
	assert_int_equal(e->cluster->acc[GPE_ACC_EPOCH].accepted.id, 0);
	u_wait(net, u_one_view(net, 7) && net->node[0].host.engine == e, 10000);
	u_free(net);
}

static void gpe_acceptor_rx_prepare__not_from_the_proposer(void **state)
{
	struct u_net *net = u_cluster(3);
	u64 epoch = net->node[0].host.engine->ctx.ep.epoch;
	struct gpe_pkt_ballot v = { .closing = epoch,
				    .ballot = { 1 << 20, 3 } };
	u64 was = u_count(net, 0, GPE_CNT_DROP_EPOCH);
	u64 other = u_count(net, 0, GPE_CNT_DROP_STATE);

	(void)state;
	send_view(net, GPE_PK_PREPARE, v);	/* not from the proposer */
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_EPOCH) - was, 1);
	v.ballot.id = 2;
	v.closing = epoch + 1;			/* not the epoch of this node */
	send_view(net, GPE_PK_PREPARE, v);
	v.closing = 0;				/* nor a formation */
	v.ballot.nr = 1 << 20;
	other = u_count(net, 0, GPE_CNT_DROP_STATE) - other;
	assert_true(other >= 1);
	assert_true(u_state_is(net, 0, GPE_ST_NORMAL));
	v.closing = epoch;
	send_view(net, GPE_PK_PREPARE, v);
	assert_true(u_state_is(net, 0, GPE_ST_WEDGED));
	/* A lower ballot is refused now. */
	v.ballot.nr--;
	send_view(net, GPE_PK_PREPARE, v);
	assert_true(net->node[0].host.engine->cluster->acc[GPE_ACC_EPOCH].promised.nr ==
		    1 << 20);
	/* The ballot stalls, so another node starts one. */
	u_wait(net,
	       u_one_view(net, 7) &&
		       net->node[0].host.engine->ctx.ep.epoch > epoch,
	       10000);
	u_free(net);
}

/* Ask node 0 to promise the formation ballot @ballot_nr. */
static void prepare_formation(struct u_net *net, u64 ballot_nr)
{
	send_view(net, GPE_PK_PREPARE,
		  (struct gpe_pkt_ballot){ .ballot = { ballot_nr, 2 } });
}

/*
 * Ask node 0 to accept a formation with the number @epoch, which renews a record that is
 * @age epochs older than its own. Return true if it does.
 */
static bool accepts_renewal(struct u_net *net, u64 epoch, u64 age, u64 ballot_nr)
{
	struct gpe_node *e = net->node[0].host.engine;
	struct gpe_value val = { .next = e->ctx.ep,
				 .record = gpe_record_copy(e->record.rec),
				 .renews = e->record.rec->id.epoch - age };
	struct gpe_pkt_ballot v = { .kind = GPE_BK_VALUE,
				    .ballot = { ballot_nr, 2 } };
	u8 p[GPE_BLOB_PART];

	val.next.epoch = epoch;
	val.record->id.epoch = epoch;
	gpe_value_put(p, &val);
	v.total = gpe_value_len(&val);
	v.len = v.total;
	v.part = p;
	gpe_value_free(&val);
	send_view(net, GPE_PK_ACCEPT, v);
	return e->cluster->acc[GPE_ACC_FORMATION].accepted.nr == ballot_nr;
}

static bool accepts_formation(struct u_net *net, u64 epoch, u64 ballot_nr)
{
	prepare_formation(net, ballot_nr);
	return accepts_renewal(net, epoch, 0, ballot_nr);
}

/* Cut off the nodes 0 and 1 of five from the others, until they are suspended. */
static void cut_off_two(struct u_net *net, bool off)
{
	u32 i;

	for (i = 2; i < 5; i++)
		u_isolate(net, i, off);
	u_run(net, 5000 * GPE_MS);
}

static void gpe_acceptor_accept__formation_needs_promise_and_record(void **state)
{
	struct u_net *net = u_cluster(5);
	u64 epoch = net->node[0].host.engine->ctx.ep.epoch + 1000;

	(void)state;
	cut_off_two(net, true);
	assert_false(accepts_renewal(net, epoch, 0, 10 << 20));
	prepare_formation(net, 11 << 20);
	assert_false(accepts_renewal(net, epoch, 1, 11 << 20));
	assert_false(accepts_renewal(net, epoch, 0, (11 << 20) + 1));

	/* The promise lapses when the lineage goes on, and a repeated request does not renew it. */
	cut_off_two(net, false);
	assert_true(u_one_view(net, 31));
	cut_off_two(net, true);
	epoch = gpe_known_epoch(net->node[0].host.engine) + 1000;
	assert_false(accepts_formation(net, epoch, 11 << 20));
	assert_true(accepts_formation(net, epoch, 12 << 20));
	u_free(net);
}

/* A newcomer enters an epoch without a vote. */
static void gpe_acceptor_accept__promise_lapses_on_admission(void **state)
{
	struct u_net *net = u_cluster(5);
	u64 epoch;
	u32 i;

	(void)state;
	cut_off_two(net, true);
	u_crash(net, 0);
	u_start(net, 0);
	u_run(net, 5000 * GPE_MS);
	prepare_formation(net, 11 << 20);

	/* Node 0 is admitted last, so it votes in no later view change. */
	for (i = 2; i < 5; i++)
		u_isolate(net, i, false);
	u_isolate(net, 0, true);
	u_wait(net, u_one_view(net, 30), 10000);
	u_isolate(net, 0, false);
	u_wait(net, u_one_view(net, 31), 10000);

	cut_off_two(net, true);
	epoch = gpe_known_epoch(net->node[0].host.engine) + 1000;
	assert_false(accepts_formation(net, epoch, 11 << 20));
	assert_true(accepts_formation(net, epoch, 12 << 20));
	u_free(net);
}

/* A formation may have been numbered before the node saw a later proposal. */
static void gpe_acceptor_accept__formation_between_floor_and_limit(void **state)
{
	struct u_net *net = u_cluster(5);
	struct gpe_node *e = net->node[0].host.engine;
	u64 floor = e->ctx.ep.epoch + 1000, limit = floor + 1000;
	u32 i;

	(void)state;
	for (i = 2; i < 5; i++)
		u_kill(net, i);
	u_run(net, 5000 * GPE_MS);
	assert_true(u_state_is(net, 0, GPE_ST_SUSPENDED));
	e->formation_floor = floor;
	e->ctx.cfg.epoch_limit = limit;

	assert_false(accepts_formation(net, floor, 10 << 20));
	assert_false(accepts_formation(net, limit + 1, 11 << 20));
	assert_int_equal(gpe_known_epoch(e), limit + 1);
	assert_true(accepts_formation(net, limit, 12 << 20));
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			gpe_acceptor_accept__formation_needs_promise_and_record),
		cmocka_unit_test(
			gpe_acceptor_accept__promise_lapses_on_admission),
		cmocka_unit_test(gpe_acceptor_rx_proposal__inconsistent_value),
		cmocka_unit_test(
			gpe_acceptor_rx_prepare__not_from_the_proposer),
		cmocka_unit_test(
			gpe_acceptor_accept__formation_between_floor_and_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
