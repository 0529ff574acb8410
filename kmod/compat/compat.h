/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The differences between kernels. Kbuild searches the kernel's headers and
 * defines GSK_HAVE_*. The rest of the module uses the interfaces of the newest
 * kernel, and this directory supplies them on older ones. Where a macro cannot do
 * that, as for the parameters of a callback, there is a name with the prefix gsk_.
 *
 * This file is included before all others, also in the engine, so it includes no
 * header. Replacements that need one are in udp.h.
 */
#ifndef GSK_COMPAT_H
#define GSK_COMPAT_H

#ifndef GSK_HAVE_TIMER_CONTAINER_OF
#define timer_container_of from_timer
#endif

#ifndef GSK_HAVE_HRTIMER_SETUP
#define hrtimer_setup(timer, fn, clock, mode) do {			\
		hrtimer_init(timer, clock, mode);			\
		(timer)->function = fn;					\
	} while (0)
#endif

#ifndef GSK_HAVE_SK_DROPS_INC
#define sk_drops_inc(sk) atomic_inc(&(sk)->sk_drops)
#endif

#ifndef GSK_HAVE_SOCKADDR_UNSIZED
#define sockaddr_unsized sockaddr
#endif

/* The tag by which sysfs knows a network namespace, and its type. */
#ifdef GSK_HAVE_NS_COMMON_TAG
#define gsk_ns_tag const struct ns_common
#define gsk_net_tag(net) (&(net)->ns)
#else
#define gsk_ns_tag const void
#define gsk_net_tag(net) (net)
#endif

/* Type of the device that a class's namespace callback gets. */
#ifdef GSK_HAVE_CONST_CLASS
#define gsk_const_device const struct device
#else
#define gsk_const_device struct device
#endif

/* Attributes of a request that is answered by a dump. */
#ifdef GSK_HAVE_DUMP_INFO
#define gsk_dump_attrs(di) ((di)->info.attrs)
#else
#define gsk_dump_attrs(di) ((di)->attrs)
#endif

/* Parameters of a UDP socket's hook for ICMP errors; the first is sk. */
#ifdef GSK_HAVE_ENCAP_ERR_INFO
#define gsk_encap_err_args struct sock *sk, struct sk_buff *skb, int err, \
	__be16 port, u32 info, u8 *payload
#else
#define gsk_encap_err_args struct sock *sk, struct sk_buff *skb, \
	unsigned int udp_offset
#endif

/*
 * Registers a namespace's sysctls. Newer kernels want their number, older ones
 * an empty entry at the end: GSK_SYSCTL_END is how many.
 */
#ifdef GSK_HAVE_SYSCTL_SZ
#define GSK_SYSCTL_END 0
#define gsk_register_sysctl(net, path, table, n) \
	register_net_sysctl_sz(net, path, table, n)
#else
#define GSK_SYSCTL_END 1
#define gsk_register_sysctl(net, path, table, n) \
	register_net_sysctl(net, path, table)
#endif

/*
 * Has options of SOL_SOCKET passed to the family's setsockopt() first, if the
 * kernel can.
 */
#ifdef GSK_HAVE_CUSTOM_SOCKOPT
#define gsk_ask_sol_socket(sock) set_bit(SOCK_CUSTOM_SOCKOPT, &(sock)->flags)
#else
#define gsk_ask_sol_socket(sock) do { } while (0)
#endif

/* Parameters of a socket's accept(): sock, newsock and flags. */
#ifdef GSK_HAVE_ACCEPT_ARG
#define gsk_accept_args struct socket *sock, struct socket *newsock, \
	struct proto_accept_arg *arg
#define gsk_accept_flags (arg->flags)
#else
#define gsk_accept_args struct socket *sock, struct socket *newsock, \
	int flags, bool kern
#define gsk_accept_flags flags
#endif

/*
 * Makes a socket that the kernel has made for itself hold its namespace, as
 * those of programs do.
 */
#ifdef GSK_HAVE_REFCNT_UPGRADE
#define gsk_net_hold(sk) do {						\
		if (!(sk)->sk_net_refcnt)				\
			sk_net_refcnt_upgrade(sk);			\
	} while (0)
#else
#define gsk_net_hold(sk) do {						\
		if (!(sk)->sk_net_refcnt) {				\
			(sk)->sk_net_refcnt = 1;			\
			get_net_track(sock_net(sk), &(sk)->ns_tracker,	\
				      GFP_KERNEL);			\
			sock_inuse_add(sock_net(sk), 1);		\
		}							\
	} while (0)
#endif

#endif /* GSK_COMPAT_H */
