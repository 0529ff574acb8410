// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Best effort: messages of level GPE_LOSSY. Each is one datagram to every node of
 * its view. It belongs to no stream: it is never repeated, waits for nothing, and
 * uses no credit. A receiver delivers it at once, if it is in the view that the
 * message is stamped with, and drops it otherwise. So such a message never crosses
 * a change of the view, like any other message to all.
 *
 * The sender's node counts its messages in each view. By these numbers a receiver
 * drops what comes twice or has been overtaken, and tells its members how many
 * messages are missing.
 */
#include "group/lossy.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "stream/region.h"
#include "group/deliver.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/table.h"

/**
 * struct gpe_tally - lossy messages of a stage
 * @sent: how many this node has sent to all
 * @node: for each node in gpe_stage.mask: number of the last message to all that
 *	came from it; how many were sent to a member there; and number of the last
 *	one from there to a member here
 */
struct gpe_tally {
	u64 sent;
	struct {
		u64 got;
		u64 one_sent;
		u64 one_got;
	} node[];
};

static struct gpe_tally *gpe_tally(struct gpe_stage *st)
{
	if (!st->tally)
		st->tally = gpe_alloc(sizeof(*st->tally) +
				      gpe_set_count(st->mask) *
					      sizeof(st->tally->node[0]));
	return st->tally;
}

/*
 * The stage that a message belongs to. This is the one being delivered: the other
 * nodes may need a while until they install the latest view. But the program may
 * demand that one, or send to a member that is new in it.
 */
static struct gpe_stage *gpe_lossy_own(const struct gpe_run *run,
				       struct gpe_group *grp,
				       const struct gpe_ev_submit *ev, u32 dst)
{
	struct gpe_stage *st = gpe_stage_now(run, grp);

	if (!st || ev->demand || (ev->to_one && !gpe_set_has(st->mask, dst)))
		return gpe_stage_last(grp);
	return st;
}

static struct gpe_msg *gpe_lossy_msg(struct gpe_run *run,
				     const struct gpe_stage *st, u32 rank,
				     const struct gpe_lossy *l)
{
	struct gpe_msg *msg =
		gpe_msg_new(run, l->dst_port ? GPE_IT_ONE : GPE_IT_DATA);
	struct gpe_seg seg = { l->buf, l->off, l->len };

	if (!msg)
		return NULL;
	msg->rec.lossy = true;
	msg->rec.apart = l->own;
	msg->level = GPE_LOSSY;
	msg->flags = l->flags;
	msg->got = 1;
	msg->len = l->len;
	msg->gid = l->gid;
	msg->vid = l->vid;
	msg->shown = st->shown;
	msg->lamport = l->lamport;
	msg->sender.node = run->ep.seat[rank].id;
	msg->sender.inc = run->ep.seat[rank].inc;
	msg->sender.port = l->port;
	msg->dst_port = l->dst_port;
	if (l->len && rank == run->ep.self) {
		gpe_buf_get(seg.buf);
	} else if (l->len && !gpe_buf_from_packet(&seg, 0, l->len, &msg->store)) {
		gpe_count(run, GPE_CNT_DROP_NOMEM);
		gpe_msg_put(run, msg);
		return NULL;
	}
	msg->buf = l->len ? seg.buf : NULL;
	msg->off = seg.off;
	if (l->flags & GPE_MSG_CLIENT)
		gpe_note_client(st, msg);
	return msg;
}

/* Delivers a message of node @rank, if somebody here reads it. */
static void gpe_lossy_deliver(struct gpe_run *run, struct gpe_stage *st, u32 rank,
			      const struct gpe_lossy *l)
{
	struct gpe_group *grp = st->grp;
	struct gpe_local *loc = NULL;
	struct gpe_tally *tally;
	struct gpe_act *act;
	struct gpe_msg *msg;
	u64 *got;

	if (l->dst_port) {
		loc = gpe_local_by_port(run, l->dst_port);
		if (!loc || loc->grp != grp || loc->fresh)
			return;
	} else if (!st->reads) {
		return;
	}
	tally = grp->host ? gpe_tally(st) : NULL;
	if (!tally)
		return;
	got = &tally->node[gpe_set_index(st->mask, rank)].got;
	if (l->dst_port)
		got = &tally->node[gpe_set_index(st->mask, rank)].one_got;
	if (l->nr <= *got) {
		gpe_count(run, GPE_CNT_RX_DUPLICATES);
		return;
	}
	msg = gpe_lossy_msg(run, st, rank, l);
	if (!msg)
		return;
	act = gpe_act_new(run, loc ? GPE_ACT_DELIVER_ONE : GPE_ACT_DELIVER);
	if (!act) {
		gpe_msg_put(run, msg);
		return;
	}
	gpe_work_add(run, gpe_deliver_work(st, msg));
	/* A message that is missing may have been for another member. */
	if (!loc)
		msg->rec.lost = min_t(u64, l->nr - *got - 1, U16_MAX);
	run->counters[GPE_CNT_MSG_LOST] += msg->rec.lost;
	*got = l->nr;
	run->lamport = max(run->lamport, l->lamport);
	act->deliver.host = grp->host;
	act->deliver.cookie = loc ? loc->cookie : NULL;
	act->deliver.rec = &msg->rec;
	grp->delivered++;
	gpe_count(run, GPE_CNT_MSG_DELIVERED);
}

static void gpe_lossy_tx(struct gpe_run *run, struct gpe_set to,
			 const struct gpe_lossy *l)
{
	struct gpe_seg seg = { l->buf, l->off, l->len };
	u64 dst_inc = l->dst_port ? run->ep.seat[gpe_set_first(to)].inc : 0;
	u64 paths = gpe_paths_of_ranks(run, to);
	u8 *p = gpe_send_begin(run, paths, GPE_WIRE_HDR + GPE_LOSSY_LEN);
	u32 len;

	/* If the output is full the message is lost. */
	if (!p)
		return;
	gpe_send_lossy(run);
	len = gpe_wire_open(run, p, GPE_PK_LOSSY, dst_inc);
	len += gpe_wire_lossy(p + len, l);
	gpe_wire_close(p, len);
	if (l->len)
		gpe_send_seg(run, &seg);
	gpe_send_end(run, paths ? len : 0);
}

int gpe_lossy_submit(struct gpe_run *run, struct gpe_group *grp,
		     struct gpe_ev_submit *ev, struct gpe_set to, u8 flags)
{
	u32 dst = gpe_set_first(to);
	struct gpe_stage *st = gpe_lossy_own(run, grp, ev, dst);
	struct gpe_set others = gpe_set_minus(to, gpe_set_of(run->ep.self));
	struct gpe_tally *tally = gpe_tally(st);
	struct gpe_lossy l = {
		.gid = grp->gid, .vid = st->vid,
		.port = (*ev->local_at)->port,
		.flags = flags, .own = ev->own, .len = ev->len, .buf = ev->buf,
	};

	/* An answer could get lost, and who has asked would wait for ever. */
	if (ev->talk)
		return -EOPNOTSUPP;
	if (ev->len > GPE_LOSSY_MAX ||
	    ev->len + GPE_LOSSY_LEN > run->frag_len + GPE_FRAG_HDR - GPE_WIRE_HDR)
		return -EMSGSIZE;
	if (!tally)
		return -ENOMEM;
	if (ev->to_one) {
		l.dst_port = ev->dst.port;
		l.nr = ++tally->node[gpe_set_index(st->mask, dst)].one_sent;
	} else {
		l.nr = ++tally->sent;
	}
	l.lamport = ++run->lamport;
	ev->vid = st->shown;
	grp->sent++;
	gpe_count(run, GPE_CNT_MSG_SENT);
	if (!gpe_set_empty(others))
		gpe_lossy_tx(run, others, &l);
	if (gpe_set_has(to, run->ep.self) && gpe_stage_now(run, grp) == st)
		gpe_lossy_deliver(run, st, run->ep.self, &l);
	if (ev->len)
		gpe_buf_sent(ev->buf);
	return 0;
}

void gpe_lossy_rx(struct gpe_run *run, const struct gpe_pkt *pkt)
{
	int rank = gpe_rank_of(run, pkt->src, pkt->src_inc);
	struct gpe_group *grp;
	struct gpe_stage *st;

	if (!gpe_moving(run)) {
		gpe_count(run, GPE_CNT_DROP_WEDGED);
		return;
	}
	grp = gpe_group_by_gid(run, pkt->lossy.gid);
	st = grp ? gpe_stage_now(run, grp) : NULL;
	if (!st || gpe_vid_cmp(&st->vid, &pkt->lossy.vid) || rank < 0 ||
	    (u32)rank == run->ep.self || !gpe_set_has(st->mask, rank)) {
		gpe_count(run, GPE_CNT_DROP_PLACE);
		return;
	}
	gpe_lossy_deliver(run, st, rank, &pkt->lossy);
}
