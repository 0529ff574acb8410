// SPDX-License-Identifier: GPL-2.0
/*
 * mass_exit N [MS]: check that joins and leaves are batched. A child joins one
 * group with N sockets, and is killed. An observer in the group must see all
 * joins and all leaves, each in fewer than N / 2 views, because the cost of a
 * view grows with its size. A slower machine has more views, so this needs
 * virtual time. MS also limits how long the killed child may take to exit.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include "sockets.h"

static const struct group_props small = { .msg_max = 1 };

/* Return a socket with the smallest possible receive queue. */
static int small_socket(void)
{
	int one = 1, fd = group_socket();

	setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &one, sizeof(one));
	setsockopt(fd, SOL_GROUP, GROUP_PROPS, &small, sizeof(small));
	return fd;
}

static int join_many(int n)
{
	int fd = -1, err = 0;

	while (!err && n--) {
		fd = small_socket();
		err = fd < 0 ? -errno : try_join(fd, "exit");
	}
	if (err) {
		printf("# join: %s\n", strerror(-err));
		return 1;
	}
	for (;;)
		pause();
}

/* Wait for a view of @members members. Return its sequence number, or 0 on timeout. */
static uint64_t wait_view(int fd, unsigned int members)
{
	uint64_t deadline = now_ms() + 3 * DEADLINE_MS;
	struct group_view v;
	socklen_t len;

	do {
		len = sizeof(v);
		if (!getsockopt(fd, SOL_GROUP, GROUP_VIEW, &v, &len) &&
		    v.members == members)
			return v.id.seq;
		usleep(10000);
	} while (now_ms() < deadline);
	return 0;
}

int main(int argc, char **argv)
{
	int n = argc > 1 ? atoi(argv[1]) : 0, fd;
	struct rlimit lim = { n + 64, n + 64 };
	uint64_t seq[3], t[3];
	pid_t pid;

	if (n < 1 || setrlimit(RLIMIT_NOFILE, &lim)) {
		fprintf(stderr, "usage: mass_exit NUMBER [MS] (as root)\n");
		return 2;
	}
	fd = small_socket();
	if (fd < 0 || try_join(fd, "exit")) {
		printf("# join: %s\n", strerror(errno));
		return 1;
	}
	seq[0] = wait_view(fd, 1);
	t[0] = now_ms();
	pid = fork();
	if (!pid) {
		close(fd);
		exit(join_many(n));
	}
	seq[1] = wait_view(fd, n + 1);
	t[1] = now_ms();
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	t[2] = now_ms();
	seq[2] = wait_view(fd, 1);
	printf("# %d members joined in %d views and %d ms, and left in %d views; exit took %d ms\n",
	       n, (int)(seq[1] - seq[0]), (int)(t[1] - t[0]),
	       (int)(seq[2] - seq[1]), (int)(t[2] - t[1]));
	if (argc > 2 && t[2] - t[1] > strtoul(argv[2], NULL, 10))
		return 1;
	return !(seq[0] && seq[1] && seq[2] && seq[1] - seq[0] < n / 2 &&
		 seq[2] - seq[1] < n / 2);
}
