// SPDX-License-Identifier: GPL-2.0
/* The simulator's event loop, and its network with delay, loss and other faults. */
#include "wire/packet.h"
#include "host/queue.h"
#include "sim.h"

enum { HELD = 256 };

/* Ring of the latest packets that a scenario has held back. */
static struct {
	u32 from;
	u32 path;
	struct gpe_shim_buf *buf;
} held[HELD];
static u32 n_held;

static struct host_queue events;

void sim_schedule(u64 when, enum sim_ev_type type, u32 node, u32 path,
		  struct gpe_shim_buf *buf)
{
	host_queue_add(&events, (struct host_event){ .at = when,
						     .type = type,
						     .node = node,
						     .path = path,
						     .buf = buf });
}

/*
 * Postpone an event of a paused node to the end of the pause. Drop a packet
 * instead if the node is suspended.
 */
static void defer(struct sim_node *n, const struct host_event *ev)
{
	if (ev->type == SIM_EV_PACKET && n->drop_paused) {
		gpe_buf_put(ev->buf);
		return;
	}
	if (ev->type == SIM_EV_TICK && ev->at == n->tick_at)
		n->tick_at = n->paused_until;
	sim_schedule(n->paused_until, ev->type, ev->node, ev->path, ev->buf);
}

/* Schedule a packet for the addresses of node @to, which a running copy shares. */
static void deliver(u64 at, u32 to, u32 path, struct gpe_shim_buf *buf)
{
	gpe_buf_get(buf);
	sim_schedule(at, SIM_EV_PACKET, to, path, buf);
	if (!snapshot_runs_for(to))
		return;
	gpe_buf_get(buf);
	sim_schedule(at, SIM_EV_PACKET, SIM_COPY, path, buf);
}

/* Pass the datagram of @ev to @n, with those that GRO merges behind it. */
static void receive(struct sim_node *n, const struct host_event *ev)
{
	struct gpe_shim_buf *bufs[HOST_GRO_MAX] = { ev->buf }, *buf;
	const struct host_event *next;
	u32 count = 1, len = ev->buf->len, off;

	while (S.gro && count < HOST_GRO_MAX &&
	       (next = host_queue_peek(&events)) && next->at == ev->at &&
	       next->type == ev->type && next->node == ev->node &&
	       next->path == ev->path && host_may_merge(ev->buf, next->buf))
		bufs[count++] = host_queue_pop(&events).buf;
	if (count == 1) {
		sim_node_packet(n, ev->path, ev->buf, 0, len);
		return;
	}
	buf = host_merge(bufs, count);
	while (--count)
		gpe_buf_put(bufs[count]);
	for (off = 0; off < buf->len && !S.failed;)
		off += sim_node_packet(n, ev->path, buf, off, len);
	gpe_buf_put(buf);
}

static void dispatch(struct sim_node *n, const struct host_event *ev)
{
	switch ((enum sim_ev_type)ev->type) {
	case SIM_EV_PACKET:
		if (ev->node != SIM_COPY || S.copy == SIM_COPY_RUNS)
			receive(n, ev);
		gpe_buf_put(ev->buf);
		break;
	case SIM_EV_TICK:
		if (n->host.engine && ev->at == n->tick_at)
			sim_node_tick(n);
		break;
	case SIM_EV_WORK:
		sim_work(n, ev->path);
		break;
	case SIM_EV_WAKE:
		sim_wake(n);
		break;
	case SIM_EV_START:
		if (!n->host.engine)
			sim_node_start(n);
		break;
	case SIM_EV_DISK:
		disk_finish_write(n, ev->path);
		break;
	case SIM_EV_HOLD:
		locks_wake(n);
		break;
	case SIM_EV_FAULT:
		sim_fault();
		break;
	case SIM_EV_UNDO:
		sim_undo(n, ev->path);
		break;
	case SIM_EV_OPERATOR:
		operator_turn();
		break;
	case SIM_EV_POWER:
		operator_cut_power(n);
		break;
	case SIM_EV_INJECT:
		if (!S.healed)
			deliver(S.now, ev->node, ev->path, ev->buf);
		gpe_buf_put(ev->buf);
		break;
	}
}

/* Run the next event, if it is due by @until. Return false if there is none. */
bool sim_next(u64 until)
{
	struct host_event ev;
	struct sim_node *n;

	if (!events.n || host_queue_peek(&events)->at > until) {
		S.now = until;
		return false;
	}
	ev = host_queue_pop(&events);
	n = &S.node[ev.node];
	slow_throttle(n, ev.at);
	if (ev.type < SIM_EV_FAULT && n->paused_until > ev.at) {
		defer(n, &ev);
		return true;
	}
	S.now = ev.at;
	dispatch(n, &ev);
	snapshot_poll();
	return true;
}

static void free_held(void)
{
	u32 i;

	for (i = 0; i < HELD; i++) {
		if (held[i].buf)
			gpe_buf_put(held[i].buf);
		held[i].buf = NULL;
	}
}

void sim_net_clear(void)
{
	free_held();
	n_held = 0;
	host_queue_free(&events);
}

/*
 * Return the number of the path to node @to over @network. All nodes use the
 * same numbers.
 */
u32 sim_path(u32 to, u32 network)
{
	return network * S.n_nodes + to;
}

u32 sim_path_node(u32 path)
{
	return path % S.n_nodes;
}

u32 sim_path_network(u32 path)
{
	return path / S.n_nodes;
}

/*
 * Return true if a datagram of @len bytes is lost: one of its IP fragments is
 * dropped, or a bit error makes the UDP checksum fail.
 */
static bool lost(struct sim_node *n, const struct sim_link *l, u32 len)
{
	u32 fragments = DIV_ROUND_UP(len, l->mtu);
	u32 corrupt = S.mix.corrupt * (len / 64 + 1);

	if (corrupt && sim_draw(&n->rng, 1000000) < corrupt)
		return true;
	while (fragments--)
		if (sim_node_chance(n, S.mix.loss) ||
		    sim_node_chance(n, l->loss))
			return true;
	return false;
}

/*
 * Add a packet to the sender's transmit queue, and store its queueing delay in
 * *@wait. Return false if the queue is full and drops the packet.
 */
static bool queued(struct sim_node *n, u32 len, u64 *wait)
{
	u64 ahead = n->busy_until > S.now ? n->busy_until - S.now : 0;

	*wait = 0;
	if (!S.rate)
		return true;
	if (ahead * S.rate / SIM_S > S.queue)
		return false;
	*wait = ahead + (len + 46) * SIM_S / S.rate;
	n->busy_until = S.now + *wait;
	return true;
}

/* Draw the one-way delay of each link, between 0.5 and 1.5 times @ns. */
void sim_delays(u64 ns)
{
	u32 a, b;

	S.rtt_ns = 0;
	for (a = 0; a < S.n_nodes; a++)
		for (b = 0; b < S.n_nodes; b++)
			S.link[a][b].delay = ns / 2 + sim_rand((u32)ns);
	for (a = 0; a < S.n_nodes; a++)
		for (b = 0; b < a; b++)
			S.rtt_ns = max(S.rtt_ns, (u64)S.link[a][b].delay +
							 S.link[b][a].delay);
}

static u64 latency(struct sim_node *n, const struct sim_link *l)
{
	u64 ns = l->delay + l->slow_ns + sim_draw(&n->rng, 200000 + l->jitter);

	if (S.faults && sim_node_chance(n, S.mix.reorder))
		ns += sim_draw(&n->rng, 20) * SIM_MS;
	if (S.faults && sim_node_chance(n, S.mix.stale))
		ns += sim_draw(&n->rng, 3000) * SIM_MS;
	return ns;
}

/* Schedule the arrival of @buf, which @from sends on @path after @wait ns. */
static void arrive(struct sim_node *from, u32 path, u64 wait,
		   struct gpe_shim_buf *buf)
{
	u32 to = sim_path_node(path);
	struct sim_link *l = &S.link[from->index][to];
	u64 at = S.now + wait + latency(from, l);

	if (S.faults && bulk_is(buf))
		at += S.bulk_delay;

	/* A GSO packet travels as a whole, less the datagrams that are lost. */
	if (S.gro && !wait && l->last_sent == S.now &&
	    l->last_len == buf->len && host_may_merge(buf, buf))
		at = l->last_at;
	l->last_sent = S.now;
	l->last_len = buf->len;
	l->last_at = at;
	deliver(at, to,
		address_of(sim_path(from->index, sim_path_network(path))), buf);
}

static void hold(u32 from, u32 path, struct gpe_shim_buf *buf)
{
	u32 i = n_held++ % HELD;

	if (held[i].buf)
		gpe_buf_put(held[i].buf);
	gpe_buf_get(buf);
	held[i].from = from;
	held[i].path = path;
	held[i].buf = buf;
}

/* Send the held packets, in their original order. */
void sim_release(void)
{
	u32 i;

	for (i = 0; i < HELD; i++) {
		u32 nr = (n_held + i) % HELD;

		if (held[nr].buf)
			arrive(&S.node[held[nr].from], held[nr].path, 0,
			       held[nr].buf);
	}
	free_held();
}

/* Return true if the link drops this packet because of its type. */
static bool type_dropped(struct sim_node *from, const struct sim_link *l,
			 const struct gpe_shim_buf *buf)
{
	return l->drop_types >> host_packet_type(buf) & 1 &&
	       sim_node_chance(from, l->drop_rate);
}

/* Return true if the link's policer, a token bucket for DATA, drops this packet. */
static bool policed(struct sim_link *l, const struct gpe_shim_buf *buf)
{
	u64 paid_at;

	if (!l->rate || host_packet_type(buf) != GPE_PK_DATA)
		return false;
	paid_at = max(l->full_at, S.now) + buf->len * SIM_S / l->rate;
	if (paid_at > S.now + l->burst * SIM_S / l->rate) {
		l->policed++;
		return true;
	}
	l->full_at = paid_at;
	return false;
}

/* Return the room in the queue of @port that is paid for but still occupied, as a time. */
static u64 paid_backlog(const struct sim_port *port)
{
	u64 unpaid = port->head_leaves_at - S.now;

	if (!port->stores_whole || S.now >= port->head_leaves_at)
		return 0;
	return port->head_cost - min(unpaid, port->head_cost);
}

/*
 * Pass a packet of @len bytes through @port, and add its queueing delay to
 * *@wait. Return false if the port drops the packet. In a fair queue, a packet
 * that is not @bulk waits only for its own class, and delays the other.
 */
static bool forwarded(struct sim_port *port, u32 len, bool bulk, u64 *wait)
{
	u64 *full_at = port->fair && !bulk ? &port->normal_full_at : &port->full_at;
	u64 cost, paid_at, allowed_at, delay, limit;

	if (!port->rate)
		return true;
	cost = (len + 46) * SIM_S / port->rate;
	paid_at = max(*full_at, S.now) + cost;
	allowed_at = S.now + port->burst * SIM_S / port->rate;
	delay = paid_at > allowed_at ? paid_at - allowed_at : 0;
	limit = port->queue * SIM_S / port->rate;
	if (port->counts_packets)
		limit += cost;
	if (delay + paid_backlog(port) > limit) {
		port->dropped++;
		return false;
	}
	if (S.now >= port->head_leaves_at || cost > port->head_cost) {
		port->head_leaves_at = S.now + delay;
		port->head_cost = cost;
	}
	port->passed++;
	port->bytes += len + 46;
	port->full_at = max(port->full_at, S.now) + cost;
	*full_at = paid_at;
	port->max_wait = max(port->max_wait, delay);
	*wait += delay;
	return true;
}

static void send_to(struct sim_node *from, u32 path, struct gpe_shim_buf *buf,
		    bool probe)
{
	u32 to = sim_path_node(path);
	struct sim_link *l = &S.link[from->index][to];
	u64 off = S.nic_down[sim_path_network(path)];
	u32 mtu = probe && l->unclamped ? l->unclamped : l->mtu;
	enum sim_tap tap = SIM_PASS;
	int copies = 1;
	u64 wait;

	version_check_packet(from, path, buf);
	if (S.no_relay && ((struct gpe_w_head *)buf->data)->hop)
		return;
	if (S.bulk_cut && bulk_is(buf))
		return;
	if (!S.healed && attack_intercept(from->index, path, buf))
		return;
	if (!queued(from, buf->len, &wait) ||
	    !forwarded(&from->slow.uplink, buf->len, false, &wait) ||
	    S.cut[from->index][to] ||
	    (off & (sim_bit(from->index) | sim_bit(to))) ||
	    (l->pmtu && min(buf->len, mtu) > l->pmtu) || policed(l, buf) ||
	    !forwarded(&S.node[to].port, buf->len, bulk_is(buf), &wait))
		return;
	if (S.tap)
		tap = S.tap(from->index, to, buf);
	if (tap == SIM_HOLD || tap == SIM_HOLD_COPY)
		hold(from->index, path, buf);
	if (tap == SIM_HOLD || tap == SIM_DROP)
		return;
	if (type_dropped(from, l, buf) || (S.faults && lost(from, l, buf->len)))
		return;
	if (S.faults && sim_node_chance(from, S.mix.dup))
		copies = 2;
	while (copies--)
		arrive(from, path, wait, buf);
}

/* Like the module, multicast a stream on the first network that has a link. */
static void multicast_stream(struct sim_node *from, struct gpe_shim_buf *buf)
{
	u32 network = 0, to;

	while (network + 1 < S.n_networks &&
	       S.nic_down[network] >> from->index & 1)
		network++;
	for (to = 0; to < S.n_nodes; to++)
		if (to != from->index && !(S.mcast_cut >> to & 1) &&
		    !sim_node_chance(from, S.mcast_loss))
			send_to(from, sim_path(to, network), buf, false);
}

void sim_send(struct sim_node *from, const struct gpe_act_send *send,
	      struct gpe_shim_buf *buf)
{
	u32 i;

	if (!from->bearer)
		return;
	buf->sent_ns = S.now;
	if (send->mcast && host_packet_type(buf) == GPE_PK_DATA) {
		multicast_stream(from, buf);
		return;
	}
	for (i = 0; i < (send->mcast ? S.n_nodes * S.n_networks : send->to.n);
	     i++) {
		u32 path = send->mcast ? i :
					 address_route(from, send->to.path[i], buf);

		if (path == GPE_PATHS_MAX)
			continue;
		if (!send->mcast && !bulk_port_passes(from, path, send, buf))
			continue;
		/* Multicast is not looped back. */
		if (sim_path_network(path) < S.n_networks &&
		    !(send->mcast && sim_path_node(path) == from->index))
			send_to(from, path, buf, send->pad && !send->n_segs);
	}
}
