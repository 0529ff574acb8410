/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_SLOW_CONSUMER_H
#define GSK_MEMBER_SLOW_CONSUMER_H

#include "core/net.h"

/**
 * struct gsk_sock_slow - slow-consumer detection, under gn->lock
 * @timer: runs while messages are unread, if the group has a slow_timeout;
 *	holds the socket
 * @blocking: the member was blocking senders when @timer last expired
 * @since: jiffies when @blocking became true
 */
struct gsk_sock_slow {
	struct timer_list timer;
	bool blocking;
	unsigned long since;
};

void gsk_slow_discard_agreed(struct gsk_net *gn, void *host);
void gsk_slow_consumer_timer(struct timer_list *t);
void gsk_slow_accept_timer(struct timer_list *t);
void gsk_slow_abort_xfer(struct gsk_sock *gsk);

#endif /* GSK_MEMBER_SLOW_CONSUMER_H */
