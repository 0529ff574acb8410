// SPDX-License-Identifier: GPL-2.0
/*
 * Checks best-effort messages, of which the judges know nothing: what a program
 * reads was sent by the one that it names (V3), comes once and in the order sent (V3,
 * V5), and in the view that it was sent in (V4). Any of them may be missing.
 */
#include "sim.h"

/*
 * @order: number of the attempt to send it, 0: it is of another order level
 * @vid: the view that the engine has reported
 * @vid_at: of a message to several members, the node of the last one; else 0.
 *	@vid is the view of the copies to that node, see struct gpe_ev_submit.
 */
static struct {
	u64 order;
	u32 node;
	u32 port;
	u32 len;
	u32 vid_at;
	struct gpe_vid vid;
} sent[SIM_MSGS];
static u64 orders;

void lossy_send(const struct sim_sock *s, u64 id)
{
	sent[id].order = s->submit.level == GPE_LOSSY ? ++orders : 0;
	sent[id].node = s->node->index;
	sent[id].port = s->port;
	sent[id].len = s->submit.len;
	memset(&sent[id].vid, 0, sizeof(sent[id].vid));
}

void lossy_sent(u64 id, const struct gpe_ev_submit *sub)
{
	if (sub->ret)
		return;
	sent[id].vid = sub->vid;
	sent[id].vid_at = sub->dsts ? sub->dsts[sub->n_dsts - 1].node : 0;
}

/* Returns the view in which message @id was sent to @s, or NULL if unknown. */
static const struct gpe_vid *sent_in(const struct sim_sock *s, u64 id)
{
	/* It may be delivered before the call returns that sends it. */
	if (!sent[id].vid.epoch)
		return NULL;
	if (sent[id].vid_at && sent[id].vid_at != s->node->index + 1)
		return NULL;
	return &sent[id].vid;
}

void lossy_got(struct sim_sock *s, const struct gpe_msg_info *info, u64 id,
	       const struct gpe_vid *view)
{
	const struct gpe_vid *stamp;
	u64 *last;

	if (id >= SIM_MSGS || !sent[id].order ||
	    info->sender.node != sent[id].node + 1 ||
	    info->sender.port != sent[id].port || info->len != sent[id].len) {
		sim_violation("V3",
			      "best-effort message %llu at port %u of node %u "
			      "is not what was sent",
			      id, s->port, s->node->index);
		return;
	}
	last = &s->lossy[!!info->dst_port][sent[id].node];
	if (sent[id].order <= *last)
		sim_violation("V3",
			      "best-effort message %llu comes twice, or too "
			      "late, at port %u of node %u",
			      id, s->port, s->node->index);
	*last = sent[id].order;
	stamp = sent_in(s, id);
	if (!s->client && (memcmp(&info->vid, view, sizeof(*view)) ||
			   (stamp && memcmp(&info->vid, stamp, sizeof(*view)))))
		sim_violation("V4",
			      "best-effort message %llu of view %llu.%llu at "
			      "port %u of node %u in view %llu.%llu",
			      id, info->vid.epoch, info->vid.seq, s->port,
			      s->node->index, view->epoch, view->seq);
}
