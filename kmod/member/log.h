/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The delivery log: which of its records are in a socket's receive queue, and
 * their reference counts. Under gn->lock.
 */
#ifndef GSK_MEMBER_LOG_H
#define GSK_MEMBER_LOG_H

#include "member/consumed.h"
#include "member/sock.h"

static inline bool gsk_rec_is_own(const struct gsk_sock *gsk,
				  const struct gpe_rec *rec)
{
	return gsk_rec_cb(rec)->local_port == gsk->port;
}

static inline bool gsk_sock_has_addr(const struct gsk_sock *gsk,
				     const struct gpe_addr *addr)
{
	return gpe_addr_equal(addr, &gsk->self);
}

/*
 * Return true if the log record @rec concerns this kind of socket. Clients get
 * no multicasts, and members get no views in which only clients change.
 */
static inline bool gsk_rec_is_for(const struct gsk_sock *gsk,
				  const struct gpe_rec *rec)
{
	if (gsk->client)
		return rec->type != GPE_REC_MSG && rec->type != GPE_REC_XFER;
	return !gsk_rec_clients_only(rec);
}

static inline bool gsk_sock_reads_views(const struct gsk_sock *gsk)
{
	return gsk_wants(gsk, GROUP_EV_VIEW) && !gsk->client &&
	       !gsk->hold.behind;
}

/* Return true if the socket's current options or state exclude @rec. */
static inline bool gsk_rec_excluded(const struct gsk_sock *gsk,
				    const struct gpe_rec *rec)
{
	switch ((enum gpe_rec_type)rec->type) {
	case GPE_REC_MSG:
		return gsk->xfer.needs_state ||
		       (!gsk->opt.loopback && gsk_rec_is_own(gsk, rec));
	case GPE_REC_XFER:
		if (gsk_sock_has_addr(gsk, &gsk_rec_xfer(rec)->recipient))
			return false;
		/* A donor may have lost its state since it was chosen. */
		return gsk->xfer.needs_state ||
		       !gsk_sock_has_addr(gsk, &gsk_rec_xfer(rec)->donor);
	case GPE_REC_VIEW:
		return !gsk_queue_resumes_at(gsk, rec) &&
		       !gsk_sock_reads_views(gsk);
	case GPE_REC_NODES:
		return !gsk_wants(gsk, GROUP_EV_NODES);
	case GPE_REC_SUSPENDED:
		/* A reader of views gets an error in place of the event. */
		return !gsk_wants(gsk, GROUP_EV_SUSPENDED) &&
		       !gsk_sock_reads_views(gsk);
	case GPE_REC_RESUMED:
		if (gsk_wants(gsk, GROUP_EV_RESUMED))
			return false;
		/* A reader of views gets its view again, unless a new one follows. */
		return !gsk_sock_reads_views(gsk) ||
		       gsk_rec_quorum(rec)->new_view;
	}
	return false;
}

/* Return true if @rec counts in flow control until this socket reads it. */
static inline bool gsk_rec_holds_credit(const struct gsk_sock *gsk,
					const struct gpe_rec *rec)
{
	if (rec->type != GPE_REC_MSG || gsk_rec_is_own(gsk, rec))
		return false;
	if (!gsk->gone)
		return true;

	/* A member that is gone has released the credit up to release_mark. */
	return gsk->rxq.release_mark &&
	       gsk_rec_pos(rec) >= gsk_rec_pos(gsk->rxq.release_mark);
}

/* Return true if this socket is to read @rec, at or after its cursor. */
static inline bool gsk_rec_queued(const struct gsk_sock *gsk,
				  const struct gpe_rec *rec)
{
	const struct gsk_rec_cb *cb = gsk_rec_cb(rec);
	u64 pos = cb->pos;

	if (!gsk_rec_is_for(gsk, rec))
		return false;
	if (cb->no_loopback && gsk_rec_is_own(gsk, rec))
		return false;

	/* The log is shared, so a socket skips the records that it has dropped. */
	if (gsk_ranges_contain(&gsk->rxq.rejoins, pos))
		return false;
	if (rec->lossy && gsk_ranges_contain(&gsk->dgram.ranges, pos))
		return false;
	if (cb->superseded && gsk_ranges_contain(&gsk->rxq.coalesced, pos))
		return false;
	return true;
}

/* Return the log record after @rec; NULL at the end of the socket's queue. */
static inline struct gpe_rec *gsk_log_next(const struct gsk_sock *gsk,
					   struct gpe_rec *rec)
{
	gsk->gn->cost += GSK_COST_VISIT;
	if (list_is_last(&rec->link, &gsk->grp->log))
		return NULL;

	rec = list_next_entry(rec, link);
	if (gsk->rxq.end_pos && gsk_rec_pos(rec) >= gsk->rxq.end_pos)
		return NULL;
	return rec;
}

static inline struct gpe_rec *gsk_unicast_next(const struct gsk_sock *gsk,
					       struct gpe_rec *rec)
{
	if (list_is_last(&rec->link, &gsk->rxq.unicast))
		return NULL;
	return list_next_entry(rec, link);
}

/* Drop one of @rec's credit_refs. After the last, the sender gets credit. */
static inline void gsk_rec_put_credit(struct gsk_net *gn, struct gpe_rec *rec)
{
	if (!--gsk_rec_cb(rec)->credit_refs && rec->holds_credit)
		gsk_consumed_add(gn, rec);
}

/*
 * Drop a reference to @rec, and a credit reference if @credit. The last
 * reference unlinks and frees the record.
 */
static inline void gsk_rec_put(struct gsk_net *gn, struct gsk_group *grp,
			       struct gpe_rec *rec, bool credit)
{
	if (credit)
		gsk_rec_put_credit(gn, rec);
	if (--gsk_rec_cb(rec)->refs)
		return;

	list_del_init(&rec->link);
	grp->log_cost -= gsk_rec_cb(rec)->cost;
	if (unlikely(rec->type == GPE_REC_VIEW))
		grp->view_bytes -= gsk_view_truesize(gsk_rec_view(rec));
	gn->cost += gsk_rec_free_cost(rec);

	/* If its credit is still due, gn->consumed has @rec and frees it. */
	if (!rec->holds_credit)
		gpe_rec_free(gn->node, rec);
}

#endif /* GSK_MEMBER_LOG_H */
