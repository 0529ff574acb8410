// SPDX-License-Identifier: GPL-2.0
/*
 * Questions and answers.
 *
 *	query_member NAME answer LABEL [decline | mute | die | twice]
 *	query_member NAME ask MEMBERS ANSWERS MS any | all
 *	query_member NAME flush MEMBERS
 *
 * The first one answers each question with its LABEL; or it declines, does
 * nothing, dies, or answers twice. The second one waits until the group has so
 * many MEMBERS, asks, and prints a line for each answer: its text, or the reason
 * why there is none, and how many are to come. The third one does
 * what it reads: s sends a message, e waits for an event, f waits until all nodes
 * have all that it has sent, t does so for 50 ms.
 */
#include <err.h>
#include <errno.h>
#include <linux/group.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "deadline.h"

static struct sockaddr_group group = { .sgr_family = AF_GROUP };
static int sock;

static void die(const char *what)
{
	perror(what);
	exit(1);
}

/* Sends @text to @to, with a control message of @len bytes. */
static void send_cmsg(const struct sockaddr_group *to, const char *text, int type,
		const void *data, size_t len)
{
	char ctl[CMSG_SPACE(sizeof(struct group_query))] = {};
	struct iovec iov = { (char *)text, strlen(text) };
	struct msghdr msg = {
		.msg_name = (void *)to, .msg_namelen = sizeof(*to),
		.msg_iov = &iov, .msg_iovlen = 1,
		.msg_control = ctl, .msg_controllen = CMSG_SPACE(len),
	};
	struct cmsghdr *cmsg = CMSG_FIRSTHDR(&msg);

	cmsg->cmsg_level = SOL_GROUP;
	cmsg->cmsg_type = type;
	cmsg->cmsg_len = CMSG_LEN(len);
	memcpy(CMSG_DATA(cmsg), data, len);
	/* A member that has all the answers that it wants may be gone. */
	if (sendmsg(sock, &msg, 0) < 0 &&
	    (type != GROUP_CMSG_REPLY || errno != EHOSTUNREACH))
		die("sendmsg");
}

/*
 * Reads a message. Returns the kind of its control message, which goes to
 * @data, or 0.
 */
static int recv_cmsg(struct sockaddr_group *from, char *text, size_t size, void *data)
{
	char ctl[256];
	struct iovec iov = { text, size - 1 };
	struct msghdr msg = {
		.msg_name = from, .msg_namelen = sizeof(*from),
		.msg_iov = &iov, .msg_iovlen = 1,
		.msg_control = ctl, .msg_controllen = sizeof(ctl),
	};
	ssize_t n = recvmsg(sock, &msg, 0);
	struct cmsghdr *cmsg;

	if (n < 0 || !(msg.msg_flags & MSG_EOR))
		die("recvmsg");
	text[n] = 0;
	cmsg = CMSG_FIRSTHDR(&msg);
	if (!cmsg || cmsg->cmsg_level != SOL_GROUP)
		return 0;
	memcpy(data, CMSG_DATA(cmsg), cmsg->cmsg_len - CMSG_LEN(0));
	return cmsg->cmsg_type;
}

static void serve(const char *label, const char *mode)
{
	struct sockaddr_group from;
	struct group_query query;
	char text[64];

	for (;;) {
		struct group_reply reply = {};

		if (recv_cmsg(&from, text, sizeof(text), &query) != GROUP_CMSG_QUERY)
			continue;
		printf("%s received %s\n", label, text);
		if (!strcmp(mode, "ignore"))
			continue;
		if (!strcmp(mode, "die"))
			raise(SIGKILL);
		reply.id = query.id;
		if (!strcmp(mode, "decline"))
			reply.reason = GROUP_REASON_DECLINED;
		send_cmsg(&from, label, GROUP_CMSG_REPLY, &reply, sizeof(reply));
		if (!strcmp(mode, "twice"))
			send_cmsg(&from, label, GROUP_CMSG_REPLY, &reply, sizeof(reply));
	}
}

static void await_members(unsigned int members)
{
	struct group_view view = {};
	int left = 10 * DEADLINE_MS;
	socklen_t len;

	do {
		left -= 10;
		if (left < 0)
			errx(1, "%u of %u members came", view.members, members);
		usleep(10000);
		len = sizeof(view);
		getsockopt(sock, SOL_GROUP, GROUP_VIEW, &view, &len);
	} while (view.members < members);
}

static void report_flush(int ms)
{
	int err = setsockopt(sock, SOL_GROUP, GROUP_FLUSH, &ms, sizeof(ms));

	printf("flush %d: %s\n", ms, err ? strerror(errno) : "stable");
}

static void report_event(void)
{
	struct pollfd p = { .fd = sock, .events = POLLIN };
	struct group_event ev = {};

	if (poll(&p, 1, 10000) == 1 && recv(sock, &ev, sizeof(ev), 0) > 0)
		printf("event %u\n", ev.type);
	else
		printf("no event\n");
}

/* Does what each letter of its input says, and prints how it went. */
static void run_flush_commands(void)
{
	int c, events = 1 << GROUP_EV_STABLE, off = 0;

	setsockopt(sock, SOL_GROUP, GROUP_LOOPBACK, &off, sizeof(off));
	setsockopt(sock, SOL_GROUP, GROUP_EVENTS, &events, sizeof(events));
	printf("ready\n");
	while ((c = getchar()) != EOF) {
		if (c == 's' && send(sock, "x", 1, 0) != 1)
			die("send");
		else if (c == 'e')
			report_event();
		else if (c == 't')
			report_flush(50);
		else if (c == 'f')
			report_flush(-1);
	}
}

int main(int argc, char **argv)
{
	struct sockaddr_group to, from;
	struct group_query query = { .id = 7 };
	struct group_reply reply = { .remaining = 1 };
	char text[64];

	if (argc < 4)
		return 2;
	setvbuf(stdout, NULL, _IOLBF, 0);
	snprintf(group.sgr_name, sizeof(group.sgr_name), "%s", argv[1]);
	sock = socket(AF_GROUP, SOCK_SEQPACKET, 0);
	if (sock < 0 || bind(sock, (void *)&group, sizeof(group)))
		die("bind");
	if (!strcmp(argv[2], "reply"))
		serve(argv[3], argc > 4 ? argv[4] : "");
	await_members(atoi(argv[3]));
	if (!strcmp(argv[2], "flush")) {
		run_flush_commands();
		return 0;
	}
	if (argc < 7)
		return 2;
	query.replies = atoi(argv[4]);
	query.timeout_ms = atoi(argv[5]);
	to = group;
	if (!strcmp(argv[6], "any"))
		to.sgr_kind = GROUP_ADDR_ANY;
	send_cmsg(&to, "how are you?", GROUP_CMSG_QUERY, &query, sizeof(query));
	/* It reads its own question as well. */
	while (reply.remaining) {
		struct group_reply in;

		if (recv_cmsg(&from, text, sizeof(text), &in) != GROUP_CMSG_REPLY)
			continue;
		reply = in;
		printf("reply '%s' reason %u remaining %u from %u\n", text, reply.reason,
		       reply.remaining, !!from.sgr_port);
	}
	return 0;
}
