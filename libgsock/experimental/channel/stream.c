// SPDX-License-Identifier: LGPL-2.1-or-later
/* The messages of each sender: stored, shown to the type, and delivered or freed on its word. */
#include "channel/channel.h"

#define SEQ_MASK ((1 << CHANNEL_SEQ_BITS) - 1)

/* An output without a value is empty. */
static bool contains(const struct gsock_channel *ch, enum channel_port port,
		     uint32_t number)
{
	const struct gsock_flow_value *set = channel_get(ch, port);
	size_t low = 0, high = set->count;

	while (low < high) {
		size_t mid = (low + high) / 2;

		if (set->ranges[mid].last < number)
			low = mid + 1;
		else
			high = mid;
	}
	return low < set->count && set->ranges[low].first <= number;
}

/* ---- storage ---- */

struct channel_stream *channel_stream(struct gsock_channel *ch, int64_t number)
{
	uint64_t rank = (uint64_t)number >> CHANNEL_SEQ_BITS;
	struct channel_stream **link = &ch->streams, *s;
	uint32_t first = number & ~SEQ_MASK;

	/* CH8 */
	if (rank >= ch->members || rank >= GSOCK_FLOW_RANGES_MAX ||
	    number - first >= ch->quota)
		return NULL;
	while (*link && (*link)->first < first)
		link = &(*link)->next;
	if (*link && (*link)->first == first)
		return *link;
	s = malloc(sizeof(*s));
	if (!s)
		return NULL;
	*s = (struct channel_stream){ *link, first, first, first,
				      first, first, first, first };
	*link = s;
	return s;
}

static bool has_slot(const struct channel_stream *s, uint32_t number)
{
	return number - s->dropped < CHANNEL_SLOTS;
}

struct channel_msg *channel_find(const struct channel_stream *s,
				 uint32_t number)
{
	return has_slot(s, number) ? s->slots[number % CHANNEL_SLOTS] : NULL;
}

static void clear_slot(struct channel_stream *s, uint32_t number)
{
	free(s->slots[number % CHANNEL_SLOTS]);
	s->slots[number % CHANNEL_SLOTS] = NULL;
}

static struct channel_msg *copy(const struct gsock_channel_event *event)
{
	struct channel_msg *m = malloc(sizeof(*m));

	if (m)
		m->event = *event;
	return m;
}

int channel_store(struct gsock_channel *ch, struct channel_stream *s,
		  uint32_t number, const struct gsock_channel_event *event)
{
	struct channel_msg *m;
	int err = 0;

	/* A type that does not wait for missing messages now makes room. */
	if (number >= s->seen && !has_slot(s, number)) {
		s->seen = number;
		err = channel_advance(ch, false);
	}
	if (err || number < s->accepted || !has_slot(s, number) ||
	    channel_find(s, number))
		return err;
	m = copy(event);
	if (!m)
		return -ENOMEM;
	m->event.id = (uint64_t)ch->sessions << 32 | number;
	s->slots[number % CHANNEL_SLOTS] = m;
	if (number >= s->seen)
		s->seen = number + 1;
	return 0;
}

void channel_discard(struct gsock_channel *ch)
{
	for (struct channel_stream *s = ch->streams; s; s = s->next)
		for (uint32_t n = s->accepted; s != ch->own && has_slot(s, n);
		     n++)
			clear_slot(s, n);
}

void channel_free_streams(struct gsock_channel *ch)
{
	struct channel_stream *s;

	while ((s = ch->streams)) {
		ch->streams = s->next;
		for (uint32_t i = 0; i < CHANNEL_SLOTS; i++)
			clear_slot(s, i);
		free(s);
	}
	ch->own = NULL;
}

int channel_emit(struct gsock_channel *ch,
		 const struct gsock_channel_event *event,
		 enum gsock_channel_kind kind)
{
	struct channel_msg *m = copy(event);

	if (!m)
		return -ENOMEM;
	m->event.kind = kind;
	STAILQ_INSERT_TAIL(&ch->events, m, link);
	ch->nevents++;
	return 0;
}

/* ---- the inputs of the type ---- */

/* CH1: accept messages without gaps. CH7: but only while the user reads. */
static int accept_stream(struct gsock_channel *ch, struct channel_stream *s)
{
	int err = 0;

	while (!err && s->accepted < s->seen && has_slot(s, s->accepted) &&
	       ch->nevents < GSOCK_CHANNEL_QUEUE) {
		struct channel_msg *m = channel_find(s, s->accepted);

		if (!m && !contains(ch, PORT_DROP, s->accepted))
			break;
		if (m && ch->votes)
			err = channel_emit(ch, &m->event, GSOCK_CHANNEL_VOTE);
		s->accepted++;
	}
	return err;
}

/* Set "received" or "seen" to one range for each stream. */
static int set_ranges(struct gsock_channel *ch, enum channel_port port)
{
	struct gsock_flow_value set = FLOW_VALUE(SET, 0);
	struct wbuf b = {};
	int err;

	for (struct channel_stream *s = ch->streams; s; s = s->next) {
		int64_t end = port == PORT_SEEN ? s->seen : s->acked;
		struct gsock_flow_range range = { s->first, end - 1 };

		if (end > s->first)
			put_bytes(&b, &range, sizeof(range));
	}
	set.ranges = (struct gsock_flow_range *)b.data;
	set.count = b.len / sizeof(*set.ranges);
	err = b.failed ? -ENOMEM : channel_set(ch, port, set);
	free(b.data);
	return err;
}

static int set_inputs(struct gsock_channel *ch, bool ack)
{
	struct channel_stream *s;

	ack |= !ch->ack_ms || ch->stopped;
	for (s = ch->streams; s; s = s->next)
		ack |= s->accepted - s->acked >= GSOCK_CHANNEL_WINDOW / 2;
	if (ack)
		kit_timer_stop(ch->loop, &ch->ack);
	for (s = ch->streams; s; s = s->next) {
		if (ack)
			s->acked = s->accepted;
		else if (s->acked < s->accepted && !ch->ack.pending)
			kit_timer_start(ch->loop, &ch->ack, ch->ack_ms);
	}
	return set_ranges(ch, PORT_SEEN) ?: set_ranges(ch, PORT_RECEIVED);
}

int channel_vote(struct gsock_channel *ch, uint32_t number, bool yes)
{
	struct channel_stream *s = channel_stream(ch, number);
	enum channel_port port = yes ? PORT_YES : PORT_NO;
	struct gsock_flow_range range = { number, number };
	struct gsock_flow_value set = { GSOCK_FLOW_SET, 1, 0, &range };
	int err;

	if (!ch->votes || !s || number >= s->accepted ||
	    !channel_find(s, number) || contains(ch, PORT_YES, number) ||
	    contains(ch, PORT_NO, number))
		return 0;
	set = flow_set_op(FLOW_SET_UNION, channel_get(ch, port), &set);
	err = flow_nomem(&set) ? -ENOMEM : channel_set(ch, port, set);
	gsock_flow_value_free(&set);
	return err;
}

/* ---- its outputs ---- */

/* CH2: deliver in the sender's order. */
static int deliver_stream(struct gsock_channel *ch, struct channel_stream *s)
{
	int err = 0;

	for (; !err && s->passed < s->accepted; s->passed++) {
		struct channel_msg *m = channel_find(s, s->passed);
		bool deliver = contains(ch, PORT_DELIVER, s->passed);

		if (!deliver && !contains(ch, PORT_DROP, s->passed))
			break;
		if (m)
			err = channel_emit(ch, &m->event,
					   deliver ? GSOCK_CHANNEL_DELIVER :
						     GSOCK_CHANNEL_ABORT);
	}
	while (s->dropped < s->passed && contains(ch, PORT_DROP, s->dropped)) {
		clear_slot(s, s->dropped++);
		ch->progress = true;
	}
	return err;
}

/* CH5: a member is idle when the type has dropped all that it has accepted or sent. */
static bool is_idle(const struct gsock_channel *ch)
{
	for (struct channel_stream *s = ch->streams; s; s = s->next)
		if (s->dropped < s->accepted)
			return false;
	return !gsock_channel_pending(ch);
}

/* The outputs can depend on what is accepted, and the reverse, so repeat until none is. */
int channel_advance(struct gsock_channel *ch, bool ack)
{
	struct channel_stream *s;
	bool more;
	int err;

	do {
		err = set_inputs(ch, ack);
		more = false;
		for (s = ch->streams; s && !err; s = s->next)
			err = deliver_stream(ch, s);
		for (s = ch->streams; s && !err; s = s->next) {
			uint32_t before = s->accepted;

			err = accept_stream(ch, s);
			more |= s->accepted != before;
		}
	} while (more && !err);
	return err ?: channel_set(ch, PORT_IDLE, FLOW_VALUE(BOOL, is_idle(ch)));
}
