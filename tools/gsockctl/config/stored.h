/* SPDX-License-Identifier: GPL-2.0 */
/* What a host remembers of its cluster's addresses, in case they change while it is off. */
#ifndef GSOCKCTL_CONFIG_STORED_H
#define GSOCKCTL_CONFIG_STORED_H

#include "endpoint.h"

/**
 * struct stored - the content of the file
 * @id: the id of this node; 0 if the file is missing, or is that of another host
 * @endpoints: the bearers and peers as they were configured. For a peer, @seen_id is
 *	its last known node id, and @moved its last known address
 */
struct stored {
	uint32_t id;
	struct endpoints endpoints;
};

/* Fill @stored from the file. Reading ends at the first invalid entry. */
void stored_read(struct stored *stored);
/* Return the entry of a bearer or peer that is configured like @endpoint, or NULL. */
const struct endpoint *stored_find(const struct stored *stored,
				   const struct endpoint *endpoint);
/*
 * Store the node @id with its @bearers and @peers, if that changes the file. What the
 * node has yet to learn of a peer is kept from @old. Return 0 or the exit status.
 */
int stored_write(const struct cmd *cmd, const struct stored *old, uint32_t id,
		 const struct endpoints *bearers,
		 const struct endpoints *peers);

#endif /* GSOCKCTL_CONFIG_STORED_H */
