// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The entries that a replica wants to have logged. It sends them to the sequencer, which may be
 * itself. A proposal can be lost, so its maker repeats it until the log has the entry.
 */
#include "client/protocol.h"
#include "consensus/propose.h"
#include "consensus/sequencer.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "port/invariant.h"
#include "port/wire.h"
#include "state/ops.h"
#include "state/peer.h"
#include "state/quorum.h"
#include "state/replica.h"
#include "state/view.h"

int rsm_propose(struct rsm *r, enum entry_kind kind, const void *data,
		size_t len)
{
	const struct peer *sequencer = rsm_sequencer_peer(r);
	struct wbuf b = {};
	int err = REJOIN;

	KIT_ASSERT(kind != ENTRY_CALL);

	if (!sequencer)
		return 0;

	if (!r->sequencer.active)
		rsm_message(r, &b, STORE_PROPOSE);
	put_num(&b, kind, 1);
	put_num(&b, r->disk->term, 8);
	put_num(&b, r->disk->roster_index, 8);
	put_bytes(&b, data, len);

	if (!r->sequencer.active)
		err = rsm_unicast(r, sequencer, &b);
	else if (!b.failed)
		err = sequencer_take_proposal(r, rbuf_of(b.data, b.len));
	free(b.data);
	return err;
}

int rsm_propose_roster(struct rsm *r, const struct roster *roster)
{
	struct wbuf b = {};
	int err = REJOIN;

	/* Only the majorities of successive rosters are sure to intersect (R8). */
	KIT_ASSERT(roster_settled(r));

	roster_put(&b, roster);
	if (!b.failed)
		err = rsm_propose(r, ENTRY_ROSTER, b.data, b.len);
	free(b.data);
	return err;
}

int rsm_propose_no_op(struct rsm *r)
{
	uint64_t first = htobe64(r->storage.first);

	return rsm_propose(r, ENTRY_COMPACT, &first, sizeof(first));
}

int rsm_propose_command(struct rsm *r, const void *data, size_t len)
{
	if (len > GSOCK_CALL_MAX)
		return -EMSGSIZE;
	if (!rsm_serving(r) || rsm_propose(r, ENTRY_SUBMITTED, data, len))
		return -EAGAIN;
	return 0;
}
