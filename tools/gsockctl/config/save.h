/* SPDX-License-Identifier: GPL-2.0 */
/* A model, as it was read from the kernel, in the syntax of the file. */
#ifndef GSOCKCTL_CONFIG_SAVE_H
#define GSOCKCTL_CONFIG_SAVE_H

#include "config/model.h"

/* Set *@text, which the caller frees, to all statements. Return 0 or -errno. */
int conf_to_text(const struct conf *conf, char **text);
/* Return the statements for the bearers and peers. The caller frees the text. */
char *conf_endpoints_to_text(const struct conf *conf);

#endif /* GSOCKCTL_CONFIG_SAVE_H */
