/* SPDX-License-Identifier: GPL-2.0 */
/* Scenes, as main.c sees them. */
#ifndef SIM_SCENARIO_H
#define SIM_SCENARIO_H

/**
 * struct sim_scene - a run with certain faults
 * @name: for --scene
 * @text: what happens
 * @least, @most: how many nodes there may be
 * @play: begins with all nodes down, ends with all links whole
 */
struct sim_scene {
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
const struct sim_scene *sim_scene_next(const struct sim_scene *scene);
/* Is this the scene in which this deliberate fault shows soonest? */
bool sim_scene_shows(const struct sim_scene *scene, const char *fault);
/* Plays the scene in the run that was set up. */
void sim_scene_play(const struct sim_scene *scene);

extern const struct sim_scene sim_scenes_vote[];
extern const struct sim_scene sim_scenes_lost[];
extern const struct sim_scene sim_scenes_slow[];
extern const struct sim_scene sim_scenes_rare[];
extern const struct sim_scene sim_scenes_lease[];
extern const struct sim_scene sim_scenes_way[];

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
