/* SPDX-License-Identifier: GPL-2.0 */
/* Checks of encryption: the keys of the cluster, and whether they survive a reboot. */
#ifndef GSOCKCTL_DIAGNOSE_KEY_H
#define GSOCKCTL_DIAGNOSE_KEY_H

#include "diagnose/diagnose.h"

void check_keys(struct report *r);
/*
 * If the packets of the rejected sender @rec could not be authenticated, explain
 * that in @list and return true. @up: a node is up at that address.
 */
bool check_key_rejected(struct report *r, const struct gsock_rec *rec,
			struct json_object *list, bool up);

#endif /* GSOCKCTL_DIAGNOSE_KEY_H */
