/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The versions of a shared file, and the choice of the copy from which its group
 * continues after all servers have stopped. This code does no I/O.
 *
 * The choice follows D. Skeen, "Determining the last process to fail", ACM TOCS 1985.
 * Each current copy stores its cohort, the copies in its last view. Whoever has gone on
 * after that view has descended from one of them. So a copy is the newest of all if its
 * whole cohort is present, and none of the present copies is newer.
 *
 * A damaged copy takes part like any other, since its history and its cohort still hold. If it
 * proves to be the newest, it hands over to its heir, a sound copy of the same version. First
 * it and then the heir store a new generation, whose cohort is the view, just as if the group
 * had continued. The heir is then the newest by the ordinary rules.
 */
#ifndef EXPERIMENTAL_CMD_FILE_HISTORY_H
#define EXPERIMENTAL_CMD_FILE_HISTORY_H

#include "port/port.h"
#include "port/wire.h"

#define FILE_SERVERS_MAX 64
#define FILE_TIMELINES_MAX 64

/**
 * struct timeline - the versions that a group has made between two of its restarts
 * @id: a random number, which tells apart equal version numbers of divergent histories
 * @last: the number of the last of these versions
 */
struct timeline {
	uint64_t id;
	uint64_t last;
};

/**
 * struct history - how a copy has come about; zeroed, that of a blank copy
 * @generation: counts the views and the restarts of the group, and so orders the
 *	copies that have the same version
 * @count: the number of @timelines
 * @timelines: the latest timelines, oldest first
 */
struct history {
	uint64_t generation;
	unsigned int count;
	struct timeline timelines[FILE_TIMELINES_MAX];
};

/**
 * struct replica - the identity of a copy
 * @id: a random number that is stored with the copy, so a new disk has another
 * @node: the node of its server
 * @host: the name of that node, for messages
 */
struct replica {
	uint64_t id;
	uint32_t node;
	char host[GROUP_HOST_MAX + 1];
};

/* The first @count @replicas are those of a view, in rank order. */
struct cohort {
	unsigned int count;
	struct replica replicas[FILE_SERVERS_MAX];
};

/**
 * struct census - what a server without a current copy knows about its view
 * @present: the members
 * @self: the rank of this server
 * @reported: by rank, whether the member has sent its history
 * @histories: by rank, these histories
 * @damaged: by rank, whether the copy is damaged
 * @digests: by rank, the hash of the contents of a sound copy
 */
struct census {
	struct cohort present;
	unsigned int self;
	bool reported[FILE_SERVERS_MAX];
	struct history histories[FILE_SERVERS_MAX];
	bool damaged[FILE_SERVERS_MAX];
	uint64_t digests[FILE_SERVERS_MAX];
};

enum verdict {
	VERDICT_CONTINUE, /* the group may continue from this server's copy */
	VERDICT_UNREPORTED, /* a member has not reported; it may be current */
	VERDICT_SUPERSEDED, /* a member is the better choice */
	VERDICT_DIVERGED, /* a member and this server each lack contents of the other */
	VERDICT_ABSENT, /* a copy that may be newer is not present */
	VERDICT_BLANK, /* no member has the file */
	VERDICT_DAMAGED, /* this server's copy is the newest, but it is damaged */
};

/* Return the last timeline of @history, which names its version; zeros if it is blank. */
struct timeline history_head(const struct history *history);
/* Add a version in the timeline @id. At the limit, forget the oldest timeline. */
void history_advance(struct history *history, uint64_t id);
/* Return true if @history is known to have every change of @other. */
bool history_contains(const struct history *history,
		      const struct history *other);

/**
 * census_decide() - decide whether the group may continue from this server's copy
 * @census: the members and their reports, including that of this server
 * @cohort: the cohort that is stored with this server's copy
 * @forced: the administrator accepts the loss of absent, divergent and damaged copies, the
 *	damage of this one, and the creation of the file. A member with a later version still
 *	prevails unless only that one is damaged, and so does an heir.
 * @obstacles: receives the copies to which the verdict refers
 *
 * Return: the verdict. Unless @forced, at most one member gets VERDICT_CONTINUE.
 */
enum verdict census_decide(const struct census *census,
			   const struct cohort *cohort, bool forced,
			   struct cohort *obstacles);

/* Return the rank of the first sound copy with this server's version, or -1. All have reported. */
int census_heir(const struct census *census);

/* The formats for the disk and the network. Invalid input sets @in->failed. */
void put_history(struct wbuf *out, const struct history *history);
void get_history(struct rbuf *in, struct history *history);
void put_cohort(struct wbuf *out, const struct cohort *cohort);
void get_cohort(struct rbuf *in, struct cohort *cohort);

#endif /* EXPERIMENTAL_CMD_FILE_HISTORY_H */
