// SPDX-License-Identifier: GPL-2.0
/* The simulator's substitute for libgsock/store/db/os.c. */
#include <stdarg.h>
#include <stdio.h>
#include "db/db.h"
#include "sim.h"

int db_create(struct gsock_loop *loop, const char *dir, const char *path)
{
	return 0;
}

int db_stamp_open(struct gsock_loop *loop, const char *dir, const char *file,
		  void *data, size_t len, uint64_t *identity)
{
	char path[256];
	int fd, err;

	snprintf(path, sizeof(path), "%s/%s", dir, file);
	fd = sim_open(path, identity);
	err = fd < 0 ? fd : sim_read(fd, data, len);
	if (err)
		return kit_fail(loop, err, "cannot open %s: %s", path,
				strerror(-err));
	return fd;
}

int db_stamp_write(int fd, const void *data, size_t len, bool sync)
{
	return sim_write(fd, data, len, sync);
}

void db_stamp_close(int fd)
{
}

void db_warn(const char *fmt, ...)
{
	struct sim_node *node = sim_self()->node;
	va_list args;

	va_start(args, fmt);
	vsnprintf(node->warning, sizeof(node->warning), fmt, args);
	va_end(args);
	sim_trace("%s", node->warning);
	sim_count("warnings");
}

void db_host_name(char name[DB_HOST_MAX + 1])
{
	strcpy(name, sim_self()->node->name);
}
