// SPDX-License-Identifier: GPL-2.0
/*
 * State transfers, from their event to accept(), which never waits. A recipient
 * requests a failed transfer again only when its program learns of the failure.
 * Otherwise donors would keep waiting for a stopped process.
 *
 * The donor and the recipient each read an event that offers the transfer as of
 * a view (vid), and call accept() to get a descriptor for it (fd.c).
 */
#include <linux/slab.h>
#include "node/run.h"
#include "xfer/accept.h"
#include "xfer/fd.h"

static_assert(GROUP_RECIPIENTS_MAX == GPE_RECIPIENTS_MAX);

/* An entry of gsk_sock.xfer.pending. */
struct gsk_xfer {
	struct list_head list;
	struct gpe_chan_id id;
};

/* Remove the oldest pending transfer and return it, or NULL. The caller frees it. */
static struct gsk_xfer *gsk_xfer_dequeue(struct gsk_sock *gsk)
{
	struct gsk_xfer *xfer = list_first_entry_or_null(&gsk->xfer.pending,
							 struct gsk_xfer, list);

	lockdep_assert_held(&gsk->gn->lock);
	if (xfer) {
		list_del(&xfer->list);
		gsk->xfer.n_pending--;
	}
	return xfer;
}

/* The program has read the event @rec, and may accept it. Return 0 or -ENOMEM. */
int gsk_xfer_read(struct gsk_sock *gsk, const struct gpe_xfer_rec *rec)
{
	struct gsk_xfer *xfer;
	u32 max_pending;

	if (rec->kind != GPE_XFER_FROM_DONOR)
		return 0;

	xfer = kmalloc(sizeof(*xfer), GFP_KERNEL_ACCOUNT);
	if (!xfer)
		return -ENOMEM;

	spin_lock_bh(&gsk->gn->lock);
	xfer->id = gpe_chan_id_of(rec, gsk_sock_matches(gsk, &rec->donor));

	/*
	 * Make room by dropping the oldest transfers. A recipient drops all, since
	 * it has no state to donate, whatever earlier events said.
	 */
	max_pending = xfer->id.donor ? GPE_RECIPIENTS_MAX : 1;
	while (gsk->xfer.n_pending >= max_pending)
		kfree(gsk_xfer_dequeue(gsk));
	list_add_tail(&xfer->list, &gsk->xfer.pending);
	gsk->xfer.n_pending++;

	/* Report POLLPRI; gsk_recv_done() flushes the wake-up. */
	gsk_wake_sock(gsk, GSK_WAKE_STATE);
	spin_unlock_bh(&gsk->gn->lock);
	return 0;
}

/* Accept the oldest pending transfer. Return 0, or an errno as in group-state(7). */
int gsk_xfer_accept(gsk_accept_args(sock, newsock))
{
	struct gsk_sock *gsk = gsk_sk(sock->sk);
	struct gsk_xfer *xfer;
	int err;

	spin_lock_bh(&gsk->gn->lock);
	xfer = gsk_xfer_dequeue(gsk);
	if (!xfer) {
		spin_unlock_bh(&gsk->gn->lock);
		return -EINVAL;
	}

	if (!xfer->id.donor &&
	    gsk_xfer_rx_state_at(gsk, &xfer->id.vid) == GSK_XFER_RX_OFFERED)
		gsk->xfer.rx_state = GSK_XFER_RX_ACTIVE;
	spin_unlock_bh(&gsk->gn->lock);

	err = gsk_xfer_fd_open(gsk, &xfer->id, newsock);
	kfree(xfer);
	return err;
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

/* Decline the transfers that the member has not accepted in time. */
void gsk_xfer_accept_timer(struct timer_list *t)
{
	struct gsk_sock *gsk = timer_container_of(gsk, t, xfer.accept_timer);
	struct gpe_event ev = { .type = GPE_EV_CHAN,
				.chan.op = GPE_CHAN_DECLINE };
	bool expired;

	spin_lock_bh(&gsk->gn->lock);
	gsk_xfer_extend_deadline(gsk);

	/* The queue, too, may have restarted the timer since it fired. */
	expired = !timer_pending(t);
	if (expired && gsk->xfer.rx_state == GSK_XFER_RX_OFFERED) {
		gsk_inc_stat(gsk->gn, GPE_CNT_STATE_STALLED);
		gsk_queue_lose_state(gsk, &gsk->xfer.rx_vid);
	}

	ev.chan.id.port = gsk->port;
	ev.chan.id.vid = gsk->xfer.offer_vid;
	spin_unlock_bh(&gsk->gn->lock);

	if (expired)
		gsk_run(gsk->gn, &ev);
	sock_put(&gsk->sk);
}

/* Forget the pending transfers of a closed socket; its leave aborts them. */
void gsk_xfers_drop(struct gsk_sock *gsk)
{
	sk_stop_timer_sync(&gsk->sk, &gsk->xfer.accept_timer);
	spin_lock_bh(&gsk->gn->lock);
	while (gsk->xfer.n_pending)
		kfree(gsk_xfer_dequeue(gsk));
	spin_unlock_bh(&gsk->gn->lock);
}
