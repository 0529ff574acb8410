/* SPDX-License-Identifier: GPL-2.0 */
/* What the files of the toolkit's simulator share. Times are in microseconds. */
#ifndef KIT_SIM_INTERNAL_H
#define KIT_SIM_INTERNAL_H

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "port/backlog.h"
#include "sim.h"

#define MS UINT64_C(1000)
#define NEVER UINT64_MAX
#define DETECT_US (SIM_DETECT_MS * MS)
#define RCVBUF_DEFAULT (4 << 20)
#define MIN(a, b) ((a) < (b) ? (a) : (b))
#define MAX(a, b) ((a) > (b) ? (a) : (b))
/* Evaluates its arguments only with --trace. */
#define TRACE(...) (tracing ? sim_trace(__VA_ARGS__) : (void)0)

/* Like TAILQ_FOREACH(), but the body may remove @var. */
#define FOREACH_SAFE(var, head, field)              \
	for (typeof(var) next_ = TAILQ_FIRST(head); \
	     ((var) = next_) && (next_ = TAILQ_NEXT(var, field), true);)

/* ---- run.c: tests, the event queue and random numbers ---- */

struct test {
	const char *name;
	enum sim_kind kind;
	void (*script)(void);
};

/* Something that will happen. Zeroed memory is an event that is not pending. */
struct event {
	void (*fn)(void *arg);
	void *arg;
	uint64_t when;
	bool pending;
	TAILQ_ENTRY(event) link;
};

extern struct test tests[];
extern int n_tests;
extern bool tracing;

/* Run @test once. Return NULL, or why it has failed. */
const char *run_test(const struct test *test, uint64_t seed,
		     const uint8_t *input, size_t len);
/* Fail even under the fuzzer: no input excuses this. */
__attribute__((noreturn)) void run_bug(const char *fmt, ...) SIM_PRINTF(1);
/* Print the totals of sim_count() as TAP comments, and reset them. */
void run_print_counts(void);
/* Schedule @ev, which may be pending already, for the time @when. */
void event_at(struct event *ev, uint64_t when, void (*fn)(void *), void *arg);
/* Schedule @ev after a network delay, unless it is pending. */
void event_kick(struct event *ev, void (*fn)(void *), void *arg);
void event_cancel(struct event *ev);
uint64_t random_between(uint64_t low, uint64_t high);
/* Return a delay around @usual, and rarely one of up to 50 times as much. */
uint64_t random_delay(uint64_t usual);

/* ---- heap.c: who owns each allocation ---- */

struct proc;

void heap_begin(void);
/* Free what @owner has allocated. Return the number of allocations. */
size_t heap_release(const struct proc *owner, bool report);
void heap_end(void);
/* Return zeroed memory that lasts until the end of the run, and cannot be freed. */
void *heap_keep(size_t size);
#define NEW(type, ...)                                                   \
	((type *)memcpy(heap_keep(sizeof(type)), &(type){ __VA_ARGS__ }, \
			sizeof(type)))

/* ---- cluster.c: nodes, leases and node views ---- */

enum link_direction { LINK_OUT, LINK_IN };

/**
 * struct node - a host
 * @pub: what the workload sees
 * @inc: the incarnation
 * @view_inc: the incarnation in the node view, if @pub.in_view
 * @epoch: the highest epoch that the node remembers
 * @installed: when it last installed a node view, or booted
 * @ports: the last socket number
 * @clock_us: its raw monotonic clock, less sim->now_us
 * @lease: suspends the node
 * @exclude_at: from when the others may go on without the node, or NEVER
 * @disks: those that have been mounted before; @pub.disk is the current one
 * @link: see sim_set_link()
 * @link_changed: when that was last called
 * @link_busy: until when the link transmits, for each enum link_direction
 */
struct node {
	struct sim_node pub;
	uint64_t inc;
	uint64_t view_inc;
	uint64_t epoch;
	uint64_t installed;
	uint32_t ports;
	uint64_t clock_us;
	struct event lease;
	uint64_t exclude_at;
	struct sim_disk *disks[SIM_DISKS];
	struct sim_link link;
	uint64_t link_changed;
	uint64_t link_busy[2];
};

/**
 * struct cluster - all nodes
 * @nodes: the first sim->nodes are in use
 * @coordinator: the node without which no group changes its view
 * @view: the epoch of the node view, and the last sequence number in it
 * @incomplete: no node view has had all votes since the cluster formed
 * @formed: when that was
 * @settle: makes the next node view
 */
struct cluster {
	struct node nodes[SIM_NODES_MAX];
	struct node *coordinator;
	struct group_view_id view;
	bool incomplete;
	uint64_t formed;
	struct event settle;
};

extern struct cluster cluster;

static inline struct node *node_of(struct sim_node *pub)
{
	return container_of(pub, struct node, pub);
}

static inline uint32_t node_bit(const struct node *node)
{
	return 1U << node->pub.index;
}

/* Return whether @node has a lease, and so sends and delivers. */
bool node_active(const struct node *node);
/* Return whether both nodes are active, and a packet can pass between them. */
bool node_reaches(const struct node *a, const struct node *b);

/* ---- link.c: slow links ---- */

/**
 * struct transit - the passage of something over slow links; zeroed memory has arrived
 * @sent: when it began
 * @due: when it ends, unless @links are changed
 * @links: the node_bit() of each slow link on its way
 */
struct transit {
	uint64_t sent;
	uint64_t due;
	uint32_t links;
};

bool link_is_slow(const struct node *node);
struct transit transit_begin(void);
/* Extend @t by the link of @node. With @bytes == 0 it waits, but takes no bandwidth. */
void transit_cross(struct transit *t, struct node *node,
		   enum link_direction direction, size_t bytes);
/* Extend @t by the way from @from to @to. */
void transit_hop(struct transit *t, struct node *from, struct node *to,
		 size_t bytes);
/* Make @t last at least until @to has acknowledged @bytes that @from sends now. */
void transit_include_round_trip(struct transit *t, struct node *from,
				struct node *to, size_t bytes);
bool transit_over(const struct transit *t);
/* Return when to call transit_over() again. */
uint64_t transit_next_check(const struct transit *t);

/* ---- proc.c: processes; loop.c: their event loops ---- */

struct gsock_loop {
	struct proc *proc;
	TAILQ_HEAD(kit_timers, kit_timer) timers;
	TAILQ_HEAD(, kit_sock) socks;
	uint64_t serial;
	bool stepping;
	char error[512];
};

/**
 * struct proc - a program
 * @pub: what the workload sees
 * @main: its main function
 * @loop: what @pub.loop points to
 * @pid: the process ID
 * @stack: the stack, from the first step of the process to its death
 * @context: where the process continues
 * @wake: continues the process, or restarts the program
 * @idle: the process waits for work, so proc_notify() continues it
 * @overdue: @wake came while the process was paused
 * @woken: sim_wake() was called
 * @call: the function of sim_call()
 * @break_points: see sim_break()
 * @break_in: the points to pass until the break, or 0
 * @on_break: what happens at the break
 * @link: in @procs
 */
struct proc {
	struct sim_proc pub;
	void (*main)(struct sim_proc *p);
	struct gsock_loop loop;
	uint32_t pid;
	char *stack;
	void *context[5];
	struct event wake;
	bool idle;
	bool overdue;
	bool woken;
	void (*call)(struct sim_proc *p);
	unsigned int break_points;
	unsigned int break_in;
	void (*on_break)(struct sim_proc *p);
	TAILQ_ENTRY(proc) link;
};

extern TAILQ_HEAD(proc_list, proc) procs;
extern struct proc *current;

static inline struct proc *proc_of(struct sim_proc *pub)
{
	return container_of(pub, struct proc, pub);
}

void procs_reset(void);
/* Kill the processes of @node. The caller must end with proc_leave_if_dead(). */
void procs_crash(struct node *node);
void procs_boot(struct node *node);
void proc_leave_if_dead(void);
/* Switch from the current process to the script, and return at the time @until. */
void proc_block(uint64_t until);
/* Make an idle process look for work. */
void proc_notify(struct proc *p);
/* The current process, if there is one, has come to @point. */
void proc_point(enum sim_point point);

/* Fail unless @loop belongs to the current process. */
void loop_check(const struct gsock_loop *loop);
/* gsock_loop_step() of the current process. */
void loop_step(uint64_t deadline);

/* ---- groups ---- */

/**
 * struct peer - an address in a group; a socket gets a new one when it rejoins
 * @addr: the address
 * @identity: for kit_identity()
 * @sock: the socket
 * @first: the view in which it joined or connected
 * @merged: it has rejoined
 * @reason: why it leaves, or 0 while it stays
 * @left_at: the length of the log after the view without it, or 0 while it stays;
 *	SIZE_MAX for a client that has left
 */
struct peer {
	struct kit_addr addr;
	struct group_identity identity;
	struct kit_sock *sock;
	const struct view *first;
	bool merged;
	uint16_t reason;
	size_t left_at;
};

/* @index is the position of the view in the log. */
struct view {
	struct group_view_id id;
	size_t index;
	int n;
	struct peer *members[];
};

/**
 * struct message - a multicast, unicast, query or reply
 * @from: the sender
 * @to: the destination, or NULL for a multicast
 * @view: the sender's view, which the destination of a unicast must deliver first
 * @order: GROUP_ORDER_*
 * @query: the query that the message is, or replies to
 * @is_reply: it is a reply
 * @reason: of a reply
 * @transit: to the destination, or for a multicast, into the log
 * @link: in the sender's @multicasts or @unicasts
 * @len: bytes in @data
 * @data: the payload
 */
struct message {
	struct peer *from;
	struct peer *to;
	const struct view *view;
	int order;
	struct query *query;
	bool is_reply;
	uint32_t reason;
	struct transit transit;
	TAILQ_ENTRY(message) link;
	size_t len;
	uint8_t data[];
};

enum record_type {
	REC_MESSAGE,
	REC_VIEW,
	/* These occur only in receive queues. */
	REC_REPLY,
	REC_EVENT,
	REC_CONNECTED,
	REC_CLOSED,
	/* Only in the log: a message that only excluded nodes had. */
	REC_LOST,
};

/**
 * struct record - an element of a group's log, or of a socket's receive queue
 * @type: selects among the other fields
 * @msg: a message, or a reply with a payload
 * @view: a view
 * @peer: the reader of a view, or the source of a reply
 * @ev: an event
 * @reply: a reply
 * @err: why the socket has ended
 * @transits: from the log to each node, by index; NULL if no link was slow
 * @link: in the receive queue
 */
struct record {
	enum record_type type;
	const struct message *msg;
	const struct view *view;
	struct peer *peer;
	struct group_event ev;
	struct group_reply reply;
	int err;
	struct transit *transits;
	TAILQ_ENTRY(record) link;
};

/**
 * struct group - a group name; the group exists while @view has members
 * @name: the name
 * @id: rises each time that a group is created
 * @type: the type tag
 * @dgram: the group is of type SOCK_DGRAM
 * @props: the properties
 * @owner: the user who created the group
 * @socks: the sockets that have an address in the group, or want one
 * @log: all multicasts and views in their total order
 * @len: records in @log
 * @stable: how many of them every node has
 * @view: the last view in @log
 * @sequencer: the only node that is sure to have the records beyond @stable
 * @flushing: a view change waits for @flush, and multicasts wait for the view change
 * @flush: the round trip to the slowest node with a member
 * @arrival: calls group_kick() when the next transit ends
 * @holds: the sockets with a hold, even closed ones
 * @forced_at: when the holds were last forced
 * @work: handles joins and leaves
 * @link: in the list of all groups
 */
struct group {
	char name[GROUP_NAME_MAX + 1];
	uint64_t id;
	char type[17];
	bool dgram;
	struct group_props props;
	uint32_t owner;
	TAILQ_HEAD(, kit_sock) socks;
	struct record **log;
	size_t len;
	size_t stable;
	const struct view *view;
	struct node *sequencer;
	struct kit_sock *holds;
	uint64_t forced_at;
	bool flushing;
	struct transit flush;
	struct event arrival;
	struct event work;
	TAILQ_ENTRY(group) link;
};

/**
 * struct hold - the kernel's state of GROUP_HOLD; see hold.c
 * @flags: as last set
 * @turn: the member's turn has come in the last view that was delivered
 * @behind: it reads no views until then
 * @late: it was evicted for not taking its turn
 * @recorded: all nodes know of its join
 * @forgotten: a cluster has formed since it was last in its group
 * @turn_end: when it loses its turn
 * @outage_end: when its tolerance ends, or 0
 * @stop_end: when it must have stopped, or 0
 * @absent_until: while a node view has removed it: until when the others wait, or 0
 * @timer: calls hold_update()
 * @record: sets @recorded
 * @next: the next socket with a hold that the group has ever had
 */
struct hold {
	uint32_t flags;
	bool turn;
	bool behind;
	bool late;
	bool recorded;
	bool forgotten;
	uint64_t turn_end;
	uint64_t outage_end;
	uint64_t stop_end;
	uint64_t absent_until;
	struct event timer;
	struct event record;
	struct kit_sock *next;
};

/**
 * struct kit_sock - a socket, with its parts in the port and in the kernel
 * @proc: the process that opened it
 * @node: its node
 * @group: its group
 * @config: as opened; the strings are copies
 * @ops: the callbacks
 * @arg: their argument
 * @port: the socket number
 * @pid: the process ID of @proc at the time
 * @closed: by kit_close() or by the death of the process
 * @ended: no callback may run
 * @busy: a callback is running
 * @no_views: kit_ignore_views() was called
 * @again: the last batch was full, so another must follow
 * @backlog: see kit_send()
 * @queue: the receive queue
 * @queue_bytes: its size, as flow control counts it
 * @read_view: the last view that was read
 * @read_before: the view before that
 * @read_gap: GROUP_RESUMED_REJOINED was read after @read_view
 * @peer: the address, or NULL while the socket joins or rejoins
 * @view: the last view that was delivered to @peer, or NULL
 * @last_peer: like @peer, but kept while the node is excluded
 * @last_view: likewise for @view
 * @paths: the datagrams in flight, if the socket is of type SOCK_DGRAM
 * @cursor: the next record of the log to deliver
 * @was_in: the socket has had a view, so that the next join is a rejoin
 * @suspended: the last such event in @queue was GROUP_EV_SUSPENDED
 * @error: the socket was refused, evicted or has lost its group, and sends fail so
 * @give_up: when a client stops waiting for its group to return, or 0
 * @connecting: @request has begun
 * @request: the round trip of a client's request to connect
 * @in_flight: the bytes in @unicasts for each node, by index
 * @multicasts: accepted, and not yet in the log
 * @unicasts: accepted, and not yet at their destination
 * @queries: those that have replies to come
 * @query_ids: those whose last reply has not been read; 0 is a free entry
 * @send: moves a message of @multicasts or @unicasts on
 * @deliver: advances @cursor
 * @slow: evicts the member for blocking senders
 * @loop_link: in the loop's list
 * @group_link: in the group's list
 */
struct kit_sock {
	struct proc *proc;
	struct node *node;
	struct group *group;
	struct kit_sock_config config;
	const struct kit_sock_ops *ops;
	void *arg;
	uint32_t port;
	uint32_t pid;
	bool closed;
	bool ended;
	bool busy;
	bool no_views;
	bool again;
	struct backlog backlog;
	TAILQ_HEAD(, record) queue;
	size_t queue_bytes;
	const struct view *read_view;
	const struct view *read_before;
	bool read_gap;

	struct peer *peer;
	const struct view *view;
	struct peer *last_peer;
	const struct view *last_view;
	struct path *paths;
	size_t cursor;
	bool was_in;
	bool suspended;
	int error;
	uint64_t give_up;
	uint64_t linger_end;
	struct hold hold;
	bool connecting;
	struct transit request;
	size_t in_flight[SIM_NODES_MAX];
	TAILQ_HEAD(, message) multicasts, unicasts;
	TAILQ_HEAD(, query) queries;
	uint32_t query_ids[GROUP_QUERIES_MAX];

	struct event send;
	struct event deliver;
	struct event slow;
	struct event linger;
	TAILQ_ENTRY(kit_sock) loop_link;
	TAILQ_ENTRY(kit_sock) group_link;
};

/* group.c: membership */
void groups_reset(void);
struct group *group_get(const char *name);
/* Have the group and all its sockets look for something to do. */
void group_kick(struct group *g);
/* Return whether @t is over. If not, group_kick() will follow when it is. */
bool group_awaited(struct group *g, const struct transit *t);
void group_append(struct group *g, const struct record *rec);
/* Make the member or client @s leave for @reason. */
void group_leave(struct kit_sock *s, int reason);
struct peer *view_find(const struct view *view, struct kit_addr addr);
/* Return the member of @view or the connected client with the address @addr. */
struct peer *group_find(const struct group *g, const struct view *view,
			struct kit_addr addr);
void groups_kick(void);
void groups_suspend(struct node *node);
void groups_resume(struct node *node);
/* Remove the sockets on the @nodes, a set of node_bit(), from all groups. */
void groups_exclude(uint32_t nodes);

/* hold.c: GROUP_HOLD */
/* Register the hold of the new socket @s. Return 0 or -ERANGE. */
int hold_open(struct kit_sock *s);
/* Act on any change of @s or of its node. */
void hold_update(struct kit_sock *s);
/* Return whether @s stays in its group for its stop time. */
bool hold_lingers(const struct kit_sock *s);
void hold_joined(struct kit_sock *s);
/* @s reads @view next. Return whether it gets to see it. */
bool hold_read_view(struct kit_sock *s, const struct view *view);
/* @view is delivered to @s. */
void hold_view(struct kit_sock *s, const struct view *view);
/* The members on @nodes are about to be removed from @g. */
void holds_exclude(struct group *g, uint32_t nodes);

/* deliver.c: from the log to the receive queues */
void deliver_kick(struct kit_sock *s);
/* Deliver the log to @s up to and including @view. */
void deliver_until(struct kit_sock *s, const struct view *view);
void deliver_message(struct kit_sock *s, const struct message *msg);
void queue_push(struct kit_sock *s, const struct record *rec);
void queue_event(struct kit_sock *s, uint32_t type, uint32_t resumed);
void queue_remove(struct kit_sock *s, struct record *rec);
/* End the queue of @s with ops->closed(@err). */
void queue_end(struct kit_sock *s, int err);

/* send.c: from sendmsg(2) to the log, or to the destination */
bool send_blocked(struct kit_sock *s, const struct kit_dest *dest);
int send_message(struct kit_sock *s, const struct kit_dest *dest,
		 const void *data, size_t len);
/* Return whether all messages of @s are in the log or at their destinations. */
bool send_done(const struct kit_sock *s);
void send_kick(struct kit_sock *s);
/* Put the accepted multicasts of the members of @g into its log. */
void send_flush_multicasts(struct group *g);
void send_flush_unicasts(struct kit_sock *s);
/* The node of @s has failed: drop its messages from a random one on, or all. */
void send_lose(struct kit_sock *s, bool all);

/* datagram.c: send_message() for a socket of type SOCK_DGRAM */
int datagram_send(struct kit_sock *s, const struct kit_dest *dest,
		  const void *data, size_t len);

/* query.c */
void queries_reset(void);
uint32_t *query_slot(struct kit_sock *s, uint32_t id);
/* Start a query to @to, or to all other members if that is NULL. */
struct query *query_new(struct kit_sock *s, const struct group_query *params,
			struct peer *to);
uint32_t query_number(const struct query *q);
struct query *query_by_number(uint32_t number);
struct peer *query_requester(const struct query *q);
void query_reply(const struct message *msg);
/* @s has delivered a view: reply for the members that have left. */
void query_view(struct kit_sock *s);
/* End the query @id of @s, or all its queries if @id is 0. */
void query_end(struct kit_sock *s, uint32_t id, uint32_t reason);

/* socket.c: the port's sockets */
bool sock_ready(struct kit_sock *s);
void sock_step(struct kit_sock *s);
void sock_close(struct kit_sock *s, int reason);
/* Fail unless @s is an open socket of the current process. */
void sock_check(const struct kit_sock *s);

/* ---- disk.c ---- */

void disks_reset(void);
struct sim_disk *disk_new(void);
void disk_lose_power(struct sim_disk *disk);
/* Close the files of @p, and so release its locks. */
void disk_release(const struct proc *p);

/* ---- nemesis.c, history.c, tamper.c ---- */

void nemesis_reset(void);
void history_reset(void);
void history_check(void);

void tamper_reset(bool enable);
/*
 * Let the fuzzer alter @len bytes that a process is about to receive. Return the new
 * length, which is at most @room.
 */
size_t tamper(uint8_t *data, size_t len, size_t room);
/* Return whether the fuzzer's input has been used up for long enough to end the run. */
bool tamper_done(void);

#endif /* KIT_SIM_INTERNAL_H */
