/* SPDX-License-Identifier: GPL-2.0 WITH Linux-syscall-note */
/*
 * AF_GROUP: configuration and inspection by generic netlink.
 *
 * Requests are about the caller's network namespace, which is one node. Every
 * error has a text and, if an attribute is at fault, names it. Reading needs no
 * privilege. A change needs CAP_NET_ADMIN in the user namespace that owns the
 * network namespace (EPERM).
 *
 * The credentials with which the netlink socket was opened decide which groups are
 * shown, and in which user namespace their user ids are. A notification has the
 * user ids of the user namespace that owns the network namespace, and 0 for a
 * process id.
 *
 * Numbers are native u32 or u64; addresses are in network byte order, 4 bytes
 * for IPv4, 16 for IPv6; ports are in host byte order.
 */
#ifndef _UAPI_LINUX_GROUP_NETLINK_H
#define _UAPI_LINUX_GROUP_NETLINK_H

#define GSOCK_FAMILY_NAME "gsock"
#define GSOCK_FAMILY_VERSION 1
/* Multicast group of the notifications: the commands that end in NTF. */
#define GSOCK_MCGRP_EVENTS	"events"

/* UDP port of a bearer or a peer when none is given. */
#define GSOCK_PORT_DEFAULT	7018

/**
 * enum gsock_cmd - commands
 *
 * For each command: the attributes that a request has, and its errors; or,
 * after "reply" or "dump", the attributes of the answer.
 *
 * @GSOCK_CMD_NODE_GET: reply: GSOCK_A_NODE_*, of this node and its view
 * @GSOCK_CMD_NODE_SET: any of ID, CLUSTER, VOTES, EXPECTED_VOTES, PARTITION,
 *	HEARTBEAT_MS, DETECT_MS. If one is refused, none changes. With another
 *	id or cluster name it counts as another node: it leaves its cluster and
 *	joins anew.
 * @GSOCK_CMD_BEARER_ADD: ADDR, PORT (default GSOCK_PORT_DEFAULT),
 *	BEARER_DISCOVER. EEXIST, EADDRINUSE, EADDRNOTAVAIL, ENOSPC (4 bearers);
 *	EPERM: a user namespace other than the initial one owns the network
 *	namespace, and the sysctl net.group.userns_bearers is 0.
 *	Other nodes are told the caller's host name, from its UTS namespace.
 * @GSOCK_CMD_BEARER_DEL: ADDR, PORT. ENOENT. When a node loses its last bearer,
 *	it leaves its cluster and is a cluster of its own.
 * @GSOCK_CMD_BEARER_GET: dump: ADDR, PORT, BEARER_DISCOVER, BEARER_STATE
 * @GSOCK_CMD_PEER_ADD: ADDR, PORT: where another node listens; PEER_ALSO: its
 *	other addresses, up to 7. All of them count as one node, even before it
 *	is heard at any of them. If one is a peer already, it is put together
 *	with the others, and so are the addresses that it was configured with.
 *	An address of this node itself is accepted and ignored, so that all
 *	nodes can be given the same list. EEXIST: nothing is new; ENOSPC (64
 *	peers), E2BIG.
 * @GSOCK_CMD_PEER_DEL: ADDR, PORT. ENOENT.
 * @GSOCK_CMD_PEER_GET: dump: GSOCK_A_PEER_*, NODE_HOST
 * @GSOCK_CMD_GROUP_GET: GROUP_NAME: that group, ENOENT; dump: all groups of
 *	the directory that the caller may read. GSOCK_A_GROUP_*
 * @GSOCK_CMD_MEMBER_GET: dump, with GROUP_NAME: its members in rank order, then
 *	its clients, GSOCK_A_MEMBER_*, NODE_HOST
 * @GSOCK_CMD_COUNTERS_GET: reply: a nested COUNTER for each counter
 * @GSOCK_CMD_REJECTED_GET: dump: nodes whose datagrams came in the last ten
 *	seconds and are not taken: ADDR, PORT, STRANGER. The addresses may be
 *	forged.
 * @GSOCK_CMD_FAULT_GET: dump: what happened last to each of the last 16 nodes
 *	that were suspected, lost or suspended, or had a member evicted: NODE_ID,
 *	NODE_INC, NODE_HOST, LOSS_MS, LOSS_WHY
 * @GSOCK_CMD_NODE_NTF: the node's state or view has changed: attributes as in
 *	the reply to NODE_GET
 * @GSOCK_CMD_PEER_NTF: a peer went up or down: as in PEER_GET
 * @GSOCK_CMD_GROUP_NTF: a group with members on this node has a new view: as in
 *	GROUP_GET
 */
enum gsock_cmd {
	GSOCK_CMD_UNSPEC,
	GSOCK_CMD_NODE_GET,
	GSOCK_CMD_NODE_SET,
	GSOCK_CMD_BEARER_ADD,
	GSOCK_CMD_BEARER_DEL,
	GSOCK_CMD_BEARER_GET,
	GSOCK_CMD_PEER_ADD,
	GSOCK_CMD_PEER_DEL,
	GSOCK_CMD_PEER_GET,
	GSOCK_CMD_GROUP_GET,
	GSOCK_CMD_MEMBER_GET,
	GSOCK_CMD_COUNTERS_GET,
	GSOCK_CMD_NODE_NTF,
	GSOCK_CMD_PEER_NTF,
	GSOCK_CMD_GROUP_NTF,
	GSOCK_CMD_REJECTED_GET,
	GSOCK_CMD_FAULT_GET,
	__GSOCK_CMD_MAX,
	GSOCK_CMD_MAX = __GSOCK_CMD_MAX - 1
};

/* States of a node, GSOCK_A_NODE_STATE. */
enum gsock_node_state {
	GSOCK_NODE_STATE_JOINING, /* in no view, looking for a cluster */
	GSOCK_NODE_STATE_NORMAL,
	GSOCK_NODE_STATE_CHANGING, /* the node view is changing */
	GSOCK_NODE_STATE_SUSPENDED, /* no quorum */
	GSOCK_NODE_STATE_STOPPED
};

/*
 * Nodes without a quorum do this, GSOCK_A_NODE_PARTITION. NONE takes effect
 * when all nodes of a view have it. Then no votes are expected, and
 * EXPECTED_DECIDED is 0. When two parts of the cluster meet again, the one with
 * fewer votes yields: its members are suspended, and come back in the other
 * part. A node that is suspended goes on when NONE is set on it.
 */
enum gsock_partition {
	GSOCK_PARTITION_PRIMARY,	/* suspend their groups (default) */
	GSOCK_PARTITION_NONE		/* go on at once, as a cluster */
};

/*
 * States of a bearer, GSOCK_A_BEARER_STATE. A bearer sends only when it is
 * ready. Otherwise another bearer of its address family sends in its place, if
 * there is one. If the address is gone and comes back, the bearer works again.
 * Until the bearer is deleted, its address counts as an address of this node.
 */
enum gsock_bearer_state {
	GSOCK_BEARER_STATE_READY,
	GSOCK_BEARER_STATE_TENTATIVE, /* IPv6: it may be in use by another host */
	GSOCK_BEARER_STATE_DUPLICATE, /* IPv6: it is in use by another host */
	GSOCK_BEARER_STATE_REMOVED /* this host does not have it any more */
};

/* Why a node's datagrams are not taken, GSOCK_A_REJECTED_REASON. */
enum gsock_reject_reason {
	GSOCK_REJECT_REASON_NOT_PEER =
		1, /* it is of this cluster, but no peer here */
	GSOCK_REJECT_REASON_CLUSTER, /* it has another cluster's name */
	GSOCK_REJECT_REASON_VERSION /* it has another version of the packets */
};

/**
 * enum gsock_node_reason - why a node is not operating normally
 * @GSOCK_NODE_REASON_NONE: the node is operating normally
 * @GSOCK_NODE_REASON_SEARCHING: searching for a cluster, after a change of its
 *   configuration
 * @GSOCK_NODE_REASON_VIEW_CHANGE: a node view change is in progress
 * @GSOCK_NODE_REASON_REVALIDATING: the node was paused, and is checking that
 *   its epoch is current
 * @GSOCK_NODE_REASON_NO_QUORUM: the reachable nodes do not form a quorum
 * @GSOCK_NODE_REASON_NO_PROMISES: a Paxos ballot was not promised by a quorum
 * @GSOCK_NODE_REASON_DUP_ID: another node of the cluster has the same node id
 * @GSOCK_NODE_REASON_FORM_NOMEM: out of memory while forming a cluster of its
 *   own
 * @GSOCK_NODE_REASON_NOMEM: rejoining, because memory ran out during a view
 *   change
 * @GSOCK_NODE_REASON_LEFT_PRIMARY: rejoining, because the node voted to form a
 *   new cluster while its previous primary component continued
 * @GSOCK_NODE_REASON_EXCLUDED: rejoining, because the next node view excludes
 *   the node
 * @GSOCK_NODE_REASON_CUT_INCOMPLETE: rejoining, because the node lacks
 *   messages or directory state that the next node view requires
 * @GSOCK_NODE_REASON_INSTALL_FAILED: rejoining, because the next node view
 *   could not be installed
 * @GSOCK_NODE_REASON_OTHER_FORMATION: rejoining, because the node voted for a
 *   competing cluster formation
 * @GSOCK_NODE_REASON_STALE_EPOCH: rejoining, because the cluster moved to a
 *   later epoch without the node
 * @GSOCK_NODE_REASON_YIELDED: rejoining, because two components met after a
 *   split brain and the other one takes precedence
 * @GSOCK_NODE_REASON_UNRECOVERABLE: rejoining, because no node can retransmit
 *   the messages that the view change needs
 * @GSOCK_NODE_REASON_HIGH_RTT: the round-trip time to a node of the view
 *   exceeds the detection timeout
 */
enum gsock_node_reason {
	GSOCK_NODE_REASON_NONE,
	GSOCK_NODE_REASON_SEARCHING,
	GSOCK_NODE_REASON_VIEW_CHANGE,
	GSOCK_NODE_REASON_REVALIDATING,
	GSOCK_NODE_REASON_NO_QUORUM,
	GSOCK_NODE_REASON_NO_PROMISES,
	GSOCK_NODE_REASON_DUP_ID,
	GSOCK_NODE_REASON_FORM_NOMEM,
	GSOCK_NODE_REASON_NOMEM,
	GSOCK_NODE_REASON_LEFT_PRIMARY,
	GSOCK_NODE_REASON_EXCLUDED,
	GSOCK_NODE_REASON_CUT_INCOMPLETE,
	GSOCK_NODE_REASON_INSTALL_FAILED,
	GSOCK_NODE_REASON_OTHER_FORMATION,
	GSOCK_NODE_REASON_STALE_EPOCH,
	GSOCK_NODE_REASON_YIELDED,
	GSOCK_NODE_REASON_UNRECOVERABLE,
	GSOCK_NODE_REASON_HIGH_RTT,
};

/**
 * enum gsock_peer_reason - what is wrong with the path to a peer
 * @GSOCK_PEER_REASON_NONE: no fault is known
 * @GSOCK_PEER_REASON_UNREACHABLE: there is no route, or the link is down
 * @GSOCK_PEER_REASON_BLACKHOLE: heartbeats arrive, but data sent on the path
 *   is lost
 * @GSOCK_PEER_REASON_FAILED_OVER: the path is in hold-down, because it missed
 *   heartbeats while another path to the same node did not
 * @GSOCK_PEER_REASON_PMTU_CLAMPED: large datagrams are lost, so the path MTU
 *   was clamped
 */
enum gsock_peer_reason {
	GSOCK_PEER_REASON_NONE,
	GSOCK_PEER_REASON_UNREACHABLE,
	GSOCK_PEER_REASON_BLACKHOLE,
	GSOCK_PEER_REASON_FAILED_OVER,
	GSOCK_PEER_REASON_PMTU_CLAMPED,
};

/**
 * enum gsock_fault_type - what happened to a node
 * @GSOCK_FAULT_TYPE_SUSPECTED: all paths to the node are down
 * @GSOCK_FAULT_TYPE_LOST: the node was removed from the node view
 * @GSOCK_FAULT_TYPE_EVICTED: a member on the node was evicted from its group
 * @GSOCK_FAULT_TYPE_SUSPENDED: the local node suspended its groups
 */
enum gsock_fault_type {
	GSOCK_FAULT_TYPE_SUSPECTED,
	GSOCK_FAULT_TYPE_LOST,
	GSOCK_FAULT_TYPE_EVICTED,
	GSOCK_FAULT_TYPE_SUSPENDED,
};

/**
 * enum gsock_fault_reason - why a node was suspected or lost, or a member
 *   evicted
 * @GSOCK_FAULT_REASON_NONE: the local node was suspended; see the node reason
 * @GSOCK_FAULT_REASON_GOODBYE: the node left in an orderly way, because it was
 *   shut down or reconfigured
 * @GSOCK_FAULT_REASON_TIMEOUT: the node was silent for longer than the
 *   suspicion timeout
 * @GSOCK_FAULT_REASON_RESTARTED: the node restarted with a new incarnation
 * @GSOCK_FAULT_REASON_REPLACED: a node with a different id appeared at its
 *   address
 * @GSOCK_FAULT_REASON_PATH: the path to the node is faulty; see the peer
 *   reason
 * @GSOCK_FAULT_REASON_MISSED_HEARTBEATS: the node missed heartbeats here, and
 *   another node suspected it first
 * @GSOCK_FAULT_REASON_ONE_WAY: the node is heard, but does not receive from
 *   the local node
 * @GSOCK_FAULT_REASON_PARTIAL: the node is reachable from the local node, but
 *   not from another node
 * @GSOCK_FAULT_REASON_REMOTE: another node suspected it, and there is no path
 *   to it from here
 * @GSOCK_FAULT_REASON_OVERRUN: the member was a slow consumer, and exceeded
 *   its limit of unread messages
 */
enum gsock_fault_reason {
	GSOCK_FAULT_REASON_NONE,
	GSOCK_FAULT_REASON_GOODBYE,
	GSOCK_FAULT_REASON_TIMEOUT,
	GSOCK_FAULT_REASON_RESTARTED,
	GSOCK_FAULT_REASON_REPLACED,
	GSOCK_FAULT_REASON_PATH,
	GSOCK_FAULT_REASON_MISSED_HEARTBEATS,
	GSOCK_FAULT_REASON_ONE_WAY,
	GSOCK_FAULT_REASON_PARTIAL,
	GSOCK_FAULT_REASON_REMOTE,
	GSOCK_FAULT_REASON_OVERRUN,
};

enum gsock_attr {
	GSOCK_A_UNSPEC,
	GSOCK_A_PAD,
	/* node */
	GSOCK_A_NODE_ID, /* u32, 1 to 2147483647 */
	GSOCK_A_NODE_INC, /* u64, incarnation */
	GSOCK_A_NODE_CLUSTER, /* string, 1 to 63 bytes */
	GSOCK_A_NODE_STATE, /* u32, enum gsock_node_state */
	GSOCK_A_NODE_REASON, /* u32, enum gsock_node_reason */
	GSOCK_A_NODE_EPOCH, /* u64, 0: in no view */
	GSOCK_A_NODE_QUORATE, /* u32, 0 or 1 */
	GSOCK_A_NODE_VOTES, /* u32, 0 to 16 */
	GSOCK_A_NODE_EXPECTED_VOTES, /* u32, 0 to 1024. 0: one for this node
					 * and one for each other node that is
					 * configured as a peer; or no votes, if
					 * there is none and a bearer discovers
					 */
	GSOCK_A_NODE_EXPECTED_DECIDED, /* u32, votes expected in this view; 0:
					 * no votes, or there is no view
					 */
	GSOCK_A_NODE_HEARTBEAT_MS, /* u32, 10 to 10000; 100 unless set */
	GSOCK_A_NODE_DETECT_MS, /* u32, 30 to 60000, >= 3 heartbeats: a
					 * node silent for so long counts as
					 * dead; 1200 unless set, so that guests
					 * may stand still for a second
					 */
	GSOCK_A_NODE_ADDR_FAMILY, /* u32, number of AF_GROUP */
	GSOCK_A_NODE_GROUPS, /* u32, in the directory */
	GSOCK_A_NODE_BALLOTS, /* u64, started by this node */
	GSOCK_A_NODE_VIEW_CHANGES, /* u64 */
	GSOCK_A_NODE_VIEW, /* nest, one for each node by rank:
					 * NODE_ID, NODE_INC, NODE_HOST,
					 * NODE_VOTES
					 */
	/* bearer and peer */
	GSOCK_A_ADDR, /* binary, 4 or 16 bytes */
	GSOCK_A_PORT, /* u32, 1 to 65535 */
	GSOCK_A_PEER_PATH, /* u32 */
	GSOCK_A_PEER_NODE, /* u32, 0: never heard */
	GSOCK_A_PEER_INC, /* u64 */
	GSOCK_A_PEER_UP, /* u32, 0 or 1 */
	GSOCK_A_PEER_LAST_SEEN_MS, /* u64, time since it was last heard */
	GSOCK_A_PEER_RTT_US, /* u64, 0: unknown */
	GSOCK_A_PEER_MTU, /* u32, largest datagram, bytes */
	GSOCK_A_PEER_TX_PACKETS, /* u64 */
	GSOCK_A_PEER_TX_BYTES, /* u64 */
	GSOCK_A_PEER_TX_DROPS, /* u64: queue full or no route */
	GSOCK_A_PEER_RX_PACKETS, /* u64 */
	GSOCK_A_PEER_RX_BYTES, /* u64 */
	/* group */
	GSOCK_A_GROUP_NAME, /* string */
	GSOCK_A_GROUP_ID, /* u64 */
	GSOCK_A_GROUP_EPOCH, /* u64, view id, first half */
	GSOCK_A_GROUP_SEQ, /* u64, view id, second half */
	GSOCK_A_GROUP_MEMBERS, /* u32 */
	GSOCK_A_GROUP_LOCAL_SOCKETS, /* u32, sockets of this node */
	GSOCK_A_GROUP_ORDER, /* u32, GROUP_ORDER_* */
	GSOCK_A_GROUP_MSG_MAX, /* u32, bytes */
	GSOCK_A_GROUP_BACKLOG, /* u32, messages that wait for their
					 * place in the order
					 */
	GSOCK_A_GROUP_QUEUED, /* u32, records that the slowest reader
					 * of this node has not read
					 */
	GSOCK_A_GROUP_QUEUED_BYTES, /* u64, their size */
	GSOCK_A_GROUP_DELIVERED, /* u64, messages */
	GSOCK_A_GROUP_SENT, /* u64, messages */
	/* member */
	GSOCK_A_MEMBER_NODE, /* u32 */
	GSOCK_A_MEMBER_INC, /* u64 */
	GSOCK_A_MEMBER_PORT, /* u32 */
	GSOCK_A_MEMBER_RANK, /* u32 */
	GSOCK_A_MEMBER_LOCAL, /* u32, 0 or 1 */
	/* counters */
	GSOCK_A_COUNTER, /* nest, many */
	GSOCK_A_COUNTER_NAME, /* string */
	GSOCK_A_COUNTER_VALUE, /* u64 */
	GSOCK_A_NODE_PREV_EPOCH, /* u64, 0: NODE_EPOCH began anew */
	GSOCK_A_NODE_PARTITION, /* u32, enum gsock_partition */
	GSOCK_A_BEARER_DISCOVER, /* u32, 0 or 1: finds nodes on its link
					 * by multicast (239.255.27.106,
					 * ff12::4753:1b6a, the bearer's port)
					 */
	GSOCK_A_PEER_DISCOVERED, /* u32, 0 or 1: found by multicast, not
					 * configured
					 */
	GSOCK_A_BEARER_STATE, /* u32, enum gsock_bearer_state */
	GSOCK_A_PEER_ALT_ADDR, /* nest, many: ADDR, PORT */
	GSOCK_A_PEER_SELF, /* u32, 0 or 1: of this node itself */
	GSOCK_A_PEER_FIRST_PATH, /* u32, lowest PEER_PATH of the same
					 * node: peers with the same number here
					 * have one vote together
					 */
	GSOCK_A_PEER_REASON, /* u32, enum gsock_peer_reason */
	GSOCK_A_NODE_TOTAL_VOTES, /* u32, votes of the view; without a
					 * quorum, of this node and of those
					 * that it hears and that hear it
					 */
	GSOCK_A_NODE_QUORUM_BASE, /* u32, votes of which VOTES_HERE have
					 * to be a majority; 0: none expected
					 */
	GSOCK_A_PEER_TWO_WAY, /* u32, 0 or 1: it hears this node */
	GSOCK_A_GROUP_BLOCKED_BY, /* u32, node whose members have to read
					 * before those of this node can send;
					 * 0: none
					 */
	GSOCK_A_GROUP_BLOCKING, /* u32, node whose members cannot send
					 * before members of this node have
					 * read; 0: none
					 */
	GSOCK_A_GROUP_SLOWEST_PID, /* u32, process id of the slowest reader
					 * of this node; 0: all is read
					 */
	GSOCK_A_GROUP_SLOWEST_IDLE_MS, /* u64, time since that one has read */
	GSOCK_A_REJECTED_REASON, /* u32, enum gsock_reject_reason. One of
					 * another cluster has NODE_CLUSTER: up to
					 * 8 bytes, else 3 and "...". One of this
					 * cluster has PEER_NODE and PEER_INC
					 */
	GSOCK_A_FAULT_AGE_MS, /* u64, time since it happened */
	GSOCK_A_FAULT_REASON, /* u32, enum gsock_fault_reason */
	GSOCK_A_PEER_CONFIG_ID, /* u32: peers with the same number were
					 * configured as one node; 0: found, not
					 * configured
					 */
	GSOCK_A_NODE_HOST, /* string: the host that the node runs
					 * on, as the node says; "": unknown
					 */
	GSOCK_A_MEMBER_LABEL, /* string, given by its program, or "" */
	GSOCK_A_MEMBER_PID, /* u32, its process, as struct
					 * group_identity describes it
					 */
	GSOCK_A_MEMBER_UID, /* u32, the user of that process */
	GSOCK_A_MEMBER_GID, /* u32, its group */
	GSOCK_A_GROUP_MODE, /* u32, who may use it: struct
					 * group_props
					 */
	GSOCK_A_GROUP_UID, /* u32, its owner */
	GSOCK_A_GROUP_GID, /* u32, and group */
	GSOCK_A_MEMBER_CLIENT, /* u32, 1: it is a client, and has no
					 * MEMBER_RANK
					 */
	GSOCK_A_GROUP_CLIENTS, /* u32 */
	GSOCK_A_GROUP_XFER_TRIES, /* u32, how many members were to give
					 * the state to one that still lacks it;
					 * 0: no copy has begun lately
					 */
	GSOCK_A_GROUP_XFER_RECIPIENT, /* u32, node of the one that waits */
	GSOCK_A_GROUP_XFER_DONOR, /* u32, node of the last that was to
					 * give it
					 */
	GSOCK_A_PEER_DUP_ID, /* u32, id of a node there that is not
					 * let in, since another node has the
					 * same id; 0: none
					 */
	GSOCK_A_GROUP_SLOW_NODE, /* u32, node whose members have not read
					 * for so long that a member of any node
					 * has waited for a second to send; 0:
					 * none
					 */
	GSOCK_A_NODE_EXPECTED_LOCAL, /* u32, votes that this node itself
					 * expects, as set or as counted from
					 * its peers; 0: none. The highest
					 * number of all nodes counts
					 */
	GSOCK_A_PEER_EXPECTED_VOTES, /* u32, the same of the node there, if
					 * PEER_UP: as that node says
					 */
	GSOCK_A_PEER_DAMPING_MS, /* u64, the node there came and went, so
					 * it is not let in for so long; 0: it
					 * may come
					 */
	GSOCK_A_GROUP_STATE_DISCARDED, /* u32, node of a member whose queue was
					 * dropped, and which has not read since;
					 * 0: none
					 */
	GSOCK_A_PEER_UNCONFIRMED, /* u32, 1: not PEER_UP, although
					 * datagrams keep coming from there. A
					 * node that has restarted is up only
					 * when it has answered this one
					 */
	GSOCK_A_NODE_MAX_RTT_NODE,	/* u32, with reason HIGH_RTT */
	GSOCK_A_NODE_MAX_RTT_US,	/* u64, with reason HIGH_RTT */
	GSOCK_A_FAULT_TYPE,	/* u32, enum gsock_fault_type */
	GSOCK_A_FAULT_PEER_REASON,	/* u32, enum gsock_peer_reason */
	GSOCK_A_FAULT_NODE_REASON,	/* u32, enum gsock_node_reason */
	GSOCK_A_FAULT_SILENT_MS,	/* u32 */
	GSOCK_A_FAULT_TIMEOUT_MS,	/* u32 */
	GSOCK_A_FAULT_PAUSE_MS,	/* u32 */
	GSOCK_A_FAULT_MEMBER_PORT,	/* u32 */
	GSOCK_A_FAULT_GROUP_NAME,	/* string */
	__GSOCK_A_MAX,
	GSOCK_A_MAX = __GSOCK_A_MAX - 1
};

#endif /* _UAPI_LINUX_GROUP_NETLINK_H */
