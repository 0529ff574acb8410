// SPDX-License-Identifier: GPL-2.0
/*
 * backlog_member: queue 200,000 unread messages on a member, and wait for a
 * signal. The process exits at real-time priority, so the module's worker
 * cannot begin to return their credit until the process is gone. That work then
 * races with the destruction of the namespace.
 */
#include <sched.h>
#include <stdio.h>
#include "sockets.h"

int main(void)
{
	struct sched_param prio = { .sched_priority = 1 };
	int reader = group_socket(), sender = group_socket(), rcvbuf = 128 << 20, n;

	if (setsockopt(reader, SOL_SOCKET, SO_RCVBUFFORCE, &rcvbuf, sizeof(rcvbuf)) ||
	    setsockopt(sender, SOL_SOCKET, SO_RCVBUFFORCE, &rcvbuf, sizeof(rcvbuf)) ||
	    set_int(sender, GROUP_LOOPBACK, 0) || try_join(reader, "backlog") ||
	    try_join(sender, "backlog")) {
		perror("backlog_member: join");
		return 1;
	}
	for (n = 0; n < 200000; n++) {
		if (send(sender, "", 0, 0)) {
			perror("backlog_member: send");
			return 1;
		}
	}
	if (sched_setscheduler(0, SCHED_FIFO, &prio)) {
		perror("backlog_member: priority");
		return 1;
	}
	printf("ready\n");
	fflush(stdout);
	pause();
	return 0;
}
