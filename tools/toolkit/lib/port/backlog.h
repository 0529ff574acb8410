/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The backlog of a socket, for both implementations of the port; see kit_send(). */
#ifndef KIT_BACKLOG_H
#define KIT_BACKLOG_H

#include "port/port.h"

/**
 * struct backlog_msg - a message that the kernel has not accepted yet
 * @link: in @queue
 * @queue: the queue of its destination
 * @dest: as passed to kit_send(); @dest.to points into @queue
 * @len: bytes in @data
 * @data: the payload
 */
struct backlog_msg {
	TAILQ_ENTRY(backlog_msg) link;
	struct backlog_queue *queue;
	struct kit_dest dest;
	size_t len;
	char data[];
};

/**
 * struct backlog_queue - the messages for one destination; never empty
 * @link: in backlog.queues
 * @to: the destination; zero for the queue of the multicasts and anycasts
 * @msgs: the messages, oldest first
 * @bytes: their size, including struct backlog_msg
 * @reply_bytes: the part of @bytes that belongs to replies
 * @refused: the kernel has refused the first message in the current round
 */
struct backlog_queue {
	TAILQ_ENTRY(backlog_queue) link;
	struct kit_addr to;
	TAILQ_HEAD(, backlog_msg) msgs;
	size_t bytes;
	size_t reply_bytes;
	bool refused;
};

/**
 * struct backlog - the messages that wait in a socket
 * @queues: in the order of their next turn
 * @nqueues: their number
 *
 * The port sends the backlog in rounds. The destinations take turns, one message at a
 * time, and each drops out of the round when the kernel refuses its message.
 */
struct backlog {
	TAILQ_HEAD(, backlog_queue) queues;
	unsigned int nqueues;
};

void backlog_init(struct backlog *b);
/* Drop all messages. */
void backlog_clear(struct backlog *b);
/* Return the bytes that wait for @to, or with NULL, those of multicasts and anycasts. */
size_t backlog_bytes(const struct backlog *b, const struct kit_addr *to);
/* Append a copy of a message. Return 0, -EMSGSIZE, -ENOBUFS or -ENOMEM. */
int backlog_add(struct backlog *b, const struct kit_dest *dest,
		const void *data, size_t len);
/* Drop the query @id. Return false if it is not in the backlog. */
bool backlog_cancel(struct backlog *b, uint32_t id);

/* Give every destination a turn, also those that were refused in the last round. */
void backlog_begin_round(struct backlog *b);
/* Return the message whose turn it is, or NULL at the end of the round. */
struct backlog_msg *backlog_next(const struct backlog *b);
/* End the turn of @msg, which stays if it was @refused, and is otherwise freed. */
void backlog_end_turn(struct backlog *b, struct backlog_msg *msg, bool refused);

#endif /* KIT_BACKLOG_H */
