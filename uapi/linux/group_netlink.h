/* SPDX-License-Identifier: ((GPL-2.0 WITH Linux-syscall-note) OR BSD-3-Clause) */
/* Do not edit directly, auto-generated from: */
/*	uapi/specs/gsock.yaml */
/* YNL-GEN uapi header */

#ifndef _UAPI_LINUX_GROUP_NETLINK_H
#define _UAPI_LINUX_GROUP_NETLINK_H

#define GSOCK_FAMILY_NAME	"gsock"
#define GSOCK_FAMILY_VERSION	1

#define GSOCK_PORT_DEFAULT	7018
#define GSOCK_KEY_LEN		32
#define GSOCK_KEY_NONE		0

/**
 * enum gsock_node_state - state of a node in the cluster membership protocol
 * @GSOCK_NODE_STATE_JOINING: in no node view, searching for a cluster
 * @GSOCK_NODE_STATE_NORMAL: in a node view, delivering messages
 * @GSOCK_NODE_STATE_CHANGING: a node view change is in progress
 * @GSOCK_NODE_STATE_SUSPENDED: no quorum or no lease, so nothing is delivered
 * @GSOCK_NODE_STATE_STOPPED: shut down
 */
enum gsock_node_state {
	GSOCK_NODE_STATE_JOINING,
	GSOCK_NODE_STATE_NORMAL,
	GSOCK_NODE_STATE_CHANGING,
	GSOCK_NODE_STATE_SUSPENDED,
	GSOCK_NODE_STATE_STOPPED,
};

/**
 * enum gsock_node_reason - why a node is not operating normally
 * @GSOCK_NODE_REASON_NONE: the node is operating normally
 * @GSOCK_NODE_REASON_SEARCHING: searching for a cluster, after a change of its
 *   configuration
 * @GSOCK_NODE_REASON_VIEW_CHANGE: a node view change is in progress
 * @GSOCK_NODE_REASON_NO_LEASE: no quorum has confirmed lately that the node is
 *   still in the view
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
 * @GSOCK_NODE_REASON_HIGH_RTT: the round-trip time to a node of the view is
 *   too long for the detection time
 * @GSOCK_NODE_REASON_NO_BEARER: the node is not standalone, and has no bearer
 * @GSOCK_NODE_REASON_ROLLBACK: rejoining, because the machine was restored
 *   from a snapshot or cloned
 */
enum gsock_node_reason {
	GSOCK_NODE_REASON_NONE,
	GSOCK_NODE_REASON_SEARCHING,
	GSOCK_NODE_REASON_VIEW_CHANGE,
	GSOCK_NODE_REASON_NO_LEASE,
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
	GSOCK_NODE_REASON_NO_BEARER,
	GSOCK_NODE_REASON_ROLLBACK,
};

/**
 * enum gsock_bearer_state - state of the local address of a bearer
 * @GSOCK_BEARER_STATE_READY: the address is configured on this host
 * @GSOCK_BEARER_STATE_TENTATIVE: IPv6 duplicate address detection is in
 *   progress
 * @GSOCK_BEARER_STATE_DUPLICATE: IPv6 duplicate address detection failed
 * @GSOCK_BEARER_STATE_REMOVED: the address was removed from this host
 */
enum gsock_bearer_state {
	GSOCK_BEARER_STATE_READY,
	GSOCK_BEARER_STATE_TENTATIVE,
	GSOCK_BEARER_STATE_DUPLICATE,
	GSOCK_BEARER_STATE_REMOVED,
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
 * @GSOCK_PEER_REASON_LOOPED: the node's own datagrams arrive from this address
 * @GSOCK_PEER_REASON_RELAYED: the direct link has failed, and a third node
 *   forwards the datagrams
 * @GSOCK_PEER_REASON_SLOW: replies are far later or fewer than a quorum's
 */
enum gsock_peer_reason {
	GSOCK_PEER_REASON_NONE,
	GSOCK_PEER_REASON_UNREACHABLE,
	GSOCK_PEER_REASON_BLACKHOLE,
	GSOCK_PEER_REASON_FAILED_OVER,
	GSOCK_PEER_REASON_PMTU_CLAMPED,
	GSOCK_PEER_REASON_LOOPED,
	GSOCK_PEER_REASON_RELAYED,
	GSOCK_PEER_REASON_SLOW,
};

/**
 * enum gsock_reject_reason - why the datagrams of a sender are rejected
 * @GSOCK_REJECT_REASON_NOT_PEER: the sender belongs to this cluster, but its
 *   address is not a peer
 * @GSOCK_REJECT_REASON_CLUSTER: the sender has a different cluster name
 * @GSOCK_REJECT_REASON_VERSION: the sender uses a protocol version that the
 *   module does not speak
 * @GSOCK_REJECT_REASON_KEY: the datagrams name a key that this node lacks
 * @GSOCK_REJECT_REASON_PLAIN: the datagrams are plain, and this node uses a
 *   key
 * @GSOCK_REJECT_REASON_TAG: the datagrams fail authentication, so they are
 *   damaged or forged
 */
enum gsock_reject_reason {
	GSOCK_REJECT_REASON_NOT_PEER = 1,
	GSOCK_REJECT_REASON_CLUSTER,
	GSOCK_REJECT_REASON_VERSION,
	GSOCK_REJECT_REASON_KEY,
	GSOCK_REJECT_REASON_PLAIN,
	GSOCK_REJECT_REASON_TAG,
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

/**
 * enum gsock_replica_state - whether a member has the state of its group
 * @GSOCK_REPLICA_STATE_NONE: it takes no part in state transfer, or is no
 *   donor and has had no state event yet
 * @GSOCK_REPLICA_STATE_REQUESTING: it lacks the state, and no donor is
 *   assigned yet
 * @GSOCK_REPLICA_STATE_WAITING: it waits for absent nodes, or for a donor
 * @GSOCK_REPLICA_STATE_CONFLICT: its own state has diverged from that of the
 *   group
 * @GSOCK_REPLICA_STATE_RECEIVING: a transfer is in progress
 * @GSOCK_REPLICA_STATE_SYNCED: it has the current state
 */
enum gsock_replica_state {
	GSOCK_REPLICA_STATE_NONE,
	GSOCK_REPLICA_STATE_REQUESTING,
	GSOCK_REPLICA_STATE_WAITING,
	GSOCK_REPLICA_STATE_CONFLICT,
	GSOCK_REPLICA_STATE_RECEIVING,
	GSOCK_REPLICA_STATE_SYNCED,
};

/**
 * enum gsock_role - what a process may do in a group; equal to
 *   GROUP_ROLE_READER and so on
 * @GSOCK_ROLE_NONE: nothing
 * @GSOCK_ROLE_READER: inspect the group, and tap it or connect as a reader
 * @GSOCK_ROLE_CLIENT: connect and send
 * @GSOCK_ROLE_MEMBER: join; only the mode of a group gives this role
 * @GSOCK_ROLE_OWNER: join, evict and administer; gsockctl calls this "member"
 */
enum gsock_role {
	GSOCK_ROLE_NONE,
	GSOCK_ROLE_READER,
	GSOCK_ROLE_CLIENT,
	GSOCK_ROLE_MEMBER,
	GSOCK_ROLE_OWNER,
};

enum {
	GSOCK_A_NODE_PAD = 1,
	GSOCK_A_NODE_ID,
	GSOCK_A_NODE_INC,
	GSOCK_A_NODE_HOST,
	GSOCK_A_NODE_CLUSTER,
	GSOCK_A_NODE_VOTES,
	GSOCK_A_NODE_EXPECTED_VOTES,
	GSOCK_A_NODE_HEARTBEAT_MS,
	GSOCK_A_NODE_DETECT_MS,
	GSOCK_A_NODE_STATE,
	GSOCK_A_NODE_REASON,
	GSOCK_A_NODE_MAX_RTT_NODE,
	GSOCK_A_NODE_MAX_RTT_US,
	GSOCK_A_NODE_EPOCH,
	GSOCK_A_NODE_PREV_EPOCH,
	GSOCK_A_NODE_QUORATE,
	GSOCK_A_NODE_TOTAL_VOTES,
	GSOCK_A_NODE_QUORUM_BASE,
	GSOCK_A_NODE_EXPECTED_LOCAL,
	GSOCK_A_NODE_EXPECTED_DECIDED,
	GSOCK_A_NODE_ADDR_FAMILY,
	GSOCK_A_NODE_GROUPS,
	GSOCK_A_NODE_BALLOTS,
	GSOCK_A_NODE_VIEW_CHANGES,
	GSOCK_A_NODE_VIEW,
	GSOCK_A_NODE_AWAITS_DONORS,
	GSOCK_A_NODE_STANDALONE,
	GSOCK_A_NODE_FORCE,
	GSOCK_A_NODE_EPOCH_FLOOR,
	GSOCK_A_NODE_VIEW_AGE_MS,
	GSOCK_A_NODE_VERSION,
	GSOCK_A_NODE_VERSION_MIN,
	GSOCK_A_NODE_VERSION_MAX,
	GSOCK_A_NODE_VERSION_DECIDED,
	GSOCK_A_NODE_CONFIGURED,
	GSOCK_A_NODE_MAX_EPOCH,
	GSOCK_A_NODE_EPOCH_LIMIT,
	GSOCK_A_NODE_DSCP,
	GSOCK_A_NODE_BULK_DSCP,
	GSOCK_A_NODE_ABSENT_HOLDERS,
	GSOCK_A_NODE_CONTAINER,

	__GSOCK_A_NODE_MAX,
	GSOCK_A_NODE_MAX = (__GSOCK_A_NODE_MAX - 1)
};

enum {
	GSOCK_A_BEARER_PAD = 1,
	GSOCK_A_BEARER_ADDR,
	GSOCK_A_BEARER_PORT,
	GSOCK_A_BEARER_DISCOVER,
	GSOCK_A_BEARER_STATE,
	GSOCK_A_BEARER_DEV,

	__GSOCK_A_BEARER_MAX,
	GSOCK_A_BEARER_MAX = (__GSOCK_A_BEARER_MAX - 1)
};

enum {
	GSOCK_A_PEER_PAD = 1,
	GSOCK_A_PEER_ADDR,
	GSOCK_A_PEER_PORT,
	GSOCK_A_PEER_ALT_ADDR,
	GSOCK_A_PEER_PATH,
	GSOCK_A_PEER_FIRST_PATH,
	GSOCK_A_PEER_CONFIG_ID,
	GSOCK_A_PEER_DISCOVERED,
	GSOCK_A_PEER_SELF,
	GSOCK_A_PEER_NODE,
	GSOCK_A_PEER_INC,
	GSOCK_A_PEER_HOST,
	GSOCK_A_PEER_UP,
	GSOCK_A_PEER_TWO_WAY,
	GSOCK_A_PEER_UNCONFIRMED,
	GSOCK_A_PEER_REASON,
	GSOCK_A_PEER_DUP_ID,
	GSOCK_A_PEER_EXPECTED_VOTES,
	GSOCK_A_PEER_DAMPING_MS,
	GSOCK_A_PEER_LAST_SEEN_MS,
	GSOCK_A_PEER_RTT_US,
	GSOCK_A_PEER_MTU,
	GSOCK_A_PEER_TX_PACKETS,
	GSOCK_A_PEER_TX_BYTES,
	GSOCK_A_PEER_TX_DROPS,
	GSOCK_A_PEER_RX_PACKETS,
	GSOCK_A_PEER_RX_BYTES,
	GSOCK_A_PEER_EPOCH,
	GSOCK_A_PEER_VERSION,
	GSOCK_A_PEER_VERSION_MIN,
	GSOCK_A_PEER_VERSION_MAX,
	GSOCK_A_PEER_VERSION_DECIDED,
	GSOCK_A_PEER_PING_NS,
	GSOCK_A_PEER_PROBES,
	GSOCK_A_PEER_PROBES_LOST,
	GSOCK_A_PEER_RELAY,
	GSOCK_A_PEER_DETOURS,
	GSOCK_A_PEER_RELAYING,
	GSOCK_A_PEER_LAST_MULTICAST_MS,
	GSOCK_A_PEER_DELAY_US,
	GSOCK_A_PEER_DELAYED_MS,
	GSOCK_A_PEER_MOVED_PORT,
	GSOCK_A_PEER_EXPECTED_NODE,

	__GSOCK_A_PEER_MAX,
	GSOCK_A_PEER_MAX = (__GSOCK_A_PEER_MAX - 1)
};

enum {
	GSOCK_A_GROUP_PAD = 1,
	GSOCK_A_GROUP_NAME,
	GSOCK_A_GROUP_ID,
	GSOCK_A_GROUP_EPOCH,
	GSOCK_A_GROUP_SEQ,
	GSOCK_A_GROUP_MEMBERS,
	GSOCK_A_GROUP_CLIENTS,
	GSOCK_A_GROUP_LOCAL_SOCKETS,
	GSOCK_A_GROUP_ORDER,
	GSOCK_A_GROUP_MSG_MAX,
	GSOCK_A_GROUP_MODE,
	GSOCK_A_GROUP_UID,
	GSOCK_A_GROUP_GID,
	GSOCK_A_GROUP_SENT,
	GSOCK_A_GROUP_DELIVERED,
	GSOCK_A_GROUP_BACKLOG,
	GSOCK_A_GROUP_QUEUED,
	GSOCK_A_GROUP_QUEUED_BYTES,
	GSOCK_A_GROUP_SLOWEST_PID,
	GSOCK_A_GROUP_SLOWEST_IDLE_MS,
	GSOCK_A_GROUP_BLOCKED_BY,
	GSOCK_A_GROUP_BLOCKING,
	GSOCK_A_GROUP_SLOW_NODE,
	GSOCK_A_GROUP_XFER_TRIES,
	GSOCK_A_GROUP_XFER_RECIPIENT,
	GSOCK_A_GROUP_XFER_DONOR,
	GSOCK_A_GROUP_DONORS,
	GSOCK_A_GROUP_SYNCED_DONORS,
	GSOCK_A_GROUP_AWAITED_NODE,
	GSOCK_A_GROUP_WAITING_NODE,
	GSOCK_A_GROUP_CONFLICT_NODE,
	GSOCK_A_GROUP_TYPE,
	GSOCK_A_GROUP_SECURE,
	GSOCK_A_GROUP_SENT_BYTES,
	GSOCK_A_GROUP_DELIVERED_BYTES,
	GSOCK_A_GROUP_STALLS,
	GSOCK_A_GROUP_HOLDUP_MS,
	GSOCK_A_GROUP_BLOCKED_MS,
	GSOCK_A_GROUP_MANAGED,
	GSOCK_A_GROUP_CLOSING,

	__GSOCK_A_GROUP_MAX,
	GSOCK_A_GROUP_MAX = (__GSOCK_A_GROUP_MAX - 1)
};

enum {
	GSOCK_A_MEMBER_PAD = 1,
	GSOCK_A_MEMBER_GROUP_NAME,
	GSOCK_A_MEMBER_NODE,
	GSOCK_A_MEMBER_INC,
	GSOCK_A_MEMBER_HOST,
	GSOCK_A_MEMBER_PORT,
	GSOCK_A_MEMBER_RANK,
	GSOCK_A_MEMBER_CLIENT,
	GSOCK_A_MEMBER_LOCAL,
	GSOCK_A_MEMBER_LABEL,
	GSOCK_A_MEMBER_PID,
	GSOCK_A_MEMBER_UID,
	GSOCK_A_MEMBER_GID,
	GSOCK_A_MEMBER_REPLICA,
	GSOCK_A_MEMBER_DONOR,
	GSOCK_A_MEMBER_EPOCH,
	GSOCK_A_MEMBER_SEQ,
	GSOCK_A_MEMBER_REASON,
	GSOCK_A_MEMBER_SIGNAL,
	GSOCK_A_MEMBER_AGE_MS,
	GSOCK_A_MEMBER_ROLE,
	GSOCK_A_MEMBER_HOLD_COUNT,
	GSOCK_A_MEMBER_HOLD_RESUMED,

	__GSOCK_A_MEMBER_MAX,
	GSOCK_A_MEMBER_MAX = (__GSOCK_A_MEMBER_MAX - 1)
};

enum {
	GSOCK_A_COUNTERS_COUNTER = 1,

	__GSOCK_A_COUNTERS_MAX,
	GSOCK_A_COUNTERS_MAX = (__GSOCK_A_COUNTERS_MAX - 1)
};

enum {
	GSOCK_A_COUNTER_PAD = 1,
	GSOCK_A_COUNTER_NAME,
	GSOCK_A_COUNTER_VALUE,

	__GSOCK_A_COUNTER_MAX,
	GSOCK_A_COUNTER_MAX = (__GSOCK_A_COUNTER_MAX - 1)
};

enum {
	GSOCK_A_REJECTED_PAD = 1,
	GSOCK_A_REJECTED_ADDR,
	GSOCK_A_REJECTED_PORT,
	GSOCK_A_REJECTED_REASON,
	GSOCK_A_REJECTED_NODE,
	GSOCK_A_REJECTED_INC,
	GSOCK_A_REJECTED_CLUSTER,
	GSOCK_A_REJECTED_KEY_ID,

	__GSOCK_A_REJECTED_MAX,
	GSOCK_A_REJECTED_MAX = (__GSOCK_A_REJECTED_MAX - 1)
};

enum {
	GSOCK_A_FAULT_PAD = 1,
	GSOCK_A_FAULT_NODE,
	GSOCK_A_FAULT_INC,
	GSOCK_A_FAULT_HOST,
	GSOCK_A_FAULT_AGE_MS,
	GSOCK_A_FAULT_TYPE,
	GSOCK_A_FAULT_REASON,
	GSOCK_A_FAULT_PEER_REASON,
	GSOCK_A_FAULT_NODE_REASON,
	GSOCK_A_FAULT_SILENT_MS,
	GSOCK_A_FAULT_TIMEOUT_MS,
	GSOCK_A_FAULT_PAUSE_MS,
	GSOCK_A_FAULT_MEMBER_PORT,
	GSOCK_A_FAULT_GROUP_NAME,

	__GSOCK_A_FAULT_MAX,
	GSOCK_A_FAULT_MAX = (__GSOCK_A_FAULT_MAX - 1)
};

enum {
	GSOCK_A_KEY_ID = 1,
	GSOCK_A_KEY_SECRET,
	GSOCK_A_KEY_FORCE,
	GSOCK_A_KEY_NODE,
	GSOCK_A_KEY_HOST,
	GSOCK_A_KEY_SELF,
	GSOCK_A_KEY_ACCEPTED,
	GSOCK_A_KEY_AWAITED,

	__GSOCK_A_KEY_MAX,
	GSOCK_A_KEY_MAX = (__GSOCK_A_KEY_MAX - 1)
};

enum {
	GSOCK_A_GRANT_ROLE = 1,
	GSOCK_A_GRANT_UID,
	GSOCK_A_GRANT_GID,
	GSOCK_A_GRANT_NAME,

	__GSOCK_A_GRANT_MAX,
	GSOCK_A_GRANT_MAX = (__GSOCK_A_GRANT_MAX - 1)
};

enum {
	GSOCK_A_RULE_NAME = 1,
	GSOCK_A_RULE_SOURCE,
	GSOCK_A_RULE_GRANT,

	__GSOCK_A_RULE_MAX,
	GSOCK_A_RULE_MAX = (__GSOCK_A_RULE_MAX - 1)
};

enum {
	GSOCK_A_CONTAINER_NAME = 1,
	GSOCK_A_CONTAINER_NETNS_FD,
	GSOCK_A_CONTAINER_NETNS_INO,
	GSOCK_A_CONTAINER_GRANT,

	__GSOCK_A_CONTAINER_MAX,
	GSOCK_A_CONTAINER_MAX = (__GSOCK_A_CONTAINER_MAX - 1)
};

enum {
	GSOCK_CMD_NODE_GET = 1,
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
	GSOCK_CMD_NODE_FORGET,
	GSOCK_CMD_KEY_ADD,
	GSOCK_CMD_KEY_USE,
	GSOCK_CMD_KEY_DEL,
	GSOCK_CMD_KEY_GET,
	GSOCK_CMD_KEY_DERIVE,
	GSOCK_CMD_PEER_PING,
	GSOCK_CMD_LEFT_GET,
	GSOCK_CMD_LEFT_NTF,
	GSOCK_CMD_RULE_SET,
	GSOCK_CMD_RULE_DEL,
	GSOCK_CMD_RULE_GET,
	GSOCK_CMD_CONTAINER_ATTACH,
	GSOCK_CMD_CONTAINER_DETACH,
	GSOCK_CMD_CONTAINER_GET,
	GSOCK_CMD_GROUP_SET,
	GSOCK_CMD_GROUP_TAKE,
	GSOCK_CMD_MEMBER_EVICT,
	GSOCK_CMD_PEER_SET,

	__GSOCK_CMD_MAX,
	GSOCK_CMD_MAX = (__GSOCK_CMD_MAX - 1)
};

#define GSOCK_MCGRP_EVENTS	"events"
#define GSOCK_MCGRP_PRIVATE	"private"

#endif /* _UAPI_LINUX_GROUP_NETLINK_H */
