/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What the replicas and clients of a service share: its group, and its messages. */
#ifndef VOTE_PROTOCOL_H
#define VOTE_PROTOCOL_H

#include <gsock/vote.h>
#include "port/port.h"
#include "port/wire.h"

#define VOTE_NODES_MAX 256
#define VOTE_DIGEST_LEN 32
/* Bytes of a snapshot in one reply; only the last reply has fewer. */
#define VOTE_CHUNK_LEN GSOCK_VOTE_DATA_MAX
#define VOTE_MSG_MAX (1 + GSOCK_VOTE_DATA_MAX)
/* A member that keeps a sender waiting for so long is evicted. */
#define VOTE_SLOW_MS 5000

/*
 * The first byte of a message. The comments give the remaining fields with their sizes in
 * bytes, and after the arrow those of the reply. A replica that cannot answer declines.
 * All are multicasts in safe order, except that VOTE_FETCH is a unicast.
 *
 * A snapshot is "applied:8", the number of requests so far, and what ops->save has written.
 */
enum vote_type {
	VOTE_REQUEST = 1, /* request -> status:1 answer */
	VOTE_CHECKPOINT, /* round:4 -> size:8 digest:32, both of the snapshot */
	VOTE_FETCH, /* offset:8 -> a chunk of the sender's snapshot */
	VOTE_RELEASE, /* ends the sender's round; no reply */
	VOTE_SURVEY, /* -> status:1 has_state:1 applied:8 */
	VOTE_INIT, /* nothing, or node:4 port:4 inc:8 of the trusted replica -> status:1 */
};

enum vote_status {
	VOTE_OK,
	VOTE_TOO_LONG, /* the answer exceeds GSOCK_VOTE_DATA_MAX, and is omitted */
	VOTE_DENIED, /* the sender lacks the owner's role */
};

/**
 * struct vote_service - the checked form of &struct gsock_vote_config
 * @loop: the loop
 * @faults: f, from 1 to GSOCK_VOTE_FAULTS_MAX
 * @grace_ms: see &struct gsock_vote_config; not 0
 * @group: the name of the group
 * @type: the type of the group, which includes f
 */
struct vote_service {
	struct gsock_loop *loop;
	unsigned int faults;
	uint64_t grace_ms;
	char group[GROUP_NAME_MAX + 1];
	char type[GROUP_TYPE_LEN + 1];
};

/* Fill in @service from @config. Return 0, or an error that is described. */
int vote_service_init(struct vote_service *service, struct gsock_loop *loop,
		      const struct gsock_vote_config *config);
/* Like kit_open(), for the group of @service. */
int vote_open(const struct vote_service *service, bool client,
	      const struct kit_sock_ops *ops, void *arg,
	      struct kit_sock **sock);
/* Send and free @msg. Return 0, -ENOMEM, or an error of kit_send(). */
int vote_send(struct kit_sock *sock, const struct kit_dest *dest,
	      struct wbuf *msg);
/* Compute BLAKE2b-256 (RFC 7693) of the @len bytes at @data. */
void vote_digest(uint8_t digest[VOTE_DIGEST_LEN], const void *data, size_t len);
/* Write the host name of @member, or else the id of its node, to @host. Return @host. */
const char *vote_host(struct kit_sock *sock, struct kit_addr member,
		      char host[GROUP_HOST_MAX + 1]);

#endif /* VOTE_PROTOCOL_H */
