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

static void show_paths(const struct known *k, uint32_t id)
{
	char addr[ADDR_TEXT_MAX], ago[AGO_TEXT_MAX], what[REASON_TEXT_MAX];
	const struct gsock_rec *peers = k->peers, *rejected;
	char text[PATH_TEXT_MAX];

	for (; peers; peers = gsock_rec_next(peers)) {
		if (gsock_rec_num(peers, GSOCK_A_PEER_NODE) != id ||
		    gsock_rec_num(peers, GSOCK_A_PEER_SELF))
			continue;
		ago_text(gsock_rec_num(peers, GSOCK_A_PEER_LAST_SEEN_MS), ago);
		printf("last seen at %s %s ago: %s\n", addr_text(peers, addr),
		       ago,
		       gsock_rec_num(peers, GSOCK_A_PEER_UP) ? "up" : "down");
		if (gsock_rec_num(peers, GSOCK_A_PEER_RELAY))
			printf("%s: %s\n", addr, path_reason_text(peers, text));
		if (gsock_rec_num(peers, GSOCK_A_PEER_DETOURS))
			printf("%s: detours around the direct link: %" PRIu64
			       "\n",
			       addr,
			       gsock_rec_num(peers, GSOCK_A_PEER_DETOURS));
		rejected = find_addr(k->rejected, peers, gsock_rec_port(peers));
		if (rejected && *key_rejection_text(rejected, what))
			printf("%s %s\n", addr, what);
	}
}

/* Print the members of node @id in @left or, unless it is NULL, add them to @array. */
static void show_left(const struct gsock_rec *left, uint32_t id,
		      struct json_object *array)
{
	char ago[AGO_TEXT_MAX];

	for (; (left = find_num(left, GSOCK_A_MEMBER_NODE, id));
	     left = gsock_rec_next(left)) {
		if (array) {
			json_object_array_add(array, left_json(left));
			continue;
		}
		ago_text(gsock_rec_num(left, GSOCK_A_MEMBER_AGE_MS), ago);
		printf("%s ago: ", ago);
		left_print(left);
		putchar('\n');
	}
}

static int print_fault(const struct cmd *cmd, const struct known *k,
		       const struct gsock_rec *left)
{
	char ago[AGO_TEXT_MAX], text[NODE_TEXT_MAX], reason[REASON_TEXT_MAX];
	const struct gsock_rec *fault;
	uint32_t id = known_id(k, cmd->argv[0]);
	const char *host = id ? known_host(k, id) : cmd->argv[0];
	bool expelled = is_expelled(k->expulsions, host);
	struct json_object *obj, *array;

	if (!id && !expelled)
		return unknown_node(cmd, host);
	fault = find_num(k->faults, GSOCK_A_FAULT_NODE, id);
	if (cmd->json) {
		obj = fault ? rec_json(fault, fault_fields) :
			      json_object_new_object();
		json_object_object_add(obj, "expelled",
				       json_object_new_boolean(expelled));
		array = json_object_new_array();
		show_left(left, id, array);
		json_object_object_add(obj, "left", array);
		json_show(obj);
		return EXIT_OK;
	}
	if (expelled)
		printf("%s is expelled: to undo that, gsockctl node readmit "
		       "%s\n",
		       host, host);
	if (!id)
		return EXIT_OK;
	if (fault)
		printf("node %s, %s ago: %s\n",
		       node_text(id, gsock_rec_str(fault, GSOCK_A_FAULT_HOST),
				 text),
		       ago_text(gsock_rec_num(fault, GSOCK_A_FAULT_AGE_MS),
				ago),
		       fault_text(fault, reason));
	else if (!expelled)
		printf("node %s: this node has not suspected or lost it\n",
		       node_text(id, "", text));
	if (fault && find_num(gsock_rec_nested(k->node), GSOCK_A_NODE_ID, id) &&
	    gsock_rec_num(k->node, GSOCK_A_NODE_QUORATE))
		puts("the node is in the view now");
	show_paths(k, id);
	show_left(left, id, NULL);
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
	ret = known_read(&k, ctx) ?: gsock_left_list(ctx, &left);
	ret = ret ? kernel_error(cmd, ctx, ret) : print_fault(cmd, &k, left);
	gsock_rec_free(left);
	known_free(&k);
	gsock_ctx_free(ctx);
	return ret;
}
