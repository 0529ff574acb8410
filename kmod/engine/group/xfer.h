/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * State transfer: which members of a group have its state, and what they and
 * their donors are told. directory/donor.c chooses donors.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_XFER_H
#define GPE_GROUP_XFER_H

#include "gpe.h"

struct gpe_group;
struct gpe_log;
struct gpe_run;

/**
 * struct gpe_holder - a member that takes part in state transfer
 * @list: in gpe_copies.holders, in the order in which they asked first
 * @rb: in gpe_copies.by_addr
 * @from: the donor that was named to it last
 * @token: see gpe_copy_rec.token
 * @has: it has the whole state
 * @shed: it has given it up as a slow reader, and was not given it since. For people
 *	only: a node that has come later does not know
 * @takes: it is about to get it from @from
 * @gives: it can give it to others
 * @named_ns: when @from was named, 0: before this node was there
 * @tries: donors that were named to it since it joined, or last had the state
 * @serves: scratch of rank 0: members that take the state from it
 */
struct gpe_holder {
	struct list_head list;
	struct rb_node rb;
	struct gpe_addr addr;
	struct gpe_addr from;
	u64 token;
	u64 named_ns;
	bool has;
	bool shed;
	bool takes;
	bool gives;
	u32 tries;
	u32 serves;
};

/**
 * struct gpe_want - on rank 0: a member that waits for a donor
 * @list: in gpe_copies.wants, in the order in which they came
 * @port: the member, on the node @rank
 * @gives: it can give the state to others, once it has it
 * @told: it was told that nobody can give it now
 * @queued: it has found all donors busy
 * @at: when it asked
 * @due: when it may get another donor
 * @had: up to where it has an older state, see gpe_ev_join.had
 */
struct gpe_want {
	struct list_head list;
	u32 port;
	u8 rank;
	bool gives;
	bool told;
	bool queued;
	u64 at;
	u64 due;
	struct gpe_place had;
};

/**
 * struct gpe_copies - state transfer in a group
 * @grp: the group; it has this object once one of its members has asked for the
 *	state
 * @holders: the same on all nodes, since only changes of the log alter it
 * @by_addr: @holders, sorted by address
 * @wants: struct gpe_want
 * @due: in gpe_node.wants while there are any
 * @turn: counts copies, so that donors take turns
 */
struct gpe_copies {
	struct gpe_group *grp;
	struct list_head holders;
	struct rb_root by_addr;
	struct list_head wants;
	struct list_head due;
	u32 turn;
};

/* Makes gpe_group.copies if there is none. NULL without memory. */
struct gpe_copies *gpe_copies_get(struct gpe_group *grp);
void gpe_copies_free(struct gpe_run *run, struct gpe_group *grp);
void gpe_want_free(struct gpe_run *run, struct gpe_want *w);
/* The entry of @addr, or NULL. */
struct gpe_holder *gpe_holder_find(const struct gpe_copies *copies,
				   const struct gpe_addr *addr);
/* The same, made if there is none. NULL without memory. */
struct gpe_holder *gpe_holder_get(struct gpe_copies *copies,
				  const struct gpe_addr *addr);
/*
 * Notes what the change @log says about who has the state. Returns 0 or -ENOMEM.
 * Doing it twice changes nothing.
 */
int gpe_copies_note(struct gpe_run *run, struct gpe_group *grp,
		    const struct gpe_log *log);
/* @view is the next one: forgets the members that leave; ends gpe_props.founding. */
void gpe_copies_view(struct gpe_group *grp, const struct gpe_view *view);
/*
 * Makes the records for local members that @log names. They follow its view,
 * @vid. Returns 0 or -ENOMEM: then @recs is empty.
 */
int gpe_copies_recs(struct gpe_run *run, const struct gpe_log *log,
		    const struct gpe_vid *vid, struct list_head *recs);
void gpe_copies_drop(struct list_head *recs);

#endif /* GPE_GROUP_XFER_H */
