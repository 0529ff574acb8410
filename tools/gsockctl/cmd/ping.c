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
#include "cmd/ping.h"
#include "args.h"
#include "key/ring.h"
#include "lookup.h"
#include "print.h"
#include "wait.h"
#include "diagnose/util.h"

#define DEFAULT_MS 1000
/* The kernel is polled for replies at an interval that doubles up to this. */
#define POLL_MAX_MS 50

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

/**
 * struct ping - state of gsockctl ping
 * @cmd: the command line
 * @ctx: the netlink connection
 * @k: the kernel's records, as of the last poll
 * @target: the paths to the node
 * @n: entries in @target
 * @count: probes to send on each path; 0: until a signal
 * @interval_ms: time from one probe to the next
 * @timeout_ms: time to wait for a reply
 * @stop: see stop_fd()
 * @stopped: a signal has arrived
 */
struct ping {
	const struct cmd *cmd;
	struct gsock_ctx *ctx;
	struct known k;
	struct target *target;
	size_t n;
	uint32_t count;
	int interval_ms;
	int timeout_ms;
	int stop;
	bool stopped;
};

/* ---- arguments ---- */

static bool has_address(const struct gsock_rec *peer, const struct addrinfo *ai)
{
	char addr[ADDR_TEXT_MAX], other[NI_MAXHOST];

	addr_text(peer, addr);
	for (; ai; ai = ai->ai_next) {
		if (getnameinfo(ai->ai_addr, ai->ai_addrlen, other,
				sizeof(other), NULL, 0, NI_NUMERICHOST))
			continue;
		if (!strcmp(addr, other))
			return true;
	}
	return false;
}

/* Return a peer of the node @word. One that has never replied has only its address. */
static const struct gsock_rec *find_peer(const struct known *k,
					 const char *word)
{
	bool is_number = !word[strspn(word, "0123456789")];
	uint32_t id = known_id(k, word);
	const struct gsock_rec *peer;
	struct addrinfo *ai;

	peer = find_num(k->peers, GSOCK_A_PEER_NODE, id);
	if (id && peer)
		return peer;

	/* A number is a node id, which getaddrinfo() would take for an IPv4 address. */
	if (is_number || getaddrinfo(word, NULL, NULL, &ai))
		return NULL;
	for (peer = k->peers; peer; peer = gsock_rec_next(peer))
		if (has_address(peer, ai))
			break;
	freeaddrinfo(ai);
	return peer;
}

/* Return true if two peers were added as one node, or have replied with the same id. */
static bool is_same_node(const struct gsock_rec *a, const struct gsock_rec *b)
{
	if (same_num(a, b, GSOCK_A_PEER_FIRST_PATH))
		return true;
	return gsock_rec_num(a, GSOCK_A_PEER_NODE) &&
	       same_num(a, b, GSOCK_A_PEER_NODE);
}

static void add_target(struct ping *ping, const struct gsock_rec *peer)
{
	struct target t = { .path = gsock_rec_num(peer, GSOCK_A_PEER_PATH) };

	endpoint_text(peer, t.at);
	ping->target =
		check_alloc(reallocarray(ping->target, ping->n + 1, sizeof(t)));
	ping->target[ping->n++] = t;
}

/* Add a target for each path to the node @word. Return 0 or an exit status. */
static int find_targets(struct ping *ping, const char *word)
{
	const struct gsock_rec *found = find_peer(&ping->k, word), *p;
	uint64_t self = gsock_rec_num(ping->k.node, GSOCK_A_NODE_ID);
	bool own_address = found && gsock_rec_num(found, GSOCK_A_PEER_SELF);

	if (known_id(&ping->k, word) == self || own_address)
		return usage_error(ping->cmd, "%s is this node", word);
	if (!found)
		return usage_error(ping->cmd,
				   "'%s' is no peer of this node: see gsockctl "
				   "peer show",
				   word);

	for (p = ping->k.peers; p; p = gsock_rec_next(p))
		if (is_same_node(p, found))
			add_target(ping, p);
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

/* Explain a missing reply from the state of @peer. The most specific cause comes first. */
static const char *peer_state_text(const struct gsock_rec *peer, char *buf)
{
	int reason = gsock_rec_num(peer, GSOCK_A_PEER_REASON);
	bool up = gsock_rec_num(peer, GSOCK_A_PEER_UP);
	bool one_way = up && !gsock_rec_num(peer, GSOCK_A_PEER_TWO_WAY);
	char ago[AGO_TEXT_MAX];

	if (reason == GSOCK_PEER_REASON_UNREACHABLE ||
	    reason == GSOCK_PEER_REASON_LOOPED)
		return gsock_peer_reason_text(reason);
	if (gsock_rec_num(peer, GSOCK_A_PEER_DUP_ID))
		return "has the id of another node";
	if (one_way || gsock_rec_num(peer, GSOCK_A_PEER_UNCONFIRMED))
		return "sends, but does not receive from this node: see "
		       "gsockctl status there";
	if (!gsock_rec_num(peer, GSOCK_A_PEER_NODE))
		return "was never seen: no node runs there, this node is not "
		       "its peer, or the port is blocked";

	ago_text(gsock_rec_num(peer, GSOCK_A_PEER_LAST_SEEN_MS), ago);
	snprintf(buf, REASON_TEXT_MAX, "%s, last heard %s ago",
		 up ? "lost or late" : "is down", ago);
	return buf;
}

/* Explain why @peer, which may be NULL, has not replied. */
static const char *cause_text(const struct known *k,
			      const struct gsock_rec *peer, char *buf)
{
	const struct gsock_rec *rejected;

	if (gsock_rec_num(k->node, GSOCK_A_NODE_REASON) ==
	    GSOCK_NODE_REASON_NO_BEARER)
		return "this node has no bearer";
	if (!peer)
		return "is no longer a peer";

	/* A peer that is down may be sending from another port. */
	rejected = find_addr(k->rejected, peer, gsock_rec_port(peer));
	if (!rejected && !gsock_rec_num(peer, GSOCK_A_PEER_UP))
		rejected = find_addr(k->rejected, peer, 0);
	if (rejected)
		return rejection_text(rejected, buf);

	return peer_state_text(peer, buf);
}

static struct json_object *event_json(const char *event, const struct target *t)
{
	struct json_object *obj = json_object_new_object();

	json_add_str(obj, "event", event);
	json_add_str(obj, "address", t->at);
	json_add_num(obj, "sent", t->sent);
	json_add_num(obj, "received", t->received);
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
	t->min = t->received ? MIN(t->min, ms) : ms;
	t->max = MAX(t->max, ms);
	t->sum += ms;
	t->received++;

	if (ping->cmd->json) {
		obj = event_json("reply", t);
		json_add_num(obj, "rtt_ns", ns);
		json_add_num(obj, "relay",
			     gsock_rec_num(peer, GSOCK_A_PEER_RELAY));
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
	json_add_str(obj, "cause", cause);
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
		if (t->received)
			any = true;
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

/*
 * Print the replies that have arrived and, if @timed_out, the lack of the others. Return
 * true if all paths have replied.
 */
static bool collect(struct ping *ping, bool timed_out)
{
	const struct gsock_rec *peer;
	bool complete = true;
	struct target *t;

	for (t = ping->target; t < ping->target + ping->n; t++) {
		if (!t->pending)
			continue;

		peer = find_num(ping->k.peers, GSOCK_A_PEER_PATH, t->path);
		if (peer && gsock_rec_num(peer, GSOCK_A_PEER_PING_NS)) {
			show_reply(ping, t, peer);
			continue;
		}
		complete = false;
		if (timed_out)
			show_timeout(ping, t, peer);
	}

	fflush(stdout);
	return complete;
}

/* Poll until all paths have replied, until @deadline_ms, or until a signal. */
static int await_replies(struct ping *ping, int64_t deadline_ms)
{
	int poll_ms = 1;

	for (;;) {
		int64_t remaining_ms = deadline_ms - now_ms();
		bool timed_out = remaining_ms <= 0;
		int err;

		err = known_read(&ping->k, ping->ctx);
		if (err)
			return err;
		if (collect(ping, timed_out) || timed_out || ping->stopped)
			return 0;

		ping->stopped = wait_ms(ping->stop, MIN(poll_ms, remaining_ms));
		poll_ms = MIN(2 * poll_ms, POLL_MAX_MS);
	}
}

/* Probe all paths once. Return 0 or -errno. */
static int probe(struct ping *ping)
{
	int64_t deadline_ms = now_ms() + ping->timeout_ms;
	struct target *t;
	int err;

	for (t = ping->target; t < ping->target + ping->n; t++) {
		err = gsock_peer_ping(ping->ctx, t->path);
		if (err)
			return err;
		t->pending = true;
		t->sent++;
	}
	return await_replies(ping, deadline_ms);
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
		int64_t next_ms = now_ms() + ping->interval_ms, pause_ms;

		ret = probe(ping);
		if (ret)
			return kernel_error(ping->cmd, ping->ctx, ret);
		if (ping->target->sent == ping->count)
			break;

		pause_ms = next_ms - now_ms();
		ping->stopped = wait_ms(ping->stop, MAX(pause_ms, 0));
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

	ret = args_time(cmd, "interval", &ping->interval_ms);
	if (ret)
		return ret;
	return args_time(cmd, "timeout", &ping->timeout_ms);
}

int ping_run(struct cmd *cmd)
{
	struct ping ping = { .cmd = cmd,
			     .interval_ms = DEFAULT_MS,
			     .timeout_ms = DEFAULT_MS };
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
