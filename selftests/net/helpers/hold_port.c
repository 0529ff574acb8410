// SPDX-License-Identifier: GPL-2.0
/* hold_port PORT: bind a UDP port on all addresses, print "bound", and wait to be killed. */
#include <arpa/inet.h>
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int main(int argc, char **argv)
{
	struct sockaddr_in6 any = { .sin6_family = AF_INET6 };
	int fd;

	if (argc != 2)
		errx(2, "usage: hold_port PORT");
	any.sin6_port = htons(atoi(argv[1]));

	fd = socket(AF_INET6, SOCK_DGRAM, 0);
	if (fd < 0 || bind(fd, (struct sockaddr *)&any, sizeof(any)))
		err(1, "port %s", argv[1]);

	puts("bound");
	fflush(stdout);
	return pause();
}
