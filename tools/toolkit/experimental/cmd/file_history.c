// SPDX-License-Identifier: GPL-2.0
/* Compare the copies of a shared file; see file_history.h. */
#include <assert.h>
#include "file_history.h"

struct timeline history_head(const struct history *history)
{
	if (!history->count)
		return (struct timeline){};
	return history->timelines[history->count - 1];
}

void history_advance(struct history *history, uint64_t id)
{
	struct timeline head = history_head(history);
	struct timeline *timelines = history->timelines;

	if (history->count && head.id == id) {
		timelines[history->count - 1].last++;
		return;
	}

	if (history->count == FILE_TIMELINES_MAX) {
		history->count--;
		memmove(timelines, timelines + 1,
			history->count * sizeof(*timelines));
	}
	timelines[history->count++] = (struct timeline){ id, head.last + 1 };
}

bool history_contains(const struct history *history,
		      const struct history *other)
{
	struct timeline head = history_head(other);
	unsigned int i;

	if (!other->count)
		return true;

	for (i = 0; i < history->count; i++)
		if (history->timelines[i].id == head.id)
			return head.last <= history->timelines[i].last;
	return false;
}

/* The host counts too, so that a copied directory does not stand in for its original. */
static bool cohort_has(const struct cohort *cohort,
		       const struct replica *wanted)
{
	unsigned int i;

	for (i = 0; i < cohort->count; i++) {
		const struct replica *replica = &cohort->replicas[i];
		bool same_host = replica->node == wanted->node ||
				 !strcmp(replica->host, wanted->host);

		if (replica->id == wanted->id && same_host)
			return true;
	}
	return false;
}

/* Return what the member with @rank means for the copy of this server. */
static enum verdict compare_member(const struct census *census,
				   unsigned int rank, bool forced)
{
	const struct history *own = &census->histories[census->self];
	const struct history *other = &census->histories[rank];
	bool own_sound = own->count && !census->damaged[census->self];
	bool other_sound = other->count && !census->damaged[rank];
	bool may_give_up = forced && own_sound && !other_sound;
	bool other_has_ours, we_have_other;

	if (!census->reported[rank])
		return VERDICT_UNREPORTED;

	other_has_ours = history_contains(other, own);
	we_have_other = history_contains(own, other);
	if (other_has_ours && !we_have_other && !may_give_up)
		return VERDICT_SUPERSEDED;
	if (forced && other_has_ours && other_sound && !own_sound)
		return VERDICT_SUPERSEDED;
	if (forced)
		return VERDICT_CONTINUE;
	if (!we_have_other)
		return VERDICT_DIVERGED;
	if (!other_has_ours)
		return VERDICT_CONTINUE;

	/* One of them was damaged before it had hashes, and nothing tells which. */
	if (own_sound && other_sound &&
	    census->digests[rank] != census->digests[census->self])
		return VERDICT_DIVERGED;

	/* Of two copies with the same version, only the later cohort is conclusive. */
	if (other->generation > own->generation)
		return VERDICT_SUPERSEDED;
	if (own->count && other->generation == own->generation &&
	    rank < census->self)
		return VERDICT_SUPERSEDED;
	return VERDICT_CONTINUE;
}

enum verdict census_decide(const struct census *census,
			   const struct cohort *cohort, bool forced,
			   struct cohort *obstacles)
{
	const struct cohort *present = &census->present;
	enum verdict verdict;
	unsigned int i;

	assert(census->self < present->count);
	obstacles->count = 0;

	for (verdict = VERDICT_UNREPORTED; verdict <= VERDICT_DIVERGED;
	     verdict++) {
		for (i = 0; i < present->count; i++)
			if (compare_member(census, i, forced) == verdict)
				obstacles->replicas[obstacles->count++] =
					present->replicas[i];
		if (obstacles->count)
			return verdict;
	}

	if (forced)
		return VERDICT_CONTINUE;
	if (!census->histories[census->self].count)
		return VERDICT_BLANK;

	for (i = 0; i < cohort->count; i++)
		if (!cohort_has(present, &cohort->replicas[i]))
			obstacles->replicas[obstacles->count++] =
				cohort->replicas[i];
	if (obstacles->count)
		return VERDICT_ABSENT;
	return census->damaged[census->self] ? VERDICT_DAMAGED :
					       VERDICT_CONTINUE;
}

int census_heir(const struct census *census)
{
	const struct history *own = &census->histories[census->self];
	unsigned int rank;

	for (rank = 0; rank < census->present.count; rank++) {
		const struct history *other = &census->histories[rank];

		if (!census->damaged[rank] && history_contains(other, own) &&
		    history_contains(own, other))
			return rank;
	}
	return -1;
}

/* ---- formats ---- */

/* Take the length of a list of at most @max entries. */
static unsigned int get_count(struct rbuf *in, unsigned int max)
{
	unsigned int count = get_num(in, 1);

	if (count > max)
		in->failed = true;
	return in->failed ? 0 : count;
}

void put_history(struct wbuf *out, const struct history *history)
{
	unsigned int i;

	put_num(out, history->generation, 8);
	put_num(out, history->count, 1);
	for (i = 0; i < history->count; i++) {
		put_num(out, history->timelines[i].id, 8);
		put_num(out, history->timelines[i].last, 8);
	}
}

void get_history(struct rbuf *in, struct history *history)
{
	unsigned int i;

	history->generation = get_num(in, 8);
	history->count = get_count(in, FILE_TIMELINES_MAX);
	for (i = 0; i < history->count; i++) {
		history->timelines[i].id = get_num(in, 8);
		history->timelines[i].last = get_num(in, 8);
	}
}

void put_cohort(struct wbuf *out, const struct cohort *cohort)
{
	unsigned int i;

	put_num(out, cohort->count, 1);
	for (i = 0; i < cohort->count; i++) {
		put_num(out, cohort->replicas[i].id, 8);
		put_num(out, cohort->replicas[i].node, 4);
		put_text(out, cohort->replicas[i].host);
	}
}

void get_cohort(struct rbuf *in, struct cohort *cohort)
{
	unsigned int i;

	cohort->count = get_count(in, FILE_SERVERS_MAX);
	for (i = 0; i < cohort->count; i++) {
		cohort->replicas[i].id = get_num(in, 8);
		cohort->replicas[i].node = get_num(in, 4);
		strcpy(cohort->replicas[i].host, get_text(in, GROUP_HOST_MAX));
	}
}
