// SPDX-License-Identifier: GPL-2.0
/*
 * Checks of the stored epoch, and of the waits for it. They apply to nodes with an
 * epoch limit, which gsock.service sets. Heartbeats do not carry the limit, so a node
 * cannot tell which other node is holding it up.
 *
 * The tracker stores the highest epoch, and then raises the limit. The cluster waits
 * until enough limits cover a new epoch (config/epoch.c).
 */
#include <errno.h>
#include "diagnose/epoch.h"
#include "diagnose/util.h"
#include "config/epoch.h"

/* The largest random offset that the kernel adds to an epoch. */
#define EPOCH_SPREAD (1 << 24)

static void check_epoch_file(struct report *r)
{
	uint64_t stored;
	int err = epoch_read(&stored);

	/* The service may be able to read a file that this user cannot. */
	if (err && err != -EACCES)
		add_msg(r->problems,
			"gsock.service cannot start: " EPOCH_FILE ": %s",
			epoch_read_error(err));
}

/* Report the @fault that keeps this node from storing epochs, and its consequence. */
static void report_not_storing(struct report *r, const char *fault)
{
	bool waits = !node_num(r, GSOCK_A_NODE_STANDALONE);
	const char *consequence =
		"Fencing tokens could fall after a reboot. To accept that";

	if (waits)
		consequence =
			"A cluster forms, and a rebooted node joins, only if "
			"enough nodes for a quorum are up and can store "
			"epochs. "
			"To go on, although fencing tokens could then fall "
			"after a reboot";
	add_msg(r->problems,
		"%s: systemctl start gsock gsock-track, and check the disk of "
		"%s. %s: gsockctl node set epoch-limit 0",
		fault, STATE_DIR, consequence);
}

void check_stored_epoch(struct report *r)
{
	const struct gsock_rec *node = r->now->node;
	uint64_t limit = gsock_rec_num(node, GSOCK_A_NODE_EPOCH_LIMIT);
	uint64_t known = gsock_rec_num(node, GSOCK_A_NODE_MAX_EPOCH);

	if (!limit)
		return;
	check_epoch_file(r);

	/* The service is not running, which check_no_bearer() reports. */
	if (gsock_rec_num(node, GSOCK_A_NODE_REASON) ==
	    GSOCK_NODE_REASON_NO_BEARER)
		return;

	if (known && known + EPOCH_SPREAD > limit)
		report_not_storing(r,
				   "this node has not stored the latest epoch");
	else if (epoch_tracker_is_absent())
		report_not_storing(r, "gsock-track.service is not running, or "
				      "has failed to write, so "
				      "this node stores no epochs");
}
