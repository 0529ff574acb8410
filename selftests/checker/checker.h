/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The judge checks the properties V1 to V13 (kmod/docs/protocol.rst) by
 * what programs have seen; of V11 only what has to be true at the end, when all
 * is quiet. It shares no code with the engine, and knows neither the simulator
 * nor the kernel: its caller has a history, and calls the functions below line
 * by line. The lines of one member have to come in their order, and a send
 * before its deliveries. Otherwise lines of different members may be mixed in
 * any way.
 *
 * The caller numbers messages and groups from 0 on, without gaps. The time that
 * the judge takes grows with the number of lines, for causality (V6) with lines
 * times senders.
 */
#ifndef CHECKER_H
#define CHECKER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef uint8_t u8;
typedef uint32_t u32;
typedef unsigned long long u64;

struct checker;
struct checker_member;

/* Order levels, weakest first. */
enum checker_level {
	CHECKER_NONE,
	CHECKER_FIFO,
	CHECKER_CAUSAL,
	CHECKER_TOTAL,
	CHECKER_SAFE,
	CHECKER_LEVELS
};

/**
 * struct checker_vid - number of a view; epoch 0: none known
 */
struct checker_vid {
	u64 epoch;
	u64 seq;
};

/**
 * struct checker_addr - a socket of one incarnation of a node
 */
struct checker_addr {
	u64 inc;
	u32 node;
	u32 port;
};

/**
 * struct checker_node - a node of a node view
 */
struct checker_node {
	u64 inc;
	u32 id;
};

enum { CHECKER_LOCATIONS = 4 };

/**
 * struct checker_report - a property that does not hold
 * @property: its number, "V1" and so on
 * @text: what is wrong
 * @n_at: how many lines are concerned
 * @at: these lines, as they were named to checker_at(); the latest first
 */
struct checker_report {
	const char *property;
	char text[240];
	u32 n_at;
	u32 at[CHECKER_LOCATIONS];
};

/**
 * struct checker_ops - what the judge asks of its caller
 * @report: called for each violation
 * @msg_name: the name of a message for texts, valid until the report; NULL: the
 *	judge uses its number
 */
struct checker_ops {
	void (*report)(void *ctx, const struct checker_report *report);
	const char *(*msg_name)(void *ctx, u32 id);
};

/**
 * struct checker_send - a message about to be sent
 * @to_one: to @dst only
 */
struct checker_send {
	struct checker_addr dst;
	u32 len;
	enum checker_level level;
	bool to_one;
};

/**
 * struct checker_deliver - a message delivered
 * @group: in this group
 * @from: the sender it names
 * @vid: the view it is stamped with
 * @pos: its place among the messages to all of this view, 0: not known
 * @lamport: its Lamport stamp, 0: not known
 * @ok: the bytes are those that were sent
 */
struct checker_deliver {
	struct checker_addr from;
	struct checker_vid vid;
	u64 pos;
	u64 lamport;
	u32 group;
	u32 len;
	enum checker_level level;
	bool to_one;
	bool ok;
};

/**
 * struct checker_view_line - a view installed
 * @self: the member's own address
 * @n: members
 * @m: their addresses, in rank order
 * @told: the line says which members joined and left, as the program was told
 * @n_joined: how many joined
 * @joined: their addresses
 * @n_left: how many left
 * @left: their addresses
 */
struct checker_view_line {
	struct checker_vid vid;
	struct checker_addr self;
	u32 n;
	const struct checker_addr *m;
	bool told;
	u32 n_joined;
	const struct checker_addr *joined;
	u32 n_left;
	const struct checker_addr *left;
};

/**
 * struct checker_epoch_line - a node view installed
 * @epoch: its number
 * @before: the epoch that it follows, 0: none
 * @n: nodes
 * @node: their ids, in rank order
 * @timed: all lines of node views come in the order of time
 * @free: nodes need no quorum: each part of a cluster has a chain of its own,
 *	and only the numbers of epochs must differ
 */
struct checker_epoch_line {
	u64 epoch;
	u64 before;
	u32 n;
	const struct checker_node *node;
	bool timed;
	bool free;
};

/* Why a member is out. */
enum checker_exit {
	CHECKER_LEFT, /* by its own wish */
	CHECKER_EVICTED,
	CHECKER_CRASHED,
};

/**
 * struct checker_counts - how much was judged
 */
struct checker_counts {
	u32 members;
	u32 messages;
	u32 views;
	u64 delivered;
	u64 violations;
};

/*
 * @ops and @ctx must outlive the judge. Never NULL: without memory the program
 * ends.
 */
struct checker *checker_new(const struct checker_ops *ops, void *ctx);
void checker_free(struct checker *j);

/* The calls that follow are about this line; 0: about none. */
void checker_at(struct checker *j, u32 at);

/* A socket was bound. @name: for texts, copied. */
struct checker_member *checker_join(struct checker *j, u32 group,
				    const char *name);

/*
 * checker_send() comes before the system call that sends the message, one of the
 * others after it. @unknown: a message that was refused may have been sent all
 * the same. One that was refused can be sent again under the same number.
 */
void checker_send(struct checker *j, struct checker_member *m, u32 id,
		  const struct checker_send *send);
void checker_sent(struct checker *j, u32 id, struct checker_vid vid);
void checker_refused(struct checker *j, u32 id, bool unknown);

/* @id: U32_MAX for bytes that name no message. */
void checker_deliver(struct checker *j, struct checker_member *m, u32 id,
		     const struct checker_deliver *d);
void checker_view(struct checker *j, struct checker_member *m,
		  const struct checker_view_line *v);

/*
 * The socket is connected, as a client: it gets only messages to it alone, and is
 * in no view. @self: its address; @vid: the view that the group is in. Called
 * again when it is connected again.
 */
void checker_client(struct checker *j, struct checker_member *m,
		    const struct checker_addr *self, struct checker_vid vid);

/*
 * The message was delivered before it was sent, whatever the order of the
 * lines.
 */
void checker_early(struct checker *j, struct checker_member *m, u32 id);

/*
 * A suspended member gets no message until it is resumed. And none of the
 * properties holds for it until its next view.
 */
void checker_suspended(struct checker *j, struct checker_member *m);
void checker_resumed(struct checker *j, struct checker_member *m);
/* No line of this member follows. */
void checker_exit(struct checker *j, struct checker_member *m,
		  enum checker_exit why);
/* The member is still in when the run is over and all is quiet. */
void checker_still_member(struct checker *j, struct checker_member *m);

/*
 * V12. checker_state(): @sum stands for the state that the member's program has as view
 * @vid begins. checker_donor(): the member is told to give the state of that view.
 */
void checker_state(struct checker *j, struct checker_member *m,
		   struct checker_vid vid, u64 sum);
void checker_donor(struct checker *j, struct checker_member *m,
		   struct checker_vid vid);

void checker_epoch(struct checker *j, const struct checker_epoch_line *e);

/* Checks all that can be known only at the end. */
void checker_finish(struct checker *j);

void checker_counts(const struct checker *j, struct checker_counts *counts);

#endif /* CHECKER_H */
