// SPDX-License-Identifier: GPL-2.0
/*
 * supply_record SIZE: give a node that has no bearer a record of the volatile nodes with
 * the ids 1 to SIZE, one vote each, and the node's own times. A node that has a record
 * keeps it. All such records have the same cluster id.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <gsock/admin.h>

#define CLUSTER_ID 0x7e57

static void describe(struct gsock_cluster *cluster, int side,
		     const struct gsock_rec *node)
{
	struct gsock_cluster_params *params = &cluster->params[side];
	struct gsock_host *host;
	uint32_t i;

	params->heartbeat_ms = gsock_rec_num(node, GSOCK_A_NODE_HEARTBEAT_MS);
	params->detect_ms = gsock_rec_num(node, GSOCK_A_NODE_DETECT_MS);

	for (i = 0; i < cluster->n_hosts; i++) {
		host = &cluster->hosts[i];
		host->node = i + 1;
		snprintf(host->name, sizeof(host->name), "n%u", host->node);
		host->listed[side] = 1;
		host->votes[side] = 1;
	}
}

static int supply(struct gsock_ctx *ctx, int size)
{
	static struct gsock_cluster cluster;
	struct gsock_rec *node;
	int err = gsock_cluster_get(ctx, &cluster);

	if (err || cluster.cluster_id)
		return err;
	err = gsock_node_get(ctx, &node);
	if (err)
		return err;

	cluster.cluster_id = CLUSTER_ID;
	cluster.n_hosts = size;
	describe(&cluster, GSOCK_CURRENT, node);
	describe(&cluster, GSOCK_NEW, node);
	gsock_rec_free(node);
	return gsock_cluster_load(ctx, &cluster);
}

int main(int argc, char **argv)
{
	int size = argc == 2 ? atoi(argv[1]) : 0, err;
	struct gsock_ctx *ctx;

	if (size < 1 || size > GSOCK_HOSTS_MAX) {
		fputs("usage: supply_record SIZE\n", stderr);
		return 2;
	}

	err = gsock_ctx_new(&ctx);
	if (!err) {
		err = supply(ctx, size);
		gsock_ctx_free(ctx);
	}
	if (err)
		fprintf(stderr, "supply_record: %s\n", strerror(-err));
	return err ? 1 : 0;
}
