// SPDX-License-Identifier: GPL-2.0
/*
 * Applying a change of the access rules, or of a container's grants, to the sockets
 * that are bound. Taps need nothing here, since they are checked for each record.
 */
#include "member/cred.h"
#include "member/group.h"
#include "node/access.h"
#include "node/run.h"

/* Revoke the socket's access, or give the engine its new grant. Under gn->lock. */
static void gsk_access_update(struct gsk_sock *gsk)
{
	struct gpe_event ev = { .type = GPE_EV_GRANT,
				.grant.handle = &gsk->local };
	struct gpe_cred *cred = &ev.grant.cred;
	int err;

	if (!gsk->local || gsk->revoked)
		return;

	/* A rule that reserves the name makes the group private in sysfs. */
	err = gsk_cred_of(gsk, gsk->grp->name, cred);
	if (cred->reserved != gsk->reserved)
		gsk_group_changed(gsk->gn, gsk->grp);

	/* This needs no agreement, so it also works without a quorum. */
	if (err) {
		gsk_group_evict(gsk, true);
		return;
	}

	if (cred->grant == gsk->grant && cred->reserved == gsk->reserved)
		return;
	gsk->grant = cred->grant;
	gsk->reserved = cred->reserved;
	gsk_run_locked(gsk->gn, &ev);

	/* GPE_ACT_WAKE would report this only to a group that has a view here. */
	if (gsk->local && gpe_is_revoked(gsk->local))
		gsk_group_evict(gsk, true);
}

/* Check a socket that has just submitted its join: a change may have missed it. */
void gsk_access_check(struct gsk_sock *gsk)
{
	spin_lock_bh(&gsk->gn->lock);
	gsk_access_update(gsk);
	gsk_run_unlock(gsk->gn);
}

/* Check all sockets of a node that has been started. May sleep. */
void gsk_access_check_all(struct gsk_net *gn)
{
	unsigned long port = 0;
	struct gsk_sock *gsk;

	do {
		spin_lock_bh(&gn->lock);
		gsk = xa_find_after(&gn->socks, &port, ULONG_MAX, XA_PRESENT);
		if (gsk) {
			/* The step may drop the engine's reference. */
			sock_hold(&gsk->sk);
			gsk_access_update(gsk);
		}
		gsk_run_unlock(gn);

		if (gsk)
			sock_put(&gsk->sk);
		cond_resched();
	} while (gsk);
}
