/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_USER_H
#define GSK_MEMBER_USER_H

#include "core/net.h"

/**
 * struct gsk_sock_usage - the user to whom a socket is accounted, from bind on
 * @user: usage in this namespace; referenced like @quota, until the socket is freed
 * @quota: usage in all namespaces; NULL for the machine's administrator
 * @kbytes: the socket's part of both; under gn->lock
 * @holds: one for the membership, and one for each open transfer descriptor,
 *	which pins the socket and its buffers. The socket is accounted while this
 *	is not 0; under gn->lock
 */
struct gsk_sock_usage {
	struct gsk_quota *user;
	struct gsk_quota *quota;
	int kbytes;
	u32 holds;
};

struct gsk_quota *gsk_quota_get(const struct user_namespace *ns, kuid_t uid);
int gsk_quota_get_current(const struct gsk_container *container,
			  struct gsk_quota **quota);
void gsk_quota_put(struct gsk_quota *quota);
int gsk_quota_charge(struct gsk_quota *quota, long kbytes);
int gsk_user_set(struct gsk_sock *gsk);
int gsk_user_join(struct gsk_sock *gsk, bool first);
int gsk_user_charge(struct gsk_sock *gsk, int bytes);
u64 gsk_user_bytes(const struct gsk_sock *gsk);
bool gsk_user_has_spare(const struct gsk_sock *gsk, u32 bytes);
bool gsk_user_hold(struct gsk_sock *gsk);
void gsk_user_release(struct gsk_sock *gsk);
void gsk_user_leave(struct gsk_sock *gsk);

#endif /* GSK_MEMBER_USER_H */
