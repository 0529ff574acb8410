// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Obtaining a state that f + 1 nodes confirm (V4), in rounds. The joiner asks for each chunk
 * of a snapshot whose size is agreed, so a donor cannot make it store more than that.
 */
#include <assert.h>
#include <inttypes.h>
#include <sys/param.h>
#include "vote/replica.h"

/* How long the replicas may take to vote on a checkpoint. */
#define CHECKPOINT_MS (2 * VOTE_SLOW_MS)
/*
 * How long the first transfer may take. The time doubles whenever it expires, so any state
 * arrives in the end, and a donor that trickles costs only about as long as a correct one.
 */
#define TRANSFER_MS 3000
#define DOUBLINGS_MAX 10
/* Bytes of requests that a joiner keeps during a round. */
#define LOG_MAX (16 << 20)

static uint32_t next_query(struct joiner *j)
{
	/* The id 0 stands for no query. */
	if (!++j->last_query)
		j->last_query++;
	return j->last_query;
}

/* ---- ending a round ---- */

static void end_round(struct gsock_vote_replica *r)
{
	static const struct kit_dest to_all = { .order = GROUP_ORDER_SAFE };
	static const uint8_t release = VOTE_RELEASE;
	struct round *round = &r->joiner.round;

	if (round->checkpoint && r->sock) {
		kit_cancel(r->sock, round->checkpoint);
		if (round->fetch)
			kit_cancel(r->sock, round->fetch);
		kit_send(r->sock, &to_all, &release, sizeof(release));
	}

	free(round->log.data);
	free(round->snapshot.data);
	memset(round, 0, sizeof(*round));
}

void joiner_stop(struct gsock_vote_replica *r)
{
	end_round(r);
	kit_timer_stop(r->service.loop, &r->joiner.timer);
	memset(&r->joiner.trusted, 0, sizeof(r->joiner.trusted));
	r->joiner.expiries = 0;
}

/* The pause varies, so that joiners who compete for a donor's snapshots take turns. */
static void retry(struct gsock_vote_replica *r)
{
	struct gsock_loop *loop = r->service.loop;

	end_round(r);
	kit_timer_start(loop, &r->joiner.timer,
			RETRY_MS + kit_random(loop) % (RETRY_MS / 2));
}

/* End the round because its donor has done @what, and avoid that node (V5). */
static void donor_failed(struct gsock_vote_replica *r, const char *what)
{
	struct joiner *j = &r->joiner;
	char host[GROUP_HOST_MAX + 1];

	assert(j->round.agreed);

	vote_host(r->sock, j->round.donor, host);
	j->failed[j->failures++ % r->service.faults] = j->round.donor.node;
	retry(r);
	replica_report(r, "the donor on %s %s; trying another", host, what);
}

static void no_agreement(struct gsock_vote_replica *r)
{
	unsigned int votes = ballot_votes(&r->joiner.round.ballot, NULL);
	char own[64] = "no state";

	if (r->standing == STALE)
		snprintf(own, sizeof(own),
			 "an old state of %" PRIu64 " requests", r->applied);

	retry(r);
	replica_report(r,
		       "it has %s, and no %u nodes agree on the current one "
		       "(%u offer one): start the other replicas, or let the "
		       "owner initialize the service",
		       own, r->service.faults + 1, votes);
}

/* ---- the transfer ---- */

static void fetch_chunk(struct gsock_vote_replica *r)
{
	struct round *round = &r->joiner.round;
	struct kit_dest dest = { .to = &round->donor,
				 .order = GROUP_ORDER_FIFO };
	struct wbuf msg = {};

	round->fetch = next_query(&r->joiner);
	dest.query.id = round->fetch;
	put_num(&msg, VOTE_FETCH, 1);
	put_num(&msg, round->snapshot.len, 8);
	if (vote_send(r->sock, &dest, &msg))
		donor_failed(r, "cannot be reached");
}

/* Votes can overtake the checkpoint, so either may be the last that the transfer needs. */
static void begin_transfer_if_ready(struct gsock_vote_replica *r)
{
	struct joiner *j = &r->joiner;

	if (!j->round.agreed || !j->round.delivered)
		return;

	kit_timer_start(r->service.loop, &j->timer,
			TRANSFER_MS << MIN(j->expiries, DOUBLINGS_MAX));
	fetch_chunk(r);
}

static void take_chunk(struct gsock_vote_replica *r, const struct kit_msg *msg)
{
	struct round *round = &r->joiner.round;
	struct wbuf *snapshot = &round->snapshot;
	uint8_t digest[VOTE_DIGEST_LEN];

	if (msg->reply.reason) {
		donor_failed(r, "has left or declined");
		return;
	}
	if (msg->len != MIN(round->size - snapshot->len, VOTE_CHUNK_LEN)) {
		donor_failed(r, "has sent a state of the wrong size");
		return;
	}

	put_bytes(snapshot, msg->data, msg->len);
	if (snapshot->failed || round->log.failed) {
		retry(r);
		replica_report(r, "it lacks the memory for the state");
		return;
	}
	if (snapshot->len < round->size) {
		fetch_chunk(r);
		return;
	}

	vote_digest(digest, snapshot->data, snapshot->len);
	if (memcmp(digest, round->digest, sizeof(digest))) {
		donor_failed(r, "has sent a false state");
		return;
	}
	replica_install(r, rbuf_of(snapshot->data, snapshot->len),
			rbuf_of(round->log.data, round->log.len));
}

/* ---- the checkpoint ---- */

static bool has_failed(const struct gsock_vote_replica *r, uint32_t node)
{
	const struct joiner *j = &r->joiner;
	unsigned int i;

	for (i = 0; i < MIN(j->failures, r->service.faults); i++)
		if (j->failed[i] == node)
			return true;
	return false;
}

/* Return the donor if the vote of @last has decided on the snapshot, and otherwise NULL. */
static const struct voter *choose_donor(const struct gsock_vote_replica *r,
					const struct voter *last)
{
	const struct joiner *j = &r->joiner;
	const struct voter *voter;

	if (kit_addr_equal(last->addr, j->trusted))
		return last;
	if (ballot_votes(&j->round.ballot, last->digest) <= r->service.faults)
		return NULL;

	/* At most f of these f + 1 nodes are listed as failed. */
	for_each_voter(voter, &j->round.ballot)
		if (voted_for(voter, last->digest) &&
		    !has_failed(r, voter->addr.node))
			return voter;
	return NULL;
}

static void take_vote(struct gsock_vote_replica *r, const struct kit_msg *msg)
{
	struct round *round = &r->joiner.round;
	const struct voter *voter = ballot_add(&round->ballot, msg);
	const struct voter *donor = voter ? choose_donor(r, voter) : NULL;
	struct rbuf b = rbuf_of(msg->data, msg->len);
	uint64_t size = get_num(&b, 8);
	struct rbuf digest = get_bytes(&b, VOTE_DIGEST_LEN);

	if (!donor || !rbuf_done(&b)) {
		if (!msg->reply.remaining)
			no_agreement(r);
		return;
	}

	round->agreed = true;
	round->size = size;
	memcpy(round->digest, digest.data, digest.len);
	round->donor = donor->addr;
	begin_transfer_if_ready(r);
}

void joiner_reply(struct gsock_vote_replica *r, const struct kit_msg *msg)
{
	const struct round *round = &r->joiner.round;

	if (msg->reply.id == round->checkpoint && !round->agreed)
		take_vote(r, msg);
	else if (msg->reply.id == round->fetch)
		take_chunk(r, msg);
}

void joiner_checkpoint(struct gsock_vote_replica *r, struct rbuf body)
{
	struct round *round = &r->joiner.round;

	/* It may be that of a round that has ended. */
	if (get_num(&body, 4) != round->checkpoint)
		return;

	round->delivered = true;
	begin_transfer_if_ready(r);
}

void joiner_log(struct gsock_vote_replica *r, struct rbuf request)
{
	struct round *round = &r->joiner.round;

	if (!round->delivered)
		return;

	if (round->log.len + request.len < LOG_MAX)
		put_blob(&round->log, request.data, request.len);
	else if (round->agreed)
		donor_failed(r, "is too slow for the rate of requests");
	else
		no_agreement(r);
}

static void begin_round(struct gsock_vote_replica *r)
{
	struct round *round = &r->joiner.round;
	struct kit_dest dest = { .order = GROUP_ORDER_SAFE,
				 .query.timeout_ms = CHECKPOINT_MS };
	struct wbuf msg = {};

	assert(r->standing != CURRENT && !round->checkpoint);

	round->checkpoint = next_query(&r->joiner);
	dest.query.id = round->checkpoint;
	put_num(&msg, VOTE_CHECKPOINT, 1);
	put_num(&msg, round->checkpoint, 4);
	if (vote_send(r->sock, &dest, &msg))
		retry(r);
}

static void timer_expired(struct kit_timer *timer)
{
	struct gsock_vote_replica *r =
		container_of(timer, struct gsock_vote_replica, joiner.timer);

	if (!r->joiner.round.agreed) {
		begin_round(r);
		return;
	}

	r->joiner.expiries++;
	donor_failed(r, "is too slow");
}

void joiner_start(struct gsock_vote_replica *r, struct kit_addr trusted)
{
	joiner_stop(r);
	r->joiner.timer.fn = timer_expired;
	r->joiner.trusted = trusted;
	begin_round(r);
	replica_report(r, "it is asking the other replicas for the state");
}
