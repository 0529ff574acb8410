// SPDX-License-Identifier: GPL-2.0
/*
 * Progress without the scheduler. A softirq that has used up its budget leaves the
 * rest of its job to a worker, which any user can starve by running many threads. If
 * heartbeats can queue behind that job, the softirq also arms a fallback. Unless the
 * worker runs within GSK_STARVED_NS, a timer continues the job in softirq context.
 *
 * One timer serves all nodes. It runs one budget at a time, and then pauses for as long
 * as that budget has taken. So softirqs are off no longer than in the worker, and all
 * fallbacks together take at most half of one processor.
 */
#include <linux/spinlock.h>
#include <linux/user_namespace.h>
#include <net/net_namespace.h>
#include "compat/bh_work.h"
#include "core/fallback.h"

/* Longer than any budget takes, and much shorter than a lease. */
#define GSK_STARVED_NS (10 * NSEC_PER_MSEC)

/* The owner of a user namespace can create many nodes, so those are served last. */
enum { GSK_FALLBACK_HOST, GSK_FALLBACK_USERNS, GSK_FALLBACK_QUEUES };

/* Protects gsk_fallbacks. Nests inside all other locks of the module. */
static DEFINE_SPINLOCK(gsk_fallback_lock);

/**
 * struct gsk_fallbacks - the armed fallbacks of all nodes
 * @queue: the fallbacks of each priority, in the order in which they are due
 * @running: the fallback whose function is being called, or NULL
 * @pause_end: no function is called before this time of CLOCK_MONOTONIC
 * @timer: queues @work; not started while there is one @running
 * @work: runs one fallback
 */
struct gsk_fallbacks {
	struct timerqueue_head queue[GSK_FALLBACK_QUEUES];
	struct gsk_fallback *running;
	ktime_t pause_end;
	struct hrtimer timer;
	struct gsk_bh_work work;
};

static struct gsk_fallbacks gsk_fallbacks;

static void gsk_fallback_start_timer(void)
{
	ktime_t due = KTIME_MAX;
	int i;

	lockdep_assert_held(&gsk_fallback_lock);
	for (i = 0; i < GSK_FALLBACK_QUEUES; i++) {
		struct timerqueue_node *first =
			timerqueue_getnext(&gsk_fallbacks.queue[i]);

		if (first)
			due = min(due, first->expires);
	}
	if (due == KTIME_MAX || gsk_fallbacks.running)
		return;

	hrtimer_start(&gsk_fallbacks.timer, max(due, gsk_fallbacks.pause_end),
		      HRTIMER_MODE_ABS_HARD);
}

static void gsk_fallback_enqueue(struct gsk_fallback *fallback, ktime_t due)
{
	lockdep_assert_held(&gsk_fallback_lock);
	fallback->node.expires = due;
	timerqueue_add(fallback->queue, &fallback->node);
}

/* Remove and return the first fallback that is due at @now, or return NULL. */
static struct gsk_fallback *gsk_fallback_dequeue(ktime_t now)
{
	int i;

	lockdep_assert_held(&gsk_fallback_lock);
	if (gsk_fallbacks.running || now < gsk_fallbacks.pause_end)
		return NULL;

	for (i = 0; i < GSK_FALLBACK_QUEUES; i++) {
		struct timerqueue_head *queue = &gsk_fallbacks.queue[i];
		struct timerqueue_node *first = timerqueue_getnext(queue);

		if (first && first->expires <= now) {
			timerqueue_del(queue, first);
			return container_of(first, struct gsk_fallback, node);
		}
	}
	return NULL;
}

/* Call the function of a dequeued @fallback, unless its worker has run recently. */
static void gsk_fallback_expire(struct gsk_fallback *fallback, ktime_t now)
	__must_hold(&gsk_fallback_lock)
{
	ktime_t due = atomic64_read(&fallback->worker_ran) + GSK_STARVED_NS;
	ktime_t end;

	if (now < due) {
		gsk_fallback_enqueue(fallback, due);
		return;
	}

	gsk_fallbacks.running = fallback;
	spin_unlock_bh(&gsk_fallback_lock);

	/* Pairs with xchg() in gsk_fallback_arm(), whose caller's work is then visible. */
	smp_store_mb(fallback->armed, 0);
	fallback->fn(fallback);

	spin_lock_bh(&gsk_fallback_lock);
	end = ktime_get();
	/* A hypervisor may have stopped the processor in the middle of the budget. */
	gsk_fallbacks.pause_end = end + min_t(s64, end - now, GSK_STARVED_NS);
	gsk_fallbacks.running = NULL;
}

static void gsk_fallback_work(struct gsk_bh_work *work)
{
	struct gsk_fallback *fallback;
	ktime_t now = ktime_get();

	rcu_read_lock();
	spin_lock_bh(&gsk_fallback_lock);
	fallback = gsk_fallback_dequeue(now);
	if (fallback)
		gsk_fallback_expire(fallback, now);
	gsk_fallback_start_timer();
	spin_unlock_bh(&gsk_fallback_lock);
	rcu_read_unlock();
}

static enum hrtimer_restart gsk_fallback_timer(struct hrtimer *timer)
{
	gsk_bh_work_queue(&gsk_fallbacks.work);
	return HRTIMER_NORESTART;
}

/* Work that is pending on one CPU raises no softirq on another, so each has its own. */
static DEFINE_PER_CPU(struct gsk_bh_work, gsk_empty_work);

static void gsk_do_nothing(struct gsk_bh_work *work)
{
}

/**
 * gsk_fallback_raise_softirq() - callback of a hard timer that runs the pending softirqs
 * @timer: any timer; not used
 *
 * Before Linux 6.5, softirqs wait for ksoftirqd while that task is runnable, and a user
 * can starve it like a worker. HI_SOFTIRQ is exempt, and takes the others along.
 *
 * Return: HRTIMER_NORESTART.
 */
enum hrtimer_restart gsk_fallback_raise_softirq(struct hrtimer *timer)
{
	gsk_bh_work_queue(this_cpu_ptr(&gsk_empty_work));
	return HRTIMER_NORESTART;
}

/**
 * gsk_fallback_arm() - ensure that a job goes on although its worker may not run
 * @fallback: of the job, whose worker the caller has queued
 *
 * Context: task or softirq, under any lock of the module.
 */
void gsk_fallback_arm(struct gsk_fallback *fallback)
{
	ktime_t due;

	if (xchg(&fallback->armed, 1))
		return;

	spin_lock_bh(&gsk_fallback_lock);
	/* If the fallback itself has left work, the worker has had its time. */
	due = ktime_get();
	if (fallback != gsk_fallbacks.running)
		due += GSK_STARVED_NS;

	if (!fallback->stopped) {
		gsk_fallback_enqueue(fallback, due);
		gsk_fallback_start_timer();
	}
	spin_unlock_bh(&gsk_fallback_lock);
}

/* Disarm @fallback for good. Its function may be running until an RCU grace period later. */
void gsk_fallback_stop(struct gsk_fallback *fallback)
{
	spin_lock_bh(&gsk_fallback_lock);
	fallback->stopped = true;
	if (timerqueue_node_queued(&fallback->node))
		timerqueue_del(fallback->queue, &fallback->node);
	spin_unlock_bh(&gsk_fallback_lock);
}

/* Initialise the zeroed @fallback for a job of the node in @net. */
void gsk_fallback_setup(struct gsk_fallback *fallback, const struct net *net,
			void (*fn)(struct gsk_fallback *fallback))
{
	fallback->fn = fn;
	timerqueue_init(&fallback->node);

	if (net->user_ns == &init_user_ns)
		fallback->queue = &gsk_fallbacks.queue[GSK_FALLBACK_HOST];
	else
		fallback->queue = &gsk_fallbacks.queue[GSK_FALLBACK_USERNS];
}

void gsk_fallback_init(void)
{
	int cpu, i;

	for_each_possible_cpu(cpu)
		gsk_bh_work_init(per_cpu_ptr(&gsk_empty_work, cpu),
				 gsk_do_nothing);

	for (i = 0; i < GSK_FALLBACK_QUEUES; i++)
		timerqueue_init_head(&gsk_fallbacks.queue[i]);
	gsk_bh_work_init(&gsk_fallbacks.work, gsk_fallback_work);
	hrtimer_setup(&gsk_fallbacks.timer, gsk_fallback_timer, CLOCK_MONOTONIC,
		      HRTIMER_MODE_ABS_HARD);
}

/* All fallbacks have been stopped, so the work does not start the timer again. */
void gsk_fallback_exit(void)
{
	int cpu;

	for_each_possible_cpu(cpu)
		gsk_bh_work_cancel_sync(per_cpu_ptr(&gsk_empty_work, cpu));

	hrtimer_cancel(&gsk_fallbacks.timer);
	gsk_bh_work_cancel_sync(&gsk_fallbacks.work);
}
