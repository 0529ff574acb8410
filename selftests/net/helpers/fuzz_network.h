/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Part of fuzz_syscalls.c: the nodes, and the network between them.
 *
 * Each node is a network namespace with a bearer on its loopback device. Its
 * peers are UDP sockets of this process, called wires: a thread relays what
 * node i sends to wire (i, j) through wire (j, i) to node j. A veth pair also
 * connects the first two nodes, for bearers that random requests add.
 */
#ifndef FUZZ_NETWORK_H
#define FUZZ_NETWORK_H

#include <net/if.h>
#include <netinet/udp.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include "fuzz_netlink.h"

#define WIRE_PORT 7100

static bool over_ipv6;
/* The relay drops or corrupts one in this many datagrams; 0 means never. */
static unsigned int lose_every, corrupt_every;

/* Datagrams that were sent with splice(). The kernel may still reference these pages. */
static char spliced[16][4096] __attribute__((__aligned__(4096)));

static int wire(int node, int peer)
{
	return FD_WIRE + node * NODES + peer;
}

static bool open_wire(int node, int peer)
{
	struct sockaddr_in6 v6 = { AF_INET6, htons(WIRE_PORT + peer), 0, in6addr_loopback };
	struct sockaddr_in v4 = { AF_INET, v6.sin6_port, { htonl(INADDR_LOOPBACK) } };
	struct sockaddr *addr = over_ipv6 ? (void *)&v6 : (void *)&v4;
	socklen_t len = over_ipv6 ? sizeof(v6) : sizeof(v4);
	int fd = wire(node, peer);

	if (!move_fd(socket(addr->sa_family, SOCK_DGRAM | SOCK_NONBLOCK, 0), fd) ||
	    bind(fd, addr, len))
		return false;
	v4.sin_port = htons(GSOCK_PORT_DEFAULT);
	v6.sin6_port = v4.sin_port;
	return !connect(fd, addr, len);
}

static bool set_link(const char *name, bool up, int mtu)
{
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	struct ifreq req = { .ifr_mtu = mtu };
	bool ok;

	strcpy(req.ifr_name, name);
	ok = !ioctl(fd, SIOCSIFMTU, &req);
	req.ifr_flags = IFF_MULTICAST | (up ? IFF_UP : 0);
	ok &= !ioctl(fd, SIOCSIFFLAGS, &req);
	close(fd);
	return ok;
}

static bool request_address(int cmd, int port)
{
	struct request r;
	int err;

	request_begin(&r, cmd);
	put_address(&r, over_ipv6 ? "::1" : "127.0.0.1", port);
	err = request_run(&r);
	return !err || err == -EEXIST;
}

/*
 * Configure the thread's current namespace with the settings, key, peers and
 * bearer of @node.
 */
static bool configure_node(int node)
{
	struct request r;
	int peer;
	bool ok;

	if (!set_link("lo", true, 1500) || !find_family())
		return false;
	request_begin(&r, GSOCK_CMD_NODE_SET);
	put_u32(&r, GSOCK_A_NODE_ID, node + 1);
	put_string(&r, GSOCK_A_NODE_CLUSTER, "default");
	put_u32(&r, GSOCK_A_NODE_BOOTSTRAP_EXPECT, NODES);
	ok = !request_run(&r);

	/* A node that has a record with other times refuses these. */
	request_begin(&r, GSOCK_CMD_NODE_SET);
	put_u32(&r, GSOCK_A_NODE_HEARTBEAT_MS, 20 * time_scale());
	put_u32(&r, GSOCK_A_NODE_DETECT_MS, 100 * time_scale());
	ok &= !request_run(&r);
	if (keyed)
		ok &= request_key(GSOCK_CMD_KEY_ADD, keyed, false);
	/* Only a node without a bearer changes between keyed and plain. */
	if (!request_key(GSOCK_CMD_KEY_USE, keyed, true)) {
		request_address(GSOCK_CMD_BEARER_DEL, GSOCK_PORT_DEFAULT);
		ok &= request_key(GSOCK_CMD_KEY_USE, keyed, true);
	}
	for (peer = 0; peer < NODES; peer++)
		ok &= peer == node || request_address(GSOCK_CMD_PEER_ADD, WIRE_PORT + peer);
	return request_address(GSOCK_CMD_BEARER_ADD, GSOCK_PORT_DEFAULT) && ok;
}

/* Create @node. The namespace that it replaces is destroyed with its last socket. */
static bool create_node(int node)
{
	bool ok;
	int peer;

	if (unshare(CLONE_NEWNET) ||
	    !move_fd(open("/proc/thread-self/ns/net", O_RDONLY), FD_NETNS + node))
		return false;
	ok = configure_node(node);
	for (peer = 0; peer < NODES; peer++)
		ok &= open_wire(node, peer);
	return ok;
}

static bool run_ip(int node, const char *commands)
{
	FILE *ip = enter_node(node) ? popen("/usr/bin/ip -batch -", "w") : NULL;

	return ip && fputs(commands, ip) >= 0 && !pclose(ip);
}

static bool create_veth(void)
{
	char text[256];

	snprintf(text, sizeof(text),
		 "link add eth0 up type veth peer eth0 netns /proc/self/fd/%d\n"
		 "addr add 10.0.0.1/24 dev eth0\naddr add fd00::1/64 dev eth0 nodad\n",
		 FD_NETNS + 1);
	return run_ip(0, text) &&
	       run_ip(1, "link set eth0 up\n"
			 "addr add 10.0.0.2/24 dev eth0\naddr add fd00::2/64 dev eth0 nodad\n");
}

/* ---- the relay ---- */

/* Send the datagram by page reference, in one or two fragments. */
static bool send_spliced(int fd, const int *pipe_fd, const char *data, size_t len)
{
	char *page = spliced[below(ARRAY_SIZE(spliced))];
	size_t head = one_in(2) ? len : below(len);
	struct iovec iov[] = { { page, head }, { page + 2048, len - head } };
	bool ok;

	/*
	 * Map a new page. The old one may belong to a datagram that is still queued in
	 * netem, and loopback has no checksum that would detect the overwrite.
	 */
	if (madvise(page, sizeof(spliced[0]), MADV_DONTNEED))
		err(1, "madvise");
	memcpy(iov[0].iov_base, data, head);
	memcpy(iov[1].iov_base, data + head, len - head);
	ok = vmsplice(pipe_fd[1], iov, 2, 0) == len &&
	     splice(pipe_fd[0], NULL, fd, NULL, len, 0) == len;
	while (!ok && read(pipe_fd[0], area, 4096) > 0)
		;
	return ok;
}

/* Send three copies of the datagram as one GSO packet. */
static void send_segments(int fd, char *data, uint16_t len)
{
	struct {
		struct cmsghdr head;
		uint16_t size;
	} control = { { CMSG_LEN(sizeof(len)), SOL_UDP, UDP_SEGMENT }, len };
	struct iovec iov[] = { { data, len }, { data, len }, { data, fuzz_len(len) } };
	struct msghdr msg = { .msg_iov = iov, .msg_iovlen = 3, .msg_control = &control,
			      .msg_controllen = sizeof(control) };

	sendmsg(fd, &msg, 0);
}

/* Relay one datagram from @node to @peer. Return true if it was sent with splice(). */
static bool relay_one(int node, int peer, const int *pipe_fd)
{
	char data[2048 + 8];
	ssize_t len = recv(wire(node, peer), data, 2048, 0);
	int to = wire(peer, node);

	if (len <= 0 || (lose_every && one_in(lose_every)))
		return false;
	if (corrupt_every && one_in(corrupt_every))
		data[below(len < 160 ? len : 160)] = any_number();
	if (one_in(2))
		return send_spliced(to, pipe_fd, data, len);
	if (one_in(16))
		send_segments(to, data, len);
	send(to, data, len, 0);
	return false;
}

/* ---- actions ---- */

/* Modify a spliced datagram that the kernel may still hold. */
static bool call_scribble(void)
{
	spliced[below(ARRAY_SIZE(spliced))][ONE_OF(0, 2048) + below(256)] = any_number();
	return true;
}

static bool call_link(void)
{
	return set_link(one_in(2) ? "lo" : "eth0", !one_in(4), ONE_OF(600, 1280, 1500, 2000));
}

/*
 * Restore a node's configuration after random requests, so that the cluster
 * forms again.
 */
static bool call_repair(void)
{
	int node = below(NODES);

	return enter_node(node) && configure_node(node);
}

/* Take one step of a key change on all nodes. Without force, the traffic continues. */
static bool call_rekey(void)
{
	int cmd =
		ONE_OF(GSOCK_CMD_KEY_ADD, GSOCK_CMD_KEY_USE, GSOCK_CMD_KEY_DEL);
	int key = below(KEYS), node;
	bool ok = true;

	/* call_repair() returns a node to the first key. */
	if (cmd == GSOCK_CMD_KEY_DEL && key == keyed)
		return false;
	for (node = 0; node < NODES; node++)
		ok &= enter_node(node) && request_key(cmd, key, false);
	return ok;
}

static bool call_replace(void)
{
	return create_node(below(NODES));
}

static bool call_move(void)
{
	return enter_node(below(NODES));
}

#endif /* FUZZ_NETWORK_H */
