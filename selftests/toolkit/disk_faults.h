/* SPDX-License-Identifier: GPL-2.0 */
/* Disk faults for the random tests of any store, and the checks that go with them. */
#ifndef KIT_DISK_FAULTS_H
#define KIT_DISK_FAULTS_H

#include "sim.h"

#define FAULTS_REPLICAS_MAX 5

struct rsm;

/* The disks that get damaged. */
enum victims {
	VICTIMS_NONE,
	VICTIMS_MINORITY,
	VICTIMS_ALL,
	VICTIMS_ROLLED_BACK, /* a minority, and only by rollbacks of whole disks */
};

/**
 * struct faulty_store - a store whose replicas are on the first nodes, and restart
 * @replicas: their number
 * @victims: which of them get damaged
 * @dir: the data directory of each
 * @rsm_of: returns the replica on the node @index, or NULL if none runs
 */
struct faulty_store {
	int replicas;
	enum victims victims;
	const char *dir;
	struct rsm *(*rsm_of)(int index);
};

/*
 * Like sim_nemesis() and sim_recover(), with damage to the disks of @store.
 * Then wait until each replica votes again. The workload's clients must have the name
 * "client".
 *
 * Return false if no majority of the disks is intact, so that the store waits, and the test
 * must end. That takes VICTIMS_ALL.
 */
bool disk_faults_run(struct faulty_store store, unsigned int faults,
		     uint64_t ms);
/* Kill the clients, wait for the scrub, and compare the rows of all replicas. Return as above. */
bool disk_faults_finish(void);

#endif /* KIT_DISK_FAULTS_H */
