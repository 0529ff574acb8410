// SPDX-License-Identifier: GPL-2.0
/* The step fuzzer's clock, and a network with the constant latency FUZZ_LATENCY_NS. */
#include "wire/packet.h"
#include "host/host.h"
#include "step.h"

struct datagram {
	struct list_head link;
	u64 at;
	struct fuzz_host *to;
	u32 path;
	struct gpe_shim_buf *buf;
};

/**
 * struct loss - a rule that drops or delays datagrams to one node
 * @type: packet type to match; 0: any
 * @n: remaining matches
 * @overtaken: delay them until the end of the next net_run() instead of
 *	dropping them
 */
struct loss {
	u8 type;
	u32 n;
	bool overtaken;
};

static struct {
	struct list_head flight;	/* in order of arrival */
	struct list_head held;
	u8 link[FUZZ_NODES][FUZZ_NODES]; /* enum fuzz_link */
	struct loss loss[FUZZ_NODES];
} net;

static u8 type_of(const struct gpe_shim_buf *buf)
{
	return ((const struct gpe_w_head *)buf->data)->type;
}

static bool link_loses(u8 link, u32 network, const struct gpe_shim_buf *buf)
{
	return link == FUZZ_LOSES_ALL ||
	       (link == FUZZ_LOSES_LARGE && buf->len > GPE_PMTU_MIN) ||
	       (link == FUZZ_LOSES_DATA && type_of(buf) == GPE_PK_DATA) ||
	       (link == FUZZ_LOSES_NETWORK_0 && !network);
}

static void send_one(struct fuzz_host *from, struct fuzz_host *to, u32 network,
		     struct gpe_shim_buf *buf)
{
	struct loss *loss = &net.loss[to->index];
	bool hit = loss->n && (!loss->type || loss->type == type_of(buf));
	struct datagram *d;

	loss->n -= hit;
	if ((hit && !loss->overtaken) ||
	    link_loses(net.link[from->index][to->index], network, buf))
		return;
	d = malloc(sizeof(*d));
	d->at = world.now + FUZZ_LATENCY_NS;
	d->to = to;
	d->path = network * FUZZ_NODES + from->index;
	d->buf = from == world.evil ? tamper(to, buf) : buf;
	if (d->buf == buf)
		gpe_buf_get(buf);
	list_add_tail(&d->link, hit ? &net.held : &net.flight);
}

static void transmit(struct fuzz_host *from, u64 paths,
		     struct gpe_shim_buf *buf)
{
	u32 networks = world.setup & FUZZ_TWO_NETWORKS ? 2 : 1, network, i;

	for (network = 0; network < networks; network++)
		for (i = 0; i < world.n; i++)
			if (paths >> (network * FUZZ_NODES + i) & 1 &&
			    i != from->index)
				send_one(from, &world.host[i], network, buf);
}

static void datagram_free(struct datagram *d)
{
	gpe_buf_put(d->buf);
	free(d);
}

static struct datagram *first_in_flight(void)
{
	return list_first_entry_or_null(&net.flight, struct datagram, link);
}

/* Deliver @d as the head of a run, and drop what the engine has taken with it. */
static bool arrive_run(const struct datagram *d)
{
	struct gpe_shim_buf *bufs[HOST_GRO_MAX] = { d->buf };
	struct datagram *run[HOST_GRO_MAX], *next;
	u32 n = 1;

	if (!(world.setup & FUZZ_GRO) || !host_may_merge(d->buf, d->buf))
		return false;
	list_for_each_entry(next, &net.flight, link) {
		if (next->to != d->to || next->path != d->path)
			continue;
		if (n == HOST_GRO_MAX || next->at > world.now ||
		    !host_may_merge(d->buf, next->buf))
			break;
		run[n] = next;
		bufs[n++] = next->buf;
	}
	if (n == 1 || !(d->to->paths >> d->path & 1))
		return false;
	for (n = fuzz_run(d->to, d->path, bufs, n); --n;) {
		list_del(&run[n]->link);
		datagram_free(run[n]);
	}
	return true;
}

/* Deliver the first datagram in flight, and those that GRO would merge with it. */
static void arrive(void)
{
	struct datagram *d, *next;
	bool follows;

	do {
		d = first_in_flight();
		list_del(&d->link);
		next = first_in_flight();
		follows = (world.setup & FUZZ_GRO) && next &&
			  next->to == d->to && next->at <= world.now;
		if (d->to->paused_until <= world.now && !arrive_run(d))
			fuzz_packet(d->to, d->path, d->buf, follows);
		datagram_free(d);
	} while (follows && !list_empty(&net.flight) &&
		 first_in_flight()->at <= world.now);
}

/* Return the node with the earliest timer before *@at and update *@at, or NULL. */
static struct fuzz_host *next_timer(u64 *at)
{
	struct fuzz_host *first = NULL, *h;

	for (h = world.host; h < world.host + world.n; h++) {
		u64 due = gpe_next_deadline(h->engine);

		due = max(due, h->paused_until);
		if (due < *at) {
			*at = due;
			first = h;
		}
	}
	return first;
}

/* Run for @ns, or until @datagrams have arrived. */
void net_run(u64 ns, u32 datagrams)
{
	u64 until = world.now + ns;

	while (datagrams && !world_over()) {
		u64 at = list_empty(&net.flight) ? U64_MAX :
						   first_in_flight()->at;
		struct fuzz_host *h = next_timer(&at);

		world.now = clamp(at, world.now, until);
		if (at > until)
			break;
		if (h) {
			fuzz_tick(h);
		} else {
			arrive();
			datagrams--;
		}
	}
	list_splice_init(&net.held, &net.flight);
}

void net_link(u32 from, u32 to, u8 loses)
{
	net.link[from][to] = loses;
}

void net_lose(const struct fuzz_host *to, u8 type, u32 n, bool overtaken)
{
	net.loss[to->index] = (struct loss){ type, n, overtaken };
}

void net_open(void)
{
	memset(&net, 0, sizeof(net));
	INIT_LIST_HEAD(&net.flight);
	INIT_LIST_HEAD(&net.held);
	world.transmit = transmit;
}

void net_close(void)
{
	struct datagram *d, *next;

	list_splice_init(&net.held, &net.flight);
	list_for_each_entry_safe(d, next, &net.flight, link)
		datagram_free(d);
}
