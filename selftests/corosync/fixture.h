/* SPDX-License-Identifier: GPL-2.0 */
/* What the simulator and the fuzzers need to run a daemon without a host. */
#ifndef FIXTURE_H
#define FIXTURE_H

#include "service/daemon.h"

/* A host on which names are addresses, and 10.0.0.N is local if N is @fixture_self. */
extern const struct config_host fixture_host;
extern unsigned int fixture_self;

/*
 * Return the configuration of the node @self among 1 to @n. @totem and @quorum are further
 * lines for these sections.
 */
struct config *fixture_config(unsigned int self, unsigned int n,
			      const char *totem, const char *quorum);

/* Make a request of @client with the @len bytes of @body, followed by those of @data. */
void fixture_request(struct client *client, int64_t now, int id,
		     const void *body, size_t len, const void *data,
		     size_t data_len);

/* Return the bytes of @iov in a new block of exactly their size, which is set in @len. */
struct qb_ipc_response_header *fixture_gather(const struct iovec *iov, int n,
					      size_t *len);

#endif /* FIXTURE_H */
