// SPDX-License-Identifier: GPL-2.0
/*
 * The owner of a socket: the process that last used it to join, send or
 * receive.
 *
 * Other members are told how a member ended: by leaving, with its process, or
 * by a signal. The process that closes the last descriptor cannot tell: it may
 * be a child that has a copy and never used it; a process that has the
 * descriptor in flight (SCM_RIGHTS), or cleans up those that cannot be received
 * any more; or a worker of the kernel that frees an io_uring. So the state of
 * the owner counts.
 */
#include <linux/pid.h>
#include <linux/rcupdate.h>
#include <linux/sched/signal.h>
#include "member/task.h"

/**
 * gsk_task_set() - the calling process uses the socket now
 * @gsk: the socket
 *
 * If two processes do so at once, either may become the owner.
 */
void gsk_task_set(struct gsk_sock *gsk)
{
	struct pid *pid = get_pid(task_tgid(current));

	/* gsk_group_stats() reads it under the lock. */
	spin_lock_bh(&gsk->gn->lock);
	swap(gsk->task, pid);
	spin_unlock_bh(&gsk->gn->lock);
	put_pid(pid);
}

/**
 * gsk_task_leave_reason() - the reason for which a member leaves when it is closed
 * @gsk: a bound socket without a descriptor
 *
 * Return: GPE_REASON_LEAVE: the owner lives, and has closed the socket or given it
 * away; GPE_REASON_EXIT: it has ended by itself, or so long ago that the kernel
 * does not know how; GPE_KILLED_BY() a signal.
 */
u16 gsk_task_leave_reason(const struct gsk_sock *gsk)
{
	const struct task_struct *task;
	u16 why = GPE_REASON_LEAVE;

	rcu_read_lock();
	task = pid_task(gsk->task, PIDTYPE_TGID);
	if (!task) {
		why = GPE_REASON_EXIT;
	} else if (READ_ONCE(task->signal->flags) & SIGNAL_GROUP_EXIT) {
		/* The signal that a parent is told, 0 if the process called
		 * exit().
		 */
		int signal = READ_ONCE(task->signal->group_exit_code) & 0x7f;

		why = signal ? GPE_KILLED_BY(signal) : GPE_REASON_EXIT;
	}
	rcu_read_unlock();
	return why;
}
