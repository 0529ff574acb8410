// SPDX-License-Identifier: GPL-2.0
/*
 * Used by all other files: the number of the per-namespace structure, the
 * workers' queue, cyclic identifiers, and counts of the objects that were made
 * and freed.
 */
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

/*
 * Counters for each processor, since all namespaces use them, and for each
 * message.
 */
static DEFINE_PER_CPU(u64, gsk_created[GSK_OBJ_N]);
static DEFINE_PER_CPU(u64, gsk_destroyed[GSK_OBJ_N]);

void gsk_obj_created(enum gsk_obj obj)
{
	this_cpu_inc(gsk_created[obj]);
}

void gsk_obj_destroyed(enum gsk_obj obj)
{
	this_cpu_inc(gsk_destroyed[obj]);
}

static void gsk_objs_log(enum gsk_obj obj)
{
	u64 created = 0, destroyed = 0;
	int cpu;

	for_each_possible_cpu(cpu) {
		created += per_cpu(gsk_created[obj], cpu);
		destroyed += per_cpu(gsk_destroyed[obj], cpu);
	}
	pr_info("gsock: objects %s created %llu destroyed %llu\n",
		gsk_obj_names[obj], created, destroyed);
}

/**
 * gsk_obj_log_counts() - at unload: log how many objects were made and freed
 */
void gsk_obj_log_counts(void)
{
	int i;

	for (i = 0; i < GSK_OBJ_N; i++)
		gsk_objs_log(i);
}

/**
 * gsk_id_next() - advance a cyclic identifier
 * @last: the value that was handed out last; the caller serialises access
 * @max: the highest value, which is followed by 1
 *
 * After a wrap the value may still be in use: the caller has to check that.
 *
 * Return: the new *@last, 1 to @max.
 */
u32 gsk_id_next(u32 *last, u32 max)
{
	if (unlikely(READ_ONCE(gsk_last_id)))
		*last = xchg(&gsk_last_id, 0) ?: *last;
	*last = *last < max ? *last + 1 : 1;
	return *last;
}

/**
 * gsk_net_schedule_locked() - start the namespace's worker
 * @gn: the node, its lock held
 *
 * Does nothing once the namespace ends, since its end waits for the worker.
 */
void gsk_net_schedule_locked(struct gsk_net *gn)
{
	lockdep_assert_held(&gn->lock);
	if (!gn->dead)
		queue_work(gsk_wq, &gn->work);
}

/**
 * gsk_net_schedule() - gsk_net_schedule_locked() for callers without the lock
 * @gn: the node
 */
void gsk_net_schedule(struct gsk_net *gn)
{
	spin_lock_bh(&gn->lock);
	gsk_net_schedule_locked(gn);
	spin_unlock_bh(&gn->lock);
}

/**
 * gsk_net_schedule_flag() - set a flag for the namespace's worker, and start it
 * @gn: the node, its lock not held
 * @flag: a field of @gn. The worker clears it before it does the work
 */
void gsk_net_schedule_flag(struct gsk_net *gn, int *flag)
{
	WRITE_ONCE(*flag, 1);
	gsk_net_schedule(gn);
}
