// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The bodies of control packets as bytes. Bytes from the network are not
 * trusted. A packet that passes the checks is within the limits on which other
 * files rely: ranks are below GPE_NODES_MAX, epochs below GPE_EPOCH_TOP, and
 * parts of a blob lie within it.
 *
 * All numbers are big-endian. Fields behind the common head, with their bytes:
 *
 *   BEAT      max_epoch 8, nonce 8, votes 2, expected 2, view_votes 2,
 *             state 1, rank 1, flags 1, n 1, late_ms 2, slow_ms 2,
 *             bytes of the host's name 1, n times: id 4, inc 8, then the name
 *   PROBE     nonce 8, bytes of payload and GPE_PROBE_ASK 4
 *   GOODBYE   -
 *   HELLO     -
 *   REFUSE    reason 1
 *   PREPARE to PART, all alike:
 *             closing 8, ballot 8 + 4, kind 1, flags 1, len 2, want 1, 3 x 0,
 *             total 4, off 4, nonce 8, len bytes of a blob from off
 */
#include "wire/control.h"
#include "base/epoch.h"
#include "wire/packet.h"

#define GPE_SHORT	(GPE_CNT_DROP_SHORT + 1)
#define GPE_MALFORMED	(GPE_CNT_DROP_MALFORMED + 1)

static_assert(GPE_WIRE_HDR + GPE_BEAT_LEN + GPE_NODES_MAX * GPE_HEARD_LEN +
		      GPE_HOST_MAX <=
	      GPE_HDR_MAX);
static_assert(GPE_WIRE_HDR + GPE_BALLOT_LEN + GPE_BLOB_PART <= GPE_HDR_MAX);

bool gpe_host_ok(const char *host)
{
	u32 i;

	for (i = 0; i <= GPE_HOST_MAX && host[i]; i++)
		if (host[i] < 0x21 || host[i] > 0x7e)
			return false;
	return i <= GPE_HOST_MAX;
}

u32 gpe_control_beat(u8 *p, const struct gpe_pkt_beat *beat)
{
	u32 i, host = strlen(beat->host);

	put_unaligned_be64(beat->max_epoch, p);
	put_unaligned_be64(beat->nonce, p + 8);
	put_unaligned_be16(beat->votes, p + 16);
	put_unaligned_be16(beat->expected, p + 18);
	put_unaligned_be16(beat->view_votes, p + 20);
	p[22] = beat->state;
	p[23] = beat->rank;
	p[24] = beat->flags;
	p[25] = beat->n;
	put_unaligned_be16(beat->late_ms, p + 26);
	put_unaligned_be16(beat->slow_ms, p + 28);
	p[30] = host;
	p += GPE_BEAT_LEN;
	for (i = 0; i < beat->n; i++, p += GPE_HEARD_LEN) {
		put_unaligned_be32(beat->heard[i].id, p);
		put_unaligned_be64(beat->heard[i].inc, p + 4);
	}
	memcpy(p, beat->host, host);
	return GPE_BEAT_LEN + beat->n * GPE_HEARD_LEN + host;
}

u32 gpe_control_probe(u8 *p, u64 nonce, u32 pad)
{
	put_unaligned_be64(nonce, p);
	put_unaligned_be32(pad, p + 8);
	return GPE_PROBE_LEN;
}

u32 gpe_control_refuse(u8 *p, u8 reason)
{
	p[0] = reason;
	return 1;
}

static int gpe_beat_decode(const u8 *p, u32 len, struct gpe_pkt_beat *beat)
{
	u32 i, host;

	if (len < GPE_BEAT_LEN)
		return GPE_SHORT;
	beat->max_epoch = get_unaligned_be64(p);
	beat->nonce = get_unaligned_be64(p + 8);
	beat->votes = get_unaligned_be16(p + 16);
	beat->expected = get_unaligned_be16(p + 18);
	beat->view_votes = get_unaligned_be16(p + 20);
	beat->state = p[22];
	beat->rank = p[23];
	beat->flags = p[24];
	beat->n = p[25];
	beat->late_ms = get_unaligned_be16(p + 26);
	beat->slow_ms = get_unaligned_be16(p + 28);
	host = p[30];
	beat->reason = 0;
	if (beat->max_epoch >= GPE_EPOCH_TOP || beat->votes > GPE_VOTES_MAX ||
	    beat->expected > GPE_EXPECTED_MAX ||
	    beat->view_votes > GPE_VOTES_MAX * GPE_NODES_MAX ||
	    beat->state > GPE_ST_STOPPED || beat->rank >= GPE_NODES_MAX ||
	    (beat->flags & ~GPE_BF_ALL) || beat->n > GPE_NODES_MAX)
		return GPE_MALFORMED;
	if (host > GPE_HOST_MAX)
		return GPE_MALFORMED;
	if (len != GPE_BEAT_LEN + beat->n * GPE_HEARD_LEN + host)
		return len < GPE_BEAT_LEN + beat->n * GPE_HEARD_LEN + host ?
			       GPE_SHORT :
			       GPE_MALFORMED;
	p += GPE_BEAT_LEN;
	for (i = 0; i < beat->n; i++, p += GPE_HEARD_LEN) {
		beat->heard[i].id = get_unaligned_be32(p);
		beat->heard[i].inc = get_unaligned_be64(p + 4);
		if (!beat->heard[i].id || !beat->heard[i].inc)
			return GPE_MALFORMED;
	}
	memset(beat->host, 0, sizeof(beat->host));
	memcpy(beat->host, p, host);
	return strlen(beat->host) == host && gpe_host_ok(beat->host) ?
		       0 : GPE_MALFORMED;
}

u32 gpe_control_ballot(u8 *p, const struct gpe_pkt_ballot *v)
{
	put_unaligned_be64(v->closing, p);
	put_unaligned_be64(v->ballot.nr, p + 8);
	put_unaligned_be32(v->ballot.id, p + 16);
	p[20] = v->kind;
	p[21] = v->flags;
	put_unaligned_be16(v->len, p + 22);
	p[24] = v->want;
	memset(p + 25, 0, 3);
	put_unaligned_be32(v->total, p + 28);
	put_unaligned_be32(v->off, p + 32);
	put_unaligned_be64(v->nonce, p + 36);
	if (v->len)
		memcpy(p + GPE_BALLOT_LEN, v->part, v->len);
	return GPE_BALLOT_LEN + v->len;
}

/* Does the part fit the whole blob? Parts begin at multiples of their size. */
static bool gpe_part_ok(const struct gpe_pkt_ballot *v)
{
	if (!v->total || v->total > GPE_BLOB_MAX || v->off >= v->total ||
	    v->off % GPE_BLOB_PART)
		return false;
	return v->len == min_t(u32, v->total - v->off, GPE_BLOB_PART);
}

/* Are the fields set that this type of packet uses, and all others 0? */
static bool gpe_ballot_ok(enum gpe_pkt_type type,
			  const struct gpe_pkt_ballot *v)
{
	switch (type) {
	case GPE_PK_PROMISE:
		if (v->flags == GPE_VF_NAK)
			return !v->len && !v->total && !v->off;
		return !v->flags && !v->off && v->kind == GPE_BK_PROMISE &&
		       gpe_part_ok(v);
	case GPE_PK_PROPOSE:
	case GPE_PK_ACCEPT:
		return !v->flags && !v->off && v->kind == GPE_BK_VALUE &&
		       gpe_part_ok(v);
	case GPE_PK_INSTALL:
		return !v->flags && !v->off && v->kind == GPE_BK_DECISION &&
		       gpe_part_ok(v);
	case GPE_PK_PART:
		if (!v->kind || v->kind >= GPE_BK_N)
			return false;
		if (v->flags == GPE_VF_GONE)
			return v->kind == GPE_BK_DECISION && !v->len &&
			       !v->total && !v->off;
		return !v->flags && gpe_part_ok(v);
	case GPE_PK_GET:
		return v->kind && v->kind < GPE_BK_N && !v->flags && v->want &&
		       !v->len && !v->total && v->off < GPE_BLOB_MAX &&
		       !(v->off % GPE_BLOB_PART);
	case GPE_PK_READY:
		return !v->kind && !(v->flags & ~GPE_VF_DONE) && !v->len &&
		       !v->total && !v->off;
	case GPE_PK_PREPARE:
	case GPE_PK_ACCEPTED:
		return !v->kind && !v->flags && !v->len && !v->total && !v->off;
	default:
		return false;
	}
}

static int gpe_ballot_decode(const u8 *p, u32 len, struct gpe_pkt *pkt)
{
	struct gpe_pkt_ballot *v = &pkt->view;

	if (len < GPE_BALLOT_LEN)
		return GPE_SHORT;
	v->closing = get_unaligned_be64(p);
	v->ballot.nr = get_unaligned_be64(p + 8);
	v->ballot.id = get_unaligned_be32(p + 16);
	v->kind = p[20];
	v->flags = p[21];
	v->len = get_unaligned_be16(p + 22);
	v->want = p[24];
	v->total = get_unaligned_be32(p + 28);
	v->off = get_unaligned_be32(p + 32);
	v->nonce = get_unaligned_be64(p + 36);
	v->part = p + GPE_BALLOT_LEN;
	if (v->len > len - GPE_BALLOT_LEN)
		return GPE_SHORT;
	if (v->len != len - GPE_BALLOT_LEN)
		return GPE_MALFORMED;
	if (v->closing >= GPE_EPOCH_TOP || v->ballot.nr >= GPE_EPOCH_TOP ||
	    p[25] || p[26] || p[27] || !gpe_ballot_ok(pkt->type, v))
		return GPE_MALFORMED;
	if (v->want && pkt->type != GPE_PK_GET)
		return GPE_MALFORMED;
	/* Only a decision can be asked for without its ballot. */
	if (!v->ballot.id && v->kind != GPE_BK_DECISION)
		return GPE_MALFORMED;
	return 0;
}

int gpe_control_decode(const u8 *p, u32 len, struct gpe_pkt *pkt)
{
	switch (pkt->type) {
	case GPE_PK_BEAT:
		return gpe_beat_decode(p, len, &pkt->beat);
	case GPE_PK_PROBE:
		if (len != GPE_PROBE_LEN)
			return len < GPE_PROBE_LEN ? GPE_SHORT : GPE_MALFORMED;
		pkt->beat.nonce = get_unaligned_be64(p);
		pkt->beat.pad = get_unaligned_be32(p + 8);
		pkt->beat.ask = pkt->beat.pad & GPE_PROBE_ASK;
		pkt->beat.pad &= ~GPE_PROBE_ASK;
		return pkt->beat.nonce ? 0 : GPE_MALFORMED;
	case GPE_PK_GOODBYE:
	case GPE_PK_HELLO:
		return len ? GPE_MALFORMED : 0;
	case GPE_PK_REFUSE:
		if (len != 1)
			return len ? GPE_MALFORMED : GPE_SHORT;
		pkt->beat.reason = p[0];
		return p[0] == GPE_REFUSE_DUP_ID ? 0 : GPE_MALFORMED;
	default:
		return gpe_ballot_decode(p, len, pkt);
	}
}
