/* SPDX-License-Identifier: GPL-2.0 */
/* Changes of the cluster record: requesting one, and waiting for its end. */
#ifndef GSOCKCTL_CONFIG_CHANGE_H
#define GSOCKCTL_CONFIG_CHANGE_H

#include "hosts.h"

/**
 * struct edit - a change, which has no further effect once the record has it
 * @remove: NULL, or a host that is no longer to be listed
 * @put: NULL, or a host that is to be listed with @votes
 * @votes: see @put
 * @heartbeat_ms: the new heartbeat interval, or 0 to keep it
 * @detect_ms: likewise the detection time
 * @sets_open: @open is valid
 * @open: the cluster is to admit nodes that are not listed
 *
 * The hosts must not point into struct change.
 */
struct edit {
	const struct gsock_host *remove;
	const struct gsock_host *put;
	unsigned int votes;
	uint32_t heartbeat_ms;
	uint32_t detect_ms;
	bool sets_open;
	bool open;
};

/**
 * struct change - a command that changes the record
 * @cmd: the command
 * @ctx: the netlink connection
 * @now: the latest state, which every function below refreshes
 * @stop: the descriptor of stop_fd() once the command has had to wait, or -1
 * @timeout_ms: the option --timeout, or 0 to wait without a limit
 * @waited_ms: for how long the command has waited
 * @awaited: what it has last waited for
 * @awaited_ms: for how long it has waited for that
 */
struct change {
	const struct cmd *cmd;
	struct gsock_ctx *ctx;
	struct hosts now;
	int stop;
	int timeout_ms;
	int64_t waited_ms;
	char awaited[ERROR_MAX];
	int64_t awaited_ms;
};

/* All functions with a result return 0, or print an error and return the exit status. */

/* Begin the command @cmd. Call change_end() even after an error. */
int change_begin(struct change *change, const struct cmd *cmd);
void change_end(struct change *change);

/*
 * Pause for a moment, and read the state again. The format names what is awaited, which is
 * printed if the wait lasts. A signal or the timeout is an error.
 */
int change_wait(struct change *change, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
/* Have the cluster make @edit, and wait until the resulting record is committed. */
int change_commit(struct change *change, const struct edit *edit);
/* Wait until the listed @host is in the view, and has stored the record. */
int change_await_host(struct change *change, const struct gsock_host *host);

#endif /* GSOCKCTL_CONFIG_CHANGE_H */
