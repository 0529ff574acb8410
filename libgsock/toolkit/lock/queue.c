// SPDX-License-Identifier: LGPL-2.1-or-later
/* The queue of a lock, which is the view of its group, and the objects that join it. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lock/lock.h"

int kit_group_name(struct gsock_loop *loop, const char *kind, const char *name,
		   char group[GROUP_NAME_MAX + 1])
{
	int len = snprintf(group, GROUP_NAME_MAX + 1, "%s:%s", kind, name);
	uint64_t hash = 0xcbf29ce484222325; /* FNV-1a */
	bool plain = len <= GROUP_NAME_MAX;
	char *c;

	if (!*name)
		return kit_fail(loop, -EINVAL, "the name of a %s is empty",
				kind);
	for (c = group; *c; c++) {
		if (*c <= ' ' || *c > '~' || *c == '/' || *c == '#') {
			*c = '_';
			plain = false;
		}
	}
	for (; *name; name++)
		hash = (hash ^ (uint8_t)*name) * 0x100000001b3;
	if (!plain)
		sprintf(group + strnlen(group, GROUP_NAME_MAX - 17),
			"#%016" PRIx64, hash);
	return 0;
}

/* Return false for a watcher. A member with an unknown label counts as exclusive. */
static bool read_entry(struct kit_sock *sock, const struct group_member *m,
		       struct gsock_lock_entry *entry)
{
	struct group_identity id;
	unsigned long count;
	char *end;

	*entry = (struct gsock_lock_entry){ .count = 1, .node = m->node };
	if (kit_identity(sock, kit_addr_of(m), &id))
		return true;
	entry->pid = id.pid;
	entry->uid = id.uid;
	strcpy(entry->host, id.host);
	count = strtoul(id.label, &end, 10);
	if (*end == ':' && count && count <= GSOCK_LOCK_SHARED) {
		entry->count = count;
		strcpy(entry->value, end + 1);
	}
	return strcmp(id.label, LOCK_WATCH_LABEL);
}

bool lock_scan(struct lock_slot *slot, const struct group_member *members,
	       unsigned int n, bool keep)
{
	struct gsock_lock *lock = slot->lock;
	struct gsock_lock_entry entry;
	unsigned int earlier = 0, i;
	bool holds = true;

	for (i = 0; i < n && (holds || keep); i++) {
		if (!read_entry(slot->sock, &members[i], &entry))
			continue;
		if (!earlier)
			slot->head = entry;
		/* L1 */
		holds &= entry.count == slot->head.count;
		holds &= earlier++ < entry.count;
		entry.holds = holds;
		if (keep) {
			lock->addrs[lock->queued] = kit_addr_of(&members[i]);
			lock->queue[lock->queued++] = entry;
		}
	}
	return holds;
}

struct gsock_lock *lock_new(struct gsock_loop *loop, unsigned int n,
			    void (*changed)(void *arg), void *arg)
{
	struct gsock_lock *lock =
		calloc(1, sizeof(*lock) + n * sizeof(*lock->slots));

	if (!lock)
		return NULL;
	lock->loop = loop;
	lock->observer.loop = loop;
	lock->changed = changed;
	lock->arg = arg;
	lock->state = -EINPROGRESS;
	for (; lock->n < n; lock->n++) {
		lock->slots[lock->n].lock = lock;
		lock->slots[lock->n].index = lock->n;
	}
	return lock;
}

int lock_open(struct lock_slot *slot, const struct kit_sock_ops *ops)
{
	/* No message is ever sent, and msg_max sets the least receive buffer. */
	struct kit_sock_config config = { .group = slot->group,
					  .type = "gsock-lock-1",
					  .label = slot->label,
					  .linger = true, /* L7 */
					  .props.msg_max = 1 };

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

void lock_report(struct gsock_lock *lock, int state)
{
	lock->state = state;
	snprintf(lock->error, sizeof(lock->error), "%s",
		 gsock_loop_error(lock->loop));
	kit_timer_stop(lock->loop, &lock->deadline);
	kit_timer_stop(lock->loop, &lock->guard);
	/* A lost holder keeps its place, since its node may resume in the same view. */
	if (state && state != -EINPROGRESS && !lock->granted)
		lock_close(lock);
	if (lock->changed)
		lock->changed(lock->arg);
}

int gsock_lock_state(struct gsock_lock *lock)
{
	if (lock->state && lock->state != -EINPROGRESS)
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
