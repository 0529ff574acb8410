/* SPDX-License-Identifier: GPL-2.0 */
/* The sockets of the five services, and their connections. */
#ifndef HOST_SERVER_H
#define HOST_SERVER_H

#include <poll.h>
#include "service/daemon.h"

/* Connections that only wait to be told that they are refused. */
#define REFUSED_MAX 32
#define SERVER_FDS_MAX (N_SERVICES + CLIENTS_MAX + REFUSED_MAX)

struct connection;

/**
 * struct server - the local side of the daemon
 * @daemon: the services
 * @listeners: the socket of each service
 * @connections: all connections, the oldest first
 * @n_clients: those that are admitted
 * @n_refused: the others
 * @queued: bytes of events that wait for room, in all connections
 * @request: room for one request
 * @now: the time of the last server_run()
 * @accept_at: after an error, when to accept connections again
 * @log_at: when the next message about a client may be logged
 */
struct server {
	struct daemon *daemon;
	int listeners[N_SERVICES];
	TAILQ_HEAD(, connection) connections;
	unsigned int n_clients;
	unsigned int n_refused;
	size_t queued;
	void *request;
	int64_t now;
	int64_t accept_at;
	int64_t log_at;
};

/*
 * Bind the sockets, which fails if Corosync or another daemon runs in this network
 * namespace. Log the cause of a failure. @daemon is not used before server_run().
 */
bool server_start(struct server *server, struct daemon *daemon);
void server_disconnect_all(struct server *server);
/* Close the sockets, when there are no connections. */
void server_stop(struct server *server);

/*
 * Fill in at most SERVER_FDS_MAX entries of @fds and return their number. Lower
 * *@deadline to the time by which server_run() and server_flush() must be called.
 */
unsigned int server_poll_fds(struct server *server, struct pollfd *fds,
			     int64_t *deadline);
/* Accept connections and serve requests, according to the result of poll() in @fds. */
void server_run(struct server *server, const struct pollfd *fds, int64_t now);
/* Pass on the events that are waiting, and close the connections that have ended. */
void server_flush(struct server *server);

/* For struct daemon_host. */
void server_respond(struct client *client, const struct iovec *iov, int n);
void server_notify(struct client *client, const struct iovec *iov, int n);
void server_disconnect(struct client *client, const char *reason);

#endif /* HOST_SERVER_H */
