/* SPDX-License-Identifier: GPL-2.0 */
/* The differences between the running node and a configuration file. */
#ifndef GSOCKCTL_CONFIG_DIFF_H
#define GSOCKCTL_CONFIG_DIFF_H

#include "config/model.h"

/**
 * conf_read_running() - read the running node into a model that can be compared with a file
 * @ctx: the netlink connection
 * @conf: a new model for CONF_BATCH
 *
 * Unlike conf_read(), this includes the settings, and counts late bearers as bearers.
 *
 * Return: 0 or -errno.
 */
int conf_read_running(struct gsock_ctx *ctx, struct conf *conf);

/**
 * conf_lines_missing() - list what one configuration has, and another lacks
 * @conf: a model from conf_read_running() or from conf_read_saved()
 * @other: a model of the other kind
 *
 * A file is compared by its effect on a node that starts with it. So the order of its lines
 * does not matter, nor whether it gives a name or the address that the name stands for.
 *
 * Return: the statements that give @conf those parts, each with its newline; "" if there
 * is none. The caller frees the text.
 */
char *conf_lines_missing(const struct conf *conf, const struct conf *other);

#endif /* GSOCKCTL_CONFIG_DIFF_H */
