/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What the files of the store's client share. */
#ifndef KIT_CLIENT_CALL_H
#define KIT_CLIENT_CALL_H

#include "client/protocol.h"
#include "client/single.h"
#include <gsock/client.h>

/* Different replies to one attempt; a store has no more voters than this. */
#define TALLIES_MAX 7
#define NO_DEADLINE UINT64_MAX
#define REASON_MAX STORE_ERRMSG_MAX

/* A reply, apart from its status and its result; see calls_reply() of the replica. */
struct reply {
	unsigned int position;
	unsigned int replicas;
	uint64_t store;
	uint64_t term;
	uint64_t index;
	uint64_t commit_index;
	uint64_t hash;
	const char *name;
};

/**
 * struct tally - the replies to an attempt that agree in @index, @hash, @digest and @status
 * @index: the index of the call, or for a read, that of the last entry
 * @hash: the hash of the state at that index
 * @digest: store_digest() of the result
 * @status: enum store_status, with STORE_OK for STORE_OMITTED
 * @votes: has a bit for the position of each replica that has sent such a reply
 * @name: the first of these replicas
 * @have_result: one of their replies had the result
 * @result: that result
 */
struct tally {
	uint64_t index;
	uint64_t hash;
	uint64_t digest;
	int status;
	unsigned int votes;
	char name[GROUP_LABEL_MAX + 1];
	bool have_result;
	struct wbuf result;
};

/**
 * struct call - an outstanding call
 * @link: in gsock_client.calls
 * @client: the client
 * @timer: ends the attempt, or the pause after it
 * @done: the callback
 * @arg: its argument
 * @deadline: on the clock of kit_now(), or NO_DEADLINE
 * @type: enum store_message
 * @version: of the request
 * @flags: STORE_RETRY and STORE_BRIEF
 * @seq: the number of the call
 * @has_numbers: see KIT_CALL_NUMBERS
 * @background: see KIT_CALL_BACKGROUND
 * @caller_generation: the caller knew of this generation when it started the call
 * @generation: the client's generation at the last attempt
 * @probing: the current or next attempt is a probe
 * @probe_timed_out: the followers have not replied to an earlier probe in time
 * @about_log: it is an operator's request that only the sequencer decides
 * @term_confirmed: a probe has just shown that the term of the locator is current
 * @since: no attempt was logged at or before this index
 * @attempts: counts the attempts that have failed
 * @backoff: the time for an attempt has been doubled so many times
 * @query: the id of the current attempt's query, or 0; always 0 for one that single.c makes
 * @attempt: the id that the replies to the current attempt have, or 0 likewise. It
 *	outlasts @query, which ends with the reply of the sequencer.
 * @term: the term to whose sequencer the current attempt has gone, or 0
 * @unrouted: the next attempt waits until a sequencer is known
 * @began_at: when the attempt, or that wait, has begun
 * @replied: has a bit for the position of each replica that has replied to the attempt
 * @voters: the number of voters that the last of these replies has named
 * @declined: all replies to this attempt so far say that it was not executed
 * @first: the first reply of a replica that has executed this attempt, without its name
 * @tallies: what those replicas have returned
 * @ntallies: the number of @tallies
 * @accepted: the tally that completes the call, or NULL
 * @single: the state of an attempt that goes to one replica
 * @request: the message
 */
struct call {
	TAILQ_ENTRY(call) link;
	struct gsock_client *client;
	struct kit_timer timer;
	gsock_result_fn *done;
	void *arg;
	uint64_t deadline;
	unsigned int type;
	struct store_version version;
	unsigned int flags;
	uint64_t seq;
	bool has_numbers;
	bool background;
	unsigned int caller_generation;
	unsigned int generation;
	bool probing;
	bool probe_timed_out;
	bool about_log;
	bool term_confirmed;
	uint64_t since;
	unsigned int attempts;
	unsigned int backoff;
	uint32_t query;
	uint64_t attempt;
	uint64_t term;
	bool unrouted;
	uint64_t began_at;
	unsigned int replied;
	unsigned int voters;
	bool declined;
	struct reply first;
	struct tally tallies[TALLIES_MAX];
	unsigned int ntallies;
	const struct tally *accepted;
	struct single_call single;
	struct wbuf request;
};

/**
 * struct locator - what a client knows about the sequencer
 * @known: calls can be sent to @sequencer
 * @term: the last term that a replica has named
 * @sequencer: the address of its sequencer
 * @token: random; the replicas repeat it in STORE_LOCATION
 * @timer: asks the replicas
 */
struct locator {
	bool known;
	uint64_t term;
	struct kit_addr sequencer;
	uint64_t token;
	struct kit_timer timer;
};

/**
 * struct gsock_client - a client
 * @loop: the loop
 * @name: the name of the store
 * @group: the store's group
 * @version: of the calls that start from now on
 * @sock: the socket, or NULL
 * @id: random; with call.seq, it identifies a call
 * @seq: the number of the last call
 * @query: the id of the last query
 * @attempt: the id of the last attempt. It starts at random, so that no other client can
 *	forge a STORE_RESULT.
 * @locator: where the attempts for a majority go
 * @call_flags: flags of gsock_call_start() that all calls get
 * @request_flags: STORE_OPERATOR, STORE_AS_READER or 0
 * @seen: how much of the store's history the results so far have shown
 * @confirmed_at: when a majority last replied, on the clock of kit_now()
 * @generation: counts the recoveries of the store that the client has noticed
 * @reported_generation: the value of @generation at the last -ESTALE
 * @majority: how many replies the last call has needed, or 0
 * @single: what the attempts that go to one replica have in common
 * @calls: the outstanding calls, oldest first
 * @ncalls: their number
 * @npolls: the number of polls among them
 * @wait_reason: the text of gsock_client_errmsg()
 */
struct gsock_client {
	struct gsock_loop *loop;
	char name[GROUP_NAME_MAX + 1];
	struct store_group group;
	struct store_version version;
	struct kit_sock *sock;
	uint64_t id;
	uint64_t seq;
	uint32_t query;
	uint64_t attempt;
	struct locator locator;
	unsigned int call_flags;
	unsigned int request_flags;
	struct store_position seen;
	uint64_t confirmed_at;
	unsigned int generation;
	unsigned int reported_generation;
	unsigned int majority;
	struct single_client single;
	TAILQ_HEAD(, call) calls;
	unsigned int ncalls;
	unsigned int npolls;
	char wait_reason[REASON_MAX];
};

/* Return an id for a new query of @c. */
uint32_t client_next_query(struct gsock_client *c);
/* An attempt has timed out. Without a quorum, no replica can give the reason. */
void client_explain_silence(struct gsock_client *c);
/* The replicas that hold a poll have ignored a survey, so its silence may hide changes. */
void client_explain_failed_check(struct gsock_client *c);
/* Make the next attempt in @ms milliseconds, or end @call at its deadline if that is earlier. */
void call_wake_in(struct call *call, uint64_t ms);
/* Count the attempt as failed, and make the next one after a pause. */
void call_retry_later(struct call *call);
/* Parse the fields that follow the status of a reply. Return whether they are valid. */
bool call_parse_reply(struct rbuf *b, struct reply *reply);
/*
 * Handle a reply to the current attempt. Return true if it has ended the attempt, in
 * which case @call may have been freed.
 */
bool call_handle_reply(struct call *call, const struct kit_msg *msg);

/* ---- locate.c ---- */

/* A call depends on the sequencer. Ask for one if none is known, or if it takes long. */
void locate_watch(struct gsock_client *c);
/* The sequencer of @term has failed, or is no longer one. */
void locate_forget(struct gsock_client *c, uint64_t term);
/* Handle STORE_LOCATION, after the first byte. Return true if it names a new sequencer. */
bool locate_take_location(struct gsock_client *c, struct rbuf msg);
/* The socket of @c is about to be closed. */
void locate_disconnect(struct gsock_client *c);

#endif /* KIT_CLIENT_CALL_H */
