// SPDX-License-Identifier: GPL-2.0
/* libcpg in agreed order, which is total. Its daemon is Corosync or gsock-corosync. */
#include <err.h>
#include <poll.h>
#include <stdio.h>
#include <sys/uio.h>
#include <unistd.h>
#include <corosync/cpg.h>
#include "fan.h"

/* A sender that flow control has refused tries again after this time at the latest. */
#define RETRY_MS 2

static cpg_handle_t handle;
static size_t members;

static void check(cs_error_t error, const char *what)
{
	if (error != CS_OK)
		errx(2, "libcpg: %s: %s", what, cs_strerror(error));
}

static void on_message(cpg_handle_t h, const struct cpg_name *group,
		       uint32_t node, uint32_t pid, void *msg, size_t len)
{
	received(msg, len);
}

static void on_view(cpg_handle_t h, const struct cpg_name *group,
		    const struct cpg_address *all, size_t n_all,
		    const struct cpg_address *left, size_t n_left,
		    const struct cpg_address *joined, size_t n_joined)
{
	members = n_all;
}

/* Wait up to @ms for callbacks, and run all of them. */
static void dispatch(int ms)
{
	struct pollfd p = { .events = POLLIN };

	check(cpg_fd_get(handle, &p.fd), "descriptor");
	if (poll(&p, 1, ms) == 1)
		check(cpg_dispatch(handle, CS_DISPATCH_ALL), "dispatch");
}

static void cpg_open(int arg)
{
	cpg_callbacks_t callbacks = { on_message, on_view };
	struct cpg_name group;
	cs_error_t error;

	group.length = sprintf(group.value, "fan%u", run.id);
	check(cpg_initialize(&handle, &callbacks), "connect");
	while ((error = cpg_join(handle, &group)) == CS_ERR_TRY_AGAIN)
		usleep(RETRY_MS * 1000);
	check(error, "join");
}

static void cpg_connect(void)
{
	while (members < run.nodes)
		dispatch(-1);
}

/* The library cannot block under flow control, so a sender has to try again. */
static void await_retry(void)
{
	if (run.receiver_thread)
		usleep(RETRY_MS * 1000);
	else
		dispatch(RETRY_MS);
}

static void cpg_send(const void *msg, size_t len)
{
	struct iovec iov = { (void *)msg, len };
	cs_error_t error;

	while ((error = cpg_mcast_joined(handle, CPG_TYPE_AGREED, &iov, 1)) ==
	       CS_ERR_TRY_AGAIN)
		await_retry();
	check(error, "send");
}

static void cpg_recv(bool wait)
{
	if (wait)
		check(cpg_dispatch(handle, CS_DISPATCH_ONE), "dispatch");
	else
		dispatch(0);
}

static void cpg_await_departure(void)
{
	while (members == run.nodes)
		dispatch(-1);
}

const struct system cpg_systems[] = {
	{
		.name = "cpg",
		.open = cpg_open,
		.connect = cpg_connect,
		.send = cpg_send,
		.recv = cpg_recv,
		.await_departure = cpg_await_departure,
		.loopback = true,
	},
	{},
};
