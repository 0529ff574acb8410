// SPDX-License-Identifier: GPL-2.0
/*
 * The signals that stop a program before other members continue without it. Mutual
 * exclusion depends on them, so they wait neither for wake-ups nor for a worker.
 * "Signals" in kmod/docs/security.rst gives the reasons for the permission rules.
 *
 * kill_fasync() sends GROUP_SUSPEND_SIGNAL, so that the permission check and the LSM
 * hook are those of SIGIO. The signal number is a property of a file's owner, and
 * F_SETSIG has that of the socket's file. So the option creates a file of its own,
 * which has no descriptor.
 *
 * Process 1 of a PID namespace discards such a signal unless it has a handler. Only a
 * forced SIGKILL ends it, which bypasses all permission checks. That signal therefore
 * goes only to a process that has requested it for itself.
 *
 * The check of SIGIO also fails once root of a user namespace has dropped its privileges.
 * A process that has requested the signal for itself then gets it directly.
 */
#include <linux/anon_inodes.h>
#include <linux/cred.h>
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/module.h>
#include <linux/signal.h>
#include "member/signal.h"
#include "member/sock.h"

/* ---- signals that a process has requested for itself ---- */

static struct gsk_requester gsk_requester_get_current(void)
{
	return (struct gsk_requester){
		.tgid = get_pid(task_tgid(current)),
		.cred = get_current_cred(),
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

static void gsk_requester_signal(const struct gsk_requester *who, int sig)
{
	/*
	 * A program may always signal itself, but the next one in its process may have
	 * gained privileges. So first send that one an ordinary signal with the old
	 * credentials, which checks the user IDs and the LSMs, but ignores CAP_KILL.
	 * The capability is valid in every user namespace that the process can enter.
	 */
	if (!gsk_requester_is_unchanged(who)) {
		bool may_kill_any_user =
			cap_raised(who->cred->cap_effective, CAP_KILL);
		int err = kill_pid_usb_asyncio(sig, 0, (sigval_t){}, who->tgid,
					       who->cred);

		if (err && !(err == -EPERM && may_kill_any_user))
			return;
	}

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

/* Return true if the user IDs permit SIGIO, which ignores CAP_KILL. Under RCU. */
static bool gsk_may_send_sigio(const struct cred *from,
			       const struct task_struct *task)
{
	const struct cred *to = __task_cred(task);

	return uid_eq(from->euid, GLOBAL_ROOT_UID) ||
	       uid_eq(from->euid, to->suid) || uid_eq(from->euid, to->uid) ||
	       uid_eq(from->uid, to->suid) || uid_eq(from->uid, to->uid);
}

/* Return true if the process has become a user whom its own SIGIO does not reach. */
static bool gsk_requester_misses_sigio(const struct gsk_requester *who)
{
	const struct task_struct *task;
	bool misses;

	rcu_read_lock();
	task = pid_task(who->tgid, PIDTYPE_TGID);
	misses = task && !gsk_may_send_sigio(who->cred, task);
	rcu_read_unlock();
	return misses;
}

/* Send GROUP_SUSPEND_SIGNAL, if it is set. The caller does not hold gn->lock. */
void gsk_signal_send(struct gsk_sock *gsk)
{
	struct gsk_requester self;
	int sig;

	spin_lock_bh(&gsk->gn->lock);
	sig = gsk->opt.suspend_signal;
	self = gsk->signal.self;
	get_pid(self.tgid);
	get_cred(self.cred);

	/* This comes first, because a handler may reset itself when it runs. */
	if (self.tgid && is_child_reaper(self.tgid) &&
	    gsk_signal_is_fatal(self.tgid, sig))
		gsk_requester_signal(&self, SIGKILL);
	spin_unlock_bh(&gsk->gn->lock);

	kill_fasync(&gsk->signal.fasync, SIGIO, POLL_MSG);

	/* This comes last, so that a concurrent setuid() cannot lose the signal. */
	if (gsk_requester_misses_sigio(&self))
		gsk_requester_signal(&self, sig);
	gsk_requester_put(&self);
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

/**
 * struct gsk_owner - the owner of a socket, as set by F_SETOWN
 * @pid: a process or a thread, referenced
 * @type: PIDTYPE_TGID or PIDTYPE_PID
 * @is_caller: the owner is the calling process, or one of its threads
 */
struct gsk_owner {
	struct pid *pid;
	enum pid_type type;
	bool is_caller;
};

/* Set @owner->is_caller. Return 0 if @sig would reach @owner now. Under RCU. */
static int gsk_owner_check(struct gsk_owner *owner, int sig)
{
	struct task_struct *task = pid_task(owner->pid, PIDTYPE_PID);
	bool can_be_forced;

	/* The members of a process group change, and their number has no bound. */
	if (owner->type != PIDTYPE_TGID && owner->type != PIDTYPE_PID)
		return -EINVAL;
	if (!task)
		return -ESRCH;
	owner->is_caller = same_thread_group(task, current);

	/* Process 1 discards SIGKILL and SIGSTOP, for which it cannot have a handler. */
	can_be_forced = sig == SIGKILL && owner->is_caller &&
			!is_global_init(task);
	if (is_child_reaper(task_tgid(task)) && sig_kernel_only(sig) &&
	    !can_be_forced)
		return -EPERM;

	if (owner->is_caller)
		return 0;
	if (!gsk_may_send_sigio(current_cred(), task) ||
	    kill_pid(owner->pid, 0, 0))
		return -EPERM;
	return 0;
}

/* Get the owner as the recipient of @sig. Return 0, -ESRCH, -EINVAL or -EPERM. */
static int gsk_owner_get(struct gsk_sock *gsk, int sig, struct gsk_owner *owner)
{
	struct file *file = gsk->sk.sk_socket->file;
	struct fown_struct *fown = file ? file_f_owner(file) : NULL;
	bool same_user;
	int err;

	if (!fown)
		return -ESRCH;

	read_lock_irq(&fown->lock);
	owner->pid = get_pid(fown->pid);
	owner->type = fown->pid_type;
	same_user = uid_eq(fown->uid, current_uid()) &&
		    uid_eq(fown->euid, current_euid());
	read_unlock_irq(&fown->lock);
	if (!owner->pid)
		return -ESRCH;

	/* Another user who shares the descriptor must not choose the caller's target. */
	rcu_read_lock();
	err = same_user ? gsk_owner_check(owner, sig) : -EPERM;
	rcu_read_unlock();
	if (err)
		put_pid(owner->pid);
	return err;
}

static const struct file_operations gsk_signal_fops = { .owner = THIS_MODULE };

/* Create a file that sends @sig to @owner. Return it or an ERR_PTR(). */
static struct file *gsk_signal_open(struct gsk_sock *gsk, int sig,
				    const struct gsk_owner *owner)
{
	struct file *file;
	int err;

	file = anon_inode_getfile("[gsock]", &gsk_signal_fops, NULL, 0);
	if (IS_ERR(file))
		return file;

	err = file_f_owner_allocate(file);
	if (err)
		goto err_put;

	__f_setown(file, owner->pid, owner->type, 1);
	file_f_owner(file)->signum = sig;
	err = fasync_helper(-1, file, 1, &gsk->signal.fasync);
	if (err < 0)
		goto err_put;
	return file;

err_put:
	fput(file);
	return ERR_PTR(err);
}

/*
 * Set GROUP_SUSPEND_SIGNAL to @sig, or to none if that is 0, which cannot fail. The
 * socket is locked, or being released. Return 0 or an error listed in group-hold(7).
 */
int gsk_signal_set(struct gsk_sock *gsk, int sig)
{
	struct file *old = gsk->signal.file;
	struct gsk_requester self = {};
	struct file *file = NULL;
	struct gsk_owner owner;
	int err;

	if (!valid_signal(sig))
		return -EINVAL;

	if (sig) {
		err = gsk_owner_get(gsk, sig, &owner);
		if (err)
			return err;

		file = gsk_signal_open(gsk, sig, &owner);
		put_pid(owner.pid);
		if (IS_ERR(file))
			return PTR_ERR(file);

		if (owner.is_caller)
			self = gsk_requester_get_current();
	}
	gsk->signal.file = file;

	spin_lock_bh(&gsk->gn->lock);
	WRITE_ONCE(gsk->opt.suspend_signal, sig);
	swap(gsk->signal.self, self);
	if (!sig)
		list_del_init(&gsk->signal.pending_node);
	spin_unlock_bh(&gsk->gn->lock);
	gsk_requester_put(&self);

	/* Remove the old file last, so that no signal is missed in between. */
	if (old) {
		fasync_helper(-1, old, 0, &gsk->signal.fasync);
		fput(old);
	}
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

/*
 * Make the caller, which must own the locked socket, the process that GROUP_HOLD_KILL
 * ends. Return 0 or an error listed in group-hold(7).
 */
int gsk_signal_set_kill(struct gsk_sock *gsk)
{
	struct gsk_owner owner;
	int err;

	err = gsk_owner_get(gsk, SIGKILL, &owner);
	if (err)
		return err;

	put_pid(owner.pid);
	if (!owner.is_caller)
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
