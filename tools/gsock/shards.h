/* SPDX-License-Identifier: GPL-2.0 */
/* The verbs of "gsock store" that concern shards. */
#ifndef GSOCK_SHARDS_H
#define GSOCK_SHARDS_H

#include "cmd.h"

int store_split(struct cmd *cmd);
int store_shards(struct cmd *cmd);

#endif /* GSOCK_SHARDS_H */
