/* SPDX-License-Identifier: GPL-2.0 */
/* Running as process 1 of a PID namespace, as in a container. */
#ifndef TOOLS_INIT_H
#define TOOLS_INIT_H

/*
 * The kernel discards each signal for which process 1 has no handler. In that process,
 * make the usual signals end the program with the status that a shell would report. A
 * signal that is ignored stays so, and one that is blocked later can be read as usual.
 */
void end_on_signals_as_init(void);

#endif /* TOOLS_INIT_H */
