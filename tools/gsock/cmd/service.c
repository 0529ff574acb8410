// SPDX-License-Identifier: GPL-2.0
/* gsock service: announce a command as an instance of a service, and find instances. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <gsock/service.h>
#include "job.h"

/* How long find waits for a quorum. */
#define CLUSTER_MS 10000
/* The time from SIGTERM to SIGKILL for what is left of a job. */
#define GRACE_MS 5000
#define TTL_DEFAULT_MS 10000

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

/* Run the job. Start @check three times per @ttl, and give each run up to @ttl. */
static void supervise(struct job *job, struct gsock_service *service,
		      const char *check, int ttl)
{
	char *argv[] = { "/bin/sh", "-c", (char *)check, NULL };
	uint64_t now, due = 0, started = 0;
	pid_t group = 0;

	job_start(job, NULL, 0);
	do {
		now = kit_now(job->cmd->loop);
		if (group && (!job->helper || now >= due)) {
			kill(-group, SIGKILL);
			due = now + ttl;
		}
		if (group && !job->helper) {
			if (job->helper_ok)
				gsock_service_renew(service);
			group = 0;
			due = started + ttl / 3;
		}
		if (check && !group && now >= due) {
			group = job_spawn(job, argv, 0);
			job->helper = group;
			started = now;
			due = now + ttl;
		}
	} while (job_step(job, check ? (int)(due - now) : -1) &&
		 !gsock_service_state(service));
	if (group)
		kill(-group, SIGKILL);
}

static int service_add(struct cmd *cmd)
{
	const char *check = cmd_opt(cmd, "check");
	int ttl = cmd_time(cmd, "ttl", check ? TTL_DEFAULT_MS : 0), err;
	struct gsock_service *service;
	struct job job;

	if (!check != !ttl)
		return cmd_error(cmd, EXIT_USAGE,
				 "--ttl needs --check, and must not be 0");
	job_init(&job, cmd, GRACE_MS);
	err = gsock_service_add(cmd->loop, cmd->argv[0], join_attrs(cmd), ttl,
				NULL, NULL, &service);
	while (!err && gsock_service_state(service) == -EINPROGRESS)
		cmd_step(cmd, -1);
	if (err || gsock_service_state(service)) {
		cmd_failed(cmd);
		return err == -EINVAL ? EXIT_USAGE : EX_OSERR;
	}
	supervise(&job, service, check, ttl);
	err = gsock_service_state(service);
	gsock_service_free(service);
	job_end(&job);
	if (err)
		cmd_failed(cmd);
	return err ? EX_TEMPFAIL : job_status(&job);
}

static struct json_object *entry_json(const struct gsock_service_entry *e)
{
	struct json_object *obj = json_object_new_object();
	struct json_object *attrs = json_object_new_object();
	char text[sizeof(e->attrs)], *rest = strcpy(text, e->attrs), *key;

	while (*rest) {
		key = strsep(&rest, "=");
		json_object_object_add(
			attrs, key,
			json_object_new_string(strsep(&rest, "\n")));
	}
	json_object_object_add(obj, "host", json_object_new_string(e->host));
	json_object_object_add(obj, "node", json_num(e->node));
	json_object_object_add(obj, "pid", json_num(e->pid));
	json_object_object_add(obj, "uid", json_num(e->uid));
	json_object_object_add(obj, "attributes", attrs);
	return obj;
}

static void print_entry(const struct gsock_service_entry *e)
{
	const char *line;

	if (*e->host)
		print_safe(e->host, strlen(e->host));
	else
		printf("node-%u", e->node);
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
	uint64_t end = kit_now(cmd->loop) + CLUSTER_MS;
	bool watch = cmd_opt(cmd, "watch"), changed;
	struct gsock_service *service;
	unsigned int found;
	int err;

	err = gsock_service_find(cmd->loop, cmd->argv[0], join_attrs(cmd),
				 set_flag, &changed, &service);
	while (!err && !fflush(stdout)) {
		for (changed = false; !changed; cmd_step(cmd, watch ? -1 : 100))
			if (!watch && kit_now(cmd->loop) > end)
				return cmd_error(cmd, EX_OSERR,
						 "there is no quorum; see "
						 "'gsockctl status'");
		err = gsock_service_state(service);
		if (err)
			break;
		found = print_list(cmd, service);
		if (!watch)
			return found ? EXIT_OK : EXIT_REFUSED;
		if (!cmd->json)
			putchar('\n');
	}
	if (err)
		cmd_failed(cmd);
	return err == -EINVAL ? EXIT_USAGE : EX_OSERR;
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
	{}
};

NOUN("service", NULL, "announce and find the instances of a service", verbs);
