/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The round protocol of one member, without a socket or a clock. experimental.rst has its
 * rules, F2 to F6, and F12 to F14 for a hierarchy of groups.
 *
 * The owner passes in the views and messages of a group, in the order of group(7). In
 * particular, a unicast may overtake a multicast, but not the view in which it was
 * sent. Only flow_round_step() gives parts, so the owner can act between a result and the
 * next part. After an error that is not called harmless, the member must leave the group.
 */
#ifndef FLOW_ROUND_H
#define FLOW_ROUND_H

#include "lang/program.h"
#include "port/port.h"

/* The most members of a view. A ticket is version * FLOW_MEMBERS_MAX + rank + 1. */
#define FLOW_MEMBERS_MAX 100000
/* The first byte of each message is at least this. An owner may use the lower values. */
#define FLOW_MSG_FIRST 0xf0
/* The period of flow_round_tick(). */
#define FLOW_TICK_MS 1000
/* A further aggregation, for comparisons: all parts go straight to the oldest member. */
#define FLOW_STAR (GSOCK_FLOW_SEQUENCED + 1)

struct flow_round;

/*
 * Send a reliable unicast to @to, or for NULL a multicast in safe order, which the
 * sender receives too. Return as kit_send(). It must not call the round object.
 */
typedef int flow_send_fn(void *arg, const struct kit_addr *to, const void *data,
			 size_t len);

/* Create a member that has no view. @program must outlive it. NULL without memory. */
struct flow_round *flow_round_new(const struct gsock_flow_program *program,
				  enum gsock_flow_aggregation aggregation,
				  flow_send_fn *send, void *arg);
/* Return whether the member must represent its group in the parent group. */
bool flow_round_is_delegate(const struct flow_round *child);
/*
 * Create the member by which the delegate @child takes part in the parent group. It
 * continues from the checkpoint that @child has. NULL without memory.
 *
 * The two depend on each other, so step both after an event at either. In each view, do
 * not step the new member until every group below has a delegate in that view (F15). Free
 * the new member before @child is freed or rejoins, and when it is no delegate any more.
 */
struct flow_round *flow_round_new_above(struct flow_round *child,
					flow_send_fn *send, void *arg);
void flow_round_free(struct flow_round *r);
/* Return the member's flows, evaluated. Its outputs count only while it is fresh. */
struct flow_state *flow_round_state(struct flow_round *r);
/* Change an input. The errors of flow_input() but -ENOMEM are harmless. */
int flow_round_set(struct flow_round *r, const struct flow *input,
		   const struct gsock_flow_value *value);

/* Install a view. In a ring or a tree, this reads at most eight of @members. */
int flow_round_view(struct flow_round *r, const struct group_event *ev,
		    const struct group_member *members);
/* After GROUP_RESUMED_REJOINED: keep the inputs, and otherwise be a new member. */
int flow_round_rejoin(struct flow_round *r);
/*
 * Give the inputs and the shared flows their initial values; the execution and the version
 * go on. All members must do this after the same result, before their next
 * flow_round_step().
 */
int flow_round_reset(struct flow_round *r);
/* Read a message. -EBADMSG is harmless: the message is invalid, and was ignored. */
int flow_round_message(struct flow_round *r, const struct kit_msg *msg);
/*
 * Send what is due. Call this after each batch of views, messages and changes of
 * inputs. To have one round cover more changes, call it later.
 */
int flow_round_step(struct flow_round *r);

/* Return whether a round runs or has been requested, as far as this member knows. */
bool flow_round_busy(const struct flow_round *r);
/* Look for a member that hangs. Optional; call it every FLOW_TICK_MS while busy. */
int flow_round_tick(struct flow_round *r);
/* Return the member that has been found to hang, or NULL. */
const struct kit_addr *flow_round_hung(const struct flow_round *r);
/* Return a shared flow that the last round would have left undefined, or NULL. */
const struct flow *flow_round_stuck(const struct flow_round *r);
/* Return the execution and the version, which are zero unless the member is fresh. */
struct gsock_flow_version flow_round_version(const struct flow_round *r);
/* Return the member that gets this member's parts, or NULL. */
const struct kit_addr *flow_round_parent(const struct flow_round *r);

#endif /* FLOW_ROUND_H */
