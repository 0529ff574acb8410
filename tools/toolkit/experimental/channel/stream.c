// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The messages of each sender. They are stored, and their numbers become inputs of the
 * type. The outputs of the type then say which of them are delivered and freed.
 *
 * A number has its sender's rank in the upper bits. A stream counts how far the
 * numbers of one sender have got: seen, if this member knows that they exist;
 * accepted, if it has them without a gap; acked, if they are in the input "received";
 * passed, if they are delivered or aborted; and dropped, if they are freed. The rules
 * CH1 to CH10 are in experimental.rst.
 */
#include "channel/channel.h"

/* Return whether the set at @port has @number. A port without a value is empty. */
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
	uint32_t first = number & ~CHANNEL_SEQ_MASK;

	/* Numbers that no member may use could give a set too many ranges (CH8). */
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
	*s = (struct channel_stream){
		.next = *link,
		.first = first,
		.dropped = first,
		.passed = first,
		.accepted = first,
		.seen = first,
		.acked = first,
		.requested = first,
	};
	*link = s;
	return s;
}

/* A number below @s->dropped wraps around, and so has no slot either. */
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
	int err;

	/*
	 * If the message is too far ahead, show the type the gap before it. A type that
	 * does not wait for missing messages then drops them, which makes room.
	 */
	if (number >= s->seen && !has_slot(s, number)) {
		s->seen = number;
		err = channel_advance(ch, false);
		if (err)
			return err;
	}

	if (number < s->accepted || !has_slot(s, number) ||
	    channel_find(s, number))
		return 0;

	m = copy(event);
	if (!m)
		return -ENOMEM;
	m->event.id = (uint64_t)ch->sessions << CHANNEL_ID_SESSION_SHIFT |
		      number;
	s->slots[number % CHANNEL_SLOTS] = m;
	if (number >= s->seen)
		s->seen = number + 1;
	return 0;
}

void channel_discard(struct gsock_channel *ch)
{
	for (struct channel_stream *s = ch->streams; s; s = s->next) {
		if (s == ch->own)
			continue;
		for (uint32_t n = s->accepted; has_slot(s, n); n++)
			clear_slot(s, n);
	}
}

void channel_free_streams(struct gsock_channel *ch)
{
	while (ch->streams) {
		struct channel_stream *s = ch->streams;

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

/* Accept the messages of @s in their order, as far as that is possible. */
static int accept_stream(struct gsock_channel *ch, struct channel_stream *s)
{
	int err = 0;

	while (!err && s->accepted < s->seen && has_slot(s, s->accepted)) {
		struct channel_msg *m = channel_find(s, s->accepted);

		/* A user who does not read stops "received", and so the senders (CH7). */
		if (ch->nevents >= GSOCK_CHANNEL_QUEUE)
			break;

		/*
		 * Skip a missing message only if the type has dropped it. So "received"
		 * has one range for each sender, however many are lost (CH1).
		 */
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

	/* The buffer serves as a growing array. */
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

/* Return whether to delay acknowledgements would hold up a sender, or the end of a session. */
static bool ack_is_urgent(const struct gsock_channel *ch)
{
	if (!ch->ack_ms || ch->stopped)
		return true;

	for (struct channel_stream *s = ch->streams; s; s = s->next)
		if (s->accepted - s->acked >= GSOCK_CHANNEL_WINDOW / 2)
			return true;
	return false;
}

/* To acknowledge a message is to add it to "received". That may be delayed, unless @ack. */
static int set_inputs(struct gsock_channel *ch, bool ack)
{
	bool ack_now = ack || ack_is_urgent(ch);
	int err;

	if (ack_now)
		kit_timer_stop(ch->loop, &ch->ack);
	for (struct channel_stream *s = ch->streams; s; s = s->next) {
		if (ack_now)
			s->acked = s->accepted;
		else if (s->acked < s->accepted && !ch->ack.pending)
			kit_timer_start(ch->loop, &ch->ack, ch->ack_ms);
	}

	err = set_ranges(ch, PORT_SEEN);
	if (err)
		return err;
	return set_ranges(ch, PORT_RECEIVED);
}

int channel_vote(struct gsock_channel *ch, uint32_t number, bool yes)
{
	struct channel_stream *s = channel_stream(ch, number);
	enum channel_port port = yes ? PORT_YES : PORT_NO;
	struct gsock_flow_range range = { number, number };
	struct gsock_flow_value vote = { .type = GSOCK_FLOW_SET,
					 .count = 1,
					 .ranges = &range };
	struct gsock_flow_value votes;
	int err;

	/* Only the first vote counts, and only on a message that is accepted and not freed. */
	if (!ch->votes || !s || number >= s->accepted ||
	    !channel_find(s, number))
		return 0;
	if (contains(ch, PORT_YES, number) || contains(ch, PORT_NO, number))
		return 0;

	votes = flow_set_op(FLOW_SET_UNION, channel_get(ch, port), &vote);
	err = flow_nomem(&votes) ? -ENOMEM : channel_set(ch, port, votes);
	gsock_flow_value_free(&votes);
	return err;
}

/* ---- its outputs ---- */

/* Deliver, abort and free the messages of @s in their order, as the type says (CH2). */
static int deliver_stream(struct gsock_channel *ch, struct channel_stream *s)
{
	int err = 0;

	/* A message that the type drops without delivering it is aborted. */
	while (!err && s->passed < s->accepted) {
		struct channel_msg *m = channel_find(s, s->passed);
		bool deliver = contains(ch, PORT_DELIVER, s->passed);

		if (!deliver && !contains(ch, PORT_DROP, s->passed))
			break;
		if (m)
			err = channel_emit(ch, &m->event,
					   deliver ? GSOCK_CHANNEL_DELIVER :
						     GSOCK_CHANNEL_ABORT);
		s->passed++;
	}

	/* Keep a delivered message until it is dropped, since others may request it. */
	while (s->dropped < s->passed && contains(ch, PORT_DROP, s->dropped)) {
		clear_slot(s, s->dropped++);
		ch->progress = true;
	}
	return err;
}

/* A member is idle when the type has dropped all that it has accepted or sent (CH5). */
static bool is_idle(const struct gsock_channel *ch)
{
	for (struct channel_stream *s = ch->streams; s; s = s->next)
		if (s->dropped < s->accepted)
			return false;
	return !gsock_channel_pending(ch);
}

int channel_advance(struct gsock_channel *ch, bool ack)
{
	struct channel_stream *s;
	bool accepted_more;
	int err;

	/*
	 * The outputs can depend on what is accepted, and the reverse. So repeat until
	 * nothing more is accepted.
	 */
	do {
		err = set_inputs(ch, ack);
		if (err)
			return err;

		for (s = ch->streams; s; s = s->next) {
			err = deliver_stream(ch, s);
			if (err)
				return err;
		}

		accepted_more = false;
		for (s = ch->streams; s; s = s->next) {
			uint32_t before = s->accepted;

			err = accept_stream(ch, s);
			if (err)
				return err;
			if (s->accepted != before)
				accepted_more = true;
		}
	} while (accepted_more);

	return channel_set(ch, PORT_IDLE, FLOW_VALUE(BOOL, is_idle(ch)));
}
