/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl node. */
#ifndef GSOCKCTL_CMD_NODE_H
#define GSOCKCTL_CMD_NODE_H

#include "gsockctl.h"
#include "print.h"

int node_show(struct cmd *cmd);
int node_forget(struct cmd *cmd);

/* Return @node as JSON, including the nodes of its view. */
struct json_object *node_json(const struct gsock_rec *node);

#endif /* GSOCKCTL_CMD_NODE_H */
