// SPDX-License-Identifier: GPL-2.0
/*
 * A change of the cluster record is a compare-and-swap, which can lose against another
 * change or a failure. So change_commit() keeps no account of its requests. It applies the
 * edit to the latest record, and requests the result until that makes no difference. For the
 * same reason, a command that was interrupted can simply be run again.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "config/change.h"
#include "args.h"
#include "wait.h"
#include "config/settings.h"

/* No notification tells that another host has stored the record. */
#define POLL_MS 50
/* A shorter wait is normal, and is not mentioned. */
#define QUIET_MS 2000

#define UNFINISHED_TEXT "see gsockctl cluster show, or repeat this command"
#define STORE_REMEDY "check gsock-track.service and the disk there"

static int refresh(struct change *change)
{
	int err = hosts_read(&change->now, change->ctx);

	return err ? kernel_error(change->cmd, change->ctx, err) : 0;
}

/* Fail before any advice is given. The request has no effect, since its revision is stale. */
static int check_privilege(const struct change *change)
{
	int err = gsock_cluster_stored(change->ctx, UINT64_MAX);

	return err == -EPERM ? kernel_error(change->cmd, change->ctx, err) : 0;
}

int change_begin(struct change *change, const struct cmd *cmd)
{
	int ret;

	*change = (struct change){ .cmd = cmd, .stop = -1 };
	ret = args_time(cmd, "timeout", &change->timeout_ms);
	if (!ret)
		ret = open_ctx(cmd, &change->ctx);
	if (!ret)
		ret = check_privilege(change);
	return ret ? ret : refresh(change);
}

void change_end(struct change *change)
{
	hosts_free(&change->now);
	gsock_ctx_free(change->ctx);
	if (change->stop >= 0)
		close(change->stop);
}

/* ---- waiting ---- */

int change_wait(struct change *change, const char *fmt, ...)
{
	char awaited[ERROR_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(awaited, sizeof(awaited), fmt, args);
	va_end(args);

	if (strcmp(awaited, change->awaited)) {
		strcpy(change->awaited, awaited);
		change->awaited_ms = 0;
	}
	if (change->awaited_ms == QUIET_MS)
		fprintf(stderr, "gsockctl: waiting for %s\n", awaited);

	if (change->timeout_ms && change->waited_ms >= change->timeout_ms)
		return refusal(change->cmd,
			       "timed out waiting for %s; " UNFINISHED_TEXT,
			       awaited);

	if (change->stop < 0)
		change->stop = stop_fd();
	if (wait_ms(change->stop, POLL_MS))
		return refusal(
			change->cmd,
			"interrupted while waiting for %s; " UNFINISHED_TEXT,
			awaited);

	change->waited_ms += POLL_MS;
	change->awaited_ms += POLL_MS;
	return refresh(change);
}

static bool was_removed(const struct change *change)
{
	return gsock_rec_num(change->now.node, GSOCK_A_NODE_REASON) ==
	       GSOCK_NODE_REASON_REMOVED;
}

/* Wait for whatever keeps the cluster from finishing its present record. */
static int await_progress(struct change *change)
{
	const struct gsock_cluster *cluster = &change->now.cluster;
	const struct gsock_host *host;
	char label[NODE_TEXT_MAX];

	if (!hosts_have_quorum(&change->now))
		return change_wait(change, "a quorum (see gsockctl status)");
	if (cluster->requested)
		return change_wait(change, "the cluster to decide the change");

	for_each_host(host, cluster)
		if (host->in_view && !host->stored)
			return change_wait(
				change,
				"%s to store the record (" STORE_REMEDY ")",
				host_label(cluster, host, label));
	return change_wait(change, "the cluster to finish the change");
}

int change_await_host(struct change *change, const struct gsock_host *host)
{
	const struct gsock_cluster *cluster = &change->now.cluster;
	char label[NODE_TEXT_MAX];
	int ret = 0;

	host_label(cluster, host, label);

	while (!ret) {
		int index = host_index(cluster, host);

		if (index < 0)
			return refusal(change->cmd,
				       "another command has removed %s", label);

		if (!cluster->hosts[index].in_view)
			ret = change_wait(change,
					  "%s to join (all hosts need its peer "
					  "line; see gsockctl status on each)",
					  label);
		else if (!cluster->hosts[index].stored)
			ret = change_wait(
				change,
				"%s to store the record (" STORE_REMEDY ")",
				label);
		else
			break;
	}
	return ret;
}

/* ---- editing ---- */

static void edit_hosts(struct gsock_cluster *cluster, const struct edit *edit)
{
	int index;

	index = edit->remove ? host_index(cluster, edit->remove) : -ENOENT;
	if (index >= 0) {
		cluster->hosts[index].listed[GSOCK_NEW] = false;
		cluster->hosts[index].votes[GSOCK_NEW] = 0;
	}
	if (!edit->put)
		return;

	/* A record that is not joint fills at most half of the array. */
	index = host_index(cluster, edit->put);
	if (index < 0) {
		index = cluster->n_hosts++;
		cluster->hosts[index] = *edit->put;
		cluster->hosts[index].listed[GSOCK_CURRENT] = false;
	}
	cluster->hosts[index].listed[GSOCK_NEW] = true;
	cluster->hosts[index].votes[GSOCK_NEW] = edit->votes;
}

static void edit_params(struct gsock_cluster_params *params,
			const struct edit *edit)
{
	if (edit->heartbeat_ms)
		params->heartbeat_ms = edit->heartbeat_ms;
	if (edit->detect_ms)
		params->detect_ms = edit->detect_ms;
	if (edit->sets_open)
		params->open = edit->open;
}

static bool sides_differ(const struct gsock_cluster *cluster)
{
	const struct gsock_host *host;

	for_each_host(host, cluster)
		if (host->listed[GSOCK_CURRENT] != host->listed[GSOCK_NEW] ||
		    host->votes[GSOCK_CURRENT] != host->votes[GSOCK_NEW])
			return true;

	return memcmp(&cluster->params[GSOCK_CURRENT],
		      &cluster->params[GSOCK_NEW], sizeof(*cluster->params));
}

/* ---- requesting ---- */

/* The kernel refuses all these too, but cannot tell the remedy. */
static int check_wanted(const struct cmd *cmd,
			const struct gsock_cluster *wanted)
{
	const struct gsock_cluster_params *params = &wanted->params[GSOCK_NEW];
	uint32_t detect_min = DETECT_HEARTBEATS_MIN * params->heartbeat_ms;
	const struct gsock_host *host;
	unsigned int votes = 0, listed = 0;

	for_each_host(host, wanted) {
		votes += host->votes[GSOCK_NEW];
		if (host->listed[GSOCK_NEW])
			listed++;
	}

	if (!votes)
		return refusal(cmd,
			       "no host would have a vote: first give one to "
			       "another host");
	if (listed > VIEW_NODES_MAX)
		return refusal(
			cmd, "a cluster has at most %d hosts: first remove one",
			VIEW_NODES_MAX);
	if (params->detect_ms < detect_min)
		return refusal(cmd,
			       "detect %" PRIu32
			       "ms is less than 3 heartbeats of %" PRIu32
			       "ms: set both in one command",
			       params->detect_ms, params->heartbeat_ms);
	return 0;
}

static int request(struct change *change, const struct gsock_cluster *wanted)
{
	int err, ret;

	ret = check_wanted(change->cmd, wanted);
	if (ret)
		return ret;

	err = gsock_cluster_change(change->ctx, wanted);
	switch (err) {
	case 0:
		return change_wait(change, "the cluster to decide the change");
	case -ESTALE:
	case -EBUSY:
	case -ENOLINK:
		/* The state has changed since it was read. */
		return await_progress(change);
	case -EDEADLK:
		return refusal(
			change->cmd,
			"the hosts that are present would have no quorum: "
			"first start or remove the absent ones; see "
			"gsockctl cluster show");
	default:
		return kernel_error(change->cmd, change->ctx, err);
	}
}

int change_commit(struct change *change, const struct edit *edit)
{
	const struct gsock_cluster *cluster = &change->now.cluster;
	struct gsock_cluster wanted;
	int ret = 0;

	while (!ret) {
		if (!cluster->cluster_id)
			return refusal(change->cmd,
				       "this node has left its cluster");
		if (cluster->joint || cluster->provisional ||
		    cluster->requested) {
			ret = await_progress(change);
			continue;
		}

		wanted = *cluster;
		edit_hosts(&wanted, edit);
		edit_params(&wanted.params[GSOCK_NEW], edit);

		/* A host that is no longer listed leaves only when the record is committed. */
		if (sides_differ(&wanted))
			ret = request(change, &wanted);
		else if (cluster->committed || was_removed(change))
			break;
		else
			ret = await_progress(change);
	}
	return ret;
}
