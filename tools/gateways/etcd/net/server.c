// SPDX-License-Identifier: LGPL-2.1-or-later
#include <unistd.h>
#include <sys/param.h>
#include <nghttp2/nghttp2.h>
#include "backend/health.h"
#include "backend/store.h"
#include "base/options.h"
#include "net/conn.h"
#include "net/server.h"

#define TICK_MS 1000
/* The time from accepting a connection to its first bytes, including the TLS handshake. */
#define HANDSHAKE_TIMEOUT_S 10
/* The time for the last output of a connection. */
#define CLOSE_TIMEOUT_S 30
/* No more is read while the protocol leaves this much, as with pipelined requests. */
#define INPUT_BYTES_MAX (64 << 10)
/* What OpenSSL allocates at most for a handshake, in which anybody can announce long messages. */
#define HANDSHAKE_BYTES (256 << 10)

static struct gsock_loop *loop;
static struct kit_timer timer;
static TAILQ_HEAD(, conn) conns = TAILQ_HEAD_INITIALIZER(conns);
static size_t nconns;
/* Those of them that have no protocol yet. */
static size_t nhandshakes;

static void close_conn(struct conn *conn)
{
	if (conn->protocol)
		conn->protocol->close(conn);
	else
		nhandshakes--;
	party_leave(conn->client.party);
	account_free(&conn->client.account, conn->state);
	buffer_clear(&conn->input);
	buffer_clear(&conn->output);
	client_destroy(&conn->client);

	if (conn->ssl && !conn->broken && SSL_is_init_finished(conn->ssl))
		SSL_shutdown(conn->ssl);
	SSL_free(conn->ssl);
	kit_watch(loop, &conn->watch, 0);
	close(conn->watch.fd);

	TAILQ_REMOVE(&conns, conn, link);
	nconns--;
	free(conn);
}

/* ---- limits ---- */

/* The handshakes of a host are a party of their own, since anybody can begin one. */
static struct party *join_party(const struct conn *conn, bool is_handshake)
{
	const char *port = strrchr(conn->peer, ':');
	int host_len = port ? port - conn->peer : ADDRESS_TEXT_MAX;
	char name[PARTY_NAME_MAX];

	if (is_handshake)
		snprintf(name, sizeof(name), "new %.*s", host_len, conn->peer);
	else if (!conn->ssl || !tls_fingerprint(conn->ssl, name, sizeof(name)))
		snprintf(name, sizeof(name), "%.*s", host_len, conn->peer);
	return party_join(name);
}

static size_t party_size(const struct conn *conn)
{
	return conn ? conn->client.party->connections : 0;
}

static bool handshakes_are_full(void)
{
	if (options.cert && nhandshakes >= options.memory / HANDSHAKE_BYTES)
		return true;
	return nconns >= options.connections + SPARE_HANDSHAKES;
}

/* Close the oldest handshake of the host that has the most. */
static void close_handshake(void)
{
	struct conn *conn, *victim = NULL;

	TAILQ_FOREACH(conn, &conns, link)
		if (!conn->protocol && party_size(conn) > party_size(victim))
			victim = conn;
	close_conn(victim);
}

/* Make room for @new at the expense of a party that has more connections, or refuse it. */
static void enforce_connection_limit(struct conn *new)
{
	struct conn *conn, *victim = NULL;

	if (nconns - nhandshakes <= options.connections)
		return;

	TAILQ_FOREACH(conn, &conns, link)
		if (conn->protocol && party_size(conn) >= party_size(victim))
			victim = conn;
	if (party_size(victim) == party_size(new))
		victim = new;

	log_limited("%s: disconnected, because its client has %zu of %zu "
		    "connections; see --connections",
		    victim->peer, party_size(victim), options.connections);
	if (victim == new)
		new->broken = true;
	else
		close_conn(victim);
}

static bool holds_more(const struct client *a, const struct client *b)
{
	if (a->party->bytes != b->party->bytes)
		return a->party->bytes > b->party->bytes;
	return a->account.bytes > b->account.bytes;
}

/* Close the largest connection of the party that holds the most memory. */
static void close_largest(void)
{
	struct conn *conn, *largest = TAILQ_FIRST(&conns);

	TAILQ_FOREACH(conn, &conns, link)
		conn->client.party->bytes = 0;
	TAILQ_FOREACH(conn, &conns, link)
		conn->client.party->bytes += conn->client.account.bytes;
	TAILQ_FOREACH(conn, &conns, link)
		if (holds_more(&conn->client, &largest->client))
			largest = conn;

	log_limited("%s: disconnected, because memory is short and its client "
		    "holds %zu KiB; see --memory",
		    largest->peer, largest->client.party->bytes >> 10);
	close_conn(largest);
}

/* ---- serving a connection ---- */

static void set_protocol(struct conn *conn, const struct protocol *protocol)
{
	party_leave(conn->client.party);
	conn->client.party = join_party(conn, false);
	nhandshakes--;

	conn->timeout_s = 0;
	conn->protocol = protocol;
	conn->state =
		account_alloc(&conn->client.account, protocol->state_size);
	protocol->open(conn);
	enforce_connection_limit(conn);
}

/* HTTP/2 begins with a fixed preface (RFC 9113, section 3.4), also after ALPN. */
static void detect_protocol(struct conn *conn)
{
	size_t len = MIN(conn->input.len, NGHTTP2_CLIENT_MAGIC_LEN);

	if (len && memcmp(conn->input.data, NGHTTP2_CLIENT_MAGIC, len)) {
		set_protocol(conn, &http_protocol);
	} else if (len < NGHTTP2_CLIENT_MAGIC_LEN) {
		conn->closing = conn->input_ended;
	} else if (health_state() == HEALTH_SERVING) {
		set_protocol(conn, &grpc_protocol);
	} else {
		/* A client for gRPC avoids only a server with which it cannot connect. */
		conn->closing = true;
	}
}

static bool wants_input(const struct conn *conn)
{
	return !conn->input_ended && !conn->closing &&
	       !conn->client.queued_calls && conn->input.len < INPUT_BYTES_MAX;
}

/* Take the input, run the calls, and send a bounded amount. This may free @conn. */
static void serve(struct conn *conn)
{
	/* This is always reported. It keeps the socket in the loop. */
	uint32_t events = EPOLLERR;
	bool more_output;

	if (!conn->protocol)
		detect_protocol(conn);
	if (conn->protocol && !conn->closing && !conn->broken) {
		conn->protocol->receive(conn);
		client_run(&conn->client);
		conn->protocol->produce(conn);
	}

	more_output = conn->output.len >= CONN_OUTPUT_BYTES;
	conn_write(conn);
	if (conn->broken || (conn->closing && !conn->output.len)) {
		close_conn(conn);
		return;
	}
	if (conn->closing && !conn->timeout_s)
		conn->timeout_s = CLOSE_TIMEOUT_S;

	if (wants_input(conn))
		events |= EPOLLIN;
	if (more_output || conn->output.len || conn->tls_wants_output)
		events |= EPOLLOUT;
	if (kit_watch(loop, &conn->watch, events))
		close_conn(conn);
}

static void conn_ready(struct kit_watch *watch, uint32_t events)
{
	struct conn *conn = container_of(watch, struct conn, watch);

	if (events & EPOLLIN || conn->tls_wants_output)
		conn_read(conn);
	else if (events & (EPOLLERR | EPOLLHUP))
		conn->broken = true;
	serve(conn);
}

/* One timer serves all connections, since starting a timer costs time for each other one. */
static void tick(struct kit_timer *unused)
{
	struct conn *conn, *next;

	kit_timer_start(loop, &timer, TICK_MS);
	for (conn = TAILQ_FIRST(&conns); conn; conn = next) {
		next = TAILQ_NEXT(conn, link);
		if (conn->timeout_s && !--conn->timeout_s)
			close_conn(conn);
		else
			client_tick(&conn->client);
	}
}

/* ---- the interface ---- */

void server_add(int fd, const char *peer)
{
	struct conn *conn;

	if (handshakes_are_full())
		close_handshake();

	conn = check_alloc(calloc(1, sizeof(*conn)));
	client_init(&conn->client);
	conn->watch = (struct kit_watch){ .fd = fd, .fn = conn_ready };
	conn->input.account = &conn->client.account;
	conn->output.account = &conn->client.account;
	conn->timeout_s = HANDSHAKE_TIMEOUT_S;
	snprintf(conn->peer, sizeof(conn->peer), "%s", peer);
	if (options.cert)
		conn->ssl = tls_accept(fd);

	conn->client.party = join_party(conn, true);
	TAILQ_INSERT_TAIL(&conns, conn, link);
	nconns++;
	nhandshakes++;
	client_wake(&conn->client);
}

void server_run(void)
{
	struct client *client;

	rpc_wake_yielded();
	for (;;) {
		store_dispatch();
		client = client_next_awake();
		if (client)
			serve(container_of(client, struct conn, client));
		else if (memory_over_limit())
			close_largest();
		else
			return;
	}
}

void server_disconnect_all(void)
{
	struct conn *conn;

	while (!TAILQ_EMPTY(&conns)) {
		conn = TAILQ_FIRST(&conns);
		if (conn->protocol && !conn->closing) {
			client_abort(&conn->client);
			conn->protocol->produce(conn);
		}
		conn_write(conn);
		close_conn(conn);
	}
}

void server_start(struct gsock_loop *event_loop)
{
	loop = event_loop;
	memory_set_limit(options.memory);
	timer.fn = tick;
	kit_timer_start(loop, &timer, TICK_MS);
}

void server_stop(void)
{
	server_disconnect_all();
	kit_timer_stop(loop, &timer);
}
