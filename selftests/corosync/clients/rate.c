// SPDX-License-Identifier: GPL-2.0
/*
 * cs_rate			receive for ever
 * cs_rate BYTES COUNT WINDOW	print the messages per second that come back to the sender,
 *				with at most WINDOW of them under way
 */
#include "client.h"

static unsigned int received;

static void on_message(cpg_handle_t handle, const struct cpg_name *group,
		       uint32_t node, uint32_t pid, void *data, size_t len)
{
	received++;
}

int main(int argc, char **argv)
{
	cpg_callbacks_t callbacks = { on_message };
	cpg_handle_t handle = join_group("rate", &callbacks, NULL);
	unsigned int len, count, window, sent = 0;
	struct pollfd fd = { .events = POLLIN };
	double began;
	void *data;

	if (argc != 4)
		return cpg_dispatch(handle, CS_DISPATCH_BLOCKING) != CS_OK;

	len = atoi(argv[1]);
	count = atoi(argv[2]);
	window = atoi(argv[3]);
	data = calloc(1, len);
	cpg_fd_get(handle, &fd.fd);
	must(cpg_dispatch(handle, CS_DISPATCH_ONE));

	for (began = seconds(); received < count;) {
		while (sent < count && sent - received < window &&
		       multicast(handle, data, len) == CS_OK)
			sent++;
		poll(&fd, 1, 2);
		must(cpg_dispatch(handle, CS_DISPATCH_ALL));
	}
	printf("%.0f\n", count / (seconds() - began));
	return 0;
}
