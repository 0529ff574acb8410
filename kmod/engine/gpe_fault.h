/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Reason codes and fault reports. They are diagnostics: the protocol does not
 * depend on them. uapi/specs/gsock.yaml describes each code and has the same
 * values, which selftests/static/ynl.sh verifies.
 */
#ifndef GPE_FAULT_H
#define GPE_FAULT_H

#include "gpe_env.h"
#include "gpe_limits.h"

enum gpe_node_reason {
	GPE_NODE_REASON_NONE,
	GPE_NODE_REASON_SEARCHING,
	GPE_NODE_REASON_VIEW_CHANGE,
	GPE_NODE_REASON_NO_LEASE,
	GPE_NODE_REASON_NO_QUORUM,
	GPE_NODE_REASON_NO_PROMISES,
	GPE_NODE_REASON_DUP_ID,
	GPE_NODE_REASON_FORM_NOMEM,
	GPE_NODE_REASON_NOMEM,
	GPE_NODE_REASON_LEFT_PRIMARY,
	GPE_NODE_REASON_EXCLUDED,
	GPE_NODE_REASON_CUT_INCOMPLETE,
	GPE_NODE_REASON_INSTALL_FAILED,
	GPE_NODE_REASON_OTHER_FORMATION,
	GPE_NODE_REASON_STALE_EPOCH,
	GPE_NODE_REASON_YIELDED,
	GPE_NODE_REASON_UNRECOVERABLE,
	GPE_NODE_REASON_HIGH_RTT,
	GPE_NODE_REASON_NO_BEARER,
	GPE_NODE_REASON_ROLLBACK,
	GPE_NODE_REASON_REMOVED,
};

enum gpe_peer_reason {
	GPE_PEER_REASON_NONE,
	GPE_PEER_REASON_UNREACHABLE,
	GPE_PEER_REASON_BLACKHOLE,
	GPE_PEER_REASON_FAILED_OVER,
	GPE_PEER_REASON_PMTU_CLAMPED,
	GPE_PEER_REASON_LOOPED,
	GPE_PEER_REASON_RELAYED,
	GPE_PEER_REASON_SLOW,
};

enum gpe_fault_type {
	GPE_FAULT_TYPE_SUSPECTED,
	GPE_FAULT_TYPE_LOST,
	GPE_FAULT_TYPE_EVICTED, /* a member was evicted; not from the engine */
	GPE_FAULT_TYPE_SUSPENDED,
	GPE_FAULT_RESUMED, /* ends a suspension; not in the uapi */
	GPE_FAULT_NO_RULE, /* a donor awaits an access rule; not in the uapi */
	GPE_FAULT_FORGOTTEN, /* absent nodes are given up; not in the uapi */
};

enum gpe_fault_reason {
	GPE_FAULT_REASON_NONE,
	GPE_FAULT_REASON_GOODBYE,
	GPE_FAULT_REASON_TIMEOUT,
	GPE_FAULT_REASON_RESTARTED,
	GPE_FAULT_REASON_REPLACED,
	GPE_FAULT_REASON_PATH,
	GPE_FAULT_REASON_MISSED_HEARTBEATS,
	GPE_FAULT_REASON_ONE_WAY,
	GPE_FAULT_REASON_PARTIAL,
	GPE_FAULT_REASON_REMOTE,
	GPE_FAULT_REASON_OVERRUN,
};

/* Fault reports that can wait for GPE_ACT_FAULT; further ones are dropped. */
#define GPE_FAULTS_MAX 16

/* The payload of GPE_ACT_FAULT. */
struct gpe_fault {
	u64 inc;
	u32 node;
	u8 type; /* enum gpe_fault_type */
	u8 reason; /* enum gpe_fault_reason */
	u8 peer_reason; /* TIMEOUT, PATH: enum gpe_peer_reason */
	u8 node_reason; /* SUSPENDED: enum gpe_node_reason */
	u32 path; /* SUSPECTED: the last path that went down */
	u32 silent_ms; /* TIMEOUT: time since the node's last packet */
	u32 timeout_ms; /* TIMEOUT: the suspicion timeout */
	u32 pause_ms; /* SUSPENDED: largest recent scheduling lag, or 0 */
	union {
		char host[GPE_HOST_MAX + 1];
		char group[GPE_NAME_MAX + 1]; /* NO_RULE */
	};
};

#endif /* GPE_FAULT_H */
