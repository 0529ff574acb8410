// SPDX-License-Identifier: GPL-2.0
/*
 * pingpong GROUP MS: measure a group's message rate. For MS milliseconds two
 * members take turns sending a message of 1,000 bytes, which both receive.
 * Prints messages per second.
 */
#include <stdio.h>
#include <stdlib.h>
#include "sockets.h"

int main(int argc, char **argv)
{
	int ms = argc > 2 ? atoi(argv[2]) : 0, a, b;
	char buf[1000] = "";
	uint64_t start, n;

	if (ms < 1) {
		fprintf(stderr, "usage: pingpong GROUP MS\n");
		return 2;
	}
	a = join(argv[1]);
	b = join(argv[1]);
	if (a < 0 || b < 0)
		return 1;
	start = now_ms();
	for (n = 0; now_ms() < start + ms; n++)
		if (send(n & 1 ? a : b, buf, sizeof(buf), 0) != sizeof(buf) ||
		    recv(a, buf, sizeof(buf), 0) != sizeof(buf) ||
		    recv(b, buf, sizeof(buf), 0) != sizeof(buf))
			return 1;
	printf("%d\n", (int)(n * 1000 / (now_ms() - start)));
	return 0;
}
