// SPDX-License-Identifier: GPL-2.0
/*
 * The server's end of a libqb connection; see channel.h. The ring buffers are libqb's, but
 * its server, qb_ipcs, is not used. That can only throttle all clients of a service at
 * once, and waits without a limit for the byte of a client that is stopped in mid-request.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include <qb/qbipcs.h>
#include "host/channel.h"
#include "service/protocol.h"

/* The libraries set their threshold so that this level of flow control stops multicasts. */
#define FLOW_CONTROL_MULTICASTS 2

/* The first messages of the client and the server, as in libqb 1 and 2. */
struct greeting {
	struct qb_ipc_request_header header;
	uint32_t buffer_size;
};

struct greeting_response {
	struct qb_ipc_response_header header;
	int32_t transport;
	uint32_t buffer_size;
	intptr_t unused;
	char paths[N_BUFFERS][PATH_MAX];
};

size_t iovec_len(const struct iovec *iov, int n)
{
	size_t len = 0;

	for (int i = 0; i < n; i++)
		len += iov[i].iov_len;
	return len;
}

void iovec_copy(void *to, const struct iovec *iov, int n)
{
	for (int i = 0; i < n; i++)
		if (iov[i].iov_len)
			to = mempcpy(to, iov[i].iov_base, iov[i].iov_len);
}

/* ---- the handshake ---- */

/* Return the number of bytes read, or -errno. */
static ssize_t read_socket(struct channel *channel, void *to, size_t size)
{
	ssize_t len = recv(channel->fd, to, size, 0);

	if (len > 0)
		return len;
	return len < 0 && errno == EAGAIN ? -EAGAIN : -EPIPE;
}

/* Its content does not matter: the size of the buffers is not the client's choice. */
int channel_read_greeting(struct channel *channel)
{
	struct greeting greeting;
	ssize_t len = read_socket(channel, &greeting,
				  sizeof(greeting) - channel->greeting_len);

	if (len < 0)
		return len;

	channel->greeting_len += len;
	return channel->greeting_len < sizeof(greeting) ? -EAGAIN : 0;
}

static int send_response(struct channel *channel,
			 struct greeting_response *response, int err)
{
	response->header.id = QB_IPC_MSG_AUTHENTICATE;
	response->header.size = sizeof(*response);
	response->header.error = err;

	/* The socket's buffer is empty, and much larger. */
	if (send(channel->fd, response, sizeof(*response), MSG_NOSIGNAL) !=
	    sizeof(*response))
		return -EPIPE;
	return 0;
}

void channel_refuse(struct channel *channel, int err)
{
	struct greeting_response response;

	memset(&response, 0, sizeof(response));
	send_response(channel, &response, err);
}

static int create_buffer(struct channel *channel, int index, const char *path)
{
	uint32_t flags = QB_RB_FLAG_CREATE | QB_RB_FLAG_SHARED_PROCESS;

	/* The word that is shared besides the data has the level of flow control. */
	channel->buffers[index] =
		qb_rb_open(path, IPC_MESSAGE_MAX, flags, sizeof(int32_t));
	if (!channel->buffers[index])
		return -errno;

	return qb_rb_chown(channel->buffers[index], channel->peer.uid,
			   channel->peer.gid);
}

static int create_buffers(struct channel *channel, const char *service,
			  char paths[N_BUFFERS][PATH_MAX])
{
	static const char *const names[N_BUFFERS] = { "request", "response",
						      "event" };
	int err;

	snprintf(channel->directory, sizeof(channel->directory),
		 "/dev/shm/qb-%d-%d-%d-XXXXXX", getpid(), channel->peer.pid,
		 channel->fd);
	if (!mkdtemp(channel->directory)) {
		*channel->directory = '\0';
		return -errno;
	}

	for (int i = 0; i < N_BUFFERS; i++) {
		snprintf(paths[i], PATH_MAX, "%s/qb-%s-%s", channel->directory,
			 names[i], service);
		err = create_buffer(channel, i, paths[i]);
		if (err)
			return err;
	}

	/* Only now may the client change the directory. It cleans up if the daemon dies. */
	if (chown(channel->directory, channel->peer.uid, channel->peer.gid))
		return -errno;
	return 0;
}

int channel_establish(struct channel *channel, const char *service)
{
	struct greeting_response response;
	int err;

	memset(&response, 0, sizeof(response));
	response.transport = QB_IPC_SHM;
	response.buffer_size = IPC_MESSAGE_MAX;

	err = create_buffers(channel, service, response.paths);
	if (err) {
		channel_refuse(channel, err);
		return err;
	}
	return send_response(channel, &response, 0);
}

void channel_close(struct channel *channel)
{
	shutdown(channel->fd, SHUT_RDWR);
	close(channel->fd);

	for (int i = 0; i < N_BUFFERS; i++)
		qb_rb_close(channel->buffers[i]);
	if (*channel->directory)
		rmdir(channel->directory);
}

/* ---- requests ---- */

int channel_read_announcements(struct channel *channel)
{
	char bytes[1024];
	ssize_t len = read_socket(channel, bytes, sizeof(bytes));

	return len == -EPIPE ? -EPIPE : 0;
}

bool channel_has_request(struct channel *channel)
{
	return qb_rb_chunks_used(channel->buffers[BUFFER_REQUESTS]) > 0;
}

ssize_t channel_read_request(struct channel *channel, void *to, size_t size)
{
	return qb_rb_chunk_read(channel->buffers[BUFFER_REQUESTS], to, size, 0);
}

void channel_set_congested(struct channel *channel, bool is_congested)
{
	int32_t *level =
		qb_rb_shared_user_data_get(channel->buffers[BUFFER_REQUESTS]);

	__atomic_store_n(level, is_congested ? FLOW_CONTROL_MULTICASTS : 0,
			 __ATOMIC_RELEASE);
}

/* ---- responses and events ---- */

int channel_write(struct channel *channel, int buffer, const struct iovec *iov,
		  int n)
{
	size_t len = iovec_len(iov, n);
	void *chunk = qb_rb_chunk_alloc(channel->buffers[buffer], len);

	if (!chunk)
		return -EAGAIN;

	iovec_copy(chunk, iov, n);
	qb_rb_chunk_commit(channel->buffers[buffer], len);
	if (buffer == BUFFER_EVENTS)
		channel->unannounced++;
	return 0;
}

int channel_announce_events(struct channel *channel)
{
	static const char bytes[4096];

	while (channel->unannounced) {
		ssize_t len = send(channel->fd, bytes,
				   MIN(channel->unannounced, sizeof(bytes)),
				   MSG_NOSIGNAL);

		if (len < 0)
			return errno == EAGAIN ? 0 : -EPIPE;
		channel->unannounced -= len;
	}
	return 0;
}
