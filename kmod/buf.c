// SPDX-License-Identifier: GPL-2.0
/*
 * Payload buffers. A sender's bytes lie in order-0 pages, or in one small
 * allocation. Received bytes stay in their packet, unless that holds more than
 * four times as much memory: then they are copied.
 */
#include <linux/err.h>
#include <linux/mm.h>
#include <linux/skbuff.h>
#include <linux/slab.h>
#include <linux/uio.h>
#include <net/sock.h>
#include "gsk.h"
#include "buf.h"

/* Up to here a linear allocation is no larger than a page. */
#define GSK_LINEAR_MAX 2048
/* A sender at the limit of its memory cgroup gets ENOMEM; none is killed. */
#define GSK_GFP_USER (GFP_KERNEL | __GFP_NOWARN | __GFP_RETRY_MAYFAIL)

enum gsk_buf_kind { GSK_BUF_LINEAR, GSK_BUF_PAGES, GSK_BUF_SKB };

/**
 * struct gsk_buf - a payload buffer
 * @refs: engine, logs and transmit queues; freed with the last, in any context
 * @kind: where the bytes are
 * @len: bytes
 * @acct: the sender's account, which is charged until the message is stable;
 *	then NULL
 * @copies: of a message to some members: how many are not stable yet, besides
 *	one. Changes under the node's lock
 * @skb: GSK_BUF_SKB
 * @data: GSK_BUF_LINEAR: bytes; GSK_BUF_PAGES: pointers to pages
 */
struct gsk_buf {
	refcount_t refs;
	enum gsk_buf_kind kind;
	u32 len;
	struct gsk_acct *acct;
	u32 copies;
	struct sk_buff *skb;
	u8 data[] __aligned(8);
};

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

	if (buf->kind == GSK_BUF_PAGES)
		for (i = 0; i < DIV_ROUND_UP(buf->len, PAGE_SIZE); i++)
			if (gsk_buf_pages(buf)[i])
				put_page(gsk_buf_pages(buf)[i]);
	if (buf->kind == GSK_BUF_SKB)
		/* Drop monitors would count kfree_skb() as a loss. */
		consume_skb(buf->skb);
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

static struct gsk_buf *gsk_buf_new(enum gsk_buf_kind kind, u32 len,
				   size_t data, gfp_t gfp)
{
	struct gsk_buf *buf = kmalloc(struct_size(buf, data, data), gfp);

	if (!buf)
		return NULL;
	refcount_set(&buf->refs, 1);
	buf->kind = kind;
	buf->len = len;
	buf->acct = NULL;
	buf->copies = 0;
	buf->skb = NULL;
	gsk_count_created(GSK_OBJ_BUF);
	return buf;
}

static int gsk_buf_fill(struct gsk_buf *buf, struct iov_iter *from)
{
	struct page **pages = gsk_buf_pages(buf);
	u32 i, n = DIV_ROUND_UP(buf->len, PAGE_SIZE);

	for (i = 0; i < n; i++) {
		size_t part = min_t(size_t, PAGE_SIZE,
				    buf->len - i * PAGE_SIZE);

		pages[i] = alloc_page(GSK_GFP_USER | buf->acct->account);
		if (!pages[i])
			return -ENOMEM;
		if (copy_page_from_iter(pages[i], 0, part, from) != part)
			return -EFAULT;
	}
	return 0;
}

struct gsk_buf *gsk_buf_from_user(struct iov_iter *from, u32 len,
				  struct gsk_acct *acct)
{
	u32 n = DIV_ROUND_UP(len, PAGE_SIZE);
	bool linear = len <= GSK_LINEAR_MAX;
	struct gsk_buf *buf;
	int err = 0;

	buf = gsk_buf_new(linear ? GSK_BUF_LINEAR : GSK_BUF_PAGES, len,
			  linear ? len : n * sizeof(struct page *),
			  GSK_GFP_USER | acct->account);
	if (!buf) {
		gsk_acct_uncharge(acct, len);
		return ERR_PTR(-ENOMEM);
	}
	refcount_inc(&acct->refs);
	buf->acct = acct;
	if (linear) {
		if (!copy_from_iter_full(buf->data, len, from))
			err = -EFAULT;
	} else {
		memset(buf->data, 0, n * sizeof(struct page *));
		err = gsk_buf_fill(buf, from);
	}
	if (!err)
		return buf;
	gpe_buf_put(buf);
	return ERR_PTR(err);
}

const skb_frag_t *gsk_skb_frag(const struct sk_buff *skb, u32 *off, u32 len)
{
	int i;

	if (*off < skb_headlen(skb))
		return NULL;
	*off -= skb_headlen(skb);
	for (i = 0; i < skb_shinfo(skb)->nr_frags; i++) {
		const skb_frag_t *frag = &skb_shinfo(skb)->frags[i];

		if (*off + len <= skb_frag_size(frag))
			return frag;
		if (*off < skb_frag_size(frag))
			return NULL;
		*off -= skb_frag_size(frag);
	}
	return NULL;
}

bool gsk_buf_pins(const struct sk_buff *skb)
{
	return skb->truesize / 4 > skb->len;
}

struct gsk_buf *gsk_buf_from_skb(struct sk_buff *skb)
{
	struct gsk_buf *buf = gsk_buf_new(GSK_BUF_SKB, skb->len, 0,
					  GFP_ATOMIC | __GFP_NOWARN);

	if (buf)
		buf->skb = skb_get(skb);
	return buf;
}

struct gsk_buf *gsk_buf_copy_skb(const struct sk_buff *skb, u32 off, u32 len)
{
	struct gsk_buf *buf = gsk_buf_new(GSK_BUF_LINEAR, len, len,
					  GFP_ATOMIC | __GFP_NOWARN);

	if (buf && skb_copy_bits(skb, off, buf->data, len)) {
		gpe_buf_put(buf);
		buf = NULL;
	}
	return buf;
}

void gsk_buf_copy(void *b, u32 off, void *dst, u32 len)
{
	struct gsk_buf *buf = b;
	u32 at = off, end = off + len;

	switch (buf->kind) {
	case GSK_BUF_LINEAR:
		memcpy(dst, buf->data + off, len);
		break;
	case GSK_BUF_SKB:
		WARN_ON_ONCE(skb_copy_bits(buf->skb, off, dst, len));
		break;
	case GSK_BUF_PAGES:
		while (at < end) {
			u32 in = at & ~PAGE_MASK;
			u32 n = min_t(u32, PAGE_SIZE - in, end - at);

			memcpy_from_page(dst + (at - off),
					 gsk_buf_pages(buf)[at >> PAGE_SHIFT],
					 in, n);
			at += n;
		}
		break;
	}
}

/*
 * Most datagrams lie in one piece of their packet. To copy from its page costs
 * half as much as skb_copy_datagram_iter(), which serves for the others.
 */
static int gsk_skb_to_user(const struct sk_buff *skb, u32 off, u32 len,
			   struct iov_iter *to)
{
	u32 in = off;
	const skb_frag_t *frag = gsk_skb_frag(skb, &in, len);
	struct page *page = frag ? skb_frag_page(frag) : NULL;

	if (!page)
		return skb_copy_datagram_iter(skb, off, to, len);
	in += skb_frag_off(frag);
	return copy_page_to_iter(page, in, len, to) == len ? 0 : -EFAULT;
}

int gsk_buf_to_user(void *b, u32 off, u32 len, struct iov_iter *to)
{
	struct gsk_buf *buf = b;
	u32 at = off, end = off + len;

	switch (buf->kind) {
	case GSK_BUF_LINEAR:
		return copy_to_iter(buf->data + off, len, to) == len ? 0 :
								       -EFAULT;
	case GSK_BUF_SKB:
		return gsk_skb_to_user(buf->skb, off, len, to);
	case GSK_BUF_PAGES:
		while (at < end) {
			u32 in = at & ~PAGE_MASK;
			u32 n = min_t(u32, PAGE_SIZE - in, end - at);

			if (copy_page_to_iter(
				    gsk_buf_pages(buf)[at >> PAGE_SHIFT], in,
				    n, to) != n)
				return -EFAULT;
			at += n;
		}
		return 0;
	}
	return -EFAULT;
}
