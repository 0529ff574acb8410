/* SPDX-License-Identifier: GPL-2.0 */
/* Disk faults for the random tests of any store, and the checks that go with them. */
#ifndef KIT_DISK_FAULTS_H
#define KIT_DISK_FAULTS_H

#include "sim.h"

#define FAULTS_REPLICAS_MAX 5

struct rsm;

/* The disks that get damaged. */
enum victims { VICTIMS_NONE, VICTIMS_MINORITY, VICTIMS_ALL };

/**
 * struct faulty_store - a store whose replicas are on the first nodes, and restart
 * @replicas: their number
 * @victims: which of them get damaged
 * @dir: the data directory of each
 * @rsm_of: returns the replica on the node @index, or NULL if none runs
 * @on_loss: runs when the store is about to go on without an acknowledged entry, and
 *	must turn off the workload's checks of the replicas; may be NULL
 */
struct faulty_store {
	int replicas;
	enum victims victims;
	const char *dir;
	struct rsm *(*rsm_of)(int index);
	void (*on_loss)(void);
};

/*
 * Like sim_nemesis() and sim_recover(), with damage to the disks of @store.
 * Then wait until each replica votes again. The workload's clients must have the name
 * "client".
 *
 * Return false if a disk has lost its last commits without a trace, and the store has
 * therefore lost an acknowledged entry. The clients were then killed before they could
 * notice, the report of the conflict has been checked, and the test must end. Also
 * return false if all disks were damaged, and the replicas say that a needed row is lost.
 */
bool disk_faults_run(struct faulty_store store, unsigned int faults,
		     uint64_t ms);
/* Kill the clients, wait for the scrub, and compare the rows of all replicas. */
void disk_faults_finish(void);

#endif /* KIT_DISK_FAULTS_H */
