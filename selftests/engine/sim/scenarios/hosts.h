/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Building blocks of scenarios with the cluster record. Unless a scenario chooses
 * otherwise, its hosts are volatile, and get a supplied record whenever they start.
 *
 * A configuration is written with one character for each node: its votes, or a dash if it
 * is not listed. So "110-" has two voters, a host without a vote, and an unlisted machine.
 */
#ifndef SIM_HOSTS_H
#define SIM_HOSTS_H

#include "scenarios/steps.h"

/* The time for a formation or a return, with two hold-offs of flap damping. */
enum { REUNION_MS = FORM_MS + BOUND_MS + 3 * GPE_FLAP_MIN_NS / SIM_MS };

/* Choose hosts that get their record from a first formation. Call this before any starts. */
void use_disks(void);
void use_volatile_hosts(void);
/* Stall the disks of the nodes in @mask, and let all others work. */
void stall_disks(u32 mask);
/* Crash the nodes in @mask, and start them again. */
void reboot(u32 mask);
/* Crash the nodes in @mask, and erase their disks. */
void wipe(u32 mask);

/* Return a draft of the record of node @at, with the configuration @hosts. */
struct gpe_record *draft_of(u32 at, const char *hosts);
/* Return true if node @i has a final record with the configuration @hosts. */
bool has_hosts(u32 i, const char *hosts);
/* Submit a change on node @at, and fail if that is refused. */
void request_draft(u32 at, struct gpe_record *draft);
void request_hosts(u32 at, const char *hosts);
void request_detection(u32 at, u32 ms);
/* Wait until the nodes in @mask have a joint record. */
void await_joint(u32 mask);
/* Wait until node @at has a committed record that is neither joint nor provisional. */
void await_final(u32 at);
/* Run until node @i has just got the final record with @hosts, and let no disk store that. */
void stall_final(u32 i, const char *hosts);
/* Request a change on node @at, and wait for its end. */
void change_hosts(u32 at, const char *hosts);
/* Force node @i to be an open cluster of its own, whether the others run or not. */
void force_alone(u32 i);

/* Check for @ms that no node in @mask is in a view with a quorum. */
void expect_no_quorum(u32 mask, u32 ms, const char *what);

#endif /* SIM_HOSTS_H */
