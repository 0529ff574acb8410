// SPDX-License-Identifier: GPL-2.0
/*
 * "lock" and "stable" in a hierarchy of groups: the rules F11 to F17. round.c has the
 * checkers, which compare the processes of all groups, and know nothing of delegates.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "round.h"

/* Long enough for an exclusion or a rejoin, and the guard time. */
#define CHANGE_MS (5 * SIM_DETECT_MS)
/* Long enough for the groups of a process that has ended to end too. */
#define LEAVE_MS 500
#define RACKS 3

/* The names of three racks, on two, three and four levels. */
static const char *const shapes[][RACKS] = {
	{ "s/a", "s/b", "s/c" },
	{ "s/x/a", "s/y/b", "s/x/c" },
	{ "s/p/x/a", "s/q/y/b", "s/p/z/c" },
};

static struct round_world *w;
static struct round_member *m;
static const char *const *racks;

static struct round_member *add(const char *name, int node)
{
	struct round_member *new = round_add(node);

	new->name = name;
	return new;
}

/* Return the group of @name, @up levels above its rack. The next call overwrites it. */
static const char *group_name(const char *name, int up)
{
	static char group[GROUP_NAME_MAX + 1];

	snprintf(group, sizeof(group), "flow:%s", name);
	for (char *c = group; (c = strchr(c, '/'));)
		*c = ':';
	while (up--)
		*strrchr(group, ':') = 0;
	return group;
}

static void begin_world(int nodes, int levels, const char *text,
			const char *object)
{
	w = round_begin(nodes, text, object);
	w->nested = true;
	m = w->member;
	racks = shapes[levels - 2];
}

/* Give each member all that any has received. From then on, each must count. */
static void catch_up(void)
{
	uint64_t all = 0;

	for (int i = 0; i < w->n; i++)
		all |= m[i].in[0] | m[i].out[0];
	for (int i = 0; i < w->n; i++)
		round_set(&m[i], all);

	round_settle();
	for (int i = 0; i < w->n; i++) {
		SIM_CHECK(!m[i].flow || m[i].out[0] == all);
		m[i].counts = m[i].flow;
	}
}

/* ---- scenarios ---- */

/* Member 3r + i has the rank i in rack r, on node r. */
static void begin_levels(int levels, const char *text, const char *object)
{
	begin_world(5, levels, text, object);
	for (int i = 0; i < 3 * RACKS; i++) {
		add(racks[i / 3], i / 3);
		SIM_AWAIT(!m[i].state, CHANGE_MS);
	}
	round_settle();
}

static void begin(const char *text, const char *object)
{
	begin_levels(2 + sim->seed % 2, text, object);
}

static void take_lock(int i)
{
	round_set(&m[i], true);
	SIM_AWAIT(m[i].holds, CHANGE_MS);
}

/* Leave rack b without a delegate: the next member in line hangs. */
static void orphan_rack(void)
{
	sim_pause(m[4].proc);
	sim_kill(m[3].proc);
}

/* Leave only rack b, in which member 5 holds the lock, and without a delegate. */
static void vacate_parents(void)
{
	take_lock(5);
	orphan_rack();
	for (int i = 0; i < w->n; i++)
		if (i / 3 != 1)
			sim_kill(m[i].proc);
	SIM_AWAIT(!sim_oldest("flow:s"), CHANGE_MS);
}

static bool waits_for_rack(const struct round_member *waiter)
{
	return strstr(waiter->errmsg, "waits for a delegate") &&
	       strstr(waiter->errmsg, group_name(racks[1], 0));
}

/* F15, F16: the parent waits for a rack, all say so, and the remedy ends the wait. */
SIM_SCENARIO(nested, absent_delegate)
{
	begin("", "lock");
	take_lock(5);
	orphan_rack();
	round_set(&m[2], true);
	SIM_AWAIT(waits_for_rack(&m[0]) && waits_for_rack(&m[2]), CHANGE_MS);

	sim_evict(m[4].proc);
	SIM_AWAIT(!*m[2].errmsg, CHANGE_MS);
	sim_run(1000);
	SIM_CHECK(m[5].holds);
	round_set(&m[5], false);
	SIM_AWAIT(m[2].holds, CHANGE_MS);
}

/* F15: likewise, nothing becomes stable that such a rack lacks. */
SIM_SCENARIO(nested, absent_receiver)
{
	begin("", "stable");
	catch_up();
	orphan_rack();
	for (int i = 0; i < w->n; i++)
		round_set(&m[i], i == 5 ? 1 : 3);
	SIM_AWAIT(waits_for_rack(&m[8]), CHANGE_MS);

	sim_resume(m[4].proc);
	round_settle();
	SIM_CHECK(m[8].out[0] == 1);
}

/* F13, F15: the parents cease to exist, and a rack that has never seen them starts. */
SIM_SCENARIO(nested, lost_parent)
{
	struct round_member *new;

	begin("", "lock");
	vacate_parents();

	new = add(racks[2], 3);
	round_set(new, true);
	SIM_AWAIT(waits_for_rack(new), CHANGE_MS);

	sim_resume(m[4].proc);
	round_settle();
	SIM_CHECK(m[5].holds && m[5].grants == 1);
	round_set(&m[5], false);
	SIM_AWAIT(new->holds, CHANGE_MS);
}

/*
 * Have the parent of rack a find that {0,1} is stable, while a member hangs in that rack and
 * so keeps the checkpoint out. Rack b also has the element 2, and rack c ends.
 */
static void withhold_checkpoint(int levels)
{
	begin_levels(levels, "", "stable");
	catch_up();
	sim_pause(m[7].proc);
	sim_kill(m[6].proc);
	for (int i = 0; i < 6; i++)
		round_set(&m[i], i < 3 ? 3 : 7);
	sim_run(2000);

	sim_pause(m[2].proc);
	sim_kill(m[7].proc);
	sim_kill(m[8].proc);
	sim_run(2000);
}

/* F13: the new delegates have different checkpoints, and the older one must lose. */
SIM_SCENARIO(nested, older_checkpoint)
{
	withhold_checkpoint(2);
	SIM_CHECK(m[1].out[0] == 0 && m[4].out[0] == 3);
	sim_kill(m[0].proc);
	sim_kill(m[3].proc);
	sim_resume(m[2].proc);
	round_settle();
	SIM_CHECK(m[1].out[0] == 3);
}

/* F14: a site falls back to its checkpoint, where a new rack holds it. It must still count. */
SIM_SCENARIO(nested, lost_site)
{
	struct round_member *new;

	withhold_checkpoint(3);
	sim_pause(m[1].proc);
	sim_kill(m[0].proc);
	new = add(racks[2], 2);
	SIM_AWAIT(*new->errmsg, CHANGE_MS);

	sim_resume(m[1].proc);
	sim_resume(m[2].proc);
	SIM_AWAIT(!new->state, CHANGE_MS);
	sim_run(2000);
	catch_up();
}

/* F15: the holder's rack has no delegate, and is then cut off, or ends. */
SIM_SCENARIO(nested, lost_rack)
{
	begin("", "lock");
	take_lock(5);
	round_set(&m[2], true);
	orphan_rack();
	sim_run(100 + sim_random(500));

	if (sim->seed % 4 < 3) {
		sim_cut(sim_node(1));
	} else {
		sim_kill(m[4].proc);
		sim_kill(m[5].proc);
	}
	SIM_AWAIT(m[2].holds, CHANGE_MS);
}

/* F12: racks take turns, and keep their places in the queue when all delegates die. */
SIM_SCENARIO(nested, turns)
{
	static const int order[] = { 1, 5, 2 };

	begin("", "lock");
	take_lock(1);
	round_set(&m[2], true);
	round_set(&m[5], true);
	round_settle();
	for (int r = 0; r < RACKS; r++)
		sim_kill(m[3 * r].proc);
	round_settle();

	for (size_t i = 0; i < ARRAY_SIZE(order); i++) {
		SIM_AWAIT(m[order[i]].holds, CHANGE_MS);
		SIM_CHECK(m[order[i]].grants == 1);
		round_set(&m[order[i]], false);
	}
}

/* F11: a rack whose members all leave the guard around the lock releases it. */
SIM_SCENARIO(nested, guard)
{
	begin("object guarded(bool w) : bool h { where (w) h := lock(true); }",
	      "guarded");
	w->object = "lock";
	take_lock(1);
	round_set(&m[4], true);
	round_settle();
	round_set(&m[1], false);
	SIM_AWAIT(m[4].holds, CHANGE_MS);
}

/* F16: a member that hangs in one rack is named in the others. */
SIM_SCENARIO(nested, hung)
{
	begin("", "lock");
	sim_pause(m[5].proc);
	round_set(&m[2], true);
	SIM_AWAIT(strstr(m[2].errmsg, group_name(racks[1], 0)), 2 * CHANGE_MS);
	sim_resume(m[5].proc);
	round_settle();
}

/* F10: another depth or another program is refused, and disturbs nobody. */
SIM_SCENARIO(nested, refused)
{
	static const char *const names[] = { "s", "s/d/e/f", "s/d" };
	struct gsock_flow_program *stable;
	struct gsock_flow_error error;
	struct round_member *new;

	SIM_CHECK(!gsock_flow_compile("", "stable", &stable, &error));
	begin("", "lock");
	take_lock(5);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		new = add(names[i], 3);
		if (i == 2)
			new->program = stable;
		SIM_AWAIT(new->state == -EPROTOTYPE, CHANGE_MS);
	}
	round_settle();
	SIM_CHECK(m[5].holds && m[5].grants == 1);
}

/* Rack b gets a delegate again, and has lost neither the lock nor a member. */
static void check_undisturbed(void)
{
	sim_resume(m[4].proc);
	round_settle();
	SIM_CHECK(m[4].flow && m[5].holds && m[5].grants == 1);
}

/* F17: while the parents do not exist, their names are not free for another depth. */
SIM_SCENARIO(nested, vacant_name)
{
	static const char *const names[] = { "s", "s/y", "s/d/e/f" };
	struct round_member *new;

	begin_levels(3, "", "lock");
	vacate_parents();
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		sim_run(LEAVE_MS);
		new = add(names[i], 3);
		round_set(new, true);
		SIM_AWAIT(new->state == -EPROTOTYPE, CHANGE_MS);
		SIM_CHECK(strstr(new->errmsg, "is above flow:s:y:b"));
	}
	check_undisturbed();
}

/* F17: nor for another program, or a user who does not trust the racks. */
SIM_SCENARIO(nested, vacant_stranger)
{
	struct gsock_flow_error error;
	struct gsock_flow_program *stable;
	struct round_member *new;

	SIM_CHECK(!gsock_flow_compile("", "stable", &stable, &error));
	begin_world(5, 2, "", "lock");
	for (int i = 0; i < 3 * RACKS; i++) {
		add(racks[i / 3], i / 3)->proc->uid = 1000;
		SIM_AWAIT(!m[i].state, CHANGE_MS);
	}
	vacate_parents();

	sim_run(LEAVE_MS);
	new = add("s/d", 3);
	new->proc->uid = 1000;
	new->program = stable;
	SIM_AWAIT(new->state == -EPROTOTYPE && !new->flow, CHANGE_MS);

	sim_run(LEAVE_MS);
	new = add("s/d", 3);
	round_set(new, true);
	SIM_AWAIT(new->state == -EPERM && !new->flow, CHANGE_MS);
	check_undisturbed();
}

/* F17: a rack waits for a program that has taken the name of its parent, and says so. */
SIM_SCENARIO(nested, squatter)
{
	struct round_member *new;

	begin("", "lock");
	vacate_parents();
	new = add("s", 3);
	SIM_AWAIT(sim_oldest("flow:s"), CHANGE_MS);
	sim_pause(new->proc);

	sim_resume(m[4].proc);
	SIM_AWAIT(strstr(m[5].errmsg, "waits to join its parent"), CHANGE_MS);
	sim_run(2000);
	sim_kill(new->proc);
	round_settle();
	SIM_CHECK(m[4].flow && m[5].holds && m[5].grants == 1);
}

/* F17: a rack with another depth hangs. A parent that is newer waits, and does not fail. */
SIM_SCENARIO(nested, hung_stranger)
{
	struct round_member *new;

	begin_levels(2, "", "lock");
	vacate_parents();
	new = add("s/b/x", 3);
	SIM_AWAIT(sim_oldest("flow:s:b:x"), CHANGE_MS);
	sim_pause(new->proc);

	sim_resume(m[4].proc);
	SIM_AWAIT(strstr(m[5].errmsg, "flow:s:b:x"), CHANGE_MS);
	sim_resume(new->proc);
	round_settle();
	SIM_CHECK(!new->flow && m[4].flow && m[5].holds && m[5].grants == 1);
}

/* F17: a flat lock that was cut off finds a hierarchy in its place when it returns. */
SIM_SCENARIO(nested, returning_stranger)
{
	struct round_member *flat;

	begin_world(5, 2, "", "lock");
	flat = add("s", 4);
	take_lock(0);
	sim_cut(sim_node(4));
	SIM_AWAIT(!sim_oldest("flow:s"), CHANGE_MS);

	for (int i = 1; i <= 3; i++) {
		add("s/b", 1);
		SIM_AWAIT(!m[i].state, CHANGE_MS);
	}
	take_lock(3);
	sim_pause(m[2].proc);
	sim_kill(m[1].proc);
	SIM_AWAIT(!sim_oldest("flow:s"), CHANGE_MS);

	sim_heal(sim_node(4));
	SIM_AWAIT(flat->state == -EPROTOTYPE, 2 * CHANGE_MS);
}

/* ---- random tests ---- */

static void kill_delegate(const char *rack)
{
	struct sim_proc *delegate = sim_oldest(group_name(rack, 0));

	if (delegate && delegate->alive) {
		sim_kill(delegate);
		sim_count("killed delegates");
	}
}

/* Kill one delegate, or all of them at once, or a whole rack. */
static void strike(void)
{
	const char *victim = racks[sim_random(RACKS)];

	if (sim_one_in(6)) {
		for (int i = 0; i < w->n; i++)
			if (m[i].name == victim && m[i].proc->alive)
				sim_kill(m[i].proc);
		sim_count("killed racks");
	} else if (sim_one_in(2)) {
		for (int r = 0; r < RACKS; r++)
			kill_delegate(racks[r]);
		sim_count("killed parents");
	} else {
		kill_delegate(victim);
	}
}

/* Strike again and again, soon after some member has sent, and so within a round. */
static void strike_in_rounds(uint64_t ms)
{
	uint64_t end = sim_ms() + ms;

	while (sim_ms() < end) {
		int sent;

		sim_run(sim_random(1500));
		sent = w->sent + 1 + sim_random(60);
		SIM_UNTIL(w->sent >= sent, 1000);
		strike();
	}
}

static void chaos(const char *object)
{
	static const int levels[] = { 2, 2, 3, 3, 3, 4 };
	bool is_stable = !strcmp(object, "stable");
	bool node_per_rack = sim_one_in(2);

	begin_world(sim_one_in(2) ? 3 : 5,
		    levels[sim_random(ARRAY_SIZE(levels))], "", object);
	for (int i = 0; i < 3 * RACKS; i++) {
		int node = node_per_rack ? i / 3 : sim_random(sim->nodes);

		add(racks[i / 3], node)->proc->restart = true;
	}
	if (is_stable)
		catch_up();

	w->active = true;
	sim->fault = strike;
	if (sim_one_in(2))
		strike_in_rounds(6000);
	else
		sim_nemesis(SIM_FAULTS | SIM_EVICT | SIM_NOMEM, 6000);

	round_recover();
	if (is_stable)
		catch_up();
	else
		round_settle();
}

SIM_RANDOM(nested, lock)
{
	chaos("lock");
}

SIM_RANDOM(nested, stable)
{
	chaos("stable");
}
