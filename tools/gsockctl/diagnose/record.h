/* SPDX-License-Identifier: GPL-2.0 */
/* Checks of the cluster record: its hosts, its quorum, and its changes. */
#ifndef GSOCKCTL_DIAGNOSE_RECORD_H
#define GSOCKCTL_DIAGNOSE_RECORD_H

#include "diagnose/diagnose.h"

/* Explain why a node that has a bearer has no quorum, and set @r->joining. */
void check_quorum(struct report *r);
/* Report a record that waits for a disk, and hosts that lack a peer line or a vote. */
void check_record(struct report *r);
/* Report each host of the record that is absent. */
void check_absent_hosts(struct report *r);

#endif /* GSOCKCTL_DIAGNOSE_RECORD_H */
