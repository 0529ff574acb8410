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
#include "health.h"
#include "job.h"
#include "listing.h"

/* How long find waits for a quorum. A command that waits longer then says why. */
#define CLUSTER_MS 10000
/* How often find looks at the clock meanwhile. */
#define POLL_MS 100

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

/* Return the final error of @service, or 0. The job outlasts a suspension, with a warning. */
static int check_instance(const struct cmd *cmd, struct gsock_service *service,
			  bool *suspended)
{
	int state = gsock_service_state(service);

	if (state == -EINPROGRESS && !*suspended)
		cmd_failed(cmd);
	*suspended = state == -EINPROGRESS;
	return *suspended ? 0 : state;
}

/* Run the job and its checks, and free @service. Return 0, or the error of the service. */
static int run_job(struct job *job, struct gsock_service *service,
		   struct health *health)
{
	bool suspended = false;
	int timeout_ms, err;
	bool running;

	job_start(job, NULL);
	do {
		uint64_t now = kit_now(job->cmd->loop);

		if (health_step(health, job, now, &timeout_ms) == HEALTH_PASSED)
			gsock_service_renew(service);
		running = job_step(job, timeout_ms);
		err = check_instance(job->cmd, service, &suspended);
	} while (running && !err && !job_reason(job));

	if (err) {
		cmd_failed(job->cmd);
		job_stop(job, JOB_LOST, JOB_NO_DEADLINE);
	}

	/* Withdraw the instance now, so that nobody finds it during the grace time. */
	gsock_service_free(service);
	job_end_helper(job);
	while (running)
		running = job_step(job, -1);
	return err;
}

/* Wait until the instance has joined or failed. */
static void await_instance(struct cmd *cmd, struct gsock_service *service)
{
	uint64_t deadline = kit_now(cmd->loop) + CLUSTER_MS;
	bool warned = false;

	while (gsock_service_state(service) == -EINPROGRESS) {
		if (!warned && kit_now(cmd->loop) > deadline) {
			cmd_failed(cmd);
			warned = true;
		}
		cmd_step(cmd, warned ? -1 : POLL_MS);
	}
}

static int service_add(struct cmd *cmd)
{
	struct gsock_service *service;
	struct health health;
	struct job job;
	int err;

	health_init(&health, cmd, HEALTH_TTL_MS);
	job_init(&job, cmd, 0);
	err = gsock_service_add(cmd->loop, cmd->argv[0], join_attrs(cmd),
				health.ttl_ms, NULL, NULL, &service);
	if (err)
		return cmd_failed_with(cmd, err);

	await_instance(cmd, service);
	if (gsock_service_state(service)) {
		cmd_failed(cmd);
		return EX_OSERR;
	}

	if (run_job(&job, service, &health))
		return EX_TEMPFAIL;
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
	bool changed, first = true;
	int err;

	err = gsock_service_find(cmd->loop, cmd->argv[0], join_attrs(cmd),
				 set_flag, &changed, &service);
	if (err)
		return cmd_failed_with(cmd, err);

	/* With --watch, print the list at each change, until the output fails. */
	while (fflush(stdout) == 0) {
		changed = false;
		while (!changed && (!first || kit_now(cmd->loop) <= deadline))
			cmd_step(cmd, first ? POLL_MS : -1);
		first = false;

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
	JOB_GRACE_OPT,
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
	{ "show", service_list, "", "List the services that have instances.", 0,
	  0 },
	{}
};

NOUN("service", NULL, "announce and find the instances of a service", verbs);
