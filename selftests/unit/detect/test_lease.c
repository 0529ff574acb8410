// SPDX-License-Identifier: GPL-2.0
/* The lease: how long a partitioned node serves its members. */
#include "lib/cluster.h"

/* Join a group on every node. Return the member on the senior node. */
static struct u_sock *group_on_all(struct u_net *net)
{
	struct u_sock *s[U_NODES], *first = NULL;
	u32 i;

	for (i = 0; i < net->n; i++) {
		s[i] = u_member(net, i, "g");
		if (!net->node[i].host.engine->ctx.ep.self)
			first = s[i];
	}
	for (i = 0; i < net->n; i++)
		u_wait(net, u_members(s[i]) == net->n, 1000);
	return first;
}

/* Try to send. Return false if the member is suspended. */
static bool may_send(struct u_net *net, struct u_sock *s, u8 level)
{
	static u64 tag = 1;

	return !u_send(net, s, level, 8, tag++) ||
	       s->block != GPE_BLOCK_SUSPENDED;
}

static void gpe_lease_extend__expires_before_the_next_view(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *s = group_on_all(net);
	u32 i = s->node->index, others = 7 & ~(1U << i);
	u64 cut;

	(void)state;
	u_run(net, 500 * U_MS);
	assert_true(may_send(net, s, GPE_TOTAL));
	u_isolate(net, i, true);
	cut = net->now;
	u_wait(net, u_recs(s, GPE_REC_SUSPENDED), 1000);
	assert_in_range(net->now - cut, U_DETECT_NS / 4, 2 * U_DETECT_NS / 3);
	assert_false(u_one_view(net, others));
	assert_false(may_send(net, s, GPE_FIFO));
	assert_int_equal(u_reason(net, i), GPE_NODE_REASON_NO_LEASE);
	u_wait(net, u_one_view(net, others), 1000);
	assert_in_range(net->now - cut, U_DETECT_NS / 2, 2 * U_DETECT_NS);
	u_isolate(net, i, false);
	u_free(net);
}

/* Return true if the sender was woken since the last call and can now send. */
static bool woken_to_send(struct u_net *net, struct u_sock *s, u32 *wakes)
{
	if (s->base.group->wakes == *wakes)
		return false;
	*wakes = s->base.group->wakes;
	return may_send(net, s, GPE_TOTAL);
}

static void gpe_lease_extend__regained_after_short_partition(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *s = group_on_all(net);
	bool sent = false;
	u32 wakes;

	(void)state;
	u_run(net, 500 * U_MS);
	u_isolate(net, s->node->index, true);
	u_wait(net, !may_send(net, s, GPE_TOTAL), 1000);
	wakes = s->base.group->wakes;
	u_isolate(net, s->node->index, false);
	/* u_wait() evaluates its condition once more when it is true. */
	u_wait(net, sent || (sent = woken_to_send(net, s, &wakes)), 200);
	assert_true(u_one_view(net, 7));
	assert_int_equal(u_recs(s, GPE_REC_RESUMED), 1);
	u_free(net);
}

/* Grants stay valid when the holder is removed from the peer lists. */
static void gpe_lease_binds__peer_removed(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *s = group_on_all(net);
	struct gpe_event ev = { .type = GPE_EV_PEER_DEL };
	u32 i = s->node->index;

	(void)state;
	u_run(net, 500 * U_MS);
	ev.peer.path = i;
	u_event(net, (i + 1) % 3, &ev);
	u_event(net, (i + 2) % 3, &ev);
	u_wait(net, u_one_view(net, 7 & ~(1U << i)), 2000);
	assert_false(may_send(net, s, GPE_TOTAL));
	u_free(net);
}

/* Grants stay valid when another node takes the holder's address. */
static void gpe_lease_binds__address_taken(void **state)
{
	struct u_net *net = u_cluster(3);
	u32 i = group_on_all(net)->node->index;
	u64 lease;

	(void)state;
	u_run(net, 500 * U_MS);
	lease = net->node[i].host.engine->ctx.lease_ns - net->node[i].skew;
	u_kill(net, i);
	net->node[i].cfg.id += 100;
	u_start(net, i);
	u_wait(net,
	       net->node[(i + 1) % 3].host.engine->ctx.ep.nodes[0].id != i + 1,
	       2000);
	assert_true(net->now >= lease);
	u_free(net);
}

/* The senior of two nodes is a quorum by itself, and needs no grant. */
static void gpe_lease_extend__senior_of_two(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *s = group_on_all(net);
	u64 end;

	(void)state;
	u_isolate(net, s->node->index, true);
	for (end = net->now + U_DETECT_NS * 2 / 3; net->now < end;) {
		assert_true(may_send(net, s, GPE_TOTAL));
		u_run(net, 10 * U_MS);
	}
	u_free(net);
}

static void add_latency(struct u_net *net, u32 from, u32 to,
			const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)net;
	(void)from;
	(void)to;
	(void)buf;
	fate->delay_ns = 110 * U_MS;
}

/* The lease grows with the round-trip time, or no grant would be in time. */
static void gpe_lease_len__long_round_trip(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *s = group_on_all(net);
	u64 end;

	(void)state;
	net->filter = add_latency;
	u_run(net, 3000 * U_MS);
	assert_true(u_one_view(net, 7));
	for (end = net->now + 1000 * U_MS; net->now < end;) {
		assert_true(may_send(net, s, GPE_TOTAL));
		u_run(net, 50 * U_MS);
	}
	net->filter = NULL;
	u_free(net);
}

/* The times in heartbeats have 32 bits, and wrap after 52 days of uptime. */
static void gpe_lease_rx_grant__time_wraps(void **state)
{
	struct u_net *net = u_new(3);
	struct u_sock *s;
	u32 i;

	(void)state;
	for (i = 0; i < 3; i++) {
		net->node[i].skew = BIT_ULL(52) - net->now - 4000 * U_MS;
		u_start(net, i);
	}
	u_wait(net, u_one_view(net, 7), 2000);
	s = group_on_all(net);
	u_run(net, 5000 * U_MS);
	assert_int_equal(u_recs(s, GPE_REC_SUSPENDED), 0);
	u_isolate(net, s->node->index, true);
	u_wait(net, u_recs(s, GPE_REC_SUSPENDED), 201);
	u_free(net);
}

/* Let the next view reach its other node just before the lease of the proposer ends. */
static void install_late(struct u_net *net, u32 from, u32 to,
			 const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	const struct gpe_ctx *proposer = &net->node[from].host.engine->ctx;

	(void)to;
	if (host_packet_type(buf) == GPE_PK_INSTALL)
		fate->delay_ns = proposer->lease_ns - proposer->now - 2 * U_MS;
}

static void gpe_lease_rx_request__grantor_enters_late(void **state)
{
	struct u_net *net = u_cluster(3);
	u32 proposer = group_on_all(net)->node->index;
	u32 leaver = (proposer + 1) % 3;
	u64 lost;

	(void)state;
	u_run(net, 500 * U_MS);
	lost = u_count(net, proposer, GPE_CNT_LEASES_LOST);

	net->filter = install_late;
	u_goodbye(net, leaver);
	u_wait(net, u_one_view(net, 7 & ~(1U << leaver)), 1000);
	u_run(net, 100 * U_MS);
	assert_int_equal(u_count(net, proposer, GPE_CNT_LEASES_LOST), lost);
	u_free(net);
}

/* Hide the decision from the nodes 1 and 2, and keep them from a ballot of their own. */
static void hide_decision(struct u_net *net, u32 from, u32 to,
			  const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	enum gpe_pkt_type type = host_packet_type(buf);

	(void)net;
	(void)to;
	if (type == GPE_PK_INSTALL || (from && type == GPE_PK_PREPARE))
		fate->copies = 0;
}

/* Two of three nodes stay in the closed epoch, of which they are a quorum. */
static void gpe_lease_voted__voters_renew_no_lease(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_record *rec = u_record_new(net, (u8[]){ 2, 2, 2 });
	const struct gpe_ctx *proposer = &net->node[0].host.engine->ctx;
	const struct gpe_ctx *voter = &net->node[1].host.engine->ctx;

	(void)state;
	net->filter = hide_decision;
	assert_int_equal(u_record(net, 0, GPE_RECORD_CHANGE, rec), 0);
	free(rec);
	u_wait(net, proposer->ep.joint, 3000);

	u_run(net, U_DETECT_NS);
	assert_int_equal(voter->state, GPE_ST_WEDGED);
	assert_false(gpe_has_lease(voter));
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			gpe_lease_extend__expires_before_the_next_view),
		cmocka_unit_test(
			gpe_lease_extend__regained_after_short_partition),
		cmocka_unit_test(gpe_lease_binds__peer_removed),
		cmocka_unit_test(gpe_lease_binds__address_taken),
		cmocka_unit_test(gpe_lease_extend__senior_of_two),
		cmocka_unit_test(gpe_lease_len__long_round_trip),
		cmocka_unit_test(gpe_lease_rx_grant__time_wraps),
		cmocka_unit_test(gpe_lease_rx_request__grantor_enters_late),
		cmocka_unit_test(gpe_lease_voted__voters_renew_no_lease),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
