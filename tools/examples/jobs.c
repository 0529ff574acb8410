// SPDX-License-Identifier: MIT
/*
 * A job queue.		./jobs QUEUE COMMAND (a worker)		./jobs QUEUE <FILE
 *
 * For each line of FILE, a worker runs "COMMAND LINE" and replies with the first line of
 * its output. The job of a failed worker is reassigned, so each job runs at least once,
 * and possibly twice. The program fails if no worker is left.
 */
#include <err.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <gsock.h>

#define LINE_SIZE 256

/*
 * The control message of a query or a reply. struct group_query has the same size as
 * struct group_reply, and also begins with the id.
 */
struct rpc {
	struct cmsghdr head;
	struct group_reply body;
};

/* A query or a reply that was received. */
struct message {
	struct sockaddr_group from;
	struct group_reply rpc;
	char text[LINE_SIZE];
};

static int fd;

/* Send the first line of @text. @type is GROUP_CMSG_QUERY or GROUP_CMSG_REPLY. */
static int rpc_send(struct sockaddr_group *to, int type, unsigned int id,
		    char *text)
{
	struct rpc rpc = {
		.head.cmsg_len = sizeof(rpc),
		.head.cmsg_level = gsock_level(),
		.head.cmsg_type = type,
		.body.id = id,
	};
	struct iovec iov = { .iov_base = text, .iov_len = strcspn(text, "\n") };
	struct msghdr msg = {
		.msg_name = to,
		.msg_namelen = sizeof(*to),
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = &rpc,
		.msg_controllen = sizeof(rpc),
	};

	return sendmsg(fd, &msg, 0);
}

/* Receive the next message of @type into @m, and skip all others. */
static void rpc_recv(int type, struct message *m)
{
	struct iovec iov = { .iov_base = m->text, .iov_len = LINE_SIZE - 1 };
	struct rpc rpc;

	do {
		struct msghdr msg = {
			.msg_name = &m->from,
			.msg_namelen = sizeof(m->from),
			.msg_iov = &iov,
			.msg_iovlen = 1,
			.msg_control = &rpc,
			.msg_controllen = sizeof(rpc),
		};

		memset(&rpc, 0, sizeof(rpc));
		memset(m, 0, sizeof(*m));
		if (recvmsg(fd, &msg, 0) < 0)
			err(1, "recv");
	} while (rpc.head.cmsg_type != type);

	m->rpc = rpc.body;
}

/* ---- a worker ---- */

static void run_job(const char *command)
{
	char result[LINE_SIZE];
	struct message query;
	FILE *output;

	rpc_recv(GROUP_CMSG_QUERY, &query);

	/* The job is passed in the environment, so that the shell does not interpret it. */
	setenv("COMMAND", command, 1);
	setenv("JOB", query.text, 1);
	output = popen("$COMMAND \"$JOB\"", "r");
	if (!output)
		err(1, "%s", command);

	if (!fgets(result, sizeof(result), output))
		result[0] = 0;
	rpc_send(&query.from, GROUP_CMSG_REPLY, query.rpc.id, result);
	pclose(output);
}

/* ---- the client ---- */

/* Read a line into @job, without its newline. Return false at the end of the input. */
static bool read_job(char job[LINE_SIZE])
{
	size_t len;

	if (!fgets(job, LINE_SIZE, stdin))
		return false;

	len = strcspn(job, "\n");
	if (len == LINE_SIZE - 1)
		errx(1, "a line is too long");
	job[len] = 0;
	return true;
}

/* Anycast @job: the kernel chooses the worker that has the fewest of our jobs. */
static void submit(unsigned int id, char *job)
{
	struct sockaddr_group any = {
		.sgr_family = gsock_family(),
		.sgr_kind = GROUP_ADDR_ANY,
	};

	if (rpc_send(&any, GROUP_CMSG_QUERY, id, job) < 0)
		err(1, "%s", job);
}

/*
 * Return how many jobs may be outstanding: one for each worker. A further job could wait
 * behind a long one while other workers are idle.
 */
static unsigned int window(void)
{
	struct group_view view;
	socklen_t len = sizeof(view);

	/* Without a view or a worker, submit() waits or reports the error. */
	if (getsockopt(fd, gsock_level(), GROUP_VIEW, &view, &len) ||
	    !view.members)
		return 1;
	return MIN(view.members, GROUP_QUERIES_MAX);
}

static void submit_all(void)
{
	/* These are indexed by query id, which begins at 1. */
	static char jobs[GROUP_QUERIES_MAX + 1][LINE_SIZE];
	static bool in_use[GROUP_QUERIES_MAX + 1];
	unsigned int id, outstanding = 0;
	struct message reply;

	for (;;) {
		for (id = 1; outstanding < window(); id++) {
			if (in_use[id])
				continue;
			if (!read_job(jobs[id]))
				break;
			submit(id, jobs[id]);
			in_use[id] = true;
			outstanding++;
		}
		if (!outstanding)
			return;

		rpc_recv(GROUP_CMSG_REPLY, &reply);
		id = reply.rpc.id;
		if (reply.rpc.reason) {
			fprintf(stderr, "%s: worker failed, retrying\n",
				jobs[id]);
			submit(id, jobs[id]);
			continue;
		}

		printf("%s: %s\n", jobs[id], reply.text);
		fflush(stdout);
		in_use[id] = false;
		outstanding--;
	}
}

int main(int argc, char **argv)
{
	struct sockaddr_group queue = { .sgr_family = gsock_family() };
	bool is_worker = argc == 3;
	int events = GROUP_EV_RESUMED;

	if (argc != 2 && argc != 3)
		errx(2, "usage: ./jobs QUEUE COMMAND, or ./jobs QUEUE <FILE");
	strncpy(queue.sgr_name, argv[1], GROUP_NAME_MAX);

	fd = socket(gsock_family(), SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	if (fd < 0)
		err(1, "%s", argv[1]);

	/*
	 * Ask to rejoin after a partition. The gap does no harm: a worker has no state, and
	 * the client gets a negative reply for each job that may be lost.
	 */
	if (setsockopt(fd, gsock_level(), GROUP_EVENTS, &events,
		       sizeof(events)))
		err(1, "%s", argv[1]);

	/* The workers are the members of the group. The client only connects to it. */
	if (is_worker) {
		if (bind(fd, (struct sockaddr *)&queue, sizeof(queue)))
			err(1, "%s", argv[1]);
		for (;;)
			run_job(argv[2]);
	}

	if (connect(fd, (struct sockaddr *)&queue, sizeof(queue)))
		err(1, "%s", argv[1]);
	submit_all();
	return 0;
}
