/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A replica of a key-value store. */
#ifndef STORE_KV_H
#define STORE_KV_H

struct gsock_loop;
struct gsock_replica_config;
struct kv;
struct rsm;

/* The state machine, whose schema and versions a salvage needs too. */
extern const struct rsm_ops kv_ops;

/* Start a replica. @changed is as in struct rsm_ops, and may be NULL. */
int kv_serve(struct gsock_loop *loop, const struct gsock_replica_config *config,
	     void (*changed)(void *arg, int error), void *arg, struct kv **kv);
struct rsm *kv_rsm(struct kv *kv);
/* Stop and free @kv, which may be NULL. */
void kv_free(struct kv *kv);

#endif /* STORE_KV_H */
