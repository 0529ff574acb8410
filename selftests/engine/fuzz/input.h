/* SPDX-License-Identifier: GPL-2.0 */
/* Input formats of the fuzzers. The simulator generates seed corpora in them. */
#ifndef FUZZ_INPUT_H
#define FUZZ_INPUT_H

#include "gpe_info.h"
#include "gpe_step.h"
#include "gpe_view_diff.h"

/* gpe_cfg.cluster of all nodes, as in the simulator. */
#define FUZZ_CLUSTER 7

/**
 * struct fuzz_wire - input of fuzz_decode
 * @kind: GPE_BK_NONE for a datagram, else the enum gpe_blob_kind of a blob
 * @payload: length of the datagram's payload, which would follow @data
 * @data: the datagram's headers, or the blob
 */
struct fuzz_wire {
	u8 kind;
	__be16 payload;
	u8 data[];
} __packed;

/**
 * struct fuzz_op - an operation; the input of fuzz_step is an array of these
 * @code: enum fuzz_code
 * @node: the node that it applies to
 * @arg: arguments, see enum fuzz_code
 *
 * Each field is taken modulo its range, so any bytes are a valid script. The
 * first entry describes the cluster instead: @node is the malicious node, and
 * @arg[0] a mask of enum fuzz_setup.
 */
struct fuzz_op {
	u8 code;
	u8 node;
	u8 arg[6];
};

enum fuzz_setup {
	FUZZ_FOUR_NODES = 0x01,	/* else three */
	FUZZ_TWO_NETWORKS = 0x02, /* two networks connect the nodes */
	FUZZ_DISCOVER = 0x04,	/* by multicast; no peers are configured */
	FUZZ_NO_QUORUM = 0x08,	/* each node starts with a record of itself alone */
	FUZZ_GRO = 0x10,	/* datagrams arrive in GRO batches */
	FUZZ_SMALL_TABLES = 0x40, /* minimal tables, fan-out and number of neighbors */
	FUZZ_COLD = 0x80,	/* the script begins before a cluster has formed */
};

/* The comments list the arguments in order. */
enum fuzz_code {
	FUZZ_RUN,	/* log2 of the time in FUZZ_LATENCY_NS; maximum of datagrams */
	FUZZ_JOIN,	/* socket; group; enum fuzz_role; properties; mode */
	FUZZ_LEAVE,	/* socket; reason */
	FUZZ_SEND,	/* socket; level; enum fuzz_to; RPC, flags; log2 length; repeats */
	FUZZ_READ,	/* enum fuzz_reader */
	FUZZ_XFER,	/* socket; enum gpe_xfer_result, or forget; options; see chan_ops() */
	FUZZ_PERM,	/* socket; mask of GPE_PERM_*; owner; mode */
	FUZZ_LIMIT,	/* socket; size */
	FUZZ_LINK,	/* mask of nodes; enum fuzz_link; not 0: both directions */
	FUZZ_LOSE,	/* packet type; count; odd: reorder instead of dropping */
	FUZZ_PAUSE,	/* log2 of the time, as above */
	FUZZ_RESTART,	/* odd: send GOODBYE first */
	FUZZ_CONFIG,	/* setting; value */
	FUZZ_NOMEM,	/* number of the allocation that fails */
	FUZZ_TAMPER,	/* see struct tamper */
	FUZZ_FORGE,	/* enum fuzz_forgery; repetitions; seed, 4 bytes */
	FUZZ_CODES
};

enum fuzz_role {
	FUZZ_MEMBER,
	FUZZ_CLIENT,
	FUZZ_RECIPIENT,
	FUZZ_DONOR,
	FUZZ_ROLES
};

enum fuzz_to { FUZZ_TO_ALL, FUZZ_TO_ONE, FUZZ_TO_ANY, FUZZ_TO_SOME, FUZZ_TOS };

enum fuzz_reader {
	FUZZ_READS,	/* reads each record after its step */
	FUZZ_STALLS,
	FUZZ_KEEPS,	/* returns credit by GPE_EV_READ */
	FUZZ_DISCARDS,	/* frees records during the actions of a step */
	FUZZ_READERS
};

/* Packets that a link drops. */
enum fuzz_link {
	FUZZ_LOSES_NOTHING,
	FUZZ_LOSES_ALL,
	FUZZ_LOSES_LARGE,
	FUZZ_LOSES_DATA,
	FUZZ_LOSES_NETWORK_0,
	FUZZ_LINKS
};

enum fuzz_forgery {
	FUZZ_FORGE_MESSAGES,
	FUZZ_FORGE_CONTROL, /* ORDER, MARK, OPEN, REJECT, CHAN, FLUSHED */
	FUZZ_FORGE_REQUESTS,
	FUZZ_FORGE_LOG,
	FUZZ_FORGE_STREAM, /* ACK, STATUS, REPAIR */
	FUZZ_FORGE_CREDIT,
	FUZZ_FORGE_LOSSY,
	FUZZ_FORGE_DETECT, /* HB to RESPONSE */
	FUZZ_FORGE_BALLOT, /* one of PREPARE to PART */
	FUZZ_FORGE_ADMISSION, /* a whole view change, with a snapshot */
	FUZZ_FORGERIES
};

enum {
	FUZZ_NODES = 4,
	FUZZ_SOCKS = 6,		/* per node */
	FUZZ_GROUPS = 3,
	FUZZ_OPS_MAX = 128,	/* per script */
	FUZZ_LATENCY_NS = 100000,
	FUZZ_TIME_BITS = 15,	/* common durations are up to 1.6 s */
};

#endif /* FUZZ_INPUT_H */
