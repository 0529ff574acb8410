// SPDX-License-Identifier: GPL-2.0
/*
 * udp_mem_hog: exhaust net.ipv4.udp_mem by sending datagrams to local sockets
 * that never read, until no UDP socket on the machine can queue another one.
 * Then print "full", and hold the memory until killed.
 */
#include <arpa/inet.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "confined.h"

NEEDS_GUEST("it exhausts the memory of all UDP sockets")

static char bytes[8192];

/* Return a socket that is bound to a loopback port, and store its address in @to. */
static int open_receiver(struct sockaddr_in *to)
{
	int fd = socket(AF_INET, SOCK_DGRAM, 0), rcvbuf = 1 << 30;
	socklen_t len = sizeof(*to);

	memset(to, 0, sizeof(*to));
	to->sin_family = AF_INET;
	to->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	if (fd < 0 || bind(fd, (struct sockaddr *)to, sizeof(*to)) ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &rcvbuf,
		       sizeof(rcvbuf)) ||
	    getsockname(fd, (struct sockaddr *)to, &len))
		return -1;
	return fd;
}

static void send_datagram(int fd, const struct sockaddr_in *to)
{
	sendto(fd, bytes, sizeof(bytes), 0, (const struct sockaddr *)to,
	       sizeof(*to));
}

/*
 * Return true if even an empty socket cannot receive. Each probe socket keeps
 * its datagram, because newer kernels already stop a full socket at the soft
 * limit.
 */
static bool exhausted(int fd)
{
	struct sockaddr_in to;
	int other = open_receiver(&to);
	ssize_t n;

	send_datagram(fd, &to);
	n = recv(other, bytes, sizeof(bytes), MSG_DONTWAIT | MSG_PEEK);
	return other >= 0 && n < 0;
}

int main(void)
{
	struct sockaddr_in to;
	int fd = open_receiver(&to), i;

	if (fd < 0) {
		perror("udp_mem_hog");
		return 1;
	}
	for (i = 0; i < 1000; i++)
		send_datagram(fd, &to);
	while (!exhausted(fd))
		;
	puts("full");
	fflush(stdout);
	for (;;) {
		/* Take any memory that other sockets have released. */
		send_datagram(fd, &to);
		usleep(1000);
	}
}
