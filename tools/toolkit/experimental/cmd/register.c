// SPDX-License-Identifier: GPL-2.0
/*
 * gsock register: serve, read and write the registers of a memory.
 *
 * A memory is a named set of registers that its servers keep in RAM. A replica
 * is a server that holds registers, and the others are spares. Each server
 * replies to a probe with its report, which has its role and what it waits for.
 * To hand over is to pass the registers on before stopping.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>
#include <gsock/admin.h>
#include "cmd.h"
#include "lock/lock.h"
#include "register/register.h"
#include "experiments.h"

/* Exit status, as in gsock-register(1). */
enum { EXIT_ABSENT = 3, EXIT_UNKNOWN };

#define TIMEOUT_MS 5000
/* How often a server looks for a change of its report. */
#define REPORT_MS 500
/* status sends this many probes after the first report, at this interval. */
#define PROBES 4
#define PROBE_MS 50
#define SERVERS_MAX 4096
#define CAPACITY_MAX 1000000

/* Unless @err is 0, print the library's message and exit. */
static void check(const struct cmd *cmd, int err)
{
	if (!err)
		return;

	cmd_failed(cmd);
	switch (err) {
	case -EINVAL:
	case -EMSGSIZE:
		exit(EXIT_USAGE);
	case -ENOENT:
		exit(EXIT_ABSENT);
	case -ETIMEDOUT:
		exit(EXIT_UNKNOWN);
	default:
		exit(EXIT_REFUSED);
	}
}

/* Return --timeout in milliseconds. The user's 0 means no limit, for which this is -1. */
static int timeout(const struct cmd *cmd)
{
	return cmd_time(cmd, "timeout", TIMEOUT_MS) ?: -1;
}

static struct gsock_register *client(struct cmd *cmd)
{
	struct gsock_register *r;

	check(cmd, gsock_register_open(cmd->loop, cmd->argv[0], &r));
	return r;
}

/* ---- serve ---- */

/* Log the role and the state of the server, if they differ from @last. Update @last. */
static void log_change(const struct cmd *cmd, struct gsock_register *r,
		       bool leaving, struct register_info *last)
{
	struct register_info info;
	const char *hint = "";

	if (leaving)
		hint = "; a second signal stops this server, and may lose the "
		       "registers";

	register_describe(r, &info);
	if (strcmp(info.text, last->text) || info.replica != last->replica)
		cmd_error(cmd, 0, "%s: %s%s",
			  info.replica ? "replica" : "spare", info.text, hint);
	*last = info;
}

/* Return the value of an option that is a probability or a share, or 0 if it is absent. */
static double fraction(const struct cmd *cmd, const char *name)
{
	const char *text = cmd_opt(cmd, name);
	double value;
	char *end;

	if (!text)
		return 0;

	value = strtod(text, &end);
	if (!*end && value > 0 && value < 1)
		return value;

	exit(cmd_error(cmd, EXIT_USAGE,
		       "--%s needs a number between 0 and 1, such as 0.01",
		       name));
}

/* Report the state @err in which a server has ended, and return the exit status. */
static int serve_status(const struct cmd *cmd, int err)
{
	switch (err) {
	case -ESHUTDOWN: /* it has handed over and left */
		return EXIT_OK;
	case -EPROTOTYPE:
		return cmd_error(cmd, EXIT_REFUSED,
				 "%s; all servers need the same --quorums",
				 gsock_loop_error(cmd->loop));
	default:
		return cmd_failed(cmd);
	}
}

static int register_serve(struct cmd *cmd)
{
	struct gsock_register_options options = {
		.quorums = cmd_opt(cmd, "quorums"),
		.capacity = cmd_num(cmd, "capacity", 1, CAPACITY_MAX, 0),
		.refresh_ms = cmd_time(cmd, "refresh", 0),
		.miss = fraction(cmd, "miss"),
		.churn = fraction(cmd, "churn"),
	};
	uint64_t next_report = kit_now(cmd->loop) + REPORT_MS;
	struct register_info last = {};
	struct gsock_register *r;
	bool leaving = false;

	cmd_catch(cmd, SIGTERM);
	cmd_catch(cmd, SIGINT);
	signal(SIGPIPE, SIG_IGN);
	check(cmd, gsock_register_serve(cmd->loop, cmd->argv[0], &options, &r));

	for (;;) {
		int err = gsock_register_state(r);
		int sig;

		if (err)
			return serve_status(cmd, err);

		if (kit_now(cmd->loop) >= next_report) {
			log_change(cmd, r, leaving, &last);
			next_report = kit_now(cmd->loop) + REPORT_MS;
		}

		/* The first signal starts the handover, and the second abandons it. */
		sig = cmd_step(cmd, REPORT_MS);
		if (!sig)
			continue;
		if (leaving)
			return cmd_error(cmd, EXIT_REFUSED,
					 "stopped without handing over");
		gsock_register_leave(r);
		leaving = true;

		/* If the handover takes long, log the state even if it is unchanged. */
		last.text[0] = 0;
		next_report = kit_now(cmd->loop) + REPORT_MS;
	}
}

/* ---- init, get and put ---- */

static void init_done(void *err, const struct gsock_register_result *result)
{
	*(int *)err = result->error;
}

static int register_init(struct cmd *cmd)
{
	unsigned int replicas =
		cmd_num(cmd, "replicas", 1, GSOCK_REGISTER_REPLICAS_MAX, 0);
	bool force = cmd_opt(cmd, "force");
	int timeout_ms = timeout(cmd);
	int err = -EINPROGRESS;

	check(cmd, gsock_register_start_init(client(cmd), replicas, force,
					     timeout_ms, init_done, &err));
	while (err == -EINPROGRESS)
		cmd_step(cmd, -1);

	check(cmd, err);
	return EXIT_OK;
}

static int register_get(struct cmd *cmd)
{
	char value[GSOCK_REGISTER_VALUE_MAX];
	int timeout_ms = timeout(cmd);
	struct json_object *obj;
	int len;

	len = gsock_register_get(client(cmd), cmd->argv[1], value, timeout_ms);
	if (len < 0)
		check(cmd, len);

	if (cmd->json) {
		obj = json_object_new_object();
		json_bytes(obj, value, len);
		json_line(obj);
	} else if (isatty(STDOUT_FILENO)) {
		print_safe(value, len);
		putchar('\n');
	} else {
		fwrite(value, 1, len, stdout);
	}
	return EXIT_OK;
}

static int register_put(struct cmd *cmd)
{
	/* With one byte more than is allowed, the library rejects input that is too long. */
	char input[GSOCK_REGISTER_VALUE_MAX + 1];
	const char *value = cmd->argv[2];
	int timeout_ms;
	size_t len;

	if (value) {
		len = strlen(value);
	} else {
		value = input;
		len = fread(input, 1, sizeof(input), stdin);
		if (ferror(stdin))
			return cmd_error(cmd, EXIT_REFUSED,
					 "cannot read the value: %m");

		/* A command that has failed in a pipeline must not erase the value. */
		if (!len)
			return cmd_error(
				cmd, EXIT_USAGE,
				"there is no VALUE, and standard input is "
				"empty: for an empty value, write ''");
	}

	timeout_ms = timeout(cmd);
	check(cmd, gsock_register_put(client(cmd), cmd->argv[1], value, len,
				      timeout_ms));
	return EXIT_OK;
}

/* ---- status ---- */

/* The servers that status has found. @info.quorums is NULL if one has not replied. */
static struct server {
	struct kit_addr addr;
	struct group_identity id;
	struct register_info info;
} servers[SERVERS_MAX];
static unsigned int nservers;

/* Return the entry of @addr, or NULL. */
static struct server *find_server(struct kit_addr addr)
{
	unsigned int i;

	for (i = 0; i < nservers; i++)
		if (kit_addr_equal(servers[i].addr, addr))
			return &servers[i];
	return NULL;
}

/* Record the report of the server @from, in place of any earlier one. */
static void collect(struct gsock_register *r, struct kit_addr from,
		    const struct register_info *info)
{
	struct server *s = find_server(from);

	if (!s) {
		if (nservers == SERVERS_MAX)
			return;
		s = &servers[nservers++];
	}

	*s = (struct server){ .addr = from, .info = *info };
	if (kit_identity(r->dgram, from, &s->id) || !*s->id.host)
		sprintf(s->id.host, "node-%u", from.node);
}

/* Add the members of the group that have not replied, without a quorum system. */
static void collect_silent(const struct cmd *cmd, struct gsock_register *r)
{
	struct register_info info = {
		.text = "does not reply, and may hold operations up: continue "
			"or end the process, or reconnect its node",
	};
	struct gsock_rec *members = NULL, *m;
	char group[GROUP_NAME_MAX + 1];
	struct gsock_ctx *ctx = NULL;

	/* If the members cannot be listed, the status shows only those that replied. */
	kit_group_name(cmd->loop, "register", cmd->argv[0], group);
	if (!gsock_ctx_new(&ctx))
		gsock_member_list(ctx, group, &members);

	for (m = members; m; m = gsock_rec_next(m)) {
		bool is_client = gsock_rec_num(m, GSOCK_A_MEMBER_CLIENT);
		struct kit_addr addr = {
			.node = gsock_rec_num(m, GSOCK_A_MEMBER_NODE),
			.port = gsock_rec_num(m, GSOCK_A_MEMBER_PORT),
			.inc = gsock_rec_num(m, GSOCK_A_MEMBER_INC),
		};

		if (!is_client && !find_server(addr))
			collect(r, addr, &info);
	}

	gsock_rec_free(members);
	gsock_ctx_free(ctx);
}

static int by_host(const void *a, const void *b)
{
	const struct server *x = a, *y = b;
	int order = strverscmp(x->id.host, y->id.host);

	if (order)
		return order;
	return (int)(x->id.pid - y->id.pid);
}

static struct json_object *server_json(const struct server *s)
{
	struct json_object *obj = json_object_new_object();

	json_add_text(obj, "host", s->id.host);
	json_add_num(obj, "node", s->addr.node);
	json_add_num(obj, "pid", s->id.pid);
	json_add_bool(obj, "replied", s->info.quorums != NULL);
	json_add_bool(obj, "replica", s->info.replica);
	json_add_num(obj, "registers", s->info.registers);
	json_add_text(obj, "state", s->info.text);
	return obj;
}

static void print_server(const struct server *s)
{
	print_safe(s->id.host, strlen(s->id.host));
	printf("  pid %u  ", s->id.pid);
	if (s->info.quorums)
		printf("%-7s  %u registers  ",
		       s->info.replica ? "replica" : "spare",
		       s->info.registers);
	print_safe(s->info.text, strlen(s->info.text));
	putchar('\n');
}

static void print_status_json(const char *quorums, bool available)
{
	struct json_object *obj = json_object_new_object();
	struct json_object *list = json_object_new_array();
	unsigned int i;

	for (i = 0; i < nservers; i++)
		json_object_array_add(list, server_json(&servers[i]));

	json_add_text(obj, "quorums", quorums);
	json_add_bool(obj, "available", available);
	json_object_object_add(obj, "servers", list);
	json_line(obj);
}

/* Print the servers that were collected, and return the exit status. */
static int print_status(const struct cmd *cmd)
{
	/* Until the entries are sorted, the first is of a server that has replied. */
	const char *quorums = servers[0].info.quorums->name;
	bool available = false;
	unsigned int i;

	qsort(servers, nservers, sizeof(*servers), by_host);
	for (i = 0; i < nservers; i++)
		if (servers[i].info.available)
			available = true;

	if (cmd->json) {
		print_status_json(quorums, available);
	} else {
		printf("%s quorums, %s\n", quorums,
		       available ? "available" : "not available");
		for (i = 0; i < nservers; i++)
			print_server(&servers[i]);
	}
	return available ? EXIT_OK : EXIT_REFUSED;
}

static bool has_ended(void *r)
{
	return gsock_register_state(r);
}

static int register_status(struct cmd *cmd)
{
	uint64_t start = kit_now(cmd->loop);
	uint64_t limit = timeout(cmd); /* -1 becomes the greatest time */
	struct gsock_register *r = client(cmd);
	struct wbuf probe;
	int probes = 0;

	/* Probes and their replies are datagrams, which may be lost. */
	r->on_info = collect;
	while (probes < PROBES) {
		if (!nservers && kit_now(cmd->loop) - start > limit)
			return cmd_error(cmd, EXIT_REFUSED,
					 "no server has replied; see 'gsockctl "
					 "status' and 'gsockctl member show "
					 "register:%s'",
					 cmd->argv[0]);

		probe = register_datagram(r, REGISTER_MSG_PROBE);
		register_send(r, NULL, &probe);
		kit_wait(cmd->loop, has_ended, r, PROBE_MS);
		check(cmd, gsock_register_state(r));

		if (nservers)
			probes++;
	}

	collect_silent(cmd, r);
	return print_status(cmd);
}

#define TIMEOUT_OPT { "timeout", 't', "TIME", "the longest wait (5s); 0: none" }

static const struct opt serve_opts[] = {
	{ "quorums", 0, "SYSTEM", "the quorum system (majority)" },
	{ "capacity", 0, "N", "square: operations/s of a server (1000)" },
	{ "miss", 0, "P", "timed: probability of missing a write (0.001)" },
	{ "churn", 0, "SHARE", "timed: replaced between refreshes (0.1)" },
	{ "refresh", 0, "TIME", "timed: longest time between refreshes (1m)" },
	{}
};

static const struct opt init_opts[] = {
	{ "replicas", 0, "N", "servers that hold the registers (3)" },
	{ "force", 0, NULL, "continue without a quorum; may lose writes" },
	TIMEOUT_OPT,
	{}
};

static const struct opt client_opts[] = { TIMEOUT_OPT, {} };

static const struct verb verbs[] = {
	{ "serve", register_serve, "NAME",
	  "Hold the registers of a memory, and hand them over at SIGTERM.", 1,
	  1, serve_opts },
	{ "init", register_init, "NAME",
	  "Have the servers of a new or lost memory begin.", 1, 1, init_opts,
	  .destructive = true },
	{ "get", register_get, "NAME KEY", "Print the value of a register.", 2,
	  2, client_opts },
	{ "put", register_put, "NAME KEY [VALUE]",
	  "Write a register; the default value is standard input.", 2, 3,
	  client_opts },
	{ "status", register_status, "NAME",
	  "List the servers, and what they wait for.", 1, 1, client_opts },
	{}
};

EXPERIMENT(register, verbs);
