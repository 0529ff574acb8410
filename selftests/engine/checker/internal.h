/* SPDX-License-Identifier: GPL-2.0 */
/* Internal declarations of the history checker. */
#ifndef CHECKER_INTERNAL_H
#define CHECKER_INTERNAL_H

#include "checker.h"

/* ---- table.c ---- */

struct checker_key {
	u64 w[3];
};

struct checker_slot {
	struct checker_key key;
	void *value;
};

/* A hash table with open addressing. Entries are never removed. */
struct checker_table {
	struct checker_slot *slot;
	u32 n;
	u32 size;	/* a power of two */
};

void *checker_find(const struct checker_table *t, struct checker_key key);
void checker_put(struct checker_table *t, struct checker_key key, void *value);

/*
 * checker_alloc() returns zeroed memory. checker_grow() extends an array, if
 * necessary, so that it has an entry @n. Both abort if out of memory.
 */
void *checker_alloc(size_t size);
void *checker_grow(void *p, u32 n, u32 *size, size_t one);

/* ---- model of the history ---- */

struct checker_delivery {
	u32 id;
	u32 at;
};

/**
 * struct checker_interval - what one member delivered in one view
 * @next: next interval of the same view
 * @to: the view that the member installed next; &checker.end if the member was
 *	still in the view at the end; else NULL
 * @at: the line that ended the interval
 * @delivered: the @n multicasts, in order of delivery
 */
struct checker_interval {
	struct checker_interval *next;
	struct checker_member *m;
	const struct checker_view *to;
	u32 at;
	u32 n;
	struct checker_delivery *delivered;
};

/**
 * struct checker_view - a view as first seen; all later reports must be equal
 * @continued: for each successor view, the interval of the first member that
 *	installed it. Other members must have delivered the same
 * @interrupted: intervals of the members that did not continue to another view
 */
struct checker_view {
	struct checker_view *next;
	u32 group;
	struct checker_vid vid;
	u32 at;
	u32 n;
	struct checker_addr *m;
	struct checker_interval *continued;
	struct checker_interval *interrupted;
};

/* Vector clock: for each sender, the last message that happened before an event. */
struct checker_clock {
	struct checker_clock *next;
	u32 n;
	struct {
		u32 sender;
		u32 seq;
	} e[];
};

/**
 * struct checker_from - a receiver's state for one sender, as sequence numbers
 * @last: last delivered multicast of order fifo or above
 * @last_unicast: the same for unicasts
 * @upto: multicasts up to this one are checked: each was delivered or never
 *	will be
 * @causal: last multicast of order causal or above delivered in this view
 */
struct checker_from {
	u32 last;
	u32 last_unicast;
	u32 upto;
	u32 causal;
};

/**
 * struct checker_member - a socket
 * @index: index in its group
 * @in: the member is in @view
 * @interrupted: it has been suspended since it installed @view
 * @suspended: it is suspended now
 * @ended: it is still present at the end
 * @left: it has left voluntarily
 * @n_breaks: number of suspensions, evictions and crashes; each resets the
 *	guarantees
 * @self: its latest address
 * @first: its first view
 * @since: its first view since the last suspension
 * @list: the application's member list, maintained from the reported joins and
 *	leaves
 * @delivered: multicasts delivered in @view
 * @misplaced: first message that reported a wrong position in its view
 * @misplaced_by: reported minus true position of that message
 * @seen: paged bitmap of the delivered messages, by checker_msg.nr
 * @from: state per sender, by @index
 * @active: indexes of the senders whose checker_from.causal is set
 * @clock: vector clock of its next message, unless @stale
 * @sends: its multicasts of order fifo or above, in order
 * @n_unicasts: number of its unicasts of order fifo or above
 * @lamport: highest timestamp that causally precedes its next message
 */
struct checker_member {
	struct checker_member *next;
	char *name;
	u32 group;
	u32 index;
	bool in;
	bool interrupted;
	bool suspended;
	bool client;
	bool ended;
	bool left;
	bool stale;
	u32 n_breaks;
	struct checker_addr self;
	struct checker_vid first;
	struct checker_vid since;
	struct checker_vid state_vid; /* last view in which it had the state */
	struct checker_view *view;
	u32 n_list;
	u32 size_list;
	struct checker_addr *list;
	u32 n_delivered;
	u32 size_delivered;
	struct checker_delivery *delivered;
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
	u32 n_unicasts;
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
 * @state: enum checker_state, the result of the system call
 * @nr: index in its group
 * @seq: position among its sender's multicasts or unicasts, from 1; 0 for order
 *	none
 * @n_breaks: the sender's @n_breaks at the time of sending
 * @sent_at: line number
 * @vid: sending view; epoch 0 while unknown
 * @from: the sender's address; node 0 while unknown
 * @clock: the messages of other senders on which it depends
 * @after: highest Lamport timestamp that precedes it
 * @lamport: its own timestamp; 0: unknown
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
	u32 n_breaks;
	u32 sent_at;
	u8 level;
	u8 state;
	bool unicast;
};

/* A group. @last is a member of the final view, which all others must share. */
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
	struct checker_view end; /* pseudo view that follows the final one */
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
	u64 top;	/* highest agreed epoch */
	char name[4][32];
	u32 next_name;
};

/* ---- checker.c ---- */

/* Report a violation. @at1 and @at2 are further lines involved, or 0. */
void checker_violation(struct checker *ck, const char *property, u32 at1,
		       u32 at2, const char *fmt, ...)
	__attribute__((format(printf, 5, 6)));
/* Return the name of a message. Four results are valid at a time. */
const char *checker_msg_name(struct checker *ck, u32 id);

static inline bool checker_vid_equal(const struct checker_vid *a,
				     const struct checker_vid *b)
{
	return a->epoch == b->epoch && a->seq == b->seq;
}

static inline bool checker_vid_before(const struct checker_vid *a,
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
struct checker_view *checker_find_view(const struct checker *ck, u32 group,
				       const struct checker_vid *vid);
/* Return the member with this address, or NULL if none is known. */
struct checker_member *checker_owner(const struct checker *ck,
				     const struct checker_addr *addr);

/* ---- agreement.c ---- */
/* End the member's interval in its view. @to is as in struct checker_interval. */
void checker_close(struct checker *ck, struct checker_member *m,
		   struct checker_view *to);
void checker_finish_views(struct checker *ck);
void checker_free_intervals(struct checker_interval *iv);

/* ---- delivery.c ---- */
bool checker_seen(const struct checker_member *m,
		  const struct checker_msg *msg);
void checker_finish_msgs(struct checker *ck);

/* ---- order.c ---- */
void checker_order_send(struct checker *ck, struct checker_member *m, u32 id);
void checker_order_deliver(struct checker *ck, struct checker_member *m, u32 id,
			   const struct checker_deliver *d);
/* Reset the vector clock of @m for a new view. */
void checker_order_view(struct checker_member *m);
/* Reset the vector clock and the Lamport clock of @m after a suspension. */
void checker_order_suspended(struct checker_member *m);
void checker_finish_order(struct checker *ck);

/* ---- epoch.c ---- */
void checker_finish_epochs(struct checker *ck);
void checker_free_epochs(struct checker *ck);

#endif /* CHECKER_INTERNAL_H */
