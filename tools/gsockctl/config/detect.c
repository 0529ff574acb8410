// SPDX-License-Identifier: GPL-2.0
/*
 * The stored detection time. A node that starts waits for the leases that it may have
 * granted before, but the kernel derives their length from the present detection time.
 * That is too short if, for example, a reboot has undone "node set detect 20s". So the
 * longest time since the node's last start is stored, and "restore" waits accordingly.
 * See "Longest grant" in protocol.rst.
 */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include "config/detect.h"
#include "wait.h"
#include "config/settings.h"
#include "config/state.h"

#define DETECT_FILE STATE_DIR "/detect"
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

void detect_await_old_leases(uint64_t detect_ms)
{
	uint64_t old_ms = stored_ms();
	int grant_ms = old_ms * GRANT_EIGHTHS / 8;

	if (old_ms <= detect_ms)
		return;

	fprintf(stderr,
		"gsockctl: note: the detection time was longer before; waiting "
		"%d s for the leases from then to end\n",
		howmany(grant_ms, 1000));
	wait_ms(-1, grant_ms);

	/* If the file stays, the next start merely waits again. */
	unlink(DETECT_FILE);
}
