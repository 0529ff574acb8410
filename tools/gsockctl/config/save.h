/* SPDX-License-Identifier: GPL-2.0 */
/* A model, as it was read from the kernel, in the syntax of the file. */
#ifndef GSOCKCTL_CONFIG_SAVE_H
#define GSOCKCTL_CONFIG_SAVE_H

#include "config/model.h"

/* Set *@text, which the caller frees, to all statements. Return 0 or -errno. */
int conf_to_text(const struct conf *conf, char **text);
/* Return the statements for the bearers and peers. The caller frees the text. */
char *conf_endpoints_to_text(const struct conf *conf);
/*
 * Print the line of @bearer. One line stands for all bearers of "self"; *@self_done, which is
 * false at first, tells that it is printed.
 */
void conf_print_bearer(const struct endpoint *bearer, bool *self_done, FILE *f);
/* Print all addresses of the node whose first address is @first. */
void conf_print_node(const struct conf *conf, const struct endpoint *first,
		     FILE *f);

#endif /* GSOCKCTL_CONFIG_SAVE_H */
