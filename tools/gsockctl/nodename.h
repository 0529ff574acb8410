/* SPDX-License-Identifier: GPL-2.0 */
/* The names of nodes. Ids are random or derived, so people know a node by its host. */
#ifndef GSOCKCTL_NODENAME_H
#define GSOCKCTL_NODENAME_H

#include <stdint.h>

/*
 * Format node @id as "db3". @host may be "" if the caller does not know it. If the
 * name alone does not identify the node, append the id: "db3#7". If no name is known,
 * print the id alone. Return @buf.
 */
#define NODE_TEXT_MAX 96
const char *node_text(uint64_t id, const char *host, char *buf);

/* Describe what is wrong with the path to @peer, and name its relay; or return "". */
#define PATH_TEXT_MAX (NODE_TEXT_MAX + 160)
struct gsock_rec;
const char *path_reason_text(const struct gsock_rec *peer, char *buf);

/* Return the id of the node that node_text() or the list of peers calls @name, or 0. */
uint32_t node_by_name(const char *name);

#endif /* GSOCKCTL_NODENAME_H */
