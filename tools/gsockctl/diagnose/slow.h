/* SPDX-License-Identifier: GPL-2.0 */
/* Checks of "gsockctl status" for nodes and links that reply late. */
#ifndef GSOCKCTL_DIAGNOSE_SLOW_H
#define GSOCKCTL_DIAGNOSE_SLOW_H

#include "diagnose/diagnose.h"

/* Name the peers whose replies are late, or this node if those of all peers are. */
void check_slow_peers(struct report *r);

#endif /* GSOCKCTL_DIAGNOSE_SLOW_H */
