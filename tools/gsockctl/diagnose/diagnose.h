/* SPDX-License-Identifier: GPL-2.0 */
/* The report of gsockctl status: problems and notes, as sentences. */
#ifndef DIAGNOSE_H
#define DIAGNOSE_H

#include "gsockctl.h"

/* All that the kernel says at one time, and the connection to ask it for more. */
struct look {
	struct gsock_ctx *ctx;
	struct gsock_rec *node;
	struct gsock_rec *bearers;
	struct gsock_rec *peers;
	struct gsock_rec *strangers;
	struct gsock_rec *groups;
	struct gsock_rec *losses;
};

/**
 * struct report - what is made of a look
 * @now: the look
 * @before: the one before it, NULL: there was none
 * @problems: array of texts
 * @notes: the same, of what need not be wrong
 * @port: of the first bearer
 * @votes_of: a quorum is more than half of so many votes
 * @alone: the view has no other node
 * @deaf: there are peers, and nothing is heard from any of them
 * @mute: several nodes are heard, and none of them hears this one
 * @joining: enough nodes are heard, but this one is in no view yet
 * @twin: another node has this one's id
 * @again: a second look is needed, since a group may stand still
 */
struct report {
	const struct look *now;
	const struct look *before;
	struct json_object *problems;
	struct json_object *notes;
	unsigned int port;
	unsigned int votes_of;
	bool alone;
	bool deaf;
	bool mute;
	bool joining;
	bool twin;
	bool again;
};

/*
 * Fills @r from the look @now. @before may be NULL. Both looks must live as long as
 * the report, which the caller ends with report_free().
 */
void report_make(struct report *r, const struct look *now,
		 const struct look *before);
void report_free(struct report *r);

#endif /* DIAGNOSE_H */
