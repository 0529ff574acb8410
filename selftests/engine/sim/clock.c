// SPDX-License-Identifier: GPL-2.0
/*
 * Per-node clocks. A monotonic clock drifts, may stop (a paused guest) and may
 * jump ahead (a suspended machine), but never goes back. The wall clock is
 * independent, and can be set to any time. S.now is the true time, which no
 * node knows.
 */
#include "sim.h"

enum { MILLION = 1000000 };

/* Wall clock time at S.now == 0. */
#define WALL_EPOCH (1700000000ULL * SIM_S)

/* Return the current reading of the node's monotonic clock. */
u64 sim_clock(const struct sim_node *n)
{
	const struct sim_clock *c = &n->clock;
	u64 passed = S.now > c->at ? S.now - c->at : 0;

	return c->value + passed + (s64)passed * c->ppm / MILLION;
}

u64 sim_wall(const struct sim_node *n)
{
	return S.now + WALL_EPOCH + n->clock.wall;
}

void sim_wall_set(struct sim_node *n, s64 error_ns)
{
	n->clock.wall = error_ns;
	if (error_ns)
		S.wall_fault = true;
}

/* Return the earliest simulated time, from now on, at which the clock reads @value. */
u64 sim_clock_when(const struct sim_node *n, u64 value)
{
	const struct sim_clock *c = &n->clock;
	u64 left;

	if (value <= c->value)
		return max(S.now, c->at);
	left = value - c->value;
	/* Round up, so that a timer never expires early. */
	left = left - (s64)left * c->ppm / (MILLION + c->ppm) + 2;
	return max(S.now, c->at + left);
}

/* Make the clock read @value until @at, and run from then on. */
static void set(struct sim_node *n, u64 value, u64 at)
{
	n->clock.value = value;
	n->clock.at = at;
}

/* Draw the error of a clock that runs freely. */
static s32 draw_drift_ppm(void)
{
	return sim_chance(500) ? 0 : (s32)sim_rand(2001) - 1000;
}

/* Draw the error of a clock that a time daemon slews. Most are at either limit. */
static s32 draw_slew_ppm(void)
{
	s32 ppm = sim_chance(750) ? SIM_SLEW_PPM : sim_rand(SIM_SLEW_PPM);

	return sim_chance(500) ? ppm : -ppm;
}

void sim_clock_start(struct sim_node *n)
{
	n->clock.ppm = S.slewing ? draw_slew_ppm() : draw_drift_ppm();
	set(n, SIM_S + sim_rand(1000) * SIM_S, S.now);
}

void sim_clock_jump(struct sim_node *n, u64 ns)
{
	S.clock_fault = true;
	S.wall_fault = true;
	set(n, sim_clock(n) + ns, max(S.now, n->clock.at));
}

void sim_clock_stop(struct sim_node *n, u64 until)
{
	S.clock_fault = true;
	set(n, sim_clock(n), max(until, n->clock.at));
}

/* Restart a stopped clock now. */
void sim_clock_resume(struct sim_node *n)
{
	set(n, sim_clock(n), S.now);
}
