/* SPDX-License-Identifier: GPL-2.0 */
#ifndef KIT_SIM_CREATE_H
#define KIT_SIM_CREATE_H

#include "sim.h"

/*
 * A request to create a store. The script may set @number and @on_hold, as for
 * STORE_CREATE, before it lets time pass. @done is set once the store exists.
 */
struct creation {
	const char *store;
	const char *founders;
	uint64_t number;
	bool on_hold;
	bool done;
};

/* Start an operator on @node, who repeats "gsock store init" until the store exists. */
struct creation *create_store(struct sim_node *node, const char *store,
			      const char *founders);

#endif /* KIT_SIM_CREATE_H */
