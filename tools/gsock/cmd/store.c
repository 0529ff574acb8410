// SPDX-License-Identifier: GPL-2.0
/* gsock store: run and administer the replicas of a store; see gsock-store(1). */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>
#include <gsock.h>
#include "client/client.h"
#include "client/protocol.h"
#include "cmd.h"
#include "shards.h"
#include "store_metrics.h"
#include "kv/kv.h"
#include "port/loop.h"
#include "replica/rsm.h"

#define STATUS_TIMEOUT_MS 3000
#define CHANGE_TIMEOUT_MS 30000
/* A replica that waits for less than this does not log the reason. */
#define QUIET_MS 300
#define TEXT_MAX STORE_ERRMSG_MAX

/* ---- serve ---- */

/**
 * struct server - the process of a replica
 * @cmd: the command line
 * @kv: the replica
 * @quiet: delays the next line of the log
 * @logged: the value of rsm_errmsg() in the last line
 * @error: the replica has stopped
 */
struct server {
	struct cmd *cmd;
	struct kv *kv;
	struct kit_timer quiet;
	char logged[TEXT_MAX];
	int error;
};

static void log_state(struct kit_timer *timer)
{
	struct server *s = container_of(timer, struct server, quiet);
	const struct rsm *rsm = kv_rsm(s->kv);
	const char *store = s->cmd->argv[0], *why = rsm_errmsg(rsm);
	struct json_object *line;

	if (!strcmp(why, s->logged))
		return;
	snprintf(s->logged, sizeof(s->logged), "%s", why);
	if (s->cmd->json) {
		line = json_object_new_object();
		json_object_object_add(line, "why",
				       json_object_new_string(why));
		json_object_object_add(line, "index", json_num(rsm_index(rsm)));
		json_object_object_add(line, "received_bytes",
				       json_num(rsm_received(rsm)));
		json_line(line);
	} else if (*why) {
		printf("%s waits: %s\n", store, why);
	} else {
		printf("%s serves at index %" PRIu64 "; last transfer: %" PRIu64
		       " bytes\n",
		       store, rsm_index(rsm), rsm_received(rsm));
	}
	fflush(stdout);
}

static void changed(void *arg, int error)
{
	struct server *s = arg;

	if (error) {
		s->error = error;
		cmd_failed(s->cmd);
	} else if (!*rsm_errmsg(kv_rsm(s->kv))) {
		log_state(&s->quiet);
	} else if (!s->quiet.pending) {
		kit_timer_start(s->cmd->loop, &s->quiet, QUIET_MS);
	}
}

/* Starting again cannot help against a wrong setting or a wrong disk. */
static int exit_status(int err)
{
	return err == -EINVAL || err == -EMEDIUMTYPE || err == -EUCLEAN ||
			       err == -ESTALE ?
		       EXIT_USAGE :
		       EXIT_REFUSED;
}

static int store_serve(struct cmd *cmd)
{
	struct gsock_replica_config config = {
		.size = sizeof(config),
		.store = cmd->argv[0],
		.dir = cmd->argv[1],
		.name = cmd_opt(cmd, "name"),
		.retain = cmd_num(cmd, "retain", 1, INT64_MAX, 0),
		.flags = cmd_opt(cmd, "wait-all") ? GSOCK_REPLICA_WAIT_ALL : 0,
	};
	struct server s = { cmd, .quiet.fn = log_state, .logged = "?" };
	int fd, err;

	if (*config.store == '/' || *config.store == '.')
		return cmd_error(cmd, EXIT_USAGE,
				 "'%s' looks like a directory: write the name "
				 "of the store first",
				 config.store);
	/* The replica creates its database before its socket. */
	fd = gsock_open(SOCK_CLOEXEC);
	if (fd == -EAFNOSUPPORT)
		return cmd_error(cmd, EXIT_REFUSED, KIT_NO_MODULE);
	if (fd >= 0)
		close(fd);
	/* Neither a closed log nor a limit on the file size is to kill the replica. */
	signal(SIGPIPE, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN);
	err = kv_serve(cmd->loop, &config, changed, &s, &s.kv);
	if (err) {
		cmd_failed(cmd);
		return exit_status(err);
	}
	cmd_catch(cmd, SIGTERM);
	cmd_catch(cmd, SIGINT);
	kit_timer_start(cmd->loop, &s.quiet, QUIET_MS);
	while (!s.error && !cmd_step(cmd, -1))
		;
	kit_timer_stop(cmd->loop, &s.quiet);
	kv_free(s.kv);
	return s.error ? exit_status(s.error) : EXIT_OK;
}

/* ---- requests ---- */

/* Send a request of the operator. The caller frees @reply->data. */
static int request(struct cmd *cmd, struct gsock_client *client,
		   enum store_admin op, int timeout_ms, struct rbuf *reply)
{
	struct wbuf b = {};
	void *data = NULL;
	int err;

	put_num(&b, op, 1);
	put_text(&b, cmd->argv[1] ?: "");
	check_alloc(b.failed ? NULL : b.data);
	*reply = (struct rbuf){};
	err = gsock_call(client, b.data, b.len, KIT_CALL_ADMIN, timeout_ms,
			 &data, &reply->len);
	reply->data = data;
	free(b.data);
	return err;
}

/* Return the id of a store or a disk as a string, since it may exceed 2^53. */
static struct json_object *decode_id(struct rbuf *b)
{
	char id[17];

	snprintf(id, sizeof(id), "%016" PRIx64, get_num(b, 8));
	return json_object_new_string(id);
}

static struct json_object *decode_status(struct rbuf b)
{
	struct json_object *status = json_object_new_object(), *replica;
	struct json_object *replicas = json_object_new_array();

	json_object_object_add(status, "why",
			       json_object_new_string(get_text(&b, TEXT_MAX)));
	json_object_object_add(status, "id", decode_id(&b));
	json_object_object_add(status, "term", json_num(get_num(&b, 4)));
	json_object_object_add(status, "index", json_num(get_num(&b, 8)));
	json_object_object_add(status, "replicas", replicas);
	while (b.len && !b.failed) {
		replica = json_object_new_object();
		json_object_object_add(
			replica, "name",
			json_object_new_string(get_text(&b, TEXT_MAX)));
		json_object_object_add(replica, "spare",
				       json_object_new_boolean(get_num(&b, 1)));
		json_object_object_add(
			replica, "state",
			json_object_new_string(get_text(&b, TEXT_MAX)));
		json_object_object_add(replica, "term",
				       json_num(get_num(&b, 4)));
		json_object_object_add(replica, "index",
				       json_num(get_num(&b, 8)));
		json_object_object_add(replica, "disk", decode_id(&b));
		json_object_array_add(replicas, replica);
	}
	return status;
}

static const char *field(struct json_object *obj, const char *key)
{
	return json_object_get_string(json_object_object_get(obj, key));
}

/* A store that serves has no "why", although it may be one failure from stopping. */
static void print_absent(const char *store, struct json_object *list)
{
	struct json_object *replica;
	size_t i;

	for (i = 0; i < json_object_array_length(list); i++) {
		replica = json_object_array_get_idx(list, i);
		if (!strcmp(field(replica, "state"), "absent"))
			printf("%s is absent, so fewer failures are tolerated: "
			       "see 'gsockctl why HOST', and on that host "
			       "'journalctl -u gsock-store@%s'\n",
			       field(replica, "name"), store);
	}
}

static void print_status(const char *store, struct json_object *status)
{
	static const char *const titles[] = { "REPLICA", "ROLE",  "STATE",
					      "TERM",	 "INDEX", "DISK" };
	const size_t columns = sizeof(titles) / sizeof(*titles);
	struct json_object *list = json_object_object_get(status, "replicas");
	const char *why = field(status, "why"), *disk;
	size_t i, n = json_object_array_length(list);
	struct table *table = table_new(columns);
	struct json_object *replica;
	bool known;

	if (*why)
		printf("%s waits: %s\n", store, why);
	else
		printf("%s serves: id %s, term %s, index %s\n", store,
		       field(status, "id"), field(status, "term"),
		       field(status, "index"));
	for (i = 0; i < columns && n; i++)
		table_cell(table, "%s", titles[i]);
	for (i = 0; i < n; i++) {
		replica = json_object_array_get_idx(list, i);
		table_cell(table, "%s", field(replica, "name"));
		table_cell(table, "%s",
			   *field(replica, "spare") == 't' ? "spare" : "voter");
		table_cell(table, "%s", field(replica, "state"));
		/* The disk is empty, or the replica has not described it. */
		known = strcmp(field(replica, "term"), "0");
		table_cell(table, "%s", known ? field(replica, "term") : "-");
		table_cell(table, "%s", known ? field(replica, "index") : "-");
		disk = field(replica, "disk");
		table_cell(table, "%s", strtoull(disk, NULL, 16) ? disk : "-");
	}
	table_print(table);
	if (!*why)
		print_absent(store, list);
	json_object_put(status);
}

/* Return the status as gsock-store(1) describes it under JSON, or NULL on failure. */
static struct json_object *get_status(struct cmd *cmd)
{
	int timeout_ms = cmd_time(cmd, "timeout", STATUS_TIMEOUT_MS), err;
	struct gsock_client *client;
	struct json_object *status;
	struct rbuf reply;
	void *pong = NULL;
	const char *why;

	if (kit_client_new(cmd->loop, cmd->argv[0], NULL, &client))
		return NULL;
	err = request(cmd, client, STORE_STATUS, timeout_ms, &reply);
	if (err && err != -ECONNREFUSED && err != -ETIMEDOUT)
		return NULL;
	status = decode_status(rbuf_of(reply.data, reply.len));
	free((void *)reply.data);
	/* One replica has told what it believes. Only a majority can confirm that. */
	if (!err && !*field(status, "why"))
		err = gsock_call(client, "", 0, KIT_CALL_PING, timeout_ms,
				 &pong, &reply.len);
	free(pong);
	why = gsock_client_errmsg(client);
	if (err)
		json_object_object_add(
			status, "why",
			json_object_new_string(
				*why ? why :
				       "no majority replies in time; "
				       "see 'gsockctl status'"));
	json_object_object_add(status, "serves",
			       json_object_new_boolean(!*field(status, "why")));
	gsock_client_free(client);
	return status;
}

static int store_status(struct cmd *cmd)
{
	struct json_object *status = get_status(cmd);
	bool serves;

	if (!status)
		return cmd_failed(cmd);
	serves = !*field(status, "why");
	if (cmd->json)
		json_show(status);
	else
		print_status(cmd->argv[0], status);
	return serves ? EXIT_OK : EXIT_REFUSED;
}

static int store_metrics(struct cmd *cmd)
{
	struct json_object *status = get_status(cmd);
	int ret = status ? EXIT_OK : cmd_failed(cmd);

	ret = store_metrics_write(cmd, status) ?: ret;
	json_object_put(status);
	return ret;
}

static int change(struct cmd *cmd, enum store_admin op)
{
	int timeout_ms = cmd_time(cmd, "timeout", CHANGE_TIMEOUT_MS);
	const char *store = cmd->argv[0], *replicas;
	struct gsock_client *client;
	struct json_object *result;
	struct rbuf reply, b;

	if (kit_client_new(cmd->loop, store, NULL, &client) ||
	    request(cmd, client, op, timeout_ms, &reply))
		return cmd_failed(cmd);
	b = reply;
	replicas = get_text(&b, TEXT_MAX);
	if (cmd->json) {
		result = json_object_new_object();
		json_object_object_add(result, "replicas",
				       json_object_new_string(replicas));
		json_show(result);
	} else if (op == STORE_FORCE) {
		printf("%s now has only the replica %s. Start each other "
		       "replica "
		       "with an empty directory,\nand run 'gsock store add %s "
		       "REPLICA' for it.\n",
		       store, replicas, store);
	} else {
		printf("%s now has the replicas %s\n", store, replicas);
	}
	free((void *)reply.data);
	gsock_client_free(client);
	return EXIT_OK;
}

static int store_create(struct cmd *cmd)
{
	return change(cmd, STORE_CREATE);
}

static int store_add(struct cmd *cmd)
{
	return change(cmd, STORE_ADD);
}

static int store_remove(struct cmd *cmd)
{
	return change(cmd, STORE_REMOVE);
}

static int store_force(struct cmd *cmd)
{
	return change(cmd, STORE_FORCE);
}

static const struct opt serve_opts[] = {
	{ "name", 'n', "REPLICA", "the name of this replica (the host name)" },
	{ "retain", 0, "N", "log entries to keep (100000)" },
	{ "wait-all", 0, NULL, "after an outage, wait for all replicas" },
	{}
};

static const struct opt request_opts[] = {
	{ "timeout", 't', "TIME", "give up after this time" }, {}
};

static const struct opt metrics_opts[] = {
	{ "dir", 'd', "DIR", "also measure the replica in this directory" },
	{ "output", 'o', "FILE", "replace this file atomically" },
	{ "timeout", 't', "TIME", "give up after this time" },
	{}
};

static const struct verb verbs[] = {
	{ "serve", store_serve, "STORE DIR",
	  "Run a replica, with its database in DIR.", 2, 2, serve_opts },
	{ "create", store_create, "STORE REPLICA,...",
	  "Make a new, empty store of these running replicas.", 2, 2,
	  request_opts },
	{ "status", store_status, "STORE",
	  "Show the replicas, and what the store waits for.", 1, 1,
	  request_opts },
	{ "metrics", store_metrics, "STORE", "Print metrics for Prometheus.", 1,
	  1, metrics_opts },
	{ "add", store_add, "STORE REPLICA", "Give a running spare a vote.", 2,
	  2, request_opts },
	{ "remove", store_remove, "STORE REPLICA",
	  "Take the vote of a replica away.", 2, 2, request_opts },
	{ "force", store_force, "STORE REPLICA",
	  "Continue from one disk. This may lose acknowledged writes.", 2, 2,
	  request_opts },
	{ "split", store_split, "STORE KEY...",
	  "Give the keys from each KEY on to STORE/1, STORE/2 and so on.", 2,
	  1000, request_opts },
	{ "shards", store_shards, "STORE", "Show the shards and their ranges.",
	  1, 1, request_opts },
	{}
};

NOUN("store", NULL, "run and administer the replicas of a store", verbs);
