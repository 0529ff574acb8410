/* SPDX-License-Identifier: GPL-2.0 */
/* The systems that bench_fan compares; see fan.c. */
#ifndef BENCH_FAN_H
#define BENCH_FAN_H

#include <netinet/in.h>
#include <stdbool.h>
#include "../payload.h"

#define NODES_MAX 256

/**
 * struct run - the parameters of a run
 * @node: the node of this process, from 1 to @nodes
 * @nodes: the number of nodes, each of which receives the messages of all others
 * @first_sender: the first node that sends, and the only one whose latency is measured
 * @senders: the number of consecutive nodes that send; node 1 follows the last node
 * @groups: the number of groups over which the messages are spread
 * @id: differs between runs, for names and ports
 * @size_max: no message is longer, in bytes
 * @receiver_thread: a process receives in another thread than it sends
 */
struct run {
	unsigned int node;
	unsigned int nodes;
	unsigned int first_sender;
	unsigned int senders;
	unsigned int groups;
	unsigned int id;
	size_t size_max;
	bool receiver_thread;
};

/**
 * struct system - a way to send each message to all receivers
 * @name: selects it
 * @open: join or listen, with @arg. All processes then wait for each other
 * @connect: if not NULL, wait until messages can be sent or received
 * @send: send a message, which is valid only during the call
 * @flush: if not NULL, send what @send has held back; the sender is about to pause
 * @recv: pass messages to received(). With @wait, block until there is input; without it,
 *	take all that are ready, which only a system with @loopback must support
 * @await_departure: if not NULL, wait until the group has fewer members than nodes
 * @loopback: a sender receives its own messages too
 * @one_sender: it does not support several senders
 * @arg: for @open
 *
 * The functions end the process if they fail.
 */
struct system {
	const char *name;
	void (*open)(int arg);
	void (*connect)(void);
	void (*send)(const void *msg, size_t len);
	void (*flush)(void);
	void (*recv)(bool wait);
	void (*await_departure)(void);
	bool loopback;
	bool one_sender;
	int arg;
};

/* Each table ends with an entry without a name. */
extern const struct system group_systems[], tcp_systems[], tipc_systems[],
	cpg_systems[];

/* ---- fan.c ---- */

extern struct run run;

bool is_sender(unsigned int node);
/* Return the length of the next message from @sender. */
size_t expected_len(unsigned int sender);
/* Check and count a message. */
void received(const void *msg, size_t len);

/* ---- packets.c ---- */

/* Prepare for packets_sent(). Call this in the network namespace of the bridge. */
void packets_open(void);
/* Return the packets that all nodes have sent. A GSO packet or a broadcast counts once. */
uint64_t packets_sent(void);

/* ---- sockets.c ---- */

void set_int(int fd, int level, int name, int value);
/* Return the address of @node, or the wildcard for 0, with the port of this run. */
struct sockaddr_in node_address(unsigned int node);

/* Add @fd to the byte streams to which stream_send() writes each message. */
void stream_add_output(int fd);
/* Add @fd, which carries the messages of @sender, to those that stream_recv() reads. */
void stream_add_input(int fd, unsigned int sender);
void stream_send(const void *msg, size_t len);
void stream_recv(bool wait);

#endif /* BENCH_FAN_H */
