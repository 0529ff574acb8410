/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Experiments, their tables and their plots.
 *
 *	EXPERIMENT(thing, growth)
 *	{
 *		figure_begin(&(struct figure){
 *			"thing-growth", "Rounds until done", "members", "rounds",
 *			.log_x = true, .columns = { "measured", "published" } });
 *		for (n = 10; n <= (quick ? 100 : 10000); n *= 10)
 *			figure_row(n, rounds = measure(n), NAN);
 *		figure_end();
 *		target(rounds <= 35, "%.0f rounds, at most 35", rounds);
 *	}
 */
#ifndef BENCH_FIGURE_H
#define BENCH_FIGURE_H

#include <math.h>
#include <stdbool.h>

#define FIGURE_COLUMNS 10

/* The option -q sets this: use small sizes, so that an experiment takes about a second. */
extern bool quick;

void experiment_register(const char *name, void (*run)(void));

/* Define the experiment "part/name". It starts after simnet_reset(1). */
#define EXPERIMENT(part, name)                                             \
	static void part##_##name##_run(void);                             \
	__attribute__((constructor)) static void part##_##name##_add(void) \
	{                                                                  \
		experiment_register(#part "/" #name, part##_##name##_run); \
	}                                                                  \
	static void part##_##name##_run(void)

/**
 * struct figure - a table, which is printed and plotted
 * @name: of the files NAME.dat, NAME.gp and NAME.svg
 * @title: what the figure shows
 * @x: the heading of the first column, and the label of the x axis
 * @y: the label of the y axis
 * @log_x: the x axis is logarithmic
 * @log_y: the y axis is logarithmic
 * @columns: the headings of the other columns. A column whose heading begins with
 *	"published", "predicted" or "target" is dashed, in the colour of the one before.
 */
struct figure {
	const char *name;
	const char *title;
	const char *x;
	const char *y;
	bool log_x;
	bool log_y;
	const char *columns[FIGURE_COLUMNS];
};

/* Start a figure. The strings must last until figure_end(); one figure is open at a time. */
void figure_begin(const struct figure *figure);
/* Add a row: x, and a number for each column, or NAN if there is none. */
#define figure_row(...) \
	figure_add((const double[FIGURE_COLUMNS + 1]){ __VA_ARGS__ })
void figure_add(const double *row);
void figure_end(void);

/* Report a target as a TAP line. The program fails if any target is missed. */
void target(bool met, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
/* Print a remark, such as the reason for a difference from a published value. */
void remark(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

#endif /* BENCH_FIGURE_H */
