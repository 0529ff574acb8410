// SPDX-License-Identifier: GPL-2.0
/* The simulator's event loop, and its network with delay, loss and other faults. */
#include "wire/packet.h"
#include "sim.h"

struct sim_event {
	u64 when;
	u64 nr;		/* breaks ties deterministically */
	enum sim_ev_type type;
	u32 node;
	u32 path;
	struct gpe_shim_buf *buf;
};

enum { HELD = 256 };

/* Ring of the latest packets that a scenario has held back. */
static struct {
	u32 from;
	u32 path;
	struct gpe_shim_buf *buf;
} held[HELD];
static u32 n_held;

static struct sim_event *heap;
static u32 heap_n, heap_size;
static u64 heap_nr;

static bool before(const struct sim_event *a, const struct sim_event *b)
{
	/* Branch-free, because the result is unpredictable. */
	return a->when < b->when + (a->nr < b->nr);
}

void sim_schedule(u64 when, enum sim_ev_type type, u32 node, u32 path,
		  struct gpe_shim_buf *buf)
{
	struct sim_event ev = { when, heap_nr++, type, node, path, buf };
	u32 i = heap_n++;

	if (heap_n > heap_size) {
		heap_size = heap_size ? 2 * heap_size : 1024;
		heap = realloc(heap, heap_size * sizeof(*heap));
		if (!heap)
			abort();
	}
	while (i && before(&ev, &heap[(i - 1) / 2])) {
		heap[i] = heap[(i - 1) / 2];
		i = (i - 1) / 2;
	}
	heap[i] = ev;
}

static struct sim_event pop(void)
{
	struct sim_event top = heap[0], last = heap[--heap_n];
	u32 i = 0, c;

	while ((c = 2 * i + 1) < heap_n) {
		if (c + 1 < heap_n)
			c += before(&heap[c + 1], &heap[c]);
		if (!before(&heap[c], &last))
			break;
		heap[i] = heap[c];
		i = c;
	}
	heap[i] = last;
	return top;
}

/*
 * Postpone an event of a paused node to the end of the pause. Drop a packet
 * instead if the node is suspended.
 */
static void defer(struct sim_node *n, const struct sim_event *ev)
{
	if (ev->type == SIM_EV_PACKET && n->drop_paused) {
		gpe_buf_put(ev->buf);
		return;
	}
	if (ev->type == SIM_EV_TICK && ev->when == n->tick_at)
		n->tick_at = n->paused_until;
	sim_schedule(n->paused_until, ev->type, ev->node, ev->path, ev->buf);
}

static void dispatch(struct sim_node *n, const struct sim_event *ev)
{
	switch (ev->type) {
	case SIM_EV_PACKET:
		sim_node_packet(n, ev->path, ev->buf);
		break;
	case SIM_EV_TICK:
		if (n->engine && ev->when == n->tick_at)
			sim_node_tick(n);
		break;
	case SIM_EV_WORK:
		sim_work(n, ev->path);
		break;
	case SIM_EV_WAKE:
		sim_wake(n);
		break;
	case SIM_EV_START:
		if (!n->engine)
			sim_node_start(n);
		break;
	case SIM_EV_FAULT:
		sim_fault();
		break;
	case SIM_EV_UNDO:
		sim_undo(n, ev->path);
		break;
	}
}

/* Run the next event, if it is due by @until. Return false if there is none. */
bool sim_next(u64 until)
{
	struct sim_event ev;
	struct sim_node *n;

	if (!heap_n || heap[0].when > until) {
		S.now = until;
		return false;
	}
	ev = pop();
	n = &S.node[ev.node];
	if (ev.type < SIM_EV_FAULT && n->paused_until > ev.when) {
		defer(n, &ev);
		return true;
	}
	S.now = ev.when;
	dispatch(n, &ev);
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
	while (heap_n) {
		struct sim_event ev = pop();

		if (ev.buf)
			gpe_buf_put(ev.buf);
	}
	free(heap);
	heap = NULL;
	heap_size = 0;
	heap_nr = 0;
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

static struct gpe_shim_buf *datagram(const struct gpe_act_send *send)
{
	struct gpe_shim_buf *buf = gpe_shim_buf_new(send->len);
	u32 i, at = send->hdr_len;

	buf->sent_ns = S.now;
	memcpy(buf->data, send->hdr, send->hdr_len);
	for (i = 0; i < send->n_segs; i++) {
		struct gpe_shim_buf *from = send->segs[i].buf;

		memcpy(buf->data + at, from->data + send->segs[i].off,
		       send->segs[i].len);
		at += send->segs[i].len;
	}
	memset(buf->data + at, 0, send->pad);
	return buf;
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
	u64 ns = l->delay + sim_draw(&n->rng, 200000);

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

	gpe_buf_get(buf);
	sim_schedule(S.now + wait + latency(from, &S.link[from->index][to]),
		     SIM_EV_PACKET, to,
		     sim_path(from->index, sim_path_network(path)), buf);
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
	return l->drop_types >> buf->data[3] & 1 &&
	       sim_node_chance(from, l->drop_rate);
}

/* Return true if the link's policer, a token bucket for DATA, drops this packet. */
static bool policed(struct sim_link *l, const struct gpe_shim_buf *buf)
{
	u64 paid_at;

	if (!l->rate || buf->data[3] != GPE_PK_DATA)
		return false;
	paid_at = max(l->full_at, S.now) + buf->len * SIM_S / l->rate;
	if (paid_at > S.now + l->burst * SIM_S / l->rate) {
		l->policed++;
		return true;
	}
	l->full_at = paid_at;
	return false;
}

static void send_to(struct sim_node *from, u32 path, struct gpe_shim_buf *buf)
{
	u32 to = sim_path_node(path);
	struct sim_link *l = &S.link[from->index][to];
	u64 off = S.nic_down[sim_path_network(path)];
	enum sim_tap tap = SIM_PASS;
	int copies = 1;
	u64 wait;

	if (!queued(from, buf->len, &wait) || S.cut[from->index][to] ||
	    (off & (BIT_ULL(from->index) | BIT_ULL(to))) ||
	    (l->pmtu && min(buf->len, l->mtu) > l->pmtu) || policed(l, buf))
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
	copies += tap == SIM_DUPLICATE;
	while (copies--)
		arrive(from, path, wait, buf);
}

void sim_send(struct sim_node *from, const struct gpe_act_send *send)
{
	struct gpe_shim_buf *buf;
	u64 paths = send->mcast ? U64_MAX : send->paths;

	if (!from->bearer)
		return;
	buf = datagram(send);
	for (; paths; paths &= paths - 1) {
		u32 path = __ffs64(paths);

		/* Multicast is not looped back. */
		if (sim_path_network(path) < S.n_networks &&
		    !(send->mcast && sim_path_node(path) == from->index))
			send_to(from, path, buf);
	}
	gpe_buf_put(buf);
}
