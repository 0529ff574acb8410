// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Push-sum in both directions, with repeats and epochs; rules G4 to G10 of
 * experimental.rst.
 *
 * A member's share (struct gossip_mass) is its part of the totals. In each
 * round, it and a random partner give each other half of their shares. The
 * totals stay constant, so the ratios within all shares converge. Each member
 * puts in its values and a weight of 1, and the initiator also a marker of 1,
 * so weight over marker is the number of members.
 *
 * Every member initiates the next epoch under a random number, its ticket, and
 * all change to the lowest ticket that they hear of.
 */
#include <errno.h>
#include <math.h>
#include <sys/param.h>
#include "gossip/aggregate.h"

#define KEY_CHARS \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:"
/* Bounds that keep all sums finite, and all counts within 32 bits. */
#define VALUE_MAX 1e100
#define WEIGHT_MAX 1e9
/* The last rounds of an epoch, in which no member puts its values in. */
#define SETTLE_ROUNDS 10
/* How often a request is sent, within one round. */
#define TRIES 7

/* ---- shares ---- */

static bool valid_key(const char *key)
{
	size_t len = strspn(key, KEY_CHARS);

	return len && len <= GSOCK_GOSSIP_KEY_MAX && !key[len];
}

/*
 * Add @v to the value of the same key in @m, or insert it. If there are too many keys, all
 * members keep the lowest, so that the sums of these keys stay complete.
 */
static void add_value(struct gossip_mass *m, const struct gsock_gossip_value *v)
{
	struct gsock_gossip_value *at;
	unsigned int i = 0;

	while (i < m->keys && strcmp(m->values[i].key, v->key) < 0)
		i++;
	if (i == GSOCK_GOSSIP_VALUES_MAX)
		return;
	at = &m->values[i];

	if (i < m->keys && !strcmp(at->key, v->key)) {
		at->count += v->count;
		at->sum += v->sum;
		at->min = MIN(at->min, v->min);
		at->max = MAX(at->max, v->max);
		return;
	}

	/* In a full share, the insertion drops the highest key. */
	if (m->keys < GSOCK_GOSSIP_VALUES_MAX)
		m->keys++;
	memmove(at + 1, at, (m->keys - 1 - i) * sizeof(*v));
	*at = *v;
}

static void add(struct gossip_mass *m, const struct gossip_mass *share)
{
	unsigned int i;

	m->weight += share->weight;
	m->marker += share->marker;
	for (i = 0; i < share->keys; i++)
		add_value(m, &share->values[i]);
}

/* Halve @m, and return the other half. Minima and maxima are in both. */
static struct gossip_mass split(struct gossip_mass *m)
{
	unsigned int i;

	m->weight /= 2;
	m->marker /= 2;
	for (i = 0; i < m->keys; i++) {
		m->values[i].count /= 2;
		m->values[i].sum /= 2;
	}
	return *m;
}

static void put_real(struct wbuf *b, double real)
{
	uint64_t bits;

	memcpy(&bits, &real, sizeof(bits));
	put_num(b, bits, 8);
}

static double get_real(struct rbuf *b, double min, double max)
{
	uint64_t bits = get_num(b, 8);
	double real;

	memcpy(&real, &bits, sizeof(real));

	/* A NaN would spread to all members (G10). It makes both comparisons false. */
	if (!(real >= min && real <= max))
		b->failed = true;
	return real;
}

static void put_mass(struct wbuf *b, const struct gossip_mass *m)
{
	const struct gsock_gossip_value *v;

	put_real(b, m->weight);
	put_real(b, m->marker);
	for (v = m->values; v < m->values + m->keys; v++) {
		put_text(b, v->key);
		put_real(b, v->count);
		put_real(b, v->sum);
		put_real(b, v->min);
		put_real(b, v->max);
	}
}

/* Take the rest of the message. Return whether the whole message was valid. */
static bool get_mass(struct rbuf *b, struct gossip_mass *m)
{
	struct gsock_gossip_value v = {};

	*m = (struct gossip_mass){ .weight = get_real(b, 0, WEIGHT_MAX) };
	m->marker = get_real(b, 0, WEIGHT_MAX);

	while (b->len && !b->failed) {
		strcpy(v.key, get_text(b, GSOCK_GOSSIP_KEY_MAX));
		v.count = get_real(b, 0, WEIGHT_MAX);
		v.sum = get_real(b, -VALUE_MAX * WEIGHT_MAX,
				 VALUE_MAX * WEIGHT_MAX);
		v.min = get_real(b, -VALUE_MAX, VALUE_MAX);
		v.max = get_real(b, v.min, VALUE_MAX);
		if (!valid_key(v.key))
			b->failed = true;
		add_value(m, &v);
	}
	return !b->failed;
}

/* A NaN, as from 0 / 0, gives @min. */
static double clamp(double real, double min, double max)
{
	if (real > max)
		return max;
	return real > min ? real : min;
}

/* Return the nearest whole number from 1 to @max. */
static uint32_t round_count(double count, double max)
{
	return clamp(count, 1, max) + 0.5;
}

void gossip_estimate(const struct gossip_mass *m, struct gsock_gossip_result *r)
{
	struct gsock_gossip_value *v;

	/* The weights of all members add up to their number, and the markers to 1. */
	r->members = round_count(m->weight / m->marker, WEIGHT_MAX);

	/* Only the ratios within a share converge, so derive the totals from those. */
	r->keys = m->keys;
	memcpy(r->values, m->values, sizeof(r->values));
	for (v = r->values; v < r->values + r->keys; v++) {
		v->average = clamp(v->sum / v->count, v->min, v->max);
		v->count = round_count(v->count / m->weight * r->members,
				       r->members);
		v->sum = v->count * v->average;
	}
}

int gossip_aggregate_set(struct gossip_aggregate *a, const char *key,
			 double value)
{
	struct gsock_gossip_value v = {
		.count = 1, .sum = value, .min = value, .max = value
	};
	struct gossip_mass own = { .weight = 1 };
	unsigned int i;

	if (!valid_key(key) || value < -VALUE_MAX || value > VALUE_MAX)
		return kit_fail(a->g->loop, -EINVAL,
				"a key has 1 to %d letters, digits and "
				"characters of _-./:, and a value is from "
				"-1e100 to 1e100",
				GSOCK_GOSSIP_KEY_MAX);

	/* Work on a copy without @key, so that an error changes nothing. */
	for (i = 0; i < a->own.keys; i++)
		if (strcmp(a->own.values[i].key, key))
			add_value(&own, &a->own.values[i]);

	/* A NaN only removes the key. */
	if (!isnan(value)) {
		if (own.keys == GSOCK_GOSSIP_VALUES_MAX)
			return kit_fail(a->g->loop, -ENOSPC,
					"a group has up to %d keys",
					GSOCK_GOSSIP_VALUES_MAX);
		strcpy(v.key, key);
		add_value(&own, &v);
	}

	a->own = own;
	return 0;
}

/* ---- epochs ---- */

/* Push-sum converges in a number of rounds that is logarithmic in the @members (G5). */
static uint32_t epoch_ms(const struct gossip *g, uint32_t members)
{
	unsigned int log2 = 31 - __builtin_clz(members);

	return (SETTLE_ROUNDS + 3 + 3 * log2 / 2) * g->round_ms;
}

/* Discard the current share, and take part in the epoch @ticket. */
static void enter(struct gossip_aggregate *a, uint64_t ticket, uint32_t left_ms)
{
	a->ticket = ticket;
	a->deadline = kit_now(a->g->loop) + left_ms;
	a->sent = (struct gossip_mass){};

	/* Values that are put in during the last rounds would not converge in time (G8). */
	if (left_ms >= SETTLE_ROUNDS * a->g->round_ms)
		a->mass = a->own;
	else
		a->mass = (struct gossip_mass){};
}

/* End the current epoch here, and make its share the result, unless that is empty. */
static void publish(struct gossip_aggregate *a)
{
	a->finished = a->ticket;
	if (!a->mass.weight)
		return;

	a->result = a->mass;
	a->results++;

	/*
	 * Count no more members than the view has. If the initiator has died with much
	 * of the marker, the count and all sums would otherwise be multiplied (G9).
	 */
	a->result.marker =
		MAX(a->mass.marker, a->mass.weight / a->g->view_size);
}

/*
 * If the epoch is over, publish its result and initiate the next. That starts from the
 * current values, so that changed values and failed members do not count for ever (G5).
 */
static void check_deadline(struct gossip_aggregate *a)
{
	struct gossip *g = a->g;

	if (kit_now(g->loop) < a->deadline)
		return;

	publish(a);
	enter(a, kit_random(g->loop), epoch_ms(g, g->view_size));
	a->mass.marker = 1;
}

/* Learn of the epoch of another member. Return whether this member is now in it. */
static bool meet(struct gossip_aggregate *a, uint64_t ticket, uint32_t left_ms)
{
	uint64_t now = kit_now(a->g->loop);

	/*
	 * The sender's view may be larger than ours, but not much. Without a bound, a
	 * forged epoch with a low ticket could last for weeks (G10).
	 */
	left_ms = MIN(left_ms, epoch_ms(a->g, 4 * a->g->view_size));

	/*
	 * The lowest ticket wins, so that only one marker remains (G6). But a late
	 * message must not bring back the epoch that has just ended here (G7).
	 */
	if (ticket < a->ticket && ticket != a->finished) {
		/* The sender's deadline may have come just before ours. */
		if (a->deadline < now + a->g->round_ms)
			publish(a);
		enter(a, ticket, left_ms);
	}
	if (ticket != a->ticket)
		return false;

	/* The delay of a message can only make a deadline too late. */
	a->deadline = MIN(a->deadline, now + left_ms);
	return true;
}

/* ---- exchanges ---- */

/**
 * struct share_msg - a request or a reply of an exchange
 * @id: of the request; not 0
 * @ticket: of the sender's epoch
 * @left_ms: the time until that epoch ends
 * @share: what the sender gives away
 */
struct share_msg {
	uint64_t id;
	uint64_t ticket;
	uint32_t left_ms;
	struct gossip_mass share;
};

static void put_share(struct gossip_aggregate *a, struct wbuf *b, int type,
		      uint64_t id, const struct gossip_mass *share)
{
	uint64_t now = kit_now(a->g->loop);

	put_num(b, type, 1);
	put_num(b, id, 8);
	put_num(b, a->ticket, 8);
	put_num(b, MAX(a->deadline, now) - now, 4);
	put_mass(b, share);
}

/*
 * Send the request, for the first time or again. In the end give up, and take the share
 * back. Otherwise each lost datagram would change the totals (G4).
 */
static void request(struct kit_timer *timer)
{
	struct gossip_aggregate *a =
		container_of(timer, struct gossip_aggregate, repeat);
	struct wbuf b = {};

	if (a->tries++ < TRIES) {
		put_share(a, &b, GOSSIP_SHARE, a->exchange, &a->sent);
		if (gossip_send(a->g, &a->partner, &b)) {
			kit_timer_start(a->g->loop, timer,
					a->g->round_ms / (TRIES + 1));
			return;
		}
	}

	add(&a->mass, &a->sent);
	a->exchange = 0;
	gossip_forget(a->g, a->partner);
}

void gossip_aggregate_round(struct gossip_aggregate *a)
{
	struct gossip *g = a->g;

	check_deadline(a);

	/* If the partner has left, request() ends the exchange at once; try another. */
	while (!a->exchange && g->sampled) {
		a->exchange = kit_random(g->loop) | 1;
		a->partner = g->sample[gossip_random(g, g->sampled)].addr;
		a->sent = split(&a->mass);
		a->tries = 0;
		request(&a->repeat);
	}
}

/*
 * Return the reply to @rq. A repeated request gets the same reply from a cache, so that
 * the shares are exchanged exactly once (G4).
 */
static const struct wbuf *serve(struct gossip_aggregate *a,
				const struct share_msg *rq)
{
	struct gossip_mass half = {};
	bool same_epoch;
	unsigned int i;

	for (i = 0; i < ARRAY_SIZE(a->replies); i++)
		if (a->replies[i].id == rq->id)
			return &a->replies[i].data;

	/* A requester that stays in another epoch, or has given up, would lose the share. */
	same_epoch = meet(a, rq->ticket, rq->left_ms);
	if (a->ticket <= rq->ticket && rq->ticket != a->finished)
		half = split(&a->mass);
	if (same_epoch)
		add(&a->mass, &rq->share);

	/* Overwrite the oldest reply, and reuse its buffer. */
	i = a->replied++ % ARRAY_SIZE(a->replies);
	a->replies[i].id = rq->id;
	a->replies[i].data.len = 0;
	a->replies[i].data.failed = false;
	put_share(a, &a->replies[i].data, GOSSIP_SHARE_REPLY, rq->id, &half);
	return &a->replies[i].data;
}

static void receive_share(struct gossip_aggregate *a, int type,
			  struct kit_addr from, struct rbuf *b)
{
	struct share_msg msg;

	msg.id = get_num(b, 8);
	msg.ticket = get_num(b, 8);
	msg.left_ms = get_num(b, 4);
	if (!get_mass(b, &msg.share) || !msg.id)
		return;

	check_deadline(a);

	if (type == GOSSIP_SHARE) {
		const struct wbuf *reply = serve(a, &msg);
		/* gossip_send() frees its message, so it gets a copy. */
		struct wbuf copy = { .failed = reply->failed };

		put_bytes(&copy, reply->data, reply->len);
		gossip_send(a->g, &from, &copy);
		return;
	}

	/* A reply counts only once, and not after the share has been taken back. */
	if (msg.id != a->exchange)
		return;
	a->exchange = 0;
	kit_timer_stop(a->g->loop, &a->repeat);

	/* A partner in another epoch has not taken the share, so it returns (G4). */
	if (meet(a, msg.ticket, msg.left_ms))
		add(&a->mass, &msg.share);
	else
		add(&a->mass, &a->sent);
}

/* A member without a result stays silent, and the reader asks another. */
static void send_result(struct gossip_aggregate *a, struct kit_addr reader)
{
	struct wbuf reply = {};

	if (!a->results)
		return;

	put_num(&reply, GOSSIP_READ_REPLY, 1);
	put_mass(&reply, &a->result);
	gossip_send(a->g, &reader, &reply);
}

void gossip_aggregate_message(struct gossip_aggregate *a, int type,
			      struct kit_addr from, struct rbuf *b)
{
	struct gossip_mass result;

	switch (type) {
	case GOSSIP_SHARE:
	case GOSSIP_SHARE_REPLY:
		receive_share(a, type, from, b);
		break;
	case GOSSIP_READ:
		send_result(a, from);
		break;
	case GOSSIP_READ_REPLY:
		if (get_mass(b, &result)) {
			a->result = result;
			a->results++;
		}
		break;
	}
}

void gossip_aggregate_init(struct gossip_aggregate *a, struct gossip *g)
{
	*a = (struct gossip_aggregate){ .g = g,
					.own.weight = 1,
					.repeat.fn = request };
}

void gossip_aggregate_stop(struct gossip_aggregate *a)
{
	unsigned int i;

	kit_timer_stop(a->g->loop, &a->repeat);
	for (i = 0; i < ARRAY_SIZE(a->replies); i++)
		free(a->replies[i].data.data);
}
