/* SPDX-License-Identifier: GPL-2.0 */
/* The workload for gsock_replica: registers in the memory of each replica. */
#ifndef KIT_SIM_REPLICA_H
#define KIT_SIM_REPLICA_H

#include <errno.h>
#include <gsock/replica.h>
#include "client/client.h"
#include "client/protocol.h"
#include "create.h"

#define HOSTS_MAX 5
#define DB_PATH "/data/replica.db"
/* Long enough for any recovery. */
#define RECOVERY_MS 60000
/* A healthy majority serves within this time, whatever the other replicas do. */
#define MAJORITY_MS 3000
/* See bed.filler_bytes. */
#define FILLER "filler. "

/**
 * struct host - a replica, across its restarts
 * @proc: its program
 * @config: its settings, which a script may change before a start
 * @replica: the replica, while the process runs
 * @serves: gsock_replica_errmsg() is empty
 * @error: with which the last process has stopped
 * @errmsg: gsock_replica_errmsg(), or the text of @error
 * @durable: the last index that the process has reported as durable
 * @loads: counts the calls of the load callback
 * @stream_ms: the duration of the save and load callbacks
 * @lies: the results of this replica are wrong
 */
struct host {
	struct sim_proc *proc;
	struct gsock_replica_config config;
	struct gsock_replica *replica;
	bool serves;
	int error;
	char errmsg[STORE_ERRMSG_MAX];
	uint64_t durable;
	int loads;
	unsigned int stream_ms;
	bool lies;
};

/* A call that a script makes. @error is 1 until the call has ended. */
struct job {
	int error;
	uint64_t index;
	uint32_t value;
	char text[512];
	/* Private to replica.c. */
	unsigned int flags;
	int timeout_ms;
	uint32_t id;
	int key;
	int op;
	size_t pad;
	enum store_admin admin;
	const char *name;
};

/**
 * struct bed - the test bed
 * @host: the replicas; each has the node of its index, and that node's name
 * @hosts: their number
 * @client: runs the jobs of the script
 * @creation: the request to create the store
 * @acked: counts the acknowledged calls
 * @recoveries: counts the script's requests to force, renumber or create the store
 * @clock_lag: is subtracted from the number of such a request
 * @stale_errors: counts the jobs that await() has repeated after -ESTALE
 * @query_us: the processor time that a read takes
 * @filler_bytes: a snapshot ends with so many bytes of FILLER, on which no result depends
 * @closes: a replica that is stopped takes a snapshot
 * @may_forget: the script makes the store lose calls, so the checkers are off
 * @may_fail: a replica may stop with an error that is not one of its disk
 */
struct bed {
	struct host host[HOSTS_MAX];
	int hosts;
	struct sim_proc *client;
	struct creation *creation;
	int acked;
	int recoveries;
	int clock_lag;
	int stale_errors;
	uint64_t query_us;
	size_t filler_bytes;
	bool closes;
	bool may_forget;
	bool may_fail;
};

extern struct bed *bed;

/*
 * Create @hosts replicas, which do not run yet, and one more node for clients. The first
 * @founders replicas, if any, found the store as soon as they run.
 */
void bed_create(int hosts, int founders);
/* Likewise, and start the replicas, and wait until the founders serve. */
void bed_start(int hosts, int founders);
void host_start(int i);
/* Kill replica @i, and give it an empty disk. */
void host_wipe(int i);
/* Have replica @i of three log the next entry, and the others hang before they do. */
void others_hang_at_next_entry(int i);
/* Return the internals of replica @i, or NULL if it does not run. */
struct rsm *host_rsm(int i);
/* Wait until a replica is the sequencer, and return its number. */
int await_sequencer(void);
/* Start @n clients that call without end. */
void bed_load(int n);
/* Start a process that adds and removes replicas at random. */
void bed_reconfigure(void);
/* Undo all faults, wait until all replicas are up to date, and check the logs. */
void bed_finish(void);

/* Start a write, with a command and a result of @pad more bytes. */
struct job *start_write(size_t pad, int timeout_ms);
struct job *start_read(int timeout_ms);
struct job *start_admin(enum store_admin op, const char *name, int timeout_ms);
/* Return the operator's clock for a recovery. It advances at each call. */
uint64_t bed_next_number(void);
/* Wait for @job, and return its error. Repeat it if it reports a recovery. */
int await(struct job *job);
/* Return gsock_client_errmsg() of the client that runs the jobs. */
const char *bed_client_errmsg(void);
/* Return whether any replica has executed the write @job. */
bool bed_executed(const struct job *job);
/* Write @n times, and expect success. */
void writes(int n);
/* Encode the command of the write with the number @id. */
void put_command(struct wbuf *b, uint32_t id, int key, size_t pad);
/* Return the number of a new write. */
uint32_t new_write(void);
/* Return the number of a new write that must never be executed. */
uint32_t forbidden_write(void);

#endif /* KIT_SIM_REPLICA_H */
