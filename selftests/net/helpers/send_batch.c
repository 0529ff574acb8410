// SPDX-License-Identifier: GPL-2.0
/*
 * Joins a group, multicasts its other arguments as one batch, and waits until that
 * is stable.
 *
 *	send_batch GROUP MESSAGE...
 */
#define _GNU_SOURCE
#include <err.h>
#include <gsock.h>
#include "sockets.h"

int main(int argc, char **argv)
{
	struct iovec messages[GROUP_BATCH_MAX];
	int n = argc - 2;
	int fd, i;

	if (n < 1 || n > GROUP_BATCH_MAX)
		errx(2, "usage: send_batch GROUP MESSAGE...");
	for (i = 0; i < n; i++)
		messages[i] =
			(struct iovec){ argv[2 + i], strlen(argv[2 + i]) };

	fd = join(argv[1]);
	if (fd < 0)
		errx(1, "cannot join %s", argv[1]);
	if (gsock_send_batch(fd, messages, n, GROUP_ORDER_DEFAULT, 0) ||
	    gsock_flush(fd, DEADLINE_MS))
		errx(1, "cannot send the batch");
	return 0;
}
