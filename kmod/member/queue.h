/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_QUEUE_H
#define GSK_MEMBER_QUEUE_H

#include "member/group.h"
#include "member/ranges.h"

/*
 * Maximum memory of unread views, beyond which a member is evicted: enough for
 * a thousand members that join one by one.
 */
#define GSK_VIEW_BYTES_MAX (32 << 20)

/* Maximum rejoins of the node in one unread queue; more evict the member. */
#define GSK_REJOINS_MAX 8

/* Memory overhead of a looped-back message, counted towards GROUP_OWN_MAX. */
#define GSK_OWN_OVERHEAD 256

/**
 * struct gsk_rxq_batch - progress within a batch
 * @done: number of messages of the record at the cursor that were read
 * @first: @done at the start of the current read
 * @taken: number of messages that the read has copied. The holder of rd_lock uses
 *	this field and @first without gn->lock
 */
struct gsk_rxq_batch {
	u32 done;
	u32 first;
	u32 taken;
};

/**
 * struct gsk_rxq - the receive queue of a socket, under gn->lock
 * @cursor: next record of the delivery log to be read, or NULL
 * @unicast: messages addressed to this socket alone, by gpe_rec.link
 * @reading: the record that a reader is copying without the lock
 * @reading_unicast: @reading is in @unicast
 * @attached: newly delivered records are added to the queue
 * @parked: the search for the next queued record ran out of budget at @cursor,
 *	which is not in the queue but is referenced
 * @skipping: excluded records at @cursor are being skipped; the log cannot be
 *	read until that is done
 * @overflowed: delivery has stopped for good, see gsk_queue_overflow()
 * @purged: delivery has stopped, and the queue was dropped as a charge failed
 * @suspension_skipped: the cursor is within a suspension, of which the program was not told
 *	because it had subscribed neither to views nor to GROUP_EV_SUSPENDED
 * @evicted_pending: the final record, GROUP_EV_EVICTED, has yet to be read
 * @rejoined: @cursor has passed a rejoin since the event of @view_read
 * @batch: which messages of a batch are yet to be read
 * @end_pos: if detached, the first log position that is not in the queue
 * @len: number of queued records
 * @n_credited: queued messages that withhold their senders' credit
 * @bytes: cost of the queued records, except for own messages
 * @view_bytes: memory of the queued views
 * @limit: value of @bytes at which flow control blocks senders; changes also
 *	need the socket lock
 * @limit_max: maximum of @limit so far; see gsk_queue_hard_limit()
 * @own_bytes: size of the socket's own queued messages, for GROUP_OWN_MAX
 * @own_truesize: their memory, plus that of the socket's open queries
 * @received: number of messages read
 * @last_read: jiffies_64 of the last read, or when the queue became non-empty
 * @view: the last view that @cursor has passed
 * @view_read: the last view whose event was read, or NULL; holders of rd_lock
 *	may use it without gn->lock
 * @view_read_prev: the view whose event was read before @view_read, if other
 *	views came in between; else NULL, as @view_read lists all who left
 * @view_repeated: a reference to @view while a reader copies it in place of
 *	GROUP_EV_RESUMED, else NULL; under rd_lock
 * @nodes: the node view at @cursor; NULL before the first view
 * @release_mark: once the member is gone, the first log record whose
 *	flow-control credit it has yet to release; referenced
 * @release_unicast: the first such message in @unicast; holds no reference
 * @seek_node: in gn->seeks; close removes it
 * @rejoins: log ranges from which the member was absent, since its node was out
 *	of the cluster. Each ends at the view of the rejoin
 * @resumed: bit i: GROUP_EV_RESUMED is to be read at the end of rejoin i
 * @coalesced: at most one log range, in which views are skipped because a newer
 *	view follows directly
 * @rejoin_buf: storage for @rejoins
 * @coalesced_buf: storage for @coalesced
 */
struct gsk_rxq {
	struct gpe_rec *cursor;
	struct list_head unicast;
	struct gpe_rec *reading;
	bool reading_unicast;
	bool attached;
	bool parked;
	bool skipping;
	bool overflowed;
	bool purged;
	bool suspension_skipped;
	bool evicted_pending;
	bool rejoined;
	struct gsk_rxq_batch batch;
	u64 end_pos;
	u32 len;
	u32 n_credited;
	u64 bytes;
	u32 view_bytes;
	u32 limit;
	u32 limit_max;
	u32 own_bytes;
	u32 own_truesize;
	u64 received;
	u64 last_read;
	struct gpe_view *view;
	struct gpe_view *view_read;
	struct gpe_view *view_read_prev;
	struct gpe_view *view_repeated;
	struct gpe_nodes *nodes;
	struct gpe_rec *release_mark;
	struct gpe_rec *release_unicast;
	struct list_head seek_node;
	struct gsk_ranges rejoins;
	u32 resumed;
	struct gsk_ranges coalesced;
	struct gsk_range rejoin_buf[GSK_REJOINS_MAX];
	struct gsk_range coalesced_buf;
};

void gsk_queue_init(struct gsk_sock *gsk);
struct gpe_rec *gsk_queue_peek(const struct gsk_sock *gsk);
void gsk_queue_rec_init(struct gsk_group *grp, struct gpe_rec *rec, u64 pos,
			u64 now);
void gsk_queue_rec_done(struct gsk_net *gn, struct gsk_group *grp,
			struct gpe_rec *rec);
void gsk_queue_coalesce_view(struct gsk_sock *gsk, struct gpe_rec *old);
void gsk_queue_deliver(struct gsk_sock *gsk, struct gpe_rec *rec);
void gsk_queue_deliver_unicast(struct gsk_sock *gsk, struct gpe_rec *rec);
bool gsk_queue_release_begin(struct gsk_sock *gsk);
bool gsk_queue_release(struct gsk_sock *gsk);
void gsk_queue_attach(struct gsk_sock *gsk, const struct gpe_rec *rec);
bool gsk_queue_resumes_at(const struct gsk_sock *gsk,
			  const struct gpe_rec *rec);
void gsk_queue_resumed_read(struct gsk_sock *gsk, const struct gpe_rec *rec);
void gsk_queue_repeat_end(struct gsk_sock *gsk, bool consume);
bool gsk_queue_rejoined(const struct gsk_sock *gsk, const struct gpe_rec *rec);
void gsk_queue_detach(struct gsk_sock *gsk, u64 end_pos);
bool gsk_queue_purge(struct gsk_sock *gsk, u32 budget);
void gsk_queue_read_begin(struct gsk_sock *gsk, struct gpe_rec *rec);
bool gsk_queue_read_end(struct gsk_sock *gsk, bool consume);
void gsk_queue_progress(struct gsk_sock *gsk);
u32 gsk_queue_min_space(const struct gsk_sock *gsk);
void gsk_queue_overrun(struct gsk_sock *gsk);
void gsk_queue_overflow(struct gsk_sock *gsk);
void gsk_queue_arm_slow_timer(struct gsk_sock *gsk);
void gsk_queue_lose_state(struct gsk_sock *gsk, const struct gpe_vid *vid);
void gsk_queue_schedule_evict(struct gsk_sock *gsk);
bool gsk_queue_apply_options(struct gsk_sock *gsk);
void gsk_queue_set_error(struct gsk_sock *gsk);
bool gsk_queue_seek(struct gsk_sock *gsk);
void gsk_queue_seek_work(struct gsk_net *gn);

#endif /* GSK_MEMBER_QUEUE_H */
