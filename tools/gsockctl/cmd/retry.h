/* SPDX-License-Identifier: GPL-2.0 */
/* The repeated lookup of names, for gsockctl node track. */
#ifndef GSOCKCTL_CMD_RETRY_H
#define GSOCKCTL_CMD_RETRY_H

#include "gsockctl.h"

/* Keep the addresses of bearers and peers up to date. Return the exit status of an error. */
int follow_names(const struct cmd *cmd);

#endif /* GSOCKCTL_CMD_RETRY_H */
