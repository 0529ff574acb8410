/* SPDX-License-Identifier: GPL-2.0 */
/* Declarations that the judge's own files share. */
#ifndef CHECKER_INTERNAL_H
#define CHECKER_INTERNAL_H

#include "checker.h"

/* ---- table.c: things found by number ---- */

struct checker_key {
	u64 w[3];
};

struct checker_slot {
	struct checker_key key;
	void *thing;
};

/**
 * struct checker_table - an open hash table; things are never taken out
 */
struct checker_table {
	struct checker_slot *slot;
	u32 n;
	u32 size;	/* a power of two */
};

void *checker_find(const struct checker_table *t, struct checker_key key);
void checker_put(struct checker_table *t, struct checker_key key, void *thing);

/*
 * Without memory both end the program. checker_alloc() returns zeroed memory.
 * checker_grow() makes an array longer, if need be, so that it has an entry @n.
 */
void *checker_alloc(size_t size);
void *checker_grow(void *p, u32 n, u32 *size, size_t one);

/* ---- what is known ---- */

struct checker_delivery {
	u32 id;
	u32 at;
};

/**
 * struct checker_residence - what one member delivered in one view
 * @next: the next one of the same view
 * @m: the member
 * @to: the view that it installed next; &struct checker.end: it was still in at
 *	the end; NULL: neither
 * @at: the line that ended the stay
 * @n: how many messages to all it delivered
 * @got: these messages, in order
 */
struct checker_residence {
	struct checker_residence *next;
	struct checker_member *m;
	const struct checker_view *to;
	u32 at;
	u32 n;
	struct checker_delivery *got;
};

/**
 * struct checker_view - a view, as first seen: the others must see the same
 * @went: for each view that followed, the stay of the first member that went on
 *	to it; the others must have delivered the same
 * @broke: stays of members that went on to no view
 */
struct checker_view {
	struct checker_view *next;
	u32 group;
	struct checker_vid vid;
	u32 at;
	u32 n;
	struct checker_addr *m;
	struct checker_residence *went;
	struct checker_residence *broke;
};

/* Messages that happened before another one: the last one of each sender. */
struct checker_clock {
	struct checker_clock *next;
	u32 n;
	struct {
		u32 sender;
		u32 seq;
	} e[];
};

/**
 * struct checker_from - what a member knows of another one's messages
 * @last: latest one to all of order fifo or above delivered
 * @last_one: the same of those to this member alone
 * @upto: messages to all up to this one have been checked: each was delivered,
 *	or will never be
 * @causal: latest one of order causal or above delivered in this view
 */
struct checker_from {
	u32 last;
	u32 last_one;
	u32 upto;
	u32 causal;
};

/**
 * struct checker_member - a socket
 * @group: number
 * @index: its number in the group
 * @in: it is in @view
 * @broken: suspended since it installed @view
 * @away: suspended, and not resumed since
 * @client: it is a client, and in no view
 * @ended: still there at the end
 * @left: by its own wish
 * @outs: how often it was suspended or out; the properties start afresh then
 * @self: its latest address
 * @first: number of its first view
 * @since: number of its first view, or of the first one since a suspension
 * @list: the members that its program knows by what it was told: those of the
 *	first view, without those that left, with those that joined
 * @got: messages to all delivered in @view
 * @misplaced: the first message that names a wrong place in the view
 * @misplaced_by: the place that it names, less its true one
 * @seen: a bit for each message of the group, in pages
 * @from: for each member of the group
 * @active: those of them that have @from[].causal
 * @clock: the clock of its next message, unless @stale
 * @sends: messages to all of order fifo or above, in order
 * @n_ones: messages to one member so far
 * @lamport: highest stamp among what is causally before its next message
 */
struct checker_member {
	struct checker_member *next;
	char *name;
	u32 group;
	u32 index;
	bool in;
	bool broken;
	bool away;
	bool client;
	bool ended;
	bool left;
	bool stale;
	u32 outs;
	struct checker_addr self;
	struct checker_vid first;
	struct checker_vid since;
	struct checker_vid stated; /* last view in which it had the state */
	struct checker_view *view;
	u32 n_list;
	u32 size_list;
	struct checker_addr *list;
	u32 n_got;
	u32 size_got;
	struct checker_delivery *got;
	struct checker_delivery misplaced;
	long long misplaced_by;
	u64 **seen;
	u32 size_seen;
	struct checker_from *from;
	u32 size_from;
	u32 *active;
	u32 n_active;
	u32 size_active;
	struct checker_clock *clock;
	u32 *sends;
	u32 n_sends;
	u32 size_sends;
	u32 n_ones;
	u64 lamport;
};

enum checker_state {
	CHECKER_UNSENT,
	CHECKER_SUBMITTED,
	CHECKER_ACCEPTED,
	CHECKER_REFUSED,
	CHECKER_UNKNOWN,
};

/**
 * struct checker_msg - a message
 * @state: what became of the system call
 * @nr: its number in the group
 * @seq: its place among its sender's, from 1 (@sends, or those to one member);
 *	0: none, as it is of order none
 * @outs: the number @outs of its sender when it was sent
 * @sent_at: line
 * @vid: epoch 0: not known yet
 * @from: epoch 0: not known yet
 * @clock: messages that it causally follows, besides its sender's own
 * @after: highest Lamport stamp before it
 * @lamport: its own, 0: not known
 */
struct checker_msg {
	struct checker_member *sender;
	const struct checker_clock *clock;
	struct checker_vid vid;
	struct checker_addr dst;
	struct checker_addr from;
	u64 after;
	u64 lamport;
	u32 len;
	u32 nr;
	u32 seq;
	u32 outs;
	u32 sent_at;
	u8 level;
	u8 state;
	bool to_one;
};

/**
 * struct checker_group - a group
 * @last: at the end, a member of the view that all share then
 */
struct checker_group {
	u32 n_members;
	u32 size_members;
	struct checker_member **member;
	u32 n_msgs;
	const struct checker_member *last;
};

struct checker_epoch;

struct checker {
	const struct checker_ops *ops;
	void *ctx;
	u32 at;
	struct checker_counts counts;
	struct checker_member *members;
	struct checker_view *views;
	struct checker_clock *clocks;
	struct checker_epoch *epochs;
	struct checker_view end; /* the view after the last one */
	struct checker_group *group;
	u32 n_groups;
	u32 size_groups;
	struct checker_msg *msg;
	u32 n_msgs;
	u32 size_msgs;
	struct checker_table by_vid;
	struct checker_table by_addr; /* of members */
	struct checker_table by_epoch;
	struct checker_table states; /* by group and view */
	u64 top;	/* highest epoch of those that were agreed on */
	char name[4][32];
	u32 next_name;
};

/* ---- checker.c ---- */

/* @at1, @at2: more lines concerned, or 0 */
void checker_violation(struct checker *j, const char *property, u32 at1,
		       u32 at2, const char *fmt, ...)
	__attribute__((format(printf, 5, 6)));
/* Valid for a few more calls. */
const char *checker_msg_name(struct checker *j, u32 id);

static inline bool checker_vid_equal(const struct checker_vid *a,
				     const struct checker_vid *b)
{
	return a->epoch == b->epoch && a->seq == b->seq;
}

static inline bool checker_before(const struct checker_vid *a,
				  const struct checker_vid *b)
{
	return a->epoch != b->epoch ? a->epoch < b->epoch : a->seq < b->seq;
}

static inline bool checker_addr_equal(const struct checker_addr *a,
				      const struct checker_addr *b)
{
	return a->inc == b->inc && a->node == b->node && a->port == b->port;
}

/* ---- view.c ---- */
struct checker_view *checker_find_view(const struct checker *j, u32 group,
				       const struct checker_vid *vid);
/* The member that has this address; NULL: none is known. */
struct checker_member *checker_owner(const struct checker *j,
				     const struct checker_addr *addr);

/* ---- agreement.c ---- */
/* @to: as in struct checker_residence */
void checker_close(struct checker *j, struct checker_member *m,
		   struct checker_view *to);
void checker_finish_views(struct checker *j);
void checker_free_residences(struct checker_residence *st);

/* ---- delivery.c ---- */
bool checker_seen(const struct checker_member *m,
		  const struct checker_msg *msg);
void checker_finish_msgs(struct checker *j);

/* ---- order.c ---- */
void checker_order_send(struct checker *j, struct checker_member *m, u32 id);
void checker_order_deliver(struct checker *j, struct checker_member *m, u32 id,
			   const struct checker_deliver *d);
/* A new view: messages of earlier ones are no causes any more. */
void checker_order_view(struct checker_member *m);
/* A suspension: the same, and Lamport stamps start afresh. */
void checker_order_suspended(struct checker_member *m);
void checker_finish_order(struct checker *j);

/* ---- epoch.c ---- */
void checker_finish_epochs(struct checker *j);
void checker_free_epochs(struct checker *j);

#endif /* CHECKER_INTERNAL_H */
