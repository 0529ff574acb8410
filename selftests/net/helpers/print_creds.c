// SPDX-License-Identifier: GPL-2.0
/* Send a message, and print the sender's user ID for each message that arrives. */
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <gsock.h>

int main(void)
{
	struct sockaddr_group a = {
		.sgr_family = gsock_family(), .sgr_name = "creds"
	};
	union {
		char buf[CMSG_SPACE(sizeof(struct ucred))];
		struct cmsghdr align;
	} control;
	char text[100];
	struct iovec iov = { text, sizeof(text) };
	struct msghdr msg = { .msg_iov = &iov, .msg_iovlen = 1 };
	int fd = socket(gsock_family(), SOCK_SEQPACKET, 0), one = 1, n;
	struct group_props all_users = { .mode = 0666 };
	struct ucred from;

	setsockopt(fd, gsock_level(), GROUP_PROPS, &all_users, sizeof(all_users));
	setsockopt(fd, gsock_level(), GROUP_PASSCRED, &one, sizeof(one));
	if (bind(fd, (struct sockaddr *)&a, sizeof(a)) ||
	    send(fd, "hello", 5, 0) < 0)
		return 1;
	for (;;) {
		msg.msg_control = &control;
		msg.msg_controllen = sizeof(control);
		n = recvmsg(fd, &msg, 0);
		if (n < 0 || !CMSG_FIRSTHDR(&msg))
			return 1;
		memcpy(&from, CMSG_DATA(CMSG_FIRSTHDR(&msg)), sizeof(from));
		printf("user %u: %.*s\n", from.uid, n, text);
		fflush(stdout);
	}
}
