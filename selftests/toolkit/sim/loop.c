// SPDX-License-Identifier: GPL-2.0
/* The port's event loop, timers and clock. */
#include <stdarg.h>
#include "internal.h"

void loop_check(const struct gsock_loop *loop)
{
	if (loop->proc != current)
		run_bug("a loop is used outside its process; see sim_call()");
}

int kit_fail(struct gsock_loop *loop, int err, const char *fmt, ...)
{
	char text[sizeof(loop->error)];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	strcpy(loop->error, text);
	TRACE("error %d: %s", err, text);
	return err;
}

const char *gsock_loop_error(const struct gsock_loop *loop)
{
	return loop->error;
}

/* A slewed clock gains this share of the time, which is the most that adjtimex(2) permits. */
#define SLEW_SHARE 10

static uint64_t raw_clock_us(const struct gsock_loop *loop)
{
	return sim->now_us + node_of(loop->proc->pub.node)->clock_us;
}

static uint64_t clock_us(const struct gsock_loop *loop)
{
	uint64_t raw = raw_clock_us(loop);

	return loop->proc->pub.node->slewed ? raw + raw / SLEW_SHARE : raw;
}

uint64_t kit_now(struct gsock_loop *loop)
{
	struct sim_node *node = loop->proc->pub.node;

	if (node->clock_read_us)
		node_of(node)->clock_us += sim_random(node->clock_read_us);
	return clock_us(loop) / MS;
}

uint64_t kit_now_us(struct gsock_loop *loop)
{
	return clock_us(loop);
}

uint64_t kit_now_raw(struct gsock_loop *loop)
{
	return raw_clock_us(loop) / MS;
}

/* The wall clocks of the nodes differ by up to 150 ms. */
uint64_t kit_wall_us(void)
{
	return sim->now_us + (current ? current->pub.node->index * 10 * MS : 0);
}

uint64_t kit_random(struct gsock_loop *loop)
{
	return sim_random(0);
}

bool kit_is_unconfigured(struct gsock_loop *loop)
{
	return false;
}

enum kit_cluster kit_cluster(struct gsock_loop *loop)
{
	if (sim->standalone)
		return KIT_STANDALONE;
	for (int i = 0; i < sim->nodes; i++)
		if (sim_node(i)->votes && !sim_node(i)->in_view)
			return KIT_INCOMPLETE;
	return kit_lacks_quorum(loop) ? KIT_INCOMPLETE : KIT_COMPLETE;
}

bool kit_lacks_quorum(struct gsock_loop *loop)
{
	return node_of(loop->proc->pub.node)->pub.suspended;
}

int kit_check_directory(struct gsock_loop *loop)
{
	return kit_lacks_quorum(loop) || sim->rejoining ? -EINPROGRESS : 0;
}

int kit_view_age(struct gsock_loop *loop, uint64_t *ms)
{
	*ms = (sim->now_us - node_of(loop->proc->pub.node)->installed) / MS;
	return 0;
}

void kit_timer_stop(struct gsock_loop *loop, struct kit_timer *timer)
{
	loop_check(loop);
	if (timer->pending)
		TAILQ_REMOVE(&loop->timers, timer, link);
	timer->pending = false;
}

void kit_timer_start(struct gsock_loop *loop, struct kit_timer *timer,
		     uint64_t ms)
{
	struct kit_timer *before;

	kit_timer_stop(loop, timer);
	timer->pending = true;
	timer->expires = kit_now(loop) + ms;
	timer->serial = loop->serial++;
	before = TAILQ_LAST(&loop->timers, kit_timers);
	while (before && before->expires > timer->expires)
		before = TAILQ_PREV(before, kit_timers, link);
	if (before)
		TAILQ_INSERT_AFTER(&loop->timers, before, timer, link);
	else
		TAILQ_INSERT_HEAD(&loop->timers, timer, link);
}

static void run_timers(struct gsock_loop *loop)
{
	uint64_t now = kit_now(loop), serial = loop->serial;
	struct kit_timer *timer;

	while ((timer = TAILQ_FIRST(&loop->timers)) && timer->expires <= now &&
	       timer->serial < serial) {
		kit_timer_stop(loop, timer);
		timer->fn(timer);
	}
}

/* Return when the first timer expires, on the simulator's clock. */
static uint64_t next_timer(const struct gsock_loop *loop)
{
	const struct kit_timer *first = TAILQ_FIRST(&loop->timers);
	uint64_t now = clock_us(loop), left;

	if (!first || first->expires > SIM_FOREVER)
		return NEVER;

	left = MAX(first->expires * MS, now) - now;
	if (loop->proc->pub.node->slewed)
		left -= left / (SLEW_SHARE + 1);
	return sim->now_us + left;
}

/* Choose one of the ready sockets. Return whether there is one. */
static bool choose(struct gsock_loop *loop, struct kit_sock **sock)
{
	struct kit_sock *s;
	int n = 0;

	*sock = NULL;
	TAILQ_FOREACH(s, &loop->socks, loop_link)
		if (sock_ready(s) && sim_one_in(++n))
			*sock = s;
	return n;
}

void loop_step(uint64_t deadline)
{
	struct proc *p = current;
	struct gsock_loop *loop = &p->loop;
	struct kit_sock *sock;
	bool waited = false;

	if (loop->stepping)
		run_bug("a callback steps its loop");
	deadline = MIN(deadline, next_timer(loop));
	while (!choose(loop, &sock) && !p->woken && !p->call &&
	       sim->now_us < deadline) {
		p->idle = true;
		proc_block(deadline);
		p->idle = false;
		waited = true;
	}
	/* Each step takes time, or a busy process would stop the clock. */
	if (!waited) {
		proc_block(sim->now_us + random_delay(p->pub.step_us));
		choose(loop, &sock);
	}
	p->woken = false;
	if (p->call) {
		p->call(&p->pub);
		p->call = NULL;
		return;
	}
	loop->stepping = true;
	if (sock)
		sock_step(sock);
	run_timers(loop);
	loop->stepping = false;
}

int gsock_loop_step(struct gsock_loop *loop, int timeout_ms)
{
	loop_check(loop);
	if (loop->stepping)
		return kit_fail(loop, -EDEADLK, "a callback must not block");
	loop_step(timeout_ms < 0 ? NEVER : sim->now_us + timeout_ms * MS);
	return 0;
}
