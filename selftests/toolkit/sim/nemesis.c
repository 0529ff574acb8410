// SPDX-License-Identifier: GPL-2.0
/* Random faults. Each is undone after a while, or by sim_recover(). */
#include "internal.h"

#define SLOW_STEP_US 20000
#define SLOW_SYNC_US 100000
#define SLOW_SYNC_MAX_MS 1000
#define SLOW_CPU_US 2000
#define SLOW_READ_US 20000
#define SLOW_LATENCY_US 10000
#define SMALL_RCVBUF 2048

/* What ends a fault: @fn(@arg), or else giving *@setting its @value back. */
struct undo {
	struct event event;
	void (*fn)(void *arg);
	void *arg;
	uint32_t *setting;
	uint32_t value;
	TAILQ_ENTRY(undo) link;
};

static TAILQ_HEAD(, undo) undos;

void nemesis_reset(void)
{
	TAILQ_INIT(&undos);
}

static void undo_now(void *arg)
{
	struct undo *u = arg;

	event_cancel(&u->event);
	TAILQ_REMOVE(&undos, u, link);
	if (u->fn)
		u->fn(u->arg);
	else
		*u->setting = u->value;
}

/* Faults end unnoticed, between suspension and exclusion, or long after both. */
static struct undo *undo_later(void (*fn)(void *arg), void *arg)
{
	static const uint64_t limits[] = { DETECT_US / 8, DETECT_US,
					   3 * DETECT_US / 2, 4 * DETECT_US };
	uint64_t limit = limits[sim_random(ARRAY_SIZE(limits))];
	struct undo *u = NEW(struct undo, .fn = fn, .arg = arg);

	TAILQ_INSERT_TAIL(&undos, u, link);
	event_at(&u->event, sim->now_us + random_between(limit / 2, limit),
		 undo_now, u);
	return u;
}

static void raise_for_a_while(uint32_t *setting, uint32_t value)
{
	struct undo *u;

	if (*setting >= value)
		return;
	u = undo_later(NULL, NULL);
	u->setting = setting;
	u->value = *setting;
	*setting = value;
}

static void boot(void *node)
{
	sim_boot(node);
}

static void heal(void *node)
{
	sim_heal(node);
}

static void resume(void *p)
{
	sim_resume(p);
}

static void repair_disk(void *arg)
{
	struct sim_node *node = arg;

	TRACE("REPAIR DISK of %s", node->name);
	node->disk_fault = SIM_DISK_OK;
}

static void restore_rcvbuf(void *arg)
{
	sim->rcvbuf = (size_t)arg;
	groups_kick();
}

static void crash(struct sim_node *node)
{
	undo_later(boot, node);
	sim_crash(node);
}

static void cut(struct sim_node *node)
{
	undo_later(heal, node);
	sim_cut(node);
}

static void crash_own_node(struct sim_proc *p)
{
	crash(p->node);
}

static void cut_own_node(struct sim_proc *p)
{
	cut(p->node);
}

static void pause_for_a_while(struct sim_proc *p)
{
	undo_later(resume, p);
	sim_pause(p);
}

/* The node of @p comes last, because its crash may not return. */
static void blackout(struct sim_proc *p)
{
	for (int i = 1; i <= sim->nodes; i++)
		crash(sim_node((p->node->index + i) % sim->nodes));
}

/* Apply @fault to @p now, or at one of the next points that @p comes to. */
static void strike(struct sim_proc *p, void (*fault)(struct sim_proc *p))
{
	if (sim_one_in(3)) {
		fault(p);
		return;
	}
	sim_break(p, random_between(1, SIM_AT_ANY), random_between(1, 6));
	proc_of(p)->on_break = fault;
}

struct sim_link sim_random_link(void)
{
	static const struct sim_link links[] = {
		{ .delay_ms = 20 },
		{ .delay_ms = 100 },
		{ .delay_ms = 300 },
		{ .kbit = 2000 },
		{ .kbit = 100 },
		{ .loss = 10 },
		{ .loss = 30, .delay_ms = 10 },
		{ .down_ms = 100, .up_ms = 100 },
		{ .down_ms = 500, .up_ms = 300 },
	};

	return links[sim_random(ARRAY_SIZE(links))];
}

static void repair_link(void *node)
{
	sim_set_link(node, (struct sim_link){});
}

static void slow_link(struct sim_proc *p)
{
	undo_later(repair_link, p->node);
	sim_set_link(p->node, sim_random_link());
}

static void slow_processor(struct sim_proc *p)
{
	raise_for_a_while(&p->node->cpu_us, SLOW_CPU_US);
}

static void slow_disk(struct sim_proc *p)
{
	if (sim_one_in(2))
		raise_for_a_while(&p->node->sync_us, SLOW_SYNC_US);
	else
		raise_for_a_while(&p->node->sync_min_ms, SLOW_SYNC_MAX_MS);
}

static void slow_process(struct sim_proc *p)
{
	raise_for_a_while(&p->step_us, SLOW_STEP_US);
}

static void slow_reader(struct sim_proc *p)
{
	raise_for_a_while(&p->read_us, SLOW_READ_US);
}

static void slow_network(struct sim_proc *p)
{
	raise_for_a_while(&sim->latency_us, SLOW_LATENCY_US);
}

static void small_buffers(struct sim_proc *p)
{
	if (sim->rcvbuf <= SMALL_RCVBUF)
		return;
	undo_later(restore_rcvbuf, (void *)sim->rcvbuf);
	sim->rcvbuf = SMALL_RCVBUF;
}

static void slow_down(struct sim_proc *p)
{
	/* Links have the most kinds of slowness, so they are chosen most often. */
	static const struct {
		const char *name;
		void (*inject)(struct sim_proc *p);
	} parts[] = {
		{ "slow links", slow_link },
		{ "slow links", slow_link },
		{ "slow links", slow_link },
		{ "slow processors", slow_processor },
		{ "slow disks", slow_disk },
		{ "slow processes", slow_process },
		{ "slow readers", slow_reader },
		{ "slow networks", slow_network },
		{ "small buffers", small_buffers },
	};
	int part = sim_random(ARRAY_SIZE(parts));

	TRACE("SLOW: %s, at %s on %s", parts[part].name, p->name,
	      p->node->name);
	sim_count(parts[part].name);
	parts[part].inject(p);
}

static void inject_in_process(unsigned int fault, struct sim_proc *p)
{
	switch (fault) {
	case SIM_KILL:
		strike(p, sim_kill);
		break;
	case SIM_STOP:
		sim_stop(p);
		break;
	case SIM_PAUSE:
		strike(p, pause_for_a_while);
		break;
	case SIM_SLOW:
		slow_down(p);
		break;
	case SIM_CUT:
		strike(p, cut_own_node);
		break;
	case SIM_CRASH:
		strike(p, crash_own_node);
		break;
	case SIM_BLACKOUT:
		strike(p, blackout);
		break;
	case SIM_EVICT:
		sim_evict(p);
		break;
	case SIM_NOMEM:
		p->fail_alloc = random_between(1, 50);
		break;
	}
}

static void inject(unsigned int fault)
{
	struct sim_node *node = sim_node(sim_random(sim->nodes));
	struct proc *p, *victim = NULL;
	int n = 0;

	TAILQ_FOREACH(p, &procs, link)
		if (p->pub.alive && !p->pub.immune && sim_one_in(++n))
			victim = p;
	if (fault == SIM_DISK) {
		node->disk_fault = random_between(SIM_DISK_FULL, SIM_DISK_DEAD);
		TRACE("DISK FAULT %d on %s", node->disk_fault, node->name);
		undo_later(repair_disk, node);
	} else if (fault == SIM_WIPE) {
		if (sim->may_wipe && sim->may_wipe(node)) {
			crash(node);
			sim_disk_replace(node, NULL);
		}
	} else if (fault == SIM_REMOUNT) {
		crash(node);
		sim_disk_mount(node, sim_random(SIM_DISKS));
	} else if (fault == SIM_CUT && (!victim || sim_one_in(2))) {
		do {
			struct sim_node *next =
				sim_node(sim_random(sim->nodes));

			cut(next);
			next->side = node->index % 2 ? node->index : 0;
		} while (sim_one_in(3));
	} else if (fault == SIM_LOSS) {
		raise_for_a_while(&sim->loss, random_between(5, 50));
	} else if (fault == SIM_CRASH && (!victim || sim_one_in(3))) {
		crash(node);
	} else if (victim) {
		inject_in_process(fault, &victim->pub);
	}
}

/* Swarm testing (Groce et al. 2012): some bugs show only without some other faults. */
void sim_nemesis(unsigned int faults, uint64_t ms)
{
	static const uint64_t gaps[] = { 300, 1000, 1000, 3000 };
	uint64_t gap = gaps[sim_random(ARRAY_SIZE(gaps))], end = sim_ms() + ms;
	unsigned int some = faults & (sim_random(0) | sim_random(0)), fault;
	bool with_slowness = !sim_one_in(4);

	SIM_CHECK(!current);
	faults = some ?: faults;
	for (;;) {
		/* Some faults come in bursts, to hit the recovery from the last. */
		uint64_t wait = sim_random(sim_one_in(4) ? 20 : 2 * gap);

		sim_run(MIN(wait, end - sim_ms()));
		if (sim_ms() >= end)
			return;
		if (with_slowness && sim_one_in(2))
			inject(SIM_SLOW);
		if (sim->fault && (!faults || sim_one_in(4))) {
			sim->fault();
			end = MAX(end, sim_ms());
			continue;
		}
		do
			fault = faults & 1U << sim_random(32);
		while (faults && !fault);
		inject(fault);
	}
}

void sim_recover(void)
{
	struct proc *p;

	TRACE("RECOVER");
	while (!TAILQ_EMPTY(&undos))
		undo_now(TAILQ_FIRST(&undos));
	/* If two raises overlap, undoing the second restores the first. */
	sim->loss = 0;
	for (int i = 0; i < sim->nodes; i++) {
		sim_node(i)->disk_fault = SIM_DISK_OK;
		sim_heal(sim_node(i));
		sim_boot(sim_node(i));
	}
	TAILQ_FOREACH(p, &procs, link) {
		p->break_in = 0;
		p->pub.fail_alloc = 0;
		sim_resume(&p->pub);
	}
}
