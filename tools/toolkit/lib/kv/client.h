/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What the files of the key-value store's client share. */
#ifndef KIT_KV_CLIENT_H
#define KIT_KV_CLIENT_H

#include <errno.h>
#include "kv/codec.h"
#include "port/port.h"
#include "shard/router.h"

/*
 * A flag of gsock_kv_start(): the transaction has the limits of a user who may only read, against
 * which the keys that it deletes or revokes count too, and it may keep only small values (D6).
 * Beyond them it fails with -E2BIG, and has no effect. A store that is split may ignore the flag.
 */
#define KIT_KV_LOW_EFFORT 0x100
/* Another one: the further pages of the result are as short as that user's. */
#define KIT_KV_SHORT_PAGES 0x200

/**
 * struct kv_result_limit - bounds the results that have several pages, of one or more clients
 * @max: the size that those under construction may have together; set by the owner
 * @item_bytes: what an item counts besides its encoding; set by the owner, who knows the
 *	memory that it will take for one
 * @builders: the results under construction
 *
 * Beyond @max, the largest results fail until the others fit. For a transaction the error is
 * -EMSGSIZE, or -EOVERFLOW if it has written. For the events of a revision, the watches end as
 * if that revision had been compacted.
 */
struct kv_result_limit {
	size_t max;
	size_t item_bytes;
	LIST_HEAD(, kv_builder) builders;
};

/**
 * struct gsock_kv - a client of a key-value store
 * @loop: the event loop
 * @router: sends the requests to the store, or to its shards
 * @calls: the outstanding transactions
 * @result: during the callback of a transaction, its result. The callback may take it
 *	over by setting this to NULL.
 * @watches: the watches, or NULL before the first
 * @limit: the limit for the results, or NULL; set by the owner before any call
 */
struct gsock_kv {
	struct gsock_loop *loop;
	struct router *router;
	LIST_HEAD(, kv_call) calls;
	struct gsock_kv_result *result;
	struct kv_watches *watches;
	struct kv_result_limit *limit;
};

/* Return whether the transaction with @arg has run, and waits for further pages of its result. */
bool kit_kv_is_paging(const struct gsock_kv *kv, const void *arg);
/* Have the callback of the transaction with @arg get @new_arg instead. */
void kit_kv_change_arg(struct gsock_kv *kv, const void *arg, void *new_arg);

static inline int kv_no_memory(struct gsock_loop *loop)
{
	kit_fail(loop, -ENOMEM, "out of memory");
	return -ENOMEM;
}

static inline int kv_malformed(struct gsock_loop *loop)
{
	kit_fail(loop, -EPROTO, "the store's reply is malformed");
	return -EPROTO;
}

static inline int kv_fail_compacted(struct gsock_loop *loop, int64_t oldest)
{
	return kit_fail(loop, -ERANGE,
			"the history before revision %lld has been compacted: "
			"list the keys again, and watch from there",
			(long long)oldest);
}

static inline int kv_fail_replaced(struct gsock_loop *loop)
{
	return kit_fail(loop, -ERANGE, KV_REPLACED);
}

/* ---- result.c ---- */

/**
 * struct kv_builder - a result under construction; zeroed memory is an empty one
 * @head: the result without its arrays
 * @responses: an array of struct gsock_kv_response, without the pointers to their items
 * @items: the encoded items
 * @measured: the bytes of @items that kv_exceeds_limit() has seen
 * @size: what they count against the limit
 * @link: in kv_result_limit.builders, unless @size is 0
 */
struct kv_builder {
	struct gsock_kv_result head;
	struct wbuf responses;
	struct wbuf items;
	size_t measured;
	size_t size;
	LIST_ENTRY(kv_builder) link;
};

/* Take the head of a reply from @part into @head. Return its flags. */
unsigned int kv_take_head(struct route_part *part,
			  struct gsock_kv_result *head);
/* @b needs a further page. Return whether it has to fail because of @limit, which may be NULL. */
bool kv_exceeds_limit(struct kv_builder *b, struct kv_result_limit *limit);
/* Make the result, in one allocation, and empty @b. */
int kv_build(struct gsock_loop *loop, struct kv_builder *b,
	     struct gsock_kv_result **result);
/* Free the memory of @b, and empty it. */
void kv_builder_reset(struct kv_builder *b);

/* ---- poll.c ---- */

/**
 * struct kv_selection - the keys of a watch or a mirror
 * @op: the GSOCK_KV_GET that selects them
 * @raw: the memory of @op, which the owner frees
 */
struct kv_selection {
	struct kv_op op;
	struct wbuf raw;
};

/**
 * struct kv_poller - requests the events or the status of one shard, one at a time
 * @kv: the client; set by the owner
 * @fn: receives each result; set by the owner
 * @shard: the shard; set by the owner
 * @busy: a request is outstanding
 * @request: that request
 * @events: the events that have arrived of a revision that has several pages
 */
struct kv_poller {
	struct gsock_kv *kv;
	void (*fn)(struct kv_poller *poller,
		   const struct gsock_kv_result *result);
	unsigned int shard;
	bool busy;
	struct wbuf request;
	struct kv_builder events;
};

/* Validate and copy @keys, which may have only a range, a revision and GSOCK_KV_PREV. */
int kv_select(struct gsock_loop *loop, const struct gsock_kv_op *keys,
	      struct kv_selection *selection);
/*
 * Replace the request of @poller by @poll. The result has the events of whole revisions.
 * Its field "more" says that events up to @poll->until are withheld. -EMSGSIZE: the events
 * of the revision after that of the result exceed gsock_kv.limit.
 */
int kv_poll_events(struct kv_poller *poller, const struct kv_poll *poll);
/* Replace the request by a linearizable read of the revisions and the map of the store. */
int kv_poll_status(struct kv_poller *poller);
/* Abandon the request, if there is one, and free its memory. */
void kv_poll_stop(struct kv_poller *poller);

/* ---- watch.c ---- */

/*
 * Have each watch of @kv report its progress as soon as it has reached @revision, which the
 * store must have returned. Otherwise a watch without events takes seconds to do so. The
 * store must not be split.
 */
void kv_request_progress(struct gsock_kv *kv, int64_t revision);
/* Free @watches, which may be NULL, after its last watch. */
void kv_watches_free(struct kv_watches *watches);

#endif /* KIT_KV_CLIENT_H */
