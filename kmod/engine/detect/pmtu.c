// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The host knows its routes, and learns by ICMP that a path is narrower. If
 * ICMP is filtered, or a switch drops packets that are too long for it,
 * heartbeats pass and messages never do. So each path is probed now and then
 * with a datagram of full size, as in Packetization Layer Path MTU Discovery
 * (RFC 8899). If only small ones arrive, the host is told to cut all datagrams
 * to GPE_MTU_BASE bytes, and if these are lost as well, to GPE_MTU_LEAST.
 *
 * Probes carry the time when they were sent: an odd number marks one of full
 * size, an even number a small one. A small probe goes with each one of full
 * size. If only the small one is answered, the size was the reason.
 */
#include "detect/pmtu.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/control.h"
#include "wire/packet.h"
#include "detect/path.h"
#include "detect/timeout.h"

void gpe_mtu_up(struct gpe_node *node, struct gpe_path *p)
{
	p->big_ok_ns = node->run.now;
	p->big_lost = 0;
}

void gpe_mtu_answer(struct gpe_node *node, struct gpe_path *p, u64 sent)
{
	if (sent & 1)
		gpe_mtu_up(node, p);
	else if (sent == p->big_ns)
		p->big_lost++;
}

u32 gpe_mtu_size(const struct gpe_path *p)
{
	return p->narrow ? p->narrow : p->mtu;
}

void gpe_mtu_narrow(struct gpe_node *node, struct gpe_path *p, u32 size)
{
	if (gpe_mtu_size(p) <= size)
		return;
	p->narrow = size;
	gpe_mtu_up(node, p);
	gpe_count(&node->run, GPE_CNT_NARROWED);
	node->act_narrow |= BIT_ULL(p - node->path);
}

/*
 * Does the path drop datagrams for their size? Where a stream stands still
 * (@still), fewer lost probes are enough to say so.
 */
static bool gpe_mtu_hole(const struct gpe_node *node, const struct gpe_path *p,
			 bool still)
{
	return still ? p->big_lost >= GPE_HOLE_STILL :
		       p->big_lost >= GPE_HOLE_PROBES &&
			       node->run.now - p->big_ok_ns > GPE_HOLE_NS;
}

void gpe_mtu_beat(struct gpe_node *node)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		struct gpe_path *p = &node->path[i];
		u32 size = gpe_mtu_size(p);
		bool still = p->still_ns &&
			     node->run.now - p->still_ns < 2 * GPE_RTO_MAX_NS;

		if (!p->used || !p->up || size <= GPE_MTU_LEAST ||
		    node->run.now - p->big_ns < gpe_path_wait(node, i))
			continue;
		if (!still && (size <= GPE_MTU_BASE ||
			       node->run.now - p->big_ok_ns < GPE_BIG_NS))
			continue;
		if (gpe_mtu_hole(node, p, still))
			gpe_mtu_narrow(node, p,
				       size > GPE_MTU_BASE ? GPE_MTU_BASE :
							     GPE_MTU_LEAST);
		else
			node->big_due |= BIT_ULL(i);
	}
}

static bool gpe_big_send(struct gpe_node *node, u32 path)
{
	struct gpe_path *to = &node->path[path];
	u8 *p = gpe_send_begin(&node->run, BIT_ULL(path),
			       GPE_WIRE_HDR + GPE_PROBE_LEN);
	struct gpe_act_send *send;
	u32 len;

	if (!p)
		return false;
	send = &node->run.out->act[node->run.out->n - 1].send;
	send->pad = min_t(u32, gpe_mtu_size(to), GPE_DGRAM_MAX) - GPE_WIRE_HDR -
		    GPE_PROBE_LEN;
	send->len = send->pad;
	len = gpe_wire_open(&node->run, p, GPE_PK_PROBE, to->inc);
	len += gpe_control_probe(p + len, (node->run.now | 1) ^ to->salt,
				 send->pad);
	gpe_wire_close(p, len);
	gpe_send_end(&node->run, len);
	to->big_ns = node->run.now & ~1ULL;
	return true;
}

void gpe_mtu_pump(struct gpe_node *node)
{
	if (!node->n_bearers || node->run.state == GPE_ST_STOPPED)
		node->big_due = 0;
	while (node->big_due && gpe_big_send(node, __ffs64(node->big_due)))
		node->big_due &= node->big_due - 1;
}

void gpe_mtu_frag(struct gpe_node *node)
{
	u32 i, mtu, frag = GPE_FRAG_MAX;

	for (i = 0; i < node->paths_end; i++) {
		if (!node->path[i].used)
			continue;
		mtu = node->path[i].mtu;
		frag = min_t(u32, frag, mtu - min_t(u32, mtu, GPE_FRAG_HDR));
	}
	node->run.frag_len = max_t(u32, frag, GPE_FRAG_MIN) & ~7U;
}
