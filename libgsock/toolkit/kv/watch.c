// SPDX-License-Identifier: LGPL-2.1-or-later
/* A watch: a series of long polls, each of which continues where the last has ended. */
#include <errno.h>
#include <inttypes.h>
#include "kv/client.h"

struct gsock_kv_watch {
	struct gsock_kv *kv;
	gsock_kv_fn *fn;
	void *arg;
	struct kv_poll poll;
	char key[];
};

static void watch_changed(void *arg, const struct gsock_kv_result *result)
{
	struct gsock_kv_watch *w = arg;
	int err;

	w->fn(w->arg, result);
	if (result->error)
		return;

	w->poll.store = result->store;
	w->poll.after = result->index;
	err = kv_poll(w->kv, &w->poll, watch_changed, w);
	if (err)
		w->fn(w->arg, &(struct gsock_kv_result){ .error = err });
}

/* @now has the current index. The owner's first result has the index of the start. */
static void watch_started(void *arg, const struct gsock_kv_result *now)
{
	struct gsock_kv_result first = *now;
	struct gsock_kv_watch *w = arg;

	if (w->poll.after != GSOCK_KV_NOW)
		first.index = w->poll.after;
	if (!now->error && first.index > now->index)
		first.error =
			kit_fail(w->kv->loop, -ERANGE,
				 "the store has only reached index %" PRIu64
				 ": list the keys again, and watch from there",
				 now->index);

	watch_changed(w, &first);
}

int gsock_kv_watch_new(struct gsock_kv *kv, const char *key, unsigned int flags,
		       uint64_t after, gsock_kv_fn *fn, void *arg,
		       struct gsock_kv_watch **watch)
{
	struct gsock_kv_watch *w;
	int err;

	if (flags & ~GSOCK_KV_PREFIX || (!flags && !*key) ||
	    strlen(key) > GSOCK_KV_KEY_MAX)
		return kit_fail(
			kv->loop, -EINVAL,
			"a watch needs a prefix, or a key of 1 to 1,024 bytes");

	w = malloc(sizeof(*w) + strlen(key) + 1);
	if (!w)
		return kv_no_memory(kv->loop);
	*w = (struct gsock_kv_watch){
		.kv = kv,
		.fn = fn,
		.arg = arg,
		.poll.after = after,
	};
	w->poll.keys.key = strcpy(w->key, key);
	w->poll.keys.flags = flags;

	err = kv_read_index(kv, key, watch_started, w);
	if (err)
		free(w);
	else
		*watch = w;
	return err;
}

void gsock_kv_watch_free(struct gsock_kv_watch *w)
{
	if (w)
		gsock_kv_cancel(w->kv, w);
	free(w);
}
