// SPDX-License-Identifier: GPL-2.0
/*
 * The counterpart of throughput.c for Corosync's closed process groups, in
 * agreed order, which is total. A sender has to read its own messages.
 *
 *	bench_cpg send GROUP SIZE SECONDS MEMBERS
 *	bench_cpg recv GROUP
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <corosync/cpg.h>
#include "payload.h"

#define SILENCE_MS 20000

static cpg_handle_t handle;
static size_t members;
static uint64_t received, wrong;
/* The end marker, which has one byte, has arrived. */
static int ended;

static void check(cs_error_t err, const char *what)
{
	if (err == CS_OK)
		return;
	fprintf(stderr, "bench_cpg: %s: %s\n", what, cs_strerror(err));
	exit(2);
}

static void on_message(cpg_handle_t h, const struct cpg_name *group,
		       uint32_t node, uint32_t pid, void *msg, size_t len)
{
	if (len == 1)
		ended = 1;
	else
		wrong += !is_intact(msg, received++, len);
}

static void on_view(cpg_handle_t h, const struct cpg_name *group,
		    const struct cpg_address *all, size_t n_all,
		    const struct cpg_address *left, size_t n_left,
		    const struct cpg_address *joined, size_t n_joined)
{
	members = n_all;
}

/* Wait up to @ms for callbacks, and run all of them. Return false on a timeout. */
static int dispatch(int ms)
{
	struct pollfd p = { .events = POLLIN };

	check(cpg_fd_get(handle, &p.fd), "descriptor");
	if (poll(&p, 1, ms) != 1)
		return 0;
	check(cpg_dispatch(handle, CS_DISPATCH_ALL), "dispatch");
	return 1;
}

static void wait_event(void)
{
	check(dispatch(SILENCE_MS) ? CS_OK : CS_ERR_TIMEOUT, "waiting");
}

static void join(const char *name)
{
	cpg_callbacks_t callbacks = { on_message, on_view };
	struct cpg_name group;

	snprintf(group.value, sizeof(group.value), "%s", name);
	group.length = strlen(group.value);
	check(cpg_initialize(&handle, &callbacks), "connect");
	check(cpg_join(handle, &group), "join");
}

/* The library cannot block under flow control, so retry after each delivery. */
static void send_one(size_t size)
{
	struct iovec iov = { buf, size };
	cs_error_t err;

	while ((err = cpg_mcast_joined(handle, CPG_TYPE_AGREED, &iov, 1)) ==
	       CS_ERR_TRY_AGAIN)
		dispatch(1);
	check(err, "send");
}

static void send_all(size_t size, double seconds)
{
	double start = now();
	uint64_t seq = 0;

	do {
		fill(seq, size);
		send_one(size);
		if (++seq % OWN_BATCH == 0)
			dispatch(0);
	} while (seq % 16 || now() - start < seconds);
	send_one(1);
	report_sent(seq, size, start);
}

int main(int argc, char **argv)
{
	int sends = argc == 6 && !strcmp(argv[1], "send");

	if (!sends && (argc != 3 || strcmp(argv[1], "recv"))) {
		fprintf(stderr, "bench_cpg: send GROUP SIZE SECONDS MEMBERS | "
				"recv GROUP\n");
		return 2;
	}
	pattern_init();
	join(argv[2]);
	while (sends && members < strtoul(argv[5], NULL, 0))
		wait_event();
	if (sends)
		send_all(strtoul(argv[3], NULL, 0), atof(argv[4]));
	while (!ended)
		wait_event();
	return report_received(received, wrong);
}
