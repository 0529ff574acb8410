/* SPDX-License-Identifier: GPL-2.0 */
/* The configuration as this host has it. */
#ifndef HOST_FILES_H
#define HOST_FILES_H

#include "config/config.h"

/* Append the regular file @path, of at most 1 MiB, to @contents. Return 0 or -errno. */
int read_file(const char *path, struct buffer *contents);

/*
 * Read @path, which must outlive the result, and the directory uidgid.d beside it. Return
 * the configuration, or log the cause and return NULL. This may wait for name servers.
 */
struct config *load_config(const char *path);

#endif /* HOST_FILES_H */
