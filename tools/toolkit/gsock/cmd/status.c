// SPDX-License-Identifier: GPL-2.0
/*
 * gsock status: report the health of the whole host; see gsock-status(1).
 *
 * This file diagnoses nothing itself. It combines the answers of "gsockctl status", of
 * "gsock store status", of "gsock file status", of systemd, and of the node's directory of
 * groups. All but the last run as processes of their own, so that one deadline bounds them all.
 *
 * The report consists of parts: the cluster, and each store, shared file, lock and failover
 * unit. A part is a JSON object with a verdict, a summary and a list of problems.
 */
#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include "capture.h"
#include "listing.h"
#include "lock/lock.h"
#include "program.h"

#define TIMEOUT_MS 10000
/* systemd may take half of the time, and the status of a store needs two requests. */
#define STORE_TIMEOUT_DIVISOR 5
/* How many stores are asked at the same time. */
#define STORES_AT_ONCE 32
/* Bytes in a summary or a problem. */
#define TEXT_MAX 1024

#define STORE_UNIT "gsock-store@"
#define FILE_UNIT "gsock-file@"
#define FILE_UNIT_COPY "/var/lib/gsock-file/%s/data"
#define FAILOVER_UNIT "gsock-failover@"

/* In the order of severity: a fault that is known outweighs what is unknown. */
enum verdict { HEALTHY, UNKNOWN, DEGRADED, DOWN };

/* The exit statuses are those of "gsockctl status". */
static const struct {
	const char *name;
	int exit_status;
} verdicts[] = {
	[HEALTHY] = { "healthy", STATUS_HEALTHY },
	[DEGRADED] = { "degraded", STATUS_DEGRADED },
	[DOWN] = { "down", STATUS_DOWN },
	[UNKNOWN] = { "unknown", STATUS_UNKNOWN },
};

/**
 * struct report - the status of the host
 * @cmd: the command line
 * @timeout_ms: the time for the whole report
 * @deadline: when that time ends
 * @host: the whole report, which owns the next five. It has the worst verdict of all parts,
 *	and its own problems say why parts may be missing.
 * @cluster: the part about the nodes
 * @stores: an array of parts
 * @files: another
 * @locks: another
 * @failover: another
 * @knows_all_files: a shared file that is not in @files has no server
 * @knows_all_locks: a lock that is not in @locks is free
 */
struct report {
	struct cmd *cmd;
	int timeout_ms;
	uint64_t deadline;
	struct json_object *host;
	struct json_object *cluster;
	struct json_object *stores;
	struct json_object *files;
	struct json_object *locks;
	struct json_object *failover;
	bool knows_all_files;
	bool knows_all_locks;
};

/* ---- parts ---- */

/* Return a field of any type as text, or "" if it is absent. */
static const char *field(struct json_object *obj, const char *key)
{
	return json_object_get_string(json_object_object_get(obj, key)) ?: "";
}

static bool field_is(struct json_object *obj, const char *key, const char *text)
{
	return !strcmp(field(obj, key), text);
}

/* Return element @i of @array, or NULL if there is none or no array. */
static struct json_object *element(struct json_object *array, size_t i)
{
	return array ? json_object_array_get_idx(array, i) : NULL;
}

static struct json_object *add_array(struct json_object *obj, const char *key)
{
	struct json_object *array = check_alloc(json_object_new_array());

	json_object_object_add(obj, key, array);
	return array;
}

/* Make @obj a healthy part, and return it. */
static struct json_object *init_part(struct json_object *obj)
{
	json_add_text(check_alloc(obj), "status", verdicts[HEALTHY].name);
	add_array(obj, "problems");
	return obj;
}

static struct json_object *find_part(struct json_object *parts,
				     const char *name)
{
	struct json_object *part;
	size_t i;

	for (i = 0; (part = element(parts, i)); i++)
		if (field_is(part, "name", name))
			break;
	return part;
}

static struct json_object *add_part(struct json_object *parts, const char *name)
{
	struct json_object *part = check_alloc(json_object_new_object());

	json_add_text(part, "name", name);
	json_object_array_add(parts, init_part(part));
	return part;
}

static enum verdict verdict_of(struct json_object *part)
{
	enum verdict verdict = DOWN;

	while (verdict > HEALTHY &&
	       !field_is(part, "status", verdicts[verdict].name))
		verdict--;
	return verdict;
}

/* Make the verdicts of @part and of the host at least as severe as @verdict. */
static void worsen(struct report *r, struct json_object *part,
		   enum verdict verdict)
{
	if (verdict > verdict_of(part))
		json_add_text(part, "status", verdicts[verdict].name);
	if (verdict > verdict_of(r->host))
		json_add_text(r->host, "status", verdicts[verdict].name);
}

static __attribute__((format(printf, 4, 5))) void
add_problem(struct report *r, struct json_object *part, enum verdict verdict,
	    const char *fmt, ...)
{
	char text[TEXT_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);

	json_object_array_add(json_object_object_get(part, "problems"),
			      json_object_new_string(text));
	worsen(r, part, verdict);
}

static __attribute__((format(printf, 2, 3))) void
summarize(struct json_object *part, const char *fmt, ...)
{
	char text[TEXT_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);

	json_add_text(part, "summary", text);
}

/* Add the JSON that @run prints to @part, and return it. Without any, @part is unknown. */
static struct json_object *
await_details(struct report *r, struct json_object *part, struct capture *run)
{
	struct json_object *details;

	capture_finish(run, r->cmd, r->deadline);
	details = json_tokener_parse(run->output);
	free(run->output);

	json_object_object_add(part, "details", details);
	if (!details)
		add_problem(r, part, UNKNOWN, "%s", run->error);
	return details;
}

/* ---- the cluster ---- */

static void ask_cluster(struct report *r, struct capture *run)
{
	static const char *const argv[] = { "gsockctl", "-j", "status", NULL };
	char path[PATH_MAX];

	capture_start(run, r->cmd, program_companion(argv[0], path), argv);
}

static void judge_cluster(struct report *r, struct capture *run)
{
	struct json_object *details = await_details(r, r->cluster, run);
	struct json_object *problems, *problem;
	enum verdict verdict = UNKNOWN;
	size_t i;

	if (!details)
		return;

	for (i = 0; i < ARRAY_SIZE(verdicts); i++)
		if (verdicts[i].exit_status == run->status)
			verdict = i;
	worsen(r, r->cluster, verdict);

	/* A container does not see the votes. */
	if (verdict == DOWN || !*field(details, "total_votes"))
		summarize(r->cluster, "%s", field(details, "status"));
	else
		summarize(r->cluster, "%s of %s votes present",
			  field(details, "total_votes"),
			  field(details, "cluster_votes"));

	problems = json_object_object_get(details, "problems");
	for (i = 0; (problem = element(problems, i)); i++)
		add_problem(r, r->cluster, verdict, "%s",
			    json_object_get_string(problem));
}

/* ---- the groups ---- */

/* Make parts of the @rows of a listing that has returned @ret; see listing.h. */
static void adopt_listing(struct report *r, const char *what,
			  struct json_object *rows, int ret)
{
	struct json_object *row;
	size_t i;

	for (i = 0; (row = element(rows, i)); i++)
		init_part(row);

	if (ret < 0)
		add_problem(r, r->host, UNKNOWN, "cannot list the %s: %s", what,
			    gsock_loop_error(r->cmd->loop));
	else if (ret)
		add_problem(r, r->host, UNKNOWN,
			    "there may be %s that this user may not read; run "
			    "as root",
			    what);
}

static void judge_file(struct report *r, struct json_object *part)
{
	struct json_object *current = json_object_object_get(part, "current");
	struct json_object *stale = json_object_object_get(part, "stale");
	size_t sound = json_object_array_length(current);
	struct json_object *host;
	size_t i;

	summarize(part, "%zu of %zu running servers are current", sound,
		  sound + json_object_array_length(stale));
	for (i = 0; (host = element(stale, i)); i++)
		add_problem(r, part, sound ? DEGRADED : DOWN,
			    "the copy on %s is stale; see 'gsock file status' "
			    "there",
			    json_object_get_string(host));
}

static void list_groups(struct report *r)
{
	struct json_object *file, *lock;
	size_t i;
	int ret;

	ret = store_collect(r->cmd, r->stores);
	adopt_listing(r, "stores", r->stores, ret);

	ret = file_collect(r->cmd, r->files);
	adopt_listing(r, "shared files", r->files, ret);
	r->knows_all_files = ret == 0;
	for (i = 0; (file = element(r->files, i)); i++)
		judge_file(r, file);

	ret = lock_collect(r->cmd, r->locks);
	adopt_listing(r, "locks", r->locks, ret);
	r->knows_all_locks = ret == 0;

	for (i = 0; (lock = element(r->locks, i)); i++)
		summarize(lock, "held on %s by process %s, %s waiting",
			  field(lock, *field(lock, "host") ? "host" : "node"),
			  field(lock, "pid"), field(lock, "waiters"));
}

/* ---- the units; each is a JSON object with the properties from systemctl ---- */

static void judge_unit_state(struct report *r, struct json_object *part,
			     struct json_object *unit)
{
	const char *id = field(unit, "Id");

	if (!field_is(unit, "ActiveState", "active"))
		add_problem(r, part, DEGRADED,
			    "%s is %s on this host; see 'systemctl status %s'",
			    id, field(unit, "ActiveState"), id);
}

/* Replace @store with the setting STORE of the file @path, if any. Return 0 or -errno. */
static int read_store_setting(const char *path, char store[NAME_MAX + 1])
{
	FILE *file = fopen(path, "re");
	char line[TEXT_MAX];

	if (!file)
		return errno == ENOENT ? 0 : -errno;

	/* The value may be quoted. */
	while (fgets(line, sizeof(line), file))
		sscanf(line, " STORE %*[= \t\"']%255[^ \t\r\n\"']", store);
	fclose(file);
	return 0;
}

/* The unit makes its store known, even if no replica runs anywhere. */
static void add_store_unit(struct report *r, const char *instance,
			   struct json_object *unit)
{
	char path[PATH_MAX], store[NAME_MAX + 1];
	struct json_object *part;
	int err;

	snprintf(store, sizeof(store), "%s", instance);
	snprintf(path, sizeof(path), "/etc/gsock/store/%s.conf", instance);
	err = read_store_setting(path, store);
	if (err) {
		add_problem(r, r->host, UNKNOWN, "cannot read %s: %s", path,
			    strerror(-err));
		judge_unit_state(r, r->host, unit);
		return;
	}

	part = find_part(r->stores, store) ?: add_part(r->stores, store);
	judge_unit_state(r, part, unit);
}

/* Only the copy's own status reveals a server that is stopped, or has yet to join. */
static void judge_copy(struct report *r, struct json_object *part,
		       const char *instance)
{
	char path[PATH_MAX];
	const char *const argv[] = {
		"gsock", "file", "status", "-j", path, NULL
	};
	struct json_object *copy;
	struct capture run;

	snprintf(path, sizeof(path), FILE_UNIT_COPY, instance);
	capture_start(&run, r->cmd, PROGRAM_SELF, argv);
	capture_finish(&run, r->cmd, r->deadline);
	copy = json_tokener_parse(run.output);
	free(run.output);

	if (!copy)
		add_problem(r, part, UNKNOWN,
			    "cannot read the status of %s: %s", path,
			    run.error);
	else if (!field_is(copy, "current", "true"))
		add_problem(r, part, DEGRADED, "%s is stale: %s", path,
			    field(copy, "reason"));
	json_object_put(copy);
}

static void add_file_unit(struct report *r, const char *instance,
			  struct json_object *unit)
{
	struct json_object *part = find_part(r->files, instance);

	if (!part) {
		part = add_part(r->files, instance);
		if (r->knows_all_files)
			add_problem(r, part, DOWN,
				    "no server runs on any host");
	}
	judge_unit_state(r, part, unit);
	judge_copy(r, part, instance);
}

static void add_failover_unit(struct report *r, const char *instance,
			      struct json_object *unit)
{
	struct json_object *part = add_part(r->failover, instance);
	char name[TEXT_MAX], group[GROUP_NAME_MAX + 1];
	struct json_object *lock;

	/* systemd keeps the last text of a unit that has stopped. */
	if (field_is(unit, "ActiveState", "active"))
		summarize(part, "%s", field(unit, "StatusText"));
	judge_unit_state(r, part, unit);

	/* The list of locks has the names of their groups, which may be shortened. */
	snprintf(name, sizeof(name), "failover.%s", instance);
	kit_group_name(r->cmd->loop, "lock", name, group);
	lock = find_part(r->locks, group + strlen("lock:"));

	if (lock)
		json_add_text(part, "primary", field(lock, "host"));
	else if (r->knows_all_locks)
		add_problem(r, part, DOWN,
			    "no host is the primary; see 'journalctl -u %s' on "
			    "each",
			    field(unit, "Id"));
	else
		add_problem(r, part, UNKNOWN, "the primary is not known");
}

static void add_unit(struct report *r, struct json_object *unit)
{
	bool enabled = field_is(unit, "UnitFileState", "enabled") ||
		       field_is(unit, "UnitFileState", "enabled-runtime");
	char *name = strdupa(field(unit, "Id"));
	char *suffix = strrchr(name, '.');

	if (!suffix || (!enabled && field_is(unit, "ActiveState", "inactive")))
		return;

	*suffix = 0;
	if (!strncmp(name, STORE_UNIT, strlen(STORE_UNIT)))
		add_store_unit(r, name + strlen(STORE_UNIT), unit);
	else if (!strncmp(name, FILE_UNIT, strlen(FILE_UNIT)))
		add_file_unit(r, name + strlen(FILE_UNIT), unit);
	else if (!strncmp(name, FAILOVER_UNIT, strlen(FAILOVER_UNIT)))
		add_failover_unit(r, name + strlen(FAILOVER_UNIT), unit);
}

/* Add the units of @text, which has a paragraph of lines KEY=VALUE for each. */
static void parse_units(struct report *r, char *text)
{
	while (text) {
		struct json_object *unit =
			check_alloc(json_object_new_object());
		char *line;

		while ((line = strsep(&text, "\n")) && *line) {
			const char *key = strsep(&line, "=");

			json_add_text(unit, key, line ?: "");
		}
		add_unit(r, unit);
		json_object_put(unit);
	}
}

static void list_units(struct report *r)
{
	/* A unit that is enabled stays loaded while it is stopped, so --all finds it. */
	static const char *const argv[] = {
		"systemctl",
		"show",
		"--all",
		"--property=Id,ActiveState,UnitFileState,StatusText",
		STORE_UNIT "*.service",
		FILE_UNIT "*.service",
		FAILOVER_UNIT "*.service",
		NULL,
	};
	/* As in sd_booted(3). A host without systemd has no units. */
	bool has_systemd = !access("/run/systemd/system", F_OK);
	struct capture run;

	capture_start(&run, r->cmd, argv[0], argv);
	capture_finish(&run, r->cmd, r->deadline - r->timeout_ms / 2);

	if (!run.status)
		parse_units(r, run.output);
	else if (has_systemd || run.status == CAPTURE_TIMED_OUT)
		add_problem(r, r->host, UNKNOWN, "cannot list the units: %s",
			    run.error);
	free(run.output);
}

/* ---- the stores ---- */

static void ask_store(struct report *r, struct json_object *part,
		      struct capture *run)
{
	const char *owner = cmd_opt(r->cmd, "owner");
	const char *argv[12] = { "gsock", "store", "status", "-j" };
	char timeout[32];
	size_t n = 4;

	snprintf(timeout, sizeof(timeout), "--timeout=%dms",
		 r->timeout_ms / STORE_TIMEOUT_DIVISOR);
	argv[n++] = timeout;
	if (owner) {
		argv[n++] = "--owner";
		argv[n++] = owner;
	}
	if (cmd_opt(r->cmd, "secure"))
		argv[n++] = "--secure";
	argv[n++] = "--";
	argv[n++] = field(part, "name");

	capture_start(run, r->cmd, PROGRAM_SELF, argv);
}

/* Return what is wrong with @replica, or NULL. */
static const char *replica_fault(struct json_object *replica)
{
	if (field_is(replica, "slow", "silent"))
		return "not responding";
	if (!field_is(replica, "state", "serving"))
		return field(replica, "state");
	return *field(replica, "slow") ? "slow" : NULL;
}

static void judge_store(struct report *r, struct json_object *part,
			struct capture *run)
{
	struct json_object *details = await_details(r, part, run);
	struct json_object *replicas, *replica;
	size_t i, serving = 0, total = 0;

	if (!details)
		return;
	if (!field_is(details, "serves", "true")) {
		add_problem(r, part, DOWN, "%s", field(details, "why"));
		return;
	}
	if (*field(details, "full"))
		add_problem(r, part, DEGRADED, "%s", field(details, "full"));

	replicas = json_object_object_get(details, "replicas");
	for (i = 0; (replica = element(replicas, i)); i++) {
		const char *fault = replica_fault(replica);

		/* A spare does not vote, so it does not help to survive a failure. */
		if (!field_is(replica, "spare", "true")) {
			total++;
			if (field_is(replica, "state", "serving"))
				serving++;
		}
		if (fault)
			add_problem(
				r, part, DEGRADED,
				"replica %s is %s; see 'gsock store status %s'",
				field(replica, "name"), fault,
				field(part, "name"));
	}
	summarize(part, "%zu of %zu replicas serve", serving, total);
}

static void examine_stores(struct report *r)
{
	size_t total = json_object_array_length(r->stores);
	struct capture runs[STORES_AT_ONCE];
	size_t done = 0, n, i;

	while (done < total && kit_now(r->cmd->loop) < r->deadline) {
		n = MIN(total - done, STORES_AT_ONCE);
		for (i = 0; i < n; i++)
			ask_store(r, element(r->stores, done + i), &runs[i]);
		for (i = 0; i < n; i++)
			judge_store(r, element(r->stores, done + i), &runs[i]);
		done += n;
	}

	for (; done < total; done++)
		add_problem(r, element(r->stores, done), UNKNOWN,
			    "no time was left to ask; raise --timeout");
}

/* ---- the command ---- */

/* Print @text, which may come from another host, after @before, unless it is empty. */
static void print_text(const char *before, const char *text)
{
	if (!*text)
		return;

	fputs(before, stdout);
	print_safe(text, strlen(text));
}

/* End the line of @part, and print its problems. */
static void print_problems(struct json_object *part)
{
	struct json_object *problems = json_object_object_get(part, "problems");
	struct json_object *problem;
	size_t i;

	for (i = 0; (problem = element(problems, i)); i++)
		print_text("\n  ", json_object_get_string(problem));
	putchar('\n');
}

static void print_part(const char *kind, struct json_object *part)
{
	fputs(kind, stdout);
	print_text(" ", field(part, "name"));
	print_text(": ", field(part, "status"));
	print_text(": ", field(part, "summary"));
	print_problems(part);
}

static void print_parts(const char *kind, struct json_object *parts)
{
	struct json_object *part;
	size_t i;

	for (i = 0; (part = element(parts, i)); i++)
		print_part(kind, part);
}

static void print_report(const struct report *r)
{
	fputs(field(r->host, "status"), stdout);
	print_problems(r->host);
	putchar('\n');

	print_part("cluster", r->cluster);
	print_parts("store", r->stores);
	print_parts("file", r->files);
	print_parts("failover", r->failover);
	print_parts("lock", r->locks);
}

static int status_run(struct cmd *cmd)
{
	struct report r = { .cmd = cmd };
	struct capture cluster;
	int status;

	r.timeout_ms = cmd_time(cmd, "timeout", TIMEOUT_MS);
	if (r.timeout_ms < 1000)
		return cmd_error(cmd, EXIT_USAGE,
				 "--timeout must be at least 1 s");
	r.deadline = kit_now(cmd->loop) + r.timeout_ms;

	r.host = init_part(json_object_new_object());
	r.cluster = init_part(json_object_new_object());
	json_object_object_add(r.host, "cluster", r.cluster);
	r.stores = add_array(r.host, "stores");
	r.files = add_array(r.host, "files");
	r.failover = add_array(r.host, "failover");
	r.locks = add_array(r.host, "locks");

	ask_cluster(&r, &cluster);
	list_groups(&r);
	list_units(&r);
	examine_stores(&r);
	judge_cluster(&r, &cluster);

	if (cmd->json)
		json_show(json_object_get(r.host));
	else
		print_report(&r);

	status = verdicts[verdict_of(r.host)].exit_status;
	json_object_put(r.host);
	return status;
}

static const struct opt status_opts[] = {
	{ "timeout", 't', "TIME",
	  "report what is known after this time (10s)" },
	{}
};

static const struct verb verbs[] = {
	{ "", status_run, "",
	  "Report on the cluster, the stores, the shared files, the locks and "
	  "the failover units.\n"
	  "Exit status: 0 healthy, 1 degraded, 2 down, 3 unknown",
	  0, 0, status_opts },
	{}
};

NOUN("status", NULL, "the health of this host", verbs);
