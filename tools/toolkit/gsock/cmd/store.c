// SPDX-License-Identifier: GPL-2.0
/*
 * gsock store: run and administer the replicas of a store; see gsock-store(1).
 *
 * A voter is a replica that counts for a majority, and a spare only has a copy.
 * A disk is the random id of a replica's database, and a term is a period of
 * uninterrupted service. To force a store is to continue from one disk without
 * a majority.
 */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>
#include <gsock.h>
#include "backup/recovery.h"
#include "client/client.h"
#include "client/protocol.h"
#include "client/summary.h"
#include "cmd.h"
#include "numbers.h"
#include "salvage.h"
#include "shards.h"
#include "store_metrics.h"
#include "store_quorum.h"
#include "kv/kv.h"
#include "port/loop.h"
#include "replica/rsm.h"

#define STATUS_TIMEOUT_MS 3000
#define CHANGE_TIMEOUT_MS 30000
/* A replica that waits for less than this does not log the reason. */
#define QUIET_MS 300
#define TEXT_MAX STORE_ERRMSG_MAX
#define SIZE_TEXT_MAX 24
#define QUOTA_MAX (UINT64_C(1) << 50)

/* ---- serve ---- */

/**
 * struct server - the process of a replica
 * @cmd: the command line
 * @kv: the replica
 * @log_timer: delays the next line of the log
 * @logged: the value of rsm_errmsg() in the last line
 * @warned: the log says that the replica lacks the owner's role
 * @error: the replica has stopped
 */
struct server {
	struct cmd *cmd;
	struct kv *kv;
	struct kit_timer log_timer;
	char logged[TEXT_MAX];
	bool warned;
	int error;
};

/* Log that the replica serves, or what it waits for, unless the last line said so. */
static void log_state(struct server *s)
{
	const struct rsm *rsm = kv_rsm(s->kv);
	const char *errmsg = rsm_errmsg(rsm);
	const char *store = s->cmd->argv[0];

	if (!strcmp(errmsg, s->logged))
		return;
	snprintf(s->logged, sizeof(s->logged), "%s", errmsg);

	if (s->cmd->json) {
		struct json_object *line = json_object_new_object();

		json_add_text(line, "why", errmsg);
		json_add_num(line, "index", rsm_index(rsm));
		json_add_num(line, "received_bytes", rsm_received(rsm));
		json_line(line);
	} else if (*errmsg) {
		printf("%s waits: %s\n", store, errmsg);
	} else {
		printf("%s serves at index %" PRIu64 "; last transfer: %" PRIu64
		       " bytes\n",
		       store, rsm_index(rsm), rsm_received(rsm));
	}
	fflush(stdout);
}

static void log_timer_expired(struct kit_timer *timer)
{
	log_state(container_of(timer, struct server, log_timer));
}

/* The store is safe without evictions, so the replica goes on. */
static void warn_of_role(struct server *s)
{
	if (s->warned || !rsm_lacks_owner_role(kv_rsm(s->kv)))
		return;

	s->warned = true;
	fprintf(stderr,
		"gsock: warning: this replica cannot evict another that hangs: "
		"change 'member' to 'owner' in the access rule for store:%s\n",
		s->cmd->argv[0]);
}

static void changed(void *arg, int error)
{
	struct server *s = arg;
	bool serves;

	if (error) {
		s->error = error;
		cmd_failed(s->cmd);
		return;
	}

	warn_of_role(s);

	/* A wait is logged with a delay, so that the short ones do not fill the log. */
	serves = !*rsm_errmsg(kv_rsm(s->kv));
	if (serves)
		log_state(s);
	else if (!s->log_timer.pending)
		kit_timer_start(s->cmd->loop, &s->log_timer, QUIET_MS);
}

/* EXIT_USAGE means that a restart cannot help, because a setting or the disk is wrong. */
static int exit_status(int err)
{
	switch (err) {
	case -EINVAL:
	case -EMEDIUMTYPE:
	case -ESTALE:
	case -EPROTONOSUPPORT:
		return EXIT_USAGE;
	default:
		return EXIT_REFUSED;
	}
}

static bool module_is_missing(void)
{
	int fd = gsock_open(SOCK_CLOEXEC);

	if (fd >= 0)
		close(fd);
	return fd == -EAFNOSUPPORT && !gsock_denial();
}

static int store_serve(struct cmd *cmd)
{
	struct gsock_replica_config config = {
		.size = sizeof(config),
		.store = cmd->argv[0],
		.dir = cmd->argv[1],
		.name = cmd_opt(cmd, "name"),
		.retain = cmd_num(cmd, "retain", 1, INT64_MAX, 0),
	};
	struct server s = {
		.cmd = cmd,
		.log_timer.fn = log_timer_expired,
		.logged =
			"?", /* differs from every state, so the first is logged */
	};
	int err;

	if (cmd_opt(cmd, "wait-all"))
		config.flags |= GSOCK_REPLICA_WAIT_ALL;
	if (cmd_opt(cmd, "keep-version"))
		config.flags |= GSOCK_REPLICA_KEEP_VERSION;

	if (*config.store == '/' || *config.store == '.')
		return cmd_error(cmd, EXIT_USAGE,
				 "'%s' looks like a directory: write the name "
				 "of the store first",
				 config.store);

	/* The replica would create its database before it noticed this. */
	if (module_is_missing())
		return cmd_error(cmd, EXIT_REFUSED, KIT_NO_MODULE);

	/* Neither a closed log nor a limit on the file size is to kill the replica. */
	signal(SIGPIPE, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN);

	err = kv_serve(cmd->loop, &config, changed, &s, &s.kv);
	if (err) {
		cmd_failed(cmd);
		return exit_status(err);
	}

	/* Run until the replica fails or one of these signals arrives. */
	cmd_catch(cmd, SIGTERM);
	cmd_catch(cmd, SIGINT);
	kit_timer_start(cmd->loop, &s.log_timer, QUIET_MS);
	while (!s.error && !cmd_step(cmd, -1))
		;

	kit_timer_stop(cmd->loop, &s.log_timer);
	kv_free(s.kv);
	return s.error ? exit_status(s.error) : EXIT_OK;
}

/* ---- requests ---- */

static void put_creation(struct wbuf *b, const struct cmd *cmd)
{
	bool on_hold = cmd_opt(cmd, "hold") != NULL;

	/* A store on hold hands out nothing, and gets its number when the hold ends. */
	put_num(b, on_hold ? 0 : cmd_next_number(cmd), 8);
	put_num(b, on_hold, 1);
}

/* Send a request of the operator. The caller frees @reply->data. */
static int request(struct cmd *cmd, struct gsock_client *client,
		   enum store_admin op, int timeout_ms, struct rbuf *reply)
{
	struct wbuf b = {};
	void *data = NULL;
	int err;

	put_num(&b, op, 1);
	put_text(&b, cmd->argv[1] ?: "");
	if (op == STORE_FORCE)
		put_num(&b, cmd_next_number(cmd), 8);
	if (op == STORE_CREATE)
		put_creation(&b, cmd);
	check_alloc(b.failed ? NULL : b.data);

	*reply = (struct rbuf){};
	err = gsock_call(client, b.data, b.len, KIT_CALL_ADMIN, timeout_ms,
			 &data, &reply->len);
	reply->data = data;

	free(b.data);
	return err;
}

/* Return the id of a store or a disk as a string, since it may exceed 2^53. */
static struct json_object *id_to_json(uint64_t id)
{
	char text[17];

	snprintf(text, sizeof(text), "%016" PRIx64, id);
	return json_object_new_string(text);
}

/* Return a version as a string such as "1.2", or as "" if it is unknown. */
static struct json_object *version_to_json(struct store_version version)
{
	char text[16] = "";

	if (version.format)
		snprintf(text, sizeof(text), "%u.%u", version.format,
			 version.machine);
	return json_object_new_string(text);
}

/* Add a text of a replica, which may run in a container, in a form that is safe to print. */
static void add_escaped(struct json_object *obj, const char *key,
			const char *text)
{
	char *safe = safe_copy(text);

	json_add_text(obj, key, safe);
	free(safe);
}

/* Add the subdirectories that @replica has saved aside. */
static void decode_saved(struct rbuf *b, struct json_object *replica)
{
	struct json_object *list = json_object_new_array(), *dir;
	unsigned int count;

	json_add_bool(replica, "saved_truncated", get_num(b, 1));
	for (count = get_num(b, 1); count; count--) {
		dir = json_object_new_object();
		add_escaped(dir, "name", get_text(b, TEXT_MAX));
		json_add_num(dir, "bytes", get_num(b, 8));
		json_add_bool(dir, "expendable", get_num(b, 1));
		json_object_array_add(list, dir);
	}
	json_object_object_add(replica, "saved", list);
}

static struct json_object *decode_replica(struct rbuf *b)
{
	struct json_object *replica = json_object_new_object();

	add_escaped(replica, "name", get_text(b, TEXT_MAX));
	json_add_bool(replica, "spare", get_num(b, 1));
	add_escaped(replica, "state", get_text(b, TEXT_MAX));
	json_add_num(replica, "term", get_num(b, 4));
	json_add_num(replica, "index", get_num(b, 8));
	json_object_object_add(replica, "disk", id_to_json(get_num(b, 8)));
	json_object_object_add(
		replica, "version",
		version_to_json(store_version_of(get_num(b, 4))));
	json_add_num(replica, "capacity_bytes", get_num(b, 8));
	json_add_num(replica, "damage_count", get_num(b, 8));
	json_add_num(replica, "damage_time", get_num(b, 8));
	add_escaped(replica, "slow", get_text(b, TEXT_MAX));
	json_add_num(replica, "slow_ms", get_num(b, 8));
	json_add_num(replica, "response_ms", get_num(b, 8));
	json_add_num(replica, "commit_ms", get_num(b, 8));
	json_add_num(replica, "starved_percent", get_num(b, 1));
	decode_saved(b, replica);
	return replica;
}

/* Return a field of any type as text. */
static const char *field(struct json_object *obj, const char *key)
{
	return json_object_get_string(json_object_object_get(obj, key));
}

static uint64_t number(struct json_object *obj, const char *key)
{
	return json_object_get_int64(json_object_object_get(obj, key));
}

static bool lists_process(struct json_object *list, const char *node,
			  uint64_t pid)
{
	struct json_object *client;
	size_t i;

	for (i = 0; i < json_object_array_length(list); i++) {
		client = json_object_array_get_idx(list, i);
		if (!strcmp(field(client, "node"), node) &&
		    number(client, "pid") == pid)
			return true;
	}
	return false;
}

/* Several replicas may report a process, and it may have several sockets. List it once. */
static struct json_object *decode_slow_clients(struct rbuf *b)
{
	struct json_object *list = json_object_new_array(), *client;
	const char *node;

	while (*(node = get_text(b, TEXT_MAX))) {
		uint64_t pid = get_num(b, 4);
		uint64_t response_ms = get_num(b, 8);
		uint64_t slow_ms = get_num(b, 8);

		if (lists_process(list, node, pid))
			continue;

		client = json_object_new_object();
		add_escaped(client, "node", node);
		json_add_num(client, "pid", pid);
		json_add_num(client, "response_ms", response_ms);
		json_add_num(client, "slow_ms", slow_ms);
		json_object_array_add(list, client);
	}
	return list;
}

/* Decode the reply to STORE_STATUS. An empty @b yields a status without replicas. */
static struct json_object *decode_status(struct rbuf b)
{
	struct json_object *status = json_object_new_object();
	struct json_object *replicas = json_object_new_array();
	struct store_summary summary = store_get_summary(&b);

	add_escaped(status, "why", summary.reason);
	json_object_object_add(status, "id", id_to_json(summary.id));
	json_add_num(status, "term", summary.term);
	json_add_num(status, "index", summary.index);
	json_object_object_add(status, "version",
			       version_to_json(summary.version));
	add_escaped(status, "full", summary.full);
	json_add_num(status, "data_bytes", summary.data_bytes);
	json_add_num(status, "history_bytes", summary.history_bytes);
	json_add_num(status, "log_bytes", summary.log_bytes);
	json_add_num(status, "quota_bytes", summary.quota_bytes);
	json_add_num(status, "capacity_bytes", summary.capacity_bytes);
	add_escaped(status, "sequencer", get_text(&b, TEXT_MAX));
	json_object_object_add(status, "slow_clients", decode_slow_clients(&b));

	json_object_object_add(status, "replicas", replicas);
	while (b.len && !b.failed)
		json_object_array_add(replicas, decode_replica(&b));
	return status;
}

/* Write @bytes with a binary unit, as parse_size() reads it, and return @text. */
static const char *size_text(uint64_t bytes, char text[SIZE_TEXT_MAX])
{
	const char *unit = SIZE_UNITS;
	double value = bytes / 1024.0;

	for (; value >= 1024 && unit[1]; unit++)
		value /= 1024;
	snprintf(text, SIZE_TEXT_MAX, "%.1f%c", value, *unit);
	return text;
}

/* A store serves unless its status gives a reason for waiting. */
static bool status_serves(struct json_object *status)
{
	return !*field(status, "why");
}

/* Warn of absent replicas: a store that serves may be one failure from stopping. */
static void print_absent(const char *store, struct json_object *list)
{
	struct json_object *replica;
	size_t i;

	for (i = 0; i < json_object_array_length(list); i++) {
		replica = json_object_array_get_idx(list, i);
		if (!strcmp(field(replica, "state"), "absent"))
			printf("%s is absent, so fewer failures are tolerated: "
			       "see 'gsockctl status', and on that host "
			       "'journalctl -u gsock-store@%s'\n",
			       field(replica, "name"), store);
	}
}

static void print_quorum_warning(struct json_object *status)
{
	if (!strcmp(field(status, "needs_other_hosts"), "true"))
		puts("hosts without a replica can take the cluster's quorum "
		     "away from a majority of the replicas: add replicas on "
		     "them with 'gsock store add'");
}

/* Say why @replica is slow, and by how much. */
static void print_cause(struct json_object *replica)
{
	const char *response_ms = field(replica, "response_ms");
	const char *cause = field(replica, "slow");

	if (!strcmp(cause, "disk"))
		printf("a commit to its disk takes %s ms",
		       field(replica, "commit_ms"));
	else if (!strcmp(cause, "processor"))
		printf("it waits for a processor %s %% of the time, and "
		       "responds in %s ms",
		       field(replica, "starved_percent"), response_ms);
	else if (!strcmp(cause, "process"))
		printf("its process is often blocked, and responds in %s ms",
		       response_ms);
	else if (!strcmp(cause, "silent") &&
		 !strcmp(field(replica, "state"), "joining"))
		printf("it has not responded for %s ms, but may be receiving "
		       "the state",
		       response_ms);
	else if (!strcmp(cause, "silent"))
		printf("it has not responded for %s ms, so its process, disk "
		       "or link hangs",
		       response_ms);
	else
		printf("a response takes %s ms, and the cause is unknown",
		       response_ms);
}

/* Return for how many seconds a replica or client has been slow, rounded up. */
static uint64_t slow_seconds(struct json_object *part)
{
	return number(part, "slow_ms") / 1000 + 1;
}

static void print_slow_replicas(struct json_object *status,
				struct json_object *list)
{
	uint64_t last = number(status, "index"), index;
	struct json_object *replica;
	size_t i;

	for (i = 0; i < json_object_array_length(list); i++) {
		replica = json_object_array_get_idx(list, i);
		if (!*field(replica, "slow"))
			continue;

		printf("%s has been slow for %" PRIu64 " s: ",
		       field(replica, "name"), slow_seconds(replica));
		print_cause(replica);

		index = number(replica, "index");
		if (number(replica, "term") && index < last)
			printf("; it is %" PRIu64 " %s behind", last - index,
			       last - index == 1 ? "entry" : "entries");
		putchar('\n');
	}
}

static void print_slow_clients(struct json_object *status)
{
	struct json_object *list, *client;
	size_t i;

	list = json_object_object_get(status, "slow_clients");
	for (i = 0; i < json_object_array_length(list); i++) {
		client = json_object_array_get_idx(list, i);
		printf("the client in process %s of node %s has been slow for "
		       "%" PRIu64 " s: its replies wait %s ms for its link or "
		       "its process\n",
		       field(client, "pid"), field(client, "node"),
		       slow_seconds(client), field(client, "response_ms"));
	}
}

/* Name the replicas that are damaged, or have been since they got their directories. */
static void print_damage(const char *store, struct json_object *list)
{
	char when[sizeof("2000-01-01 00:00:00 UTC")];
	struct json_object *replica;
	const char *state;
	uint64_t count;
	time_t last;
	struct tm tm;
	size_t i;

	for (i = 0; i < json_object_array_length(list); i++) {
		replica = json_object_array_get_idx(list, i);
		state = field(replica, "state");
		count = number(replica, "damage_count");
		last = number(replica, "damage_time");

		/* A replica with a missing disk has a second row. */
		if (!count || !strcmp(state, "missing"))
			continue;
		if (!gmtime_r(&last, &tm) ||
		    !strftime(when, sizeof(when), "%F %T UTC", &tm))
			strcpy(when, "?");

		printf("%s %s (%" PRIu64
		       " time%s, last at %s): check its device, "
		       "and see 'journalctl -u gsock-store@%s' on its host\n",
		       field(replica, "name"),
		       strcmp(state, "damaged") ? "was damaged" : "is damaged",
		       count, count == 1 ? "" : "s", when, store);
	}
}

static void print_saved_dir(const char *replica, struct json_object *dir)
{
	char size[SIZE_TEXT_MAX];

	printf("%s keeps %s (%s)", replica, field(dir, "name"),
	       size_text(number(dir, "bytes"), size));
	if (number(dir, "expendable"))
		printf(", which can be deleted once all replicas serve\n");
	else
		printf(", which may have writes that the store lacks: delete "
		       "it once all replicas serve, unless a disk was rolled "
		       "back\n");
}

/* List the subdirectories that the replicas have saved aside. */
static void print_saved(struct json_object *list)
{
	struct json_object *replica, *dirs;
	size_t i, k;

	for (i = 0; i < json_object_array_length(list); i++) {
		replica = json_object_array_get_idx(list, i);
		dirs = json_object_object_get(replica, "saved");

		for (k = 0; k < json_object_array_length(dirs); k++)
			print_saved_dir(field(replica, "name"),
					json_object_array_get_idx(dirs, k));
		if (number(replica, "saved_truncated"))
			printf("%s keeps more: see saved-* in its directory\n",
			       field(replica, "name"));
	}
}

/* Name the replicas that support a newer version than the store has. */
static void print_upgraded(struct json_object *status, struct json_object *list)
{
	const char *current = field(status, "version"), *version;
	struct json_object *replica;
	size_t i, upgraded = 0;

	for (i = 0; i < json_object_array_length(list); i++) {
		replica = json_object_array_get_idx(list, i);
		version = field(replica, "version");
		if (*version && strcmp(version, current))
			printf("%s%s", upgraded++ ? ", " : "upgraded: ",
			       field(replica, "name"));
	}
	if (upgraded)
		printf("; the version rises, for good, once all replicas serve "
		       "with a newer build and the disks have room\n");
}

/* Name the replicas whose disks may become full before the store does. */
static void print_low_disks(struct json_object *status,
			    struct json_object *list)
{
	uint64_t size = MAX(number(status, "quota_bytes"),
			    number(status, "data_bytes"));
	struct json_object *replica;
	size_t i;

	for (i = 0; i < json_object_array_length(list); i++) {
		replica = json_object_array_get_idx(list, i);

		/* The capacity allows for data that take twice their size on the disk. */
		if (!strcmp(field(replica, "state"), "full"))
			printf("%s does not vote, because its disk is full: "
			       "free some space\n",
			       field(replica, "name"));
		else if (!strcmp(field(replica, "state"), "serving") &&
			 number(replica, "capacity_bytes") <= size / 2)
			printf("%s is short of disk space: free some, or lower "
			       "the quota\n",
			       field(replica, "name"));
	}
}

/* Print the version and the size of a store that serves, and what limits them. */
static void print_limits(struct json_object *status, struct json_object *list)
{
	uint64_t quota = number(status, "quota_bytes");
	char text[SIZE_TEXT_MAX];

	printf("version %s", field(status, "version"));
	printf(", data %s", size_text(number(status, "data_bytes"), text));
	printf(", history %s",
	       size_text(number(status, "history_bytes"), text));
	printf(", log %s", size_text(number(status, "log_bytes"), text));
	printf(", quota %s", quota ? size_text(quota, text) : "none");
	printf(", capacity %s\n",
	       size_text(number(status, "capacity_bytes"), text));

	if (*field(status, "full"))
		printf("%s\n", field(status, "full"));
	print_low_disks(status, list);
	print_upgraded(status, list);
}

static void add_replica_row(struct table *table, struct json_object *replica)
{
	/* The term is 0 if the disk is empty, or if the replica has not described it. */
	bool has_log = strcmp(field(replica, "term"), "0") != 0;
	bool is_spare = !strcmp(field(replica, "spare"), "true");
	const char *version = field(replica, "version");
	const char *disk = field(replica, "disk");

	table_cell(table, "%s", field(replica, "name"));
	table_cell(table, "%s", is_spare ? "spare" : "voter");
	table_cell(table, "%s", field(replica, "state"));
	table_cell(table, "%s", has_log ? field(replica, "term") : "-");
	table_cell(table, "%s", has_log ? field(replica, "index") : "-");
	table_cell(table, "%s", strtoull(disk, NULL, 16) ? disk : "-");
	table_cell(table, "%s", *version ? version : "-");
}

static void print_replicas(struct json_object *list)
{
	static const char *const titles[] = { "REPLICA", "ROLE",  "STATE",
					      "TERM",	 "INDEX", "DISK",
					      "VERSION" };
	size_t i, n = json_object_array_length(list);
	struct table *table;

	if (!n)
		return;

	table = table_new(ARRAY_SIZE(titles));
	for (i = 0; i < ARRAY_SIZE(titles); i++)
		table_cell(table, "%s", titles[i]);
	for (i = 0; i < n; i++)
		add_replica_row(table, json_object_array_get_idx(list, i));
	table_print(table);
}

/* Print @status and free it. */
static void print_status(const char *store, struct json_object *status)
{
	struct json_object *list = json_object_object_get(status, "replicas");

	if (status_serves(status)) {
		printf("%s serves: id %s, term %s, index %s, sequencer %s\n",
		       store, field(status, "id"), field(status, "term"),
		       field(status, "index"), field(status, "sequencer"));
		print_replicas(list);
		print_limits(status, list);
		print_absent(store, list);
		print_quorum_warning(status);
	} else {
		printf("%s waits: %s\n", store, field(status, "why"));
		print_replicas(list);
	}
	print_slow_replicas(status, list);
	print_slow_clients(status);
	print_damage(store, list);
	print_saved(list);

	json_object_put(status);
}

/* Return 0 if a majority of the replicas confirms that the store serves, or -errno. */
static int ping(struct gsock_client *client, int timeout_ms)
{
	void *reply = NULL;
	size_t len;
	int err;

	err = gsock_call(client, "", 0, KIT_CALL_PING, timeout_ms, &reply,
			 &len);
	free(reply);
	return err;
}

/* Return whether the store serves, but a majority of its replicas may lack a quorum. */
static bool needs_other_hosts(struct cmd *cmd, struct json_object *status)
{
	struct json_object *list = json_object_object_get(status, "replicas");
	const char *voters[GSOCK_REPLICAS_MAX];
	struct json_object *replica;
	struct store_group group;
	int count = 0;
	size_t i;

	if (!status_serves(status) ||
	    kit_store_group(cmd->loop, cmd->argv[0], NULL, &group))
		return false;

	for (i = 0; i < json_object_array_length(list); i++) {
		replica = json_object_array_get_idx(list, i);
		if (count < GSOCK_REPLICAS_MAX &&
		    strcmp(field(replica, "spare"), "true"))
			voters[count++] = field(replica, "name");
	}
	return store_needs_other_hosts(group.name, voters, count);
}

/* Return the status as gsock-store(1) describes it under JSON, or NULL on failure. */
static struct json_object *get_status(struct cmd *cmd)
{
	int timeout_ms = cmd_time(cmd, "timeout", STATUS_TIMEOUT_MS);
	struct gsock_client *client;
	struct json_object *status;
	struct rbuf reply;
	int err;

	if (kit_client_new(cmd->loop, cmd->argv[0], NULL, &client))
		return NULL;

	/* If no replica replies, that is a status to report, and not a failure. */
	err = request(cmd, client, STORE_STATUS, timeout_ms, &reply);
	if (err && err != -ECONNREFUSED && err != -ETIMEDOUT)
		return NULL;
	status = decode_status(rbuf_of(reply.data, reply.len));
	free((void *)reply.data);

	/* The reply is the opinion of one replica, which only a majority can confirm. */
	if (!err && status_serves(status))
		err = ping(client, timeout_ms);
	if (err) {
		const char *errmsg = gsock_client_errmsg(client);

		if (!*errmsg)
			errmsg = "no majority replies in time; see 'gsockctl "
				 "status'";
		add_escaped(status, "why", errmsg);
	}
	json_add_bool(status, "serves", status_serves(status));
	json_add_bool(status, "needs_other_hosts",
		      needs_other_hosts(cmd, status));

	gsock_client_free(client);
	return status;
}

static int store_status(struct cmd *cmd)
{
	struct json_object *status = get_status(cmd);
	bool serves;

	if (!status)
		return cmd_failed(cmd);

	serves = status_serves(status);
	if (cmd->json)
		json_show(status);
	else
		print_status(cmd->argv[0], status);
	return serves ? EXIT_OK : EXIT_REFUSED;
}

static int store_metrics(struct cmd *cmd)
{
	struct json_object *status = get_status(cmd);
	int ret = EXIT_OK;

	/* Without a status, the metrics still report that the store does not serve. */
	if (!status)
		ret = cmd_failed(cmd);
	if (store_metrics_write(cmd, status))
		ret = EXIT_REFUSED;

	json_object_put(status);
	return ret;
}

static void print_change(const struct cmd *cmd, enum store_admin op,
			 const char *replicas)
{
	const char *store = cmd->argv[0];

	if (cmd->json) {
		struct json_object *result = json_object_new_object();

		json_add_text(result, "replicas", replicas);
		json_show(result);
	} else if (op == STORE_FORCE) {
		printf("%s now has only the replica %s. "
		       "Start each other replica with an empty directory,\n"
		       "and run 'gsock store add %s REPLICA' for it.\n",
		       store, replicas, store);
	} else {
		printf("%s now has the replicas %s\n", store, replicas);
		if (cmd_opt(cmd, "hold"))
			printf("It serves no client until 'gsock backup "
			       "restore' or 'gsock store renumber'.\n");
	}
}

/* Change the set of replicas with the request @op, and print the new set. */
static int change(struct cmd *cmd, enum store_admin op)
{
	int timeout_ms = cmd_time(cmd, "timeout", CHANGE_TIMEOUT_MS);
	struct gsock_client *client;
	struct rbuf reply, unread;
	char *replicas;

	if (kit_client_new(cmd->loop, cmd->argv[0], NULL, &client))
		return cmd_failed(cmd);
	if (request(cmd, client, op, timeout_ms, &reply))
		return cmd_failed(cmd);

	unread = reply;
	replicas = safe_copy(get_text(&unread, TEXT_MAX));
	print_change(cmd, op, replicas);

	free(replicas);
	free((void *)reply.data);
	gsock_client_free(client);
	return EXIT_OK;
}

static int store_init(struct cmd *cmd)
{
	return change(cmd, STORE_CREATE);
}

static int store_add(struct cmd *cmd)
{
	return change(cmd, STORE_ADD);
}

static int store_del(struct cmd *cmd)
{
	return change(cmd, STORE_REMOVE);
}

static int store_force(struct cmd *cmd)
{
	return change(cmd, STORE_FORCE);
}

static int store_quota(struct cmd *cmd)
{
	int timeout_ms = cmd_time(cmd, "timeout", CHANGE_TIMEOUT_MS);
	struct gsock_client *client;
	char text[SIZE_TEXT_MAX];
	struct rbuf reply;
	char errbuf[PARSE_ERR_MAX];
	uint64_t quota = 0;

	if (strcmp(cmd->argv[1], "none") &&
	    parse_size(cmd->argv[1], 1, QUOTA_MAX, &quota, errbuf))
		return cmd_error(cmd, EXIT_USAGE,
				 "'%s' is not a quota: write a size such as "
				 "500M or 2G, or 'none'",
				 cmd->argv[1]);

	/* The request has the plain number as its text. */
	snprintf(text, sizeof(text), "%" PRIu64, quota);
	cmd->argv[1] = text;

	if (kit_client_new(cmd->loop, cmd->argv[0], NULL, &client))
		return cmd_failed(cmd);
	if (request(cmd, client, STORE_QUOTA, timeout_ms, &reply))
		return cmd_failed(cmd);
	free((void *)reply.data);
	gsock_client_free(client);

	if (cmd->json) {
		struct json_object *result = json_object_new_object();

		json_add_num(result, "quota_bytes", quota);
		json_show(result);
	} else if (quota) {
		printf("%s now has a quota of %s\n", cmd->argv[0],
		       size_text(quota, text));
	} else {
		printf("%s now has no quota\n", cmd->argv[0]);
	}
	return EXIT_OK;
}

static int store_renumber_all(struct cmd *cmd)
{
	struct recovery_options options = {
		.number = cmd_next_number(cmd),
		.timeout_ms = cmd_time(cmd, "timeout", CHANGE_TIMEOUT_MS),
	};

	if (store_renumber(cmd->loop, cmd->argv[0], &options))
		return cmd_failed(cmd);

	cmd_print_renumbered(cmd, cmd->argv[0], options.number);
	return EXIT_OK;
}

static const struct opt serve_opts[] = {
	{ "name", 'n', "REPLICA", "the name of this replica (the host name)" },
	{ "retain", 0, "N", "log entries to keep (100000)" },
	{ "keep-version", 0, NULL, "do not let the version of the store rise" },
	{ "wait-all", 0, NULL, "after an outage, wait for all replicas" },
	{}
};

static const struct opt request_opts[] = {
	{ "timeout", 't', "TIME", "give up after this time" }, {}
};

static const struct opt init_opts[] = {
	{ "hold", 0, NULL,
	  "serve no client until it is restored or renumbered" },
	{ "timeout", 't', "TIME", "give up after this time" },
	{}
};

static const struct opt recovery_opts[] = {
	{ "number", 0, "N", "continue from N (the time in microseconds)" },
	{ "timeout", 't', "TIME", "give up after this time" },
	{}
};

static const struct opt metrics_opts[] = {
	{ "dir", 'd', "DIR", "also measure the replica in this directory" },
	{ "output", 'o', "FILE", "replace this file atomically" },
	{ "timeout", 't', "TIME", "give up after this time" },
	{}
};

static const struct opt salvage_opts[] = {
	{ "older", 0, NULL,
	  "take an older value where the current one is lost" },
	{}
};

static const struct verb verbs[] = {
	{ "serve", store_serve, "STORE DIR",
	  "Run a replica, with its database in DIR.", 2, 2, serve_opts },
	{ "init", store_init, "STORE REPLICA,...",
	  "Make a new, empty store of these running replicas.", 2, 2,
	  init_opts },
	{ "status", store_status, "STORE",
	  "Show the replicas, and what the store waits for.", 1, 1,
	  request_opts },
	{ "metrics", store_metrics, "STORE", "Print metrics for Prometheus.", 1,
	  1, metrics_opts },
	{ "add", store_add, "STORE REPLICA", "Give a running spare a vote.", 2,
	  2, request_opts },
	{ "del", store_del, "STORE REPLICA", "Take the vote of a replica away.",
	  2, 2, request_opts, .destructive = true },
	{ "force", store_force, "STORE REPLICA",
	  "Continue from one disk. This may lose acknowledged writes.", 2, 2,
	  recovery_opts, .destructive = true },
	{ "renumber", store_renumber_all, "STORE",
	  "After a rollback of all disks, keep numbers from being reused.", 1,
	  1, recovery_opts, .destructive = true },
	{ "salvage", store_salvage, "DIR... OUTPUT",
	  "Get what is intact out of damaged directories, offline.", 2, 1000,
	  salvage_opts },
	{ "quota", store_quota, "STORE SIZE",
	  "Limit the size of the data, such as to 2G, or to 'none'.", 2, 2,
	  request_opts },
	{ "split", store_split, "STORE KEY...",
	  "Give the keys from each KEY on to STORE/1, STORE/2 and so on.", 2,
	  1000, request_opts, .destructive = true },
	{ "shards", store_shards, "STORE", "Show the shards and their ranges.",
	  1, 1, request_opts },
	{}
};

NOUN("store", NULL, "run and administer the replicas of a store", verbs);
