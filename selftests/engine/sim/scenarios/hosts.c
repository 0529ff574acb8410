// SPDX-License-Identifier: GPL-2.0
/* Building blocks of scenarios with the cluster record. */
#include "scenarios/hosts.h"

void use_volatile_hosts(void)
{
	S.supplied = false;
}

void use_disks(void)
{
	S.supplied = false;
	S.disks = U64_MAX;
}

void stall_disks(u32 mask)
{
	u32 i;

	sim_trace("-- the disks of %x are stalled", mask);
	for (i = 0; i < S.n_nodes; i++)
		S.node[i].disk.stalled = mask & bit(i);
}

void reboot(u32 mask)
{
	crash(mask);
	start(mask);
}

void wipe(u32 mask)
{
	u32 i;

	crash(mask);
	for (i = 0; i < S.n_nodes; i++)
		if (mask & bit(i))
			disk_wipe(&S.node[i]);
}

/* Return a draft of the record of node @at. After a failure, the node may have none. */
static struct gpe_record *draft_at(u32 at)
{
	const struct gpe_record *rec = record_of(&S.node[at]);

	return rec ? draft_from(rec) : draft_empty((struct gpe_params){});
}

struct gpe_record *draft_of(u32 at, const char *hosts)
{
	struct gpe_record *draft = draft_at(at);
	u32 i;

	draft->n = 0;
	for (i = 0; hosts[i]; i++)
		if (hosts[i] != '-')
			draft_set(draft, &S.node[i], hosts[i] - '0');
	return draft;
}

bool has_hosts(u32 i, const char *hosts)
{
	const struct gpe_record *rec = record_of(&S.node[i]);
	struct gpe_record *draft = draft_of(i, hosts);
	u64 wanted = record_digest(draft, GPE_NEW);

	free(draft);
	return rec && record_digest(rec, GPE_OLD) == wanted &&
	       record_digest(rec, GPE_NEW) == wanted;
}

void request_draft(u32 at, struct gpe_record *draft)
{
	if (draft_submit(&S.node[at], GPE_RECORD_CHANGE, draft))
		fail("V11", "the change should be permitted");
}

void request_hosts(u32 at, const char *hosts)
{
	request_draft(at, draft_of(at, hosts));
}

void request_detection(u32 at, u32 ms)
{
	struct gpe_record *draft = draft_at(at);

	draft_set_detection(draft, ms * SIM_MS);
	request_draft(at, draft);
}

static bool is_joint(u32 i)
{
	const struct gpe_record *rec = record_of(&S.node[i]);

	return rec && gpe_record_is_joint(rec);
}

static bool is_final(u32 i)
{
	struct gpe_record_info info = record_info(&S.node[i]);

	return info.committed && !info.requested && !info.rec->provisional &&
	       !is_joint(i);
}

static void await_record(u32 i, bool (*reached)(u32 i), const char *what)
{
	u64 end = S.now + REUNION_MS * SIM_MS + 20 * S.rtt_ns;

	while (!S.failed && !reached(i) && S.now < end)
		sim_run(S.now + SIM_MS / 20);
	if (!S.failed && !reached(i))
		fail("V11", what);
}

void await_joint(u32 mask)
{
	u32 i;

	for (i = 0; i < S.n_nodes; i++)
		if (mask & bit(i))
			await_record(i, is_joint, "the change should begin");
}

void await_final(u32 at)
{
	await_record(at, is_final, "the record should become final");
}

void stall_final(u32 i, const char *hosts)
{
	u64 end = S.now + BOUND_MS * SIM_MS;

	while (!S.failed && S.now < end && !has_hosts(i, hosts))
		run_steps(1);
	stall_disks(all());
}

void change_hosts(u32 at, const char *hosts)
{
	await_final(at);
	request_hosts(at, hosts);
	await_final(at);
	if (!S.failed && !has_hosts(at, hosts))
		fail("V11", "the change should take effect");

	/* The other hosts store the record too. */
	run_ms(4 * SIM_WRITE_MS_MAX);
}

void force_alone(u32 i)
{
	struct gpe_record *draft = draft_at(i);

	draft->n = 0;
	draft->params[GPE_NEW].open = true;
	draft_set(draft, &S.node[i], 1);
	if (draft_submit(&S.node[i], GPE_RECORD_FORCE, draft))
		fail("V11", "the force should be permitted");
}

void expect_no_quorum(u32 mask, u32 ms, const char *what)
{
	u64 end = S.now + ms * SIM_MS;
	u32 i;

	sim_trace("-- %s: %x for %u ms", what, mask, ms);
	for (; !S.failed && S.now < end; run_ms(10))
		for (i = 0; i < S.n_nodes; i++)
			if ((mask & bit(i)) && info_of(i).quorate)
				fail("V10", what);
}
