/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Compatibility with older kernels. Kbuild probes the kernel's headers and
 * defines GSK_HAVE_*. The module is written for the newest kernel, and this
 * directory emulates its interfaces. Where a macro of the same name cannot do
 * that, as for the parameters of a callback, a gsk_ name is used.
 *
 * This file is included before all others, also in the engine, so it includes
 * no header itself. Replacements that need headers are in the other files.
 */
#ifndef GSK_COMPAT_H
#define GSK_COMPAT_H

#ifndef GSK_HAVE_CMP_INT
#define cmp_int(l, r) (((l) > (r)) - ((l) < (r)))
#endif

#ifndef GSK_HAVE_TIMER_CONTAINER_OF
#define timer_container_of from_timer
#endif

#ifndef GSK_HAVE_HRTIMER_SETUP
#define hrtimer_setup(timer, fn, clock, mode)     \
	do {                                      \
		hrtimer_init(timer, clock, mode); \
		(timer)->function = fn;           \
	} while (0)
#endif

#ifndef GSK_HAVE_SK_DROPS_INC
#define sk_drops_inc(sk) atomic_inc(&(sk)->sk_drops)
#define sk_drops_read(sk) atomic_read(&(sk)->sk_drops)
#endif

#ifndef GSK_HAVE_MCAST_CAP
#define GENL_MCAST_CAP_NET_ADMIN GENL_UNS_ADMIN_PERM
#endif

#ifndef GSK_HAVE_SK_UID
#define sk_uid(sk) READ_ONCE((sk)->sk_uid)
#endif

#ifndef GSK_HAVE_MEM_CGROUP_FROM_SK
#define mem_cgroup_from_sk(sk) ((sk)->sk_memcg)
#define mem_cgroup_sk_enabled(sk) (mem_cgroup_sockets_enabled && (sk)->sk_memcg)
#endif

#ifndef GSK_HAVE_SOCKADDR_UNSIZED
#define sockaddr_unsized sockaddr
#endif

/* The sysfs tag of a network namespace, and its type. */
#ifdef GSK_HAVE_NS_COMMON_TAG
#define gsk_ns_tag const struct ns_common
#define gsk_net_tag(net) (&(net)->ns)
#else
#define gsk_ns_tag const void
#define gsk_net_tag(net) (net)
#endif

/* Parameter type of struct class's namespace() and get_ownership() callbacks. */
#ifdef GSK_HAVE_CONST_CLASS
#define gsk_const_device const struct device
#else
#define gsk_const_device struct device
#endif

/* The attributes of a dump request. */
#ifdef GSK_HAVE_DUMP_INFO
#define gsk_dump_attrs(di) ((di)->info.attrs)
#else
#define gsk_dump_attrs(di) ((di)->attrs)
#endif

#ifndef GSK_HAVE_SYSCTL_SZ
#define register_net_sysctl_sz(net, path, table, n) \
	register_net_sysctl(net, path, table)
#endif

/* Route SOL_SOCKET options to the family's setsockopt(), where supported. */
#ifdef GSK_HAVE_CUSTOM_SOCKOPT
#define gsk_set_custom_sockopt(sock) \
	set_bit(SOCK_CUSTOM_SOCKOPT, &(sock)->flags)
#else
#define gsk_set_custom_sockopt(sock) \
	do {                         \
	} while (0)
#endif

/* Parameters of proto_ops.accept(), with the names of the two sockets. */
#ifdef GSK_HAVE_ACCEPT_ARG
#define gsk_accept_args(listener, child)               \
	struct socket *listener, struct socket *child, \
		struct proto_accept_arg *arg
#else
#define gsk_accept_args(listener, child) \
	struct socket *listener, struct socket *child, int flags, bool kern
#endif

#endif /* GSK_COMPAT_H */
