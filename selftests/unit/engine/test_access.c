// SPDX-License-Identifier: GPL-2.0
/*
 * Roles, grants, adoption and takeover. A socket on node i has the user id i, so the
 * user of node 0 is root.
 */
#include "lib/packets.h"
#include "lib/replica.h"

static const struct gpe_cred ordinary;
static const struct gpe_cred under_rule = { .grant = GPE_ROLE_OWNER, .reserved = true };
static const struct gpe_cred member_by_rule = { .grant = GPE_ROLE_MEMBER, .reserved = true };

static struct gpe_perm perm_at(struct u_net *net, u32 i)
{
	struct gpe_group_info info = { 0 };

	gpe_group_find(net->node[i].host.engine, "g", &info);
	return info.props.perm;
}

/* Wait until the join or connect of @s has an outcome. Return its error, or 0. */
static int outcome(struct u_net *net, struct u_sock *s)
{
	u_wait(net, s->base.attached || !s->base.bound, 2000);
	return s->base.bound ? 0 : s->error;
}

static struct u_sock *join_as(struct u_net *net, u32 i, struct gpe_cred cred)
{
	net->cred = cred;
	return u_join(net, i, "g");
}

static void set_grant(struct u_net *net, struct u_sock *s, struct gpe_cred cred)
{
	struct gpe_event ev = { .type = GPE_EV_GRANT, .grant = { &s->base.local, cred } };

	u_event(net, s->node->index, &ev);
}

static int administer(struct u_net *net, u32 i, struct gpe_ev_admin request)
{
	struct gpe_event ev = { .type = GPE_EV_ADMIN, .admin = request };

	u_event(net, i, &ev);
	return ev.admin.ret;
}

static void gpe_role__table(void **state)
{
	static const struct {
		u16 mode;
		u32 uid, gid;
		struct gpe_cred cred;
		enum gpe_role role;
	} table[] = {
		{ 0, 1, 9, {}, GPE_ROLE_OWNER },
		{ 0, 2, 9, { .privileged = true }, GPE_ROLE_OWNER },
		{ 0642, 2, 7, {}, GPE_ROLE_READER },
		{ 0642, 2, 9, {}, GPE_ROLE_CLIENT },
		{ 0660, 2, 9, { .n_ids = 2, .ids = { 8, 7 } }, GPE_ROLE_MEMBER },
		{ 0660, 2, 9, { .truncated = true }, GPE_ROLE_NONE },
		{ 0606, 2, 9, { .truncated = true }, GPE_ROLE_NONE },
		{ 0666, 1, 7, { .grant = GPE_ROLE_READER }, GPE_ROLE_READER },
	};
	u32 i;

	(void)state;
	for (i = 0; i < ARRAY_SIZE(table); i++) {
		struct gpe_perm perm = { .uid = 1, .gid = 7, .mode = table[i].mode };

		assert_int_equal(gpe_role(&perm, table[i].uid, table[i].gid, &table[i].cred),
				 table[i].role);
		perm.closing = true;
		assert_int_equal(gpe_role(&perm, table[i].uid, table[i].gid, &table[i].cred),
				 GPE_ROLE_NONE);
	}
}

static void gpe_may_change__a_member_by_rule_only_adopts(void **state)
{
	const struct gpe_perm own = { .uid = 1, .mode = GPE_MODE_PRIVATE };
	const struct gpe_perm open = { .mode = GPE_MODES }, ended = { .closing = true };

	(void)state;
	assert_true(gpe_may_change(&own, &own, GPE_PERM_MANAGE, 1, &member_by_rule));
	assert_false(gpe_may_change(&own, &ended, GPE_PERM_MANAGE, 1, &member_by_rule));
	assert_false(gpe_may_change(&own, &open, GPE_PERM_MODE, 1, &member_by_rule));
	assert_false(gpe_may_change(&own, &own, GPE_PERM_EVICT, 1, &member_by_rule));
	assert_true(gpe_may_change(&own, &own, GPE_PERM_EVICT, 2, &under_rule));
}

static void gpe_join_check__only_a_trusted_owner(void **state)
{
	struct u_net *net = u_cluster(3);

	(void)state;
	u_member(net, 1, "g");
	net->umask = 066;
	assert_int_equal(outcome(net, join_as(net, 0, (struct gpe_cred){ .privileged = true })),
			 -EADDRINUSE);
	assert_int_equal(outcome(net, join_as(net, 2, (struct gpe_cred){ .trusted_uid = 1 })), 0);

	/* A grant without a rule, as that of a container, takes no name. */
	assert_int_equal(outcome(net, join_as(net, 2, (struct gpe_cred){ .grant = GPE_ROLE_OWNER })),
			 -EADDRINUSE);
	u_free(net);
}

static void gpe_local_check_role__narrower_mode(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *owner = u_member(net, 1, "g"), *member = u_member(net, 2, "g");
	struct u_sock *client = u_connect(net, 2, "g");
	struct gpe_ev_admin chmod = { .name = "g", .mask = GPE_PERM_MODE,
				      .to = { .mode = 0622 } };

	(void)state;
	assert_int_equal(outcome(net, client), 0);
	assert_int_equal(administer(net, 1, chmod), 0);
	u_wait(net, gpe_is_revoked(member->base.local), 1000);
	assert_false(gpe_is_evicted(owner->base.local));
	/* The members take this client for one that has the role of a member. */
	assert_true(gpe_is_revoked(client->base.local));
	assert_int_equal(outcome(net, u_join(net, 2, "g")), -EACCES);
	assert_int_equal(outcome(net, u_connect(net, 2, "g")), 0);
	u_free(net);
}

/* The members would otherwise know the client by a role that it no longer has. */
static void gpe_local_joined__grant_lowered_meanwhile(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *client;

	(void)state;
	u_member(net, 0, "g");
	net->cred = under_rule;
	client = u_connect(net, 1, "g");
	set_grant(net, client, (struct gpe_cred){ .grant = GPE_ROLE_CLIENT, .reserved = true });
	u_wait(net, gpe_is_revoked(client->base.local), 1000);
	u_free(net);
}

static void gpe_local_adopts__nobody_is_evicted(void **state)
{
	struct u_net *net = u_cluster(4);
	struct u_sock *first = u_member(net, 1, "g"), *other = u_member(net, 2, "g");

	(void)state;
	set_grant(net, first, member_by_rule);
	u_wait(net, perm_at(net, 2).managed && perm_at(net, 3).managed, 1000);
	assert_false(gpe_is_evicted(other->base.local));

	/* The account has another number on node 3, and node 2 still lacks the rule. */
	assert_int_equal(outcome(net, join_as(net, 3, under_rule)), 0);
	assert_int_equal(outcome(net, join_as(net, 2, ordinary)), -EACCES);
	assert_int_equal(outcome(net, join_as(net, 1, ordinary)), 0);
	assert_false(gpe_is_evicted(first->base.local));
	u_free(net);
}

static void gpe_owner_trusted__member_by_the_rule(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *owner = u_member(net, 1, "g");
	struct gpe_cred cred = under_rule;

	(void)state;
	cred.ids[cred.n_ids++] = 1;
	assert_int_equal(outcome(net, join_as(net, 2, cred)), 0);
	u_wait(net, perm_at(net, 1).managed, 1000);
	assert_false(gpe_is_evicted(owner->base.local));
	u_free(net);
}

static void gpe_takeover_begin__waits_for_the_last_member(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *squatter = u_member(net, 1, "g"), *heir = join_as(net, 2, under_rule);

	(void)state;
	u_wait(net, gpe_is_revoked(squatter->base.local), 1000);
	u_run(net, 2 * GPE_NAME_CLAIM_NS);
	assert_false(heir->base.attached);
	assert_int_equal(outcome(net, join_as(net, 1, ordinary)), -EACCES);

	/* The user tries again before the heir does. */
	u_leave(net, squatter);
	assert_int_equal(outcome(net, join_as(net, 1, ordinary)), -EACCES);
	u_wait(net, !squatter->base.bound, 1000);
	assert_int_equal(outcome(net, heir), 0);
	assert_int_equal(perm_at(net, 2).uid, 2);
	u_free(net);
}

/* Found the state of "g" on node @i, and change it once. */
static struct u_sock *donor_with_state(struct u_net *net, u32 i)
{
	struct u_sock *s = join_replica(net, i, GPE_XFER_DONATE);

	u_wait(net, last_xfer_is(s, GPE_XFER_INITIAL), 2000);
	u_push(net, s, GPE_SAFE, 8, 0);
	u_wait(net, u_msgs(s), 1000);
	return s;
}

static void gpe_takeover_is_harmless__no_join_ends_a_state(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *donor = donor_with_state(net, 1);

	(void)state;
	assert_int_equal(outcome(net, join_as(net, 2, under_rule)), -EADDRINUSE);
	assert_int_equal(outcome(net, join_as(net, 0, under_rule)), -EADDRINUSE);
	assert_false(gpe_is_evicted(donor->base.local));

	set_grant(net, donor, under_rule);
	u_wait(net, perm_at(net, 0).managed, 1000);
	assert_int_equal(outcome(net, join_as(net, 0, under_rule)), 0);
	u_free(net);
}

/* The rule reaches the other nodes while that of the only donor is cut off. */
static void gpe_donor_lacks_rule__state_is_kept(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *donor = donor_with_state(net, 2), *heir;

	(void)state;
	u_isolate(net, 2, true);
	u_wait(net, u_one_view(net, 3), 5000);
	heir = join_as(net, 1, under_rule);
	u_wait(net, perm_at(net, 0).managed, 1000);

	/* It may be a squatter, so the group does not wait for it. */
	u_isolate(net, 2, false);
	u_wait(net, last_xfer_is(heir, GPE_XFER_INITIAL), 20000);
	u_run(net, 2000 * U_MS);
	assert_true(donor->base.bound);
	assert_int_equal(u_members(heir), 1);
	assert_int_equal(net->node[2].n_faults[GPE_FAULT_NO_RULE], 1);

	set_grant(net, donor, under_rule);
	u_wait(net, last_xfer_is(donor, GPE_XFER_CONFLICT), 2000);
	u_free(net);
}

static void gpe_name_is_claimed__after_the_group_has_ended(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *squatter = u_member(net, 1, "g");
	struct gpe_ev_admin take = { .name = "g", .mask = GPE_PERM_MANAGE,
				      .to = { .closing = true } };

	(void)state;
	assert_int_equal(administer(net, 1, take), 0);
	u_wait(net, gpe_is_revoked(squatter->base.local), 1000);
	u_leave(net, squatter);
	u_wait(net, !squatter->base.bound, 1000);
	assert_int_equal(administer(net, 1, take), -ENOENT);
	assert_int_equal(outcome(net, join_as(net, 1, ordinary)), -EACCES);

	u_run(net, GPE_NAME_CLAIM_NS);
	assert_int_equal(outcome(net, join_as(net, 1, ordinary)), 0);
	u_free(net);
}

/* Create groups from node @i until that fails. Return how many the cluster has then. */
static u32 fill_directory(struct u_net *net, u32 i, struct gpe_cred cred)
{
	struct gpe_ctx *ctx = &net->node[0].host.engine->ctx;
	struct u_sock *s;
	char name[16];
	u32 k;

	net->cred = cred;
	do {
		for (k = 0; k < 128; k++) {
			snprintf(name, sizeof(name), "%u.%u", ctx->groups.n, k);
			s = u_join(net, i, name);
		}
	} while (!outcome(net, s));
	assert_int_equal(s->error, -ENOSPC);
	return ctx->groups.n;
}

static void gpe_quota_allows__room_remains_for_root(void **state)
{
	struct u_net *net = u_cluster(3);

	(void)state;
	net->quiet = true;
	assert_int_equal(fill_directory(net, 1, ordinary), GPE_CLUSTER_GROUPS_MAX / 8 * 6);
	assert_int_equal(fill_directory(net, 2, ordinary), GPE_CLUSTER_GROUPS_MAX / 8 * 6);
	assert_int_equal(fill_directory(net, 2, under_rule), GPE_CLUSTER_GROUPS_MAX / 8 * 7);
	assert_int_equal(outcome(net, join_as(net, 0, ordinary)), 0);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_role__table),
		cmocka_unit_test(gpe_may_change__a_member_by_rule_only_adopts),
		cmocka_unit_test(gpe_join_check__only_a_trusted_owner),
		cmocka_unit_test(gpe_local_check_role__narrower_mode),
		cmocka_unit_test(gpe_local_joined__grant_lowered_meanwhile),
		cmocka_unit_test(gpe_local_adopts__nobody_is_evicted),
		cmocka_unit_test(gpe_owner_trusted__member_by_the_rule),
		cmocka_unit_test(gpe_takeover_begin__waits_for_the_last_member),
		cmocka_unit_test(gpe_takeover_is_harmless__no_join_ends_a_state),
		cmocka_unit_test(gpe_donor_lacks_rule__state_is_kept),
		cmocka_unit_test(gpe_name_is_claimed__after_the_group_has_ended),
		cmocka_unit_test(gpe_quota_allows__room_remains_for_root),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
