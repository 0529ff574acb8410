// SPDX-License-Identifier: GPL-2.0
/* gsock kv watch: print the events of a range. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "kv.h"

/**
 * struct watcher - a running watch
 * @cmd: the command
 * @wanted: the revision of --rev until the watch has begun, and otherwise 0
 * @left: the number of events after which the command ends
 */
struct watcher {
	struct cmd *cmd;
	int64_t wanted;
	uint64_t left;
};

static void print_events(struct watcher *w,
			 const struct gsock_kv_result *result)
{
	size_t i;

	for (i = 0; i < result->count && w->left; i++, w->left--)
		kv_print_event(w->cmd, &result->items[i]);
}

static void watched(void *arg, const struct gsock_kv_result *result)
{
	struct watcher *w = arg;

	/* There is no oldest revision if the store has been replaced. */
	if (result->error == -ERANGE && result->oldest)
		exit(cmd_error(w->cmd, EXIT_COMPACTED,
			       "the history before revision %" PRId64
			       " has been compacted: start again with --list",
			       result->oldest));
	kv_exit_on_error(w->cmd, result->error);

	/* The next revision is the usual place to resume, and needs no notice. */
	if (w->wanted - 1 > result->newest)
		cmd_error(w->cmd, 0,
			  "waiting for revision %" PRId64
			  "; the store is at revision %" PRId64,
			  w->wanted, result->newest);
	w->wanted = 0;

	print_events(w, result);
}

/* Print the existing keys of a range, and return the revision that follows them. */
static int64_t list_keys(struct watcher *w, struct gsock_kv *kv,
			 struct gsock_kv_op keys)
{
	struct gsock_kv_result *result;
	int64_t revision;

	keys.flags &= ~GSOCK_KV_PREV;
	result = kv_run_op(w->cmd, kv, keys);
	revision = result->revision;

	/* Without a revision the keys span shards, and the watch will be refused. */
	if (revision)
		print_events(w, result);

	free(result);
	return revision + 1;
}

int kv_verb_watch(struct cmd *cmd)
{
	struct gsock_kv_op keys = kv_range_op(cmd, GSOCK_KV_GET);
	struct watcher w = {
		.cmd = cmd,
		.wanted = keys.revision,
		.left = cmd_num(cmd, "count", 1, UINT64_MAX, UINT64_MAX),
	};
	struct gsock_kv_watch *watch;
	struct gsock_kv *kv;

	if (cmd_opt(cmd, "exact") && kv_is_range(&keys))
		return cmd_error(cmd, EXIT_USAGE,
				 "--exact needs a single key, not a range");
	if (cmd_opt(cmd, "list") && keys.revision)
		return cmd_error(cmd, EXIT_USAGE,
				 "--list and --rev exclude each other");
	if (!cmd_opt(cmd, "exact") && !kv_is_range(&keys))
		keys.flags |= GSOCK_KV_PREFIX;

	kv = kv_open(cmd);
	if (cmd_opt(cmd, "list"))
		keys.revision = list_keys(&w, kv, keys);

	kv_exit_on_error(cmd,
			 gsock_kv_watch_new(kv, &keys, watched, &w, &watch));
	while (w.left && !fflush(stdout))
		kv_step(cmd, kv);
	return EXIT_OK;
}
