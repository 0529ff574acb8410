/* SPDX-License-Identifier: GPL-2.0 */
/* The history of a seed, as selftests/checker/history.h describes it. */
#ifndef SIM_HISTORY_H
#define SIM_HISTORY_H

/*
 * Sets the directory for histories, which are named seed-N.jsonl. Returns false
 * if it cannot be used, after a message that says why.
 */
bool sim_hist_to(const char *dir);
void sim_hist_start(void);
void sim_hist_stop(void);
bool sim_hist_on(void);
/* Are histories written? Then a run has no clients: the format has none. */
bool sim_hist_wanted(void);

/* Adds a line of JSON. Its newline is added here. */
void sim_hist(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/*
 * sim_hist_try() says that the next line is about an attempt to send. If the
 * sender has to wait, sim_hist_untry() removes that line, since the sender will
 * try again. Lines of this kind that follow each other are removed together.
 */
void sim_hist_try(void);
void sim_hist_untry(void);

#endif /* SIM_HISTORY_H */
