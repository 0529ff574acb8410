// SPDX-License-Identifier: GPL-2.0
/*
 * A cluster that starts with a host missing waits until the lease of that host has ended.
 * That wait follows from the detection time. It would be too short if, for example, a reboot
 * has undone "node set detect 20s".
 *
 * So a long detection time is stored before a node with a bearer gets it, and a start recalls
 * it. The stored time never falls, since nobody can tell when the last long lease has ended.
 * See "Longest grant" in protocol.rst.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include "config/detect.h"
#include "args.h"
#include "config/state.h"

/* The file has a number of milliseconds. */
#define DETECT_FILE STATE_DIR "/detection-time"
/* The kernel's own wait covers the leases of any detection time up to this one. */
#define COVERED_DETECT_MS 3000
/* A grant lasts this many eighths of the detection time. */
#define GRANT_EIGHTHS 7
/* The stored time if there is no file. */
#define NOT_STORED 0

/* ---- the file ---- */

/* Return the stored time. A file that cannot be read may have had the longest one. */
static uint64_t read_stored(void)
{
	uint64_t ms;

	if (state_read(DETECT_FILE, &ms))
		return DETECT_MAX_MS;
	return MIN(ms, DETECT_MAX_MS);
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
 * Raise the stored time to @ms. Up to @harmless_ms, a failure is ignored, so that a
 * node whose disk has failed can go on as it is.
 */
static int raise_stored(const struct cmd *cmd, uint64_t ms,
			uint64_t harmless_ms)
{
	int err;

	if (ms <= COVERED_DETECT_MS || ms <= read_stored())
		return 0;

	err = state_store(DETECT_FILE, ms);
	if (!err || ms <= harmless_ms)
		return 0;
	return refusal(cmd,
		       DETECT_FILE ": %s; detect %" PRIu64 "ms is safe only if "
				   "it outlasts a reboot: %s",
		       strerror(-err), ms, store_remedy(err));
}

/* Go back to the stored time @ms. A failure is safe, since it only prolongs a wait. */
static void undo_raise(uint64_t ms)
{
	int err;

	if (read_stored() <= ms)
		return;

	if (ms == NOT_STORED)
		err = unlink(DETECT_FILE) ? -errno : 0;
	else
		err = state_store(DETECT_FILE, ms);
	if (err)
		fprintf(stderr,
			"gsockctl: warning: " DETECT_FILE
			": %s; it keeps the higher value\n",
			strerror(-err));
}

/* ---- a node that runs ---- */

int detect_send_settings(const struct cmd *cmd, struct gsock_ctx *ctx,
			 const struct settings *settings)
{
	const struct setting *detect = &settings->attr[GSOCK_A_NODE_DETECT_MS];
	uint64_t present, stored;
	int ret;

	/* Other settings must work even while the disk hangs. */
	if (!detect->given || state_is_foreign())
		return settings_apply(cmd, ctx, settings);

	ret = node_num_get(cmd, ctx, GSOCK_A_NODE_DETECT_MS, &present);
	if (ret)
		return ret;

	stored = read_stored();
	ret = raise_stored(cmd, detect->value, present);
	if (!ret)
		ret = settings_apply(cmd, ctx, settings);
	if (ret)
		undo_raise(stored);
	return ret;
}

/* ---- a node that starts ---- */

static void warn_if_damaged(void)
{
	uint64_t ms;
	int err = state_read(DETECT_FILE, &ms);

	if (err)
		fprintf(stderr,
			"gsockctl: warning: " DETECT_FILE
			": %s; assuming the highest value\n",
			err == -EBADMSG ? "contains no time" : strerror(-err));
}

/* The kernel's wait follows the longest time that the node has had since its start. */
static int recall_stored(const struct cmd *cmd, struct gsock_ctx *ctx,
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

int detect_start(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	uint64_t present, stored;
	int ret;

	if (state_is_foreign())
		return 0;

	ret = node_num_get(cmd, ctx, GSOCK_A_NODE_DETECT_MS, &present);
	if (ret)
		return ret;

	warn_if_damaged();
	stored = read_stored();
	if (stored > present)
		return recall_stored(cmd, ctx, stored, present);
	return raise_stored(cmd, present, COVERED_DETECT_MS);
}
