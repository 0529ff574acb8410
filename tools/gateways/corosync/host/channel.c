// SPDX-License-Identifier: GPL-2.0
/*
 * The server's end of a libqb connection; see channel.h. libqb's server, qb_ipcs, is not
 * used. It trusts the memory that it shares, can only throttle all clients of a service at
 * once, and waits without a limit for the byte of a client that is stopped in mid-request.
 */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>
#include <qb/qbipcs.h>
#include "host/channel.h"
#include "service/protocol.h"

/* The libraries set their threshold so that this level of flow control stops multicasts. */
#define FLOW_CONTROL_MULTICASTS 2

/* How soon a close is interrupted, and how often again if that was too soon. */
#define CLOSE_TIMEOUT_US 100
#define CLOSE_RETRY_US 2000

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

/* ---- the socket ---- */

/*
 * Any user can attach descriptors to the bytes on a socket. The kernel releases them in the
 * process that reads these bytes or closes the socket, and the release of a TCP socket with
 * SO_LINGER blocks for as long as its owner likes, unless a signal is pending. So such bytes
 * are never read, and a timer interrupts each close.
 */
static void on_alarm(int number)
{
}

void channel_setup(void)
{
	const struct sigaction action = {
		.sa_handler = on_alarm,
		.sa_flags = SA_RESTART,
	};
	sigset_t alarm;

	sigaction(SIGALRM, &action, NULL);
	sigemptyset(&alarm);
	sigaddset(&alarm, SIGALRM);
	sigprocmask(SIG_UNBLOCK, &alarm, NULL);
	queue_setup();
}

void channel_close_socket(int fd)
{
	static const struct itimerval stopped, running = {
		.it_value.tv_usec = CLOSE_TIMEOUT_US,
		.it_interval.tv_usec = CLOSE_RETRY_US,
	};

	setitimer(ITIMER_REAL, &running, NULL);
	close(fd);
	setitimer(ITIMER_REAL, &stopped, NULL);
}

int channel_open(struct channel *channel, int fd)
{
	socklen_t len = sizeof(channel->peer);
	const int on = 1;

	/* A read would discard an urgent byte with its descriptors, which no peek has shown. */
	channel->fd = fd;
	if (setsockopt(fd, SOL_SOCKET, SO_OOBINLINE, &on, sizeof(on)) ||
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &channel->peer, &len))
		return -errno;
	return 0;
}

/* Return the number of bytes read, or -errno. */
static ssize_t read_socket(struct channel *channel, void *to, size_t size)
{
	struct iovec iov = { to, size };
	struct msghdr message = { .msg_iov = &iov, .msg_iovlen = 1 };
	ssize_t len = recvmsg(channel->fd, &message, MSG_PEEK);
	bool has_descriptors = message.msg_flags & MSG_CTRUNC;

	if (has_descriptors)
		return -EPIPE;

	if (len > 0)
		len = recv(channel->fd, to, len, 0);
	if (len > 0)
		return len;
	return len < 0 && errno == EAGAIN ? -EAGAIN : -EPIPE;
}

/* ---- the handshake ---- */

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

static const char *buffer_path(const struct channel *channel, int buffer,
			       char path[PATH_MAX])
{
	static const char *const names[N_BUFFERS] = { "request", "response",
						      "event" };

	snprintf(path, PATH_MAX, "%s/qb-%s", channel->directory, names[buffer]);
	return path;
}

/*
 * The client gets the files, but not their directory, in which it could plant links for
 * the daemon to follow. If the daemon dies, libqb truncates the files that it cannot remove.
 */
static int create_buffers(struct channel *channel,
			  char paths[N_BUFFERS][PATH_MAX])
{
	int err;

	snprintf(channel->directory, sizeof(channel->directory),
		 "/dev/shm/qb-%d-%d-%d-XXXXXX", getpid(), channel->peer.pid,
		 channel->fd);
	if (!mkdtemp(channel->directory)) {
		*channel->directory = '\0';
		return -errno;
	}

	for (int i = 0; i < N_BUFFERS; i++) {
		err = queue_open(&channel->buffers[i],
				 buffer_path(channel, i, paths[i]),
				 &channel->peer);
		if (err)
			return err;
	}
	return chmod(channel->directory, 0711) ? -errno : 0;
}

int channel_establish(struct channel *channel)
{
	struct greeting_response response;
	int err;

	memset(&response, 0, sizeof(response));
	response.transport = QB_IPC_SHM;
	response.buffer_size = QUEUE_ANNOUNCED_BYTES;

	err = create_buffers(channel, response.paths);
	if (err) {
		channel_refuse(channel, err);
		return err;
	}
	return send_response(channel, &response, 0);
}

void channel_close(struct channel *channel)
{
	char path[PATH_MAX];

	shutdown(channel->fd, SHUT_RDWR);
	channel_close_socket(channel->fd);
	if (!*channel->directory)
		return;

	for (int i = 0; i < N_BUFFERS; i++)
		queue_close(&channel->buffers[i],
			    buffer_path(channel, i, path));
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
	return queue_is_readable(&channel->buffers[BUFFER_REQUESTS]);
}

ssize_t channel_read_request(struct channel *channel, void *to, size_t size)
{
	return queue_read(&channel->buffers[BUFFER_REQUESTS], to, size);
}

void channel_set_congested(struct channel *channel, bool is_congested)
{
	queue_set_flow_control(&channel->buffers[BUFFER_REQUESTS],
			       is_congested ? FLOW_CONTROL_MULTICASTS : 0);
}

/* ---- responses and events ---- */

int channel_write(struct channel *channel, int buffer, const struct iovec *iov,
		  int n)
{
	int err = queue_write(&channel->buffers[buffer], iov, n);

	if (err)
		return err;

	if (buffer == BUFFER_EVENTS)
		channel->unannounced++;
	else
		queue_wake_readers(&channel->buffers[buffer]);
	return 0;
}

int channel_announce_events(struct channel *channel)
{
	static const char bytes[4096];

	if (channel->unannounced)
		queue_wake_readers(&channel->buffers[BUFFER_EVENTS]);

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
