// SPDX-License-Identifier: GPL-2.0
/* Send a report to the service manager; see manager.h. */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include "manager.h"

bool manager_report(const char *text)
{
	struct sockaddr_un addr = { .sun_family = AF_UNIX };
	const char *path = getenv("NOTIFY_SOCKET");
	ssize_t sent;
	int fd;

	if (!path || strlen(path) >= sizeof(addr.sun_path))
		return false;

	/* "@" stands for the null byte that begins an abstract address. */
	strcpy(addr.sun_path, path);
	if (*path == '@')
		addr.sun_path[0] = 0;

	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return false;
	sent = sendto(fd, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL,
		      (struct sockaddr *)&addr,
		      offsetof(struct sockaddr_un, sun_path) + strlen(path));
	close(fd);
	return sent >= 0;
}
