/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The core of gossip: rounds and peer sampling, with best-effort messages on a socket
 * that belongs to the user of this file. The user passes on views and messages.
 */
#ifndef KIT_GOSSIP_H
#define KIT_GOSSIP_H

#include "port/port.h"
#include "port/wire.h"

/* Entries in the sample. */
#define GOSSIP_SAMPLE 20

/* The first byte of a datagram. Other values are free for the owner of the socket. */
enum { GOSSIP_SHUFFLE = 0xe0, GOSSIP_SHUFFLE_REPLY };

/**
 * struct gossip_entry - what is known about another member
 * @addr: the member
 * @seen: when the member created the entry, on the clock of kit_now(); may be negative
 * @rank: the place of the entry in a struct gossip_table
 */
struct gossip_entry {
	struct kit_addr addr;
	int64_t seen;
	uint64_t rank;
};

/**
 * struct gossip - a member; its user may read all fields, and set @on_round
 * @loop: the loop
 * @sock: the socket
 * @round_ms: the length of a round
 * @on_round: runs at the start of each round; may be NULL
 * @timer: starts the next round
 * @rounds: counts the rounds
 * @random: the state of gossip_random()
 * @self: the address of this member
 * @view_size: members in the last view; 0 before the first
 * @sample: random other members, all distinct; some may have failed
 * @sampled: entries in @sample
 */
struct gossip {
	struct gsock_loop *loop;
	struct kit_sock *sock;
	uint32_t round_ms;
	void (*on_round)(struct gossip *g);
	struct kit_timer timer;
	uint64_t rounds;
	uint64_t random;
	struct kit_addr self;
	uint32_t view_size;
	struct gossip_entry sample[GOSSIP_SAMPLE];
	unsigned int sampled;
};

/* Set @g up. The rounds begin with the first view. @round_ms must not be 0. */
void gossip_init(struct gossip *g, struct gsock_loop *loop,
		 struct kit_sock *sock, uint32_t round_ms);
/* Stop the rounds of @g, which may be all zero. */
void gossip_stop(struct gossip *g);
/* Take a view into account, in constant time. The sample loses the members that left. */
void gossip_view(struct gossip *g, const struct group_event *ev,
		 const struct group_member *members);
/* Handle @msg. Return false if it is not a message of peer sampling. */
bool gossip_message(struct gossip *g, const struct kit_msg *msg);
/* Remove a member that seems to have failed from the sample. */
void gossip_forget(struct gossip *g, struct kit_addr addr);

/* Return a number from 0 to @n - 1, without a system call. It is no secret. */
uint32_t gossip_random(struct gossip *g, uint32_t n);
/*
 * Send @b to @to, or to any member for NULL, and free it. Return false if the socket
 * reports that there is no such member.
 */
bool gossip_send(struct gossip *g, const struct kit_addr *to, struct wbuf *b);
void gossip_put_addr(struct wbuf *b, struct kit_addr addr);
struct kit_addr gossip_get_addr(struct rbuf *b);
void gossip_put_entry(struct gossip *g, struct wbuf *b,
		      const struct gossip_entry *e);
/* Take an entry. Return false at the end of the message, or if it is truncated. */
bool gossip_get_entry(struct gossip *g, struct rbuf *b, struct gossip_entry *e);

/* A bijection in which each bit of @x affects all bits: the finalizer of SplitMix64. */
static inline uint64_t gossip_mix(uint64_t x)
{
	x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
	x = (x ^ x >> 27) * 0x94d049bb133111eb;
	return x ^ x >> 31;
}

/* Return an entry for a member that is known to be alive now. */
static inline struct gossip_entry gossip_fresh(struct gossip *g,
					       struct kit_addr addr)
{
	return (struct gossip_entry){ addr, kit_now(g->loop) };
}

/* Return the time @rounds ago, for a comparison with gossip_entry.seen. */
static inline int64_t gossip_ago(struct gossip *g, int64_t rounds)
{
	return (int64_t)kit_now(g->loop) - rounds * g->round_ms;
}

#endif /* KIT_GOSSIP_H */
