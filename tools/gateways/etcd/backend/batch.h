/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Reads of single keys that arrive together share a transaction, since most of the cost of a
 * small one is in its messages. It starts after all of them have arrived, so each read is
 * still linearizable. Writes cannot share one, because each needs a revision of its own.
 */
#ifndef ETCD_BATCH_H
#define ETCD_BATCH_H

#include "backend/store.h"

/* Return whether @call may be added to a batch. */
bool batch_accepts(const struct store_call *call);
/* Add @call to the batch that is being collected. That expires with its first call. */
void batch_add(struct store_call *call);
/* Take @call out of its batch, without a callback. */
void batch_cancel(struct store_call *call);
/*
 * Start the batch that was collected, if there is one, at the time @now of kit_now().
 * @replied gets each call with its part of the result. An error may be due to another call.
 */
void batch_start(struct gsock_kv *client, uint64_t now, gsock_kv_fn *replied);

#endif /* ETCD_BATCH_H */
