/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What clients and replicas exchange; see "Durable replicas" in toolkit.rst. */
#ifndef KIT_CLIENT_PROTOCOL_H
#define KIT_CLIENT_PROTOCOL_H

#include "port/port.h"
#include "port/wire.h"

/* A replica holds a poll for longer than this, and a client then repeats it. */
#define STORE_ATTEMPT_MS 2000
/* The size of a text in a reply, which may name each replica and its disk. */
#define STORE_ERRMSG_MAX 1200

/* The first byte of a message. Only replicas send those from STORE_VOTE on. */
enum store_message {
	STORE_WRITE = 1,
	STORE_READ,
	STORE_PING,
	STORE_STALE,
	STORE_POLL,
	STORE_ADMIN,
	STORE_VOTE,
	STORE_ACK,
	STORE_PROPOSE,
};

/* The flags of a request. */
enum {
	STORE_RETRY = 1, /* an earlier attempt may have been executed */
	STORE_BRIEF = 2, /* only the senior replica is to send a large result */
};

/* The first byte of a reply. Those from STORE_WAIT on come as declines. */
enum store_status {
	STORE_OK,
	STORE_OMITTED, /* like STORE_OK, but without the result */
	STORE_TOO_BIG, /* executed, but the result does not fit */
	STORE_EXPIRED, /* the log no longer tells whether the call was executed */
	STORE_REFUSED, /* an operator's request is invalid; a text follows */
	STORE_WAIT, /* not executed; a text follows */
	STORE_UNCOUNTED, /* executed, but this reply is no vote */
};

/* The first byte of an operator's request. A text with 0 or more names follows. */
enum store_admin {
	STORE_STATUS,
	STORE_ADD,
	STORE_REMOVE,
	STORE_FORCE,
	STORE_CREATE,
	STORE_SUBMIT, /* a command follows, which each replica passes to rsm_submit() */
};

/**
 * struct store_group - how to address a store
 * @name: the name of its group
 * @type: the type tag of its group; empty if any state machine will do
 */
struct store_group {
	char name[GROUP_NAME_MAX + 1];
	char type[17];
};

/* Fill in @group. @type is rsm_ops.type, or NULL. Return 0, or fail with -EINVAL. */
int kit_store_group(struct gsock_loop *loop, const char *store,
		    const char *type, struct store_group *group);

#endif /* KIT_CLIENT_PROTOCOL_H */
