// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Lost items: when they are asked for, and when they are sent again. */
#include "stream/retransmit.h"
#include "base/epoch.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "stream/region.h"
#include "stream/store.h"

/* The congestion window is never smaller, items. */
#define GPE_CWND_MIN	32
/*
 * The pauses between repairs without an effect grow up to the one of this
 * number.
 */
#define GPE_TRIES_MAX	20

bool gpe_nack_due(struct gpe_run *run, struct gpe_region *rgn,
		  struct gpe_stream *s)
{
	if (s->top <= s->cum)
		return false;
	if (s->edge <= s->cum) {
		s->edge = s->top;
		s->nack_at = max(s->nack_at, run->now + GPE_REORDER_NS);
	}
	if (run->now >= s->nack_at)
		return true;
	rgn->ack_at = min(rgn->ack_at, s->nack_at);
	return false;
}

u32 gpe_nack_list(struct gpe_run *run, struct gpe_region *rgn, u32 rank,
		  struct gpe_range *r)
{
	struct gpe_stream *s = gpe_stream(rgn, rank);
	u32 n;

	if (!gpe_nack_due(run, rgn, s))
		return 0;
	n = gpe_missing(s, s->cum + 1, s->edge, r, GPE_NACKS_MAX);
	s->edge = s->top;
	s->nack_at = run->now +
		     max_t(u64, GPE_NACK_GAP_NS,
			   max(rgn->srtt_ns,
			       gpe_ranks_rtt(&run->ep, gpe_set_of(rank))));
	rgn->ack_at = min(rgn->ack_at, s->nack_at);
	return n;
}

void gpe_repair_add(struct gpe_peerack *pa, u64 from, u64 to, u8 origin)
{
	u32 i;

	for (i = 0; i < pa->n_repair; i++)
		if (pa->repair[i].origin == origin &&
		    pa->repair[i].from <= from && pa->repair[i].to >= to)
			return;
	if (pa->n_repair == GPE_NACKS_MAX)
		return;
	pa->repair[pa->n_repair].from = from;
	pa->repair[pa->n_repair].to = to;
	pa->repair[pa->n_repair].origin = origin;
	pa->n_repair++;
}

/* How many items an acknowledgement names as missing. */
static u64 gpe_nack_sum(const struct gpe_pkt_ack *ack)
{
	u64 sum = 0;
	u32 i;

	for (i = 0; i < ack->n; i++)
		sum += ack->nack[i].to - ack->nack[i].from + 1;
	return sum;
}

/*
 * May items that were sent again be sent once more? Not before an answer can
 * have arrived. As long as repairs have no effect, the pause between them
 * grows: a path may lose all large datagrams until it is known to be narrow.
 */
static bool gpe_repair_again(struct gpe_run *run, const struct gpe_region *rgn,
			     struct gpe_peerack *pa,
			     const struct gpe_pkt_ack *ack)
{
	u64 gap = max_t(u64, rgn->srtt_ns, GPE_NACK_GAP_NS / 2);
	u64 missing = gpe_nack_sum(ack);
	bool moved = pa->cum > pa->repaired || missing < pa->missing;

	if (pa->n_repair ||
	    (run->now < pa->again_at && !(moved && pa->tries > 1)))
		return false;
	if (moved)
		pa->tries = 0;
	else if (pa->tries < GPE_TRIES_MAX)
		pa->tries++;
	pa->repaired = pa->cum;
	pa->missing = missing;
	pa->again_at = run->now + min_t(u64, gap << (pa->tries / 2),
					max_t(u64, GPE_RTO_MAX_NS, gap));
	return true;
}

/* Reduces the congestion window, once for all losses of the same time. */
static void gpe_cwnd_cut(struct gpe_region *rgn, u64 lost)
{
	if (lost < rgn->recover)
		return;
	rgn->cwnd = max_t(u32, GPE_CWND_MIN, rgn->cwnd * 3 / 4);
	rgn->recover = rgn->tx_next;
}

void gpe_rx_nacks(struct gpe_run *run, struct gpe_region *rgn,
		  struct gpe_peerack *pa, const struct gpe_pkt_ack *ack)
{
	u64 have = pa->cum, first = 0, last = rgn->tx_next - 1;
	u32 i;

	if (!ack->n)
		return;
	/* If not, send only items that were not asked for before. */
	if (!gpe_repair_again(run, rgn, pa, ack))
		have = max(have, pa->asked);
	/* If repairs had no effect, a few items show whether any arrive. */
	if (pa->tries > 1)
		last = min(last, pa->cum + GPE_ACK_EVERY);
	for (i = 0; i < ack->n; i++) {
		u64 from = max(ack->nack[i].from, have + 1);
		u64 to = min(ack->nack[i].to, last);

		if (from > to)
			continue;
		gpe_repair_add(pa, from, to, run->ep.self);
		pa->asked = max(pa->asked, to);
		first = first ?: from;
	}
	if (first) {
		/* Karn's rule: the answer may be one to the repair. */
		rgn->rtt_seq = 0;
		gpe_cwnd_cut(rgn, first);
		gpe_region_work(run, rgn);
	}
}
