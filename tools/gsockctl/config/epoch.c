// SPDX-License-Identifier: GPL-2.0
/*
 * The stored epoch. A cluster whose nodes have all rebooted numbers its first
 * epoch by the wall clock, which may have been set back. "node track" therefore
 * stores the highest epoch that the node knows, and "restore" derives the epoch
 * floor from it. Only when a number is on disk does "node track" raise the epoch
 * limit, for which the cluster waits. See "Stored epochs" in protocol.rst.
 *
 * View ids, and so fencing tokens, begin with the epoch, so it must never fall.
 */
#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>
#include "config/epoch.h"
#include "args.h"
#include "config/settings.h"

/*
 * The floor and the limit exceed the stored epoch by these margins. Their difference
 * covers the view changes that add only 1 to the epoch, which never wait for a disk.
 */
#define FLOOR_MARGIN (1ULL << 40)
#define LIMIT_MARGIN (1ULL << 39)
/* The kernel counts later wall clocks as this one. */
#define WALL_CLOCK_MAX (7ULL << 59)

#define EPOCH_TEXT_MAX 32

/*
 * "node track" binds this abstract address as a sign of life. Like the node, it belongs
 * to the network namespace, and it needs no writable file system. Only "status" relies
 * on it, since any user could bind it.
 */
#define TRACKER_NAME "\0gsockctl-node-track"
#define TRACKER_ADDR_LEN \
	(offsetof(struct sockaddr_un, sun_path) + sizeof(TRACKER_NAME) - 1)
static const struct sockaddr_un tracker_addr = { AF_UNIX, TRACKER_NAME };

int epoch_read(uint64_t *epoch)
{
	char text[EPOCH_TEXT_MAX] = "", errbuf[PARSE_ERR_MAX];
	FILE *f = fopen(EPOCH_FILE, "re");

	*epoch = 0;
	if (!f)
		return errno == ENOENT ? 0 : -errno;

	if (!fgets(text, sizeof(text), f))
		*text = 0;
	fclose(f);

	text[strcspn(text, "\n")] = 0;
	return parse_num64(text, 0, INT64_MAX, epoch, errbuf) ? -EBADMSG : 0;
}

const char *epoch_read_error(int err)
{
	if (err == -EBADMSG)
		return "contains no epoch: check this host's clock, and delete "
		       "the file";
	return strerror(-err);
}

static int epoch_store(const struct cmd *cmd, uint64_t epoch)
{
	char text[EPOCH_TEXT_MAX];
	int err;

	snprintf(text, sizeof(text), "%" PRIu64 "\n", epoch);
	err = state_store(EPOCH_FILE, text);
	return err ? refusal(cmd, EPOCH_FILE ": %s", strerror(-err)) : 0;
}

int epoch_restore(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	uint64_t stored, known, floor;
	int ret = epoch_read(&stored);

	if (ret)
		return refusal(cmd, EPOCH_FILE ": %s", epoch_read_error(ret));
	if (!stored)
		return 0;

	/* A node whose highest epoch or floor is the stored one has forgotten nothing. */
	ret = node_num_get(cmd, ctx, GSOCK_A_NODE_MAX_EPOCH, &known);
	if (!ret)
		ret = node_num_get(cmd, ctx, GSOCK_A_NODE_EPOCH_FLOOR, &floor);
	if (ret || known == stored || floor == stored)
		return ret;

	if (stored > EPOCH_FLOOR_MAX - FLOOR_MARGIN)
		fputs("gsockctl: warning: the epoch in " EPOCH_FILE
		      " is at the limit of epoch-floor; view ids may "
		      "decrease\n",
		      stderr);
	return node_num_set(cmd, ctx, GSOCK_A_NODE_EPOCH_FLOOR,
			    MIN(stored + FLOOR_MARGIN, EPOCH_FLOOR_MAX));
}

int epoch_reserve(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	uint64_t limit, standalone, known, wall, floor;
	struct timespec now;
	int ret = node_num_get(cmd, ctx, GSOCK_A_NODE_EPOCH_LIMIT, &limit);

	if (!ret)
		ret = node_num_get(cmd, ctx, GSOCK_A_NODE_STANDALONE,
				   &standalone);
	if (!ret)
		ret = node_num_get(cmd, ctx, GSOCK_A_NODE_MAX_EPOCH, &known);
	if (ret || !limit || standalone)
		return ret;

	/* The node will number its epoch just above both of these. */
	clock_gettime(CLOCK_REALTIME, &now);
	wall = MIN(now.tv_sec * 1000000000ULL + now.tv_nsec, WALL_CLOCK_MAX);
	floor = MIN(MAX(known, wall), EPOCH_FLOOR_MAX);

	ret = epoch_store(cmd, floor);
	if (ret)
		return ret;
	return node_num_set(cmd, ctx, GSOCK_A_NODE_EPOCH_FLOOR, floor);
}

int epoch_update(const struct cmd *cmd, struct gsock_ctx *ctx, uint64_t *stored)
{
	uint64_t known, limit;
	int ret = node_num_get(cmd, ctx, GSOCK_A_NODE_MAX_EPOCH, &known);

	if (ret || !known)
		return ret;
	if (known > *stored) {
		ret = epoch_store(cmd, known);
		if (ret)
			return ret;
		*stored = known;
	}

	/* A new setting alerts the failure detector, so most epochs do without one. */
	ret = node_num_get(cmd, ctx, GSOCK_A_NODE_EPOCH_LIMIT, &limit);
	if (ret || limit >= *stored + LIMIT_MARGIN / 2)
		return ret;
	return node_num_set(cmd, ctx, GSOCK_A_NODE_EPOCH_LIMIT,
			    *stored + LIMIT_MARGIN);
}

bool epoch_tracker_is_absent(void)
{
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool absent;

	if (fd < 0)
		return false;
	absent = connect(fd, (const struct sockaddr *)&tracker_addr,
			 TRACKER_ADDR_LEN) &&
		 errno == ECONNREFUSED;
	close(fd);
	return absent;
}

int epoch_announce_tracker(void)
{
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd >= 0 && bind(fd, (const struct sockaddr *)&tracker_addr,
			    TRACKER_ADDR_LEN)) {
		close(fd);
		return -1;
	}
	return fd;
}
