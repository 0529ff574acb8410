/* SPDX-License-Identifier: GPL-2.0 */
/* Addresses that have changed: of peers, and of this host. */
#ifndef GSOCKCTL_CONFIG_MOVES_H
#define GSOCKCTL_CONFIG_MOVES_H

#include "config/model.h"

/* If @addr, from a whole configuration, is the new address of a peer, move that peer. */
void conf_move_peer(struct conf *conf, const struct inaddr *addr);
/* Find an address of this host, on @dev unless that is "", that can reach the peers. */
bool conf_find_substitute(const struct conf *conf, const char *dev,
			  struct inaddr *found);
/*
 * After the last line: if this host has lost the addresses of all its bearers, use
 * another. Return 0, or print an error and return the exit status.
 */
int conf_substitute_bearers(const struct cmd *cmd, struct conf *conf);

#endif /* GSOCKCTL_CONFIG_MOVES_H */
