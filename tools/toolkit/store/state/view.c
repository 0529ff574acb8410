// SPDX-License-Identifier: LGPL-2.1-or-later
/* The members of the view, this replica's role among them, and the messages to them. */
#include "client/protocol.h"
#include "disk/compat.h"
#include "port/port.h"
#include "port/wire.h"
#include "state/peer.h"
#include "state/replica.h"
#include "state/view.h"

struct peer *rsm_find_peer(const struct rsm *r, struct kit_addr addr)
{
	const struct peer *p;

	for_each_peer(p, r)
		if (kit_addr_equal(p->addr, addr))
			return (struct peer *)p;
	return NULL;
}

bool rsm_serving(const struct rsm *r)
{
	return r->phase == SERVING && !r->suspended;
}

bool rsm_sequencer(const struct rsm *r)
{
	return rsm_serving(r) && r->sequencer.active;
}

const struct peer *rsm_sequencer_peer(const struct rsm *r)
{
	if (!rsm_term_is_open(r))
		return NULL;
	return rsm_find_peer(r, r->stream.sequencer);
}

bool rsm_is_joining(const struct rsm *r)
{
	const struct peer *p;

	if (r->phase != CLOSED)
		return false;
	if (!r->npeers)
		return true;

	for_each_peer(p, r)
		if (r->just_joined && !p->hello && !p->damaged)
			return true;
	return false;
}

uint64_t rsm_store(const struct rsm *r)
{
	return r->disk->roster.origin.id;
}

bool rsm_on_hold(const struct rsm *r)
{
	return r->disk->roster.origin.holder != 0;
}

/* ---- messages ---- */

struct store_version rsm_offered_version(const struct rsm *r)
{
	if (r->flags & GSOCK_REPLICA_KEEP_VERSION)
		return r->disk->version;
	return compat_newest(&r->storage);
}

/* No version may change these fields (U3). */
void rsm_message(const struct rsm *r, struct wbuf *b, enum store_message type)
{
	put_num(b, type, 1);
	put_num(b, r->disk->id, 8);
	put_num(b, store_version_number(r->disk->version), 4);
	put_num(b, store_version_number(rsm_offered_version(r)), 4);
	put_num(b, r->storage.volume.capacity, 8);
}

int rsm_unicast(struct rsm *r, const struct peer *p, const struct wbuf *msg)
{
	const struct kit_dest dest = { .to = &p->addr,
				       .order = GROUP_ORDER_FIFO };
	int err = -ENOMEM;

	if (!msg->failed)
		err = kit_send(r->sock, &dest, msg->data, msg->len);

	/* No message may be missing, unless the next view lacks its destination. */
	return err && err != -EHOSTUNREACH ? REJOIN : 0;
}
