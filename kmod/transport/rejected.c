// SPDX-License-Identifier: GPL-2.0
/*
 * Nodes whose datagrams this node does not take: they are of another cluster,
 * have another version of the packets, or send from an address that is no peer.
 * Nothing in the protocol depends on this list. `gsockctl status` reads it to
 * say why a node is missing.
 */
#include <linux/skbuff.h>
#include <net/netlink.h>
#include "transport/rejected.h"

/* A node that has not sent for so long is not shown any more. */
#define GSK_STRANGER_KEEP (10ULL * NSEC_PER_SEC)

static_assert((int)GPE_WHOSE_NODE == (int)GSOCK_STRANGER_NODE);
static_assert((int)GPE_WHOSE_CLUSTER == (int)GSOCK_STRANGER_CLUSTER);
static_assert((int)GPE_WHOSE_VERSION == (int)GSOCK_STRANGER_VERSION);

/* Puts it into its entry, or into the oldest one. */
static void gsk_stranger_keep(struct gsk_bearers *b,
			      const struct gsk_addr *from, u32 what,
			      u64 cluster, const u8 *hdr, u64 now)
{
	struct gsk_stranger *to = b->stranger;
	int i;

	for (i = 0; i < GSK_STRANGERS_MAX; i++) {
		struct gsk_stranger *s = &b->stranger[i];

		if (s->seen && gsk_addr_same(&s->addr, from)) {
			to = s;
			break;
		}
		if (s->seen < to->seen)
			to = s;
	}
	to->addr = *from;
	to->what = what;
	to->cluster = cluster;
	gpe_sender(hdr, &to->sender);
	to->seen = now;
}

void gsk_stranger_look(struct gsk_net *gn, const struct gsk_addr *from,
		       const struct sk_buff *skb, bool peer)
{
	struct gsk_bearers *b = gn->bearers;
	u8 copy[GPE_WHOSE_LEN];
	const u8 *hdr = skb_header_pointer(skb, 0, sizeof(copy), copy);
	u64 now = ktime_get_boottime_ns(), cluster = 0;
	const u64 burst = GSK_STRANGERS_MAX * NSEC_PER_MSEC;
	u32 what = GPE_WHOSE_NONE;

	/* Anybody can send such datagrams, and many of them. So only one in
	 * each millisecond is looked at, and none while the lock is taken. A few
	 * may come at once, as the heartbeats of a cluster do.
	 */
	if (!hdr || now + burst < READ_ONCE(b->stranger_at) ||
	    !spin_trylock(&gn->lock))
		return;
	WRITE_ONCE(b->stranger_at, max(b->stranger_at, now) + NSEC_PER_MSEC);
	if (gn->node)
		what = gpe_whose(gn->node, hdr, &cluster);
	if (what != GPE_WHOSE_NONE && !(peer && what == GPE_WHOSE_NODE))
		gsk_stranger_keep(b, from, what, cluster, hdr, now);
	spin_unlock(&gn->lock);
}

void gsk_strangers_forget(struct gsk_net *gn)
{
	spin_lock_bh(&gn->lock);
	memset(gn->bearers->stranger, 0, sizeof(gn->bearers->stranger));
	spin_unlock_bh(&gn->lock);
}

/* Adds as much of the name as its number has. The bytes may be forged. */
static int gsk_stranger_name(struct sk_buff *skb, u64 cluster)
{
	char name[sizeof(cluster) + sizeof("...")] = "";
	u32 n = 0;

	for (; cluster >> 56 >= ' ' && cluster >> 56 <= '~'; cluster <<= 8)
		name[n++] = cluster >> 56;
	if (cluster)
		strscpy(name + n, "...", sizeof(name) - n);
	return nla_put_string(skb, GSOCK_A_NODE_CLUSTER, name);
}

int gsk_stranger_put(struct sk_buff *skb, struct gsk_net *gn, u32 i)
{
	const struct gsk_bearers *b = gsk_bearers(gn);
	struct gsk_stranger s;

	if (!b || i >= GSK_STRANGERS_MAX)
		return -ENOENT;
	spin_lock_bh(&gn->lock);
	s = b->stranger[i];
	spin_unlock_bh(&gn->lock);
	if (!s.seen || ktime_get_boottime_ns() - s.seen > GSK_STRANGER_KEEP)
		return 1;
	if (nla_put(skb, GSOCK_A_ADDR, s.addr.family == AF_INET ? 4 : 16,
		    &s.addr.v6) ||
	    nla_put_u32(skb, GSOCK_A_PORT, ntohs(s.addr.port)) ||
	    nla_put_u32(skb, GSOCK_A_STRANGER, s.what) ||
	    (s.what == GSOCK_STRANGER_NODE &&
	     (nla_put_u32(skb, GSOCK_A_PEER_NODE, s.sender.node) ||
	      nla_put_u64_64bit(skb, GSOCK_A_PEER_INC, s.sender.inc,
				GSOCK_A_PAD))) ||
	    (s.what == GSOCK_STRANGER_CLUSTER &&
	     gsk_stranger_name(skb, s.cluster)))
		return -EMSGSIZE;
	return 0;
}
