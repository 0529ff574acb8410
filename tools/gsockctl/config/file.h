/* SPDX-License-Identifier: GPL-2.0 */
/* Configuration files, and what the rest of the system may know of CONF_FILE. */
#ifndef GSOCKCTL_CONFIG_FILE_H
#define GSOCKCTL_CONFIG_FILE_H

#include "config/model.h"

/* Return true if this host has no CONF_FILE. */
bool conf_file_is_absent(void);

/*
 * Read @file, or standard input for "-", into *@text, which the caller frees even
 * after an error. Return 0, or print an error and return the exit status.
 */
int conf_file_read(const struct cmd *cmd, const char *file, char **text);

/*
 * Fill @conf, a new model for CONF_RESTORE, with the changes that restoring CONF_FILE
 * would make. Look up no names, and print no errors. Return false if the file exists,
 * but is unreadable or invalid.
 */
bool conf_read_saved(struct gsock_ctx *ctx, struct conf *conf);

/*
 * Let the toolkit run on a standalone node, if the present version of CONF_FILE
 * describes no cluster. Return 0, also if it does describe one, or -errno.
 */
int conf_file_permit_standalone(struct gsock_ctx *ctx);
/* Undo conf_file_permit_standalone(). */
void conf_file_forbid_standalone(void);
/* Return true if the toolkit refuses a standalone node because of CONF_FILE. */
bool conf_file_is_pending(void);

#endif /* GSOCKCTL_CONFIG_FILE_H */
