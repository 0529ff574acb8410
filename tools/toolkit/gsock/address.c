// SPDX-License-Identifier: GPL-2.0
/* Add, announce and remove a floating address; see address.h. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sysexits.h>
#include <unistd.h>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <gsock/admin.h>
#include "address.h"
#include "parse.h"

/* The value of IFA_PROTO that tells a floating address from those of the administrator. */
#define PROTO_GSOCK 'g'

/*
 * The kernel removes an address late. check_lifetime() and addrconf_verify_rtnl() wait
 * at least a second between their runs, and round a longer wait up by at most a quarter
 * of a second. The timer wheel adds up to an eighth of the wait. The rest of this margin
 * is for the work queue and the RTNL lock.
 */
#define EXPIRY_MARGIN_MS 1500
#define TIMER_SLACK_DIVISOR 8

/* Any route of the host to the same subnet takes precedence over one with this metric. */
#define ROUTE_METRIC INT32_MAX

/* A dump fails if an address changes meanwhile. */
#define DUMP_ATTEMPTS 8
/* The number of interfaces from which an address is removed, if it has moved among them. */
#define REMOVALS_MAX 8

#define AS_ROOT "; run gsock as root"

/* RFC 4861 has a receiver discard an advertisement with any other hop limit. */
#define ND_HOP_LIMIT 255

static size_t address_size(int family)
{
	return family == AF_INET ? sizeof(struct in_addr) :
				   sizeof(struct in6_addr);
}

/* ---- rtnetlink ---- */

/* libnl's own error numbers do not tell all values of errno apart. */
static int save_error(struct sockaddr_nl *from, struct nlmsgerr *reply,
		      void *error)
{
	*(int *)error = reply->error;
	return NL_STOP;
}

/* Send and free @msg, and pass each reply to @fn, which may be NULL. Return 0 or -errno. */
static int request(struct nl_msg *msg, nl_recvmsg_msg_cb_t fn, void *arg)
{
	struct nl_sock *sock = check_alloc(nl_socket_alloc());
	int error = -EIO;

	nl_socket_modify_err_cb(sock, NL_CB_CUSTOM, save_error, &error);
	if (fn)
		nl_socket_modify_cb(sock, NL_CB_VALID, NL_CB_CUSTOM, fn, arg);

	if (!nl_connect(sock, NETLINK_ROUTE) && nl_send_auto(sock, msg) >= 0 &&
	    !nl_recvmsgs_default(sock))
		error = 0;

	nl_socket_free(sock);
	nlmsg_free(msg);
	return error;
}

static struct nl_msg *new_message(int type, int flags, struct ifaddrmsg *head)
{
	struct nl_msg *msg = check_alloc(nlmsg_alloc_simple(type, flags));

	/* A message has room for a page, so neither this nor an attribute can fail. */
	nlmsg_append(msg, head, sizeof(*head), NLMSG_ALIGNTO);
	return msg;
}

static struct nl_msg *message_about(const struct address *addr,
				    unsigned int index, int type, int flags)
{
	size_t size = address_size(addr->family);
	struct ifaddrmsg head = {
		.ifa_family = addr->family,
		.ifa_prefixlen = 8 * size,
		.ifa_index = index,
	};
	struct nl_msg *msg = new_message(type, flags, &head);

	/* Without IFA_ADDRESS, a removal would match an IPv4 address of any length. */
	nla_put(msg, IFA_LOCAL, size, addr->bytes);
	nla_put(msg, IFA_ADDRESS, size, addr->bytes);
	return msg;
}

/* ---- the route to a subnet in which the host has no address of its own ---- */

static struct nl_msg *route_message(const struct address *addr, int type,
				    int flags)
{
	struct nl_msg *msg = check_alloc(nlmsg_alloc_simple(type, flags));
	uint8_t subnet[sizeof(addr->bytes)] = {};
	size_t size = address_size(addr->family);
	struct rtmsg head = {
		.rtm_family = addr->family,
		.rtm_dst_len = addr->prefix_len,
		.rtm_table = RT_TABLE_MAIN,
		.rtm_protocol = PROTO_GSOCK,
		.rtm_scope = RT_SCOPE_LINK,
		.rtm_type = RTN_UNICAST,
	};
	unsigned int i;

	for (i = 0; i < addr->prefix_len; i++)
		subnet[i / 8] |= addr->bytes[i / 8] & 0x80 >> i % 8;

	nlmsg_append(msg, &head, sizeof(head), NLMSG_ALIGNTO);
	nla_put(msg, RTA_DST, size, subnet);
	nla_put_u32(msg, RTA_OIF, if_nametoindex(addr->device));
	nla_put_u32(msg, RTA_PRIORITY, ROUTE_METRIC);

	/* The kernel removes an IPv4 route together with its source address. */
	if (addr->family == AF_INET)
		nla_put(msg, RTA_PREFSRC, size, addr->bytes);
	return msg;
}

/* Have the route for just as long as the interface lacks the subnet. Return 0 or -errno. */
static int update_route(const struct address *addr, unsigned int lifetime_s)
{
	bool has_subnet = addr->prefix_len < 8 * address_size(addr->family);
	struct nl_msg *msg;
	int err;

	if (!has_subnet || !addr->device_given)
		return 0;

	if (addr->in_own_subnet) {
		err = request(route_message(addr, RTM_DELROUTE, 0), NULL, NULL);
		return err == -ESRCH ? 0 : err;
	}

	/* An IPv6 route that exists gets the new lifetime, despite the error. */
	msg = route_message(addr, RTM_NEWROUTE, NLM_F_CREATE | NLM_F_APPEND);
	if (addr->family == AF_INET6)
		nla_put_u32(msg, RTA_EXPIRES, lifetime_s);
	err = request(msg, NULL, NULL);
	return err == -EEXIST ? 0 : err;
}

/* ---- finding the interface ---- */

/**
 * struct survey - what the present addresses of this host say about a floating one
 * @addr: the floating address
 * @wanted: the index of the interface that was named, or 0
 * @index: the interface with the longest prefix that contains @addr, or 0
 * @prefix_len: the length of that prefix
 * @foreign: the host has @addr, and not from gsock
 * @added_to: an interface to which gsock has added @addr, or 0
 */
struct survey {
	const struct address *addr;
	unsigned int wanted;
	unsigned int index;
	unsigned int prefix_len;
	bool foreign;
	unsigned int added_to;
};

static bool same_prefix(const uint8_t *a, const uint8_t *b, unsigned int bits)
{
	unsigned int whole = bits / 8, rest = bits % 8;

	if (memcmp(a, b, whole))
		return false;
	return !rest || (a[whole] ^ b[whole]) >> (8 - rest) == 0;
}

static int survey_address(struct nl_msg *msg, void *arg)
{
	const struct ifaddrmsg *head = nlmsg_data(nlmsg_hdr(msg));
	struct nlattr *attrs[IFA_MAX + 1], *local;
	struct survey *survey = arg;
	const struct address *addr = survey->addr;
	bool is_wanted = !survey->wanted || head->ifa_index == survey->wanted;
	bool is_same;

	if (nlmsg_parse(nlmsg_hdr(msg), sizeof(*head), attrs, IFA_MAX, NULL))
		return NL_SKIP;

	local = attrs[IFA_LOCAL] ?: attrs[IFA_ADDRESS];
	if (!local || head->ifa_family != addr->family)
		return NL_SKIP;

	is_same = !memcmp(nla_data(local), addr->bytes,
			  address_size(addr->family));
	if (attrs[IFA_PROTO] && nla_get_u8(attrs[IFA_PROTO]) == PROTO_GSOCK) {
		if (is_same && is_wanted)
			survey->added_to = head->ifa_index;
		return NL_SKIP;
	}
	if (is_same)
		survey->foreign = true;

	if (!is_wanted)
		return NL_SKIP;
	if (head->ifa_prefixlen > survey->prefix_len &&
	    same_prefix(nla_data(local), addr->bytes, head->ifa_prefixlen)) {
		survey->index = head->ifa_index;
		survey->prefix_len = head->ifa_prefixlen;
	}
	return NL_OK;
}

/* Fill in @survey for @addr. Return 0 or -errno. */
static int take_survey(const struct address *addr, struct survey *survey)
{
	struct ifaddrmsg head = { .ifa_family = addr->family };
	int attempts = DUMP_ATTEMPTS, err;

	do {
		*survey = (struct survey){ .addr = addr };
		if (addr->device_given)
			survey->wanted = if_nametoindex(addr->device);
		err = request(new_message(RTM_GETADDR, NLM_F_DUMP, &head),
			      survey_address, survey);
	} while (err && --attempts);
	return err;
}

/* Return 0 if the interface of @addr has @flag, and otherwise -ENETDOWN or -errno. */
static int check_link(const struct address *addr, int flag)
{
	struct ifreq link = {};

	memcpy(link.ifr_name, addr->device, IF_NAMESIZE);
	if (ioctl(addr->announcer, SIOCGIFFLAGS, &link))
		return -errno;
	return link.ifr_flags & flag ? 0 : -ENETDOWN;
}

/* Return whether @addr is the first or the broadcast address of a subnet of @prefix_len. */
static bool is_reserved(const struct address *addr, unsigned int prefix_len)
{
	unsigned int bits = 8 * address_size(addr->family);
	unsigned int ones = 0, i;

	/* A subnet of two addresses reserves neither (RFC 3021 and RFC 6164). */
	if (!prefix_len || prefix_len + 1 >= bits)
		return false;

	for (i = prefix_len; i < bits; i++)
		if (addr->bytes[i / 8] & 0x80 >> i % 8)
			ones++;
	return !ones || (addr->family == AF_INET && ones == bits - prefix_len);
}

/* Return whether @addr is that of a peer, which its announcement would cut off. */
static bool is_peer(const struct address *addr)
{
	size_t size = address_size(addr->family);
	struct gsock_rec *peers = NULL, *peer;
	struct gsock_ctx *ctx = NULL;
	bool found = false;
	int family;

	/* If the node cannot be inspected, the request for the lock reports that. */
	if (!gsock_ctx_new(&ctx))
		gsock_peer_list(ctx, &peers);

	for (peer = peers; peer && !found; peer = gsock_rec_next(peer)) {
		const void *bytes = gsock_rec_addr(peer, &family);

		if (bytes && family != addr->family)
			continue;
		found = bytes && !memcmp(bytes, addr->bytes, size);
	}

	gsock_rec_free(peers);
	gsock_ctx_free(ctx);
	return found;
}

/* Set the interface of @addr; @device is the name that was given, or NULL. */
static const char *find_device(struct address *addr, const char *device)
{
	struct survey survey;
	int err;

	addr->device_given = device != NULL;
	if (device && !if_indextoname(if_nametoindex(device), addr->device))
		return "this host has no such interface";

	err = take_survey(addr, &survey);
	if (err)
		return strerror(-err);
	if (survey.foreign)
		return "this host has that address already: remove it from its "
		       "network configuration";
	if (is_peer(addr))
		return "a node of the cluster has that address: choose an "
		       "unused one";
	if (is_reserved(addr, survey.prefix_len) ||
	    is_reserved(addr, addr->prefix_len))
		return "that is the subnet's own or its broadcast address: "
		       "choose another";
	if (!if_indextoname(survey.wanted ?: survey.index, addr->device))
		return "no interface is in that subnet: name one, as in "
		       "ADDRESS%eth0";
	return NULL;
}

/* ---- announcements ---- */

static int open_announcer(int family)
{
	int hop_limit = ND_HOP_LIMIT, loop = 0;
	struct icmp6_filter filter;
	int fd;

	/* Neither socket receives anything. */
	if (family == AF_INET)
		return socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	fd = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
	if (fd < 0)
		return fd;

	ICMP6_FILTER_SETBLOCKALL(&filter);
	setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof(filter));
	setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hop_limit,
		   sizeof(hop_limit));
	setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, &loop, sizeof(loop));
	return fd;
}

/* Send an ARP announcement (RFC 5227, section 2.3). */
static void announce_ipv4(const struct address *addr, const void *mac)
{
	struct sockaddr_ll to = {
		.sll_family = AF_PACKET,
		.sll_protocol = htons(ETH_P_ARP),
		.sll_ifindex = if_nametoindex(addr->device),
		.sll_halen = ETH_ALEN,
	};
	struct ether_arp arp = {
		.arp_hrd = htons(ARPHRD_ETHER),
		.arp_pro = htons(ETH_P_IP),
		.arp_hln = ETH_ALEN,
		.arp_pln = sizeof(arp.arp_spa),
		.arp_op = htons(ARPOP_REQUEST),
	};

	memset(to.sll_addr, 0xff, ETH_ALEN);
	memcpy(arp.arp_sha, mac, ETH_ALEN);
	memcpy(arp.arp_spa, addr->bytes, sizeof(arp.arp_spa));
	memcpy(arp.arp_tpa, addr->bytes, sizeof(arp.arp_tpa));
	sendto(addr->announcer, &arp, sizeof(arp), MSG_DONTWAIT,
	       (struct sockaddr *)&to, sizeof(to));
}

static bool forwards_ipv6(const char *device)
{
	char path[64];
	bool forwards;
	FILE *file;

	snprintf(path, sizeof(path), "/proc/sys/net/ipv6/conf/%s/forwarding",
		 device);
	file = fopen(path, "re");
	if (!file)
		return false;

	forwards = getc(file) != '0';
	fclose(file);
	return forwards;
}

/* Send an unsolicited neighbor advertisement (RFC 4861, section 7.2.6). */
static void announce_ipv6(const struct address *addr, const void *mac)
{
	struct sockaddr_in6 to = {
		.sin6_family = AF_INET6,
		.sin6_scope_id = if_nametoindex(addr->device),
	};
	struct {
		struct nd_neighbor_advert advert;
		struct nd_opt_hdr option;
		uint8_t mac[ETH_ALEN];
	} packet = {
		.advert.nd_na_type = ND_NEIGHBOR_ADVERT,
		.advert.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE,
		/* The length is in units of 8 bytes. */
		.option = { ND_OPT_TARGET_LINKADDR, 1 },
	};

	/* Without this flag, a host would drop the address from its default routers. */
	if (forwards_ipv6(addr->device))
		packet.advert.nd_na_flags_reserved |= ND_NA_FLAG_ROUTER;

	inet_pton(AF_INET6, "ff02::1", &to.sin6_addr);
	memcpy(&packet.advert.nd_na_target, addr->bytes, sizeof(addr->bytes));
	memcpy(packet.mac, mac, ETH_ALEN);
	sendto(addr->announcer, &packet, sizeof(packet), MSG_DONTWAIT,
	       (struct sockaddr *)&to, sizeof(to));
}

void address_announce(const struct address *addr)
{
	struct ifreq link = {};

	memcpy(link.ifr_name, addr->device, IF_NAMESIZE);
	if (ioctl(addr->announcer, SIOCGIFHWADDR, &link) ||
	    link.ifr_hwaddr.sa_family != ARPHRD_ETHER)
		return;

	if (addr->family == AF_INET)
		announce_ipv4(addr, link.ifr_hwaddr.sa_data);
	else
		announce_ipv6(addr, link.ifr_hwaddr.sa_data);
}

/* ---- the interface of this file ---- */

static bool is_unicast(const struct address *addr)
{
	struct in6_addr ipv6;
	in_addr_t ipv4;

	if (addr->family == AF_INET) {
		memcpy(&ipv4, addr->bytes, sizeof(ipv4));
		ipv4 = ntohl(ipv4);
		return ipv4 != INADDR_ANY && ipv4 != INADDR_BROADCAST &&
		       !IN_MULTICAST(ipv4) &&
		       ipv4 >> IN_CLASSA_NSHIFT != IN_LOOPBACKNET;
	}

	memcpy(&ipv6, addr->bytes, sizeof(ipv6));
	return !IN6_IS_ADDR_UNSPECIFIED(&ipv6) &&
	       !IN6_IS_ADDR_MULTICAST(&ipv6) && !IN6_IS_ADDR_LOOPBACK(&ipv6) &&
	       !IN6_IS_ADDR_V4MAPPED(&ipv6);
}

/* Parse @text, which is ADDRESS[/LENGTH], and which this function changes. */
static bool parse_prefix(struct address *addr, char *text)
{
	const char *host = strsep(&text, "/");
	char errbuf[PARSE_ERR_MAX];

	addr->family = strchr(host, ':') ? AF_INET6 : AF_INET;
	if (inet_pton(addr->family, host, addr->bytes) != 1)
		return false;

	addr->prefix_len = 8 * address_size(addr->family);
	if (text &&
	    parse_num(text, 1, addr->prefix_len, &addr->prefix_len, errbuf))
		return false;
	return is_unicast(addr);
}

int address_init(struct address *addr, const struct cmd *cmd, const char *text)
{
	struct ifaddrmsg nowhere = { .ifa_index = 0 };
	char *device = strdupa(text);
	const char *problem;

	*addr = (struct address){ .text = text };
	if (!parse_prefix(addr, strsep(&device, "%")))
		return cmd_error(cmd, EXIT_USAGE,
				 "--address: '%s' is not a unicast address of "
				 "the form ADDRESS[/LENGTH][%%DEVICE]",
				 text);

	problem = find_device(addr, device);
	if (problem)
		return cmd_error(cmd, EX_OSERR, "--address %s: %s", text,
				 problem);

	addr->announcer = open_announcer(addr->family);
	if (addr->announcer < 0)
		return cmd_error(cmd, EX_OSERR,
				 "--address %s: cannot open a raw socket: %m%s",
				 text, errno == EPERM ? AS_ROOT : "");

	/* No interface has this index, but the kernel checks the capability first. */
	nowhere.ifa_family = addr->family;
	if (request(new_message(RTM_DELADDR, 0, &nowhere), NULL, NULL) ==
	    -EPERM)
		return cmd_error(cmd, EX_OSERR,
				 "--address %s: may not add addresses" AS_ROOT,
				 text);
	return 0;
}

int address_locate(struct address *addr)
{
	struct survey survey;
	int err;

	err = take_survey(addr, &survey);
	if (err)
		return err;
	if (survey.foreign)
		return -EADDRINUSE;

	addr->in_own_subnet = survey.index != 0;
	if (!addr->device_given && !if_indextoname(survey.index, addr->device))
		return -ENETUNREACH;
	return check_link(addr, IFF_UP);
}

/* Return the longest lifetime, in seconds, that surely ends within @within_ms. */
static unsigned int lifetime_for(int within_ms)
{
	int ms = within_ms - EXPIRY_MARGIN_MS;

	if (ms < 0)
		return 0;
	return (ms - ms / TIMER_SLACK_DIVISOR) / 1000;
}

int address_renew(const struct address *addr, int within_ms)
{
	struct ifa_cacheinfo times = { .ifa_valid = lifetime_for(within_ms) };
	uint32_t flags = IFA_F_NOPREFIXROUTE;
	struct nl_msg *msg;
	int err;

	if (!times.ifa_valid)
		return -ETIME;

	/*
	 * The lock replaces duplicate address detection, during which nothing could bind.
	 * An IPv6 address that is not preferred does not become the source of this host's
	 * own connections, which would break when it moves.
	 */
	if (addr->family == AF_INET6)
		flags |= IFA_F_NODAD;
	else
		times.ifa_prefered = times.ifa_valid;

	msg = message_about(addr, if_nametoindex(addr->device), RTM_NEWADDR,
			    NLM_F_CREATE | NLM_F_REPLACE);
	nla_put(msg, IFA_CACHEINFO, sizeof(times), &times);
	nla_put_u32(msg, IFA_FLAGS, flags);
	nla_put_u8(msg, IFA_PROTO, PROTO_GSOCK);

	err = request(msg, NULL, NULL);
	if (err)
		return err;

	err = update_route(addr, times.ifa_valid);
	if (err)
		return err;
	return check_link(addr, IFF_RUNNING);
}

static int remove_from(const struct address *addr, unsigned int index)
{
	int err =
		request(message_about(addr, index, RTM_DELADDR, 0), NULL, NULL);
	bool was_absent = err == -EADDRNOTAVAIL || err == -ENODEV ||
			  err == -ENXIO;

	return was_absent ? 0 : err;
}

int address_remove(const struct address *addr)
{
	struct survey survey;
	int err, i;

	for (i = 0; i < REMOVALS_MAX; i++) {
		err = take_survey(addr, &survey);
		if (err || !survey.added_to)
			return err;

		err = remove_from(addr, survey.added_to);
		if (err)
			return err;
	}
	return -EBUSY;
}
