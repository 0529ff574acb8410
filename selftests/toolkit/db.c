// SPDX-License-Identifier: GPL-2.0
/* The simulator's substitute for libgsock/store/db/os.c. */
#include "db/db.h"
#include "sim.h"

int db_create(struct gsock_loop *loop, const char *dir, const char *path)
{
	return 0;
}

void db_host_name(char name[DB_HOST_MAX + 1])
{
	strcpy(name, sim_self()->node->name);
}
