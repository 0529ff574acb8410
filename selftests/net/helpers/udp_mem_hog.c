// SPDX-License-Identifier: GPL-2.0
/*
 * Sends datagrams to itself and does not read them, until net.ipv4.udp_mem is
 * used up and no UDP socket of the machine has room for another one. Then it
 * prints "full", and keeps the memory until it is killed.
 */
#include <arpa/inet.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static char bytes[8192];

/* Returns a socket that receives what is sent to @to. */
static int open_receiver(struct sockaddr_in *to)
{
	int fd = socket(AF_INET, SOCK_DGRAM, 0), rcvbuf = 1 << 30;
	socklen_t len = sizeof(*to);

	memset(to, 0, sizeof(*to));
	to->sin_family = AF_INET;
	to->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	if (fd < 0 || bind(fd, (struct sockaddr *)to, sizeof(*to)) ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &rcvbuf, sizeof(rcvbuf)) ||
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
 * Says whether even an empty socket gets nothing any more. The socket keeps what it
 * gets: newer kernels stop a full socket at the soft limit already.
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
		/* Take also what other sockets have given back. */
		send_datagram(fd, &to);
		usleep(1000);
	}
}
