// SPDX-License-Identifier: GPL-2.0
/* cs_hostile CASE: misbehave, and exit with 0 if the daemon copes. */
#include <errno.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <qb/qbipcc.h>
#include "client.h"

#define BUFFER_SIZE (1 << 20)

static void require(bool condition, const char *what)
{
	if (!condition)
		errx(1, "expected that %s", what);
}

/* Send a bare header. Return the error of the response, or 0 if the connection ends. */
static int raw_call(const char *service, int id, int size)
{
	qb_ipcc_connection_t *connection = qb_ipcc_connect(service, BUFFER_SIZE);
	struct qb_ipc_request_header request = { id, size };
	struct iovec iov = { &request, sizeof(request) };
	struct qb_ipc_response_header response = {};

	require(connection, "a connection is accepted");
	qb_ipcc_sendv_recv(connection, &iov, 1, &response, sizeof(response), -1);
	qb_ipcc_disconnect(connection);
	return response.error;
}

static void bad_requests(void)
{
	const int size = sizeof(struct qb_ipc_request_header);
	const int zero_copy = 11, join = 0;

	require(raw_call("cpg", zero_copy, size) == CS_ERR_NOT_SUPPORTED,
		"a zero-copy request is refused");
	require(raw_call("cfg", -7, size) == CS_ERR_NOT_SUPPORTED,
		"a negative id is refused");
	require(!raw_call("cpg", join, size),
		"a short request ends the connection");
	require(!raw_call("cpg", join, BUFFER_SIZE),
		"a false size ends the connection");
}

/* Open many connections, send half a greeting on each, and wait for a signal. */
static void idle_connections(void)
{
	struct sockaddr_un address = { AF_UNIX, "\0quorum" };

	for (int i = 0; i < 200; i++) {
		int fd = socket(AF_UNIX, SOCK_STREAM, 0);

		require(!connect(fd, (void *)&address, sizeof(address)),
			"the socket can be reached");
		send(fd, "half", 4, MSG_NOSIGNAL);
	}
	puts("connected");
	fflush(stdout);
	pause();
}

static void ignore_change(cmap_handle_t handle, cmap_track_handle_t tracker,
			  int32_t event, const char *key,
			  struct cmap_notify_value new_value,
			  struct cmap_notify_value old_value, void *context)
{
}

/* Each change is 8 MiB of events for a client that never reads them. */
static void never_read(void)
{
	cmap_handle_t reader, writer;
	cmap_track_handle_t tracker;
	static char value[16000];
	int changes = 0;

	must(cmap_initialize(&reader));
	must(cmap_initialize(&writer));
	while (cmap_track_add(reader, "hostile.key", CMAP_TRACK_MODIFY,
			      ignore_change, NULL, &tracker) == CS_OK)
		;

	while (cmap_set_uint8(reader, "hostile.alive", 1) == CS_OK) {
		require(++changes < 40, "the reader is disconnected at 256 MiB");
		value[0] = changes;
		must(cmap_set(writer, "hostile.key", value, sizeof(value),
			      CMAP_VALUETYPE_BINARY));
	}
	require(changes > 25, "the reader may fall behind by 200 MiB");
	must(cmap_delete(writer, "hostile.key"));
}

static unsigned int received;

static void count_message(cpg_handle_t handle, const struct cpg_name *group,
			  uint32_t node, uint32_t pid, void *data, size_t len)
{
	received++;
}

/*
 * While another daemon is stopped, send until flow control refuses for half a second.
 * Another client must still be served. Then say so, and wait for all messages.
 */
static void flood(void)
{
	cpg_callbacks_t callbacks = { count_message };
	cpg_handle_t flooder = join_group("flood", &callbacks, NULL);
	cpg_handle_t other = join_group("other", &callbacks, NULL);
	static const char data[200000];
	unsigned int sent = 0, node;

	for (int refusals = 0; refusals < 10;) {
		cs_error_t error = multicast(flooder, data, sizeof(data));

		if (error == CS_OK) {
			require(++sent < 500, "flow control stops a flood");
			refusals = 0;
			continue;
		}
		require(error == CS_ERR_TRY_AGAIN, "a flood is told to retry");
		refusals++;
		usleep(50000);
	}

	require(multicast(other, data, 1) == CS_OK, "another client can send");
	must(cpg_local_get(other, &node));
	puts("throttled");
	fflush(stdout);

	while (received < sent)
		must(cpg_dispatch(flooder, CS_DISPATCH_ONE));
	while (received == sent)
		must(cpg_dispatch(other, CS_DISPATCH_ONE));
	must(multicast(flooder, data, sizeof(data)));
}

int main(int argc, char **argv)
{
	if (!strcmp(argv[1], "requests"))
		bad_requests();
	else if (!strcmp(argv[1], "idle"))
		idle_connections();
	else if (!strcmp(argv[1], "never-read"))
		never_read();
	else if (!strcmp(argv[1], "flood"))
		flood();
	else
		errx(2, "no such case");
	return 0;
}
