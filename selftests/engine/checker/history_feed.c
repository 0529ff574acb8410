// SPDX-License-Identifier: GPL-2.0
/*
 * Feeds a parsed history to the checker in a causally consistent order. Each
 * member's lines keep their order, and a delivery waits until its send has been
 * fed.
 */
#include <stdlib.h>
#include "history.h"
#include "internal.h"

/**
 * struct cursor - progress of one member
 * @m: set once the member has joined
 * @line: its next line, or 0
 * @next: number + 1 of the next member in the same wait or ready list, or 0
 */
struct cursor {
	struct checker_member *m;
	u32 line;
	u32 next;
};

/**
 * struct feeder - state of hist_feed()
 * @waits: per message, the list of the members that wait for its send
 * @sent: per message, whether its send has been fed
 * @ready: list of the members that can proceed
 */
struct feeder {
	const struct hist *h;
	struct checker *ck;
	struct cursor *cursor;
	u32 *waits;
	bool *sent;
	u32 ready;
};

static void push(struct feeder *p, u32 *list, u32 member)
{
	p->cursor[member].next = *list;
	*list = member + 1;
}

static void feed_deliver(struct feeder *p, const struct hist_line *line,
			 bool early)
{
	struct checker_member *m = p->cursor[line->member].m;
	u32 id = line->id;

	if (early)
		checker_early(p->ck, m, id);
	else
		checker_deliver(p->ck, m, p->h->msg[id].send ? id : UINT32_MAX,
				&line->deliver);
}

static void feed_view(struct feeder *p, const struct hist_line *line)
{
	const struct hist_view *v = line->view;
	struct checker_view_line view = {
		.vid = v->vid,
		.self = v->self,
		.n = v->n,
		.m = v->m,
		.has_diff = v->has_diff,
		.n_joined = v->n_joined,
		.joined = v->m + v->n,
		.n_left = v->n_left,
		.left = v->m + v->n + v->n_joined,
	};

	checker_view(p->ck, p->cursor[line->member].m, &view);
}

static void feed_send(struct feeder *p, const struct hist_line *line)
{
	u32 *list = &p->waits[line->id], member;

	checker_send(p->ck, p->cursor[line->member].m, line->id, &line->send);
	p->sent[line->id] = true;
	while (*list) {
		member = *list - 1;
		*list = p->cursor[member].next;
		push(p, &p->ready, member);
	}
}

static void feed_line(struct feeder *p, u32 at, bool early)
{
	const struct hist_line *line = &p->h->line[at];
	struct cursor *cur = &p->cursor[line->member];

	checker_at(p->ck, at);
	switch (line->event) {
	case HIST_JOIN:
		cur->m = checker_join(p->ck, line->group,
				      p->h->members.name[line->member]);
		break;
	case HIST_SEND:
		feed_send(p, line);
		break;
	case HIST_SENT:
		checker_sent(p->ck, line->id, line->sent);
		break;
	case HIST_REFUSED:
		checker_refused(p->ck, line->id, line->unknown);
		break;
	case HIST_DELIVER:
		feed_deliver(p, line, early);
		break;
	case HIST_VIEW:
		feed_view(p, line);
		break;
	case HIST_STATE:
		checker_state(p->ck, cur->m, line->state.vid, line->state.sum);
		break;
	case HIST_DONOR:
		checker_donor(p->ck, cur->m, line->state.vid);
		break;
	case HIST_SUSPENDED:
		checker_suspended(p->ck, cur->m);
		break;
	case HIST_RESUMED:
		if (line->continued)
			checker_continued(p->ck, cur->m);
		checker_resumed(p->ck, cur->m);
		break;
	default: /* fed at the end, or not at all */
		break;
	}
}

static bool waits(const struct feeder *p, const struct hist_line *line)
{
	return line->event == HIST_DELIVER && p->h->msg[line->id].send &&
	       !p->sent[line->id];
}

/* Feed the lines of @member, until one has to wait. */
static void feed_member(struct feeder *p, u32 member)
{
	struct cursor *cur = &p->cursor[member];
	const struct hist_line *line;

	for (; cur->line; cur->line = line->next) {
		line = &p->h->line[cur->line];
		if (waits(p, line)) {
			push(p, &p->waits[line->id], member);
			return;
		}
		feed_line(p, cur->line, false);
	}
}

/*
 * Break a cycle: all remaining members wait for each other's sends, so some
 * message was delivered before it was sent. Report that delivery. Return false
 * if no lines are left.
 */
static bool break_cycle(struct feeder *p)
{
	const struct hist_line *line;
	struct cursor *cur;
	u32 i, *list;

	for (i = 0; i < p->h->members.n; i++)
		if (p->cursor[i].line)
			break;
	if (i == p->h->members.n)
		return false;
	cur = &p->cursor[i];
	line = &p->h->line[cur->line];
	for (list = &p->waits[line->id]; *list != i + 1;)
		list = &p->cursor[*list - 1].next;
	*list = cur->next;
	feed_line(p, cur->line, true);
	cur->line = line->next;
	push(p, &p->ready, i);
	return true;
}

static void feed_members(struct feeder *p)
{
	u32 i;

	for (i = p->h->members.n; i--;) {
		p->cursor[i].line = p->h->member[i].first;
		push(p, &p->ready, i);
	}
	do {
		while (p->ready) {
			i = p->ready - 1;
			p->ready = p->cursor[i].next;
			feed_member(p, i);
		}
	} while (break_cycle(p));
}

/*
 * Feed the final event of each member last, since another process may have
 * written it at any point.
 */
static void feed_ends(struct feeder *p)
{
	const struct hist_member *hm;
	u32 i;

	for (i = 0; i < p->h->members.n; i++) {
		hm = &p->h->member[i];
		checker_at(p->ck, hm->out ? hm->out : hm->end);
		if (hm->out)
			checker_exit(p->ck, p->cursor[i].m,
				     p->h->line[hm->out].event == HIST_LEFT ?
					     CHECKER_LEFT :
					     CHECKER_CRASHED);
		else if (hm->end)
			checker_still_member(p->ck, p->cursor[i].m);
	}
}

/* ---- epochs, in chronological order if times are known ---- */

static const struct hist *sorted;

static int by_time(const void *a, const void *b)
{
	u32 x = *(const u32 *)a, y = *(const u32 *)b;
	u64 s = sorted->line[x].epoch->at, t = sorted->line[y].epoch->at;

	if (s != t)
		return s < t ? -1 : 1;
	return x < y ? -1 : 1;
}

static void feed_epochs(struct feeder *p)
{
	const struct hist *h = p->h;
	struct checker_epoch_line e = { .timed = true };
	u32 *at = checker_alloc(h->n_lines * sizeof(u32));
	u32 i, n = 0;

	for (i = 1; i <= h->n_lines; i++) {
		if (h->line[i].event != HIST_EPOCH)
			continue;
		at[n++] = i;
		e.timed &= h->line[i].epoch->at != 0;
		e.no_quorum |= h->line[i].epoch->no_quorum;
	}
	sorted = h;
	if (e.timed)
		qsort(at, n, sizeof(u32), by_time);
	for (i = 0; i < n; i++) {
		const struct hist_epoch *he = h->line[at[i]].epoch;

		e.epoch = he->epoch;
		e.prev = he->prev;
		e.n = he->n;
		e.node = he->node;
		checker_at(p->ck, at[i]);
		checker_epoch(p->ck, &e);
	}
	free(at);
}

void hist_feed(const struct hist *h, struct checker *ck)
{
	struct feeder p = {
		.h = h,
		.ck = ck,
		.cursor = checker_alloc(h->members.n * sizeof(*p.cursor)),
		.waits = checker_alloc(h->msgs.n * sizeof(u32)),
		.sent = checker_alloc(h->msgs.n),
	};

	feed_members(&p);
	feed_ends(&p);
	feed_epochs(&p);
	free(p.cursor);
	free(p.waits);
	free(p.sent);
	checker_finish(ck);
}
