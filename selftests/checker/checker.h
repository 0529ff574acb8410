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

struct judge;
struct judge_member;

/* Order levels, weakest first. */
enum judge_level {
	JUDGE_NONE,
	JUDGE_FIFO,
	JUDGE_CAUSAL,
	JUDGE_TOTAL,
	JUDGE_SAFE,
	JUDGE_LEVELS
};

/**
 * struct judge_vid - number of a view; epoch 0: none known
 */
struct judge_vid {
	u64 epoch;
	u64 seq;
};

/**
 * struct judge_addr - a socket of one incarnation of a node
 */
struct judge_addr {
	u64 inc;
	u32 node;
	u32 port;
};

/**
 * struct judge_node - a node of a node view
 */
struct judge_node {
	u64 inc;
	u32 id;
};

enum { JUDGE_PLACES = 4 };

/**
 * struct judge_report - a property that does not hold
 * @property: its number, "V1" and so on
 * @text: what is wrong
 * @n_at: how many lines are concerned
 * @at: these lines, as they were named to judge_at(); the latest first
 */
struct judge_report {
	const char *property;
	char text[240];
	u32 n_at;
	u32 at[JUDGE_PLACES];
};

/**
 * struct judge_ops - what the judge asks of its caller
 * @report: called for each violation
 * @msg_name: the name of a message for texts, valid until the report; NULL: the
 *	judge uses its number
 */
struct judge_ops {
	void (*report)(void *ctx, const struct judge_report *report);
	const char *(*msg_name)(void *ctx, u32 id);
};

/**
 * struct judge_send - a message about to be sent
 * @to_one: to @dst only
 */
struct judge_send {
	struct judge_addr dst;
	u32 len;
	enum judge_level level;
	bool to_one;
};

/**
 * struct judge_deliver - a message delivered
 * @group: in this group
 * @from: the sender it names
 * @vid: the view it is stamped with
 * @pos: its place among the messages to all of this view, 0: not known
 * @lamport: its Lamport stamp, 0: not known
 * @ok: the bytes are those that were sent
 */
struct judge_deliver {
	struct judge_addr from;
	struct judge_vid vid;
	u64 pos;
	u64 lamport;
	u32 group;
	u32 len;
	enum judge_level level;
	bool to_one;
	bool ok;
};

/**
 * struct judge_view_line - a view installed
 * @self: the member's own address
 * @n: members
 * @m: their addresses, in rank order
 * @told: the line says which members joined and left, as the program was told
 * @n_joined: how many joined
 * @joined: their addresses
 * @n_left: how many left
 * @left: their addresses
 */
struct judge_view_line {
	struct judge_vid vid;
	struct judge_addr self;
	u32 n;
	const struct judge_addr *m;
	bool told;
	u32 n_joined;
	const struct judge_addr *joined;
	u32 n_left;
	const struct judge_addr *left;
};

/**
 * struct judge_epoch_line - a node view installed
 * @epoch: its number
 * @before: the epoch that it follows, 0: none
 * @n: nodes
 * @node: their ids, in rank order
 * @timed: all lines of node views come in the order of time
 * @free: nodes need no quorum: each part of a cluster has a chain of its own,
 *	and only the numbers of epochs must differ
 */
struct judge_epoch_line {
	u64 epoch;
	u64 before;
	u32 n;
	const struct judge_node *node;
	bool timed;
	bool free;
};

/* Why a member is out. */
enum judge_out {
	JUDGE_LEFT,	/* by its own wish */
	JUDGE_EVICTED,
	JUDGE_CRASHED,
};

/**
 * struct judge_counts - how much was judged
 */
struct judge_counts {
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
struct judge *judge_new(const struct judge_ops *ops, void *ctx);
void judge_free(struct judge *j);

/* The calls that follow are about this line; 0: about none. */
void judge_at(struct judge *j, u32 at);

/* A socket was bound. @name: for texts, copied. */
struct judge_member *judge_join(struct judge *j, u32 group, const char *name);

/*
 * judge_send() comes before the system call that sends the message, one of the
 * others after it. @unknown: a message that was refused may have been sent all
 * the same. One that was refused can be sent again under the same number.
 */
void judge_send(struct judge *j, struct judge_member *m, u32 id,
		const struct judge_send *send);
void judge_sent(struct judge *j, u32 id, struct judge_vid vid);
void judge_refused(struct judge *j, u32 id, bool unknown);

/* @id: U32_MAX for bytes that name no message. */
void judge_deliver(struct judge *j, struct judge_member *m, u32 id,
		   const struct judge_deliver *d);
void judge_view(struct judge *j, struct judge_member *m,
		const struct judge_view_line *v);

/*
 * The socket is connected, as a client: it gets only messages to it alone, and is
 * in no view. @self: its address; @vid: the view that the group is in. Called
 * again when it is connected again.
 */
void judge_client(struct judge *j, struct judge_member *m,
		  const struct judge_addr *self, struct judge_vid vid);

/*
 * The message was delivered before it was sent, whatever the order of the
 * lines.
 */
void judge_early(struct judge *j, struct judge_member *m, u32 id);

/*
 * A suspended member gets no message until it is resumed. And none of the
 * properties holds for it until its next view.
 */
void judge_suspended(struct judge *j, struct judge_member *m);
void judge_resumed(struct judge *j, struct judge_member *m);
/* No line of this member follows. */
void judge_out(struct judge *j, struct judge_member *m, enum judge_out why);
/* The member is still in when the run is over and all is quiet. */
void judge_stays(struct judge *j, struct judge_member *m);

/*
 * V12. judge_state(): @sum stands for the state that the member's program has as view
 * @vid begins. judge_gives(): the member is told to give the state of that view.
 */
void judge_state(struct judge *j, struct judge_member *m, struct judge_vid vid,
		 u64 sum);
void judge_gives(struct judge *j, struct judge_member *m, struct judge_vid vid);

void judge_epoch(struct judge *j, const struct judge_epoch_line *e);

/* Checks all that can be known only at the end. */
void judge_finish(struct judge *j);

void judge_counts(const struct judge *j, struct judge_counts *counts);

#endif /* CHECKER_H */
