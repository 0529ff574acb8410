// SPDX-License-Identifier: GPL-2.0
/*
 * gsockctl cluster retry: keep the addresses of bearers and peers up to date.
 *
 * The kernel follows a peer from which it gets a packet. This command covers the rest: it
 * looks names up again, replaces the bearer of a lost address, and suggests addresses to
 * the kernel. These come from the stored addresses, and from beacons.
 *
 * If all nodes have moved and no name follows, none knows where to send. So a node that
 * hears no peer sends a beacon to all hosts of its link, and one that lacks a peer listens
 * for those. A beacon proves nothing. It only has the kernel challenge its source.
 */
#include <errno.h>
#include <linux/rtnetlink.h>
#include <netinet/ip.h>
#include <netinet/udp.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "cmd/retry.h"
#include "args.h"
#include "resolve.h"
#include "wait.h"
#include "config/model.h"
#include "config/transaction.h"

#define ROUND_MS 2000
/* The least time between two rounds, whatever arrives. */
#define PAUSE_MS 50
#define BEACON_PORT (GSOCK_PORT_DEFAULT - 1)
#define BEACON_MAGIC 0x6773626e
/* Datagrams that one round reads from a socket. */
#define BATCH_MAX 256
/* Beacons that one round follows. The kernel needs its other 16 candidates for itself. */
#define BEACONS_MAX 16

/* A beacon is sent from the IP address of a bearer. Both fields are big-endian. */
struct beacon {
	uint32_t magic;
	uint32_t port;
};

/* The length of a beacon with the longest IPv4 header. */
#define BEACON_PACKET_MAX                                              \
	(sizeof(struct iphdr) + MAX_IPOPTLEN + sizeof(struct udphdr) + \
	 sizeof(struct beacon))

/* Discard up to BATCH_MAX datagrams of the nonblocking @fd. Return true if none is left. */
static bool discard_queue(int fd)
{
	int i;

	for (i = 0; i < BATCH_MAX; i++)
		if (recv(fd, NULL, 0, MSG_TRUNC) < 0 && errno == EAGAIN)
			return true;
	return false;
}

/* ---- beacons ---- */

/* Set @sa to the destination of beacons on the link of @bearer. No router forwards those. */
static void beacon_destination(const struct inaddr *bearer,
			       struct sockaddr_in6 *sa)
{
	static const struct inaddr all_hosts_v4 = {
		.family = AF_INET,
		.port = BEACON_PORT,
		.bytes = { 224, 0, 0, 1 },
	};
	static const struct inaddr all_hosts_v6 = {
		.family = AF_INET6,
		.port = BEACON_PORT,
		.bytes = { 0xff, 2, [15] = 1 },
	};

	if (bearer->family == AF_INET) {
		to_sockaddr(&all_hosts_v4, sa);
	} else {
		to_sockaddr(&all_hosts_v6, sa);
		sa->sin6_scope_id = local_ifindex(bearer);
	}
}

static void beacon_send(const struct endpoint *bearer)
{
	const struct beacon beacon = { htonl(BEACON_MAGIC),
				       htonl(bearer->addr.port) };
	struct inaddr source = bearer->addr;
	struct sockaddr_in6 from, to;
	int fd = socket(source.family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return;

	source.port = 0;
	to_sockaddr(&source, &from);
	beacon_destination(&source, &to);

	/* With IPv4, the source address selects the device. */
	if (!bind(fd, (struct sockaddr *)&from, sizeof(from)))
		sendto(fd, &beacon, sizeof(beacon), MSG_DONTWAIT,
		       (struct sockaddr *)&to, sizeof(to));
	close(fd);
}

/*
 * Return a socket that receives the beacons for @bearer, or -1. It is a raw socket, because
 * any user could occupy the port. It receives no unicasts, with which any host of the
 * Internet could direct the node's challenges at a victim.
 */
static int beacon_listen(const struct inaddr *bearer)
{
	int fd = socket(bearer->family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
			IPPROTO_UDP);
	struct sockaddr_in6 sa;

	if (fd < 0)
		return -1;

	/* Until it is bound, the socket receives all UDP datagrams. */
	beacon_destination(bearer, &sa);
	if (bind(fd, (struct sockaddr *)&sa, sizeof(sa)) ||
	    !discard_queue(fd)) {
		close(fd);
		return -1;
	}
	return fd;
}

/* Return true and fill in @beacon if the @len bytes from a raw socket of @family are one. */
static bool beacon_parse(const uint8_t *packet, size_t len, int family,
			 struct beacon *beacon)
{
	struct udphdr udp;
	size_t offset = 0;
	struct iphdr ip;

	/* Only with IPv4 does the packet begin with the IP header. */
	if (family == AF_INET) {
		memcpy(&ip, packet, sizeof(ip));
		offset = ip.ihl * sizeof(uint32_t);
	}
	if (len != offset + sizeof(udp) + sizeof(*beacon))
		return false;

	memcpy(&udp, packet + offset, sizeof(udp));
	memcpy(beacon, packet + offset + sizeof(udp), sizeof(*beacon));
	return ntohs(udp.dest) == BEACON_PORT &&
	       ntohl(beacon->magic) == BEACON_MAGIC;
}

/* Put the bearers that beacons name into @addrs, which has BATCH_MAX entries. Count them. */
static size_t beacon_read(int fd, struct inaddr *addrs)
{
	uint8_t packet[BEACON_PACKET_MAX];
	struct sockaddr_in6 from;
	struct beacon beacon;
	size_t n = 0;
	int i;

	for (i = 0; i < BATCH_MAX; i++) {
		ssize_t len = recvfrom(fd, packet, sizeof(packet), MSG_TRUNC,
				       (struct sockaddr *)&from,
				       &(socklen_t){ sizeof(from) });

		if (len < 0)
			break;
		if (!beacon_parse(packet, len, from.sin6_family, &beacon))
			continue;
		if (take_ip(&addrs[n], (struct sockaddr *)&from) &&
		    local_lacks(&addrs[n]))
			addrs[n++].port = ntohl(beacon.port);
	}
	return n;
}

/* Try a random sample of the beacons, so that forged ones cannot always come first. */
static void beacon_receive(struct gsock_ctx *ctx, int fd)
{
	struct inaddr addrs[BATCH_MAX];
	size_t n = beacon_read(fd, addrs);
	int tried;

	for (tried = 0; tried < BEACONS_MAX && n; tried++) {
		struct inaddr *addr = &addrs[arc4random_uniform(n)];

		gsock_peer_try(ctx, addr->family, addr->bytes, addr->port);
		*addr = addrs[--n];
	}
}

/* ---- the search for peers ---- */

static bool any_peer_is_up(const struct conf *conf)
{
	const struct endpoint *p;

	for_each_endpoint(p, &conf->peers)
		if (p->up)
			return true;
	return false;
}

/* Try the last known address of each peer that is down. Return true if there is one. */
static bool try_stored_addrs(const struct conf *conf)
{
	const struct endpoint *p, *stored;
	bool any_down = false;

	for_each_endpoint(p, &conf->peers) {
		if (p->up || p->self)
			continue;
		any_down = true;

		stored = stored_find(&conf->stored, p);
		if (stored && stored->seen_id && !p->seen_id)
			gsock_peer_try(conf->ctx, stored->moved.family,
				       stored->moved.bytes, stored->moved.port);
	}
	return any_down;
}

/* *@listener is the socket for beacons, or -1. It is open only during a search. */
static void search_peers(struct conf *conf, int *listener)
{
	/* The kernel trusts a plain response from an address that it was told to try. */
	bool refuses_plain = !keyset_has(&conf->keys.from, GSOCK_KEY_NONE);
	bool searches = conf->bearers.n && refuses_plain &&
			try_stored_addrs(conf);
	const struct endpoint *p;

	if (*listener >= 0) {
		if (searches)
			beacon_receive(conf->ctx, *listener);
		close(*listener);
		*listener = -1;
	}
	if (!searches)
		return;

	*listener = beacon_listen(&conf->bearers.at[0].addr);
	if (any_peer_is_up(conf))
		return;
	for_each_endpoint(p, &conf->bearers)
		beacon_send(p);
}

/* ---- the command ---- */

/* Return a socket that is readable when an address of this host changes, or -errno. */
static int watch_addrs(void)
{
	const struct sockaddr_nl sa = {
		.nl_family = AF_NETLINK,
		.nl_groups = RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR,
	};
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
			NETLINK_ROUTE);

	if (fd < 0 || bind(fd, (const struct sockaddr *)&sa, sizeof(sa)))
		return -errno;
	return fd;
}

/* Wait for the next round. Return true if an address of this host has changed. */
static bool await_round(int addrs)
{
	bool changed = wait_ms(addrs, ROUND_MS);

	/* The deletion of an address is often followed by the addition of another. */
	if (changed)
		wait_ms(-1, PAUSE_MS);
	discard_queue(addrs);
	return changed;
}

/* Store the addresses, and search for peers. Set *@incomplete if any may be outdated. */
static int observe(const struct cmd *cmd, struct gsock_ctx *ctx, int *listener,
		   bool *incomplete)
{
	struct conf *conf = conf_new(CONF_BATCH);
	int err = conf_read(conf, ctx);

	/* Status reports a disk that fails, since the epoch is stored there too. */
	if (!err && conf->bearers.n)
		stored_write(&(struct cmd){ .quiet = true }, &conf->stored,
			     conf->known_id, &conf->bearers, &conf->peers);
	if (!err)
		search_peers(conf, listener);

	*incomplete = conf_is_incomplete(conf);
	conf_free(conf);
	return err ? kernel_error(cmd, ctx, err) : 0;
}

int cluster_retry(struct cmd *cmd)
{
	int addrs = watch_addrs(), listener = -1, ret;
	struct gsock_ctx *ctx;
	bool incomplete = true;

	if (addrs < 0)
		return errno_error(cmd, addrs);
	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	while (!ret) {
		ret = observe(cmd, ctx, &listener, &incomplete);
		if (!ret && (await_round(addrs) || incomplete))
			ret = transact_retry(cmd, ctx);
	}
	gsock_ctx_free(ctx);
	return ret;
}
