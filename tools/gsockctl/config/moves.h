/* SPDX-License-Identifier: GPL-2.0 */
/* Peers whose addresses have changed. */
#ifndef GSOCKCTL_CONFIG_MOVES_H
#define GSOCKCTL_CONFIG_MOVES_H

#include "config/model.h"

/* If @addr, from a whole configuration, is the new address of a peer, move that peer. */
void conf_move_peer(struct conf *conf, const struct inaddr *addr);

#endif /* GSOCKCTL_CONFIG_MOVES_H */
