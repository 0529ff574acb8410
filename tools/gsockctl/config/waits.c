// SPDX-License-Identifier: GPL-2.0
/*
 * A cluster that starts with a host missing waits until the lease of that host has ended,
 * and grants no lock until its lock holders have stopped. The first wait follows from the
 * detection time, and the second from max-tolerance and max-stop-time. They would be too
 * short if, for example, a reboot has undone "node set detect 20s".
 *
 * So these settings are stored before a node with a bearer gets them, and neither a start
 * nor a restore shortens a wait. See "Longest grant" and "New cluster" in protocol.rst.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include "config/waits.h"
#include "args.h"
#include "config/state.h"

#define DETECT_FILE STATE_DIR "/detection-time"
/* The kernel's own wait covers the leases of any detection time up to this one. */
#define COVERED_DETECT_MS 3000
/* A grant lasts this many eighths of the detection time. */
#define GRANT_EIGHTHS 7
/* The stored value if there is no file. */
#define NOT_STORED 0

/**
 * struct wait_setting - a setting that is stored
 * @attr: its netlink attribute
 * @word: its keyword
 * @path: its file, which has a number of milliseconds
 * @default_ms: the highest value that a node without any configuration waits for
 * @limit_ms: the highest value that the kernel accepts
 */
static const struct wait_setting {
	int attr;
	const char *word;
	const char *path;
	uint64_t default_ms;
	uint64_t limit_ms;
} waits[] = {
	{ GSOCK_A_NODE_DETECT_MS, "detect", DETECT_FILE, COVERED_DETECT_MS,
	  DETECT_MAX_MS },
	{ GSOCK_A_NODE_MAX_TOLERANCE_MS, "max-tolerance",
	  STATE_DIR "/max-tolerance", DEFAULT_MAX_TOLERANCE_MS, LOCK_MAX_MS },
	{ GSOCK_A_NODE_MAX_STOP_MS, "max-stop-time", STATE_DIR "/max-stop-time",
	  DEFAULT_MAX_STOP_MS, LOCK_MAX_MS },
};

#define N_WAITS (sizeof(waits) / sizeof(waits[0]))
#define for_each_wait(wait) for (wait = waits; wait < waits + N_WAITS; wait++)

static bool is_detection_time(const struct wait_setting *wait)
{
	return wait->attr == GSOCK_A_NODE_DETECT_MS;
}

bool waits_are_given(const struct settings *settings)
{
	const struct wait_setting *wait;

	for_each_wait(wait)
		if (settings->attr[wait->attr].given)
			return true;
	return false;
}

/* ---- the files ---- */

/* Return the stored value. A file that cannot be read may have had the highest one. */
static uint64_t read_stored(const struct wait_setting *wait)
{
	uint64_t ms;

	if (state_read(wait->path, &ms))
		return wait->limit_ms;
	return MIN(ms, wait->limit_ms);
}

static const char *store_remedy(int err)
{
	if (err == -EACCES)
		return "run this as root";
	if (err == -ENOSPC)
		return "free some space";
	return "make " STATE_DIR " writable";
}

/*
 * Raise the stored value to @ms. Up to @harmless_ms, a failure is ignored, so that a
 * node whose disk has failed can go on as it is.
 */
static int raise_stored(const struct cmd *cmd, const struct wait_setting *wait,
			uint64_t ms, uint64_t harmless_ms)
{
	int err;

	if (is_detection_time(wait) && ms <= COVERED_DETECT_MS)
		return 0;
	if (ms <= read_stored(wait))
		return 0;

	err = state_store(wait->path, ms);
	if (!err || ms <= harmless_ms)
		return 0;
	return refusal(cmd,
		       "%s: %s; %s %" PRIu64 "ms is safe only if it outlasts a "
		       "reboot: %s",
		       wait->path, strerror(-err), wait->word, ms,
		       store_remedy(err));
}

/* Lower the stored value to @ms. A failure is safe, since it only prolongs a wait. */
static void lower_stored(const struct wait_setting *wait, uint64_t ms)
{
	int err;

	if (read_stored(wait) <= ms)
		return;

	if (ms == NOT_STORED)
		err = unlink(wait->path) ? -errno : 0;
	else
		err = state_store(wait->path, ms);
	if (err)
		fprintf(stderr,
			"gsockctl: warning: %s: %s; it keeps the higher "
			"value\n",
			wait->path, strerror(-err));
}

static void note_maximum_kept(const struct wait_setting *wait, uint64_t stored,
			      uint64_t wanted)
{
	fprintf(stderr,
		"gsockctl: note: %s stays at %" PRIu64 "ms, since a lock may "
		"rely on that. Once all hosts are present and no lock does: "
		"gsockctl node set %s %" PRIu64 "ms\n",
		wait->word, stored, wait->word, wanted);
}

/* ---- a node that runs ---- */

void waits_keep_maxima(struct settings *settings)
{
	const struct wait_setting *wait;

	if (state_is_foreign())
		return;

	for_each_wait(wait) {
		struct setting *setting = &settings->attr[wait->attr];
		uint64_t stored = read_stored(wait);

		if (is_detection_time(wait) || stored <= setting->value)
			continue;
		note_maximum_kept(wait, stored, setting->value);
		setting->value = stored;
	}
}

static bool votes_are_missing(const struct gsock_rec *node)
{
	return !gsock_rec_num(node, GSOCK_A_NODE_QUORATE) ||
	       gsock_rec_num(node, GSOCK_A_NODE_TOTAL_VOTES) <
		       gsock_rec_num(node, GSOCK_A_NODE_QUORUM_BASE);
}

/* Make it safe to give @node the value that @settings has for @wait, or refuse that. */
static int prepare_change(const struct cmd *cmd, const struct gsock_rec *node,
			  const struct wait_setting *wait,
			  const struct settings *settings)
{
	uint64_t present = gsock_rec_num(node, wait->attr);
	uint64_t ms = settings->attr[wait->attr].value;
	bool lowers_maximum = ms < present && !is_detection_time(wait);
	bool forced = settings->attr[GSOCK_A_NODE_FORCE].given;

	/* That would cut short a wait for the holders on an absent host. */
	if (lowers_maximum && votes_are_missing(node) && !forced)
		return refusal(cmd,
			       "an absent host may hold a lock that relies on "
			       "%s %" PRIu64 "ms: wait for all hosts, or use "
			       "--force if it holds none",
			       wait->word, present);
	return raise_stored(cmd, wait, ms, present);
}

static int store_and_send(const struct cmd *cmd, struct gsock_ctx *ctx,
			  const struct settings *settings)
{
	const struct wait_setting *wait;
	struct gsock_rec *node;
	int ret;

	ret = gsock_node_get(ctx, &node);
	if (ret)
		return kernel_error(cmd, ctx, ret);

	for_each_wait(wait)
		if (!ret && settings->attr[wait->attr].given)
			ret = prepare_change(cmd, node, wait, settings);
	gsock_rec_free(node);
	if (ret)
		return ret;

	return settings_apply(cmd, ctx, settings);
}

/*
 * By lowering a maximum, the administrator asserts that no holder exceeds it. The detection
 * time does not fall, since nobody can tell when the last long lease has ended.
 */
static void store_lower_maxima(const struct settings *settings)
{
	const struct wait_setting *wait;

	for_each_wait(wait)
		if (settings->attr[wait->attr].given &&
		    !is_detection_time(wait))
			lower_stored(wait, settings->attr[wait->attr].value);
}

int waits_send_settings(const struct cmd *cmd, struct gsock_ctx *ctx,
			const struct settings *settings)
{
	uint64_t before[N_WAITS];
	size_t i;
	int ret;

	/* Other settings must work even while the disk hangs. */
	if (!waits_are_given(settings) || state_is_foreign())
		return settings_apply(cmd, ctx, settings);

	for (i = 0; i < N_WAITS; i++)
		before[i] = read_stored(&waits[i]);

	ret = store_and_send(cmd, ctx, settings);
	if (ret) {
		for (i = 0; i < N_WAITS; i++)
			lower_stored(&waits[i], before[i]);
		return ret;
	}

	store_lower_maxima(settings);
	return 0;
}

/* ---- a node that starts ---- */

static void warn_if_damaged(const struct wait_setting *wait)
{
	uint64_t ms;
	int err = state_read(wait->path, &ms);

	if (err)
		fprintf(stderr,
			"gsockctl: warning: %s: %s; assuming the highest "
			"value\n",
			wait->path,
			err == -EBADMSG ? "contains no time" : strerror(-err));
}

/* The kernel's wait follows the longest time that the node has had since its start. */
static int recall_detection_time(const struct cmd *cmd, struct gsock_ctx *ctx,
				 uint64_t stored, uint64_t present)
{
	int grant_ms = stored * GRANT_EIGHTHS / 8;
	int ret;

	fprintf(stderr,
		"gsockctl: note: the detection time was longer before, so a "
		"cluster with a host missing starts after up to %d s. Once all "
		"hosts have run with the new time for a minute, "
		"delete " DETECT_FILE "\n",
		howmany(grant_ms, 1000));

	ret = node_num_set(cmd, ctx, GSOCK_A_NODE_DETECT_MS, stored);
	if (ret)
		return ret;
	return node_num_set(cmd, ctx, GSOCK_A_NODE_DETECT_MS, present);
}

static int reconcile(const struct cmd *cmd, struct gsock_ctx *ctx,
		     const struct wait_setting *wait)
{
	uint64_t present, stored = read_stored(wait);
	int ret = node_num_get(cmd, ctx, wait->attr, &present);

	if (ret)
		return ret;
	if (stored <= present)
		return raise_stored(cmd, wait, present, wait->default_ms);
	if (is_detection_time(wait))
		return recall_detection_time(cmd, ctx, stored, present);

	/* The wait for lock holders follows the present maxima. */
	note_maximum_kept(wait, stored, present);
	return node_num_set(cmd, ctx, wait->attr, stored);
}

int waits_start(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	const struct wait_setting *wait;
	int ret;

	if (state_is_foreign())
		return 0;

	for_each_wait(wait) {
		warn_if_damaged(wait);
		ret = reconcile(cmd, ctx, wait);
		if (ret)
			return ret;
	}
	return 0;
}
