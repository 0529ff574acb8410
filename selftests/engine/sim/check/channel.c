// SPDX-License-Identifier: GPL-2.0
/*
 * The programs that write and read the bytes of state transfers. A state has a
 * header with the donor's checksum and the length, and then a pattern that
 * follows from the checksum. The recipient checks every byte (V12).
 *
 * The programs have no timeouts, and after -EAGAIN they wait for GPE_ACT_CHAN.
 * So a lost abort or wake-up leaves a member without state, which violates V11.
 * Like a forked child, a donor's program outlives its member.
 */
#include "sim.h"

enum {
	HEADER = 16,
	/* Bytes that a program moves in one round. */
	ROUND_BYTES = 200000,
};

/**
 * struct sim_chan - a program with one end of a channel
 * @next: in sim_node.chans
 * @id: the end
 * @sock: the member's socket; reused for another port once the member is gone
 * @header: checksum and length of the state
 * @done: bytes written or read
 * @window: blocks; see GPE_CHAN_WINDOW
 * @declines: the donor has no state, and closes its end at once
 * @accepted: GPE_CHAN_ACCEPT has succeeded
 * @blocked: waits for GPE_ACT_CHAN
 */
struct sim_chan {
	struct sim_chan *next;
	struct gpe_chan_id id;
	struct sim_sock *sock;
	u8 header[HEADER];
	u64 done;
	u32 window;
	bool declines;
	bool accepted;
	bool blocked;
};

static u64 sum_of(const struct sim_chan *c)
{
	return get_unaligned_be64(c->header);
}

static u64 len_of(const struct sim_chan *c)
{
	return get_unaligned_be64(c->header + 8);
}

/* Return the state from offset @at on, and limit *@n to its contiguous bytes. */
static u8 *state_at(struct sim_chan *c, u64 at, u32 *n)
{
	*n = min_t(u64, *n,
		   at < HEADER ? HEADER - at : GPE_MSG_MAX - at % GPE_MSG_MAX);
	return at < HEADER ? c->header + at :
			     (u8 *)sim_payload(sum_of(c)) + at % GPE_MSG_MAX;
}

/* Most states are tiny. A few exceed the credit, unless round trips are long. */
static u64 draw_len(struct sim_node *n)
{
	if (S.state_len)
		return S.state_len;
	if (S.rtt_ns > 20 * SIM_MS || sim_node_chance(n, 900))
		return HEADER + sim_draw(&n->rng, 3000);
	return HEADER +
	       sim_draw(&n->rng, sim_node_chance(n, 30) ? 1500000 : 100000);
}

static struct sim_chan *chan_new(struct sim_sock *s,
				 const struct gpe_xfer_rec *rec, bool donor)
{
	struct sim_chan *c = calloc(1, sizeof(*c));

	if (!c)
		abort();
	c->id = gpe_chan_id_of(rec, donor);
	c->sock = s;
	c->window = GPE_CHAN_BLOCKS;
	c->next = s->node->chans;
	s->node->chans = c;
	return c;
}

void chan_donate(struct sim_sock *s, const struct gpe_xfer_rec *rec,
		 bool has_state)
{
	struct sim_chan *c = chan_new(s, rec, true);

	c->declines = !has_state;
	put_unaligned_be64(s->xfer.sum, c->header);
	put_unaligned_be64(draw_len(s->node), c->header + 8);
}

void chan_receive(struct sim_sock *s, const struct gpe_xfer_rec *rec)
{
	chan_new(s, rec, false);
}

void chan_wake(void *cookie)
{
	((struct sim_chan *)cookie)->blocked = false;
}

static int chan_op(struct sim_node *n, struct sim_chan *c, enum gpe_chan_op op,
		   void **ptr, u32 len)
{
	struct gpe_event ev = { .type = GPE_EV_CHAN,
				.chan = { c->id, op, len, *ptr } };

	sim_node_step(n, &ev);
	*ptr = ev.chan.ptr;
	return ev.chan.ret;
}

/* Write a chunk. Return its length, 0 if all is written, or a negative errno. */
static int write_chunk(struct sim_node *n, struct sim_chan *c, u32 avail)
{
	u32 len = min_t(u64, avail, len_of(c) - c->done), at, part;
	struct gpe_shim_buf *buf;
	int ret;

	if (!len)
		return 0;
	if (sim_node_chance(n, 300))
		len = 1 + sim_draw(&n->rng, len);
	buf = gpe_shim_buf_new(len);
	for (at = 0; at < len; at += part) {
		const u8 *from;

		part = len - at;
		from = state_at(c, c->done + at, &part);
		memcpy(buf->data + at, from, part);
	}
	ret = chan_op(n, c, GPE_CHAN_WRITE, &(void *){ buf }, len);
	gpe_buf_put(buf);
	c->done += max(ret, 0);
	return ret;
}

static void check_bytes(struct sim_node *n, struct sim_chan *c, const u8 *p,
			u32 len)
{
	u32 part;

	for (; len; len -= part, p += part, c->done += part) {
		u8 *expected;

		part = len;
		expected = state_at(c, c->done, &part);
		if (c->done < HEADER)
			memcpy(expected, p, part);
		else if (c->done + part > len_of(c) ||
			 memcmp(expected, p, part))
			sim_violation("V12",
				      "n%u-%u reads a wrong state at byte %llu",
				      n->index + 1, c->id.port, c->done);
	}
}

/* Read a chunk. Return its length, 0 at the end, or a negative errno. */
static int read_chunk(struct sim_node *n, struct sim_chan *c)
{
	void *rec = NULL, *buf;
	int ret = chan_op(n, c, GPE_CHAN_READ, &rec, 0);
	u32 off, len;

	if (!ret && (c->done < HEADER || c->done != len_of(c)))
		sim_violation("V12",
			      "n%u-%u reads the end of its state after %llu of "
			      "%llu bytes",
			      n->index + 1, c->id.port, c->done, len_of(c));
	if (ret <= 0)
		return ret;
	if (gpe_msg_payload(rec, &buf, &off, &len))
		check_bytes(n, c, ((struct gpe_shim_buf *)buf)->data + off,
			    len);
	sim_node_free_rec(n, rec);
	return ret;
}

/* Like the module, double the window of @c if the path needs more. */
static void autotune(struct sim_node *n, struct sim_chan *c)
{
	void *ptr = NULL;

	if (chan_op(n, c, GPE_CHAN_WINDOW, &ptr, c->window) <= (int)c->window)
		return;

	c->window *= 2;
	S.grown_bytes = max(S.grown_bytes, c->window * GPE_CHAN_BLOCK);
	chan_op(n, c, GPE_CHAN_WINDOW, &ptr, c->window);
}

/* Move bytes for one round. Return 0 at the end, -EAGAIN to go on, or an errno. */
static int move_bytes(struct sim_node *n, struct sim_chan *c)
{
	u64 until = c->done + ROUND_BYTES;
	int ret = 1;

	if (S.autotune && !c->blocked)
		autotune(n, c);

	while (ret > 0 && c->done < until && !c->blocked && !S.failed) {
		ret = gpe_chan_poll(n->host.engine, &c->id);
		c->blocked = !ret;
		if (c->id.donor && c->done == len_of(c))
			return min(ret, 0);
		if (ret > 0)
			ret = c->id.donor ? write_chunk(n, c, ret) :
					    read_chunk(n, c);
	}
	return ret > 0 || c->blocked || ret == -ENOMEM ? -EAGAIN : ret;
}

/* Return true if the member of the recipient @c still waits for this transfer. */
static bool is_awaited(const struct sim_chan *c)
{
	const struct sim_sock *s = c->sock;

	return s->base.bound && s->base.port == c->id.port &&
	       s->xfer.receiving &&
	       !memcmp(&s->xfer.vid, &c->id.vid, sizeof(c->id.vid));
}

/* Run the program @c for one round. Return true if it has ended. */
static bool chan_run(struct sim_node *n, struct sim_chan *c)
{
	void *ptr = c;
	int ret = 0;

	/* After a leave, the engine must abort the recipient's end by itself. */
	if (!c->id.donor && c->sock->base.port != c->id.port && !c->accepted)
		return true;
	if (c->declines || (S.faults && sim_node_chance(n, 20)) ||
	    (!c->id.donor && c->sock->base.port == c->id.port &&
	     !is_awaited(c)))
		ret = -ECANCELED;
	if (!ret && !c->accepted)
		ret = chan_op(n, c, GPE_CHAN_ACCEPT, &ptr, 0);
	c->accepted |= !ret;
	ret = ret ?: move_bytes(n, c);
	if (ret == -EAGAIN)
		return false;
	ret = chan_op(n, c, c->id.donor && !ret ? GPE_CHAN_END : GPE_CHAN_CLOSE, &ptr, 0) ?:
		      ret;
	sim_trace("n%u-%u: state %s after %llu bytes: %s", n->index + 1,
		  c->id.port, c->id.donor ? "written" : "read", c->done,
		  strerror(-ret));
	S.chans_aborted += ret == -ECONNRESET;
	S.chans_completed += !ret && !c->id.donor;
	if (!c->id.donor && is_awaited(c) && !c->sock->closing && !S.failed)
		xfer_received(c->sock, !ret, sum_of(c));
	return true;
}

void chan_work(struct sim_node *n)
{
	struct sim_chan *c = n->chans, *next;

	/* Steps may start further programs. */
	for (n->chans = NULL; c; c = next) {
		next = c->next;
		if (!S.failed && sim_node_chance(n, 700) && chan_run(n, c)) {
			free(c);
			continue;
		}
		c->next = n->chans;
		n->chans = c;
	}
}

u64 chan_progress(const struct sim_node *n)
{
	const struct sim_chan *c;
	u64 sum = 0;

	for (c = n->chans; c; c = c->next)
		sum += c->done;
	return sum;
}

struct gpe_chan_id *chan_ids(const struct sim_node *n, u32 *count)
{
	struct gpe_chan_id *ids = NULL;
	const struct sim_chan *c;

	*count = 0;
	for (c = n->chans; c; c = c->next) {
		ids = sim_grow(ids, *count, sizeof(*ids));
		ids[(*count)++] = c->id;
	}
	return ids;
}

void chan_crash(struct sim_node *n)
{
	struct sim_chan *c;

	while ((c = n->chans)) {
		n->chans = c->next;
		free(c);
	}
}
