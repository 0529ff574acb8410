// SPDX-License-Identifier: GPL-2.0
/* The shape of the trees, as each node of a region computes it for itself. */
#include "lib/packets.h"
#include "stream/tree.h"

/* Regions have up to three hops, and change their shape around these sizes. */
static const u32 sizes[] = { 1,	 2,  9,	 16, 17, 18,  25,  32,
			     64, 65, 66, 73, 74, 211, 256 };

/* The trees of one region. Senders and nodes are given by their index in it. */
static struct {
	struct gpe_set mask;
	u32 n;
	u32 depth[GPE_NODES_MAX]; /* by sender */
	u32 parent[GPE_NODES_MAX][GPE_NODES_MAX]; /* by sender and node */
	struct gpe_set children[GPE_NODES_MAX][GPE_NODES_MAX]; /* ranks */
} trees;

/* Create the region at the node of rank @self, and record its place in each tree. */
static void place(u32 self)
{
	struct gpe_ctx *ctx = test_calloc(1, sizeof(*ctx));
	u32 node = gpe_set_index(trees.mask, self), rank;
	struct gpe_region *rgn;

	ctx->ep.n = GPE_NODES_MAX;
	ctx->ep.self = self;
	INIT_LIST_HEAD(&ctx->regions.list);
	rgn = gpe_region_get(ctx, trees.mask, GPE_TAG_DEFAULT);
	assert_non_null(rgn);

	gpe_set_for_each(rank, trees.mask) {
		const struct gpe_stream *s = gpe_stream_get(rgn, rank);
		u32 sender = gpe_set_index(trees.mask, rank);

		trees.parent[sender][node] =
			gpe_set_index(trees.mask, s->parent);
		trees.children[sender][node] =
			s->forward ? s->forward->children : GPE_SET_NONE;
	}
	trees.children[node][node] = rgn->tree.first_hop;
	trees.depth[node] = rgn->tree.depth;

	gpe_region_free_all(ctx);
	test_free(ctx);
}

/* Compute the trees of @n nodes, whose ranks are spread over all words of a set. */
static void plant(u32 n)
{
	u32 i, rank;

	trees.n = n;
	trees.mask = GPE_SET_NONE;
	for (i = 1; i <= n; i++)
		gpe_set_add(&trees.mask, i * GPE_NODES_MAX / n - 1);
	gpe_set_for_each(rank, trees.mask)
		place(rank);
}

static u32 copies(u32 sender, u32 node)
{
	return gpe_set_count(trees.children[sender][node]);
}

/* Return the hops from @sender to @node. Each parent must know of its child. */
static u32 hops(u32 sender, u32 node)
{
	u32 n;

	for (n = 0; node != sender; n++) {
		u32 parent = trees.parent[sender][node];

		assert_true(n < 3);
		assert_true(gpe_set_has(trees.children[sender][parent],
					gpe_set_nth(trees.mask, node)));
		node = parent;
	}
	return n;
}

static void check_tree(u32 sender)
{
	u32 node, edges = 0, depth = 1;

	for (node = 0; node < trees.n; node++) {
		edges += copies(sender, node);
		depth = max(depth, hops(sender, node));
		if (node != sender)
			assert_true(copies(sender, node) <= GPE_FANOUT);
	}
	assert_int_equal(edges, trees.n - 1);
	assert_int_equal(depth, trees.depth[sender]);
	assert_int_equal(depth == 1, trees.n <= 16);
	assert_int_equal(depth == 3, trees.n > (sender ? 74 : 73));

	if (trees.n > 16 && trees.n <= 65)
		assert_int_equal(copies(sender, sender), GPE_FANOUT);
	if (sender) {
		assert_int_equal(hops(sender, 0), 1);
		assert_int_equal(copies(sender, 0), 0);
	}
}

static void gpe_tree_place__reaches_each_node_once(void **state)
{
	u32 i, sender;

	(void)state;
	for (i = 0; i < ARRAY_SIZE(sizes); i++) {
		plant(sizes[i]);
		for (sender = 0; sender < trees.n; sender++)
			check_tree(sender);
	}
}

/* Return the most copies that a node sends if the senders @first to @last send one each. */
static u32 busiest(u32 first, u32 last)
{
	u32 most = 0, node, sender;

	for (node = 0; node < trees.n; node++) {
		u32 sum = 0;

		for (sender = first; sender <= last; sender++)
			sum += copies(sender, node);
		most = max(most, sum);
	}
	return most;
}

static void gpe_tree_place__shares_the_load(void **state)
{
	(void)state;
	plant(17);
	assert_int_equal(busiest(0, 16), 16 + 1);
	plant(32);
	assert_int_equal(busiest(0, 31), 31 + 3);

	/* Senders with adjacent ranks have different parents. */
	assert_int_equal(busiest(1, 7), GPE_FANOUT);
	plant(64);
	assert_int_equal(busiest(0, 63), 63 + 7);
	assert_int_equal(busiest(1, 7), GPE_FANOUT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_tree_place__reaches_each_node_once),
		cmocka_unit_test(gpe_tree_place__shares_the_load),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
