/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A replica, and the functions by which its parts call each other. */
#ifndef VOTE_REPLICA_H
#define VOTE_REPLICA_H

#include "vote/ballot.h"

#define ERRMSG_MAX 320
/* The size of a full group; see group-limits(7). */
#define MEMBERS_MAX 4096
/* The pause before a replica joins again, or begins another round. */
#define RETRY_MS 1000

enum standing {
	NO_STATE,
	STALE,
	CURRENT,
};

/**
 * struct snapshot - what a donor keeps for the round of one joiner
 * @joiner: the joiner
 * @data: the snapshot, or NULL if it has been released
 * @size: bytes in @data
 * @reserved_until: until then the entry belongs to the node of @joiner, which gets no
 *	further snapshot; on the clock of kit_now()
 */
struct snapshot {
	struct kit_addr joiner;
	char *data;
	size_t size;
	uint64_t reserved_until;
};

/**
 * struct round - one attempt to obtain the state; all zero between two attempts
 * @checkpoint: the id of the checkpoint's query, which also names the round
 * @delivered: the checkpoint has been delivered here, so requests go to @log
 * @log: the requests since the checkpoint, as blobs
 * @agreed: @size and @digest have enough votes, and @donor is chosen
 * @size: bytes in the snapshot
 * @digest: the digest of the snapshot
 * @donor: the replica that is to send it
 * @fetch: the id of the last query to @donor
 * @snapshot: what has arrived of it
 * @ballot: the replies to the checkpoint
 */
struct round {
	uint32_t checkpoint;
	bool delivered;
	struct wbuf log;
	bool agreed;
	uint64_t size;
	uint8_t digest[VOTE_DIGEST_LEN];
	struct kit_addr donor;
	uint32_t fetch;
	struct wbuf snapshot;
	struct ballot ballot;
};

/**
 * struct joiner - the state of a replica that is not current
 * @timer: begins the next round, or ends a transfer that takes too long
 * @last_query: the id of the last query
 * @expiries: the number of transfers that have taken too long
 * @trusted: the replica whose vote alone counts, by the owner's decision; otherwise zero
 * @failures: the number of donors that have failed
 * @failed: the node ids of the last f of them, as a ring
 * @round: the present round
 */
struct joiner {
	struct kit_timer timer;
	uint32_t last_query;
	unsigned int expiries;
	struct kit_addr trusted;
	unsigned int failures;
	uint32_t failed[GSOCK_VOTE_FAULTS_MAX];
	struct round round;
};

/**
 * struct gsock_vote_replica - a replica
 * @service: the settings
 * @ops: the state machine
 * @arg: the argument of its callbacks
 * @sock: the socket; NULL until @rejoin expires, and after the replica has stopped
 * @rejoin: opens another socket
 * @self: the address of @sock, or zero until its first view
 * @nmembers: entries in @members
 * @members: the last view
 * @standing: how good the state is
 * @applied: the number of requests in the state
 * @initial: a snapshot of the initial state
 * @initial_size: bytes in @initial
 * @surveyor: the sender of the owner's last survey since this replica has joined, or zero
 * @snapshots: the first f + 1 entries are in use, so faulty nodes cannot take all
 * @joiner: in use unless @standing is CURRENT
 * @errmsg: see gsock_vote_errmsg()
 */
struct gsock_vote_replica {
	struct vote_service service;
	struct gsock_vote_ops ops;
	void *arg;
	struct kit_sock *sock;
	struct kit_timer rejoin;
	struct kit_addr self;
	unsigned int nmembers;
	struct kit_addr members[MEMBERS_MAX];
	enum standing standing;
	uint64_t applied;
	char *initial;
	size_t initial_size;
	struct kit_addr surveyor;
	struct snapshot snapshots[GSOCK_VOTE_FAULTS_MAX + 1];
	struct joiner joiner;
	char errmsg[ERRMSG_MAX];
};

/* ---- replica.c ---- */

/* Set the text of gsock_vote_errmsg(), and run ops->changed if the text is new. */
void replica_report(struct gsock_vote_replica *r, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
/* Stop for good after @err, which has been described. This closes the socket. */
void replica_stop(struct gsock_vote_replica *r, int err);
/* Store a snapshot, which the caller frees, in *@data. Return 0 or a described error. */
int replica_save(struct gsock_vote_replica *r, char **data, size_t *size);
/* Load @snapshot, apply the blobs of @log, and become current; or else stop. */
void replica_install(struct gsock_vote_replica *r, struct rbuf snapshot,
		     struct rbuf log);
/* Answer @msg, if it is a query, with the @len bytes of @data. */
void replica_answer(struct gsock_vote_replica *r, const struct kit_msg *msg,
		    const void *data, size_t len);
/* Decline @msg, if it is a query. */
void replica_decline(struct gsock_vote_replica *r, const struct kit_msg *msg);

/* ---- donor.c ---- */

/* Handle the checkpoint @msg of another replica. */
void donor_checkpoint(struct gsock_vote_replica *r, const struct kit_msg *msg);
/* Handle the VOTE_FETCH @msg, whose fields are in @body. */
void donor_fetch(struct gsock_vote_replica *r, const struct kit_msg *msg,
		 struct rbuf body);
/* Free the snapshot of @joiner, or with NULL, all snapshots. */
void donor_release(struct gsock_vote_replica *r, const struct kit_addr *joiner);

/* ---- joiner.c ---- */

/* Begin to obtain the state, from @trusted unless that is zero. The replica has a view. */
void joiner_start(struct gsock_vote_replica *r, struct kit_addr trusted);
/* End the present round, if there is one, and begin no other. */
void joiner_stop(struct gsock_vote_replica *r);
/* Handle this replica's own checkpoint, whose fields are in @body. */
void joiner_checkpoint(struct gsock_vote_replica *r, struct rbuf body);
/* Keep @request, which has just been delivered, if it follows the checkpoint. */
void joiner_log(struct gsock_vote_replica *r, struct rbuf request);
/* Handle a reply to any query of this replica. */
void joiner_reply(struct gsock_vote_replica *r, const struct kit_msg *msg);

#endif /* VOTE_REPLICA_H */
