/* SPDX-License-Identifier: GPL-2.0 */
/* Checks of other nodes against the cluster record. */
#ifndef GSOCKCTL_DIAGNOSE_ADMISSION_H
#define GSOCKCTL_DIAGNOSE_ADMISSION_H

#include "diagnose/diagnose.h"

/*
 * Report why the record gives no place to the node at @peer, which is reachable at the
 * address @at. Return false if the record is not the cause of any problem.
 */
bool check_admission(struct report *r, const struct gsock_rec *peer,
		     const char *at);

#endif /* GSOCKCTL_DIAGNOSE_ADMISSION_H */
