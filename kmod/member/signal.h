/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_SIGNAL_H
#define GSK_MEMBER_SIGNAL_H

#include "core/net.h"

/**
 * struct gsk_requester - a process that has requested a signal for itself
 * @tgid: the process, referenced; NULL if there is none
 * @cred: its credentials at the time of the request, referenced
 * @exec_id: its count of execve() calls at that time
 */
struct gsk_requester {
	struct pid *tgid;
	const struct cred *cred;
	u64 exec_id;
};

/**
 * struct gsk_sock_signal - the signals that stop the program of a socket
 * @lock: held while GROUP_SUSPEND_SIGNAL is sent, so that no signal follows its
 *	cancellation. A change of opt.suspend_signal needs this lock and then gn->lock
 * @recipient: the process that has requested that signal; under @lock
 * @pending_node: in gn->signals.pending while that signal is due. The list holds no
 *	reference, since close removes the socket. This field and the following one
 *	are under gn->lock
 * @holder: the process that GROUP_HOLD_KILL ends
 */
struct gsk_sock_signal {
	spinlock_t lock;
	struct gsk_requester recipient;
	struct list_head pending_node;
	struct gsk_requester holder;
};

int gsk_signal_set(struct gsk_sock *gsk, int sig);
int gsk_signal_set_kill(struct gsk_sock *gsk);
void gsk_signal_close(struct gsk_sock *gsk);
void gsk_signal_queue(struct gsk_sock *gsk);
bool gsk_signal_is_queued(const struct gsk_sock *gsk);
void gsk_signal_send(struct gsk_sock *gsk);
void gsk_signal_kill(struct gsk_sock *gsk);
void gsk_signals_init(struct gsk_net *gn);

#endif /* GSK_MEMBER_SIGNAL_H */
