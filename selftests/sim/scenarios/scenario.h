/* SPDX-License-Identifier: GPL-2.0 */
/* Scenes, as main.c sees them. */
#ifndef SIM_SCENARIO_H
#define SIM_SCENARIO_H

/**
 * struct sim_scenario - a run with certain faults
 * @name: for --scene
 * @text: what happens
 * @least, @most: how many nodes there may be
 * @play: begins with all nodes down, ends with all links whole
 */
struct sim_scenario {
	const char *name;
	const char *text;
	u32 least;
	u32 most;
	void (*play)(void);
};

/*
 * Returns the scene after @scene, or the first one for NULL; NULL after the
 * last.
 */
const struct sim_scenario *sim_scenario_next(const struct sim_scenario *scene);
/* Is this the scene in which this deliberate fault shows soonest? */
bool sim_scenario_shows(const struct sim_scenario *scene, const char *fault);
/* Plays the scene in the run that was set up. */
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
