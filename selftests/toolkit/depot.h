/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The workload for versions and space: a store of items that have only a size. Its state
 * machine has two versions, and comes in two forms, of which the seed selects one: a
 * program on gsock_replica, or tables.
 */
#ifndef KIT_SIM_DEPOT_H
#define KIT_SIM_DEPOT_H

#include "create.h"
#include "replica/rsm.h"
#include "state/replica.h"

#define DEPOT_HOSTS 4
#define DEPOT_DB "/data/replica.db"
/* Long enough for any recovery. */
#define DEPOT_WAIT_MS 60000
/* The node of the clients. */
#define DEPOT_CLIENT_NODE DEPOT_HOSTS

/* A command is one of these bytes, and then as many as it is to be large. */
enum depot_command {
	DEPOT_ADD = 1, /* adds an item of that size */
	DEPOT_CLEAR, /* deletes all items */
	DEPOT_TOUCH, /* changes nothing */
	DEPOT_MARK, /* changes the checksum; version 1 does not know it */
};

/**
 * struct depot_host - a replica, across its restarts
 * @proc: its program
 * @version: the newest version of the build that starts next
 * @min_version: its oldest
 * @flags: its GSOCK_REPLICA_*
 * @rsm: the replica, while the process runs
 * @machine: its state machine, which is private to depot.c
 * @error: with which the last process has stopped
 * @errmsg: the text of @error
 */
struct depot_host {
	struct sim_proc *proc;
	unsigned int version;
	unsigned int min_version;
	uint32_t flags;
	struct rsm *rsm;
	const struct machine *machine;
	int error;
	char errmsg[STORE_ERRMSG_MAX];
};

/**
 * struct depot_call - a call that a script makes
 * @error: 1 until the call has ended
 * @text: describes @error
 * @version: the version of the state that has replied
 * @bytes: the size of its items
 * @checksum: of all commands that have changed it
 */
struct depot_call {
	int error;
	char text[STORE_ERRMSG_MAX];
	unsigned int version;
	uint64_t bytes;
	uint64_t checksum;
};

/**
 * struct depot - the test bed
 * @host: the replicas, of which the first three found the store
 * @client: makes the calls of the script
 * @client_version: the version of its next calls
 * @oldest_client: the oldest of those that a store of version 2 serves
 * @creation: the request to create the store
 * @tables: the state machine has tables, and is no program
 * @hides_size: it reports a size of 0
 */
struct depot {
	struct depot_host host[DEPOT_HOSTS];
	struct sim_proc *client;
	unsigned int client_version;
	unsigned int oldest_client;
	struct creation *creation;
	bool tables;
	bool hides_size;
};

extern struct depot *depot;

/* Create the nodes, with disks of @disk_size or 0 for no limit. No replica runs yet. */
void depot_create(size_t disk_size);
/* Likewise, and start three replicas of @version, and wait until they serve. */
void depot_start(size_t disk_size, unsigned int version);
/* Stop replica @i if it runs, and start it with a build of @version. */
void depot_run(int i, unsigned int version);
/* Wait until replica @i serves, and has caught up. */
void depot_await(int i);
/* Check that all running replicas reach one index, and return one result. */
void depot_check_equal(void);

/* In a process: start @call with a command of @len bytes, and without a timeout. */
void depot_start_call(struct gsock_client *client, const void *data, size_t len,
		      struct depot_call *call);
/* In the script: start a command that has @size more bytes. */
struct depot_call *depot_begin(enum depot_command command, size_t size,
			       int timeout_ms);
/* Wait for @call, and return its error. */
int depot_end(struct depot_call *call);
/* Make a call, and return its error. */
int depot_call(enum depot_command command, size_t size);
/* Read the state, and expect success. */
struct depot_call *depot_read(void);
void depot_set_quota(uint64_t bytes);
/* Ask to force the store to the replica @name, and return the error. */
int depot_force(const char *name);

#endif /* KIT_SIM_DEPOT_H */
