// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Reading from a group socket. gsock_recv() reads one message or event, and the
 * gsock_rx_* functions return its parts. The pointers that they return stay
 * valid until the next gsock_recv() into the same object.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "gsock.h"

struct gsock_rx {
	size_t room;
	size_t len;
	enum gsock_kind kind;
	int truncated;
	int has_info;
	struct sockaddr_group sender;
	struct group_msg_info info;
	struct group_query ask;
	struct group_reply answer;
	struct group_event event;
	char *buf;
};

/**
 * gsock_rx_new() - make an object to receive into
 * @rx: set to the new object; free it by gsock_rx_free()
 * @room: bytes of its buffer; longer messages and events are cut. 0:
 *	GROUP_MSG_MAX, enough for every message and for views of 40,000 members
 *
 * Return: 0 or -ENOMEM.
 */
int gsock_rx_new(struct gsock_rx **rx, size_t room)
{
	if (!room)
		room = GROUP_MSG_MAX;
	if (room < sizeof(struct group_event))
		room = sizeof(struct group_event);
	*rx = calloc(1, sizeof(**rx));
	if (!*rx)
		return -ENOMEM;
	(*rx)->buf = malloc(room);
	if (!(*rx)->buf) {
		free(*rx);
		*rx = NULL;
		return -ENOMEM;
	}
	(*rx)->room = room;
	return 0;
}

/**
 * gsock_rx_free() - free the object and what was read into it
 * @rx: may be NULL
 */
void gsock_rx_free(struct gsock_rx *rx)
{
	if (!rx)
		return;
	free(rx->buf);
	free(rx);
}

/* Copies a control message to @to, if it is of @type. Returns whether it is. */
static int take_cmsg(const struct cmsghdr *c, int type, void *to, size_t len)
{
	if (c->cmsg_level != SOL_GROUP || c->cmsg_type != type ||
	    c->cmsg_len < CMSG_LEN(len))
		return 0;
	memcpy(to, CMSG_DATA(c), len);
	return 1;
}

static void take_cmsgs(struct gsock_rx *rx, struct msghdr *msg)
{
	struct cmsghdr *c;

	for (c = CMSG_FIRSTHDR(msg); c; c = CMSG_NXTHDR(msg, c)) {
		rx->has_info |= take_cmsg(c, GROUP_CMSG_INFO, &rx->info,
					  sizeof(rx->info));
		take_cmsg(c, GROUP_CMSG_QUERY, &rx->ask, sizeof(rx->ask));
		take_cmsg(c, GROUP_CMSG_REPLY, &rx->answer, sizeof(rx->answer));
	}
}

/**
 * gsock_recv() - read the next message or event
 * @fd: a socket that has joined
 * @rx: where to; its former content is lost
 * @flags: 0, or a mask of MSG_DONTWAIT and MSG_PEEK
 *
 * Return: GSOCK_MESSAGE, GSOCK_EVENT or GSOCK_END (0); -EAGAIN, -EINTR,
 * -ENOTCONN (not joined), -ECONNRESET (evicted, and everything has been
 * read), or the errno with which the join was refused.
 */
int gsock_recv(int fd, struct gsock_rx *rx, int flags)
{
	union {
		struct cmsghdr align;
		char room[CMSG_SPACE(sizeof(struct group_msg_info)) + 128];
	} ctl;
	struct iovec iov = { rx->buf, rx->room };
	struct msghdr msg = {
		.msg_name = &rx->sender,
		.msg_namelen = sizeof(rx->sender),
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = &ctl,
		.msg_controllen = sizeof(ctl),
	};
	int saved = errno;
	ssize_t n;

	memset(&rx->sender, 0, sizeof(rx->sender));
	memset(&rx->ask, 0, sizeof(rx->ask));
	memset(&rx->answer, 0, sizeof(rx->answer));
	rx->has_info = 0;
	rx->len = 0;
	rx->truncated = 0;
	rx->kind = GSOCK_END;
	n = recvmsg(fd, &msg, flags & ~MSG_TRUNC);
	if (n < 0) {
		n = -errno;
		errno = saved;
		return n;
	}
	rx->len = n;
	rx->truncated = !!(msg.msg_flags & MSG_TRUNC);
	if (!n && !(msg.msg_flags & MSG_EOR))
		return GSOCK_END;
	if (!(msg.msg_flags & MSG_NOTIFICATION)) {
		take_cmsgs(rx, &msg);
		rx->kind = GSOCK_MESSAGE;
		return rx->kind;
	}
	if (rx->len < sizeof(rx->event))
		return -EPROTO;
	memcpy(&rx->event, rx->buf, sizeof(rx->event));
	rx->kind = GSOCK_EVENT;
	return rx->kind;
}

/**
 * gsock_rx_truncated() - was the record longer than the room?
 * @rx: the message or event that was read
 *
 * Return: 1 if so: the rest of the message, or of the list of members, is
 * lost; else 0.
 */
int gsock_rx_truncated(const struct gsock_rx *rx)
{
	return rx->truncated;
}

/**
 * gsock_rx_data() - the bytes of a message
 * @rx: the message or event that was read
 * @len: set to their number
 *
 * Return: the bytes, without a zero at the end; NULL if no message was read.
 */
const void *gsock_rx_data(const struct gsock_rx *rx, size_t *len)
{
	*len = rx->kind == GSOCK_MESSAGE ? rx->len : 0;
	return rx->kind == GSOCK_MESSAGE ? rx->buf : NULL;
}

/**
 * gsock_rx_sender() - who sent a message
 * @rx: the message or event that was read
 *
 * Return: the member's address; NULL if no message was read.
 */
const struct sockaddr_group *gsock_rx_sender(const struct gsock_rx *rx)
{
	return rx->kind == GSOCK_MESSAGE ? &rx->sender : NULL;
}

/**
 * gsock_rx_info() - view, position and order of a message
 * @rx: the message or event that was read
 *
 * Return: the information; NULL if no message was read, or if gsock_set_info()
 * has not asked for it.
 */
const struct group_msg_info *gsock_rx_info(const struct gsock_rx *rx)
{
	return rx->kind == GSOCK_MESSAGE && rx->has_info ? &rx->info : NULL;
}

/**
 * gsock_rx_query_id() - is it a question?
 * @rx: the message or event that was read
 *
 * Return: its number; 0 if it is none.
 */
unsigned int gsock_rx_query_id(const struct gsock_rx *rx)
{
	return rx->ask.id;
}

/**
 * gsock_rx_reply() - is it an answer?
 * @rx: the message or event that was read
 *
 * Return: number of the question, reason if there is no answer, and how many are
 * to come; NULL if it is none.
 */
const struct group_reply *gsock_rx_reply(const struct gsock_rx *rx)
{
	return rx->answer.id ? &rx->answer : NULL;
}

/**
 * gsock_rx_event() - the head of an event
 * @rx: the message or event that was read
 *
 * Return: the head; NULL if no event was read.
 */
const struct group_event *gsock_rx_event(const struct gsock_rx *rx)
{
	return rx->kind == GSOCK_EVENT ? &rx->event : NULL;
}

/* Entries @from to @to of a view's list, as far as they were read. */
static const struct group_member *rx_list(const struct gsock_rx *rx,
					  size_t from, size_t to,
					  unsigned int *n)
{
	const char *list = rx->buf + sizeof(rx->event);
	size_t have;

	*n = 0;
	if (rx->kind != GSOCK_EVENT || rx->event.type != GROUP_EV_VIEW)
		return NULL;
	have = (rx->len - sizeof(rx->event)) / sizeof(struct group_member);
	if (to > have)
		to = have;
	if (from > to)
		from = to;
	*n = to - from;
	return (const struct group_member *)list + from;
}

/**
 * gsock_rx_members() - the members of a view, in rank order
 * @rx: the message or event that was read
 * @n: set to how many entries there are: fewer than the event says if
 *	gsock_rx_truncated()
 *
 * Return: the entries; NULL if no view was read.
 */
const struct group_member *gsock_rx_members(const struct gsock_rx *rx,
					    unsigned int *n)
{
	return rx_list(rx, 0, rx->event.members, n);
}

/**
 * gsock_rx_left() - who left since the view event read before, and why
 * @rx: the message or event that was read
 * @n: set to how many entries there are
 *
 * Return: the entries; NULL if no view was read.
 */
const struct group_member *gsock_rx_left(const struct gsock_rx *rx,
					 unsigned int *n)
{
	size_t members = rx->event.members;

	return rx_list(rx, members, members + rx->event.left, n);
}

/**
 * gsock_rx_nodes() - the nodes of a node view, in rank order
 * @rx: the message or event that was read
 * @n: set to how many entries there are: fewer than the event says if
 *	gsock_rx_truncated()
 *
 * Return: the entries; NULL if no node view was read.
 */
const struct group_node *gsock_rx_nodes(const struct gsock_rx *rx,
					unsigned int *n)
{
	*n = 0;
	if (rx->kind != GSOCK_EVENT || rx->event.type != GROUP_EV_NODES)
		return NULL;
	*n = (rx->len - sizeof(rx->event)) / sizeof(struct group_node);
	return (const struct group_node *)(rx->buf + sizeof(rx->event));
}

/* ---- words for numbers ---- */

static const char *const orders[] = {
	[GROUP_ORDER_NONE] = "none",
	[GROUP_ORDER_FIFO] = "fifo",
	[GROUP_ORDER_CAUSAL] = "causal",
	[GROUP_ORDER_TOTAL] = "total",
	[GROUP_ORDER_SAFE] = "safe",
	[GROUP_ORDER_LOSSY] = "lossy",
};

static const char *const whys[] = {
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
	[GROUP_REASON_TIMEOUT] = "late",
	[GROUP_REASON_NO_MEMBERS] = "nobody",
};

static const char *const resumes[] = {
	[GROUP_RESUMED_SAME] = "same view",
	[GROUP_RESUMED_NEXT] = "next view",
	[GROUP_RESUMED_REJOINED] = "anew",
};

static const char *const states[] = {
	[GROUP_ST_UNBOUND] = "unbound",
	[GROUP_ST_JOINING] = "joining",
	[GROUP_ST_JOINED] = "joined",
	[GROUP_ST_SUSPENDED] = "suspended",
	[GROUP_ST_LEAVING] = "leaving",
	[GROUP_ST_LEFT] = "left",
	[GROUP_ST_EVICTED] = "evicted",
	[GROUP_ST_CLIENT] = "client",
};

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

static const char *word(const char *const *words, size_t n, int i)
{
	return i >= 0 && (size_t)i < n ? words[i] : "unknown";
}

/**
 * gsock_order_name() - the word for an order
 * @order: GROUP_ORDER_*
 *
 * Return: a constant, "unknown" for any other number.
 */
const char *gsock_order_name(int order)
{
	return word(orders, COUNT(orders), order);
}

/**
 * gsock_order_from_name() - the order that a word stands for
 * @name: as gsock_order_name() gives it
 *
 * Return: GROUP_ORDER_* or -EINVAL.
 */
int gsock_order_from_name(const char *name)
{
	size_t i;

	for (i = 0; i < COUNT(orders); i++)
		if (!strcmp(orders[i], name))
			return i;
	return -EINVAL;
}

/**
 * gsock_reason_name() - why a member left or joined, in words
 * @why: GROUP_REASON_*
 *
 * Return: a constant, "unknown" for any other number.
 */
const char *gsock_reason_name(int why)
{
	return word(whys, COUNT(whys), why);
}

/**
 * gsock_resumed_name() - how a member goes on after it was suspended, in words
 * @resumed: GROUP_RESUMED_*
 *
 * Return: a constant, "unknown" for any other number.
 */
const char *gsock_resumed_name(int resumed)
{
	return resumed ? word(resumes, COUNT(resumes), resumed) : "unknown";
}

/**
 * gsock_state_name() - the word for a socket's state
 * @state: GROUP_ST_*
 *
 * Return: a constant, "unknown" for any other number.
 */
const char *gsock_state_name(int state)
{
	return word(states, COUNT(states), state);
}
