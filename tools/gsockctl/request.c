// SPDX-License-Identifier: GPL-2.0
/* Requests to change a group; see request.h. */
#include <errno.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>
#include "args.h"
#include "request.h"
#include "wait.h"

int check_group_name(const struct cmd *cmd, const char *name)
{
	const char *bad = parse_group(name);

	return bad ? usage_error(cmd, "'%s' %s", name, bad) : 0;
}

static int connect_as(const char *name, int type)
{
	const struct timeval timeout = { .tv_sec = REQUEST_TIMEOUT_SECONDS };
	int fd, ret;

	fd = gsock_open(type);
	if (fd < 0)
		return fd;
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));

	ret = gsock_connect(fd, name);
	if (ret) {
		close(fd);
		return ret;
	}
	return fd;
}

int connect_client(const char *name)
{
	int fd = connect_as(name, SOCK_SEQPACKET);

	/* A group with only best-effort delivery refuses that type. */
	return fd == -EPROTOTYPE ? connect_as(name, SOCK_DGRAM) : fd;
}

int report_change(const struct cmd *cmd, const char *name, int ret,
		  const char *denied)
{
	switch (ret) {
	case 0:
		return 0;
	case -ECONNREFUSED:
	case -ENOENT:
		usage_error(cmd, "there is no group '%s'", name);
		break;
	case -EACCES:
		return access_error(cmd, name);
	case -EADDRINUSE:
	case -EPERM:
		usage_error(cmd, "'%s'%s", name, denied);
		break;
	case -EHOSTUNREACH:
		usage_error(cmd, "that member has already left '%s'", name);
		break;
	case -EAGAIN:
	case -EINPROGRESS:
	case -EALREADY:
	case -ETIMEDOUT:
		usage_error(cmd,
			    "no reply within %d seconds: see gsockctl status",
			    REQUEST_TIMEOUT_SECONDS);
		break;
	default:
		errno_error(cmd, ret);
	}
	return EXIT_REFUSED;
}

int repeat_request(attempt_fn *attempt, const char *name, void *arg)
{
	int tries = REQUEST_TIMEOUT_SECONDS * 1000 / REPEAT_MS;
	struct gsock_ctx *ctx;
	int ret;

	ret = gsock_ctx_new(&ctx);
	if (ret)
		return ret;

	while ((ret = attempt(ctx, name, arg)) == -EAGAIN && tries--)
		wait_ms(-1, REPEAT_MS);
	gsock_ctx_free(ctx);
	return ret;
}
