// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios for "Changing the hosts" in admin-guide.rst. One node, the keeper, has a
 * member and a lock, which end if it leaves its view. The operator takes longer for each
 * step than the lock tolerates.
 */
#include "holder/holder.h"
#include "scenarios/hosts.h"
#include "scenarios/scenario.h"

enum { OPERATOR_MS = 2 * SIM_USUAL_TOLERANCE_MS };

static u32 keeper;
static struct lock_sock *holder;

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

/* Let the nodes in @mask be the machines, and give all running ones these peers. */
static void set_machines(u32 mask)
{
	u32 i;

	for (i = 0; i < S.n_nodes; i++)
		S.node[i].absent = !(mask & bit(i));
	repair_files();
}

static void change_votes(u32 i, u32 votes)
{
	struct gpe_record *draft = draft_from(record_of(&S.node[keeper]));

	draft_set(draft, &S.node[i], votes);
	request_draft(keeper, draft);
	await_final(keeper);
}

static void add_host(u32 i)
{
	set_machines(operator_machines() | bit(i));
	start(bit(i));
	operator_pauses();
	if (!S.failed && info_of(i).quorate)
		fail("V10", "the new host should wait");

	change_votes(i, 0);
	expect_view(operator_machines(), REUNION_MS,
		    "the host should be admitted");
	join_group(bit(i), 0, false);
	change_votes(i, 1);
	operator_pauses();
}

static void remove_host(u32 i)
{
	struct gpe_record *draft = draft_from(record_of(&S.node[keeper]));
	u32 rest = operator_machines() & ~bit(i);

	draft_remove(draft, record_entry(draft, &S.node[i]));
	request_draft(sim_chance(500) ? keeper : i, draft);
	expect_view(rest, BOUND_MS, "the host should leave");
	operator_pauses();

	wipe(bit(i));
	set_machines(rest);
}

/* Form a cluster of the nodes in @mask, and start the programs on its junior. */
static void form(u32 mask)
{
	const struct group_hold usual = { 1, SIM_USUAL_TOLERANCE_MS,
					  SIM_USUAL_STOP_MS, 0 };

	S.operator= true;
	locks_setup();
	quiet_setup();
	S.n_networks = between(1, 2);
	set_machines(mask);
	start(mask);
	expect_view(mask, FORM_MS + BOUND_MS, "a cluster should form");
	await_final(0);
	join_group(mask, 0, false);
	run_ms(OPERATOR_MS);
	if (S.failed)
		return;

	keeper = at_rank(sim_present() - 1, 0);
	forbid_rejoin(sock_of(keeper, 0));
	S.node[keeper].lock_no_rejoin = true;
	holder = lock_program_start(&S.node[keeper], 0, usual);
	operator_pauses();
}

static void choose_hosts(void)
{
	if (S.seed % 3)
		use_disks();
	else
		use_volatile_hosts();
}

static void grow_and_shrink(void)
{
	u32 i;

	choose_hosts();
	form(bit(0));
	for (i = 1; i < S.n_nodes && !S.failed; i++)
		add_host(i);
	while (--i && !S.failed)
		remove_host(i);
}

static void remove_seniors(void)
{
	choose_hosts();
	form(all());
	while (sim_present() > 1 && !S.failed)
		remove_host(at_rank(0, keeper));
}

/* A standalone host has grown to three. It reboots with the file that it had at first. */
static void stale_standalone(void)
{
	use_disks();
	form(bit(0));
	if (!S.failed)
		add_host(1);
	if (!S.failed)
		add_host(2);

	S.node[0].file = bit(0);
	crash(bit(0));
	sim_node_start(&S.node[0]);
	expect_no_quorum(bit(0), FORM_MS + BOUND_MS,
			 "the host should not run alone");
}

const struct sim_scenario sim_scenarios_resize[] = {
	{ "resize", "one host grows to eleven, and the juniors are removed", 11,
	  11, grow_and_shrink },
	{ "resize-seniors", "the senior is removed until one host is left", 11,
	  11, remove_seniors },
	{ "resize-reboot", "a host that has grown reboots with its first file",
	  3, 3, stale_standalone },
	{ 0 }
};
