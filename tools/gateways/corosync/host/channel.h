/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The server's end of one connection of libqb's transport over shared memory.
 *
 * A client connects to a UNIX socket, and is given three ring buffers: for requests,
 * responses and events. For each request or event, its writer also sends one byte on the
 * socket, so that the reader can poll. Nothing here waits for the client.
 */
#ifndef HOST_CHANNEL_H
#define HOST_CHANNEL_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include "host/queue.h"

enum { BUFFER_REQUESTS, BUFFER_RESPONSES, BUFFER_EVENTS, N_BUFFERS };

/**
 * struct channel - a connection
 * @fd: the socket, which is nonblocking
 * @peer: the process that has connected
 * @greeting_len: bytes of the client's first message that have arrived
 * @directory: the directory of the buffers' files, or ""
 * @buffers: the buffers, after channel_establish()
 * @unannounced: events for which no byte has been sent yet
 */
struct channel {
	int fd;
	struct ucred peer;
	size_t greeting_len;
	char directory[64];
	struct queue buffers[N_BUFFERS];
	size_t unannounced;
};

/* Prepare the process. This takes over SIGALRM and SIGBUS, which other threads must block. */
void channel_setup(void);
/* Close a UNIX socket that clients can reach, which a plain close(2) could not do promptly. */
void channel_close_socket(int fd);

/*
 * The functions of type int return 0 or -errno. -EPIPE: the client has gone, or has sent a
 * descriptor.
 */

/* Give the accepted socket @fd to the zeroed @channel. It needs channel_close() in any case. */
int channel_open(struct channel *channel, int fd);

/* Read the client's first message. -EAGAIN: it is incomplete. */
int channel_read_greeting(struct channel *channel);
/* Respond to that message: with the buffers, or with the error @err. */
int channel_establish(struct channel *channel);
void channel_refuse(struct channel *channel, int err);
void channel_close(struct channel *channel);

/* Discard the bytes that announce requests. */
int channel_read_announcements(struct channel *channel);
bool channel_has_request(struct channel *channel);
/* Copy the next request to @to. Return its length, or -errno if it is unreadable. */
ssize_t channel_read_request(struct channel *channel, void *to, size_t size);
/* Make the client's multicasts fail with CS_ERR_TRY_AGAIN, or permit them again. */
void channel_set_congested(struct channel *channel, bool is_congested);

/* Write a response or an event. -EAGAIN: its buffer is full. -EBADMSG: it is corrupt. */
int channel_write(struct channel *channel, int buffer, const struct iovec *iov,
		  int n);
/* Send the bytes for the events written so far. Those that do not fit remain to be sent. */
int channel_announce_events(struct channel *channel);

#endif /* HOST_CHANNEL_H */
