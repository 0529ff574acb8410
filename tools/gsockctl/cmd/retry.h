/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl cluster retry. */
#ifndef GSOCKCTL_CMD_RETRY_H
#define GSOCKCTL_CMD_RETRY_H

#include "gsockctl.h"

/* Keep the addresses of bearers and peers up to date. Return the exit status. */
int cluster_retry(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_RETRY_H */
