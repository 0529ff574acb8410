// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Receiving from a group socket, accessors for the received record, and the names of
 * uapi constants. gsock.h specifies the arguments and results.
 */
#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include "gsock.h"
#include "list.h"
#include "result.h"

/* Room for the control messages of a record, including those of later kernels. */
#define CONTROL_MAX 1024
/* The first version of struct group_event, which every kernel fills. */
#define EVENT_MIN (offsetof(struct group_event, entry_len) + sizeof(__u16))

/**
 * struct gsock_rx - a receive buffer, and the record that it holds
 * @size: bytes in @buf
 * @off: where the current message begins in @buf
 * @len: bytes of the event, or of the current message, that were received
 * @lens: GROUP_CMSG_BATCH, the lengths of @n_lens messages
 * @index: the current one among those
 * @kind: what was received
 * @truncated: the record was longer than @size
 * @has_info: @info is valid
 * @sender: the source address of a message
 * @info: GROUP_CMSG_INFO
 * @request: the sender and id of a query; otherwise the id is 0
 * @reply: GROUP_CMSG_REPLY; otherwise its id is 0
 * @event: the header of an event
 * @entries: number of the event's entries that were received
 * @hint: the hint of a donor's event, in @buf, or NULL
 * @buf: the payload of a message; for an event, the array of @entries and then @hint
 */
struct gsock_rx {
	size_t size;
	size_t off;
	size_t len;
	uint32_t lens[GROUP_BATCH_MAX];
	size_t n_lens;
	size_t index;
	enum gsock_kind kind;
	bool truncated;
	bool has_info;
	struct sockaddr_group sender;
	struct group_msg_info info;
	struct gsock_request request;
	struct group_reply reply;
	struct group_event event;
	size_t entries;
	const void *hint;
	char *buf;
};

int gsock_rx_new(struct gsock_rx **out, size_t size)
{
	struct gsock_rx *rx;

	*out = NULL;
	if (!size)
		size = GROUP_MSG_MAX;
	if (size < sizeof(struct group_event))
		size = sizeof(struct group_event);

	rx = calloc(1, sizeof(*rx));
	if (!rx)
		return -ENOMEM;

	rx->size = size;
	rx->buf = malloc(size);
	if (!rx->buf) {
		free(rx);
		return -ENOMEM;
	}

	*out = rx;
	return 0;
}

void gsock_rx_free(struct gsock_rx *rx)
{
	if (!rx)
		return;
	free(rx->buf);
	free(rx);
}

/* Copy the payload of @cmsg to the @size bytes at @to. Fields that it lacks become 0. */
static void copy_cmsg(const struct cmsghdr *cmsg, void *to, size_t size)
{
	size_t len = cmsg->cmsg_len - CMSG_LEN(0);

	memset(to, 0, size);
	memcpy(to, CMSG_DATA(cmsg), MIN(len, size));
}

static void parse_cmsgs(struct gsock_rx *rx, struct msghdr *msg)
{
	struct group_query query = {};
	struct cmsghdr *cmsg;

	for (cmsg = CMSG_FIRSTHDR(msg); cmsg; cmsg = CMSG_NXTHDR(msg, cmsg)) {
		if (cmsg->cmsg_level != gsock_level())
			continue;

		switch (cmsg->cmsg_type) {
		case GROUP_CMSG_INFO:
			copy_cmsg(cmsg, &rx->info, sizeof(rx->info));
			rx->has_info = true;
			break;
		case GROUP_CMSG_QUERY:
			copy_cmsg(cmsg, &query, sizeof(query));
			break;
		case GROUP_CMSG_REPLY:
			copy_cmsg(cmsg, &rx->reply, sizeof(rx->reply));
			break;
		case GROUP_CMSG_BATCH:
			copy_cmsg(cmsg, rx->lens, sizeof(rx->lens));
			rx->n_lens = (cmsg->cmsg_len - CMSG_LEN(0)) /
				     sizeof(*rx->lens);
			rx->len = rx->lens[0];
			break;
		}
	}

	rx->request.from = rx->sender;
	rx->request.id = query.id;
}

/* Return the size of the structure with which each entry of an event begins, or 0. */
static size_t entry_size(uint32_t type)
{
	switch (type) {
	case GROUP_EV_VIEW:
	case GROUP_EV_STATE:
	case GROUP_EV_CLIENT_LEFT:
		return sizeof(struct group_member);
	case GROUP_EV_NODES:
		return sizeof(struct group_node);
	default:
		return 0;
	}
}

/* Split the event in rx->buf into header, entries and hint. Return 0 or -EPROTO. */
static int parse_event(struct gsock_rx *rx)
{
	struct list list = { .record = rx->buf, .len = rx->len };
	struct group_event *ev = &rx->event;
	size_t hint_offset;
	bool is_donor;

	if (rx->len < EVENT_MIN)
		return -EPROTO;

	/* The first fields give the length of the header, and so the rest of it. */
	memcpy(ev, rx->buf, EVENT_MIN);
	list.header_len = ev->header_len;
	list.entry_len = ev->entry_len;
	list.entries = (size_t)ev->members + ev->left;
	list_header(&list, ev, sizeof(*ev));

	rx->entries = list_pack(&list, rx->buf, entry_size(ev->type));

	/* Packing has moved the entries toward the start, so the hint is intact. */
	hint_offset = GROUP_ENTRY_OFFSET(ev, list.entries);
	is_donor = ev->type == GROUP_EV_STATE && ev->state == GROUP_STATE_DONOR;
	rx->hint = NULL;
	if (is_donor && hint_offset + GROUP_HINT_LEN <= rx->len)
		rx->hint = rx->buf + hint_offset;
	return 0;
}

/* Discard the previous record, so that the accessors return nothing after an error. */
static void rx_clear(struct gsock_rx *rx)
{
	memset(&rx->sender, 0, sizeof(rx->sender));
	memset(&rx->reply, 0, sizeof(rx->reply));
	rx->request.id = 0;
	rx->has_info = false;
	rx->off = 0;
	rx->len = 0;
	rx->n_lens = 0;
	rx->index = 0;
	rx->truncated = false;
	rx->kind = GSOCK_END;
}

int gsock_recv(int fd, struct gsock_rx *rx, int flags)
{
	union {
		struct cmsghdr align;
		char buf[CONTROL_MAX];
	} control;
	struct iovec iov = { .iov_base = rx->buf, .iov_len = rx->size };
	struct msghdr msg = {
		.msg_name = &rx->sender,
		.msg_namelen = sizeof(rx->sender),
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = &control,
		.msg_controllen = sizeof(control),
	};
	int saved_errno = errno;
	ssize_t len;

	rx_clear(rx);

	/* With MSG_TRUNC, the length could exceed the buffer. */
	len = recvmsg(fd, &msg, flags & ~MSG_TRUNC);
	if (len < 0)
		return syscall_result(len, saved_errno);
	rx->len = len;
	rx->truncated = msg.msg_flags & MSG_TRUNC;

	/* MSG_EOR distinguishes an empty message from the end of file. */
	if (!len && !(msg.msg_flags & MSG_EOR))
		return GSOCK_END;

	if (msg.msg_flags & MSG_NOTIFICATION) {
		if (parse_event(rx))
			return -EPROTO;
		rx->kind = GSOCK_EVENT;
	} else {
		parse_cmsgs(rx, &msg);
		rx->kind = GSOCK_MESSAGE;
	}
	return rx->kind;
}

int gsock_rx_next(struct gsock_rx *rx)
{
	if (rx->index + 1 >= rx->n_lens)
		return 0;

	rx->off += rx->len;
	rx->len = rx->lens[++rx->index];

	/* The kernel has described the first message. */
	rx->info.position++;
	rx->info.lamport++;
	return 1;
}

int gsock_rx_truncated(const struct gsock_rx *rx)
{
	return rx->truncated;
}

const void *gsock_rx_data(const struct gsock_rx *rx, size_t *len)
{
	*len = 0;
	if (rx->kind != GSOCK_MESSAGE)
		return NULL;

	*len = rx->len;
	return rx->buf + rx->off;
}

const struct sockaddr_group *gsock_rx_sender(const struct gsock_rx *rx)
{
	return rx->kind == GSOCK_MESSAGE ? &rx->sender : NULL;
}

const struct group_msg_info *gsock_rx_info(const struct gsock_rx *rx)
{
	return rx->kind == GSOCK_MESSAGE && rx->has_info ? &rx->info : NULL;
}

const struct gsock_request *gsock_rx_query(const struct gsock_rx *rx)
{
	return rx->request.id ? &rx->request : NULL;
}

const struct group_reply *gsock_rx_reply(const struct gsock_rx *rx)
{
	return rx->reply.id ? &rx->reply : NULL;
}

const struct group_event *gsock_rx_event(const struct gsock_rx *rx)
{
	return rx->kind == GSOCK_EVENT ? &rx->event : NULL;
}

/* Return entries [@from, @to) of an event's members, clamped to what was received. */
static const struct group_member *rx_list(const struct gsock_rx *rx,
					  uint32_t type, size_t from, size_t to,
					  unsigned int *n)
{
	*n = 0;
	if (rx->kind != GSOCK_EVENT || rx->event.type != type)
		return NULL;

	to = MIN(to, rx->entries);
	from = MIN(from, to);
	*n = to - from;
	return (const struct group_member *)rx->buf + from;
}

const struct group_member *gsock_rx_members(const struct gsock_rx *rx,
					    unsigned int *n)
{
	return rx_list(rx, GROUP_EV_VIEW, 0, rx->event.members, n);
}

const struct group_member *gsock_rx_left(const struct gsock_rx *rx,
					 unsigned int *n)
{
	size_t members = rx->event.members;

	if (rx->event.type == GROUP_EV_CLIENT_LEFT)
		return rx_list(rx, GROUP_EV_CLIENT_LEFT, 0, rx->event.left, n);

	/* A view lists those that have left after its members. */
	return rx_list(rx, GROUP_EV_VIEW, members, members + rx->event.left, n);
}

const struct group_node *gsock_rx_nodes(const struct gsock_rx *rx,
					unsigned int *n)
{
	*n = 0;
	if (rx->kind != GSOCK_EVENT || rx->event.type != GROUP_EV_NODES)
		return NULL;
	*n = rx->entries;
	return (const struct group_node *)rx->buf;
}

const struct group_member *gsock_rx_peer(const struct gsock_rx *rx)
{
	unsigned int n;
	const struct group_member *peer = rx_list(rx, GROUP_EV_STATE, 0, 1, &n);

	return n ? peer : NULL;
}

const void *gsock_rx_hint(const struct gsock_rx *rx)
{
	return rx->kind == GSOCK_EVENT ? rx->hint : NULL;
}

/* ---- names of constants ---- */

/* clang-format off */
static const char *const orders[] = {
	[GROUP_ORDER_DEFAULT] = "default",
	[GROUP_ORDER_FIFO] = "fifo",
	[GROUP_ORDER_CAUSAL] = "causal",
	[GROUP_ORDER_TOTAL] = "total",
	[GROUP_ORDER_SAFE] = "safe",
	[GROUP_ORDER_LOSSY] = "lossy",
};

static const char *const reasons[] = {
	[GROUP_REASON_NONE] = "none",
	[GROUP_REASON_LEAVE] = "leave",
	[GROUP_REASON_NODE_DOWN] = "node down",
	[GROUP_REASON_NODE_LEFT] = "node left",
	[GROUP_REASON_OVERRUN] = "overrun",
	[GROUP_REASON_EXIT] = "exit",
	[GROUP_REASON_KILLED] = "killed",
	[GROUP_REASON_MISSED] = "missed",
	[GROUP_REASON_MERGED] = "merged",
	[GROUP_REASON_DECLINED] = "declined",
	[GROUP_REASON_TIMEOUT] = "timeout",
	[GROUP_REASON_NO_MEMBERS] = "no members",
	[GROUP_REASON_EVICTED] = "evicted",
};

static const char *const resumes[] = {
	[GROUP_RESUMED_SAME] = "same view",
	[GROUP_RESUMED_NEXT] = "next view",
	[GROUP_RESUMED_REJOINED] = "rejoined",
};

static const char *const states[] = {
	[GROUP_STATE_NONE] = "none",
	[GROUP_STATE_RECIPIENT] = "recipient",
	[GROUP_STATE_WAIT] = "wait",
	[GROUP_STATE_DONOR] = "donor",
	[GROUP_STATE_KEEP] = "keep",
	[GROUP_STATE_CONFLICT] = "conflict",
};

static const char *const statuses[] = {
	[GROUP_STATUS_UNBOUND] = "unbound",
	[GROUP_STATUS_JOINING] = "joining",
	[GROUP_STATUS_JOINED] = "joined",
	[GROUP_STATUS_SUSPENDED] = "suspended",
	[GROUP_STATUS_LEAVING] = "leaving",
	[GROUP_STATUS_LEFT] = "left",
	[GROUP_STATUS_EVICTED] = "evicted",
	[GROUP_STATUS_CLIENT] = "client",
};
/* clang-format on */

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

static const char *lookup(const char *const *names, size_t n, int i)
{
	if (i < 0 || (size_t)i >= n || !names[i])
		return "unknown";
	return names[i];
}

const char *gsock_order_name(int order)
{
	return lookup(orders, COUNT(orders), order);
}

int gsock_order_from_name(const char *name)
{
	size_t i;

	for (i = 0; i < COUNT(orders); i++)
		if (orders[i] && !strcmp(orders[i], name))
			return i;
	return -EINVAL;
}

const char *gsock_reason_name(int reason)
{
	return lookup(reasons, COUNT(reasons), reason);
}

const char *gsock_resumed_name(int resumed)
{
	return resumed ? lookup(resumes, COUNT(resumes), resumed) : "unknown";
}

const char *gsock_state_name(int state)
{
	return state ? lookup(states, COUNT(states), state) : "unknown";
}

const char *gsock_status_name(int status)
{
	return lookup(statuses, COUNT(statuses), status);
}
