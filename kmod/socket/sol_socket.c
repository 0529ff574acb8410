// SPDX-License-Identifier: GPL-2.0
/*
 * Options of level SOL_SOCKET. The kernel's core sets them for every family
 * without asking it, also those that need the family's help: SO_TIMESTAMP would
 * be accepted, and no time stamps would arrive. So this family asks to see them
 * first, and refuses those that would have no effect. Linux 6.1 has no way to
 * ask. The core also keeps the socket's filter, which filter.c runs.
 */
#include <linux/net_tstamp.h>
#include "member/sock.h"
#include "socket/sol_socket.h"

/* Of SO_TIMESTAMPING: the time of delivery. There is none of sending. */
#define GSK_STAMPS (SOF_TIMESTAMPING_RX_SOFTWARE | SOF_TIMESTAMPING_SOFTWARE)

/* Is this an option that the core can set without this family's help? */
static bool gsk_option_kept(int opt)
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
	/* Any number of sockets may have a group's name. */
	case SO_REUSEADDR:
	case SO_REUSEPORT:
	/* Every member may send to all, and is watched all the time. */
	case SO_BROADCAST:
	case SO_KEEPALIVE:
	/* recvmsg.c gives the stamps. */
	case SO_TIMESTAMP_OLD:
	case SO_TIMESTAMP_NEW:
	case SO_TIMESTAMPNS_OLD:
	case SO_TIMESTAMPNS_NEW:
	case SO_RXQ_OVFL:
	case SO_ATTACH_FILTER:
	case SO_ATTACH_BPF:
	case SO_DETACH_FILTER:
	case SO_LOCK_FILTER:
		return true;
	default:
		return false;
	}
}

/*
 * Has this value an effect, or none that differs from what the socket does
 * anyway?
 */
static bool gsk_value_kept(int opt, int num)
{
	switch (opt) {
	/* One record wakes a reader. */
	case SO_RCVLOWAT:
		return num == 0 || num == 1;
	case SO_TIMESTAMPING_OLD:
	case SO_TIMESTAMPING_NEW:
		return !(num & ~GSK_STAMPS);
	/*
	 * Newer kernels refuse any value of these options for all but a few
	 * families. GROUP_PASSCRED replaces SO_PASSCRED.
	 */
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

/**
 * gsk_set_sol_socket() - options of level SOL_SOCKET
 * @sock: the socket, not locked
 * @opt: SO_*
 * @val: from a program
 * @len: bytes of it
 *
 * Return: 0, -EOPNOTSUPP for an option that would have no effect, or an errno
 * of the core.
 */
int gsk_set_sol_socket(struct socket *sock, int opt, sockptr_t val,
		       unsigned int len)
{
	int num[2];

	if (gsk_option_kept(opt))
		return sock_setsockopt(sock, SOL_SOCKET, opt, val, len);
	/* All options but these begin with a number that turns them off if it is
	 * 0.
	 */
	if (opt == SO_BINDTODEVICE || opt == SO_ATTACH_REUSEPORT_CBPF ||
	    opt == SO_ATTACH_REUSEPORT_EBPF)
		return -EOPNOTSUPP;
	if (len < sizeof(num[0]))
		return -EINVAL;
	/* The core gets the copy that was checked. No such value is longer. */
	len = min_t(unsigned int, len, sizeof(num));
	if (copy_from_sockptr(num, val, len))
		return -EFAULT;
	if (!gsk_value_kept(opt, num[0]))
		return -EOPNOTSUPP;
	return sock_setsockopt(sock, SOL_SOCKET, opt, KERNEL_SOCKPTR(num), len);
}
