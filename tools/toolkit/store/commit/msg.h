/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The messages of atomic commit; see "Atomic commit" in tools/docs/toolkit.rst. */
#ifndef COMMIT_MSG_H
#define COMMIT_MSG_H

#include <gsock/commit.h>
#include "port/port.h"
#include "port/wire.h"

/* The types that participants send. Clients send an enum gsock_commit_op. */
#define COMMIT_STATUS (GSOCK_COMMIT_FORCE_ABORT + 1)
/* Asks the members for the request of a transaction, which damage has destroyed. */
#define COMMIT_FETCH (COMMIT_STATUS + 1)

#define COMMIT_GROUP_MAX (GROUP_NAME_MAX - strlen("commit:"))

/*
 * A participant. @disk is the random number that its database was created with. @serial
 * and @status.id together identify the transaction of @status (C7).
 */
struct commit_peer {
	struct gsock_commit_status status;
	struct kit_addr addr;
	uint64_t disk;
	uint64_t serial;
};

/* Any message. @data points into the bytes that were decoded. */
struct commit_msg {
	int type;
	uint64_t id;
	unsigned int count;
	struct commit_peer peer[GSOCK_COMMIT_PARTICIPANTS_MAX];
	struct rbuf data;
};

static inline bool commit_is_committed(int state)
{
	return state == GSOCK_COMMIT_COMMITTING ||
	       state == GSOCK_COMMIT_COMMITTED;
}

static inline bool commit_is_decided(int state)
{
	return state >= GSOCK_COMMIT_COMMITTING;
}

static inline bool commit_is_run(int type)
{
	return type == GSOCK_COMMIT_RUN || type == GSOCK_COMMIT_RUN_TWO_PHASE;
}

static inline bool commit_is_force(int type)
{
	return type == GSOCK_COMMIT_FORCE_COMMIT ||
	       type == GSOCK_COMMIT_FORCE_ABORT;
}

/* Return whether a participant in @state has no work left. */
static inline bool commit_is_idle(int state)
{
	return state == GSOCK_COMMIT_UNKNOWN ||
	       state == GSOCK_COMMIT_COMMITTED || state == GSOCK_COMMIT_ABORTED;
}

/* Return the word for an enum gsock_commit_state, as in gsock-commit(1). */
const char *commit_state_name(unsigned int state);
/* Decode a message, and return whether it is valid. */
bool commit_decode(struct commit_msg *m, const void *data, size_t len);
/* Encode @m with its first @m->count participants, and send it with kit_send(). */
int commit_send(struct kit_sock *sock, const struct kit_dest *dest,
		const struct commit_msg *m);
/* Return 0 if @name is a valid name of up to @max characters, or fail with -EINVAL. */
int commit_check_name(struct gsock_loop *loop, const char *name, size_t max);
/* Open the socket of a participant of @group or, if @ops has no view, of a client. */
int commit_open(struct gsock_loop *loop, const char *group,
		const struct kit_sock_ops *ops, void *arg,
		struct kit_sock **sock);

#endif /* COMMIT_MSG_H */
