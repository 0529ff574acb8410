// SPDX-License-Identifier: GPL-2.0
/*
 * Corosync's rings on one group socket; see ring.h.
 *
 * A multicast is either a hello or a batch, and its position tells which. If a view has
 * members outside the ring, each member multicasts a hello in each of one or two rounds,
 * and nobody sends a batch before the last hello has arrived.
 *
 * A ring id is the lowest node and a number. A merge of n nodes reserves n numbers on each
 * of them before any can install it. The merged ring has the first, and each node that
 * departs adds one. So no daemon can give a ring a number that one of its nodes might use
 * for another ring, even if that node never learns of the first.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include "base/log.h"
#include "ring/ring.h"

/* The kernel keeps apart the daemons whose formats differ. */
#define PROTOCOL_TAG "corosync/2"
#define HELLO_MAGIC 0x48454c4f

/* A batch takes no further message that would make it longer than this. */
#define BATCH_BYTES 65536
/* So many records are read before the clients get their turn. */
#define RECORDS_PER_RUN 256
/* How precisely the beginning of a suspension is known. */
#define READS_PER_GRACE 8
#define QUERY_INTERVAL_MS 1000
#define REOPEN_INTERVAL_MS 1000
#define RETRY_INTERVAL_MS 50

/*
 * A hello, in the order of its encoding. @seq is the number that the sender proposes for
 * the merged ring, and @node has the services' state.
 */
struct hello {
	uint64_t seq;
	bool established;
	char cluster[RING_NAME_SIZE];
	struct ring_state node;
};

bool node_set_has(const struct node_set *set, uint32_t id)
{
	for (uint32_t i = 0; i < set->n; i++)
		if (set->ids[i] == id)
			return true;
	return false;
}

static void node_set_add(struct node_set *set, uint32_t id)
{
	uint32_t i;

	for (i = set->n++; i > 0 && set->ids[i - 1] > id; i--)
		set->ids[i] = set->ids[i - 1];
	set->ids[i] = id;
}

static struct ring_peer *find_peer(struct ring *ring,
				   const struct group_member *address)
{
	for (unsigned int i = 0; i < ring->n_peers; i++) {
		const struct group_member *other = &ring->peers[i].address;

		if (other->node == address->node &&
		    other->inc == address->inc && other->port == address->port)
			return &ring->peers[i];
	}
	return NULL;
}

static void reject_self(struct ring *ring, const char *reason)
{
	ring->rejected = true;
	ring->listener->rejected(ring->context, reason);
}

/* ---- messages ---- */

void ring_send(struct ring *ring, const struct buffer *head, const void *data,
	       size_t len)
{
	size_t size = sizeof(uint32_t) + head->len + len;
	struct ring_batch *batch = ring->last_unsent;

	if (!batch || batch->bytes.len + size > BATCH_BYTES) {
		batch = zalloc(sizeof(*batch));
		STAILQ_INSERT_TAIL(&ring->unsent, batch, link);
		ring->last_unsent = batch;
	}

	put_u32(&batch->bytes, head->len + len);
	put_bytes(&batch->bytes, head->data, head->len);
	put_bytes(&batch->bytes, data, len);
	ring->backlog += size;
	ring->deadline = ring->now;
}

static struct ring_batch *take_batch(struct ring *ring,
				     struct ring_batches *queue)
{
	struct ring_batch *batch = STAILQ_FIRST(queue);

	STAILQ_REMOVE_HEAD(queue, link);
	if (batch == ring->last_unsent)
		ring->last_unsent = NULL;
	return batch;
}

static void free_batch(struct ring *ring, struct ring_batch *batch)
{
	ring->backlog -= batch->bytes.len;
	free(batch->bytes.data);
	free(batch);
}

static void deliver_batch(struct ring *ring, uint32_t sender, const void *data,
			  size_t len)
{
	struct reader batch = { .data = data, .len = len };

	while (batch.len) {
		struct reader message = { .len = get_u32(&batch) };

		message.data = get_bytes(&batch, message.len);
		if (batch.failed) {
			log_warning("node %u has sent a malformed batch",
				    sender);
			return;
		}
		ring->listener->deliver(ring->context, sender, &message);
	}
}

static void deliver_own(struct ring *ring, struct ring_batches *queue)
{
	struct ring_batch *batch = take_batch(ring, queue);

	deliver_batch(ring, ring->settings.id, batch->bytes.data,
		      batch->bytes.len);
	free_batch(ring, batch);
}

/* ---- departures ---- */

static bool is_connected(const struct ring *ring, uint32_t id)
{
	if (id == ring->settings.id)
		return true;

	for (unsigned int i = 0; i < ring->n_peers; i++)
		if (ring->peers[i].in_ring && ring->peers[i].id == id)
			return true;
	return false;
}

/*
 * Remove the nodes whose sockets are gone (R3). The survivors have received the same
 * messages and the same view, so they arrive at the same ring without an exchange.
 */
static void remove_departed(struct ring *ring)
{
	struct ring_change change = {};
	struct node_set remaining = {};

	for (uint32_t i = 0; i < ring->members.n; i++) {
		uint32_t id = ring->members.ids[i];

		if (is_connected(ring, id))
			node_set_add(&remaining, id);
		else
			node_set_add(&change.left, id);
	}
	if (!change.left.n)
		return;

	/* An isolated node thus skips the numbers of the rings that it may have missed. */
	ring->members = remaining;
	ring->seq += change.left.n;
	ring->listener->changed(ring->context, &change);
}

/* ---- merges ---- */

/* Propose @seq, and reserve the numbers of the rings that can follow by departures. */
static void begin_round(struct ring *ring, uint64_t seq)
{
	ring->proposed_seq = seq;
	ring->unreserved_seq = seq + ring->n_peers;
	ring->hellos_missing = ring->n_peers;
	ring->hello_unsent = true;
}

static void end_merge(struct ring *ring)
{
	for (unsigned int i = 0; i < ring->n_peers; i++) {
		free(ring->peers[i].hello.data);
		ring->peers[i].hello = (struct buffer){};
		ring->peers[i].has_hello = false;
	}
	ring->hellos_missing = 0;
	ring->hello_unsent = false;
}

static int send_hello(struct ring *ring)
{
	const struct ring_settings *self = &ring->settings;
	struct buffer hello = {};
	int err;

	put_u32(&hello, HELLO_MAGIC);
	put_u64(&hello, ring->proposed_seq);
	put_u8(&hello, ring->established);
	put_counted(&hello, self->cluster, strlen(self->cluster));
	put_u32(&hello, self->id);
	put_u64(&hello, self->config_version);
	ring->listener->write_state(ring->context, &hello);

	err = ring->socket->multicast(ring->socket, &ring->view, hello.data,
				      hello.len);
	free(hello.data);
	return err;
}

/* A malformed hello gets the node id 0. */
static void parse_hello(const struct buffer *bytes, struct hello *hello)
{
	struct reader reader = { .data = bytes->data, .len = bytes->len };
	uint32_t magic = get_u32(&reader);

	hello->seq = get_u64(&reader);
	hello->established = get_u8(&reader);
	get_string(&reader, hello->cluster, sizeof(hello->cluster));
	hello->node.id = get_u32(&reader);
	hello->node.config_version = get_u64(&reader);
	hello->node.state = reader;

	if (reader.failed || magic != HELLO_MAGIC || hello->seq > INT64_MAX)
		hello->node.id = 0;
}

/*
 * Return why the member with @rank is not admitted, or NULL. All members have the same
 * @n @hellos, so they decide alike. In a conflict, the senior member stays.
 */
static const char *objection(const struct hello *hellos, unsigned int n,
			     unsigned int rank)
{
	const struct hello *hello = &hellos[rank];
	const struct hello *senior = hellos;
	uint64_t version = hello->node.config_version;

	if (!hello->node.id)
		return "its hello is malformed";

	while (!senior->node.id)
		senior++;
	if (strcmp(hello->cluster, senior->cluster))
		return "its cluster_name differs from that of the others";

	for (unsigned int i = 0; i < n; i++) {
		const struct hello *other = &hellos[i];

		if (!other->node.id || strcmp(other->cluster, hello->cluster))
			continue;
		if (i < rank && other->node.id == hello->node.id)
			return "another node has the same nodeid";

		/* A running node may be between an update of its file and the reload. */
		if (!hello->established && version &&
		    version < other->node.config_version)
			return "another node has a higher config_version";
	}
	return NULL;
}

/* Install the ring of the admitted members, whose states are in @change (R4). */
static void add_arrivals(struct ring *ring, struct ring_change *change)
{
	for (unsigned int i = 0; i < change->n_states; i++) {
		uint32_t id = change->states[i].id;

		if (!node_set_has(&ring->members, id)) {
			node_set_add(&ring->members, id);
			node_set_add(&change->joined, id);
		}
	}
	if (!change->joined.n)
		return;

	ring->seq = ring->proposed_seq;
	ring->established = true;
	ring->listener->changed(ring->context, change);
}

/* Install the ring of the members against whose @hellos there are no @objections. */
static void complete_merge(struct ring *ring, const struct hello *hellos,
			   const char *const *objections)
{
	struct ring_change change = {};
	unsigned int i;

	/* Only a faulty daemon loses its place in the ring here. */
	for (i = 0; i < ring->n_peers; i++)
		if (objections[i] || ring->peers[i].id != hellos[i].node.id)
			ring->peers[i].in_ring = false;
	remove_departed(ring);

	for (i = 0; i < ring->n_peers; i++) {
		if (objections[i])
			continue;
		ring->peers[i].id = hellos[i].node.id;
		ring->peers[i].in_ring = true;
		change.states[change.n_states++] = hellos[i].node;
	}
	add_arrivals(ring, &change);
}

/* Merge if all admitted members propose one number, or else repeat with the highest (R4). */
static void complete_round(struct ring *ring)
{
	uint64_t lowest = ring->proposed_seq, highest = ring->proposed_seq;
	const char *objections[RING_NODES_MAX] = {};
	struct hello hellos[RING_NODES_MAX];
	unsigned int i;

	for (i = 0; i < ring->n_peers; i++)
		parse_hello(&ring->peers[i].hello, &hellos[i]);
	for (i = 0; i < ring->n_peers; i++)
		objections[i] = objection(hellos, ring->n_peers, i);
	if (objections[ring->rank]) {
		reject_self(ring, objections[ring->rank]);
		return;
	}

	for (i = 0; i < ring->n_peers; i++) {
		if (objections[i]) {
			log_warning("node %u is not admitted: %s",
				    hellos[i].node.id, objections[i]);
			continue;
		}
		lowest = MIN(lowest, hellos[i].seq);
		highest = MAX(highest, hellos[i].seq);
	}

	if (lowest == highest) {
		complete_merge(ring, hellos, objections);
		end_merge(ring);
	} else {
		end_merge(ring);
		begin_round(ring, highest);
	}
}

static void receive_hello(struct ring *ring, struct ring_peer *peer,
			  const struct ring_record *record)
{
	if (peer->has_hello)
		return;

	put_bytes(&peer->hello, record->data, record->len);
	peer->has_hello = true;
	if (!--ring->hellos_missing)
		complete_round(ring);
}

/* ---- isolation ---- */

/*
 * Continue as a ring of one, and join with a new socket at @reopen_at (R5). The others
 * then see this node leave and join too, even if the kernel has not excluded it.
 */
static void isolate(struct ring *ring, int64_t reopen_at)
{
	end_merge(ring);
	ring->n_peers = 0;
	ring->isolate_at = NEVER;
	ring->reopen_at = reopen_at;
	remove_departed(ring);

	/*
	 * The others may or may not have the messages in flight. Delivering them after
	 * the change promises nothing, and sending them again could duplicate them (R6).
	 */
	while (!STAILQ_EMPTY(&ring->in_flight))
		deliver_own(ring, &ring->in_flight);
}

static void reopen(struct ring *ring)
{
	/* In total order, a node that is cut off would confirm its own messages (R1). */
	struct group_props props = {
		.order = GROUP_ORDER_SAFE,
		.mode = 0600,
		.slow_ms = RING_STALL_MS,
		.flags = ring->settings.secure ? GROUP_SECURE : 0,
		.type = PROTOCOL_TAG,
	};

	ring->query_at = ring->now + QUERY_INTERVAL_MS;
	if (ring->socket->reopen(ring->socket, &props))
		ring->reopen_at = ring->now + REOPEN_INTERVAL_MS;
	else
		ring->reopen_at = NEVER;
}

/*
 * Return how long a suspension may last before the clients learn of it (R5). It begins
 * a third of the detection time before the others continue, and a node must have lost
 * its quorum by then. A node that keeps its quorum waits for longer instead, so that the
 * other one has by then begun to fence (two_node) or lost its quorum (auto_tie_breaker).
 */
static uint32_t grace_ms(const struct ring *ring)
{
	if (ring->settings.keeps_quorum)
		return ring->detect_ms / 2;
	return ring->detect_ms / 6;
}

/* ---- records ---- */

static void receive_view(struct ring *ring, const struct ring_record *record)
{
	unsigned int n = MIN(record->n_members, RING_NODES_MAX);
	struct ring_peer peers[RING_NODES_MAX];

	if (record->rank >= n) {
		reject_self(ring, "the ring has 128 nodes already");
		return;
	}

	/* A new view restarts a merge, because not all members have the hellos (R4). */
	end_merge(ring);

	/* A node that has returned with another socket has missed messages (R3). */
	for (unsigned int i = 0; i < n; i++) {
		const struct group_member *address = &record->members[i];
		const struct ring_peer *known = find_peer(ring, address);

		if (known)
			peers[i] = *known;
		else
			peers[i] = (struct ring_peer){ .address = *address };
	}
	memcpy(ring->peers, peers, n * sizeof(*peers));
	ring->n_peers = n;
	ring->rank = record->rank;
	ring->view = record->view;
	ring->detect_ms = ring->socket->detect_ms(ring->socket);
	remove_departed(ring);

	if (ring->n_peers > ring->members.n)
		begin_round(ring, ring->unreserved_seq);
}

static void receive_message(struct ring *ring, const struct ring_record *record)
{
	struct ring_peer *peer = find_peer(ring, &record->from);

	if (!peer)
		return;

	if (ring->hellos_missing)
		receive_hello(ring, peer, record);
	else if (peer != &ring->peers[ring->rank] && peer->in_ring)
		deliver_batch(ring, peer->id, record->data, record->len);
	else if (peer->in_ring && !STAILQ_EMPTY(&ring->in_flight))
		deliver_own(ring, &ring->in_flight);
}

static void receive_query(struct ring *ring, const struct ring_record *record)
{
	struct ring_peer *peer = find_peer(ring, &record->from);

	if (peer && peer != &ring->peers[ring->rank])
		peer->query_id = record->query_id;
}

/* The kernel keeps a node in the cluster although its daemon hangs (R7). */
static void receive_reply(struct ring *ring, const struct ring_record *record)
{
	const struct ring_peer *peer = find_peer(ring, &ring->queried);

	ring->query_at = ring->now + QUERY_INTERVAL_MS;
	if (!peer || !record->timed_out)
		return;

	log_warning("the daemon of node %u does not respond; evicting it",
		    peer->id);
	ring->socket->evict(ring->socket, &peer->address);
}

static void receive_record(struct ring *ring, const struct ring_record *record)
{
	switch (record->type) {
	case RECORD_VIEW:
		receive_view(ring, record);
		break;
	case RECORD_MESSAGE:
		receive_message(ring, record);
		break;
	case RECORD_QUERY:
		receive_query(ring, record);
		break;
	case RECORD_REPLY:
		receive_reply(ring, record);
		break;
	case RECORD_SUSPENDED:
		ring->detect_ms = ring->socket->detect_ms(ring->socket);
		/* If this daemon was stalled, the event may be as old as the stall. */
		ring->isolate_at = ring->drained_at + grace_ms(ring);
		break;
	case RECORD_RESUMED:
		ring->isolate_at = NEVER;
		break;
	case RECORD_EXCLUDED:
		isolate(ring, ring->now);
		break;
	case RECORD_ERROR:
		isolate(ring, ring->now + REOPEN_INTERVAL_MS);
		break;
	}
}

/* Return true if the socket has no further record. */
static bool receive(struct ring *ring)
{
	struct ring_record record;

	for (int i = 0; i < RECORDS_PER_RUN; i++) {
		bool is_usable = ring->reopen_at == NEVER && !ring->rejected;

		if (!is_usable || !ring->socket->receive(ring->socket, &record))
			return true;
		receive_record(ring, &record);
	}
	return false;
}

/* ---- transmission ---- */

static void run_by(struct ring *ring, int64_t time)
{
	ring->deadline = MIN(ring->deadline, time);
}

/* Reply to the queries of others, and query the next member in rank (R7). */
static void monitor(struct ring *ring)
{
	struct ring_socket *socket = ring->socket;
	uint32_t timeout_ms;

	for (unsigned int i = 0; i < ring->n_peers; i++) {
		struct ring_peer *peer = &ring->peers[i];

		if (!peer->query_id)
			continue;
		if (socket->reply(socket, &peer->address, peer->query_id))
			run_by(ring, ring->now + RETRY_INTERVAL_MS);
		else
			peer->query_id = 0;
	}

	if (ring->n_peers < 2)
		return;

	if (ring->now >= ring->query_at) {
		/* An outage that the kernel tolerates must not cause an eviction. */
		timeout_ms = MAX(RING_STALL_MS, 2 * ring->detect_ms);
		ring->queried =
			ring->peers[(ring->rank + 1) % ring->n_peers].address;
		if (socket->query(socket, &ring->queried, timeout_ms))
			ring->query_at = ring->now + QUERY_INTERVAL_MS;
		else
			ring->query_at = NEVER;
	}
	run_by(ring, ring->query_at);
}

/*
 * Small messages share a multicast. As in Nagle's algorithm (RFC 896), a batch that has
 * room waits until the earlier ones have come back.
 */
static bool batch_is_due(const struct ring *ring)
{
	const struct ring_batch *batch = STAILQ_FIRST(&ring->unsent);

	if (!batch)
		return false;
	return STAILQ_EMPTY(&ring->in_flight) || batch != ring->last_unsent ||
	       batch->bytes.len >= BATCH_BYTES;
}

/*
 * A batch is sent only in the view of the current ring, and is kept until it comes
 * back. A ring of one needs no socket (R2). Return 0, or the error of the socket.
 */
static int transmit(struct ring *ring)
{
	struct ring_socket *socket = ring->socket;
	struct ring_batch *batch;
	int err;

	if (ring->hello_unsent) {
		err = send_hello(ring);
		if (err)
			return err;
		ring->hello_unsent = false;
	}

	/* The states in the hellos must still be true when the merge completes (R4). */
	if (ring->hellos_missing)
		return 0;

	while (ring->members.n == 1 && !STAILQ_EMPTY(&ring->unsent))
		deliver_own(ring, &ring->unsent);

	while (batch_is_due(ring)) {
		batch = STAILQ_FIRST(&ring->unsent);
		err = socket->multicast(socket, &ring->view, batch->bytes.data,
					batch->bytes.len);
		if (err)
			return err;

		take_batch(ring, &ring->unsent);
		STAILQ_INSERT_TAIL(&ring->in_flight, batch, link);
	}
	return 0;
}

void ring_run(struct ring *ring, int64_t now)
{
	bool is_drained;
	int err;

	ring->now = now;
	is_drained = receive(ring);
	ring->awaits_output = false;
	if (ring->rejected) {
		ring->deadline = NEVER;
		return;
	}

	if (is_drained)
		ring->drained_at = now;

	/* The end of the suspension may be among the records that are unread (R5). */
	if (is_drained && now >= ring->isolate_at)
		isolate(ring, now);
	if (now >= ring->reopen_at)
		reopen(ring);
	err = transmit(ring);

	ring->deadline = MIN(ring->isolate_at, ring->reopen_at);
	if (!is_drained)
		run_by(ring, now);
	if (ring->n_peers > 1)
		run_by(ring, now + grace_ms(ring) / READS_PER_GRACE + 1);
	if (err == -EAGAIN)
		ring->awaits_output = true;
	if (err)
		run_by(ring, now + RETRY_INTERVAL_MS);
	monitor(ring);
}

void ring_init(struct ring *ring, const struct ring_settings *settings,
	       struct ring_socket *socket, const struct ring_listener *listener,
	       void *context)
{
	*ring = (struct ring){
		.settings = *settings,
		.seq = 1,
		.unreserved_seq = 2,
		.members = { .n = 1, .ids = { settings->id } },
		.socket = socket,
		.listener = listener,
		.context = context,
		.isolate_at = NEVER,
	};
	STAILQ_INIT(&ring->in_flight);
	STAILQ_INIT(&ring->unsent);
}

void ring_free(struct ring *ring)
{
	end_merge(ring);
	while (!STAILQ_EMPTY(&ring->in_flight))
		free_batch(ring, take_batch(ring, &ring->in_flight));
	while (!STAILQ_EMPTY(&ring->unsent))
		free_batch(ring, take_batch(ring, &ring->unsent));
}
