// SPDX-License-Identifier: GPL-2.0
/* Print the node view whenever it changes. */
#include <stdio.h>
#include <sys/socket.h>
#include <gsock.h>

static union {
	struct group_nodes head;
	char bytes[65536];
} now;

int main(void)
{
	struct sockaddr_group a = {
		.sgr_family = gsock_family(), .sgr_name = "nodes"
	};
	int events = GROUP_EV_VIEW | GROUP_EV_NODES |
		     GROUP_EV_SUSPENDED | GROUP_EV_RESUMED;
	int fd = socket(gsock_family(), SOCK_SEQPACKET, 0);
	__u64 last = 0;

	setsockopt(fd, gsock_level(), GROUP_EVENTS, &events, sizeof(events));
	if (bind(fd, (struct sockaddr *)&a, sizeof(a)))
		return 1;
	for (;;) {
		socklen_t len = sizeof(now);
		struct group_event ev;

		if (recv(fd, &ev, sizeof(ev), 0) <= 0 ||
		    getsockopt(fd, gsock_level(), GROUP_NODES, &now, &len))
			return 1;
		if (ev.type == GROUP_EV_SUSPENDED) {
			printf("suspended\n");
			fflush(stdout);
			last = 0;
			continue;
		}
		if (now.head.epoch == last)
			continue;
		last = now.head.epoch;
		for (unsigned int i = 0; GROUP_ENTRY_OK(&now.head, i, len); i++) {
			const struct group_node *node = GROUP_ENTRY(&now.head, i);

			printf("%u ", node->node);
		}
		printf("\n");
		fflush(stdout);
	}
}
