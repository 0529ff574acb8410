/* SPDX-License-Identifier: GPL-2.0 */
/* The status file, through which a server tells the readers of its copy about that copy. */
#ifndef EXPERIMENTAL_CMD_FILE_STATUS_H
#define EXPERIMENTAL_CMD_FILE_STATUS_H

#include <signal.h>
#include "cmd.h"

struct copy;
struct incoming;

/* The GROUP_SUSPEND_SIGNAL of a server. It marks the copy as stale. */
#define FILE_SUSPEND_SIGNAL SIGUSR1
#define FILE_HEARTBEAT_MS 200

/**
 * struct file_status - the mapped status file; gsock-file(1) specifies it up to @done
 * @sequence: a sequence lock for the copy and the next three fields; odd during a change
 * @version: the number of the version; 0 for a blank copy
 * @replaced: changes whenever the path may lead to another inode
 * @size: bytes in the copy
 * @current_until: the lease of the copy, in milliseconds of CLOCK_BOOTTIME; 0 if it is stale
 * @done: bytes that have been received of an incoming file
 * @total: the size of that file, or 0 if there is none
 * @detail: why the copy is stale, or ""
 */
struct file_status {
	_Atomic uint64_t sequence;
	_Atomic uint64_t version;
	_Atomic uint64_t replaced;
	_Atomic uint64_t size;
	_Atomic uint64_t current_until;
	_Atomic uint64_t done;
	_Atomic uint64_t total;
	char detail[KIT_ERROR_MAX];
};

/* Publish @copy as stale, and start the thread that renews its lease. Call this once. */
struct file_status *status_open(const struct copy *copy);
/*
 * If the status file could not be written, as on a full disk, try again to publish @copy as
 * stale. Return status_is_attached().
 */
bool status_attach(const struct copy *copy);
/* Return whether readers see the stores into the status. Otherwise the copy is stale to them. */
bool status_is_attached(void);
/* Grant or revoke the lease. */
void status_set_current(bool current);
/* Like copy_apply(), under the sequence lock. Notify the readers. Exit if that fails. */
void status_apply(struct copy *copy, struct incoming *in);

/* The verb "status". */
int file_status(struct cmd *cmd);

#endif /* EXPERIMENTAL_CMD_FILE_STATUS_H */
