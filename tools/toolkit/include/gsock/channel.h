/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Typed channels: multicast whose guarantees are a program of gsock-flow(7). See
 * gsock-channel(3), and <gsock/loop.h> for conventions.
 *
 * A channel has no callback. After each gsock_loop_step(), call gsock_channel_recv()
 * until it fails, and repeat a gsock_channel_send() that has failed with -EAGAIN.
 *
 * Experimental: any release may change this interface. Link with libgsock-experimental.
 */
#ifndef GSOCK_CHANNEL_H
#define GSOCK_CHANNEL_H

#include <stddef.h>
#include <gsock/flow.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Bytes in a message. */
#define GSOCK_CHANNEL_MSG_MAX 1000
/* Messages of one sender that can be pending; see gsock_channel_pending(). */
#define GSOCK_CHANNEL_WINDOW 128
/* Unread events at which a member stops accepting messages. */
#define GSOCK_CHANNEL_QUEUE 1024

/* A member of a channel. */
struct gsock_channel;

/**
 * struct gsock_channel_options - settings of a member; 0 is the default
 * @aggregation: enum gsock_flow_aggregation, which must be equal at all members
 * @ack_ms: acknowledge messages up to this many milliseconds late, or when half a
 *	window has arrived. This saves control messages, and delays whatever the type
 *	derives from "received".
 */
struct gsock_channel_options {
	uint32_t aggregation;
	uint32_t ack_ms;
};

/**
 * enum gsock_channel_kind - what an event reports
 * @GSOCK_CHANNEL_DELIVER: a message is delivered
 * @GSOCK_CHANNEL_VOTE: a message needs gsock_channel_vote(). Only a type with the input
 *	"yes" or "no" has this event, which precedes the message's delivery or abort.
 * @GSOCK_CHANNEL_ABORT: the type has dropped a message without delivering it
 * @GSOCK_CHANNEL_GAP: the other members have continued without this one, which joins
 *	again. It has missed messages, and will not learn the outcome of its pending
 *	messages and of its votes. The other fields of the event are 0.
 */
enum gsock_channel_kind {
	GSOCK_CHANNEL_DELIVER,
	GSOCK_CHANNEL_VOTE,
	GSOCK_CHANNEL_ABORT,
	GSOCK_CHANNEL_GAP,
};

/**
 * struct gsock_channel_event - an event, usually with a message
 * @id: identifies the message among the events of this member
 * @kind: enum gsock_channel_kind
 * @own: 1 if this member has sent the message, and otherwise 0
 * @node: the node id of the sender
 * @port: its port, as in group(7)
 * @len: bytes in @data
 * @data: the message
 */
struct gsock_channel_event {
	uint64_t id;
	uint32_t kind;
	uint32_t own;
	uint32_t node;
	uint32_t port;
	uint32_t len;
	uint8_t data[GSOCK_CHANNEL_MSG_MAX];
};

/**
 * gsock_channel_open() - start to join a channel, which is created if necessary
 * @loop: the loop
 * @name: the channel; any string but ""
 * @type: "best_effort", "reliable", "atomic", "transactional" or a program of the
 *	caller's, from gsock_flow_compile(). The caller may free it after this call.
 * @options: the settings, or NULL for the defaults
 * @channel: receives the member, which the caller frees
 *
 * Return: 0; -EINVAL, also if @type lacks the ports of a type; -ENOMEM;
 * an error of bind(2).
 */
int gsock_channel_open(struct gsock_loop *loop, const char *name,
		       const struct gsock_flow_program *type,
		       const struct gsock_channel_options *options,
		       struct gsock_channel **channel);

/**
 * gsock_channel_members() - count the members to which a message is addressed
 * @channel: the member
 *
 * Return: their number, including the caller; 0 while the caller is joining; or a final
 * error, which also sets gsock_loop_error(). -EPROTOTYPE: the channel has another type
 * or aggregation. -ECONNRESET: evicted. -EACCES: the group's mode excludes the caller.
 * -EPERM: its owner is not trusted. -ENOMEM.
 */
int gsock_channel_members(struct gsock_channel *channel);

/**
 * gsock_channel_send() - send a message to all members, including the caller
 * @channel: the member
 * @data: the message, which is copied
 * @len: bytes in @data, from 0 to GSOCK_CHANNEL_MSG_MAX
 *
 * Return: 0; -EAGAIN while the window is full or the members change; -EMSGSIZE; -EUSERS
 * if GSOCK_FLOW_RANGES_MAX members are older than the caller; or a final error, in which
 * case the message may have been sent.
 */
int gsock_channel_send(struct gsock_channel *channel, const void *data,
		       size_t len);

/**
 * gsock_channel_pending() - count the caller's messages that the type has not dropped
 * @channel: the member
 *
 * To be sure that the messages arrive, wait for 0 before gsock_channel_free(). A gap
 * and a final error also lead to 0, so then read all events.
 *
 * Return: 0 to GSOCK_CHANNEL_WINDOW.
 */
unsigned int gsock_channel_pending(const struct gsock_channel *channel);

/**
 * gsock_channel_recv() - take the next event; a member that only sends must do so too
 * @channel: the member
 * @event: receives the event
 *
 * Return: 0; -EAGAIN if there is none; after the last event, a final error.
 */
int gsock_channel_recv(struct gsock_channel *channel,
		       struct gsock_channel_event *event);

/**
 * gsock_channel_vote() - vote on a message, at any time and in any order
 * @channel: the member
 * @id: from a GSOCK_CHANNEL_VOTE event. Only the first vote on a message counts, and a
 *	vote on a message that has been dropped is ignored.
 * @yes: 0 for no, and any other value for yes
 *
 * Return: 0, or a final error.
 */
int gsock_channel_vote(struct gsock_channel *channel, uint64_t id, int yes);

/**
 * gsock_channel_errmsg() - describe a wait that has lasted for a second or more
 * @channel: the member
 *
 * Return: the condition and its remedy as one line, or "". The string belongs to
 * @channel, and changes with the steps of the loop.
 */
const char *gsock_channel_errmsg(const struct gsock_channel *channel);

/**
 * gsock_channel_free() - leave at once, as if the process had crashed
 * @channel: the member, or NULL
 */
void gsock_channel_free(struct gsock_channel *channel);

#ifdef __cplusplus
}
#endif

#endif /* GSOCK_CHANNEL_H */
