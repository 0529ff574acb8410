/* SPDX-License-Identifier: GPL-2.0 */
/* Checks of other nodes: peers and rejected senders. */
#ifndef GSOCKCTL_DIAGNOSE_PEER_H
#define GSOCKCTL_DIAGNOSE_PEER_H

#include "diagnose/diagnose.h"

void check_peers(struct report *r);

#endif /* GSOCKCTL_DIAGNOSE_PEER_H */
