/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl node. */
#ifndef GSOCKCTL_CMD_NODE_H
#define GSOCKCTL_CMD_NODE_H

#include "gsockctl.h"
#include "print.h"

int node_show(struct cmd *cmd);
int node_set(struct cmd *cmd);
int node_forget(struct cmd *cmd);

/* Parse the arguments of "node set" into @set. Return 0 or the exit status. */
int node_parse_settings(const struct cmd *cmd, struct gsock_settings *set);
/* Add the default of each setting that a configuration file determines. */
int node_default_settings(const struct cmd *cmd, struct gsock_settings *set);
/*
 * Check the settings of a whole file, @cmd->conf, against each other, as the kernel
 * would at boot. Return 0 or the exit status, and set @cmd->line to the error's line.
 */
int node_check_settings(struct cmd *cmd);
/* Return true if @node expects more votes than are set, because of its peers. */
bool node_votes_raised(const struct gsock_rec *node);
/* Print a warning in that case, and if node_check_weight() would fail. */
void node_warn_votes(struct gsock_ctx *ctx);
/*
 * Refuse a node with several votes whose expected votes leave less than one for
 * each other node of @conf. Return 0 or the exit status.
 */
int node_check_weight(const struct cmd *cmd, struct gsock_ctx *ctx,
		      const struct conf *conf);
/*
 * Refuse to add or delete a node while this node has lost its quorum: the other
 * side may be running. Return 0 or the exit status.
 */
int node_check_quorum(const struct cmd *cmd, struct gsock_ctx *ctx);
/* Return @node as JSON, including the nodes of its view. */
struct json_object *node_json(const struct gsock_rec *node);

#endif /* GSOCKCTL_CMD_NODE_H */
