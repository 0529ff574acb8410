// SPDX-License-Identifier: GPL-2.0
/* gsockctl peer show: the addresses of other nodes. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "cmd/peer.h"
#include "args.h"
#include "lookup.h"
#include "print.h"
#include "resolve.h"
#include "runstate.h"
#include "diagnose/util.h"

const struct field peer_fields[] = {
	{ "address", GSOCK_A_PEER_ADDR, FIELD_ADDR },
	{ "port", GSOCK_A_PEER_PORT, FIELD_NUM },
	{ "moved_to", GSOCK_A_PEER_MOVED_PORT, FIELD_MOVED },
	{ "path", GSOCK_A_PEER_PATH, FIELD_NUM },
	{ "node", GSOCK_A_PEER_NODE, FIELD_NUM },
	{ "host", GSOCK_A_PEER_HOST, FIELD_STR },
	{ "incarnation", GSOCK_A_PEER_INC, FIELD_ID },
	{ "up", GSOCK_A_PEER_UP, FIELD_BOOL },
	{ "two_way", GSOCK_A_PEER_TWO_WAY, FIELD_BOOL },
	{ "unconfirmed", GSOCK_A_PEER_UNCONFIRMED, FIELD_BOOL },
	{ "discovered", GSOCK_A_PEER_DISCOVERED, FIELD_BOOL },
	{ "self", GSOCK_A_PEER_SELF, FIELD_BOOL },
	{ "first_path", GSOCK_A_PEER_FIRST_PATH, FIELD_NUM },
	{ "reason", GSOCK_A_PEER_REASON, FIELD_PEER_REASON },
	{ "reason_text", GSOCK_A_PEER_REASON, FIELD_PEER_TEXT },
	{ "relay", GSOCK_A_PEER_RELAY, FIELD_NUM },
	{ "detours", GSOCK_A_PEER_DETOURS, FIELD_NUM },
	{ "relaying", GSOCK_A_PEER_RELAYING, FIELD_BOOL },
	{ "dup_id", GSOCK_A_PEER_DUP_ID, FIELD_NUM },
	{ "host_id", GSOCK_A_PEER_HOST_ID, FIELD_HEX_ID },
	{ "cluster_id", GSOCK_A_PEER_CLUSTER_ID, FIELD_HEX_ID },
	{ "bootstrap_hosts", GSOCK_A_PEER_BOOTSTRAP_HOSTS, FIELD_NUM },
	{ "epoch", GSOCK_A_PEER_EPOCH, FIELD_ID },
	{ "version", GSOCK_A_PEER_VERSION, FIELD_NUM },
	{ "version_min", GSOCK_A_PEER_VERSION_MIN, FIELD_NUM },
	{ "version_max", GSOCK_A_PEER_VERSION_MAX, FIELD_NUM },
	{ "version_decided", GSOCK_A_PEER_VERSION_DECIDED, FIELD_NUM },
	{ "damping_ms", GSOCK_A_PEER_DAMPING_MS, FIELD_NUM },
	{ "last_seen_ms", GSOCK_A_PEER_LAST_SEEN_MS, FIELD_NUM },
	{ "last_multicast_ms", GSOCK_A_PEER_LAST_MULTICAST_MS, FIELD_NUM },
	{ "rtt_us", GSOCK_A_PEER_RTT_US, FIELD_NUM },
	{ "delay_us", GSOCK_A_PEER_DELAY_US, FIELD_NUM },
	{ "delayed_ms", GSOCK_A_PEER_DELAYED_MS, FIELD_NUM },
	{ "probes", GSOCK_A_PEER_PROBES, FIELD_NUM },
	{ "probes_lost", GSOCK_A_PEER_PROBES_LOST, FIELD_NUM },
	{ "mtu", GSOCK_A_PEER_MTU, FIELD_NUM },
	{ "tx_packets", GSOCK_A_PEER_TX_PACKETS, FIELD_NUM },
	{ "tx_bytes", GSOCK_A_PEER_TX_BYTES, FIELD_NUM },
	{ "tx_drops", GSOCK_A_PEER_TX_DROPS, FIELD_NUM },
	{ "rx_packets", GSOCK_A_PEER_RX_PACKETS, FIELD_NUM },
	{ "rx_bytes", GSOCK_A_PEER_RX_BYTES, FIELD_NUM },
	{}
};

/* Add the columns NODE to RTT. A peer that was never seen has no node, host or times. */
static void show_peer_state(struct table *t, const struct gsock_rec *rec)
{
	uint64_t node = gsock_rec_num(rec, GSOCK_A_PEER_NODE);
	uint64_t rtt = gsock_rec_num(rec, GSOCK_A_PEER_RTT_US);

	if (gsock_rec_num(rec, GSOCK_A_PEER_SELF)) {
		table_cell(t, "%" PRIu64, node);
		table_cell(t, "%s", host_text(rec, GSOCK_A_PEER_HOST));
		table_cell(t, "self");
		table_cell(t, "-");
	} else if (node) {
		table_cell(t, "%" PRIu64, node);
		table_cell(t, "%s", host_text(rec, GSOCK_A_PEER_HOST));
		table_cell(t, "%s",
			   gsock_rec_num(rec, GSOCK_A_PEER_UP) ? "up" : "down");
		table_cell(t, "%" PRIu64 " ms",
			   gsock_rec_num(rec, GSOCK_A_PEER_LAST_SEEN_MS));
	} else {
		const char *name = runstate_peer_name(rec);

		table_cell(t, "-");
		table_cell(t, "%s", *name ? name : "-");
		table_cell(t, "down");
		table_cell(t, "never");
	}

	if (rtt)
		table_cell(t, "%" PRIu64 ".%03" PRIu64 " ms", rtt / 1000,
			   rtt % 1000);
	else
		table_cell(t, "-");
}

/*
 * Describe the fault of the path to @peer, or return "". The most specific cause comes
 * first. @buf has PATH_TEXT_MAX bytes.
 */
static const char *peer_fault_text(const struct gsock_rec *peer,
				   const struct gsock_rec *rejected, char *buf)
{
	bool up = gsock_rec_num(peer, GSOCK_A_PEER_UP);
	struct inaddr addr;
	const char *reason;

	rejected = find_addr(rejected, peer, gsock_rec_port(peer));
	if (!up && rejected && *key_rejection_text(rejected, buf))
		return buf;
	if (rec_addr(peer, &addr) && is_placeholder(&addr))
		return "the name has no address";
	if (!up && gsock_rec_num(peer, GSOCK_A_PEER_VERSION_MAX))
		return "no protocol version in common";
	if (gsock_rec_num(peer, GSOCK_A_PEER_DUP_ID))
		return "duplicate node id";

	reason = path_reason_text(peer, buf);
	if (*reason)
		return reason;
	if (up && !gsock_rec_num(peer, GSOCK_A_PEER_TWO_WAY))
		return "asymmetric link: does not receive from this node";
	return loss_text(peer, buf);
}

_Static_assert(PATH_TEXT_MAX >= REASON_TEXT_MAX, "one buffer serves for both");

/*
 * Add the last column: the first address of the same node if the node is
 * multihomed, whether the peer was discovered, and any fault of the path.
 */
static void show_peer_notes(struct table *t, const struct gsock_rec *rec,
			    const struct gsock_rec *all,
			    const struct gsock_rec *rejected)
{
	char notes[2 * INADDR_TEXT_MAX + sizeof("with , moved to ")] = "";
	char addr[INADDR_TEXT_MAX], text[PATH_TEXT_MAX];
	const struct gsock_rec *first;
	struct inaddr moved;
	const char *fault;

	first = find_num(all, GSOCK_A_PEER_PATH,
			 gsock_rec_num(rec, GSOCK_A_PEER_FIRST_PATH));
	if (first && first != rec)
		sprintf(notes, "with %s", addr_text(first, addr));
	if (rec_moved_addr(rec, &moved))
		sprintf(notes + strlen(notes), "%smoved to %s",
			*notes ? ", " : "", inaddr_text(&moved, addr));
	else if (gsock_rec_num(rec, GSOCK_A_PEER_DISCOVERED))
		strcat(notes, *notes ? ", discovered" : "discovered");

	fault = peer_fault_text(rec, rejected, text);
	table_cell(t, "%s%s%s", notes, *notes && *fault ? ": " : "", fault);
}

static void show_peers(const struct gsock_rec *rec,
		       const struct gsock_rec *rejected)
{
	static const char *const headers[] = {
		"ADDRESS", "PORT", "NODE", "HOST", "STATE", "SEEN", "RTT", "",
	};
	struct table *t = table_new(sizeof(headers) / sizeof(headers[0]));
	const struct gsock_rec *all = rec;
	char buf[ADDR_TEXT_MAX];
	size_t i;

	for (i = 0; rec && i < sizeof(headers) / sizeof(headers[0]); i++)
		table_cell(t, "%s", headers[i]);
	for (; rec; rec = gsock_rec_next(rec)) {
		table_cell(t, "%s", addr_text(rec, buf));
		table_cell(t, "%u", gsock_rec_port(rec));
		show_peer_state(t, rec);
		show_peer_notes(t, rec, all, rejected);
	}
	table_print(t);
}

int peer_show(struct cmd *cmd)
{
	struct gsock_rec *peers, *rejected = NULL;
	struct gsock_ctx *ctx;
	int ret;

	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	ret = gsock_peer_list(ctx, &peers);
	if (!ret)
		ret = gsock_rejected_list(ctx, &rejected);
	if (ret)
		ret = kernel_error(cmd, ctx, ret);
	else if (cmd->json)
		json_show(recs_json(peers, peer_fields));
	else if (cmd->details)
		recs_details(peers, peer_fields);
	else
		show_peers(peers, rejected);

	gsock_rec_free(peers);
	gsock_rec_free(rejected);
	gsock_ctx_free(ctx);
	return ret;
}
