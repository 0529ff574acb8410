// SPDX-License-Identifier: GPL-2.0
/* State transfers: the byte stream, its failures, and the recipient's held queue. */
#include "internal.h"

#define ACCEPT_US (GROUP_ACCEPT_MS * MS)
#define IDLE_US (30000 * MS)
#define RETRY_US (20 * MS)
#define WINDOW_MAX (1 << 20)
/* What one transit carries at most, so that a slow link makes steady progress. */
#define FLIGHT_MAX (64 << 10)

/**
 * struct transfer - a state transfer
 * @from: the donor
 * @to: the recipient
 * @out: the donor's end
 * @in: the recipient's end
 * @hint: the recipient's hint when the donor was chosen
 * @data: the snapshot
 * @written: bytes in @data
 * @size: bytes allocated
 * @sent: bytes that have arrived, or are in @flight
 * @arrived: bytes that the recipient can read
 * @flight: the passage of the bytes between @arrived and @sent
 * @landing: ends @flight
 * @read: bytes that the recipient has read
 * @window: how far the donor may be ahead
 * @fail_in: if not 0, the number of calls until an injected failure
 * @complete: the recipient has read the end, so the donor no longer matters
 * @failed: all further calls fail
 * @progress: when either end last did something
 * @watchdog: enforces the deadlines, and notices cuts
 * @retry: has the group look at the recipient's next request
 * @link: in @transfers, until the transfer has failed or was confirmed
 */
struct transfer {
	struct peer *from;
	struct peer *to;
	struct kit_xfer out;
	struct kit_xfer in;
	uint8_t hint[GROUP_HINT_LEN];
	uint8_t *data;
	size_t written;
	size_t size;
	size_t sent;
	size_t arrived;
	struct transit flight;
	struct event landing;
	size_t read;
	size_t window;
	int fail_in;
	bool complete;
	bool failed;
	uint64_t progress;
	struct event watchdog;
	struct event retry;
	TAILQ_ENTRY(transfer) link;
};

static TAILQ_HEAD(, transfer) transfers;
bool xfer_fail_next;

void xfers_reset(void)
{
	TAILQ_INIT(&transfers);
	xfer_fail_next = false;
}

void sim_fail_xfer(void)
{
	xfer_fail_next = true;
}

static void notify(struct transfer *t)
{
	t->progress = sim->now_us;
	proc_notify(t->out.sock->proc);
	proc_notify(t->in.sock->proc);
}

static void fail(struct transfer *t)
{
	if (t->failed || t->in.finished)
		return;
	TRACE("the transfer to %s fails", t->in.sock->node->pub.name);
	t->failed = true;
	TAILQ_REMOVE(&transfers, t, link);
	notify(t);
}

/* End the hold of a failed transfer, and discard what needs the snapshot. */
static void discard_held(struct transfer *t)
{
	struct kit_sock *s = t->in.sock;
	struct record *rec;

	if (s->held == t)
		s->held = NULL;
	if (s->receiving == t) {
		s->receiving = NULL;
		s->holding = LACKING;
	}
	FOREACH_SAFE(rec, &s->queue, link)
	{
		if (rec->type == REC_MESSAGE && rec->transfer == t) {
			queue_remove(s, rec);
			send_decline(s, rec->msg);
		}
	}
	notify(t);
}

static void retry(void *arg)
{
	group_kick(arg);
}

/* The recipient's program has noticed a failure, so the state is requested again. */
static int give_up(struct transfer *t, int err)
{
	fail(t);
	discard_held(t);
	if (t->to->transfer == t) {
		t->to->transfer = NULL;
		t->to->holding = LACKING;
		t->to->retry_at = sim->now_us + sim_random(RETRY_US);
		event_at(&t->retry, t->to->retry_at, retry, t->in.sock->group);
		group_kick(t->in.sock->group);
	}
	return err;
}

static bool connected(const struct transfer *t)
{
	const struct sim_node *a = &t->out.sock->node->pub;
	const struct sim_node *b = &t->in.sock->node->pub;

	return a == b || (a->up && b->up && !a->cut && !b->cut &&
			  t->from->addr.inc == t->out.sock->node->inc);
}

static void watch(void *arg)
{
	struct transfer *t = arg;
	uint64_t limit = t->in.accepted && t->out.accepted ? IDLE_US :
							     ACCEPT_US;
	bool late = sim->now_us - t->progress >= limit;

	if (t->complete || t->in.closed || t->in.sock->closed)
		return;
	if (late || !connected(t))
		fail(t);
	if (late && t->in.sock->held == t)
		discard_held(t);
	else
		event_at(&t->watchdog, sim->now_us + DETECT_US, watch, t);
}

struct transfer *xfer_new(struct peer *donor, struct peer *recipient)
{
	struct transfer *t = NEW(struct transfer, donor, recipient);

	t->out = (struct kit_xfer){ t, donor->sock, true };
	t->in = (struct kit_xfer){ t, recipient->sock };
	memcpy(t->hint, recipient->sock->config.state.hint, sizeof(t->hint));
	t->window = sim_one_in(2) ? WINDOW_MAX : 4096;
	t->fail_in = xfer_fail_next ? random_between(1, 4) : 0;
	xfer_fail_next = false;
	t->progress = sim->now_us;
	TAILQ_INSERT_TAIL(&transfers, t, link);
	event_at(&t->watchdog, sim->now_us + DETECT_US, watch, t);
	if (donor->sock->closed || donor->sock->error)
		fail(t);
	return t;
}

struct peer *xfer_donor(const struct transfer *t)
{
	return t->from;
}

const uint8_t *xfer_offer(struct kit_sock *s, struct transfer *t, bool donor)
{
	struct kit_xfer *x = donor ? &t->out : &t->in, *old;

	if (!donor) {
		TAILQ_FOREACH(old, &s->offers, link)
			fail(old->transfer);
		TAILQ_INIT(&s->offers);
		s->held = t;
	}
	TAILQ_INSERT_TAIL(&s->offers, x, link);
	t->progress = sim->now_us;
	return t->hint;
}

void xfers_abort(struct kit_sock *s, bool excluded)
{
	struct transfer *t;

	FOREACH_SAFE(t, &transfers, link)
	if (t->in.sock == s || (t->out.sock == s && !t->complete &&
				(excluded || !t->out.accepted)))
		fail(t);
}

/* Move the bytes that the donor has written over the links. */
static void carry(void *arg)
{
	struct transfer *t = arg;

	while (!t->failed && t->arrived < t->written) {
		if (t->sent == t->arrived) {
			t->sent = MIN(t->written, t->arrived + FLIGHT_MAX);
			t->flight = transit_begin();
			transit_hop(&t->flight, t->out.sock->node,
				    t->in.sock->node, t->sent - t->arrived);
		}
		if (!transit_over(&t->flight)) {
			/* A transport opens its window on a path with delay. */
			t->window = WINDOW_MAX;
			event_at(&t->landing, transit_next_check(&t->flight),
				 carry, t);
			return;
		}
		t->arrived = t->sent;
		notify(t);
	}
}

bool xfer_ready(const struct kit_xfer *x)
{
	const struct transfer *t = x->transfer;

	if (t->failed || t->complete)
		return true;
	if (x->donor)
		return t->in.accepted && t->written - t->read < t->window;
	if (!connected(t))
		return false;
	return t->read < t->arrived ||
	       (t->out.finished && t->read == t->written);
}

int kit_xfer_accept(struct gsock_loop *loop, struct kit_sock *s, bool donor,
		    void (*ready)(void *arg), void *arg, struct kit_xfer **xfer)
{
	struct kit_xfer *x = TAILQ_FIRST(&s->offers);

	sock_check(s);
	if (!x)
		return -EINVAL;
	if (x->donor != donor)
		run_bug("kit_xfer_accept() gets a transfer of the other role");
	TAILQ_REMOVE(&s->offers, x, link);
	if (x->transfer->failed)
		return donor ? -ECONNABORTED :
			       give_up(x->transfer, -ECONNABORTED);
	x->accepted = true;
	x->ready = ready;
	x->arg = arg;
	TAILQ_INSERT_TAIL(&loop->xfers, x, link);
	notify(x->transfer);
	*xfer = x;
	return 0;
}

static void check(const struct kit_xfer *x)
{
	if (x->closed || x->sock->proc != current)
		run_bug("a transfer is used after its close, or elsewhere");
}

/* Begin a call on @x. Return 0, or its error. */
static int begin(struct kit_xfer *x, bool last)
{
	struct transfer *t = x->transfer;

	check(x);
	proc_point(SIM_AT_XFER);
	if (t->fail_in && (!--t->fail_in || last))
		fail(t);
	if (!t->failed)
		return 0;
	return x->donor ? -ECONNRESET : give_up(t, -ECONNRESET);
}

ssize_t kit_xfer_io(struct kit_xfer *x, void *data, size_t len)
{
	struct transfer *t = x->transfer;
	int err = begin(x, false);

	if (err || !xfer_ready(x) || !len)
		return err ?: len ? -EAGAIN : 0;
	if (x->donor && x->finished)
		return -EPIPE;
	len = MIN(len, x->donor ? t->window - (t->written - t->read) :
				  t->arrived - t->read);
	if (len && sim_one_in(3))
		len = random_between(1, len);
	if (x->donor) {
		if (t->written + len > t->size) {
			t->size = 2 * (t->written + len);
			t->data = sim_realloc(t->data, t->size);
		}
		memcpy(t->data + t->written, data, len);
		t->written += len;
		carry(t);
	} else if (len) {
		memcpy(data, t->data + t->read, len);
		t->read += len;
		len = tamper(data, len, len) ?: 1;
	} else {
		t->complete = true;
	}
	notify(t);
	return len;
}

int kit_xfer_finish(struct kit_xfer *x)
{
	struct transfer *t = x->transfer;
	struct kit_sock *s = x->sock;
	int err = begin(x, true);

	if (err || x->finished)
		return err;
	if (!x->donor && !t->complete)
		return -ENOTCONN;
	TRACE("finishes the transfer of %zu bytes", t->written);
	x->finished = true;
	notify(t);
	if (x->donor)
		return 0;
	TAILQ_REMOVE(&transfers, t, link);
	s->version = s->incoming;
	s->holding = t->to->holding = SYNCED;
	s->receiving = s->held = t->to->transfer = NULL;
	group_kick(s->group);
	return 0;
}

void kit_xfer_close(struct kit_xfer *x)
{
	if (!x)
		return;
	check(x);
	x->closed = true;
	TAILQ_REMOVE(&current->loop.xfers, x, link);
	if (!x->finished && x->donor)
		fail(x->transfer);
	else if (!x->finished)
		give_up(x->transfer, 0);
}
