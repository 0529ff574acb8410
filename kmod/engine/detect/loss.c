// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The loss rate of a path, which is one UDP address of a peer; see "Loss rate" in
 * protocol.rst. delay.c compares that rate with the tolerance.
 *
 * As in RACK (RFC 8985), a probe is lost if a sufficiently later one has got its
 * reply. No timeout is involved, so neither a queue nor a pause counts as loss.
 */
#include "detect/loss.h"
#include "detect/path.h"

/* A loss is recent for this many samples. */
#define GPE_LOSS_RECENT 16
/* A missing heartbeat prompts samples for this many heartbeat intervals. */
#define GPE_LOSS_DOUBT 4
/*
 * Loss by overload ends when the senders slow down. That of a faulty link does not,
 * so it drives them to their minimum rate (pace.c). A link is busy while streams carry
 * four times that rate to or from one node, in bytes/s.
 */
#define GPE_BUSY_RATE 32000
/* A link stays busy for this many detection times, in which its peers see the loss end. */
#define GPE_BUSY_TIMES 3

void gpe_loss_probed(const struct gpe_node *node, struct gpe_path *p)
{
	const struct gpe_ctx *ctx = &node->ctx;
	struct gpe_path_loss *loss = &p->loss;
	u32 i;

	/* Probes in quick succession tend to be lost together. */
	if (ctx->now - loss->sampled_ns < ctx->cfg.heartbeat_ns / 4)
		return;

	for (i = 0; i < GPE_LOSS_PENDING; i++) {
		if (loss->pending_ns[i])
			continue;
		loss->pending_ns[i] = gpe_probe_time(ctx->now);
		loss->sampled_ns = ctx->now;
		return;
	}
}

/* Move the sample in entry @i of the pending ones to the history. */
static void gpe_loss_finish(struct gpe_path_loss *loss, u32 i, bool lost)
{
	loss->pending_ns[i] = 0;
	loss->history <<= 1;
	if (lost)
		loss->history |= 1;
	if (loss->samples < GPE_LOSS_SAMPLES)
		loss->samples++;
}

void gpe_loss_acked(struct gpe_path *p, u64 sent)
{
	u32 i;

	for (i = 0; i < GPE_LOSS_PENDING; i++)
		if (sent && p->loss.pending_ns[i] == sent)
			gpe_loss_finish(&p->loss, i, false);
}

bool gpe_loss_detect(struct gpe_path *p, u64 sent)
{
	u64 reordering = 4 * p->rtt.var_ns;
	bool lost = false;
	u32 i;

	/* A trial of the direct path overtakes samples that are merely relayed. */
	if (p->loss.bypassed)
		return false;

	for (i = 0; i < GPE_LOSS_PENDING; i++) {
		u64 pending = p->loss.pending_ns[i];

		if (!pending || pending + reordering >= sent)
			continue;
		gpe_loss_finish(&p->loss, i, true);
		lost = true;
	}
	return lost;
}

void gpe_loss_heartbeat_missed(const struct gpe_node *node, struct gpe_path *p)
{
	p->loss.doubt_until =
		node->ctx.now + GPE_LOSS_DOUBT * node->ctx.cfg.heartbeat_ns;
}

void gpe_loss_cancel(struct gpe_path *p)
{
	memset(p->loss.pending_ns, 0, sizeof(p->loss.pending_ns));
}

u32 gpe_loss_rate(const struct gpe_path *p)
{
	return hweight64(p->loss.history);
}

bool gpe_loss_recent(const struct gpe_node *node, const struct gpe_path *p)
{
	if (node->ctx.now < p->loss.doubt_until)
		return true;
	return p->loss.history & (BIT_ULL(GPE_LOSS_RECENT) - 1);
}

/* End a @period of measurement on @p. Return true if its streams make the link busy. */
static bool gpe_loss_measure_load(const struct gpe_ctx *ctx, struct gpe_path *p,
				  u64 period)
{
	const struct gpe_pace *pace = &ctx->pace[p->view_rank];
	struct gpe_path_loss *loss = &p->loss;
	/* Best-effort messages keep their rate on a faulty link too. */
	u64 tx_bytes = pace->tx_bytes - pace->lossy_bytes;
	u64 rx_bytes = pace->rx_stream_bytes;
	/* The counters start again with each epoch. */
	u64 sent = tx_bytes - min(loss->tx_bytes, tx_bytes);
	u64 received = rx_bytes - min(loss->rx_bytes, rx_bytes);
	u64 busy_bytes = div_u64(period, 1000 * GPE_MS / GPE_BUSY_RATE);

	loss->tx_bytes = tx_bytes;
	loss->rx_bytes = rx_bytes;

	return max(sent, received) > busy_bytes;
}

void gpe_loss_tick(struct gpe_node *node)
{
	struct gpe_link_load *load = &node->detect->load;
	const struct gpe_ctx *ctx = &node->ctx;
	u64 period = ctx->now - load->measured_ns;
	struct gpe_path *p;

	if (period < ctx->cfg.detect_ns)
		return;
	load->measured_ns = ctx->now;

	gpe_for_each_path(p, node) {
		if (p->view_rank >= ctx->ep.n)
			continue;
		if (gpe_loss_measure_load(ctx, p, period))
			load->busy_until =
				ctx->now + GPE_BUSY_TIMES * ctx->cfg.detect_ns;
	}
}

u32 gpe_loss_advertised(const struct gpe_node *node)
{
	if (node->ctx.now < node->detect->load.busy_until)
		return 0;
	return node->detect->quorum_loss;
}
