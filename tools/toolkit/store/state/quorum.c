// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Majorities of the roster among the members of the view: rules R8 and R11 of toolkit.rst.
 * A member counts only with the disk that the roster lists for its name.
 */
#include "disk/log.h"
#include "disk/roster.h"
#include "state/peer.h"
#include "state/quorum.h"
#include "state/replica.h"

const struct peer *roster_peer(const struct rsm *r, const char *name)
{
	const struct peer *p;

	for_each_peer(p, r)
		if (!strcmp(p->name, name))
			return p;
	return NULL;
}

const struct peer *roster_voter(const struct rsm *r,
				const struct roster *roster, int position)
{
	const struct peer *p = roster_peer(r, roster->name[position]);

	if (!p || !roster_lists(roster, p->name, p->disk_id))
		return NULL;
	return p;
}

bool roster_quorum_present(const struct rsm *r, const struct roster *roster)
{
	const struct peer *p;
	int i, present = 0;

	for (i = 0; i < roster->size; i++) {
		p = roster_peer(r, roster->name[i]);
		if (!p || p->damaged || !roster->disk_id[i])
			continue;
		/* A member that has named no disk yet may have the listed one. */
		if (!p->disk_id || roster_voter(r, roster, i))
			present++;
	}
	return present >= roster_quorum(roster);
}

bool roster_quorum_acked(const struct rsm *r, const struct roster *roster,
			 uint64_t index)
{
	const struct peer *p;
	int i, live = 0;

	for (i = 0; i < roster->size; i++) {
		p = roster_voter(r, roster, i);
		if (peer_live(p) && p->match_index >= index)
			live++;
	}
	return live >= roster_quorum(roster);
}

bool roster_quorum_live(const struct rsm *r, const struct roster *roster)
{
	return roster_quorum_acked(r, roster, 0);
}

bool roster_settled(const struct rsm *r)
{
	if (r->phase != SERVING)
		return false;

	/*
	 * The majorities of two rosters intersect only if these differ by one
	 * disk. So the last change must be durable before the next (R8).
	 */
	if (!disk_roster_is_durable(r->disk))
		return false;

	return roster_quorum_live(r, &r->disk->roster);
}

bool roster_next_replacement(const struct rsm *r, struct roster *next)
{
	const struct roster *roster = &r->disk->roster;
	const struct peer *p;
	int i, replaced = -1;

	*next = *roster;
	for (i = 0; i < roster->size; i++) {
		p = roster_peer(r, roster->name[i]);
		if (!peer_live(p) || roster_voter(r, roster, i))
			continue;

		/*
		 * This replica serves with an unlisted disk. If its position is
		 * vacant, fill that before another removal shrinks the roster.
		 */
		if (!roster->disk_id[i]) {
			next->disk_id[i] = p->disk_id;
			return true;
		}
		replaced = i;
	}
	if (replaced < 0)
		return false;

	/*
	 * Only remove the old disk. One entry must not swap the disks: a majority
	 * with the old disk and a majority with the new one need have no disk in
	 * common (R11).
	 */
	next->disk_id[replaced] = 0;
	return true;
}

bool rsm_hears_of_damage(const struct rsm *r)
{
	const struct peer *p;

	for_each_peer(p, r)
		if (p->damaged && !p->full)
			return true;
	return false;
}

bool rsm_is_disputed(const struct rsm *r)
{
	const struct roster *roster = &r->disk->roster;
	const struct peer *p;
	int i;

	if (r->phase != SERVING || roster_quorum_live(r, roster))
		return false;

	for (i = 0; i < roster->size; i++) {
		p = roster_voter(r, roster, i);
		if (p && p->differs)
			return true;
	}
	return false;
}
