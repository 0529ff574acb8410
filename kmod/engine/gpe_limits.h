/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* All limits and times of the protocol, each with its unit and its reason. */
#ifndef GPE_LIMITS_H
#define GPE_LIMITS_H

/*
 * Groups, or local members, that a node takes into a new epoch in one step, so
 * that no step takes long. The simulator is also built with 1: then everything
 * happens that can happen between two of them.
 */
#ifndef GPE_OPEN_SLICE
#define GPE_OPEN_SLICE		64
#endif

/*
 * Work after which a step begins no further delivery or change of the directory, see
 * gpe_out.work. One such operation may take more: it visits a whole group.
 */
#define GPE_STEP_WORK		(16 * GPE_OPEN_SLICE)
/* So many entries of a view or a list are searched for one unit of work. */
#define GPE_WORK_ENTRIES	8
/* Work of a request, or of a change of the directory besides its view. */
#define GPE_WORK_REQUEST	8

/*
 * Changes of large groups wait for each other: when a group with GPE_LARGE_GROUP
 * members or more has changed, the next change of such a group is written after
 * GPE_LARGE_GROUP_NS for each member. That is several times what the new view costs a
 * node. The tests have variables for both.
 */
#define GPE_LARGE_GROUP_DEFAULT 64
#define GPE_LARGE_GROUP_NS_DEFAULT 2000
/*
 * If the host was busy with that view for a long time, the next change waits
 * GPE_LARGE_GROUP_IDLE_FACTOR times as long as that took, but at most GPE_LARGE_GROUP_DELAY_FACTOR times
 * as long as above.
 */
#define GPE_LARGE_GROUP_IDLE_FACTOR 4ULL
#define GPE_LARGE_GROUP_DELAY_FACTOR 16ULL
#ifndef GPE_LARGE_GROUP
#define GPE_LARGE_GROUP GPE_LARGE_GROUP_DEFAULT
#define GPE_LARGE_GROUP_NS GPE_LARGE_GROUP_NS_DEFAULT
#endif

/*
 * Bytes of the backlog (base/ctx.h) that a node allows beyond the limits of its
 * members. Credit keeps the messages that wait within those limits, so this is for
 * the rest: the windows of streams, a full directory, and a window of changes of the
 * largest group. The tests have a variable for it.
 */
#define GPE_BACKLOG_DEFAULT (256 * 1048576)
#ifndef GPE_BACKLOG
#define GPE_BACKLOG GPE_BACKLOG_DEFAULT
#endif

/* Version of the wire format; raised with every change of it. */
#define GPE_VERSION		16

enum {
	/* Nodes of an epoch: as many as struct gpe_set has room for. */
	GPE_NODES_MAX = 64,
	/* Remote addresses of a node: a set of paths is one 64-bit mask. */
	GPE_PATHS_MAX = 64,
	/* Regions in use within one epoch. */
	GPE_REGIONS_MAX = 1024,
	/*
	 * Of these, regions for the node sets of groups. The rest is kept for
	 * the directory's log, for all nodes, and for pairs of nodes.
	 */
	GPE_SETS_DEFAULT = GPE_REGIONS_MAX - 2 * GPE_NODES_MAX,
	/*
	 * Node sets that the views of a group can go through while an earlier view
	 * waits for its markers. With more of them, senders wait as well.
	 */
	GPE_MARKER_DEPS_DEFAULT = 8,
	/* Groups and members of one node. */
	GPE_GROUPS_MAX = 8192,
	GPE_LOCALS_MAX = 65536,
	/*
	 * Groups and members of all nodes. A node may have GPE_QUOTA_FACTOR times as
	 * many as are left free: however many it has, others can have some.
	 */
	GPE_QUOTA_FACTOR = 8,
	GPE_CLUSTER_GROUPS_MAX = 9216,
	GPE_CLUSTER_MEMBERS_MAX = 73728,
	/* Members of one group, on all nodes together. */
	GPE_MEMBERS_MAX = 4096,
	/* Clients of one group, likewise. */
	GPE_CLIENTS_MAX = 4096,
	GPE_NAME_MAX = 63,
	/* Characters of a host's name. */
	GPE_HOST_MAX = 63,
	/* Characters of a member's label. */
	GPE_LABEL_MAX = 31,

	/* Payload of one message, bytes. */
	GPE_MSG_MAX = 1048576,
	/*
	 * Payload of one fragment, bytes: at least 1 KiB, so that the largest
	 * message fits into a window, and at most what fits into a datagram
	 * besides its header part. If a message has a vector, its fragments are
	 * smaller by the length of that, and by 5 bytes if it is a question:
	 * at most GPE_FRAG_VEC.
	 */
	GPE_FRAG_MIN = 1024,
	GPE_FRAG_MAX = 60000,
	GPE_FRAG_VEC = 400,
	/* Payload of a message of level GPE_LOSSY: it is one datagram, bytes. */
	GPE_LOSSY_MAX = 1024,
	/* Members among which one is chosen for a message to any. */
	GPE_ANYCAST_CANDIDATES = 32,
	/* A member with room for so many such messages has its turn. */
	GPE_ANYCAST_HEADROOM = 8,
	/* Receivers of a message to some members. */
	GPE_DSTS_MAX = 64,

	/*
	 * Items of one stream that may be numbered and not stable yet:
	 * fragments of messages, and, with a window of their own, control items
	 * (order records, markers, changes of the directory).
	 */
	GPE_WINDOW_DATA = 1024,
	GPE_WINDOW_CTL = 512,
	/* How far an item may be ahead of the first one that is missing. */
	GPE_WINDOW_RX = 2048,
	/*
	 * Messages of order none of one stream that may be delivered before
	 * their turn: promises and the cut have an entry for each of them.
	 */
	GPE_EARLY_MAX = 64,

	/* Header part of a datagram: packet header and item headers, bytes. */
	GPE_HDR_MAX = 1024,
	/* Whole datagram, bytes. */
	GPE_DGRAM_MAX = 61440,
	/* Items in one datagram. */
	GPE_ITEMS_MAX = 24,
	/* Content of a control item, which is in the header part, bytes. */
	GPE_INLINE_MAX = 192,
	/* Missing ranges in one acknowledgement. */
	GPE_NACKS_MAX = 16,
	/* Payload ranges of one datagram that the host is given. */
	GPE_SEGS_MAX = GPE_ITEMS_MAX,

	/*
	 * Size of a cell of the engine's reserve, bytes, and how many cells one
	 * step may need: for each item of a datagram a message and a block of
	 * fragments, or one for each receiver of a message to some, and in either
	 * case some for order records and markers.
	 */
	GPE_CELL_SIZE = 480,
	GPE_STEP_CELLS = GPE_DSTS_MAX + 16,
	/* Free cells that stay in the reserve; any further ones are freed. */
	GPE_POOL_MAX = 256,

	/* Actions of one step, and bytes for the headers of its datagrams. */
	GPE_ACTS_MAX = 64,
	GPE_ARENA = 16384,

	/* A message costs its receivers its payload and this, bytes. */
	GPE_RECORD_COST = 256,
	/* A member's limit is at least the largest message and this, bytes. */
	GPE_LIMIT_SLACK = 4096,

	/*
	 * Largest control message that travels in parts (promise, proposal,
	 * decision, directory), bytes. A full directory fits.
	 */
	GPE_BLOB_MAX = 5 * 1048576,
};

/* The tests have variables for these, since few tests have so many node sets. */
#ifndef GPE_SETS_MAX
#define GPE_SETS_MAX GPE_SETS_DEFAULT
#define GPE_MARKER_DEPS GPE_MARKER_DEPS_DEFAULT
#endif

/* All times are in nanoseconds. */
#define GPE_MS			1000000ULL

/* ---- heartbeats ---- */

/* Defaults of the settings that each node has. */
#define GPE_HEARTBEAT_NS	(100 * GPE_MS)
/*
 * The shortest detection time with which no machine that had paused for up to a
 * second was taken for dead (make sim-pauses).
 */
#define GPE_DETECT_NS		(1200 * GPE_MS)

/* ---- node views: for fast networks; one or two round trips are added ---- */

/* How long a leader waits for further promises when a quorum has promised. */
#define GPE_PROMISE_WAIT_NS	(100 * GPE_MS)
/* A ballot without any progress for this time has failed. */
#define GPE_READY_WAIT_NS	(1000 * GPE_MS)
/* Pause before the next ballot: it grows with each one that fails. */
#define GPE_BACKOFF_MIN_NS	(50 * GPE_MS)
#define GPE_BACKOFF_MAX_NS	(2000 * GPE_MS)
/*
 * Pause between two views that only let nodes in; and how long a node that has
 * left its cluster waits to be let in again before it forms another one.
 */
#define GPE_REJOIN_NS		(500 * GPE_MS)
/* A new node is let in after this time, so that several come in together. */
#define GPE_GATHER_NS		(50 * GPE_MS)
/* A node with its first bearer looks for a cluster so long, then forms one. */
#define GPE_FORMATION_NS	(1000 * GPE_MS)
/*
 * A node that left the view soon after it came is not let in for this time,
 * which doubles each time, up to the second value.
 */
#define GPE_FLAP_MIN_NS		(1000 * GPE_MS)
#define GPE_FLAP_MAX_NS		(30000 * GPE_MS)

/*
 * If no member of a group has its state, the choice of the one that begins it
 * waits for this time: after a total failure, all are to take part in it. It is
 * the time that programs have to start. The network is waited for by a roll call.
 */
#define GPE_XFER_GATHER_NS (250 * GPE_MS)

/*
 * The first copy that fails is followed by another one at once. From then on each
 * waits so much longer than the one before, GPE_XFER_BACKOFF_STEPS times at most: each
 * makes a view.
 */
#define GPE_XFER_BACKOFF_NS (250 * GPE_MS)
#define GPE_XFER_BACKOFF_STEPS 20
/* Members that one donor gives the state at once, unless its group says otherwise. */
#define GPE_RECIPIENTS_DEFAULT 10
#define GPE_RECIPIENTS_MAX 64
/* A copy that still goes on after this moves: a try that fails takes less. */
#define GPE_XFER_ATTEMPT_NS (20000 * GPE_MS)

/*
 * A client whose node is in another cluster now is refused as long as no member
 * of its group has come there. It asks this often, and for this long.
 */
#define GPE_RECONNECT_NS (100 * GPE_MS)
#define GPE_RECONNECT_MAX_NS (5000 * GPE_MS)

/* ---- paths ---- */

/* A node that is in a view says HELLO this often. */
#define GPE_HELLO_NS		(1000 * GPE_MS)
/*
 * A path that was found is removed when it has been silent for this time and no
 * node of the view needs it; if nobody ever answered there, after the second
 * time.
 */
#define GPE_DISCOVERED_KEEP_NS (30000 * GPE_MS)
#define GPE_DISCOVERED_UNCONFIRMED_NS GPE_RTT_MAX_NS
/* A datagram that any IPv6 network carries: 1,280 bytes, less the headers. */
#define GPE_PMTU_BASE 1232
/* A datagram that any IPv4 network carries: 576 bytes, less the headers. */
#define GPE_PMTU_MIN 548
/*
 * Each path is probed this often with a datagram as large as its host says that
 * it carries, and with each heartbeat while the answer is missing. The path is
 * taken to lose such datagrams when the last answer is GPE_PMTU_HOLE_NS old, and
 * GPE_PMTU_HOLE_PROBES probes have been lost while small ones were answered.
 */
#define GPE_PMTU_PROBE_NS (1000 * GPE_MS)
#define GPE_PMTU_HOLE_NS (3000 * GPE_MS)
#define GPE_PMTU_HOLE_PROBES 10
/* So many lost probes are enough if a stream on that path makes no progress. */
#define GPE_PMTU_HOLE_STALL 5
/*
 * For this time, and at most twice as long, a node remembers how late it ran.
 */
#define GPE_LAG_PERIOD_NS (10000 * GPE_MS)
/* A longer round trip counts as this: the other node may be broken. */
#define GPE_RTT_MAX_NS (10000 * GPE_MS)
/*
 * Control messages of a view change are repeated this often until they are
 * answered, or as often as answers take if that is longer (detect/timeout.c).
 */
#define GPE_CTL_RTX_NS (20 * GPE_MS)

/* ---- streams ---- */

/* Retransmission timeout: the least, the first, and the largest one. */
#define GPE_RTO_MIN_NS		(5 * GPE_MS)
#define GPE_RTO_INIT_NS		(20 * GPE_MS)
#define GPE_RTO_MAX_NS		(320 * GPE_MS)
/* An acknowledgement waits at most so long for further items. */
#define GPE_ACK_DELAY_NS	(2 * GPE_MS)
/* Pause before missing items are asked for again, at least. */
#define GPE_NACK_GAP_NS		(1 * GPE_MS)
/*
 * A missing item may have been overtaken, so it counts as lost only after this.
 */
#define GPE_REORDER_NS		(250 * 1000ULL)
/* After so many items, an acknowledgement does not wait. */
#define GPE_ACK_EVERY		32

/*
 * After GPE_BURST messages in quick succession, further ones are held until
 * they are GPE_CORK_ITEMS items, or for GPE_CORK_NS; see gpe_tx_cork().
 */
#define GPE_CORK_ITEMS 64
#define GPE_CORK_NS (200 * 1000ULL)
#define GPE_BURST 8
/*
 * Messages follow each other quickly if there is less time than this between
 * two, on average. Sending a safe message alone takes a slow machine almost
 * 200 us, so with less time than that its messages would never be held, and
 * never be cheaper.
 */
#define GPE_BURST_NS (4 * GPE_CORK_NS)

/* ---- credit ---- */

/* A blocked sender asks for credit after this time, then ever less often. */
#define GPE_CREDIT_REQUEST_NS (20 * GPE_MS)
#define GPE_CREDIT_REQUEST_MAX_NS (200 * GPE_MS)
/*
 * Room granted for a large message is given back if it is unused for so long.
 */
#define GPE_CREDIT_IDLE_NS	(1000 * GPE_MS)
/*
 * When a message has waited for readers of this node for so long, all nodes of the
 * group are told, and again each time that it has passed. They forget it after three
 * times.
 */
#define GPE_CREDIT_SLOW_NS	(1000 * GPE_MS)
/*
 * Groups of which that is told in a fifth of that time: thousands may stand still. So
 * the groups take turns if there are more than five times as many.
 */
#define GPE_CREDIT_SLOW_MAX 100

#endif /* GPE_LIMITS_H */
