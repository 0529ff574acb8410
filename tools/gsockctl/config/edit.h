/* SPDX-License-Identifier: GPL-2.0 */
/* The effect of statements on the model. The kernel's configuration does not change. */
#ifndef GSOCKCTL_CONFIG_EDIT_H
#define GSOCKCTL_CONFIG_EDIT_H

#include "config/model.h"
#include "config/parse.h"

/* These return 0, or print an error and return the exit status. */

/* Apply @statement, from line @cmd->line. Call conf_resolve_host() after the last. */
int conf_edit(const struct cmd *cmd, struct conf *conf,
	      struct statement *statement);
/*
 * Apply all lines of @text, and resolve their names. After an error, @cmd->line is the
 * faulty line, and @conf has the effects of the lines before it.
 */
int conf_edit_text(struct cmd *cmd, struct conf *conf, const char *text);

#endif /* GSOCKCTL_CONFIG_EDIT_H */
