/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The history file format: JSON lines, each with one event of one member. A
 * member's lines are in the order in which its application observed them. Lines
 * of different members may be interleaved arbitrarily, or be in separate files.
 * Addresses are "node:inc:port", with inc in hexadecimal; views are
 * "epoch.seq".
 *
 * The key "e" names the event. Keys with "?" are optional; unknown keys are
 * ignored.
 *
 *   join       m g                             first event of member m
 *   send       m g id order len to?            before the system call
 *   sent       m id view?                      the call has succeeded
 *   refused    m id errno                      "UNKNOWN": may have been sent
 *   deliver    m g id from view order pos len ok to_one? lamport?
 *   view       m g view self members joined? left?   members by rank
 *   state      m view sum                      state at the start of the view
 *   donor      m view                          m is asked to donate that state
 *   suspended  m view?
 *   resumed    m view? missed?                 false: m has missed nothing
 *   left  evicted  m view?
 *   crash      m                               last event of m
 *   end        m                               m is present at the end
 *   epoch      n inc epoch before nodes at?    nodes: "id:inc"; at: ns
 *              quorum?                         false: too few votes are expected
 */
#ifndef CHECKER_HISTORY_H
#define CHECKER_HISTORY_H

#include "checker.h"

enum hist_event {
	HIST_JOIN,
	HIST_SEND,
	HIST_SENT,
	HIST_REFUSED,
	HIST_DELIVER,
	HIST_VIEW,
	HIST_STATE,
	HIST_DONOR,
	HIST_SUSPENDED,
	HIST_RESUMED,
	HIST_LEFT,
	HIST_EVICTED,
	HIST_CRASH,
	HIST_END,
	HIST_EPOCH,
	HIST_EVENTS
};

/**
 * struct hist_view - contents of a view line
 * @has_diff: the line lists joins and leaves
 * @m: @n members, followed by @n_joined joins and @n_left leaves
 */
struct hist_view {
	struct checker_vid vid;
	struct checker_addr self;
	bool has_diff;
	u32 n;
	u32 n_joined;
	u32 n_left;
	struct checker_addr m[];
};

/**
 * struct hist_epoch - contents of an epoch line
 * @at: time, ns; 0: unknown
 * @no_quorum: too few votes are expected
 */
struct hist_epoch {
	u64 epoch;
	u64 prev;
	u64 at;
	bool no_quorum;
	u32 n;
	struct checker_node node[];
};

/**
 * struct hist_line - a parsed line
 * @event: enum hist_event
 * @unknown: the message was refused, but may have been sent
 * @continued: the member has resumed, and was told that it has missed nothing
 * @member: number of the member; unused for an epoch
 * @id: number of the message
 * @next: the member's next line, or 0
 */
struct hist_line {
	u8 event;
	bool unknown;
	bool continued;
	u32 member;
	u32 id;
	u32 next;
	union {
		u32 group;
		struct checker_send send;
		struct checker_deliver deliver;
		struct checker_vid sent;
		struct {
			struct checker_vid vid;
			u64 sum;
		} state;
		struct hist_view *view;
		struct hist_epoch *epoch;
	};
};

/* A table that numbers strings from 0. */
struct hist_names {
	char **name;
	u32 n;
	u32 size;
	u32 *slot;
	u32 n_slots;
};

/* Return the number of @name, adding it to the table if it is new. */
u32 hist_name(struct hist_names *names, const char *name);
void hist_names_free(struct hist_names *names);

struct hist_file {
	char *path;
	u32 first;	/* number of its first line */
};

/**
 * struct hist_member - line numbers of a member; 0: no such line @first, @last:
 * its first and last line
 * @out: its "left", "evicted" or "crash"
 * @end: its "end"
 */
struct hist_member {
	u32 group;
	u32 first;
	u32 last;
	u32 out;
	u32 end;
};

/**
 * struct hist_msg - parser state of a message
 * @send: line of its "send", or 0
 * @completed: "sent" or "refused" has been read
 */
struct hist_msg {
	u32 send;
	bool completed;
};

/**
 * struct hist - a parsed history
 * @line: indexed from 1
 * @error: the reason if hist_read() has failed
 */
struct hist {
	struct hist_names groups;
	struct hist_names members;
	struct hist_names msgs;
	struct hist_file *file;
	u32 n_files;
	u32 size_files;
	struct hist_line *line;
	u32 n_lines;
	u32 size_lines;
	struct hist_member *member;
	u32 size_members;
	struct hist_msg *msg;
	u32 size_msgs;
	char error[512];
};

/* Add a file to the history. Return 0, or -1 with the reason in @h->error. */
int hist_read(struct hist *h, const char *path);
/* Format a line number as "path:line". */
void hist_location(const struct hist *h, u32 line, char *buf, size_t size);
void hist_free(struct hist *h);

/* Pass all lines to the checker, in a causally consistent order. */
void hist_feed(const struct hist *h, struct checker *ck);

#endif /* CHECKER_HISTORY_H */
