// SPDX-License-Identifier: GPL-2.0
/* gsockctl why: the last fault of a node, its paths, and its members that have left. */
#include <inttypes.h>
#include <stdio.h>
#include "cmd/why.h"
#include "args.h"
#include "key/ring.h"
#include "left.h"
#include "lookup.h"
#include "print.h"
#include "diagnose/util.h"

static const struct field fault_fields[] = {
	{ "node", GSOCK_A_FAULT_NODE, FIELD_NUM },
	{ "host", GSOCK_A_FAULT_HOST, FIELD_STR },
	{ "incarnation", GSOCK_A_FAULT_INC, FIELD_ID },
	{ "age_ms", GSOCK_A_FAULT_AGE_MS, FIELD_NUM },
	{ "type", GSOCK_A_FAULT_TYPE, FIELD_FAULT_TYPE },
	{ "reason", GSOCK_A_FAULT_REASON, FIELD_FAULT_REASON },
	{ "peer_reason", GSOCK_A_FAULT_PEER_REASON, FIELD_PEER_REASON },
	{ "node_reason", GSOCK_A_FAULT_NODE_REASON, FIELD_NODE_REASON },
	{ "reason_text", GSOCK_A_FAULT_REASON, FIELD_FAULT_TEXT },
	{}
};

static void print_path(const struct known *k, const struct gsock_rec *peer)
{
	uint64_t detours = gsock_rec_num(peer, GSOCK_A_PEER_DETOURS);
	bool up = gsock_rec_num(peer, GSOCK_A_PEER_UP);
	char addr[ADDR_TEXT_MAX], ago[AGO_TEXT_MAX];
	char reason[PATH_TEXT_MAX], rejection[REASON_TEXT_MAX];
	const struct gsock_rec *rejected;

	addr_text(peer, addr);
	ago_text(gsock_rec_num(peer, GSOCK_A_PEER_LAST_SEEN_MS), ago);
	printf("last seen at %s %s ago: %s\n", addr, ago, up ? "up" : "down");

	if (gsock_rec_num(peer, GSOCK_A_PEER_RELAY))
		printf("%s: %s\n", addr, path_reason_text(peer, reason));
	if (detours)
		printf("%s: detours around the direct link: %" PRIu64 "\n",
		       addr, detours);

	rejected = find_addr(k->rejected, peer, gsock_rec_port(peer));
	if (rejected && *key_rejection_text(rejected, rejection))
		printf("%s %s\n", addr, rejection);
}

/* Print the last fault of node @id, and whether the node has returned since. */
static void print_fault(const struct known *k, uint32_t id)
{
	const struct gsock_rec *fault =
		find_num(k->faults, GSOCK_A_FAULT_NODE, id);
	char ago[AGO_TEXT_MAX], name[NODE_TEXT_MAX], reason[REASON_TEXT_MAX];

	if (!fault) {
		printf("node %s: this node has not suspected or lost it\n",
		       node_text(id, "", name));
		return;
	}

	node_text(id, gsock_rec_str(fault, GSOCK_A_FAULT_HOST), name);
	ago_text(gsock_rec_num(fault, GSOCK_A_FAULT_AGE_MS), ago);
	printf("node %s, %s ago: %s\n", name, ago, fault_text(fault, reason));

	if (find_in_view(k->node, id) &&
	    gsock_rec_num(k->node, GSOCK_A_NODE_QUORATE))
		puts("the node is in the view now");
}

/* Print the paths to node @id, and those members in @left that were on that node. */
static void print_paths_and_members(const struct known *k, uint32_t id,
				    const struct gsock_rec *left)
{
	const struct gsock_rec *rec;
	char ago[AGO_TEXT_MAX];

	for (rec = k->peers; rec; rec = gsock_rec_next(rec))
		if (gsock_rec_num(rec, GSOCK_A_PEER_NODE) == id &&
		    !gsock_rec_num(rec, GSOCK_A_PEER_SELF))
			print_path(k, rec);

	for (rec = left; rec; rec = gsock_rec_next(rec)) {
		if (gsock_rec_num(rec, GSOCK_A_MEMBER_NODE) != id)
			continue;
		ago_text(gsock_rec_num(rec, GSOCK_A_MEMBER_AGE_MS), ago);
		printf("%s ago: ", ago);
		left_print(rec);
		putchar('\n');
	}
}

static struct json_object *why_json(const struct known *k, uint32_t id,
				    const struct gsock_rec *left)
{
	const struct gsock_rec *fault =
		find_num(k->faults, GSOCK_A_FAULT_NODE, id);
	struct json_object *obj = json_object_new_object();
	struct json_object *members = json_object_new_array();

	if (fault)
		rec_json_add(obj, fault, fault_fields);

	for (; left; left = gsock_rec_next(left))
		if (gsock_rec_num(left, GSOCK_A_MEMBER_NODE) == id)
			json_object_array_add(members, left_json(left));
	json_object_object_add(obj, "left", members);
	return obj;
}

static int explain_node(const struct cmd *cmd, const struct known *k,
			const struct gsock_rec *left)
{
	uint32_t id = known_id(k, cmd->argv[0]);

	if (!id)
		return unknown_node(cmd, cmd->argv[0]);

	if (cmd->json) {
		json_show(why_json(k, id, left));
		return EXIT_OK;
	}

	print_fault(k, id);
	print_paths_and_members(k, id, left);
	return EXIT_OK;
}

int why_run(struct cmd *cmd)
{
	struct gsock_rec *left = NULL;
	struct known k = {};
	struct gsock_ctx *ctx;
	int ret;

	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	ret = known_read(&k, ctx);
	if (!ret)
		ret = gsock_left_list(ctx, &left);
	if (ret)
		ret = kernel_error(cmd, ctx, ret);
	else
		ret = explain_node(cmd, &k, left);

	gsock_rec_free(left);
	known_free(&k);
	gsock_ctx_free(ctx);
	return ret;
}
