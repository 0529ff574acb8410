/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Limits and timeouts of the protocol, with their units and rationale. */
#ifndef GPE_LIMITS_H
#define GPE_LIMITS_H

/*
 * Groups or local members moved into a new epoch per step; bounds the latency
 * of a step. The simulator is also built with 1, to test every interleaving.
 */
#ifndef GPE_OPEN_SLICE
#define GPE_OPEN_SLICE 64
#endif

/*
 * Work budget of a step (see gpe_out.work). Once it is exhausted, the step
 * starts no further delivery or directory log entry. The last one started may
 * exceed the budget, since it visits all members of a group.
 */
#define GPE_STEP_WORK (16 * GPE_OPEN_SLICE)
/* View or list entries searched per unit of work. */
#define GPE_WORK_ENTRIES 8
/* Work units of a directory request, or of a log entry without its view. */
#define GPE_WORK_REQUEST 8

/*
 * Rate limit on view changes of large groups. After a view of a group with at
 * least GPE_LARGE_GROUP members and clients, the next batch of joins or leaves
 * of any large group is delayed by GPE_LARGE_GROUP_NS per member, several times
 * the view's cost on a node.
 */
#define GPE_LARGE_GROUP_DEFAULT 64
#define GPE_LARGE_GROUP_NS_DEFAULT 2000
/*
 * On a slow machine, the delay between view changes of large groups grows to
 * GPE_LARGE_GROUP_IDLE_FACTOR times the time that the last view took to
 * process, but to at most GPE_LARGE_GROUP_DELAY_FACTOR times the normal delay
 * (GPE_LARGE_GROUP_NS per member).
 */
#define GPE_LARGE_GROUP_IDLE_FACTOR 4ULL
#define GPE_LARGE_GROUP_DELAY_FACTOR 16ULL

/*
 * Bytes that the engine may buffer (see gpe_backlog_full()) beyond the sum of
 * the members' receive queue limits and the groups' overdrafts. Flow control keeps
 * queued messages within that sum; this allowance covers stream windows, a full
 * directory, and a window of log entries for the largest group.
 */
#define GPE_BACKLOG_DEFAULT (256 * 1048576)

/* Children of a node in the tree of a stream; all nodes must agree. */
#define GPE_FANOUT_DEFAULT 8
/* In a region of up to this many nodes, no node forwards; all nodes must agree. */
#define GPE_DIRECT_MAX_DEFAULT 16

/* Neighbors of a node in a large epoch: even, and equal on all nodes. */
#define GPE_NEIGHBORS_DEFAULT 8

/*
 * A sender is in the bulk class if what it sends beyond GPE_BULK_ROUND bytes in each
 * round trip adds up to GPE_BULK_BURST bytes. The first takes 0.7 ms at 200 Mbit/s.
 * The second exceeds the default send buffer, so that one burst causes no change.
 */
#define GPE_BULK_ROUND_DEFAULT 16384
#define GPE_BULK_BURST_DEFAULT 262144
/* Bytes that each message counts for its headers. */
#define GPE_BULK_OVERHEAD 32

/* The protocol versions that the engine speaks; CONTRIBUTING.md has the rules. */
#define GPE_VERSION_MIN 21
#define GPE_VERSION_MAX 21
/* The version in HELLO, CHALLENGE and RESPONSE, whatever their sender speaks. */
#define GPE_VERSION_FIRST 21
/*
 * The serial number of this release, counted from 0.10, which is 0. It tells the operator
 * which hosts remain to be upgraded. No rule of the protocol may depend on it.
 */
#define GPE_RELEASE 1

/* Nodes per epoch, a multiple of 64. The engine is also tested with 1,024. */
#ifndef GPE_NODES_MAX
#define GPE_NODES_MAX 256
#endif

enum {
	/* Remote addresses per node: four for each of 256 nodes. */
	GPE_PATHS_MAX = 1024,
	/* Nodes that one node reaches through a third. */
	GPE_DETOURS_MAX = 8,
	/* Local addresses per node. */
	GPE_BEARERS_MAX = 4,
	/* Regions that groups can have at a time. */
	GPE_SETS_DEFAULT = 1536,
	/*
	 * Regions at one node: those before and after the next floor, and a reserve
	 * for the directory log, the set of all nodes, and pairs of nodes, in both
	 * traffic classes.
	 */
	GPE_REGIONS_MAX = 2 * GPE_SETS_DEFAULT + 3 * GPE_NODES_MAX,
	/* The floor rises when views above it have ended in this many regions. */
	GPE_FLOOR_REGIONS_DEFAULT = 16,
	/*
	 * How many different node sets a group's newer views may have while an
	 * older view still waits for its flush markers. Beyond that, senders
	 * block.
	 */
	GPE_MARKER_DEPS_DEFAULT = 8,
	/* Groups and members per node. */
	GPE_GROUPS_MAX = 8192,
	GPE_LOCALS_MAX = 65536,
	/*
	 * Groups and members per cluster. A node's quota is GPE_QUOTA_FACTOR
	 * times the number of free entries, so no node can exhaust the
	 * directory.
	 */
	GPE_QUOTA_FACTOR = 8,
	GPE_CLUSTER_GROUPS_MAX = 9216,
	/* Enough for 8,192 groups on 64 nodes. */
	GPE_CLUSTER_MEMBERS_MAX = 550000,
	/* Members per group, on all nodes together. */
	GPE_MEMBERS_MAX = 4096,
	/* Clients per group, on all nodes together. */
	GPE_CLIENTS_MAX = 4096,
	/* Records of absent donors, and of absent lock holders. */
	GPE_ABSENT_MAX = 512,
	GPE_ABSENT_HOLDERS_MAX = 4096,
	/* Names of the groups whose absent donors, or lock holders, have got no record. */
	GPE_OVERFLOW_MAX = 18432,
	/* Length of a label that shares its field with a hold. */
	GPE_HOLD_LABEL_MAX = 27,
	/* Earlier timelines that a group's state remembers. */
	GPE_ANCESTORS = 4,
	/* Length of the hint that a recipient passes to its donor. */
	GPE_HINT_LEN = 24,
	/* Length of a group's type tag. */
	GPE_TYPE_LEN = 16,
	GPE_NAME_MAX = 63,
	/* Length of a host name. */
	GPE_HOST_MAX = 63,
	/* Length of a member's label. */
	GPE_LABEL_MAX = 31,

	/* Payload of one message, bytes. */
	GPE_MSG_MAX = 1048576,
	/*
	 * Payload of one fragment, bytes. The minimum lets the largest message
	 * fit into the send window; the maximum fits into a datagram. A vector
	 * clock and the 5-byte RPC header reduce the payload by at most
	 * GPE_FRAG_VEC.
	 */
	GPE_FRAG_MIN = 1024,
	GPE_FRAG_MAX = 60000,
	GPE_FRAG_VEC = 400,
	/* Vector clock entries in one message; further ones are sent ahead of it. */
	GPE_VEC_MAX = 32,
	/* Payload of a best-effort message, which is never fragmented, bytes. */
	GPE_LOSSY_MAX = 1024,
	/* Messages in a batch, and the bytes of its payload that delimit each. */
	GPE_BATCH_MAX = 64,
	GPE_BATCH_ENTRY = 4,
	/* Members considered for one anycast. */
	GPE_ANYCAST_CANDIDATES = 32,
	/* Anycast rotates among members with credit for this many messages. */
	GPE_ANYCAST_HEADROOM = 8,
	/* Entries in a destination list. */
	GPE_DSTS_MAX = 64,
	/* The largest buffer that autotuning asks for, bytes; a power of two. */
	GPE_BUFFER_MAX = 16 * 1048576,
	/* State transfer: bytes of a chunk and of a block; blocks in a new channel. */
	GPE_CHUNK_MAX = 65536,
	GPE_CHAN_BLOCK = 4096,
	GPE_CHAN_BLOCKS = 256,
	GPE_CHAN_BLOCKS_MAX = GPE_BUFFER_MAX / GPE_CHAN_BLOCK,
	/* Aborted ends of channels, yet to notify their peers, that delay new ones. */
	GPE_CHANS_DEAD_MAX = 1024,

	/*
	 * Send windows: items per stream that not all receivers have
	 * acknowledged. Message fragments, control items (order records,
	 * flush markers, log entries) and the chunks of state transfers have
	 * separate windows.
	 */
	GPE_WINDOW_DATA = 1024,
	GPE_WINDOW_CTL = 512,
	GPE_WINDOW_CHUNK = 256,
	/* On a long path, the windows of fragments and of chunks grow up to this. */
	GPE_WINDOW_MAX = 8192,
	/* Receive window: items beyond the cumulative acknowledgement. */
	GPE_WINDOW_RX = 18432,

	/*
	 * Bytes that the engine's caller appends when it seals a datagram. The
	 * engine leaves room for them even without a key: fragments that were
	 * cut before a key came into use must still fit afterwards.
	 */
	GPE_AUTH_TAG_LEN = 16,
	/*
	 * Header part of a datagram: packet header and item headers, bytes. With
	 * an authentication tag it fits into GPE_PMTU_BASE.
	 */
	GPE_HDR_MAX = 1216,
	/* The same for a datagram whose header a receiver predicts. */
	GPE_RUN_HDR_MAX = 160 + GPE_NODES_MAX / 8,
	/* Whole datagram, including any authentication tag, bytes. */
	GPE_DGRAM_MAX = 61440,
	/* Items in one datagram. */
	GPE_ITEMS_MAX = 24,
	/* Content of a control item, carried in the header part, bytes. */
	GPE_INLINE_MAX = 208,
	/* NACK ranges in one ACK. */
	GPE_NACKS_MAX = 16,
	/* Payload segments in one GPE_ACT_SEND. */
	GPE_SEGS_MAX = GPE_ITEMS_MAX,

	/*
	 * Size of a pool cell in bytes, and the cells that one step may need: a
	 * message and a bitmap of fragments per item of a datagram, or a message per
	 * entry of a destination list, plus some for order records and flush
	 * markers.
	 */
	GPE_CELL_SIZE = 512,
	GPE_STEP_CELLS = GPE_DSTS_MAX + 16,
	/* Free cells kept in the pool; the excess is freed. */
	GPE_POOL_MAX = 256,

	/* Actions per step, and bytes for the headers of its datagrams. */
	GPE_ACTS_MAX = 64,
	GPE_ARENA = 16384,
	/* Destinations of a step's datagrams, all together. */
	GPE_DESTS_MAX = GPE_PATHS_MAX + 8 * GPE_ACTS_MAX,

	/* Per-message overhead that flow control adds to the payload, bytes. */
	GPE_RECORD_COST = 256,
	/*
	 * Bytes by which a receive queue limit must exceed the largest message.
	 */
	GPE_LIMIT_SLACK = 4096,

	/* Largest Paxos payload in bytes; a full directory snapshot fits. */
	GPE_BLOB_MAX = 32 * 1048576,
};

/* Tests vary these values, to reach the limits with few nodes and messages. */
#ifdef __KERNEL__
#define GPE_LARGE_GROUP GPE_LARGE_GROUP_DEFAULT
#define GPE_LARGE_GROUP_NS GPE_LARGE_GROUP_NS_DEFAULT
#define GPE_BACKLOG GPE_BACKLOG_DEFAULT
#define GPE_BULK_ROUND GPE_BULK_ROUND_DEFAULT
#define GPE_BULK_BURST GPE_BULK_BURST_DEFAULT
#define GPE_BULK_KEEP_NS GPE_BULK_KEEP_NS_DEFAULT
#define GPE_FANOUT GPE_FANOUT_DEFAULT
#define GPE_DIRECT_MAX GPE_DIRECT_MAX_DEFAULT
#define GPE_NEIGHBORS GPE_NEIGHBORS_DEFAULT
#define GPE_MARKER_DEPS GPE_MARKER_DEPS_DEFAULT
#define GPE_FLOOR_REGIONS GPE_FLOOR_REGIONS_DEFAULT
#define GPE_UNSOLICITED_MAX GPE_UNSOLICITED_MAX_DEFAULT
#define GPE_SETS_MAX GPE_SETS_DEFAULT
#define GPE_VEC_SEND GPE_VEC_MAX
#endif

/* All times are in nanoseconds. */
#define GPE_MS 1000000ULL

/* ---- heartbeats ---- */

/* Defaults of struct gpe_cfg. */
#define GPE_HEARTBEAT_NS (100 * GPE_MS)
/*
 * The shortest detection time at which pauses of up to a second caused no false
 * suspicion (sim --pauses).
 */
#define GPE_DETECT_NS (1200 * GPE_MS)

/* ---- Paxos timeouts; slow networks add a multiple of their RTO ---- */

/* Time that a proposer waits for further promises once it has a quorum. */
#define GPE_PROMISE_WAIT_NS (100 * GPE_MS)
/* A ballot fails after this time without progress, or 5/6 of the detection time. */
#define GPE_READY_WAIT_NS (1000 * GPE_MS)
/* Each fetched byte explains so much of a flush's time, which makes 4 Mbit/s. */
#define GPE_FLUSH_BYTE_NS 2000ULL
/* Backoff before the next ballot; grows with each failed ballot. */
#define GPE_BACKOFF_MIN_NS (50 * GPE_MS)
#define GPE_BACKOFF_MAX_NS (2000 * GPE_MS)
/*
 * Minimum interval between node views that only add nodes. It is also the time
 * that a node which has left its cluster waits for readmission before it forms
 * a new one.
 */
#define GPE_REJOIN_NS (500 * GPE_MS)
/* Delay before admitting a node, so that several join in one view change. */
#define GPE_GATHER_NS (50 * GPE_MS)
/* 2^57 above the highest gpe_wall(), and as far below what newcomers may report. */
#define GPE_EPOCH_FLOOR_MAX (29ULL << 57)
/* How long a node that has just gone online looks for a cluster to join. */
#define GPE_FORMATION_NS (1000 * GPE_MS)
/*
 * Flap damping: a node that left the node view soon after joining is not
 * readmitted for this time, which doubles with each flap up to the maximum.
 */
#define GPE_FLAP_MIN_NS (1000 * GPE_MS)
#define GPE_FLAP_MAX_NS (30000 * GPE_MS)

/*
 * The first failed state transfer is retried immediately. Since each attempt
 * creates a view, later ones back off linearly, up to GPE_XFER_BACKOFF_STEPS
 * steps.
 */
#define GPE_XFER_BACKOFF_NS (250 * GPE_MS)
#define GPE_XFER_BACKOFF_STEPS 20
/* Concurrent state transfers per donor, see gpe_props.max_recipients. */
#define GPE_RECIPIENTS_DEFAULT 10
#define GPE_RECIPIENTS_MAX 64
/* A state transfer this old is not failing: failed attempts end sooner. */
#define GPE_XFER_ATTEMPT_NS (20000 * GPE_MS)

/*
 * After its node has joined another cluster, a client is rejected until a
 * member of its group arrives there. These are the interval and the total
 * duration of the client's retries.
 */
#define GPE_RECONNECT_NS (100 * GPE_MS)
#define GPE_RECONNECT_MAX_NS (5000 * GPE_MS)
/* How long, and for how many names, a takeover keeps ordinary users out. */
#define GPE_NAME_CLAIM_NS (5000 * GPE_MS)
#define GPE_NAME_CLAIMS_MAX 32

/* ---- paths ---- */

/* Interval of discovery multicasts (HELLO) once a node is in a cluster. */
#define GPE_HELLO_NS (1000 * GPE_MS)
/*
 * A discovered path that the node view does not need expires after a silence of
 * GPE_DISCOVERED_KEEP_NS, or of GPE_DISCOVERED_UNCONFIRMED_NS if the peer never
 * replied.
 */
#define GPE_DISCOVERED_KEEP_NS (30000 * GPE_MS)
#define GPE_DISCOVERED_UNCONFIRMED_NS GPE_RTT_MAX_NS
/* UDP payload that every IPv6 path carries: 1,280 bytes less the headers. */
#define GPE_PMTU_BASE 1232
/* UDP payload that every IPv4 path carries: 576 bytes less the headers. */
#define GPE_PMTU_MIN 548
/*
 * Least interval of full-size PMTU probes (compare RFC 8899); an unacknowledged one
 * is repeated with each heartbeat. A path is a PMTU black hole when the last
 * acknowledgement is GPE_PMTU_HOLE_NS old and GPE_PMTU_HOLE_PROBES probes were
 * lost while small probes succeeded.
 */
#define GPE_PMTU_PROBE_NS (1000 * GPE_MS)
#define GPE_PMTU_HOLE_NS (3000 * GPE_MS)
#define GPE_PMTU_HOLE_PROBES 10
/* Initial interval of the probes that try to lift a clamp. */
#define GPE_PMTU_RAISE_NS (60000 * GPE_MS)
/* Lost PMTU probes that prove a black hole if a stream is stalled as well. */
#define GPE_PMTU_HOLE_STALL 5
/* A node remembers its scheduling lag for one to two of these periods. */
#define GPE_LAG_PERIOD_NS (10000 * GPE_MS)
/* Upper bound of RTT samples, in case the peer is faulty. */
#define GPE_RTT_MAX_NS (10000 * GPE_MS)
/* Retransmission interval of Paxos messages, unless the response time is longer. */
#define GPE_CTL_RTX_NS (20 * GPE_MS)

/* ---- streams ---- */

/* Retransmission timeout: minimum, initial value, and limit of the backoff. */
#define GPE_RTO_MIN_NS (5 * GPE_MS)
#define GPE_RTO_INIT_NS (20 * GPE_MS)
#define GPE_RTO_MAX_NS (320 * GPE_MS)
#define GPE_ACK_DELAY_NS (2 * GPE_MS)
/* Minimum interval between NACKs for a stream. */
#define GPE_NACK_GAP_NS (1 * GPE_MS)
/*
 * After GPE_NACKS_PROMPT NACKs without effect, their interval doubles up to
 * GPE_NACK_BACKOFF_MAX times: a paced sender may take long to retransmit.
 */
#define GPE_NACKS_PROMPT 6
#define GPE_NACK_BACKOFF_MAX 6
/* Bounds of the reordering window, after which a missing item counts as lost. */
#define GPE_REORDER_MIN_NS (250 * 1000ULL)
#define GPE_REORDER_MAX_NS (10 * GPE_MS)
/* Received items that trigger an immediate ACK. */
#define GPE_ACK_EVERY 32
/* The same while the rest of a message is on its way; see gpe_ack_held(). */
#define GPE_ACK_HELD 128

/*
 * Congestion window in items: its initial value (RFC 6928), its minimum, and
 * the minimum to which NACKs alone reduce it.
 */
#define GPE_CWND_INIT 10
#define GPE_CWND_MIN 4
#define GPE_CWND_LOSS_MIN 32
/* The least window of the log; so many items also trigger an immediate ACK. */
#define GPE_CWND_LOG_MIN GPE_ACK_EVERY
/* The streams that a lone sender keeps busy: its own, and the sequencer's. */
#define GPE_LONE_STREAMS 2
/* More busy streams than these divide this minimum among them. */
#define GPE_CWND_LOSS_SUM (GPE_LONE_STREAMS * GPE_CWND_LOSS_MIN)
/*
 * Streams tolerate a queueing delay of the detection time divided by the first
 * number (75 ms), and best-effort messages by the second (9 ms).
 */
#define GPE_QUEUE_SHARE 16
#define GPE_LOSSY_QUEUE_SHARE 128
/* Paced data may be sent this much ahead of time, in one burst. */
#define GPE_PACE_BURST_NS (200 * 1000ULL)

/*
 * After a burst of GPE_BURST messages, further ones are delayed for batching
 * (corked) until GPE_CORK_ITEMS items are queued or GPE_CORK_NS has passed; see
 * gpe_tx_cork().
 */
#define GPE_CORK_ITEMS 64
#define GPE_CORK_NS (200 * 1000ULL)
#define GPE_BURST 8
/* After a message was corked to no avail, so many spaced ones start no burst. */
#define GPE_CORK_HOLDOFF 256
/*
 * Messages form a burst if their average spacing is below this. Sending a
 * single GPE_SAFE message takes almost 200 us on a slow machine, so a lower
 * threshold would keep that machine from ever batching.
 */
#define GPE_BURST_NS (4 * GPE_CORK_NS)

/*
 * Group commit holds an order record back for at most this time. On a longer path,
 * several commits are in flight, so that a message does not pay a further round trip.
 */
#define GPE_GROUP_COMMIT_NS (1 * GPE_MS)

/* Packing ends with so many messages in a row that have their predecessor's size. */
#define GPE_PACK_KEEP 4
/* Most bytes of padding that bring a packed datagram to the full size. */
#define GPE_PACK_PAD_MAX 128

/* ---- traffic classes ---- */

/* A sender returns to the normal class this long after it was last seen to be bulk. */
#define GPE_BULK_KEEP_NS_DEFAULT (3000 * GPE_MS)
/* Interval at which a node repeats its request for the bulk class. */
#define GPE_BULK_RENEW_NS (GPE_BULK_KEEP_NS / 3)
/* A pause that empties a sender's bucket. No shorter one lets its class expire. */
#define GPE_BULK_IDLE_NS (GPE_BULK_KEEP_NS - GPE_BULK_RENEW_NS)
/* Longest time that a sender waits for the coordinator to change the class. */
#define GPE_BULK_HOLD_NS (50 * GPE_MS)
/* How long the leave of a member waits for the ACKs of its unicasts to clients. */
#define GPE_LINGER_NS (20 * GPE_MS)

/* ---- flow control ---- */

/* A blocked sender repeats its credit request after this time, later with backoff. */
#define GPE_CREDIT_REQUEST_NS (20 * GPE_MS)
#define GPE_CREDIT_REQUEST_MAX_NS (200 * GPE_MS)
/*
 * A group on at most so many nodes has credit between all of them from the start.
 * In a larger one, a node requests credit before its first message.
 */
#define GPE_UNSOLICITED_MAX_DEFAULT 9
/* A sender gets a loan if it uses half its share in this time and three round trips. */
#define GPE_CREDIT_BUSY_NS (100 * GPE_MS)
/*
 * A receive buffer lasts for a round trip, and for this time for each other node of
 * the group: a sender has to process the credit updates of all of them.
 */
#define GPE_CREDIT_NODE_NS (20 * 1000ULL)
/* An abandoned request is withdrawn after this time, and an unused loan may end. */
#define GPE_CREDIT_IDLE_NS (1000 * GPE_MS)
/*
 * Once local members have blocked a sender for this time, the node reports a
 * slow consumer to the group's nodes, and repeats the report at this interval.
 * A report expires after three intervals.
 */
#define GPE_CREDIT_SLOW_NS (1000 * GPE_MS)
/*
 * Maximum number of slow consumer reports per fifth of GPE_CREDIT_SLOW_NS,
 * since thousands of groups may be blocked. If more are due, the groups are
 * reported in rotation.
 */
#define GPE_CREDIT_SLOW_MAX 100

#endif /* GPE_LIMITS_H */
