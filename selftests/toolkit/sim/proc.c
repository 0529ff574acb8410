// SPDX-License-Identifier: GPL-2.0
/* Processes are coroutines. Only the script's stack switches to them. */
#include <sanitizer/asan_interface.h>
#include <sys/mman.h>
#include <ucontext.h>
#include "internal.h"

#define STACK_SIZE (512 << 10)
#define GUARD_SIZE (64 << 10)
#define STACKS_MAX 1024
#define STEP_US 30
#define RESTART_MAX_US (2000 * MS)
/* AddressSanitizer would take a switch for a longjmp(), and clear the stack's redzones. */
#define SWITCH __attribute__((noinline, no_sanitize("address")))

struct proc_list procs;
struct proc *current;
static uint32_t last_pid;

static struct {
	void *context[5];
	const void *stack;
	size_t size;
} script;

/* Stacks are kept for later processes and runs. */
static struct {
	char *base;
	bool used;
} stacks[STACKS_MAX];

static char *stack_get(void)
{
	char *map;
	int i = 0;

	while (stacks[i].used)
		if (++i == STACKS_MAX)
			run_bug("too many processes");
	if (!stacks[i].base) {
		map = mmap(NULL, GUARD_SIZE + STACK_SIZE,
			   PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS,
			   -1, 0);
		if (map == MAP_FAILED || mprotect(map, GUARD_SIZE, PROT_NONE))
			abort();
		stacks[i].base = map + GUARD_SIZE;
	}
	stacks[i].used = true;
	ASAN_UNPOISON_MEMORY_REGION(stacks[i].base, STACK_SIZE);
	return stacks[i].base;
}

static void stack_put(const char *base)
{
	for (int i = 0; base && stacks[i].base; i++)
		stacks[i].used &= stacks[i].base != base;
}

void procs_reset(void)
{
	for (int i = 0; i < STACKS_MAX; i++)
		stacks[i].used = false;
	TAILQ_INIT(&procs);
	current = NULL;
	last_pid = 100;
}

/* ---- switching ---- */

SWITCH static void jump(void **context)
{
	__builtin_longjmp(context, 1);
}

/* Unlike swapcontext(), this makes no system call, except to enter @first. */
SWITCH static void switch_stack(void **from, void **to, const ucontext_t *first,
				const void *stack, size_t size)
{
	if (!__builtin_setjmp(from)) {
		__sanitizer_start_switch_fiber(NULL, stack, size);
		if (first)
			setcontext(first);
		jump(to);
	}
	__sanitizer_finish_switch_fiber(NULL, NULL, NULL);
}

static void yield(void)
{
	switch_stack(current->context, script.context, NULL, script.stack,
		     script.size);
}

static void die(struct proc *p, int reason);

static void trampoline(void)
{
	__sanitizer_finish_switch_fiber(NULL, &script.stack, &script.size);
	TRACE("starts");
	current->main(&current->pub);
	TRACE("exits");
	if (!TAILQ_EMPTY(&current->loop.socks) ||
	    !TAILQ_EMPTY(&current->loop.timers))
		run_bug("the process exits with a socket or a timer");
	die(current, GROUP_REASON_EXIT);
	yield();
}

static void enter(void *arg)
{
	static ucontext_t first;
	struct proc *p = arg;
	bool start = !p->stack;

	p->overdue = p->pub.paused;
	if (p->overdue)
		return;
	if (start) {
		p->stack = stack_get();
		getcontext(&first);
		first.uc_stack.ss_sp = p->stack;
		first.uc_stack.ss_size = STACK_SIZE;
		makecontext(&first, trampoline, 0);
	}
	current = p;
	switch_stack(script.context, p->context, start ? &first : NULL,
		     p->stack, STACK_SIZE);
	current = NULL;
}

void proc_block(uint64_t until)
{
	event_at(&current->wake, until, enter, current);
	yield();
}

void proc_notify(struct proc *p)
{
	uint64_t when;

	if (!p->idle)
		return;
	p->idle = false;
	when = sim->now_us + random_delay(p->pub.step_us);
	if (!p->wake.pending || when < p->wake.when)
		event_at(&p->wake, when, enter, p);
}

void sim_sleep(uint64_t ms)
{
	SIM_CHECK(current);
	proc_block(sim->now_us + ms * MS);
}

void sim_work(uint64_t us)
{
	SIM_CHECK(current);
	current->pub.worked_us += us;
	proc_block(sim->now_us + us);
}

/* ---- birth and death ---- */

void sim_start(struct sim_proc *pub)
{
	struct proc *p = proc_of(pub);

	if (pub->alive || !pub->node->up)
		return;
	pub->alive = true;
	pub->starts++;
	p->pid = ++last_pid;
	p->loop = (struct gsock_loop){ .proc = p };
	TAILQ_INIT(&p->loop.timers);
	TAILQ_INIT(&p->loop.socks);
	event_at(&p->wake, sim->now_us + random_delay(pub->step_us), enter, p);
}

struct sim_proc *sim_spawn(struct sim_node *node, const char *name,
			   void (*main)(struct sim_proc *p), void *arg)
{
	struct proc *p = NEW(struct proc, .main = main);

	p->pub = (struct sim_proc){
		.node = node,
		.name = strcpy(heap_keep(strlen(name) + 1), name),
		.loop = &p->loop,
		.arg = arg,
		.step_us = STEP_US,
	};
	TAILQ_INSERT_TAIL(&procs, p, link);
	sim_start(&p->pub);
	return &p->pub;
}

static void restart(void *arg)
{
	struct sim_proc *pub = arg;

	if (pub->restart)
		sim_start(pub);
}

static void restart_later(struct proc *p)
{
	uint64_t limit = sim_one_in(2) ? RESTART_MAX_US : 20 * MS;

	if (p->pub.restart)
		event_at(&p->wake, sim->now_us + random_between(MS, limit),
			 restart, &p->pub);
}

static void die(struct proc *p, int reason)
{
	struct sim_proc *pub = &p->pub;
	bool exits = reason == GROUP_REASON_EXIT;
	struct proc *caller = current;

	pub->alive = false;
	if (pub->on_death)
		pub->on_death(pub);
	current = p;
	while (!TAILQ_EMPTY(&p->loop.socks))
		sock_close(TAILQ_FIRST(&p->loop.socks), reason);
	current = caller;
	disk_release(p);
	if (heap_release(p, exits) && exits)
		run_bug("the process has leaked memory");
	event_cancel(&p->wake);
	stack_put(p->stack);
	p->stack = NULL;
	p->call = NULL;
	p->break_in = 0;
	p->idle = p->overdue = p->woken = false;
	pub->paused = pub->stopping = false;
	pub->fail_alloc = 0;
	restart_later(p);
}

void proc_leave_if_dead(void)
{
	if (current && !current->stack)
		yield();
}

void sim_kill(struct sim_proc *pub)
{
	if (!pub->alive)
		return;
	TRACE("KILL %s on %s", pub->name, pub->node->name);
	die(proc_of(pub), GROUP_REASON_KILLED);
	proc_leave_if_dead();
}

void sim_kill_all(const char *name)
{
	struct proc *p;

	TAILQ_FOREACH(p, &procs, link) {
		if (strcmp(p->pub.name, name))
			continue;
		p->pub.restart = false;
		sim_kill(&p->pub);
	}
}

void procs_crash(struct node *node)
{
	struct proc *p;

	TAILQ_FOREACH(p, &procs, link)
		if (p->pub.node == &node->pub && p->pub.alive)
			die(p, GROUP_REASON_NODE_DOWN);
}

void procs_boot(struct node *node)
{
	struct proc *p;

	TAILQ_FOREACH(p, &procs, link)
		if (p->pub.node == &node->pub)
			restart_later(p);
}

/* ---- control ---- */

struct sim_proc *sim_self(void)
{
	return current ? &current->pub : NULL;
}

void sim_wake(struct sim_proc *pub)
{
	proc_of(pub)->woken = pub->alive;
	proc_notify(proc_of(pub));
}

void sim_stop(struct sim_proc *pub)
{
	TRACE("STOP %s on %s", pub->name, pub->node->name);
	pub->stopping = pub->alive;
	sim_wake(pub);
}

bool sim_call(struct sim_proc *pub, void (*fn)(struct sim_proc *p))
{
	struct proc *p = proc_of(pub);
	int starts = pub->starts;

	SIM_CHECK(!current);
	if (!pub->alive)
		return false;
	p->call = fn;
	proc_notify(p);
	SIM_AWAIT(!p->call, 600000);
	return pub->alive && pub->starts == starts;
}

void sim_pause(struct sim_proc *pub)
{
	TRACE("PAUSE %s on %s", pub->name, pub->node->name);
	pub->paused = pub->alive;
	if (pub == sim_self())
		proc_block(sim->now_us);
}

void sim_resume(struct sim_proc *pub)
{
	struct proc *p = proc_of(pub);

	if (!pub->paused)
		return;
	TRACE("RESUME %s on %s", pub->name, pub->node->name);
	pub->paused = false;
	if (p->overdue)
		event_at(&p->wake, sim->now_us, enter, p);
}

void sim_break(struct sim_proc *pub, unsigned int points, unsigned int nth)
{
	struct proc *p = proc_of(pub);

	p->break_points = points;
	p->break_in = nth;
	p->on_break = sim_pause;
}

void proc_point(enum sim_point point)
{
	struct proc *p = current;

	if (!p)
		return;

	if (p->pub.node->cpu_us) {
		uint64_t delay = random_delay(p->pub.node->cpu_us);

		p->pub.starved_us += delay;
		proc_block(sim->now_us + delay);
	}
	if (point == SIM_AT_RECV && p->pub.read_us)
		proc_block(sim->now_us + random_delay(p->pub.read_us));

	if (p->break_in && p->break_points & point && !--p->break_in) {
		TRACE("breaks at point %d", point);
		p->on_break(&p->pub);
	}
}
