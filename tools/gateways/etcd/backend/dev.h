/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The store of --dev: a single replica in this process. It is the code of 'gsock store
 * serve' on a local loop, so only the module is replaced; see port/local.h.
 */
#ifndef ETCD_DEV_H
#define ETCD_DEV_H

#include <gsock/loop.h>

/* Start the replica on the new @loop, and create the store if need be. Exit on failure. */
void dev_start(struct gsock_loop *loop);
void dev_stop(void);

#endif /* ETCD_DEV_H */
