// SPDX-License-Identifier: GPL-2.0
/*
 * idle_member GROUP [COUNT]: join GROUP with COUNT sockets (default: 1), print
 * "ready", and wait for a signal.
 */
#include <stdio.h>
#include <stdlib.h>
#include "sockets.h"

int main(int argc, char **argv)
{
	int count = argc > 2 ? atoi(argv[2]) : 1, fd = -1;

	while (argc > 1 && count-- > 0 && (fd = join(argv[1])) >= 0)
		;
	if (fd < 0) {
		fprintf(stderr, "idle_member: cannot join: %s\n",
			strerror(errno));
		return 1;
	}
	printf("ready\n");
	fflush(stdout);
	pause();
	return 0;
}
