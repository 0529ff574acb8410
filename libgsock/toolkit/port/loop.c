// SPDX-License-Identifier: LGPL-2.1-or-later
/* The event loop on Linux: descriptors, timers, the clock and the node's settings. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <gsock.h>
#include "core/sized.h"
#include "port/loop.h"

int kit_fail(struct gsock_loop *loop, int err, const char *fmt, ...)
{
	char text[KIT_ERROR_MAX];
	va_list args;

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
	return t.tv_sec * UINT64_C(1000) + t.tv_nsec / 1000000;
}

uint64_t kit_wall_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_REALTIME, &t);
	return t.tv_sec * UINT64_C(1000000) + t.tv_nsec / 1000;
}

uint64_t kit_random(struct gsock_loop *loop)
{
	uint64_t bits;

	arc4random_buf(&bits, sizeof(bits));
	return bits;
}

static int get_node(struct gsock_loop *loop, struct gsock_rec **node)
{
	struct gsock_ctx *ctx = NULL;
	int err = gsock_ctx_new(&ctx) ?: gsock_node_get(ctx, node);

	gsock_ctx_free(ctx);
	if (err)
		kit_fail(loop, err, "cannot inspect the node: %s",
			 err == -EAFNOSUPPORT ? KIT_NO_MODULE : strerror(-err));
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

enum kit_cluster kit_cluster(struct gsock_loop *loop)
{
	enum kit_cluster state = KIT_INCOMPLETE;
	struct gsock_rec *node;

	if (get_node(loop, &node))
		return state;
	if (gsock_rec_num(node, GSOCK_A_NODE_STANDALONE))
		state = KIT_STANDALONE;
	else if (gsock_rec_num(node, GSOCK_A_NODE_QUORATE) &&
		 gsock_rec_num(node, GSOCK_A_NODE_TOTAL_VOTES) >=
			 gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_DECIDED))
		state = KIT_COMPLETE;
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

/* Fail with -ENOLINK if the kernel has suspended @node because of its host. */
static int check_host(struct gsock_loop *loop, const struct gsock_rec *node)
{
	if (gsock_rec_num(node, GSOCK_A_NODE_STANDALONE_AUTO) &&
	    !gsock_rec_num(node, GSOCK_A_NODE_STANDALONE))
		return kit_fail(
			loop, -ENOLINK,
			"the host belongs to a cluster, but this network "
			"namespace is not configured: use the host's network; "
			"or, for locks and stores that are separate from the "
			"cluster's, run 'gsockctl node set standalone on' here");

	loop->host_checked = true;
	return 0;
}

int kit_check_host(struct gsock_loop *loop)
{
	struct gsock_rec *node;
	int err;

	/* The kernel enforces the rule. This only explains it, so once is enough. */
	if (loop->host_checked || get_node(loop, &node))
		return 0;

	err = check_host(loop, node);
	gsock_rec_free(node);
	return err;
}

/*
 * Return true if this host has a configuration that a standalone node may not be
 * following. The kernel cannot know of a file that was written after the module was
 * loaded. Only gsockctl parses the file. When it makes a node standalone, it leaves a
 * stamp whose name identifies the version of the file; see its config/file.c.
 */
static bool configuration_is_pending(void)
{
	char stamp[128];
	struct stat st;

	if (stat("/etc/gsock.conf", &st))
		return errno != ENOENT;

	snprintf(stamp, sizeof(stamp), "/run/gsock/standalone-%ju-%jd-%jd.%ld",
		 (uintmax_t)st.st_ino, (intmax_t)st.st_size,
		 (intmax_t)st.st_mtim.tv_sec, (long)st.st_mtim.tv_nsec);
	return access(stamp, F_OK);
}

int kit_check_quorum(struct gsock_loop *loop)
{
	struct gsock_rec *node;
	const char *remedy = NULL;
	bool standalone;
	int err;

	if (loop->options.flags & GSOCK_LOOP_UNSAFE)
		return 0;
	err = get_node(loop, &node);
	if (err)
		return err;
	standalone = gsock_rec_num(node, GSOCK_A_NODE_STANDALONE);
	if (gsock_rec_num(node, GSOCK_A_NODE_PARTITION) == GSOCK_PARTITION_NONE)
		remedy = "partition primary";
	else if (!standalone &&
		 !gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_LOCAL) &&
		 !gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_DECIDED))
		remedy = "expected-votes N";
	err = check_host(loop, node);
	gsock_rec_free(node);
	if (err)
		return err;
	if (standalone && configuration_is_pending())
		return kit_fail(
			loop, -ENOLINK,
			"this node is a cluster of its own, but "
			"/etc/gsock.conf has not been applied: run 'systemctl "
			"enable --now gsock' or 'systemctl reload gsock', or "
			"accept that with --unsafe");
	if (!remedy)
		return 0;
	return kit_fail(loop, -ENOLINK,
			"each side of a partition of this cluster would "
			"continue: run 'gsockctl node set %s' on all nodes, or "
			"accept that with --unsafe",
			remedy);
}

int kit_watch(struct gsock_loop *loop, struct kit_watch *watch, uint32_t events)
{
	struct epoll_event ev = { .events = events, .data.ptr = watch };
	int op = watch->events ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;
	int i;

	if (events == watch->events)
		return 0;
	/* The watch may be freed next. If not, the next poll reports it again. */
	for (i = loop->next; i < loop->nready; i++)
		if (loop->ready[i].data.ptr == watch)
			loop->ready[i].data.ptr = NULL;
	if (epoll_ctl(loop->epoll, events ? op : EPOLL_CTL_DEL, watch->fd, &ev))
		return -errno;
	watch->events = events;
	return 0;
}

/* The alarm is only moved forward: most timers are stopped before they expire. */
static void arm_alarm(struct gsock_loop *loop)
{
	const struct kit_timer *first = TAILQ_FIRST(&loop->timers);
	struct itimerspec at = {};

	if (!first || first->expires >= loop->armed)
		return;
	loop->armed = first->expires;
	at.it_value.tv_sec = loop->armed / 1000;
	at.it_value.tv_nsec = loop->armed % 1000 * 1000000;
	timerfd_settime(loop->alarm.fd, TFD_TIMER_ABSTIME, &at, NULL);
}

static void alarm_ready(struct kit_watch *watch, uint32_t events)
{
	struct gsock_loop *loop = container_of(watch, struct gsock_loop, alarm);
	uint64_t count;

	if (read(watch->fd, &count, sizeof(count)) > 0)
		loop->armed = UINT64_MAX;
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
	before = TAILQ_LAST(&loop->timers, kit_timers);
	while (before && before->expires > timer->expires)
		before = TAILQ_PREV(before, kit_timers, link);
	if (before)
		TAILQ_INSERT_AFTER(&loop->timers, before, timer, link);
	else
		TAILQ_INSERT_HEAD(&loop->timers, timer, link);
	if (!loop->stepping)
		arm_alarm(loop);
}

/* A timer that is started meanwhile waits for the next step, which bounds this one. */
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

int gsock_loop_step(struct gsock_loop *loop, int timeout_ms)
{
	struct kit_watch *watch;
	struct epoll_event ev = {};
	int n;

	if (loop->stepping)
		return kit_fail(loop, -EDEADLK, "a callback must not block");
	if (loop->next == loop->nready) {
		n = epoll_wait(loop->epoll, loop->ready, KIT_READY_MAX,
			       timeout_ms);
		if (n < 0)
			return kit_fail(loop, -errno, "%s", strerror(errno));
		loop->nready = n;
		loop->next = 0;
	}
	if (loop->next < loop->nready)
		ev = loop->ready[loop->next++];
	loop->stepping = true;
	watch = ev.data.ptr;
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
	uint64_t now = kit_now(loop), end = now + timeout_ms;
	int err = 0;

	while (!err && !done(arg) && (timeout_ms < 0 || now <= end)) {
		err = gsock_loop_step(loop,
				      timeout_ms < 0 ? -1 : (int)(end - now));
		now = now == end ? end + 1 : kit_now(loop);
	}
	return err;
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
	if (options.mode & ~0666 || options.flags & ~GSOCK_LOOP_UNSAFE)
		return -EINVAL;

	loop = calloc(1, sizeof(*loop));
	if (!loop)
		return -ENOMEM;
	loop->options = options;
	loop->options.mode = loop->options.mode ?: 0600;
	TAILQ_INIT(&loop->timers);
	loop->armed = UINT64_MAX;
	loop->alarm.fn = alarm_ready;
	loop->alarm.fd =
		timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
	loop->epoll = epoll_create1(EPOLL_CLOEXEC);
	if (loop->alarm.fd < 0 || loop->epoll < 0)
		err = -errno;
	else
		err = kit_watch(loop, &loop->alarm, EPOLLIN) ?:
			      gsock_rx_new(&loop->rx, 0);
	if (err)
		gsock_loop_free(loop);
	else
		*out = loop;
	return err;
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
