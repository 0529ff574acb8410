/* SPDX-License-Identifier: GPL-2.0 */
/* Checks of a group: state transfer and slow consumers. */
#ifndef GSOCKCTL_DIAGNOSE_GROUP_H
#define GSOCKCTL_DIAGNOSE_GROUP_H

#include "diagnose/diagnose.h"

void check_group(struct report *r, const struct gsock_rec *group);

#endif /* GSOCKCTL_DIAGNOSE_GROUP_H */
