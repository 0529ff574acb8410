// SPDX-License-Identifier: GPL-2.0
/*
 * NAT for one node that has one peer:
 *
 *	udp_nat INSIDE NODE OUTSIDE PORT PEER
 *
 * NODE has INSIDE as its peer. Its datagrams go to PEER from OUTSIDE and PORT, and what
 * arrives there goes back. All are IPv4 addresses. It runs until it is killed.
 */
#include <arpa/inet.h>
#include <err.h>
#include <poll.h>
#include <stdlib.h>
#include <linux/group_netlink.h>

enum { INSIDE, OUTSIDE, SIDES };

static struct sockaddr_in address(const char *ip, int port)
{
	struct sockaddr_in sa = { .sin_family = AF_INET, .sin_port = htons(port) };

	if (!inet_aton(ip, &sa.sin_addr))
		errx(2, "%s is no address", ip);
	return sa;
}

static struct pollfd listen_at(struct sockaddr_in sa)
{
	int fd = socket(AF_INET, SOCK_DGRAM, 0);

	if (fd < 0 || bind(fd, (struct sockaddr *)&sa, sizeof(sa)))
		err(1, "bind");
	return (struct pollfd){ .fd = fd, .events = POLLIN };
}

int main(int argc, char **argv)
{
	struct sockaddr_in far[SIDES];
	struct pollfd fds[SIDES];
	static char data[1 << 16];

	if (argc != 6)
		errx(2, "usage: udp_nat INSIDE NODE OUTSIDE PORT PEER");
	fds[INSIDE] = listen_at(address(argv[1], GSOCK_PORT_DEFAULT));
	far[INSIDE] = address(argv[2], GSOCK_PORT_DEFAULT);
	fds[OUTSIDE] = listen_at(address(argv[3], atoi(argv[4])));
	far[OUTSIDE] = address(argv[5], GSOCK_PORT_DEFAULT);

	while (poll(fds, SIDES, -1) > 0) {
		for (int from = 0; from < SIDES; from++) {
			ssize_t len = recv(fds[from].fd, data, sizeof(data), MSG_DONTWAIT);
			int to = from == INSIDE ? OUTSIDE : INSIDE;

			if (len >= 0)
				sendto(fds[to].fd, data, len, 0, (struct sockaddr *)&far[to],
				       sizeof(far[to]));
		}
	}
	err(1, "poll");
}
