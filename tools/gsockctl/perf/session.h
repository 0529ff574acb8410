/* SPDX-License-Identifier: GPL-2.0 */
/* What the client and the servers of gsockctl perf share: their membership of the group. */
#ifndef GSOCKCTL_PERF_SESSION_H
#define GSOCKCTL_PERF_SESSION_H

#include "gsockctl.h"
#include "names.h"
#include "perf/protocol.h"

#define NS_PER_MS 1000000ULL
#define NS_PER_S 1000000000ULL
/* A deadline that never passes. */
#define NEVER UINT64_MAX

/**
 * struct perf_options - the command line; a server has only some of these
 * @group: name of the group
 * @size: bytes in a message
 * @order: GROUP_ORDER_* of the messages
 * @rate: messages to send, or to read, in a second; 0: no limit
 * @servers: number of servers to wait for; 0: take those that are there
 * @time_ms: for how long to send
 * @interval_ms: time from one line of output to the next
 * @timeout_ms: the longest wait without progress
 * @once: the server exits when its first client has left
 */
struct perf_options {
	const char *group;
	uint32_t size;
	int order;
	uint32_t rate;
	uint32_t servers;
	int time_ms;
	int interval_ms;
	int timeout_ms;
	bool once;
};

/**
 * struct session - a member of the group
 * @cmd: the command line
 * @options: its options
 * @ctx: the netlink connection
 * @fd: the socket
 * @stop: see stop_fd()
 * @rx: the record that was read last
 * @names: the members of the last view
 * @signals: number of SIGINT and SIGTERM so far
 * @ignored: messages that were not part of a measurement
 */
struct session {
	const struct cmd *cmd;
	const struct perf_options *options;
	struct gsock_ctx *ctx;
	int fd;
	int stop;
	struct gsock_rx *rx;
	struct names names;
	unsigned int signals;
	uint64_t ignored;
};

/* What session_read() has found. */
enum record { RECORD_NONE, RECORD_MESSAGE, RECORD_VIEW, RECORD_OTHER };

/* Return CLOCK_MONOTONIC in ns. */
uint64_t now_ns(void);

/*
 * The functions of a session that return int return 0, or print an error and return the
 * exit status.
 */

/* Ask to join the group under @label. Call session_close() even after an error. */
int session_open(struct session *s, const struct cmd *cmd,
		 const struct perf_options *options, const char *label);
/* Leave the group, and mention any ignored messages. */
void session_close(struct session *s);
/* Report @err, the -errno of a call on the socket. */
int session_error(const struct session *s, int err);
/*
 * Wait for the poll() @events of the socket, for a signal, or until now_ns() reaches
 * @deadline. Count a signal even if that has passed.
 */
int session_wait(struct session *s, short events, uint64_t deadline);
/* Read the next record, if there is one, and store its kind in @record. */
int session_read(struct session *s, enum record *record);
/*
 * Return the type of the message that was read, and store its value. Return PERF_INVALID
 * if its type is unknown or does not match its length.
 */
enum perf_type session_parse(const struct session *s, uint64_t *value);
/* Return true if the message that was read is from @member. */
bool session_is_from(const struct session *s,
		     const struct group_member *member);
/* Return true if @member, of the last view, has @label. */
bool session_has_label(struct session *s, const struct group_member *member,
		       const char *label);
/* Format the name of @member as HOST/PORT, in NAME_TEXT_MAX bytes. Return @buf. */
const char *session_name(struct session *s, const struct group_member *member,
			 char *buf);

bool same_member(const struct group_member *a, const struct group_member *b);
struct perf_header perf_header(enum perf_type type, uint64_t value);

#endif /* GSOCKCTL_PERF_SESSION_H */
