// SPDX-License-Identifier: GPL-2.0
/*
 * GROUP_SUSPEND_SIGNAL. kill_fasync() sends it, so that the permission check
 * and the LSM hook are those of SIGIO. The signal number is a property of a
 * file's owner, and F_SETSIG has that of the socket's file. So the option
 * creates a file of its own, which has no descriptor.
 *
 * The signal tells a process at once that its socket is suspended, because the
 * node has lost its quorum or lease, or that it is being evicted.
 */
#include <linux/anon_inodes.h>
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/module.h>
#include <linux/signal.h>
#include "member/sock.h"
#include "socket/signal.h"

static const struct file_operations gsk_signal_fops = { .owner = THIS_MODULE };

/*
 * Give @file the owner of @from, with the caller's credentials. These must be
 * the ones that set the owner, or another user could choose the caller's target.
 */
static int gsk_signal_copy_owner(struct file *file, struct file *from)
{
	struct fown_struct *owner = from ? file_f_owner(from) : NULL;
	enum pid_type type;
	struct pid *pid;
	bool same_user;
	int err;

	if (!owner)
		return -ESRCH;

	read_lock_irq(&owner->lock);
	pid = get_pid(owner->pid);
	type = owner->pid_type;
	same_user = uid_eq(owner->uid, current_uid()) &&
		    uid_eq(owner->euid, current_euid());
	read_unlock_irq(&owner->lock);
	if (!pid)
		return -ESRCH;

	err = same_user ? file_f_owner_allocate(file) : -EPERM;
	if (!err)
		__f_setown(file, pid, type, 1);
	put_pid(pid);
	return err;
}

/* Create a file that gets @sig from @list. Return it or an ERR_PTR(). */
static struct file *gsk_signal_open(struct gsk_sock *gsk, int sig,
				    struct fasync_struct **list)
{
	struct file *file;
	int err;

	file = anon_inode_getfile("[gsock]", &gsk_signal_fops, NULL, 0);
	if (IS_ERR(file))
		return file;

	err = gsk_signal_copy_owner(file, gsk->sk.sk_socket->file);
	if (err)
		goto err_put;

	file_f_owner(file)->signum = sig;
	err = fasync_helper(-1, file, 1, list);
	if (err < 0)
		goto err_put;
	return file;

err_put:
	fput(file);
	return ERR_PTR(err);
}

/*
 * Set the signal to @sig, or to none if that is 0, which cannot fail. The socket
 * is locked, or being released. Return 0 or an error listed in group(7).
 */
int gsk_signal_set(struct gsk_sock *gsk, int sig)
{
	struct file *old = gsk->wake.signal_file;
	struct file *file = NULL;

	if (!valid_signal(sig))
		return -EINVAL;

	if (sig) {
		file = gsk_signal_open(gsk, sig, &gsk->wake.signal);
		if (IS_ERR(file))
			return PTR_ERR(file);
	}
	gsk->wake.signal_file = file;
	WRITE_ONCE(gsk->opt.suspend_signal, sig);

	/* Remove the old file last, so that no signal is missed in between. */
	if (old) {
		fasync_helper(-1, old, 0, &gsk->wake.signal);
		fput(old);
	}
	return 0;
}

/* Like gsk_signal_set(), for the SIGKILL of GROUP_HOLD_KILL. Its target is set once. */
int gsk_signal_set_kill(struct gsk_sock *gsk, bool on)
{
	struct file *file = gsk->wake.kill_file;

	if (on && !file) {
		file = gsk_signal_open(gsk, SIGKILL, &gsk->wake.kill);
		if (IS_ERR(file))
			return PTR_ERR(file);
		gsk->wake.kill_file = file;
	} else if (!on && file) {
		fasync_helper(-1, file, 0, &gsk->wake.kill);
		fput(file);
		gsk->wake.kill_file = NULL;
	}
	return 0;
}
