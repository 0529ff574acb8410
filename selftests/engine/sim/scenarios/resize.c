// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios for "Changing the nodes" in admin-guide.rst. One node, the keeper, has a
 * member and a lock, which end if it leaves its view. The operator takes longer for each
 * host than the lock tolerates. A node that is not in the file counts as absent.
 */
#include "holder/holder.h"
#include "scenarios/scenario.h"
#include "scenarios/steps.h"

enum { OPERATOR_MS = 2 * GPE_HOLD_BASE_TOLERANCE_MS };

static u32 keeper;
static struct lock_sock *holder;

/* Return the nodes that the file lists. */
static u32 listed(void)
{
	u32 i, mask = 0;

	for (i = 0; i < S.n_nodes; i++)
		if (!S.node[i].absent)
			mask |= bit(i);
	return mask;
}

static void edit_file(u32 mask)
{
	u32 i;

	for (i = 0; i < S.n_nodes; i++)
		S.node[i].absent = !(mask & bit(i));
	S.n_votes = hweight64(mask);
}

static void set_votes(u32 i, u32 votes, u32 expected)
{
	struct gpe_cfg cfg = info_of(i).cfg;

	cfg.votes = votes;
	cfg.expected_votes = expected;
	if (gpe_settings_check(S.node[i].host.engine, &cfg))
		fail("votes", "the module would refuse the settings");
	cfg_set(i, &cfg);
}

static void operator_pauses(void)
{
	run_ms(OPERATOR_MS);
	if (S.failed)
		return;

	if (!sock_of(keeper, 0)->base.bound)
		fail("disruption", "the member should keep its socket");
	else if (!holder->program.granted || holder->holder.stop_end)
		fail("disruption", "the holder should keep the lock");
}

/* Reload the file on one host after the other. It has gained or lost node @changed. */
static void reload_hosts(u32 changed)
{
	bool needs_number = S.discovery || S.n_votes == 1;
	u32 i, network;

	for (i = 0; i < S.n_nodes && !S.failed; i++) {
		if (i == changed || S.node[i].absent)
			continue;

		for (network = 0; !S.discovery && network < S.n_networks; network++)
			sim_node_path(&S.node[i], sim_path(changed, network),
				      !S.node[changed].absent);
		set_votes(i, 1, needs_number ? S.n_votes : 0);
		operator_pauses();
	}
}

static void add_node(u32 i)
{
	edit_file(listed() | bit(i));
	reload_hosts(i);

	/* The new node must not form a cluster while a firewall keeps it out. */
	split(bit(i), true);
	start(bit(i));
	operator_pauses();
	if (!S.failed && info_of(i).epoch)
		fail("V10", "the new node should wait");

	split(bit(i), false);
	expect_view(listed(), FORM_MS + BOUND_MS, "the node should be admitted");
	join_group(bit(i), 0, false);
	operator_pauses();
}

static void remove_node(u32 i)
{
	set_votes(i, 0, info_of(i).cfg.expected_votes);
	operator_pauses();

	sim_node_bearer(&S.node[i], false);
	operator_pauses();
	crash(bit(i));

	edit_file(listed() & ~bit(i));
	reload_hosts(i);
	expect_view(listed(), BOUND_MS, "the others should go on");
	if (!S.failed && info_of(keeper).expected_votes != S.n_votes)
		fail("votes", "the view should expect the votes of the file");
}

/* Form a cluster of the nodes in @mask, and start the programs on its junior. */
static void form(u32 mask)
{
	const struct group_hold usual = { 1, GPE_HOLD_BASE_TOLERANCE_MS,
					  GPE_HOLD_BASE_STOP_MS, 0 };

	locks_setup();
	quiet_setup();
	S.discovery = S.seed % 3 == 0;
	S.n_networks = between(1, 2);
	edit_file(mask);
	start(mask);
	expect_view(mask, FORM_MS + BOUND_MS, "a cluster should form");
	join_group(mask, 0, false);
	run_ms(OPERATOR_MS);
	if (S.failed)
		return;

	keeper = at_rank(S.n_votes - 1, 0);
	forbid_rejoin(sock_of(keeper, 0));
	S.node[keeper].lock_no_rejoin = true;
	holder = lock_program_start(&S.node[keeper], 0, usual);
	operator_pauses();
}

static void grow_and_shrink(void)
{
	u32 i;

	form(bit(0));
	for (i = 1; i < S.n_nodes && !S.failed; i++)
		add_node(i);
	while (--i && !S.failed)
		remove_node(i);
}

static void remove_seniors(void)
{
	form(all());
	while (S.n_votes > 1 && !S.failed)
		remove_node(at_rank(0, keeper));
}

/* Two new nodes are a majority of three, so the old one must not go on alone. */
static void outnumbered(void)
{
	form(bit(0));
	edit_file(all());
	set_votes(0, 1, S.n_votes);
	sim_node_configure(&S.node[0]);

	split(bit(0), true);
	start(all());
	expect_view(all() & ~bit(0), FORM_MS + BOUND_MS,
		    "the new nodes should form a cluster");
	if (!S.failed && info_of(0).quorate)
		fail("V10", "the old node should have left its view");
	split(bit(0), false);
}

const struct sim_scenario sim_scenarios_resize[] = {
	{ "resize", "one node grows to eleven, and the juniors are removed", 11,
	  11, grow_and_shrink },
	{ "resize-seniors", "the senior is removed until one node is left", 11,
	  11, remove_seniors },
	{ "resize-outnumbered", "one node gets two peers at once", 3, 3,
	  outnumbered },
	{ 0 }
};
