// SPDX-License-Identifier: GPL-2.0
/*
 * Control packets of a reliable channel at 5 % loss, for the four classes of reliable
 * multicast. "Typed channels" in experimental.rst compares each with its classic protocol.
 */
#include <stdlib.h>
#include "channel/channel.h"
#include "figure.h"
#include "simnet.h"

#define LOSS 0.05
#define SIZES 5
#define WAIT_MS 600000

enum { SENDER, RECEIVER, RING, TREE, CLASSES };

/* Delayed acknowledgements come twice per window, so that class needs more messages. */
static const struct {
	struct gsock_channel_options options;
	int messages;
} classes[CLASSES] = {
	[SENDER] = { { FLOW_STAR }, 32 },
	[RECEIVER] = { { FLOW_STAR, WAIT_MS / 2 }, GSOCK_CHANNEL_WINDOW },
	[RING] = { { GSOCK_FLOW_RING }, 32 },
	[TREE] = { { GSOCK_FLOW_TREE }, 32 },
};

/* @control counts the control packets that the member has sent or received. */
struct member {
	struct gsock_channel *channel;
	uint64_t control;
	int delivered;
};

/* Control packets for each message. In @total and @requests, a multicast counts once. */
struct cost {
	double total;
	double requests;
	double busiest;
};

static struct cost cost;

static void on_send(struct simnet_host *host, const struct kit_dest *dest,
		    const void *data, size_t len)
{
	uint8_t type = *(const uint8_t *)data;

	((struct member *)host->arg)->control += type != PACKET_DATA;
	cost.total += type != PACKET_DATA;
	cost.requests += type == PACKET_REQUEST;
}

static void on_receive(struct simnet_host *host, const struct kit_msg *msg)
{
	if (*(const uint8_t *)msg->data != PACKET_DATA &&
	    msg->from.node != (uint32_t)host->index + 1)
		((struct member *)host->arg)->control++;
}

static struct member *join(const struct gsock_channel_options *options, int n)
{
	struct member *members = calloc(n, sizeof(*members));
	struct gsock_flow_program *type;
	struct gsock_flow_error error;

	SIMNET_CHECK(members &&
		     !gsock_flow_compile("", "reliable", &type, &error));
	for (int i = 0; i < n; i++) {
		struct simnet_host *host = simnet_host_new();

		host->arg = &members[i];
		SIMNET_CHECK(!gsock_channel_open(host->loop, "c", type, options,
						 &members[i].channel));
	}
	gsock_flow_program_free(type);
	SIMNET_CHECK(SIMNET_UNTIL(gsock_channel_members(members->channel) == n,
				  WAIT_MS));
	simnet_run(WAIT_MS);
	return members;
}

static void receive_all(struct member *m)
{
	struct gsock_channel_event event;

	while (!gsock_channel_recv(m->channel, &event)) {
		SIMNET_CHECK(!memcmp(event.data, &m->delivered, sizeof(int)));
		m->delivered++;
	}
}

/* The oldest member sends a message every @gap_ms, or when its window permits. */
static struct cost measure(int class, int n, int messages, int gap_ms)
{
	struct gsock_channel *sender;
	struct member *members;

	simnet_reset(n);
	members = join(&classes[class].options, n);
	sender = members->channel;
	cost = (struct cost){};
	simnet.loss = LOSS;
	simnet.on_send = on_send;
	simnet.on_receive = on_receive;
	for (int i = 0; i < messages; i++) {
		SIMNET_CHECK(SIMNET_UNTIL(
			!gsock_channel_send(sender, &i, sizeof(i)), WAIT_MS));
		simnet_run(gap_ms);
	}
	simnet_run(WAIT_MS);
	SIMNET_CHECK(!gsock_channel_pending(sender));
	for (int i = 0; i < n; i++) {
		receive_all(&members[i]);
		SIMNET_CHECK(members[i].delivered == messages);
		cost.busiest = fmax(cost.busiest, members[i].control);
		gsock_channel_free(members[i].channel);
	}
	free(members);
	return (struct cost){ cost.total / messages, cost.requests / messages,
			      cost.busiest / messages };
}

static int size(int i)
{
	return 4 << 2 * i;
}

static void plot(const char *name, const char *title, int sizes,
		 struct cost c[][CLASSES], bool busiest)
{
	figure_begin(&(struct figure){
		name, title, "members", "control packets per message",
		.log_x = true, .log_y = true,
		.columns = { "sender-initiated", "predicted n-1",
			     "receiver-initiated", "predicted 0.05(n-1)",
			     "ring", "tree" } });
	for (int i = 0; i < sizes; i++) {
		double v[CLASSES];

		for (int k = 0; k < CLASSES; k++)
			v[k] = busiest ? c[i][k].busiest : c[i][k].total;
		figure_row(size(i), v[SENDER], size(i) - 1, v[RECEIVER],
			   LOSS * (size(i) - 1), v[RING], v[TREE]);
	}
	figure_end();
}

/* Each message is sent when the last one has been dealt with: nothing is batched. */
EXPERIMENT(channel, recovery)
{
	int sizes = quick ? 3 : SIZES, n = size(sizes - 1);
	struct cost c[SIZES][CLASSES], *last = c[sizes - 1], *small = c[1];

	for (int i = 0; i < sizes; i++)
		for (int k = 0; k < CLASSES; k++)
			c[i][k] = measure(k, size(i), classes[k].messages,
					  k == RECEIVER ? 500 :
							  20 * size(i) + 2000);
	plot("channel-total", "Control packets of all members, at 5 % loss",
	     sizes, c, false);
	plot("channel-busiest",
	     "Control packets at the busiest member, at 5 % loss", sizes, c,
	     true);
	remark("The source has no numbers. The predictions are one ACK for "
	       "each "
	       "receiver, and one NAK for each loss.");
	remark("An acknowledgement costs several packets here: a WAKE, and a "
	       "part "
	       "in each round until the last repair.");
	target(last[SENDER].busiest >= n - 1,
	       "sender-initiated scales poorly even in normal operation: %.0f "
	       "at the sender of %d members",
	       last[SENDER].busiest, n);
	target(last[RECEIVER].requests >= 0.9 * LOSS * (n - 1) &&
		       last[RECEIVER].busiest < last[SENDER].busiest / 10,
	       "receiver-initiated costs less, but grows with the losses: %.1f "
	       "at the sender; %.1f requests in all",
	       last[RECEIVER].busiest, last[RECEIVER].requests);
	target(last[RING].busiest < 1.5 * small[RING].busiest,
	       "in a ring, the load is constant: %.1f with %d members, %.1f "
	       "with %d",
	       small[RING].busiest, size(1), last[RING].busiest, n);
	/* The more losses, the longer the last repair takes, and the more rounds run. */
	target(last[TREE].busiest / log(n) < small[TREE].busiest / log(size(1)),
	       "in a tree, it grows less than log n: %.1f with %d members, "
	       "%.1f with %d",
	       small[TREE].busiest, size(1), last[TREE].busiest, n);
}

/* In a stream, one round acknowledges many messages. */
EXPERIMENT(channel, stream)
{
	int sizes = quick ? 2 : SIZES - 1;
	struct cost c[SIZES][CLASSES];

	for (int i = 0; i < sizes; i++)
		for (int k = 0; k < CLASSES; k++)
			c[i][k] = measure(k, size(i), 4 * GSOCK_CHANNEL_WINDOW,
					  1);
	plot("channel-stream",
	     "Control packets at the busiest member, at up to 1,000 messages/s",
	     sizes, c, true);
	target(c[sizes - 1][TREE].busiest < 2,
	       "a stream costs the busiest member of a tree %.2f per message",
	       c[sizes - 1][TREE].busiest);
}
