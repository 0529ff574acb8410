// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * SQUARE: the table of zones. A split, a merge and a takeover are all the same change: a
 * server claims a zone, collects the registers of its donors, and publishes a new table.
 */
#include <errno.h>
#include <stdio.h>
#include "register/square.h"

#define AREA (SQUARE_SIDE * SQUARE_SIDE)
/* Bytes of a zone in a table. */
#define ZONE_BYTES 26
/* Seconds after which a change expires, and after which a quiet zone is merged. */
#define CHANGE_TICKS 3
#define QUIET_TICKS 5

#define for_each_zone(z, s) \
	for ((z) = (s)->zones; (z) && (z) < (s)->zones + (s)->nzones; (z)++)

/* ---- geometry ---- */

/* Return the zone of @depth that contains the point with the Z-order @index. */
static struct square_zone zone_around(uint32_t index, unsigned int depth)
{
	struct square_zone z = { .width = SQUARE_SIDE, .height = SQUARE_SIDE };

	for (; z.depth < depth; z.depth++) {
		uint32_t *size = z.depth % 2 ? &z.width : &z.height;
		uint32_t *edge = z.depth % 2 ? &z.x : &z.y;

		*size /= 2;
		if (index & AREA >> (z.depth + 1))
			*edge += *size;
	}
	z.start = index & -(AREA >> depth);
	z.end = z.start + (AREA >> depth);
	return z;
}

static struct square_zone parent(const struct square_zone *z)
{
	return zone_around(z->start, z->depth - 1);
}

static struct square_zone second_half(const struct square_zone *z)
{
	return zone_around(z->end - 1, z->depth + 1);
}

static bool overlap(const struct square_zone *a, const struct square_zone *b)
{
	return a->start < b->end && b->start < a->end;
}

const struct square_zone *square_zone_at(const struct square *s, uint32_t x,
					 uint32_t y)
{
	const struct square_zone *z;

	for_each_zone(z, s) if (x - z->x < z->width &&
				y - z->y < z->height) return z;
	return NULL;
}

/*
 * SQ6: mark a surviving zone in each of @width columns from @x on as a donor. Return
 * false if a column has none.
 */
static bool mark_survivors(struct square *s, uint32_t x, uint32_t width)
{
	uint32_t end = x + width;
	struct square_zone *z;

	while (x < end) {
		for_each_zone(z, s) if (z->state != SQUARE_DEAD &&
					x - z->x < z->width) break;
		if (!z || z == s->zones + s->nzones)
			return false;
		z->donor = true;
		x = z->x + z->width;
	}
	return true;
}

static bool available(struct square *s)
{
	return mark_survivors(s, 0, SQUARE_SIDE);
}

/* Mark the donors of @claim, and return their number, or -1 if some are lacking. */
static int mark_donors(struct square *s, const struct square_zone *claim)
{
	struct square_zone *z;
	int donors = 0;

	/* SQ5 */
	for_each_zone(z, s)
		z->donor = overlap(z, claim) && z->state != SQUARE_DEAD;
	/* SQ7: a claimant still has the registers of its own zone. */
	for_each_zone(z, s) if (overlap(z, claim) && z->state == SQUARE_DEAD &&
				z->id != claim->id &&
				!mark_survivors(s, z->x, z->width)) return -1;
	for_each_zone(z, s)
	{
		z->donor &= z->id != claim->id;
		donors += z->donor;
	}
	return donors;
}

/* ---- claims ---- */

static void put_zone(struct wbuf *b, const struct square_zone *z,
		     unsigned int depth, enum square_state state)
{
	put_num(b, depth, 1);
	put_num(b, state, 1);
	put_num(b, z->id, 8);
	put_num(b, z->addr.node, 4);
	put_num(b, z->addr.port, 4);
	put_num(b, z->addr.inc, 8);
}

/* Propose the next table: the current one, with this server's claim if @claimed. */
static void publish(struct square *s, bool claimed)
{
	const struct square_zone *z, *claim = &s->change.claim;
	struct wbuf b = square_message(s, SQUARE_TABLE);

	put_num(&b, claimed ? s->change.life : s->reg->life, 8);
	if (claimed && !s->nzones)
		put_zone(&b, claim, 0, SQUARE_LIVE);
	for_each_zone(z, s)
	{
		bool leaves = z == s->own && s->leaving &&
			      z->state == SQUARE_LIVE;

		if (!claimed || !overlap(z, claim)) {
			put_zone(&b, z, z->depth,
				 leaves ? SQUARE_LEAVING : z->state);
			continue;
		}
		/* In a split, the previous owner keeps the first half. */
		if (z->depth < claim->depth)
			put_zone(&b, z, claim->depth, z->state);
		if (z->end == claim->end)
			put_zone(&b, claim, claim->depth, SQUARE_LIVE);
	}
	s->change.due = true;
	square_send(s, NULL, GROUP_ORDER_SAFE, &b);
}

/* Claim @zone for a table of @life. For a new life or without a table, all are donors. */
static void claim(struct square *s, struct square_zone zone, uint64_t life)
{
	bool all = life != s->reg->life || !s->nzones;
	struct wbuf b;
	int donors;

	zone.id = s->reg->id;
	zone.addr = s->members[s->rank];
	donors = all ? (int)s->nmembers - 1 : mark_donors(s, &zone);
	if (donors < 0)
		return;
	s->change.due = true;
	s->change.claim = zone;
	s->change.life = life;
	s->change.missing = donors;
	if (!donors) {
		publish(s, true);
		return;
	}
	b = square_message(s, SQUARE_CLAIM);
	put_num(&b, all, 1);
	put_num(&b, zone.id, 8);
	put_num(&b, zone.start, 4);
	put_num(&b, zone.depth, 1);
	square_send(s, NULL, GROUP_ORDER_SAFE, &b);
}

static void receive_claim(struct square *s, struct kit_addr from, uint64_t life,
			  struct rbuf *b)
{
	bool all = get_num(b, 1), donor;
	uint64_t id = get_num(b, 8);
	uint32_t start = get_num(b, 4);
	unsigned int depth = get_num(b, 1);
	struct square_zone zone;
	struct wbuf reply;

	if (!rbuf_done(b) || depth > SQUARE_DEPTH_MAX || s->change.claimed)
		return;
	s->change.claimed = true;
	s->change.due = true;
	zone = zone_around(start % AREA, depth);
	zone.id = id;
	/* A claimant without a life was not forced, and must not replace a life. */
	if (all)
		donor = id != s->reg->id && (life || !s->reg->life);
	else
		donor = s->own && mark_donors(s, &zone) > 0 && s->own->donor;
	if (!donor)
		return;
	s->change.frozen = true; /* SQ5 */
	reply = square_message(s, SQUARE_REGISTERS);
	register_put_table(&reply, &s->reg->table);
	square_send(s, &from, GROUP_ORDER_FIFO, &reply);
}

/* ---- who claims what ---- */

/* SQ8: a node has one zone, so that a column survives the failure of any node. */
static bool is_spare(const struct square *s, struct kit_addr addr)
{
	const struct square_zone *z;

	for_each_zone(z,
		      s) if (z->state == SQUARE_LIVE ?
				     z->addr.node == addr.node :
				     z->state == SQUARE_LEAVING &&
					     kit_addr_equal(z->addr,
							    addr)) return false;
	return true;
}

/* Return the rank of a spare, or -1. SQ10: the choice changes with each table. */
static int choose_spare(const struct square *s)
{
	unsigned int i, spares = 0, skip;

	for (i = 0; i < s->nmembers; i++)
		spares += is_spare(s, s->members[i]);
	skip = spares ? s->number % spares : 0;
	for (i = 0; i < s->nmembers; i++)
		if (is_spare(s, s->members[i]) && !skip--)
			return i;
	return -1;
}

/* Have a zone that is dead or leaving taken over, and a sole zone split (SQ8). */
static void fill_vacancy(struct square *s)
{
	const struct square_zone *z, *vacant = NULL, *deepest = NULL;
	int spare;

	for_each_zone(z, s)
	{
		if (z->state != SQUARE_LIVE) {
			if (!vacant || z->state == SQUARE_DEAD)
				vacant = z;
		} else if (!deepest || z->depth > deepest->depth) {
			deepest = z;
		}
	}
	if ((!vacant && s->nzones > 1) || !available(s))
		return;
	spare = choose_spare(s);
	if (spare >= 0) {
		s->change.due = true;
		if (spare == (int)s->rank)
			claim(s, vacant ? *vacant : second_half(s->zones),
			      s->reg->life);
	} else if (vacant && deepest) {
		/* This removes a vacant zone, or makes a spare of the sibling's owner. */
		s->change.due = true;
		if (deepest == s->own)
			claim(s, parent(deepest), s->reg->life);
	}
}

/* Return whether the table of this view has arrived, and no change is under way. */
static bool settled(const struct square *s)
{
	return s->number && !s->change.due;
}

/* Start the change that the table calls for, if any. This may end the handle. */
static void repair(struct square *s)
{
	/* SQ11: while a column has no server, the registers may be the last copy. */
	bool needed = s->reg->table.count && !available(s);

	if (s->leaving && !s->own && !s->change.life && !needed)
		register_closed(s->reg, -ESHUTDOWN);
	else if (!settled(s))
		return;
	else if (s->own && s->own->state == SQUARE_DEAD)
		claim(s, *s->own, s->reg->life); /* SQ7 */
	else if (s->leaving && s->own && s->own->state == SQUARE_LIVE)
		publish(s, false);
	else
		fill_vacancy(s);
}

static void offer(struct square *s, const struct kit_addr *to)
{
	struct wbuf b = square_message(s, SQUARE_OFFER);

	square_send(s, to, GROUP_ORDER_LOSSY, &b);
}

void square_expand(struct square *s)
{
	int spare;

	if (!settled(s) || s->change.offered ||
	    s->own->depth == SQUARE_DEPTH_MAX)
		return;
	s->change.offered = true;
	spare = choose_spare(s);
	if (spare >= 0)
		offer(s, &s->members[spare]);
}

/* Return whether @z may merge with the zone before it. SQ8: two zones remain. */
static bool can_merge(const struct square *s, const struct square_zone *z)
{
	return s->quiet >= QUIET_TICKS && z->depth > 1 &&
	       parent(z).end == z->end && z[-1].depth == z->depth;
}

/* SQ9: a spare takes half of the sender's zone, and a quiet sibling all of it. */
static void receive_offer(struct square *s, struct kit_addr from)
{
	const struct square_zone *z;

	for_each_zone(z, s)
	{
		if (!settled(s) || s->leaving || z->state != SQUARE_LIVE ||
		    !kit_addr_equal(z->addr, from))
			continue;
		if (!s->own && z->depth < SQUARE_DEPTH_MAX)
			claim(s, second_half(z), s->reg->life);
		else if (can_merge(s, z) && s->own == z - 1)
			claim(s, parent(z), s->reg->life);
	}
}

void square_tick(struct kit_timer *timer)
{
	struct square *s = container_of(timer, struct square, tick);
	bool quiet = s->own && s->accepted * 4ULL < s->capacity;

	kit_timer_start(s->reg->loop, timer, 1000);
	s->quiet = quiet ? s->quiet + 1 : 0;
	s->accepted = 0;
	s->change.offered = false;
	if (s->own && settled(s) && can_merge(s, s->own))
		offer(s, &s->own[-1].addr);
	/* SQ10. A server that awaits its first table has none to publish. */
	if (s->change.due && !s->suspended &&
	    (s->nzones || s->number || !s->rank) &&
	    ++s->change.ticks % CHANGE_TICKS == 0)
		publish(s, false);
}

/* ---- when all owners have rejoined (SQ13) ---- */

/* SQ7: the table is out of date, but the registers may be needed. */
void square_rejoin(struct square *s)
{
	const struct square_zone *z;

	if (s->own) {
		s->nkept = s->nzones;
		for_each_zone(z, s) s->kept += z->id;
	}
	if (s->change.frozen)
		s->kept = 0;
	s->nzones = 0;
	s->own = NULL;
}

static void report_kept(struct square *s)
{
	struct wbuf b = square_message(s, SQUARE_KEPT);

	put_num(&b, s->kept, 8);
	square_send(s, NULL, GROUP_ORDER_SAFE, &b);
}

static void receive_kept(struct square *s, uint64_t life, struct rbuf *b)
{
	uint64_t kept = get_num(b, 8);

	if (!rbuf_done(b) || !s->kept || (life && life != s->reg->life))
		return;
	s->change.owners += kept == s->kept;
	if (++s->change.reports == s->nmembers &&
	    s->change.owners == s->nkept && settled(s))
		claim(s, zone_around(0, 0), s->reg->life);
}

/* ---- tables ---- */

/* Decode @count zones, and return whether they cover the torus exactly. */
static bool parse_zones(struct rbuf *b, struct square_zone *z, size_t count)
{
	uint32_t start = 0;

	for (; count; count--, z++) {
		unsigned int depth = get_num(b, 1);

		if (depth > SQUARE_DEPTH_MAX || start == AREA)
			return false;
		*z = zone_around(start, depth);
		z->state = get_num(b, 1);
		z->id = get_num(b, 8);
		z->addr.node = get_num(b, 4);
		z->addr.port = get_num(b, 4);
		z->addr.inc = get_num(b, 8);
		if (z->start != start || z->state > SQUARE_DEAD)
			return false;
		start = z->end;
	}
	return rbuf_done(b) && (!start || start == AREA);
}

/* A table without zones tells that no server has one. This may end the handle. */
static void receive_table(struct square *s, struct kit_addr from,
			  struct rbuf *b)
{
	struct gsock_register *r = s->reg;
	uint64_t life = get_num(b, 8);
	size_t count = b->len / ZONE_BYTES;
	struct square_zone *z, *zones = calloc(count + 1, sizeof(*zones));

	if (!zones) {
		register_closed(r, kit_fail(r->loop, -ENOMEM, "out of memory"));
		return;
	}
	if (!parse_zones(b, zones, count) || (count && !life)) {
		free(zones);
		return;
	}
	if (count && life != r->life) {
		if (life != s->change.life ||
		    !kit_addr_equal(from, s->members[s->rank]))
			register_clear(&r->table);
		r->life = life;
		register_restart_all(r);
	}
	free(s->zones);
	s->zones = zones;
	s->nzones = count;
	s->own = NULL;
	for_each_zone(z, s) s->own = z->id == r->id ? z : s->own;
	s->number++;
	s->change = (struct square_change){};
	if (count)
		s->kept = 0;
	else
		report_kept(s);
	repair(s);
}

void square_receive_change(struct square *s, const struct kit_msg *msg,
			   unsigned int type, uint64_t life, struct rbuf *b)
{
	if (type == SQUARE_TABLE && msg->safe)
		receive_table(s, msg->from, b);
	else if (type == SQUARE_CLAIM && msg->safe)
		receive_claim(s, msg->from, life, b);
	else if (type == SQUARE_KEPT && msg->safe)
		receive_kept(s, life, b);
	else if (type == SQUARE_OFFER && rbuf_done(b))
		receive_offer(s, msg->from);
	else if (type == SQUARE_REGISTERS && s->change.missing &&
		 register_merge_table(b, &s->reg->table) &&
		 !--s->change.missing)
		publish(s, true);
}

void square_new_view(struct square *s, const struct group_member *left,
		     unsigned int count)
{
	struct square_zone *z;

	for (; count; count--, left++)
		for_each_zone(z,
			      s) if (kit_addr_equal(z->addr, kit_addr_of(left)))
			z->state = SQUARE_DEAD;
	s->number = 0;
	s->change = (struct square_change){ .due = true };
	/* SQ4: if any member has the table, the oldest has it. */
	if (!s->rank)
		publish(s, false);
}

/* ---- the operator ---- */

void square_init(struct gsock_register *r, uint64_t life, unsigned int replicas)
{
	struct square *s = r->state;

	if (settled(s) && !available(s))
		claim(s, zone_around(0, 0), life);
}

void square_leave(struct gsock_register *r)
{
	struct square *s = r->state;

	s->leaving = true;
	repair(s);
}

static const char *condition(struct square *s)
{
	if (s->suspended || !s->nmembers)
		return "; this node has no quorum; see 'gsockctl status'";
	if (!s->nzones && !s->number)
		return "; waits for the table of zones";
	if (!s->reg->life)
		return "; waits for 'gsock register init'";
	if (!s->nzones)
		return "; waits for all servers that had a zone: reconnect "
		       "their nodes, or run 'gsock register init --force'";
	if (!available(s))
		return "; a column has no server: reconnect its nodes, or run "
		       "'gsock register init --force'";
	if (s->change.due)
		return "; the zones are changing";
	if (s->leaving || s->nzones == 1)
		return "; waits for a server on another node";
	return "";
}

void square_describe(struct gsock_register *r, struct register_info *info)
{
	struct square *s = r->state;
	char role[32] = "no zone";

	info->replica = s->own && s->own->state != SQUARE_DEAD;
	info->available = !s->suspended && available(s);
	if (info->replica)
		sprintf(role, "a zone of 1/%u", 1U << s->own->depth);
	snprintf(info->text, sizeof(info->text), "%s, %u in all%s", role,
		 s->nzones, condition(s));
}
