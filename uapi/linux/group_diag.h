/* SPDX-License-Identifier: GPL-2.0 WITH Linux-syscall-note */
/* AF_GROUP: the list of open sockets, by sock_diag(7). See group-tap(7). */
#ifndef _UAPI_LINUX_GROUP_DIAG_H
#define _UAPI_LINUX_GROUP_DIAG_H

#include <linux/types.h>

struct group_diag_req {
	__u8	sdiag_family;
	__u8	sdiag_protocol;		/* must be 0 */
	__u16	pad;			/* must be 0 */
	__u32	gdiag_states;		/* mask of 1 << GROUP_STATUS_* */
};

struct group_diag_msg {
	__u8	gdiag_family;
	__u8	gdiag_type;		/* SOCK_SEQPACKET or SOCK_DGRAM */
	__u8	gdiag_state;		/* GROUP_STATUS_* */
	__u8	pad;
	__u32	gdiag_uid;
	__u32	gdiag_rqueue;		/* group_status.queued_bytes + own_bytes */
	__u32	gdiag_wqueue;		/* as SIOCOUTQ */
	__u32	gdiag_cookie[2];
	__aligned_u64 gdiag_ino;
};

/* Attributes of a bound socket, if the caller owns it or may read its group. */
enum {
	GROUP_DIAG_PAD,
	GROUP_DIAG_ADDR,		/* struct sockaddr_group */
	GROUP_DIAG_STATUS,		/* struct group_status */
	__GROUP_DIAG_MAX
};

#define GROUP_DIAG_MAX (__GROUP_DIAG_MAX - 1)

#endif /* _UAPI_LINUX_GROUP_DIAG_H */
