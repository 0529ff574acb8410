// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Congestion control per destination node; see the rules "Pacing" and
 * "Best-effort window" in kmod/docs/protocol.rst.
 *
 * Both ends count the bytes of DATA and LOSSY packets. A REPORT request travels
 * among that data, and its reply gives the loss and the delay on the path
 * (compare RFC 6374). Streams that lose nothing count and request nothing.
 *
 * A sample is the traffic between two replies. Samples with too much loss start
 * a rate limit, which all traffic to that node shares. A congestion window
 * would not do: none is small enough for a policer that passes less than one
 * datagram per round trip. gpe_ctx.paced has the nodes with a limit, by rank,
 * and gpe_ctx.measured those whose bytes are counted. A sender has a backlog if
 * more data was waiting to be sent.
 *
 * Best-effort (LOSSY) messages are sent once, and have no ACKs. So the replies
 * also clock a window for them.
 */
#include "stream/pace.h"
#include "base/epoch.h"
#include "wire/packet.h"
#include "stream/region.h"

/* Minimum duration of a loss sample, and interval of periodic requests. */
#define GPE_PACE_SAMPLE_NS (20 * GPE_MS)
/* A longer sample starts no limit. */
#define GPE_PACE_STALE_NS (500 * GPE_MS)
/* Loss rates are fractions with this denominator. */
#define GPE_PACE_LOSS_SCALE 256
/* What a saturated path may lose, and the most that counts as random loss. */
#define GPE_PACE_LOSS_OK (GPE_PACE_LOSS_SCALE / 32)
#define GPE_PACE_RANDOM_MAX (GPE_PACE_LOSS_SCALE / 4)
/* The gain, the rate increase per sample, is a fraction with this denominator. */
#define GPE_PACE_GAIN_SCALE 512
/* The highest gain, without and with a queue on the path. */
#define GPE_PACE_GAIN_MAX (GPE_PACE_GAIN_SCALE / 2)
#define GPE_PACE_GAIN_QUEUED (GPE_PACE_GAIN_SCALE / 64)
/* A gain below this hardly changes the rate. */
#define GPE_PACE_GAIN_LOW (GPE_PACE_GAIN_SCALE / 32)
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

/* Amounts of data, in datagrams of full size. */
enum {
	GPE_PACE_REQUEST_GAP = 4, /* between two periodic requests */
	GPE_PACE_SAMPLE_SENT = 8, /* sent in a complete sample */
	GPE_PACE_SAMPLE_ARRIVED = 2, /* arrived in a complete sample */
	GPE_PACE_SAMPLE_LARGE = 64, /* a sample that shows the rate by itself */
	GPE_PACE_LOSS_MARGIN = 4, /* further loss that starts no limit */
	GPE_PACE_REORDERED = 2, /* may overtake a request */
};

/* Return the rate of @bytes in @ns, in bytes/s. */
static u64 gpe_pace_rate(u64 bytes, u64 ns)
{
	GPE_ASSERT(ns);

	return div64_u64(bytes * 1000 * GPE_MS, ns);
}

/* End the rate limit of @rank if it is obsolete. Return true if there is one. */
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

		GPE_ASSERT(p->rate >= GPE_PACE_MIN);
		p->datagram_max = max(p->datagram_max, bytes);

		/* Each flow waits for all that was sent before: round robin. */
		p->busy_until = max(p->busy_until, ctx->now) +
				div_u64(bytes * 1000 * GPE_MS, p->rate);
		at = max(at, p->busy_until);
	}
	return at;
}

/* ---- requests for reports ---- */

/* Return true if bulk data that was sent to the node of @p may still be in a queue. */
static bool gpe_pace_bulk_queued(const struct gpe_ctx *ctx,
				 const struct gpe_pace *p)
{
	return p->port_probe_at &&
	       ctx->now < p->port_probe_at + ctx->cfg.detect_ns / 2;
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

	/* If a request overtook the data, what is queued would count as lost. */
	if (!report->rx_bytes && gpe_pace_bulk_queued(ctx, &ctx->pace[rank]))
		gpe_wire_set_bulk(p);

	gpe_wire_close(p, GPE_REPORT_LEN);
	gpe_send_end(ctx, GPE_REPORT_LEN);
}

static void gpe_report_request(struct gpe_ctx *ctx, u32 rank)
{
	struct gpe_pace *p = &ctx->pace[rank];

	/* Both ends count the request itself, so a reply never reports 0 bytes. */
	gpe_pace_sent(ctx, gpe_set_of(rank), GPE_REPORT_LEN);

	p->request.sent_ns = ctx->now;
	p->request.tx_bytes = p->tx_bytes;
	p->request.lossy_bytes = p->lossy_bytes;
	gpe_report_send(ctx, rank, &p->request);
}

/* Return true if the last request is old, and over @gap bytes have followed it. */
static bool gpe_report_due(const struct gpe_ctx *ctx, const struct gpe_pace *p,
			   u32 gap)
{
	return ctx->now >= p->request.sent_ns + GPE_PACE_SAMPLE_NS &&
	       p->tx_bytes > p->request.tx_bytes + gap;
}

/* Record a reduction of the rate to @rank, which had received @rx_bytes by then. */
static void gpe_pace_note_reduction(struct gpe_ctx *ctx, u32 rank, u64 rx_bytes)
{
	ctx->pace[rank].reduced_ns = ctx->now;
	ctx->pace[rank].reduced_rx = rx_bytes;
	gpe_set_add(&ctx->paced, rank);
	gpe_count(ctx, GPE_CNT_RATE_CUTS);
}

/*
 * Halve the rate if NACKs arrive, but no reports (compare RFC 5348, 4.4).
 * Otherwise retransmissions that fill a short queue would displace the very
 * requests that could slow them down.
 */
static void gpe_pace_check_feedback(struct gpe_ctx *ctx, u32 rank)
{
	struct gpe_pace *p = &ctx->pace[rank];
	u64 in_flight, rate;

	if (p->no_feedback < U8_MAX)
		p->no_feedback++;

	/* The requests of the last round trip cannot have a reply yet. */
	in_flight = div_u64(ctx->ep.nodes[rank].wait_ns, GPE_PACE_SAMPLE_NS);
	if (p->no_feedback <= GPE_PACE_NO_FEEDBACK + in_flight)
		return;

	if (gpe_pace_limited(ctx, rank))
		rate = p->rate;
	else
		rate = gpe_pace_rate(p->tx_bytes - p->request.tx_bytes,
				     ctx->now - p->request.sent_ns);

	p->rate = clamp_t(u64, rate / 2, GPE_PACE_MIN, U32_MAX);
	p->sample_ns = ctx->now;
	gpe_pace_note_reduction(ctx, rank, p->sample.rx_bytes);
}

void gpe_pace_poll(struct gpe_ctx *ctx, struct gpe_set ranks, bool backlog)
{
	u32 rank;

	ctx->measured = gpe_set_or(ctx->measured, ranks);

	gpe_set_for_each(rank, ranks) {
		struct gpe_pace *p = &ctx->pace[rank];

		if (backlog)
			p->backlog = true;
		if (gpe_report_due(ctx, p,
				   GPE_PACE_REQUEST_GAP * ctx->frag_len))
			gpe_report_request(ctx, rank);
	}
}

void gpe_pace_retransmit(struct gpe_ctx *ctx, u32 rank, bool backlog)
{
	u32 gap = GPE_PACE_REQUEST_GAP * ctx->frag_len;
	struct gpe_pace *p = &ctx->pace[rank];

	gpe_set_add(&ctx->measured, rank);
	if (backlog)
		p->backlog = true;

	/* Loss despite a limit ends the sample early. */
	if (gpe_set_has(ctx->paced, rank))
		gap = 0;
	if (!gpe_report_due(ctx, p, gap))
		return;

	gpe_pace_check_feedback(ctx, rank);
	gpe_report_request(ctx, rank);
}

/* ---- the window of best-effort messages ---- */

/* Account for a best-effort datagram of @bytes to @rank; false: do not send it. */
static bool gpe_lossy_admit(struct gpe_ctx *ctx, u32 rank, u32 bytes)
{
	struct gpe_pace *p = &ctx->pace[rank];
	bool full, reply_overdue;
	u64 since_request;

	if (!p->lossy_window)
		p->lossy_window = GPE_LOSSY_WINDOW_INIT;
	full = p->lossy_bytes - p->lossy_acked >= p->lossy_window;

	/*
	 * Replies take the place of ACKs. Request four for each window, and
	 * repeat the request if a full window waits for one that was lost.
	 */
	since_request = p->lossy_bytes - p->request.lossy_bytes;
	reply_overdue = ctx->now >=
			p->request.sent_ns + ctx->ep.nodes[rank].wait_ns;
	if (since_request >= p->lossy_window / 4 || (full && reply_overdue))
		gpe_report_request(ctx, rank);

	if (full || !gpe_pace_due(ctx, p->lossy_at)) {
		gpe_count(ctx, GPE_CNT_TX_THROTTLED);
		p->backlog = true;
		return false;
	}

	p->lossy_bytes += bytes;
	p->lossy_at = gpe_pace_sent(ctx, gpe_set_of(rank), bytes);
	return true;
}

struct gpe_set gpe_pace_lossy(struct gpe_ctx *ctx, struct gpe_set ranks,
			      u32 bytes)
{
	struct gpe_set admitted = GPE_SET_NONE;
	u32 rank;

	gpe_pace_poll(ctx, ranks, false);

	gpe_set_for_each(rank, ranks)
		if (gpe_lossy_admit(ctx, rank, bytes))
			gpe_set_add(&admitted, rank);
	return admitted;
}

/*
 * A reply has covered the best-effort bytes @upto. In each round trip the window
 * grows by a quarter, or shrinks by three quarters if the reply was @queued.
 */
static void gpe_lossy_acked(struct gpe_pace *p, u64 upto, bool queued)
{
	u64 in_flight = p->lossy_bytes - p->lossy_acked;
	u64 acked = upto - p->lossy_acked;
	u64 window = p->lossy_window;

	GPE_ASSERT(upto > p->lossy_acked);
	GPE_ASSERT(upto <= p->lossy_bytes);

	p->lossy_acked = upto;

	/* A window that is mostly unused has not been tested (RFC 7661). */
	if (2 * in_flight < window)
		return;

	window += acked / 4;
	if (queued)
		window -= min(acked, window);
	p->lossy_window = max_t(u64, window, GPE_LOSSY_WINDOW_MIN);
}

/* ---- the rate limit ---- */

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

/* Return true if the sample @s has lost too much. @limited: there is a limit. */
static bool gpe_pace_congested(const struct gpe_ctx *ctx,
			       const struct gpe_pace *p,
			       const struct gpe_pace_sample *s, bool limited)
{
	u64 tolerated = div_u64(s->sent, 3);

	/*
	 * The strict threshold is only for a sender with a backlog. The rate of
	 * one that is partly idle says little about the path.
	 */
	if (p->backlog) {
		u32 loss = GPE_PACE_LOSS_OK;

		if (!s->queued)
			loss += 3 * p->random_loss;
		tolerated =
			min(tolerated, s->sent * loss / GPE_PACE_LOSS_SCALE);
	}

	/* The margin keeps random loss in a small sample from starting a limit. */
	if (!limited)
		tolerated += GPE_PACE_LOSS_MARGIN * ctx->frag_len;

	return s->lost > tolerated;
}

/*
 * Return the rate increase for a sample that ends at time @at, as a fraction of
 * GPE_PACE_GAIN_SCALE. It grows with the fourth power of the time since the last
 * reduction, up to 50 %. If it grew with each sample instead, a fast sender would
 * starve a slow one, whose samples take longer.
 *
 * The maximum is reached when ms^2 * rate is 2^36: after 3 s at 64 kbit/s, and
 * after 0.2 s from GPE_PACE_FAST on.
 */
static u32 gpe_pace_gain(const struct gpe_pace *p, u64 at)
{
	/* The bounds on time and rate also prevent an overflow. */
	u64 ms = min_t(u64, div_u64(at - p->reduced_ns, GPE_MS), U16_MAX);
	u64 rate = min_t(u32, p->rate, GPE_PACE_FAST);
	/* The square root of the gain's share of its maximum, in 1/256. */
	u64 root = (ms * ms * rate) >> 28;

	return min_t(u64, root * root / 256, GPE_PACE_GAIN_MAX);
}

/*
 * Update the moving average of the loss that does not depend on the rate. That
 * loss is tolerated, or a faulty cable would drive the rate to its minimum.
 */
static void gpe_pace_update_random_loss(struct gpe_pace *p,
					const struct gpe_pace_sample *s,
					bool limited)
{
	u32 loss = div64_u64(GPE_PACE_LOSS_SCALE * s->lost, s->sent);
	/* The limit has hardly grown since its reduction, and there is no queue. */
	bool below_capacity = limited && !s->queued &&
			      gpe_pace_gain(p, p->sample_ns) <
				      GPE_PACE_GAIN_LOW;

	GPE_ASSERT(s->lost <= s->sent);

	if (below_capacity && loss > p->random_loss &&
	    loss <= GPE_PACE_RANDOM_MAX)
		p->random_loss += (loss - p->random_loss) / 4;
	else if (loss < p->random_loss / 2)
		p->random_loss -= max_t(u32, p->random_loss / 16, 1);

	GPE_ASSERT(p->random_loss <= GPE_PACE_RANDOM_MAX);
}

/* Return the rate that has arrived, by a reply that reports @rx_bytes. */
static u64 gpe_pace_arrival_rate(const struct gpe_ctx *ctx,
				 const struct gpe_pace *p,
				 const struct gpe_pace_sample *s, u64 rx_bytes,
				 bool limited)
{
	/*
	 * A policer's bucket distorts a small sample, but not the whole cycle
	 * since the last reduction.
	 */
	if (limited && s->sent < GPE_PACE_SAMPLE_LARGE * ctx->frag_len)
		return gpe_pace_rate(rx_bytes - p->reduced_rx,
				     ctx->now - p->reduced_ns);

	return gpe_pace_rate(rx_bytes - p->sample.rx_bytes,
			     ctx->now - p->sample_ns);
}

/* Raise or lower the limit of @rank by the sample @s, which ends at @rx_bytes. */
static void gpe_pace_adjust(struct gpe_ctx *ctx, u32 rank,
			    const struct gpe_pace_sample *s, u64 rx_bytes)
{
	struct gpe_pace *p = &ctx->pace[rank];
	bool limited = gpe_pace_limited(ctx, rank);
	bool congested = gpe_pace_congested(ctx, p, s, limited);
	u64 arrived = gpe_pace_arrival_rate(ctx, p, s, rx_bytes, limited);
	u64 rate = p->rate;
	/* Without a queue, it takes two congested samples to start a limit. */
	bool confirmed = p->congested || limited || s->queued;

	/*
	 * A first limit is a reduction of what was sent. Under incast, a sender can lose
	 * a whole burst, and what has arrived is then far below its share of the link.
	 */
	if (!limited)
		rate = gpe_pace_rate(s->sent, ctx->now - p->sample_ns);

	gpe_pace_update_random_loss(p, s, limited);

	if (!congested) {
		u32 gain = gpe_pace_gain(p, ctx->now);

		if (s->queued)
			gain = min_t(u32, gain, GPE_PACE_GAIN_QUEUED);
		rate += rate * gain / GPE_PACE_GAIN_SCALE;
	} else if (confirmed) {
		/* Go down to what has arrived: by at least 1/32, at most half. */
		rate = clamp(arrived, rate / 2, rate - rate / 32);

		/* Let a queue drain, or TCP flows would find no room in it. */
		if (s->queued)
			rate -= rate / 8;
		gpe_pace_note_reduction(ctx, rank, rx_bytes);
	}

	p->congested = congested;
	p->rate = clamp_t(u64, rate, GPE_PACE_MIN, U32_MAX);
}

/* ---- replies ---- */

/*
 * Evaluate the current sample of @rank up to the reply @r. Return true if the
 * sample ends here, or false if it is too small yet.
 */
static bool gpe_pace_evaluate(struct gpe_ctx *ctx, u32 rank,
			      const struct gpe_report *r, bool queued)
{
	struct gpe_pace *p = &ctx->pace[rank];
	u64 rtt = ctx->now - r->sent_ns, duration = ctx->now - p->sample_ns;
	u64 sent = r->tx_bytes - p->sample.tx_bytes;
	u64 arrived = r->rx_bytes - p->sample.rx_bytes;
	u64 min_sent = (u64)GPE_PACE_SAMPLE_SENT * ctx->frag_len;
	struct gpe_pace_sample s = {
		.sent = max(sent, min_sent),
		.lost = sent - min(arrived, sent),
		.queued = queued,
	};
	bool limited, complete;

	GPE_ASSERT(r->tx_bytes >= p->sample.tx_bytes);
	GPE_ASSERT(r->tx_bytes <= p->tx_bytes);

	/* Discard a sample that spans an outage or idle time. */
	if (!gpe_set_has(ctx->paced, rank) &&
	    duration > GPE_PACE_STALE_NS + rtt) {
		p->congested = false;
		return true;
	}

	/* Discard a sample that began at the rate from before a reduction. */
	if (p->sample.sent_ns < p->reduced_ns)
		return true;

	limited = gpe_pace_limited(ctx, rank);
	if (duration < max_t(u64, rtt, GPE_PACE_SAMPLE_NS))
		return false;

	/* Under a limit, heavy loss does not wait for a complete sample. */
	complete = sent >= min_sent &&
		   arrived >= GPE_PACE_SAMPLE_ARRIVED * ctx->frag_len;
	if (!complete && !(limited && gpe_pace_congested(ctx, p, &s, true)))
		return false;

	gpe_pace_adjust(ctx, rank, &s, r->rx_bytes);
	return true;
}

/* Begin the next sample at the reply @r. */
static void gpe_pace_begin_sample(const struct gpe_ctx *ctx, struct gpe_pace *p,
				  const struct gpe_report *r)
{
	u64 sent = r->tx_bytes - p->sample.tx_bytes;
	u64 arrived = r->rx_bytes - p->sample.rx_bytes;
	/* Fragments keep their size when the path MTU falls. */
	u32 datagram = max(ctx->frag_len, p->datagram_max);

	p->backlog = false;
	p->sample = *r;
	p->sample_ns = ctx->now;

	/* A datagram that has overtaken the request belongs to the new sample. */
	if (arrived > sent)
		p->sample.rx_bytes -= min_t(u64, arrived - sent,
					    GPE_PACE_REORDERED * datagram);
}

static void gpe_report_reply(struct gpe_ctx *ctx, u32 rank,
			     const struct gpe_report *r)
{
	struct gpe_pace *p = &ctx->pace[rank];
	u64 max_rtt;
	bool queued;

	/* Ignore a reply that matches no request. */
	if (r->sent_ns > ctx->now || r->tx_bytes > p->tx_bytes ||
	    r->lossy_bytes > p->lossy_bytes)
		return;

	/* Ignore a reply that a later one has overtaken. */
	if (r->tx_bytes < p->sample.tx_bytes || r->lossy_bytes < p->lossy_acked)
		return;

	p->no_feedback = 0;

	/*
	 * Heartbeats wait in the same queue, so the delay that counts as one is
	 * a share of the failure detector's timeout.
	 */
	max_rtt = ctx->ep.nodes[rank].min_rtt_ns +
		  ctx->cfg.detect_ns / GPE_LOSSY_QUEUE_SHARE;
	queued = ctx->now - r->sent_ns > max_rtt;

	if (r->lossy_bytes > p->lossy_acked)
		gpe_lossy_acked(p, r->lossy_bytes, queued);
	if (gpe_pace_evaluate(ctx, rank, r, queued))
		gpe_pace_begin_sample(ctx, p, r);
}

void gpe_pace_rx_report(struct gpe_ctx *ctx, const struct gpe_pkt *pkt)
{
	struct gpe_report reply = pkt->report;
	u32 rank = pkt->rank;

	/*
	 * The node's state does not matter: datagram groups, which are best
	 * effort, send even without a quorum, and so always need reports.
	 */
	if (rank == GPE_NO_RANK) {
		gpe_count(ctx, GPE_CNT_DROP_EPOCH);
		return;
	}

	if (pkt->report.rx_bytes) {
		gpe_report_reply(ctx, rank, &pkt->report);
		return;
	}

	/* It is a request. Echo it, with the bytes that have arrived so far. */
	ctx->pace[rank].rx_bytes += pkt->len;
	reply.rx_bytes = ctx->pace[rank].rx_bytes;
	gpe_report_send(ctx, rank, &reply);
}
