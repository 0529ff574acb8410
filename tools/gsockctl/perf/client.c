// SPDX-License-Identifier: GPL-2.0
/*
 * The sending side of gsockctl perf; see protocol.h. It finds the servers in the view, has them
 * begin, sends for the given time, and collects their reports. Every wait goes through
 * await(), which ends it with an error if the other side makes no progress.
 *
 * Functions that return int return 0, or print an error and return the exit status.
 */
#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include "perf/client.h"
#include "perf/result.h"
#include "args.h"
#include "print.h"
#include "wait.h"

/*
 * The time between probes, for each server. So all servers together reply at most 500 times
 * a second, which costs little of the rate.
 */
#define PROBE_GAP_NS (2 * NS_PER_MS)
/*
 * While it can send, the client reads this many times in a round trip, but no more often than
 * READ_GAP_MIN_NS. A round trip may seem longer by one such gap.
 */
#define READS_PER_RTT 32
#define READ_GAP_MIN_NS 20000
/* If no reply is due, it reads only for views and signals. */
#define IDLE_READ_GAP_NS (10 * NS_PER_MS)
/* A wait returns this often, to check the timeouts. */
#define WAIT_MAX_NS (100 * NS_PER_MS)
/* Records read in a row, so that a flood cannot keep the client from its timeouts. */
#define READS_MAX 256

enum phase { PHASE_JOINING, PHASE_BEGINNING, PHASE_SENDING, PHASE_ENDING };

/**
 * struct server - the client's state for one server
 * @member: its address
 * @side: its part of the result
 * @awaited_since: since when it owes a reply without having made progress, or 0
 * @echoed: the latest send time that it has echoed
 */
struct server {
	struct group_member member;
	struct side *side;
	uint64_t awaited_since;
	uint64_t echoed;
};

/**
 * struct client - state of gsockctl perf client
 * @s: its membership
 * @phase: how far the measurement is
 * @joined: it has read a view
 * @server: the servers; fixed after PHASE_JOINING
 * @n_servers: entries in @server
 * @n_awaited: those that owe a reply
 * @result: the result so far
 * @interval: the current interval
 * @message: the buffer for sending
 * @start_ns: time of the first message
 * @start: the load counters at that time
 * @start_credit_ns: the group's total wait for credit at that time
 * @retransmits: the node's retransmissions in the intervals before the current one
 * @n_probes: probes sent
 * @probed_ns: send time of the last probe, or 0
 * @rtt_ns: the last round trip, or 0
 * @read_ns: when the client has last read
 * @slept_ns: total of the waits since @start_ns
 * @blocked_since: since when the socket accepts no message, or 0
 */
struct client {
	struct session s;
	enum phase phase;
	bool joined;
	struct server *server;
	size_t n_servers;
	size_t n_awaited;
	struct result result;
	struct interval interval;
	struct perf_header *message;
	uint64_t start_ns;
	struct load_sample start;
	uint64_t start_credit_ns;
	uint64_t retransmits;
	uint64_t n_probes;
	uint64_t probed_ns;
	uint64_t rtt_ns;
	uint64_t read_ns;
	uint64_t slept_ns;
	uint64_t blocked_since;
};

#define for_each_server(server, c)                                        \
	for (server = (c)->server; server < (c)->server + (c)->n_servers; \
	     server++)

static uint64_t timeout_ns(const struct client *c)
{
	return c->s.options->timeout_ms * NS_PER_MS;
}

/* ---- views ---- */

static void add_server(struct client *c, const struct group_member *member)
{
	struct side *side = &c->result.side[c->result.n_sides++];

	session_name(&c->s, member, side->name);
	c->server[c->n_servers++] =
		(struct server){ .member = *member, .side = side };
}

/* Take the servers from the view that was read, unless an older member is a client too. */
static int adopt_view(struct client *c)
{
	unsigned int n, rank = gsock_rx_event(c->s.rx)->rank;
	const struct group_member *members = gsock_rx_members(c->s.rx, &n);
	char name[NAME_TEXT_MAX];
	bool is_first = !c->joined;

	free(c->server);
	free(c->result.side);
	c->server = check_alloc(calloc(n + 1, sizeof(*c->server)));
	c->result.side = check_alloc(calloc(n + 1, sizeof(struct side)));
	c->result.n_sides = 1;
	c->n_servers = 0;
	c->joined = true;

	for (unsigned int i = 0; i < n; i++) {
		const struct group_member *member = &members[i];

		if (i == rank)
			session_name(&c->s, member, c->result.side->name);
		if (i < rank &&
		    session_has_label(&c->s, member, PERF_CLIENT_LABEL))
			return refusal(
				c->s.cmd,
				"%s is measuring already: try again later",
				session_name(&c->s, member, name));
		if (session_has_label(&c->s, member, PERF_CLIENT_LABEL))
			continue;

		if (session_has_label(&c->s, member, PERF_SERVER_LABEL))
			add_server(c, member);
		else if (is_first || member->change == GROUP_JOINED)
			cmd_error(c->s.cmd, 0,
				  "%s is no server, but may slow the others",
				  session_name(&c->s, member, name));
	}
	return 0;
}

/* A measurement is void if a server leaves before it has reported. */
static int check_departures(struct client *c)
{
	unsigned int n;
	const struct group_member *left = gsock_rx_left(c->s.rx, &n);
	const struct server *server;

	for_each_server(server, c) {
		if (c->phase == PHASE_ENDING && !server->awaited_since)
			continue;

		for (unsigned int i = 0; i < n; i++)
			if (same_member(&left[i], &server->member))
				return refusal(
					c->s.cmd, "the server %s has left (%s)",
					server->side->name,
					gsock_reason_name(left[i].reason));
	}
	return 0;
}

static int handle_view(struct client *c)
{
	unsigned int n;
	const struct group_member *members = gsock_rx_members(c->s.rx, &n);
	char name[NAME_TEXT_MAX];

	if (c->phase == PHASE_JOINING)
		return adopt_view(c);

	/* Another client leaves again at once. */
	for (unsigned int i = 0; i < n; i++)
		if (members[i].change == GROUP_JOINED &&
		    !session_has_label(&c->s, &members[i], PERF_CLIENT_LABEL))
			cmd_error(c->s.cmd, 0,
				  "%s has joined too late to be measured, but "
				  "may slow the others",
				  session_name(&c->s, &members[i], name));
	return check_departures(c);
}

/* ---- replies ---- */

/* All servers owe a reply to the message that was sent at @now. */
static void expect_replies(struct client *c, uint64_t now)
{
	struct server *server;

	for_each_server(server, c)
		if (!server->awaited_since)
			server->awaited_since = now;
	c->n_awaited = c->n_servers;
}

static void settle(struct client *c, struct server *server)
{
	if (server->awaited_since)
		c->n_awaited--;
	server->awaited_since = 0;
}

/* Take the echo of the probe that was sent at @sent_ns. Return false if there was none. */
static bool take_echo(struct client *c, struct server *server, uint64_t sent_ns)
{
	uint64_t now = now_ns();

	if (sent_ns < c->start_ns || sent_ns > c->probed_ns)
		return false;

	/* Each echo extends the timeout, so a server must not be able to invent more. */
	if (server->side->rtt.n >= c->n_probes)
		return false;

	c->rtt_ns = now - sent_ns;
	histogram_add(&server->side->rtt, c->rtt_ns);
	histogram_add(&c->result.side->rtt, c->rtt_ns);
	histogram_add(&c->interval.rtt, c->rtt_ns);

	/* A repeated echo is no progress. */
	if (sent_ns <= server->echoed)
		return true;
	server->echoed = sent_ns;

	if (c->phase == PHASE_SENDING && sent_ns == c->probed_ns)
		settle(c, server);
	else if (server->awaited_since)
		server->awaited_since = now;
	return true;
}

static int take_report(struct client *c, struct server *server,
		       uint64_t messages)
{
	struct perf_report report;
	size_t len;

	if (messages != c->result.messages)
		return refusal(c->s.cmd,
			       "the server %s reports %" PRIu64
			       " messages, but %" PRIu64 " were sent",
			       server->side->name, messages,
			       c->result.messages);

	memcpy(&report, gsock_rx_data(c->s.rx, &len), sizeof(report));
	server->side->load = (struct load){
		.busy = MIN(be64toh(report.busy), 100),
		.cpus = MIN(be64toh(report.cpus), 100),
		.kernel = MIN(be64toh(report.kernel), 100),
		.items = be64toh(report.items),
		.retransmits = be64toh(report.retransmits),
	};
	settle(c, server);
	return 0;
}

static struct server *find_sender(struct client *c)
{
	struct server *server;

	for_each_server(server, c)
		if (session_is_from(&c->s, &server->member))
			return server;
	return NULL;
}

static int handle_message(struct client *c)
{
	struct server *server = find_sender(c);
	uint64_t value;
	enum perf_type type = session_parse(&c->s, &value);

	if (server && type == PERF_READY && c->phase == PHASE_BEGINNING) {
		settle(c, server);
		return 0;
	}
	if (server && type == PERF_ECHO && take_echo(c, server, value))
		return 0;
	if (server && type == PERF_REPORT && c->phase == PHASE_ENDING)
		return take_report(c, server, value);

	c->s.ignored++;
	return 0;
}

static int read_records(struct client *c)
{
	enum record record;
	int ret;

	for (int i = 0; i < READS_MAX; i++) {
		ret = session_read(&c->s, &record);
		if (ret || record == RECORD_NONE)
			return ret;

		if (record == RECORD_MESSAGE)
			ret = handle_message(c);
		if (record == RECORD_VIEW)
			ret = handle_view(c);
		if (ret)
			return ret;
	}
	return 0;
}

/* ---- waiting ---- */

static bool is_suspended(const struct client *c)
{
	struct group_status status;

	return !gsock_get_status(c->s.fd, &status, sizeof(status)) &&
	       status.state == GROUP_STATUS_SUSPENDED;
}

/* Report that @server, or else the socket, has made no progress within the timeout. */
static int report_stall(const struct client *c, const struct server *server)
{
	double seconds = c->s.options->timeout_ms / 1000.0;

	if (is_suspended(c))
		return refusal(c->s.cmd, "this node has lost its quorum: see "
					 "gsockctl status");
	if (server)
		return refusal(c->s.cmd,
			       "the server %s has not replied for %g s: see "
			       "gsockctl status, or raise --timeout",
			       server->side->name, seconds);
	return refusal(
		c->s.cmd,
		"no message could be sent for %g s: gsockctl status names "
		"the member that does not read",
		seconds);
}

static int check_progress(const struct client *c, uint64_t now)
{
	const struct server *server;

	for_each_server(server, c)
		if (server->awaited_since &&
		    now > server->awaited_since + timeout_ns(c))
			return report_stall(c, server);

	if (c->blocked_since && now > c->blocked_since + timeout_ns(c))
		return report_stall(c, NULL);
	return 0;
}

/*
 * Wait for a record, for a signal, until @deadline, or until a blocked socket accepts a message.
 * Then handle the records. The wait may end earlier. A first signal during the measurement
 * only shortens it; any other one is an error.
 */
static int await(struct client *c, uint64_t deadline)
{
	short events = c->blocked_since ? POLLIN | POLLOUT : POLLIN;
	unsigned int tolerated_signals = c->phase >= PHASE_SENDING ? 1 : 0;
	uint64_t since = now_ns();
	int ret;

	ret = session_wait(&c->s, events, MIN(deadline, since + WAIT_MAX_NS));
	if (ret)
		return ret;
	if (c->s.signals > tolerated_signals)
		return refusal(c->s.cmd, "interrupted; there is no result");

	c->read_ns = now_ns();
	if (deadline > since)
		c->slept_ns += c->read_ns - since;
	if (c->blocked_since)
		c->interval.blocked_ns += c->read_ns - since;

	ret = read_records(c);
	if (ret)
		return ret;
	return check_progress(c, c->read_ns);
}

/* Try to multicast @len bytes of the buffer. If there is no room, set @c->blocked_since. */
static int try_send(struct client *c, size_t len, uint64_t now)
{
	int err = gsock_send(c->s.fd, c->message, len, c->s.options->order, 0);

	if (err && err != -EAGAIN)
		return session_error(&c->s, err);

	if (!err)
		c->blocked_since = 0;
	else if (!c->blocked_since)
		c->blocked_since = now;
	return 0;
}

/* Enter @phase by a request to all servers, and wait for their replies. */
static int request(struct client *c, enum phase phase, enum perf_type type,
		   uint64_t value)
{
	int ret;

	*c->message = perf_header(type, value);
	for (;;) {
		ret = try_send(c, sizeof(*c->message), now_ns());
		if (ret)
			return ret;
		if (!c->blocked_since)
			break;

		ret = await(c, NEVER);
		if (ret)
			return ret;
	}

	c->phase = phase;
	expect_replies(c, now_ns());
	while (!ret && c->n_awaited)
		ret = await(c, NEVER);
	return ret;
}

/* ---- the phases ---- */

static int find_servers(struct client *c)
{
	const struct perf_options *options = c->s.options;
	uint64_t deadline = now_ns() + timeout_ns(c);
	int ret;

	while ((!c->joined || c->n_servers < options->servers) &&
	       now_ns() < deadline) {
		ret = await(c, deadline);
		if (ret)
			return ret;
	}

	if (!c->joined)
		return refusal(
			c->s.cmd,
			"cannot join the group '%s': see gsockctl status",
			options->group);
	if (!c->n_servers)
		return refusal(
			c->s.cmd,
			"the group '%s' has no server: run gsockctl perf "
			"server on other nodes",
			options->group);
	if (c->n_servers < options->servers)
		return refusal(c->s.cmd, "only %zu of %u servers have joined",
			       c->n_servers, options->servers);
	return 0;
}

/* Store in @ns for how long the group's senders on this node have lacked credit. */
static int read_credit_wait(struct client *c, uint64_t *ns)
{
	struct gsock_rec *group;
	int err = gsock_group_get(c->s.ctx, c->s.options->group, &group);

	if (err)
		return kernel_error(c->s.cmd, c->s.ctx, err);

	*ns = gsock_rec_num(group, GSOCK_A_GROUP_BLOCKED_MS) * NS_PER_MS;
	gsock_rec_free(group);
	return 0;
}

static int begin(struct client *c)
{
	int ret;

	/* From here on, the set of servers must not change. */
	c->phase = PHASE_BEGINNING;
	show_start(&c->s, &c->result);

	ret = request(c, PHASE_BEGINNING, PERF_BEGIN, 0);
	if (ret)
		return ret;
	ret = read_credit_wait(c, &c->start_credit_ns);
	if (ret)
		return ret;
	ret = load_sample_read(&c->start, c->s.ctx);
	if (ret)
		return kernel_error(c->s.cmd, c->s.ctx, ret);

	c->phase = PHASE_SENDING;
	c->interval.blocked_ns = 0;
	c->slept_ns = 0;
	c->start_ns = now_ns();
	return 0;
}

/* Print the current interval, which ends at @now, and start the next. */
static int end_interval(struct client *c, uint64_t now)
{
	struct interval *interval = &c->interval;
	struct load load;
	int err;

	err = load_since(&load, &c->start, c->s.ctx);
	if (err)
		return kernel_error(c->s.cmd, c->s.ctx, err);

	interval->end_ns = now - c->start_ns;
	interval->retransmits = load.retransmits - c->retransmits;
	show_interval(&c->s, interval);

	c->retransmits = load.retransmits;
	c->result.blocked_ns += interval->blocked_ns;
	*interval = (struct interval){ .start_ns = now - c->start_ns };
	return 0;
}

/* Return the time at which the offered rate allows the next message. */
static uint64_t next_due_ns(const struct client *c)
{
	uint64_t sent = c->result.messages;
	uint32_t rate = c->s.options->rate;

	if (!rate)
		return 0;
	return c->start_ns + sent / rate * NS_PER_S +
	       sent % rate * NS_PER_S / rate;
}

static int send_message(struct client *c, uint64_t now)
{
	bool probe = now - c->probed_ns >= c->n_servers * PROBE_GAP_NS;
	int ret;

	*c->message = perf_header(probe ? PERF_PROBE : PERF_DATA, now);
	ret = try_send(c, c->s.options->size, now);
	if (ret || c->blocked_since)
		return ret;

	c->result.messages++;
	c->interval.messages++;
	if (probe) {
		c->n_probes++;
		c->probed_ns = now;
		expect_replies(c, now);
	}
	return 0;
}

static uint64_t read_gap_ns(const struct client *c)
{
	uint64_t gap = MAX(c->rtt_ns / READS_PER_RTT, READ_GAP_MIN_NS);

	return c->n_awaited ? MIN(gap, IDLE_READ_GAP_NS) : IDLE_READ_GAP_NS;
}

/* Send one message, or wait for that until @deadline. */
static int send_or_wait(struct client *c, uint64_t now, uint64_t deadline)
{
	uint64_t due = next_due_ns(c);
	int ret;

	if (due > now)
		return await(c, MIN(due, deadline));

	ret = send_message(c, now);
	if (ret)
		return ret;
	if (c->blocked_since)
		return await(c, deadline);
	if (now >= c->read_ns + read_gap_ns(c))
		return await(c, 0);
	return 0;
}

static int send_all(struct client *c)
{
	uint64_t end = c->start_ns + c->s.options->time_ms * NS_PER_MS;
	uint64_t step = c->s.options->interval_ms * NS_PER_MS;
	uint64_t next_line = c->start_ns + step;
	uint64_t now;
	int ret;

	for (now = c->start_ns; now < end && !c->s.signals; now = now_ns()) {
		if (now < next_line) {
			ret = send_or_wait(c, now, MIN(next_line, end));
		} else {
			ret = end_interval(c, now);
			next_line = now + step - (now - c->start_ns) % step;
		}
		if (ret)
			return ret;
	}

	c->result.interrupted = now < end;
	return end_interval(c, now);
}

static int finish(struct client *c)
{
	struct result *result = &c->result;
	struct load *load = &result->side->load;
	uint64_t credit_ns = 0;
	int ret;

	ret = request(c, PHASE_ENDING, PERF_END, 0);
	if (ret)
		return ret;
	result->duration_ns = now_ns() - c->start_ns;
	result->blocked_ns += c->interval.blocked_ns;

	ret = load_since(load, &c->start, c->s.ctx);
	if (ret)
		return kernel_error(c->s.cmd, c->s.ctx, ret);
	load->busy = 100 - percent_of(c->slept_ns, result->duration_ns);

	ret = read_credit_wait(c, &credit_ns);
	if (ret)
		return ret;
	result->credit_ns = credit_ns - MIN(c->start_credit_ns, credit_ns);

	show_result(&c->s, result);
	return 0;
}

static int measure(struct client *c)
{
	int ret;

	ret = find_servers(c);
	if (ret)
		return ret;
	ret = begin(c);
	if (ret)
		return ret;
	ret = send_all(c);
	if (ret)
		return ret;
	return finish(c);
}

int perf_measure(const struct cmd *cmd, const struct perf_options *options)
{
	struct client *c = check_alloc(calloc(1, sizeof(*c)));
	int ret;

	c->message = check_alloc(calloc(1, options->size));
	wait_until_configured(options->timeout_ms);
	ret = session_open(&c->s, cmd, options, PERF_CLIENT_LABEL);
	if (!ret)
		ret = measure(c);

	session_close(&c->s);
	load_sample_free(&c->start);
	free(c->message);
	free(c->result.side);
	free(c->server);
	free(c);
	return ret;
}
