// SPDX-License-Identifier: GPL-2.0
/* Helpers for all layers: the workqueue, cfg_lock, cyclic identifiers and leak counters. */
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

static void gsk_cfg_set_changing(struct gsk_net *gn, bool changing)
{
	lockdep_assert_held(&gn->cfg_lock);
	spin_lock_bh(&gn->lock);
	WRITE_ONCE(gn->cfg_changing, changing);
	spin_unlock_bh(&gn->lock);
}

/* Take cfg_lock, and keep readers out. Only workers and administrators may do so. */
void gsk_cfg_lock(struct gsk_net *gn)
{
	mutex_lock(&gn->cfg_lock);
	gsk_cfg_set_changing(gn, true);
}

/* Like gsk_cfg_lock(). Return 0, or -EINTR after a fatal signal. */
int gsk_cfg_lock_killable(struct gsk_net *gn)
{
	if (mutex_lock_killable(&gn->cfg_lock))
		return -EINTR;
	gsk_cfg_set_changing(gn, true);
	return 0;
}

void gsk_cfg_unlock(struct gsk_net *gn)
{
	gsk_cfg_set_changing(gn, false);
	mutex_unlock(&gn->cfg_lock);
	wake_up_all(&gn->cfg_wait);
}

/**
 * gsk_cfg_wait_stable() - wait until no change of the configuration is in progress
 * @gn: the node; its lock is held, and is dropped while the caller sleeps
 *
 * The caller may then read what cfg_lock protects, until it drops gn->lock. Unlike
 * a holder of the mutex, it delays nobody by being preempted or throttled.
 *
 * Return: 0, or -EINTR after a fatal signal.
 */
int gsk_cfg_wait_stable(struct gsk_net *gn) __must_hold(&gn->lock)
{
	int err;

	lockdep_assert_held(&gn->lock);
	while (gn->cfg_changing) {
		spin_unlock_bh(&gn->lock);
		err = wait_event_killable(gn->cfg_wait,
					  !READ_ONCE(gn->cfg_changing));
		spin_lock_bh(&gn->lock);
		if (err)
			return -EINTR;
	}
	return 0;
}
