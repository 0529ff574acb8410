/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The part of a node that streams and groups know: its clock, timers, output and
 * counters, its memory, its epoch, and the tables of regions, groups and local
 * members. Part of base/, which uses no other part of the engine.
 */
#ifndef GPE_BASE_CTX_H
#define GPE_BASE_CTX_H

#include "gpe.h"
#include "base/epoch.h"

enum gpe_timer_kind {
	GPE_TM_REGION, /* gpe_region.timer */
	GPE_TM_CREDIT, /* gpe_ctx.credit_timer */
	GPE_TM_DIR, /* gpe_node.dir_timer */
	GPE_TM_HB, /* gpe_detect.hb_timer: next heartbeat */
	GPE_TM_CHECK, /* gpe_detect.check_timer: who is silent? */
	GPE_TM_VIEW, /* gpe_cluster.timer: ballots */
};

struct gpe_cut;

/* A free cell of the reserve, see gpe_cell_get(). */
struct gpe_cell {
	struct gpe_cell *next;
};

struct gpe_timer {
	struct rb_node rb;
	u64 at;
	u8 kind;
	bool armed;
};

/**
 * struct gpe_lag - how late this node ran, lately
 * @since_ns: when the present period began, of GPE_LAG_PERIOD_NS
 * @max_ns: the longest delay in it
 * @prev_max_ns: the longest delay in the period before
 */
struct gpe_lag {
	u64 since_ns;
	u64 max_ns;
	u64 prev_max_ns;
};

/**
 * enum gpe_node_pending - news for cluster/, which fetches them in the same step
 * @GPE_PENDING_WAKE: the node is no longer in doubt, or may write the total
 *	order again: senders that were refused may try again
 * @GPE_PENDING_REFUSED: another node uses this node's id
 * @GPE_PENDING_LATER_EPOCH: the packet that is being handled is of a later epoch
 * @GPE_PENDING_HB: that packet is a heartbeat
 * @GPE_PENDING_CHANGE: nodes may have come, gone, or fallen silent
 * @GPE_PENDING_CUT: a stream of the closing epoch has all items up to its cut
 */
enum gpe_node_pending {
	GPE_PENDING_WAKE = 1,
	GPE_PENDING_REFUSED = 2,
	GPE_PENDING_LATER_EPOCH = 4,
	GPE_PENDING_HB = 8,
	GPE_PENDING_CHANGE = 0x10,
	GPE_PENDING_CUT = 0x20,
};

/**
 * struct gpe_ctx - the part of a node that streams and groups use
 *
 * It has no paths, ballots or requests: those are in struct gpe_node, which
 * only the layers above know. @out is set during a step only.
 */
struct gpe_ctx {
	/* each step */
	u64 now;
	struct gpe_out *out;
	u32 work;		/* see gpe_out.work */
	struct rb_root timers;
	u64 rng;
	struct gpe_cell *pool;	/* free cells */
	u32 n_pool;
	bool pool_exhausted; /* a cell was needed in this step: none was left */
	u64 backlog;		/* bytes, see gpe_backlog_full() */
	u64 limits;		/* sum of gpe_local.limit */
	u64 counters[GPE_CNT_N];
	u8 pending; /* enum gpe_node_pending */

	/* the node and its epoch; written by the layers above */
	struct gpe_cfg cfg;
	u64 inc;
	enum gpe_state state;
	bool revalidating; /* paused: asks a quorum before it goes on */
	bool sequencing; /* writes the total order for other nodes */
	u64 lease_ns;		/* may do so until then; U64_MAX: no limit */
	struct gpe_epoch ep;	/* current; ep.epoch 0: none */
	struct gpe_nodes *nodes; /* the same, as members are told */
	struct gpe_epoch closed; /* the epoch before, for how its nodes left */
	struct gpe_opening opening;
	bool draining;		/* the epoch is being closed */
	struct gpe_set
		stalled; /* ranks that confirm nothing: gpe_epoch_node.stalled_ns */
	u32 frag_len;		/* payload bytes of a fragment */

	/* regions and their streams */
	struct rb_root region_tree;
	struct list_head regions;
	u32 n_regions;
	struct list_head work_regions;	/* with something to send */
	struct list_head pending_regions; /* with news for the groups */
	struct list_head seq_regions;	/* an order record is to be written */
	struct list_head mark_regions;	/* a marker is to be written */
	bool mark_waited;	/* a send was refused: a marker has to go first */
	u32 n_early;
	struct gpe_cut *early; /* closing epoch: single messages of the cut */

	/* groups and local members */
	u64 lamport;		/* clock of messages, one for all groups */
	struct rb_root groups_by_name;
	struct rb_root groups_by_gid;
	u32 n_groups;
	u64 next_gid;
	u64 last_change;		/* last change applied in this epoch */
	bool log_due;		/* changes of the directory may have arrived */
	struct list_head work_groups;
	struct list_head batches; /* rank 0: groups with changes to be written */
	struct list_head
		large_batches; /* the same: large groups, which take turns */
	struct rb_root dying;	/* groups that are dead, and not freed yet */
	struct list_head locals;
	struct rb_root unread;	/* struct gpe_unread by name */
	struct rb_root ports;	/* local members by port */
	struct list_head work_locals;
	u32 n_locals;
	struct list_head waiting; /* groups with a sender that was refused */
	bool wake_due;		/* gpe_group.wake_due is set for some of these */
	struct list_head gone;	/* local members whose GPE_ACT_GONE is due */
	struct list_head quorum_recs; /* struct gpe_quorum_rec, to be delivered */
	struct list_head reqs;	/* rank 0: requests to be written */
	struct list_head rejected; /* refusals received */
	struct list_head opens;	/* stages whose OPEN is to be sent */
	u32 n_sets;
	struct gpe_set *sets; /* node sets in use, agreed, ascending */

	/* credit */
	struct list_head work_credit;	/* limits to be told */
	struct list_head request_credit; /* room is to be asked for */
	u64 request_ns; /* when the next question of these is due */
	struct list_head held_credit;	/* grants that are not used yet */
	u64 slow_ns;		/* since then nodes were told of slow readers of */
	u32 n_slow;		/* so many groups, see gpe_credit_slow() */
	struct gpe_timer credit_timer;
	u64 credits;		/* number of the last entry made */
};

static inline void gpe_count(struct gpe_ctx *ctx, enum gpe_counter c)
{
	ctx->counters[c]++;
}

/* Adds to the work of this step, see gpe_out.work. */
static inline void gpe_work_add(struct gpe_ctx *ctx, u32 work)
{
	ctx->work += work;
}

/* Has this step done its share of work? Then the host is asked for another step. */
static inline bool gpe_work_exhausted(struct gpe_ctx *ctx)
{
	if (ctx->work < GPE_STEP_WORK)
		return false;
	ctx->out->more = true;
	return true;
}

/*
 * May stream data be sent and accepted? Not while the node is wedged, suspended
 * or in doubt, and not before all groups are open in a new epoch.
 */
static inline bool gpe_data_enabled(const struct gpe_ctx *ctx)
{
	return ctx->state == GPE_ST_NORMAL && !ctx->revalidating &&
	       !ctx->opening.active;
}

/**
 * gpe_backlog_full() - does the node hold as much for other nodes as it may?
 * @ctx: the node
 * @reserve: the memory is for the directory, a view or a local sender, which may use
 *	twice the limit: a change of the node view is what empties a full backlog
 *
 * The backlog is the memory whose release depends on other nodes: items until they
 * are both stable and delivered, stages, and groups. Windows and credit bound it only
 * while the other nodes keep to the protocol.
 *
 * Return: true if the caller has to act as if there was no memory.
 */
static inline bool gpe_backlog_full(const struct gpe_ctx *ctx, bool reserve)
{
	return ctx->backlog >= (GPE_BACKLOG + ctx->limits) << reserve;
}

void gpe_timer_init(struct gpe_timer *tm, enum gpe_timer_kind kind);
/* Sets the timer, armed or not. If @at is over, it fires in the next step. */
void gpe_timer_set(struct gpe_ctx *ctx, struct gpe_timer *tm, u64 at);
/* The same, unless the timer fires before @at anyway. */
void gpe_timer_reduce(struct gpe_ctx *ctx, struct gpe_timer *tm, u64 at);
void gpe_timer_cancel(struct gpe_ctx *ctx, struct gpe_timer *tm);
/*
 * A random number from 0 to @below - 1, where @below is not 0. The generator is
 * xorshift64* (Vigna, 2016): good enough to spread waits, not to keep secrets.
 */
u32 gpe_random(struct gpe_ctx *ctx, u32 below);
/* A new action; NULL if there is no room for it, and gpe_out.more is set. */
struct gpe_act *gpe_act_new(struct gpe_ctx *ctx, enum gpe_act_type type);
/*
 * Begins a datagram to @paths. Returns where its header goes, with room for
 * @room bytes; NULL if the output is full, and gpe_out.more is set.
 * gpe_send_seg() adds payload. gpe_send_end() ends the datagram, which has
 * @hdr_len bytes of header; if that is 0, the datagram is dropped.
 */
u8 *gpe_send_begin(struct gpe_ctx *ctx, u64 paths, u32 room);
void gpe_send_seg(struct gpe_ctx *ctx, const struct gpe_seg *seg);
/* Sets gpe_act_send.lossy. */
void gpe_send_lossy(struct gpe_ctx *ctx);
/* Adds @len zero bytes behind the payload. */
void gpe_send_pad(struct gpe_ctx *ctx, u32 len);
void gpe_send_end(struct gpe_ctx *ctx, u32 hdr_len);
/* A cell of the reserve, its first @size bytes zeroed; NULL: none is left. */
void *gpe_cell_get(struct gpe_ctx *ctx, size_t size);
void gpe_cell_put(struct gpe_ctx *ctx, void *cell);
/* Adds a cell to the reserve, however many it has. */
void gpe_cell_add(struct gpe_ctx *ctx, void *cell);
/* How many cells the reserve lacks. */
static inline u32 gpe_cells_needed(const struct gpe_ctx *ctx)
{
	return ctx->n_pool < GPE_STEP_CELLS ? GPE_STEP_CELLS - ctx->n_pool : 0;
}

/* A random number of 64 bits, never 0. */
u64 gpe_random64(struct gpe_ctx *ctx);

#endif /* GPE_BASE_CTX_H */
