// SPDX-License-Identifier: GPL-2.0
/*
 * perf_rogue LABEL: a hostile member of the group of gsockctl perf. It multicasts a volley of
 * messages of every type, with right and wrong lengths and with extreme values:
 *
 *	perf-client	once, and then it exits
 *	perf-server	after each BEGIN and END, and the first probes
 *	any other	after the first probes, that is, in the middle of a measurement
 *
 * perf_rogue perf-server stall: a server that never reports, but invents echoes for ever.
 */
#include <endian.h>
#include <err.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <gsock.h>
#include "../../../tools/gsockctl/perf/protocol.h"

#define PROBES_ATTACKED 3

static void volley(int fd)
{
	static const size_t lengths[] = { 0, sizeof(struct perf_header) - 1,
					  sizeof(struct perf_header),
					  sizeof(struct perf_report), 2000 };
	static const uint64_t values[] = { 0, UINT64_MAX };
	uint64_t message[2000 / sizeof(uint64_t)];

	for (int type = PERF_INVALID; type <= PERF_REPORT + 1; type++) {
		for (size_t i = 0; i < sizeof(lengths) / sizeof(*lengths);
		     i++) {
			for (size_t j = 0; j < 2; j++) {
				memset(message, 0xff, sizeof(message));
				message[0] = htobe64(type);
				message[1] = htobe64(values[j]);
				if (gsock_send(fd, message, lengths[i], 0, 0))
					errx(1, "cannot send");
			}
		}
	}
}

static void send_header(int fd, enum perf_type type, uint64_t value)
{
	struct perf_header header = { htobe64(type), htobe64(value) };

	if (gsock_send(fd, &header, sizeof(header), 0, 0))
		errx(1, "cannot send");
}

static struct perf_header await_message(int fd, struct gsock_rx *rx)
{
	struct perf_header header;
	size_t len;

	if (gsock_recv(fd, rx, 0) != GSOCK_MESSAGE)
		errx(1, "cannot receive");
	memcpy(&header, gsock_rx_data(rx, &len), sizeof(header));
	return (struct perf_header){ be64toh(header.type),
				     be64toh(header.value) };
}

/* The client's first messages are BEGIN and a probe. */
static void stall(int fd, struct gsock_rx *rx)
{
	await_message(fd, rx);
	send_header(fd, PERF_READY, 0);

	for (uint64_t ns = await_message(fd, rx).value;; ns++) {
		send_header(fd, PERF_ECHO, ns);
		usleep(100000);
	}
}

int main(int argc, char **argv)
{
	int fd = gsock_open(0), probes = 0;
	struct gsock_rx *rx;
	bool is_server;

	if (argc < 2)
		errx(2, "usage: perf_rogue LABEL [stall]");
	if (fd < 0 || gsock_rx_new(&rx, 0) || gsock_set_loopback(fd, 0) ||
	    gsock_set_label(fd, argv[1]) || gsock_join(fd, "perf") ||
	    gsock_join_wait(fd, -1))
		errx(1, "cannot join");
	puts("joined");
	fflush(stdout);

	if (!strcmp(argv[1], PERF_CLIENT_LABEL)) {
		volley(fd);
		return gsock_flush(fd, -1) != 0;
	}

	if (argc > 2)
		stall(fd, rx);

	is_server = !strcmp(argv[1], PERF_SERVER_LABEL);
	for (;;) {
		uint64_t type = await_message(fd, rx).type;

		if (type == PERF_PROBE && probes++ < PROBES_ATTACKED)
			volley(fd);
		if (is_server && (type == PERF_BEGIN || type == PERF_END))
			volley(fd);
	}
}
