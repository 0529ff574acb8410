// SPDX-License-Identifier: GPL-2.0
/*
 * State transfers, from their event to accept(), which never waits.
 *
 * The donor and the recipient each read an event that offers the transfer as of
 * a view (vid), and call accept() to get a descriptor for it (fd.c). Only the
 * offer that was read last can be accepted. A queue of offers would fall out of
 * step with the program, because accept() can fail before it reaches this module.
 * A donor would then write the state of one view to the recipient of another.
 *
 * A recipient requests a failed transfer again only if its program has read the
 * offer. Otherwise donors would keep waiting for a stopped process.
 */
#include "node/run.h"
#include "xfer/accept.h"
#include "xfer/fd.h"

static_assert(GROUP_RECIPIENTS_MAX == GPE_RECIPIENTS_MAX);

/*
 * The program has read the offer @rec, and may accept it. Decline the previous
 * offer, unless the program has accepted that. May sleep.
 */
void gsk_xfer_offer_read(struct gsk_sock *gsk, const struct gpe_xfer_rec *rec)
{
	struct gpe_event ev = { .type = GPE_EV_CHAN,
				.chan.op = GPE_CHAN_CLOSE };
	bool skipped;

	spin_lock_bh(&gsk->gn->lock);
	skipped = gsk->xfer.pending;
	ev.chan.id = gsk->xfer.pending_id;

	gsk->xfer.pending = true;
	gsk->xfer.pending_id =
		gpe_chan_id_of(rec, gsk_sock_matches(gsk, &rec->donor));

	/* Report POLLPRI; gsk_recv_done() flushes the wake-up. */
	gsk_wake_sock(gsk, GSK_WAKE_STATE);
	spin_unlock_bh(&gsk->gn->lock);

	if (skipped)
		gsk_run_task(gsk->gn, &ev);
}

/* Accept the pending transfer. Return 0, or an errno as in group-state(7). */
int gsk_xfer_accept(gsk_accept_args(sock, newsock))
{
	struct gsk_sock *gsk = gsk_sk(sock->sk);
	struct gpe_chan_id id;

	spin_lock_bh(&gsk->gn->lock);
	if (!gsk->xfer.pending) {
		spin_unlock_bh(&gsk->gn->lock);
		return -EINVAL;
	}

	gsk->xfer.pending = false;
	id = gsk->xfer.pending_id;
	if (!id.donor &&
	    gsk_xfer_rx_state_at(gsk, &id.vid) == GSK_XFER_RX_OFFERED)
		gsk->xfer.rx_state = GSK_XFER_RX_ACTIVE;
	spin_unlock_bh(&gsk->gn->lock);

	return gsk_xfer_fd_open(gsk, &id, newsock);
}

/*
 * Until the member has read the event of the last transfer, it need only keep
 * reading, or serve an earlier transfer. If it does, restart the accept timer.
 */
static void gsk_xfer_extend_deadline(struct gsk_sock *gsk)
{
	const struct gpe_rec *cursor = gsk->rxq.cursor;
	unsigned long last_progress, deadline;

	lockdep_assert_held(&gsk->gn->lock);
	if (!cursor || gsk_rec_pos(cursor) > gsk->xfer.offer_pos)
		return;

	if (atomic_read(&gsk->xfer.n_active))
		last_progress = jiffies;
	else
		last_progress = gsk->rxq.last_read;

	deadline = last_progress + GSK_XFER_ACCEPT_TIMEOUT;
	if (time_before(jiffies, deadline))
		sk_reset_timer(&gsk->sk, &gsk->xfer.accept_timer, deadline);
}

/* Return true if a recipient has read its latest offer, but has not accepted it. */
static bool gsk_xfer_recipient_skipped(const struct gsk_sock *gsk)
{
	const struct gpe_chan_id *id = &gsk->xfer.pending_id;

	lockdep_assert_held(&gsk->gn->lock);
	return gsk->xfer.pending && !id->donor &&
	       gsk_vid_equal(&id->vid, &gsk->xfer.offer_vid);
}

/* Request another transfer in place of the one at view @vid. */
static void gsk_xfer_retry(struct gsk_sock *gsk, const struct gpe_vid *vid)
{
	struct gpe_event ev = { .type = GPE_EV_XFER };

	ev.xfer.handle = &gsk->local;
	ev.xfer.vid = *vid;
	ev.xfer.result = GPE_XFER_RETRY;
	gsk_run(gsk->gn, &ev);
}

/* Decline the transfers that the member has not accepted in time. */
void gsk_xfer_accept_timer(struct timer_list *t)
{
	struct gsk_sock *gsk = timer_container_of(gsk, t, xfer.accept_timer);
	struct gpe_event ev = { .type = GPE_EV_CHAN,
				.chan.op = GPE_CHAN_DECLINE };
	bool expired, retry;

	spin_lock_bh(&gsk->gn->lock);
	gsk_xfer_extend_deadline(gsk);

	/* The queue, too, may have restarted the timer since it fired. */
	expired = !timer_pending(t);
	if (expired && gsk->xfer.rx_state == GSK_XFER_RX_OFFERED) {
		gsk_inc_stat(gsk->gn, GPE_CNT_STATE_STALLED);
		gsk_queue_lose_state(gsk, &gsk->xfer.rx_vid);
	}

	retry = expired && gsk_xfer_recipient_skipped(gsk);
	ev.chan.id.port = gsk->port;
	ev.chan.id.vid = gsk->xfer.offer_vid;
	spin_unlock_bh(&gsk->gn->lock);

	if (expired)
		gsk_run(gsk->gn, &ev);
	if (retry)
		gsk_xfer_retry(gsk, &ev.chan.id.vid);
	sock_put(&gsk->sk);
}
