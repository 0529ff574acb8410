// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
#include "detect/path.h"
#include "base/epoch.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "detect/heartbeat.h"
#include "detect/multihome.h"
#include "detect/pmtu.h"
#include "detect/timeout.h"
#include "detect/failover.h"

/* ---- which path leads to a node ---- */

u64 gpe_paths_to(const struct gpe_node *node, u32 id, u64 inc)
{
	u64 paths = node->detect->by_id[id % GPE_PATHS_MAX], left;

	for (left = paths; left; left &= left - 1) {
		const struct gpe_path *p = &node->path[__ffs64(left)];

		if (!p->used || p->id != id || p->inc != inc)
			paths &= ~BIT_ULL(__ffs64(left));
	}
	return paths;
}

static u8 gpe_paths_best(const struct gpe_node *node, u64 paths)
{
	u8 best = GPE_NO_PATH;

	for (; paths; paths &= paths - 1)
		if (best == GPE_NO_PATH ||
		    gpe_way_better(node, &node->path[__ffs64(paths)],
				   &node->path[best]))
			best = __ffs64(paths);
	return best;
}

u8 gpe_detect_path(const struct gpe_node *node, u32 id, u64 inc)
{
	return gpe_paths_best(node, gpe_paths_to(node, id, inc));
}

struct gpe_set gpe_detect_suspects(const struct gpe_node *node)
{
	const struct gpe_detect *det = node->detect;

	return gpe_set_or(gpe_set_or(det->silent, det->gone), det->bye);
}

struct gpe_set gpe_detect_byes(const struct gpe_node *node)
{
	return node->detect->bye;
}

void gpe_seats_refresh(struct gpe_node *node)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++)
		node->path[i].seat = GPE_NO_PATH;
	for (i = 0; i < node->run.ep.n; i++) {
		struct gpe_seat *seat = &node->run.ep.seat[i];
		u64 paths = gpe_paths_to(node, seat->id, seat->inc), left;
		u8 was = seat->path;

		for (left = paths; left; left &= left - 1)
			node->path[__ffs64(left)].seat = i;
		seat->path = i == node->run.ep.self ?
				     GPE_NO_PATH :
				     gpe_paths_best(node, paths);
		if (seat->path != was && was != GPE_NO_PATH &&
		    seat->path != GPE_NO_PATH)
			gpe_set_add(&node->turned, i);
		gpe_seat_times(node, i);
	}
}

/* ---- which node is behind a path ---- */

/*
 * Another incarnation has taken the place of the one at @p. If no other path
 * leads to the old one, it is gone for good.
 */
static void gpe_path_leave(struct gpe_node *node, struct gpe_path *p)
{
	u32 id = p->id;
	u64 inc = p->inc;
	u8 seat = p->seat;

	p->id = 0;
	p->inc = 0;
	if (seat == GPE_NO_PATH ||
	    gpe_detect_path(node, id, inc) != GPE_NO_PATH)
		return;
	if (!gpe_set_has(node->detect->gone, seat)) {
		gpe_set_add(&node->detect->gone, seat);
		gpe_count(&node->run, GPE_CNT_SUSPICIONS);
	}
}

/* Each heartbeat of such a node shows it again. */
static bool gpe_twin_seen(const struct gpe_node *node, const struct gpe_path *p)
{
	return node->run.now - p->twin_ns < 4 * node->run.cfg.heartbeat_ns;
}

void gpe_path_twin(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];

	if (p->twin_id != pkt->src || !gpe_twin_seen(node, p))
		p->twin_since = node->run.now;
	p->twin_id = pkt->src;
	p->twin_ns = node->run.now;
}

bool gpe_path_has_twin(const struct gpe_node *node, const struct gpe_path *p)
{
	return p->twin_id && gpe_twin_seen(node, p) &&
	       p->twin_ns - p->twin_since >
		       (GPE_PATIENCE + 1) * node->run.cfg.detect_ns;
}

static void gpe_refuse(struct gpe_node *node, struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];

	gpe_count(&node->run, GPE_CNT_DROP_DUP_ID);
	p->refuse_why = GPE_REFUSE_DUP_ID;
	p->refuse_inc = pkt->src_inc;
	gpe_path_twin(node, pkt);
	node->detect->refuse_due |= BIT_ULL(pkt->path);
}

static void gpe_path_reset(struct gpe_node *node, struct gpe_path *p)
{
	p->up = false;
	p->bye = false;
	p->hears_me = false;
	p->hears = 0;
	p->fresh_ns = 0;
	p->foreign_ns = 0;
	p->beat_ns = 0;
	p->beat_epoch = 0;
	p->max_epoch = 0;
	p->rtt_ns = 0;
	p->rtt_var_ns = 0;
	p->answered_ns = 0;
	p->pauses = 0;
	p->paused_ns = 0;
	p->late_ns = 0;
	p->slow_ns = 0;
	p->word_ns = 0;
	p->backed_ns = 0;
	p->salt = gpe_random64(&node->run);
}

/*
 * A heartbeat of an incarnation that is not known here may be a late packet,
 * from one that ended long ago. If it was believed, the living one would count
 * as dead. So a probe is sent to the new incarnation. Only an answer to that,
 * which no old packet can be, lets it take the path.
 */
static bool gpe_path_proved(struct gpe_node *node, struct gpe_path *p,
			    const struct gpe_pkt *pkt)
{
	u64 sent = pkt->beat.nonce ^ p->salt;

	if (pkt->beat.nonce && p->new_id == pkt->src &&
	    p->new_inc == pkt->src_inc && sent <= node->run.now &&
	    sent >= p->new_ns)
		return true;
	node->detect->new_due |= BIT_ULL(pkt->path);
	gpe_count(&node->run, GPE_CNT_DROP_INC);
	return false;
}

/*
 * May the sender of @pkt be the node at @p? If another node has its id, refuses
 * it.
 */
static bool gpe_path_free(struct gpe_node *node, struct gpe_path *p,
			  struct gpe_pkt *pkt)
{
	enum gpe_id_use use;

	if (p->new_id != pkt->src || p->new_inc != pkt->src_inc) {
		p->new_id = pkt->src;
		p->new_inc = pkt->src_inc;
		/* Small probes carry even times, and are compared with this. */
		p->new_ns = node->run.now & ~1ULL;
	}
	use = gpe_id_free(node, pkt);
	if (use == GPE_ID_TAKEN)
		gpe_refuse(node, pkt);
	else if (use == GPE_ID_WAIT)
		gpe_count(&node->run, GPE_CNT_DROP_INC);
	return use == GPE_ID_FREE && (!p->id || gpe_path_proved(node, p, pkt));
}

bool gpe_path_identify(struct gpe_node *node, struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];
	u64 *by_id = node->detect->by_id;
	u32 i;

	if (pkt->src == node->run.cfg.id) {
		/*
		 * Our own address: a late packet, from before we had this
		 * incarnation.
		 */
		if (p->own)
			return false;
		if (node->run.state == GPE_ST_FRESH)
			node->run.heard |= GPE_HEARD_REFUSED;
		gpe_refuse(node, pkt);
		return false;
	}
	if (p->id == pkt->src && p->inc == pkt->src_inc) {
		if (p->own)
			gpe_kin_learn(node, pkt->path);
		return !p->bye;
	}
	if (!gpe_path_free(node, p, pkt))
		return false;
	/* A node whose address was taken by another one may still run. */
	if (p->id != pkt->src)
		node->detect->word_ns = max(node->detect->word_ns, p->word_ns);
	if (p->id)
		gpe_path_leave(node, p);
	gpe_path_reset(node, p);
	p->id = pkt->src;
	p->inc = pkt->src_inc;
	for (i = 0; i < GPE_PATHS_MAX; i++)
		by_id[i] &= ~BIT_ULL(pkt->path);
	by_id[p->id % GPE_PATHS_MAX] |= BIT_ULL(pkt->path);
	gpe_kin_learn(node, pkt->path);
	node->detect->probe_due |= BIT_ULL(pkt->path);
	/* It does not know us yet. Do not let it wait for the next heartbeat. */
	node->detect->beat_due |= BIT_ULL(pkt->path);
	return true;
}

void gpe_path_up(struct gpe_node *node, u32 path, bool up)
{
	struct gpe_path *p = &node->path[path];

	if (p->up == up)
		return;
	p->up = up;
	gpe_mtu_up(node, p);
	if (!up) {
		/*
		 * Tell the others at once. As long as somebody hears a senior
		 * node, they wait for it to lead a ballot.
		 */
		if (p->seat < node->run.ep.n)
			gpe_detect_tell(node);
		p->hears_me = false;
		p->hears = 0;
		p->beat_ns = 0;
		p->fresh_ns = 0;
		p->foreign_ns = 0;
	}
	node->act_peers |= BIT_ULL(path);
}
