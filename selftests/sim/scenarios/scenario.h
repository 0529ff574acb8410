/* SPDX-License-Identifier: GPL-2.0 */
/* Scenarios: runs with scripted faults. */
#ifndef SIM_SCENARIO_H
#define SIM_SCENARIO_H

/**
 * struct sim_scenario - a run with scripted faults
 * @name: argument of --scenario
 * @text: one-line description
 * @min_nodes: minimum cluster size
 * @max_nodes: maximum cluster size
 * @run: the script; all nodes are down at its start, and all links up at its
 *	end
 */
struct sim_scenario {
	const char *name;
	const char *text;
	u32 least;
	u32 most;
	void (*play)(void);
};

/* Return the successor of @scenario, the first one for NULL, or NULL after the last. */
const struct sim_scenario *sim_scenario_next(const struct sim_scenario *scene);
/* Return true if @scenario is the fastest way to catch @mutant. */
bool sim_scenario_shows(const struct sim_scenario *scene, const char *fault);
/* Run @scenario on the cluster that has been set up. */
void sim_scenario_play(const struct sim_scenario *scene);

extern const struct sim_scenario sim_scenarios_paxos[];
extern const struct sim_scenario sim_scenarios_crash[];
extern const struct sim_scenario sim_scenarios_high_latency[];
extern const struct sim_scenario sim_scenarios_regressions[];
extern const struct sim_scenario sim_scenarios_lease[];
extern const struct sim_scenario sim_scenarios_failover[];

/* ---- scenarios/no_quorum.c ---- */

void none_split(void);
void none_clocks(void);
void none_bridge(void);
void none_meet(void);
void none_form(void);

/* ---- scenarios/discovery.c ---- */

void find_told(void);
void find_surplus(void);
void find_meet(void);
void find_gone(void);

/* ---- scenarios/multihome.c ---- */

void kin_votes(void);
void kin_dark(void);
void kin_anew(void);

#endif /* SIM_SCENARIO_H */
