/* SPDX-License-Identifier: GPL-2.0 */
/* The first steps of a command, which may be process 1 or lack a standard stream. */
#ifndef TOOLS_INIT_H
#define TOOLS_INIT_H

#include <stdbool.h>

/*
 * The kernel discards each signal for which process 1 has no handler. In that process,
 * make the usual signals end the program with the status that a shell would report. A
 * signal that is ignored stays so, and one that is blocked later can be read as usual.
 */
void end_on_signals_as_init(void);

/*
 * A socket must not take the place of a closed standard stream. Open /dev/null there,
 * in the wrong direction, so that using the stream still fails. Return false on failure.
 */
bool reserve_standard_streams(void);

#endif /* TOOLS_INIT_H */
