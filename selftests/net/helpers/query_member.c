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
static void say(const struct sockaddr_group *to, const char *text, int type,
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
static int hear(struct sockaddr_group *from, char *text, size_t room, void *data)
{
	char ctl[256];
	struct iovec iov = { text, room - 1 };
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

static void answer(const char *label, const char *how)
{
	struct sockaddr_group from;
	struct group_query ask;
	char text[64];

	for (;;) {
		struct group_reply ans = {};

		if (hear(&from, text, sizeof(text), &ask) != GROUP_CMSG_QUERY)
			continue;
		printf("%s asked %s\n", label, text);
		if (!strcmp(how, "mute"))
			continue;
		if (!strcmp(how, "die"))
			raise(SIGKILL);
		ans.id = ask.id;
		if (!strcmp(how, "decline"))
			ans.reason = GROUP_REASON_DECLINED;
		say(&from, label, GROUP_CMSG_REPLY, &ans, sizeof(ans));
		if (!strcmp(how, "twice"))
			say(&from, label, GROUP_CMSG_REPLY, &ans, sizeof(ans));
	}
}

static void await(unsigned int members)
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

static void say_flushed(int ms)
{
	int err = setsockopt(sock, SOL_GROUP, GROUP_FLUSH, &ms, sizeof(ms));

	printf("flush %d: %s\n", ms, err ? strerror(errno) : "stable");
}

static void say_event(void)
{
	struct pollfd p = { .fd = sock, .events = POLLIN };
	struct group_event ev = {};

	if (poll(&p, 1, 10000) == 1 && recv(sock, &ev, sizeof(ev), 0) > 0)
		printf("event %u\n", ev.type);
	else
		printf("no event\n");
}

/* Does what each letter of its input says, and prints how it went. */
static void flush(void)
{
	int c, events = 1 << GROUP_EV_STABLE, off = 0;

	setsockopt(sock, SOL_GROUP, GROUP_LOOPBACK, &off, sizeof(off));
	setsockopt(sock, SOL_GROUP, GROUP_EVENTS, &events, sizeof(events));
	printf("ready\n");
	while ((c = getchar()) != EOF) {
		if (c == 's' && send(sock, "x", 1, 0) != 1)
			die("send");
		else if (c == 'e')
			say_event();
		else if (c == 't')
			say_flushed(50);
		else if (c == 'f')
			say_flushed(-1);
	}
}

int main(int argc, char **argv)
{
	struct sockaddr_group to, from;
	struct group_query ask = { .id = 7 };
	struct group_reply ans = { .remaining = 1 };
	char text[64];

	if (argc < 4)
		return 2;
	setvbuf(stdout, NULL, _IOLBF, 0);
	snprintf(group.sgr_name, sizeof(group.sgr_name), "%s", argv[1]);
	sock = socket(AF_GROUP, SOCK_SEQPACKET, 0);
	if (sock < 0 || bind(sock, (void *)&group, sizeof(group)))
		die("bind");
	if (!strcmp(argv[2], "answer"))
		answer(argv[3], argc > 4 ? argv[4] : "");
	await(atoi(argv[3]));
	if (!strcmp(argv[2], "flush")) {
		flush();
		return 0;
	}
	if (argc < 7)
		return 2;
	ask.replies = atoi(argv[4]);
	ask.timeout_ms = atoi(argv[5]);
	to = group;
	if (!strcmp(argv[6], "any"))
		to.sgr_kind = GROUP_ADDR_ANY;
	say(&to, "how are you?", GROUP_CMSG_QUERY, &ask, sizeof(ask));
	/* It reads its own question as well. */
	while (ans.remaining) {
		struct group_reply in;

		if (hear(&from, text, sizeof(text), &in) != GROUP_CMSG_REPLY)
			continue;
		ans = in;
		printf("answer '%s' why %u left %u from %u\n", text, ans.reason,
		       ans.remaining, !!from.sgr_port);
	}
	return 0;
}
