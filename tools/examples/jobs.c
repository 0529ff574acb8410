// SPDX-License-Identifier: GPL-2.0
/*
 * A queue of jobs.	./jobs QUEUE COMMAND (a worker)		./jobs QUEUE <FILE
 *
 * For each line of FILE a worker runs "COMMAND LINE", and answers with the first line
 * that this prints. The job of a worker that dies is given to another one. So a job is
 * done at least once, and may be done twice. If no worker is left, the program fails.
 */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <linux/group.h>

#define AT_ONCE 16
static char text[256], job[AT_ONCE + 1][256]; /* by the number of its question */
static struct sockaddr_group peer = { .sgr_family = AF_GROUP };
/* Questions and answers both begin with their number, and have the same size. */
struct talk {
	struct cmsghdr head;
	struct group_reply body;
};
static int fd;

/* Sends @line to @peer, as a question or as an answer. */
static int say(int type, unsigned int number, char *line)
{
	struct talk talk = { { sizeof(talk), SOL_GROUP, type },
			     { .id = number } };
	struct iovec iov = { line, strcspn(line, "\n") };
	struct msghdr msg = { &peer, sizeof(peer), &iov, 1, &talk, sizeof(talk), 0 };

	line[iov.iov_len] = 0;
	return sendmsg(fd, &msg, 0);
}

/* Reads the next question or answer into @text, and its sender into @peer. */
static struct group_reply hear(int type)
{
	for (;;) {
		struct talk talk = { 0 };
		struct iovec iov = { memset(text, 0, sizeof(text)), sizeof(text) - 1 };
		struct msghdr msg = { &peer, sizeof(peer), &iov, 1, &talk, sizeof(talk), 0 };

		if (recvmsg(fd, &msg, 0) < 0)
			err(1, "recv");
		if (talk.head.cmsg_type == type)
			return talk.body;
	}
}

static void work(const char *command)
{
	unsigned int number = hear(GROUP_CMSG_QUERY).id;
	FILE *result;

	setenv("COMMAND", command, 1);
	setenv("JOB", text, 1);
	result = popen("$COMMAND \"$JOB\"", "r");
	if (!result)
		err(1, "%s", command);
	say(GROUP_CMSG_REPLY, number,
	    fgets(text, sizeof(text), result) ?: strcpy(text, ""));
	pclose(result);
}

/* Gives a job to any worker that has room: the next one, or the same one @again. */
static int give(unsigned int number, int again)
{
	if (!again && !fgets(job[number], sizeof(job[0]), stdin))
		return 0;
	if (strcspn(job[number], "\n") == sizeof(job[0]) - 1)
		errx(1, "a line is too long");
	peer = (struct sockaddr_group){ .sgr_family = AF_GROUP, .sgr_kind = GROUP_ADDR_ANY };
	if (say(GROUP_CMSG_QUERY, number, job[number]) < 0)
		err(1, "%s", job[number]);
	return 1;
}

int main(int argc, char **argv)
{
	int busy = 0;

	if (argc != 2 && argc != 3)
		errx(2, "usage: ./jobs QUEUE COMMAND, or ./jobs QUEUE <FILE");
	strncpy(peer.sgr_name, argv[1], GROUP_NAME_MAX);
	fd = socket(AF_GROUP, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	if (fd < 0 || (argc == 3 ? bind : connect)(fd, (void *)&peer, sizeof(peer)))
		err(1, "%s", argv[1]);
	while (argc == 3)
		work(argv[2]);
	while (busy < AT_ONCE && give(busy + 1, 0))
		busy++;
	while (busy) {
		struct group_reply answer = hear(GROUP_CMSG_REPLY);

		dprintf(answer.reason ? 2 : 1, "%s: %s\n", job[answer.id],
			answer.reason ? "again, its worker is gone" : text);
		busy -= !give(answer.id, answer.reason);
	}
	return 0;
}
