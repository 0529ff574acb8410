// SPDX-License-Identifier: GPL-2.0
/*
 * The stored detection time. A cluster that starts with a node missing waits for the lease
 * of that node, whose length follows from the detection time. That wait would be too short
 * if, for example, a reboot has undone "node set detect 20s". So the longest time is stored.
 * It never falls, since nothing here can tell when the last such lease has ended.
 * See "Longest grant" in protocol.rst.
 */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include "config/detect.h"
#include "config/settings.h"
#include "config/state.h"

#define DETECT_FILE STATE_DIR "/detection-time"
/* The kernel's own wait covers the leases of any detection time up to this one. */
#define COVERED_DETECT_MS 3000
/* A grant lasts this many eighths of the detection time. */
#define GRANT_EIGHTHS 7

/* Return the stored time, or 0. A file that cannot be read may have had the longest one. */
static uint64_t stored_ms(void)
{
	uint64_t ms;

	if (access(DETECT_FILE, F_OK))
		return 0;
	if (state_read(DETECT_FILE, &ms))
		return DETECT_MAX_MS;
	return MIN(ms, DETECT_MAX_MS);
}

void detect_store(uint64_t detect_ms)
{
	int err;

	if (detect_ms <= COVERED_DETECT_MS || detect_ms <= stored_ms())
		return;

	err = state_store(DETECT_FILE, detect_ms);
	if (err)
		fprintf(stderr,
			"gsockctl: warning: " DETECT_FILE ": %s; keep this "
			"detection time in the configuration file, or a reboot "
			"may cause two leaders\n",
			strerror(-err));
}

int detect_restore(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	uint64_t present_ms, old_ms = stored_ms();
	int grant_ms = old_ms * GRANT_EIGHTHS / 8;
	int ret;

	if (!old_ms)
		return 0;
	ret = node_num_get(cmd, ctx, GSOCK_A_NODE_DETECT_MS, &present_ms);
	if (ret || old_ms <= present_ms)
		return ret;

	fprintf(stderr,
		"gsockctl: note: the detection time was longer before, so a "
		"cluster with a host missing starts after up to %d s. Once all "
		"hosts run with the new time, delete " DETECT_FILE "\n",
		howmany(grant_ms, 1000));

	/* The kernel's wait follows the longest time that the node has had. */
	ret = node_num_set(cmd, ctx, GSOCK_A_NODE_DETECT_MS, old_ms);
	if (ret)
		return ret;
	return node_num_set(cmd, ctx, GSOCK_A_NODE_DETECT_MS, present_ms);
}
