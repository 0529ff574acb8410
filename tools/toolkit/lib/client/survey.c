// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The choice of the replica that gets the stale reads and polls of a client (D2 in
 * toolkit.rst).
 *
 * A replica that lags may well reply at once, so its own replies tell nothing. While the
 * client makes requests, it therefore surveys all replicas in rounds: each returns its
 * commit index. The client leaves a replica that lacks what another had a round ago. An
 * idle client sends nothing. After a pause it chooses again, among the first majority
 * that replies.
 */
#include <sys/param.h>
#include "client/call.h"

/* The least time between two rounds. */
#define ROUND_MS 30
/* What a round has found is out of date after this time. */
#define PAUSE_MS 100
/* One reply, which may have met a stall, raises an estimate to twice its value plus this. */
#define RTT_STEP_MS 5
/* Nothing more is sent to a replica for which so many bytes wait. */
#define UNSENT_MAX (4 << 20)
/* A result gets this multiple of the time that the sample predicts. */
#define TRANSFER_MARGIN 4
/* A sample is recent for this multiple of its duration, which bounds its share of the link. */
#define SAMPLE_LIFETIME 50
/* A sample that has not arrived after this time is requested again. */
#define SAMPLE_TIMEOUT_MS (4 * STORE_ATTEMPT_MS)

bool survey_send(struct gsock_client *c, int slot, enum store_mode mode,
		 uint32_t id, const struct wbuf *request)
{
	const struct kit_addr *to = &c->single.survey.replicas[slot].addr;
	struct kit_dest dest = { .to = to, .order = GROUP_ORDER_FIFO };
	struct wbuf b = {};
	bool sent;

	if (kit_backlog(c->sock, to) > UNSENT_MAX)
		return false;

	put_num(&b, STORE_SINGLE, 1);
	put_num(&b, id, 4);
	put_num(&b, mode, 1);
	if (request)
		put_bytes(&b, request->data, request->len);

	sent = !b.failed && !kit_send(c->sock, &dest, b.data, b.len);
	free(b.data);
	return sent;
}

/* ---- the replicas ---- */

int survey_find(const struct survey *s, struct kit_addr addr)
{
	int slot;

	for_each_slot(slot, s->present)
		if (kit_addr_equal(s->replicas[slot].addr, addr))
			return slot;
	return NO_SLOT;
}

unsigned int survey_read_members(struct gsock_client *c)
{
	struct survey *s = &c->single.survey;
	struct kit_addr members[SURVEY_SLOTS];
	unsigned int stayed = 0, left;
	int n, i, slot;

	n = kit_members(c->sock, members, SURVEY_SLOTS);
	for (i = 0; i < n; i++) {
		slot = survey_find(s, members[i]);
		if (slot != NO_SLOT)
			stayed |= 1U << slot;
	}
	left = s->present & ~stayed;
	s->present = stayed;
	s->heard &= stayed;

	for (i = 0; i < n; i++) {
		if (survey_find(s, members[i]) != NO_SLOT)
			continue;
		slot = __builtin_ctz(~s->present);
		s->replicas[slot] = (struct surveyed){ .addr = members[i] };
		s->present |= 1U << slot;
	}

	/* A random choice spreads the clients over the replicas. */
	if (n > 0 && !(stayed & 1U << s->preferred))
		s->preferred = survey_find(s, members[kit_random(c->loop) % n]);
	return left;
}

unsigned int survey_minority(const struct survey *s)
{
	/* Rounded up, since the view may lack a replica that has died. */
	return __builtin_popcount(s->present) / 2;
}

uint64_t survey_late_ms(const struct survey *s)
{
	uint64_t rtt_ms = UINT64_MAX;
	int slot;

	for_each_slot(slot, s->present)
		if (s->replicas[slot].replied)
			rtt_ms = MIN(rtt_ms, s->replicas[slot].rtt_ms);
	return rtt_ms == UINT64_MAX ? LATE_MS : LATE_MS + 2 * rtt_ms;
}

/* Return whether the replica in @slot is known to reply, and to serve. */
static bool is_responsive(struct gsock_client *c, int slot)
{
	const struct survey *s = &c->single.survey;
	const struct surveyed *r = &s->replicas[slot];

	if (r->declines)
		return false;
	return !r->asked || kit_now(c->loop) < r->asked_at + survey_late_ms(s);
}

static bool is_better(struct gsock_client *c, int slot, int other)
{
	const struct surveyed *a = &c->single.survey.replicas[slot];
	const struct surveyed *b = &c->single.survey.replicas[other];

	if (is_responsive(c, slot) != is_responsive(c, other))
		return is_responsive(c, slot);
	if (a->commit_index != b->commit_index)
		return a->commit_index > b->commit_index;
	return a->rtt_ms < b->rtt_ms;
}

int survey_choose(struct gsock_client *c, unsigned int slots)
{
	const struct survey *s = &c->single.survey;
	int best = NO_SLOT, i, slot;

	/* Of equal ones take the preferred, or the next after it, which spreads the load. */
	for (i = 0; i < SURVEY_SLOTS; i++) {
		slot = (s->preferred + i) % SURVEY_SLOTS;
		if (!(slots & s->present & 1U << slot))
			continue;
		if (best == NO_SLOT || is_better(c, slot, best))
			best = slot;
	}
	return best;
}

/* ---- rounds ---- */

uint32_t survey_ask(struct gsock_client *c, unsigned int slots)
{
	uint32_t id = client_next_query(c);
	struct surveyed *r;
	int slot;

	for_each_slot(slot, slots) {
		r = &c->single.survey.replicas[slot];
		if (!survey_send(c, slot, STORE_SURVEY, id, NULL) || r->asked)
			continue;
		r->asked = id;
		r->asked_at = kit_now(c->loop);
	}
	return id;
}

bool survey_is_due(struct gsock_client *c)
{
	const struct survey *s = &c->single.survey;

	return !s->present || kit_now(c->loop) >= s->began_at + ROUND_MS;
}

/* Prefer the best replica of the last round if the preferred one has fallen behind. */
static void leave_lagging(struct gsock_client *c)
{
	struct survey *s = &c->single.survey;
	const struct surveyed *preferred = &s->replicas[s->preferred];
	int best = survey_choose(c, s->heard);

	if (best == NO_SLOT)
		return;
	if (preferred->declines || preferred->commit_index < s->commit_index)
		s->preferred = best;
	s->commit_index = s->replicas[best].commit_index;
}

void survey_begin_round(struct gsock_client *c)
{
	struct survey *s = &c->single.survey;
	uint64_t now = kit_now(c->loop);
	unsigned int slots = 0;
	int slot;

	if (!s->present)
		return;

	s->settling = !s->began_at || now >= s->began_at + PAUSE_MS;
	leave_lagging(c);
	s->began_at = now;
	s->heard = 0;

	/*
	 * A replica that is stopped is not to find many surveys when it continues. But
	 * after a pause, a reply may merely be unread.
	 */
	for_each_slot(slot, s->present)
		if (!s->replicas[slot].asked || s->settling)
			slots |= 1U << slot;
	s->round = survey_ask(c, slots);
}

uint64_t survey_settle(struct gsock_client *c)
{
	struct survey *s = &c->single.survey;
	unsigned int heard = __builtin_popcount(s->heard);
	uint64_t waited = kit_now(c->loop) - s->began_at;

	if (!s->settling)
		return 0;

	/* Any majority includes a replica that does not lag. */
	if (heard <= survey_minority(s) && waited < LATE_MS)
		return LATE_MS - waited;

	s->settling = false;
	if (heard)
		s->preferred = survey_choose(c, s->heard);
	return 0;
}

static void note_sample(struct gsock_client *c, int slot)
{
	struct survey *s = &c->single.survey;
	struct link_sample *sample = &s->sample;
	uint64_t least = 0, ms;

	/* A link that was slow just now may have let one sample pass as a burst. */
	if (survey_transfer_ms(c, STORE_SAMPLE_BYTES))
		least = sample->ms / 2;

	sample->id = 0;
	sample->slot = slot;
	sample->taken_at = kit_now(c->loop);

	/* One more, because the clock has no fractions. */
	ms = sample->taken_at - sample->asked_at;
	ms -= MIN(ms, s->replicas[slot].rtt_ms + 1);
	sample->ms = MAX(ms, least);
}

void survey_note_reply(struct gsock_client *c, int slot, uint32_t id,
		       bool declined, const struct reply *reply)
{
	struct survey *s = &c->single.survey;
	struct surveyed *r = &s->replicas[slot];
	uint64_t now = kit_now(c->loop);

	if (!s->settling || id_reaches(id, s->round))
		s->heard |= 1U << slot;
	r->commit_index = reply->commit_index;
	if (!r->replied || id_reaches(id, r->replied))
		r->replied = id;

	/* Replies keep their order, so a later one shows that the survey was lost. */
	if (r->asked && id_reaches(id, r->asked)) {
		r->asked = 0;
		r->rtt_ms = MIN(now - r->asked_at, 2 * r->rtt_ms + RTT_STEP_MS);
		r->declines = declined;
	}

	if (id == s->sample.id)
		note_sample(c, slot);
}

/* ---- the client's link ---- */

void survey_sample_link(struct gsock_client *c, unsigned int slots)
{
	struct survey *s = &c->single.survey;
	struct link_sample *sample = &s->sample;
	uint64_t now = kit_now(c->loop);
	unsigned int n;
	int slot;

	if (sample->id && now < sample->asked_at + SAMPLE_TIMEOUT_MS)
		return;
	sample->id = client_next_query(c);
	sample->asked_at = now;

	for (n = 0; n < survey_minority(s); n++) {
		slot = survey_choose(c, slots);
		if (slot == NO_SLOT)
			break;
		survey_send(c, slot, STORE_SAMPLE, sample->id, NULL);
		slots &= ~(1U << slot);
	}
}

void survey_note_transfer(struct gsock_client *c, size_t len, uint64_t ms)
{
	struct survey *s = &c->single.survey;

	ms -= MIN(ms, survey_late_ms(s));
	s->sample.ms = MAX(s->sample.ms, ms * STORE_SAMPLE_BYTES / len);
	s->sample.taken_at = kit_now(c->loop);
}

uint64_t survey_transfer_ms(struct gsock_client *c, size_t len)
{
	const struct link_sample *sample = &c->single.survey.sample;
	uint64_t ms = TRANSFER_MARGIN * sample->ms * len / STORE_SAMPLE_BYTES;

	if (kit_now(c->loop) >
	    sample->taken_at + SAMPLE_LIFETIME * sample->ms + ms)
		return 0;
	return ms;
}
