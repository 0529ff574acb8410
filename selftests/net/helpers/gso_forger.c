// SPDX-License-Identifier: GPL-2.0
/*
 * gso_forger PATTERN COUNT: wait for a sealed datagram on the default IPv4 port,
 * and return COUNT GSO packets to its sender; 0 means until killed. Each packet
 * has a copy of the datagram for each letter of PATTERN:
 *
 *	a	unchanged, and thus authentic
 *	h	with a bit changed in the clear header
 *	b	with a bit changed in the body
 *	t	with a bit changed in the tag
 *	k	with another key id
 *	p	with key id 0
 */
#include <err.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <linux/group_netlink.h>

/* Offsets in a datagram; see kmod/docs/packets.rst. */
enum { KEY_ID = 4, NUMBER = 16, BODY = 32 };

static void alter(char *dgram, int len, char how)
{
	if (how == 'h')
		dgram[NUMBER] ^= 1;
	else if (how == 'b')
		dgram[BODY] ^= 1;
	else if (how == 't')
		dgram[len - 1] ^= 1;
	else if (how == 'k')
		dgram[KEY_ID] ^= 1;
	else if (how == 'p')
		memset(dgram + KEY_ID, 0, 4);
}

int main(int argc, char **argv)
{
	struct sockaddr_in addr = { .sin_family = AF_INET,
				    .sin_port = htons(GSOCK_PORT_DEFAULT) };
	int fd = socket(AF_INET, SOCK_DGRAM, 0), len, n, count, i;
	struct sockaddr *sa = (struct sockaddr *)&addr;
	static char dgram[1024], packet[64 * sizeof(dgram)];
	socklen_t addr_len = sizeof(addr);

	if (argc != 3 || strlen(argv[1]) > 64)
		errx(2, "usage: gso_forger PATTERN COUNT");
	n = strlen(argv[1]);
	count = atoi(argv[2]);
	if (bind(fd, sa, addr_len))
		err(1, "bind");
	do {
		len = recvfrom(fd, dgram, sizeof(dgram), MSG_TRUNC, sa,
			       &addr_len);
		if (len < 0)
			err(1, "recvfrom");
	} while (len > sizeof(dgram));
	for (i = 0; i < n; i++)
		alter(memcpy(packet + i * len, dgram, len), len, argv[1][i]);
	if (setsockopt(fd, SOL_UDP, UDP_SEGMENT, &len, sizeof(len)))
		err(1, "UDP_SEGMENT");
	for (i = 0; !count || i < count; i += !!count)
		if (sendto(fd, packet, n * len, 0, sa, addr_len) < 0)
			err(1, "sendto");
	return 0;
}
