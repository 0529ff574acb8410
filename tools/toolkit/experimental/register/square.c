// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * SQUARE: the requests, which travel from zone to zone along a line on the
 * torus.
 *
 * A query reads a register in each zone of a row, and a propagation stores it
 * in each zone of a column. Every row meets every column, so these are quorums.
 * A value is stable if its whole column is known to have it, so that a read
 * need not propagate it again.
 *
 * A claimant is a server that is taking over a zone, and a donor is one that
 * has sent it its registers, and is frozen until the next table of zones. The
 * rules SQ1 to SQ13 are in experimental.rst.
 */
#include <errno.h>
#include <sys/param.h>
#include "register/square.h"

#define DEFAULT_CAPACITY 1000
/* A server is overloaded if its accepted queries would take this long. */
#define BACKLOG_US 1000000
#define RESEND_MIN_MS 10
#define RESEND_MAX_MS 1000
#define RESEND_INITIAL_MS 100
#define US_PER_MS 1000
#define US_PER_S 1000000

/* The flags of a request. */
enum { FLAG_STABLE = 1, FLAG_FULL = 2 };

/**
 * struct request - a phase on its way
 * @type: up to SQUARE_REPLY; tells the direction
 * @origin: the server that waits for the reply
 * @serial: of its attempt
 * @sent: the low 16 bits of its clock when it sent the request
 * @x: with @y, the point at which the line begins
 * @y: see @x
 * @covered: the points of the line that are done
 * @full: see struct register_op
 * @entry: the newest value so far, or the value to store
 */
struct request {
	enum square_type type;
	struct kit_addr origin;
	uint64_t serial;
	uint16_t sent;
	uint32_t x;
	uint32_t y;
	uint32_t covered;
	bool full;
	struct register_entry entry;
};

/*
 * Get the first point of @q that is not done. A query goes right, a propagation up or down,
 * and a query that has not been accepted (SQUARE_THWART) follows the diagonal.
 */
static void next_point(const struct request *q, uint32_t *x, uint32_t *y)
{
	*x = q->x;
	*y = q->y;
	if (q->type == SQUARE_THWART || q->type == SQUARE_QUERY)
		*x = (q->x + q->covered) % SQUARE_SIDE;
	if (q->type == SQUARE_THWART || q->type == SQUARE_UP)
		*y = (q->y + q->covered) % SQUARE_SIDE;
	if (q->type == SQUARE_DOWN)
		*y = (q->y - 1 - q->covered) % SQUARE_SIDE;
}

/*
 * Send @q to the owner of its next point or, at the end of its line, to its origin.
 * A request for this server takes the socket too. That delivers only under a lease, so
 * that servers which have been excluded serve no query (SQ3).
 */
static void forward(struct square *s, const struct request *q)
{
	bool done = q->covered >= SQUARE_SIDE;
	const struct square_zone *z;
	unsigned int flags = 0;
	struct wbuf b;
	uint32_t x, y;

	next_point(q, &x, &y);
	z = square_zone_at(s, x, y);
	if (!z || (!done && z->state == SQUARE_DEAD))
		return;

	if (q->entry.stable)
		flags |= FLAG_STABLE;
	if (q->full)
		flags |= FLAG_FULL;

	b = square_message(s, done ? SQUARE_REPLY : q->type);
	put_num(&b, q->origin.node, 4);
	put_num(&b, q->origin.port, 4);
	put_num(&b, q->origin.inc, 8);
	put_num(&b, q->serial, 8);
	put_num(&b, q->sent, 2);
	put_num(&b, q->x, 2);
	put_num(&b, q->y, 2);
	put_num(&b, done ? 0 : q->covered, 2);
	put_num(&b, flags, 1);
	register_put_entry(&b, &q->entry);
	square_send(s, done ? &q->origin : &z->addr, GROUP_ORDER_LOSSY, &b);
}

static bool parse_request(struct rbuf *b, struct request *q)
{
	unsigned int flags;

	q->origin.node = get_num(b, 4);
	q->origin.port = get_num(b, 4);
	q->origin.inc = get_num(b, 8);
	q->serial = get_num(b, 8);
	q->sent = get_num(b, 2);
	q->x = get_num(b, 2);
	q->y = get_num(b, 2);
	q->covered = get_num(b, 2);
	flags = get_num(b, 1);
	register_get_entry(b, &q->entry);
	q->entry.stable = flags & FLAG_STABLE;
	q->full = flags & FLAG_FULL;

	return rbuf_done(b) && q->x < SQUARE_SIDE && q->y < SQUARE_SIDE &&
	       q->covered < SQUARE_SIDE;
}

/* Each transmission begins at a random point, and so may avoid a zone that is stalled. */
static void send_phase(struct register_op *op)
{
	struct gsock_register *r = op->reg;
	struct square *s = r->state;
	struct request q = { .type = SQUARE_THWART,
			     .serial = op->serial,
			     .sent = kit_now(r->loop),
			     .x = kit_random(r->loop) % SQUARE_SIDE,
			     .y = kit_random(r->loop) % SQUARE_SIDE,
			     .entry = op->entry };

	if (!s->nzones)
		return;
	q.origin = s->members[s->rank];
	q.entry.stable = false;

	if (!op->propagate) {
		forward(s, &q);
		return;
	}

	/* The leftmost column has all keys, so that each row can count them (SQ12). */
	if (op->creates)
		q.x = 0;

	/* A propagation leaves the lower edge of a zone in both directions (SQ2). */
	q.y = square_zone_at(s, q.x, q.y)->y;
	q.type = SQUARE_DOWN;
	forward(s, &q);
	q.type = SQUARE_UP;
	forward(s, &q);
}

static void receive_reply(struct gsock_register *r, const struct request *q)
{
	struct register_op *op = register_find(r, q->serial);
	uint16_t took = kit_now(r->loop) - q->sent;
	bool newest;

	if (!op)
		return;

	/* Lines differ in length, so follow the slowest of the recent ones. */
	r->resend_ms = MAX(3U * took, r->resend_ms - r->resend_ms / 8);
	r->resend_ms = MIN(MAX(r->resend_ms, RESEND_MIN_MS), RESEND_MAX_MS);

	op->full = q->full;
	newest = register_found(op, &q->entry) >= 0;
	register_phase_done(op, newest && q->entry.stable);
}

/*
 * Return whether the query of @q begins here. An overloaded server passes it along the
 * diagonal instead, of which @across points lie in its zone (SQ9).
 */
static bool accept_query(struct square *s, struct request *q, uint32_t across)
{
	uint64_t now = US_PER_MS * kit_now(s->reg->loop);
	bool overloaded = s->busy_until >= now + BACKLOG_US;

	if (overloaded) {
		q->covered += across;
		if (q->covered < SQUARE_SIDE)
			return false;

		/* The whole diagonal is overloaded, so the memory needs another zone. */
		square_expand(s);
	} else {
		s->busy_until =
			MAX(s->busy_until, now) + US_PER_S / s->capacity;
	}

	s->accepted++;
	return true;
}

/* Give the query @q this server's value, if that is newer, or the same and stable. */
static void consult(struct square *s, struct request *q)
{
	struct register_entry held = {};
	int cmp;

	strcpy(held.key, q->entry.key);
	register_load(&s->reg->table, &held);
	cmp = register_tag_cmp(held.tag, q->entry.tag);
	if (cmp > 0 || (!cmp && held.stable))
		q->entry = held;
	q->full |= register_full(&s->reg->table);
}

/*
 * Return whether @q and its counterpart have covered the column between them. Only then
 * is the value stable: after one request, the rest of the column could lack it (SQ2).
 */
static bool column_covered(struct square *s, const struct request *q)
{
	struct square_passage *p = &s->passages[q->serial % SQUARE_PASSAGES];

	if (p->serial != q->serial || p->x != q->x || p->y != q->y)
		*p = (struct square_passage){ q->serial, q->x, q->y };

	if (q->type == SQUARE_DOWN)
		p->covered_down = q->covered;
	else
		p->covered_up = q->covered;
	return p->covered_up + p->covered_down >= SQUARE_SIDE;
}

/* Do the part of the line that lies in this server's zone, and pass @q on (SQ1). */
static void visit(struct square *s, struct request *q)
{
	const struct square_zone *z = s->own;
	uint32_t x, y, right, above, below;

	next_point(q, &x, &y);
	if (!z || z != square_zone_at(s, x, y) || z->state == SQUARE_DEAD)
		return;

	/* A donor must not acknowledge a write that its claimant lacks, or miss one (SQ5). */
	if (s->change.frozen)
		return;

	/* The points from (x, y) to the edges of the zone, including that point. */
	right = z->x + z->width - x;
	above = z->y + z->height - y;
	below = y - z->y + 1;

	switch (q->type) {
	case SQUARE_THWART:
		if (!accept_query(s, q, MIN(right, above)))
			break;

		/* The row begins at the left edge of this zone. */
		q->type = SQUARE_QUERY;
		q->x = z->x;
		q->y = y;
		q->covered = z->width;
		consult(s, q);
		break;
	case SQUARE_QUERY:
		q->covered += right;
		consult(s, q);
		break;
	default:
		q->covered += q->type == SQUARE_UP ? above : below;
		q->entry.stable = column_covered(s, q);
		if (!register_store(&s->reg->table, &q->entry))
			return;
	}

	forward(s, q);
}

/* ---- the ordinary group ---- */

struct wbuf square_message(const struct square *s, enum square_type type)
{
	struct wbuf b = register_datagram(s->reg, type);

	put_num(&b, s->view.epoch, 8);
	put_num(&b, s->view.seq, 8);
	if (type >= SQUARE_OFFER)
		put_num(&b, s->number, 4);
	return b;
}

/* If a message cannot be sent, the phase is sent again, or the change expires (SQ10). */
void square_send(struct square *s, const struct kit_addr *to, int order,
		 struct wbuf *b)
{
	struct kit_dest dest = { .to = to, .order = order };

	if (!b->failed)
		kit_send(s->reg->ordered, &dest, b->data, b->len);
	free(b->data);
}

static bool is_member(const struct square *s, struct kit_addr addr)
{
	unsigned int i;

	for (i = 0; i < s->nmembers; i++)
		if (kit_addr_equal(s->members[i], addr))
			return true;
	return false;
}

static void on_message(void *arg, const struct kit_msg *msg)
{
	struct rbuf b = rbuf_of(msg->data, msg->len);
	struct request q = { .type = get_num(&b, 1) };
	uint64_t era = get_num(&b, 8);
	uint64_t epoch = get_num(&b, 8);
	uint64_t seq = get_num(&b, 8);
	struct gsock_register *r = arg;
	struct square *s = r->state;
	bool same_view = epoch == s->view.epoch && seq == s->view.seq;

	/* Other users may be clients of the group. */
	if (!is_member(s, msg->from))
		return;

	/*
	 * A change counts only if it is derived from the current table, so the first
	 * one wins. Otherwise two servers could take over one zone (SQ4).
	 */
	if (q.type >= SQUARE_OFFER) {
		if (same_view && get_num(&b, 4) == s->number)
			square_receive_change(s, msg, q.type, era, &b);
		return;
	}

	/*
	 * A request is valid only in its view. Otherwise a propagation could complete
	 * without the server that has taken over a dead zone on its way (SQ3).
	 */
	if (!same_view || era != r->era)
		return;
	if (q.type < SQUARE_THWART || !parse_request(&b, &q))
		return;

	if (q.type == SQUARE_REPLY)
		receive_reply(r, &q);
	else
		visit(s, &q);
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	struct gsock_register *r = arg;
	struct square *s = r->state;
	unsigned int i;

	free(s->members);
	s->members = calloc(ev->members + 1, sizeof(*s->members));
	if (!s->members) {
		register_closed(r, kit_fail(r->loop, -ENOMEM, "out of memory"));
		return;
	}

	for (i = 0; i < ev->members; i++)
		s->members[i] = kit_addr_of(&members[i]);
	s->nmembers = ev->members;
	s->rank = ev->rank;
	s->view = ev->view;

	/* The requests of the last view are void (SQ3). */
	memset(s->passages, 0, sizeof(s->passages));
	register_restart_all(r);

	/* The members that have left follow those of the view. */
	square_new_view(s, members + ev->members, ev->left);
}

static void on_event(void *arg, const struct group_event *ev)
{
	struct square *s = ((struct gsock_register *)arg)->state;

	s->suspended = ev->type == GROUP_EV_SUSPENDED;
	if (ev->type == GROUP_EV_RESUMED &&
	    ev->resumed == GROUP_RESUMED_REJOINED)
		square_rejoin(s);
}

static int start(struct gsock_register *r,
		 const struct gsock_register_options *options)
{
	struct square *s = r->state;

	s->reg = r;
	s->capacity = options->capacity ?: DEFAULT_CAPACITY;
	s->tick.fn = square_tick;
	kit_timer_start(r->loop, &s->tick,
			kit_random(r->loop) % SQUARE_TICK_MS);
	return 0;
}

static void stop(struct gsock_register *r)
{
	struct square *s = r->state;

	kit_timer_stop(r->loop, &s->tick);
	free(s->members);
	free(s->zones);
	*s = (struct square){ .reg = r };
}

const struct register_quorums square_quorums = {
	.name = "square",
	.type = "gsock-square-1",
	.size = sizeof(struct square),
	.resend_ms = RESEND_INITIAL_MS,
	.ordered = &(const struct kit_sock_ops){ .view = on_view,
						 .event = on_event,
						 .message = on_message,
						 .closed = register_closed },
	.start = start,
	.stop = stop,
	.send = send_phase,
	.init = square_init,
	.leave = square_leave,
	.describe = square_describe,
};
