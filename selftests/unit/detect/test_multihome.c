// SPDX-License-Identifier: GPL-2.0
/* Multihoming: aliases, claims and the count of the peers. */
#include "lib/cluster.h"

/* Create a node with a bearer and no peers. */
static struct u_net *singleton(void)
{
	struct gpe_event ev = { .type = GPE_EV_BEARERS };
	struct u_net *net = u_new(1);

	u_start_alone(net, 0);
	ev.bearers.count = 1;
	ev.bearers.wall_ns = 1700000000000 * U_MS;
	u_event(net, 0, &ev);
	return net;
}

/* Add @path. Paths with an equal nonzero @config_id are one configured node. */
static void add(struct u_net *net, u32 path, u32 config_id)
{
	struct gpe_event ev = { .type = GPE_EV_PEER_ADD };

	ev.peer.path = path;
	ev.peer.mtu = 1472;
	ev.peer.config_id = config_id;
	u_event(net, 0, &ev);
}

static void del(struct u_net *net, u32 path)
{
	struct gpe_event ev = { .type = GPE_EV_PEER_DEL };

	ev.peer.path = path;
	u_event(net, 0, &ev);
}

/* Identify the node on @path, as a RESPONSE would. */
static void learn(struct u_net *net, u32 path, u32 id, u64 inc)
{
	struct gpe_node *node = net->node[0].host.engine;

	gpe_path_set_id(node, &node->path[path], id, inc);
	node->path[path].heard_ns = node->ctx.now;
	node->path[path].mh.confirmed = false;
	gpe_multihome_locate(node, &node->path[path],
			     node->path[path].mh.addr_hash);
}

static u32 expected(struct u_net *net)
{
	return gpe_bootstrap_hosts(net->node[0].host.engine);
}

static u32 first(struct u_net *net, u32 path)
{
	struct gpe_peer_info info;

	assert_int_equal(gpe_peer_info(net->node[0].host.engine, path, &info),
			 0);
	return info.first_path;
}

static void gpe_multihome_count_nodes__one_node_at_two_addresses(void **state)
{
	struct u_net *net = singleton();

	(void)state;
	add(net, 4, 0);
	add(net, 5, 0);
	add(net, 6, 0);
	assert_int_equal(expected(net), 4);
	learn(net, 4, 7, 70);
	assert_int_equal(expected(net), 4);
	learn(net, 6, 7, 70);
	assert_int_equal(expected(net), 4);
	del(net, 4);
	assert_int_equal(expected(net), 3);
	assert_int_equal(first(net, 6), 6);
	u_free(net);
}

/*
 * A node restarts at another node's address. Its old address may now belong to
 * a third node, although the id last seen there is the same.
 */
static void
gpe_multihome_count_nodes__old_address_of_a_node_that_moved(void **state)
{
	struct u_net *net = singleton();

	(void)state;
	add(net, 1, 0);
	add(net, 2, 0);
	learn(net, 1, 7, 70);
	learn(net, 2, 8, 80);
	learn(net, 2, 7, 71);
	assert_int_equal(expected(net), 3);
	learn(net, 1, 8, 81);
	assert_int_equal(expected(net), 3);
	u_free(net);
}

static void gpe_multihome_count_nodes__configured_together(void **state)
{
	struct u_net *net = singleton();

	(void)state;
	add(net, 1, 5);
	add(net, 2, 5);
	add(net, 3, 6);
	add(net, 4, 6);
	assert_int_equal(expected(net), 3);
	assert_int_equal(first(net, 4), 3);
	/* Neither one node in two peers, nor two nodes in one, changes the count. */
	learn(net, 2, 7, 70);
	learn(net, 3, 7, 70);
	learn(net, 4, 9, 90);
	add(net, 4, 6);
	assert_int_equal(expected(net), 3);
	assert_int_equal(first(net, 4), 3);
	/* The configuration is corrected. */
	add(net, 4, 0);
	assert_int_equal(expected(net), 4);
	u_free(net);
}

/* A node names the address of one path in a response on another, and falls silent. */
static void gpe_path_check_redirected__forgets_what_was_learned(void **state)
{
	struct u_net *net = singleton();
	struct gpe_node *node = net->node[0].host.engine;
	struct gpe_path *p;

	(void)state;
	add(net, 1, 0);
	add(net, 2, 0);
	p = &node->path[2];
	node->path[1].mh.addr_hash = 11;
	p->mh.addr_hash = 22;
	gpe_path_set_id(node, p, 7, 70);
	gpe_multihome_locate(node, p, 11);
	p->heard_ns = node->ctx.now;
	p->proto.max = GPE_VERSION_MAX;
	p->fo.blackhole = true;
	gpe_flap_hold_off(node, p);
	gpe_pmtu_clamp(node, p, GPE_PMTU_MIN);
	p->acts = 0;

	node->ctx.now += 3 * node->ctx.cfg.detect_ns;
	gpe_path_check_redirected(node, p);
	assert_int_equal(p->id, 7);

	node->ctx.now += 2 * node->ctx.cfg.detect_ns;
	gpe_path_check_redirected(node, p);
	assert_int_equal(p->id, 0);
	assert_int_equal(p->proto.max, 0);
	assert_false(p->fo.blackhole);
	assert_int_equal(p->flap.until, 0);
	assert_int_equal(gpe_pmtu_size(p), 1472);
	assert_true(p->acts & GPE_PATH_ACT_CLAMP);
	assert_int_equal(p->mh.addr_hash, 22);
	assert_int_equal(expected(net), 3);
	u_free(net);
}

static enum gpe_id_status claim(struct u_net *net, u32 path, u32 id, u64 inc)
{
	struct gpe_node *node = net->node[0].host.engine;
	struct gpe_pkt pkt = { .path = path, .src = id, .src_inc = inc };
	struct gpe_path *p = &node->path[path];

	if (p->claim_inc != inc) {
		p->claim_id = id;
		p->claim_inc = inc;
		p->claim_ns = node->ctx.now;
	}
	return gpe_multihome_check_id(node, &pkt);
}

static void gpe_multihome_check_id__multihomed_node_restarts(void **state)
{
	struct u_net *net = singleton();
	struct gpe_node *node = net->node[0].host.engine;

	(void)state;
	add(net, 1, 0);
	add(net, 2, 0);
	add(net, 3, 0);
	learn(net, 1, 7, 70);
	learn(net, 2, 7, 70);
	/* On a path that is not an alias, a later response shows a duplicate. */
	assert_int_equal(claim(net, 3, 7, 71), GPE_ID_UNDECIDED);
	node->path[2].proof.alive_ns = node->ctx.now;
	assert_int_equal(claim(net, 3, 7, 71), GPE_ID_IN_USE);
	assert_int_equal(claim(net, 1, 7, 71), GPE_ID_UNDECIDED);
	assert_int_equal(claim(net, 2, 7, 71), GPE_ID_FREE);
	/* The old incarnation sends again, then falls silent, then resumes. */
	node->ctx.now += 50 * U_MS;
	node->path[2].heard_ns = node->ctx.now;
	assert_int_equal(claim(net, 1, 7, 71), GPE_ID_UNDECIDED);
	node->ctx.now += 151 * U_MS;
	assert_int_equal(claim(net, 1, 7, 71), GPE_ID_FREE);
	node->ctx.now += node->ctx.cfg.detect_ns;
	node->path[2].heard_ns = node->ctx.now;
	assert_int_equal(claim(net, 1, 7, 71), GPE_ID_IN_USE);
	u_free(net);
}

/* A discovered alias of a node in the view expires. */
static void gpe_discovery_expire__second_address_of_a_node_in_view(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_node *node = net->node[0].host.engine;
	struct gpe_event ev = { .type = GPE_EV_PEER_ADD };

	(void)state;
	ev.peer.path = 5;
	ev.peer.mtu = 1472;
	ev.peer.discovered = true;
	u_event(net, 0, &ev);
	learn(net, 5, node->path[1].id, node->path[1].inc);
	u_run(net, 29000 * U_MS);
	gpe_discovery_expire(node);
	assert_false(node->path[5].acts & GPE_PATH_ACT_EXPIRED);
	u_run(net, 2000 * U_MS);
	gpe_discovery_expire(node);
	assert_true(node->path[5].acts & GPE_PATH_ACT_EXPIRED);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			gpe_multihome_count_nodes__one_node_at_two_addresses),
		cmocka_unit_test(
			gpe_multihome_count_nodes__old_address_of_a_node_that_moved),
		cmocka_unit_test(
			gpe_multihome_count_nodes__configured_together),
		cmocka_unit_test(
			gpe_path_check_redirected__forgets_what_was_learned),
		cmocka_unit_test(
			gpe_multihome_check_id__multihomed_node_restarts),
		cmocka_unit_test(
			gpe_discovery_expire__second_address_of_a_node_in_view),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
