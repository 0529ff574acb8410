// SPDX-License-Identifier: LGPL-2.1-or-later
/* The list of sockets, by sock_diag(7). */
#include <errno.h>
#include <string.h>
#include <linux/sock_diag.h>
#include <netlink/attr.h>
#include "netlink.h"

/* The caller's callback, and 0 or the -errno that has ended the dump. */
struct dump {
	gsock_socket_fn *fn;
	void *arg;
	int ret;
};

/* Copy an attribute to @to, which is aligned. Return @to, or NULL if it is absent. */
static void *attr_copy(struct nlmsghdr *nlh, int type, void *to, int size)
{
	struct nlattr *a =
		nlmsg_find_attr(nlh, sizeof(struct group_diag_msg), type);

	memset(to, 0, size);
	return nla_memcpy(to, a, size) ? to : NULL;
}

static int on_socket(struct nl_msg *reply, void *arg)
{
	struct nlmsghdr *nlh = nlmsg_hdr(reply);
	struct sockaddr_group addr;
	struct group_status status;
	struct group_diag_msg msg;
	struct dump *dump = arg;

	if (!nlmsg_valid_hdr(nlh, sizeof(msg))) {
		dump->ret = -EBADMSG;
		return NL_STOP;
	}

	memcpy(&msg, nlmsg_data(nlh), sizeof(msg));
	dump->fn(&msg, attr_copy(nlh, GROUP_DIAG_ADDR, &addr, sizeof(addr)),
		 attr_copy(nlh, GROUP_DIAG_STATUS, &status, sizeof(status)),
		 dump->arg);
	return NL_OK;
}

/* Request the sockets of @family in all states. Return a negative code of libnl on error. */
static int run_dump(struct nl_sock *sk, int family, struct dump *dump)
{
	struct group_diag_req req = {
		.sdiag_family = family,
		.gdiag_states = ~0u,
	};
	int ret;

	nl_socket_modify_cb(sk, NL_CB_MSG_IN, NL_CB_CUSTOM,
			    gsock_nl_from_kernel, NULL);
	nl_socket_modify_cb(sk, NL_CB_VALID, NL_CB_CUSTOM, on_socket, dump);

	ret = nl_connect(sk, NETLINK_SOCK_DIAG);
	if (ret < 0)
		return ret;

	ret = nl_send_simple(sk, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &req,
			     sizeof(req));
	if (ret < 0)
		return ret;

	return nl_recvmsgs_default(sk);
}

int gsock_socket_dump(gsock_socket_fn *fn, void *arg)
{
	struct dump dump = { .fn = fn, .arg = arg };
	int family = gsock_family();
	int saved_errno = errno;
	struct nl_sock *sk;
	int ret;

	if (family < 0)
		return family;

	sk = nl_socket_alloc();
	if (!sk)
		return -ENOMEM;

	ret = run_dump(sk, family, &dump);
	nl_socket_free(sk);
	errno = saved_errno;

	if (ret == -NLE_OBJ_NOTFOUND)
		return -EAFNOSUPPORT;
	if (ret < 0)
		return gsock_nl_errno(ret);
	return dump.ret;
}
