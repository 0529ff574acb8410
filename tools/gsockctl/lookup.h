/* SPDX-License-Identifier: GPL-2.0 */
/* Finding the node that an argument names. */
#ifndef GSOCKCTL_LOOKUP_H
#define GSOCKCTL_LOOKUP_H

#include "gsockctl.h"

/* The kernel's records that mention nodes. */
struct known {
	struct gsock_rec *node;
	struct gsock_rec *faults;
	struct gsock_rec *peers;
	struct gsock_rec *rejected;
};

/* Fill or refresh @k, which starts zeroed. Return 0 or -errno. */
int known_read(struct known *k, struct gsock_ctx *ctx);
void known_free(struct known *k);
/* Return the first record whose attribute @attr is @num, or NULL. */
const struct gsock_rec *find_num(const struct gsock_rec *rec, int attr,
				 uint64_t num);
/* Return true if the numeric attribute @attr is equal in both records. */
bool same_num(const struct gsock_rec *a, const struct gsock_rec *b, int attr);
/* Return the host name of node @id; "" if it has none, NULL if the node is unknown. */
const char *known_host(const struct known *k, uint32_t id);
/* Return the known node that @word names by its id, host or address, or 0. */
uint32_t known_id(const struct known *k, const char *word);
/* Report that @word names no known node. Return the exit status. */
int unknown_node(const struct cmd *cmd, const char *word);

#endif /* GSOCKCTL_LOOKUP_H */
