// SPDX-License-Identifier: GPL-2.0
/*
 * SOL_SOCKET options. The core sets these without consulting the family, even
 * those that need its support: SO_TIMESTAMP would succeed, but produce no
 * timestamps. AF_GROUP therefore intercepts them, and rejects those that would
 * have no effect. Linux 6.1 does not allow the interception.
 */
#include <linux/net_tstamp.h>
#include "member/sock.h"
#include "socket/sol_socket.h"

/* SO_TIMESTAMPING: only software receive timestamps, taken at delivery. */
#define GSK_TSFLAGS (SOF_TIMESTAMPING_RX_SOFTWARE | SOF_TIMESTAMPING_SOFTWARE)

/* Return true if every value of @opt can be left to the core. */
static bool gsk_option_supported(int opt)
{
	switch (opt) {
	case SO_RCVBUF:
	case SO_RCVBUFFORCE:
	case SO_SNDBUF:
	case SO_SNDBUFFORCE:
	case SO_BUF_LOCK:
	case SO_RCVTIMEO_OLD:
	case SO_RCVTIMEO_NEW:
	case SO_SNDTIMEO_OLD:
	case SO_SNDTIMEO_NEW:
	/* Any number of sockets can bind to a group name anyway. */
	case SO_REUSEADDR:
	case SO_REUSEPORT:
	/* Members can always multicast, and heartbeats always run. */
	case SO_BROADCAST:
	case SO_KEEPALIVE:
	/* Implemented in recvmsg.c. */
	case SO_TIMESTAMP_OLD:
	case SO_TIMESTAMP_NEW:
	case SO_TIMESTAMPNS_OLD:
	case SO_TIMESTAMPNS_NEW:
	case SO_RXQ_OVFL:
	/* The core refuses any filter; see gsk_sock_init_data(). */
	case SO_ATTACH_FILTER:
	case SO_ATTACH_BPF:
	case SO_DETACH_FILTER:
	case SO_LOCK_FILTER:
	/* Implemented in join.c. */
	case SO_LINGER:
		return true;
	default:
		return false;
	}
}

/* Return true if @num is supported, or selects what the socket does anyway. */
static bool gsk_value_supported(int opt, int num)
{
	switch (opt) {
	/* A single record always wakes a reader. */
	case SO_RCVLOWAT:
		return num == 0 || num == 1;
	case SO_TIMESTAMPING_OLD:
	case SO_TIMESTAMPING_NEW:
		return !(num & ~GSK_TSFLAGS);
	/* Newer kernels reject these for most families. Use GROUP_PASSCRED. */
	case SO_PASSCRED:
	case SO_PASSSEC:
#ifdef SO_PASSPIDFD
	case SO_PASSPIDFD:
#endif
		return false;
	default:
		return !num;
	}
}

/* Set a SOL_SOCKET option, or return -EOPNOTSUPP if it would have no effect. */
int gsk_set_sol_socket(struct socket *sock, int opt, sockptr_t val,
		       unsigned int len)
{
	int num[2];

	if (gsk_option_supported(opt))
		return sock_setsockopt(sock, SOL_SOCKET, opt, val, len);

	/* Except for these, all options begin with an int that disables them if 0. */
	if (opt == SO_BINDTODEVICE || opt == SO_ATTACH_REUSEPORT_CBPF ||
	    opt == SO_ATTACH_REUSEPORT_EBPF)
		return -EOPNOTSUPP;
	if (len < sizeof(num[0]))
		return -EINVAL;

	/* Pass the validated copy on. None of these values exceeds two ints. */
	len = min_t(unsigned int, len, sizeof(num));
	if (copy_from_sockptr(num, val, len))
		return -EFAULT;
	if (!gsk_value_supported(opt, num[0]))
		return -EOPNOTSUPP;
	return sock_setsockopt(sock, SOL_SOCKET, opt, KERNEL_SOCKPTR(num), len);
}
