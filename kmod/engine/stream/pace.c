// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Congestion control per destination node; see the rules "Pacing" and
 * "Best-effort window" in kmod/docs/protocol.rst.
 *
 * Both ends count the bytes of DATA and LOSSY packets. A REPORT request travels
 * among that data, and its reply gives the loss and the delay on the path
 * (compare RFC 6374). Streams that lose nothing count and request nothing.
 */
#include "stream/pace.h"
#include "base/epoch.h"
#include "wire/packet.h"
#include "stream/region.h"

/* Minimum duration of a loss sample, and interval of periodic requests. */
#define GPE_PACE_SAMPLE_NS (20 * GPE_MS)
/* A longer sample starts no limit. */
#define GPE_PACE_STALE_NS (500 * GPE_MS)
/* Loss rates in 1/256: what a saturated path may lose, and the most that is random. */
#define GPE_PACE_LOSS_OK 8
#define GPE_PACE_RANDOM_MAX 64
/* A gain per sample, in 1/512, that hardly changes the rate. */
#define GPE_PACE_GAIN_LOW 16
/* Limits above this, in bytes/s, do not grow any sooner. */
#define GPE_PACE_FAST 2000000
/* The limit ends after this time without a sample, or when it reaches U32_MAX. */
#define GPE_PACE_KEEP_NS (5000 * GPE_MS)
/* This many requests in a row are hardly lost at random. */
#define GPE_PACE_NO_FEEDBACK 6
/* Minimum rate, bytes/s. */
#define GPE_PACE_MIN 8000
/* Initial and minimum window of best-effort messages, bytes. */
#define GPE_LOSSY_WINDOW_INIT 32768
#define GPE_LOSSY_WINDOW_MIN 2048

static bool gpe_pace_limited(struct gpe_ctx *ctx, u32 rank)
{
	const struct gpe_pace *p = &ctx->pace[rank];

	if (p->rate == U32_MAX || ctx->now >= p->sample_ns + GPE_PACE_KEEP_NS)
		gpe_set_del(&ctx->paced, rank);
	return gpe_set_has(ctx->paced, rank);
}

u64 gpe_pace_sent(struct gpe_ctx *ctx, struct gpe_set ranks, u32 bytes)
{
	u64 at = 0;
	u32 rank;

	gpe_set_for_each(rank, ranks)
		ctx->pace[rank].tx_bytes += bytes;
	gpe_set_for_each(rank, gpe_set_and(ranks, ctx->paced)) {
		struct gpe_pace *p = &ctx->pace[rank];

		if (!gpe_pace_limited(ctx, rank))
			continue;
		/* Each flow waits for all that was sent before: round robin. */
		p->busy_until = max(p->busy_until, ctx->now) +
				div_u64(bytes * 1000 * GPE_MS, p->rate);
		at = max(at, p->busy_until);
	}
	return at;
}

/* If the output is full, the packet is lost. Later reports cover its bytes. */
static void gpe_report_send(struct gpe_ctx *ctx, u32 rank,
			    const struct gpe_report *report)
{
	u8 *p = gpe_send_begin(ctx, gpe_dest_of(ctx, rank), GPE_REPORT_LEN);

	if (!p)
		return;
	gpe_wire_open(ctx, p, GPE_PK_REPORT, ctx->ep.nodes[rank].inc);
	gpe_wire_report(p + GPE_WIRE_HDR, report);
	gpe_wire_close(p, GPE_REPORT_LEN);
	gpe_send_end(ctx, GPE_REPORT_LEN);
}

static void gpe_report_request(struct gpe_ctx *ctx, u32 rank)
{
	struct gpe_pace *p = &ctx->pace[rank];

	gpe_pace_sent(ctx, gpe_set_of(rank), GPE_REPORT_LEN);
	p->asked.sent_ns = ctx->now;
	p->asked.tx_bytes = p->tx_bytes;
	p->asked.lossy_bytes = p->lossy_bytes;
	gpe_report_send(ctx, rank, &p->asked);
}

static void gpe_pace_cut(struct gpe_ctx *ctx, u32 rank, u64 rx_bytes)
{
	ctx->pace[rank].cut_ns = ctx->now;
	ctx->pace[rank].cut_rx = rx_bytes;
	gpe_set_add(&ctx->paced, rank);
	gpe_count(ctx, GPE_CNT_RATE_CUTS);
}

/* Halve the rate if NACKs arrive, but no reports (compare RFC 5348, 4.4). */
static void gpe_pace_check_feedback(struct gpe_ctx *ctx, u32 rank)
{
	u64 in_flight = div_u64(ctx->ep.nodes[rank].wait_ns, GPE_PACE_SAMPLE_NS);
	struct gpe_pace *p = &ctx->pace[rank];
	u64 rate = div64_u64((p->tx_bytes - p->asked.tx_bytes) * 1000 * GPE_MS,
			     ctx->now - p->asked.sent_ns);

	p->no_feedback += p->no_feedback < U8_MAX;
	if (p->no_feedback <= GPE_PACE_NO_FEEDBACK + in_flight)
		return;
	rate = gpe_pace_limited(ctx, rank) ? p->rate : rate;
	p->rate = clamp_t(u64, rate / 2, GPE_PACE_MIN, U32_MAX);
	p->sample_ns = ctx->now;
	gpe_pace_cut(ctx, rank, p->sample.rx_bytes);
}

void gpe_pace_poll(struct gpe_ctx *ctx, struct gpe_set ranks, bool backlog,
		   bool lost)
{
	u32 rank;

	ctx->measured = gpe_set_or(ctx->measured, ranks);
	gpe_set_for_each(rank, ranks) {
		struct gpe_pace *p = &ctx->pace[rank];
		u32 gap = lost && gpe_set_has(ctx->paced, rank) ? 0 : 4;

		p->backlog |= backlog;
		if (ctx->now < p->asked.sent_ns + GPE_PACE_SAMPLE_NS ||
		    p->tx_bytes <= p->asked.tx_bytes + gap * ctx->frag_len)
			continue;
		if (lost)
			gpe_pace_check_feedback(ctx, rank);
		gpe_report_request(ctx, rank);
	}
}

struct gpe_set gpe_pace_lossy(struct gpe_ctx *ctx, struct gpe_set ranks,
			      u32 bytes)
{
	struct gpe_set admitted = GPE_SET_NONE;
	u32 rank;

	gpe_pace_poll(ctx, ranks, false, false);
	gpe_set_for_each(rank, ranks) {
		struct gpe_pace *p = &ctx->pace[rank];
		bool full;

		p->lossy_window = p->lossy_window ?: GPE_LOSSY_WINDOW_INIT;
		full = p->lossy_bytes - p->lossy_acked >= p->lossy_window;
		if (p->lossy_bytes - p->asked.lossy_bytes >=
			    p->lossy_window / 4 ||
		    (full && ctx->now >= p->asked.sent_ns +
						 ctx->ep.nodes[rank].wait_ns))
			gpe_report_request(ctx, rank);
		if (full || !gpe_pace_due(ctx, p->lossy_at)) {
			gpe_count(ctx, GPE_CNT_TX_THROTTLED);
			p->backlog = true;
			continue;
		}
		p->lossy_bytes += bytes;
		p->lossy_at = gpe_pace_sent(ctx, gpe_set_of(rank), bytes);
		gpe_set_add(&admitted, rank);
	}
	return admitted;
}

/* Resize the window: by a quarter up or three quarters down per round trip. */
static void gpe_lossy_acked(struct gpe_pace *p, u64 upto, bool queued)
{
	u64 acked = upto - p->lossy_acked, window = p->lossy_window;

	if (2 * (p->lossy_bytes - p->lossy_acked) >= window) {
		window += acked / 4;
		window -= queued ? min(acked, window) : 0;
		p->lossy_window = max_t(u64, window, GPE_LOSSY_WINDOW_MIN);
	}
	p->lossy_acked = upto;
}

/**
 * struct gpe_pace_sample - the traffic to one node between two reports
 * @sent: bytes, but at least those of a complete sample
 * @lost: bytes that have not arrived
 * @queued: the path has a queue, so its loss is unlikely to be random
 */
struct gpe_pace_sample {
	u64 sent;
	u64 lost;
	bool queued;
};

static bool gpe_pace_congested(const struct gpe_ctx *ctx,
			       const struct gpe_pace *p,
			       const struct gpe_pace_sample *s, bool limited)
{
	u32 random = s->queued ? 0 : 3 * p->random;
	u64 bytes = div_u64(s->sent, 3);

	/* The rate of a sender that is partly idle says little about the path. */
	if (p->backlog)
		bytes = min(bytes, s->sent * (GPE_PACE_LOSS_OK + random) / 256);
	/* The margin keeps random loss in a small sample from starting a limit. */
	return s->lost > (limited ? bytes : bytes + 4 * ctx->frag_len);
}

/* Return the gain in 1/512 at time @at: a half once seconds^2 * rate is about 69,000. */
static u32 gpe_pace_gain(const struct gpe_pace *p, u64 at, bool queued)
{
	u64 ms = min_t(u64, div_u64(at - p->cut_ns, GPE_MS), U16_MAX);
	u64 x = (ms * ms * min_t(u32, p->rate, GPE_PACE_FAST)) >> 28;

	return min_t(u64, x * x / 256, queued ? GPE_PACE_GAIN_LOW / 2 : 256);
}

static void gpe_pace_adjust(struct gpe_ctx *ctx, u32 rank,
			    const struct gpe_pace_sample *s, u64 rx_bytes)
{
	struct gpe_pace *p = &ctx->pace[rank];
	bool limited = gpe_pace_limited(ctx, rank);
	bool congested = gpe_pace_congested(ctx, p, s, limited);
	u32 loss = div64_u64(256 * s->lost, s->sent);
	/* A policer's bucket distorts a small sample, but not a cycle from cut to cut. */
	bool cycle = limited && s->sent < 64 * ctx->frag_len;
	u64 got = rx_bytes - (cycle ? p->cut_rx : p->sample.rx_bytes);
	u64 ns = ctx->now - (cycle ? p->cut_ns : p->sample_ns);
	u64 arrived = div64_u64(got * 1000 * GPE_MS, ns);
	u64 rate = limited ? p->rate : arrived;

	if (limited && !s->queued && loss > p->random &&
	    loss <= GPE_PACE_RANDOM_MAX &&
	    gpe_pace_gain(p, p->sample_ns, false) < GPE_PACE_GAIN_LOW)
		p->random += (loss - p->random) / 4;
	else if (loss < p->random / 2)
		p->random -= DIV_ROUND_UP(p->random, 16);
	if (!congested) {
		rate += rate * gpe_pace_gain(p, ctx->now, s->queued) / 512;
	} else if (p->congested || limited || s->queued) {
		rate = clamp(arrived, rate / 2, rate - rate / 32);
		/* Let a queue drain, or TCP flows would find no room in it. */
		rate -= s->queued ? rate / 8 : 0;
		gpe_pace_cut(ctx, rank, rx_bytes);
	}
	p->congested = congested;
	p->rate = clamp_t(u64, rate, GPE_PACE_MIN, U32_MAX);
}

static void gpe_report_reply(struct gpe_ctx *ctx, u32 rank,
			     const struct gpe_report *r)
{
	struct gpe_pace *p = &ctx->pace[rank];
	u64 rtt = ctx->now - r->sent_ns, ns = ctx->now - p->sample_ns;
	u64 sent = r->tx_bytes - p->sample.tx_bytes;
	u64 got = r->rx_bytes - p->sample.rx_bytes;
	bool queued = rtt > ctx->ep.nodes[rank].min_rtt_ns +
				    ctx->cfg.detect_ns / GPE_LOSSY_QUEUE_SHARE;

	/* Ignore a reply that was overtaken, or that matches no request. */
	if (r->sent_ns > ctx->now || r->tx_bytes < p->sample.tx_bytes ||
	    r->tx_bytes > p->tx_bytes || r->lossy_bytes < p->lossy_acked ||
	    r->lossy_bytes > p->lossy_bytes)
		return;
	p->no_feedback = 0;
	if (r->lossy_bytes > p->lossy_acked)
		gpe_lossy_acked(p, r->lossy_bytes, queued);
	/* Discard a sample that spans an outage, idle time or a reduction. */
	if (!gpe_set_has(ctx->paced, rank) && ns > GPE_PACE_STALE_NS + rtt) {
		p->congested = false;
	} else if (p->sample.sent_ns >= p->cut_ns) {
		struct gpe_pace_sample s = { max(sent, 8ULL * ctx->frag_len),
					     sent - min(got, sent), queued };
		bool limited = gpe_pace_limited(ctx, rank);
		bool early = limited && gpe_pace_congested(ctx, p, &s, true);

		if (ns < max_t(u64, rtt, GPE_PACE_SAMPLE_NS) ||
		    (!early && (sent < s.sent || got < 2 * ctx->frag_len)))
			return;
		gpe_pace_adjust(ctx, rank, &s, r->rx_bytes);
	}
	p->backlog = false;
	p->sample = *r;
	p->sample_ns = ctx->now;
	/* A datagram that has overtaken the request belongs to the next sample. */
	if (got > sent)
		p->sample.rx_bytes -= min_t(u64, got - sent, 2 * ctx->frag_len);
}

void gpe_pace_rx_report(struct gpe_ctx *ctx, const struct gpe_pkt *pkt)
{
	u32 rank = pkt->rank;
	struct gpe_report reply = pkt->report;

	/* Datagram groups need reports in every state of the node. */
	if (rank == GPE_NO_RANK) {
		gpe_count(ctx, GPE_CNT_DROP_EPOCH);
	} else if (pkt->report.rx_bytes) {
		gpe_report_reply(ctx, rank, &pkt->report);
	} else {
		ctx->pace[rank].rx_bytes += pkt->len;
		reply.rx_bytes = ctx->pace[rank].rx_bytes;
		gpe_report_send(ctx, rank, &reply);
	}
}
