/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl cluster show. */
#ifndef GSOCKCTL_CMD_RECORD_H
#define GSOCKCTL_CMD_RECORD_H

#include "gsockctl.h"

int cluster_show(struct cmd *cmd);
/* Print @cluster as "cluster show" does with -j. */
void cluster_print_json(const struct gsock_cluster *cluster);

#endif /* GSOCKCTL_CMD_RECORD_H */
