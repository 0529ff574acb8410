// SPDX-License-Identifier: GPL-2.0
/* Helpers for all layers: the workqueue, cyclic identifiers and leak counters. */
#include <linux/percpu.h>
#include "core/net.h"

unsigned int gsk_net_id;
struct workqueue_struct *gsk_wq;
u32 gsk_last_id;

static const char *const gsk_obj_names[GSK_OBJ_N] = {
	[GSK_OBJ_NODE] = "nodes",
	[GSK_OBJ_GROUP] = "groups",
	[GSK_OBJ_SOCK] = "sockets",
	[GSK_OBJ_BUF] = "buffers",
};

/* Per CPU, since all namespaces update these counters for every message. */
DEFINE_PER_CPU(u64, gsk_created[GSK_OBJ_N]);
DEFINE_PER_CPU(u64, gsk_destroyed[GSK_OBJ_N]);

/* Log the allocation and free counts at unload, so that tests can detect leaks. */
void gsk_obj_log_counts(void)
{
	int obj, cpu;

	for (obj = 0; obj < GSK_OBJ_N; obj++) {
		u64 created = 0, destroyed = 0;

		for_each_possible_cpu(cpu) {
			created += per_cpu(gsk_created[obj], cpu);
			destroyed += per_cpu(gsk_destroyed[obj], cpu);
		}
		pr_info("gsock: objects %s created %llu destroyed %llu\n",
			gsk_obj_names[obj], created, destroyed);
	}
}

/*
 * Advance the cyclic identifier *@last within 1..@max, and return it. The
 * caller serialises access, and checks whether the value is still in use after
 * a wrap.
 */
u32 gsk_id_next(u32 *last, u32 max)
{
	/* A test can move the counter close to its wrap. */
	if (IS_ENABLED(CONFIG_GSOCK_DEBUG) &&
	    unlikely(READ_ONCE(gsk_last_id))) {
		u32 forced = xchg(&gsk_last_id, 0);

		if (forced)
			*last = forced;
	}

	*last = *last < max ? *last + 1 : 1;
	return *last;
}

/* Schedule the worker, unless the namespace is exiting. */
void gsk_net_schedule_locked(struct gsk_net *gn)
{
	lockdep_assert_held(&gn->lock);
	if (!gn->dead)
		queue_work(gsk_wq, &gn->work);
}

void gsk_net_schedule(struct gsk_net *gn)
{
	spin_lock_bh(&gn->lock);
	gsk_net_schedule_locked(gn);
	spin_unlock_bh(&gn->lock);
}

/* Set @flag, a field of @gn, and schedule the worker, which clears it. Takes gn->lock. */
void gsk_net_schedule_flag(struct gsk_net *gn, int *flag)
{
	WRITE_ONCE(*flag, 1);
	gsk_net_schedule(gn);
}
