/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The daemon's end of a ring buffer of libqb, which carries messages in one direction.
 *
 * The client can overwrite or truncate the two files of the buffer at any time. libqb's own
 * functions take sizes, positions, file names and the arguments of system calls from them,
 * so they are not used. Whatever the client does, these functions only return an error.
 */
#ifndef HOST_QUEUE_H
#define HOST_QUEUE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include "service/protocol.h"

/* The size of the data file: a multiple of any page size, with room for any message. */
#define QUEUE_BYTES (IPC_MESSAGE_MAX + (64 << 10))
/* The size to tell the client, which adds a margin and rounds up to QUEUE_BYTES. */
#define QUEUE_ANNOUNCED_BYTES (QUEUE_BYTES - 64)

struct queue_header;

/**
 * struct queue - one ring buffer, which the daemon either reads or writes
 * @link: in the list of all open queues, for the handler of SIGBUS
 * @header: the mapping of the header file, or NULL if the queue is not open
 * @words: the mapping of the data file
 * @position: the index of the next word to read or write. The client gets only a copy
 * @is_truncated: an access has failed, and private memory has replaced the files
 */
struct queue {
	LIST_ENTRY(queue) link;
	struct queue_header *header;
	uint32_t *words;
	uint32_t position;
	volatile bool is_truncated;
};

/* Prepare the process, which must have one thread. This takes over SIGBUS. */
void queue_setup(void);

/*
 * Create the files "@path-header" and "@path-data" for @owner, and map them into the zeroed
 * @queue. Only root may be able to write their directory. Return 0 or -errno. In either
 * case, queue_close() with the same @path removes them.
 */
int queue_open(struct queue *queue, const char *path,
	       const struct ucred *owner);
void queue_close(struct queue *queue, const char *path);

/* Return true if queue_read() has a message or an error to return. */
bool queue_is_readable(const struct queue *queue);
/* Copy the next message to @to. Return its length, or -EBADMSG if it is corrupt. */
ssize_t queue_read(struct queue *queue, void *to, size_t size);
/* Set the level of flow control, which the writing client checks before each message. */
void queue_set_flow_control(struct queue *queue, int32_t level);

/* Append a message. Return 0, -EAGAIN if there is no room, or -EBADMSG. */
int queue_write(struct queue *queue, const struct iovec *iov, int n);
/* Wake the threads of the client that wait for the messages written so far. */
void queue_wake_readers(struct queue *queue);

size_t iovec_len(const struct iovec *iov, int n);

#endif /* HOST_QUEUE_H */
