/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The outsider's access to the link. It receives on all ports of the bridge, and sends
 * from the namespace n9 with any source address.
 */
#ifndef OUTSIDER_LINK_H
#define OUTSIDER_LINK_H

#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <netinet/udp.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include "nodes.h"

#define PORT 7018
#define HOME 9
/* The "node" whose address is the multicast group for discovery. */
#define EVERYONE 0
/* The hop limit by which the outsider recognizes its own packets. */
#define OWN_HOPS 33
#define DATAGRAM_MAX 1472

/**
 * struct packet - a UDP packet on the link, which may be a GSO packet
 * @frame: the Ethernet frame
 * @frame_len: its length
 * @from: source node
 * @to: destination node, or EVERYONE
 * @data: the UDP payload, within @frame
 * @len: its length
 */
struct packet {
	uint8_t frame[ETH_HLEN + 65536];
	size_t frame_len;
	int from, to;
	const uint8_t *data;
	size_t len;
};

/* The arguments of one sendmsg(), to which its struct msghdr points. */
struct envelope {
	union {
		struct sockaddr_in v4;
		struct sockaddr_in6 v6;
	} to;
	struct iovec iov;
	union {
		struct cmsghdr align;
		char bytes[CMSG_SPACE(sizeof(struct in6_pktinfo)) +
			   CMSG_SPACE(sizeof(uint16_t))];
	} control;
};

static struct {
	bool ipv6;
	int tap, out;
	int bridge, device; /* interface indexes of br0, and of eth0 in n9 */
} wire;

static void set_option(int fd, int level, int name, int value)
{
	if (setsockopt(fd, level, name, &value, sizeof(value)))
		err(1, "option %d of level %d", name, level);
}

static void wire_open(void)
{
	struct sockaddr_in6 v6 = { .sin6_family = AF_INET6,
				   .sin6_port = htons(PORT) };
	struct sockaddr_in v4 = { .sin_family = AF_INET,
				  .sin_port = htons(PORT) };

	wire.bridge = if_nametoindex("br0");
	wire.tap = socket(AF_PACKET, SOCK_RAW, htons(ETH_P_ALL));
	set_option(wire.tap, SOL_SOCKET, SO_RCVBUFFORCE, 16 << 20);
	enter(HOME);
	wire.device = if_nametoindex("eth0");
	wire.out = socket(wire.ipv6 ? AF_INET6 : AF_INET, SOCK_DGRAM, 0);
	if (wire.ipv6) {
		set_option(wire.out, SOL_IPV6, IPV6_TRANSPARENT, 1);
		set_option(wire.out, SOL_IPV6, IPV6_UNICAST_HOPS, OWN_HOPS);
		set_option(wire.out, SOL_IPV6, IPV6_MULTICAST_HOPS, OWN_HOPS);
	} else {
		set_option(wire.out, SOL_IP, IP_TRANSPARENT, 1);
		set_option(wire.out, SOL_IP, IP_TTL, OWN_HOPS);
		set_option(wire.out, SOL_IP, IP_MULTICAST_TTL, OWN_HOPS);
	}
	if (wire.ipv6 ? bind(wire.out, (void *)&v6, sizeof(v6)) :
			bind(wire.out, (void *)&v4, sizeof(v4)))
		err(1, "bind");
}

/* Parse @p->frame. Return its hop limit, or 0 unless it is UDP for PORT. */
static int wire_parse(struct packet *p)
{
	const uint8_t *ip = p->frame + ETH_HLEN;
	const uint8_t *udp = ip + (wire.ipv6 ? 40 : 20);
	size_t addr_len = wire.ipv6 ? 16 : 4;
	const uint8_t *to = udp - addr_len;

	if (p->frame + p->frame_len < udp + 8 ||
	    (ip[-2] << 8 | ip[-1]) != (wire.ipv6 ? ETH_P_IPV6 : ETH_P_IP) ||
	    ip[wire.ipv6 ? 6 : 9] != IPPROTO_UDP ||
	    (udp[2] << 8 | udp[3]) != PORT)
		return 0;
	p->from = to[-1];
	p->to = p->frame[0] & 1 ? EVERYONE : udp[-1];
	p->data = udp + 8;
	p->len = p->frame + p->frame_len - p->data;
	return ip[wire.ipv6 ? 7 : 8];
}

/*
 * Wait for the next packet that a node sends. Return false if a signal interrupts.
 * Report each GSO packet of the outsider that leaves the bridge in one piece.
 */
static bool wire_receive(struct packet *p)
{
	for (;;) {
		struct sockaddr_ll port;
		socklen_t len = sizeof(port);
		ssize_t n = recvfrom(wire.tap, p->frame, sizeof(p->frame), 0,
				     (void *)&port, &len);
		int hops;

		if (n < 0 && errno == EINTR)
			return false;
		if (n < 0)
			err(1, "recvfrom");
		p->frame_len = n;
		hops = wire_parse(p);
		if (!hops || port.sll_ifindex == wire.bridge)
			continue;
		if (port.sll_pkttype != PACKET_OUTGOING && hops != OWN_HOPS)
			return true;
		if (port.sll_pkttype == PACKET_OUTGOING && hops == OWN_HOPS &&
		    p->len > DATAGRAM_MAX)
			puts("unsegmented");
	}
}

/* Store the address of @node, as lib.sh assigns it. @node is below 65,536. */
static void wire_address(int node, void *addr)
{
	uint8_t *end = (uint8_t *)addr + (wire.ipv6 ? 16 : 4);

	if (node == EVERYONE) {
		inet_pton(wire.ipv6 ? AF_INET6 : AF_INET,
			  wire.ipv6 ? "ff12::4753:1b6a" : "239.255.27.106",
			  addr);
		return;
	}
	memset(addr, 0, end - (uint8_t *)addr);
	*(uint8_t *)addr = wire.ipv6 ? 0xfd : 10;
	end[-2] = node >> 8;
	end[-1] = node;
}

static void wire_control(struct msghdr *msg, int level, int type,
			 const void *data, size_t len)
{
	struct cmsghdr *cmsg =
		(void *)((char *)msg->msg_control + msg->msg_controllen);

	cmsg->cmsg_level = level;
	cmsg->cmsg_type = type;
	cmsg->cmsg_len = CMSG_LEN(len);
	memcpy(CMSG_DATA(cmsg), data, len);
	msg->msg_controllen += CMSG_SPACE(len);
}

/* Prepare a packet. If @segment is below @len, it is a GSO packet of such datagrams. */
static struct msghdr wire_message(struct envelope *e, int from, int to,
				  const void *data, size_t len,
				  uint16_t segment)
{
	struct msghdr msg = { .msg_name = &e->to,
			      .msg_namelen = sizeof(e->to),
			      .msg_iov = &e->iov,
			      .msg_iovlen = 1,
			      .msg_control = &e->control };
	struct in6_pktinfo v6 = { .ipi6_ifindex = wire.device };
	struct in_pktinfo v4 = { .ipi_ifindex = wire.device };

	e->iov = (struct iovec){ (void *)data, len };
	e->to.v6 = (struct sockaddr_in6){ .sin6_family = wire.ipv6 ? AF_INET6 :
								     AF_INET,
					  .sin6_port = htons(PORT) };
	if (wire.ipv6) {
		wire_address(to, &e->to.v6.sin6_addr);
		wire_address(from, &v6.ipi6_addr);
		wire_control(&msg, SOL_IPV6, IPV6_PKTINFO, &v6, sizeof(v6));
	} else {
		wire_address(to, &e->to.v4.sin_addr);
		wire_address(from, &v4.ipi_spec_dst);
		wire_control(&msg, SOL_IP, IP_PKTINFO, &v4, sizeof(v4));
	}
	if (segment < len)
		wire_control(&msg, SOL_UDP, UDP_SEGMENT, &segment,
			     sizeof(segment));
	return msg;
}

static void wire_send(int from, int to, const void *data, size_t len,
		      uint16_t segment)
{
	struct envelope e;
	struct msghdr msg = wire_message(&e, from, to, data, len, segment);

	if (sendmsg(wire.out, &msg, 0) < 0)
		err(1, "sendmsg");
}

#endif /* OUTSIDER_LINK_H */
