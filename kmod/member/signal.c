// SPDX-License-Identifier: GPL-2.0
/*
 * The signals that stop a program before other members continue without it. Mutual
 * exclusion depends on them, so they wait neither for wake-ups nor for a worker.
 * "Signals" in kmod/docs/security.rst gives the reasons for the permission rules.
 *
 * A process can request these signals only for itself. They can therefore be forced,
 * which bypasses all permission checks. Only a forced SIGKILL ends process 1 of a PID
 * namespace, which discards other signals unless it has a handler.
 */
#include <linux/cred.h>
#include <linux/sched/signal.h>
#include <linux/signal.h>
#include "member/signal.h"
#include "member/sock.h"

/* ---- the process that has requested a signal ---- */

/*
 * With io_uring, current_cred() can be borrowed from a process in another user namespace,
 * where anybody has CAP_KILL. So take the credentials of the task itself.
 */
static struct gsk_requester gsk_requester_get_current(void)
{
	return (struct gsk_requester){
		.tgid = get_pid(task_tgid(current)),
		.cred = get_task_cred(current),
		.exec_id = current->self_exec_id,
	};
}

static void gsk_requester_put(struct gsk_requester *who)
{
	put_pid(who->tgid);
	put_cred(who->cred);
}

/* Return true if the process is alive, and runs the program that made the request. */
static bool gsk_requester_is_unchanged(const struct gsk_requester *who)
{
	const struct task_struct *task;
	bool unchanged;

	rcu_read_lock();
	task = pid_task(who->tgid, PIDTYPE_TGID);
	unchanged = task && READ_ONCE(task->self_exec_id) == who->exec_id;
	rcu_read_unlock();
	return unchanged;
}

/*
 * Signal the program that the requester has since executed, and that may have gained
 * privileges. An ordinary signal with the old credentials checks the user IDs and the
 * LSMs. Return true if @sig is permitted, but has yet to be forced.
 */
static bool gsk_signal_next_program(const struct gsk_requester *who, int sig)
{
	int err = kill_pid_usb_asyncio(sig, 0, (sigval_t){}, who->tgid,
				       who->cred);

	switch (err) {
	case 0:
		/* Process 1 has discarded the ordinary SIGKILL. */
		return sig == SIGKILL;
	case -EAGAIN:
		/* The queue of real-time signals is full. */
		return true;
	case -EPERM:
		/*
		 * The check ignores CAP_KILL, which is valid in every user namespace
		 * that the process can enter.
		 */
		return cap_raised(who->cred->cap_effective, CAP_KILL);
	default:
		return false;
	}
}

static void gsk_requester_signal(const struct gsk_requester *who, int sig)
{
	/* A program may always signal itself. */
	if (gsk_requester_is_unchanged(who) ||
	    gsk_signal_next_program(who, sig))
		kill_pid(who->tgid, sig, 1);
}

/* Carry out GROUP_HOLD_KILL. The lock ensures that no kill follows a release. */
void gsk_signal_kill(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (gsk->signal.holder.tgid)
		gsk_requester_signal(&gsk->signal.holder, SIGKILL);
}

/* ---- sending GROUP_SUSPEND_SIGNAL ---- */

/* Return true if @sig would end the process @tgid, were that not process 1. */
static bool gsk_signal_is_fatal(struct pid *tgid, int sig)
{
	struct sighand_struct *sighand = NULL;
	struct task_struct *task;
	bool fatal = false;

	if (sig_kernel_ignore(sig) || sig_kernel_stop(sig))
		return false;

	rcu_read_lock();
	task = pid_task(tgid, PIDTYPE_TGID);
	if (task)
		sighand = rcu_dereference(task->sighand);
	if (sighand) {
		/* A process that blocks the signal takes it by signalfd or sigwait. */
		spin_lock_irq(&sighand->siglock);
		fatal = sighand == rcu_access_pointer(task->sighand) &&
			sighand->action[sig - 1].sa.sa_handler == SIG_DFL &&
			!sigismember(&task->blocked, sig) &&
			!sigismember(&task->real_blocked, sig);
		spin_unlock_irq(&sighand->siglock);
	}
	rcu_read_unlock();
	return fatal;
}

/* Send GROUP_SUSPEND_SIGNAL, if it is set. The caller does not hold gn->lock. */
void gsk_signal_send(struct gsk_sock *gsk)
{
	const struct gsk_requester *who = &gsk->signal.recipient;
	int sig;

	spin_lock_bh(&gsk->signal.lock);
	sig = gsk->opt.suspend_signal;
	if (sig) {
		if (is_child_reaper(who->tgid) &&
		    gsk_signal_is_fatal(who->tgid, sig))
			sig = SIGKILL;
		gsk_requester_signal(who, sig);
	}
	spin_unlock_bh(&gsk->signal.lock);
}

/* Have a softirq send GROUP_SUSPEND_SIGNAL, if it is set, once gn->lock is dropped. */
void gsk_signal_queue(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;

	lockdep_assert_held(&gn->lock);
	if (!gsk->opt.suspend_signal || !list_empty(&gsk->signal.pending_node))
		return;

	list_add_tail(&gsk->signal.pending_node, &gn->signals.pending);
	gsk_bh_work_queue(&gn->signals.work);
}

/* Return true if the socket's GROUP_SUSPEND_SIGNAL is still queued. */
bool gsk_signal_is_queued(const struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	return !list_empty(&gsk->signal.pending_node);
}

/* Move the queued signals of @user behind those of all other users. */
static void gsk_signals_postpone(struct gsk_net *gn,
				 const struct gsk_quota *user)
{
	struct gsk_sock *gsk, *next;
	LIST_HEAD(postponed);

	lockdep_assert_held(&gn->lock);
	list_for_each_entry_safe(gsk, next, &gn->signals.pending,
				 signal.pending_node)
		if (gsk->usage.user == user)
			list_move_tail(&gsk->signal.pending_node, &postponed);
	list_splice_tail(&postponed, &gn->signals.pending);
}

/*
 * Send queued signals for one time slice. A recipient can make its signals expensive, with
 * many signalfd waiters. So the timers of holds run between slices, and the user who has
 * exhausted a slice waits for the other users.
 */
static void gsk_signals_work(struct gsk_bh_work *work)
{
	struct gsk_net *gn = container_of(work, struct gsk_net, signals.work);
	unsigned long slice_end = jiffies + GSK_SOFTIRQ_SLICE;

	spin_lock_bh(&gn->lock);
	while (!list_empty(&gn->signals.pending)) {
		struct gsk_sock *gsk = list_first_entry(&gn->signals.pending,
							struct gsk_sock,
							signal.pending_node);
		const struct gsk_quota *user = gsk->usage.user;

		list_del_init(&gsk->signal.pending_node);
		sock_hold(&gsk->sk);
		spin_unlock_bh(&gn->lock);

		gsk_signal_send(gsk);
		sock_put(&gsk->sk);

		spin_lock_bh(&gn->lock);
		if (time_after(jiffies, slice_end)) {
			gsk_signals_postpone(gn, user);
			break;
		}
	}

	if (!list_empty(&gn->signals.pending))
		gsk_bh_work_queue(work);
	spin_unlock_bh(&gn->lock);
}

void gsk_signals_init(struct gsk_net *gn)
{
	INIT_LIST_HEAD(&gn->signals.pending);
	gsk_bh_work_init(&gn->signals.work, gsk_signals_work);
}

/* ---- the options ---- */

/* Return false if @sig would kill the host's init, or stop any process 1. */
static bool gsk_may_request_signal(int sig)
{
	if (sig == SIGKILL)
		return !is_global_init(current);
	if (sig == SIGSTOP)
		return !is_child_reaper(task_tgid(current));
	return true;
}

/*
 * Request @sig as GROUP_SUSPEND_SIGNAL for the calling process, or no signal if @sig is
 * 0, which cannot fail. Return 0 or an error listed in group-hold(7).
 */
int gsk_signal_set(struct gsk_sock *gsk, int sig)
{
	struct gsk_requester recipient = {};

	if (!valid_signal(sig))
		return -EINVAL;
	if (!gsk_may_request_signal(sig))
		return -EPERM;
	if (sig)
		recipient = gsk_requester_get_current();

	spin_lock_bh(&gsk->signal.lock);
	swap(gsk->signal.recipient, recipient);
	spin_lock(&gsk->gn->lock);
	WRITE_ONCE(gsk->opt.suspend_signal, sig);
	if (!sig)
		list_del_init(&gsk->signal.pending_node);
	spin_unlock(&gsk->gn->lock);
	spin_unlock_bh(&gsk->signal.lock);

	gsk_requester_put(&recipient);
	return 0;
}

static void gsk_signal_replace_holder(struct gsk_sock *gsk,
				      struct gsk_requester holder)
{
	spin_lock_bh(&gsk->gn->lock);
	swap(gsk->signal.holder, holder);
	gsk->hold.killed = false;
	spin_unlock_bh(&gsk->gn->lock);
	gsk_requester_put(&holder);
}

/* Make the caller the process that GROUP_HOLD_KILL ends. Return 0 or -EPERM. */
int gsk_signal_set_kill(struct gsk_sock *gsk)
{
	if (!gsk_may_request_signal(SIGKILL))
		return -EPERM;

	gsk_signal_replace_holder(gsk, gsk_requester_get_current());
	return 0;
}

/* Cancel both signals of a socket that is being released. */
void gsk_signal_close(struct gsk_sock *gsk)
{
	gsk_signal_set(gsk, 0);
	gsk_signal_replace_holder(gsk, (struct gsk_requester){});
}
