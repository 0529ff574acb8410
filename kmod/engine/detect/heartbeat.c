// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The failure detector: heartbeats, probes, silence, and the doubt of a node
 * that has not run itself.
 *
 * States of a path, as this node sees it:
 *
 *               beat of a new (id, inc)            1.5 heartbeats silent
 *   [unknown] ------------------------> [up] <----------------------> [probed]
 *       ^                                 ^  any packet                    |
 *       | peer removed                    |                                |
 *       |                                 | any packet     detection time  |
 *       +---------------- [left] <--------+------ [suspected] <------------+
 *                  goodbye, or another          silent
 *                  incarnation on the path
 *                  answers a probe
 *
 * [left] is final: that incarnation never comes back. A [suspected] node is
 * [up] again as soon as it is heard. If a ballot has begun meanwhile, the node
 * may still be in the next view, provided that it promises.
 *
 * Safety never depends on the detector, which is of the class "eventually
 * perfect" at best (Chandra and Toueg, Unreliable failure detectors for
 * reliable distributed systems, JACM 1996). Each heartbeat lists the nodes that
 * its sender hears. So a link that works in one direction only can be told from
 * a dead node.
 *
 * Doubt: a guest that was stopped may wake up in an epoch that has ended
 * meanwhile. So it sends probes, and delivers nothing until a quorum has
 * answered. Only answers to probes sent after it woke count; the time that has
 * passed proves nothing (Gray and Cheriton, Leases, SOSP 1989). A doubt lasts
 * until it is resolved, also into the next epoch. A node that is in no epoch
 * can be in doubt as well: the view that it is about to enter may be over.
 *
 * A probe carries the time when it was sent, combined with a secret. So any
 * number of probes may be on their way, and none has to be remembered.
 */
#include "detect/heartbeat.h"
#include "base/epoch.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/control.h"
#include "wire/packet.h"
#include "detect/discovery.h"
#include "detect/flap.h"
#include "detect/multihome.h"
#include "detect/lease.h"
#include "detect/pmtu.h"
#include "detect/path.h"
#include "detect/timeout.h"
#include "detect/failover.h"

/*
 * A node that was silent for this many detection times is not probed any more.
 * It still gets heartbeats.
 */
#define GPE_PROBE_ROUNDS 20
/* Heartbeats for each probe that measures the round trip to a node that is up. */
#define GPE_RTT_EVERY 10

static u64 gpe_probe_gap(const struct gpe_node *node)
{
	return div_u64(node->run.cfg.detect_ns, 15);
}

void gpe_detect_epoch(struct gpe_node *node)
{
	struct gpe_detect *det = node->detect;
	u32 i;

	det->silent = GPE_SET_NONE;
	det->gone = GPE_SET_NONE;
	det->bye = GPE_SET_NONE;
	det->answers = GPE_SET_NONE;
	det->floor_ns = node->run.now;
	gpe_seats_refresh(node);
	/* These sets hold ranks of the epoch before. */
	node->turned = GPE_SET_NONE;
	node->run.still = GPE_SET_NONE;
	for (i = 0; i < node->paths_end; i++) {
		struct gpe_path *p = &node->path[i];

		if (p->used && node->run.ep.epoch)
			gpe_flap_account(node, p);
		if (p->used && p->bye && p->seat != GPE_NO_PATH)
			gpe_set_add(&det->bye, p->seat);
	}
	gpe_lease_reset(node);
	node->run.doubt |= det->doubt_on;
	det->doubt_on = false;
	/* No doubt if the epoch cannot have ended without this node. */
	if (node->run.ep.n <= 1 ||
	    gpe_epoch_held(&node->run.ep, gpe_set_of(node->run.ep.self)))
		node->run.doubt = false;
	gpe_detect_restart(node);
}

void gpe_detect_restart(struct gpe_node *node)
{
	struct gpe_detect *det = node->detect;

	if (!node->n_bearers && node->run.ep.n <= 1) {
		gpe_timer_cancel(&node->run, &det->beat_tm);
		gpe_timer_cancel(&node->run, &det->check_tm);
		return;
	}
	gpe_timer_set(&node->run, &det->beat_tm, node->run.now);
	gpe_timer_sooner(&node->run, &det->check_tm, node->run.now);
}

void gpe_detect_tell(struct gpe_node *node)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++)
		if (node->path[i].used && node->path[i].up)
			node->detect->beat_due |= BIT_ULL(i);
}

/* ---- packets that come in ---- */

static bool gpe_drop(struct gpe_node *node, enum gpe_counter c)
{
	gpe_count(&node->run, c);
	return false;
}

/* Stream packets count only if they are about our epoch, from a node in it. */
static bool gpe_heard_data(struct gpe_node *node, struct gpe_pkt *pkt)
{
	const struct gpe_path *p = &node->path[pkt->path];

	if (pkt->epoch > node->run.ep.epoch)
		node->run.heard |= GPE_HEARD_LATER;
	if (p->seat >= node->run.ep.n || gpe_other_epoch(&node->run, pkt))
		return gpe_drop(node, GPE_CNT_DROP_EPOCH);
	return true;
}

bool gpe_detect_heard(struct gpe_node *node, struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];
	bool known = p->id == pkt->src && p->inc == pkt->src_inc && !p->bye;

	if (pkt->src == node->run.cfg.id && pkt->src_inc == node->run.inc) {
		if (!gpe_kin_own(node, pkt))
			node->detect->probe_due |= BIT_ULL(pkt->path);
		return gpe_drop(node, GPE_CNT_DROP_SELF);
	}
	if (!pkt->src || !pkt->src_inc || pkt->epoch >= GPE_EPOCH_TOP)
		return gpe_drop(node, GPE_CNT_DROP_MALFORMED);
	if (pkt->dst_inc && pkt->dst_inc != node->run.inc)
		return gpe_drop(node, GPE_CNT_DROP_INC);
	if (!node->n_bearers)
		return gpe_drop(node, GPE_CNT_DROP_STATE);
	/*
	 * HELLO is sent by multicast. It does not prove that packets to this
	 * node alone arrive.
	 */
	if (pkt->type == GPE_PK_HELLO) {
		gpe_find_again(node, pkt->path);
		return gpe_drop(node, GPE_CNT_DROP_STATE);
	}
	if (known)
		p->heard_ns = node->run.now;
	if (known && gpe_pkt_is_trial(pkt))
		return true;
	if (pkt->type == GPE_PK_BEAT || pkt->type == GPE_PK_PROBE ||
	    pkt->type == GPE_PK_REFUSE)
		return true;
	if (!known)
		return gpe_drop(node, GPE_CNT_DROP_INC);
	if (pkt->type >= GPE_PK_DATA)
		return gpe_heard_data(node, pkt);
	return true;
}

/*
 * Notes whether the sender hears us, and which of the nodes behind our paths it
 * hears.
 */
static void gpe_beat_heard(struct gpe_node *node, struct gpe_path *p,
			   const struct gpe_pkt_beat *beat)
{
	u32 i;

	p->hears = 0;
	p->hears_me = false;
	for (i = 0; i < beat->n; i++) {
		u32 id = beat->heard[i].id;
		u64 inc = beat->heard[i].inc;

		if (id == node->run.cfg.id && inc == node->run.inc)
			p->hears_me = !p->lame;
		p->hears |= gpe_paths_to(node, id, inc);
	}
}

/*
 * An answer to a probe that this node has sent in doubt. A node that has
 * promised a ballot does not prove that the epoch is still open, so its answer
 * does not count. It does count if this node is wedged itself: then it delivers
 * nothing anyway. But such answers say nothing about the next epoch, so the
 * doubt begins again there (@doubt_on).
 */
static void gpe_doubt_answer(struct gpe_node *node, struct gpe_pkt *pkt,
			     u64 sent)
{
	struct gpe_detect *det = node->detect;
	const struct gpe_path *p = &node->path[pkt->path];
	struct gpe_set have;

	if (!node->run.doubt || sent < det->doubt_ns ||
	    p->seat >= node->run.ep.n || pkt->epoch != node->run.ep.epoch)
		return;
	if (pkt->beat.state != GPE_ST_NORMAL &&
	    node->run.state == GPE_ST_NORMAL)
		return;
	gpe_set_add(&det->answers, p->seat);
	have = det->answers;
	gpe_set_add(&have, node->run.ep.self);
	if (!gpe_epoch_held(&node->run.ep, have))
		return;
	node->run.doubt = false;
	det->doubt_on = node->run.state != GPE_ST_NORMAL;
	if (node->run.state == GPE_ST_NORMAL)
		node->why = "";
	node->act_node = true;
	node->run.heard |= GPE_HEARD_AWAKE;
}

static void gpe_beat_answer(struct gpe_node *node, struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];
	u64 sent = pkt->beat.nonce ^ p->salt;

	if (sent > node->run.now || node->run.now - sent > 60000 * GPE_MS)
		return;
	gpe_mtu_answer(node, p, sent);
	sent &= ~1ULL;
	gpe_rtt_answer(node, p, sent);
	if ((pkt->beat.flags & GPE_BF_WORD) && pkt->epoch == node->run.ep.epoch)
		gpe_lease_answer(node, p, sent);
	gpe_doubt_answer(node, pkt, sent);
}

/*
 * Epoch numbers follow the wall clock, so a number from far in the future is
 * damaged or forged. If one node believed it, it would spread to all, and use
 * up the numbers that later epochs need. If clocks really are wrong by years,
 * the leader of a ballot learns the highest number from the promises, and from
 * the newcomers that it admits.
 */
static void gpe_epoch_heard(struct gpe_node *node, u64 epoch)
{
	if (epoch <= gpe_wall(node) + GPE_EPOCH_AHEAD)
		node->max_epoch = max(node->max_epoch, epoch);
}

/*
 * Counts by how much a heartbeat is late. The buckets double, from 64 us.
 * Answers to probes are not counted, since they are not due at any time.
 */
static void gpe_beat_late(struct gpe_node *node, struct gpe_path *p)
{
	u64 due = p->beat_ns + node->run.cfg.heartbeat_ns;
	u64 late = node->run.now > due ? div_u64(node->run.now - due, 1000) : 0;
	u32 bucket = fls64(late >> 6);

	if (p->beat_ns)
		gpe_count(&node->run,
			  GPE_CNT_BEAT_64US +
				  min_t(u32, bucket, GPE_BEAT_LATE_N - 1));
	p->beat_ns = node->run.now;
}

static void gpe_beat_rx(struct gpe_node *node, struct gpe_pkt *pkt)
{
	const struct gpe_pkt_beat *beat = &pkt->beat;
	struct gpe_path *p = &node->path[pkt->path];

	if (!gpe_path_identify(node, pkt))
		return;
	p->heard_ns = node->run.now;
	p->state = beat->state;
	p->rank = beat->rank;
	p->flags = beat->flags;
	p->votes = beat->votes;
	p->expected = beat->expected;
	p->view_votes = beat->view_votes;
	p->late_ns = beat->late_ms * GPE_MS;
	p->slow_ns = beat->slow_ms * GPE_MS;
	memcpy(p->host, beat->host, sizeof(p->host));
	p->beat_epoch = pkt->epoch;
	p->max_epoch = max(beat->max_epoch, pkt->epoch);
	gpe_epoch_heard(node, p->max_epoch);
	gpe_path_up(node, pkt->path, true);
	gpe_seats_refresh(node);
	gpe_beat_heard(node, p, beat);
	if (p->state != GPE_ST_FRESH || !p->hears_me)
		p->fresh_ns = 0;
	else if (!p->fresh_ns)
		p->fresh_ns = node->run.now;
	if (beat->nonce)
		gpe_beat_answer(node, pkt);
	else
		gpe_beat_late(node, p);
	/*
	 * This node has no lease now. The sender may have entered the epoch
	 * only after our last probe, which it could not answer with its word
	 * then. So probe it again.
	 */
	if (!beat->nonce && node->run.now >= node->run.lease_ns &&
	    gpe_lease_asks(node, p))
		node->detect->probe_due |= BIT_ULL(pkt->path);
	if (p->seat < node->run.ep.n)
		gpe_set_del(&node->detect->silent, p->seat);
	node->run.heard |= GPE_HEARD_BEAT | GPE_HEARD_CHANGE;
}

static void gpe_goodbye_rx(struct gpe_node *node, struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];

	p->bye = true;
	gpe_path_up(node, pkt->path, false);
	if (p->seat < node->run.ep.n)
		gpe_set_add(&node->detect->bye, p->seat);
	node->run.heard |= GPE_HEARD_CHANGE;
}

/* Another node says that this one's id is in use. */
static void gpe_refused(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	if (pkt->src == node->run.cfg.id)
		gpe_path_twin(node, pkt);
	if (node->run.state == GPE_ST_FRESH)
		node->run.heard |= GPE_HEARD_REFUSED;
}

void gpe_detect_rx(struct gpe_node *node, struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];

	switch (pkt->type) {
	case GPE_PK_BEAT:
		gpe_beat_rx(node, pkt);
		break;
	case GPE_PK_PROBE:
		p->echo_nonce = pkt->beat.nonce;
		p->ask = pkt->beat.ask;
		node->detect->echo_due |= BIT_ULL(pkt->path);
		break;
	case GPE_PK_GOODBYE:
		gpe_goodbye_rx(node, pkt);
		break;
	default:
		/* REFUSE counts only if it names this very incarnation. */
		if (pkt->dst_inc == node->run.inc)
			gpe_refused(node, pkt);
		break;
	}
}

/* ---- silent nodes, and timers ---- */

static u64 gpe_path_silence(const struct gpe_node *node,
			    const struct gpe_path *p)
{
	return node->run.now - max(p->heard_ns, node->detect->floor_ns);
}

static void gpe_ranks_check(struct gpe_node *node)
{
	struct gpe_detect *det = node->detect;
	struct gpe_set alive = gpe_set_of(node->run.ep.self), silent;
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (p->used && p->seat < node->run.ep.n && !p->bye &&
		    gpe_path_silence(node, p) <= gpe_silence_most(node, p))
			gpe_set_add(&alive, p->seat);
	}
	if (gpe_ways_late(node))
		gpe_seats_refresh(node);
	/*
	 * A rank may have no path yet. Give it the detection time to be found,
	 * too.
	 */
	if (node->run.now - det->floor_ns <= node->run.cfg.detect_ns)
		alive = gpe_all(&node->run.ep);
	silent = gpe_set_minus(gpe_all(&node->run.ep), alive);
	node->run.counters[GPE_CNT_SUSPICIONS] +=
		gpe_set_count(gpe_set_minus(silent, det->silent));
	det->silent = silent;
}

static void gpe_check(struct gpe_node *node)
{
	struct gpe_detect *det = node->detect;
	bool busy = node->run.doubt;
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		struct gpe_path *p = &node->path[i];
		u64 silence = gpe_path_silence(node, p);

		if (!p->used || !p->id || p->bye)
			continue;
		if (silence > gpe_silence_most(node, p))
			gpe_path_up(node, i, false);
		if (node->run.doubt && p->seat < node->run.ep.n)
			det->probe_due |= BIT_ULL(i);
		if (2 * silence < 3 * node->run.cfg.heartbeat_ns ||
		    silence > GPE_PROBE_ROUNDS * node->run.cfg.detect_ns)
			continue;
		det->probe_due |= BIT_ULL(i);
		busy = true;
	}
	det->probe_due |= gpe_lease_check(node, &busy);
	gpe_ranks_check(node);
	gpe_slow_look(node);
	gpe_find_check(node);
	node->run.heard |= GPE_HEARD_CHANGE;
	gpe_timer_sooner(
		&node->run, &det->check_tm,
		node->run.now +
			(busy ? gpe_probe_gap(node) :
				div_u64(node->run.cfg.heartbeat_ns, 2)));
}

void gpe_detect_timer(struct gpe_node *node, struct gpe_timer *tm)
{
	struct gpe_detect *det = node->detect;
	u32 i;

	if (node->run.state == GPE_ST_STOPPED)
		return;
	if (tm->kind == GPE_TM_CHECK) {
		gpe_check(node);
		return;
	}
	gpe_timer_set(&node->run, &det->beat_tm,
		      node->run.now + node->run.cfg.heartbeat_ns);
	if (!node->n_bearers)
		return;
	det->beats++;
	gpe_find_beat(node);
	gpe_mtu_beat(node);
	gpe_way_beat(node);
	/*
	 * Send a small probe with each full-size one. If only the small one is
	 * answered, the path drops large datagrams.
	 */
	det->probe_due |= node->big_due;
	for (i = 0; i < node->paths_end; i++) {
		if (!node->path[i].used)
			continue;
		det->beat_due |= BIT_ULL(i);
		if (node->path[i].up && (det->beats % GPE_RTT_EVERY == 0 ||
					 gpe_rtt_unsure(node, &node->path[i])))
			det->probe_due |= BIT_ULL(i);
	}
}

/* ---- pauses of this node ---- */

bool gpe_detect_ran(struct gpe_node *node)
{
	u64 gap = node->run.now - node->last_run;
	/*
	 * gpe_check() runs at least this often. A longer gap means that we were
	 * late.
	 */
	u64 idle = div_u64(node->run.cfg.heartbeat_ns, 2);

	node->last_run = node->run.now;
	if (gap <= idle || !node->n_bearers)
		return true;
	gpe_late_note(node, gap - idle);
	return gap <= div_u64(node->run.cfg.detect_ns, 2);
}

void gpe_detect_paused(struct gpe_node *node, bool voted)
{
	struct gpe_detect *det = node->detect;
	u64 half = div_u64(node->run.cfg.detect_ns, 2), now = node->run.now;

	/*
	 * If nothing can be decided without this node, its epoch has not ended,
	 * unless it had voted. A node that has voted, or is in no epoch, may
	 * find a decision waiting, and the view that it would enter may be
	 * over. So that node has to ask.
	 */
	if (node->run.ep.n &&
	    gpe_epoch_held(&node->run.ep, gpe_set_of(node->run.ep.self)) &&
	    !voted)
		return;
	gpe_count(&node->run, GPE_CNT_DOUBTS);
	/*
	 * All nodes seem to have been silent during the pause, since the
	 * packets that came meanwhile have yet to be read. Allow half a
	 * detection time for that.
	 */
	det->floor_ns = max(det->floor_ns, now - half);
	node->run.doubt = true;
	if (node->run.state == GPE_ST_NORMAL)
		node->why = "has not run: asks whether its epoch is open";
	node->act_node = true;
	/* Small probes carry even times, and are compared with this. */
	det->doubt_ns = now & ~1ULL;
	det->answers = GPE_SET_NONE;
	gpe_timer_set(&node->run, &det->check_tm, now);
	gpe_timer_set(&node->run, &det->beat_tm, now);
}

/* ---- packets that go out ---- */

static void gpe_beat_fill(struct gpe_node *node)
{
	struct gpe_pkt_beat *beat = &node->detect->beat;
	u32 i;

	beat->max_epoch = max(node->max_epoch, node->run.ep.epoch);
	beat->nonce = 0;
	beat->votes = node->run.cfg.votes;
	beat->expected = gpe_expected(node);
	beat->view_votes = gpe_votes(&node->run.ep, gpe_all(&node->run.ep));
	beat->state = node->run.state;
	beat->rank = node->run.ep.epoch ? node->run.ep.self : 0;
	beat->flags = (node->quorate ? GPE_BF_QUORATE : 0) |
		      (node->left ? GPE_BF_LEFT : 0) |
		      (gpe_moving(&node->run) ? 0 : GPE_BF_HOLDS);
	beat->late_ms =
		min_t(u64, div_u64(gpe_late_worst(node), GPE_MS), U16_MAX);
	beat->slow_ms = div_u64(node->slow_own_ns, GPE_MS);
	memcpy(beat->host, node->run.cfg.host, sizeof(beat->host));
	beat->n = 0;
	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (!p->used || !p->up || p->lame ||
		    gpe_path_silence(node, p) > gpe_silence_most(node, p))
			continue;
		beat->heard[beat->n].id = p->id;
		beat->heard[beat->n++].inc = p->inc;
	}
}

static bool gpe_beat_send(struct gpe_node *node, u64 paths, u64 nonce)
{
	struct gpe_pkt_beat *beat = &node->detect->beat;
	u8 *p = gpe_send_begin(&node->run, paths, GPE_HDR_MAX);
	u32 len;

	if (!p)
		return false;
	beat->nonce = nonce;
	beat->flags &= ~GPE_BF_WORD;
	if (nonce && gpe_word_give(node, &node->path[__ffs64(paths)]))
		beat->flags |= GPE_BF_WORD;
	len = gpe_wire_open(&node->run, p, GPE_PK_BEAT, 0);
	len += gpe_control_beat(p + len, beat);
	gpe_wire_close(p, len);
	gpe_send_end(&node->run, len);
	return true;
}

static bool gpe_small_send(struct gpe_node *node, u32 path,
			   enum gpe_pkt_type type, u64 dst_inc)
{
	const struct gpe_path *to = &node->path[path];
	u8 *p = gpe_send_begin(&node->run, BIT_ULL(path),
			       GPE_WIRE_HDR + GPE_PROBE_LEN);
	u32 len;

	if (!p)
		return false;
	len = gpe_wire_open(&node->run, p, type, dst_inc);
	if (type == GPE_PK_PROBE)
		len += gpe_control_probe(
			p + len, (node->run.now & ~1ULL) ^ to->salt,
			gpe_lease_asks(node, to) ? GPE_PROBE_ASK : 0);
	else
		len += gpe_control_refuse(p + len, to->refuse_why);
	gpe_wire_close(p, len);
	gpe_send_end(&node->run, len);
	return true;
}

/*
 * The incarnation that a probe or a refusal is addressed to. It depends on why
 * the packet is due.
 */
static u64 gpe_small_dst(const struct gpe_node *node, const u64 *due, u32 path)
{
	if (due == &node->detect->new_due)
		return node->path[path].new_inc;
	if (due == &node->detect->refuse_due)
		return node->path[path].refuse_inc;
	return node->path[path].inc;
}

/* Sends one kind of packet, path by path. False: the output is full. */
static bool gpe_pump_each(struct gpe_node *node, u64 *due,
			  enum gpe_pkt_type type)
{
	while (*due) {
		u32 path = __ffs64(*due);
		bool sent;

		if (type == GPE_PK_BEAT)
			sent = gpe_beat_send(node, BIT_ULL(path),
					     node->path[path].echo_nonce);
		else
			sent = gpe_small_send(node, path, type,
					      gpe_small_dst(node, due, path));
		if (!sent)
			return false;
		*due &= *due - 1;
	}
	return true;
}

void gpe_detect_pump(struct gpe_node *node)
{
	struct gpe_detect *det = node->detect;

	if (!node->n_bearers || node->run.state == GPE_ST_STOPPED) {
		det->beat_due = 0;
		det->probe_due = 0;
		det->echo_due = 0;
		det->refuse_due = 0;
		det->new_due = 0;
		return;
	}
	if (!(det->beat_due | det->echo_due | det->probe_due | det->refuse_due |
	      det->new_due))
		return;
	gpe_beat_fill(node);
	if (det->beat_due) {
		if (!gpe_beat_send(node, det->beat_due, 0))
			return;
		det->beat_due = 0;
	}
	if (gpe_pump_each(node, &det->echo_due, GPE_PK_BEAT) &&
	    gpe_pump_each(node, &det->probe_due, GPE_PK_PROBE) &&
	    gpe_pump_each(node, &det->new_due, GPE_PK_PROBE))
		gpe_pump_each(node, &det->refuse_due, GPE_PK_REFUSE);
}

/* ---- configuration ---- */

void gpe_detect_peer(struct gpe_node *node, const struct gpe_ev_peer *ev,
		     bool add)
{
	struct gpe_detect *det = node->detect;
	struct gpe_path *p;

	if (ev->path >= GPE_PATHS_MAX)
		return;
	p = &node->path[ev->path];
	if (!add && p->used) {
		u64 keep = ~BIT_ULL(ev->path);
		u32 i;

		/*
		 * The address was removed from our settings. That is no reason
		 * to suspect its node: only silence is.
		 */
		gpe_kin_part(node, ev->path);
		det->word_ns = max(det->word_ns, p->word_ns);
		memset(p, 0, sizeof(*p));
		det->beat_due &= keep;
		det->probe_due &= keep;
		det->echo_due &= keep;
		det->refuse_due &= keep;
		det->new_due &= keep;
		node->act_peers &= keep;
		node->act_lost &= keep;
		node->act_narrow &= keep;
		node->big_due &= keep;
		node->trial_due &= keep;
		node->confirm_due &= keep;
		for (i = 0; i < node->paths_end; i++)
			node->path[i].hears &= keep;
	}
	if (add && !p->used) {
		memset(p, 0, sizeof(*p));
		p->used = true;
		p->seat = GPE_NO_PATH;
		p->salt = gpe_random64(&node->run);
		p->added_ns = node->run.now;
		p->hello_ns = node->run.now;
		node->paths_end = max_t(u32, node->paths_end, ev->path + 1);
	}
	if (add) {
		p->mtu = ev->mtu;
		p->found = ev->found;
		p->of = ev->of;
		p->cut = ev->cut;
	}
	gpe_mtu_frag(node);
	gpe_kin_count(node);
	gpe_seats_refresh(node);
	/*
	 * A discovered peer gets a heartbeat of its own; do not send one to
	 * everybody.
	 */
	if (!ev->found)
		gpe_detect_restart(node);
	else if (add)
		det->beat_due |= BIT_ULL(ev->path);
}

int gpe_detect_init(struct gpe_node *node)
{
	struct gpe_detect *det = gpe_alloc(sizeof(*det));

	node->path = gpe_alloc(GPE_PATHS_MAX * sizeof(node->path[0]));
	if (!det || !node->path) {
		gpe_free(node->path);
		gpe_free(det);
		return -ENOMEM;
	}
	gpe_timer_init(&det->beat_tm, GPE_TM_BEAT);
	gpe_timer_init(&det->check_tm, GPE_TM_CHECK);
	node->detect = det;
	return 0;
}

void gpe_detect_destroy(struct gpe_node *node)
{
	if (!node->detect)
		return;
	gpe_timer_cancel(&node->run, &node->detect->beat_tm);
	gpe_timer_cancel(&node->run, &node->detect->check_tm);
	gpe_free(node->path);
	gpe_free(node->detect);
	node->detect = NULL;
}
