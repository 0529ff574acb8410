// SPDX-License-Identifier: GPL-2.0
/*
 * A map that all members have. It is there as long as one that has it lives on a node
 * of the quorum. If the quorum has none, a member there begins with what it has, which
 * may be nothing, and those that were cut off get that map when they are back.
 *
 *	map NAME (a member)	map NAME set KEY VALUE		map NAME get KEY
 *
 * All members read the same commands in the same order, so they have the same map. A
 * get takes its place in that order, too, so no member answers with an old value.
 */
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <linux/group.h>

#define PAIRS 10000
static struct pair { char key[32], value[96]; } map[PAIRS], taken[PAIRS];
static size_t pairs;
static union { char text[160]; struct group_event ev; } in;

/* Carries out a command, and returns the answer to it. */
static const char *apply(const char *command)
{
	struct pair new = { 0 }, *p = map;
	int set = sscanf(command, "set %31s %95[^\n]", new.key, new.value) == 2;

	if (!set && sscanf(command, "get %31s", new.key) != 1)
		return "this is neither 'set KEY VALUE' nor 'get KEY'";
	while (p < map + pairs && strcmp(p->key, new.key))
		p++;
	if (p == map + pairs && (!set || pairs == PAIRS))
		return set ? "the map is full" : "there is no such key";
	pairs += p == map + pairs;
	if (set)
		*p = new;
	return set ? "done" : p->value;
}

/*
 * Gives the map to a new member, or takes it. If that fails, another event follows. The
 * old map stays until the new one is whole: it may be the last one that is left.
 */
static void transfer(int end, int give)
{
	ssize_t len = pairs * sizeof(*map);
	char more;

	if (give && write(end, map, len) == len)
		shutdown(end, SHUT_WR);
	if (!give) {
		len = recv(end, taken, sizeof(taken), MSG_WAITALL);
		if (len >= 0 && !read(end, &more, 1)) {
			memcpy(map, taken, len);
			pairs = len / sizeof(*map);
		}
	}
	close(end);
}

static void serve(int fd)
{
	struct sockaddr_group from;
	struct iovec iov = { memset(&in, 0, sizeof(in)), sizeof(in) - 1 };
	struct msghdr msg = { &from, sizeof(from), &iov, .msg_iovlen = 1 };
	const char *answer;

	if (recvmsg(fd, &msg, 0) < 0)
		err(1, "recv");
	if (!(msg.msg_flags & MSG_NOTIFICATION)) {
		answer = apply(in.text);
		sendto(fd, answer, strlen(answer), 0, (void *)&from, sizeof(from));
	} else if (in.ev.state == GROUP_STATE_DONOR ||
		   in.ev.state == GROUP_STATE_RECIPIENT) {
		transfer(accept(fd, NULL, NULL),
			 in.ev.state == GROUP_STATE_DONOR);
	}
}

int main(int argc, char **argv)
{
	struct sockaddr_group group = { .sgr_family = AF_GROUP };
	struct group_state state = { .flags = GROUP_XFER_DONATE };
	struct timeval patience = { .tv_sec = 15 };
	int fd = socket(AF_GROUP, SOCK_SEQPACKET, 0), safe = GROUP_ORDER_SAFE;

	if (argc != 2 && argc != 4 && argc != 5)
		errx(2, "usage: map NAME [set KEY VALUE | get KEY]");
	strncpy(group.sgr_name, argv[1], GROUP_NAME_MAX);
	if (argc == 2) {
		if (fd < 0 || setsockopt(fd, SOL_GROUP, GROUP_STATE, &state, sizeof(state)) ||
		    bind(fd, (void *)&group, sizeof(group)))
			err(1, "%s", argv[1]);
		for (;;)
			serve(fd);
	}
	/* A client. Each member answers once all nodes have the command: one will do. */
	if (fd < 0 || setsockopt(fd, SOL_GROUP, GROUP_ORDER, &safe, sizeof(safe)) ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) ||
	    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) ||
	    connect(fd, (void *)&group, sizeof(group)) ||
	    dprintf(fd, "%.3s %.31s %.95s", argv[2], argv[3], argc > 4 ? argv[4] : "") < 0 ||
	    recv(fd, in.text, sizeof(in.text) - 1, 0) < 0)
		errx(1, "%s: %s", argv[1], errno != EAGAIN && errno != EINPROGRESS ?
		     strerror(errno) : "no answer in time: see gsockctl status");
	return puts(in.text) < 0;
}
