// SPDX-License-Identifier: GPL-2.0
/*
 * cs_replicate PROCESSES
 *
 * Replicates a hash in each of several groups, with so many processes in the cluster. Each
 * group has a thread that dispatches, and another that sends on the same handle. All
 * processes must print the same.
 */
#include <pthread.h>
#include <semaphore.h>
#include "client.h"

#define GROUPS 3
#define MESSAGES 200

struct replica {
	cpg_handle_t handle;
	pthread_t sender, dispatcher;
	sem_t is_complete;
	uint32_t received;
	uint64_t hash;
};

static uint32_t n_processes;

static struct replica *replica_of(cpg_handle_t handle)
{
	void *context;

	cpg_context_get(handle, &context);
	return context;
}

static void on_message(cpg_handle_t handle, const struct cpg_name *group,
		       uint32_t node, uint32_t pid, void *data, size_t len)
{
	struct replica *replica = replica_of(handle);

	replica->hash = (replica->hash ^ node) * 0x100000001b3 + len;
	replica->received++;
}

static void on_members(cpg_handle_t handle, const struct cpg_name *group,
		       const struct cpg_address *members, size_t n_members,
		       const struct cpg_address *left, size_t n_left,
		       const struct cpg_address *joined, size_t n_joined)
{
	if (n_members == n_processes)
		sem_post(&replica_of(handle)->is_complete);
}

static void *send_all(void *arg)
{
	static const char data[MESSAGES];
	struct replica *replica = arg;

	sem_wait(&replica->is_complete);
	for (int len = 0; len < MESSAGES; len++)
		must(multicast(replica->handle, data, len));
	return NULL;
}

static void *dispatch_all(void *arg)
{
	struct replica *replica = arg;

	while (replica->received < n_processes * MESSAGES)
		must(cpg_dispatch(replica->handle, CS_DISPATCH_ONE));
	return NULL;
}

int main(int argc, char **argv)
{
	cpg_callbacks_t callbacks = { on_message, on_members };
	static struct replica replicas[GROUPS];
	struct replica *replica;
	char name[] = "replica a";

	n_processes = atoi(argv[1]);
	for (replica = replicas; replica < replicas + GROUPS; replica++) {
		sem_init(&replica->is_complete, 0, 0);
		replica->handle = join_group(name, &callbacks, replica);
		name[strlen(name) - 1]++;
	}
	for (replica = replicas; replica < replicas + GROUPS; replica++) {
		pthread_create(&replica->sender, NULL, send_all, replica);
		pthread_create(&replica->dispatcher, NULL, dispatch_all, replica);
	}
	for (replica = replicas; replica < replicas + GROUPS; replica++) {
		pthread_join(replica->sender, NULL);
		pthread_join(replica->dispatcher, NULL);
		printf("%u messages, hash %lx\n", replica->received,
		       (unsigned long)replica->hash);
	}
	return 0;
}
