// SPDX-License-Identifier: GPL-2.0
/*
 * Race discovery against the deletion of a bearer. Deleting the bearer must
 * remove all peers that it has discovered, including those discovered at that
 * moment.
 *
 * discovery_race hello: wait on eth0 for a node's multicast HELLO. Then resend
 * it until killed, each time with a new node ID and from a new port.
 *
 * discovery_race behind: the same, but slowly, and with each HELLO at the end of a
 * GSO packet whose other datagrams claim to be the IP multicast of a stream.
 *
 * discovery_race swap V4 V6 ROUNDS: run in the namespace of that node, whose
 * only bearer has the address V4. Delete that bearer and add one for V6 in a
 * single netlink send, so that only packets that are already queued can be
 * processed in between. No IPv4 peer may remain.
 */
#include <arpa/inet.h>
#include <blake2.h>
#include <net/if.h>
#include <netinet/udp.h>
#include <netlink/genl/ctrl.h>
#include <netlink/genl/genl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "deadline.h"
#include <gsock/admin.h>

enum { HELLO_LEN = 73, OFFSET_ID = 36, OFFSET_INC = 8, OFFSET_HASH = 65 };
enum { OFFSET_FLAGS = 3, FLAG_MCAST = 1 };

static void die(const char *what)
{
	perror(what);
	exit(2);
}

/* Store the 8-byte hash of the local address of the connected socket @fd. */
static void put_addr_hash(char *to, int fd)
{
	uint8_t in[18] = { [10] = 0xff, 0xff }, out[BLAKE2S_OUTBYTES];
	struct sockaddr_in own;
	socklen_t len = sizeof(own);

	if (getsockname(fd, (struct sockaddr *)&own, &len))
		die("discovery_race: getsockname");
	memcpy(in + 12, &own.sin_addr, 4);
	memcpy(in + 16, &own.sin_port, 2);
	blake2s(out, in, NULL, sizeof(out), sizeof(in), 0);
	memcpy(to, out, 8);
}

static void send_behind_stream(int fd, const char *hello)
{
	static char dgram[4][1400];
	int size = sizeof(dgram[0]), i;

	for (i = 0; i < 4; i++) {
		memcpy(dgram[i], hello, HELLO_LEN);
		dgram[i][OFFSET_FLAGS] = i < 3 ? FLAG_MCAST : 0;
	}
	if (setsockopt(fd, SOL_UDP, UDP_SEGMENT, &size, sizeof(size)) ||
	    send(fd, dgram, 3 * size + HELLO_LEN, 0) < 0)
		die("discovery_race: GSO");
}

static void forge_hellos(bool behind)
{
	struct sockaddr_in all = { .sin_family = AF_INET,
				   .sin_port = htons(GSOCK_PORT_DEFAULT) };
	struct ip_mreqn join = { .imr_ifindex = if_nametoindex("eth0") };
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	char buf[HELLO_LEN + 1];
	uint32_t id;

	all.sin_addr.s_addr = inet_addr("239.255.27.106");
	join.imr_multiaddr = all.sin_addr;
	if (bind(fd, (struct sockaddr *)&all, sizeof(all)) ||
	    setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &join, sizeof(join)))
		die("discovery_race: listen");
	while (recv(fd, buf, sizeof(buf), 0) != HELLO_LEN)
		;
	close(fd);
	for (id = 1000;; id++) {
		uint32_t src = htonl(id);

		memcpy(buf + OFFSET_ID, &src, sizeof(src));
		memcpy(buf + OFFSET_INC, &src, sizeof(src));
		fd = socket(AF_INET, SOCK_DGRAM, 0);
		setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &join, sizeof(join));
		if (connect(fd, (struct sockaddr *)&all, sizeof(all)))
			die("discovery_race: connect");
		put_addr_hash(buf + OFFSET_HASH, fd);
		if (behind)
			send_behind_stream(fd, buf);
		else
			send(fd, buf, HELLO_LEN, 0);
		close(fd);
		usleep(behind ? 200000 : 500);
	}
}

/* ---- the node under test ---- */

static struct gsock_ctx *ctx;
static uint8_t v4[4], v6[16];

static int v4_peers(void)
{
	struct gsock_rec *all, *rec;
	int family, n = 0;

	if (gsock_peer_list(ctx, &all))
		die("discovery_race: peers");
	for (rec = all; rec; rec = gsock_rec_next(rec))
		n += gsock_rec_addr(rec, &family) && family == AF_INET;
	gsock_rec_free(all);
	return n;
}

/* Build a bearer request in @buf, and return its length. */
static int request(struct nl_sock *sk, int cmd, const void *addr, int len,
		   char *buf)
{
	struct nl_msg *msg = nlmsg_alloc();
	int n;

	genlmsg_put(msg, NL_AUTO_PORT, NL_AUTO_SEQ,
		    genl_ctrl_resolve(sk, GSOCK_FAMILY_NAME), 0, NLM_F_ACK, cmd,
		    GSOCK_FAMILY_VERSION);
	nla_put(msg, GSOCK_A_BEARER_ADDR, len, addr);
	if (cmd == GSOCK_CMD_BEARER_ADD)
		nla_put_u32(msg, GSOCK_A_BEARER_DISCOVER, 1);
	nl_complete_msg(sk, msg);
	n = NLMSG_ALIGN(nlmsg_hdr(msg)->nlmsg_len);
	memcpy(buf, nlmsg_hdr(msg), n);
	nlmsg_free(msg);
	return n;
}

static void swap(struct nl_sock *sk, const void *old, int old_len,
		 const void *new, int new_len)
{
	char buf[512] = "";
	int n;

	n = request(sk, GSOCK_CMD_BEARER_DEL, old, old_len, buf);
	n += request(sk, GSOCK_CMD_BEARER_ADD, new, new_len, buf + n);
	if (nl_sendto(sk, buf, n) < 0 || nl_wait_for_ack(sk) ||
	    nl_wait_for_ack(sk))
		die("discovery_race: bearers");
}

static int run_rounds(int left)
{
	struct nl_sock *sk = nl_socket_alloc();
	int i;

	genl_connect(sk);
	nl_socket_disable_seq_check(sk);
	for (; left; left--) {
		for (i = 0; !v4_peers(); i++) {
			if (i * 10 > DEADLINE_MS)
				die("discovery_race: no peer was discovered");
			usleep(10000);
		}
		swap(sk, v4, 4, v6, 16);
		for (i = 0; i < 20; i++, usleep(1000)) {
			if (!v4_peers())
				continue;
			printf("an IPv4 peer without an IPv4 bearer\n");
			return 1;
		}
		swap(sk, v6, 16, v4, 4);
	}
	return 0;
}

int main(int argc, char **argv)
{
	if (argc == 2 && !strcmp(argv[1], "hello"))
		forge_hellos(false);
	if (argc == 2 && !strcmp(argv[1], "behind"))
		forge_hellos(true);
	if (argc != 5 || strcmp(argv[1], "swap") ||
	    inet_pton(AF_INET, argv[2], v4) != 1 ||
	    inet_pton(AF_INET6, argv[3], v6) != 1 || gsock_ctx_new(&ctx))
		return 2;
	return run_rounds(atoi(argv[4]));
}
