// SPDX-License-Identifier: GPL-2.0
/*
 * A replicated map, in memory. It survives as long as one member does, wherever that is:
 * if the member may be on an absent node, the others wait (see gsockctl status).
 *
 *	map NAME (a member)	map NAME set KEY VALUE		map NAME get KEY
 *
 * All members apply the same commands in total order (state machine replication). A get
 * is ordered like a set, so no member returns a stale value.
 */
#include <err.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <gsock.h>

#define PAIRS 10000
static struct pair {
	char key[32], value[96];
} map[PAIRS];
static size_t pairs;
static union { char text[160]; struct group_event ev; } in;

/* Apply a command and return the response. */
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
 * Receive the map. After a failure, another event follows. Keep the old map until the
 * snapshot is complete: it may be the last surviving replica.
 */
static void receive(int fd)
{
	int conn = gsock_state_accept(fd);
	void *snapshot;
	size_t len;

	if (conn < 0)
		return;
	if (!gsock_state_recv(conn, sizeof(map), &snapshot, &len)) {
		memcpy(map, snapshot, len);
		pairs = len / sizeof(*map);
		free(snapshot);
		gsock_state_confirm(conn);
	}
	close(conn);
}

/* Donate from a child, so that a slow recipient does not hold up the group. */
static void donate(int fd)
{
	int conn = gsock_state_accept(fd);

	if (conn < 0)
		return;
	if (!fork()) {
		close(fd);
		gsock_state_send(conn, map, pairs * sizeof(*map));
		_exit(0);
	}
	close(conn);
}

/* The group was forced to continue without this map. Print it for the administrator. */
static void conflict(void)
{
	warnx("this map has diverged from the group's; restart to discard it");
	for (size_t i = 0; i < pairs; i++)
		printf("%s %s\n", map[i].key, map[i].value);
	fflush(stdout);
}

/* On GROUP_STATE_NONE and GROUP_STATE_KEEP, the group continues with this map. */
static void state_event(int fd, unsigned int state)
{
	if (state == GROUP_STATE_DONOR)
		donate(fd);
	else if (state == GROUP_STATE_RECIPIENT)
		receive(fd);
	else if (state == GROUP_STATE_CONFLICT)
		conflict();
}

static void serve(int fd)
{
	struct sockaddr_group from;
	struct iovec iov = { memset(&in, 0, sizeof(in)), sizeof(in) - 1 };
	struct msghdr msg = { &from, sizeof(from), &iov, .msg_iovlen = 1 };
	const char *response;

	if (recvmsg(fd, &msg, 0) < 0)
		err(1, "recv");
	if (!(msg.msg_flags & MSG_NOTIFICATION)) {
		response = apply(in.text);
		sendto(fd, response, strlen(response), 0, (void *)&from,
		       sizeof(from));
	} else if (in.ev.type == GROUP_EV_STATE) {
		state_event(fd, in.ev.state);
	}
}

int main(int argc, char **argv)
{
	struct sockaddr_group group = { .sgr_family = gsock_family() };
	struct group_xfer state = { .flags = GROUP_XFER_DONATE };
	struct timeval timeout = { .tv_sec = 15 };
	int fd = socket(gsock_family(), SOCK_SEQPACKET, 0), safe = GROUP_ORDER_SAFE;

	if (argc != 2 && argc != 4 && argc != 5)
		errx(2, "usage: map NAME [set KEY VALUE | get KEY]");
	strncpy(group.sgr_name, argv[1], GROUP_NAME_MAX);
	if (argc == 2) {
		if (fd < 0 || gsock_set_xfer(fd, &state, sizeof(state)) ||
		    bind(fd, (void *)&group, sizeof(group)))
			err(1, "%s", argv[1]);
		signal(SIGCHLD, SIG_IGN);
		for (;;)
			serve(fd);
	}
	/* Client: all members respond once the command is stable. Use the first response. */
	if (fd < 0 ||
	    setsockopt(fd, gsock_level(), GROUP_ORDER, &safe, sizeof(safe)) ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout,
		       sizeof(timeout)) ||
	    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout,
		       sizeof(timeout)) ||
	    connect(fd, (void *)&group, sizeof(group)) ||
	    dprintf(fd, "%.3s %.31s %.95s", argv[2], argv[3],
		    argc > 4 ? argv[4] : "") < 0 ||
	    recv(fd, in.text, sizeof(in.text) - 1, 0) < 0)
		errx(1, "%s: %s", argv[1],
		     errno != EAGAIN && errno != EINPROGRESS ?
			     strerror(errno) :
			     "timed out: see gsockctl status");
	return puts(in.text) < 0;
}
