// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Watching the queue of a lock, and breaking the lock. Both join the group with
 * LOCK_WATCH_LABEL, so that they receive its views without being in the queue.
 *
 * The queue is the other members, in the order of the view. To break a lock is
 * to evict its present holders, the victims. A victim lingers: it stays in the
 * view until it has stopped, for up to a second. While the group does not
 * exist, a watch waits outside it as an observer (observer.c).
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "lock/lock.h"

/* An eviction can be lost, so a break repeats it until its victims have left. */
#define EVICT_RETRY_MS 50

/*
 * Replace the queue by the requests among the first @n of @members. Return 1 if it
 * has changed or is the first, 0 if not, or -ENOMEM.
 */
static int read_queue(struct lock_slot *slot,
		      const struct group_member *members, unsigned int n)
{
	struct gsock_lock *lock = slot->lock;
	struct gsock_lock_entry *old = lock->queue;
	unsigned int old_len = lock->queued;
	bool changed;

	/* With the spare entry, NULL means a failure even if @n is 0. */
	free(lock->addrs);
	lock->queued = 0;
	lock->queue = calloc(n + 1, sizeof(*lock->queue));
	lock->addrs = calloc(n + 1, sizeof(*lock->addrs));
	if (!lock->queue || !lock->addrs) {
		free(old);
		return kit_fail(lock->loop, -ENOMEM, "out of memory");
	}

	lock_scan(slot, members, n, true);
	changed = !old || lock->queued != old_len ||
		  memcmp(old, lock->queue, old_len * sizeof(*old));
	free(old);
	return changed ? 1 : 0;
}

static void watch_report(void *arg, int state)
{
	struct lock_slot *slot = arg;

	lock_report(slot->lock, state);
}

static void watch_view(void *arg, const struct group_event *ev,
		       const struct group_member *members)
{
	struct lock_slot *slot = arg;
	struct gsock_lock *lock = slot->lock;
	int changed = read_queue(slot, members, ev->members);

	/*
	 * Leave a group without requests, and wait outside for the next one.
	 * Otherwise the watcher would keep the group alive under its present
	 * owner, and so keep the requests of other users out (L8).
	 */
	if (!lock->queued) {
		lock_close(lock);
		observer_start(&lock->observer, true);
	}

	if (changed < 0)
		lock_report(lock, changed);
	else if (changed || lock->state)
		lock_report(lock, 0);
}

static void watch_event(void *arg, const struct group_event *ev,
			const uint8_t *hint)
{
	struct lock_slot *slot = arg;
	struct gsock_lock *lock = slot->lock;

	if (ev->type == GROUP_EV_SUSPENDED) {
		lock_report(lock, -EINPROGRESS);
		return;
	}

	/* After any other kind of resumption, a view follows and is reported. */
	if (ev->resumed == GROUP_RESUMED_SAME && lock->queued)
		lock_report(lock, 0);
}

static void watch_join(void *slot)
{
	static const struct kit_sock_ops ops = { .view = watch_view,
						 .event = watch_event,
						 .closed = watch_report };
	int err = lock_open(slot, &ops);

	if (err)
		watch_report(slot, err);
}

/*
 * A socket has one request at a time, and a victim can linger for a second. Begin
 * each attempt with another victim, so that they all linger at the same time.
 */
static void rotate_victims(struct gsock_lock *lock)
{
	struct kit_addr first = lock->addrs[0];

	memmove(lock->addrs, lock->addrs + 1,
		(lock->victims - 1) * sizeof(first));
	lock->addrs[lock->victims - 1] = first;
}

/* Evict the victims that are still in the view. If there is none, end the break. */
static void break_timer(struct kit_timer *timer)
{
	struct gsock_lock *lock = container_of(timer, struct gsock_lock, guard);
	struct lock_slot *slot = &lock->slots[0];
	unsigned int i;
	int err;

	if (!lock->victims) {
		lock_close(lock);
		lock_report(lock, 0);
		return;
	}

	for (i = 0; i < lock->victims; i++) {
		err = kit_evict(slot->sock, lock->addrs[i]);
		if (err == -EPERM) {
			kit_fail(
				lock->loop, err,
				"cannot break %s: run as its owner, or as root",
				slot->group);
			lock_report(lock, err);
			return;
		}
		/* The cluster has yet to decide, so leave the others for later. */
		if (err == -EAGAIN) {
			rotate_victims(lock);
			break;
		}
	}

	kit_timer_start(lock->loop, timer, EVICT_RETRY_MS);
}

/* Make the holders among the first @n of @members the victims. 0 or -ENOMEM. */
static int choose_victims(struct lock_slot *slot,
			  const struct group_member *members, unsigned int n)
{
	struct gsock_lock *lock = slot->lock;

	if (read_queue(slot, members, n) < 0)
		return -ENOMEM;

	/* Drop the waiters, which follow the holders. */
	while (lock->queued && !lock->queue[lock->queued - 1].holds)
		lock->queued--;
	lock->victims = lock->queued;
	return 0;
}

static void forget_victim(struct gsock_lock *lock, struct kit_addr addr)
{
	unsigned int i;

	for (i = 0; i < lock->victims; i++) {
		if (kit_addr_equal(lock->addrs[i], addr)) {
			lock->addrs[i] = lock->addrs[--lock->victims];
			return;
		}
	}
}

static void break_view(void *arg, const struct group_event *ev,
		       const struct group_member *members)
{
	const struct group_member *left = members + ev->members;
	struct lock_slot *slot = arg;
	struct gsock_lock *lock = slot->lock;
	bool first_view = !lock->queue;
	unsigned int i;
	int err;

	/* A break evicts the holders of its first view, not their successors. */
	if (first_view) {
		err = choose_victims(slot, members, ev->rank);
		if (err) {
			lock_report(lock, err);
			return;
		}
		kit_timer_start(lock->loop, &lock->guard, 0);
	}

	for (i = 0; i < ev->left; i++)
		forget_victim(lock, kit_addr_of(&left[i]));
}

/* Allocate a watch or a break of the lock @name. It has not joined yet. */
static int watcher_new(struct gsock_loop *loop, const char *name,
		       void (*changed)(void *arg), void *arg,
		       struct gsock_lock **out)
{
	struct gsock_lock *lock = lock_new(loop, 1, changed, arg);
	struct lock_slot *slot;
	int err;

	if (!lock)
		return kit_fail(loop, -ENOMEM, "out of memory");

	slot = &lock->slots[0];
	strcpy(slot->label, LOCK_WATCH_LABEL);
	err = kit_group_name(loop, "lock", name, slot->group);
	if (err) {
		gsock_lock_free(lock);
		return err;
	}

	*out = lock;
	return 0;
}

int gsock_lock_watch(struct gsock_loop *loop, const char *name,
		     void (*changed)(void *arg), void *arg,
		     struct gsock_lock **out)
{
	struct gsock_lock *lock = NULL;
	int err;

	err = watcher_new(loop, name, changed, arg, &lock);
	if (err)
		return err;

	/* A watch joins only once the group exists, so that it never owns it (L8). */
	lock->observer = (struct observer){
		.loop = loop,
		.join = watch_join,
		.report = watch_report,
		.group = lock->slots[0].group,
		.arg = &lock->slots[0],
	};
	observer_start(&lock->observer, false);

	*out = lock;
	return 0;
}

int gsock_lock_break(struct gsock_loop *loop, const char *name,
		     void (*changed)(void *arg), void *arg,
		     struct gsock_lock **out)
{
	static const struct kit_sock_ops ops = { .view = break_view,
						 .closed = watch_report };
	struct gsock_lock *lock = NULL;
	int err;

	err = watcher_new(loop, name, changed, arg, &lock);
	if (err)
		return err;

	lock->guard.fn = break_timer;
	err = lock_open(&lock->slots[0], &ops);
	if (err) {
		gsock_lock_free(lock);
		return err;
	}

	*out = lock;
	return 0;
}

unsigned int gsock_lock_queue(const struct gsock_lock *lock,
			      const struct gsock_lock_entry **entries)
{
	*entries = lock->queue;
	return lock->state ? 0 : lock->queued;
}
