// SPDX-License-Identifier: GPL-2.0
/* The simulator's substitute for libgsock/store/db/os.c. */
#include "db/db.h"
#include "sim.h"

int db_create(struct gsock_loop *loop, const char *dir, const char *path)
{
	return 0;
}

/* No stamp is kept, so a restored disk is like the snapshot of a virtual machine. */
int db_stamp_open(struct gsock_loop *loop, const char *dir, const char *file,
		  void *data, size_t len, uint64_t *identity)
{
	*identity = 0;
	return 0;
}

int db_stamp_write(int fd, const void *data, size_t len, bool sync)
{
	return 0;
}

void db_stamp_close(int fd)
{
}

void db_host_name(char name[DB_HOST_MAX + 1])
{
	strcpy(name, sim_self()->node->name);
}
