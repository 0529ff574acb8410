/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * All that the engine uses from outside. In user space,
 * selftests/shim/gpe_shim.h replaces the kernel's headers. So the module, the
 * unit tests, the simulator and the fuzzers are built from the same engine
 * files.
 */
#ifndef GPE_ENV_H
#define GPE_ENV_H

#ifdef __KERNEL__
#include <linux/types.h>
#include <linux/bitops.h>
#include <linux/bug.h>
#include <linux/build_bug.h>
#include <linux/errno.h>
#include <linux/kernel.h>
#include <linux/limits.h>
#include <linux/list.h>
#include <linux/math64.h>
#include <linux/minmax.h>
#include <linux/overflow.h>
#include <linux/rbtree.h>
#include <linux/refcount.h>
#include <linux/string.h>
#include <linux/stddef.h>
#include <asm/byteorder.h>
#ifdef GSK_HAVE_LINUX_UNALIGNED
#include <linux/unaligned.h>
#else
#include <asm/unaligned.h>
#endif

/*
 * If @cond is false the engine has a bug: warn once, and go on. The value is
 * true in that case, so that the caller can avoid harm.
 */
#define GPE_ASSERT(cond) WARN_ON_ONCE(!(cond))
#else
#include "gpe_shim.h"
#endif

struct gpe_seg;

/* The host's part of a received message: its buffer, or room for a small one. */
union gpe_store {
	void *buf;
	u64 data[20];
};

/*
 * Functions that the host supplies. gpe_alloc() returns zeroed memory or NULL,
 * and never sleeps. A buffer holds payload, which the engine passes on and
 * never reads; the host counts its references. The engine calls gpe_buf_sent()
 * once for each message that it has accepted by GPE_EV_SUBMIT, or for each copy of
 * one to some members, when that will not be sent again: all nodes have it, or its
 * epoch is over.
 *
 * gpe_alloc_shared() is gpe_alloc() for views and their parts. Any local member can
 * keep these in use, long after the event that has made them.
 *
 * The host copies received payload by gpe_buf_from_packet(), which never sleeps and
 * returns false without memory. @seg is a range of gpe_ev_packet.buf, at least one
 * byte: those from offset @at on of a message of @total bytes. On success @seg is the
 * range of a buffer with the same bytes, and has a reference to that. @store is the
 * same for all fragments of the message. Its @buf is NULL at first, and the engine keeps
 * it until it has put all these references.
 */
void *gpe_alloc(size_t size);
void *gpe_alloc_shared(size_t size);
void gpe_free(void *mem);
bool gpe_buf_from_packet(struct gpe_seg *seg, u32 at, u32 total,
			 union gpe_store *store);
void gpe_buf_get(void *buf);
void gpe_buf_put(void *buf);
void gpe_buf_sent(void *buf);

#endif /* GPE_ENV_H */
