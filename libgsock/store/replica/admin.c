// SPDX-License-Identifier: LGPL-2.1-or-later
/* What the operator sees and asks for: the status, and rule R8 of toolkit.rst. */
#include <inttypes.h>
#include <stdio.h>
#include "replica/replica.h"

#define append(text, ...) \
	snprintf(strchr(text, 0), WHY_MAX - strlen(text), __VA_ARGS__)

/* Return the replica with the most recent disk that this one knows of, or NULL. */
static const struct peer *newest(const struct rsm *r)
{
	const struct peer *p, *best = NULL;

	for_each_peer(p, r)
		if (r->phase == CLOSED && p->hello && p->disk.term &&
		    (!r->disk.id || p->disk.id == r->disk.id) &&
		    (!best || disk_newer(&p->disk, &best->disk)))
			best = p;
	return best;
}

static const struct disk *newest_disk(const struct rsm *r)
{
	const struct peer *best = newest(r);

	return best ? &best->disk : &r->disk;
}

/* gsock-store(1) explains these words. */
static const char *state_of(const struct rsm *r, const struct peer *p)
{
	const struct disk *best = newest_disk(r);

	if (!p)
		return "absent";
	if (r->phase == SERVING && p->serving)
		return peer_live(p) ? "serving" : "silent";
	if (r->phase == SERVING || !p->hello)
		return "joining";
	if (p->disk.copied && best->term)
		return "copied";
	if (p->disk.term)
		return p->disk.id == best->id ? "waiting" : "foreign";
	/* A founder may have only its promise. */
	if (best->term && roster_lists(&best->roster, p->name, p->disk_id))
		return "waiting";
	return "empty";
}

/* Return whether the replica at @position runs, but not with the disk listed there. */
static bool has_other_disk(const struct rsm *r, const struct roster *roster,
			   int position)
{
	const struct peer *p = roster_peer(r, roster->name[position]);

	return p && p->disk_id && !roster_voter(r, roster, position);
}

static bool is_ready(const char *state)
{
	return !strcmp(state, "waiting") || !strcmp(state, "serving");
}

/* Say what keeps each listed disk from voting. Return the number that can vote. */
static int explain_voters(const struct rsm *r, const struct roster *roster,
			  char *why)
{
	const char *name, *state;
	int i, ready = 0;

	for (i = 0; i < roster->size; i++) {
		if (!roster->disk_id[i])
			continue;
		name = roster->name[i];
		state = state_of(r, roster_peer(r, name));
		if (!is_ready(state))
			append(why, "%s is %s; ", name, state);
		else if (has_other_disk(r, roster, i))
			append(why, "%s has another disk; ", name);
		else
			ready++;
	}
	return ready;
}

/* Name the listed disks that no member is known to have. */
static void name_missing_disks(const struct rsm *r, const struct roster *roster,
			       char *why)
{
	const char *separator = "";
	int i;

	for (i = 0; i < roster->size; i++) {
		if (!roster->disk_id[i] ||
		    is_ready(state_of(r, roster_voter(r, roster, i))))
			continue;
		append(why, "%s%s with disk %016" PRIx64, separator,
		       roster->name[i], roster->disk_id[i]);
		separator = ", ";
	}
}

/* Describe why the store does not serve, if that is so. */
static void why_store(const struct rsm *r, char *why)
{
	const struct roster *roster = &newest_disk(r)->roster;
	int ready, voters = roster_voters(roster);
	const struct peer *best = newest(r);

	*why = 0;
	if (roster_settled(r))
		return;
	if (!roster->size) {
		append(why,
		       "the replicas that run have no data: start the others, "
		       "and check the directories; or if the store is new, run "
		       "'gsock store create %s REPLICA,...'",
		       r->store);
		return;
	}

	ready = explain_voters(r, roster, why);
	if (best && ready < roster_quorum(roster)) {
		append(why, "%d of %d disks can vote, and %d must: start ",
		       ready, voters, roster_quorum(roster));
		name_missing_disks(r, roster, why);
		append(why,
		       " (if they run, see 'gsockctl status'). Only if those "
		       "disks are gone, and at the risk of losing acknowledged "
		       "writes, run 'gsock store force %s %s'",
		       r->store, best->name);
	} else if (best && ready < voters &&
		   r->flags & GSOCK_REPLICA_WAIT_ALL) {
		append(why, "the store is set to wait for all disks: start ");
		name_missing_disks(r, roster, why);
		append(why, ", or restart the others without --wait-all");
	} else if (r->phase == SERVING && ready < roster_quorum(roster)) {
		append(why, "no majority has confirmed the last writes yet");
	} else {
		append(why, "the store is recovering");
	}
}

void admin_why(const struct rsm *r, char why[WHY_MAX])
{
	*why = 0;
	if (r->suspended)
		append(why, "the node has no quorum; see 'gsockctl status'");
	else if (r->install)
		append(why, "%s is receiving the state", r->name);
	else if (r->phase == JOINING)
		append(why,
		       "%s is joining; if that lasts, see 'gsockctl status'",
		       r->name);
	else
		why_store(r, why);
	if (*why || rsm_votes(r))
		return;

	if (roster_find(&r->disk.roster, r->name) >= 0)
		append(why, "%s has a new disk, which is about to get its vote",
		       r->name);
	else
		append(why,
		       "%s is a spare: run 'gsock store add %s %s' to let "
		       "it vote",
		       r->name, r->store, r->name);
}

/* Append a row of the status. @p is the member that has the disk, or NULL. */
static void put_replica(struct rsm *r, const struct peer *p, const char *name,
			bool spare, const char *state, uint64_t disk_id)
{
	uint64_t term = 0, index = 0;

	if (p && r->phase == SERVING && p->serving) {
		term = r->disk.term;
		index = p->acked;
	} else if (p && r->phase == CLOSED && p->hello) {
		term = p->disk.term;
		index = p->disk.index;
	}
	put_text(&r->result, name);
	put_num(&r->result, spare, 1);
	put_text(&r->result, state);
	put_num(&r->result, term >> 32, 4);
	put_num(&r->result, index, 8);
	put_num(&r->result, disk_id, 8);
}

static void put_voter(struct rsm *r, const struct roster *roster, int position)
{
	const char *name = roster->name[position];
	uint64_t disk_id = roster->disk_id[position];
	const struct peer *p = roster_peer(r, name);

	if (has_other_disk(r, roster, position))
		put_replica(r, NULL, name, false, "missing", disk_id);
	else
		put_replica(r, p, name, false, state_of(r, p), disk_id);
}

static void put_status(struct rsm *r)
{
	const struct disk *disk = newest_disk(r);
	const struct peer *p;
	char why[WHY_MAX];
	int i, position;

	why_store(r, why);
	put_text(&r->result, why);
	put_num(&r->result, disk->id, 8);
	put_num(&r->result, disk->term >> 32, 4);
	put_num(&r->result, disk->index, 8);
	for (i = 0; i < disk->roster.size; i++)
		put_voter(r, &disk->roster, i);
	for_each_peer(p, r) {
		position = roster_find(&disk->roster, p->name);
		if (position < 0 || has_other_disk(r, &disk->roster, position))
			put_replica(r, p, p->name, true, state_of(r, p),
				    p->disk_id);
	}
}

/*
 * Set @roster to the result of adding or removing @name. Return NULL, or a refusal. An
 * added position is vacant if the disk of its replica is not known yet.
 */
static const char *edit_roster(const struct rsm *r, const char *name, bool add,
			       struct roster *roster)
{
	const struct roster *old = &r->disk.roster;
	const struct peer *added = roster_peer(r, name);
	char text[WHY_MAX] = "";
	int i, position;

	if (add)
		append(text, "%s", name);
	for (i = 0; i < old->size; i++)
		if (strcmp(old->name[i], name))
			append(text, "%s%s", *text ? "," : "", old->name[i]);
	if (!roster_parse(roster, text) || !roster->size)
		return "a store has 1 to 7 replicas";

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

/* The client repeats the request until the change is durable. */
static int reconfigure(struct rsm *r, const struct request *rq,
		       const char *name, bool add)
{
	bool done = add == (roster_find(&r->disk.roster, name) >= 0);
	const char *refusal = NULL;
	char why[WHY_MAX];
	struct roster roster;

	/* R8: the last change, and the first entry of the term, must be durable. */
	why_store(r, why);
	if (*why) {
		calls_explain(r, rq, STORE_WAIT, "%s", why);
		return 0;
	}
	if (done && rq->flags & STORE_RETRY) {
		calls_explain(r, rq, STORE_OK, "%s", r->disk.roster.text);
		return 0;
	}
	if (done)
		refusal = add ? "it is a replica already" : "it is no replica";
	refusal = refusal ?: edit_roster(r, name, add, &roster);
	if (refusal) {
		calls_explain(r, rq, STORE_REFUSED, "cannot %s %s: %s",
			      add ? "add" : "remove", name, refusal);
		return 0;
	}
	if (add && !roster_peer(r, name)) {
		calls_explain(
			r, rq, STORE_WAIT,
			"%s is not running: start it, with an empty directory",
			name);
		return 0;
	}
	if (!roster_quorum_live(r, &roster) ||
	    (add && !peer_live(roster_peer(r, name)))) {
		calls_explain(r, rq, STORE_WAIT,
			      "the replicas %s do not all have the state yet",
			      roster.text);
		return 0;
	}
	calls_reply(r, rq, STORE_UNCOUNTED, 0);
	/* A spare cannot tell whether the only voter refuses because of its list. */
	if (!rsm_votes(r))
		return 0;
	return rsm_propose_roster(r, &roster);
}

/* If this closed replica has yet to hear of a member's disk, say so and return true. */
static bool waits_for_hello(struct rsm *r, const struct request *rq)
{
	const struct peer *p;

	for_each_peer(p, r) {
		if (r->phase != CLOSED || p->hello)
			continue;
		calls_explain(
			r, rq, STORE_WAIT,
			"%s has not reported its disk; if it hangs, stop it",
			p->name);
		return true;
	}
	return false;
}

static int force(struct rsm *r, const struct request *rq, const char *name)
{
	const struct peer *best = newest(r);
	const char *refusal = NULL;
	int err;

	/* A forced replica leaves to join again, which may lose its reply. */
	if (strcmp(name, r->name) &&
	    (roster_peer(r, name) || rq->flags & STORE_RETRY)) {
		calls_explain(r, rq, STORE_WAIT, "%s does not reply", name);
		return 0;
	}
	if (rq->flags & STORE_RETRY && r->disk.parent &&
	    !strcmp(name, r->disk.roster.text)) {
		calls_explain(r, rq, STORE_OK, "%s", name);
		return 0;
	}
	if (strcmp(name, r->name))
		refusal = "it is not running";
	else if (r->phase == SERVING || recover_possible(r))
		refusal = "the store has a majority, and needs no force";
	else if (!r->disk.term)
		refusal = "its disk is empty";
	else if (best && disk_newer(&best->disk, &r->disk))
		refusal = "another replica has a more recent disk";
	if (refusal) {
		calls_explain(r, rq, STORE_REFUSED, "cannot force %s: %s", name,
			      refusal);
		return 0;
	}
	/* R8: each view voids the hellos, and the missing one may be the best. */
	if (waits_for_hello(r, rq))
		return 0;
	err = recover_force(r);
	calls_explain(r, rq, STORE_OK, "%s", name);
	return err ?: REJOIN;
}

/* Reply to a request to create a store that exists, perhaps because of this request. */
static void created(struct rsm *r, const struct request *rq,
		    const struct roster *founders)
{
	const struct disk *disk = newest_disk(r);
	bool retry = rq->flags & STORE_RETRY;
	char why[WHY_MAX];

	why_store(r, why);
	if (strcmp(founders->text, disk->roster.text) ||
	    (disk->durable && !retry))
		calls_explain(r, rq, STORE_REFUSED,
			      "store %s exists already, with the replicas %s",
			      r->store, disk->roster.text);
	else if (!retry)
		calls_reply(r, rq, STORE_UNCOUNTED, 0);
	else if (*why)
		calls_explain(r, rq, STORE_WAIT, "%s", why);
	else
		calls_explain(r, rq, STORE_OK, "%s", founders->text);
}

/* R6. The client repeats the request until the store serves. */
static int create(struct rsm *r, const struct request *rq,
		  const struct roster *founders)
{
	char running[WHY_MAX] = "";
	const struct peer *p;
	const char *name;
	int i;

	if (newest_disk(r)->term) {
		created(r, rq, founders);
		return 0;
	}
	for (i = 0; i < founders->size; i++) {
		name = founders->name[i];
		if (roster_peer(r, name))
			continue;
		for_each_peer(p, r)
			append(running, " %s", p->name);
		calls_explain(
			r, rq, STORE_WAIT,
			"replica %s is not running: start it. Omit it only if "
			"it has never had a disk of this store. These run:%s",
			name, running);
		return 0;
	}
	if (waits_for_hello(r, rq))
		return 0;
	calls_reply(r, rq, STORE_UNCOUNTED, 0);
	return recover_found(r, founders);
}

/* Other users may be clients, but must not change the store. */
static bool authorized(struct rsm *r, struct kit_addr client)
{
	struct group_identity self, other;

	return !kit_identity(r->sock, client, &other) &&
	       !kit_identity(r->sock, r->peers[r->rank].addr, &self) &&
	       (!other.uid || other.uid == self.uid);
}

int admin_request(struct rsm *r, const struct request *rq)
{
	struct rbuf b = rq->data;
	unsigned int op = get_num(&b, 1);
	const char *name = get_text(&b, GSOCK_CALL_MAX);
	struct roster founders;

	if (op == STORE_STATUS) {
		put_status(r);
		calls_reply(r, rq, STORE_OK, 0);
	} else if (op > STORE_SUBMIT || (op < STORE_SUBMIT && !rbuf_done(&b))) {
		calls_explain(r, rq, STORE_REFUSED, "the request is malformed");
	} else if (op == STORE_CREATE &&
		   (!roster_parse(&founders, name) || !founders.size)) {
		calls_explain(r, rq, STORE_REFUSED,
			      "that is no list of replicas: give 1 to %d "
			      "different names, separated by commas",
			      GSOCK_REPLICAS_MAX);
	} else if (op < STORE_CREATE &&
		   !roster_valid_name(name, strlen(name))) {
		calls_explain(r, rq, STORE_REFUSED,
			      "that is not the name of a replica");
	} else if (!authorized(r, rq->from)) {
		calls_explain(r, rq, STORE_REFUSED,
			      "only root and the user who runs the replicas "
			      "may change them");
	} else if (op == STORE_SUBMIT) {
		/* The identity is local knowledge, so it cannot be checked in the log. */
		rsm_submit(r, b.data, b.len);
		calls_reply(r, rq, STORE_OK, 0);
	} else if (op == STORE_CREATE) {
		return create(r, rq, &founders);
	} else if (op == STORE_FORCE) {
		return force(r, rq, name);
	} else {
		return reconfigure(r, rq, name, op == STORE_ADD);
	}
	return 0;
}
