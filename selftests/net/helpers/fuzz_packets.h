/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Mutation of captured datagrams, shared by the guest test (fuzz_packets.c) and
 * the engine's unit test (selftests/unit/engine/test_attack.c).
 *
 * In a cluster without a key, a node accepts a well-formed forgery: an
 * acknowledgement of items that the peer lacks, different stream contents, or a
 * GOODBYE. The mutations therefore form two sets.
 *
 * The strict set must be harmless under any traffic:
 * - malformed datagrams: random bytes, truncated or extended, wrong magic,
 *   version or cluster, unknown type, inconsistent length, a field out of
 *   range, or halves of two datagrams of different types;
 * - well-formed datagrams to or from another incarnation, and stream packets of
 *   another epoch;
 * - unmodified replays.
 * Its datagrams keep their packet numbers; hostile_renumber() gets the others past
 * the replay window.
 *
 * It excludes what only authentication could detect:
 * - body fields that stay within their range (sequence numbers, stable marks,
 *   acknowledgements, credit, ballots, payload);
 * - a change to a type with the same layout (ACK and STATUS; PREPARE to PART),
 *   or to GOODBYE, which has no body;
 * - the epoch and body of a heartbeat, which report the sender's state;
 * - the source of RESPONSE.
 *
 * The unrestricted set has all mutations: any bit, any field, any splice.
 */
#ifndef FUZZ_PACKETS_H
#define FUZZ_PACKETS_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum {
	HOSTILE_HDR = 64, /* common header: GPE_WIRE_HDR */
	HOSTILE_BODY = 28, /* body of DATA, ACK, STATUS and REPAIR */
	HOSTILE_LEN = 1472, /* largest UDP payload in an Ethernet frame */
	HOSTILE_KEEP = 64, /* datagrams kept per type and sender */
	HOSTILE_NODES = 3,
};

/* Offsets in the common header. */
enum {
	HOSTILE_AT_FLAGS = 3,
	HOSTILE_AT_SRC_INC = 8,
	HOSTILE_AT_NUMBER = 16,
	HOSTILE_AT_TYPE = 32,
	HOSTILE_AT_HOP = 33,
	HOSTILE_AT_HDR_LEN = 34,
	HOSTILE_AT_SRC = 36,
	HOSTILE_AT_CLUSTER = 40,
	HOSTILE_AT_DST_INC = 48,
	HOSTILE_AT_EPOCH = 56,
};

/* Packet types, as in enum gpe_pkt_type. */
enum {
	HOSTILE_HEARTBEAT = 1,
	HOSTILE_PROBE,
	HOSTILE_GOODBYE,
	HOSTILE_REFUSE,
	HOSTILE_HELLO,
	HOSTILE_CHALLENGE,
	HOSTILE_RESPONSE,
	HOSTILE_PREPARE,
	HOSTILE_PART = 16,
	HOSTILE_DATA,
	HOSTILE_ACK,
	HOSTILE_STATUS,
	HOSTILE_REPAIR,
	HOSTILE_CREDIT,
	HOSTILE_TYPES
};

/*
 * The mutations. The strict set comes first and ends with REPLAY; a node must
 * drop all of its datagrams except replays.
 */
#define HOSTILE_MUTATIONS(X)                          \
	X(NOISE, "random bytes")                      \
	X(RANDOM_BODY, "random body")                 \
	X(TRUNCATE, "truncated")                      \
	X(LONGER, "bytes added")                      \
	X(MAGIC, "another magic or version")          \
	X(CLUSTER, "another cluster")                 \
	X(TYPE, "unknown type")                       \
	X(HDR_LEN, "another header length")           \
	X(ZERO, "a reserved byte or hop")             \
	X(DST_INC, "for another incarnation")         \
	X(SRC, "from another node or incarnation")    \
	X(EPOCH, "of another epoch")                  \
	X(RANGE, "a field out of its range")          \
	X(HALVES, "halves of two types")              \
	X(REPLAY, "replayed")                         \
	X(BITS, "any bits flipped")                   \
	X(FIELD, "any field set to a boundary value") \
	X(RETYPE, "any known type")                   \
	X(SPLICE, "spliced anywhere")                 \
	X(RESIZE, "resized, with a matching header")  \
	X(ANY_REPLAY, "replayed from any node to any node")

enum hostile_mutation {
#define X(id, text) HOSTILE_##id,
	HOSTILE_MUTATIONS(X)
#undef X
		HOSTILE_N,
	HOSTILE_STRICT = HOSTILE_REPLAY + 1
};

struct hostile_pkt {
	uint16_t len;
	uint8_t from; /* index of the sending node */
	uint8_t to; /* mask of destination nodes */
	uint8_t data[HOSTILE_LEN];
};

/**
 * struct hostile_corpus - captured datagrams
 * @rng: state of the random number generator
 * @seen: number of datagrams captured, by type and sender
 * @since: value of @seen at the last node view change
 * @pkt: the last HOSTILE_KEEP datagrams of each type and sender
 */
struct hostile_corpus {
	uint64_t rng;
	uint32_t seen[HOSTILE_TYPES][HOSTILE_NODES];
	uint32_t since[HOSTILE_TYPES][HOSTILE_NODES];
	struct hostile_pkt pkt[HOSTILE_TYPES][HOSTILE_NODES][HOSTILE_KEEP];
};

static inline uint32_t hostile_rand(struct hostile_corpus *c, uint32_t limit)
{
	uint64_t z = (c->rng += 0x9e3779b97f4a7c15ULL); /* splitmix64 */

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
	return (uint32_t)((z ^ (z >> 31)) >> 32) % limit;
}

static inline void hostile_noise(struct hostile_corpus *c, uint8_t *p,
				 uint32_t n)
{
	while (n--)
		*p++ = hostile_rand(c, 256);
}

static inline void hostile_capture(struct hostile_corpus *c, uint8_t from,
				   uint8_t to, const uint8_t *data,
				   uint32_t len)
{
	struct hostile_pkt *pkt;
	uint8_t type;

	if (len < HOSTILE_HDR || len > HOSTILE_LEN)
		return;
	type = data[HOSTILE_AT_TYPE];
	if (!type || type >= HOSTILE_TYPES)
		return;
	pkt = &c->pkt[type][from][c->seen[type][from]++ % HOSTILE_KEEP];
	pkt->len = len;
	pkt->from = from;
	pkt->to = to;
	memcpy(pkt->data, data, len);
}

/* Return a random captured datagram of @type from node @from (-1: any), or NULL. */
static inline const struct hostile_pkt *hostile_pick(struct hostile_corpus *c,
						     uint32_t type, int from)
{
	uint32_t node = from < 0 ? hostile_rand(c, HOSTILE_NODES)
				 : (uint32_t)from;
	uint32_t n;

	/* An earlier mutation may have given the caller's datagram an unknown type. */
	if (type >= HOSTILE_TYPES)
		return NULL;

	n = c->seen[type][node];
	if (!n)
		return NULL;
	return &c->pkt[type][node]
		      [hostile_rand(c, n < HOSTILE_KEEP ? n : HOSTILE_KEEP)];
}

static inline const struct hostile_pkt *hostile_any(struct hostile_corpus *c,
						    int from)
{
	const struct hostile_pkt *pkt = NULL;

	while (!pkt)
		pkt = hostile_pick(c, 1 + hostile_rand(c, HOSTILE_TYPES - 1),
				   from);
	return pkt;
}

static inline bool hostile_is_ballot(uint8_t type)
{
	return type >= HOSTILE_PREPARE && type <= HOSTILE_PART;
}

/* Flip at least one bit in the @n bytes at @p. */
static inline void hostile_change(struct hostile_corpus *c, uint8_t *p,
				  uint32_t n)
{
	if (hostile_rand(c, 2))
		p[hostile_rand(c, n)] ^= 1 << hostile_rand(c, 8);
	else
		p[hostile_rand(c, n)] ^= 1 + hostile_rand(c, 255);
}

static inline void hostile_set_len(uint8_t *p, uint32_t hdr_len)
{
	p[HOSTILE_AT_HDR_LEN] = hdr_len >> 8;
	p[HOSTILE_AT_HDR_LEN + 1] = hdr_len;
}

/* ---- the strict set ---- */

/* Keep a valid header, and append a random body. */
static inline bool hostile_random_body(struct hostile_corpus *c,
				       struct hostile_pkt *p)
{
	p->len = HOSTILE_HDR + hostile_rand(c, 1025 - HOSTILE_HDR);
	hostile_noise(c, p->data + HOSTILE_HDR, p->len - HOSTILE_HDR);
	hostile_set_len(p->data, p->len);
	p->data[HOSTILE_AT_TYPE] = 1 + hostile_rand(c, HOSTILE_TYPES - 1);
	/* Almost any body is valid for these types. */
	return p->data[HOSTILE_AT_TYPE] != HOSTILE_CHALLENGE &&
	       p->data[HOSTILE_AT_TYPE] != HOSTILE_RESPONSE &&
	       p->data[HOSTILE_AT_TYPE] != HOSTILE_PROBE &&
	       p->data[HOSTILE_AT_TYPE] != HOSTILE_GOODBYE;
}

/* Set a field to a value that is out of range for the packet type. */
static inline bool hostile_range(struct hostile_corpus *c,
				 struct hostile_pkt *p)
{
	uint8_t *body = p->data + HOSTILE_HDR;

	switch (p->data[HOSTILE_AT_TYPE]) {
	case HOSTILE_HEARTBEAT:
		if (hostile_rand(c, 2))
			body[47] = 5 + hostile_rand(c, 251); /* state */
		else if (hostile_rand(c, 2))
			body[83] |= 4 << hostile_rand(c, 6); /* key step */
		else
			body[84] = 1 + hostile_rand(c, 255); /* rank */
		return true;
	case HOSTILE_DATA:
		if (hostile_rand(c, 2))
			body[24] = 64 + hostile_rand(c, 192); /* origin */
		else
			body[27] ^= 64; /* length of the padding */
		return true;
	case HOSTILE_ACK:
	case HOSTILE_STATUS:
		if (hostile_rand(c, 2))
			body[24] = 17 + hostile_rand(c, 239); /* ranges */
		else
			memset(body, 0, 8); /* region */
		return true;
	case HOSTILE_REPAIR:
		body[24] = 64 + hostile_rand(c, 192); /* origin */
		return true;
	case HOSTILE_CREDIT:
		body[hostile_rand(c, 2) ? 1 : 4 + 33] = 4;
		return true;
	default:
		if (!hostile_is_ballot(p->data[HOSTILE_AT_TYPE]))
			return false;
		body[hostile_rand(c, 2) ? 20 : 25] |= 0x80; /* kind, zero */
		return true;
	}
}

static inline bool hostile_halves(struct hostile_corpus *c,
				  struct hostile_pkt *p)
{
	const struct hostile_pkt *q = hostile_any(c, -1);
	uint32_t at, shorter = p->len < q->len ? p->len : q->len;
	bool same_layout = (hostile_is_ballot(p->data[HOSTILE_AT_TYPE]) &&
			    hostile_is_ballot(q->data[HOSTILE_AT_TYPE])) ||
			   p->data[HOSTILE_AT_TYPE] == q->data[HOSTILE_AT_TYPE];

	if (same_layout || p->len == q->len || shorter <= HOSTILE_HDR + 1)
		return false;
	at = HOSTILE_HDR + 1 + hostile_rand(c, shorter - HOSTILE_HDR - 1);
	memcpy(p->data + at, q->data + at, q->len - at);
	p->len = q->len;
	return true;
}

static inline bool hostile_mutate_header(struct hostile_corpus *c,
					 struct hostile_pkt *p,
					 enum hostile_mutation mutation)
{
	uint8_t type = p->data[HOSTILE_AT_TYPE];

	switch (mutation) {
	case HOSTILE_MAGIC:
		hostile_change(c, p->data, 3);
		return true;
	case HOSTILE_CLUSTER:
		hostile_change(c, p->data + HOSTILE_AT_CLUSTER, 8);
		return true;
	case HOSTILE_TYPE:
		p->data[HOSTILE_AT_TYPE] =
			hostile_rand(c, 8) ?
				HOSTILE_TYPES +
					hostile_rand(c, 256 - HOSTILE_TYPES) :
				0;
		return true;
	case HOSTILE_HDR_LEN:
		hostile_change(c, p->data + HOSTILE_AT_HDR_LEN, 2);
		return true;
	case HOSTILE_ZERO:
		if (hostile_rand(c, 2))
			p->data[HOSTILE_AT_FLAGS] = 2 + hostile_rand(c, 254);
		else
			p->data[HOSTILE_AT_HOP] = 3 + hostile_rand(c, 253);
		return true;
	case HOSTILE_DST_INC:
		hostile_noise(c, p->data + HOSTILE_AT_DST_INC, 8);
		return true;
	case HOSTILE_SRC:
		if (hostile_rand(c, 2))
			hostile_change(c, p->data + HOSTILE_AT_SRC, 4);
		else
			hostile_change(c, p->data + HOSTILE_AT_SRC_INC, 8);
		return type != HOSTILE_RESPONSE;
	default:
		/* A change of the low half could turn an old epoch into the current. */
		hostile_change(c, p->data + HOSTILE_AT_EPOCH, 4);
		return type >= HOSTILE_DATA;
	}
}

/* ---- the unrestricted set ---- */

static inline void hostile_bits(struct hostile_corpus *c, struct hostile_pkt *p)
{
	uint32_t n = 1 + hostile_rand(c, hostile_rand(c, 4) ? 3 : 32);
	/* Prefer the first 192 bytes; the rest is mostly payload. */
	uint32_t span = hostile_rand(c, 4) && p->len > 192 ? 192 : p->len;

	while (n--)
		p->data[hostile_rand(c, span)] ^= 1 << hostile_rand(c, 8);
}

static inline void hostile_field(struct hostile_corpus *c,
				 struct hostile_pkt *p)
{
	static const uint8_t fill[] = { 0x00, 0xff, 0x7f, 0x80, 0x3f, 0x01 };
	uint32_t width = 1 << hostile_rand(c, 4), at, i;
	uint32_t span = p->len < 192 ? p->len : 192;

	if (span < HOSTILE_HDR + width)
		return;
	at = hostile_rand(c, 8) ?
		     HOSTILE_HDR +
			     hostile_rand(c, span - HOSTILE_HDR - width + 1) :
		     hostile_rand(c, span - width + 1);
	switch (hostile_rand(c, 3)) {
	case 0: /* a boundary value */
		p->data[at] = fill[hostile_rand(c, sizeof(fill))];
		memset(p->data + at + 1, fill[hostile_rand(c, 2)], width - 1);
		break;
	case 1: /* off by one */
		p->data[at + width - 1] += hostile_rand(c, 2) ? 1 : -1;
		break;
	default:
		for (i = 0; i < width; i++)
			p->data[at + i] = hostile_rand(c, 256);
	}
}

static inline void hostile_splice(struct hostile_corpus *c,
				  struct hostile_pkt *p)
{
	const struct hostile_pkt *q =
		hostile_rand(c, 2) ?
			hostile_any(c, -1) :
			hostile_pick(c, p->data[HOSTILE_AT_TYPE], -1);
	uint32_t at, from;

	if (!q)
		return;
	at = hostile_rand(c, p->len + 1);
	from = hostile_rand(c, 2) && at <= q->len ? at
						  : hostile_rand(c, q->len + 1);
	if (at + (q->len - from) > HOSTILE_LEN)
		return;
	memcpy(p->data + at, q->data + from, q->len - from);
	p->len = at + (q->len - from);
}

/* Change the length, and update the header to match. */
static inline void hostile_resize(struct hostile_corpus *c,
				  struct hostile_pkt *p)
{
	uint32_t len = HOSTILE_HDR + hostile_rand(c, 400);

	if (len > p->len)
		hostile_noise(c, p->data + p->len, len - p->len);
	p->len = len;
	hostile_set_len(p->data, len);
}

/*
 * Epoch and ballot numbers only increase, up to 2^62. An accepted forgery could
 * exhaust them and prevent all further views, which only authentication can
 * prevent. Keep them below 2^61, which still exceeds every genuine value.
 */
static inline void hostile_limit_counters(struct hostile_pkt *p)
{
	static const uint8_t heartbeat[] = { HOSTILE_AT_EPOCH, HOSTILE_HDR };
	/* Offsets of the epoch, ballot, nonce, and the numbers at the start of a blob. */
	static const uint8_t ballot[] = { HOSTILE_AT_EPOCH, HOSTILE_HDR + 8,
					  HOSTILE_HDR + 32, HOSTILE_HDR + 40,
					  HOSTILE_HDR + 48, HOSTILE_HDR + 56 };
	bool is_heartbeat = p->len > HOSTILE_AT_TYPE &&
			    p->data[HOSTILE_AT_TYPE] == HOSTILE_HEARTBEAT;
	const uint8_t *at = is_heartbeat ? heartbeat : ballot;
	size_t i, n = is_heartbeat ? sizeof(heartbeat) : sizeof(ballot);

	if (p->len <= HOSTILE_AT_TYPE ||
	    (!is_heartbeat && !hostile_is_ballot(p->data[HOSTILE_AT_TYPE])))
		return;
	for (i = 0; i < n; i++)
		if (at[i] < p->len)
			p->data[at[i]] &= 0x1f;
}

static inline void hostile_mutate(struct hostile_corpus *c,
				  struct hostile_pkt *p,
				  enum hostile_mutation mutation)
{
	switch (mutation) {
	case HOSTILE_BITS:
		hostile_bits(c, p);
		break;
	case HOSTILE_FIELD:
		hostile_field(c, p);
		break;
	case HOSTILE_RETYPE:
		p->data[HOSTILE_AT_TYPE] =
			1 + hostile_rand(c, HOSTILE_TYPES - 1);
		if (hostile_rand(c, 2))
			hostile_bits(c, p);
		break;
	case HOSTILE_SPLICE:
		hostile_splice(c, p);
		break;
	case HOSTILE_RESIZE:
		hostile_resize(c, p);
		break;
	default:
		break;
	}
	hostile_limit_counters(p);
}

/*
 * Give @p the next packet number above *@last that node @src has used only for
 * other nodes than @to, if one was captured. No genuine datagram is displaced.
 */
static inline void hostile_renumber(const struct hostile_corpus *c,
				    struct hostile_pkt *p, int src, int to,
				    uint8_t *last)
{
	const struct hostile_pkt *q = c->pkt[HOSTILE_ACK][src];
	const uint8_t *best = NULL;

	for (; q < c->pkt[HOSTILE_ACK][src] + HOSTILE_KEEP; q++) {
		const uint8_t *number = q->data + HOSTILE_AT_NUMBER;

		if (!(q->to & (1 << to)) && memcmp(number, last, 8) > 0 &&
		    (!best || memcmp(number, best, 8) < 0))
			best = number;
	}
	if (!best)
		return;
	memcpy(last, best, 8);
	memcpy(p->data + HOSTILE_AT_NUMBER, best, 8);
}

/* ---- both sets ---- */

/* Pick an unmodified datagram that node @src sent to node @to in this node view. */
static inline bool hostile_replay(struct hostile_corpus *c,
				  struct hostile_pkt *p, int src, int to)
{
	uint32_t type = 1 + hostile_rand(c, HOSTILE_TYPES - 1);
	const struct hostile_pkt *q = hostile_pick(c, type, src);

	if (!q || !(q->to & (1 << to)) || type == HOSTILE_GOODBYE ||
	    type == HOSTILE_REFUSE)
		return false;
	/* Replay these types only when all stored datagrams are from this view. */
	if ((type == HOSTILE_HEARTBEAT || hostile_is_ballot(type)) &&
	    c->seen[type][src] - c->since[type][src] < HOSTILE_KEEP)
		return false;
	*p = *q;
	return true;
}

/* Apply @mutation to a random datagram. Return false if it does not apply to that one. */
static inline bool hostile_try(struct hostile_corpus *c, struct hostile_pkt *p,
			       enum hostile_mutation mutation, int src, int to)
{
	if (mutation == HOSTILE_REPLAY)
		return hostile_replay(c, p, src, to);
	*p = *hostile_any(
		c, mutation < HOSTILE_STRICT && hostile_rand(c, 4) ? src : -1);
	switch (mutation) {
	case HOSTILE_NOISE:
		p->len = hostile_rand(c, HOSTILE_LEN + 1);
		hostile_noise(c, p->data, p->len);
		return true;
	case HOSTILE_RANDOM_BODY:
		return hostile_random_body(c, p);
	case HOSTILE_TRUNCATE:
		p->len = hostile_rand(c, p->len);
		return true;
	case HOSTILE_LONGER:
		if (p->len >= HOSTILE_LEN)
			return false;
		p->data[p->len] = hostile_rand(c, 256);
		p->len++;
		return true;
	case HOSTILE_RANGE:
		return hostile_range(c, p);
	case HOSTILE_HALVES:
		return hostile_halves(c, p);
	default:
		if (mutation < HOSTILE_STRICT)
			return hostile_mutate_header(c, p, mutation);
		hostile_mutate(c, p, mutation);
		return true;
	}
}

/**
 * hostile_make() - generate a hostile datagram
 * @c: the corpus, with at least one datagram
 * @p: the result
 * @strict: use only the strict set
 * @src: node to impersonate
 * @to: destination node
 *
 * Return: the mutation that was applied.
 */
static inline enum hostile_mutation hostile_make(struct hostile_corpus *c,
						 struct hostile_pkt *p,
						 bool strict, int src, int to)
{
	enum hostile_mutation mutation;

	do {
		mutation = hostile_rand(c, strict || !hostile_rand(c, 4) ?
						   HOSTILE_STRICT :
						   HOSTILE_N);
	} while (!hostile_try(c, p, mutation, src, to));
	return mutation;
}

#endif /* FUZZ_PACKETS_H */
