// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The service Watch. Each watch of a client is a watch of the store, which delivers only
 * durable events, in whole revisions.
 *
 * A client resumes at another gateway after the highest revision that it was told, whether
 * in an event, in a progress notification or in the response to its request. So no response
 * names a revision up to which an event is missing, or one that precedes an event.
 *
 * The gateway does not queue events for a slow client. If a stream is congested, its watches
 * are suspended, and later read on from the store's history. Going back in the history
 * delays the new watches of the same store client, so they do that through a second one.
 */
#include <search.h>
#include "api/api.h"
#include "kv/client.h"

/* The requests that a stream takes before other clients get their turn. */
#define REQUESTS_PER_TURN 256
/* What the store's client and the tree of IDs allocate for a watch, besides its range. */
#define WATCH_OVERHEAD_BYTES 512
/* The ID of a response that concerns no watch, or all of a stream. */
#define NO_WATCH_ID (-1)
#define NOTIFY_INTERVAL_S 5
/* The size at which a response is split, if the client permits that. */
#define FRAGMENT_BYTES (1 << 20)

/**
 * struct watch - a watch of a client
 * @stream: its stream
 * @link: in @stream->watches
 * @id: its ID within the stream
 * @keys: its range, which points into @bounds
 * @source: the watch of the store, or NULL while this one is suspended
 * @first: the first revision that it wants; 0 until it is created, if that is the next
 * @next: likewise, the first revision whose events have not been sent
 * @created: the client has been told so
 * @no_put: the client wants no such events
 * @no_delete: likewise
 * @fragment: a revision may be split over several responses
 * @notify: the client wants to know the progress while there are no events
 * @idle_s: the seconds since the last response
 * @bounds: the key and the end
 */
struct watch {
	struct stream *stream;
	TAILQ_ENTRY(watch) link;
	int64_t id;
	struct gsock_kv_op keys;
	struct gsock_kv_watch *source;
	int64_t first;
	int64_t next;
	bool created;
	bool no_put;
	bool no_delete;
	bool fragment;
	bool notify;
	unsigned int idle_s;
	char bounds[];
};

/**
 * struct stream - the state of a call
 * @rpc: the call; NULL until it first runs
 * @watches: its watches
 * @by_id: the same, as a tree of tsearch(3)
 * @next_id: the first candidate for an ID that the client leaves to the gateway
 * @creating: the number of watches that have yet to be created
 * @suspended: the number of watches that are suspended
 * @last_event: the highest revision of an event that has been sent
 * @progress_read: reads the revision of the store for a progress request
 * @progress_goal: that revision, until the request has its response; otherwise 0
 */
struct stream {
	struct rpc *rpc;
	TAILQ_HEAD(, watch) watches;
	void *by_id;
	int64_t next_id;
	size_t creating;
	size_t suspended;
	int64_t last_event;
	struct store_call progress_read;
	int64_t progress_goal;
};

static struct account *account_of(const struct stream *s)
{
	return &s->rpc->client->account;
}

/* ---- responses ---- */

/* Send @response about the watch @id, with @revision in its header. */
static void send_response(struct stream *s, int64_t id, int64_t revision,
			  Etcd__WatchResponse *response)
{
	struct arena arena = { .account = account_of(s) };

	response->header = new_header(&arena, revision);
	response->watch_id = id;
	rpc_send(s->rpc, response);
	arena_clear(&arena);
}

static void send_progress(struct stream *s, int64_t id, int64_t revision)
{
	Etcd__WatchResponse response = ETCD__WATCH_RESPONSE__INIT;

	send_response(s, id, revision, &response);
}

static void send_refusal(struct stream *s, const char *reason)
{
	Etcd__WatchResponse response = ETCD__WATCH_RESPONSE__INIT;

	response.created = true;
	response.canceled = true;
	response.cancel_reason = (char *)reason;
	send_response(s, NO_WATCH_ID, store_revision(), &response);
}

/* Return the event @item as a message, or NULL if @w filters it out. */
static Etcd__Event *new_event(struct arena *arena, const struct watch *w,
			      const struct gsock_kv_item *item)
{
	bool deleted = item->flags & GSOCK_KV_DELETED;
	Etcd__Event *event;

	if (deleted ? w->no_delete : w->no_put)
		return NULL;

	event = NEW_MESSAGE(arena, event);
	if (deleted)
		event->type = ETCD__EVENT__EVENT_TYPE__DELETE;
	event->kv = new_key_value(arena, item);
	if (item->prev)
		event->prev_kv = new_key_value(arena, item->prev);
	return event;
}

/* Return how many of @count events fit into a fragment, which has at least one. */
static size_t fragment_length(Etcd__Event **events, size_t count)
{
	size_t bytes = 0, i;

	for (i = 0; i < count; i++) {
		bytes += etcd__event__get_packed_size(events[i]);
		if (i && bytes > FRAGMENT_BYTES)
			break;
	}
	return i;
}

static void send_events(struct watch *w, const struct gsock_kv_result *result)
{
	Etcd__WatchResponse response = ETCD__WATCH_RESPONSE__INIT;
	struct stream *s = w->stream;
	struct arena arena = { .account = account_of(s) };
	Etcd__Event **events;
	size_t count = 0, i;

	events = arena_alloc(&arena, result->count * sizeof(*events));
	for (i = 0; i < result->count; i++) {
		events[count] = new_event(&arena, w, &result->items[i]);
		if (events[count])
			count++;
	}

	if (count) {
		w->idle_s = 0;
		s->last_event =
			MAX(s->last_event, events[count - 1]->kv->mod_revision);
	}

	for (i = 0; i < count; i += response.n_events) {
		response.events = events + i;
		response.n_events = count - i;
		if (w->fragment)
			response.n_events =
				fragment_length(events + i, count - i);
		response.fragment = i + response.n_events < count;
		send_response(s, w->id, result->revision, &response);
	}
	arena_clear(&arena);
}

/* ---- the watches of a stream ---- */

static int compare_ids(const void *first, const void *second)
{
	const struct watch *a = first, *b = second;

	if (a->id == b->id)
		return 0;
	return a->id < b->id ? -1 : 1;
}

static struct watch *find_watch(const struct stream *s, int64_t id)
{
	const struct watch wanted = { .id = id };
	struct watch **found = tfind(&wanted, &s->by_id, compare_ids);

	return found ? *found : NULL;
}

/* Return what other libraries allocate for @w. They keep up to two copies of its range. */
static size_t foreign_bytes(const struct watch *w)
{
	return WATCH_OVERHEAD_BYTES + 2 * (w->keys.key_len + w->keys.end_len);
}

static void free_watch(struct watch *w)
{
	struct stream *s = w->stream;

	if (!w->created)
		s->creating--;
	if (!w->source)
		s->suspended--;

	gsock_kv_watch_free(w->source);
	tdelete(w, &s->by_id, compare_ids);
	TAILQ_REMOVE(&s->watches, w, link);
	account_refund(account_of(s), foreign_bytes(w));
	account_free(account_of(s), w);
}

/* End @w. With a @compact_revision, the reason is that the history before it is gone. */
static void cancel_watch(struct watch *w, int64_t compact_revision)
{
	Etcd__WatchResponse response = ETCD__WATCH_RESPONSE__INIT;

	/* After a compaction events are missing, so etcd names no revision. */
	response.canceled = true;
	response.compact_revision = compact_revision;
	send_response(w->stream, w->id, compact_revision ? 0 : store_revision(),
		      &response);
	free_watch(w);
}

/* The store has given @w its first result. */
static void confirm_watch(struct watch *w, const struct gsock_kv_result *result)
{
	Etcd__WatchResponse response = ETCD__WATCH_RESPONSE__INIT;
	struct stream *s = w->stream;
	/* An error, such as that for a compacted revision, does not reach store_revision(). */
	int64_t revision = MAX(store_revision(), result->newest);

	/* Only a client that has named no revision would resume after this one. */
	if (!w->first && !result->error) {
		revision = result->revision;
		w->first = revision + 1;
	}

	response.created = true;
	send_response(s, w->id, revision, &response);
	w->created = true;
	if (!--s->creating)
		rpc_wake(s->rpc);
}

static void suspend_watch(struct watch *w)
{
	gsock_kv_watch_free(w->source);
	w->source = NULL;
	w->stream->suspended++;
}

static void take_result(void *arg, const struct gsock_kv_result *result)
{
	struct watch *w = arg;
	struct stream *s = w->stream;

	/* The client resumes its watches, here or elsewhere. */
	if (result->error && result->error != -ERANGE) {
		rpc_finish(s->rpc, &status_stopped);
		return;
	}

	store_note(result);
	if (!w->created)
		confirm_watch(w, result);
	if (s->progress_goal)
		rpc_wake(s->rpc);

	if (result->error) {
		/* A recovery names no oldest revision, but clients must treat it alike. */
		cancel_watch(w, MAX(result->oldest, MAX(w->next, 1)));
	} else if (result->count && rpc_congested(s->rpc)) {
		suspend_watch(w);
	} else {
		if (result->count)
			send_events(w, result);
		w->next = result->revision + 1;
	}
}

/* Have @kv deliver the events of the suspended @w. Return 0, or an error of the store. */
static int attach_watch(struct watch *w, struct gsock_kv *kv)
{
	int err;

	w->keys.revision = w->next;
	err = gsock_kv_watch_new(kv, &w->keys, take_result, w, &w->source);
	if (!err)
		w->stream->suspended--;
	return err;
}

static void resume_watches(struct stream *s)
{
	struct watch *w;

	TAILQ_FOREACH(w, &s->watches, link)
		if (!w->source && attach_watch(w, store_lagging_client()))
			rpc_finish(s->rpc, &status_stopped);
}

/* ---- creating a watch ---- */

/* Return the range of @create, which points into it. */
static struct gsock_kv_op range_of(const Etcd__WatchCreateRequest *create)
{
	struct gsock_kv_op keys = { .type = GSOCK_KV_GET };

	/* An empty key stands for the lowest one, which is a null byte. */
	set_range(&keys, create->key.len ? create->key : protobuf_bytes("", 1),
		  create->range_end);
	if (create->prev_kv)
		keys.flags |= GSOCK_KV_PREV;
	return keys;
}

/* Return why the watch @create cannot be created, or NULL. */
static const char *check_create(const struct stream *s,
				const Etcd__WatchCreateRequest *create)
{
	struct gsock_kv_op keys = range_of(create);
	struct kv_range range = { rbuf_of(keys.key, keys.key_len),
				  rbuf_of(keys.end, keys.end_len) };

	if (keys.end && kv_range_is_empty(&range))
		return "mvcc: watcher range is empty";
	if (create->watch_id && find_watch(s, create->watch_id))
		return "mvcc: duplicate watch ID provided on the WatchStream";
	if (keys.key_len > GSOCK_KV_KEY_MAX || keys.end_len > KV_BOUND_MAX)
		return "gsock-etcd: a key is longer than 1,024 bytes";
	return NULL;
}

static int64_t choose_id(struct stream *s)
{
	while (find_watch(s, s->next_id))
		s->next_id++;
	return s->next_id++;
}

/* Return a watch with a copy of @keys. */
static struct watch *alloc_watch(struct stream *s, struct gsock_kv_op keys)
{
	struct watch *w = account_alloc(
		account_of(s), sizeof(*w) + keys.key_len + keys.end_len);

	w->stream = s;
	w->keys = keys;
	w->keys.key = memcpy(w->bounds, keys.key, keys.key_len);
	if (keys.end)
		w->keys.end = memcpy(w->bounds + keys.key_len, keys.end,
				     keys.end_len);
	account_charge(account_of(s), foreign_bytes(w));
	return w;
}

static void create_watch(struct stream *s,
			 const Etcd__WatchCreateRequest *create)
{
	struct watch *w = alloc_watch(s, range_of(create));
	size_t i;

	w->id = create->watch_id ? create->watch_id : choose_id(s);
	w->first = create->start_revision < 0 ? 1 : create->start_revision;
	w->next = w->first;
	w->fragment = create->fragment;
	w->notify = create->progress_notify;
	for (i = 0; i < create->n_filters; i++) {
		if (create->filters[i] ==
		    ETCD__WATCH_CREATE_REQUEST__FILTER_TYPE__NOPUT)
			w->no_put = true;
		if (create->filters[i] ==
		    ETCD__WATCH_CREATE_REQUEST__FILTER_TYPE__NODELETE)
			w->no_delete = true;
	}

	check_alloc(tsearch(w, &s->by_id, compare_ids));
	TAILQ_INSERT_TAIL(&s->watches, w, link);
	s->creating++;
	s->suspended++;

	if (attach_watch(w, store_client()))
		rpc_finish(s->rpc, &status_stopped);
}

/* ---- progress ---- */

static bool starts_in_future(const struct watch *w)
{
	return w->first - 1 > store_revision();
}

static void progress_was_read(struct store_call *call,
			      const struct gsock_kv_result *result)
{
	struct stream *s = call->rpc->state;

	/* etcd does not respond to each request either, so clients repeat them. */
	if (!result->error)
		s->progress_goal = result->revision;
	rpc_wake(s->rpc);
}

/* Respond to a progress request once there is a revision at which all watches could resume. */
static void report_progress(struct stream *s)
{
	int64_t needed = MAX(s->progress_goal, s->last_event);
	int64_t reached = store_revision();
	const struct watch *w;

	TAILQ_FOREACH(w, &s->watches, link) {
		/* As in etcd, there is then no response. */
		if (starts_in_future(w)) {
			s->progress_goal = 0;
			return;
		}
		needed = MAX(needed, w->first - 1);
		reached = MIN(reached, w->next - 1);
	}

	if (reached < needed) {
		kv_request_progress(store_client(), needed);
		kv_request_progress(store_lagging_client(), needed);
		return;
	}

	s->progress_goal = 0;
	if (!TAILQ_EMPTY(&s->watches))
		send_progress(s, NO_WATCH_ID, reached);
}

static void notify_if_idle(struct watch *w)
{
	if (!w->notify || !w->created || starts_in_future(w))
		return;

	w->idle_s++;
	if (w->idle_s < NOTIFY_INTERVAL_S)
		return;

	w->idle_s = 0;
	send_progress(w->stream, w->id, w->next - 1);
}

/* ---- the call ---- */

/*
 * Act on @request, or return false if it has to wait. Clients match the responses to their
 * requests by order. The store confirms watches in order, so only these may overlap.
 */
static bool take_request(struct stream *s, const Etcd__WatchRequest *request)
{
	const char *refusal;
	struct watch *w;

	switch (request->request_union_case) {
	case ETCD__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST:
		refusal = check_create(s, request->create_request);
		if (!refusal)
			create_watch(s, request->create_request);
		else if (s->creating)
			return false;
		else
			send_refusal(s, refusal);
		return true;
	case ETCD__WATCH_REQUEST__REQUEST_UNION_CANCEL_REQUEST:
		if (s->creating)
			return false;
		w = find_watch(s, request->cancel_request->watch_id);
		if (w)
			cancel_watch(w, 0);
		return true;
	case ETCD__WATCH_REQUEST__REQUEST_UNION_PROGRESS_REQUEST:
		if (s->progress_read.state != CALL_IDLE)
			return false;
		store_submit(&s->progress_read);
		return true;
	default:
		return true;
	}
}

/* Requests pile up while a stream is congested, so there may be millions. */
static void take_requests(struct stream *s)
{
	const Etcd__WatchRequest *request;
	struct rpc *rpc = s->rpc;
	int i;

	for (i = 0; i < REQUESTS_PER_TURN; i++) {
		request = rpc_congested(rpc) ? NULL : rpc_request(rpc);
		if (!request || !take_request(s, request))
			return;
		rpc_request_done(rpc);
	}
	rpc_yield(rpc);
}

/* The call goes on after the client has ended its requests. */
static void watch_run(struct rpc *rpc)
{
	struct stream *s = rpc->state;

	if (!s->rpc) {
		s->rpc = rpc;
		TAILQ_INIT(&s->watches);
		s->progress_read =
			(struct store_call){ rpc, progress_was_read };
	}

	take_requests(s);
	if (rpc_congested(rpc) || rpc->finished)
		return;

	if (s->suspended)
		resume_watches(s);
	if (s->progress_goal && !s->creating)
		report_progress(s);
}

static void watch_tick(struct rpc *rpc)
{
	struct stream *s = rpc->state;
	struct watch *w;

	if (rpc_congested(rpc))
		return;

	TAILQ_FOREACH(w, &s->watches, link)
		notify_if_idle(w);

	/* Nothing else tells that a shortage of memory has ended. */
	if (s->suspended || s->progress_goal || rpc->input.len || rpc->request)
		rpc_wake(rpc);
}

static void watch_release(struct rpc *rpc)
{
	struct stream *s = rpc->state;

	store_cancel(&s->progress_read);
	while (!TAILQ_EMPTY(&s->watches))
		free_watch(TAILQ_FIRST(&s->watches));
}

const struct method watch_method = {
	.request = &etcd__watch_request__descriptor,
	.state_size = sizeof(struct stream),
	.run = watch_run,
	.tick = watch_tick,
	.release = watch_release,
};
