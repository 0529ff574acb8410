// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Wrappers for the system calls on a group socket: join, options and sending. gsock.h
 * specifies their arguments and results. This file does not depend on libnl.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "gsock.h"
#include "list.h"

#define PARAMETERS "/sys/module/gsock/parameters/"

/*
 * Interval at which gsock_join_wait() rechecks the socket state. poll() alone is not
 * enough: a new member is not readable unless it has subscribed to events, and not
 * writable while another member applies backpressure.
 */
#define JOIN_POLL_MS 100

/* Nodes in the largest cluster. */
#define NODES_MAX 256

/*
 * Return the module parameter in the file @path, or @fallback if sysfs is not
 * available. -EAFNOSUPPORT: the module is not loaded.
 */
static int read_parameter(const char *path, int fallback)
{
	int saved = errno, fd = open(path, O_RDONLY | O_CLOEXEC);
	char text[16] = "";
	int num = fallback;

	if (fd >= 0) {
		if (read(fd, text, sizeof(text) - 1) > 0 && atoi(text) > 0)
			num = atoi(text);
		close(fd);
	} else if (!access("/sys/module", F_OK)) {
		num = -EAFNOSUPPORT;
	}

	errno = saved;
	return num;
}

/*
 * The number is not cached, because the module may be reloaded with another number.
 * In a container without sysfs, gsock_node_get() also reports the number.
 */
int gsock_family(void)
{
	return read_parameter(PARAMETERS "family", AF_GROUP);
}

/* The number is cached, because every control message needs it. */
int gsock_level(void)
{
	static int cached;
	int level = __atomic_load_n(&cached, __ATOMIC_RELAXED);

	if (level)
		return level;

	level = read_parameter(PARAMETERS "level", SOL_GROUP);
	if (level < 0)
		return SOL_GROUP;
	__atomic_store_n(&cached, level, __ATOMIC_RELAXED);
	return level;
}

int gsock_open(int flags)
{
	int family = gsock_family(), saved = errno, fd;

	if (family < 0)
		return family;
	if (!(flags & ~(SOCK_CLOEXEC | SOCK_NONBLOCK)))
		flags |= SOCK_SEQPACKET;
	fd = socket(family, flags, 0);
	if (fd < 0)
		fd = -errno;
	errno = saved;
	return fd;
}

static int sock_family(int fd)
{
	socklen_t len = sizeof(int);
	int family;

	if (getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &len))
		return -errno;
	return family;
}

/* Pass the address of the group @name to @call, which is bind() or connect(). */
static int call_with_name(int fd, const char *name,
			  int (*call)(int, const struct sockaddr *, socklen_t))
{
	struct sockaddr_group a = { .sgr_kind = GROUP_ADDR_NAME };
	size_t len = strlen(name);
	int saved = errno, ret = sock_family(fd);

	if (ret < 0)
		goto out;
	a.sgr_family = ret;
	ret = -ENAMETOOLONG;
	if (len > GROUP_NAME_MAX)
		goto out;
	memcpy(a.sgr_name, name, len);
	ret = call(fd, (struct sockaddr *)&a, sizeof(a)) ? -errno : 0;
out:
	errno = saved;
	return ret;
}

int gsock_join(int fd, const char *name)
{
	return call_with_name(fd, name, bind);
}

int gsock_connect(int fd, const char *name)
{
	return call_with_name(fd, name, connect);
}

int gsock_leave(int fd)
{
	int saved = errno, ret = shutdown(fd, SHUT_WR) ? -errno : 0;

	errno = saved;
	return ret;
}

int gsock_self(int fd, struct sockaddr_group *addr)
{
	socklen_t len = sizeof(*addr);
	int saved = errno, ret;

	memset(addr, 0, sizeof(*addr));
	ret = getsockname(fd, (struct sockaddr *)addr, &len) ? -errno : 0;
	errno = saved;
	return ret;
}

int gsock_member_addr(int fd, const struct group_member *member,
		      struct sockaddr_group *addr)
{
	int ret = gsock_self(fd, addr);

	if (ret)
		return ret;
	if (!*addr->sgr_name)
		return -ENOTCONN;
	addr->sgr_kind = GROUP_ADDR_MEMBER;
	addr->sgr_node = member->node;
	addr->sgr_inc = member->inc;
	addr->sgr_port = member->port;
	return 0;
}

/* ---- options ---- */

static int set_opt(int fd, int opt, const void *val, socklen_t len)
{
	int saved = errno;
	int ret = setsockopt(fd, gsock_level(), opt, val, len) ? -errno : 0;

	errno = saved;
	return ret;
}

static int get_opt(int fd, int opt, void *val, socklen_t len)
{
	int saved = errno;
	int ret = getsockopt(fd, gsock_level(), opt, val, &len) ? -errno :
								  (int)len;

	errno = saved;
	return ret;
}

/* Get a structure of @size bytes. Fields that the kernel lacks are set to 0. */
static int get_struct(int fd, int opt, void *val, socklen_t size)
{
	int len = get_opt(fd, opt, val, size);

	if (len < 0)
		return len;

	memset((char *)val + len, 0, size - len);
	return 0;
}

/*
 * Get a list option, whose lengths and highest number of entries are set in @list.
 * On success, the caller frees @list->record.
 */
static int get_list(int fd, int opt, struct list *list)
{
	uint64_t size =
		list->header_len + (uint64_t)list->entries * list->entry_len;
	int len;

	if (size > INT32_MAX)
		return -EINVAL;
	list->record = malloc(size);
	if (!list->record)
		return -ENOMEM;

	len = get_opt(fd, opt, list->record, size);
	if (len < 0) {
		free(list->record);
		return len;
	}
	list->len = len;
	return 0;
}

int gsock_set_events(int fd, unsigned int mask)
{
	return set_opt(fd, GROUP_EVENTS, &mask, sizeof(mask));
}

int gsock_set_suspend_signal(int fd, int sig)
{
	/* A failure here makes the option fail too. */
	if (sig && !fcntl(fd, F_GETOWN))
		fcntl(fd, F_SETOWN, getpid());
	return set_opt(fd, GROUP_SUSPEND_SIGNAL, &sig, sizeof(sig));
}

int gsock_set_order(int fd, int order)
{
	return set_opt(fd, GROUP_ORDER, &order, sizeof(order));
}

int gsock_set_loopback(int fd, int on)
{
	return set_opt(fd, GROUP_LOOPBACK, &on, sizeof(on));
}

int gsock_set_info(int fd, int on)
{
	return set_opt(fd, GROUP_INFO, &on, sizeof(on));
}

int gsock_set_props(int fd, const struct group_props *props, size_t size)
{
	return set_opt(fd, GROUP_PROPS, props, size);
}

int gsock_get_props(int fd, struct group_props *props, size_t size)
{
	return get_struct(fd, GROUP_PROPS, props, size);
}

int gsock_get_status(int fd, struct group_status *status, size_t size)
{
	return get_struct(fd, GROUP_STATUS, status, size);
}

int gsock_get_view(int fd, struct group_view *view, size_t view_size,
		   struct group_member *members, unsigned int max)
{
	struct list list = {};
	struct group_view head;
	int ret;

	/* The header tells how large a buffer the entries need. */
	ret = get_struct(fd, GROUP_VIEW, &head, sizeof(head));
	if (ret)
		return ret;
	list.header_len = head.header_len;
	list.entry_len = head.entry_len;
	if (members)
		list.entries = max;

	ret = get_list(fd, GROUP_VIEW, &list);
	if (ret)
		return ret;
	list_header(&list, view, view_size);
	ret = list_pack(&list, members, sizeof(*members));
	free(list.record);
	return ret;
}

int gsock_get_owner(int fd, struct group_owner *owner, size_t size)
{
	return get_struct(fd, GROUP_OWNER, owner, size);
}

int gsock_set_owner(int fd, const struct group_owner *owner, size_t size)
{
	return set_opt(fd, GROUP_OWNER, owner, size);
}

int gsock_evict(int fd, const struct sockaddr_group *member)
{
	return set_opt(fd, GROUP_EVICT, member, sizeof(*member));
}

int gsock_set_label(int fd, const char *label)
{
	return set_opt(fd, GROUP_LABEL, label, strlen(label));
}

int gsock_get_identity(int fd, const struct sockaddr_group *member,
		       struct group_identity *identity, size_t size)
{
	struct sockaddr_group wanted = *member; /* may be a part of @identity */

	if (size < sizeof(wanted))
		return -EINVAL;

	memset(identity, 0, size);
	identity->member = wanted;
	return get_struct(fd, GROUP_IDENTITY, identity, size);
}

int gsock_get_nodes(int fd, struct group_nodes *view, size_t view_size,
		    struct group_node *nodes, unsigned int max)
{
	struct list list = {};
	struct group_nodes head;
	int ret;

	/* The header tells how large a buffer the entries need. */
	ret = get_struct(fd, GROUP_NODES, &head, sizeof(head));
	if (ret)
		return ret;
	list.header_len = head.header_len;
	list.entry_len = head.entry_len;
	if (nodes)
		list.entries = max < NODES_MAX ? max : NODES_MAX;

	ret = get_list(fd, GROUP_NODES, &list);
	if (ret)
		return ret;
	list_header(&list, view, view_size);
	ret = list_pack(&list, nodes, sizeof(*nodes));
	free(list.record);
	return ret;
}

/* ---- waiting ---- */

/* Return 0 if the socket has joined, 1 if the join is in progress, or -errno. */
static int join_state(int fd)
{
	struct group_status st;
	int ret = gsock_get_status(fd, &st, sizeof(st));

	if (ret)
		return ret;
	if (st.error)
		return -st.error;
	switch (st.state) {
	case GROUP_STATUS_UNBOUND:
		return -ENOTCONN;
	case GROUP_STATUS_JOINING:
		return 1;
	case GROUP_STATUS_JOINED:
	case GROUP_STATUS_CLIENT:
	case GROUP_STATUS_SUSPENDED:
		return 0;
	default:
		return -EPIPE;
	}
}

static int64_t now_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * INT64_C(1000) + t.tv_nsec / 1000000;
}

/* Return the milliseconds until @deadline, which is on the clock of now_ms(). */
static int ms_until(int64_t deadline)
{
	int64_t left = deadline - now_ms();

	return left > 0 ? left : 0;
}

/* Call poll(2). Return revents, 0 on timeout, or -errno. */
static int poll_one(int fd, int events, int timeout_ms)
{
	struct pollfd p = { .fd = fd, .events = events };
	int saved = errno;
	int ret = poll(&p, 1, timeout_ms) < 0 ? -errno : p.revents;

	errno = saved;
	return ret;
}

int gsock_poll(int fd, int events, int timeout_ms)
{
	int64_t deadline = now_ms() + timeout_ms;
	int ret = poll_one(fd, events, timeout_ms);

	while (ret == -EINTR && timeout_ms >= 0)
		ret = poll_one(fd, events, ms_until(deadline));
	return ret ? ret : -ETIMEDOUT;
}

int gsock_join_wait(int fd, int timeout_ms)
{
	int64_t deadline = now_ms() + timeout_ms;
	int ret, left;

	while ((ret = join_state(fd)) == 1) {
		left = timeout_ms < 0 ? JOIN_POLL_MS : ms_until(deadline);
		if (!left)
			return -ETIMEDOUT;
		ret = poll_one(fd, POLLIN | POLLOUT,
			       left < JOIN_POLL_MS ? left : JOIN_POLL_MS);
		if (ret < 0 && (ret != -EINTR || timeout_ms < 0))
			break;
	}
	return ret;
}

/* ---- sending ---- */

static void add_cmsg(struct msghdr *msg, int type, const void *val,
		     size_t len)
{
	struct cmsghdr *c = (struct cmsghdr *)((char *)msg->msg_control +
					       msg->msg_controllen);

	c->cmsg_level = gsock_level();
	c->cmsg_type = type;
	c->cmsg_len = CMSG_LEN(len);
	memcpy(CMSG_DATA(c), val, len);
	msg->msg_controllen += CMSG_SPACE(len);
}

/* Bytes in the longest control message, which is GROUP_CMSG_TO. */
#define EXTRA_MAX (GROUP_TO_MAX * sizeof(struct group_member))

/* A control message to send in addition to the order; type 0 means none. */
struct extra {
	int type;
	const void *val;
	size_t len;
};

static int send_msg(int fd, const struct sockaddr_group *to, struct extra extra,
		    const void *data, size_t len, int order, int flags)
{
	union {
		struct cmsghdr align;
		char buf[CMSG_SPACE(sizeof(int)) + CMSG_SPACE(EXTRA_MAX)];
	} ctl = {};
	struct iovec iov = { (void *)data, len };
	struct msghdr msg = {
		.msg_name = (void *)to,
		.msg_namelen = to ? sizeof(*to) : 0,
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = &ctl,
	};
	int saved = errno, ret;

	if (order != GROUP_ORDER_DEFAULT)
		add_cmsg(&msg, GROUP_CMSG_ORDER, &order, sizeof(order));
	if (extra.type)
		add_cmsg(&msg, extra.type, extra.val, extra.len);
	if (!msg.msg_controllen)
		msg.msg_control = NULL;
	ret = sendmsg(fd, &msg, flags | MSG_NOSIGNAL) < 0 ? -errno : 0;
	errno = saved;
	return ret;
}

int gsock_send(int fd, const void *data, size_t len, int order, int flags)
{
	return send_msg(fd, NULL, (struct extra){}, data, len, order, flags);
}

int gsock_send_to(int fd, const struct sockaddr_group *member,
		  const void *data, size_t len, int order, int flags)
{
	return send_msg(fd, member, (struct extra){}, data, len, order, flags);
}

int gsock_send_subset(int fd, const struct group_member *to, unsigned int n,
		      const void *data, size_t len, int order, int flags)
{
	struct extra extra = { GROUP_CMSG_TO, to, n * sizeof(*to) };

	if (n > GROUP_TO_MAX)
		return -EINVAL;
	return send_msg(fd, NULL, extra, data, len, order, flags);
}

int gsock_send_in_view(int fd, const struct group_view_id *view,
		       const void *data, size_t len, int order, int flags)
{
	struct extra extra = { GROUP_CMSG_VIEW, view, sizeof(*view) };

	return send_msg(fd, NULL, extra, data, len, order, flags);
}

int gsock_flush(int fd, int timeout_ms)
{
	int64_t deadline = now_ms() + timeout_ms;
	int ret;

	for (;; timeout_ms = ms_until(deadline)) {
		ret = set_opt(fd, GROUP_FLUSH, &timeout_ms, sizeof(timeout_ms));
		if (ret != -EINTR || timeout_ms < 0)
			return ret;
	}
}

/* ---- queries and replies ---- */

int gsock_query(int fd, const struct sockaddr_group *to,
		const struct group_query *query, size_t query_size,
		const void *data, size_t len, int order, int flags)
{
	struct extra extra = { GROUP_CMSG_QUERY, query, query_size };

	if (query_size > EXTRA_MAX)
		return -E2BIG;
	return send_msg(fd, to, extra, data, len, order, flags);
}

int gsock_cancel(int fd, uint32_t id)
{
	return set_opt(fd, GROUP_CANCEL, &id, sizeof(id));
}

int gsock_reply(int fd, const struct gsock_request *request, const void *data,
		size_t len, int flags)
{
	struct group_reply reply = { .reason = data ? 0 :
						      GROUP_REASON_DECLINED };
	struct extra extra = { GROUP_CMSG_REPLY, &reply, sizeof(reply) };

	if (!request)
		return -EINVAL;
	reply.id = request->id;
	return send_msg(fd, &request->from, extra, data, data ? len : 0,
			GROUP_ORDER_DEFAULT, flags);
}
