// SPDX-License-Identifier: GPL-2.0
/*
 * The receiving side of gsockctl perf; see protocol.h. Its client is the oldest member with
 * a client's label, and it ignores everybody else. It never waits for that client: a reply
 * that cannot be sent is kept until it can, or until the next one replaces it.
 */
#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <sys/param.h>
#include "perf/server.h"
#include "perf/load.h"
#include "args.h"
#include "print.h"
#include "wait.h"

/* A server that is never idle checks for signals after this many records. */
#define RECORDS_PER_CHECK 256
/*
 * During a measurement one wait lasts at most this long. If it returns later, the process
 * was stopped or not scheduled, and the excess does not count as idle time.
 */
#define WAIT_MAX_NS (10 * NS_PER_MS)
/* With --rate, the server may be this far ahead of its schedule, or catch up on as much. */
#define PACE_SLACK_NS NS_PER_MS

/**
 * struct server - state of gsockctl perf server
 * @s: its membership
 * @joined: it has read a view
 * @done: with --once, its client has left
 * @client: the current client; its node is 0 if there is none
 * @client_name: its name
 * @counting: it has read BEGIN, but not yet END
 * @messages: messages read since BEGIN
 * @start_ns: time of BEGIN
 * @start: the load counters at that time
 * @idle_ns: total of the waits for messages since then
 * @next_read_ns: with --rate, when the next message is due
 * @reply: the reply that has yet to be sent
 * @reply_len: its length, or 0
 */
struct server {
	struct session s;
	bool joined;
	bool done;
	struct group_member client;
	char client_name[NAME_TEXT_MAX];
	bool counting;
	uint64_t messages;
	uint64_t start_ns;
	struct load_sample start;
	uint64_t idle_ns;
	uint64_t next_read_ns;
	struct perf_report reply;
	size_t reply_len;
};

/* ---- output ---- */

static void show_ready(const struct server *server)
{
	const char *group = server->s.options->group;
	struct json_object *obj;

	if (server->s.cmd->json) {
		obj = json_object_new_object();
		json_add_str(obj, "event", "ready");
		json_add_str(obj, "group", group);
		json_line(obj);
	} else {
		printf("waiting for clients in the group '%s'\n", group);
	}
	fflush(stdout);
}

static void show_run(const struct server *server, bool complete)
{
	uint64_t elapsed_ns = now_ns() - server->start_ns;
	struct json_object *obj;

	if (server->s.cmd->json) {
		obj = json_object_new_object();
		json_add_str(obj, "event", "run");
		json_add_str(obj, "client", server->client_name);
		json_add_num(obj, "messages", server->messages);
		json_add_num(obj, "duration_ns", elapsed_ns);
		json_add_bool(obj, "complete", complete);
		json_line(obj);
	} else {
		printf("%s: %" PRIu64 " messages in %.2f s%s\n",
		       server->client_name, server->messages,
		       (double)elapsed_ns / NS_PER_S,
		       complete ? "" : "; the client left before the end");
	}
	fflush(stdout);
}

/* ---- replies ---- */

static void set_reply(struct server *server, enum perf_type type,
		      uint64_t value)
{
	server->reply.header = perf_header(type, value);
	server->reply_len = sizeof(server->reply.header);
}

static int send_reply(struct server *server)
{
	struct sockaddr_group to;
	int err;

	if (!server->reply_len)
		return 0;

	err = gsock_member_addr(server->s.fd, &server->client, &to);
	if (!err)
		err = gsock_send_to(server->s.fd, &to, &server->reply,
				    server->reply_len, GROUP_ORDER_FIFO, 0);
	if (err == -EAGAIN)
		return 0;

	/* If the client has left, the next view says so. */
	server->reply_len = 0;
	if (err && err != -EHOSTUNREACH)
		return session_error(&server->s, err);
	return 0;
}

/* ---- a measurement ---- */

static int begin_run(struct server *server)
{
	int err = load_sample_read(&server->start, server->s.ctx);

	if (err)
		return kernel_error(server->s.cmd, server->s.ctx, err);

	server->counting = true;
	server->messages = 0;
	server->idle_ns = 0;
	server->start_ns = now_ns();
	set_reply(server, PERF_READY, 0);
	return 0;
}

static int end_run(struct server *server)
{
	uint64_t elapsed_ns = now_ns() - server->start_ns;
	struct load load;
	int err;

	err = load_since(&load, &server->start, server->s.ctx);
	if (err)
		return kernel_error(server->s.cmd, server->s.ctx, err);

	server->reply = (struct perf_report){
		.header = perf_header(PERF_REPORT, server->messages),
		.busy = htobe64(100 - percent_of(server->idle_ns, elapsed_ns)),
		.cpus = htobe64(load.cpus),
		.kernel = htobe64(load.kernel),
		.items = htobe64(load.items),
		.retransmits = htobe64(load.retransmits),
	};
	server->reply_len = sizeof(server->reply);
	server->counting = false;
	show_run(server, true);
	return 0;
}

/* With --rate, take as long for a message as an application of that speed would. */
static int pace(struct server *server)
{
	uint32_t rate = server->s.options->rate;
	uint64_t now;

	if (!rate)
		return 0;

	now = now_ns();
	server->next_read_ns = MAX(server->next_read_ns, now - PACE_SLACK_NS);
	server->next_read_ns += NS_PER_S / rate;
	if (server->next_read_ns < now + PACE_SLACK_NS)
		return 0;
	return session_wait(&server->s, 0, server->next_read_ns);
}

static int handle_message(struct server *server)
{
	uint64_t value;
	enum perf_type type = session_parse(&server->s, &value);
	int ret;

	if (type == PERF_INVALID ||
	    !session_is_from(&server->s, &server->client)) {
		server->s.ignored++;
		return 0;
	}
	if (type == PERF_BEGIN)
		return begin_run(server);

	/* This server has joined in the middle of a measurement. */
	if (!server->counting)
		return 0;

	if (type == PERF_END)
		return end_run(server);
	if (type != PERF_DATA && type != PERF_PROBE) {
		server->s.ignored++;
		return 0;
	}

	server->messages++;
	ret = pace(server);
	if (ret)
		return ret;

	if (type == PERF_PROBE)
		set_reply(server, PERF_ECHO, value);
	return 0;
}

/* Return the oldest client in the view that was read, or a member of node 0. */
static struct group_member oldest_client(struct session *s)
{
	unsigned int n;
	const struct group_member *members = gsock_rx_members(s->rx, &n);

	for (unsigned int i = 0; i < n; i++)
		if (session_has_label(s, &members[i], PERF_CLIENT_LABEL))
			return members[i];
	return (struct group_member){};
}

static void handle_view(struct server *server)
{
	struct group_member client = oldest_client(&server->s);

	if (!server->joined)
		show_ready(server);
	server->joined = true;
	if (same_member(&client, &server->client))
		return;

	if (server->counting)
		show_run(server, false);
	if (server->s.options->once && server->start_ns)
		server->done = true;

	server->counting = false;
	server->reply_len = 0;
	server->client = client;
	if (client.node)
		session_name(&server->s, &client, server->client_name);
}

/* ---- main loop ---- */

static int wait_idle(struct server *server)
{
	short events = server->reply_len ? POLLIN | POLLOUT : POLLIN;
	uint64_t since = now_ns();
	uint64_t waited_ns;
	int ret;

	if (!server->counting)
		return session_wait(&server->s, events, NEVER);

	ret = session_wait(&server->s, events, since + WAIT_MAX_NS);
	waited_ns = now_ns() - since;
	server->idle_ns += MIN(waited_ns, WAIT_MAX_NS);
	return ret;
}

/* Handle one record, or wait for one. */
static int step(struct server *server)
{
	enum record record;
	int ret;

	ret = send_reply(server);
	if (ret)
		return ret;
	ret = session_read(&server->s, &record);
	if (ret)
		return ret;

	if (record == RECORD_NONE)
		return wait_idle(server);
	if (record == RECORD_MESSAGE)
		return handle_message(server);
	if (record == RECORD_VIEW)
		handle_view(server);
	return 0;
}

int perf_serve(const struct cmd *cmd, const struct perf_options *options)
{
	struct server server = {};
	unsigned int steps = 0;
	int ret;

	wait_until_configured(-1);
	ret = session_open(&server.s, cmd, options, PERF_SERVER_LABEL);
	while (!ret && !server.s.signals && !server.done) {
		if (++steps % RECORDS_PER_CHECK)
			ret = step(&server);
		else
			ret = session_wait(&server.s, 0, 0);
	}

	load_sample_free(&server.start);
	session_close(&server.s);
	return ret;
}
