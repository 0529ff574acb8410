/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Getting the keys that are intact out of damaged replicas, into a backup (R21). */
#ifndef STORE_KV_SALVAGE_H
#define STORE_KV_SALVAGE_H

#include "backup/backup.h"
#include "kv/kv.h"
#include "replica/rebuild.h"

enum kv_loss {
	KV_MISSING, /* the key's value is lost, and the backup lacks the key */
	KV_OUTDATED, /* likewise, but the backup has an older value */
	KV_UNCONFIRMED, /* the backup has the newest change found, which may not be the last */
	KV_LOSSES,
};

/**
 * struct kv_finding - a key that could not be salvaged with certainty
 * @loss: what is wrong
 * @key: the key
 * @revision: the revision of its newest known change
 * @older: that of its newest value that is intact, if that is not the last one; or 0
 * @deleted: that change is a deletion, so the backup lacks the key
 */
struct kv_finding {
	enum kv_loss loss;
	struct rbuf key;
	uint64_t revision;
	uint64_t older;
	bool deleted;
};

/**
 * struct kv_salvage - the settings and the result of kv_salvage(), which adds to the counts
 * @takes_older: put an older value in the place of one that is lost
 * @found: receives the findings, in the order of their keys
 * @arg: its argument
 * @keys: the keys in the backup
 * @leased: the keys that it omits, as every backup does, because they have a lease
 * @losses: the findings of each kind
 * @incomplete: the list of the keys does not add up to its sum. Any key may then be out
 *	of date, or be missing without a trace.
 * @shards: the number of shards of the whole store, as far as it is known
 * @pending: a transaction over several shards was in progress
 * @shard: its id and its numbers
 */
struct kv_salvage {
	bool takes_older;
	void (*found)(void *arg, const struct kv_finding *finding);
	void *arg;

	uint64_t keys;
	uint64_t leased;
	uint64_t losses[KV_LOSSES];
	bool incomplete;
	unsigned int shards;
	bool pending;
	struct backup_shard shard;
};

/* Put the keys that @rb has copied, with @rb->keeps_partial, into the transaction of @b. */
int kv_salvage(struct rebuild *rb, struct backup *b, struct kv_salvage *s);

#endif /* STORE_KV_SALVAGE_H */
