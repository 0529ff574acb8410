// SPDX-License-Identifier: GPL-2.0
/*
 * Autotuning of socket buffers. The engine estimates what a path needs
 * (engine/stream/autotune.c), and this file decides whether the socket gets it.
 *
 * A larger buffer is charged like any other, to the socket's cgroup and user. But
 * the program has not asked for it, so growth must not cause a failure that the
 * default size would have avoided. A buffer therefore grows only into memory that
 * is spare, and otherwise just stays as it is.
 */
#include <linux/sizes.h>
#include "core/buf.h"
#include "core/sysctl.h"
#include "member/autotune.h"
#include "member/sock.h"

/* Queued messages occupy up to about this many times what they count. */
#define GSK_AUTOTUNE_HEADROOM 2
/* The most that is kept free for the user's other sockets; see gsk_autotune_room(). */
#define GSK_AUTOTUNE_RESERVE_MAX SZ_256M
/* An attempt to grow may reclaim memory, so it is not repeated for this time. */
#define GSK_AUTOTUNE_RETRY HZ

/* Return the size in bytes up to which a buffer of @gsk may grow. */
u32 gsk_autotune_max(const struct gsk_sock *gsk)
{
	return gsk_limit(gsk->gn, GSK_MAX_AUTOTUNE_KBYTES) * SZ_1K;
}

static void gsk_autotune_refuse(struct gsk_sock *gsk)
{
	/* The value 0 is reserved. */
	WRITE_ONCE(gsk->autotune.refused, jiffies ?: 1);
	gsk_inc_stat(gsk->gn, GPE_CNT_LIMIT_AUTOTUNE);
}

/*
 * Return the room that the cgroup of @gsk must have for a buffer of @bytes. As much must
 * remain as the user's sockets hold, or many of them would together fill the cgroup, and
 * the program's next allocation would invoke the OOM killer.
 */
static u32 gsk_autotune_room(const struct gsk_sock *gsk, u32 bytes)
{
	u32 held = min_t(u64, gsk_user_bytes(gsk), GSK_AUTOTUNE_RESERVE_MAX);

	return max(GSK_AUTOTUNE_HEADROOM * bytes, bytes + held);
}

/*
 * Return true if the user and the cgroup of @gsk have ample memory for a buffer of
 * @bytes, at most twice GPE_BUFFER_MAX. Nothing stays charged. May sleep.
 */
bool gsk_autotune_may_grow(struct gsk_sock *gsk, u32 bytes)
{
	unsigned long refused = READ_ONCE(gsk->autotune.refused);

	if (refused &&
	    time_in_range(jiffies, refused, refused + GSK_AUTOTUNE_RETRY))
		return false;

	if (gsk_user_has_spare(gsk, bytes) &&
	    gsk_memcg_has_room(gsk, gsk_autotune_room(gsk, bytes)))
		return true;

	gsk_autotune_refuse(gsk);
	return false;
}

/*
 * Grow the receive buffer towards gsk_group.limit_wanted, by doubling, so that it takes
 * what memory there is. The caller then applies gsk_sock_rcvbuf_limit(). May sleep.
 */
void gsk_autotune_rcvbuf(struct gsk_sock *gsk)
{
	u32 limit = READ_ONCE(gsk->rxq.limit);
	u32 bytes;

	/* Only a member has flow control. One that has left gets no messages. */
	if (gsk->client || READ_ONCE(gsk->gone))
		return;
	if (gsk_buffer_is_fixed(gsk, SOCK_RCVBUF_LOCK))
		return;

	bytes = min(READ_ONCE(gsk->grp->limit_wanted), gsk_autotune_max(gsk));
	bytes = min_t(u32, bytes, 2 * rounddown_pow_of_two(limit));
	if (bytes <= limit || !gsk_autotune_may_grow(gsk, bytes))
		return;

	lock_sock(&gsk->sk);
	if (gsk_memcg_charge_rcvbuf(gsk, bytes))
		gsk_autotune_refuse(gsk);
	else if (bytes > gsk->autotune.rcvbuf)
		WRITE_ONCE(gsk->autotune.rcvbuf, bytes);
	release_sock(&gsk->sk);
}

/*
 * A message of @sndbuf has been sent on a path that holds @capacity bytes. Let that
 * buffer follow. Its memory is charged as it fills. May sleep.
 */
void gsk_autotune_sndbuf(struct gsk_sock *gsk, struct gsk_sndbuf *sndbuf,
			 u32 capacity)
{
	u32 old = READ_ONCE(sndbuf->capacity);

	capacity = min(capacity, gsk_autotune_max(gsk));
	if (capacity < READ_ONCE(gsk->sk.sk_sndbuf) ||
	    gsk_buffer_is_fixed(gsk, SOCK_SNDBUF_LOCK))
		capacity = 0;
	if (likely(capacity == old))
		return;

	if (capacity < old || gsk_autotune_may_grow(gsk, capacity))
		WRITE_ONCE(sndbuf->capacity, capacity);
}

/*
 * The memory for a message in @sndbuf cannot be charged. If that buffer has grown,
 * give it the default size again and return true: the message can wait for space.
 */
bool gsk_autotune_sndbuf_undo(struct gsk_sock *gsk, struct gsk_sndbuf *sndbuf)
{
	if (!READ_ONCE(sndbuf->capacity))
		return false;

	WRITE_ONCE(sndbuf->capacity, 0);
	gsk_autotune_refuse(gsk);
	return true;
}
