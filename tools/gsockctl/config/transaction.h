/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Changes of the configuration, each of which takes effect completely or not at all.
 * All functions return 0, or print an error and return the exit status.
 */
#ifndef GSOCKCTL_CONFIG_TRANSACTION_H
#define GSOCKCTL_CONFIG_TRANSACTION_H

#include "config/model.h"
#include "config/parse.h"

/* Apply one @statement, which statement_parse_command() has made of @cmd. */
int transact_statement(const struct cmd *cmd, struct gsock_ctx *ctx,
		       struct statement *statement);
/* Apply the statements of @file, or of standard input for "-". Change nothing else. */
int transact_batch(const struct cmd *cmd, const char *file);
/* Make @file the whole configuration. If that fails, the node is no longer standalone. */
int transact_restore(const struct cmd *cmd, const char *file);
/* Try once to bring the addresses of the bearers and peers up to date. */
int transact_retry(const struct cmd *cmd, struct gsock_ctx *ctx,
		   enum lookup lookup);

#endif /* GSOCKCTL_CONFIG_TRANSACTION_H */
