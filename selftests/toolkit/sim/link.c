// SPDX-License-Identifier: GPL-2.0
/*
 * Slow links. The network is a star: each node has one link to a switch, with a queue in
 * each direction. A healthy link adds nothing to sim->latency_us. A slow one only delays
 * reliable traffic; the exclusion of a node whose link is too bad is sim_cut().
 */
#include "internal.h"

#define PACKET_BYTES 1400
#define HEADER_BYTES 100
/* The time to repair the first loss of a packet. It doubles with each further loss. */
#define RETRANSMIT_US (20 * MS)
#define RETRANSMIT_MAX_US (500 * MS)
/* How often a waiter that has no other notice looks whether the link was repaired. */
#define POLL_US (50 * MS)

bool link_is_slow(const struct node *node)
{
	const struct sim_link *link = &node->link;

	return link->delay_ms || link->kbit || link->loss || link->down_ms;
}

void sim_set_link(struct sim_node *pub, struct sim_link link)
{
	struct node *node = node_of(pub);

	SIM_CHECK(link.loss < 100 && (!link.down_ms || link.up_ms));
	TRACE("LINK of %s: %u ms, %u kbit/s, %u %% loss, %u ms down, %u ms up",
	      pub->name, link.delay_ms, link.kbit, link.loss, link.down_ms,
	      link.up_ms);
	node->link = link;
	node->link_changed = sim->now_us;
	node->link_busy[LINK_OUT] = 0;
	node->link_busy[LINK_IN] = 0;
	groups_kick();
}

/* Return the time that the retransmissions of @bytes take. They overlap. */
static uint64_t repair_time(const struct sim_link *link, size_t bytes)
{
	uint64_t longest = 0;

	for (size_t sent = 0; link->loss && sent <= bytes;
	     sent += PACKET_BYTES) {
		uint64_t timeout = RETRANSMIT_US, total = 0;

		while (sim_random(100) < link->loss) {
			total += timeout + 2 * link->delay_ms * MS;
			timeout = MIN(2 * timeout, RETRANSMIT_MAX_US);
		}
		longest = MAX(longest, total);
	}
	return longest;
}

/* Return the first time from @when on at which the link of @node is up. */
static uint64_t next_uptime(const struct node *node, uint64_t when)
{
	uint64_t down = node->link.down_ms * MS, phase;

	if (!down)
		return when;

	phase = (when - node->link_changed) % (down + node->link.up_ms * MS);
	return phase < down ? when + down - phase : when;
}

struct transit transit_begin(void)
{
	return (struct transit){ .sent = sim->now_us, .due = sim->now_us };
}

void transit_cross(struct transit *t, struct node *node,
		   enum link_direction direction, size_t bytes)
{
	const struct sim_link *link = &node->link;
	uint64_t *busy = &node->link_busy[direction];

	if (!link_is_slow(node))
		return;

	t->due = next_uptime(node, MAX(t->due, *busy));
	if (bytes && link->kbit) {
		t->due += (bytes + HEADER_BYTES) * 8 * MS / link->kbit;
		*busy = t->due;
	}
	t->due += link->delay_ms * MS + repair_time(link, bytes);
	t->links |= node_bit(node);
}

void transit_hop(struct transit *t, struct node *from, struct node *to,
		 size_t bytes)
{
	if (from == to)
		return;
	transit_cross(t, from, LINK_OUT, bytes);
	transit_cross(t, to, LINK_IN, bytes);
}

void transit_include_round_trip(struct transit *t, struct node *from,
				struct node *to, size_t bytes)
{
	struct transit trip = transit_begin();

	transit_hop(&trip, from, to, bytes);
	transit_hop(&trip, to, from, 0);
	t->due = MAX(t->due, trip.due);
	t->links |= trip.links;
}

bool transit_over(const struct transit *t)
{
	if (sim->now_us >= t->due)
		return true;

	/* What has queued up on a link arrives as soon as the link is changed. */
	for (int i = 0; i < sim->nodes; i++) {
		const struct node *node = &cluster.nodes[i];

		if (t->links & node_bit(node) && node->link_changed <= t->sent)
			return false;
	}
	return true;
}

uint64_t transit_next_check(const struct transit *t)
{
	return MIN(t->due, sim->now_us + POLL_US);
}
