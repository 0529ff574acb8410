// SPDX-License-Identifier: GPL-2.0
/*
 * Payload buffers. The bytes lie in order-0 pages, or in one small allocation.
 *
 * Received payload is copied out of its packet, each message or fragment into a
 * buffer of its own. A reference to the packet would not do. Its pages may
 * belong to a local sender that can still write to them, and not all kernels
 * mark such packets with SKBFL_SHARED_FRAG. And one unread byte would pin a GRO
 * packet of 64 KiB.
 */
#include <linux/err.h>
#include <linux/mm.h>
#include <linux/skbuff.h>
#include <linux/slab.h>
#include <linux/uio.h>
#include <net/sock.h>
#include "gsk.h"
#include "buf.h"

/* A sender at the limit of its memory cgroup gets ENOMEM; none is killed. */
#define GSK_GFP_USER (GFP_KERNEL | __GFP_NOWARN | __GFP_RETRY_MAYFAIL)

/**
 * struct gsk_buf - a payload buffer
 * @refs: engine, logs and transmit queues; freed with the last, in any context
 * @len: bytes
 * @acct: the sender's account, which is charged until the message is stable;
 *	then NULL
 * @copies: of a message to some members: how many are not stable yet, besides
 *	one. Changes under the node's lock
 * @n_pages: pages that hold the bytes; 0 if @data holds them
 * @data: the bytes, or pointers to their pages
 */
struct gsk_buf {
	refcount_t refs;
	u32 len;
	struct gsk_acct *acct;
	u32 copies;
	u32 n_pages;
	u8 data[] __aligned(8);
};

static_assert(sizeof(struct gsk_buf) <= GSK_BUF_HEAD);

struct gsk_acct *gsk_acct_new(void)
{
	struct gsk_acct *acct = kzalloc(sizeof(*acct), GFP_KERNEL_ACCOUNT);

	if (!acct)
		return NULL;
	refcount_set(&acct->refs, 1);
	spin_lock_init(&acct->lock);
	return acct;
}

void gsk_acct_put(struct gsk_acct *acct)
{
	if (refcount_dec_and_test(&acct->refs))
		kfree(acct);
}

void gsk_acct_tell(struct gsk_acct *acct, struct sock *sk)
{
	spin_lock_bh(&acct->lock);
	acct->sk = sk;
	spin_unlock_bh(&acct->lock);
}

void gsk_acct_await(struct gsk_acct *acct)
{
	WRITE_ONCE(acct->short_of, true);
	/* Pairs with the barrier in gsk_acct_uncharge(): either the caller sees
	 * the bytes that are given back, or that function sees @short_of.
	 */
	smp_mb();
}

static bool gsk_acct_fits(u32 have, u32 len, u32 most)
{
	return !have || have + len <= most;
}

bool gsk_acct_room(const struct gsk_acct *acct, u32 len, u32 most)
{
	return gsk_acct_fits(atomic_read(&acct->bytes), len, most);
}

bool gsk_acct_charge(struct gsk_acct *acct, u32 len, u32 most)
{
	int have = atomic_read(&acct->bytes);

	do {
		if (!gsk_acct_fits(have, len, most))
			return false;
	} while (!atomic_try_cmpxchg(&acct->bytes, &have, have + len));
	return true;
}

void gsk_acct_uncharge(struct gsk_acct *acct, u32 len)
{
	atomic_sub(len, &acct->bytes);
	/* Pairs with smp_mb() in gsk_acct_await(). */
	smp_mb__after_atomic();
	if (likely(!READ_ONCE(acct->short_of)))
		return;
	spin_lock_bh(&acct->lock);
	WRITE_ONCE(acct->short_of, false);
	if (acct->sk)
		acct->sk->sk_write_space(acct->sk);
	spin_unlock_bh(&acct->lock);
}

static struct page **gsk_buf_pages(struct gsk_buf *buf)
{
	return (struct page **)buf->data;
}

static void gsk_buf_uncharge(struct gsk_buf *buf)
{
	if (!buf->acct)
		return;
	gsk_acct_uncharge(buf->acct, buf->len);
	gsk_acct_put(buf->acct);
	buf->acct = NULL;
}

void gsk_buf_copies(struct gsk_buf *buf, u32 n)
{
	buf->copies = n - 1;
}

/*
 * The message is stable, or one copy of it. Its stream still has a reference to the
 * buffer, so it is not freed meanwhile.
 */
void gpe_buf_sent(void *b)
{
	struct gsk_buf *buf = b;

	if (buf->copies)
		buf->copies--;
	else
		gsk_buf_uncharge(buf);
}

static void gsk_buf_free(struct gsk_buf *buf)
{
	u32 i;

	for (i = 0; i < buf->n_pages; i++)
		put_page(gsk_buf_pages(buf)[i]);
	gsk_buf_uncharge(buf);
	kfree(buf);
	gsk_count_destroyed(GSK_OBJ_BUF);
}

void gpe_buf_get(void *buf)
{
	refcount_inc(&((struct gsk_buf *)buf)->refs);
}

void gpe_buf_put(void *buf)
{
	if (refcount_dec_and_test(&((struct gsk_buf *)buf)->refs))
		gsk_buf_free(buf);
}

/* A buffer for @len bytes, with one reference; NULL without memory. */
static struct gsk_buf *gsk_buf_new(u32 len, gfp_t gfp)
{
	bool linear = GSK_BUF_HEAD + len <= PAGE_SIZE;
	u32 n = linear ? 0 : DIV_ROUND_UP(len, PAGE_SIZE);
	struct gsk_buf *buf;

	buf = kmalloc(sizeof(*buf) + (linear ? len : n * sizeof(void *)), gfp);
	if (!buf)
		return NULL;
	*buf = (struct gsk_buf){ .refs = REFCOUNT_INIT(1), .len = len };
	gsk_count_created(GSK_OBJ_BUF);
	for (; buf->n_pages < n; buf->n_pages++) {
		gsk_buf_pages(buf)[buf->n_pages] = alloc_page(gfp);
		if (!gsk_buf_pages(buf)[buf->n_pages]) {
			gsk_buf_free(buf);
			return NULL;
		}
	}
	return buf;
}

/*
 * The address of the byte at offset @at. *@n is set to the number of bytes that
 * are contiguous from there, up to offset @end. No page is in high memory.
 */
static u8 *gsk_buf_at(struct gsk_buf *buf, u32 at, u32 end, u32 *n)
{
	*n = end - at;
	if (!buf->n_pages)
		return buf->data + at;
	*n = min_t(u32, *n, PAGE_SIZE - offset_in_page(at));
	return page_address(gsk_buf_pages(buf)[at >> PAGE_SHIFT]) +
	       offset_in_page(at);
}

struct gsk_buf *gsk_buf_from_user(struct iov_iter *from, u32 len,
				  struct gsk_acct *acct)
{
	struct gsk_buf *buf = gsk_buf_new(len, GSK_GFP_USER | acct->account);
	u32 at, n;

	if (!buf) {
		gsk_acct_uncharge(acct, len);
		return ERR_PTR(-ENOMEM);
	}
	refcount_inc(&acct->refs);
	buf->acct = acct;
	for (at = 0; at < len; at += n) {
		u8 *to = gsk_buf_at(buf, at, len, &n);

		if (!copy_from_iter_full(to, n, from)) {
			gpe_buf_put(buf);
			return ERR_PTR(-EFAULT);
		}
	}
	return buf;
}

void *gpe_buf_from_packet(void *skb, u32 *off, u32 len)
{
	struct gsk_buf *buf = gsk_buf_new(len, GFP_ATOMIC | __GFP_NOWARN);
	u32 at, n;

	for (at = 0; buf && at < len; at += n) {
		u8 *to = gsk_buf_at(buf, at, len, &n);

		if (skb_copy_bits(skb, *off + at, to, n)) {
			gpe_buf_put(buf);
			return NULL;
		}
	}
	*off = 0;
	return buf;
}

void gsk_buf_copy(void *buf, u32 off, void *dst, u32 len)
{
	u32 at, n;

	for (at = 0; at < len; at += n) {
		const u8 *from = gsk_buf_at(buf, off + at, off + len, &n);

		memcpy(dst + at, from, n);
	}
}

int gsk_buf_to_user(void *buf, u32 off, u32 len, struct iov_iter *to)
{
	u32 at, n;

	for (at = 0; at < len; at += n) {
		const u8 *from = gsk_buf_at(buf, off + at, off + len, &n);

		if (copy_to_iter(from, n, to) != n)
			return -EFAULT;
	}
	return 0;
}
