// SPDX-License-Identifier: GPL-2.0
/*
 * fuzz_packets [SEED [DIV]]: send hostile datagrams to nodes whose members
 * exchange messages. DIV divides the number of datagrams. The caller has set up
 * a cluster in the namespaces n1 to n3 (10.0.0.1 to 10.0.0.3). Prints "pass
 * NAME" or "fail NAME" for each check.
 *
 * Members on all nodes continuously send FIFO and totally ordered messages of
 * many sizes (fuzz_traffic.h). Packet sockets capture the nodes' datagrams, and
 * fuzz_packets.h mutates them. A raw socket in the namespace of node 2 sends
 * the results, with that node's address, to node 1 (the sequencer) and node 3.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <netinet/udp.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>
#include <gsock/admin.h>
#include "deadline.h"
#include "fuzz_packets.h"
#include "fuzz_traffic.h"
#include "confined.h"

NEEDS_GUEST("it fuzzes the kernel")

enum {
	PORT = 7018,
	/* Marks injected datagrams, so that they are not captured. */
	TTL = 63,
	/* Datagrams per test; see scaled_count(). */
	STRICT_COUNT = 200000,
	UNRESTRICTED_COUNT = 60000,
	UNKNOWN_COUNT = 4000,
	BURST = 32,
	COUNTERS = 128,
};

/* A snapshot of a node's counters. @drops is the sum of all drop_* counters. */
struct counters {
	int n;
	char name[COUNTERS][32];
	uint64_t value[COUNTERS];
	uint64_t drops;
};

static struct {
	int ns[HOSTILE_NODES];
	struct gsock_ctx *ctx[HOSTILE_NODES];
	int capture[HOSTILE_NODES];
	int raw;
	uint64_t sent;
	uint64_t messages; /* captured message items */
	uint64_t generated[HOSTILE_N];
	struct hostile_corpus corpus;
} w;

static int failed;

static void report(bool ok, const char *name)
{
	printf("%s %s\n", ok ? "pass" : "fail", name);
	fflush(stdout);
	failed |= !ok;
}

static void enter(int node)
{
	if (setns(w.ns[node], CLONE_NEWNET))
		die("setns");
}

/* ---- packet capture ---- */

static void open_all(void)
{
	struct sockaddr_ll ll = { .sll_family = AF_PACKET,
				  .sll_protocol = htons(ETH_P_ALL) };
	int i, big = 4 << 20;
	char path[32];

	for (i = 0; i < HOSTILE_NODES; i++) {
		snprintf(path, sizeof(path), "/run/netns/n%d", i + 1);
		w.ns[i] = open(path, O_RDONLY | O_CLOEXEC);
		if (w.ns[i] < 0)
			die(path);
		enter(i);
		if (gsock_ctx_new(&w.ctx[i]))
			die("netlink");
		w.capture[i] = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK,
				      htons(ETH_P_ALL));
		ll.sll_ifindex = if_nametoindex("eth0");
		if (w.capture[i] < 0 ||
		    bind(w.capture[i], (struct sockaddr *)&ll, sizeof(ll)))
			die("packet socket");
		setsockopt(w.capture[i], SOL_SOCKET, SO_RCVBUFFORCE, &big,
			   sizeof(big));
		traffic_open(i);
	}
	enter(1);
	w.raw = socket(AF_INET, SOCK_RAW, IPPROTO_RAW);
	if (w.raw < 0)
		die("raw socket");
}

static void link_set(int node, bool up)
{
	struct ifreq req = { .ifr_name = "eth0" };
	int fd;

	enter(node);
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || ioctl(fd, SIOCGIFFLAGS, &req))
		die("interface");
	req.ifr_flags &= ~IFF_UP;
	req.ifr_flags |= up ? IFF_UP : 0;
	if (ioctl(fd, SIOCSIFFLAGS, &req))
		die("interface");
	close(fd);
}

static uint32_t be(const uint8_t *p, int n)
{
	uint32_t v = 0;

	while (n--)
		v = v << 8 | *p++;
	return v;
}

/* Return the length of a fragment, whose index, count, shift and size are at @f. */
static uint32_t fragment_len(const uint8_t *f, uint32_t total)
{
	uint32_t idx = be(f, 2), shift = be(f + 4, 2), size = be(f + 6, 2);

	if (idx == be(f + 2, 2) - 1)
		return total + shift - idx * size;
	return idx ? size : size - shift;
}

/*
 * Return the length of the datagram at @p, or 0 if it cannot be determined. A
 * packet socket sees GSO packets before segmentation, so it must find the
 * boundaries itself.
 */
static uint32_t datagram_len(const uint8_t *p, uint32_t avail)
{
	uint32_t hdr, at, len, i, messages = 0;

	if (avail < HOSTILE_HDR || be(p, 2) != 0x4753)
		return 0;
	hdr = be(p + HOSTILE_AT_HDR_LEN, 2);
	if (p[HOSTILE_AT_TYPE] != HOSTILE_DATA || hdr > avail)
		return hdr <= avail ? hdr : 0;
	at = HOSTILE_HDR + HOSTILE_BODY;
	len = hdr;
	for (i = 0; i < p[HOSTILE_HDR + 26] && at + 4 <= hdr; i++) {
		const uint8_t *it = p + at;
		uint32_t ext = be(it + 2, 2), total = be(it + 4, 4);

		if (it[0] == 0x80) { /* a short message header */
			messages++;
			len += be(it + 2, 2);
			at += 6;
			continue;
		}
		if (it[0] == 0x81) { /* a later fragment */
			len += fragment_len(it + 6, be(it + 2, 4));
			at += 14;
			continue;
		}
		if (it[0] > 3) { /* a control item */
			at += 4 + it[2];
			continue;
		}
		messages++;
		at += 36 + (it[0] >= 2 ? 4 : 0); /* addressed to one member */
		if (it[1] & 0x80) {
			len += fragment_len(p + at, total);
			at += 8;
		} else {
			len += total;
		}
		at += ext;
	}
	if (len > avail)
		return 0;
	w.messages += messages;
	return len;
}

static void capture_one(int from, const uint8_t *p, uint32_t len)
{
	const struct iphdr *ip = (const void *)p;
	uint32_t to, n;

	if (len < 28 || ip->version != 4 || ip->protocol != IPPROTO_UDP ||
	    ip->ttl == TTL || be(p + ip->ihl * 4 + 2, 2) != PORT)
		return;
	to = (ntohl(ip->daddr) & 0xff) - 1;
	p += ip->ihl * 4 + 8;
	len -= ip->ihl * 4 + 8;
	while (to < HOSTILE_NODES && (n = datagram_len(p, len))) {
		hostile_capture(&w.corpus, from, 1 << to, p, n);
		p += n;
		len -= n;
	}
}

static void capture(void)
{
	static uint8_t buf[70000];
	struct sockaddr_ll ll;
	socklen_t size;
	ssize_t n;
	int i;

	for (i = 0; i < HOSTILE_NODES; i++) {
		for (;;) {
			size = sizeof(ll);
			n = recvfrom(w.capture[i], buf, sizeof(buf), 0,
				     (struct sockaddr *)&ll, &size);
			if (n < 0)
				break;
			if (ll.sll_pkttype == PACKET_OUTGOING &&
			    ll.sll_protocol == htons(ETH_P_IP))
				capture_one(i, buf, n);
		}
	}
}

static void capture_for(int ms)
{
	struct timespec tick = { .tv_nsec = 5000000 };
	uint64_t end = now_ms() + ms;

	while (now_ms() < end) {
		nanosleep(&tick, NULL);
		capture();
	}
}

/* ---- sending ---- */

static uint32_t sum16(uint32_t sum, const uint8_t *p, uint32_t len)
{
	for (; len > 1; len -= 2, p += 2)
		sum += p[0] << 8 | p[1];
	return len ? sum + (p[0] << 8) : sum;
}

static void send_raw(uint32_t from, uint16_t sport, int to,
		     const struct hostile_pkt *pkt)
{
	struct sockaddr_in sin = { .sin_family = AF_INET };
	struct {
		struct iphdr ip;
		struct udphdr udp;
		uint8_t data[HOSTILE_LEN];
	} d;
	uint32_t sum, len = sizeof(struct udphdr) + pkt->len;

	memset(&d, 0, sizeof(d.ip) + sizeof(d.udp));
	d.ip.version = 4;
	d.ip.ihl = 5;
	d.ip.ttl = TTL;
	d.ip.protocol = IPPROTO_UDP;
	d.ip.saddr = htonl(0x0a000000 | from);
	d.ip.daddr = htonl(0x0a000000 | (to + 1));
	d.ip.tot_len = htons(sizeof(d.ip) + len);
	d.udp.source = htons(sport);
	d.udp.dest = htons(PORT);
	d.udp.len = htons(len);
	memcpy(d.data, pkt->data, pkt->len);
	sum = sum16(IPPROTO_UDP + len, (uint8_t *)&d.ip.saddr, 8);
	sum = sum16(sum, (uint8_t *)&d.udp, sizeof(d.udp));
	sum = sum16(sum, d.data, pkt->len);
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	d.udp.check = htons(sum == 0xffff ? 0xffff : ~sum);
	sin.sin_addr.s_addr = d.ip.daddr;
	while (sendto(w.raw, &d, sizeof(d.ip) + len, 0, (struct sockaddr *)&sin,
		      sizeof(sin)) < 0) {
		if (errno != ENOBUFS && errno != EAGAIN)
			die("send");
		sched_yield();
	}
	w.sent++;
}

/* ---- counters and states ---- */

static void counters_get(int node, struct counters *c)
{
	struct gsock_rec *all, *rec;

	memset(c, 0, sizeof(*c));
	if (gsock_counters_get(w.ctx[node], &all))
		die("counters");
	for (rec = gsock_rec_nested(all); rec; rec = gsock_rec_next(rec)) {
		if (!gsock_rec_has(rec, GSOCK_A_COUNTER_NAME) ||
		    c->n == COUNTERS)
			continue;
		snprintf(c->name[c->n], sizeof(c->name[0]), "%s",
			 gsock_rec_str(rec, GSOCK_A_COUNTER_NAME));
		c->value[c->n] = gsock_rec_num(rec, GSOCK_A_COUNTER_VALUE);
		if (!strncmp(c->name[c->n], "drop_", 5))
			c->drops += c->value[c->n];
		c->n++;
	}
	gsock_rec_free(all);
}

static uint64_t counter(const struct counters *c, const char *name)
{
	int i;

	for (i = 0; i < c->n; i++)
		if (!strcmp(c->name[i], name))
			return c->value[i];
	return 0;
}

static bool settled(void)
{
	uint64_t epoch = 0;
	int i;

	for (i = 0; i < HOSTILE_NODES; i++) {
		struct gsock_rec *node, *rec;
		uint64_t own;
		int n = 0;

		if (gsock_node_get(w.ctx[i], &node))
			die("node");
		own = gsock_rec_num(node, GSOCK_A_NODE_EPOCH);
		for (rec = gsock_rec_nested(node); rec;
		     rec = gsock_rec_next(rec))
			n += gsock_rec_has(rec, GSOCK_A_NODE_ID);
		if (gsock_rec_num(node, GSOCK_A_NODE_STATE) !=
			    GSOCK_NODE_STATE_NORMAL ||
		    n != HOSTILE_NODES || (epoch && own != epoch))
			n = -1;
		epoch = own;
		gsock_rec_free(node);
		if (n < 0)
			return false;
	}
	return true;
}

static bool wait_for(bool (*done)(void), int seconds)
{
	uint64_t end = now_ms() + seconds * 1000 * time_scale();

	while (!done()) {
		if (now_ms() > end)
			return false;
		capture_for(20);
	}
	return true;
}

static long meminfo(const char *name)
{
	char line[128];
	long kib = 0;
	FILE *f = fopen("/proc/meminfo", "r");

	while (f && fgets(line, sizeof(line), f))
		if (!strncmp(line, name, strlen(name)))
			kib = atol(line + strlen(name) + 1);
	if (f)
		fclose(f);
	return kib;
}

/* Free the per-CPU page lists, which would otherwise count as used memory. */
static void drain_pcp_lists(void)
{
	int fd = open("/proc/sys/vm/compact_memory", O_WRONLY | O_CLOEXEC);

	if (fd < 0 || write(fd, "1", 1) != 1)
		printf("# cannot compact memory\n");
	if (fd >= 0)
		close(fd);
}

static long mem_used(void)
{
	drain_pcp_lists();
	return meminfo("MemTotal") - meminfo("MemAvailable");
}

static long mem_base, slab_base;

/*
 * Return true if memory use is back at its baseline: slab within 4 MiB (20
 * bytes per datagram), and the total within 16 MiB, because the kernel's own
 * caches vary by half of that.
 */
static bool mem_recovered(void)
{
	return mem_used() - mem_base < 16384 &&
	       meminfo("Slab") - slab_base < 4096;
}

/* ---- the attack ---- */

/*
 * Wait until the nodes have processed nearly all injected datagrams, so that
 * their receive queues never overflow.
 */
static void pace(uint64_t base, uint64_t sent)
{
	uint64_t end = now_ms() + 5000;
	struct counters a, b;

	do {
		counters_get(0, &a);
		counters_get(2, &b);
		if (counter(&a, "rx_packets") + counter(&b, "rx_packets") +
			    512 >=
		    base + sent)
			return;
		capture_for(5);
	} while (now_ms() < end);
}

static uint64_t attack(uint32_t count, bool strict)
{
	struct counters a, b;
	uint8_t last[HOSTILE_NODES][8] = { 0 };
	struct hostile_pkt pkt;
	uint64_t base, replays = w.generated[HOSTILE_REPLAY];
	uint32_t i;

	counters_get(0, &a);
	counters_get(2, &b);
	base = counter(&a, "rx_packets") + counter(&b, "rx_packets");
	enter(1);
	for (i = 0; i < count; i++) {
		int to = hostile_rand(&w.corpus, 2) ? 0 : 2;

		w.generated[hostile_make(&w.corpus, &pkt, strict, 1, to)]++;
		if (!strict)
			hostile_renumber(&w.corpus, &pkt, 1, to, last[to]);
		send_raw(2, PORT, to, &pkt);
		if (i % BURST == 0)
			capture();
		if (i % 256 == 0)
			pace(base, i);
	}
	pace(base, count);
	return w.generated[HOSTILE_REPLAY] - replays;
}

/* Print the increase of counter @name, and return true if it is not zero. */
static bool grew(const struct counters *before, const struct counters *now,
		 const char *name)
{
	uint64_t by = counter(now, name) - counter(before, name);

	printf("# %s +%llu\n", name, (unsigned long long)by);
	return by;
}

static bool all_reasons_counted(const struct counters *before,
				const struct counters *now)
{
	static const char *const each[] = { "drop_short",     "drop_version",
					    "drop_cluster",   "drop_type",
					    "drop_malformed", "drop_self",
					    "drop_inc",	      "drop_replay",
					    "drop_unverified" };
	bool all = true;
	size_t i;

	for (i = 0; i < sizeof(each) / sizeof(each[0]); i++)
		all &= grew(before, now, each[i]);
	return all;
}

/* Send valid datagrams from addresses that are not configured as peers. */
static void test_unknown_senders(void)
{
	struct counters before, now;
	struct hostile_pkt pkt;
	int i;

	counters_get(0, &before);
	enter(1);
	for (i = 0; i < UNKNOWN_COUNT; i++) {
		pkt = *hostile_any(&w.corpus, -1);
		if (i % 2)
			send_raw(99, PORT, 0, &pkt);
		else
			send_raw(2, PORT + 1, 0, &pkt);
		if (i % BURST == 0)
			capture_for(5);
	}
	capture_for(500);
	counters_get(0, &now);
	grew(&before, &now, "drop_path");
	report(counter(&now, "drop_path") - counter(&before, "drop_path") ==
		       UNKNOWN_COUNT,
	       "each datagram from an unknown sender is dropped and counted");
}

/* ---- the tests ---- */

/* Capture datagrams of all types. The Paxos types need a view change. */
static void build_corpus(void)
{
	static const uint8_t types[] = { HOSTILE_HEARTBEAT,
					 HOSTILE_PROBE,
					 HOSTILE_CHALLENGE,
					 HOSTILE_RESPONSE,
					 HOSTILE_PREPARE,
					 9,
					 10,
					 11,
					 12,
					 13,
					 14,
					 HOSTILE_PART,
					 HOSTILE_DATA,
					 HOSTILE_ACK,
					 HOSTILE_STATUS,
					 HOSTILE_CREDIT };
	bool all = true;
	size_t i;
	int n;

	capture_for(1000);
	link_set(2, false);
	capture_for(2000 * time_scale());
	link_set(2, true);
	report(wait_for(settled, 60),
	       "all nodes are in one view after a link failure");
	memcpy(w.corpus.since, w.corpus.seen, sizeof(w.corpus.seen));
	/* Wait until all stored heartbeats are from the current view. */
	for (n = 0;
	     n < 200 && w.corpus.seen[HOSTILE_HEARTBEAT][1] -
					w.corpus.since[HOSTILE_HEARTBEAT][1] <
				HOSTILE_KEEP;
	     n++)
		capture_for(100);
	for (i = 0; i < sizeof(types); i++) {
		uint32_t *seen = w.corpus.seen[types[i]];

		if (!(seen[0] + seen[1] + seen[2])) {
			printf("# no packet of type %u\n", types[i]);
			all = false;
		}
	}
	report(all, "packets of every type were captured");
	report(w.messages > 100, "messages of members were captured");
}

static uint32_t volume_div = 1;

/* Reduce @count in a slow guest. Enough datagrams remain to cover every mutation. */
static uint32_t scaled_count(uint32_t count)
{
	uint32_t slow = time_scale() * time_scale();

	return count / (slow > volume_div ? slow : volume_div);
}

static bool enough_traffic(void)
{
	return traffic_delivered() > 1000 / time_scale();
}

static void test_strict(void)
{
	uint32_t count = scaled_count(STRICT_COUNT);
	struct counters a0, a1, b0, b1;
	uint64_t dropped, replays, disruptions;
	bool all = true;
	int i;

	traffic_enable(false);
	report(wait_for(traffic_all_delivered, 60),
	       "all earlier messages arrive");
	mem_base = mem_used();
	slab_base = meminfo("Slab");
	traffic_reset();
	traffic_enable(true);
	capture_for(500);
	disruptions = traffic_disruptions();
	counters_get(0, &a0);
	counters_get(2, &b0);
	replays = attack(count, true);
	report(wait_for(enough_traffic, 60),
	       "members send many messages meanwhile");
	counters_get(0, &a1);
	counters_get(2, &b1);
	traffic_enable(false);
	report(wait_for(traffic_all_delivered, 60),
	       "every message has arrived");
	traffic_report();
	report(!traffic_errors(),
	       "no message was corrupted, duplicated or reordered");
	report(traffic_disruptions() == disruptions,
	       "no member was suspended or has left");
	report(traffic_same_order(),
	       "all members deliver the same total order");
	dropped = a1.drops - a0.drops + b1.drops - b0.drops;
	printf("# sent %u, of which %llu were replays; dropped %llu\n", count,
	       (unsigned long long)replays, (unsigned long long)dropped);
	report(dropped >= count - replays && dropped <= count,
	       "each hostile datagram was dropped and counted");
	report(all_reasons_counted(&a0, &a1),
	       "node 1 has counted every drop reason");
	report(all_reasons_counted(&b0, &b1),
	       "node 3 has counted every drop reason");
	for (i = 0; i < HOSTILE_STRICT; i++)
		all &= w.generated[i] > 0;
	report(all, "every mutation of the strict set was sent");
	report(wait_for(mem_recovered, 30),
	       "memory use returns to its baseline");
	printf("# memory %+ld KiB, slab %+ld KiB\n", mem_used() - mem_base,
	       meminfo("Slab") - slab_base);
}

/*
 * Forgeries may do damage until the epoch ends: after a forged acknowledgement,
 * the other nodes discard messages that a node still lacks. A view change
 * repairs that; a node that cannot catch up rejoins as a new incarnation.
 */
static void test_unrestricted(void)
{
	traffic_enable(true);
	attack(scaled_count(UNRESTRICTED_COUNT), false);
	link_set(1, false);
	capture_for(2000);
	link_set(1, true);
	report(wait_for(settled, 120),
	       "all nodes are in one view after arbitrary forgeries");
	traffic_enable(false);
	/* Wait until no earlier message is in flight. */
	wait_for(traffic_idle, 60);
	traffic_reset();
	traffic_enable(true);
	report(wait_for(enough_traffic, 60), "members exchange messages again");
	traffic_enable(false);
	report(wait_for(traffic_all_delivered, 60) && !traffic_errors(),
	       "all new messages arrive, in order");
	traffic_report();
	report(wait_for(mem_recovered, 30),
	       "memory use returns to its baseline");
	printf("# memory %+ld KiB, slab %+ld KiB\n", mem_used() - mem_base,
	       meminfo("Slab") - slab_base);
}

int main(int argc, char **argv)
{
	int i;

	memset(&w.corpus, 0, sizeof(w.corpus));
	w.corpus.rng = argc > 1 ? strtoull(argv[1], NULL, 0) : 1;
	if (argc > 2)
		volume_div = strtoul(argv[2], NULL, 0);
	open_all();
	traffic_start();
	traffic_enable(true);
	build_corpus();
	test_unknown_senders();
	test_strict();
	test_unrestricted();
	traffic_stop();
	for (i = 0; i < HOSTILE_NODES; i++)
		gsock_ctx_free(w.ctx[i]);
	return failed;
}
