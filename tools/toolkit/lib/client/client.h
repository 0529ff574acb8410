/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The client of a store, for the toolkit's own state machines and commands. */
#ifndef KIT_CLIENT_H
#define KIT_CLIENT_H

#include <gsock/client.h>

/*
 * A flag of gsock_call_start(): a long poll. One serving replica gets the request in
 * rsm_ops.poll, and replies when it has a result. The client repeats the request every
 * few seconds, and may have other replicas hold it as well; see client/single.c.
 */
#define KIT_CALL_POLL 0x100
/* Outstanding polls of a client. Each costs the replicas memory and work. */
#define KIT_POLLS_MAX 32
/* A flag of gsock_call_start(): an operator's request; see enum store_admin. */
#define KIT_CALL_ADMIN 0x200
/* A flag of gsock_call_start(): succeeds, without a result, if a majority serves. */
#define KIT_CALL_PING 0x400
/*
 * A flag of gsock_call_start(), beside the others: the request has numbers that the store
 * has handed out. Such calls fail with -ESTALE from when the store was recovered until
 * the caller has got that error once. All calls of gsock_client_new() have this flag.
 * A poll needs none: it fails with -ESTALE if the recovery is noticed while it waits.
 */
#define KIT_CALL_NUMBERS 0x800
/*
 * A flag of gsock_call_start(), beside GSOCK_CALL_STALE: the read is much work for a replica,
 * and nobody waits for it. So other replicas get it only if the first is a second late.
 */
#define KIT_CALL_BACKGROUND 0x1000

/*
 * Like gsock_client_new(), for a state machine with this rsm_ops.type. With NULL, any
 * state machine will do.
 */
int kit_client_new(struct gsock_loop *loop, const char *name, const char *type,
		   struct gsock_client **client);
/*
 * Let @client read from a store that is on hold. Return the value of store_origin.holder
 * that lets it write, too.
 */
uint64_t kit_client_bypass_hold(struct gsock_client *client);
/* Have the replicas treat @client like a user who may only read, whatever its role. */
void kit_client_act_as_reader(struct gsock_client *client);
/* Return the loop of @client. */
struct gsock_loop *kit_client_loop(const struct gsock_client *client);

#endif /* KIT_CLIENT_H */
