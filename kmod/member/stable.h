/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_STABLE_H
#define GSK_MEMBER_STABLE_H

#include "core/net.h"

/**
 * struct gsk_sock_stable - stability notification, under gn->lock
 * @reported: snd.sent when the messages were last reported as stable or lost
 * @lost: sent messages may have been lost, and GROUP_FLUSH has yet to report it
 */
struct gsk_sock_stable {
	u64 reported;
	bool lost;
};

bool gsk_stable_event_pending(struct gsk_sock *gsk, bool consume);
void gsk_stable_lost(struct gsk_sock *gsk);
int gsk_stable_wait(struct gsk_sock *gsk, int ms, bool nonblock);

#endif /* GSK_MEMBER_STABLE_H */
