// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Names and descriptions of the kernel's reason codes. A name is the entry's
 * name in gsock.yaml, and is stable. A description is for people, and may be
 * reworded.
 */
#include <gsock/admin.h>

struct reason {
	const char *name;
	const char *text;
};

/* clang-format off */
static const struct reason node_reasons[] = {
	[GSOCK_NODE_REASON_NONE] = { "none", "" },
	[GSOCK_NODE_REASON_SEARCHING] = { "searching",
		"searching for a cluster" },
	[GSOCK_NODE_REASON_VIEW_CHANGE] = { "view-change",
		"a node view change is in progress" },
	[GSOCK_NODE_REASON_NO_LEASE] = { "no-lease",
		"no lease: no quorum has confirmed lately that this node is still in the view" },
	[GSOCK_NODE_REASON_NO_QUORUM] = { "no-quorum",
		"no quorum is reachable" },
	[GSOCK_NODE_REASON_NO_PROMISES] = { "no-promises",
		"no quorum responded to the proposed view change" },
	[GSOCK_NODE_REASON_DUP_ID] = { "dup-id",
		"another node has this node's id, or is configured as its alias" },
	[GSOCK_NODE_REASON_FORM_NOMEM] = { "form-nomem",
		"out of memory while forming a cluster" },
	[GSOCK_NODE_REASON_NOMEM] = { "nomem",
		"rejoining: out of memory during a view change" },
	[GSOCK_NODE_REASON_LEFT_PRIMARY] = { "left-primary",
		"rejoining: voted to form a new cluster, but the previous one continued" },
	[GSOCK_NODE_REASON_EXCLUDED] = { "excluded",
		"rejoining: excluded from the node view" },
	[GSOCK_NODE_REASON_CUT_INCOMPLETE] = { "cut-incomplete",
		"rejoining: lacks messages that the next node view requires" },
	[GSOCK_NODE_REASON_INSTALL_FAILED] = { "install-failed",
		"rejoining: the next node view could not be installed" },
	[GSOCK_NODE_REASON_OTHER_FORMATION] = { "other-formation",
		"rejoining: voted for a competing cluster formation" },
	[GSOCK_NODE_REASON_STALE_EPOCH] = { "stale-epoch",
		"rejoining: the cluster continued without this node" },
	[GSOCK_NODE_REASON_YIELDED] = { "yielded",
		"rejoining: yielded to another component after a split brain" },
	[GSOCK_NODE_REASON_UNRECOVERABLE] = { "unrecoverable",
		"rejoining: no node can retransmit the messages that the view change needs" },
	[GSOCK_NODE_REASON_HIGH_RTT] = { "high-rtt",
		"the round-trip time is too long for the detection time" },
	[GSOCK_NODE_REASON_NO_BEARER] = { "no-bearer",
		"the node has no bearer, and is not standalone" },
	[GSOCK_NODE_REASON_ROLLBACK] = { "rollback",
		"rejoining: this machine was restored from a snapshot, or cloned" },
	[GSOCK_NODE_REASON_REMOVED] = { "removed",
		"this host was removed from the cluster" },
};

static const struct reason peer_reasons[] = {
	[GSOCK_PEER_REASON_NONE] = { "none", "" },
	[GSOCK_PEER_REASON_UNREACHABLE] = { "unreachable",
		"unreachable: no route, or the link is down" },
	[GSOCK_PEER_REASON_BLACKHOLE] = { "blackhole",
		"black hole: heartbeats arrive, but data is lost" },
	[GSOCK_PEER_REASON_FAILED_OVER] = { "failed-over",
		"failed over: heartbeats were missed on this path" },
	[GSOCK_PEER_REASON_PMTU_CLAMPED] = { "pmtu-clamped",
		"path MTU clamped: large datagrams are lost" },
	[GSOCK_PEER_REASON_LOOPED] = { "looped",
		"returns this node's own datagrams: if it is this node behind NAT, delete the peer" },
	[GSOCK_PEER_REASON_RELAYED] = { "relayed", "the direct link has failed" },
	[GSOCK_PEER_REASON_SLOW] = { "slow",
		"slow: replies are far later or fewer than a quorum's" },
};

static const struct reason fault_reasons[] = {
	[GSOCK_FAULT_REASON_NONE] = { "none", "" },
	[GSOCK_FAULT_REASON_GOODBYE] = { "goodbye",
		"the node left because it was shut down or reconfigured" },
	[GSOCK_FAULT_REASON_TIMEOUT] = { "timeout", "heartbeat timeout" },
	[GSOCK_FAULT_REASON_RESTARTED] = { "restarted", "the node restarted" },
	[GSOCK_FAULT_REASON_REPLACED] = { "replaced",
		"a node with a different id appeared at its address" },
	[GSOCK_FAULT_REASON_PATH] = { "path", "path failure" },
	[GSOCK_FAULT_REASON_MISSED_HEARTBEATS] = { "missed-heartbeats",
		"heartbeats were missed here, and timed out on another node" },
	[GSOCK_FAULT_REASON_ONE_WAY] = { "one-way",
		"asymmetric link: the node does not receive from this one" },
	[GSOCK_FAULT_REASON_PARTIAL] = { "partial",
		"reachable from this node, but not from another node" },
	[GSOCK_FAULT_REASON_REMOTE] = { "remote", "suspected by another node" },
	[GSOCK_FAULT_REASON_OVERRUN] = { "overrun",
		"slow consumer: too many unread messages" },
};
/* clang-format on */

static const struct reason fault_types[] = {
	[GSOCK_FAULT_TYPE_SUSPECTED] = { .name = "suspected" },
	[GSOCK_FAULT_TYPE_LOST] = { .name = "lost" },
	[GSOCK_FAULT_TYPE_EVICTED] = { .name = "evicted" },
	[GSOCK_FAULT_TYPE_SUSPENDED] = { .name = "suspended" },
};

/* A newer kernel may report codes that this library does not know. */
static const struct reason unknown = { "unknown", "unknown reason" };

#define LOOKUP(table, code)                                                    \
	((size_t)(code) < sizeof(table) / sizeof((table)[0]) ? (table)[code] : \
							       unknown)

const char *gsock_node_reason_name(int reason)
{
	return LOOKUP(node_reasons, reason).name;
}

const char *gsock_node_reason_text(int reason)
{
	return LOOKUP(node_reasons, reason).text;
}

const char *gsock_peer_reason_name(int reason)
{
	return LOOKUP(peer_reasons, reason).name;
}

const char *gsock_peer_reason_text(int reason)
{
	return LOOKUP(peer_reasons, reason).text;
}

const char *gsock_fault_reason_name(int reason)
{
	return LOOKUP(fault_reasons, reason).name;
}

const char *gsock_fault_reason_text(int reason)
{
	return LOOKUP(fault_reasons, reason).text;
}

const char *gsock_fault_type_name(int type)
{
	return LOOKUP(fault_types, type).name;
}
