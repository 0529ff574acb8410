// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The queue of a lock, which is the view of its group, and the objects that
 * join it.
 *
 * A request is a member, and its place in the queue is its rank. Its label is
 * "COUNT:VALUE": the number of requests that may hold the lock together, and a
 * text for watchers. A watcher is a member that only reads the views. A struct
 * gsock_lock has a slot, with a socket, for each lock that it names. The rules
 * L1 to L8 are in toolkit.rst.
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

/*
 * Fill in @entry from the identity of @member. Return false if the member is a
 * watcher. A member whose label is not "COUNT:VALUE", or cannot be read, counts
 * as an exclusive request, which is the safe assumption.
 */
static bool read_request(struct kit_sock *sock,
			 const struct group_member *member,
			 struct gsock_lock_entry *entry)
{
	struct group_identity id;
	unsigned long count;
	char *end;

	*entry = (struct gsock_lock_entry){ .count = 1, .node = member->node };
	if (kit_identity(sock, kit_addr_of(member), &id))
		return true;

	entry->pid = id.pid;
	entry->uid = id.uid;
	strcpy(entry->host, id.host);

	count = strtoul(id.label, &end, 10);
	if (*end == ':' && count >= 1 && count <= GSOCK_LOCK_SHARED) {
		entry->count = count;
		strcpy(entry->value, end + 1);
	}
	return strcmp(id.label, LOCK_WATCH_LABEL) != 0;
}

bool lock_scan(struct lock_slot *slot, const struct group_member *members,
	       unsigned int n, bool record)
{
	struct gsock_lock *lock = slot->lock;
	struct gsock_lock_entry entry;
	unsigned int earlier = 0, i;
	bool holds = true;

	for (i = 0; i < n; i++) {
		if (!read_request(slot->sock, &members[i], &entry))
			continue;
		if (!earlier)
			slot->head = entry;

		/*
		 * A request holds the lock if all earlier requests have the same
		 * count as itself, and are fewer than that count. So once one
		 * request has to wait, all later ones wait too (L1).
		 */
		if (entry.count != slot->head.count || earlier >= entry.count)
			holds = false;
		earlier++;

		if (record) {
			entry.holds = holds;
			lock->addrs[lock->queued] = kit_addr_of(&members[i]);
			lock->queue[lock->queued++] = entry;
		} else if (!holds) {
			break;
		}
	}
	return holds;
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
		.type = "gsock-lock-1",
		.label = slot->label,
		/*
		 * An evicted holder stays in the view until it has stopped, so
		 * that its successor does not start beside it (L7).
		 */
		.linger = true,
		/* No message is ever sent, so the least receive buffer will do. */
		.props.msg_max = 1,
	};

	slot->head.count = 0;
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

void lock_report(struct gsock_lock *lock, int state)
{
	lock->state = state;
	snprintf(lock->error, sizeof(lock->error), "%s",
		 gsock_loop_error(lock->loop));
	kit_timer_stop(lock->loop, &lock->deadline);
	kit_timer_stop(lock->loop, &lock->guard);

	/*
	 * A waiter that has failed leaves the queue. A holder that has lost the
	 * lock keeps its place until the caller has stopped and frees it, because
	 * its node may resume in the same view (L4).
	 */
	if (lock_state_is_error(state) && !lock->granted)
		lock_close(lock);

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
	if (!lock)
		return;

	lock_close(lock);
	kit_timer_stop(lock->loop, &lock->deadline);
	kit_timer_stop(lock->loop, &lock->guard);
	free(lock->queue);
	free(lock->addrs);
	free(lock);
}
