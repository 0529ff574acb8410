// SPDX-License-Identifier: GPL-2.0
/* chat GROUP NAME: a chat with presence notifications. NAME is the member's label. */
#include <ctype.h>
#include <err.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <gsock.h>

static struct group_identity ident;
static int fd, views;

static const char *name(__u32 node, __u64 inc, __u32 port)
{
	socklen_t len = sizeof(ident);

	ident.member.sgr_kind = GROUP_ADDR_MEMBER;
	ident.member.sgr_node = node;
	ident.member.sgr_inc = inc;
	ident.member.sgr_port = port;
	return getsockopt(fd, gsock_level(), GROUP_IDENTITY, &ident, &len) ?
		       "?" :
		       ident.label;
}

static void show_view(const struct group_event *ev, size_t len)
{
	/* In reverse, so that a rejoining member is shown as leaving before joining. */
	for (unsigned int i = ev->members + ev->left; i--;) {
		const struct group_member *m = GROUP_ENTRY(ev, i);

		if (!GROUP_ENTRY_OK(ev, i, len))
			continue;
		if (m->change == GROUP_LEFT)
			printf("* %s has left: %s\n",
			       name(m->node, m->inc, m->port),
			       gsock_reason_name(m->reason));
		else if (m->change == GROUP_JOINED || !views)
			printf("* %s is here\n", name(m->node, m->inc, m->port));
	}
	views++;
}

static void show_event(const struct group_event *ev, size_t len)
{
	if (ev->type == GROUP_EV_VIEW)
		show_view(ev, len);
	if (ev->type == GROUP_EV_SUSPENDED)
		puts("* cut off from the others: please wait");
	if (ev->type == GROUP_EV_RESUMED)
		printf("* back again; you have missed %s\n",
		       ev->resumed == GROUP_RESUMED_REJOINED ? "what was said" :
							       "nothing");
}

/* Print the next message or event. Return 0 at end of file. */
static int show(void)
{
	static union { char text[65536]; struct group_event ev; } in;
	struct sockaddr_group from;
	struct iovec iov = { &in, sizeof(in) };
	struct msghdr msg = { &from, sizeof(from), &iov, .msg_iovlen = 1 };
	int len = recvmsg(fd, &msg, 0);

	if (len < 0)
		err(1, "recv");
	if (msg.msg_flags & MSG_NOTIFICATION) {
		show_event(&in.ev, len);
	} else if (len) {
		/* Do not pass remote control characters to the terminal. */
		for (int i = 0; i < len; i++)
			in.text[i] = iscntrl((unsigned char)in.text[i]) ? '?' : in.text[i];
		printf("%s: %.*s\n", name(from.sgr_node, from.sgr_inc, from.sgr_port),
		       len, in.text);
	}
	return !fflush(stdout) && msg.msg_flags & MSG_EOR;
}

int main(int argc, char **argv)
{
	int events = GROUP_EV_VIEW | GROUP_EV_SUSPENDED | GROUP_EV_RESUMED;
	struct pollfd p[2] = { { .fd = 0, .events = POLLIN }, { .events = POLLIN } };
	char line[1000];

	if (argc != 3)
		errx(2, "usage: chat GROUP NAME");
	ident.member.sgr_family = gsock_family();
	strncpy(ident.member.sgr_name, argv[1], GROUP_NAME_MAX);
	p[1].fd = fd = socket(gsock_family(), SOCK_SEQPACKET, 0);
	if (fd < 0 ||
	    setsockopt(fd, gsock_level(), GROUP_LABEL, argv[2], strlen(argv[2])) ||
	    setsockopt(fd, gsock_level(), GROUP_EVENTS, &events, sizeof(events)) ||
	    bind(fd, (void *)&ident.member, sizeof(ident.member)))
		err(1, "%s", argv[1]);
	/* Unbuffered, so that poll() sees every unread line. */
	setvbuf(stdin, NULL, _IONBF, 0);
	while (poll(p, 2, -1) > 0 && (!p[1].revents || show())) {
		if (p[1].revents)
			continue;
		if (!fgets(line, sizeof(line), stdin)) {
			shutdown(fd, SHUT_WR);
			p[0].fd = -1;
		} else if (send(fd, line, strcspn(line, "\n"), 0) < 0) {
			warn("not sent");
		}
	}
	return 0;
}
