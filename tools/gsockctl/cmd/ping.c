// SPDX-License-Identifier: GPL-2.0
/*
 * gsockctl ping: probe each path to a node. The kernel times the round trip, so the
 * delay with which this program polls for the result does not affect it. A path has
 * one such probe at a time.
 */
#define _GNU_SOURCE
#include <inttypes.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include "cmd/ping.h"
#include "args.h"
#include "key/ring.h"
#include "lookup.h"
#include "print.h"
#include "wait.h"
#include "diagnose/util.h"

/* A path and its statistics; times in ms. @pending: its last probe has no reply yet. */
struct target {
	uint32_t path;
	char at[ENDPOINT_TEXT_MAX];
	bool pending;
	unsigned int sent;
	unsigned int received;
	double min;
	double max;
	double sum;
};

struct ping {
	const struct cmd *cmd;
	struct gsock_ctx *ctx;
	struct known k;
	struct target *target;
	size_t n;
	uint32_t count; /* 0: until a signal */
	int interval_ms;
	int timeout_ms;
	int stop;
	bool stopped;
};

static int64_t now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

/* ---- arguments ---- */

static int parse_seconds(const struct cmd *cmd, const char *option,
			 const char *text, int *ms)
{
	char *end;
	double seconds = text ? strtod(text, &end) : 1;

	if (text && (*end || !(seconds >= 0.002 && seconds <= 3600)))
		return usage_error(cmd, "%s: '%s' is not 0.002 to 3600 seconds",
				   option, text);
	*ms = seconds * 1000 + 0.5;
	return 0;
}

static bool has_address(const struct gsock_rec *peer, const struct addrinfo *ai)
{
	char addr[ADDR_TEXT_MAX], other[NI_MAXHOST];

	for (addr_text(peer, addr); ai; ai = ai->ai_next)
		if (!getnameinfo(ai->ai_addr, ai->ai_addrlen, other,
				 sizeof(other), NULL, 0, NI_NUMERICHOST) &&
		    !strcmp(addr, other))
			return true;
	return false;
}

/* Return a peer of the node @word. One that has never replied has only its address. */
static const struct gsock_rec *find_peer(const struct known *k,
					 const char *word)
{
	const struct gsock_rec *p = k->peers;
	uint32_t id = known_id(k, word);
	struct addrinfo *ai;

	if (id && find_num(p, GSOCK_A_PEER_NODE, id))
		return find_num(p, GSOCK_A_PEER_NODE, id);
	if (!word[strspn(word, "0123456789")] ||
	    getaddrinfo(word, NULL, NULL, &ai))
		return NULL;
	while (p && !has_address(p, ai))
		p = gsock_rec_next(p);
	freeaddrinfo(ai);
	return p;
}

static bool is_same(const struct gsock_rec *a, const struct gsock_rec *b,
		    int attr)
{
	return gsock_rec_num(a, attr) == gsock_rec_num(b, attr);
}

static int find_targets(struct ping *ping, const char *word)
{
	const struct gsock_rec *first = find_peer(&ping->k, word), *p;

	if (known_id(&ping->k, word) ==
		    gsock_rec_num(ping->k.node, GSOCK_A_NODE_ID) ||
	    (first && gsock_rec_num(first, GSOCK_A_PEER_SELF)))
		return usage_error(ping->cmd, "%s is this node", word);
	if (!first)
		return usage_error(ping->cmd,
				   "'%s' is no peer of this node: see gsockctl "
				   "peer show",
				   word);
	for (p = ping->k.peers; p; p = gsock_rec_next(p)) {
		struct target *t;

		if (!is_same(p, first, GSOCK_A_PEER_FIRST_PATH) &&
		    !(gsock_rec_num(p, GSOCK_A_PEER_NODE) &&
		      is_same(p, first, GSOCK_A_PEER_NODE)))
			continue;
		ping->target = check_alloc(
			reallocarray(ping->target, ping->n + 1, sizeof(*t)));
		t = &ping->target[ping->n++];
		*t = (struct target){ .path = gsock_rec_num(
					      p, GSOCK_A_PEER_PATH) };
		endpoint_text(p, t->at);
	}
	return 0;
}

/* ---- output ---- */

static const char *rejection_text(const struct gsock_rec *rec, char *buf)
{
	switch (gsock_rec_num(rec, GSOCK_A_REJECTED_REASON)) {
	case GSOCK_REJECT_REASON_CLUSTER:
		snprintf(buf, REASON_TEXT_MAX, "belongs to another cluster, %s",
			 gsock_rec_str(rec, GSOCK_A_REJECTED_CLUSTER));
		return buf;
	case GSOCK_REJECT_REASON_VERSION:
		return "uses a protocol version that this node does not speak";
	case GSOCK_REJECT_REASON_NOT_PEER:
		snprintf(buf, REASON_TEXT_MAX,
			 "sends from port %u, which is not the peer's",
			 gsock_rec_port(rec));
		return buf;
	default:
		return key_rejection_text(rec, buf);
	}
}

/* Explain why @peer, which may be NULL, has not replied. */
static const char *cause_text(const struct known *k,
			      const struct gsock_rec *peer, char *buf)
{
	const struct gsock_rec *rejected;
	char ago[AGO_TEXT_MAX];
	int reason;

	if (gsock_rec_num(k->node, GSOCK_A_NODE_REASON) ==
	    GSOCK_NODE_REASON_NO_BEARER)
		return "this node has no bearer";
	if (!peer)
		return "is no longer a peer";
	rejected = find_addr(k->rejected, peer, gsock_rec_port(peer));
	if (!rejected && !gsock_rec_num(peer, GSOCK_A_PEER_UP))
		rejected = find_addr(k->rejected, peer, 0);
	if (rejected)
		return rejection_text(rejected, buf);
	reason = gsock_rec_num(peer, GSOCK_A_PEER_REASON);
	if (reason == GSOCK_PEER_REASON_UNREACHABLE ||
	    reason == GSOCK_PEER_REASON_LOOPED)
		return gsock_peer_reason_text(reason);
	if (gsock_rec_num(peer, GSOCK_A_PEER_DUP_ID))
		return "has the id of another node";
	if (gsock_rec_num(peer, GSOCK_A_PEER_UNCONFIRMED) ||
	    (gsock_rec_num(peer, GSOCK_A_PEER_UP) &&
	     !gsock_rec_num(peer, GSOCK_A_PEER_TWO_WAY)))
		return "sends, but does not receive from this node: see "
		       "gsockctl status there";
	if (!gsock_rec_num(peer, GSOCK_A_PEER_NODE))
		return "was never seen: no node runs there, this node is not "
		       "its peer, or the port is blocked";
	snprintf(buf, REASON_TEXT_MAX, "%s, last heard %s ago",
		 gsock_rec_num(peer, GSOCK_A_PEER_UP) ? "lost or late" :
							"is down",
		 ago_text(gsock_rec_num(peer, GSOCK_A_PEER_LAST_SEEN_MS), ago));
	return buf;
}

static struct json_object *event_json(const char *event, const struct target *t)
{
	struct json_object *obj = json_object_new_object();

	json_object_object_add(obj, "event", json_object_new_string(event));
	json_object_object_add(obj, "address", json_object_new_string(t->at));
	json_object_object_add(obj, "sent", json_num(t->sent));
	json_object_object_add(obj, "received", json_num(t->received));
	return obj;
}

static void show_reply(const struct ping *ping, struct target *t,
		       const struct gsock_rec *peer)
{
	uint64_t ns = gsock_rec_num(peer, GSOCK_A_PEER_PING_NS);
	char text[NODE_TEXT_MAX], buf[PATH_TEXT_MAX];
	const char *reason = path_reason_text(peer, buf);
	struct json_object *obj;
	double ms = ns / 1e6;

	t->pending = false;
	t->min = t->received++ ? MIN(t->min, ms) : ms;
	t->max = MAX(t->max, ms);
	t->sum += ms;
	if (ping->cmd->json) {
		obj = event_json("reply", t);
		json_object_object_add(obj, "rtt_ns", json_num(ns));
		json_object_object_add(
			obj, "relay",
			json_num(gsock_rec_num(peer, GSOCK_A_PEER_RELAY)));
		json_line(obj);
		return;
	}
	printf("reply from %s at %s: seq=%u time=%.3f ms%s%s\n",
	       peer_node_text(peer, text), t->at, t->sent, ms,
	       *reason ? ", " : "", reason);
}

static void show_timeout(const struct ping *ping, const struct target *t,
			 const struct gsock_rec *peer)
{
	char buf[REASON_TEXT_MAX];
	const char *cause = cause_text(&ping->k, peer, buf);
	struct json_object *obj;

	if (!ping->cmd->json) {
		printf("no reply from %s: seq=%u: %s\n", t->at, t->sent, cause);
		return;
	}
	obj = event_json("timeout", t);
	json_object_object_add(obj, "cause", json_object_new_string(cause));
	json_line(obj);
}

/* Print the statistics. Return true if any probe had a reply. */
static bool show_summary(const struct ping *ping)
{
	const struct target *t;
	bool any = false;

	if (!ping->cmd->json)
		printf("--- %s ping statistics ---\n", ping->cmd->argv[0]);
	for (t = ping->target; t < ping->target + ping->n; t++) {
		any |= t->received > 0;
		if (ping->cmd->json) {
			json_line(event_json("summary", t));
			continue;
		}
		printf("%s: %u sent, %u received, %.0f%% loss", t->at, t->sent,
		       t->received, 100.0 * (t->sent - t->received) / t->sent);
		if (t->received)
			printf(", rtt min/avg/max = %.3f/%.3f/%.3f ms", t->min,
			       t->sum / t->received, t->max);
		putchar('\n');
	}
	return any;
}

/* ---- probing ---- */

/* Print the replies so far and, if @last, the lack of the others. Return how many lack. */
static size_t collect(struct ping *ping, bool last)
{
	struct target *t;
	size_t left = 0;

	for (t = ping->target; t < ping->target + ping->n; t++) {
		const struct gsock_rec *peer =
			find_num(ping->k.peers, GSOCK_A_PEER_PATH, t->path);

		if (t->pending && peer &&
		    gsock_rec_num(peer, GSOCK_A_PEER_PING_NS))
			show_reply(ping, t, peer);
		if (t->pending && last)
			show_timeout(ping, t, peer);
		left += t->pending;
	}
	fflush(stdout);
	return left;
}

/* Probe all paths once. Return 0 or -errno. */
static int probe(struct ping *ping)
{
	int64_t left, end = now_ms() + ping->timeout_ms;
	struct target *t;
	int ms, err = 0;

	for (t = ping->target; !err && t < ping->target + ping->n; t++) {
		err = gsock_peer_ping(ping->ctx, t->path);
		t->pending = true;
		t->sent++;
	}
	for (ms = 1; !err; ms = MIN(2 * ms, 50)) {
		left = end - now_ms();
		err = known_read(&ping->k, ping->ctx);
		if (err || !collect(ping, left <= 0) || left <= 0 ||
		    ping->stopped)
			break;
		ping->stopped = wait_ms(ping->stop, MIN(ms, left));
	}
	return err;
}

static int run(struct ping *ping)
{
	int ret = known_read(&ping->k, ping->ctx);

	if (ret)
		return kernel_error(ping->cmd, ping->ctx, ret);
	ret = find_targets(ping, ping->cmd->argv[0]);
	if (ret)
		return ret;
	ping->stop = stop_fd();
	if (ping->stop < 0)
		return errno_error(ping->cmd, ping->stop);
	while (!ping->stopped) {
		int64_t left = now_ms() + ping->interval_ms;

		ret = probe(ping);
		if (ret)
			return kernel_error(ping->cmd, ping->ctx, ret);
		if (ping->target->sent == ping->count)
			break;
		left -= now_ms();
		ping->stopped = wait_ms(ping->stop, MAX(left, 0));
	}
	return show_summary(ping) ? EXIT_OK : EXIT_REFUSED;
}

static int parse_options(const struct cmd *cmd, struct ping *ping)
{
	const char *count = cmd_opt(cmd, "count");
	int ret;

	if (count) {
		ret = args_num(cmd, "--count", count, 1, INT32_MAX,
			       &ping->count);
		if (ret)
			return ret;
	}

	ret = parse_seconds(cmd, "--interval", cmd_opt(cmd, "interval"),
			    &ping->interval_ms);
	if (ret)
		return ret;
	return parse_seconds(cmd, "--timeout", cmd_opt(cmd, "timeout"),
			     &ping->timeout_ms);
}

int ping_run(struct cmd *cmd)
{
	struct ping ping = { .cmd = cmd };
	int ret;

	ret = parse_options(cmd, &ping);
	if (ret)
		return ret;
	ret = open_ctx(cmd, &ping.ctx);
	if (ret)
		return ret;

	ret = run(&ping);
	known_free(&ping.k);
	free(ping.target);
	gsock_ctx_free(ping.ctx);
	return ret;
}
