/* SPDX-License-Identifier: GPL-2.0 */
/* The members and checkers that the tests of the flow language's rounds share. */
#ifndef KIT_TEST_ROUND_H
#define KIT_TEST_ROUND_H

#include <gsock/flow.h>
#include "sim.h"

#define ROUND_MEMBERS 22
#define ROUND_PORTS 2

/**
 * struct round_member - a process that runs the program. Values are numbers here: a set
 *	has a bit for each element, and no value is 0.
 * @proc: the process
 * @flow: its member, or NULL
 * @name: that of its group, or of its place in a hierarchy
 * @program: what it runs
 * @aggregation: and how
 * @in: the inputs that it is to set
 * @set: the inputs that it has set
 * @out: its outputs
 * @state: its last gsock_flow_state()
 * @errmsg: its last gsock_flow_errmsg()
 * @version: of @out
 * @follows: its input had reached the s-up output when @version began
 * @counts: in a hierarchy, no member's output of "stable" may exceed this member's input
 * @next: when it changes an input
 * @holds: it has been told that it holds the lock
 * @until: when it ceases to use the locked resource
 * @tick: when it last ran
 * @stalled: it has missed ticks as a holder
 * @grants: counts its grants
 * @sent: counts its messages
 */
struct round_member {
	struct sim_proc *proc;
	struct gsock_flow *flow;
	const char *name;
	const struct gsock_flow_program *program;
	enum gsock_flow_aggregation aggregation;
	uint64_t in[ROUND_PORTS];
	uint64_t set[ROUND_PORTS];
	uint64_t out[ROUND_PORTS];
	int state;
	char errmsg[320];
	struct gsock_flow_version version;
	bool follows;
	bool counts;
	uint64_t next;
	bool holds;
	uint64_t until;
	uint64_t tick;
	bool stalled;
	int grants;
	int sent;
};

/**
 * struct round_world - the state of a run
 * @object: name of the program
 * @program: the program
 * @member: the members
 * @n: their number
 * @active: the members change their inputs at random
 * @nested: the members are in a hierarchy of groups
 * @sent: counts all messages
 * @executions: what the checker has seen
 */
struct round_world {
	const char *object;
	struct gsock_flow_program *program;
	struct round_member member[ROUND_MEMBERS];
	int n;
	bool active;
	bool nested;
	int sent;
	struct execution *executions;
};

/* Create @nodes, and a world for @object of @text or of the standard library. */
struct round_world *round_begin(int nodes, const char *text,
				const char *object);
/* Start a member on @node. The seed selects its aggregation. */
struct round_member *round_add(int node);
/* Have @m set its first input. */
void round_set(struct round_member *m, uint64_t value);
/* Wait until nothing is sent any more, and check the outputs of all live members. */
void round_settle(void);
/* End all faults, and check that the members go on; those of "lock", each in its turn. */
void round_recover(void);

#endif /* KIT_TEST_ROUND_H */
