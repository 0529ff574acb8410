// SPDX-License-Identifier: GPL-2.0
/*
 * The task of a socket: the process that last used it to join, send or receive.
 *
 * A view reports whether a member left, exited or was killed by a signal. That
 * cannot be derived from the process that closes the last descriptor, which may
 * be a child that never used its copy, the holder or garbage collector of an
 * SCM_RIGHTS message, or a kernel worker that frees an io_uring. The state of
 * the socket's task decides instead.
 */
#include <linux/pid.h>
#include <linux/rcupdate.h>
#include <linux/sched/signal.h>
#include "member/task.h"

/* The bits of a wait status that hold the fatal signal, as in WTERMSIG(). */
#define GSK_TERMSIG_MASK 0x7f

/* Make the caller the socket's task. If two processes race, either may win. */
void gsk_task_set(struct gsk_sock *gsk)
{
	struct pid *pid = get_pid(task_tgid(current));

	/* gsk_group_stats() uses the pid under the lock. */
	spin_lock_bh(&gsk->gn->lock);
	swap(gsk->task, pid);
	spin_unlock_bh(&gsk->gn->lock);
	put_pid(pid);
}

/*
 * Return the reason with which a closed socket leaves its group:
 *
 * - GPE_REASON_LEAVE: its task is alive, and has closed it or passed it on;
 * - GPE_REASON_EXIT: the task has exited, or was reaped so that the cause is
 *   unknown;
 * - GPE_KILLED_BY(): the task was killed by a signal.
 */
u16 gsk_task_leave_reason(const struct gsk_sock *gsk)
{
	const struct task_struct *task;
	u16 reason = GPE_REASON_LEAVE;

	rcu_read_lock();
	task = pid_task(gsk->task, PIDTYPE_TGID);
	if (!task) {
		reason = GPE_REASON_EXIT;
	} else if (READ_ONCE(task->signal->flags) & SIGNAL_GROUP_EXIT) {
		int status = READ_ONCE(task->signal->group_exit_code);
		int signal = status & GSK_TERMSIG_MASK;

		/* The signal is 0 after exit(). */
		reason = signal ? GPE_KILLED_BY(signal) : GPE_REASON_EXIT;
	}
	rcu_read_unlock();
	return reason;
}
