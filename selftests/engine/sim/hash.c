// SPDX-License-Identifier: GPL-2.0
/*
 * sim --hash: a hash of all actions of all engines, with their contents. Two
 * versions of the engine with equal hashes behave identically on those seeds,
 * which verifies refactoring commits.
 */
#include "sim.h"
#include "gpe_capture.h"

static const char *host_name(const void *host)
{
	return ((const struct host_group *)host)->name;
}

static u32 cookie_port(const void *cookie)
{
	return ((const struct host_sock *)cookie)->port;
}

static void add(u64 val)
{
	S.hash = (S.hash ^ val) * 0x100000001b3ULL;
	S.hash ^= S.hash >> 29;
}

static void add_bytes(const struct gpe_shim_buf *buf, u32 off, u32 len)
{
	const u8 *p = buf->data + off;
	u64 word;

	for (; len >= 8; len -= 8, p += 8) {
		memcpy(&word, p, 8);
		add(word);
	}
	while (len--)
		add(*p++);
}

/* Hash the payload of an action, which gpe_capture_result() omits. */
static void add_payload(const struct gpe_act *act)
{
	u32 i, off, len;
	void *buf;

	if (act->type == GPE_ACT_SEND)
		for (i = 0; i < act->send.n_segs; i++)
			add_bytes(act->send.segs[i].buf, act->send.segs[i].off,
				  act->send.segs[i].len);
	if ((act->type != GPE_ACT_DELIVER &&
	     act->type != GPE_ACT_DELIVER_ONE) ||
	    act->deliver.rec->type != GPE_REC_MSG)
		return;
	if (gpe_msg_payload(act->deliver.rec, &buf, &off, &len))
		add_bytes(buf, off, len);
}

/* Hash a step. Call this before its actions are executed. */
void sim_hash(const struct sim_node *n, const struct gpe_event *ev,
	      const struct gpe_out *out)
{
	static const struct gpe_capture_names names = { host_name,
							cookie_port };
	u8 result[GPE_CAPTURE_RESULT];
	u32 i;

	gpe_capture_result(result, ev, out, &names);
	add(S.now + n->index + ev->type);
	add(out->n << 1 | out->more);
	add(get_unaligned_be64(result + 3));
	for (i = 0; i < out->n; i++)
		add_payload(&out->act[i]);
}
