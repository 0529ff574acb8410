/* SPDX-License-Identifier: GPL-2.0 */
/* The names in a configuration: of hosts, of devices, and "self". */
#ifndef GSOCKCTL_CONFIG_NAMES_H
#define GSOCKCTL_CONFIG_NAMES_H

#include "config/model.h"

/* Return true if @bearer may be added later, should that fail now. */
bool conf_may_be_late(const struct conf *conf, const struct endpoint *bearer);

/* The following return 0, or print an error and return the exit status. */

/* Give the name of a peer an address, which may be a placeholder. */
int conf_resolve_peer(const struct cmd *cmd, struct conf *conf,
		      struct inaddr *addr);
/* After the last line: find this host among the peers, and add the named bearers. */
int conf_resolve_host(struct cmd *cmd, struct conf *conf);
/* Before a node starts with "bearer add self": check that no other host can be its peer. */
int conf_check_own_peer(const struct cmd *cmd, const struct conf *conf);

#endif /* GSOCKCTL_CONFIG_NAMES_H */
