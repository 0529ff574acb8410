// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * What the operator sees and asks for: the status of the store, and the requests to
 * create it, to add or remove a replica, and to force it (R6 and R8 in toolkit.rst).
 * Each replica replies to a request, and the client repeats it until it has succeeded.
 *
 * A closed replica sends a hello with the summary of its disk (term.c). To force a
 * store that has lost its majority is to continue from one disk under a new store id,
 * whose parent is the old id.
 *
 * Of the replies, STORE_WAIT says what the client waits for, and
 * STORE_UNCOUNTED that the request may have had an effect, but is not complete.
 * The client repeats it after both.
 */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include "client/origin.h"
#include "client/protocol.h"
#include "consensus/damage.h"
#include "consensus/election.h"
#include "consensus/propose.h"
#include "consensus/sequencer.h"
#include "consensus/term.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "disk/saved.h"
#include "disk/stamp.h"
#include "disk/volume.h"
#include "port/port.h"
#include "port/wire.h"
#include "replica/admin.h"
#include "replica/constants.h"
#include "replica/peer.h"
#include "replica/replica.h"
#include "replica/rsm.h"
#include "service/calls.h"
#include "service/lag.h"
#include "service/origin.h"
#include "service/space.h"
#include "state/quorum.h"
#include "state/view.h"

/* The state of a replica, as the operator sees it. */
enum replica_state {
	STATE_ABSENT, /* it is not in the view */
	STATE_JOINING, /* it has sent no ACK or hello yet */
	STATE_SERVING,
	STATE_SILENT, /* it has served, but its heartbeats have stopped */
	STATE_WAITING, /* it is closed, and has a disk of this store */
	STATE_EMPTY, /* it is closed, and has no data */
	STATE_COPIED, /* it is closed, and its disk is a copy */
	STATE_FOREIGN, /* it is closed, and has a disk of another store */
	STATE_MISSING, /* it runs, but not with the disk that the roster lists */
	STATE_DAMAGED, /* it has reported damage */
	STATE_FULL, /* it has reported that its disk is full */
	STATE_DIFFERS, /* it serves, but its state is not that of this replica */
};

/* gsock-store(1) explains these words. */
static const char *const state_names[] = {
	[STATE_ABSENT] = "absent",     [STATE_JOINING] = "joining",
	[STATE_SERVING] = "serving",   [STATE_SILENT] = "silent",
	[STATE_WAITING] = "waiting",   [STATE_EMPTY] = "empty",
	[STATE_COPIED] = "copied",     [STATE_FOREIGN] = "foreign",
	[STATE_MISSING] = "missing",   [STATE_DAMAGED] = "damaged",
	[STATE_DIFFERS] = "different", [STATE_FULL] = "full",
};

/* A row of the status. @peer is the member that has the disk, or NULL. */
struct status_row {
	const char *name;
	const struct peer *peer;
	enum replica_state state;
	uint64_t disk_id;
	bool spare;
};

/* Append to @text, which has REASON_MAX bytes. */
static void __attribute__((format(printf, 2, 3))) append(char *text,
							 const char *fmt, ...)
{
	size_t len = strlen(text);
	va_list args;

	va_start(args, fmt);
	vsnprintf(text + len, REASON_MAX - len, fmt, args);
	va_end(args);
}

/* ---- the status ---- */

/* In an election, return the member with the most recent disk of this store, or NULL. */
static const struct peer *newest_peer(const struct rsm *r)
{
	const struct peer *p, *best = NULL;

	if (r->phase != CLOSED)
		return NULL;

	for_each_peer(p, r) {
		bool has_data = p->hello && p->disk.term;
		bool foreign = r->disk.id && p->disk.id != r->disk.id;

		if (!has_data || foreign)
			continue;
		if (!best || disk_newer(&p->disk, &best->disk))
			best = p;
	}
	return best;
}

/* Return the disk that describes the store best, which may be this replica's. */
static const struct disk *newest_disk(const struct rsm *r)
{
	const struct peer *best = newest_peer(r);

	return best ? &best->disk : &r->disk;
}

static enum replica_state state_of(const struct rsm *r, const struct peer *p)
{
	const struct disk *best = newest_disk(r);

	if (!p)
		return STATE_ABSENT;
	if (p->damaged)
		return p->full ? STATE_FULL : STATE_DAMAGED;

	/* In an open term, the state follows from the ACKs. */
	if (r->phase == SERVING) {
		if (!p->serving)
			return STATE_JOINING;
		if (p->differs)
			return STATE_DIFFERS;
		return peer_live(p) ? STATE_SERVING : STATE_SILENT;
	}

	/* Otherwise it follows from the disk in the hello. */
	if (!p->hello)
		return STATE_JOINING;
	if (p->disk.copied && best->term)
		return STATE_COPIED;
	if (p->disk.term)
		return p->disk.id == best->id ? STATE_WAITING : STATE_FOREIGN;

	/* A founder may have only its vote. */
	if (best->term && roster_lists(&best->roster, p->name, p->disk_id))
		return STATE_WAITING;
	return STATE_EMPTY;
}

/* Return whether the replica at @position runs, but not with the disk listed there. */
static bool has_other_disk(const struct rsm *r, const struct roster *roster,
			   int position)
{
	const struct peer *p = roster_peer(r, roster->name[position]);

	return p && !p->damaged && p->disk_id &&
	       !roster_voter(r, roster, position);
}

static bool is_ready(enum replica_state state)
{
	return state == STATE_WAITING || state == STATE_SERVING;
}

/* Say what keeps each listed disk from voting. Return the number that can vote. */
static int explain_voters(const struct rsm *r, const struct roster *roster,
			  char *reason)
{
	enum replica_state state;
	const char *name;
	int i, ready = 0;

	for (i = 0; i < roster->size; i++) {
		if (!roster->disk_id[i])
			continue;

		name = roster->name[i];
		state = state_of(r, roster_peer(r, name));
		if (!is_ready(state))
			append(reason, "%s is %s; ", name, state_names[state]);
		else if (has_other_disk(r, roster, i))
			append(reason, "%s has another disk; ", name);
		else
			ready++;
	}
	return ready;
}

/* Count the replicas that may have a listed disk, and have yet to report their state. */
static int count_joining_voters(const struct rsm *r,
				const struct roster *roster)
{
	int i, count = 0;

	for (i = 0; i < roster->size; i++) {
		const struct peer *p = roster_peer(r, roster->name[i]);

		if (roster->disk_id[i] && state_of(r, p) == STATE_JOINING &&
		    !has_other_disk(r, roster, i))
			count++;
	}
	return count;
}

/* Name the listed disks that no member is known to have. */
static void name_missing_disks(const struct rsm *r, const struct roster *roster,
			       char *reason)
{
	const char *separator = "";
	int i;

	for (i = 0; i < roster->size; i++) {
		if (!roster->disk_id[i] ||
		    is_ready(state_of(r, roster_voter(r, roster, i))))
			continue;

		append(reason, "%s%s with disk %016" PRIx64, separator,
		       roster->name[i], roster->disk_id[i]);
		separator = ", ";
	}
}

/* Name the remedies for too much damage. @best has the most recent intact disk. */
static void explain_damaged_majority(const struct rsm *r,
				     const struct peer *best, char *reason)
{
	const struct peer *p;

	append(reason,
	       "Only a majority refills a damaged replica: start all replicas. "
	       "If no other intact disk is left, ");

	for_each_peer(p, r) {
		if (!p->damaged || !disk_newer(&p->disk, &best->disk))
			continue;
		append(reason,
		       "stop them, and run 'gsock store salvage DIR... OUTPUT' "
		       "for all their directories. To run 'gsock store force "
		       "%s %s' instead loses the later writes of %s",
		       r->store, best->name, p->name);
		return;
	}
	append(reason,
	       "run 'gsock store force %s %s', at the risk of losing "
	       "acknowledged writes",
	       r->store, best->name);
}

/* Return whether the full disk of @p may be that of a voter. */
static bool may_be_voter(const struct rsm *r, const struct peer *p)
{
	const struct disk *best = newest_disk(r);

	/* A more recent disk may be listed in a roster that only itself has. */
	if (!best->roster.size || disk_newer(&p->disk, best))
		return true;
	if (!p->disk_id)
		return roster_find(&best->roster, p->name) >= 0;
	return roster_lists(&best->roster, p->name, p->disk_id);
}

static bool some_voter_is_full(const struct rsm *r)
{
	const struct peer *p;

	for_each_peer(p, r)
		if (p->full && may_be_voter(r, p))
			return true;
	return false;
}

/* Write why the store does not serve to @reason, or "" if it does. */
static void explain_store(const struct rsm *r, char reason[REASON_MAX])
{
	const struct roster *roster = &newest_disk(r)->roster;
	bool wait_all = r->flags & GSOCK_REPLICA_WAIT_ALL;
	const struct peer *best = newest_peer(r);
	int voters = roster_voters(roster);
	int quorum = roster_quorum(roster);
	int ready;
	bool lacks_disks;

	*reason = 0;
	if (roster_settled(r))
		return;
	if (r->phase == DAMAGED) {
		damage_explain(r, reason);
		return;
	}

	/* A full disk has lost nothing, so no remedy that risks data is named. */
	if (r->phase == CLOSED && some_voter_is_full(r)) {
		explain_voters(r, roster, reason);
		append(reason, "free some space on the disks that are full, "
			       "and start all replicas");
		return;
	}

	if (!roster->size && rsm_hears_of_damage(r)) {
		damage_explain_salvage(reason, REASON_MAX);
		return;
	}
	if (!roster->size) {
		append(reason,
		       "the replicas that run have no data: start the others, "
		       "and check the directories; or if the store is new, run "
		       "'gsock store init %s REPLICA,...'",
		       r->store);
		return;
	}

	/* First describe the voters, then what follows for the store. */
	ready = explain_voters(r, roster, reason);
	lacks_disks = best && ready + count_joining_voters(r, roster) < quorum;
	if (rsm_is_disputed(r)) {
		append(reason,
		       "no majority has the same state as %s: start all "
		       "replicas. If they all differ, their program is not "
		       "deterministic: fix it, and keep the state of one with "
		       "'gsock store force %s REPLICA'",
		       r->name, r->store);
	} else if (lacks_disks && rsm_hears_of_damage(r)) {
		append(reason, "%d of %d disks can vote, and %d must. ", ready,
		       voters, quorum);
		explain_damaged_majority(r, best, reason);
	} else if (lacks_disks) {
		append(reason, "%d of %d disks can vote, and %d must: start ",
		       ready, voters, quorum);
		name_missing_disks(r, roster, reason);
		append(reason,
		       " (if they run, see 'gsockctl status'). Only if those "
		       "disks are gone, and at the risk of losing acknowledged "
		       "writes, run 'gsock store force %s %s'",
		       r->store, best->name);
	} else if (best && wait_all && ready < voters) {
		append(reason,
		       "the store is set to wait for all disks: start ");
		name_missing_disks(r, roster, reason);
		append(reason, ", or restart the others without --wait-all");
	} else if (r->phase == SERVING && ready < quorum) {
		append(reason, "no majority has confirmed the last writes yet");
	} else {
		append(reason, "the store is recovering");
	}
}

void admin_wait_reason(const struct rsm *r, char reason[REASON_MAX])
{
	*reason = 0;
	if (r->suspended)
		append(reason, "the node has no quorum; see 'gsockctl status'");
	else if (r->install)
		append(reason, "%s is receiving the state", r->name);
	else if (rsm_is_joining(r))
		append(reason,
		       "%s is joining; if that lasts, see 'gsockctl status'",
		       r->name);
	else if (r->phase == CATCHING_UP)
		append(reason,
		       "%s is catching up; if that lasts, see 'gsock store "
		       "status %s'",
		       r->name, r->store);
	else
		explain_store(r, reason);
	origin_explain_hold(r, reason);
	if (*reason || rsm_votes(r))
		return;

	/* The store serves, but this replica has no vote in it. */
	if (roster_find(&r->disk.roster, r->name) >= 0)
		append(reason,
		       "%s has a new disk, which is about to get its vote",
		       r->name);
	else
		append(reason,
		       "%s is a spare: run 'gsock store add %s %s' to let "
		       "it vote",
		       r->name, r->store, r->name);
}

static void put_row(struct rsm *r, const struct status_row *row)
{
	const struct peer *p = row->peer;
	const struct peer *named = roster_peer(r, row->name);
	struct damage_record record = {};
	uint64_t term = 0, index = 0;

	/* The record belongs to the directory, and so outlasts the disk's id. */
	if (named)
		record = named->record;

	/* The end of the member's log is in its last ACK, or in its hello. */
	if (p && r->phase == SERVING && p->serving) {
		term = r->disk.term;
		index = p->acked;
	} else if (p && (p->damaged || (r->phase == CLOSED && p->hello))) {
		term = p->disk.term;
		index = p->disk.index;
	}

	put_text(&r->result, row->name);
	put_num(&r->result, row->spare, 1);
	put_text(&r->result, state_names[row->state]);
	put_num(&r->result, term >> TERM_COUNTER_SHIFT, 4);
	put_num(&r->result, index, 8);
	put_num(&r->result, row->disk_id, 8);
	put_num(&r->result, p ? store_version_number(p->newest) : 0, 4);
	put_num(&r->result, p ? p->capacity : 0, 8);
	put_num(&r->result, record.count, 8);
	put_num(&r->result, record.time, 8);
	lag_put_replica(r, p);
	saved_put_list(&r->result, p ? &p->saved : &(struct saved_list){});
}

static void put_voter(struct rsm *r, const struct roster *roster, int position)
{
	struct status_row row = {
		.name = roster->name[position],
		.state = STATE_MISSING,
		.disk_id = roster->disk_id[position],
	};

	if (!has_other_disk(r, roster, position)) {
		row.peer = roster_peer(r, row.name);
		row.state = state_of(r, row.peer);
	}
	put_row(r, &row);
}

static void put_spare(struct rsm *r, const struct peer *p)
{
	struct status_row row = {
		.name = p->name,
		.peer = p,
		.state = state_of(r, p),
		.disk_id = p->disk_id,
		/* A damaged replica may not even know the roster. */
		.spare = r->phase != DAMAGED || r->disk.roster.size,
	};

	put_row(r, &row);
}

/* Write the version of the store, and its size and limits, as this replica has them. */
static void put_limits(struct rsm *r)
{
	struct rsm_usage usage = space_usage(r);
	char full[REASON_MAX];

	space_explain(r, full);
	put_num(&r->result, store_version_number(newest_disk(r)->version), 4);
	put_text(&r->result, full);
	put_num(&r->result, usage.live, 8);
	put_num(&r->result, usage.history, 8);
	put_num(&r->result, log_size(r), 8);
	put_num(&r->result, r->disk.quota, 8);
	put_num(&r->result, space_capacity(r), 8);
}

/* Write the summary of the store to @r->result, then its voters, then its spares. */
static void put_status(struct rsm *r)
{
	const struct peer *sequencer = rsm_sequencer_peer(r);
	const struct disk *disk = newest_disk(r);
	char reason[REASON_MAX];
	const struct peer *p;
	int i, position;

	explain_store(r, reason);
	origin_explain_hold(r, reason);
	put_text(&r->result, reason);
	put_num(&r->result, disk->roster.origin.id, 8);
	put_num(&r->result, disk->term >> TERM_COUNTER_SHIFT, 4);
	put_num(&r->result, disk->index, 8);
	put_limits(r);
	put_text(&r->result, sequencer ? sequencer->name : "");
	lag_put_clients(r);

	for (i = 0; i < disk->roster.size; i++)
		put_voter(r, &disk->roster, i);

	/* A member with a listed name is a spare too, if it has another disk (R11). */
	for_each_peer(p, r) {
		position = roster_find(&disk->roster, p->name);
		if (position < 0 || has_other_disk(r, &disk->roster, position))
			put_spare(r, p);
	}
}

int admin_announce_saved(struct rsm *r)
{
	struct saved_list list;
	struct wbuf b = {};
	struct peer *p;
	int err = 0;

	if (r->suspended || !r->npeers)
		return 0;

	saved_find(r, &list);
	rsm_message(r, &b, STORE_SAVED);
	saved_put_list(&b, &list);

	for_each_peer(p, r) {
		/* An empty list is sent only to withdraw an earlier one. */
		bool is_due = list.count || p->has_saved_list;

		if (err || !is_due || kit_backlog(r->sock, &p->addr))
			continue;
		p->has_saved_list = list.count > 0;
		err = rsm_unicast(r, p, &b);
	}
	free(b.data);
	return err;
}

/* ---- requests ---- */

/*
 * Set @roster to the result of adding or removing @name. Return NULL, or a refusal. An
 * added position is vacant if the disk of its replica is not known yet.
 */
static const char *edit_roster(const struct rsm *r, const char *name, bool add,
			       struct roster *roster)
{
	const struct roster *old = &r->disk.roster;
	const struct peer *added = roster_peer(r, name);
	bool listed = roster_find(old, name) >= 0;
	char names[REASON_MAX] = "";
	int i, position;

	if (add && listed)
		return "it is a replica already";
	if (!add && !listed)
		return "it is no replica";

	if (add)
		append(names, "%s", name);
	for (i = 0; i < old->size; i++)
		if (strcmp(old->name[i], name))
			append(names, "%s%s", *names ? "," : "", old->name[i]);
	if (!roster_parse(roster, names) || !roster->size)
		return "a store has 1 to 7 replicas";

	roster->origin = old->origin;

	/* The names may have new positions, and take their disks along. */
	for (i = 0; i < roster->size; i++) {
		position = roster_find(old, roster->name[i]);
		if (position >= 0)
			roster->disk_id[i] = old->disk_id[position];
		else if (added)
			roster->disk_id[i] = added->disk_id;
	}

	if (!add && !roster_quorum_present(r, roster))
		return "the replicas that remain and run would be no majority";
	return NULL;
}

/* Return the last index of the log at the first attempt of @rq that has come this far. */
static uint64_t index_at_request(struct rsm *r, const struct request *rq)
{
	struct sequencer *s = &r->sequencer;
	struct roster_request *known;
	int i;

	for (i = 0; i < ROSTER_REQUESTS_MAX; i++) {
		known = &s->roster_requests[i];
		if (known->client == rq->client && known->seq == rq->seq)
			return known->index;
	}

	known = &s->roster_requests[s->nroster_requests++ % ROSTER_REQUESTS_MAX];
	*known = (struct roster_request){ rq->client, rq->seq, r->disk.index };
	return known->index;
}

/*
 * Propose @roster once a majority of it has acknowledged an entry that follows the request.
 * A heartbeat may be seconds old, and a roster without a majority cannot be undone (R8).
 */
static int propose_if_confirmed(struct rsm *r, const struct request *rq,
				const struct roster *roster)
{
	uint64_t next = index_at_request(r, rq) + 1;

	if (!roster_quorum_acked(r, roster, next)) {
		calls_explain(r, rq, STORE_WAIT,
			      "no majority of the replicas %s has replied yet",
			      roster->text);
		return r->disk.index < next ? rsm_propose_no_op(r) : 0;
	}

	calls_reply(r, rq, STORE_UNCOUNTED, 0);
	return rsm_propose_roster(r, roster);
}

/* Add or remove the replica @name. The client repeats this until it is durable. */
static int reconfigure(struct rsm *r, const struct request *rq,
		       const char *name, bool add)
{
	bool listed = roster_find(&r->disk.roster, name) >= 0;
	const struct peer *member = roster_peer(r, name);
	bool retry = rq->flags & STORE_RETRY;
	bool done = add ? listed : !listed;
	char reason[REASON_MAX];
	struct roster roster;
	const char *refusal;

	/*
	 * The last change, or the first entry of the term, must be durable.
	 * Otherwise two rosters could have disjoint majorities (R8).
	 */
	explain_store(r, reason);
	if (*reason) {
		calls_explain(r, rq, STORE_WAIT, "%s", reason);
		return 0;
	}

	/* An earlier attempt has made the change. */
	if (done && retry) {
		calls_explain(r, rq, STORE_OK, "%s", r->disk.roster.text);
		return 0;
	}

	refusal = edit_roster(r, name, add, &roster);
	if (refusal) {
		calls_explain(r, rq, STORE_REFUSED, "cannot %s %s: %s",
			      add ? "add" : "remove", name, refusal);
		return 0;
	}

	/* The new roster takes effect at once, so it must be able to serve. */
	if (add && !member) {
		calls_explain(r, rq, STORE_WAIT,
			      "%s is not running, or does not reply: start or "
			      "resume it",
			      name);
		return 0;
	}
	if (!roster_quorum_live(r, &roster) || (add && !peer_live(member))) {
		calls_explain(r, rq, STORE_WAIT,
			      "the replicas %s do not all have the state yet",
			      roster.text);
		return 0;
	}

	return propose_if_confirmed(r, rq, &roster);
}

/* If this closed replica has yet to hear of a member's disk, say so and return true. */
static bool waits_for_hello(struct rsm *r, const struct request *rq)
{
	const struct peer *p;

	if (r->phase != CLOSED)
		return false;

	for_each_peer(p, r) {
		if (p->damaged)
			continue;
		if (p->hello)
			continue;
		calls_explain(
			r, rq, STORE_WAIT,
			"%s has not reported its disk; if it hangs, stop it",
			p->name);
		return true;
	}
	return false;
}

/* Return why this replica must not be forced, or NULL. */
static const char *force_refusal(const struct rsm *r)
{
	const struct peer *best = newest_peer(r);

	if (rsm_is_disputed(r))
		return NULL;
	if (rsm_term_is_open(r) || election_possible(r))
		return "the store has a majority, and needs no force";
	if (some_voter_is_full(r))
		return "another replica only lacks disk space: free some, or "
		       "stop it";
	if (!r->disk.term)
		return "its disk is empty";
	if (best && disk_newer(&best->disk, &r->disk))
		return "another replica has a more recent disk";
	return NULL;
}

/* Have the replica @name go on alone, as a new store with the data of its disk (R8). */
static int force(struct rsm *r, const struct request *rq, const char *name,
		 uint64_t number)
{
	bool is_target = !strcmp(name, r->name);
	bool retry = rq->flags & STORE_RETRY;
	bool done = r->disk.parent && !strcmp(name, r->disk.roster.text) &&
		    r->disk.roster.origin.number == number;
	const struct peer *target = roster_peer(r, name);
	const char *refusal;
	int err;

	if (target && target->damaged && !retry) {
		calls_explain(r, rq, STORE_REFUSED,
			      "cannot force %s: its disk is damaged or full; "
			      "see 'gsock store status %s'",
			      name, r->store);
		return 0;
	}

	/* A forced replica leaves to join again, which may lose its reply. */
	if (!is_target && (target || retry)) {
		calls_explain(r, rq, STORE_WAIT, "%s does not reply", name);
		return 0;
	}

	/* An earlier attempt has forced the store. */
	if (done && retry) {
		calls_explain(r, rq, STORE_OK, "%s", name);
		return 0;
	}

	refusal = is_target ? force_refusal(r) : "it is not running";
	if (refusal) {
		calls_explain(r, rq, STORE_REFUSED, "cannot force %s: %s", name,
			      refusal);
		return 0;
	}

	/*
	 * A member that has not said hello in this view may complete a majority,
	 * or have a more recent disk (R8).
	 */
	if (waits_for_hello(r, rq))
		return 0;

	if (origin_refuses_number(r, rq, number))
		return 0;

	err = term_force_store(r, number);
	if (err)
		return err;

	calls_explain(r, rq, STORE_OK, "%s", name);
	return REJOIN;
}

/* Reply to a request to create a store that exists, perhaps because of this request. */
static void reply_store_exists(struct rsm *r, const struct request *rq,
			       const struct roster *founders)
{
	const struct disk *disk = newest_disk(r);
	bool same_replicas = !strcmp(founders->text, disk->roster.text);
	bool retry = rq->flags & STORE_RETRY;
	char reason[REASON_MAX];

	/* A first attempt cannot be what has created a store that has served. */
	if (!same_replicas || (disk->commit_index && !retry)) {
		calls_explain(r, rq, STORE_REFUSED,
			      "store %s exists already, with the replicas %s",
			      r->store, disk->roster.text);
		return;
	}

	/* The creation is under way. The client's next attempt waits for its end. */
	if (!retry) {
		calls_reply(r, rq, STORE_UNCOUNTED, 0);
		return;
	}

	explain_store(r, reason);
	if (*reason)
		calls_explain(r, rq, STORE_WAIT, "%s", reason);
	else
		calls_explain(r, rq, STORE_OK, "%s", founders->text);
}

static void reply_founder_absent(struct rsm *r, const struct request *rq,
				 const char *name)
{
	char running[REASON_MAX] = "";
	const struct peer *p;

	for_each_peer(p, r)
		append(running, " %s", p->name);
	calls_explain(r, rq, STORE_WAIT,
		      "replica %s is not running: start it. Omit it only if "
		      "it has never had a disk of this store. These run:%s",
		      name, running);
}

/* If a member is damaged, and so may have the disk of a store, say so and return true. */
static bool waits_for_damaged(struct rsm *r, const struct request *rq)
{
	const struct peer *p;

	for_each_peer(p, r) {
		if (p->full) {
			calls_explain(r, rq, STORE_WAIT,
				      "%s has a full disk: free some space",
				      p->name);
			return true;
		}
		if (!p->damaged)
			continue;
		calls_explain(r, rq, STORE_WAIT,
			      "%s has a damaged disk: stop it, and move its "
			      "directory away",
			      p->name);
		return true;
	}
	return false;
}

/* Found a store on empty disks. The client repeats this until the store serves. */
static int create(struct rsm *r, const struct request *rq,
		  const struct roster *founders)
{
	int i;

	if (newest_disk(r)->term) {
		reply_store_exists(r, rq, founders);
		return 0;
	}

	/*
	 * A founder that is absent, or any member that has not said hello, may
	 * have the disk of an existing store (R6).
	 */
	for (i = 0; i < founders->size; i++) {
		if (!roster_peer(r, founders->name[i])) {
			reply_founder_absent(r, rq, founders->name[i]);
			return 0;
		}
	}
	if (waits_for_hello(r, rq) || waits_for_damaged(r, rq))
		return 0;

	calls_reply(r, rq, STORE_UNCOUNTED, 0);
	return term_found_store(r, founders);
}

/* Read or change the origin. Like any change of the roster, this waits for the last. */
static int access_origin(struct rsm *r, const struct request *rq,
			 unsigned int op, struct rbuf args)
{
	char reason[REASON_MAX];

	explain_store(r, reason);
	if (*reason) {
		calls_explain(r, rq, STORE_WAIT, "%s", reason);
		return 0;
	}

	if (op == STORE_SET_ORIGIN)
		return origin_set(r, rq, args);
	origin_get(r, rq);
	return 0;
}

/* Reply with @refusal. That is no error of this replica, so return 0. */
static int refuse(struct rsm *r, const struct request *rq, const char *refusal)
{
	calls_explain(r, rq, STORE_REFUSED, "%s", refusal);
	return 0;
}

/* Set the quota to the number in @text. The client repeats this until it is durable. */
static int set_quota(struct rsm *r, const struct request *rq, const char *text)
{
	char reason[REASON_MAX], *end;
	uint64_t quota = strtoull(text, &end, 10);

	if (end == text || *end || quota > CAPACITY_MAX)
		return refuse(r, rq, "that is not a size");

	explain_store(r, reason);
	if (*reason) {
		calls_explain(r, rq, STORE_WAIT, "%s", reason);
		return 0;
	}

	if (quota == r->disk.quota &&
	    r->disk.commit_index >= r->space.quota_index) {
		calls_reply(r, rq, STORE_OK, 0);
		return 0;
	}

	calls_reply(r, rq, STORE_UNCOUNTED, 0);
	if (quota == r->disk.quota)
		return 0;
	quota = htobe64(quota);
	return rsm_propose(r, ENTRY_QUOTA, &quota, sizeof(quota));
}

/*
 * A damaged replica knows nothing current, so it gives the status only if no other member
 * can. Return false if it may go on with @op.
 */
static bool declines_as_damaged(struct rsm *r, const struct request *rq,
				unsigned int op)
{
	bool all_damaged = true;
	char reason[REASON_MAX];
	const struct peer *p;

	if (r->phase != DAMAGED)
		return false;

	for_each_peer(p, r)
		if (!p->damaged && p != rsm_self(r))
			all_damaged = false;
	if (op == STORE_STATUS && all_damaged)
		return false;

	damage_explain(r, reason);
	calls_explain(r, rq, STORE_WAIT, "%s", reason);
	return true;
}

/*
 * A follower may lag, so it leaves a request about the log to the sequencer. Return false
 * if this replica may go on with @op.
 */
static bool declines_as_follower(struct rsm *r, const struct request *rq,
				 unsigned int op)
{
	bool needs_no_log = op == STORE_STATUS || op == STORE_FORCE;

	if (!rsm_term_is_open(r) || r->sequencer.active)
		return false;
	if (r->phase == SERVING && needs_no_log)
		return false;

	/* The sequencer gives the reason, if there is one. */
	calls_explain(r, rq, STORE_WAIT, "%s", "");
	return true;
}

int admin_request(struct rsm *r, const struct request *rq)
{
	struct rbuf b = rq->data;
	unsigned int op = get_num(&b, 1);
	const char *name = get_text(&b, GSOCK_CALL_MAX);
	bool takes_name = op == STORE_ADD || op == STORE_REMOVE ||
			  op == STORE_FORCE;
	bool has_arguments = op == STORE_SUBMIT || op == STORE_SET_ORIGIN;
	struct store_origin origin = {};
	struct roster founders;

	if (declines_as_damaged(r, rq, op) || declines_as_follower(r, rq, op))
		return 0;

	/* Every client may read the status. */
	if (op == STORE_STATUS) {
		put_status(r);
		calls_reply(r, rq, STORE_OK, 0);
		return 0;
	}

	if (op == STORE_FORCE || op == STORE_CREATE)
		origin.number = store_get_number(&b);
	if (op == STORE_CREATE && get_num(&b, 1))
		origin.holder = STORE_NO_HOLDER_YET;

	if (op > STORE_SUBMIT || (!has_arguments && !rbuf_done(&b)))
		return refuse(r, rq, "the request is malformed");
	if (takes_name && !roster_valid_name(name, strlen(name)))
		return refuse(r, rq, "that is not the name of a replica");
	if (op == STORE_CREATE &&
	    (!roster_parse(&founders, name) || !founders.size)) {
		calls_explain(r, rq, STORE_REFUSED,
			      "that is no list of replicas: give 1 to %d "
			      "different names, separated by commas",
			      GSOCK_REPLICAS_MAX);
		return 0;
	}

	switch (op) {
	case STORE_CREATE:
		founders.origin = origin;
		return create(r, rq, &founders);
	case STORE_FORCE:
		return force(r, rq, name, origin.number);
	case STORE_GET_ORIGIN:
	case STORE_SET_ORIGIN:
		return access_origin(r, rq, op, b);
	case STORE_QUOTA:
		return set_quota(r, rq, name);
	case STORE_SUBMIT:
		/*
		 * Only this replica knows the client's identity, so it submits
		 * the command as its own.
		 */
		rsm_submit(r, b.data, b.len);
		calls_reply(r, rq, STORE_OK, 0);
		return 0;
	default:
		return reconfigure(r, rq, name, op == STORE_ADD);
	}
}
