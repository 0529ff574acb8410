// SPDX-License-Identifier: GPL-2.0
/*
 * How the unicast sockets of a bearer share its traffic and its resources.
 *
 * The sockets form an SO_REUSEPORT group. Each has its own queue, decryption buffer and
 * worker, so several processors can decrypt at once, and a quiet peer does not wait
 * behind a busy one. The source address selects the socket, so all unicasts of a peer
 * to this bearer stay in order.
 *
 * Further sockets must give an attacker neither much more memory nor more processor
 * time. Fixed shares would leave too little to a lone busy peer, so a socket may use
 * whatever the others leave of the receive buffer and of the forgery budget.
 */
#include <linux/filter.h>
#include <linux/ip.h>
#include <linux/ipv6.h>
#include <linux/user_namespace.h>
#include <net/sock_reuseport.h>
#include "transport/udp_share.h"

/*
 * Time by which the work on forgeries may run ahead of one processor. A paused socket
 * may be resumed a tick late, and this reserve keeps the budget in use meanwhile.
 */
#define GSK_FORGERY_BURST_NS (2 * TICK_NSEC)
/* Longer than any packet takes, unless a hypervisor has stopped the processor. */
#define GSK_FORGERY_PACKET_MAX_NS (10 * NSEC_PER_MSEC)

/* Return the number of unicast sockets for a new bearer in @net. */
int gsk_udp_n_socks(const struct net *net)
{
	/* Any user can create such nodes, and their quota covers only one socket. */
	if (net->user_ns != &init_user_ns)
		return 1;
	return min_t(int, num_online_cpus(), GSK_UDP_SOCKS_MAX);
}

/* Classic BPF: add the word at @off of the IP header to X, and leave the sum in A too. */
#define GSK_BPF_ADD_WORD(off)                                         \
	BPF_STMT(BPF_LD | BPF_W | BPF_ABS, SKF_NET_OFF + (int)(off)), \
		BPF_STMT(BPF_ALU | BPF_ADD | BPF_X, 0),               \
		BPF_STMT(BPF_MISC | BPF_TAX, 0)

/* Classic BPF: return the socket for the sum in A. Modulo 255, all bytes weigh alike. */
#define GSK_BPF_SELECT(n_socks)                                 \
	BPF_STMT(BPF_ALU | BPF_MOD | BPF_K, 255),               \
		BPF_STMT(BPF_ALU | BPF_MOD | BPF_K, (n_socks)), \
		BPF_STMT(BPF_RET | BPF_A, 0)

/**
 * gsk_udp_steer() - make the source address of a packet select its socket
 * @sk: any socket of the SO_REUSEPORT group, which owns the program afterwards
 * @n_socks: number of sockets in the group, 2 to GSK_UDP_SOCKS_MAX
 *
 * The socket's index is the sum of the address's bytes, modulo 255 and then modulo
 * @n_socks. Hosts that are numbered consecutively, in any one byte, thus get different
 * sockets. The default hash is random: it would put two of four peers on the same of
 * eight sockets more often than not. SO_INCOMING_CPU would use only one socket for a
 * card with one queue, and would reorder a flow whose processor changes.
 *
 * Context: may sleep.
 * Return: 0 or a negative errno.
 */
int gsk_udp_steer(struct sock *sk, int n_socks)
{
	struct sock_filter v4[] = {
		BPF_STMT(BPF_LDX | BPF_IMM, 0),
		GSK_BPF_ADD_WORD(offsetof(struct iphdr, saddr)),
		GSK_BPF_SELECT(n_socks),
	};
	struct sock_filter v6[] = {
		BPF_STMT(BPF_LDX | BPF_IMM, 0),
		GSK_BPF_ADD_WORD(offsetof(struct ipv6hdr, saddr)),
		GSK_BPF_ADD_WORD(offsetof(struct ipv6hdr, saddr) + 4),
		GSK_BPF_ADD_WORD(offsetof(struct ipv6hdr, saddr) + 8),
		GSK_BPF_ADD_WORD(offsetof(struct ipv6hdr, saddr) + 12),
		GSK_BPF_SELECT(n_socks),
	};
	struct sock_fprog_kern code = { ARRAY_SIZE(v4), v4 };
	struct bpf_prog *prog;
	int err;

	if (sk->sk_family == AF_INET6)
		code = (struct sock_fprog_kern){ ARRAY_SIZE(v6), v6 };

	err = bpf_prog_create(&prog, &code);
	if (err)
		return err;

	err = reuseport_attach_prog(sk, prog);
	if (err)
		bpf_prog_destroy(prog);
	return err;
}

/* Return the bytes that are queued at all unicast sockets of @brr. Called under RCU. */
static int gsk_udp_backlog(const struct gsk_bearer *brr)
{
	int i, bytes = 0;

	for (i = 0; i < GSK_UDP_SOCKS_MAX; i++) {
		const struct gsk_udp *udp;
		const struct sock *sk;

		/* Pairs with smp_store_release() in gsk_udp_need_slot(). */
		udp = smp_load_acquire(&brr->ucast_socks[i]);
		sk = udp ? rcu_dereference(udp->sk) : NULL;
		if (sk)
			bytes += sk_rmem_alloc_get(sk);
	}
	return bytes;
}

/**
 * gsk_udp_share_rcvbuf() - limit a socket's queue to what the bearer's others leave
 * @udp: the slot
 * @sk: its socket, which has just queued a packet behind a backlog
 *
 * UDP enforces the limit, and counts the drops. A socket keeps GSK_UDP_RCVBUF_MIN, so a
 * flood at one socket displaces no heartbeat at another. Together, the sockets thus hold
 * up to GSK_UDP_RCVBUF, plus that minimum for each but the first.
 *
 * Context: softirq, under RCU; on any number of CPUs at once.
 */
void gsk_udp_share_rcvbuf(const struct gsk_udp *udp, struct sock *sk)
{
	int others;

	if (!READ_ONCE(udp->shares))
		return;

	others = gsk_udp_backlog(udp->brr) - sk_rmem_alloc_get(sk);
	WRITE_ONCE(sk->sk_rcvbuf, clamp(GSK_UDP_RCVBUF - others,
					GSK_UDP_RCVBUF_MIN, GSK_UDP_RCVBUF));
}

/**
 * gsk_udp_forgery_end() - charge a packet to the forgery budget, if it had a forgery
 * @udp: the slot, which the caller drains
 * @start: the result of gsk_udp_forgery_begin(), which was not 0
 *
 * The forgery budget of a bearer is the time of one processor. Each packet with a forged
 * or replayed datagram is booked on an imaginary processor, and its socket pauses until
 * that processor has nearly caught up. This is the virtual scheduling algorithm of ITU-T
 * I.371. A flood that one processor can verify causes no pause. In a larger one, the
 * flooded sockets take turns, and the other sockets never pause.
 */
void gsk_udp_forgery_end(struct gsk_udp *udp, u64 start)
{
	atomic64_t *booked = &udp->brr->forgeries_end;
	s64 previous, end;
	u64 now, spent;

	if (!udp->rx.forged)
		return;

	now = ktime_get_ns();
	spent = min_t(u64, now - start, GSK_FORGERY_PACKET_MAX_NS);

	previous = atomic64_read(booked);
	do {
		end = max_t(s64, previous, start) + spent;
	} while (!atomic64_try_cmpxchg(booked, &previous, end));

	if (end > now + GSK_FORGERY_BURST_NS)
		udp->rx_pause_end = end - GSK_FORGERY_BURST_NS;
}
