// SPDX-License-Identifier: GPL-2.0
/*
 * large_member MODE GROUP MEMBERS COUNT SIZE: wait until GROUP has MEMBERS members, and
 * then exchange messages of SIZE bytes in a single thread. MODE is:
 *
 *	lockstep	COUNT times, send a message and read until it returns
 *	poll		send COUNT messages in fifo order, with the loop that group-send(7) advises
 *	send		as a client, send COUNT messages or until one is blocked
 *	stall		never read; report when COUNT messages are queued, and an eviction
 *
 * The first two modes read COUNT messages of each member, and print the time in ms.
 */
#include <err.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include "sockets.h"

#define SEND_TIMEOUT_MS 1500

static char in[GROUP_MSG_MAX], out[GROUP_MSG_MAX];
static int fd, members, count, size, received;

static void await_members(const char *name)
{
	struct group_event ev;

	fd = join_events(name);
	if (fd < 0)
		err(1, "join");

	do {
		if (next_view(fd, &ev))
			errx(1, "the other members do not join");
	} while ((int)ev.members < members);
	set_int(fd, GROUP_EVENTS, 0);
}

/* Read a message. Return true if this process has sent it. */
static bool receive(void)
{
	if (recv(fd, in, sizeof(in), 0) != size)
		err(1, "recv");

	received++;
	return !memcmp(in, out, sizeof(pid_t));
}

static void send_in_lockstep(void)
{
	int i;

	for (i = 0; i < count; i++) {
		if (send(fd, out, size, 0) != size)
			err(1, "send %d", i);
		while (!receive())
			;
	}
}

/* Send one message, and read for as long as that is not possible. */
static void send_or_read(void)
{
	struct pollfd p = { .fd = fd, .events = POLLIN | POLLOUT };

	while (send(fd, out, size, MSG_DONTWAIT) < 0) {
		if (errno != EAGAIN)
			err(1, "send");

		do {
			if (poll(&p, 1, -1) < 0)
				err(1, "poll");
			if (p.revents & ~POLLOUT)
				receive();
		} while (!(p.revents & POLLOUT));
	}
}

static void exchange(const char *mode)
{
	uint64_t start = now_ms();
	int i;

	if (!strcmp(mode, "lockstep")) {
		send_in_lockstep();
	} else {
		set_int(fd, GROUP_ORDER, GROUP_ORDER_FIFO);
		for (i = 0; i < count; i++)
			send_or_read();
	}

	while (received < members * count)
		receive();
	printf("%d\n", (int)(now_ms() - start));
}

/* Send as a client, since a member that does not read would block the others. */
static void send_only(const char *name)
{
	struct sockaddr_group addr = addr_of(name);
	int sent = 0;

	fd = group_socket();
	if (connect(fd, (struct sockaddr *)&addr, sizeof(addr)))
		err(1, "connect");

	while (sent < count && send(fd, out, size, 0) == size) {
		sent++;
		set_timeo(fd, SO_SNDTIMEO, SEND_TIMEOUT_MS);
	}
	printf("sent %d\n", sent);
}

static void stall(void)
{
	struct group_status st;

	do {
		poll(NULL, 0, 100);
		if (status_of(fd, &st))
			err(1, "GROUP_STATUS");
	} while ((int)st.queued < count && st.state == GROUP_STATUS_JOINED);
	printf("queued %u\n", st.queued);

	poll(&(struct pollfd){ .fd = fd }, 1, -1);
	puts("evicted");
}

int main(int argc, char **argv)
{
	pid_t self = getpid();

	if (argc != 6)
		errx(2, "usage: large_member MODE GROUP MEMBERS COUNT SIZE");
	members = atoi(argv[3]);
	count = atoi(argv[4]);
	size = atoi(argv[5]);
	memcpy(out, &self, sizeof(self));
	setlinebuf(stdout);

	/* A sender stays, or its messages would become unattributed. */
	if (!strcmp(argv[1], "send")) {
		send_only(argv[2]);
		return pause();
	}

	await_members(argv[2]);
	if (!strcmp(argv[1], "stall"))
		stall();
	else
		exchange(argv[1]);
	return 0;
}
