// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The event loop on Linux: descriptors, timers, the clock and the node's
 * settings.
 *
 * A watch is a descriptor in the epoll set, and the alarm is the one timerfd
 * that serves all timers. A standalone node is a cluster of its own.
 */
#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <gsock/admin.h>
#include "core/sized.h"
#include "port/loop.h"

#define MS_PER_S UINT64_C(1000)
#define US_PER_S UINT64_C(1000000)
#define NS_PER_MS 1000000
#define NS_PER_US 1000
/* The value of gsock_loop.armed while the alarm is not set. */
#define NEVER UINT64_MAX

int kit_fail(struct gsock_loop *loop, int err, const char *fmt, ...)
{
	char text[KIT_ERROR_MAX];
	va_list args;

	/* An argument may be the previous text, so do not format in place. */
	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	strcpy(loop->error, text);
	return err;
}

uint64_t kit_now(struct gsock_loop *loop)
{
	struct timespec t;

	clock_gettime(CLOCK_BOOTTIME, &t);
	return t.tv_sec * MS_PER_S + t.tv_nsec / NS_PER_MS;
}

uint64_t kit_now_us(struct gsock_loop *loop)
{
	struct timespec t;

	clock_gettime(CLOCK_BOOTTIME, &t);
	return t.tv_sec * US_PER_S + t.tv_nsec / NS_PER_US;
}

uint64_t kit_now_raw(struct gsock_loop *loop)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC_RAW, &t);
	return t.tv_sec * MS_PER_S + t.tv_nsec / NS_PER_MS;
}

uint64_t kit_wall_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_REALTIME, &t);
	return t.tv_sec * US_PER_S + t.tv_nsec / NS_PER_US;
}

uint64_t kit_random(struct gsock_loop *loop)
{
	uint64_t bits;

	arc4random_buf(&bits, sizeof(bits));
	return bits;
}

/* ---- the node ---- */

/* Whatever keeps a process from the node usually denies group sockets too. */
static const char *netlink_error_text(int err)
{
	const char *denial = gsock_denial();

	if (denial)
		return denial;
	return err == -EAFNOSUPPORT ? KIT_NO_MODULE : strerror(-err);
}

/* Get the record of this node by netlink. The caller frees it. */
static int get_node(struct gsock_loop *loop, struct gsock_rec **node)
{
	struct gsock_ctx *ctx = NULL;
	int err;

	if (loop->local) {
		kit_fail(loop, 0, "a local loop has no node");
		return -EOPNOTSUPP;
	}

	err = gsock_ctx_new(&ctx);
	if (!err)
		err = gsock_node_get(ctx, node);
	gsock_ctx_free(ctx);

	if (err)
		kit_fail(loop, err, "cannot inspect the node: %s",
			 netlink_error_text(err));
	return err;
}

int kit_view_age(struct gsock_loop *loop, uint64_t *ms)
{
	struct gsock_rec *node;
	int err = get_node(loop, &node);

	if (err)
		return err;
	*ms = gsock_rec_num(node, GSOCK_A_NODE_VIEW_AGE_MS);
	gsock_rec_free(node);
	return 0;
}

bool kit_has_absent_holders(struct gsock_loop *loop)
{
	struct gsock_rec *node;
	bool any;

	if (get_node(loop, &node))
		return false;

	any = gsock_rec_num(node, GSOCK_A_NODE_ABSENT_HOLDERS);
	gsock_rec_free(node);
	return any;
}

static enum kit_cluster cluster_state(const struct gsock_rec *node)
{
	uint64_t present = gsock_rec_num(node, GSOCK_A_NODE_TOTAL_VOTES);
	uint64_t expected = gsock_rec_num(node, GSOCK_A_NODE_CLUSTER_VOTES);

	if (gsock_rec_num(node, GSOCK_A_NODE_STANDALONE))
		return KIT_STANDALONE;
	if (gsock_rec_num(node, GSOCK_A_NODE_QUORATE) && present >= expected)
		return KIT_COMPLETE;
	return KIT_INCOMPLETE;
}

enum kit_cluster kit_cluster(struct gsock_loop *loop)
{
	enum kit_cluster state;
	struct gsock_rec *node;

	if (get_node(loop, &node))
		return KIT_INCOMPLETE;

	state = cluster_state(node);
	gsock_rec_free(node);
	return state;
}

bool kit_lacks_quorum(struct gsock_loop *loop)
{
	struct gsock_rec *node;
	bool lacks;

	if (get_node(loop, &node))
		return false;

	/* The lease ends before the other nodes are suspected. */
	lacks = !gsock_rec_num(node, GSOCK_A_NODE_QUORATE) ||
		gsock_rec_num(node, GSOCK_A_NODE_STATE) ==
			GSOCK_NODE_STATE_SUSPENDED;
	gsock_rec_free(node);
	return lacks;
}

bool kit_is_unconfigured(struct gsock_loop *loop)
{
	struct gsock_rec *node;
	bool configured;

	if (get_node(loop, &node))
		return false;

	configured = gsock_rec_num(node, GSOCK_A_NODE_CONFIGURED);
	gsock_rec_free(node);
	return !configured;
}

int kit_check_directory(struct gsock_loop *loop)
{
	struct gsock_rec *node;
	bool known;

	/* A program that may not use netlink has only the events of its sockets. */
	if (get_node(loop, &node))
		return 0;

	known = gsock_rec_has(node, GSOCK_A_NODE_GROUPS);
	gsock_rec_free(node);
	return known ? 0 : -EINPROGRESS;
}

/* ---- descriptors and timers ---- */

int kit_watch(struct gsock_loop *loop, struct kit_watch *watch, uint32_t events)
{
	struct epoll_event ev = { .events = events, .data.ptr = watch };
	int i, op;

	if (events == watch->events)
		return 0;

	/*
	 * Forget the events that the last poll has found for the watch, which may
	 * be freed next. If it is not, the next poll reports them again.
	 */
	for (i = loop->next; i < loop->nready; i++)
		if (loop->ready[i].data.ptr == watch)
			loop->ready[i].data.ptr = NULL;

	if (!events)
		op = EPOLL_CTL_DEL;
	else if (!watch->events)
		op = EPOLL_CTL_ADD;
	else
		op = EPOLL_CTL_MOD;
	if (epoll_ctl(loop->epoll, op, watch->fd, &ev))
		return -errno;

	watch->events = events;
	return 0;
}

/*
 * Have the alarm expire no later than the first timer. It is never postponed: most
 * timers are stopped before they expire, and an early alarm costs only an empty step.
 */
static void arm_alarm(struct gsock_loop *loop)
{
	const struct kit_timer *first = TAILQ_FIRST(&loop->timers);
	struct itimerspec at = {};

	if (!first || first->expires >= loop->armed)
		return;

	loop->armed = first->expires;
	at.it_value.tv_sec = loop->armed / MS_PER_S;
	at.it_value.tv_nsec = loop->armed % MS_PER_S * NS_PER_MS;
	timerfd_settime(loop->alarm.fd, TFD_TIMER_ABSTIME, &at, NULL);
}

static void alarm_ready(struct kit_watch *watch, uint32_t events)
{
	struct gsock_loop *loop = container_of(watch, struct gsock_loop, alarm);
	uint64_t count;

	if (read(watch->fd, &count, sizeof(count)) > 0)
		loop->armed = NEVER;
}

void kit_timer_stop(struct gsock_loop *loop, struct kit_timer *timer)
{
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

	/* Timers that expire together run in the order in which they were started. */
	before = TAILQ_LAST(&loop->timers, kit_timers);
	while (before && before->expires > timer->expires)
		before = TAILQ_PREV(before, kit_timers, link);
	if (before)
		TAILQ_INSERT_AFTER(&loop->timers, before, timer, link);
	else
		TAILQ_INSERT_HEAD(&loop->timers, timer, link);

	/* A step sets the alarm only once, at its end. */
	if (!loop->stepping)
		arm_alarm(loop);
}

static void run_timers(struct gsock_loop *loop)
{
	uint64_t now = kit_now(loop), first_new = loop->serial;

	while (!TAILQ_EMPTY(&loop->timers)) {
		struct kit_timer *timer = TAILQ_FIRST(&loop->timers);

		if (timer->expires > now)
			break;
		/* A timer that was started meanwhile waits, so that the step ends. */
		if (timer->serial >= first_new)
			break;

		kit_timer_stop(loop, timer);
		timer->fn(timer);
	}
}

/* ---- the loop ---- */

/*
 * Wait for events, and put them into @loop->ready. Return their number, or -1 with errno.
 *
 * epoll_wait(2) must not be the one to sleep: it fails with EINTR when the process is
 * stopped and continued, traced or frozen. poll(2) fails only if a signal handler has run.
 */
static int wait_for_events(struct gsock_loop *loop, int timeout_ms)
{
	struct pollfd epoll = { .fd = loop->epoll, .events = POLLIN };

	if (timeout_ms && poll(&epoll, 1, timeout_ms) < 0)
		return -1;
	return epoll_wait(loop->epoll, loop->ready, KIT_READY_MAX, 0);
}

int gsock_loop_step(struct gsock_loop *loop, int timeout_ms)
{
	struct epoll_event ev = {};
	struct kit_watch *watch;
	int n;

	if (loop->stepping)
		return kit_fail(loop, -EDEADLK, "a callback must not block");

	/* Poll only when all events of the last poll have been handled. */
	if (loop->next == loop->nready) {
		n = wait_for_events(loop, timeout_ms);
		if (n < 0)
			return kit_fail(loop, -errno, "%s", strerror(errno));
		loop->nready = n;
		loop->next = 0;
	}

	/* A step handles at most one event, and then the timers that are due. */
	if (loop->next < loop->nready)
		ev = loop->ready[loop->next++];
	watch = ev.data.ptr;

	loop->stepping = true;
	if (watch)
		watch->fn(watch, ev.events);
	run_timers(loop);
	loop->stepping = false;

	arm_alarm(loop);
	return 0;
}

int kit_wait(struct gsock_loop *loop, bool (*done)(void *arg), void *arg,
	     int timeout_ms)
{
	uint64_t now = kit_now(loop), deadline = now + timeout_ms;
	bool limited = timeout_ms >= 0, expired = false;
	int left_ms, err;

	while (!done(arg) && !expired) {
		left_ms = limited ? (int)(deadline - now) : -1;
		err = gsock_loop_step(loop, left_ms);
		if (err)
			return err;

		/* A step without waiting is the last, so a timeout of 0 gives one. */
		now = kit_now(loop);
		expired = limited && (left_ms == 0 || now > deadline);
	}
	return 0;
}

/* Create the descriptors and the buffer. After a failure, the caller frees @loop. */
static int open_loop(struct gsock_loop *loop)
{
	int err;

	loop->alarm.fd =
		timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
	loop->epoll = epoll_create1(EPOLL_CLOEXEC);
	if (loop->alarm.fd < 0 || loop->epoll < 0)
		return -errno;

	err = kit_watch(loop, &loop->alarm, EPOLLIN);
	if (err)
		return err;
	return gsock_rx_new(&loop->rx, 0);
}

int gsock_loop_new(struct gsock_loop **out,
		   const struct gsock_loop_options *given)
{
	struct gsock_loop_options options;
	struct gsock_loop *loop;
	int err;

	err = copy_sized(&options, sizeof(options), given);
	if (err)
		return err;
	if (options.mode & ~0666 ||
	    options.flags & ~(GSOCK_LOOP_SECURE | GSOCK_LOOP_CLOFORK))
		return -EINVAL;

	loop = calloc(1, sizeof(*loop));
	if (!loop)
		return -ENOMEM;
	loop->options = options;
	loop->options.mode = loop->options.mode ?: 0600;
	TAILQ_INIT(&loop->timers);
	loop->armed = NEVER;
	loop->alarm.fn = alarm_ready;

	err = open_loop(loop);
	if (err) {
		gsock_loop_free(loop);
		return err;
	}

	*out = loop;
	return 0;
}

void gsock_loop_free(struct gsock_loop *loop)
{
	if (!loop)
		return;
	close(loop->alarm.fd);
	close(loop->epoll);
	gsock_rx_free(loop->rx);
	free(loop);
}

int gsock_loop_fd(const struct gsock_loop *loop)
{
	return loop->epoll;
}

const char *gsock_loop_error(const struct gsock_loop *loop)
{
	return loop->error;
}
