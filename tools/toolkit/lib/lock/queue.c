// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The queue of a lock, which is the view of its group, and the objects that
 * join it.
 *
 * A request is a member, and its place in the queue is its rank. Its hold has the
 * number of requests that may hold the lock together, and its label a text for
 * watchers. A watcher is a member that only reads the views. A struct gsock_lock
 * has a slot, with a socket, for each lock that it names. The rules L1 to L10 are
 * in toolkit.rst.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lock/lock.h"

/* The length of "#" and a hash in hexadecimal. */
#define HASH_SUFFIX_LEN 17

static uint64_t fnv1a(const char *text)
{
	uint64_t hash = 0xcbf29ce484222325;

	for (; *text; text++)
		hash = (hash ^ (uint8_t)*text) * 0x100000001b3;
	return hash;
}

int kit_group_name(struct gsock_loop *loop, const char *kind, const char *name,
		   char group[GROUP_NAME_MAX + 1])
{
	int len = snprintf(group, GROUP_NAME_MAX + 1, "%s:%s", kind, name);
	bool altered = len > GROUP_NAME_MAX;
	char *c;

	if (!*name)
		return kit_fail(loop, -EINVAL, "the name of a %s is empty",
				kind);

	/* Replace what a group's name cannot have, and the mark of a hash. */
	for (c = group; *c; c++) {
		bool printable = *c > ' ' && *c <= '~';

		if (!printable || *c == '/' || *c == '#') {
			*c = '_';
			altered = true;
		}
	}

	/* The hash keeps names apart that were cut or altered to the same text. */
	if (altered) {
		len = strnlen(group, GROUP_NAME_MAX - HASH_SUFFIX_LEN);
		sprintf(group + len, "#%016" PRIx64, fnv1a(name));
	}
	return 0;
}

enum lock_member lock_read_member(struct lock_slot *slot,
				  const struct group_member *member,
				  struct gsock_lock_entry *entry)
{
	struct group_identity id;

	/* Without its identity, the safe assumption is an exclusive request. */
	*entry = (struct gsock_lock_entry){ .count = 1, .node = member->node };
	if (kit_identity(slot->sock, kit_addr_of(member), &id))
		return LOCK_REQUEST;
	if (!id.hold_count)
		return LOCK_WATCHER;

	entry->count = id.hold_count;
	entry->pid = id.pid;
	entry->uid = id.uid;
	strcpy(entry->host, id.host);
	strcpy(entry->value, id.label);
	return id.hold_flags & GROUP_HOLD_HELD ? LOCK_RESUMED : LOCK_REQUEST;
}

bool lock_has_unread_events(const struct gsock_lock *lock)
{
	unsigned int i;

	for (i = 0; i < lock->n; i++)
		if (kit_pending(lock->slots[i].sock))
			return true;
	return false;
}

struct gsock_lock *lock_new(struct gsock_loop *loop, unsigned int n,
			    void (*changed)(void *arg), void *arg)
{
	struct gsock_lock *lock;
	unsigned int i;

	lock = calloc(1, sizeof(*lock) + n * sizeof(*lock->slots));
	if (!lock)
		return NULL;

	lock->loop = loop;
	lock->observer.loop = loop;
	lock->changed = changed;
	lock->arg = arg;
	lock->state = -EINPROGRESS;

	lock->n = n;
	for (i = 0; i < n; i++) {
		lock->slots[i].lock = lock;
		lock->slots[i].index = i;
	}
	return lock;
}

int lock_open(struct lock_slot *slot, const struct kit_sock_ops *ops)
{
	struct kit_sock_config config = {
		.group = slot->group,
		.observer = slot->lock->observer.join,
		.type = "gsock-lock-1",
		.label = slot->label,
		.hold = slot->hold,
		/* No message is ever sent, so the least receive buffer will do. */
		.props.msg_max = 1,
	};

	slot->has_view = false;
	slot->turn = false;
	slot->suspended = false;
	return kit_open(slot->lock->loop, &config, ops, slot, &slot->sock);
}

void lock_close(struct gsock_lock *lock)
{
	unsigned int i;

	observer_stop(&lock->observer);
	for (i = 0; i < lock->n; i++) {
		kit_close(lock->slots[i].sock);
		lock->slots[i].sock = NULL;
	}
}

bool lock_state_is_error(int state)
{
	return state && state != -EINPROGRESS;
}

void lock_enter(struct gsock_lock *lock, int state)
{
	lock->state = state;
	snprintf(lock->error, sizeof(lock->error), "%s",
		 gsock_loop_error(lock->loop));
	kit_timer_stop(lock->loop, &lock->deadline);
	kit_timer_stop(lock->loop, &lock->guard);

	/*
	 * A waiter that has failed leaves the queue. A holder that has lost the
	 * lock keeps its place until the caller has stopped and frees it, or for
	 * its stop time (L7).
	 */
	if (lock_state_is_error(state) && !lock->granted)
		lock_close(lock);
}

void lock_report(struct gsock_lock *lock, int state)
{
	lock_enter(lock, state);
	if (lock->changed)
		lock->changed(lock->arg);
}

int gsock_lock_state(struct gsock_lock *lock)
{
	if (lock_state_is_error(lock->state))
		kit_fail(lock->loop, 0, "%s", lock->error);
	return lock->state;
}

void gsock_lock_free(struct gsock_lock *lock)
{
	unsigned int i;

	if (!lock)
		return;

	/* Unlike the death of the process, this says that the holder has stopped (L7). */
	for (i = 0; lock->granted && i < lock->n; i++)
		kit_set_hold(lock->slots[i].sock, GROUP_HOLD_HELD);

	lock_close(lock);
	kit_timer_stop(lock->loop, &lock->deadline);
	kit_timer_stop(lock->loop, &lock->guard);
	free(lock->queue);
	free(lock->addrs);
	free(lock);
}
