// SPDX-License-Identifier: LGPL-2.1-or-later
/* Watching the queue of a lock, and breaking the lock. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "lock/lock.h"

#define EVICT_RETRY_MS 50

/* Return 1 if the requests in the view differ from the last ones, else 0 or -ENOMEM. */
static int read_queue(struct lock_slot *slot,
		      const struct group_member *members, unsigned int n)
{
	struct gsock_lock *lock = slot->lock;
	struct gsock_lock_entry *old = lock->queue;
	unsigned int before = lock->queued;
	int ret;

	free(lock->addrs);
	lock->queued = 0;
	lock->queue = calloc(n + 1, sizeof(*lock->queue));
	lock->addrs = calloc(n + 1, sizeof(*lock->addrs));
	if (lock->queue && lock->addrs) {
		lock_scan(slot, members, n, true);
		ret = !old || lock->queued != before ||
		      memcmp(old, lock->queue, before * sizeof(*old));
	} else {
		ret = kit_fail(lock->loop, -ENOMEM, "out of memory");
	}
	free(old);
	return ret;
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
	int ret = read_queue(slot, members, ev->members);

	/* L8 */
	if (!lock->queued) {
		lock_close(lock);
		observer_start(&lock->observer, true);
	}
	if (ret || lock->state)
		lock_report(lock, ret < 0 ? ret : 0);
}

/* A view follows every other kind of resumption. */
static void watch_event(void *arg, const struct group_event *ev,
			const uint8_t *hint)
{
	struct lock_slot *slot = arg;

	if (ev->type == GROUP_EV_SUSPENDED)
		lock_report(slot->lock, -EINPROGRESS);
	else if (ev->resumed == GROUP_RESUMED_SAME && slot->lock->queued)
		lock_report(slot->lock, 0);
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

/* Evict the victims, again if need be. Once they have left, end the break. */
static void break_timer(struct kit_timer *timer)
{
	struct gsock_lock *lock = container_of(timer, struct gsock_lock, guard);
	unsigned int i;
	int err = 0;

	for (i = 0; i < lock->victims && err != -EAGAIN && err != -EPERM; i++)
		err = kit_evict(lock->slots->sock, lock->addrs[i]);
	if (err == -EPERM) {
		kit_fail(lock->loop, err,
			 "cannot break %s: run as its owner, or as root",
			 lock->slots->group);
		lock_report(lock, err);
	} else if (lock->victims) {
		kit_timer_start(lock->loop, timer, EVICT_RETRY_MS);
	} else {
		lock_close(lock);
		lock_report(lock, 0);
	}
}

/* The victims are the holders in the first view. */
static void break_view(void *arg, const struct group_event *ev,
		       const struct group_member *members)
{
	const struct group_member *left = members + ev->members;
	struct lock_slot *slot = arg;
	struct gsock_lock *lock = slot->lock;
	unsigned int i, j;

	if (!lock->queue) {
		if (read_queue(slot, members, ev->rank) < 0) {
			lock_report(lock, -ENOMEM);
			return;
		}
		while (lock->queued && !lock->queue[lock->queued - 1].holds)
			lock->queued--;
		lock->victims = lock->queued;
		kit_timer_start(lock->loop, &lock->guard, 0);
	}
	for (i = 0; i < ev->left; i++)
		for (j = lock->victims; j--;)
			if (kit_addr_equal(kit_addr_of(&left[i]),
					   lock->addrs[j]))
				lock->addrs[j] = lock->addrs[--lock->victims];
}

/* Start a watch, or with @ops a break. */
static int start(struct gsock_loop *loop, const char *name,
		 const struct kit_sock_ops *ops, void (*changed)(void *arg),
		 void *arg, struct gsock_lock **out)
{
	struct gsock_lock *lock = lock_new(loop, 1, changed, arg);
	int err;

	if (!lock)
		return kit_fail(loop, -ENOMEM, "out of memory");
	lock->guard.fn = break_timer;
	lock->observer = (struct observer){ loop, watch_join, watch_report,
					    lock->slots->group, lock->slots };
	strcpy(lock->slots->label, LOCK_WATCH_LABEL);
	err = kit_group_name(loop, "lock", name, lock->slots->group);
	if (!err && ops)
		err = lock_open(lock->slots, ops);
	else if (!err)
		observer_start(&lock->observer, false);
	if (err)
		gsock_lock_free(lock);
	else
		*out = lock;
	return err;
}

int gsock_lock_watch(struct gsock_loop *loop, const char *name,
		     void (*changed)(void *arg), void *arg,
		     struct gsock_lock **lock)
{
	return start(loop, name, NULL, changed, arg, lock);
}

int gsock_lock_break(struct gsock_loop *loop, const char *name,
		     void (*changed)(void *arg), void *arg,
		     struct gsock_lock **lock)
{
	static const struct kit_sock_ops ops = { .view = break_view,
						 .closed = watch_report };

	return start(loop, name, &ops, changed, arg, lock);
}

unsigned int gsock_lock_queue(const struct gsock_lock *lock,
			      const struct gsock_lock_entry **entries)
{
	*entries = lock->queue;
	return lock->state ? 0 : lock->queued;
}
