// SPDX-License-Identifier: GPL-2.0
/*
 * forge_beacons SOURCE DESTINATION: send beacons for many ports of the IPv4 address SOURCE,
 * until a node challenges them or two of its rounds have passed. Print the number of ports
 * that were challenged in that round.
 */
#include <arpa/inet.h>
#include <err.h>
#include <poll.h>
#include <stdio.h>
#include <linux/group_netlink.h>

enum { PORTS = 64, FIRST_PORT = 20000, MAGIC = 0x6773626e, PAUSE_MS = 500, PAUSES = 10 };

static struct sockaddr_in address(const char *ip, int port)
{
	struct sockaddr_in sa = { .sin_family = AF_INET, .sin_port = htons(port) };

	if (!inet_aton(ip, &sa.sin_addr))
		errx(2, "%s is no address", ip);
	return sa;
}

int main(int argc, char **argv)
{
	struct pollfd fds[PORTS];
	struct sockaddr_in sa;

	if (argc != 3)
		errx(2, "usage: forge_beacons SOURCE DESTINATION");

	for (int i = 0; i < PORTS; i++) {
		sa = address(argv[1], FIRST_PORT + i);
		fds[i] = (struct pollfd){ socket(AF_INET, SOCK_DGRAM, 0), POLLIN, 0 };
		if (bind(fds[i].fd, (struct sockaddr *)&sa, sizeof(sa)))
			err(1, "bind");
	}

	sa = address(argv[2], GSOCK_PORT_DEFAULT - 1);
	for (int n = 0; n < PAUSES && !poll(fds, PORTS, PAUSE_MS); n++) {
		for (int i = 0; i < PORTS; i++) {
			uint32_t beacon[] = { htonl(MAGIC), htonl(FIRST_PORT + i) };

			if (sendto(fds[i].fd, beacon, sizeof(beacon), 0, (struct sockaddr *)&sa,
				   sizeof(sa)) < 0)
				err(1, "sendto");
		}
	}

	poll(NULL, 0, PAUSE_MS);
	printf("%d\n", poll(fds, PORTS, 0));
	return 0;
}
