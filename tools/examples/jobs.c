// SPDX-License-Identifier: GPL-2.0
/*
 * A job queue.		./jobs QUEUE COMMAND (a worker)		./jobs QUEUE <FILE
 *
 * For each line of FILE, a worker runs "COMMAND LINE" and replies with the first line of
 * its output. The job of a failed worker is reassigned, so each job runs at least once,
 * and possibly twice. The program fails if no worker is left.
 */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <gsock.h>

#define WINDOW 16
static char text[256], job[WINDOW + 1][256]; /* indexed by query id */
static struct sockaddr_group peer;
/* struct group_query has the same size as group_reply, and also begins with the id. */
struct rpc {
	struct cmsghdr head;
	struct group_reply body;
};
static int fd;

/* Send @line to @peer. @type selects a query or a reply. */
static int rpc_send(int type, unsigned int id, char *line)
{
	struct rpc rpc = { { sizeof(rpc), gsock_level(), type }, { .id = id } };
	struct iovec iov = { line, strcspn(line, "\n") };
	struct msghdr msg = {
		&peer, sizeof(peer), &iov, 1, &rpc, sizeof(rpc), 0
	};

	line[iov.iov_len] = 0;
	return sendmsg(fd, &msg, 0);
}

/* Receive the next message of @type into @text, and its sender into @peer. */
static struct group_reply rpc_recv(int type)
{
	for (;;) {
		struct rpc rpc = { 0 };
		struct iovec iov = { memset(text, 0, sizeof(text)), sizeof(text) - 1 };
		struct msghdr msg = { &peer, sizeof(peer), &iov, 1,
				      &rpc,  sizeof(rpc),  0 };

		if (recvmsg(fd, &msg, 0) < 0)
			err(1, "recv");
		if (rpc.head.cmsg_type == type)
			return rpc.body;
	}
}

static void work(const char *command)
{
	unsigned int id = rpc_recv(GROUP_CMSG_QUERY).id;
	FILE *result;

	setenv("COMMAND", command, 1);
	setenv("JOB", text, 1);
	result = popen("$COMMAND \"$JOB\"", "r");
	if (!result)
		err(1, "%s", command);
	rpc_send(GROUP_CMSG_REPLY, id,
		 fgets(text, sizeof(text), result) ?: strcpy(text, ""));
	pclose(result);
}

/* Anycast the next job, or the same job if @retry is set. Return 0 at end of input. */
static int submit(unsigned int id, int retry)
{
	if (!retry && !fgets(job[id], sizeof(job[0]), stdin))
		return 0;
	if (strcspn(job[id], "\n") == sizeof(job[0]) - 1)
		errx(1, "a line is too long");
	peer = (struct sockaddr_group){ .sgr_family = gsock_family(),
					.sgr_kind = GROUP_ADDR_ANY };
	if (rpc_send(GROUP_CMSG_QUERY, id, job[id]) < 0)
		err(1, "%s", job[id]);
	return 1;
}

int main(int argc, char **argv)
{
	int busy = 0;

	if (argc != 2 && argc != 3)
		errx(2, "usage: ./jobs QUEUE COMMAND, or ./jobs QUEUE <FILE");
	peer.sgr_family = gsock_family();
	strncpy(peer.sgr_name, argv[1], GROUP_NAME_MAX);
	fd = socket(gsock_family(), SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	if (fd < 0 || (argc == 3 ? bind : connect)(fd, (void *)&peer, sizeof(peer)))
		err(1, "%s", argv[1]);
	while (argc == 3)
		work(argv[2]);
	while (busy < WINDOW && submit(busy + 1, 0))
		busy++;
	while (busy) {
		struct group_reply reply = rpc_recv(GROUP_CMSG_REPLY);

		dprintf(reply.reason ? 2 : 1, "%s: %s\n", job[reply.id],
			reply.reason ? "worker failed, retrying" : text);
		busy -= !submit(reply.id, reply.reason);
	}
	return 0;
}
