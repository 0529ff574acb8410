/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What the files of the key-value store's client share. */
#ifndef KIT_KV_CLIENT_H
#define KIT_KV_CLIENT_H

#include <errno.h>
#include "kv/codec.h"
#include "port/port.h"

/**
 * struct gsock_kv - a client of a key-value store
 * @loop: the event loop
 * @client: the client of the replicas
 * @calls: the outstanding requests
 * @router: takes the place of @client once the store has turned out to be split
 * @name: the name of the store
 */
struct gsock_kv {
	struct gsock_loop *loop;
	struct gsock_client *client;
	LIST_HEAD(, kv_call) calls;
	struct router *router;
	char name[];
};

/**
 * struct kv_poll - a request for changes
 * @keys: the key and flags that select the changes
 * @store: the ID of the store to which the indexes refer
 * @after: the index up to which the client has the changes
 * @until: if not 0, reply once this index is durable, even if the bounds hold
 * @versions: the number of transactions that may be withheld
 * @diff: the difference from @bases that may be withheld, or 0 for no such bound
 * @any: withhold the changes while either bound holds, instead of both
 * @bases: records with the client's values
 *
 * The result has the index up to which the client then has the changes. Its field
 * "more" says that changes up to @until are withheld.
 */
struct kv_poll {
	struct gsock_kv_op keys;
	uint64_t store;
	uint64_t after;
	uint64_t until;
	uint64_t versions;
	double diff;
	bool any;
	struct rbuf bases;
};

/* Read the index of the store, or of the shard that has @key, which may be "". */
int kv_read_index(struct gsock_kv *kv, const char *key, gsock_kv_fn *done,
		  void *arg);
/* Send @poll; gsock_kv_cancel() abandons it. */
int kv_poll(struct gsock_kv *kv, const struct kv_poll *poll, gsock_kv_fn *done,
	    void *arg);
/* Make a copy of @head with the items in @records, in one allocation. Free @records. */
int kv_result_take(struct gsock_loop *loop, const struct gsock_kv_result *head,
		   struct wbuf *records, struct gsock_kv_result **result);
/* Append @item to @b as a record. */
void kv_put_item(struct wbuf *b, const struct gsock_kv_item *item);

static inline int kv_no_memory(struct gsock_loop *loop)
{
	kit_fail(loop, -ENOMEM, "out of memory");
	return -ENOMEM;
}

#endif /* KIT_KV_CLIENT_H */
