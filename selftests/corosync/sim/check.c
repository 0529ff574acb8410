// SPDX-License-Identifier: GPL-2.0
/*
 * The checker. It sees only the events that clients receive. Every client checks its own
 * view of its group, and the observers of all nodes compare their histories ring by ring.
 */
#include <stdlib.h>
#include <string.h>
#include "sim.h"

/**
 * struct ring_history - what has happened in a ring
 * @link: in the list of all
 * @seq: the number of the ring
 * @representative: the pid of the observer on its lowest node, which tells apart the
 *	rings of a daemon that has restarted
 * @nodes: its nodes, as a mask
 * @members_hash: the members of the observers' group when it began
 * @events: a hash of each event, in the order of the observer that is furthest ahead
 * @is_complete: a node has gone on to the next ring together with others
 * @previous_seq: for each node that has arrived, the number of its previous ring
 * @previous_nodes: and the nodes of that
 */
struct ring_history {
	SLIST_ENTRY(ring_history) link;
	uint64_t seq;
	uint32_t representative;
	uint32_t nodes;
	uint64_t members_hash;
	struct buffer events;
	bool is_complete;
	uint64_t previous_seq[HOSTS_MAX + 1];
	uint32_t previous_nodes[HOSTS_MAX + 1];
};

static SLIST_HEAD(, ring_history) histories;

/* FNV-1a over words. */
static uint64_t mix(uint64_t hash, uint64_t word)
{
	return (hash ^ word) * 0x100000001b3;
}

static uint32_t own_node(const struct app *app)
{
	return app->host->daemon->config->self->id;
}

static uint64_t hash_members(const struct app *app)
{
	uint64_t hash = 1;

	for (unsigned int i = 0; i < app->n_members; i++)
		hash = mix(hash, app->members[i].pid);
	return hash;
}

/* ---- the histories of rings ---- */

/* Total order, and uniform delivery: all nodes of a ring see prefixes of one history. */
static void record_event(struct app *app, uint64_t hash)
{
	struct ring_history *ring = app->ring;

	if (!ring)
		return;

	if (app->position == ring->events.len) {
		expect(!ring->is_complete,
		       "node %u has an event that the survivors lack",
		       own_node(app));
		put_bytes(&ring->events, &hash, sizeof(hash));
	}
	expect(!memcmp(ring->events.data + app->position, &hash, sizeof(hash)),
	       "node %u disagrees on the events of a ring", own_node(app));
	app->position += sizeof(hash);
}

static struct ring_history *find_history(const struct app *app, uint64_t seq,
					 uint32_t nodes)
{
	/* A node's observer has its lowest pid, and the members are sorted. */
	uint32_t representative = app->members[0].pid;
	struct ring_history *ring;

	SLIST_FOREACH(ring, &histories, link) {
		if (ring->seq != seq || ring->representative != representative)
			continue;
		expect(ring->nodes == nodes,
		       "node %u has a ring with the id of another",
		       own_node(app));
		return ring;
	}

	ring = zalloc(sizeof(*ring));
	ring->seq = seq;
	ring->representative = representative;
	ring->nodes = nodes;
	ring->members_hash = hash_members(app);
	SLIST_INSERT_HEAD(&histories, ring, link);
	return ring;
}

/* No partition is one-sided: two nodes agree on whether they were together before. */
static void check_predecessor(struct ring_history *ring, const struct app *app)
{
	uint32_t self = own_node(app);

	for (uint32_t other = 1; other <= HOSTS_MAX; other++) {
		bool kept_other = app->nodes & 1 << other;
		bool was_kept = ring->previous_nodes[other] & 1 << self;

		if (!ring->previous_nodes[other])
			continue;
		expect(kept_other == was_kept &&
			       (!was_kept ||
				ring->previous_seq[other] == app->seq),
		       "the nodes %u and %u disagree on their previous ring",
		       self, other);
	}
	ring->previous_seq[self] = app->seq;
	ring->previous_nodes[self] = app->nodes;
}

static void enter_ring(struct app *app, uint64_t seq, uint32_t nodes)
{
	struct ring_history *ring = find_history(app, seq, nodes);
	uint32_t nodes_of_members = 0;

	/* A ring of one needs its own id, but has nobody to agree with. */
	if (nodes == 1U << own_node(app)) {
		app->ring = NULL;
		return;
	}

	/* Virtual synchrony: those that go on together have all events of their ring. */
	if (app->ring) {
		expect(app->position == app->ring->events.len,
		       "node %u has missed an event of its ring",
		       own_node(app));
		app->ring->is_complete = true;
	}

	for (unsigned int i = 0; i < app->n_members; i++)
		nodes_of_members |= 1 << app->members[i].node;
	expect(nodes_of_members == nodes,
	       "node %u has members that do not match its ring", own_node(app));
	expect(ring->members_hash == hash_members(app),
	       "node %u disagrees on who is in a ring", own_node(app));
	check_predecessor(ring, app);

	app->ring = ring;
	app->position = 0;
}

static void check_ring(struct app *app, const struct ipc_cpg_ring *event)
{
	uint32_t nodes = 0;

	for (uint32_t i = 0; i < event->n; i++)
		nodes |= 1 << event->nodes[i];
	expect(event->ring.seq > app->seq, "the ring number of node %u falls",
	       own_node(app));
	expect(nodes & 1 << own_node(app), "node %u is not in its own ring",
	       own_node(app));

	if (app == app->host->observer)
		enter_ring(app, event->ring.seq, nodes);
	app->seq = event->ring.seq;
	app->nodes = nodes;
}

/* ---- the view of one client ---- */

static struct known_member *find_member(struct app *app, uint32_t pid)
{
	for (unsigned int i = 0; i < app->n_members; i++)
		if (app->members[i].pid == pid)
			return &app->members[i];
	return NULL;
}

static void check_changes(struct app *app, const struct ipc_cpg_confchg *event)
{
	const struct ipc_cpg_address *changes = event->list + event->n_members;

	for (uint32_t i = 0; i < event->n_left + event->n_joined; i++) {
		bool is_known = find_member(app, changes[i].pid);

		expect(is_known == (i < event->n_left),
		       "a change contradicts the members of node %u",
		       own_node(app));
	}
	expect(!app->n_members || app->n_members + event->n_joined ==
					  event->n_members + event->n_left,
	       "the changes on node %u are incomplete", own_node(app));
}

static void check_confchg(struct app *app, const struct ipc_cpg_confchg *event)
{
	struct known_member members[CPG_MEMBERS_MAX] = {};
	uint32_t reason = event->list[event->n_members].reason;

	expect(event->n_members <= CPG_MEMBERS_MAX,
	       "a group has more members than libcpg can take");
	check_changes(app, event);

	for (uint32_t i = 0; i < event->n_members; i++) {
		const struct known_member *old =
			find_member(app, event->list[i].pid);

		members[i].node = event->list[i].node;
		members[i].pid = event->list[i].pid;
		members[i].last_number = old ? old->last_number : 0;
	}
	memcpy(app->members, members, sizeof(members));
	app->n_members = event->n_members;

	if (reason != CPG_REASON_NODEUP && reason != CPG_REASON_NODEDOWN)
		record_event(app, hash_members(app));
	if (!find_member(app, app->pid))
		app->n_members = 0;
}

static struct known_member *find_sender(struct app *app, uint32_t pid)
{
	struct known_member *sender = find_member(app, pid);

	expect(sender,
	       "node %u delivers a message of a process outside the group",
	       own_node(app));
	return sender;
}

static void check_message(struct app *app, const struct ipc_cpg_deliver *event)
{
	struct known_member *sender = find_sender(app, event->pid);
	uint32_t number = *(const uint32_t *)(event + 1);

	if (event->pid == app->pid)
		expect(number == ++app->received,
		       "node %u gets its message %u instead of %u",
		       own_node(app), number, app->received);
	expect(!sender->last_number || number == sender->last_number + 1,
	       "node %u gets message %u after %u", own_node(app), number,
	       sender->last_number);
	sender->last_number = number;
	record_event(app, mix(mix(2, event->pid), number));
}

/* A configuration change clears the lengths, so no message may span one. */
static void check_fragment(struct app *app,
			   const struct ipc_cpg_deliver_fragment *event)
{
	struct known_member *sender = find_sender(app, event->pid);

	if (event->type == FRAGMENT_FIRST) {
		sender->fragments_total = event->total;
		sender->fragments_len = 0;
	}
	sender->fragments_len += event->len;
	expect(sender->fragments_len <= sender->fragments_total,
	       "node %u delivers a fragment without its beginning",
	       own_node(app));

	if (event->type == FRAGMENT_LAST && event->pid == app->pid)
		app->got_own_fragments = true;
	record_event(app, mix(mix(3, event->pid), event->type));
}

static void check_report(struct app *app, const struct ipc_quorum_v0 *event)
{
	app->quorate = event->quorate;
	app->n_reports++;
	app->nodes = 0;
	for (uint32_t i = 0; i < event->n; i++)
		app->nodes |= 1 << event->nodes[i];
}

void check_event(struct app *app, const struct qb_ipc_response_header *event)
{
	const void *body = event + 1;

	if (app->client.service == SERVICE_QUORUM)
		check_report(app, body);
	else if (event->id == CPG_EVENT_RING)
		check_ring(app, body);
	else if (event->id == CPG_EVENT_CONFCHG)
		check_confchg(app, body);
	else if (event->id == CPG_EVENT_DELIVER)
		check_message(app, body);
	else if (event->id == CPG_EVENT_FRAGMENT)
		check_fragment(app, body);
}

/* ---- all nodes ---- */

static bool is_quorate(const struct host *host)
{
	return is_running(host) && host->tracker->quorate;
}

/*
 * A node that is cut off must have lost its quorum before the others have one without it.
 * Other rules apply to two nodes; their scenarios check those.
 */
void check_quorum(void)
{
	if (sim.n == 2)
		return;

	for_each_host(cut)
	{
		bool is_excluded = sim.now - cut->last_contact >= sim.detect_ms;

		expect(!is_excluded || !is_quorate(cut),
		       "node %u has the quorum although it may be excluded",
		       cut->id);
	}
}

void check_settled(uint32_t nodes)
{
	const struct app *first = NULL, *app;

	for_each_host(host)
	{
		if (!(nodes & 1 << host->id))
			continue;

		expect(host->daemon, "node %u has exited", host->id);
		expect(host->observer->nodes == nodes &&
			       host->tracker->nodes == nodes,
		       "node %u ends in the ring %#x instead of %#x", host->id,
		       host->observer->nodes, nodes);
		expect(!host->daemon->ring.backlog,
		       "node %u keeps undelivered messages", host->id);

		first = first ?: host->observer;
		expect(host->observer->ring == first->ring &&
			       host->observer->position == first->position,
		       "node %u ends with another history", host->id);

		LIST_FOREACH(app, &host->apps, link)
			expect(app->received == app->sent &&
				       !app->awaits_response &&
				       !app->client.backlog,
			       "a message of node %u has not come back",
			       host->id);
	}
}

void check_free(void)
{
	struct ring_history *ring;

	while ((ring = SLIST_FIRST(&histories))) {
		SLIST_REMOVE_HEAD(&histories, link);
		free(ring->events.data);
		free(ring);
	}
}
