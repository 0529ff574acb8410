// SPDX-License-Identifier: GPL-2.0
/*
 * The connections of clients; see server.h. No client can delay another: each gets a
 * limited number of requests and a limited time in a turn, and events wait in a queue if
 * it does not read.
 *
 * A connection is freed only by server_flush() and when one is accepted, so the services
 * can end any of them at any time.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/un.h>
#include <unistd.h>
#include "host/channel.h"
#include "host/clock.h"
#include "host/server.h"

/* If more bytes of events are queued, the client that has the most is disconnected. */
#define QUEUED_MAX (256 << 20)
/* For a user other than root. Each connection takes over 3 MiB of locked memory. */
#define CLIENTS_PER_USER_MAX 64
#define REQUESTS_PER_TURN 128
/* The cost of a request depends on the trackers and members that it concerns. */
#define TURN_MS 1
#define ACCEPTS_PER_TURN 4

/* Nothing tells that a client has read events, so a queue is retried at these intervals. */
#define RETRY_MIN_MS 1
#define RETRY_MAX_MS 64
#define ACCEPT_RETRY_MS 100
#define LOG_INTERVAL_MS 1000

/* With this file, libqb's clients look for sockets in a directory. */
#define LIBQB_SWITCH "/etc/libqb/force-filesystem-sockets"

struct event {
	STAILQ_ENTRY(event) link;
	size_t len;
	char data[];
};

/**
 * struct connection - a connection to a service
 * @client: the services' part, which is valid if @is_established
 * @link: in the server's list
 * @server: the server
 * @service: the service
 * @channel: the transport
 * @refusal: the -errno with which it will be refused, or 0
 * @is_established: the handshake has succeeded
 * @has_hung_up: the client has gone, but its last requests are still served
 * @has_ended: it is about to be freed
 * @poll_index: its entry in the array for poll(), or 0 if it has none
 * @events: events that do not fit into the channel
 * @queued: their size in bytes
 * @retry_ms: the interval at which they are retried
 */
struct connection {
	struct client client;
	TAILQ_ENTRY(connection) link;
	struct server *server;
	enum service_id service;
	struct channel channel;
	int refusal;
	bool is_established;
	bool has_hung_up;
	bool has_ended;
	unsigned int poll_index;
	STAILQ_HEAD(, event) events;
	size_t queued;
	int retry_ms;
};

static struct connection *connection_of(struct client *client)
{
	return (struct connection *)client;
}

/* ---- the end of a connection ---- */

/* Any user can provoke these messages, so their rate is limited. */
static void log_client(struct connection *conn, const char *action,
		       const char *reason)
{
	struct server *server = conn->server;

	if (server->now < server->log_at)
		return;

	server->log_at = server->now + LOG_INTERVAL_MS;
	log_warning("%s process %d of user %u, a client of %s: %s", action,
		    conn->channel.peer.pid, conn->channel.peer.uid,
		    service_name(conn->service), reason);
}

static void free_first_event(struct connection *conn)
{
	struct event *event = STAILQ_FIRST(&conn->events);
	size_t size = sizeof(*event) + event->len;

	STAILQ_REMOVE_HEAD(&conn->events, link);
	conn->queued -= size;
	conn->server->queued -= size;
	free(event);
}

static void discard_events(struct connection *conn)
{
	while (!STAILQ_EMPTY(&conn->events))
		free_first_event(conn);
}

static void end_connection(struct connection *conn, const char *reason)
{
	if (!conn->has_ended)
		log_client(conn, "disconnecting", reason);
	conn->has_ended = true;
	discard_events(conn);
}

static void hang_up(struct connection *conn)
{
	conn->has_hung_up = true;
	discard_events(conn);
}

static void free_connection(struct connection *conn)
{
	struct server *server = conn->server;

	conn->has_ended = true;
	if (conn->is_established)
		daemon_disconnect(&conn->client);
	discard_events(conn);
	channel_close(&conn->channel);

	if (conn->refusal)
		server->n_refused--;
	else
		server->n_clients--;
	TAILQ_REMOVE(&server->connections, conn, link);
	free(conn);
}

void server_disconnect(struct client *client, const char *reason)
{
	end_connection(connection_of(client), reason);
}

/* ---- responses and events ---- */

static bool is_listening(const struct connection *conn)
{
	return conn->is_established && !conn->has_ended && !conn->has_hung_up;
}

/* Return false if the buffer has no room, or is corrupt, which ends the connection. */
static bool try_write(struct connection *conn, int buffer,
		      const struct iovec *iov, int n)
{
	int err = channel_write(&conn->channel, buffer, iov, n);

	if (err == -EBADMSG)
		end_connection(conn, "it has corrupted the shared memory");
	return !err;
}

void server_respond(struct client *client, const struct iovec *iov, int n)
{
	struct connection *conn = connection_of(client);

	if (is_listening(conn) && !try_write(conn, BUFFER_RESPONSES, iov, n))
		end_connection(conn, "it does not read its responses");
}

static void end_slowest(struct server *server)
{
	struct connection *slowest = TAILQ_FIRST(&server->connections), *conn;

	TAILQ_FOREACH(conn, &server->connections, link)
		if (conn->queued > slowest->queued)
			slowest = conn;

	/* This happens seldom, and the administrator must learn of it. */
	server->log_at = 0;
	end_connection(slowest, "it does not read its events");
}

static void queue_event(struct connection *conn, const struct iovec *iov, int n)
{
	size_t len = iovec_len(iov, n);
	size_t size = sizeof(struct event) + len;
	struct event *event = resize(NULL, size);
	struct server *server = conn->server;
	char *end = event->data;

	event->len = len;
	for (int i = 0; i < n; i++)
		if (iov[i].iov_len)
			end = mempcpy(end, iov[i].iov_base, iov[i].iov_len);

	STAILQ_INSERT_TAIL(&conn->events, event, link);
	conn->queued += size;
	server->queued += size;

	while (server->queued > QUEUED_MAX)
		end_slowest(server);
}

void server_notify(struct client *client, const struct iovec *iov, int n)
{
	struct connection *conn = connection_of(client);

	if (!is_listening(conn))
		return;

	if (STAILQ_EMPTY(&conn->events) &&
	    try_write(conn, BUFFER_EVENTS, iov, n))
		return;
	if (!conn->has_ended)
		queue_event(conn, iov, n);
}

static void flush_events(struct connection *conn)
{
	struct event *event;

	conn->retry_ms = MIN(2 * conn->retry_ms, RETRY_MAX_MS);
	while ((event = STAILQ_FIRST(&conn->events))) {
		struct iovec iov = { event->data, event->len };

		if (!try_write(conn, BUFFER_EVENTS, &iov, 1))
			break;
		free_first_event(conn);
		conn->retry_ms = RETRY_MIN_MS;
	}
	if (!event)
		conn->retry_ms = RETRY_MIN_MS;

	if (channel_announce_events(&conn->channel))
		hang_up(conn);
}

static bool has_request(struct connection *conn)
{
	return conn->is_established && !conn->has_ended &&
	       channel_has_request(&conn->channel);
}

void server_flush(struct server *server)
{
	struct connection *conn, *next;

	/* This may cause events for other clients, so it comes first. */
	for (conn = TAILQ_FIRST(&server->connections); conn; conn = next) {
		next = TAILQ_NEXT(conn, link);
		if (conn->has_ended ||
		    (conn->has_hung_up && !has_request(conn)))
			free_connection(conn);
	}

	TAILQ_FOREACH(conn, &server->connections, link)
		if (is_listening(conn))
			flush_events(conn);
}

/* ---- requests ---- */

static void serve_requests(struct connection *conn)
{
	void *request = conn->server->request;
	struct client *client = &conn->client;
	bool is_congested = false;
	int64_t now, end = 0;
	ssize_t len;

	for (int i = 0; i < REQUESTS_PER_TURN && has_request(conn); i++) {
		now = now_ms();
		if (!i)
			end = now + TURN_MS;
		if (now > end)
			break;

		is_congested = client_is_throttled(client);
		if (is_congested)
			break;

		/* Before the response, so that the next request is not refused. */
		channel_set_congested(&conn->channel, false);
		len = channel_read_request(&conn->channel, request,
					   IPC_MESSAGE_MAX);
		if (len < 0)
			end_connection(conn, "its request is unreadable");
		else
			daemon_request(client, request, len, now);
	}

	/*
	 * libcpg gives up a message if it is refused between two fragments. It waits for
	 * each of them, so it is never refused if that happens only behind a request.
	 */
	if (is_congested)
		channel_set_congested(&conn->channel, true);
}

static void shake_hands(struct connection *conn)
{
	int err = channel_read_greeting(&conn->channel);

	if (err == -EAGAIN)
		return;

	if (!err && conn->refusal) {
		err = conn->refusal;
		channel_refuse(&conn->channel, err);
	} else if (!err) {
		err = channel_establish(&conn->channel);
	}

	if (err) {
		if (err != -EPIPE)
			log_client(conn, "refusing", strerror(-err));
		conn->has_ended = true;
		return;
	}
	daemon_connect(conn->server->daemon, &conn->client, conn->service);
	conn->is_established = true;
}

static void run_connection(struct connection *conn, int revents)
{
	bool is_readable = revents & ~POLLOUT;

	if (!conn->is_established) {
		if (is_readable)
			shake_hands(conn);
		return;
	}

	if (is_readable && channel_read_announcements(&conn->channel))
		hang_up(conn);
	serve_requests(conn);
}

/* ---- new connections ---- */

static void free_oldest_refused(struct server *server)
{
	struct connection *conn = TAILQ_FIRST(&server->connections);

	while (!conn->refusal)
		conn = TAILQ_NEXT(conn, link);
	free_connection(conn);
}

static bool has_room_for(const struct server *server, uid_t uid)
{
	const struct connection *conn;
	unsigned int n = 0;

	TAILQ_FOREACH(conn, &server->connections, link)
		if (!conn->refusal && conn->channel.peer.uid == uid)
			n++;

	return server->n_clients < CLIENTS_MAX &&
	       (uid == 0 || n < CLIENTS_PER_USER_MAX);
}

static void add_connection(struct server *server, enum service_id service,
			   int fd)
{
	struct connection *conn = zalloc(sizeof(*conn));
	const struct ucred *peer = &conn->channel.peer;

	conn->server = server;
	conn->service = service;
	conn->retry_ms = RETRY_MIN_MS;
	STAILQ_INIT(&conn->events);

	if (channel_open(&conn->channel, fd) ||
	    !daemon_admits(server->daemon, peer->uid, peer->gid))
		conn->refusal = -EACCES;
	else if (!has_room_for(server, peer->uid))
		conn->refusal = -EMFILE;

	if (conn->refusal && server->n_refused == REFUSED_MAX)
		free_oldest_refused(server);
	if (conn->refusal)
		server->n_refused++;
	else
		server->n_clients++;
	TAILQ_INSERT_TAIL(&server->connections, conn, link);
}

static void accept_connections(struct server *server, enum service_id service)
{
	for (int i = 0; i < ACCEPTS_PER_TURN; i++) {
		int fd = accept4(server->listeners[service], NULL, NULL,
				 SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (fd < 0) {
			/* The socket stays readable while descriptors are lacking. */
			if (errno != EAGAIN)
				server->accept_at =
					server->now + ACCEPT_RETRY_MS;
			return;
		}
		add_connection(server, service, fd);
	}
}

/* ---- the event loop ---- */

/* Return true if @conn has work that no event of its socket will announce. */
static bool has_work(struct connection *conn)
{
	if (has_request(conn))
		return !client_is_throttled(&conn->client);
	return conn->has_ended || conn->has_hung_up;
}

unsigned int server_poll_fds(struct server *server, struct pollfd *fds,
			     int64_t *deadline)
{
	bool accepts = server->now >= server->accept_at;
	struct connection *conn;
	unsigned int n;

	for (n = 0; n < N_SERVICES; n++)
		fds[n] = (struct pollfd){
			.fd = accepts ? server->listeners[n] : -1,
			.events = POLLIN,
		};
	if (!accepts)
		*deadline = MIN(*deadline, server->accept_at);

	TAILQ_FOREACH(conn, &server->connections, link) {
		if (has_work(conn))
			*deadline = MIN(*deadline, server->now);
		if (!STAILQ_EMPTY(&conn->events))
			*deadline =
				MIN(*deadline, server->now + conn->retry_ms);

		conn->poll_index = 0;
		if (conn->has_hung_up)
			continue;
		conn->poll_index = n;
		fds[n++] = (struct pollfd){
			.fd = conn->channel.fd,
			.events = conn->channel.unannounced ? POLLIN | POLLOUT :
							      POLLIN,
		};
	}
	return n;
}

void server_run(struct server *server, const struct pollfd *fds, int64_t now)
{
	struct connection *conn;

	server->now = now;
	TAILQ_FOREACH(conn, &server->connections, link)
		run_connection(conn, conn->poll_index ?
					     fds[conn->poll_index].revents :
					     0);

	for (int service = 0; service < N_SERVICES; service++)
		if (fds[service].revents)
			accept_connections(server, service);
}

/* libqb uses an abstract address, and pads it with zeros to the full size. */
static struct sockaddr_un address_of(const char *name)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };

	strcpy(address.sun_path + 1, name);
	return address;
}

static int listen_on(const char *name)
{
	struct sockaddr_un address = address_of(name);
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int err;

	if (fd < 0)
		return -errno;

	if (bind(fd, (struct sockaddr *)&address, sizeof(address)) ||
	    listen(fd, SOMAXCONN)) {
		err = -errno;
		close(fd);
		return err;
	}
	return fd;
}

/* Any user can bind an abstract address, and so keep the daemon from starting. */
static void log_listen_error(const char *name, int err)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct sockaddr_un address = address_of(name);
	struct ucred holder = {};
	socklen_t len = sizeof(holder);

	if (!connect(fd, (struct sockaddr *)&address, sizeof(address)))
		getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &holder, &len);
	channel_close_socket(fd);

	if (err != -EADDRINUSE)
		log_error("cannot serve %s: %s", name, strerror(-err));
	else if (holder.uid)
		log_error("cannot serve %s: process %d of user %u has taken "
			  "the socket; end it",
			  name, holder.pid, holder.uid);
	else
		log_error("cannot serve %s: the socket is in use; is Corosync "
			  "running? See ss -xap",
			  name);
}

bool server_start(struct server *server, struct daemon *daemon)
{
	*server = (struct server){ .daemon = daemon };
	TAILQ_INIT(&server->connections);

	if (!access(LIBQB_SWITCH, F_OK)) {
		log_error("sockets in the file system are not supported; "
			  "remove " LIBQB_SWITCH);
		return false;
	}

	channel_setup();
	for (int service = 0; service < N_SERVICES; service++) {
		int fd = listen_on(service_name(service));

		if (fd < 0) {
			log_listen_error(service_name(service), fd);
			while (service--)
				channel_close_socket(
					server->listeners[service]);
			return false;
		}
		server->listeners[service] = fd;
	}

	server->request = zalloc(IPC_MESSAGE_MAX);
	return true;
}

void server_disconnect_all(struct server *server)
{
	while (!TAILQ_EMPTY(&server->connections))
		free_connection(TAILQ_FIRST(&server->connections));
}

void server_stop(struct server *server)
{
	for (int service = 0; service < N_SERVICES; service++)
		channel_close_socket(server->listeners[service]);
	free(server->request);
}
