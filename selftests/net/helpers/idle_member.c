// SPDX-License-Identifier: GPL-2.0
/* idle_member GROUP: join GROUP, print "ready", and wait for a signal. */
#include <stdio.h>
#include "sockets.h"

int main(int argc, char **argv)
{
	/* Tests also inspect this member as another user. */
	struct group_props public = { .mode = 0644 };
	int fd = argc == 2 ? join_with(argv[1], &public, 0) : -1;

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
