// SPDX-License-Identifier: GPL-2.0
/*
 * many_groups N [hold]: join N groups on one node, send and receive one message
 * in each, and print the times taken. Then exit, which closes all sockets at
 * once, or with "hold" wait for a signal. Fails if a call fails or a message
 * does not arrive.
 */
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include "sockets.h"

/* Wait until every socket has joined. Return 0, or print the error and return -1. */
static int wait_joined(const int *fd, int n)
{
	struct group_status st = {};
	int i;

	for (i = 0; i < n; i++) {
		if (wait_for(fd[i], POLLOUT) & POLLOUT)
			continue;
		status_of(fd[i], &st);
		printf("# group %d: %s\n", i, strerror(st.error ?: ETIMEDOUT));
		return -1;
	}
	return 0;
}

int main(int argc, char **argv)
{
	int n = argc > 1 ? atoi(argv[1]) : 0, i, *fd = calloc(n, sizeof(*fd));
	struct rlimit lim = { n + 64, n + 64 };
	uint64_t t0 = now_ms(), t1, t2;
	char name[32], c;

	if (n < 1 || !fd || setrlimit(RLIMIT_NOFILE, &lim)) {
		fprintf(stderr, "usage: many_groups NUMBER (as root)\n");
		return 2;
	}
	for (i = 0; i < n; i++) {
		int err;

		snprintf(name, sizeof(name), "many%d", i);
		fd[i] = group_socket();
		err = fd[i] < 0 ? -errno : try_join(fd[i], name);
		if (err) {
			printf("# group %d: %s\n", i, strerror(-err));
			return 1;
		}
	}
	if (wait_joined(fd, n))
		return 1;
	t1 = now_ms();
	for (i = 0; i < n; i++) {
		if (send(fd[i], "m", 1, 0) != 1 ||
		    next(fd[i], &c, 1, NULL) != 1) {
			printf("# group %d: message lost\n", i);
			return 1;
		}
	}
	t2 = now_ms();
	printf("# %d groups: joined in %d ms, a message each in %d ms\n", n,
	       (int)(t1 - t0), (int)(t2 - t1));
	fflush(stdout);
	if (argc > 2)
		pause();
	return 0;
}
