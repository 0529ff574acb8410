// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * SQUARE: the table of zones. A split, a merge and a takeover are all the same change: a
 * server claims a zone, collects the registers of its donors, and publishes a new table.
 *
 * The depth of a zone counts how often the torus was halved to get it. The table lists
 * the zones in Z-order, in which each is one interval of points. A write is stored in
 * all zones of a column, so any of these can stand in for another. The donors of a claim
 * are the servers that have the values of its area. A zone is leaving if its owner wants
 * to stop.
 *
 * The sum of the owners' random ids, "kept", stands for the last table of a server that
 * has rejoined. The rules SQ1 to SQ13 are in experimental.rst.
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
/* A zone is quiet if its load is below the capacity divided by this. */
#define QUIET_DIVISOR 4ULL

#define for_each_zone(z, s) \
	for ((z) = (s)->zones; (z) && (z) < (s)->zones + (s)->nzones; (z)++)

/* ---- geometry ---- */

/* Return the zone of @depth that contains the point with the Z-order @index. */
static struct square_zone zone_around(uint32_t index, unsigned int depth)
{
	struct square_zone z = { .width = SQUARE_SIDE, .height = SQUARE_SIDE };
	uint32_t area = AREA >> depth;

	/* Halve the height and the width by turns. Each bit of @index chooses a half. */
	for (; z.depth < depth; z.depth++) {
		uint32_t *size = z.depth % 2 ? &z.width : &z.height;
		uint32_t *edge = z.depth % 2 ? &z.x : &z.y;

		*size /= 2;
		if (index & (AREA >> (z.depth + 1)))
			*edge += *size;
	}

	z.start = index - index % area;
	z.end = z.start + area;
	return z;
}

static struct square_zone whole_torus(void)
{
	return zone_around(0, 0);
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

/* A coordinate below the zone's edge wraps around, so one comparison is enough. */
static bool has_column(const struct square_zone *z, uint32_t x)
{
	return x - z->x < z->width;
}

static bool has_row(const struct square_zone *z, uint32_t y)
{
	return y - z->y < z->height;
}

const struct square_zone *square_zone_at(const struct square *s, uint32_t x,
					 uint32_t y)
{
	const struct square_zone *z;

	for_each_zone(z, s)
		if (has_column(z, x) && has_row(z, y))
			return z;
	return NULL;
}

/* Return a zone of the column @x that is not dead, or NULL. */
static struct square_zone *survivor_of(struct square *s, uint32_t x)
{
	struct square_zone *z;

	for_each_zone(z, s)
		if (z->state != SQUARE_DEAD && has_column(z, x))
			return z;
	return NULL;
}

/*
 * Mark a surviving zone in each of @width columns from @x on as a donor. It has every value
 * whose propagation has completed in its columns (SQ6). Return false if a column has none.
 */
static bool mark_survivors(struct square *s, uint32_t x, uint32_t width)
{
	uint32_t end = x + width;

	while (x < end) {
		struct square_zone *z = survivor_of(s, x);

		if (!z)
			return false;
		z->donor = true;
		x = z->x + z->width;
	}
	return true;
}

/* Return whether each column has a server. This spoils the result of mark_donors(). */
static bool available(struct square *s)
{
	return mark_survivors(s, 0, SQUARE_SIDE);
}

/* Mark the donors of @claim, and return their number, or -1 if some are lacking. */
static int mark_donors(struct square *s, const struct square_zone *claim)
{
	struct square_zone *z;
	int donors = 0;

	/* The owners of the claimed area give their registers, if they are alive (SQ5). */
	for_each_zone(z, s)
		z->donor = overlap(z, claim) && z->state != SQUARE_DEAD;

	/*
	 * The survivors of its columns stand in for a dead owner (SQ6). But a claimant
	 * that has returned still has the registers of its own zone (SQ7).
	 */
	for_each_zone(z, s) {
		if (!overlap(z, claim) || z->state != SQUARE_DEAD ||
		    z->id == claim->id)
			continue;
		if (!mark_survivors(s, z->x, z->width))
			return -1;
	}

	/* The claimant need not send its registers to itself. */
	for_each_zone(z, s) {
		if (z->id == claim->id)
			z->donor = false;
		if (z->donor)
			donors++;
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

/* Append the zones that @claim leaves in place of @z, which it overlaps. */
static void put_claimed(struct wbuf *b, const struct square_zone *z,
			const struct square_zone *claim)
{
	/* In a split, the previous owner keeps the first half. */
	if (z->depth < claim->depth)
		put_zone(b, z, claim->depth, z->state);

	/* A claim of several zones is written in place of the last. */
	if (z->end == claim->end)
		put_zone(b, claim, claim->depth, SQUARE_LIVE);
}

/* Propose the next table: the current one, with this server's claim if @claimed. */
static void publish(struct square *s, bool claimed)
{
	const struct square_zone *z, *claim = &s->change.claim;
	struct wbuf b = square_message(s, SQUARE_TABLE);

	put_num(&b, claimed ? s->change.era : s->reg->era, 8);

	/* Without a table, the claim is the whole torus. */
	if (claimed && !s->nzones)
		put_zone(&b, claim, 0, SQUARE_LIVE);

	for_each_zone(z, s) {
		bool leaves = z == s->own && s->leaving &&
			      z->state == SQUARE_LIVE;

		if (claimed && overlap(z, claim))
			put_claimed(&b, z, claim);
		else
			put_zone(&b, z, z->depth,
				 leaves ? SQUARE_LEAVING : z->state);
	}

	s->change.due = true;
	square_send(s, NULL, GROUP_ORDER_SAFE, &b);
}

/* Claim @zone for a table of @era. For a new era or without a table, all are donors. */
static void claim(struct square *s, struct square_zone zone, uint64_t era)
{
	bool all = era != s->reg->era || !s->nzones;
	struct wbuf b;
	int donors;

	zone.id = s->reg->id;
	zone.addr = s->members[s->rank];
	donors = all ? (int)s->nmembers - 1 : mark_donors(s, &zone);
	if (donors < 0)
		return;

	s->change.due = true;
	s->change.claim = zone;
	s->change.era = era;
	s->change.missing = donors;

	/* Without donors there is nothing to collect, so the table can follow at once. */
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

/*
 * Return whether this server must send its registers to the claimant of @zone, who has the
 * era @era. With @all, the claim names all other servers as donors.
 */
static bool is_donor(struct square *s, const struct square_zone *zone, bool all,
		     uint64_t era)
{
	if (!all)
		return s->own && mark_donors(s, zone) > 0 && s->own->donor;

	/* A claimant without an era was not forced, and must not replace an era (SQ7). */
	if (!era && s->reg->era)
		return false;
	return zone->id != s->reg->id;
}

static void receive_claim(struct square *s, struct kit_addr from, uint64_t era,
			  struct rbuf *b)
{
	bool all = get_num(b, 1);
	uint64_t id = get_num(b, 8);
	uint32_t start = get_num(b, 4);
	unsigned int depth = get_num(b, 1);
	struct square_zone zone;
	struct wbuf reply;

	if (!rbuf_done(b) || depth > SQUARE_DEPTH_MAX)
		return;

	/* Of the claims on one table, the first wins (SQ4). */
	if (s->change.claimed)
		return;
	s->change.claimed = true;
	s->change.due = true;

	zone = zone_around(start % AREA, depth);
	zone.id = id;
	if (!is_donor(s, &zone, all, era))
		return;

	/* Handle no request until the next table, so that the copy stays complete (SQ5). */
	s->change.frozen = true;
	reply = square_message(s, SQUARE_REGISTERS);
	register_put_table(&reply, &s->reg->table);
	square_send(s, &from, GROUP_ORDER_FIFO, &reply);
}

/* ---- who claims what ---- */

/* Return whether the server @addr can be given a zone. */
static bool is_spare(const struct square *s, struct kit_addr addr)
{
	const struct square_zone *z;

	for_each_zone(z, s) {
		/* A node has one zone, so that no failure takes a whole column (SQ8). */
		if (z->state == SQUARE_LIVE && z->addr.node == addr.node)
			return false;

		/* A leaving server may hand over to another on the same node. */
		if (z->state == SQUARE_LEAVING && kit_addr_equal(z->addr, addr))
			return false;
	}
	return true;
}

/*
 * Return the rank of a spare, or -1. The choice changes with each table, so that a spare
 * that hangs cannot stop the memory (SQ10).
 */
static int choose_spare(const struct square *s)
{
	unsigned int i, spares = 0, skip;

	for (i = 0; i < s->nmembers; i++)
		if (is_spare(s, s->members[i]))
			spares++;
	if (!spares)
		return -1;

	skip = s->number % spares;
	for (i = 0; i < s->nmembers; i++) {
		if (!is_spare(s, s->members[i]))
			continue;
		if (!skip)
			return i;
		skip--;
	}
	return -1;
}

/* Return the last dead zone, or else the first leaving one, or NULL. */
static const struct square_zone *vacant_zone(const struct square *s)
{
	const struct square_zone *z, *vacant = NULL;

	for_each_zone(z, s)
		if (z->state == SQUARE_DEAD ||
		    (z->state == SQUARE_LEAVING && !vacant))
			vacant = z;
	return vacant;
}

static const struct square_zone *smallest_live_zone(const struct square *s)
{
	const struct square_zone *z, *smallest = NULL;

	for_each_zone(z, s)
		if (z->state == SQUARE_LIVE &&
		    (!smallest || z->depth > smallest->depth))
			smallest = z;
	return smallest;
}

/*
 * Have a zone that is dead or leaving taken over (SQ6), and a sole zone split (SQ8). All
 * servers come to the same choice, and wait for the change. Only the chosen one claims.
 */
static void fill_vacancy(struct square *s)
{
	const struct square_zone *vacant = vacant_zone(s);
	const struct square_zone *smallest = smallest_live_zone(s);
	int spare;

	if (!vacant && s->nzones > 1)
		return;
	if (!available(s))
		return;

	spare = choose_spare(s);
	if (spare >= 0) {
		s->change.due = true;
		if (spare == (int)s->rank)
			claim(s, vacant ? *vacant : second_half(s->zones),
			      s->reg->era);
		return;
	}

	/* A merge removes a vacant zone, or makes a spare of the sibling's owner. */
	if (vacant && smallest) {
		s->change.due = true;
		if (smallest == s->own)
			claim(s, parent(smallest), s->reg->era);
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
	/* While a column has no server, the registers may be the last copy (SQ11). */
	bool needed = s->reg->table.count && !available(s);
	bool has_or_claims_zone = s->own || s->change.era;

	if (s->leaving && !has_or_claims_zone && !needed) {
		register_closed(s->reg, -ESHUTDOWN);
		return;
	}
	if (!settled(s))
		return;

	/* A server that has returned takes its zone back, if nobody has taken it over (SQ7). */
	if (s->own && s->own->state == SQUARE_DEAD) {
		claim(s, *s->own, s->reg->era);
		return;
	}

	/* A server that is to stop marks its zone as leaving, to have it taken over (SQ11). */
	if (s->leaving && s->own && s->own->state == SQUARE_LIVE) {
		publish(s, false);
		return;
	}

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

/* Return whether this server is quiet enough for @z to merge with the zone before it. */
static bool can_merge(const struct square *s, const struct square_zone *z)
{
	bool second_half_of_parent;

	/* The last two zones remain, so that each column has two servers (SQ8). */
	if (s->quiet < QUIET_TICKS || z->depth <= 1)
		return false;

	/* The first half must be one zone too. */
	second_half_of_parent = parent(z).end == z->end;
	return second_half_of_parent && z[-1].depth == z->depth;
}

/* A spare takes half of the sender's zone, and a quiet sibling all of it (SQ9). */
static void receive_offer(struct square *s, struct kit_addr from)
{
	const struct square_zone *z;

	for_each_zone(z, s) {
		if (z->state != SQUARE_LIVE || !kit_addr_equal(z->addr, from))
			continue;
		if (!settled(s) || s->leaving)
			return;

		if (!s->own && z->depth < SQUARE_DEPTH_MAX)
			claim(s, second_half(z), s->reg->era);
		else if (can_merge(s, z) && s->own == z - 1)
			claim(s, parent(z), s->reg->era);
	}
}

/*
 * If a change does not happen in time, publish the table unchanged. That releases the
 * donors, and selects another spare (SQ10).
 */
static void expire_change(struct square *s)
{
	/* Only the oldest member may say that there is no table. */
	bool awaits_first_table = !s->nzones && !s->number && s->rank != 0;

	if (!s->change.due || s->suspended || awaits_first_table)
		return;

	s->change.ticks++;
	if (s->change.ticks % CHANGE_TICKS == 0)
		publish(s, false);
}

void square_tick(struct kit_timer *timer)
{
	struct square *s = container_of(timer, struct square, tick);
	bool quiet = s->own && s->accepted * QUIET_DIVISOR < s->capacity;

	kit_timer_start(s->reg->loop, timer, SQUARE_TICK_MS);
	s->quiet = quiet ? s->quiet + 1 : 0;
	s->accepted = 0;
	s->change.offered = false;

	/* Offer a quiet zone to its sibling, which takes it if it is quiet too (SQ9). */
	if (s->own && settled(s) && can_merge(s, s->own))
		offer(s, &s->own[-1].addr);

	expire_change(s);
}

/* ---- when all owners have rejoined (SQ13) ---- */

/* The table is out of date, but the registers may be needed, and so stay (SQ7). */
void square_rejoin(struct square *s)
{
	const struct square_zone *z;

	/* Remember the owners. If they all return, they can continue the era. */
	if (s->own) {
		s->nkept = s->nzones;
		for_each_zone(z, s)
			s->kept += z->id;
	}

	/* A donor cannot vouch for its table, since the claimant may have replaced it. */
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

static void receive_kept(struct square *s, uint64_t era, struct rbuf *b)
{
	uint64_t kept = get_num(b, 8);
	bool other_era = era && era != s->reg->era;
	bool all_reported, all_owners;

	if (!rbuf_done(b) || !s->kept || other_era)
		return;

	s->change.reports++;
	if (kept == s->kept)
		s->change.owners++;

	/*
	 * If all owners of one table have kept that table, no other server can have got
	 * a zone since. With fewer, the memory could lose later writes (SQ13).
	 */
	all_reported = s->change.reports == s->nmembers;
	all_owners = s->change.owners == s->nkept;
	if (all_reported && all_owners && settled(s))
		claim(s, whole_torus(), s->reg->era);
}

/* ---- tables ---- */

/* Decode @count zones, and return whether they are none, or cover the torus exactly. */
static bool parse_zones(struct rbuf *b, struct square_zone *zones, size_t count)
{
	uint32_t start = 0;

	/* Each zone begins where the last has ended, so its depth determines it. */
	for (size_t i = 0; i < count; i++) {
		struct square_zone *z = &zones[i];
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

	return rbuf_done(b) && (!count || start == AREA);
}

/* Enter the @era of a table that @from has published. */
static void enter_era(struct square *s, struct kit_addr from, uint64_t era)
{
	struct gsock_register *r = s->reg;
	bool founder = era == s->change.era &&
		       kit_addr_equal(from, s->members[s->rank]);

	/* Otherwise an old value with a high tag could replace one of the new era (RG3). */
	if (!founder)
		register_clear(&r->table);

	r->era = era;
	register_restart_all(r);
}

/* Replace the table by @zones, which @s then owns. This ends the current change. */
static void install_table(struct square *s, struct square_zone *zones,
			  size_t count)
{
	struct square_zone *z;

	free(s->zones);
	s->zones = zones;
	s->nzones = count;

	s->own = NULL;
	for_each_zone(z, s)
		if (z->id == s->reg->id)
			s->own = z;

	s->number++;
	s->change = (struct square_change){};
}

/* A table without zones tells that no server has one. This may end the handle. */
static void receive_table(struct square *s, struct kit_addr from,
			  struct rbuf *b)
{
	struct gsock_register *r = s->reg;
	uint64_t era = get_num(b, 8);
	size_t count = b->len / ZONE_BYTES;
	struct square_zone *zones = calloc(count + 1, sizeof(*zones));

	if (!zones) {
		register_closed(r, kit_fail(r->loop, -ENOMEM, "out of memory"));
		return;
	}
	if (!parse_zones(b, zones, count) || (count && !era)) {
		free(zones);
		return;
	}

	if (count && era != r->era)
		enter_era(s, from, era);
	install_table(s, zones, count);

	/* Without a table, find out whether all owners of the last one have returned (SQ13). */
	if (count)
		s->kept = 0;
	else
		report_kept(s);

	repair(s);
}

/* Store the registers of a donor. After the last donor, publish the claim. */
static void receive_registers(struct square *s, struct rbuf *b)
{
	if (!s->change.missing || !register_merge_table(b, &s->reg->table))
		return;

	s->change.missing--;
	if (!s->change.missing)
		publish(s, true);
}

void square_receive_change(struct square *s, const struct kit_msg *msg,
			   unsigned int type, uint64_t era, struct rbuf *b)
{
	if (type == SQUARE_TABLE && msg->safe)
		receive_table(s, msg->from, b);
	else if (type == SQUARE_CLAIM && msg->safe)
		receive_claim(s, msg->from, era, b);
	else if (type == SQUARE_KEPT && msg->safe)
		receive_kept(s, era, b);
	else if (type == SQUARE_OFFER && rbuf_done(b))
		receive_offer(s, msg->from);
	else if (type == SQUARE_REGISTERS)
		receive_registers(s, b);
}

void square_new_view(struct square *s, const struct group_member *left,
		     unsigned int count)
{
	struct square_zone *z;

	for (unsigned int i = 0; i < count; i++)
		for_each_zone(z, s)
			if (kit_addr_equal(z->addr, kit_addr_of(&left[i])))
				z->state = SQUARE_DEAD;

	s->number = 0;
	s->change = (struct square_change){ .due = true };

	/* The first table informs the joiners. If any member has it, the oldest does (SQ4). */
	if (s->rank == 0)
		publish(s, false);
}

/* ---- the operator ---- */

void square_init(struct gsock_register *r, uint64_t era, unsigned int replicas)
{
	struct square *s = r->state;

	if (settled(s) && !available(s))
		claim(s, whole_torus(), era);
}

void square_leave(struct gsock_register *r)
{
	struct square *s = r->state;

	s->leaving = true;
	repair(s);
}

/* Return the end of the server's report: what it waits for, or "". */
static const char *condition(struct square *s)
{
	if (s->suspended || !s->nmembers)
		return "; this node has no quorum; see 'gsockctl status'";
	if (!s->nzones && !s->number)
		return "; waits for the table of zones";
	if (!s->reg->era)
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
