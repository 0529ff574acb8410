// SPDX-License-Identifier: GPL-2.0
/* gsockctl bearer and gsockctl peer, which both take addresses. */
#include <errno.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include "gsockctl.h"
#include "cmd/node.h"
#include "print.h"

typedef int (*addr_fn)(struct gsock_ctx *ctx, int family, const void *addr,
		       uint16_t port);
typedef int (*list_fn)(struct gsock_ctx *ctx, struct gsock_rec **recs);

int take_addr(const struct call *call, struct inaddr *addr, bool *discover)
{
	struct keyword words[] = { { .word = "port" }, { .word = "discover" } };
	uint32_t port = GSOCK_PORT_DEFAULT;
	const char *bad;
	int ret;

	if (!call->argc)
		return usage(call, "an address is missing");
	bad = parse_addr(call->argv[0], addr);
	if (bad)
		return usage(call, "'%s' %s", call->argv[0], bad);
	ret = take_keywords(call, 1, words, discover ? 2 : 1);
	if (!ret && words[0].given)
		ret = take_num(call, "port", words[0].value, 1, 65535, &port);
	addr->port = port;
	if (ret || !words[1].given)
		return ret;
	*discover = !strcmp(words[1].value, "on");
	if (*discover || !strcmp(words[1].value, "off"))
		return 0;
	return usage(call, "discover: '%s' is not on or off", words[1].value);
}

/* The port at which @addr is in the list of a noun, though with another one; else 0. */
static unsigned int other_port(struct gsock_ctx *ctx, list_fn list,
			       const struct inaddr *addr)
{
	struct gsock_rec *recs, *rec;
	unsigned int port = 0;
	const void *at;
	int family;

	if (list(ctx, &recs))
		return 0;
	for (rec = recs; rec && !port; rec = gsock_rec_next(rec)) {
		at = gsock_rec_addr(rec, &family);
		if (at && family == addr->family &&
		    !memcmp(at, addr->bytes, family == AF_INET ? 4 : 16))
			port = gsock_rec_port(rec);
	}
	gsock_rec_free(recs);
	return port;
}

void warn_if_alone(struct gsock_ctx *ctx)
{
	struct gsock_rec *bearers = NULL, *groups = NULL, *g = NULL;

	if (!gsock_bearer_list(ctx, &bearers) && !bearers &&
	    !gsock_group_list(ctx, &groups))
		g = groups;
	while (g && !gsock_rec_num(g, GSOCK_A_GROUP_LOCAL_SOCKETS))
		g = gsock_rec_next(g);
	if (g)
		fputs("gsockctl: warning: while there is no bearer, the members here go on alone, without a quorum;\n"
		      "changes to their state are lost when this node joins its cluster again\n",
		      stderr);
	gsock_rec_free(groups);
	gsock_rec_free(bearers);
}

/* Deletes an address. If it is there with another port only, the error says so. */
static int addr_del(struct call *call, addr_fn fn, list_fn list)
{
	struct gsock_ctx *ctx;
	struct inaddr addr;
	unsigned int port;
	int ret = take_addr(call, &addr, NULL), err;

	if (!ret)
		ret = take_ctx(call, &ctx);
	if (ret)
		return ret;
	err = fn(ctx, addr.family, addr.bytes, addr.port);
	if (err) {
		ret = refused(call, ctx, err);
		port = err == -ENOENT ? other_port(ctx, list, &addr) : 0;
		if (port)
			usage(call, "%s is there with port %u", call->argv[0],
			      port);
	} else if (fn == gsock_bearer_del) {
		warn_if_alone(ctx);
	}
	gsock_ctx_free(ctx);
	return ret;
}

int bearer_add(struct call *call)
{
	struct gsock_ctx *ctx;
	struct inaddr addr;
	bool discover = false;
	int ret = take_addr(call, &addr, &discover);

	if (!ret)
		ret = take_ctx(call, &ctx);
	if (ret)
		return ret;
	ret = (discover ? gsock_bearer_discover : gsock_bearer_add)(
		ctx, addr.family, addr.bytes, addr.port);
	if (ret)
		ret = refused(call, ctx, ret);
	gsock_ctx_free(ctx);
	return ret;
}

int bearer_del(struct call *call)
{
	return addr_del(call, gsock_bearer_del, gsock_bearer_list);
}

static void to_sockaddr(const struct inaddr *addr, struct sockaddr_in6 *sa)
{
	struct sockaddr_in *v4 = (struct sockaddr_in *)sa;

	memset(sa, 0, sizeof(*sa));
	sa->sin6_family = addr->family;
	/* sin_port and sin6_port are at the same offset. */
	sa->sin6_port = htons(addr->port);
	if (addr->family == AF_INET)
		memcpy(&v4->sin_addr, addr->bytes, 4);
	else
		memcpy(&sa->sin6_addr, addr->bytes, 16);
}

int take_peer(const struct call *call, struct inaddr *addr, int *n)
{
	char why[PARSE_WHY_MAX];
	const char *bad;
	int i, at;

	if (!call->argc)
		return usage(call, "an address is missing");
	*n = ADDRS_MAX;
	bad = parse_addrs(call->argc, call->argv, addr, n, &at, why);
	if (bad)
		return usage(call, "'%s' %s", call->argv[at], bad);
	for (i = 0; i < *n; i++)
		if (!addr[i].port)
			addr[i].port = GSOCK_PORT_DEFAULT;
	return 0;
}

int add_peer(struct gsock_ctx *ctx, const struct inaddr *addr, int n)
{
	const struct sockaddr *addrs[ADDRS_MAX];
	struct sockaddr_in6 sa[ADDRS_MAX];
	int i;

	for (i = 0; i < n; i++) {
		to_sockaddr(&addr[i], &sa[i]);
		addrs[i] = (const struct sockaddr *)&sa[i];
	}
	return gsock_peer_add_node(ctx, addrs, n);
}

int peer_add(struct call *call)
{
	struct inaddr addr[ADDRS_MAX];
	struct gsock_ctx *ctx;
	int n, ret = take_peer(call, addr, &n);

	if (!ret)
		ret = take_ctx(call, &ctx);
	if (ret)
		return ret;
	ret = add_peer(ctx, addr, n);
	if (ret)
		ret = refused(call, ctx, ret);
	gsock_ctx_free(ctx);
	return ret;
}

int peer_del(struct call *call)
{
	return addr_del(call, gsock_peer_del, gsock_peer_list);
}

/* ---- show ---- */

static const struct field bearer_fields[] = {
	{ "address", GSOCK_A_BEARER_ADDR, FIELD_ADDR },
	{ "port", GSOCK_A_BEARER_PORT, FIELD_NUM },
	{ "discover", GSOCK_A_BEARER_DISCOVER, FIELD_BOOL },
	{ "state", GSOCK_A_BEARER_STATE, FIELD_BEARER },
	{ }
};

const struct field peer_fields[] = {
	{ "address", GSOCK_A_PEER_ADDR, FIELD_ADDR },
	{ "port", GSOCK_A_PEER_PORT, FIELD_NUM },
	{ "path", GSOCK_A_PEER_PATH, FIELD_NUM },
	{ "node", GSOCK_A_PEER_NODE, FIELD_NUM },
	{ "host", GSOCK_A_PEER_HOST, FIELD_STR },
	{ "incarnation", GSOCK_A_PEER_INC, FIELD_ID },
	{ "up", GSOCK_A_PEER_UP, FIELD_BOOL },
	{ "hears", GSOCK_A_PEER_TWO_WAY, FIELD_BOOL },
	{ "sends", GSOCK_A_PEER_UNCONFIRMED, FIELD_BOOL },
	{ "found", GSOCK_A_PEER_DISCOVERED, FIELD_BOOL },
	{ "self", GSOCK_A_PEER_SELF, FIELD_BOOL },
	{ "first", GSOCK_A_PEER_FIRST_PATH, FIELD_NUM },
	{ "reason", GSOCK_A_PEER_REASON, FIELD_PEER_REASON },
	{ "reason_text", GSOCK_A_PEER_REASON, FIELD_PEER_TEXT },
	{ "twin", GSOCK_A_PEER_DUP_ID, FIELD_NUM },
	{ "expects", GSOCK_A_PEER_EXPECTED_VOTES, FIELD_NUM },
	{ "hold_ms", GSOCK_A_PEER_DAMPING_MS, FIELD_NUM },
	{ "heard_ms", GSOCK_A_PEER_LAST_SEEN_MS, FIELD_NUM },
	{ "rtt_us", GSOCK_A_PEER_RTT_US, FIELD_NUM },
	{ "mtu", GSOCK_A_PEER_MTU, FIELD_NUM },
	{ "tx_packets", GSOCK_A_PEER_TX_PACKETS, FIELD_NUM },
	{ "tx_bytes", GSOCK_A_PEER_TX_BYTES, FIELD_NUM },
	{ "tx_drops", GSOCK_A_PEER_TX_DROPS, FIELD_NUM },
	{ "rx_packets", GSOCK_A_PEER_RX_PACKETS, FIELD_NUM },
	{ "rx_bytes", GSOCK_A_PEER_RX_BYTES, FIELD_NUM },
	{ }
};

static void show_bearers(const struct gsock_rec *rec)
{
	struct table *t = table_new(4);
	char buf[ADDR_TEXT_MAX];

	if (rec) {
		table_cell(t, "ADDRESS");
		table_cell(t, "PORT");
		table_cell(t, "DISCOVER");
		table_cell(t, "STATE");
	}
	for (; rec; rec = gsock_rec_next(rec)) {
		table_cell(t, "%s", addr_text(rec, buf));
		table_cell(t, "%u", gsock_rec_port(rec));
		table_cell(t, "%s", gsock_rec_num(rec, GSOCK_A_BEARER_DISCOVER) ?
					    "on" : "off");
		table_cell(t, "%s", bearer_state_name(
				gsock_rec_num(rec, GSOCK_A_BEARER_STATE)));
	}
	table_print(t);
}

/*
 * The columns NODE to RTT. A peer that was never heard has no node, no host and
 * no times.
 */
static void show_peer_state(struct table *t, const struct gsock_rec *rec)
{
	uint64_t node = gsock_rec_num(rec, GSOCK_A_PEER_NODE);
	uint64_t rtt = gsock_rec_num(rec, GSOCK_A_PEER_RTT_US);

	if (gsock_rec_num(rec, GSOCK_A_PEER_SELF)) {
		table_cell(t, "%" PRIu64, node);
		table_cell(t, "%s", host_text(rec, GSOCK_A_PEER_HOST));
		table_cell(t, "self");
		table_cell(t, "-");
	} else if (node) {
		table_cell(t, "%" PRIu64, node);
		table_cell(t, "%s", host_text(rec, GSOCK_A_PEER_HOST));
		table_cell(t, "%s", gsock_rec_num(rec, GSOCK_A_PEER_UP) ?
					    "up" : "down");
		table_cell(t, "%" PRIu64 " ms",
			   gsock_rec_num(rec, GSOCK_A_PEER_LAST_SEEN_MS));
	} else {
		table_cell(t, "-");
		table_cell(t, "-");
		table_cell(t, "down");
		table_cell(t, "never");
	}
	if (rtt)
		table_cell(t, "%" PRIu64 ".%03" PRIu64 " ms", rtt / 1000,
			   rtt % 1000);
	else
		table_cell(t, "-");
}

/*
 * The last column. Two addresses of one node belong together: names the first
 * of them at all others. Also says if the peer was found and not configured,
 * and what is wrong with it.
 */
static void show_peer_notes(struct table *t, const struct gsock_rec *rec,
			   const struct gsock_rec *all)
{
	uint64_t first = gsock_rec_num(rec, GSOCK_A_PEER_FIRST_PATH);
	const char *why =
		gsock_peer_reason_text(gsock_rec_num(rec, GSOCK_A_PEER_REASON));
	const char *with = "", *found = "";
	char buf[ADDR_TEXT_MAX] = "";

	while (all && gsock_rec_num(all, GSOCK_A_PEER_PATH) != first)
		all = gsock_rec_next(all);
	if (all && all != rec) {
		with = "with ";
		addr_text(all, buf);
	}
	if (gsock_rec_num(rec, GSOCK_A_PEER_DISCOVERED))
		found = *buf ? ", found" : "found";
	if (!*why && gsock_rec_num(rec, GSOCK_A_PEER_UP) &&
	    !gsock_rec_num(rec, GSOCK_A_PEER_TWO_WAY))
		why = "does not hear this node";
	if (gsock_rec_num(rec, GSOCK_A_PEER_DUP_ID))
		why = "has the id of another node";
	table_cell(t, "%s%s%s%s%s", with, buf, found,
		   *why && (*buf || *found) ? ": " : "", why);
}

static void show_peers(const struct gsock_rec *rec)
{
	static const char *const heads[] = {
		"ADDRESS", "PORT", "NODE", "HOST", "STATE", "HEARD", "RTT", "",
	};
	struct table *t = table_new(sizeof(heads) / sizeof(heads[0]));
	const struct gsock_rec *all = rec;
	char buf[ADDR_TEXT_MAX];
	size_t i;

	for (i = 0; rec && i < sizeof(heads) / sizeof(heads[0]); i++)
		table_cell(t, "%s", heads[i]);
	for (; rec; rec = gsock_rec_next(rec)) {
		table_cell(t, "%s", addr_text(rec, buf));
		table_cell(t, "%u", gsock_rec_port(rec));
		show_peer_state(t, rec);
		show_peer_notes(t, rec, all);
	}
	table_print(t);
}

static int get_bearers(struct gsock_ctx *ctx, const struct call *call,
		       struct gsock_rec **recs)
{
	(void)call;
	return gsock_bearer_list(ctx, recs);
}

static void say_bearers(const struct call *call, const struct gsock_rec *recs)
{
	if (call->json)
		json_show(recs_json(recs, bearer_fields));
	else if (call->details)
		recs_details(recs, bearer_fields);
	else
		show_bearers(recs);
}

int bearer_show(struct call *call)
{
	int ret = take_words(call, 0, 0, "");

	return ret ? ret : show(call, get_bearers, say_bearers);
}

static int get_peers(struct gsock_ctx *ctx, const struct call *call,
		     struct gsock_rec **recs)
{
	(void)call;
	return gsock_peer_list(ctx, recs);
}

static void say_peers(const struct call *call, const struct gsock_rec *recs)
{
	if (call->json)
		json_show(recs_json(recs, peer_fields));
	else if (call->details)
		recs_details(recs, peer_fields);
	else
		show_peers(recs);
}

int peer_show(struct call *call)
{
	int ret = take_words(call, 0, 0, "");

	return ret ? ret : show(call, get_peers, say_peers);
}
