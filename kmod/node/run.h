/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_NODE_RUN_H
#define GSK_NODE_RUN_H

#include "transport/transport.h"

/**
 * gsk_run() - give the engine an event and do the actions that it returns
 * @gn: the node; does nothing if it has no engine yet
 * @ev: the event; its result fields are valid on return
 *
 * Any context but hard interrupts, without @lock. If the engine has more to do
 * it goes on for a bounded time and leaves the rest to @work. Then sockets are
 * woken and datagrams sent, with no lock held.
 */
void gsk_run(struct gsk_net *gn, struct gpe_event *ev);

/**
 * gsk_run_task() - the same for callers that may sleep: they wait for memory
 * @gn: the node
 * @ev: the event
 *
 * Context: process; the engine is not freed meanwhile, since the caller has a
 * socket, or is its namespace's worker, configuration or exit.
 *
 * Return: true if the engine has more to do.
 */
bool gsk_run_task(struct gsk_net *gn, struct gpe_event *ev);

/* From @work: goes on until the engine has nothing more to do, as a rule. */
void gsk_run_pending(struct gsk_net *gn);

/*
 * Gives the engine a packet that a bearer has received: datagrams of @seg
 * bytes; the last one may be shorter. @path: of the peer, GPE_PATHS_MAX: it is
 * from none. @gen: peers_gen, read before the path was looked up: the packet is
 * dropped if a peer has gone since. The caller keeps its reference to @skb.
 * Begins at @rx->off, and stops early when the budget of the hold is used up.
 * Softirq context. Returns true if the sender is no peer, but a node of this
 * cluster.
 */
bool gsk_run_rx(struct gsk_net *gn, u32 path, u32 gen, struct sk_buff *skb,
		u32 seg, struct gsk_rx_state *rx);

void gsk_run_timer_init(struct gsk_net *gn);
/* Stops the timer and waits for it. gn->dead is set. Sleeps. */
void gsk_run_timer_exit(struct gsk_net *gn);

#endif /* GSK_NODE_RUN_H */
