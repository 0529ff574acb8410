/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The members of the view, this replica's role among them, and the messages to them. */
#ifndef STORE_STATE_VIEW_H
#define STORE_STATE_VIEW_H

#include "client/protocol.h"
#include "port/port.h"

struct peer;
struct rsm;
struct wbuf;

/* Return the member of the view at @addr, or NULL. */
struct peer *rsm_find_peer(const struct rsm *r, struct kit_addr addr);

/* Return the sequencer of the open term, which may be this replica, or NULL. */
const struct peer *rsm_sequencer_peer(const struct rsm *r);

/* Return whether the replica has no view, or awaits the replies to its first hello. */
bool rsm_is_joining(const struct rsm *r);

/* Return the newest version to which this replica lets the store rise. */
struct store_version rsm_offered_version(const struct rsm *r);

/* Begin a message of @type for the other replicas. */
void rsm_message(const struct rsm *r, struct wbuf *b, enum store_message type);

/* Send @msg to @p, in order with all else that is sent to it. */
int rsm_unicast(struct rsm *r, const struct peer *p, const struct wbuf *msg);

#endif /* STORE_STATE_VIEW_H */
