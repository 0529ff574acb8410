/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Timelines: tracking and comparing the versions of a group's state. */
#ifndef GPE_GROUP_TIMELINE_H
#define GPE_GROUP_TIMELINE_H

#include "gpe.h"

struct gpe_stage;
struct gpe_version;
struct gpe_xfer_group;

/* Return a value above 0 if a bootstrap prefers @a to @b, 0 for a tie, else below 0. */
int gpe_version_cmp(const struct gpe_version *a, const struct gpe_version *b);
/* Return true if the current state of @xfer has all safe messages of @ver. */
bool gpe_version_superseded(const struct gpe_version *ver,
			    const struct gpe_xfer_group *xfer);
/*
 * Move @loc to the current timeline of its group, as of view @loc->xfer_vid.
 * @received: it has installed a donor's state, instead of keeping its own.
 */
void gpe_version_follow(struct gpe_local *loc, bool received);
/* Fix the version of @loc at the messages delivered so far, if it is following. */
void gpe_version_freeze(struct gpe_local *loc);
/* Record the last multicast of @st, if any, in gpe_group.last_msg. */
void gpe_stage_note_last(const struct gpe_stage *st);

#endif /* GPE_GROUP_TIMELINE_H */
