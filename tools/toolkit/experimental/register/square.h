/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * SQUARE (Gramoli, Anceaume and Virgillito, SAC 2007): the servers divide a torus into
 * zones, whose rows and columns are the quorums. experimental.rst has the rules.
 */
#ifndef KIT_SQUARE_H
#define KIT_SQUARE_H

#include "register/register.h"

/* The points along each side of the torus, and how often it can be halved. */
#define SQUARE_SIDE (1U << 15)
#define SQUARE_DEPTH_MAX 30
/* The period of square_tick(). */
#define SQUARE_TICK_MS 1000
/* Propagations whose first request a server can remember. */
#define SQUARE_PASSAGES 64

enum square_type {
	SQUARE_THWART = 32,
	SQUARE_QUERY,
	SQUARE_UP,
	SQUARE_DOWN,
	SQUARE_REPLY,
	SQUARE_OFFER, /* this type and the following are for square_zones.c */
	SQUARE_CLAIM,
	SQUARE_REGISTERS,
	SQUARE_TABLE,
	SQUARE_KEPT,
};

enum square_state { SQUARE_LIVE, SQUARE_LEAVING, SQUARE_DEAD };

/**
 * struct square_zone - a rectangle of the torus, and its owner
 * @start: its first point in Z-order, in which each zone is an interval
 * @end: the end of that interval
 * @depth: how often the torus was halved, in height and in width by turns
 * @x: the left edge
 * @y: the lower edge
 * @width: in points
 * @height: in points
 * @state: of the owner
 * @id: the owner's gsock_register.id
 * @addr: the owner
 * @donor: a result of mark_donors()
 */
struct square_zone {
	uint32_t start;
	uint32_t end;
	unsigned int depth;
	uint32_t x;
	uint32_t y;
	uint32_t width;
	uint32_t height;
	enum square_state state;
	uint64_t id;
	struct kit_addr addr;
	bool donor;
};

/**
 * struct square_passage - what has passed a server of one propagation
 * @serial: the attempt
 * @x: its column
 * @y: where it began
 * @covered_up: the points that the upward request had covered, or 0
 * @covered_down: likewise for the downward request
 */
struct square_passage {
	uint64_t serial;
	uint32_t x;
	uint32_t y;
	uint32_t covered_up;
	uint32_t covered_down;
};

/**
 * struct square_change - the change of the current table; zeroed with each new table
 * @due: the table must change, and servers wait for that
 * @ticks: seconds for which that has been so
 * @claimed: a claim has won
 * @frozen: this server is a donor of that claim
 * @offered: this server has offered its zone during this second
 * @claim: the zone that this server has claimed, if @era is not 0
 * @era: the era of the table that would result
 * @missing: donors of @claim whose registers have not arrived
 * @reports: members that have told what they have kept, and are of no other era
 * @owners: those of them that have kept the same as this server
 */
struct square_change {
	bool due;
	unsigned int ticks;
	bool claimed;
	bool frozen;
	bool offered;
	struct square_zone claim;
	uint64_t era;
	unsigned int missing;
	unsigned int reports;
	unsigned int owners;
};

/**
 * struct square - a server
 * @reg: the handle
 * @view: the view of the ordinary group
 * @members: its members
 * @nmembers: their number
 * @rank: of this server
 * @number: counts the tables of @view
 * @zones: the table, in Z-order
 * @nzones: its entries; 0 if this server has no table
 * @own: the entry with this server's id, or NULL
 * @kept: the sum of the owners' ids in the table that a rejoin has discarded; 0 unless
 *	this server was one of them, and was no donor
 * @nkept: the number of those owners
 * @change: see struct square_change
 * @suspended: the node has no lease
 * @leaving: gsock_register_leave() was called
 * @capacity: see struct gsock_register_options
 * @busy_until: when the accepted queries would be done at that rate, in microseconds
 * @accepted: queries that have begun here during this second
 * @quiet: seconds for which the zone has had little load
 * @tick: runs each second
 * @passages: indexed by the serial
 */
struct square {
	struct gsock_register *reg;
	struct group_view_id view;
	struct kit_addr *members;
	unsigned int nmembers;
	unsigned int rank;
	uint32_t number;
	struct square_zone *zones;
	unsigned int nzones;
	struct square_zone *own;
	uint64_t kept;
	unsigned int nkept;
	struct square_change change;
	bool suspended;
	bool leaving;
	unsigned int capacity;
	uint64_t busy_until;
	unsigned int accepted;
	unsigned int quiet;
	struct kit_timer tick;
	struct square_passage passages[SQUARE_PASSAGES];
};

/* Return a message that consists of its header. */
struct wbuf square_message(const struct square *s, enum square_type type);
/* Send @b on the ordinary group, to all servers if @to is NULL, and free it. */
void square_send(struct square *s, const struct kit_addr *to, int order,
		 struct wbuf *b);

/* Return the zone that contains a point, or NULL if there is no table. */
const struct square_zone *square_zone_at(const struct square *s, uint32_t x,
					 uint32_t y);
/* Offer half of this server's zone to a spare. */
void square_expand(struct square *s);
/* Handle a message from SQUARE_OFFER on, whose sender has the era @era. */
void square_receive_change(struct square *s, const struct kit_msg *msg,
			   unsigned int type, uint64_t era, struct rbuf *b);
/* Mark the zones of the @count members in @left as dead, and begin a view. */
void square_new_view(struct square *s, const struct group_member *left,
		     unsigned int count);
/* Discard the table after a rejoin. */
void square_rejoin(struct square *s);
void square_tick(struct kit_timer *timer);
/* See struct register_quorums. */
void square_init(struct gsock_register *r, uint64_t era, unsigned int replicas);
void square_leave(struct gsock_register *r);
void square_describe(struct gsock_register *r, struct register_info *info);

#endif /* KIT_SQUARE_H */
