// SPDX-License-Identifier: GPL-2.0
/* Joins and leaves reported with a view, relative to the last view read. */
#include "lib/cluster.h"

/*
 * Build a view with one member per letter of @names; letters after '-' have
 * left. The letter is both the node id and the port.
 */
static struct gpe_view *view_of(u64 epoch, u64 seq, const char *names)
{
	u32 n = strcspn(names, "-"), all = strlen(names), i;
	u32 left = names[n] ? all - n - 1 : 0;
	struct gpe_view *v = gpe_view_new(n, left, 0);

	assert_non_null(v);
	v->id.epoch = epoch;
	v->id.seq = seq;
	for (i = 0; i < n + left; i++) {
		char c = names[i < n ? i : i + 1];

		/* Upper case: the same member under a new incarnation. */
		v->m[i].addr.node = c | 32;
		v->m[i].addr.port = c | 32;
		v->m[i].addr.inc = c;
		v->m[i].change = i < n ? 0 : 2;
		v->m[i].reason = i < n ? 0 : GPE_REASON_OVERRUN;
	}
	return v;
}

/* Format a difference. "ab+c-d1": a and b stayed, c joined, d left for reason 1. */
static const char *diff_text(const struct gpe_view *old,
			     const struct gpe_view *v, bool rejoined)
{
	static char text[64];
	struct gpe_member m;
	struct gpe_diff d;
	u32 at = 0;

	gpe_diff_begin(&d, old, v, rejoined);
	while (gpe_diff_next(&d, &m)) {
		if (m.change)
			text[at++] = m.change == 1 ? '+' : '-';
		text[at++] = m.addr.inc;
		if (m.change == 2)
			text[at++] = '0' + m.reason;
	}
	text[at] = 0;
	assert_false(gpe_diff_next(&d, &m));
	return text;
}

static void gpe_diff_next__any_two_views(void **state)
{
	static const struct {
		const char *old;
		const char *view;
		bool rejoined;
		const char *diff_text;
	} cases[] = {
		{ "abc", "abc", false, "abc" },
		{ "abc", "ac", false, "ac-b7" },
		{ "abc", "abcd", false, "abc+d" },
		{ "abc", "acde", false, "ac+d+e-b7" },
		{ "abc", "a-bc", false, "a-b4-c4" },
		{ "abc", "de", false, "+d+e-a7-b7-c7" },
		/* After a rejoin, the member's own old address has left, too. */
		{ "abc", "abC", true, "ab+C-c2" },
		{ "abc", "aC-b", true, "a+C-b4-c2" },
		/* After a split brain, the other nodes are gone. */
		{ "abc", "c", true, "c-a2-b2" },
		/* All nodes have rejoined, and the ranks have changed. */
		{ "abc", "cba", true, "cba" },
		{ "abcd", "dxbya", true, "d+xb+ya-c2" },
		/* The reader and all other members have left. */
		{ "abc", "-c", false, "-a7-b7-c4" },
	};
	u32 i;

	(void)state;
	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		struct gpe_view *old = view_of(5, 1, cases[i].old);
		struct gpe_view *v = view_of(5, 9, cases[i].view);

		assert_string_equal(diff_text(old, v, cases[i].rejoined),
				    cases[i].diff_text);
		gpe_view_put(old);
		gpe_view_put(v);
	}
}

/* The first view, and a direct successor of the last one read, keep their marks. */
static void gpe_diff_begin__marks_of_the_next_view(void **state)
{
	struct gpe_view *old = view_of(5, 1, "ab");
	struct gpe_view *v = view_of(5, 2, "abc-x");

	(void)state;
	v->m[2].change = 1;
	v->prev = old->id;
	assert_string_equal(diff_text(old, v, false), "ab+c-x4");
	assert_string_equal(diff_text(NULL, v, true), "ab+c-x4");
	v->prev.seq = 7;
	assert_string_equal(diff_text(old, v, false), "ab+c");
	gpe_view_put(old);
	gpe_view_put(v);
}

/* After a rejoin, unknown members are reported as merged from another partition. */
static void gpe_diff_next__merged(void **state)
{
	struct gpe_view *old = view_of(5, 1, "ab");
	struct gpe_view *v = view_of(5, 9, "aBc");
	struct gpe_member m;
	struct gpe_diff d;
	u32 i, rejoined;

	(void)state;
	v->m[0].reason = GPE_REASON_MERGED;
	v->m[2].reason = GPE_REASON_MERGED;
	for (rejoined = 0; rejoined < 2; rejoined++) {
		gpe_diff_begin(&d, old, v, rejoined);
		for (i = 0; i < 3; i++) {
			assert_true(gpe_diff_next(&d, &m));
			/*
			 * Member 0 has stayed, so its join reason is not
			 * repeated.
			 */
			assert_int_equal(m.reason == GPE_REASON_MERGED,
					 i == 2 || (i == 1 && rejoined));
		}
	}
	gpe_view_put(old);
	gpe_view_put(v);
}

/* Return the latest GPE_REC_RESUMED of @s, or NULL. */
static const struct u_rec *resumed(const struct u_sock *s)
{
	u32 i;

	for (i = s->n_recs; i; i--)
		if (s->rec[i - 1].type == GPE_REC_RESUMED)
			return &s->rec[i - 1];
	return NULL;
}

/*
 * Create @n nodes with one member each on nodes 0 to 2. Isolate all nodes, then
 * restore the links among the first nodes that are a majority.
 */
static struct u_net *partition_and_heal(u32 n, struct u_sock **s)
{
	struct u_net *net = u_cluster(n);
	u32 i;

	for (i = 0; i < 3; i++)
		s[i] = u_member(net, i, "g");
	for (i = 0; i < 3; i++)
		u_wait(net, u_members(s[i]) == 3, 1000);
	for (i = 0; i < n; i++)
		u_isolate(net, i, true);
	for (i = 0; i < 3; i++)
		u_wait(net, u_state_is(net, i, GPE_ST_SUSPENDED), 5000);
	for (i = 0; i <= n / 2; i++)
		u_link(net, i, (i + 1) % (n / 2 + 1), true);
	u_wait(net, resumed(s[0]) && resumed(s[1]), 5000);
	u_run(net, 100 * U_MS);
	return net;
}

static void gpe_group_notify_quorum__same_view_or_the_next(void **state)
{
	struct u_sock *s[3];
	struct u_net *net;
	u32 i;

	(void)state;
	/* Three of five nodes are a quorum, and they have all the members. */
	net = partition_and_heal(5, s);
	for (i = 0; i < 3; i++) {
		assert_non_null(resumed(s[i]));
		assert_false(resumed(s[i])->new_view);
		assert_int_equal(gpe_vid_cmp(&resumed(s[i])->vid,
					     &u_last_view(s[i])->vid), 0);
	}
	u_free(net);
	/* Two of three nodes are a quorum, and resume without the third. */
	net = partition_and_heal(3, s);
	for (i = 0; i < 2; i++) {
		const struct u_rec *r = resumed(s[i]);

		assert_true(r->new_view);
		assert_int_equal(r[1].type, GPE_REC_NODES);
		assert_int_equal(r[2].type, GPE_REC_VIEW);
		assert_int_equal(gpe_vid_cmp(&r->vid, &r[2].vid), 0);
		assert_int_equal(r[2].view->n, 2);
	}
	assert_null(resumed(s[2]));
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_diff_next__any_two_views),
		cmocka_unit_test(gpe_diff_next__merged),
		cmocka_unit_test(gpe_diff_begin__marks_of_the_next_view),
		cmocka_unit_test(
			gpe_group_notify_quorum__same_view_or_the_next),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
