// SPDX-License-Identifier: GPL-2.0
/* gsock register: serve, read and write the registers of a memory. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>
#include <gsock.h>
#include "cmd.h"
#include "lock/lock.h"
#include "register/register.h"

/* Exit status, as in gsock-register(1). */
enum { EXIT_ABSENT = 3, EXIT_UNKNOWN };

#define TIMEOUT_MS 5000
/* How often a server looks for a change of its report. */
#define REPORT_MS 500
/* status sends this many probes after the first report, at this interval. */
#define PROBES 4
#define PROBE_MS 50
#define SERVERS_MAX 4096

static void check(const struct cmd *cmd, int err)
{
	if (!err)
		return;
	cmd_failed(cmd);
	exit(err == -EINVAL || err == -EMSGSIZE ? EXIT_USAGE :
	     err == -ENOENT			? EXIT_ABSENT :
	     err == -ETIMEDOUT			? EXIT_UNKNOWN :
						  EXIT_REFUSED);
}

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

static void log_change(const struct cmd *cmd, struct gsock_register *r,
		       bool leaving, struct register_info *last)
{
	struct register_info info;

	register_describe(r, &info);
	if (strcmp(info.text, last->text) || info.replica != last->replica)
		cmd_error(cmd, 0, "%s: %s%s",
			  info.replica ? "replica" : "spare", info.text,
			  leaving ? "; a second signal stops this server, and "
				    "may lose the registers" :
				    "");
	*last = info;
}

/* Return the value of an option that is a probability or a share, or 0. */
static double fraction(const struct cmd *cmd, const char *name)
{
	const char *text = cmd_opt(cmd, name);
	char *end = NULL;
	double value = text ? strtod(text, &end) : 0;

	if (text && (*end || !(value > 0 && value < 1)))
		exit(cmd_error(
			cmd, EXIT_USAGE,
			"--%s needs a number between 0 and 1, such as 0.01",
			name));
	return value;
}

static int register_serve(struct cmd *cmd)
{
	struct gsock_register_options options = {
		.quorums = cmd_opt(cmd, "quorums"),
		.capacity = cmd_num(cmd, "capacity", 1, 1000000, 0),
		.refresh_ms = cmd_time(cmd, "refresh", 0),
		.miss = fraction(cmd, "miss"),
		.churn = fraction(cmd, "churn"),
	};
	uint64_t due = kit_now(cmd->loop) + REPORT_MS;
	struct register_info last = {};
	struct gsock_register *r;
	bool leaving = false;
	int err;

	cmd_catch(cmd, SIGTERM);
	cmd_catch(cmd, SIGINT);
	signal(SIGPIPE, SIG_IGN);
	check(cmd, gsock_register_serve(cmd->loop, cmd->argv[0], &options, &r));
	while (!(err = gsock_register_state(r))) {
		if (kit_now(cmd->loop) >= due) {
			log_change(cmd, r, leaving, &last);
			due = kit_now(cmd->loop) + REPORT_MS;
		}
		if (!cmd_step(cmd, REPORT_MS))
			continue;
		if (leaving)
			return cmd_error(cmd, EXIT_REFUSED,
					 "stopped without handing over");
		gsock_register_leave(r);
		leaving = true;
		last.text[0] = 0;
		due = kit_now(cmd->loop) + REPORT_MS;
	}
	if (err == -EPROTOTYPE)
		return cmd_error(cmd, EXIT_REFUSED,
				 "%s; all servers need the same --quorums",
				 gsock_loop_error(cmd->loop));
	return err == -ESHUTDOWN ? EXIT_OK : cmd_failed(cmd);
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
	int err = -EINPROGRESS;

	check(cmd, gsock_register_start_init(client(cmd), replicas,
					     !!cmd_opt(cmd, "force"),
					     timeout(cmd), init_done, &err));
	while (err == -EINPROGRESS)
		cmd_step(cmd, -1);
	check(cmd, err);
	return EXIT_OK;
}

static int register_get(struct cmd *cmd)
{
	char value[GSOCK_REGISTER_VALUE_MAX];
	struct json_object *obj;
	int len;

	len = gsock_register_get(client(cmd), cmd->argv[1], value,
				 timeout(cmd));
	check(cmd, len < 0 ? len : 0);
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
	char input[GSOCK_REGISTER_VALUE_MAX + 1];
	const char *value = cmd->argv[2] ?: input;
	size_t len = cmd->argv[2] ? strlen(value) :
				    fread(input, 1, sizeof(input), stdin);

	if (ferror(stdin))
		return cmd_error(cmd, EXIT_REFUSED,
				 "cannot read the value: %m");
	check(cmd, gsock_register_put(client(cmd), cmd->argv[1], value, len,
				      timeout(cmd)));
	return EXIT_OK;
}

/* ---- status ---- */

static struct server {
	struct kit_addr addr;
	struct group_identity id;
	struct register_info info;
} servers[SERVERS_MAX];
static unsigned int nservers;

/* Return the entry of @addr, or the first that is unused. */
static struct server *find_server(struct kit_addr addr)
{
	struct server *s = servers;

	while (s < servers + nservers && !kit_addr_equal(s->addr, addr))
		s++;
	return s;
}

static void collect(struct gsock_register *r, struct kit_addr from,
		    const struct register_info *info)
{
	struct server *s = find_server(from);

	if (s == servers + SERVERS_MAX)
		return;
	nservers += s == servers + nservers;
	*s = (struct server){ from, .info = *info };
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

	kit_group_name(cmd->loop, "register", cmd->argv[0], group);
	if (!gsock_ctx_new(&ctx))
		gsock_member_list(ctx, group, &members);
	for (m = members; m; m = gsock_rec_next(m)) {
		struct kit_addr addr = { gsock_rec_num(m, GSOCK_A_MEMBER_NODE),
					 gsock_rec_num(m, GSOCK_A_MEMBER_PORT),
					 gsock_rec_num(m, GSOCK_A_MEMBER_INC) };

		if (!gsock_rec_num(m, GSOCK_A_MEMBER_CLIENT) &&
		    find_server(addr) == servers + nservers)
			collect(r, addr, &info);
	}
	gsock_rec_free(members);
	gsock_ctx_free(ctx);
}

static int by_host(const void *a, const void *b)
{
	const struct server *x = a, *y = b;

	return strverscmp(x->id.host, y->id.host) ?:
						    (int)(x->id.pid - y->id.pid);
}

static struct json_object *server_json(const struct server *s)
{
	struct json_object *obj = json_object_new_object();

	json_object_object_add(obj, "host", json_object_new_string(s->id.host));
	json_object_object_add(obj, "node", json_num(s->addr.node));
	json_object_object_add(obj, "pid", json_num(s->id.pid));
	json_object_object_add(obj, "replied",
			       json_object_new_boolean(!!s->info.quorums));
	json_object_object_add(obj, "replica",
			       json_object_new_boolean(s->info.replica));
	json_object_object_add(obj, "registers", json_num(s->info.registers));
	json_object_object_add(obj, "state",
			       json_object_new_string(s->info.text));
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

static int print_status(const struct cmd *cmd)
{
	struct json_object *obj = json_object_new_object();
	struct json_object *list = json_object_new_array();
	const char *quorums = servers->info.quorums->name;
	bool available = false;
	unsigned int i;

	qsort(servers, nservers, sizeof(*servers), by_host);
	for (i = 0; i < nservers; i++) {
		available |= servers[i].info.available;
		json_object_array_add(list, server_json(&servers[i]));
	}
	json_object_object_add(obj, "quorums", json_object_new_string(quorums));
	json_object_object_add(obj, "available",
			       json_object_new_boolean(available));
	json_object_object_add(obj, "servers", list);
	if (cmd->json)
		json_line(obj);
	else
		printf("%s quorums, %savailable\n", quorums,
		       available ? "" : "not ");
	for (i = 0; i < nservers && !cmd->json; i++)
		print_server(&servers[i]);
	return available ? EXIT_OK : EXIT_REFUSED;
}

static bool has_ended(void *r)
{
	return gsock_register_state(r);
}

static int register_status(struct cmd *cmd)
{
	uint64_t start = kit_now(cmd->loop), limit = timeout(cmd);
	struct gsock_register *r = client(cmd);
	struct wbuf probe;
	int probes = 0;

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
		probes += !!nservers;
	}
	collect_silent(cmd, r);
	return print_status(cmd);
}

#define TIMEOUT_OPT                                                      \
	{                                                                \
		"timeout", 't', "TIME", "the longest wait (5s); 0: none" \
	}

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
	  "Have the servers of a new or lost memory begin.", 1, 1, init_opts },
	{ "get", register_get, "NAME KEY", "Print the value of a register.", 2,
	  2, client_opts },
	{ "put", register_put, "NAME KEY [VALUE]",
	  "Write a register; the default value is standard input.", 2, 3,
	  client_opts },
	{ "status", register_status, "NAME",
	  "List the servers, and what they wait for.", 1, 1, client_opts },
	{}
};

NOUN("register", NULL, "read and write shared registers in memory", verbs);
