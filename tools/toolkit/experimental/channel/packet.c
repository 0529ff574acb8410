// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The best-effort packets of a channel: data, and requests for data that is
 * missing.
 *
 * A message's number has its sender's rank at the start of the session and a
 * count. The channel's type names the missing messages in its output "fetch".
 * Any member that holds one may retransmit it. The parent and the root are
 * those of the tree or ring in which the type's rounds run.
 */
#include "channel/channel.h"

/* The first and the longest delay before a request is repeated. */
#define RETRY_MIN_MS 20
#define RETRY_MAX_MS 320
/* Bytes of a message's number. */
#define NUMBER_BYTES 4

/* Return the short form of the view's id, which each packet carries. */
static uint64_t tag(const struct gsock_channel *ch)
{
	return ch->view.epoch << 32 | (uint32_t)ch->view.seq;
}

static struct wbuf header(const struct gsock_channel *ch, enum packet_type type)
{
	struct wbuf b = {};

	put_num(&b, type, 1);
	put_num(&b, tag(ch), 8);
	put_num(&b, ch->view_sessions, 2);
	return b;
}

/* Send @b and free it. */
static int send_packet(struct gsock_channel *ch, const struct kit_addr *to,
		       struct wbuf b)
{
	struct kit_dest dest = { .to = to, .order = GROUP_ORDER_LOSSY };
	int err = b.failed ? -ENOMEM : kit_send(ch->sock, &dest, b.data, b.len);

	free(b.data);
	return err;
}

int channel_transmit(struct gsock_channel *ch, const struct kit_addr *to,
		     uint32_t number, const struct gsock_channel_event *event)
{
	struct wbuf b = header(ch, PACKET_DATA);

	put_num(&b, number, NUMBER_BYTES);
	put_num(&b, event->node, 4);
	put_num(&b, event->port, 4);
	put_bytes(&b, event->data, event->len);
	return send_packet(ch, to, b);
}

/* ---- requests ---- */

/*
 * Ask the parent first, which spreads the load. A repeated request goes to a random peer,
 * because otherwise no message could travel towards the root (CH3).
 */
static const struct kit_addr *choose_holder(struct gsock_channel *ch,
					    bool again)
{
	const struct kit_addr *parent = flow_round_parent(ch->round);

	if (parent && !again)
		return parent;
	return &ch->peers[kit_random(ch->loop) % ch->npeers];
}

/* Request the messages of @range, which lies in @s. Return whether any is missing. */
static bool fetch_range(struct gsock_channel *ch, struct channel_stream *s,
			struct gsock_flow_range range, bool again)
{
	uint32_t first = range.first > s->accepted ? range.first : s->accepted;
	uint32_t window_end = s->accepted + GSOCK_CHANNEL_WINDOW;
	struct wbuf b = header(ch, PACKET_REQUEST);
	size_t header_len = b.len;
	bool missing = false;

	for (uint32_t n = first; n <= range.last && n < window_end; n++) {
		if (channel_find(s, n))
			continue;

		missing = true;
		if (again || n >= s->requested)
			put_num(&b, n, NUMBER_BYTES);
		if (n >= s->requested)
			s->requested = n + 1;
	}

	if (b.len > header_len)
		send_packet(ch, choose_holder(ch, again), b);
	else
		free(b.data);
	return missing;
}

/* Request the messages of the output "fetch". Return whether any is missing. */
static bool fetch_all(struct gsock_channel *ch, bool again)
{
	const struct gsock_flow_value *fetch = channel_get(ch, PORT_FETCH);
	bool missing = false;

	for (uint32_t i = 0; i < fetch->count; i++) {
		struct gsock_flow_range range = fetch->ranges[i];
		struct channel_stream *s = channel_stream(ch, range.first);

		/* Without memory for the stream, try again later. */
		if (!s || fetch_range(ch, s, range, again))
			missing = true;
	}
	return missing;
}

void channel_fetch(struct gsock_channel *ch, bool again)
{
	uint32_t delay_ms = RETRY_MIN_MS << ch->backoff;

	/* A member that is alone has nobody to ask. */
	if (!ch->npeers || !fetch_all(ch, again)) {
		kit_timer_stop(ch->loop, &ch->retry);
		ch->backoff = 0;
		return;
	}

	if (ch->retry.pending)
		return;
	kit_timer_start(ch->loop, &ch->retry, delay_ms);
	if (delay_ms < RETRY_MAX_MS)
		ch->backoff++;
}

/* ---- receiving ---- */

/* Retransmit those of the requested messages that this member holds. */
static void read_request(struct gsock_channel *ch, struct kit_addr from,
			 struct rbuf *b)
{
	if (b->len % NUMBER_BYTES ||
	    b->len > NUMBER_BYTES * GSOCK_CHANNEL_WINDOW)
		return;

	while (b->len) {
		uint32_t number = get_num(b, NUMBER_BYTES);
		struct channel_stream *s = channel_stream(ch, number);
		struct channel_msg *m = s ? channel_find(s, number) : NULL;

		if (m)
			channel_transmit(ch, &from, number, &m->event);
	}
}

static int read_data(struct gsock_channel *ch, struct rbuf *b)
{
	struct gsock_channel_event event = {};
	uint32_t number = get_num(b, NUMBER_BYTES);
	struct channel_stream *s;

	event.node = get_num(b, 4);
	event.port = get_num(b, 4);
	if (b->failed || b->len > sizeof(event.data))
		return 0;
	event.len = b->len;
	memcpy(event.data, b->data, b->len);

	/* A member has stored its own messages when it sent them. */
	s = channel_stream(ch, number);
	if (!s || s->first == ch->first)
		return 0;

	/* Requests are being served, so the next one need not wait long. */
	if (number < s->requested && number >= s->accepted)
		ch->backoff = 0;
	return channel_store(ch, s, number, &event);
}

int channel_read(struct gsock_channel *ch, const struct kit_msg *msg)
{
	struct rbuf b = rbuf_of(msg->data, msg->len);
	enum packet_type type = get_num(&b, 1);
	uint64_t view = get_num(&b, 8);
	uint16_t session = get_num(&b, 2);

	if (b.failed)
		return 0;

	/*
	 * A packet counts only in the view and the session in which it was sent. In
	 * another, its numbers could be those of another sender (CH4).
	 */
	if (view != tag(ch) || session != ch->view_sessions)
		return 0;

	if (type == PACKET_DATA)
		return read_data(ch, &b);
	if (type == PACKET_REQUEST)
		read_request(ch, msg->from, &b);
	return 0;
}
