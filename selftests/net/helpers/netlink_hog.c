// SPDX-License-Identifier: GPL-2.0
/*
 * Detect contention on the generic netlink lock.
 *
 * netlink_hog hog: add and delete a bearer with discovery on 127.0.0.1 in a
 * loop, until killed. Run it in a namespace of its own.
 *
 * netlink_hog wait N: send N CTRL_CMD_GETFAMILY requests, as every generic
 * netlink client does first, and print how many of them slept. The kernel
 * handles the request synchronously, so it sleeps only if another process holds
 * a lock, regardless of the machine's load.
 */
#include <linux/genetlink.h>
#include <linux/netlink.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>
#include <gsock/admin.h>

static int hog(void)
{
	static const unsigned char addr[4] = { 127, 0, 0, 1 };
	struct gsock_bearer_options discover = GSOCK_INIT(discover, .discover = 1);
	struct gsock_ctx *ctx;
	long n = 0;
	int err;

	if (gsock_ctx_new(&ctx))
		return 1;
	do {
		err = gsock_bearer_add(ctx, AF_INET, addr, 0, &discover);
		if (!err)
			err = gsock_bearer_del(ctx, AF_INET, addr, 0);
		if (!n++) {
			puts("ready");
			fflush(stdout);
		}
	} while (!err);
	fprintf(stderr, "netlink_hog: %s\n", gsock_error_text(ctx));
	return 1;
}

static long voluntary_switches(void)
{
	struct rusage usage;

	getrusage(RUSAGE_SELF, &usage);
	return usage.ru_nvcsw;
}

static int get_family(int fd)
{
	struct {
		struct nlmsghdr n;
		struct genlmsghdr g;
		struct nlattr a;
		char name[8];
	} r = {
		.n = { .nlmsg_len = sizeof(r), .nlmsg_type = GENL_ID_CTRL,
		       .nlmsg_flags = NLM_F_REQUEST },
		.g = { .cmd = CTRL_CMD_GETFAMILY, .version = 1 },
		.a = { .nla_len = NLA_HDRLEN + 7,
		       .nla_type = CTRL_ATTR_FAMILY_NAME },
		.name = "nlctrl",
	};
	char reply[8192];

	return send(fd, &r, sizeof(r), 0) < 0 ||
	       recv(fd, reply, sizeof(reply), MSG_DONTWAIT) < 0;
}

static int count_blocked_requests(int n)
{
	int fd = socket(AF_NETLINK, SOCK_RAW, NETLINK_GENERIC), i;
	long slept = 0;

	for (i = 0; i < n; i++) {
		long before = voluntary_switches();

		if (get_family(fd)) {
			perror("netlink_hog");
			return 1;
		}
		slept += voluntary_switches() != before;
		usleep(1000);
	}
	printf("%ld\n", slept);
	return 0;
}

int main(int argc, char **argv)
{
	if (argc == 2 && !strcmp(argv[1], "hog"))
		return hog();
	if (argc == 3 && !strcmp(argv[1], "wait"))
		return count_blocked_requests(atoi(argv[2]));
	fprintf(stderr, "usage: netlink_hog hog | wait NUMBER\n");
	return 2;
}
