// SPDX-License-Identifier: GPL-2.0
/*
 * A libFuzzer target for both protocols of gsock-etcd. An input is all that a client sends
 * on one connection, and its beginning selects the protocol. It arrives in two parts.
 *
 * The gateway has a real store in the directory $FUZZ_DIR. By default the loop is not stepped
 * once that store serves, so runs are deterministic, and end where a request has been
 * encoded for the store. With $FUZZ_STORE set, the store also executes the requests.
 */
#include <assert.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
#include "backend/dev.h"
#include "backend/health.h"
#include "backend/members.h"
#include "backend/store.h"
#include "base/options.h"
#include "net/server.h"
#include "port/loop.h"

/* Enough for a watch to start, and to get its first events. */
#define STEPS 12

static struct gsock_loop *loop;
static bool with_store;
/* The server's end of the connection. */
static struct kit_watch *connection;

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
int __real_kit_watch(struct gsock_loop *loop, struct kit_watch *watch,
		     uint32_t events);
int __wrap_kit_watch(struct gsock_loop *loop, struct kit_watch *watch,
		     uint32_t events);

/* Learn how the server wants to be told of input, since a step would run timers too. */
int __wrap_kit_watch(struct gsock_loop *loop, struct kit_watch *watch,
		     uint32_t events)
{
	connection = events ? watch : NULL;
	return __real_kit_watch(loop, watch, events);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	char *arguments[] = { "fuzz", "--dev", getenv("FUZZ_DIR"), NULL };

	assert(arguments[2]);
	with_store = getenv("FUZZ_STORE");
	options_parse(ARRAY_SIZE(arguments) - 1, arguments);
	if (gsock_loop_new(&loop, NULL))
		abort();

	store_open(loop);
	dev_start(loop);
	health_start(loop);
	server_start(loop);
	members_start(loop, "http://fuzz");
	while (health_state() != HEALTH_SERVING)
		gsock_loop_step(loop, -1);
	return 0;
}

static void deliver(int fd, const uint8_t *data, size_t len)
{
	static char output[1 << 16];
	int step;

	send(fd, data, len, MSG_NOSIGNAL);
	if (connection && connection->events & EPOLLIN)
		connection->fn(connection, EPOLLIN);
	server_run();

	for (step = 0; with_store && step < STEPS; step++) {
		while (read(fd, output, sizeof(output)) > 0)
			;
		gsock_loop_step(loop, 0);
		server_run();
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	size_t first = len ? len * data[len - 1] / UINT8_MAX : 0;
	int fds[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds))
		abort();
	server_add(fds[0], "fuzzer");
	server_run();

	deliver(fds[1], data, first);
	deliver(fds[1], data + first, len - first);
	server_disconnect_all();
	close(fds[1]);

	/* All that the connection has held must be gone with it. */
	memory_set_limit(0);
	assert(!memory_over_limit() && store_idle());
	memory_set_limit(options.memory);
	return 0;
}
