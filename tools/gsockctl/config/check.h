/* SPDX-License-Identifier: GPL-2.0 */
/* Checks of a configuration as a whole: its lines against each other, and its votes. */
#ifndef GSOCKCTL_CONFIG_CHECK_H
#define GSOCKCTL_CONFIG_CHECK_H

#include "config/model.h"

/* The next three return 0, or print an error and return the exit status. */

/* Check the lines of a file against each other. Set @cmd->line to that of the error. */
int conf_check_lines(struct cmd *cmd, const struct conf *conf);
/*
 * Refuse a node with several votes whose expected votes leave less than one for each
 * other node of @conf. The kernel must have the new settings.
 */
int conf_check_weight(const struct cmd *cmd, const struct conf *conf);
/*
 * Refuse to add or delete a node while this node has lost its quorum: the other side
 * may be running.
 */
int conf_check_quorum(const struct cmd *cmd, const struct conf *conf);

/* Return true if @node expects more votes than are set, because of its peers. */
bool node_votes_raised(const struct gsock_rec *node);
/* Print a warning in that case, and if conf_check_weight() would fail. */
void warn_votes(struct gsock_ctx *ctx);
/* Print a warning if the version was set too late to permit a rollback. */
void warn_version(struct gsock_ctx *ctx);
/* Return true if @node has had a quorum since its start, but has none now. */
bool node_lost_quorum(const struct gsock_rec *node);

#endif /* GSOCKCTL_CONFIG_CHECK_H */
