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
 * @default_ms: for a maximum of locks, the value that needs no file
 * @limit_ms: the highest value that the kernel accepts
 */
static const struct wait_setting {
	int attr;
	const char *word;
	const char *path;
	uint64_t default_ms;
	uint64_t limit_ms;
} waits[] = {
	{ GSOCK_A_NODE_DETECT_MS, "detect", DETECT_FILE, 0, DETECT_MAX_MS },
	{ GSOCK_A_NODE_MAX_TOLERANCE_MS, "max-tolerance",
	  STATE_DIR "/max-tolerance", DEFAULT_MAX_TOLERANCE_MS, LOCK_MAX_MS },
	{ GSOCK_A_NODE_MAX_STOP_MS, "max-stop-time", STATE_DIR "/max-stop-time",
	  DEFAULT_MAX_STOP_MS, LOCK_MAX_MS },
};

#define N_WAITS (sizeof(waits) / sizeof(waits[0]))

static bool is_detection_time(const struct wait_setting *wait)
{
	return wait->attr == GSOCK_A_NODE_DETECT_MS;
}

bool waits_are_given(const struct settings *settings)
{
	size_t i;

	for (i = 0; i < N_WAITS; i++)
		if (settings->attr[waits[i].attr].given)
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

/* Return true if the node must not have the value @ms while @stored is on disk. */
static bool needs_storing(const struct wait_setting *wait, uint64_t ms,
			  uint64_t stored)
{
	if (ms <= stored)
		return false;
	if (is_detection_time(wait))
		return ms > COVERED_DETECT_MS;
	return stored != NOT_STORED || ms != wait->default_ms;
}

static int store(const struct cmd *cmd, const struct wait_setting *wait,
		 uint64_t ms)
{
	int err = state_store(wait->path, ms);

	if (!err)
		return 0;
	return refusal(cmd,
		       "%s: %s; %s %" PRIu64 "ms is safe only if it outlasts a "
		       "reboot: make " STATE_DIR " writable",
		       wait->path, strerror(-err), wait->word, ms);
}

/* Lower the stored value to @ms. A failure is harmless, since it only prolongs a wait. */
static void lower_stored(const struct wait_setting *wait, uint64_t ms)
{
	if (read_stored(wait) <= ms)
		return;

	if (ms == NOT_STORED)
		unlink(wait->path);
	else
		state_store(wait->path, ms);
}

/* ---- a node that runs ---- */

static void note_maximum_kept(const struct wait_setting *wait, uint64_t stored,
			      uint64_t wanted)
{
	fprintf(stderr,
		"gsockctl: note: %s stays at %" PRIu64 "ms, since a lock may "
		"rely on that. Once no lock does: gsockctl node set %s %" PRIu64
		"ms\n",
		wait->word, stored, wait->word, wanted);
}

void waits_keep_maxima(struct settings *settings)
{
	const struct wait_setting *wait;

	for (wait = waits; wait < waits + N_WAITS; wait++) {
		struct setting *setting = &settings->attr[wait->attr];
		uint64_t stored = read_stored(wait);

		if (is_detection_time(wait) || stored <= setting->value)
			continue;
		note_maximum_kept(wait, stored, setting->value);
		setting->value = stored;
	}
}

static int store_and_send(const struct cmd *cmd, struct gsock_ctx *ctx,
			  const struct settings *settings,
			  const uint64_t stored[N_WAITS])
{
	size_t i;
	int ret;

	for (i = 0; i < N_WAITS; i++) {
		uint64_t ms = settings->attr[waits[i].attr].value;

		if (!needs_storing(&waits[i], ms, stored[i]))
			continue;
		ret = store(cmd, &waits[i], ms);
		if (ret)
			return ret;
	}

	return settings_apply(cmd, ctx, settings);
}

int waits_send_settings(const struct cmd *cmd, struct gsock_ctx *ctx,
			const struct settings *settings)
{
	uint64_t stored[N_WAITS] = {};
	size_t i;
	int ret;

	/* Other settings must work even while the disk hangs. */
	for (i = 0; i < N_WAITS; i++)
		if (settings->attr[waits[i].attr].given)
			stored[i] = read_stored(&waits[i]);

	ret = store_and_send(cmd, ctx, settings, stored);

	/*
	 * A refusal leaves the files as they were. Otherwise only a maximum falls, by which
	 * the administrator asserts that no holder exceeds it. Nobody can tell when the last
	 * lease of a longer detection time has ended.
	 */
	for (i = 0; i < N_WAITS; i++) {
		const struct setting *setting = &settings->attr[waits[i].attr];

		if (!setting->given)
			continue;
		if (ret)
			lower_stored(&waits[i], stored[i]);
		else if (!is_detection_time(&waits[i]))
			lower_stored(&waits[i], setting->value);
	}
	return ret;
}

/* ---- a node that starts ---- */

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
	if (needs_storing(wait, present, stored))
		return store(cmd, wait, present);
	if (stored <= present)
		return 0;

	if (is_detection_time(wait))
		return recall_detection_time(cmd, ctx, stored, present);

	/* The wait for lock holders follows the present maxima. */
	note_maximum_kept(wait, stored, present);
	return node_num_set(cmd, ctx, wait->attr, stored);
}

int waits_start(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	size_t i;
	int ret;

	for (i = 0; i < N_WAITS; i++) {
		ret = reconcile(cmd, ctx, &waits[i]);
		if (ret)
			return ret;
	}
	return 0;
}
