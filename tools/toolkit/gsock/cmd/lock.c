// SPDX-License-Identifier: GPL-2.0
/* gsock lock: show the queue of a lock, or break a lock. lock_run.c runs commands. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <gsock/lock.h>
#include "listing.h"
#include "lock_run.h"

/* How long show and break wait for a quorum. */
#define CLUSTER_MS 10000

/* In the following functions, @is_break says that the entries are the victims of a break. */

static const char *entry_state(const struct gsock_lock_entry *e, bool is_break)
{
	if (is_break)
		return "evicted";
	if (e->holds)
		return "holds";
	return e->next ? "next" : "waits";
}

static struct json_object *entry_json(const struct gsock_lock_entry *e,
				      bool is_break)
{
	struct json_object *obj = json_object_new_object();

	json_add_text(obj, "state", entry_state(e, is_break));
	json_add_text(obj, "host", e->host);
	json_add_num(obj, "node", e->node);
	json_add_num(obj, "pid", e->pid);
	json_add_num(obj, "uid", e->uid);
	json_add_num(obj, "count", e->count);
	json_add_text(obj, "value", e->value);
	return obj;
}

static void print_entry(const struct gsock_lock_entry *e, bool is_break)
{
	printf("%-5s  ", entry_state(e, is_break));
	print_host(e->host, e->node);
	printf("  pid %u  ", e->pid);

	if (e->count == 1)
		printf("exclusive");
	else if (e->count == GSOCK_LOCK_SHARED)
		printf("shared");
	else
		printf("count=%u", e->count);

	if (*e->value)
		printf("  %s", e->value);
	putchar('\n');
}

static void print_queue(const struct cmd *cmd, const struct gsock_lock *lock,
			bool is_break)
{
	const struct gsock_lock_entry *entries;
	unsigned int n = gsock_lock_queue(lock, &entries);
	struct json_object *obj, *queue;
	unsigned int i;

	if (!cmd->json) {
		if (!n)
			puts("free");
		for (i = 0; i < n; i++)
			print_entry(&entries[i], is_break);
		return;
	}

	obj = json_object_new_object();
	queue = json_object_new_array();
	json_object_object_add(obj, "queue", queue);
	for (i = 0; i < n; i++)
		json_object_array_add(queue, entry_json(&entries[i], is_break));
	json_line(obj);
}

/* Return whether the watch @lock has a quorum, but waits for a host that is missing. */
static bool awaits_host(struct gsock_lock *lock)
{
	return strstr(gsock_lock_waits_for(lock), "break --force");
}

/* Wait for the first result of a watch or break, and print it. */
static int print_first_result(struct cmd *cmd, struct gsock_lock *lock,
			      bool is_break)
{
	int err;

	do {
		err = gsock_lock_wait(lock, CLUSTER_MS);
	} while (err == -EINTR);

	if (err == -EINPROGRESS && awaits_host(lock))
		return cmd_error(cmd, EXIT_REFUSED, "%s",
				 gsock_lock_waits_for(lock));
	if (err == -EINPROGRESS)
		return cmd_error(cmd, EXIT_REFUSED,
				 "there is no quorum; see 'gsockctl status'");
	if (err)
		return cmd_failed(cmd);

	print_queue(cmd, lock, is_break);
	return EXIT_OK;
}

static void set_flag(void *flag)
{
	*(bool *)flag = true;
}

static int lock_show(struct cmd *cmd)
{
	struct gsock_lock *lock;
	bool changed;
	int err;

	if (!cmd->argc && cmd_opt(cmd, "watch"))
		return cmd_error(cmd, EXIT_USAGE,
				 "--watch needs the name of a lock");
	if (!cmd->argc)
		return lock_list(cmd);

	if (gsock_lock_watch(cmd->loop, cmd->argv[0], set_flag, &changed,
			     &lock))
		return cmd_failed(cmd);
	if (!cmd_opt(cmd, "watch"))
		return print_first_result(cmd, lock, false);

	/* Print the queue at each change, until the output fails. */
	while (fflush(stdout) == 0) {
		changed = false;
		while (!changed)
			cmd_step(cmd, -1);

		err = gsock_lock_state(lock);
		if (err == -EINPROGRESS && cmd->json)
			puts("{\"queue\":null}");
		else if (err == -EINPROGRESS)
			puts(awaits_host(lock) ? "unknown" : "no quorum");
		else if (err)
			return cmd_failed(cmd);
		else
			print_queue(cmd, lock, false);

		if (!cmd->json)
			putchar('\n');
	}
	return EXIT_REFUSED;
}

static int lock_break(struct cmd *cmd)
{
	bool force = cmd_opt(cmd, "force");
	struct gsock_lock *lock;
	int err;

	if (force)
		err = gsock_lock_force(cmd->loop, cmd->argv[0], NULL, NULL,
				       &lock);
	else
		err = gsock_lock_break(cmd->loop, cmd->argv[0], NULL, NULL,
				       &lock);
	if (err)
		return cmd_failed(cmd);

	/* A victim that hangs leaves only after its stop time, which may be long. */
	while (gsock_lock_wait(lock, CLUSTER_MS) == -EINPROGRESS) {
		if (kit_lacks_quorum(cmd->loop))
			return cmd_error(
				cmd, EXIT_REFUSED,
				"there is no quorum; see 'gsockctl status'");
		cmd_error(cmd, 0, "waiting for the holder to stop");
	}
	if (!force || gsock_lock_state(lock))
		return print_first_result(cmd, lock, true);

	if (!cmd->json)
		puts("absent holders are given up; "
		     "a holder that is in touch keeps the lock");
	return EXIT_OK;
}

static const struct opt show_opts[] = {
	{ "watch", 'w', NULL, "print the queue again at each change" }, {}
};

static const struct opt break_opts[] = {
	{ "force", 'f', NULL,
	  "evict nobody, but give up holders whose hosts are off" },
	{}
};

static const struct verb verbs[] = {
	{ "", lock_run, "NAME... -- COMMAND...",
	  "Run a command while holding the locks.", 1, GSOCK_LOCK_MAX,
	  lock_run_opts },
	{ "show", lock_show, "[NAME]",
	  "List the locks that are held, or the holders and waiters of one.", 0,
	  1, show_opts },
	{ "break", lock_break, "NAME", "Take a lock away from its holders.", 1,
	  1, break_opts, .destructive = true },
	{}
};

NOUN("lock", NULL, "cluster-wide locks and elections", verbs);
