// SPDX-License-Identifier: GPL-2.0
/*
 * Snapshots of a node's machine, which are later restored in place of the original
 * or run beside it as a clone, at the same addresses.
 *
 * An engine's memory cannot be copied, but an engine is deterministic. So a second
 * engine, the copy, follows the original from its start, event by event, and is
 * left behind at the moment of the snapshot. A run has one copy at a time.
 *
 * The programs of a resumed copy exit at once, and no checker sees its deliveries.
 * When it has taken a new incarnation and its original is down, it becomes an
 * ordinary node. If another node relies on it before, the guarantees are void
 * ("Limits of rollback detection" in protocol.rst), and the run ends.
 */
#include "base/node.h"
#include "wire/packet.h"
#include "sim.h"

#define COPY (&S.node[SIM_COPY])
#define ORIGINAL (&S.node[COPY->index])

/**
 * struct snapshot - what the copy needs beyond its struct sim_node
 * @inc: the incarnation at the snapshot
 * @taken_at: the time of the snapshot
 * @clock: the node's clock at that time
 * @holdoff_ns: how long flap damping could still delay a join at that time
 * @chunk: the chunk that the original's program is reading
 * @chans: the @n_chans channels that programs had open
 */
static struct snapshot {
	u64 inc;
	u64 taken_at;
	u64 clock;
	u64 holdoff_ns;
	struct gpe_rec *chunk;
	struct gpe_chan_id *chans;
	u32 n_chans;
} snapshot;

static void copy_act(struct host *h, const struct gpe_act *act)
{
	(void)h;
	if (act->type == GPE_ACT_PEER_EXPIRED)
		__set_bit(act->peer.path, COPY->expired.map);
}

static void copy_send(struct host *h, const struct gpe_act_send *send,
		      struct gpe_shim_buf *buf)
{
	if (S.copy != SIM_COPY_RUNS)
		return;
	buf->forked = h->engine->ctx.inc == snapshot.inc ||
		      ORIGINAL->host.engine;
	sim_send(COPY, send, buf);
}

static void copy_receive(struct host_sock *s, const struct gpe_rec *rec)
{
	(void)s;
	(void)rec;
}

static const struct host_ops ops = { copy_act, copy_send, copy_receive };

void snapshot_discard(void)
{
	if (S.copy == SIM_COPY_NONE)
		return;
	if (COPY->host.engine)
		host_stop(&COPY->host);
	sim_node_destroy(COPY);
	free(snapshot.chans);
	memset(&snapshot, 0, sizeof(snapshot));
	memset(COPY, 0, sizeof(*COPY));
	S.copy = SIM_COPY_NONE;
}

/* ---- following the original ---- */

struct sim_node *snapshot_begin(const struct sim_node *n)
{
	if (S.copy != SIM_COPY_NONE || !(S.copied & sim_bit(n->index)))
		return NULL;
	S.copy = SIM_COPY_FOLLOWS;
	COPY->index = n->index;
	COPY->rng = n->rng;
	COPY->nomem = n->nomem;
	COPY->clock = n->clock;
	sim_node_init(COPY, &ops);
	return COPY;
}

static bool follows(const struct sim_node *n)
{
	return S.copy == SIM_COPY_FOLLOWS && n == ORIGINAL;
}

static struct host_sock *copy_sock(struct gpe_local *const *handle)
{
	const struct sim_sock *s =
		container_of(handle, struct sim_sock, base.local);

	return &COPY->sock[s - ORIGINAL->sock].base;
}

static void translate_join(struct gpe_event *ev)
{
	const struct sim_sock *s = ev->join.cookie;

	COPY->host.next_port = ev->join.port - 1;
	host_bind(&COPY->host, copy_sock(ev->join.handle),
		  &COPY->groups[s->group].base, ev->join.client, ev);
}

/* Make @ev refer to the objects of the copy. @list receives consumed records. */
static void translate(struct gpe_event *ev, struct list_head *list)
{
	u32 i;

	switch (ev->type) {
	case GPE_EV_JOIN:
		translate_join(ev);
		break;
	case GPE_EV_SUBMIT:
	case GPE_EV_LEAVE:
	case GPE_EV_XFER:
	case GPE_EV_PERM:
	case GPE_EV_GRANT:
	case GPE_EV_REJOIN:
		/* Each of these begins with the handle. */
		ev->leave.handle = &copy_sock(ev->leave.handle)->local;
		break;
	case GPE_EV_CONSUMED:
		for (i = 0; i < S.n_groups; i++)
			if (list_empty(&ORIGINAL->groups[i].base.log))
				list_splice_tail_init(&COPY->groups[i].base.log,
						      list);
		ev->consumed = list;
		break;
	default:
		break;
	}
}

void snapshot_follow(const struct sim_node *n, const struct gpe_event *original)
{
	struct list_head list;
	struct gpe_event ev;

	if (!follows(n))
		return;
	GPE_ASSERT(!memcmp(gpe_counters(n->host.engine),
			   gpe_counters(COPY->host.engine),
			   GPE_CNT_N * sizeof(u64)));
	ev = *original;
	INIT_LIST_HEAD(&list);
	translate(&ev, &list);
	/* The same allocations fail. */
	COPY->rng = n->rng;
	COPY->nomem = n->nomem;
	COPY->clock = n->clock;
	sim_engine_step(COPY, &ev);
	host_execute(&COPY->host);
	if (ev.type == GPE_EV_JOIN && ev.join.ret)
		((struct host_sock *)ev.join.cookie)->bound = false;
	if (ev.type == GPE_EV_CHAN && ev.chan.op == GPE_CHAN_READ &&
	    ev.chan.ret > 0)
		snapshot.chunk = ev.chan.ptr;
}

void snapshot_follow_free(const struct sim_node *n)
{
	if (follows(n))
		sim_node_free_rec(COPY, snapshot.chunk);
}

void snapshot_follow_crash(const struct sim_node *n)
{
	if (follows(n))
		snapshot_discard();
}

/* ---- taking and resuming a snapshot ---- */

void snapshot_take(void)
{
	struct sim_node *n = ORIGINAL;

	sim_trace("node %u: a snapshot is taken", n->index);
	S.copy = SIM_COPY_TAKEN;
	snapshot.inc = n->host.engine->ctx.inc;
	snapshot.taken_at = S.now;
	snapshot.clock = sim_clock(n);
	snapshot.holdoff_ns = S.holdoff_until - min(S.holdoff_until, S.now);
	snapshot.chans = chan_ids(n, &snapshot.n_chans);
	COPY->id = n->id;
	COPY->bearer = true;
	COPY->paths = n->paths;
	COPY->expired = (struct gpe_paths){};
	COPY->nomem = 0;
	/* Random bits come from outside the machine. */
	COPY->entropy = ~n->entropy;
	memcpy(COPY->n_left, n->n_left, sizeof(n->n_left));
	COPY->validation = validation_copy(n->validation);
}

static void end_programs(void)
{
	struct gpe_event ev;
	u32 i;

	for (i = 0; i < snapshot.n_chans; i++) {
		ev = (struct gpe_event){ .type = GPE_EV_CHAN,
					 .chan = { snapshot.chans[i],
						   GPE_CHAN_CLOSE } };
		sim_node_step(COPY, &ev);
	}
	for (i = 0; i < S.n_socks; i++) {
		ev = (struct gpe_event){ .type = GPE_EV_LEAVE,
					 .leave = { &COPY->sock[i].base.local,
						    GPE_REASON_EXIT } };
		if (COPY->sock[i].base.bound)
			sim_node_step(COPY, &ev);
	}
}

void snapshot_resume(bool clock_jumps)
{
	u32 i;

	sim_trace("node %u: its snapshot runs, inc %llx", COPY->index,
		  snapshot.inc & 0xffff);
	S.copy = SIM_COPY_RUNS;
	S.rolled_back = true;
	S.holdoff_until = max(S.holdoff_until, S.now + snapshot.holdoff_ns);
	validation_resumed(COPY);
	COPY->clock.value = snapshot.clock;
	COPY->clock.at = S.now;
	sim_clock_jump(COPY, clock_jumps ? S.now - snapshot.taken_at : 0);
	end_programs();
	for (i = 0; i < S.n_nodes; i++)
		sim_node_peer(COPY, i, true);
	sim_node_rearm(COPY);
	snapshot_poll();
}

bool snapshot_runs_for(u32 node)
{
	return S.copy == SIM_COPY_RUNS && COPY->index == node;
}

void snapshot_poll(void)
{
	struct sim_node *n = ORIGINAL;
	u32 i;

	if (S.copy != SIM_COPY_RUNS || S.failed)
		return;
	sim_read(COPY, true);
	if (n->host.engine || COPY->host.engine->ctx.inc == snapshot.inc)
		return;
	for (i = 0; i < S.n_socks; i++)
		if (COPY->sock[i].base.bound)
			return;
	sim_node_adopt(n, COPY);
	snapshot_discard();
}

/* ---- the limit of the guarantees ---- */

bool snapshot_relied_on(const struct sim_node *n,
			const struct gpe_shim_buf *buf, bool newest)
{
	const struct gpe_w_head *head = (const void *)buf->data;
	const struct gpe_ctx *ctx = &n->host.engine->ctx;
	bool in_view;

	if (!buf->forked || n == COPY)
		return false;
	in_view = gpe_rank_of(ctx, be32_to_cpu(head->src),
			      be64_to_cpu(head->clear.src_inc)) >= 0;
	/* Of the failure detector's packets, only a sign of life matters. */
	if (head->type < GPE_PK_PREPARE)
		return in_view && newest;
	return in_view || !head->epoch || ctx->state == GPE_ST_JOINING ||
	       ctx->state == GPE_ST_SUSPENDED;
}

void snapshot_void(const struct sim_node *n)
{
	S.voided |= !S.failed && !S.detects_rollback;
	sim_violation("rollback", "node %u relies on the copy of a node",
		      n->index);
}
