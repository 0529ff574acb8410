/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Credit: room in the receivers' queues, asked for and used by senders.
 * group/grant.h is the receivers' side.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_CREDIT_H
#define GPE_GROUP_CREDIT_H

#include "gpe.h"
#include "base/ctx.h"

struct gpe_group;
struct gpe_pkt;

/**
 * struct gpe_credit - credit between this node and one node of a group, both
 * ways
 * @list: in gpe_group.credits, which has one for each node, this one included
 * @id: the other node
 * @inc: its incarnation
 * @nr: number of this entry, never used again on this node
 * @rank: rank of the other node in the current epoch
 * @change: change since which both nodes are in the group, 0: since the epoch began
 * @sent: cost of what this node has sent to the other one in this epoch
 * @limit: highest value of @sent that the other node allows
 * @serial: goes up when this node gives a grant back: older answers do not
 *	count
 * @want: cost of the largest message that waits for room there, 0: none
 * @asked_at: when the other node was asked last
 * @wanted_at: when a sender last needed the room
 * @ask_gap: time until the question is repeated, ns
 * @got: cost of what the other node has sent and was delivered here in this
 *	epoch
 * @unread: cost of its messages that local members have yet to read, of any
 *	epoch
 * @told: limit that the other node was told last
 * @their_serial: @serial of the other node, as in its last question
 * @their_want: @want of the other node
 * @their_ns: when it asked first for the room that it still waits for
 * @their_sent: what it had sent when it gave its grant back
 * @grant: room beyond gpe_group.base, for one large message
 * @granted: the other node has the one grant of this group
 * @grant_used: the message that the grant was for has come
 * @giving_back: the grant ends when @got has reached @their_sent
 * @slow_ns: when the other node said last that senders wait for its members to read; 0:
 *	its last limit did not say so
 */
struct gpe_credit {
	struct list_head list;
	struct list_head work; /* in run->work_credit: to be told */
	struct list_head ask; /* in run->ask_credit while asking */
	struct list_head held; /* in run->held_credit: grant not used yet */
	struct gpe_group *grp;
	u32 id;
	u8 rank;
	u64 nr;
	u64 inc;
	u64 change;
	u64 sent;
	u64 limit;
	u32 serial;
	u32 want;
	u64 asked_at;
	u64 wanted_at;
	u64 ask_gap;
	u64 got;
	u64 unread;
	u64 told;
	u32 their_serial;
	u32 their_want;
	u64 their_ns;
	u64 their_sent;
	u64 grant;
	bool granted;
	bool grant_used;
	bool giving_back;
	u64 slow_ns;
};

/*
 * Is there room for a message at every node of @mask? If not, asks for it.
 * Returns GPE_BLOCK_NONE, or what is in the way.
 */
enum gpe_block gpe_credit_check(struct gpe_run *run, struct gpe_group *grp,
				struct gpe_set mask,
				const struct gpe_ev_submit *ev);
/* Bytes that this node may send now to members at @rank. */
u64 gpe_credit_room_at(const struct gpe_run *run, struct gpe_group *grp,
		       u32 rank);
/* Uses up room for a message of @cost at the nodes of @mask. */
void gpe_credit_take(struct gpe_run *run, struct gpe_group *grp,
		     struct gpe_set mask, u32 cost);
/*
 * Before the view or the epoch of @grp changes: makes entries for the nodes
 * that are new in @mask. @change: change that makes the view, 0: a new epoch.
 * Returns 0 or -ENOMEM.
 */
int gpe_credit_prepare(struct gpe_run *run, struct gpe_group *grp,
		       struct gpe_set mask, u64 change);
/*
 * After that: frees the entries of nodes that are not in the latest view any
 * more. @new_epoch: all counts of an epoch begin anew. Otherwise wakes senders
 * whose messages were refused: the node that they waited for may be gone.
 */
void gpe_credit_sync(struct gpe_run *run, struct gpe_group *grp,
		     bool new_epoch);
/*
 * The view that @change has made is installed, so all messages sent before it
 * have come. A grant that was held by a node which left with that change is
 * free again, and so is one of an earlier epoch.
 */
void gpe_credit_installed(struct gpe_run *run, struct gpe_group *grp, u64 change);
void gpe_credit_free(struct gpe_run *run, struct gpe_group *grp);
void gpe_credit_rx(struct gpe_run *run, struct gpe_pkt *pkt);
void gpe_credit_timer(struct gpe_run *run);
/* Sends the limits and questions that are due. */
void gpe_credit_pump(struct gpe_run *run);
/*
 * Is the node of @cr known to hold up senders, since its members do not read? Also nodes
 * that send nothing are told that.
 */
bool gpe_credit_is_slow(const struct gpe_run *run, const struct gpe_credit *cr);
/* Does the node of @cr, which may be this one, wait for room here? */
bool gpe_credit_starves(const struct gpe_credit *cr);
/* Is there anything to do for gpe_credit_pump()? */
static inline bool gpe_credit_waits(const struct gpe_run *run)
{
	return !list_empty(&run->work_credit) ||
	       !list_empty(&run->ask_credit) || !list_empty(&run->held_credit);
}

#endif /* GPE_GROUP_CREDIT_H */
