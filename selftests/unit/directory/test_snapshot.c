// SPDX-License-Identifier: GPL-2.0
/* Directory snapshots: round trip, malformed input, and transfer to a joining node. */
#include "lib/packets.h"

#define OVERFLOW 6 /* without names */
#define HEAD (28 + 12 + OVERFLOW + 7 + OVERFLOW) /* with one node and no absent members */
#define GROUP HEAD /* offset of the first group */
#define MEMBER (6 + 13 + 1)	/* with a label of one byte */

static struct gpe_node *joiner;

static int load(const u8 *p, u32 len)
{
	u8 *mem = malloc(len ? len : 1);
	int ret;

	assert_non_null(mem);
	memcpy(mem, p, len);
	gpe_epoch_drop(joiner);
	ret = gpe_snapshot_load(joiner, mem, len, 5);
	free(mem);
	return ret;
}

/* Return a single node with @groups groups, and its snapshot in *@p and *@len. */
static struct u_net *filled(u32 groups, u8 **p, u32 *len)
{
	struct u_net *net = u_new(1);
	char name[16];
	u32 i;

	w_setup(NULL);
	joiner = w_node;
	u_start_alone(net, 0);
	for (i = 0; i < groups; i++) {
		struct gpe_props props = { GPE_TOTAL, 1 << GPE_TOTAL,
					   .msg_max = 1000 + i };
		struct u_sock *s;

		snprintf(name, sizeof(name), "group%u", i);
		u_try_join(net, 0, name, &props, 0, &s);
		if (i & 1)
			u_join(net, 0, name);
	}
	*p = host_snapshot(net->node[0].host.engine, len);
	assert_non_null(*p);
	return net;
}

static void done(struct u_net *net, u8 *p)
{
	gpe_free(p);
	gpe_node_free(joiner);
	u_free(net);
}

static void gpe_snapshot_load__round_trip(void **state)
{
	struct gpe_group_info info, was;
	struct u_net *net;
	u64 grp_id = 0, n = 0;
	u32 len;
	u8 *p;

	(void)state;
	net = filled(20, &p, &len);
	assert_int_equal(load(p, len), 0);
	while (!gpe_group_next(joiner, grp_id, &info)) {
		assert_int_equal(gpe_group_find(net->node[0].host.engine,
						info.name, &was),
				 0);
		assert_int_equal(info.grp_id, was.grp_id);
		assert_memory_equal(&info.props, &was.props,
				    sizeof(info.props));
		assert_int_equal(gpe_vid_cmp(&info.view->id, &was.view->id),
				 0);
		assert_int_equal(info.view->n, was.view->n);
		assert_int_equal(info.view->m[0].addr.port,
				 was.view->m[0].addr.port);
		assert_true(info.view->m[0].addr.inc ==
			    was.view->m[0].addr.inc);
		assert_int_equal(info.view->m[0].ident->pid, 1);
		assert_string_equal(info.view->m[0].ident->label,
				    was.view->m[0].ident->label);
		grp_id = info.grp_id;
		n++;
	}
	assert_int_equal(n, 20);
	assert_true(joiner->ctx.groups.next_grp_id ==
		    net->node[0].host.engine->ctx.groups.next_grp_id);
	assert_int_equal(gpe_group_find(joiner, "nobody", &info), -ENOENT);
	done(net, p);
}

static void gpe_snapshot_load__empty(void **state)
{
	struct u_net *net;
	u32 len;
	u8 *p;

	(void)state;
	net = filled(0, &p, &len);
	assert_int_equal(len, HEAD);
	assert_int_equal(load(p, len), 0);
	assert_int_equal(load(p, len - 1), -EINVAL);
	done(net, p);
}

static void gpe_snapshot_load__malformed(void **state)
{
	static const struct w_case cases[] = {
		{ 16, 4, 1, 0 }, /* groups */
		{ 16, 4, 3, 0 },
		{ 16, 4, GPE_CLUSTER_GROUPS_MAX + 1, 0 },
		{ 16, 4, U32_MAX, 0 },
		{ 20, 4, 1, 0 }, /* log entries */
		{ 20, 4, U32_MAX, 0 },
		{ 24, 2, 1, 0 }, /* absent donors */
		{ 24, 2, GPE_ABSENT_MAX, 0 },
		{ 24, 2, GPE_ABSENT_MAX + 1, 0 },
		{ 24, 2, U16_MAX, 0 },
		{ 26, 2, 0, 0 }, /* nodes */
		{ 26, 2, 65, 0 },
		{ 26, 2, U16_MAX, 0 },
		{ 44, 2, U16_MAX, 0 }, /* names in the overflow of the donors */
		{ HEAD - OVERFLOW - 3, 2, 1, 0 }, /* absent holders */
		{ HEAD - OVERFLOW - 3, 2, U16_MAX, 0 },
		{ HEAD - 2, 2, 1, 0 }, /* names in their overflow */
		{ HEAD - 2, 2, U16_MAX, 0 },
		{ GROUP, 8, 0, 0 }, /* group id */
		{ GROUP, 8, U64_MAX, 0 },
		{ GROUP + 24, 1, 0, 0 }, /* name length */
		{ GROUP + 24, 1, 64, 0 },
		{ GROUP + 24, 1, 255, 0 },
		{ GROUP + 25, 1, 1, 1 }, /* widespread */
		{ GROUP + 25, 1, 2, 0 },
		{ GROUP + 25, 3, 0, 0 }, /* members */
		{ GROUP + 25, 3, 2, 0 },
		{ GROUP + 25, 3, 0xffffff, 0 },
		{ GROUP + 28, 1, GPE_LOSSY + 1, 0 },
		{ GROUP + 29, 1, GPE_LEVELS + 1, 0 },
		{ GROUP + 36, 4, GPE_MSG_MAX + 1, 0 },
		{ GROUP + 36, 4, GPE_MSG_MAX, 1 },
		{ GROUP + 48, 2, 0777, 0 }, /* mode */
		{ GROUP + 86, 4, 1, 0 }, /* clients */
		{ GROUP + 86, 4, GPE_CLIENTS_MAX + 1, 0 },
		{ GROUP + 90, 1, '/', 0 },
		{ GROUP + 95, 1, '1', 0 }, /* duplicate name */
		{ GROUP + 95, 1, '7', 1 },
		{ GROUP + 96, 2, 1, 0 }, /* rank of its node */
		{ GROUP + 98, 4, 77, 1 }, /* port */
		{ GROUP + 98, 4, 0, 0 },
		{ GROUP + 102, 1, 0, 0 }, /* identity: too short */
		{ GROUP + 102, 1, 11, 0 },
		{ GROUP + 102, 1, 12, 0 },
		{ GROUP + 102, 1, 44, 0 },
		{ GROUP + 102, 1, 45, 0 },
		{ GROUP + 115, 1, GPE_ROLE_OWNER, 1 },
		{ GROUP + 115, 1, GPE_ROLE_OWNER + 1, 0 },
		{ GROUP + 116, 1, ' ', 0 }, /* label */
		{ GROUP + 116, 1, '!', 1 },
	};
	struct u_net *net;
	u8 q[1024];
	u32 len, i;
	u8 *p;

	(void)state;
	net = filled(2, &p, &len);
	assert_true(len < sizeof(q));
	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		memcpy(q, p, len);
		w_put(q + cases[i].off, cases[i].size, cases[i].val);
		if (!load(q, len) != cases[i].ok)
			fail_msg("case %u", i);
	}
	for (i = 0; i < len; i++)
		assert_int_equal(load(p, i), -EINVAL);
	memcpy(q, p, len);
	assert_int_equal(load(q, len + 1), -EINVAL);
	/* Duplicate group id. */
	memcpy(q + GROUP + 96 + MEMBER, q + GROUP, 8);
	assert_int_equal(load(q, len), -EINVAL);
	done(net, p);
}

/* Write a length-prefixed join entry at @p. Return the number of bytes written. */
static u32 put_entry(u8 *p, u64 k, u64 grp_id, const char *name)
{
	u32 n = strlen(name);

	memset(p, 0,
	       1 + GPE_LEN(log) + GPE_LEN(props) + n + GPE_LEN(port_range));
	p[1] = GPE_OP_JOIN;
	p[2] = n;
	p[3] = 1;
	put_unaligned_be64(k, p + 5);
	put_unaligned_be64(grp_id, p + 13);
	p[0] = GPE_LEN(log) + (n ? GPE_LEN(props) + n : 0);
	memcpy(p + 1 + p[0] - n, name, n);
	put_unaligned_be32(700, p + 1 + p[0]);
	p[0] += GPE_LEN(port_range);
	return 1 + p[0];
}

static void gpe_log_replay__unapplied_entries(void **state)
{
	struct gpe_group_info info;
	struct u_net *net;
	u8 q[1024];
	u32 len, n, i;
	u64 k, grp_id;
	u8 *p;

	(void)state;
	net = filled(2, &p, &len);
	memcpy(q, p, len);
	k = get_unaligned_be64(q + 8);
	grp_id = get_unaligned_be64(q + GROUP);
	put_unaligned_be32(1, q + 20);
	n = put_entry(q + len, k + 1, grp_id + 100, "late");
	assert_int_equal(load(q, len + n), 0);
	assert_int_equal(gpe_group_find(joiner, "late", &info), 0);
	assert_int_equal(info.grp_id, grp_id + 100);
	assert_int_equal(info.view->n, 1);
	assert_int_equal(info.view->id.epoch, 5);
	assert_int_equal(info.view->id.seq, k + 1);
	for (i = 0; i < n; i++)
		assert_int_equal(load(q, len + i), -EINVAL);
	assert_int_equal(load(q, len + n + 1), -EINVAL);
	/*
	 * An entry that creates a group with id 0, or with an id in use, has no
	 * effect.
	 */
	put_entry(q + len, k + 1, 0, "late");
	assert_int_equal(load(q, len + n), 0);
	assert_int_equal(gpe_group_find(joiner, "late", &info), -ENOENT);
	put_entry(q + len, k + 1, grp_id, "late");
	assert_int_equal(load(q, len + n), 0);
	assert_int_equal(gpe_group_find(joiner, "late", &info), -ENOENT);
	/* An entry for an existing group. */
	n = put_entry(q + len, k + 1, grp_id, "");
	assert_int_equal(load(q, len + n), 0);
	assert_int_equal(gpe_group_find(joiner, "group0", &info), 0);
	assert_int_equal(info.view->n, 2);
	done(net, p);
}

static void gpe_snapshot_load__random_bytes(void **state)
{
	struct u_net *net;
	u32 len, i, n;
	u8 q[4096];
	u8 *p;

	(void)state;
	net = filled(12, &p, &len);
	for (i = 0; i < 20000; i++) {
		memcpy(q, p, len);
		for (n = 1 + w_random(5); n; n--)
			q[w_random(len)] = w_random(256);
		load(q, w_random(4) ? len : w_random(len));
	}
	done(net, p);
}

static void gpe_snapshot_load__no_memory(void **state)
{
	struct u_net *net;
	long nr;
	u32 len;
	u8 *p;

	(void)state;
	net = filled(5, &p, &len);
	for (nr = 1;; nr++) {
		int ret;

		gpe_shim_fail_in = nr;
		ret = load(p, len);
		gpe_shim_fail_in = 0;
		if (!ret)
			break;
		assert_int_equal(ret, -ENOMEM);
	}
	assert_true(nr > 10);
	done(net, p);
}

static void drop_third(struct u_net *net, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)from;
	(void)to;
	(void)buf;
	if (!u_random(net, 3))
		fate->copies = 0;
}

/* A snapshot larger than a packet is fetched in parts, despite packet loss. */
static void gpe_snapshot_put__large_snapshot_is_fetched(void **state)
{
	struct u_net *net;
	struct u_sock *s;
	char name[32];
	u32 i;

	(void)state;
	net = u_new(3);
	u_supply(net, NULL);
	u_start(net, 0);
	u_start(net, 1);
	u_wait(net, u_one_view(net, 3), 5000);
	for (i = 0; i < 500; i++) {
		snprintf(name, sizeof(name), "a-rather-long-name-%u", i);
		u_join(net, i & 1, name);
		u_run(net, 2 * U_MS);
	}
	u_run(net, 1000 * U_MS);
	assert_int_equal(net->node[0].host.engine->ctx.groups.n, 500);
	net->filter = drop_third;
	u_start(net, 2);
	u_wait(net, net->node[2].host.engine->ctx.groups.n == 500, 120000);
	net->filter = NULL;
	u_wait(net, u_one_view(net, 7), 20000);
	s = u_member(net, 2, "a-rather-long-name-77");
	assert_int_equal(u_members(s), 2);
	u_free(net);
}

/* Members join and leave while a node joins; its snapshot is as of the cut. */
static void gpe_snapshot_put__as_of_the_cut(void **state)
{
	struct u_net *net;
	struct u_sock *s[200];
	struct gpe_group_info x, y;
	char name[32];
	u64 grp_id = 0;
	u32 i;

	(void)state;
	net = u_new(3);
	u_supply(net, NULL);
	u_start(net, 0);
	u_start(net, 1);
	u_wait(net, u_one_view(net, 3), 5000);
	u_start(net, 2);
	for (i = 0; i < 200; i++) {
		snprintf(name, sizeof(name), "g%u", i % 50);
		s[i] = u_join(net, i & 1, name);
		if (i > 30 && i % 3 == 0)
			u_leave(net, s[i - 30]);
		u_run(net, 3 * U_MS);
	}
	u_wait(net, u_one_view(net, 7), 10000);
	u_run(net, 1000 * U_MS);
	while (!gpe_group_next(net->node[0].host.engine, grp_id, &x)) {
		assert_int_equal(gpe_group_find(net->node[2].host.engine,
						x.name, &y),
				 0);
		assert_int_equal(x.grp_id, y.grp_id);
		assert_int_equal(gpe_vid_cmp(&x.view->id, &y.view->id), 0);
		assert_int_equal(x.view->n, y.view->n);
		grp_id = x.grp_id;
	}
	u_check(net);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_snapshot_load__round_trip),
		cmocka_unit_test(gpe_snapshot_load__empty),
		cmocka_unit_test(gpe_snapshot_load__malformed),
		cmocka_unit_test(gpe_log_replay__unapplied_entries),
		cmocka_unit_test(gpe_snapshot_load__random_bytes),
		cmocka_unit_test(gpe_snapshot_load__no_memory),
		cmocka_unit_test(gpe_snapshot_put__large_snapshot_is_fetched),
		cmocka_unit_test(gpe_snapshot_put__as_of_the_cut),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
