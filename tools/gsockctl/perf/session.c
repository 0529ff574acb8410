// SPDX-License-Identifier: GPL-2.0
/* Joining the group of gsockctl perf, and reading from it. */
#define _GNU_SOURCE
#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>
#include "perf/session.h"
#include "args.h"
#include "wait.h"

uint64_t now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * NS_PER_S + now.tv_nsec;
}

/* ---- joining and leaving ---- */

int session_error(const struct session *s, int err)
{
	const char *group = s->options->group;

	switch (err) {
	case -EPROTOTYPE:
		return refusal(s->cmd,
			       "another program uses the group '%s': name "
			       "another group",
			       group);
	case -EACCES:
		access_error(s->cmd, group);
		return refusal(s->cmd, "run all sides as one user, or under an "
				       "access rule on each host");
	case -EADDRINUSE:
		return refusal(
			s->cmd,
			"the group '%s' belongs to another user: run all "
			"sides as one user, or name another group",
			group);
	case -ECONNRESET:
	case -EPIPE:
		return refusal(s->cmd, "evicted from the group '%s'", group);
	default:
		return errno_error(s->cmd, err);
	}
}

static int join(struct session *s, const char *label)
{
	const struct group_props props = { .type = PERF_GROUP_TYPE };
	int err;

	s->stop = stop_fd();
	if (s->stop < 0)
		return s->stop;
	s->fd = gsock_open(SOCK_CLOEXEC | SOCK_NONBLOCK);
	if (s->fd < 0)
		return s->fd;
	s->names.fd = s->fd;

	err = gsock_rx_new(&s->rx, 0);
	if (err)
		return err;
	err = gsock_set_events(s->fd, GROUP_EV_VIEW | GROUP_EV_SUSPENDED |
					      GROUP_EV_RESUMED);
	if (err)
		return err;
	err = gsock_set_loopback(s->fd, 0);
	if (err)
		return err;
	err = gsock_set_props(s->fd, &props, sizeof(props));
	if (err)
		return err;
	err = gsock_set_label(s->fd, label);
	if (err)
		return err;

	return gsock_join(s->fd, s->options->group);
}

int session_open(struct session *s, const struct cmd *cmd,
		 const struct perf_options *options, const char *label)
{
	int ret;

	*s = (struct session){
		.cmd = cmd, .options = options, .fd = -1, .stop = -1
	};
	ret = open_ctx(cmd, &s->ctx);
	if (ret)
		return ret;

	ret = join(s, label);
	return ret ? session_error(s, ret) : 0;
}

void session_close(struct session *s)
{
	if (s->ignored)
		cmd_error(s->cmd, 0,
			  "ignored messages that were not part of a "
			  "measurement: %" PRIu64,
			  s->ignored);

	if (s->fd >= 0)
		close(s->fd);
	if (s->stop >= 0)
		close(s->stop);
	gsock_rx_free(s->rx);
	names_free(&s->names);
	gsock_ctx_free(s->ctx);
}

/* ---- reading ---- */

int session_wait(struct session *s, short events, uint64_t deadline)
{
	struct pollfd fds[] = {
		{ .fd = s->stop, .events = POLLIN },
		{ .fd = s->fd, .events = events },
	};
	uint64_t now = now_ns();
	uint64_t ns = deadline > now ? deadline - now : 0;
	struct timespec timeout = { ns / NS_PER_S, ns % NS_PER_S };
	struct signalfd_siginfo info;
	int ready;

	ready = ppoll(fds, ARRAY_SIZE(fds), deadline == NEVER ? NULL : &timeout,
		      NULL);
	if (ready < 0 && errno != EINTR)
		return errno_error(s->cmd, -errno);

	if (fds[0].revents && read(s->stop, &info, sizeof(info)) > 0)
		s->signals++;
	return 0;
}

/* Return the kind of the message that was read. No side of a measurement sends queries. */
static enum record screen_message(struct session *s)
{
	const struct gsock_request *query = gsock_rx_query(s->rx);

	if (!query)
		return RECORD_MESSAGE;

	/* If this would block, the query ends when this member leaves. */
	gsock_reply(s->fd, query, NULL, 0, MSG_DONTWAIT);
	s->ignored++;
	return RECORD_OTHER;
}

/* An outage distorts a measurement, so tell the user of it. */
static void report_outage(const struct session *s, const struct group_event *ev)
{
	if (ev->type == GROUP_EV_SUSPENDED)
		cmd_error(s->cmd, 0, "suspended: no quorum");
	else if (ev->type == GROUP_EV_RESUMED)
		cmd_error(s->cmd, 0, "resumed: %s",
			  gsock_resumed_name(ev->resumed));
}

int session_read(struct session *s, enum record *record)
{
	int kind = gsock_recv(s->fd, s->rx, 0);

	*record = RECORD_NONE;
	if (kind == -EAGAIN)
		return 0;
	if (kind < 0)
		return session_error(s, kind);
	if (kind == GSOCK_END)
		return session_error(s, -EPIPE);

	if (kind == GSOCK_MESSAGE) {
		*record = screen_message(s);
	} else if (gsock_rx_event(s->rx)->type == GROUP_EV_VIEW) {
		names_update(&s->names, s->rx);
		*record = RECORD_VIEW;
	} else {
		report_outage(s, gsock_rx_event(s->rx));
		*record = RECORD_OTHER;
	}
	return 0;
}

struct perf_header perf_header(enum perf_type type, uint64_t value)
{
	return (struct perf_header){ htobe64(type), htobe64(value) };
}

enum perf_type session_parse(const struct session *s, uint64_t *value)
{
	struct perf_header header;
	size_t len;
	const void *data = gsock_rx_data(s->rx, &len);
	uint64_t type;

	if (len < sizeof(header))
		return PERF_INVALID;
	memcpy(&header, data, sizeof(header));
	type = be64toh(header.type);
	*value = be64toh(header.value);

	switch (type) {
	case PERF_DATA:
	case PERF_PROBE:
		return type;
	case PERF_BEGIN:
	case PERF_END:
	case PERF_READY:
	case PERF_ECHO:
		return len == sizeof(header) ? type : PERF_INVALID;
	case PERF_REPORT:
		return len == sizeof(struct perf_report) ? type : PERF_INVALID;
	default:
		return PERF_INVALID;
	}
}

/* ---- members ---- */

bool same_member(const struct group_member *a, const struct group_member *b)
{
	return a->node == b->node && a->port == b->port && a->inc == b->inc;
}

bool session_is_from(const struct session *s, const struct group_member *member)
{
	const struct sockaddr_group *from = gsock_rx_sender(s->rx);

	return from->sgr_node == member->node &&
	       from->sgr_port == member->port && from->sgr_inc == member->inc;
}

static const struct name *lookup(struct session *s,
				 const struct group_member *member)
{
	return names_lookup(&s->names, member->node, member->inc, member->port);
}

bool session_has_label(struct session *s, const struct group_member *member,
		       const char *label)
{
	return !strcmp(lookup(s, member)->label, label);
}

const char *session_name(struct session *s, const struct group_member *member,
			 char *buf)
{
	struct name name = *lookup(s, member);

	*name.label = '\0';
	return name_text(&name, buf);
}
