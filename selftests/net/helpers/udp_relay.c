// SPDX-License-Identifier: GPL-2.0
/*
 * A machine without the key that connects two nodes through an address of its own:
 *
 *	udp_relay ADDRESS FIRST SECOND
 *
 * It receives at ADDRESS, passes the datagrams of FIRST to SECOND and those of SECOND
 * to FIRST, and runs until it is killed. All are IPv4 addresses, with the default port.
 */
#include <arpa/inet.h>
#include <err.h>

#define NODE_PORT 7018

static struct sockaddr_in parse_address(const char *text)
{
	struct sockaddr_in addr = { .sin_family = AF_INET,
				    .sin_port = htons(NODE_PORT) };

	if (inet_pton(AF_INET, text, &addr.sin_addr) != 1)
		errx(2, "%s is not an IPv4 address", text);
	return addr;
}

int main(int argc, char **argv)
{
	struct sockaddr_in own, first, second;
	static char datagram[65536];
	int fd;

	if (argc != 4)
		errx(2, "usage: udp_relay ADDRESS FIRST SECOND");
	own = parse_address(argv[1]);
	first = parse_address(argv[2]);
	second = parse_address(argv[3]);

	fd = socket(AF_INET, SOCK_DGRAM, 0);
	if (fd < 0 || bind(fd, (struct sockaddr *)&own, sizeof(own)))
		err(1, "%s", argv[1]);

	for (;;) {
		struct sockaddr_in from, *to;
		socklen_t from_len = sizeof(from);
		ssize_t len = recvfrom(fd, datagram, sizeof(datagram), 0,
				       (struct sockaddr *)&from, &from_len);

		if (len < 0)
			err(1, "recvfrom");
		if (from.sin_addr.s_addr == first.sin_addr.s_addr)
			to = &second;
		else if (from.sin_addr.s_addr == second.sin_addr.s_addr)
			to = &first;
		else
			continue;
		sendto(fd, datagram, len, 0, (struct sockaddr *)to,
		       sizeof(*to));
	}
}
