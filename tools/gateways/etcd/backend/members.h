/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The gateways of the store, which clients see as the members of an etcd cluster. Each
 * announces itself as an instance of the service "etcd:STORE"; see gsock-service(1).
 */
#ifndef ETCD_MEMBERS_H
#define ETCD_MEMBERS_H

#include <gsock/loop.h>
#include "rpc/protobuf.h"

/* Announce this gateway with @urls, which commas separate. Exit if they are too long. */
void members_start(struct gsock_loop *loop, const char *urls);
void members_stop(void);
/* Return the ID of this gateway, which depends only on its name and its URLs. */
uint64_t members_own_id(void);
/* Set *@members to the gateways that run, oldest first. Return their number, at least 1. */
size_t members_list(struct arena *arena, Etcd__Member ***members);

#endif /* ETCD_MEMBERS_H */
