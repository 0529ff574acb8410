// SPDX-License-Identifier: GPL-2.0
/*
 * The property "datagram": a socket of a datagram group is never suspended or
 * blocked, always reads its own multicasts, and reaches all members once the faults
 * have ended. check/lossy.c checks what it may read.
 */
#include "sim.h"

enum { PROBES = 40 };

bool dgram_enabled(u32 group)
{
	return S.dgrams && group % 2 == 0;
}

void dgram_violation(const struct sim_sock *s, const char *what)
{
	S.at_group = s->group + 1;
	sim_violation("datagram", "n%u-%u %s", s->node->index + 1, s->base.port,
		      what);
}

static bool is_reading(const struct sim_sock *s)
{
	return dgram_enabled(s->group) && s->base.attached && !s->base.closed;
}

/* The history checker accepts a rejoin only from a member that was suspended. */
void dgram_observe(struct sim_node *n, const struct gpe_node_info *info)
{
	struct sim_sock *s;

	if (info->inc == n->lease_inc &&
	    (info->epoch == n->last_epoch || info->prev_epoch))
		return;
	for (s = n->sock; s < n->sock + S.n_socks; s++)
		if (is_reading(s) && !check_is_suspended(s->member))
			check_suspended(s->member);
}

void dgram_sent(const struct sim_sock *before, const struct sim_sock *s,
		const struct gpe_ev_submit *sub)
{
	if (!dgram_enabled(before->group) || !before->had_view)
		return;
	if (sub->ret == -EAGAIN)
		dgram_violation(before, "is blocked");
	if (!sub->ret && !sub->unicast && !sub->dsts && !s->base.client &&
	    is_reading(before) && is_reading(s) && !s->node->nomem &&
	    s->n_read == before->n_read)
		dgram_violation(s, "misses its own multicast");
}

static bool is_member(const struct sim_sock *s)
{
	return is_reading(s) && !s->base.client && !s->closing;
}

/* Return true if a member lacks all multicasts from the node of @s after @since. */
static bool is_unheard(const struct sim_sock *s, u64 since)
{
	const struct sim_node *n;
	const struct sim_sock *r;

	for (n = S.node; n < S.node + S.n_nodes; n++)
		for (r = n->sock; n->host.engine && r < n->sock + S.n_socks;
		     r++)
			if (is_member(r) && r->group == s->group &&
			    r->lossy_last[0][s->node->index] <= since)
				return true;
	return false;
}

const struct sim_sock *dgram_probe(void)
{
	const struct sim_sock *unheard = NULL;
	u64 since = lossy_serial();
	struct sim_node *n;
	struct sim_sock *s;
	u32 tries;

	for (tries = 0; S.dgrams && tries < PROBES && !S.failed; tries++) {
		unheard = NULL;
		for (n = S.node; n < S.node + S.n_nodes; n++) {
			for (s = n->sock;
			     n->host.engine && s < n->sock + S.n_socks; s++) {
				if (!is_member(s) || !is_unheard(s, since))
					continue;
				unheard = s;
				sim_multicast(s, GPE_LOSSY, 8);
			}
		}
		if (!unheard)
			break;
		sim_run(S.now + 50 * SIM_MS + S.rtt_ns);
	}
	return S.n_msgs < SIM_MSGS ? unheard : NULL;
}
