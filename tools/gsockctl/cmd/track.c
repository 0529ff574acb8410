// SPDX-License-Identifier: GPL-2.0
/* gsockctl node track: keep the stored epoch up to date. */
#include <errno.h>
#include "cmd/track.h"
#include "args.h"
#include "wait.h"
#include "config/epoch.h"

enum { FD_MONITOR, FD_STOP, FD_N };

/* Discard all pending notifications, which only wake the caller. Return 0 or -errno. */
static int drain(struct gsock_mon *mon)
{
	struct gsock_rec *rec;
	int err;

	for (;;) {
		err = gsock_mon_next(mon, &rec);
		if (err == -EAGAIN || err == -ENOBUFS)
			return 0;
		if (err)
			return err;
		gsock_rec_free(rec);
	}
}

/* Store the node's state now, after each notification, and at the signal to stop. */
static int store_until_stopped(const struct cmd *cmd, struct gsock_ctx *ctx,
			       struct gsock_mon *mon, int stop)
{
	struct pollfd fds[FD_N] = {
		[FD_MONITOR] = { .fd = gsock_mon_fd(mon), .events = POLLIN },
		[FD_STOP] = { .fd = stop, .events = POLLIN },
	};
	uint64_t stored = 0;
	int err, ret;

	for (;;) {
		err = drain(mon);

		/* Even after an error of the monitor, store what is known. */
		ret = epoch_update(cmd, ctx, &stored);
		if (ret)
			return ret;
		if (err)
			return errno_error(cmd, err);

		if (fds[FD_STOP].revents)
			return EXIT_OK;
		err = wait_any(fds, FD_N);
		if (err < 0)
			return errno_error(cmd, err);
	}
}

static int track(const struct cmd *cmd, struct gsock_ctx *ctx,
		 struct gsock_mon *mon)
{
	int stop, ret;

	epoch_announce_tracker();
	stop = stop_fd();
	if (stop < 0)
		return errno_error(cmd, stop);

	/* The file must not be replaced before the node has learned its content. */
	ret = epoch_restore(cmd, ctx);
	if (ret)
		return ret;

	return store_until_stopped(cmd, ctx, mon, stop);
}

int track_run(struct cmd *cmd)
{
	struct gsock_ctx *ctx;
	struct gsock_mon *mon;
	int err, ret;

	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	err = gsock_mon_new(&mon);
	if (err) {
		ret = errno_error(cmd, err);
	} else {
		ret = track(cmd, ctx, mon);
		gsock_mon_free(mon);
	}
	gsock_ctx_free(ctx);
	return ret;
}
