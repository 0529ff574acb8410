/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libgsock: group sockets and their configuration.
 *
 * The library has two halves, and neither needs the other. The socket half
 * works on file descriptors: it sends messages, and reads messages and events.
 * The netlink half shows and changes the node. That is the network namespace
 * in which the caller was when it called gsock_ctx_new().
 *
 * A function that fails returns -errno; otherwise it returns 0, or what its
 * description says. The descriptions name the errors that a program may want to
 * tell apart. A function does not change errno. The library prints nothing, and
 * keeps no state except in the objects that the caller makes. Only one thread
 * at a time may use an object; different threads may use different objects at
 * once. Several threads may use one descriptor at once, as with any socket.
 *
 * <linux/group_netlink.h> describes the attributes (GSOCK_A_*) with their
 * units, and the commands (GSOCK_CMD_*). <linux/group.h> describes options,
 * orders and events.
 *
 * gsock(3) has the same descriptions; functions.awk writes them there.
 */
#ifndef GSOCK_H
#define GSOCK_H

#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <linux/group.h>
#include <linux/group_netlink.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- Joining and leaving ---- */

/*
 * Returns the number of the address family that the module was loaded with.
 * -EAFNOSUPPORT: the module is not loaded.
 */
int gsock_family(void);
/*
 * Makes a socket that is in no group yet. flags is 0, or a mask of SOCK_CLOEXEC,
 * SOCK_NONBLOCK, and SOCK_DGRAM for a group in which all messages are best effort.
 * Returns a descriptor, which the caller closes.
 * -EAFNOSUPPORT: the module is not loaded.
 */
int gsock_open(int flags);
/*
 * Joins the group of this name; if there is none, it is made. A name has 1 to
 * 63 printable ASCII characters, without spaces and '/'. Returns before the
 * join is done, and gsock_join_wait() waits for that. Set events, properties
 * and other options before. -EINVAL: a bad name, or the socket has joined
 * already.
 */
int gsock_join(int fd, const char *name);
/*
 * Waits until the join is done, for at most so many milliseconds; -1: for as
 * long as it takes. Returns 0 when the socket is a member. -EPROTOTYPE:
 * refused, since the group has other properties than gsock_set_props() asked
 * for. -ENOSPC: refused, since the group is full or there are too many groups.
 * -ETIMEDOUT, -EINTR: the join goes on; call again to wait on. -ENOTCONN:
 * gsock_join() was not called.
 */
int gsock_join_wait(int fd, int timeout_ms);
/*
 * Makes the socket a client of the group instead of a member: it can send, ask, and
 * read what is sent to it alone. Waits until that is done. -ECONNREFUSED: the
 * group has no members. -EUSERS: it has too many clients.
 */
int gsock_connect(int fd, const char *name);
/*
 * Leaves the group. To close the socket does the same. Messages sent before are
 * still delivered, and what is in the queue can still be read. -ENOTCONN: the
 * socket has not joined.
 */
int gsock_leave(int fd);
/*
 * Fills in the socket's own address as a member. The address changes when the
 * socket's node was cut off and has joined its cluster anew.
 */
int gsock_self(int fd, struct sockaddr_group *addr);
/*
 * Fills in the address of a member that a view lists, as gsock_send_to() takes
 * it. fd is a socket in the same group. -ENOTCONN: it has not joined.
 */
int gsock_member_addr(int fd, const struct group_member *member,
		      struct sockaddr_group *addr);

/* ---- Options ---- */

/* As an order: the default order of the socket. */
#define GSOCK_ORDER_DEFAULT	(-1)

/*
 * Chooses the events that the socket reads: the sum of 1 << GROUP_EV_* for each
 * of them. Without this call it reads messages only. -EINVAL: no such event.
 */
int gsock_set_events(int fd, unsigned int mask);
/*
 * Chooses the order of the messages that the socket sends, GROUP_ORDER_*.
 * Without this call they have the order of the group. -EINVAL: no such order.
 */
int gsock_set_order(int fd, int order);
/* Chooses whether the socket reads its own messages: 1, the default, or 0. */
int gsock_set_loopback(int fd, int on);
/*
 * Chooses whether gsock_rx_info() returns something for each message: 1, or 0,
 * the default.
 */
int gsock_set_info(int fd, int on);
/*
 * Asks for properties of the group, before gsock_join(). A field that is 0 asks
 * for nothing. The first member sets the properties; a later one that asks for
 * others is refused. But the mode of a group that exists stays as it is: see
 * gsock_get_owner(). -EINVAL: the properties contradict each other. -EISCONN:
 * the socket has joined already.
 */
int gsock_set_props(int fd, const struct group_props *props);
/*
 * Fills in the properties of the socket's group: its default order, the orders
 * that it allows, and its largest message in bytes. As long as the socket is
 * not a member, these are the ones that it asks for.
 */
int gsock_get_props(int fd, struct group_props *props);
/*
 * Fills in the owner of the socket's group, and its mode, which says who may join
 * and send. -ENOTCONN: the socket is not a member.
 */
int gsock_get_owner(int fd, struct group_owner *owner);
/*
 * Gives the socket's group another owner or mode, as chown() and chmod() do with a
 * file; -1 leaves a field as it is. Those who are in the group keep their rights.
 * -EPERM: the owner may change the mode, and a new owner needs CAP_NET_ADMIN.
 * -EAGAIN: SO_SNDTIMEO is over; it may still change.
 */
int gsock_set_owner(int fd, const struct group_owner *owner);
/*
 * Fills in the state of the socket and its figures. Their units are in
 * <linux/group.h>.
 */
int gsock_get_status(int fd, struct group_status *status);
/*
 * Fills in the view that the socket has read last and, in rank order, as many
 * of its members as there is room for. members may be NULL. Returns how many
 * members were filled in; view->members is how many there are. -ENOTCONN: the
 * socket has not read a view yet.
 */
int gsock_get_view(int fd, struct group_view *view,
		   struct group_member *members, unsigned int room);

/*
 * Gives the socket a label, before gsock_join(): up to 31 printable ASCII
 * characters without spaces, such as "web-3". The others read it by
 * gsock_get_identity(). -EINVAL: it has another character. -EISCONN: the socket
 * has joined already.
 */
int gsock_set_label(int fd, const char *label);
/*
 * Fills in the process, user, label and host of a member. Its address comes
 * from gsock_rx_sender() or gsock_member_addr(), and may be identity->member.
 * -EHOSTUNREACH: neither is it in the view that this socket has read last, nor
 * has it left with that view.
 */
int gsock_get_identity(int fd, const struct sockaddr_group *member,
		       struct group_identity *identity);

/*
 * Fills in the node view at the place that the socket has read up to, and as
 * many of its nodes as there is room for. nodes may be NULL. Returns how many
 * were filled in; view->nodes is how many there are. -ENOTCONN: the socket has
 * not read a view yet.
 */
int gsock_get_nodes(int fd, struct group_nodes *view, struct group_node *nodes,
		    unsigned int room);

/* ---- Sending ---- */

/*
 * Sends len bytes as one message to all members, this one included. order is
 * GROUP_ORDER_* or GSOCK_ORDER_DEFAULT, flags is 0 or MSG_DONTWAIT. Waits until
 * there is room for the whole message. The data stays the caller's, who may
 * change it after the call. -EAGAIN: there is no room; poll for POLLOUT.
 * -EDEADLK: read from this socket first. -EMSGSIZE: longer than the group
 * allows. -EPIPE: the socket is no member any more.
 */
int gsock_send(int fd, const void *data, size_t len, int order, int flags);
/*
 * Sends a message to one member. Its address comes from gsock_rx_sender() or
 * gsock_member_addr(). All else is as for gsock_send(). -EHOSTUNREACH: the
 * current view has no such member.
 */
int gsock_send_to(int fd, const struct sockaddr_group *member,
		  const void *data, size_t len, int order, int flags);
/*
 * Sends a message to n members, at most GROUP_TO_MAX, which a view lists. Either all
 * of them are sent it or none; but if this node fails at that moment, some may read
 * it and others not. All else is as for gsock_send_to(). -EINVAL: too many
 * members, or none.
 */
int gsock_send_subset(int fd, const struct group_member *to, unsigned int n,
		      const void *data, size_t len, int order, int flags);
/*
 * Sends a message to all members, but only if this view is still the current
 * one. All else is as for gsock_send(). -ESTALE: there is a later view.
 */
int gsock_send_in_view(int fd, const struct group_view_id *view,
		       const void *data, size_t len, int order, int flags);

/*
 * Waits until every node of the group has all that this socket has sent, so that
 * it is not lost if this node crashes. timeout_ms: the longest time to wait; -1:
 * as long as it takes. -EAGAIN: the time is over. -ECONNRESET: the node was cut
 * off, so that it may be lost.
 */
int gsock_flush(int fd, int timeout_ms);

/* ---- Questions ---- */

struct gsock_rx;

/*
 * Asks one member, or any (an address with only its family and sgr_kind
 * GROUP_ADDR_ANY set); to is NULL: all others. ask has a number that the caller
 * chooses, how many answers it wants, and how long it waits. data and flags are as
 * for gsock_send(). The answers are read by gsock_recv(): see gsock_rx_reply().
 * -EALREADY: a question with this number is not over yet. -ENOBUFS: too many are
 * not. -EHOSTUNREACH: there is no such member.
 */
int gsock_query(int fd, const struct sockaddr_group *to,
		const struct group_query *ask, const void *data, size_t len,
		int flags);
/*
 * Answers the question that was read into rx. data is NULL: declines to answer.
 * All else is as for gsock_send(). -EINVAL: it is no question. -EHOSTUNREACH: the
 * member that has asked is gone.
 */
int gsock_reply(int fd, const struct gsock_rx *rx, const void *data, size_t len,
		int flags);
/*
 * Returns the number of the question, or 0 if something else was read. A socket
 * also reads the questions that it has asked itself.
 */
unsigned int gsock_rx_query_id(const struct gsock_rx *rx);
/*
 * Returns what there is to know of an answer besides its bytes: the number of the
 * question, the reason if there is no answer, and how many are to come. It
 * belongs to rx, and is valid until the next gsock_recv() into it. NULL: something
 * else was read.
 */
const struct group_reply *gsock_rx_reply(const struct gsock_rx *rx);

/* ---- Reading ---- */

/* The kind of record that gsock_recv() has read. */
enum gsock_kind {
	GSOCK_END,	/* the member has left; nothing more comes */
	GSOCK_MESSAGE,
	GSOCK_EVENT
};

/*
 * Makes an object to read into. room is the size of its buffer in bytes; 0:
 * enough for every message. The caller frees it by gsock_rx_free().
 */
int gsock_rx_new(struct gsock_rx **rx, size_t room);
/* Frees the object with all that was read into it. rx may be NULL. */
void gsock_rx_free(struct gsock_rx *rx);
/*
 * Reads the next message or event into rx, and waits for it. flags is 0, or a
 * mask of MSG_DONTWAIT and MSG_PEEK. Returns GSOCK_MESSAGE or GSOCK_EVENT, or
 * GSOCK_END when the member has left and all was read. -EAGAIN: there is
 * nothing to read now. -ECONNRESET: the member was evicted, and all was read.
 * If the join was refused: the same error as from gsock_join_wait().
 */
int gsock_recv(int fd, struct gsock_rx *rx, int flags);
/*
 * Returns 1 if the message or event was longer than the buffer, so that its end
 * is lost; else 0.
 */
int gsock_rx_truncated(const struct gsock_rx *rx);
/*
 * Returns the bytes of the message, and sets len to their number. No zero byte
 * follows them. They belong to rx, and are valid until the next gsock_recv()
 * into it. NULL: an event was read.
 */
const void *gsock_rx_data(const struct gsock_rx *rx, size_t *len);
/*
 * Returns the address of the member that has sent the message. It belongs to
 * rx, and is valid until the next gsock_recv() into it. NULL: an event was
 * read.
 */
const struct sockaddr_group *gsock_rx_sender(const struct gsock_rx *rx);
/*
 * Returns the view, position and order of the message. They belong to rx, and
 * are valid until the next gsock_recv() into it. NULL: an event was read, or
 * gsock_set_info() was not called.
 */
const struct group_msg_info *gsock_rx_info(const struct gsock_rx *rx);
/*
 * Returns the event. It belongs to rx, and is valid until the next gsock_recv()
 * into it. NULL: a message was read.
 */
const struct group_event *gsock_rx_event(const struct gsock_rx *rx);
/*
 * Returns the members of the view that was read, in rank order, and sets n to
 * their number. They belong to rx, and are valid until the next gsock_recv()
 * into it. NULL: something else than a view was read.
 */
const struct group_member *gsock_rx_members(const struct gsock_rx *rx,
					    unsigned int *n);
/*
 * Returns the members that have left since the view that this socket read
 * before, each with the reason, and sets n to their number. They belong to rx,
 * as those of gsock_rx_members() do.
 */
const struct group_member *gsock_rx_left(const struct gsock_rx *rx,
					 unsigned int *n);

/*
 * Returns the nodes of the node view that was read, in rank order, and sets n to
 * their number. They belong to rx, as those of gsock_rx_members() do. NULL:
 * something else than GROUP_EV_NODES was read.
 */
const struct group_node *gsock_rx_nodes(const struct gsock_rx *rx,
					unsigned int *n);

/* ---- Words for numbers ---- */

/*
 * Returns the word for GROUP_ORDER_*, a constant; "unknown" if there is none.
 */
const char *gsock_order_name(int order);
/* Returns GROUP_ORDER_* for its word. -EINVAL: no order has this name. */
int gsock_order_from_name(const char *name);
/* Returns words for GROUP_REASON_*, a constant; "unknown" if there are none. */
const char *gsock_reason_name(int why);
/*
 * Returns words for GROUP_RESUMED_*, a constant; "unknown" if there are none.
 */
const char *gsock_resumed_name(int resumed);
/* Returns the word for GROUP_ST_*, a constant; "unknown" if there is none. */
const char *gsock_state_name(int state);
/*
 * Returns the word for the state of a node, enum gsock_node_state, a constant;
 * "unknown" if there is none.
 */
const char *gsock_node_state_name(int state);

/* ---- Asking the node ---- */

struct gsock_ctx;
struct gsock_rec;

/*
 * Opens a connection to the node of the caller's network namespace. The caller
 * frees it by gsock_ctx_free(). This succeeds without the module, too; then the
 * requests fail with -EAFNOSUPPORT.
 */
int gsock_ctx_new(struct gsock_ctx **ctx);
/*
 * Closes the connection. ctx may be NULL. Records that came from it stay valid.
 */
void gsock_ctx_free(struct gsock_ctx *ctx);
/*
 * Returns why the last request failed, in the kernel's words; "" if there are
 * none. The text belongs to ctx, and is valid until the next request.
 */
const char *gsock_error_text(const struct gsock_ctx *ctx);
/* Returns the attribute that was at fault, GSOCK_A_*, or 0. */
int gsock_error_attr(const struct gsock_ctx *ctx);
/*
 * Returns the name of an attribute that can be at fault, a constant; "" for any
 * other.
 */
const char *gsock_attr_name(int attr);
/*
 * Sets node to one record about this node, GSOCK_A_NODE_*. The nodes of its
 * view are nested in it. The caller frees it by gsock_rec_free(), as all
 * records that the functions below return.
 */
int gsock_node_get(struct gsock_ctx *ctx, struct gsock_rec **node);
/*
 * Sets bearers to a list of records, one for each bearer; NULL: there is none.
 */
int gsock_bearer_list(struct gsock_ctx *ctx, struct gsock_rec **bearers);
/*
 * Sets peers to a list of records, one for each address of another node; NULL:
 * there is none.
 */
int gsock_peer_list(struct gsock_ctx *ctx, struct gsock_rec **peers);
/*
 * Sets group to one record about this group. -ENOENT: there is no such group.
 */
int gsock_group_get(struct gsock_ctx *ctx, const char *name,
		    struct gsock_rec **group);
/*
 * Sets groups to a list of records, one for each group of the cluster; NULL:
 * there is none.
 */
int gsock_group_list(struct gsock_ctx *ctx, struct gsock_rec **groups);
/*
 * Sets members to a list of records, one for each member of the group, in rank
 * order. -ENOENT: there is no such group. -EBUSY: the group changed each time
 * that it was read; try again.
 */
int gsock_member_list(struct gsock_ctx *ctx, const char *group,
		      struct gsock_rec **members);
/* Sets counters to one record, in which a record for each counter is nested. */
int gsock_counters_get(struct gsock_ctx *ctx, struct gsock_rec **counters);
/*
 * Lists nodes whose datagrams came in the last ten seconds and are not taken,
 * with the reason: GSOCK_A_REJECTED_REASON. The addresses may be forged.
 */
int gsock_rejected_list(struct gsock_ctx *ctx, struct gsock_rec **strangers);
/*
 * Lists nodes that were suspected, lost or suspended, or had a member evicted:
 * what happened last to each of them, and why (GSOCK_A_FAULT_REASON).
 */
int gsock_fault_list(struct gsock_ctx *ctx, struct gsock_rec **losses);

/* ---- Records of the answers ---- */

/*
 * Frees a list of records with all that is nested in them. rec is the first of
 * the list, or NULL.
 */
void gsock_rec_free(struct gsock_rec *rec);
/* Returns the next record of the list, to which it belongs; NULL at the end. */
struct gsock_rec *gsock_rec_next(const struct gsock_rec *rec);
/*
 * Returns the first of the records that are nested in this one, to which they
 * belong; NULL: there is none.
 */
struct gsock_rec *gsock_rec_nested(const struct gsock_rec *rec);
/*
 * Returns GSOCK_CMD_*: the command that was answered or, in a notification,
 * what has changed.
 */
int gsock_rec_cmd(const struct gsock_rec *rec);
/* Returns 1 if the record has the attribute, else 0. */
int gsock_rec_has(const struct gsock_rec *rec, int attr);
/*
 * Returns the value of a number, in the unit of <linux/group_netlink.h>; 0 if
 * the record does not have it.
 */
uint64_t gsock_rec_num(const struct gsock_rec *rec, int attr);
/*
 * Returns the value of a text, which belongs to rec; "" if the record does not
 * have it.
 */
const char *gsock_rec_str(const struct gsock_rec *rec, int attr);
/*
 * Returns the address of a bearer or peer as inet_ntop() takes it, and sets
 * family to AF_INET or AF_INET6. The address belongs to rec. NULL: there is
 * none.
 */
const void *gsock_rec_addr(const struct gsock_rec *rec, int *family);

/* ---- Changing the node ---- */

struct gsock_set;

/* Makes an empty set of settings. The caller frees it by gsock_set_free(). */
int gsock_set_new(struct gsock_set **set);
/* Frees a set of settings. set may be NULL. */
void gsock_set_free(struct gsock_set *set);
/*
 * Puts a number into the set, in the unit of <linux/group_netlink.h>. attr is
 * GSOCK_A_NODE_*; an earlier value of it is replaced. -ENOSPC: the set has 16
 * settings.
 */
int gsock_set_num(struct gsock_set *set, int attr, uint32_t value);
/* Puts a copy of a text into the set, as gsock_set_num() does with a number. */
int gsock_set_str(struct gsock_set *set, int attr, const char *value);
/*
 * Changes all these settings of the node, or none of them. The set stays the
 * caller's. -ERANGE, -EINVAL: gsock_error_attr() returns the one at fault.
 * -EPERM, here and below: the caller lacks CAP_NET_ADMIN.
 */
int gsock_node_set(struct gsock_ctx *ctx, const struct gsock_set *set);
/*
 * Has the node send and listen at an address of this host. family is AF_INET or
 * AF_INET6, addr has 4 or 16 bytes in network byte order. port is in host byte
 * order; 0: GSOCK_PORT_DEFAULT. -EEXIST: the node does so already.
 * -EADDRNOTAVAIL: the host does not have this address. -EADDRINUSE: another
 * program uses the port.
 */
int gsock_bearer_add(struct gsock_ctx *ctx, int family, const void *addr,
		     uint16_t port);
/*
 * Does the same, and finds the nodes of this cluster on the same link by
 * multicast. -EADDRINUSE: another bearer does so on this link and port.
 */
int gsock_bearer_discover(struct gsock_ctx *ctx, int family, const void *addr,
			  uint16_t port);
/* Undoes either of them. -ENOENT: there is no such bearer. */
int gsock_bearer_del(struct gsock_ctx *ctx, int family, const void *addr,
		     uint16_t port);
/*
 * Names an address where another node listens. The arguments are as for
 * gsock_bearer_add(). An address of this node itself is ignored, so that all
 * nodes can be given the same list. -EEXIST: it was named before. -ENOSPC:
 * there are too many.
 */
int gsock_peer_add(struct gsock_ctx *ctx, int family, const void *addr,
		   uint16_t port);
/*
 * Names all n addresses, 1 to 8, where one other node listens. Each is a struct
 * sockaddr_in or sockaddr_in6; port 0: GSOCK_PORT_DEFAULT. -EEXIST: none of
 * them is new. -E2BIG: there are more than 8.
 */
int gsock_peer_add_node(struct gsock_ctx *ctx,
			const struct sockaddr *const addrs[], size_t n);
/* Forgets an address of another node. -ENOENT: there is no such peer. */
int gsock_peer_del(struct gsock_ctx *ctx, int family, const void *addr,
		   uint16_t port);

/* ---- Notifications ---- */

struct gsock_mon;

/*
 * Listens for changes in the caller's network namespace. The caller frees the
 * object by gsock_mon_free(). -EAFNOSUPPORT: the module is not loaded.
 */
int gsock_mon_new(struct gsock_mon **mon);
/* Stops listening. mon may be NULL. Records that came from it stay valid. */
void gsock_mon_free(struct gsock_mon *mon);
/*
 * Returns a descriptor to poll, which belongs to mon. When it is readable, call
 * gsock_mon_next() until that returns -EAGAIN.
 */
int gsock_mon_fd(const struct gsock_mon *mon);
/*
 * Sets rec to the next notification, one record, which the caller frees by
 * gsock_rec_free(). Does not wait. -EAGAIN: there is none. -ENOBUFS: some were
 * lost; go on, and ask for the present state.
 */
int gsock_mon_next(struct gsock_mon *mon, struct gsock_rec **rec);

#ifdef __cplusplus
}
#endif

#endif /* GSOCK_H */
