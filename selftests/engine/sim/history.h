/* SPDX-License-Identifier: GPL-2.0 */
/* Output of histories, in the format of selftests/engine/checker/history.h. */
#ifndef SIM_HISTORY_H
#define SIM_HISTORY_H

/*
 * Create or select the directory for the files seed-N.jsonl. On failure, print
 * the reason and return false.
 */
bool sim_hist_set_dir(const char *dir);
void sim_hist_start(void);
void sim_hist_stop(void);
bool sim_hist_active(void);
/*
 * Return true if histories are requested. Runs then have no clients, which the
 * format cannot describe.
 */
bool sim_hist_enabled(void);

/* Append one line of JSON; the newline is added. */
void sim_hist(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/*
 * sim_hist_attempt() marks the next line as a send attempt. If the send would
 * block, sim_hist_retract() removes that line, since the sender will retry.
 * Consecutive attempt lines are removed together.
 */
void sim_hist_attempt(void);
void sim_hist_retract(void);

#endif /* SIM_HISTORY_H */
