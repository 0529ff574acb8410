// SPDX-License-Identifier: GPL-2.0
/*
 * Checks best-effort messages, which the history checker does not cover. Any of
 * them may be lost. A delivered one was sent by the sender that it names (V3),
 * arrives once and in order (V3, V5), and in its sending view (V4). In a datagram
 * group, that is any view that lists the sender. Any view suits a client's message.
 */
#include "base/epoch.h"
#include "base/msg.h"
#include "sim.h"

/*
 * Per message id:
 * @order: serial number of the send attempt; 0 if the message is not best
 *	effort
 * @vid: the sending view that the engine has reported
 * @vid_at: for a multi-destination send, the node of the last destination, else
 *	0. @vid then applies only to that node; see struct gpe_ev_submit.
 */
static struct {
	u64 order;
	u32 group;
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
	sent[id].group = s->group;
	sent[id].node = s->node->index;
	sent[id].port = s->base.port;
	sent[id].len = s->submit.len;
	memset(&sent[id].vid, 0, sizeof(sent[id].vid));
}

u64 lossy_serial(void)
{
	return orders;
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
	/* A local delivery may precede the return from the send. */
	if (!sent[id].vid.epoch)
		return NULL;
	if (sent[id].vid_at && sim_index(sent[id].vid_at) != s->node->index)
		return NULL;
	return &sent[id].vid;
}

/* Return true if the member @s may read message @id in @view. */
static bool view_permits(const struct sim_sock *s,
			 const struct gpe_msg_info *info, u64 id,
			 const struct gpe_view *view)
{
	const struct gpe_vid *stamp = sent_in(s, id);

	if (gpe_vid_cmp(&info->vid, &view->id))
		return false;
	/* Members do not see clients come; check/departure.c covers their end. */
	if (info->client)
		return true;
	if (!dgram_enabled(s->group))
		return !stamp || !gpe_vid_cmp(&info->vid, stamp);
	return gpe_participant_find(view, &info->sender) < view->n;
}

void lossy_check(struct sim_sock *s, const struct gpe_msg_info *info, u64 id,
		 const struct gpe_view *view)
{
	u64 *last;

	if (id >= SIM_MSGS || !sent[id].order || sent[id].group != s->group ||
	    sim_index(info->sender.node) != sent[id].node ||
	    info->sender.port != sent[id].port || info->len != sent[id].len) {
		sim_violation("V3",
			      "best-effort message %llu at port %u of node %u "
			      "differs from what was sent",
			      id, s->base.port, s->node->index);
		return;
	}
	last = &s->lossy_last[!!info->dst_port][sent[id].node];
	if (sent[id].order <= *last)
		sim_violation("V3",
			      "best-effort message %llu is duplicated or "
			      "reordered at port %u of node %u",
			      id, s->base.port, s->node->index);
	*last = sent[id].order;
	if (!s->base.client && !view_permits(s, info, id, view))
		sim_violation("V4",
			      "best-effort message %llu of view %llu.%llu at "
			      "port %u of node %u in view %llu.%llu",
			      id, info->vid.epoch, info->vid.seq, s->base.port,
			      s->node->index, view->id.epoch, view->id.seq);
}
