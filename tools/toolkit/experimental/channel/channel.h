/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The parts of a typed channel; experimental.rst has the rules, CH1 to CH10. A function that
 * returns int returns 0 or -errno, and its error is final unless it says otherwise.
 */
#ifndef FLOW_CHANNEL_H
#define FLOW_CHANNEL_H

#include <gsock/channel.h>
#include "round/run.h"

/* The number of a message is its sender's rank, followed by this many bits that count. */
#define CHANNEL_SEQ_BITS 16
#define CHANNEL_SEQ_MASK ((1 << CHANNEL_SEQ_BITS) - 1)
/* The id of an event is the count of sessions, followed by the message's number. */
#define CHANNEL_ID_SESSION_SHIFT 32
/* Twice the window, because a sender may read a result before a receiver does. */
#define CHANNEL_SLOTS (2 * GSOCK_CHANNEL_WINDOW)
/* One peer for each bit of a rank. */
#define CHANNEL_PEERS 16

/* The first byte of a best-effort packet. */
enum packet_type { PACKET_DATA = 1, PACKET_REQUEST };

/* The ports of the program that embeds the type, in their order; see type.c. */
enum channel_port {
	PORT_MEMBER,
	PORT_STOPPED,
	PORT_IDLE,
	PORT_RECEIVED,
	PORT_SEEN,
	PORT_YES,
	PORT_NO,
	PORT_OPEN,
	PORT_CLOSING,
	PORT_CLOSED,
	PORT_FETCH,
	PORT_DROP,
	PORT_DELIVER,
};

/* A stored message, or an unread event. */
struct channel_msg {
	STAILQ_ENTRY(channel_msg) link;
	struct gsock_channel_event event;
};

/**
 * struct channel_stream - the messages of one sender in one session
 * @next: the stream of the next higher rank
 * @first: the number of the sender's first message
 * @dropped: the messages below this number have been freed
 * @passed: those below have been delivered, aborted or skipped
 * @accepted: those below have all arrived, or have been skipped
 * @seen: no message from this number on has arrived
 * @acked: the end of the stream's range in "received"
 * @requested: the missing messages below have been requested once
 * @slots: the messages from @dropped on, by number modulo the size
 *
 * The fields from @first to @seen are in ascending order.
 */
struct channel_stream {
	struct channel_stream *next;
	uint32_t first;
	uint32_t dropped;
	uint32_t passed;
	uint32_t accepted;
	uint32_t seen;
	uint32_t acked;
	uint32_t requested;
	struct channel_msg *slots[CHANNEL_SLOTS];
};

/**
 * struct gsock_channel - a member
 * @loop: the loop
 * @group: name of the group
 * @label: "AGGREGATION:TYPE"
 * @sock: the socket; NULL after a final error
 * @program: the program that embeds the type
 * @round: runs @program
 * @votes: the type has the input "yes" or "no"
 * @custom: the type is not from the standard library
 * @ack_ms: see struct gsock_channel_options
 * @error: the final error, or 0
 * @reason: describes @error; otherwise see gsock_channel_errmsg()
 * @suspended: the node has no quorum
 * @view: the id of the view; the epoch is 0 before the first
 * @view_members: its size
 * @view_rank: this member's rank in it
 * @view_sessions: the sessions that have begun in it
 * @self: this member
 * @peers: the members whose ranks differ from @view_rank in one bit
 * @npeers: their number
 * @sessions: counts the sessions of this member, for the ids of events
 * @members: of the session when it began, or 0 if this member is in none
 * @first: the number of this member's first message in the session
 * @quota: the most messages of one sender in the session
 * @stopped: this member sends no more in the session, and wants it to end
 * @streams: by rank; only those that have a message, or are known to have one
 * @own: this member's stream, or NULL
 * @events: the unread events
 * @nevents: their number
 * @progress: a message has been freed, or a session has begun, since the last @tick
 * @backoff: how often the delay of @retry has been doubled
 * @work: runs the streams and the round after a call of the user
 * @ack: pending while an acknowledgement is delayed
 * @retry: pending while a message is missing
 * @tick: pending while the member waits for others
 */
struct gsock_channel {
	struct gsock_loop *loop;
	char group[GROUP_NAME_MAX + 1];
	char label[GROUP_LABEL_MAX + 1];
	struct kit_sock *sock;
	struct gsock_flow_program *program;
	struct flow_round *round;
	bool votes;
	bool custom;
	uint32_t ack_ms;
	int error;
	char reason[FLOW_TEXT_MAX];
	bool suspended;
	struct group_view_id view;
	uint32_t view_members;
	uint32_t view_rank;
	uint16_t view_sessions;
	struct kit_addr self;
	struct kit_addr peers[CHANNEL_PEERS];
	unsigned int npeers;
	uint32_t sessions;
	uint32_t members;
	uint32_t first;
	uint32_t quota;
	bool stopped;
	struct channel_stream *streams;
	struct channel_stream *own;
	STAILQ_HEAD(, channel_msg) events;
	unsigned int nevents;
	bool progress;
	unsigned int backoff;
	struct kit_timer work;
	struct kit_timer ack;
	struct kit_timer retry;
	struct kit_timer tick;
};

static inline const struct gsock_flow_value *
channel_get(const struct gsock_channel *ch, enum channel_port port)
{
	return flow_value(flow_round_state(ch->round),
			  ch->program->flows[port]);
}

static inline int channel_set(struct gsock_channel *ch, enum channel_port port,
			      struct gsock_flow_value value)
{
	if (flow_equal(channel_get(ch, port), &value))
		return 0;
	return flow_round_set(ch->round, ch->program->flows[port], &value);
}

/* type.c: set @ch->program, @ch->votes and @ch->custom. An error sets gsock_loop_error(). */
int channel_compile(struct gsock_channel *ch,
		    const struct gsock_flow_program *type);

/* ---- stream.c ---- */

/* Return the stream of the message @number, or NULL if that is invalid or memory is short. */
struct channel_stream *channel_stream(struct gsock_channel *ch, int64_t number);
/* Return the message @number of @s if it is stored, or NULL. */
struct channel_msg *channel_find(const struct channel_stream *s,
				 uint32_t number);
/* Store the message @number, unless it is a duplicate or there is no room. */
int channel_store(struct gsock_channel *ch, struct channel_stream *s,
		  uint32_t number, const struct gsock_channel_event *event);
/* Append an event of @kind, with the message of @event, to the queue. */
int channel_emit(struct gsock_channel *ch,
		 const struct gsock_channel_event *event,
		 enum gsock_channel_kind kind);
/* Update the inputs of the type, and obey its outputs. @ack ends a delay of "received". */
int channel_advance(struct gsock_channel *ch, bool ack);
/* See gsock_channel_vote(). */
int channel_vote(struct gsock_channel *ch, uint32_t number, bool yes);
/* Free the messages of other senders that have not been accepted. */
void channel_discard(struct gsock_channel *ch);
void channel_free_streams(struct gsock_channel *ch);

/* ---- packet.c ---- */

/* Send the message @number to @to, or to all for NULL. No error is final. */
int channel_transmit(struct gsock_channel *ch, const struct kit_addr *to,
		     uint32_t number, const struct gsock_channel_event *event);
/* Request the missing messages of "fetch": those that are new in it, or @again all. */
void channel_fetch(struct gsock_channel *ch, bool again);
/* Read a message that does not belong to the rounds. An invalid one is ignored. */
int channel_read(struct gsock_channel *ch, const struct kit_msg *msg);

#endif /* FLOW_CHANNEL_H */
