// SPDX-License-Identifier: GPL-2.0
/*
 * gsock service: announce a command as an instance of a service, and find
 * instances.
 *
 * The job is the command with all its descendants (job.c). With --check, the
 * instance is listed only for a time to live (TTL) after each success of that
 * script, so that a command which hangs disappears from the list.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <gsock/service.h>
#include "job.h"
#include "listing.h"

/* How long find waits for a quorum. */
#define CLUSTER_MS 10000
/* How often find looks at the clock meanwhile. */
#define POLL_MS 100
/* The time from SIGTERM to SIGKILL for what is left of a job. */
#define GRACE_MS 5000
#define TTL_DEFAULT_MS 10000
/* The script of --check is started this many times per TTL. */
#define CHECKS_PER_TTL 3

/* Return the arguments after the name as lines. The library validates them. */
static char *join_attrs(const struct cmd *cmd)
{
	char *text;
	size_t len;
	FILE *out = check_alloc(open_memstream(&text, &len));
	int i;

	for (i = 1; i < cmd->argc; i++)
		fprintf(out, "%s\n", cmd->argv[i]);
	fclose(out);
	return check_alloc(text);
}

/**
 * struct health_check - the script of --check, which runs as the helper of the job
 * @script: the shell command, or NULL
 * @ttl_ms: how long a success lasts, which is also the time limit of a run
 * @group: the process group of the current run, or 0 between runs
 * @started: when that run was started
 * @due: when to kill the current run, or to start the next
 */
struct health_check {
	const char *script;
	int ttl_ms;
	pid_t group;
	uint64_t started;
	uint64_t due;
};

/* Finish, kill or start a run as needed. Return the milliseconds until the next call. */
static int check_step(struct health_check *check, struct job *job,
		      struct gsock_service *service)
{
	char *argv[] = { "/bin/sh", "-c", (char *)check->script, NULL };
	uint64_t now = kit_now(job->cmd->loop);
	bool has_ended = check->group && !job->helper;
	bool is_overdue = check->group && now >= check->due;

	if (has_ended) {
		/* The script may have left processes behind. */
		kill(-check->group, SIGKILL);
		if (job->helper_ok)
			gsock_service_renew(service);
		check->group = 0;
		check->due = check->started + check->ttl_ms / CHECKS_PER_TTL;
	} else if (is_overdue) {
		/* The run ends when job_step() has reaped it. */
		kill(-check->group, SIGKILL);
		check->due = now + check->ttl_ms;
	}

	if (!check->group && now >= check->due) {
		job_start_helper(job, argv);
		check->group = job->helper;
		check->started = now;
		check->due = now + check->ttl_ms;
	}

	return check->due - now;
}

/* Run the job and its checks, until the job ends or the service fails. */
static void run_job(struct job *job, struct gsock_service *service,
		    struct health_check *check)
{
	int timeout_ms = -1;

	job_start(job, NULL, 0);
	do {
		if (check->script)
			timeout_ms = check_step(check, job, service);
	} while (job_step(job, timeout_ms) && !gsock_service_state(service));

	if (check->group)
		kill(-check->group, SIGKILL);
}

static int service_add(struct cmd *cmd)
{
	struct health_check check = { .script = cmd_opt(cmd, "check") };
	struct gsock_service *service;
	struct job job;
	int err;

	check.ttl_ms = cmd_time(cmd, "ttl", check.script ? TTL_DEFAULT_MS : 0);
	if ((check.script && !check.ttl_ms) || (!check.script && check.ttl_ms))
		return cmd_error(cmd, EXIT_USAGE,
				 "--ttl needs --check, and must not be 0");

	job_init(&job, cmd, GRACE_MS);
	err = gsock_service_add(cmd->loop, cmd->argv[0], join_attrs(cmd),
				check.ttl_ms, NULL, NULL, &service);
	if (err)
		return cmd_failed_with(cmd, err);

	while (gsock_service_state(service) == -EINPROGRESS)
		cmd_step(cmd, -1);
	if (gsock_service_state(service)) {
		cmd_failed(cmd);
		return EX_OSERR;
	}

	run_job(&job, service, &check);

	/* Withdraw the instance first, so that nobody finds it during the grace time. */
	err = gsock_service_state(service);
	gsock_service_free(service);
	job_end(&job);

	if (err) {
		cmd_failed(cmd);
		return EX_TEMPFAIL;
	}
	return job_status(&job);
}

static struct json_object *entry_json(const struct gsock_service_entry *e)
{
	struct json_object *obj = json_object_new_object();
	struct json_object *attrs = json_object_new_object();
	char text[sizeof(e->attrs)];
	char *rest = text;

	/* The library has checked that each attribute is "KEY=VALUE\n". */
	strcpy(text, e->attrs);
	while (*rest) {
		const char *key = strsep(&rest, "=");
		const char *value = strsep(&rest, "\n");

		json_add_text(attrs, key, value);
	}

	json_add_text(obj, "host", e->host);
	json_add_num(obj, "node", e->node);
	json_add_num(obj, "pid", e->pid);
	json_add_num(obj, "uid", e->uid);
	json_object_object_add(obj, "attributes", attrs);
	return obj;
}

static void print_entry(const struct gsock_service_entry *e)
{
	const char *line;

	print_host(e->host, e->node);
	printf("  pid %u", e->pid);

	for (line = e->attrs; *line; line = strchr(line, '\n') + 1) {
		printf("  ");
		print_safe(line, strcspn(line, "\n"));
	}
	putchar('\n');
}

/* Print the instances, and return their number. */
static unsigned int print_list(const struct cmd *cmd,
			       const struct gsock_service *service)
{
	const struct gsock_service_entry *e;
	unsigned int n = gsock_service_list(service, &e), i;
	struct json_object *obj, *list;

	if (!cmd->json) {
		for (i = 0; i < n; i++)
			print_entry(&e[i]);
		return n;
	}

	obj = json_object_new_object();
	list = json_object_new_array();
	json_object_object_add(obj, "instances", list);
	for (i = 0; i < n; i++)
		json_object_array_add(list, entry_json(&e[i]));
	json_line(obj);
	return n;
}

static void set_flag(void *flag)
{
	*(bool *)flag = true;
}

static int service_find(struct cmd *cmd)
{
	uint64_t deadline = kit_now(cmd->loop) + CLUSTER_MS;
	bool watch = cmd_opt(cmd, "watch");
	struct gsock_service *service;
	unsigned int found;
	bool changed;
	int err;

	err = gsock_service_find(cmd->loop, cmd->argv[0], join_attrs(cmd),
				 set_flag, &changed, &service);
	if (err)
		return cmd_failed_with(cmd, err);

	/* With --watch, print the list at each change, until the output fails. */
	while (fflush(stdout) == 0) {
		changed = false;
		while (!changed && (watch || kit_now(cmd->loop) <= deadline))
			cmd_step(cmd, watch ? -1 : POLL_MS);

		/* While the list is unknown, the last one that was printed stands. */
		err = gsock_service_state(service);
		if (err == -EINPROGRESS) {
			cmd_failed(cmd);
			if (!watch)
				return EX_OSERR;
			continue;
		}
		if (err)
			return cmd_failed_with(cmd, err);

		found = print_list(cmd, service);
		if (!watch)
			return found ? EXIT_OK : EXIT_REFUSED;
		if (!cmd->json)
			putchar('\n');
	}
	return EX_OSERR;
}

static const struct opt add_opts[] = {
	{ "check", 0, "SCRIPT", "list the instance only while this succeeds" },
	{ "ttl", 0, "TIME", "how long a successful check lasts (10s)" },
	{}
};

static const struct opt find_opts[] = {
	{ "watch", 'w', NULL, "print the list again at each change" }, {}
};

static const struct verb verbs[] = {
	{ "add", service_add, "NAME [KEY=VALUE]... -- COMMAND...",
	  "Run a command, and list it as an instance while it runs.", 1,
	  INT_MAX, add_opts },
	{ "find", service_find, "NAME [KEY=VALUE]...",
	  "List the instances that have these attributes.", 1, INT_MAX,
	  find_opts },
	{ "list", service_list, "", "List the services that have instances.", 0,
	  0 },
	{}
};

NOUN("service", NULL, "announce and find the instances of a service", verbs);
