/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_CORE_FALLBACK_H
#define GSK_CORE_FALLBACK_H

#include <linux/hrtimer.h>
#include <linux/timerqueue.h>

struct net;

/**
 * struct gsk_fallback - continues a worker's job in softirq context if the worker is starved
 * @fn: does one budget of the job, under RCU. The job may be finished by then, or the
 *	worker may be doing it. If work remains, @fn calls gsk_fallback_arm() again
 * @queue: the queue for nodes of this priority; constant
 * @node: entry in @queue, with the time at which @fn is due; under gsk_fallback_lock
 * @stopped: @fn must not be called again; under gsk_fallback_lock
 * @armed: a call of @fn will begin later. An int, for xchg()
 * @worker_ran: when the worker last began a budget, in ns of CLOCK_MONOTONIC
 */
struct gsk_fallback {
	void (*fn)(struct gsk_fallback *fallback);
	struct timerqueue_head *queue;
	struct timerqueue_node node;
	bool stopped;
	int armed;
	atomic64_t worker_ran;
};

/* The worker calls this before each budget, which keeps the fallback from running. */
static inline void gsk_fallback_postpone(struct gsk_fallback *fallback)
{
	atomic64_set(&fallback->worker_ran, ktime_get());
}

void gsk_fallback_setup(struct gsk_fallback *fallback, const struct net *net,
			void (*fn)(struct gsk_fallback *fallback));
void gsk_fallback_arm(struct gsk_fallback *fallback);
void gsk_fallback_stop(struct gsk_fallback *fallback);
enum hrtimer_restart gsk_fallback_raise_softirq(struct hrtimer *timer);
void gsk_fallback_init(void);
void gsk_fallback_exit(void);

#endif /* GSK_CORE_FALLBACK_H */
