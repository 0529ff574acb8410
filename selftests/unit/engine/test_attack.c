// SPDX-License-Identifier: GPL-2.0
/*
 * Spoofed datagrams against three engines on a virtual network. Members send
 * continuously while an attacker injects mutated copies of real datagrams in
 * the name of one node. net/helpers/fuzz_packets.h describes the two sets of
 * mutations and their permitted effects.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "gpe_info.h"
#include "base/node.h"
#include "host/host.h"
#include "../../net/helpers/fuzz_packets.h"

#define MS 1000000ULL
#define LATENCY (MS / 5)

enum {
	NODES = HOSTILE_NODES,
	GROUPS = 2,
	FLIGHT = 1 << 16,
	LIMIT = GPE_MSG_MAX + GPE_LIMIT_SLACK,
	SEND_EVERY = 3, /* ms */
	HOSTILE_A_MS = 4,
};

/*
 * A member of a group.
 * @next: expected message number from each sender
 * @lost: messages that were corrupt or out of order
 */
struct member {
	struct gpe_local *local;
	u64 sent;
	u64 next[NODES];
	u64 lost;
	u64 got;
};

struct node {
	struct gpe_node *engine;
	struct gpe_out *out;
	struct list_head read;
	struct member member[GROUPS];
	u32 host[GROUPS];
	u32 next_port;
	bool cut;
};

struct flight {
	u64 at;
	u32 to;
	u32 path;
	struct gpe_shim_buf *buf;
};

static struct {
	u64 now;
	struct node node[NODES];
	struct flight flight[FLIGHT];
	u32 first, last; /* of the ring; latency is constant */
	struct hostile_corpus corpus;
	bool race; /* mutated copies overtake their originals */
} w;

/* ---- payload: sender, number, and a pattern derived from both ---- */

static u8 content(u32 from, u64 n, u32 i)
{
	return from * 101 + n * 31 + i * 7;
}

static void payload_make(struct gpe_shim_buf *buf, u32 from, u64 n)
{
	u32 i;

	buf->data[0] = from;
	put_unaligned_be64(n, buf->data + 1);
	for (i = 9; i < buf->len; i++)
		buf->data[i] = content(from, n, i);
}

static void payload_read(struct member *m, const struct gpe_rec *rec)
{
	struct gpe_msg_info info;
	u8 head[9] = { 0 };
	u32 k, off, len, pos = 0;
	bool intact = true;
	void *buf;
	u64 n = 0;

	gpe_msg_info(rec, &info);
	if (gpe_msg_payload(rec, &buf, &off, &len)) {
		const u8 *p = ((struct gpe_shim_buf *)buf)->data + off;

		for (k = 0; k < len; k++, pos++) {
			if (pos < 9)
				head[pos] = p[k];
			else if (p[k] != content(head[0], n, pos))
				intact = false;
			if (pos == 8)
				n = get_unaligned_be64(head + 1);
		}
	}
	m->got++;
	if (!intact || pos != info.len || head[0] >= NODES ||
	    n != m->next[head[0]])
		m->lost++;
	else
		m->next[head[0]]++;
}

/* ---- hosting the engine ---- */

static void step(struct node *n, struct gpe_event *ev);

static void transmit(struct node *from, const struct gpe_act_send *send)
{
	struct gpe_shim_buf *buf = host_datagram(from->out, send);
	u32 me = from - w.node, mask = 0, i;

	for (i = 0; i < send->to.n; i++) {
		u32 p = send->to.path[i], to = p < me ? p : p + 1;
		struct flight *f = &w.flight[w.last % FLIGHT];

		mask |= 1 << to;
		if (from->cut || w.node[to].cut)
			continue;
		gpe_buf_get(buf);
		*f = (struct flight){ w.now + LATENCY, to,
				      me < to ? me : me - 1, buf };
		w.last++;
		assert_true(w.last - w.first < FLIGHT);
	}
	hostile_capture(&w.corpus, me, mask, buf->data, buf->len);
	gpe_buf_put(buf);
}

static void act(struct node *n, const struct gpe_act *a)
{
	struct member *m;

	switch (a->type) {
	case GPE_ACT_SEND:
		transmit(n, &a->send);
		break;
	case GPE_ACT_DELIVER:
	case GPE_ACT_DELIVER_ONE:
		m = &n->member[*(u32 *)a->deliver.host];
		if (a->deliver.rec->type == GPE_REC_MSG)
			payload_read(m, a->deliver.rec);
		list_add_tail(&a->deliver.rec->link, &n->read);
		break;
	case GPE_ACT_GONE:
		((struct member *)a->gone.cookie)->local = NULL;
		break;
	default:
		break;
	}
}

static void one_step(struct node *n, struct gpe_event *ev)
{
	u32 i;

	host_refill(n->engine);
	if (ev->type == GPE_EV_PEER_ADD)
		host_grow_paths(n->engine, ev->peer.path);
	gpe_step(n->engine, w.now, ev, n->out);
	for (i = 0; i < n->out->n; i++)
		act(n, &n->out->act[i]);
}

static void step(struct node *n, struct gpe_event *ev)
{
	struct gpe_event tick = { .type = GPE_EV_TICK };
	struct gpe_event read = { .type = GPE_EV_CONSUMED };
	u32 rounds = 0;

	one_step(n, ev);
	do {
		struct list_head list;

		INIT_LIST_HEAD(&list);
		list_splice_tail_init(&n->read, &list);
		read.consumed = &list;
		one_step(n, list_empty(&list) ? &tick : &read);
		assert_true(++rounds < 10000);
	} while (n->out->more || !list_empty(&n->read));
}

static void packet(u32 to, u32 path, struct gpe_shim_buf *buf)
{
	struct gpe_event ev = host_packet_event(path, buf);

	step(&w.node[to], &ev);
	gpe_buf_put(buf);
}

/* Give a forgery a new packet number of node @from, so that it is no replay. */
static void renumber(struct gpe_shim_buf *buf, u32 from)
{
	if (buf->len >= HOSTILE_HDR)
		put_unaligned_be64(++w.node[from].engine->ctx.tx_number,
				   buf->data + HOSTILE_AT_NUMBER);
}

/*
 * Deliver a mutated copy before the original. Paxos messages are rare, so a
 * larger share of them is mutated.
 */
static void overtake(const struct flight *f)
{
	struct gpe_shim_buf *buf;
	struct hostile_pkt pkt;
	u32 how = HOSTILE_BITS +
		  hostile_rand(&w.corpus, HOSTILE_N - HOSTILE_BITS);

	if (f->buf->len < HOSTILE_HDR || f->buf->len > HOSTILE_LEN ||
	    hostile_rand(&w.corpus,
			 hostile_is_ballot(host_packet_type(f->buf)) ? 3 : 50))
		return;
	pkt.len = f->buf->len;
	memcpy(pkt.data, f->buf->data, pkt.len);
	hostile_mutate(&w.corpus, &pkt, how);
	buf = gpe_shim_buf_new(pkt.len);
	memcpy(buf->data, pkt.data, pkt.len);
	renumber(buf, f->path < f->to ? f->path : f->path + 1);
	packet(f->to, f->path, buf);
}

/* ---- time ---- */

static void run(u64 until)
{
	struct gpe_event tick = { .type = GPE_EV_TICK };
	u32 i;

	for (;;) {
		struct flight *f = &w.flight[w.first % FLIGHT];
		u64 at = w.first != w.last ? f->at : U64_MAX;
		struct node *n = NULL;

		for (i = 0; i < NODES; i++) {
			u64 t = gpe_next_deadline(w.node[i].engine);

			if (t < at) {
				at = t;
				n = &w.node[i];
			}
		}
		if (at > until)
			break;
		if (at > w.now)
			w.now = at;
		if (n) {
			step(n, &tick);
		} else {
			w.first++;
			if (w.race)
				overtake(f);
			packet(f->to, f->path, f->buf);
		}
	}
	w.now = until;
}

static void join(struct node *n, u32 g)
{
	static const char *const names[GROUPS] = { "alpha", "beta" };
	struct gpe_event ev = { .type = GPE_EV_JOIN };

	n->host[g] = g;
	ev.join.host = &n->host[g];
	ev.join.cookie = &n->member[g];
	ev.join.name = names[g];
	ev.join.port = ++n->next_port;
	ev.join.limit = LIMIT;
	ev.join.props.perm.mode = GPE_MODES;
	ev.join.handle = &n->member[g].local;
	step(n, &ev);
}

static u32 draw_len(void)
{
	switch (hostile_rand(&w.corpus, 40)) {
	case 0:
		return 9 + hostile_rand(&w.corpus, 30000);
	case 1:
	case 2:
	case 3:
		return 9 + hostile_rand(&w.corpus, 3000);
	default:
		return 9 + hostile_rand(&w.corpus, 200);
	}
}

/* Send a message. Return false if it would block; the retry reuses its number. */
static bool send_one(struct node *n, u32 g)
{
	struct member *m = &n->member[g];
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };
	struct gpe_shim_buf *buf;
	u32 me = n - w.node;

	if (!m->local) {
		join(n, g);
		return false;
	}
	buf = gpe_shim_buf_new(draw_len());
	payload_make(buf, me, m->sent);
	ev.submit.handle = &m->local;
	ev.submit.buf = buf;
	ev.submit.len = buf->len;
	ev.submit.level = hostile_rand(&w.corpus, 2) ? GPE_FIFO : GPE_TOTAL;
	/* Count the message first: the step may deliver it locally. */
	m->sent++;
	step(n, &ev);
	if (ev.submit.ret)
		m->sent--;
	/* The engine has references of its own. */
	gpe_buf_put(buf);
	return !ev.submit.ret;
}

static u64 drops(u32 i)
{
	const u64 *c = gpe_counters(w.node[i].engine);
	u64 sum = 0;
	u32 k;

	for (k = GPE_CNT_DROP_SHORT; k < GPE_CNT_N; k++)
		sum += c[k];
	return sum;
}

static const char *const mutation_names[] = {
#define X(id, text) [HOSTILE_##id] = text,
	HOSTILE_MUTATIONS(X)
#undef X
};

/*
 * Inject one hostile datagram. If it is from the strict set, check that it is
 * dropped and counted exactly once.
 */
static void attack(u64 *made, bool strict)
{
	u32 to = hostile_rand(&w.corpus, 2) ? 0 : 2;
	u64 before = drops(to);
	struct hostile_pkt pkt;
	struct gpe_shim_buf *buf;
	enum hostile_mutation how =
		hostile_make(&w.corpus, &pkt, strict, 1, to);

	made[how]++;
	buf = gpe_shim_buf_new(pkt.len);
	memcpy(buf->data, pkt.data, pkt.len);
	if (!strict)
		renumber(buf, 1);
	packet(to, to ? 1 : 0, buf);
	if (!strict || how == HOSTILE_REPLAY || drops(to) == before + 1)
		return;
	print_error("%s, type %u: %llu drops\n", mutation_names[how],
		    pkt.data[HOSTILE_AT_TYPE], drops(to) - before);
	fail();
}

/* Run member traffic for @ms, with @hostile injected datagrams per millisecond. */
static void traffic(u32 ms, u32 hostile, bool strict)
{
	u64 made[HOSTILE_N] = { 0 };
	u32 i, t;

	for (t = 0; t < ms; t++) {
		for (i = 0; i < NODES * GROUPS && t % SEND_EVERY == 0; i++)
			send_one(&w.node[i / GROUPS], i % GROUPS);
		for (i = 0; i < hostile; i++)
			attack(made, strict);
		run(w.now + MS);
	}
	/* A long run must have covered every mutation. */
	for (i = 0; ms * hostile > 10000 && i < HOSTILE_STRICT; i++)
		assert_true(made[i]);
}

/* ---- inspection ---- */

static bool settled(void)
{
	struct gpe_node_info info;
	u64 epoch = 0;
	u32 i;

	for (i = 0; i < NODES; i++) {
		gpe_node_info(w.node[i].engine, &info);
		if (info.state != GPE_ST_NORMAL || info.n_nodes != NODES ||
		    (epoch && info.epoch != epoch))
			return false;
		epoch = info.epoch;
	}
	return true;
}

static void settle(u32 ms)
{
	struct gpe_node_info info;
	u32 i;

	while (ms-- && !settled())
		run(w.now + MS);
	for (i = 0; i < NODES && !settled(); i++) {
		gpe_node_info(w.node[i].engine, &info);
		print_error("node %u: state %u, epoch %llu of %u nodes, reason "
			    "%u\n",
			    info.cfg.id, info.state, info.epoch, info.n_nodes,
			    info.reason);
	}
	assert_true(settled());
}

static bool all_delivered(void)
{
	u32 i, g, s;

	for (i = 0; i < NODES; i++)
		for (g = 0; g < GROUPS; g++)
			for (s = 0; s < NODES; s++)
				if (w.node[i].member[g].next[s] !=
				    w.node[s].member[g].sent)
					return false;
	return true;
}

static u64 lost(void)
{
	u64 sum = 0;
	u32 i, g;

	for (i = 0; i < NODES; i++)
		for (g = 0; g < GROUPS; g++)
			sum += w.node[i].member[g].lost;
	return sum;
}

/* ---- setup and teardown ---- */

static void up(u32 seed)
{
	struct gpe_cfg cfg = { .cluster = 7,
			       .heartbeat_ns = GPE_HEARTBEAT_NS,
			       .detect_ns = GPE_DETECT_NS };
	u64 wall = 1700000000000 * MS;
	struct gpe_event ev;
	u32 i, p, g;

	memset(&w, 0, sizeof(w));
	w.now = 1000 * MS;
	w.corpus.rng = seed;
	for (i = 0; i < NODES; i++) {
		struct node *n = &w.node[i];

		cfg.id = i + 1;
		INIT_LIST_HEAD(&n->read);
		n->engine =
			gpe_node_create(&cfg, 1000 + i, seed + i, w.now, wall);
		n->out = malloc(sizeof(*n->out));
		assert_true(n->engine && n->out);
		ev = (struct gpe_event){ .type = GPE_EV_BEARERS };
		ev.bearers.count = 1;
		ev.bearers.wall_ns = wall;
		step(n, &ev);
		for (p = 0; p < NODES - 1; p++) {
			ev = (struct gpe_event){ .type = GPE_EV_PEER_ADD };
			ev.peer.path = p;
			ev.peer.mtu = HOSTILE_LEN;
			step(n, &ev);
		}
	}
	settle(10000);
	for (i = 0; i < NODES; i++)
		for (g = 0; g < GROUPS; g++)
			join(&w.node[i], g);
	run(w.now + 1000 * MS);
}

static void down(void)
{
	u32 i, g;

	for (; w.first != w.last; w.first++)
		gpe_buf_put(w.flight[w.first % FLIGHT].buf);
	for (i = 0; i < NODES; i++) {
		gpe_node_free(w.node[i].engine);
		free(w.node[i].out);
		for (g = 0; g < GROUPS; g++)
			w.node[i].member[g].local = NULL;
	}
	assert_int_equal(gpe_shim_allocs, 0);
	assert_int_equal(gpe_shim_bufs, 0);
}

/* Restart the members' message numbers at 0. */
static void reset_counts(void)
{
	u32 i, g;

	for (i = 0; i < NODES; i++) {
		for (g = 0; g < GROUPS; g++) {
			struct member *m = &w.node[i].member[g];

			m->sent = 0;
			m->lost = 0;
			memset(m->next, 0, sizeof(m->next));
		}
	}
}

static void isolate_for(u32 i, u32 ms)
{
	w.node[i].cut = true;
	run(w.now + ms * MS);
	w.node[i].cut = false;
}

/* Force one view change, so that the corpus includes Paxos messages. */
static void build_corpus(void)
{
	u32 t, i;

	traffic(300, 0, true);
	isolate_for(2, 1500);
	settle(40000);
	memcpy(w.corpus.since, w.corpus.seen, sizeof(w.corpus.seen));
	run(w.now + 3000 * MS);
	reset_counts();
	/* Run until all heartbeats in the corpus are from the current view. */
	for (t = 0; t < 70; t++)
		traffic(100, 0, true);
	for (i = 1; i < HOSTILE_TYPES; i++)
		if (i != HOSTILE_GOODBYE && i != HOSTILE_REFUSE &&
		    i != HOSTILE_HELLO &&
		    i != HOSTILE_REPAIR)
			assert_true(w.corpus.seen[i][0] + w.corpus.seen[i][1] +
				    w.corpus.seen[i][2]);
}

/* ---- tests ---- */

static void gpe_step__strict_set_does_no_harm(void **state)
{
	struct gpe_node_info before, after;
	long bufs, allocs;
	u32 ms;

	(void)state;
	up(1);
	build_corpus();
	run(w.now + 3000 * MS);
	assert_true(all_delivered());
	gpe_node_info(w.node[0].engine, &before);
	allocs = gpe_shim_allocs;
	bufs = gpe_shim_bufs;
	traffic(200000 / HOSTILE_A_MS, HOSTILE_A_MS, true);
	/* No message is lost, late or altered, and the view does not change. */
	for (ms = 0; ms < 5000 && !all_delivered(); ms++)
		run(w.now + MS);
	assert_true(all_delivered());
	assert_int_equal(lost(), 0);
	gpe_node_info(w.node[0].engine, &after);
	assert_int_equal(before.epoch, after.epoch);
	run(w.now + 5000 * MS);
	assert_true(gpe_shim_bufs <= bufs + (long)(w.last - w.first));
	assert_true(gpe_shim_allocs <= allocs + NODES * GPE_POOL_MAX);
	down();
}

/*
 * Check that all nodes converge on one view and deliver all new messages in
 * order.
 */
static void check_recovery(void)
{
	u32 ms;

	/*
	 * Forged stream state lasts until the epoch ends, so end it by
	 * isolating a node. Nodes that cannot complete the flush rejoin as
	 * newcomers.
	 */
	run(w.now + 2000 * MS);
	isolate_for(1, 1500);
	settle(120000);
	traffic(2000, 0, true);
	run(w.now + 40000 * MS);
	settle(60000);
	reset_counts();
	traffic(2000, 0, true);
	for (ms = 0; ms < 20000 && !all_delivered(); ms++)
		run(w.now + MS);
	assert_true(all_delivered());
	assert_int_equal(lost(), 0);
	down();
}

static void gpe_step__recovers_from_the_free_set(void **state)
{
	u32 seed;

	(void)state;
	for (seed = 1; seed <= 10; seed++) {
		up(seed);
		build_corpus();
		traffic(20000 / HOSTILE_A_MS, HOSTILE_A_MS, false);
		check_recovery();
	}
}

/* Change views while mutated Paxos messages overtake their originals. */
static void gpe_step__recovers_from_forged_ballots(void **state)
{
	u32 seed, i;

	(void)state;
	for (seed = 201; seed <= 206; seed++) {
		up(seed);
		build_corpus();
		w.race = true;
		for (i = 0; i < 10; i++) {
			traffic(250, HOSTILE_A_MS, false);
			isolate_for(hostile_rand(&w.corpus, NODES), 800);
		}
		w.race = false;
		check_recovery();
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_step__strict_set_does_no_harm),
		cmocka_unit_test(gpe_step__recovers_from_the_free_set),
		cmocka_unit_test(gpe_step__recovers_from_forged_ballots),
	};

	return cmocka_run_group_tests_name("gpe_attack", tests, NULL, NULL);
}
