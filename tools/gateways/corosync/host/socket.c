// SPDX-License-Identifier: GPL-2.0
/* The group socket of the ring; see socket.h and struct ring_socket. */
#include <errno.h>
#include <string.h>
#include <unistd.h>
#include "host/socket.h"

#define EVENTS                                                   \
	(GROUP_EV_VIEW | GROUP_EV_SUSPENDED | GROUP_EV_RESUMED | \
	 GROUP_EV_EVICTED)
/* The other daemons can send so many bytes while this one is busy. */
#define RECEIVE_BUFFER (4 << 20)
/* There is one query at a time. */
#define QUERY_ID 1

static struct group_socket *socket_of(struct ring_socket *ops)
{
	return (struct group_socket *)ops;
}

static void close_socket(struct group_socket *socket)
{
	if (socket->fd >= 0)
		close(socket->fd);
	socket->fd = -1;
}

static const char *describe(int err)
{
	switch (err) {
	case -ENOKEY:
		return "corosync.conf asks for encryption, but this node sends "
		       "plain packets; see gsockctl key show";
	case -EPROTOTYPE:
		return "the other daemons have another protocol version, or "
		       "another setting for encryption";
	default:
		return strerror(-err);
	}
}

static void fail(struct group_socket *socket, int err)
{
	if (err != socket->last_error)
		log_error("cannot use the group " NODE_GROUP ": %s",
			  describe(err));
	if (err == -EADDRINUSE)
		node_take_group(socket->node);
	socket->last_error = err;
	close_socket(socket);
}

static int join(int fd, const struct group_props *props)
{
	int size = RECEIVE_BUFFER;
	int err;

	if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size)))
		return -errno;

	err = gsock_set_props(fd, props, sizeof(*props));
	if (err)
		return err;
	err = gsock_set_events(fd, EVENTS);
	if (err)
		return err;
	return gsock_join(fd, NODE_GROUP);
}

static int reopen(struct ring_socket *ops, const struct group_props *props)
{
	struct group_socket *socket = socket_of(ops);
	int err;

	close_socket(socket);
	socket->fd = gsock_open(SOCK_NONBLOCK | SOCK_CLOEXEC);
	err = socket->fd < 0 ? socket->fd : join(socket->fd, props);
	if (err)
		fail(socket, err);
	return err;
}

static void read_event(struct group_socket *socket, struct ring_record *record)
{
	const struct group_event *event = gsock_rx_event(socket->rx);
	bool evicted = event->type == GROUP_EV_EVICTED ||
		       event->rank == GROUP_NO_RANK;

	if (event->type == GROUP_EV_VIEW && !evicted) {
		record->type = RECORD_VIEW;
		record->view = event->view;
		record->rank = event->rank;
		record->members =
			gsock_rx_members(socket->rx, &record->n_members);
		socket->last_error = 0;
	} else if (event->type == GROUP_EV_SUSPENDED) {
		record->type = RECORD_SUSPENDED;
	} else if (event->type == GROUP_EV_RESUMED &&
		   event->resumed != GROUP_RESUMED_REJOINED) {
		record->type = RECORD_RESUMED;
	} else {
		record->type = RECORD_EXCLUDED;
	}

	if (evicted)
		log_warning("this daemon was evicted from the group");
}

static void read_message(struct group_socket *socket,
			 struct ring_record *record)
{
	const struct sockaddr_group *sender = gsock_rx_sender(socket->rx);
	const struct gsock_request *query = gsock_rx_query(socket->rx);
	const struct group_reply *reply = gsock_rx_reply(socket->rx);

	if (reply) {
		record->type = RECORD_REPLY;
		record->timed_out = reply->reason == GROUP_REASON_TIMEOUT;
		return;
	}

	record->from.node = sender->sgr_node;
	record->from.inc = sender->sgr_inc;
	record->from.port = sender->sgr_port;
	if (query) {
		record->type = RECORD_QUERY;
		record->query_id = query->id;
	} else {
		record->type = RECORD_MESSAGE;
		record->data = gsock_rx_data(socket->rx, &record->len);
	}
}

static bool receive(struct ring_socket *ops, struct ring_record *record)
{
	struct group_socket *socket = socket_of(ops);
	int kind = gsock_recv(socket->fd, socket->rx, 0);

	if (kind == -EAGAIN || kind == -EINTR)
		return false;

	*record = (struct ring_record){ .type = RECORD_ERROR };
	if (kind == GSOCK_MESSAGE)
		read_message(socket, record);
	else if (kind == GSOCK_EVENT)
		read_event(socket, record);
	else
		fail(socket, kind == GSOCK_END ? -EPIPE : kind);
	return true;
}

static int multicast(struct ring_socket *ops, const struct group_view_id *view,
		     const void *data, size_t len)
{
	return gsock_send_in_view(socket_of(ops)->fd, view, data, len,
				  GROUP_ORDER_DEFAULT, 0);
}

static struct sockaddr_group address_of(const struct group_member *member)
{
	return (struct sockaddr_group){
		.sgr_family = gsock_family(),
		.sgr_kind = GROUP_ADDR_MEMBER,
		.sgr_node = member->node,
		.sgr_inc = member->inc,
		.sgr_port = member->port,
		.sgr_name = NODE_GROUP,
	};
}

static int query(struct ring_socket *ops, const struct group_member *to,
		 uint32_t timeout_ms)
{
	struct sockaddr_group address = address_of(to);
	struct group_query query = {
		.id = QUERY_ID,
		.replies = 1,
		.timeout_ms = timeout_ms,
	};

	return gsock_query(socket_of(ops)->fd, &address, &query, sizeof(query),
			   "", 0, GROUP_ORDER_DEFAULT, 0);
}

static int reply(struct ring_socket *ops, const struct group_member *to,
		 uint32_t query_id)
{
	struct gsock_request request = {
		.from = address_of(to),
		.id = query_id,
	};

	return gsock_reply(socket_of(ops)->fd, &request, NULL, 0, 0);
}

/* If this fails, the next query times out too, and the ring asks again. */
static void evict(struct ring_socket *ops, const struct group_member *member)
{
	struct sockaddr_group address = address_of(member);

	gsock_evict(socket_of(ops)->fd, &address);
}

static uint32_t detect_ms(struct ring_socket *ops)
{
	return node_detect_ms(socket_of(ops)->node);
}

int group_socket_init(struct group_socket *socket, struct node *node)
{
	*socket = (struct group_socket){
		.ops = {
			.reopen = reopen,
			.receive = receive,
			.multicast = multicast,
			.query = query,
			.reply = reply,
			.evict = evict,
			.detect_ms = detect_ms,
		},
		.node = node,
		.fd = -1,
	};
	return gsock_rx_new(&socket->rx, GROUP_MSG_MAX);
}

void group_socket_free(struct group_socket *socket)
{
	close_socket(socket);
	gsock_rx_free(socket->rx);
}
