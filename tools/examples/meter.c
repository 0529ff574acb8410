// SPDX-License-Identifier: MIT
/*
 * A replicated service: a meter, to whose total the clients add.
 *
 *	meter serve GROUP	run a replica; restart it whenever it ends
 *	meter use GROUP		execute each line of the input, "add AMOUNT" or "get"
 *
 * "A replicated service" in group-examples(7) states the guarantees. The versions in Python, Go
 * and Rust have the same protocol, in which all numbers are big-endian.
 */
#include <endian.h>
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <gsock.h>

#define PROTOCOL "meter/1"
#define SESSIONS 1024
#define EVICT_AFTER_MS 2000
#define ATTEMPTS 10
#define ATTEMPT_SECONDS 3
#define RETRY_PAUSE_US 500000

enum operation { GET, OPEN, ADD };

/* The reply is one number, or is empty if the session has expired. */
struct request {
	uint64_t operation, session, serial, amount;
};

/* A client's last update, by which the replicas recognize a repetition. */
struct session {
	uint64_t id, serial, result;
};

/* The replicated state. */
struct meter {
	uint64_t total, last_session;
	struct session sessions[SESSIONS];
};

/* Convert a structure of 64-bit numbers to or from big-endian order. */
static void convert(void *data, size_t len)
{
	uint64_t *numbers = data;

	for (size_t i = 0; i < len / sizeof(*numbers); i++)
		numbers[i] = htobe64(numbers[i]);
}

/* ---- the replica ---- */

/* Return the result, or NULL. Use nothing but the state and the request. */
static const uint64_t *apply(struct meter *meter, const struct request *req)
{
	struct session *session = &meter->sessions[req->session % SESSIONS];

	if (req->operation == GET)
		return &meter->total;

	if (req->operation == OPEN) {
		session = &meter->sessions[++meter->last_session % SESSIONS];
		*session = (struct session){ .id = meter->last_session };
		return &session->id;
	}

	if (req->operation != ADD || session->id != req->session)
		return NULL;
	if (req->serial > session->serial) {
		meter->total += req->amount;
		session->serial = req->serial;
		session->result = meter->total;
	}
	return &session->result;
}

/* A reply that fails does no harm, because the client repeats its request. */
static void answer(struct meter *meter, int fd, const struct gsock_rx *rx)
{
	const struct group_msg_info *info = gsock_rx_info(rx);
	bool reaches_all = info->position && info->order == GROUP_ORDER_SAFE;
	size_t len;
	const void *data = gsock_rx_data(rx, &len);
	const uint64_t *result;
	struct request req;
	uint64_t reply;

	if (!reaches_all || len != sizeof(req)) {
		gsock_reply(fd, gsock_rx_query(rx), NULL, 0, 0);
		return;
	}
	memcpy(&req, data, sizeof(req));
	convert(&req, sizeof(req));

	result = apply(meter, &req);
	reply = result ? htobe64(*result) : 0;
	gsock_reply(fd, gsock_rx_query(rx), &reply, result ? sizeof(reply) : 0,
		    0);
}

static void donate(const struct meter *meter, int conn)
{
	struct meter snapshot = *meter;

	convert(&snapshot, sizeof(snapshot));
	gsock_state_send(conn, &snapshot, sizeof(snapshot));
}

/* Keep the old state until the new one is complete: it may be the last copy. */
static void restore(struct meter *meter, int conn)
{
	void *snapshot;
	size_t len;

	if (gsock_state_recv(conn, sizeof(*meter), &snapshot, &len))
		return;

	if (len == sizeof(*meter)) {
		convert(snapshot, len);
		memcpy(meter, snapshot, len);
		gsock_state_confirm(conn);
	}
	free(snapshot);
}

/* If a transfer fails, the kernel arranges another. */
static void transfer(struct meter *meter, int fd, unsigned int state)
{
	int conn;

	if (state == GROUP_STATE_CONFLICT)
		errx(1, "the state conflicts with the group's: start again");
	if (state != GROUP_STATE_DONOR && state != GROUP_STATE_RECIPIENT)
		return;

	conn = gsock_state_accept(fd);
	if (conn < 0)
		return;

	if (state == GROUP_STATE_DONOR)
		donate(meter, conn);
	else
		restore(meter, conn);
	close(conn);
}

/* Return the result of a function of libgsock, or exit if that is an error. */
static int check(int result)
{
	if (result == -ECONNRESET)
		errx(1, "evicted from the group: start again");
	if (result == -EPROTOTYPE)
		errx(1, "other properties: see gsockctl group show GROUP");
	if (result < 0)
		errx(1, "%s: see gsockctl status", strerror(-result));
	return result;
}

static void serve(const char *group, struct gsock_rx *rx)
{
	struct group_props props = { .type = PROTOCOL,
				     .slow_ms = EVICT_AFTER_MS };
	struct group_xfer xfer = { .flags = GROUP_XFER_DONATE };
	int fd = check(gsock_open(SOCK_CLOEXEC));
	struct meter meter = {};
	struct timespec now;

	/* If this replica founds the state, it reuses no session of a lost one. */
	clock_gettime(CLOCK_REALTIME, &now);
	meter.last_session = now.tv_sec * UINT64_C(1000000000) + now.tv_nsec;

	check(gsock_set_props(fd, &props, sizeof(props)));
	check(gsock_set_xfer(fd, &xfer, sizeof(xfer)));
	check(gsock_set_info(fd, 1));
	check(gsock_join(fd, group));

	while (check(gsock_recv(fd, rx, 0)) != GSOCK_END) {
		const struct group_event *event = gsock_rx_event(rx);

		if (event && event->type == GROUP_EV_STATE)
			transfer(&meter, fd, event->state);
		else if (gsock_rx_query(rx))
			answer(&meter, fd, rx);
	}
}

/* ---- the client ---- */

/* A client has one request at a time. Its functions return 0 or -errno. */
struct client {
	const char *group;
	struct gsock_rx *rx;
	int fd; /* negative while there is no connection */
	uint64_t session; /* 0 while there is none */
	uint64_t serial; /* of the last update */
	bool repeated; /* the last call has taken several attempts */
};

static int dial(struct client *client)
{
	struct timeval timeout = { .tv_sec = ATTEMPT_SECONDS };
	struct group_props props = { .type = PROTOCOL };
	int error;

	client->fd = gsock_open(SOCK_CLOEXEC);
	if (client->fd < 0)
		return client->fd;

	if (setsockopt(client->fd, SOL_SOCKET, SO_SNDTIMEO, &timeout,
		       sizeof(timeout)))
		return -errno;
	error = gsock_set_props(client->fd, &props, sizeof(props));
	return error ? error : gsock_connect(client->fd, client->group);
}

/* Send the request to all replicas, and take the first reply. */
static int attempt(struct client *client, struct request req, uint64_t *result)
{
	struct group_query query = { .id = 1,
				     .replies = 1,
				     .timeout_ms = ATTEMPT_SECONDS * 1000 };
	const struct group_reply *reply;
	const void *data;
	size_t len;
	int ret;

	convert(&req, sizeof(req));
	ret = client->fd < 0 ? dial(client) : 0;
	if (!ret)
		ret = gsock_query(client->fd, NULL, &query, sizeof(query), &req,
				  sizeof(req), GROUP_ORDER_SAFE, 0);
	if (!ret)
		ret = gsock_recv(client->fd, client->rx, 0);
	if (ret < 0)
		return ret == -EAGAIN || ret == -EINPROGRESS ? -ETIMEDOUT : ret;

	reply = gsock_rx_reply(client->rx);
	if (!reply || reply->reason)
		return -ETIMEDOUT;
	data = gsock_rx_data(client->rx, &len);
	if (len != sizeof(*result))
		return -EKEYEXPIRED;

	memcpy(result, data, len);
	convert(result, len);
	return 0;
}

/* After any failure, connect again and repeat. -EKEYEXPIRED: the session has expired. */
static int call(struct client *client, struct request req, uint64_t *result)
{
	for (int attempts = 1;; attempts++) {
		int error = attempt(client, req, result);

		client->repeated = attempts > 1;
		if (!error || error == -EKEYEXPIRED)
			return error;

		close(client->fd);
		client->fd = -1;
		if (attempts == ATTEMPTS)
			return error;
		usleep(RETRY_PAUSE_US);
	}
}

static int get(struct client *client, uint64_t *total)
{
	return call(client, (struct request){ .operation = GET }, total);
}

/* After an error, the amount has been added once or not at all. */
static int add(struct client *client, uint64_t amount, uint64_t *total)
{
	struct request open = { .operation = OPEN };
	struct request req = { ADD, 0, ++client->serial, amount };

	for (;;) {
		int error = 0;

		if (!client->session)
			error = call(client, open, &client->session);
		if (error)
			return error;

		req.session = client->session;
		error = call(client, req, total);
		if (error != -EKEYEXPIRED)
			return error;

		/* The expired session may have had an earlier attempt. */
		client->session = 0;
		if (client->repeated)
			return error;
	}
}

static void use(const char *group, struct gsock_rx *rx)
{
	struct client client = { .group = group, .rx = rx, .fd = -1 };
	char line[64];

	setlinebuf(stdout);
	while (fgets(line, sizeof(line), stdin)) {
		uint64_t amount, total = 0;
		int error;

		if (!strcmp(line, "get\n"))
			error = get(&client, &total);
		else if (sscanf(line, "add %" SCNu64, &amount) == 1)
			error = add(&client, amount, &total);
		else
			errx(2,
			     "invalid line: write \"add AMOUNT\" or \"get\"");

		if (error == -EKEYEXPIRED)
			puts("unknown: the session has expired");
		else if (error)
			printf("unknown: %s\n", strerror(-error));
		else
			printf("%" PRIu64 "\n", total);
	}
}

int main(int argc, char **argv)
{
	struct gsock_rx *rx;

	check(gsock_rx_new(&rx, 0));
	if (argc == 3 && !strcmp(argv[1], "serve"))
		serve(argv[2], rx);
	else if (argc == 3 && !strcmp(argv[1], "use"))
		use(argv[2], rx);
	else
		errx(2, "usage: meter serve|use GROUP");

	gsock_rx_free(rx);
	return 0;
}
