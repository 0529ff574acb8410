// SPDX-License-Identifier: GPL-2.0
/*
 * Packets of a running cluster are captured, corrupted after the common header,
 * and replayed. Nodes may accept them, since the engine verifies no tag, but
 * must not crash, loop forever or leak memory.
 */
#include "lib/packets.h"

enum { RING = 64 };

struct sample {
	u32 from;
	u32 to;
	u32 len;
	u8 p[1472];
};

static struct sample ring[RING];
static u32 n_samples;

static void capture(struct u_net *net, u32 from, u32 to,
		    const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	struct sample *s = &ring[n_samples % RING];

	(void)net;
	(void)fate;
	if (buf->len > sizeof(s->p))
		return;
	s->from = from;
	s->to = to;
	s->len = buf->len;
	memcpy(s->p, buf->data, buf->len);
	n_samples++;
}

/*
 * Replay a recent packet with bits flipped, overwritten, spliced, truncated or
 * intact.
 */
static void inject(struct u_net *net)
{
	struct sample s = ring[w_random(RING)];
	const struct sample *other = &ring[w_random(RING)];
	u32 n = 1 + w_random(3), at;

	if (!s.len || !net->node[s.to].host.engine)
		return;
	while (n-- && s.len > GPE_WIRE_HDR) {
		at = GPE_WIRE_HDR + w_random(min(s.len, 400) - GPE_WIRE_HDR);
		switch (w_random(4)) {
		case 0:
			s.p[at] ^= 1 << w_random(8);
			break;
		case 1:
			s.p[at] = w_random(256);
			break;
		case 2:
			if (other->len > at)
				memcpy(s.p + at, other->p + at,
				       min(other->len, s.len) - at);
			break;
		default:
			if (!w_random(4))
				s.len = at;
			break;
		}
	}
	u_inject(net, s.to, s.from, s.p, s.len);
}

static void workload(struct u_net *net, struct u_sock **s, u64 *tag)
{
	u32 i = w_random(3);

	if (!net->node[i].host.engine)
		return;
	if (!s[i] || !s[i]->base.bound)
		s[i] = u_join(net, i, w_random(2) ? "alpha" : "beta");
	else if (!w_random(40))
		u_leave(net, s[i]);
	else
		u_send(net, s[i], w_random(2) ? GPE_TOTAL : GPE_FIFO,
		       8 + w_random(4000), ++*tag);
}

static void attack(u32 rounds, bool crashes)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *s[3] = { NULL };
	u64 tag = 0;
	u32 i, node;

	n_samples = 0;
	memset(ring, 0, sizeof(ring));
	net->quiet = true;
	net->filter = capture;
	for (i = 0; i < rounds; i++) {
		workload(net, s, &tag);
		inject(net);
		inject(net);
		u_run(net, w_random(3) * U_MS / 4);
		if (crashes && i % 500 == 499) {
			node = w_random(3);
			if (net->node[node].host.engine)
				u_kill(net, node);
			else
				u_start(net, node);
			s[node] = NULL;
		}
	}
	u_free(net);
}

static void gpe_step__corrupt_packets_under_load(void **state)
{
	u32 i;

	(void)state;
	for (i = 0; i < 60; i++)
		attack(500, false);
}

static void gpe_step__corrupt_packets_and_crashes(void **state)
{
	u32 i;

	(void)state;
	for (i = 0; i < 15; i++)
		attack(3000, true);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_step__corrupt_packets_under_load),
		cmocka_unit_test(gpe_step__corrupt_packets_and_crashes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
