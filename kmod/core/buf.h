/* SPDX-License-Identifier: GPL-2.0 */
/* Payload buffers. The engine passes them on and never looks into them. */
#ifndef GSK_CORE_BUF_H
#define GSK_CORE_BUF_H

#include <linux/refcount.h>
#include <linux/skbuff.h>
#include <linux/spinlock.h>
#include <linux/types.h>

struct iov_iter;
struct sock;
struct gsk_buf;

/**
 * struct gsk_acct - bytes of a socket's messages that are not stable yet
 * @refs: the socket, and each buffer charged; so it outlives a closed socket
 * @bytes: charged
 * @nospace: a sender found no room; cleared when the socket is woken
 * @lock: guards @sk; taken inside of gn->lock, and in any context
 * @sk: the socket, woken by its sk_write_space() when @bytes falls; NULL:
 *	closed
 * @write_space_deferred: replaces sk_write_space() under gn->lock, since a program decides how
 *	many waiters that has to call
 * @gfp: 0 as a rule: the socket is charged for its payload (charge.c), and not the
 *	pages, since other members could keep these. __GFP_ACCOUNT if its memory cgroup
 *	does not count the memory of sockets
 */
struct gsk_acct {
	refcount_t refs;
	atomic_t bytes;
	bool nospace;
	spinlock_t lock;
	struct sock *sk;
	void (*write_space_deferred)(struct sock *sk);
	gfp_t gfp;
};

/**
 * struct gsk_skb_reader - a received packet that is read from front to back
 * @skb: the packet
 * @frag: index of the page fragment that was read last; 0 at first
 * @start: offset of that fragment in the packet; skb_headlen() at first
 */
struct gsk_skb_reader {
	const struct sk_buff *skb;
	u32 frag;
	u32 start;
};

int gsk_skb_reader_copy(struct gsk_skb_reader *p, u32 off, void *to, u32 len);

/* Bytes of a buffer in front of its payload, at most. */
#define GSK_BUF_HEAD 32

/* Memory of a buffer with @len bytes of payload. */
static inline u32 gsk_buf_truesize(u32 len)
{
	if (GSK_BUF_HEAD + len <= PAGE_SIZE)
		return roundup_pow_of_two(GSK_BUF_HEAD + len);
	return PAGE_ALIGN(len) + GSK_BUF_HEAD + len / PAGE_SIZE * sizeof(void *);
}

struct gsk_acct *gsk_acct_new(void);
void gsk_acct_put(struct gsk_acct *acct);
/* Sets the socket that is woken; NULL before it is freed. */
void gsk_acct_set_sock(struct gsk_acct *acct, struct sock *sk);
/*
 * Asks for one wake-up when bytes are given back. Look for room again after
 * this: they may have been given back just before.
 */
void gsk_acct_request_wake(struct gsk_acct *acct);
/*
 * Is there room for @len bytes, if @most may be charged? One message always
 * fits.
 */
bool gsk_acct_has_space(const struct gsk_acct *acct, u32 len, u32 most);
/* The same, and charges them in one step: no other sender gets that room. */
bool gsk_acct_charge(struct gsk_acct *acct, u32 len, u32 most);
void gsk_acct_uncharge(struct gsk_acct *acct, u32 len);

/*
 * Copies @len bytes from a program's memory. They are charged to @acct already,
 * and given back when the message is stable, or when this fails. Sleeps.
 * Returns the buffer, or an ERR_PTR.
 */
struct gsk_buf *gsk_buf_from_user(struct iov_iter *from, u32 len,
				  struct gsk_acct *acct);
/* The engine is going to send @n copies of it: each is stable for itself. */
void gsk_buf_set_copies(struct gsk_buf *buf, u32 n);
void gsk_buf_copy(void *buf, u32 off, void *dst, u32 len);
/* 0 or -EFAULT. */
int gsk_buf_to_user(void *buf, u32 off, u32 len, struct iov_iter *to);

#endif /* GSK_CORE_BUF_H */
