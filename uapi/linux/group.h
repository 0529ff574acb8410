/* SPDX-License-Identifier: GPL-2.0 WITH Linux-syscall-note */
/*
 * AF_GROUP: virtually synchronous process groups behind a socket.
 *
 * This header is the manual of the socket interface. Every structure has a
 * fixed layout without holes, the same for 32-bit and 64-bit programs. Programs
 * must set fields called pad to zero; the kernel does so, too.
 * group(7) explains how to use it, with programs.
 */
#ifndef _UAPI_LINUX_GROUP_H
#define _UAPI_LINUX_GROUP_H

#include <linux/types.h>
#include <linux/socket.h>

/*
 * The number of the address family. None is reserved for this family. If 18 is
 * taken on a host, load the module with another one: family=N. The reply to
 * GSOCK_CMD_NODE_GET (group_netlink.h) has the number in use.
 */
#ifndef AF_GROUP
#define AF_GROUP	18
#define PF_GROUP	AF_GROUP
#endif

/* Level of the socket options and control messages below. */
#define SOL_GROUP	318

/* Longest group name in bytes, without the closing zero byte. */
#define GROUP_NAME_MAX	63

/* Longest label of a member and name of a host, likewise. */
#define GROUP_LABEL_MAX	31
#define GROUP_HOST_MAX	63

/* Largest message in bytes. A group may have a lower limit (GROUP_PROPS). */
#define GROUP_MSG_MAX	1048576

/*
 * Own messages. A socket also reads the messages that it has sent itself
 * (GROUP_LOOPBACK); they wait in it until they are read. It can send on until
 * GROUP_OWN_MAX bytes of its own messages wait there. Each message counts 512
 * bytes more than its length, for what the kernel keeps beside it.
 *
 * At that limit a non-blocking send fails with EAGAIN, and a blocking one waits
 * until somebody reads from the socket. If nobody does for GROUP_DEADLOCK_MS
 * milliseconds, it fails with EDEADLK: read first. The memory is charged to the
 * socket's cgroup.
 */
#define GROUP_OWN_MAX		67108864
#define GROUP_DEADLOCK_MS 2000

/*
 * Filters. A socket may have a BPF program that chooses the messages it reads:
 * SO_ATTACH_FILTER (classic BPF) or SO_ATTACH_BPF (a program of type
 * BPF_PROG_TYPE_SOCKET_FILTER). SO_DETACH_FILTER removes it, SO_LOCK_FILTER
 * keeps it for good. Attach it before bind, so that no message comes before it.
 *
 * - The program sees the payload: its first byte is at offset 0. It can load the
 *   first GROUP_FILTER_MAX bytes. The length is that of the whole message. If a
 *   classic program loads from behind the end, or from behind those bytes, it
 *   ends there and drops the message.
 * - 0 drops the message for this socket only. With any other value the socket
 *   gets the whole message: the value does not cut it.
 * - It runs when the message gets its turn, before a reader is woken: poll does
 *   not report POLLIN for a message that is dropped. Such a message counts as
 *   read. It keeps its place in the order, and holds no sender back, even if
 *   this socket has other messages that it does not read.
 * - It runs for every message: to all, to this member alone, and its own. It
 *   never runs for events, nor for answers.
 * - Messages that wait in the socket already when a program is attached are not
 *   filtered, unless they were queued unfiltered. Such a message holds its sender
 *   back, and neither poll nor receive sees it, until the program that the socket
 *   has then has run for it. group(7) says when that happens.
 * - struct group_status counts the messages that were dropped.
 */
#define GROUP_FILTER_MAX	4096

/*
 * Clients. A program can use a group without being a member: it calls connect
 * with the name of the group instead of bind.
 *
 * - A client's message goes to all members, in the order that it asks for, or to
 *   one of them. It is virtually synchronous as if a member had sent it: members
 *   that go on get it all, once and in order, whatever other node dies.
 * - It reads only messages that are sent to it alone: a member answers with
 *   sendto, to the address that recvfrom has given. If several members answer,
 *   it reads all their answers.
 * - Members are not told that clients come and go: no view event, no new view.
 * - Nobody waits for a client. If twice its limit (SO_RCVBUF) is unread, it is
 *   evicted.
 * - It ends with the group: when the last member leaves, all its calls fail with
 *   ECONNRESET.
 * - If its node was cut off, what it had sent may be lost. It reads
 *   GROUP_RESUMED_REJOINED when it is connected again, if it asks for that event.
 *   Then its address is a new one.
 *
 * A client can be on any node, also on one without members. A group has room for
 * GROUP_CLIENTS_MAX clients.
 */
#define GROUP_CLIENTS_MAX	4096

/* Kinds of addresses, @sgr_kind. */
#define GROUP_ADDR_NAME		0	/* a group: name only */
#define GROUP_ADDR_MEMBER	1	/* one member: name, node, inc, port */
#define GROUP_ADDR_ANY		2	/* to send to: one other member, on a node that
					 * has room for messages; members that wait for
					 * the state come last. The name may be
					 * empty, all else is 0
					 */

/**
 * struct sockaddr_group - address of a group or of one member
 * @sgr_family: AF_GROUP
 * @sgr_kind: GROUP_ADDR_*
 * @sgr_pad: 0
 * @sgr_node: node id of the member, 0 for a group
 * @sgr_inc: incarnation of that node, 0 for a group
 * @sgr_port: number of the socket on that node, 0 for a group
 * @sgr_pad2: 0
 * @sgr_name: group name: 1 to 63 bytes in the range 0x21 to 0x7e without '/',
 *	then zero bytes up to the end of the field
 *
 * The address length given to a call is the size of this structure.
 */
struct sockaddr_group {
	__kernel_sa_family_t sgr_family;
	__u8	sgr_kind;
	__u8	sgr_pad;
	__u32	sgr_node;
	__aligned_u64 sgr_inc;
	__u32	sgr_port;
	__u32	sgr_pad2;
	char	sgr_name[GROUP_NAME_MAX + 1];
};

/**
 * struct group_view_id - number of a group view
 * @epoch: epoch of the node view in which it was agreed, never 0
 * @seq: number of the change in that epoch's directory log
 *
 * Of two views of a group the later one has the higher number: compare epoch
 * first, then seq. This does not hold between parts of a cluster that go on
 * separately (GSOCK_PARTITION_NONE).
 */
struct group_view_id {
	__aligned_u64 epoch;
	__aligned_u64 seq;
};

/*
 * Order of a message, set for a socket or for a single message.
 *
 * Answer others only on messages of order GROUP_ORDER_SAFE. A member reads a
 * total message as soon as its place in the order is known, and that may be
 * before any other node has it. If the member's node then crashes or is cut
 * off, the others go on without the message: the member has read it, and maybe
 * answered somebody, but for the rest of the group it was never sent.
 *
 * A node that is cut off delivers total messages to its own members for up to
 * half a detection time more, and stops before the others go on. (It delivers
 * them for longer, until it is suspended, if round trips take more than a
 * quarter of the detection time, or if the clock of a guest stood still.) Safe
 * messages are always the same for all members.
 */
#define GROUP_ORDER_NONE	0	/* as it arrives */
#define GROUP_ORDER_FIFO	1	/* as its sender sent them */
#define GROUP_ORDER_CAUSAL	2	/* after what its sender had read */
#define GROUP_ORDER_TOTAL	3	/* one order at all members */
#define GROUP_ORDER_SAFE	4	/* total, once all nodes have it */
#define GROUP_ORDER_LOSSY	5	/* best effort, see below */

/*
 * Best effort. A message of order GROUP_ORDER_LOSSY is one datagram to each node,
 * and is not repeated if it gets lost. It waits for nothing and for nobody: the
 * sender is never held up by readers, and a socket that has no room drops it. Use it
 * for what is soon replaced, such as positions, or the load of a machine.
 *
 * - Views are agreed as ever, and such a message is read only in the view that it
 *   was sent in. Messages of one sender come in their order, and none comes twice.
 * - Where the network is slower than the sender, such messages are dropped before all
 *   others.
 * - It has at most GROUP_LOSSY_MAX bytes; less if a path between two nodes has no
 *   room for that. It is no question and no answer.
 * - With SO_RXQ_OVFL, recvmsg says how many messages this socket did not get so
 *   far, as for udp(7): those that the network has lost, of messages to all, and
 *   those that it had no room for. struct group_status has the same number.
 *
 * The type SOCK_DGRAM makes a group in which all messages are of this kind. A socket
 * of another type cannot join it. In other groups it is one of the orders.
 */
#define GROUP_LOSSY_MAX		1024

/*
 * Socket options of level SOL_GROUP. "int" is 4 bytes.
 *
 * GROUP_EVENTS	  get/set, int: mask of 1 << GROUP_EV_*; events whose bit is set are read
 *		  from the socket, each at its place between the messages. Default 0: only
 *		  messages. A change also applies to what is in the queue already. But
 *		  while view events are off, a view is dropped from the queue if the next
 *		  one follows directly. Clients read no view events, whatever it says.
 * GROUP_ORDER	  get/set, int: order of messages that are sent without GROUP_CMSG_ORDER.
 *		  Until it is set, messages have the default order of GROUP_PROPS, and get
 *		  returns that.
 * GROUP_LOOPBACK get/set, int 0 or 1: the socket reads its own messages.
 *		  Default 1.
 * GROUP_INFO	  get/set, int 0 or 1: recvmsg adds GROUP_CMSG_INFO. Default 0.
 * GROUP_VIEW	  get: the view that this socket has read last, or passed over if it does
 *		  not ask for view events: struct group_view, then as many struct
 *		  group_member as fit, in rank order. Members that joined with this very
 *		  view are marked. ENOTCONN until the socket has got past its first view.
 *		  A client gets the latest view that its node knows, with @rank 0.
 * GROUP_PROPS	  get/set: struct group_props. Set, only before bind: what this socket
 *		  asks for. Get: what its group has, from the first view until the socket
 *		  leaves; before and after that, what it has asked for.
 * GROUP_STATUS	  get: struct group_status.
 * GROUP_LABEL	  get/set, string of up to GROUP_LABEL_MAX bytes in the range 0x21 to
 *		  0x7e: what people call this member, "web-3". Set only before bind. All
 *		  members can read it; the kernel gives it no meaning, and several members
 *		  may have the same. Default "".
 * GROUP_IDENTITY get: struct group_identity, of which the program fills in
 *		  @member before the call.
 * GROUP_NODES	  get: the node view at the place that this socket has read up to: struct
 *		  group_nodes, then as many struct group_node as fit, in rank order.
 *		  ENOTCONN until the socket has got past its first view.
 * GROUP_STATE	  set, only before bind: struct group_state, see there.
 * GROUP_FLUSH	  set, int: wait until all that this socket has sent is stable: every node
 *		  of the group has it then, so it is not lost if this node crashes. The
 *		  value is the longest time to wait, in milliseconds; -1: as long as it
 *		  takes. Empty messages and those of order GROUP_ORDER_LOSSY are not
 *		  waited for. See also GROUP_EV_STABLE and SIOCOUTQ.
 * GROUP_OWNER	  get, by a member: struct group_owner. Set, also by a client: gives the
 *		  group another owner or mode, as chown(2) and chmod(2) do with a file.
 *		  Those who are in the group keep their rights. Waits until the change is
 *		  made, for SO_SNDTIMEO at most.
 * GROUP_PASSCRED get/set, int 0 or 1, default 0: recvmsg adds SCM_CREDENTIALS (level
 *		  SOL_SOCKET, see unix(7)) to each message. User and group are those of the
 *		  process that joined; 65534 if the sending process has others, or if the
 *		  reader's user namespace does not map them. The process id is that of the
 *		  last user of the sender's socket; 0 on other nodes, and where the reader
 *		  cannot see it. Remote credentials are as trustworthy as their node.
 */
#define GROUP_EVENTS	1
#define GROUP_ORDER	2
#define GROUP_LOOPBACK	3
#define GROUP_INFO	4
#define GROUP_VIEW	5
#define GROUP_PROPS	6
#define GROUP_STATUS	7
#define GROUP_LABEL	8
#define GROUP_IDENTITY	9
#define GROUP_NODES	10
#define GROUP_STATE	11
#define GROUP_FLUSH	12
#define GROUP_OWNER	13
#define GROUP_PASSCRED	14

/*
 * Control messages of level SOL_GROUP.
 *
 * GROUP_CMSG_INFO   recvmsg: struct group_msg_info (option GROUP_INFO)
 * GROUP_CMSG_ORDER  sendmsg: int, order of this message
 * GROUP_CMSG_VIEW   sendmsg: struct group_view_id; the message goes out only
 *		     if this is the current view of the sender's node, else
 *		     ESTALE
 * GROUP_CMSG_QUERY    sendmsg, recvmsg: struct group_query: it is a question
 * GROUP_CMSG_REPLY sendmsg, recvmsg: struct group_reply: it is an answer
 * GROUP_CMSG_TO     sendmsg: 1 to GROUP_TO_MAX entries of struct group_member:
 *		     the message goes to these members only
 */
#define GROUP_CMSG_INFO		1
#define GROUP_CMSG_ORDER	2
#define GROUP_CMSG_VIEW		3
#define GROUP_CMSG_QUERY 4
#define GROUP_CMSG_REPLY 5
#define GROUP_CMSG_TO		6

/*
 * A message to some members (GROUP_CMSG_TO)
 *
 * Each receiver is named by @node, @port and @inc, as in a view; the other fields of
 * the entry do not count. A member that is listed twice gets the message once. The
 * sender gets it only if it is listed.
 *
 * Either all of them are sent the message or none: if one is no member any more, or
 * has no room, it is as with a message to that one alone. Each reads it as a message
 * to itself alone, in the order of its sender's messages of that kind. There is no
 * order between the receivers. If the sender's node fails at that moment, some of them
 * may read it and others not: only messages to all members are safe from that. With
 * order GROUP_ORDER_LOSSY any of them may miss it.
 *
 * Such a message is no question. Those of the receivers that are on the same node
 * share its window: the length, times their number, is at most GROUP_MSG_MAX.
 */
#define GROUP_TO_MAX		64

/**
 * struct group_msg_info - view, position and order of a message
 * @view: the view that it is delivered in. It was sent in the same one, or, if it is
 *	for this member alone, in an earlier one
 * @position: its number among the messages to all members in this view, from 1,
 *	as this member reads them; 0 for a message to this member alone, and for
 *	one of order GROUP_ORDER_LOSSY
 * @lamport: Lamport's clock: greater than that of every message, in any group,
 *	that its sender's node had sent or delivered before it
 * @order: GROUP_ORDER_* of the message
 * @flags: 0 or GROUP_MSG_GAP
 */
struct group_msg_info {
	struct group_view_id view;
	__aligned_u64 position;
	__aligned_u64 lamport;
	__u32	order;
	__u32	flags;
};

/*
 * Messages may be missing between the one that this socket has read before and
 * this one: its node was out of the cluster, and this member does not get what
 * was sent meanwhile. A program that builds up a state from messages has to
 * fetch that state again. Programs that read events learn the same by
 * GROUP_RESUMED_REJOINED.
 */
#define GROUP_MSG_GAP		1

/*
 * Questions
 *
 * A message with GROUP_CMSG_QUERY is a question: to all other members, to one of
 * them, or to any (GROUP_ADDR_ANY). Those who read it get the same control
 * message. They answer by a message with GROUP_CMSG_REPLY to the address that
 * the question came from.
 *
 * The member that has asked then reads as many answers as it has asked for, or
 * one for each other member that was in the view, if these are fewer. @left says how
 * many come after this one: at 0 the question is over. If an answer does not
 * come, it reads an empty message from that member instead, and @why is not 0. Only
 * a member that declines may say more: its message need not be empty. Unless
 * GROUP_LOOPBACK is 0, the member also reads its own question, as any message.
 * If it wants fewer answers than there are members, it reads a reason only when
 * too few others are left who can answer. A member's second answer is dropped,
 * and so is one that comes when the question is over.
 *
 * The kernel declines for a member that does not read the question, since it has
 * yet to read GROUP_STATE_RECIPIENT or since its filter drops it, and for one whose
 * user may not write to the group. Questions behind that event wait for the member.
 *
 * If @why is GROUP_REASON_LEAVE, _EXIT, _KILLED or another reason to leave, that
 * member may have done what it was asked to do, or not.
 */

/*
 * Questions of a socket that are not over yet. Those to all are limited besides:
 * members on one node can have 256 in a group.
 */
#define GROUP_QUERIES_MAX 64

/**
 * struct group_query - a message is a question
 * @id: chosen by the program that asks, not 0. No other question of the same
 *	socket that is not over yet may have it. recvmsg: another number, to answer
 *	with
 * @replies: how many it wants; 0: one from each member. Of a question to one
 *	member or to any: 1. recvmsg: 0
 * @timeout_ms: after this time it waits no more; 0: as long as it takes.
 *	recvmsg: 0
 * @pad: 0
 */
struct group_query {
	__u32 id;
	__u32 replies;
	__u32	timeout_ms;
	__u32	pad;
};

/**
 * struct group_reply - a message is an answer
 * @id: of the question, as recvmsg has given it
 * @reason: 0, or why there is no answer: GROUP_REASON_*. sendmsg: 0, or
 *	GROUP_REASON_DECLINED if this member will not answer
 * @remaining: recvmsg: how many answers are still to be read; sendmsg: 0
 * @pad: 0
 */
struct group_reply {
	__u32 id;
	__u32 reason;
	__u32 remaining;
	__u32	pad;
};

/**
 * struct group_member - an entry in the list of a view
 * @node: node id
 * @port: number of the socket on that node
 * @inc: incarnation of the node
 * @rank: place in the view, 0 is the most senior; 0 for a member that left
 * @change: GROUP_STAYED, GROUP_JOINED or GROUP_LEFT
 * @signal: with GROUP_REASON_KILLED: the signal's number, else 0
 * @reason: GROUP_REASON_* for a member that left; for one that joined,
 *	GROUP_REASON_MERGED or 0; else 0
 */
struct group_member {
	__u32	node;
	__u32	port;
	__aligned_u64 inc;
	__u32	rank;
	__u8	change;
	__u8	signal;
	__u16	reason;
};

/**
 * struct group_identity - the process that a member belongs to
 * @member: in: address of the member, as recvfrom returns it, or made of an
 *	entry of a view
 * @pid: id of the process that called bind, as getpid(2) returned it there:
 *	other pid namespaces have other numbers, and other hosts other processes,
 *	so do not send it a signal
 * @uid: its effective user, as the calling process sees it; 65534 if its user
 *	namespace does not have that user
 * @gid: its effective group, likewise
 * @pad: 0
 * @label: of the member, see GROUP_LABEL; zero bytes up to the end
 * @host: name of the host that its node runs on, as that says; "": not known
 *
 * The kernel of the member's node fills this in as the member joins, and tells
 * all others. So between nodes it is as trustworthy as the nodes of the cluster.
 *
 * It can be read for each member of the view that this socket has read last, for
 * those who left since the view event before, and for each client that is there.
 */
struct group_identity {
	struct sockaddr_group member;
	__u32	pid;
	__u32	uid;
	__u32	gid;
	__u32	pad;
	char	label[GROUP_LABEL_MAX + 1];
	char	host[GROUP_HOST_MAX + 1];
};

/* In msg_flags: the record is an event. SCTP has the same flag. */
#ifndef MSG_NOTIFICATION
#define MSG_NOTIFICATION 0x8000
#endif

#define GROUP_STAYED	0
#define GROUP_JOINED	1
#define GROUP_LEFT	2

/*
 * Why a member left or joined. "Its process" is the one that used the socket last, to
 * join, send or receive. Another process may hold a copy of the socket, and
 * close it later: that one does not count.
 */
#define GROUP_REASON_NONE 0
#define GROUP_REASON_LEAVE 1 /* shut down, or closed */
#define GROUP_REASON_NODE_DOWN 2 /* its node crashed or was cut off */
#define GROUP_REASON_NODE_LEFT 3 /* its node said goodbye */
#define GROUP_REASON_OVERRUN \
	4 /* evicted: read nothing for too long,
					 * see struct group_props, or so slowly that
					 * twice its limit, or more than 32 MiB
					 * of member lists of views, were unread;
					 * or it could not pay for these, see group(7)
					 */
#define GROUP_REASON_EXIT \
	5 /* its process ended with the socket
					 * open, by exit(2) or at the end of
					 * main()
					 */
#define GROUP_REASON_KILLED 6 /* its process was killed by a signal */
#define GROUP_REASON_MISSED \
	7 /* this socket has not read the view
					 * that said why
					 */
#define GROUP_REASON_MERGED \
	8 /* joined, but is not new: two parts of
					 * the cluster came together, and it was
					 * in the other one. Or its node was cut
					 * off and is back. Or this one was, and
					 * the member has joined meanwhile
					 */

/* Why there is no answer, besides: the member has left for a reason above. With
 * GROUP_REASON_MISSED this node was cut off, so that the answer did not arrive.
 */
#define GROUP_REASON_DECLINED 9 /* it will not answer */
#define GROUP_REASON_TIMEOUT 10 /* not in time */
#define GROUP_REASON_NO_MEMBERS \
	11 /* there is no other member, of a
					 * question to all. One to any member
					 * fails at once: EHOSTUNREACH
					 */

/* Kinds of events. */
#define GROUP_EV_VIEW		0	/* a new view */
#define GROUP_EV_SUSPENDED	1	/* no quorum: no messages, no views */
#define GROUP_EV_RESUMED	2	/* the node is in a view again */
#define GROUP_EV_EVICTED	3	/* evicted from the group: last event */
#define GROUP_EV_NODES		4	/* other nodes are in the cluster now */
#define GROUP_EV_STATE		5	/* state transfer, see struct group_state */
#define GROUP_EV_STABLE \
	6 /* all that this socket has sent is stable,
					 * see GROUP_FLUSH. Read before all that is
					 * in the queue. One event stands for all
					 * messages before it. There is none for
					 * what a cut may have lost:
					 * GROUP_RESUMED_REJOINED says so
					 */

/*
 * Which part of the cluster goes on here. Only with GSOCK_PARTITION_NONE, and
 * where nodes find each other by multicast, can that be a minority: it has at
 * most half of the votes of the last node view that was a majority. Nodes that
 * have started since then, and never met the others, do not know that view.
 */
#define GROUP_PARTITION_MAJORITY 1
#define GROUP_PARTITION_MINORITY 2

/* How this member goes on, and whether it has missed anything. */
#define GROUP_RESUMED_SAME	1	/* in the same view; nothing missed */
#define GROUP_RESUMED_NEXT	2	/* it has stayed, others have left or
					 * joined: a view event follows; nothing
					 * was missed
					 */
#define GROUP_RESUMED_REJOINED \
	3 /* the others went on without it, and it
					 * joins again: a view event follows. It
					 * has missed messages: a program has to
					 * fetch its state again
					 */

/**
 * struct group_event - head of every event record
 * @type: GROUP_EV_*
 * @len: bytes of the whole record, list included
 * @view: GROUP_EV_VIEW: the new view; GROUP_EV_RESUMED: the view in which the
 *	member goes on; GROUP_EV_NODES: epoch of the node view, and seq is 0; else
 *	the view in which the event happened
 * @members: GROUP_EV_VIEW: how many members the view has; GROUP_EV_NODES: how
 *	many nodes
 * @left: GROUP_EV_VIEW: how many have left
 * @joined: GROUP_EV_VIEW: how many of the members are new
 * @rank: GROUP_EV_VIEW: this member's own rank. The last view of a member that
 *	leaves lists it among those who left, and has @rank 0; if it was the
 *	last member, that view has no members at all
 * @reason: GROUP_EV_EVICTED: GROUP_REASON_*; GROUP_EV_NODES: GROUP_PART_*; else 0
 * @resumed: GROUP_EV_RESUMED: GROUP_RESUMED_*, else 0
 * @state: GROUP_EV_STATE: GROUP_STATE_*, else 0
 * @pad: 0
 *
 * An event is read like a message, with MSG_NOTIFICATION in msg_flags and no
 * sender address. In GROUP_EV_VIEW, the head is followed by @members entries of
 * struct group_member in rank order, and then by @left entries for those who
 * left. If the buffer has room for the head but not for the whole list, it gets
 * as many whole entries as fit, and msg_flags has MSG_TRUNC. If it has no room
 * for the head the call fails with EMSGSIZE, and the record stays in the queue.
 *
 * The event says who joined and who left since the view event that this socket
 * has read before. That holds even if there were other views in between, or if
 * the node was out of the cluster. So a program can take the list of its first
 * view event, and from then on remove the members that left and add those that
 * joined: it always has the members of the view. In the first view event, the
 * members that joined with this very view are marked.
 *
 * GROUP_EV_NODES is read where the node view has changed: all members that go on
 * have read the same messages before it. The head is followed by @members
 * entries of struct group_node in rank order. It comes before the view without
 * the members of nodes that are gone, and also if the group has none there. A
 * member that joins, or joins again (GROUP_RESUMED_REJOINED), reads no such event for
 * the node view that it comes into: after that view event, GROUP_NODES has it.
 *
 * A member is identified by its address: node, inc and port. If its node was
 * cut off, it comes back with another inc. It then reads that its own old
 * address has left, and so has every other member that is not in the new view.
 */
struct group_event {
	__u32	type;
	__u32	len;
	struct group_view_id view;
	__u32	members;
	__u32	left;
	__u32	joined;
	__u32	rank;
	__u32	reason;
	__u32	resumed;
	__u32	state;
	__u32	pad;
};

/*
 * State transfer
 *
 * A member that joins has not read the messages before. Their result is
 * the state of the group, and another member can give it: a number, a table, a
 * database. The kernel decides who gives, and cuts the state at one place between
 * messages, so that the newcomer misses none and gets none twice.
 *
 * Members set GROUP_STATE before bind. Then each of them reads an event
 * GROUP_EV_STATE, whatever GROUP_EVENTS says, and no message to all before that:
 *
 * GROUP_STATE_NONE  No other member has the state: this one goes on with its own.
 *		     The event can come again, after its node was cut off. Do not
 *		     clear the state then: it is the only copy.
 * GROUP_STATE_RECIPIENT  accept() on the socket of the group returns a descriptor.
 *		     Read from that until read() returns 0: these bytes are the
 *		     whole state. The messages that this member reads next are those
 *		     which follow the state.
 * GROUP_STATE_DONOR  Another member waits for the state as it is now, with all
 *		     messages that this member has read before this event, and
 *		     none behind it. accept() returns a descriptor. Write the
 *		     state to it, call shutdown() with SHUT_WR, and close it. A
 *		     child process can do that, while this one goes on.
 * GROUP_STATE_WAIT  Members have the state, but none of them can give it. Another
 *		     event comes when one can.
 * GROUP_STATE_LOST  This member was too slow (GROUP_SLOW_RESYNC). Its unread messages
 *		     and events were dropped, so its state is old. Another event comes.
 *
 * The event's @view is the number of the transfer. With TAKE and GIVE, one struct
 * group_member follows it: the other member.
 *
 * read() fails with ECONNRESET, each time, if the donor or its node dies, if it closes
 * its descriptor without shutdown(), or if no byte moves for 30 s
 * (net.group.max_state_idle_ms). Then forget what was read, and close the descriptor;
 * the same holds if accept() fails with ECONNABORTED. The member reads no messages
 * until the next GROUP_EV_STATE, with another donor. That event also comes to a member
 * whose node was cut off (GROUP_RESUMED_REJOINED): with TAKE its old state is void. If the
 * taker fails, the donor's write() gives EPIPE or ECONNRESET, and no signal. Bytes go
 * one way only; the other gives EOPNOTSUPP.
 *
 * Between nodes, the descriptor is a TCP connection to the port number of the donor's
 * bearer; within a node it is a unix socket. Each program has GROUP_XFER_ACCEPT_MS
 * milliseconds to call accept(), once for each event and in their order; TAKE voids
 * the events before it.
 * A taker that does not has declined: it gets no other
 * event until it calls accept(), which fails then.
 */
#define GROUP_STATE_NONE	1
#define GROUP_STATE_RECIPIENT 2
#define GROUP_STATE_WAIT	3
#define GROUP_STATE_DONOR 4
#define GROUP_STATE_LOST	5

#define GROUP_XFER_ACCEPT_MS 10000
#define GROUP_RECIPIENTS_MAX 64

#define GROUP_XFER_RECEIVE 0x100 /* wants the state when it has joined */
#define GROUP_XFER_DONATE 0x200 /* the same, and gives it to others later */

/**
 * struct group_state - how a member takes part in state transfer
 * @flags: GROUP_XFER_RECEIVE, GROUP_XFER_DONATE, or 0 for neither
 * @pad: 0
 * @view: a state that the program has kept from an earlier run: the view of the
 *	last message that is in it; all 0: none
 * @position: the position of that message
 *
 * After a failure of the whole group nobody has the state. Then the member that
 * has kept most of it reads GROUP_STATE_NONE and begins with that, and all others
 * take it from there. Members have a quarter of a second to join together. If the
 * first one has set this option, messages to all wait until then, or until it leaves.
 */
struct group_state {
	__u32	flags;
	__u32	pad;
	struct group_view_id view;
	__aligned_u64 position;
};

/**
 * struct group_view - head of what GROUP_VIEW returns
 * @id: the view's number
 * @members: how many members it has
 * @rank: this member's own rank
 */
struct group_view {
	struct group_view_id id;
	__u32	members;
	__u32	rank;
};

/**
 * struct group_node - a node of a node view
 * @node: node id
 * @votes: its votes
 * @inc: its incarnation
 */
struct group_node {
	__u32	node;
	__u32	votes;
	__aligned_u64 inc;
};

/**
 * struct group_nodes - head of what GROUP_NODES returns
 * @epoch: number of the node view
 * @nodes: how many nodes it has
 * @partition: GROUP_PART_*
 */
struct group_nodes {
	__aligned_u64 epoch;
	__u32	nodes;
	__u32 partition;
};

#define GROUP_SLOW_EVICT	0
#define GROUP_SLOW_RESYNC	1

/**
 * struct group_props - properties of a group
 * @order: default order of the group, GROUP_ORDER_*; 0 stands for
 *	GROUP_ORDER_TOTAL, or for GROUP_ORDER_NONE if @orders does not allow
 *	total
 * @orders: mask of 1 << GROUP_ORDER_* for each order that may be used, @order
 *	among them; 0: all
 * @msg_max: largest message in bytes, 1 to GROUP_MSG_MAX; 0: GROUP_MSG_MAX
 * @mode: who may use the group, in the bits of chmod(2), 0666 at most: to read
 *	means to join the group and to look at it, to write means to send. 0:
 *	0666
 * @slow_ms: how long a member may hold up senders. It does so while it has messages
 *	of others to read, and a sender waits until members of its node have room.
 *	If it reads nothing for this time, @slow_policy applies, up to half of the time or 0.2 s
 *	later. Time in which it takes or gives the state does not count. 0: senders
 *	wait for as long as it takes
 * @slow_policy: GROUP_SLOW_EVICT: it is evicted (GROUP_EV_EVICTED). GROUP_SLOW_RESYNC, which
 *	needs @slow_ms: if it has set GROUP_STATE it stays, and reads GROUP_STATE_LOST;
 *	but senders wait on if no other member can give the state
 * @state_bytes: SO_RCVBUF of the members of a node while one of them takes or gives the
 *	state, if that is more; net.group.max_state_kbytes at most
 * @max_recipients: members that one donor gives the state at once, up to
 *	GROUP_RECIPIENTS_MAX; further ones wait their turn. 0: 10
 * @pad: 0
 *
 * The first member of a group sets its properties. A socket that joins later
 * and asks for other values is refused with EPROTOTYPE. A socket that asks for
 * none accepts what the group has.
 *
 * As with open(2), @mode counts only for a new group, which has it less the umask
 * of the process. The group belongs to that process's effective user and group,
 * for as long as it has members. A member's rights are decided when it joins,
 * and again if its node was cut off and comes back. A process with CAP_NET_ADMIN
 * in the user namespace that owns its network namespace may do all.
 */
struct group_props {
	__u32	order;
	__u32	orders;
	__u32	msg_max;
	__u32	mode;
	__u32	slow_ms;
	__u32 slow_policy;
	__u32	state_bytes;
	__u32 max_recipients;
	__u32	pad;
};

/**
 * struct group_owner - owner and mode of a group, as the calling process sees them
 * @uid: its user; 65534 if the caller's user namespace does not have that user.
 *	Set, here and below: -1 leaves it as it is; EINVAL: no such user there
 * @gid: its group, likewise
 * @mode: who may join, 0444, and send, 0222; see struct group_props
 */
struct group_owner {
	__u32	uid;
	__u32	gid;
	__u32	mode;
};

/* States of a socket. */
#define GROUP_ST_UNBOUND	0	/* bind has not been called */
#define GROUP_ST_JOINING	1	/* waiting for the first view */
#define GROUP_ST_JOINED		2
#define GROUP_ST_SUSPENDED	3	/* its node has no quorum */
#define GROUP_ST_LEAVING	4	/* shut down, waits for its last view */
#define GROUP_ST_LEFT		5	/* has left; its queue can be read */
#define GROUP_ST_EVICTED	6	/* was evicted; its queue can be read */
#define GROUP_ST_CLIENT		7	/* connected */

/**
 * struct group_status - state and statistics of a socket
 * @state: GROUP_ST_*
 * @error: errno with which later calls fail, 0 if none
 * @queued: records waiting to be read
 * @own_bytes: size of own messages among them, as GROUP_OWN_MAX counts it
 * @queued_bytes: size of all others: their bytes, and 256 for each record
 * @limit_bytes: limit of @queued_bytes from which senders have to wait, see
 *	SO_RCVBUF
 * @sent: messages sent
 * @received: messages read
 * @filtered: messages that the socket's filter has dropped
 * @missed: best-effort messages that the socket did not get
 */
struct group_status {
	__u32	state;
	__s32	error;
	__u32	queued;
	__u32	own_bytes;
	__aligned_u64 queued_bytes;
	__aligned_u64 limit_bytes;
	__aligned_u64 sent;
	__aligned_u64 received;
	__aligned_u64 filtered;
	__aligned_u64 missed;
};

/*
 * Errors of each call, besides those that every socket has (EBADF, EFAULT,
 * ENOTSOCK).
 *
 * socket
 *   ESOCKTNOSUPPORT  a type other than SOCK_SEQPACKET and SOCK_DGRAM
 *   EPROTONOSUPPORT  a protocol other than 0
 *   ENOMEM, ENFILE, EMFILE
 *
 * bind (join). Returns at once. The join is done when the first view event
 * comes, or when poll reports POLLOUT. It may still be refused until then: poll
 * reports that by POLLERR, and every later call fails with the errno. "Late"
 * below means such a refusal.
 *   EINVAL	  wrong address length; a kind other than GROUP_ADDR_NAME; pad, node, inc
 *		  or port not 0; an empty name; a byte that names must not have; bytes
 *		  other than 0 after the name; or the socket is bound already
 *   EAFNOSUPPORT a family other than AF_GROUP
 *   ENAMETOOLONG no zero byte within the field
 *   ENOSPC	  the namespace has as many members as it may have
 *		  (net.group.max_members); or, late: the group is full, or this node has
 *		  eight times as many groups, or members, as are left free in the cluster.
 *		  One node can have 8,192 groups and 65,536 members; all nodes together,
 *		  an eighth more
 *   EDQUOT	  this user has as many members in the namespace as a user may have
 *		  (net.group.max_user_members), or as much memory for them
 *		  (max_user_kbytes); or, if the group has no member on this node yet, as
 *		  many groups (max_user_groups). group(7) says who is exempt
 *   EACCES	  late: this user may not read the group, see struct group_props
 *   EPROTOTYPE	  late: the group has other properties, or is one of sockets of the other
 *		  type
 *   ENOMEM	  also if the memory cgroup has no room for the socket's queue, see
 *		  SO_RCVBUF
 *
 * connect. Waits until the socket is a client of the group, for as long as
 * SO_SNDTIMEO says. After a refusal, make a new socket to try again.
 *   ECONNREFUSED the group has no members
 *   EACCES	  this user may not write to the group, see struct group_props
 *   EUSERS	  it has GROUP_CLIENTS_MAX clients
 *   EINPROGRESS  non-blocking, or the time is over: poll reports POLLOUT when it
 *		  is done, or POLLERR, and SO_ERROR has the errno
 *   EALREADY	  non-blocking, and an earlier call is not done yet
 *   EISCONN	  the socket is a client or a member already
 *   EINTR	  a signal came; the socket goes on to connect
 *   EINVAL	  also if GROUP_STATE is set: a client has no state
 *   and those of bind, also the late ones, but for its EACCES
 *
 * listen, socketpair
 *   EOPNOTSUPP
 *
 * accept. Returns the descriptor of a state transfer, see above; its address is
 * that of the other member. poll reports POLLPRI when it does not have to wait.
 *   EINVAL	  no event says that this member is to take or give the state, or all of
 *		  these were accepted
 *   EAGAIN	  non-blocking, and the other side has not connected yet
 *   ECONNABORTED the other side cannot be reached, or has not called accept. A
 *		  member that wants the state reads another event
 *   EINTR, ENOMEM, ENFILE, EMFILE
 *
 * send, sendto, sendmsg. After success every member of the current view that
 * stays in the group gets the whole message; or an event tells this member that
 * it may be lost (GROUP_RESUMED_REJOINED).
 *   ENOTCONN	  bind has not been called
 *   EACCES	  this user may not write to the group, see struct group_props
 *   EMSGSIZE	  longer than the largest message of the group, or than a message of order
 *		  GROUP_ORDER_LOSSY can be, or one with GROUP_CMSG_TO
 *   EAGAIN	  the message cannot be sent now, and the call is non-blocking or the time
 *		  of SO_SNDTIMEO is over. A receiver has no room, GROUP_OWN_MAX is
 *		  reached, too much that was sent before is not stable yet, the join is
 *		  not done, or the node is suspended or changing its view. poll reports
 *		  POLLOUT when a message of this size can be sent.
 *   EDEADLK	  read first. A blocking call has waited for readers for
 *		  GROUP_DEADLOCK_MS, and in that time nobody has read from this very
 *		  socket, although it has messages to be read: so many of its own that
 *		  GROUP_OWN_MAX is reached, or messages of others, who may be waiting for
 *		  this socket to read them. Until somebody reads from it, the next send
 *		  that would have to wait fails at once. If there is nothing like that to
 *		  be read, a send waits for the slowest receiver as long as it takes.
 *   ESTALE	  GROUP_CMSG_VIEW is not the current view
 *   EOPNOTSUPP	  MSG_OOB; SCM_RIGHTS: descriptors cannot be sent, not even to members of
 *		  this node; a question or answer of order GROUP_ORDER_LOSSY; a question
 *		  with GROUP_CMSG_TO
 *   EINVAL	  a control message is malformed, unknown or of another level than
 *		  SOL_GROUP; there is no such order, or the group does not allow it; wrong
 *		  address length; an answer that is not sent to one member; GROUP_CMSG_TO
 *		  with no entry, with too many, or besides the address of a member
 *   EAFNOSUPPORT the address is of another family
 *   EISCONN	  the address names another group than the one joined
 *   EHOSTUNREACH an address names no member of the current view, and no client;
 *		  or it is GROUP_ADDR_ANY, and there is no other member
 *   EALREADY	  a question of this number is not over yet
 *   ENOBUFS	  too many questions are not over yet, see GROUP_QUERIES_MAX
 *   ECONNRESET	  a client, and the last member has left
 *   EPIPE	  left, evicted or shut down (with SIGPIPE unless MSG_NOSIGNAL)
 *   EINTR	  a signal came before the message was accepted: it is not sent
 *   ENOMEM	  also if the memory cgroup has no room for the message
 *   EDQUOT	  the user's sockets have reached net.group.max_user_kbytes; even a blocking
 *		  call does not wait. Read this socket's own messages, or close other sockets
 *   any errno of a refused join
 *
 * recv, recvfrom, recvmsg. Every record has MSG_EOR in msg_flags. If a call
 * returns 0 with MSG_EOR, it has read an empty message; 0 without MSG_EOR means
 * that the member has left and that there is nothing more to read. A message
 * longer than the buffer is cut, with MSG_TRUNC in msg_flags.
 * Flags: with MSG_TRUNC the call returns the length of the whole record.
 * MSG_PEEK leaves the record in the queue. MSG_WAITALL changes nothing: a call
 * always returns one record. Do not use it with io_uring, which would read again
 * until the buffer is full, and so join records.
 * recvmmsg reads several records, and sendmmsg sends several messages.
 *   ENOTCONN	  bind has not been called
 *   EAGAIN	  non-blocking, or the time of SO_RCVTIMEO is over
 *   EMSGSIZE	  an event, and the buffer is smaller than its head
 *   ECONNRESET	  evicted, once everything queued has been read; or a client, and the last
 *		  member has left
 *   EINTR
 *   EOPNOTSUPP	  MSG_OOB, MSG_ERRQUEUE
 *   any errno of a refused join
 *
 * getsockname	  the member's address; before bind, family only.
 * getpeername	  of a client: the group's address; else ENOTCONN
 *
 * shutdown
 *   SHUT_WR and SHUT_RDWR leave the group. Messages sent before are still
 *   delivered. The queue can still be read, and after that the view
 *   that lists this member among those who left. SHUT_RD alone: EOPNOTSUPP.
 *   ENOTCONN before bind.
 *
 * close	  The member leaves when the last descriptor of its socket is closed. It
 *		  stays as long as there is a copy: in a child after fork, on its way
 *		  through a unix socket (SCM_RIGHTS), or in an io_uring ring. It also
 *		  stays while a core dump of its process is written, or a thread of it
 *		  cannot be killed.
 *
 * poll
 *   POLLIN	  a record can be read, or the member is out
 *   POLLOUT	  a message can be sent; after EAGAIN: one of the size that was refused.
 *		  Never while joining or suspended, nor after shutdown
 *   POLLPRI	  accept does not have to wait
 *   POLLHUP	  not a member: not bound, or out
 *   POLLERR	  with POLLHUP: the join was refused, the member was evicted, or the group
 *		  of a client has ended
 *
 * ioctl
 *   SIOCINQ	  int: bytes of the record that is read next
 *   SIOCOUTQ	  int: bytes sent and not yet stable, which means that some node of the
 *		  group may not have them yet. It does not matter whether they were read
 *   ENOTTY	  any other request
 *
 * setsockopt of level SOL_SOCKET
 *   SO_RCVBUF	  bytes that may wait in this member's queue before senders have to wait.
 *		  At least 4 KiB more than the largest message: what GROUP_PROPS has set
 *		  before bind, or GROUP_MSG_MAX. Bind charges it to the memory cgroup. A
 *		  change after bind takes effect with the next read, for room that senders
 *		  get from then on.
 *   SO_SNDBUF	  bytes that this socket may have sent and that are not stable yet. If
 *		  there are none, a message may be larger than that.
 *   SO_RCVTIMEO, SO_SNDTIMEO  as for every socket
 *   SO_TIMESTAMP, SO_TIMESTAMPNS, and SO_TIMESTAMPING with no other flags than
 *		  SOF_TIMESTAMPING_RX_SOFTWARE and SOF_TIMESTAMPING_SOFTWARE:
 *		  recvmsg adds to each message the time when it was delivered to
 *		  the members of this node. That is when it got its turn in the
 *		  order, not when its packets came, nor when it is read
 *   SO_ATTACH_FILTER, SO_ATTACH_BPF, SO_DETACH_FILTER, SO_LOCK_FILTER  see
 *		  GROUP_FILTER_MAX. EINVAL: not a valid program, or one of
 *		  another type. ENOENT: there is no filter to detach. EPERM: the
 *		  filter is locked. ENOMEM: the program is larger than
 *		  net.core.optmem_max allows
 *   EOPNOTSUPP	  an option that would have no effect in this family: other time stamps,
 *		  SO_BINDTODEVICE, SO_MARK, SO_PRIORITY, SO_LINGER, SO_PEEK_OFF and others;
 *		  the value 0, which turns an option off, is accepted. SO_PASSCRED (use
 *		  GROUP_PASSCRED), SO_PASSSEC and SO_PASSPIDFD, with any value. Linux 6.1
 *		  does not ask the family: it accepts all but SO_PEEK_OFF, without effect.
 *
 * getsockopt of level SOL_SOCKET
 *   SO_ERROR	  after POLLERR: the errno of the refused join; or ECONNRESET if the
 *		  member was evicted, once everything queued has been read. A second call
 *		  returns 0
 *
 * setsockopt, getsockopt of level SOL_GROUP
 *   ENOPROTOOPT  no such option
 *   EINVAL	  wrong length, value out of range, properties that contradict each other
 *   EISCONN	  GROUP_PROPS, GROUP_LABEL after bind; GROUP_IDENTITY: the address names
 *		  another group
 *   ENOTCONN	  GROUP_VIEW, GROUP_NODES, GROUP_IDENTITY, GROUP_OWNER before the first
 *		  view; GROUP_FLUSH before bind
 *   EAGAIN	  GROUP_FLUSH, GROUP_OWNER: the time is over; the owner or mode may still
 *		  change. EALREADY: another thread is changing them
 *   EPERM	  GROUP_OWNER: the owner may set the mode, and a group of users that he is
 *		  in. All else needs CAP_NET_ADMIN
 *   ECONNRESET	  GROUP_FLUSH, GROUP_OWNER: the node was cut off, and the others went on
 *		  without it. Messages sent before that, and after the last GROUP_FLUSH or
 *		  GROUP_EV_STABLE, may be lost. Said once
 *   EINTR	  GROUP_FLUSH, GROUP_OWNER
 *   EOPNOTSUPP	  a socket of type SOCK_DGRAM: GROUP_FLUSH, GROUP_STATE, and the event
 *		  GROUP_EV_STABLE
 *   ENAMETOOLONG GROUP_LABEL: more than GROUP_LABEL_MAX bytes
 *   EHOSTUNREACH GROUP_IDENTITY: no such member; an address that is malformed
 *		  gives the errno of bind
 */

#endif /* _UAPI_LINUX_GROUP_H */
