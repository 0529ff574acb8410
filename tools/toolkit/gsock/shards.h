/* SPDX-License-Identifier: GPL-2.0 */
/* The verbs of "gsock store" that concern shards. */
#ifndef GSOCK_SHARDS_H
#define GSOCK_SHARDS_H

#include "cmd.h"

int store_split(struct cmd *cmd);
int store_shards(struct cmd *cmd);

/* Return the number of shards of @store, which is 1 if it is not split, or -errno. */
int store_count_shards(struct cmd *cmd, const char *store);

#endif /* GSOCK_SHARDS_H */
