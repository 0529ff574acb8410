// SPDX-License-Identifier: GPL-2.0
/*
 * Checks of a group: state transfer and slow consumers.
 *
 * A replica is a member that keeps the group's state, and a donor sends that
 * state to a recipient that lacks it. A donor is synced if it has the current
 * state. If none is, the group resumes an old state or founds a new one, but
 * first waits for absent nodes that may have a later one. A replica is in
 * conflict if its state has updates that the group's lacks. A slow consumer is
 * a member whose unread messages block the senders.
 */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include "diagnose/group.h"
#include "diagnose/util.h"
#include "lookup.h"

/* A state transfer is a problem from this many attempts on. */
#define XFER_TRIES_MAX 3
/* A reader is named once it has held up its senders for this long, and this much. */
#define HOLDUP_MS 3000
#define HOLDUP_PERCENT 50
/* GSOCK_A_GROUP_AWAITED_NODE of a group that waits for all hosts of the record. */
#define AWAITS_ALL_HOSTS UINT32_MAX

/* Return @group in the previous snapshot. If it is not there, request another. */
static const struct gsock_rec *group_before(struct report *r,
					    const struct gsock_rec *group)
{
	uint64_t id = gsock_rec_num(group, GSOCK_A_GROUP_ID);
	const struct gsock_rec *before = NULL;

	if (r->before)
		before = find_num(r->before->groups, GSOCK_A_GROUP_ID, id);
	if (!before)
		r->needs_confirmation = true;
	return before;
}

/*
 * Return true if @group has sent or delivered since the previous snapshot.
 * Without a previous snapshot, request one and return true.
 */
static bool group_makes_progress(struct report *r,
				 const struct gsock_rec *group)
{
	const struct gsock_rec *before = group_before(r, group);

	if (!before)
		return true;
	return !same_num(before, group, GSOCK_A_GROUP_SENT) ||
	       !same_num(before, group, GSOCK_A_GROUP_DELIVERED);
}

/*
 * Return the process id of the only member of @group on @node. Return 0 if
 * there are several members: only that node knows which one is meant.
 */
static unsigned int only_member(const struct report *r, const char *group,
				unsigned int node)
{
	struct gsock_rec *members, *m;
	unsigned int pid = 0, n = 0;

	if (gsock_member_list(r->now->ctx, group, &members))
		return 0;

	for (m = members; m; m = gsock_rec_next(m)) {
		if (gsock_rec_num(m, GSOCK_A_MEMBER_NODE) != node ||
		    gsock_rec_num(m, GSOCK_A_MEMBER_CLIENT))
			continue;
		pid = gsock_rec_num(m, GSOCK_A_MEMBER_PID);
		n++;
	}

	gsock_rec_free(members);
	return n == 1 ? pid : 0;
}

/* Report a transfer from node @donor_id to the node with the name @recipient. */
static void report_xfer(struct report *r, const struct gsock_rec *group,
			const char *recipient, unsigned int donor_id)
{
	unsigned int tries = gsock_rec_num(group, GSOCK_A_GROUP_XFER_TRIES);
	const char *name = gsock_rec_str(group, GSOCK_A_GROUP_NAME);
	unsigned int pid = only_member(r, name, donor_id);
	char donor[NODE_TEXT_MAX], process[32] = "the program";

	view_node_text(r->now->node, donor_id, donor);
	if (pid)
		snprintf(process, sizeof(process), "process %u", pid);

	if (tries < XFER_TRIES_MAX)
		add_msg(r->notes,
			"group %s: node %s waits for the state from %s of node "
			"%s",
			name, recipient, process, donor);
	else
		add_msg(r->problems,
			"group %s: node %s has attempted the state transfer %u "
			"times, now from node %s: check that %s there sends "
			"the state, and that the recipient confirms it",
			name, recipient, tries, donor, process);
}

/* Report a recipient that is still waiting for its state transfer. */
static void check_xfer(struct report *r, const struct gsock_rec *group)
{
	unsigned int to = gsock_rec_num(group, GSOCK_A_GROUP_XFER_RECIPIENT);
	unsigned int from = gsock_rec_num(group, GSOCK_A_GROUP_XFER_DONOR);
	const struct gsock_rec *entry = find_in_view(r->now->node, to);
	char recipient[NODE_TEXT_MAX];

	if (!gsock_rec_num(group, GSOCK_A_GROUP_XFER_TRIES) || !entry)
		return;

	node_rec_text(entry, recipient);
	if (!from)
		add_msg(r->problems,
			"group %s: a member on node %s has no state, and has "
			"not retried its failed transfer: check that it runs, "
			"and that it accepts and reads each state transfer",
			gsock_rec_str(group, GSOCK_A_GROUP_NAME), recipient);
	if (find_in_view(r->now->node, from))
		report_xfer(r, group, recipient, from);
}

/* Report a group that has no state because it waits for node @awaited. */
static void report_awaited(struct report *r, const char *group,
			   unsigned int awaited)
{
	unsigned int hosts = r->now->cluster->n_hosts;
	const char *remedy = "start the absent nodes, or give up their state "
			     "with gsockctl node forget";
	char text[NODE_TEXT_MAX];

	if (r->split_brain)
		remedy = "end the split brain";

	if (awaited == AWAITS_ALL_HOSTS)
		add_msg(r->problems,
			"group %s waits for all %u hosts, because an "
			"absent node may have its latest state: %s",
			group, hosts, remedy);
	else if (find_num(r->now->peers, GSOCK_A_PEER_NODE, awaited))
		add_msg(r->problems,
			"group %s waits for node %s, because that absent node "
			"may have its latest state: %s",
			group, node_text(awaited, "", text), remedy);
	else
		add_msg(r->problems,
			"group %s waits for node %s, which may have its latest "
			"state, but no peer has that id now. If the machine "
			"has rebooted with a new id, the group waits for all "
			"%u hosts: %s",
			group, node_text(awaited, "", text), hosts, remedy);
}

/* Report replicas that wait for a state, or whose state conflicts with the group's. */
static void check_replicas(struct report *r, const struct gsock_rec *group)
{
	unsigned int awaited = gsock_rec_num(group, GSOCK_A_GROUP_AWAITED_NODE);
	unsigned int waiting = gsock_rec_num(group, GSOCK_A_GROUP_WAITING_NODE);
	unsigned int conflict =
		gsock_rec_num(group, GSOCK_A_GROUP_CONFLICT_NODE);
	const char *name = gsock_rec_str(group, GSOCK_A_GROUP_NAME);
	char text[NODE_TEXT_MAX];

	if (conflict)
		add_msg(r->problems,
			"group %s: a member on node %s has a conflicting "
			"state, which may be the only copy of updates that "
			"the group lacks: save that state first, because a "
			"restart discards it; then restart that member",
			name, view_node_text(r->now->node, conflict, text));

	if (awaited)
		report_awaited(r, name, awaited);
	else if (waiting && !gsock_rec_num(group, GSOCK_A_GROUP_DONORS))
		add_msg(r->problems,
			"group %s: a member on node %s waits for a donor: "
			"start a member that donates the state and may write",
			name, view_node_text(r->now->node, waiting, text));
	else if (waiting && !gsock_rec_num(group, GSOCK_A_GROUP_SYNCED_DONORS))
		add_msg(r->problems,
			"group %s waits for a donor that has a state or may "
			"found one: start such a member, or resume it if it is "
			"stopped",
			name);
}

/* Report a slow consumer on another node. */
static void report_remote_consumer(struct report *r,
				   const struct gsock_rec *rec,
				   unsigned int node)
{
	const char *group = gsock_rec_str(rec, GSOCK_A_GROUP_NAME);
	uint64_t ms = gsock_rec_num(rec, GSOCK_A_GROUP_HOLDUP_MS);
	unsigned int pid = only_member(r, group, node);
	char text[NODE_TEXT_MAX], ago[AGO_TEXT_MAX];

	if (ms)
		add_msg(r->notes, "group %s has been held up for %s", group,
			ago_text(ms, ago));

	view_node_text(r->now->node, node, text);
	if (pid)
		add_msg(r->problems,
			"group %s is blocked by a slow consumer: process %u of "
			"node %s: resume or terminate it",
			group, pid, text);
	else
		add_msg(r->problems,
			"group %s is blocked by a slow consumer on node %s: "
			"gsockctl status there names the process",
			group, text);
}

/* Note that senders wait for credit from @node, which has reported no slow consumer. */
static void note_awaited_credit(struct report *r, const struct gsock_rec *rec,
				unsigned int node)
{
	char text[NODE_TEXT_MAX];

	add_msg(r->notes,
		"group %s: senders here wait for node %s, which reports no "
		"slow consumer: if this lasts, check the link to that node",
		gsock_rec_str(rec, GSOCK_A_GROUP_NAME),
		view_node_text(r->now->node, node, text));
}

static bool has_idle_reader(const struct gsock_rec *group)
{
	return group && gsock_rec_num(group, GSOCK_A_GROUP_QUEUED) &&
	       gsock_rec_num(group, GSOCK_A_GROUP_SLOWEST_IDLE_MS) >=
		       CONSUMER_IDLE_MS;
}

/* Note a local member that blocks no sender yet, but replies to no query. */
static void check_idle_reader(struct report *r, const struct gsock_rec *group)
{
	unsigned int pid = gsock_rec_num(group, GSOCK_A_GROUP_SLOWEST_PID);
	char process[PROCESS_TEXT_MAX], ago[AGO_TEXT_MAX];

	if (!pid || !has_idle_reader(group))
		return;
	if (!has_idle_reader(group_before(r, group)))
		return;

	ago_text(gsock_rec_num(group, GSOCK_A_GROUP_SLOWEST_IDLE_MS), ago);
	add_msg(r->notes,
		"group %s: process %u (%s) here has unread messages, and has "
		"not read for %s: if queries time out, resume or terminate it",
		gsock_rec_str(group, GSOCK_A_GROUP_NAME), pid,
		process_text(pid, process), ago);
}

static void report_local_consumer(struct report *r,
				  const struct gsock_rec *group)
{
	unsigned int pid = gsock_rec_num(group, GSOCK_A_GROUP_SLOWEST_PID);
	char process[PROCESS_TEXT_MAX], ago[AGO_TEXT_MAX];

	if (!pid)
		return;

	ago_text(gsock_rec_num(group, GSOCK_A_GROUP_SLOWEST_IDLE_MS), ago);
	add_msg(r->problems,
		"group %s is blocked by a slow consumer: process %u (%s) here "
		"has not read for %s: resume or terminate it",
		gsock_rec_str(group, GSOCK_A_GROUP_NAME), pid,
		process_text(pid, process), ago);
}

/* Return the percentage of the time since @before that local senders have waited. */
static uint64_t blocked_percent(const struct gsock_rec *before,
				const struct gsock_rec *group)
{
	uint64_t earlier = gsock_rec_num(before, GSOCK_A_GROUP_HOLDUP_MS);
	uint64_t later = gsock_rec_num(group, GSOCK_A_GROUP_HOLDUP_MS);
	uint64_t blocked = gsock_rec_num(group, GSOCK_A_GROUP_BLOCKED_MS) -
			   gsock_rec_num(before, GSOCK_A_GROUP_BLOCKED_MS);

	if (!earlier || later <= earlier)
		return 0;
	return MIN(100 * blocked / (later - earlier), 100);
}

/* Note that the senders on this node mostly wait for a reader on @node. */
static void note_remote_holdup(struct report *r, const struct gsock_rec *group,
			       unsigned int node, const char *ago)
{
	const char *name = gsock_rec_str(group, GSOCK_A_GROUP_NAME);
	uint64_t percent = blocked_percent(group_before(r, group), group);
	char text[NODE_TEXT_MAX], process[32] = "a member";
	unsigned int pid;

	if (percent < HOLDUP_PERCENT)
		return;

	pid = only_member(r, name, node);
	if (pid)
		snprintf(process, sizeof(process), "process %u", pid);
	add_msg(r->notes,
		"group %s has been held up for %s: senders here wait %" PRIu64
		" %% of the time for %s of node %s: make it read faster, or "
		"check the link to that node",
		name, ago, percent, process,
		view_node_text(r->now->node, node, text));
}

static bool local_reader_blocks(const struct report *r,
				const struct gsock_rec *group)
{
	return gsock_rec_num(group, GSOCK_A_GROUP_BLOCKING) ||
	       gsock_rec_num(group, GSOCK_A_GROUP_BLOCKED_BY) ==
		       node_num(r, GSOCK_A_NODE_ID);
}

/* Name the reader that sets the pace of a group which still moves. */
static void check_holdup(struct report *r, const struct gsock_rec *group)
{
	unsigned int node = gsock_rec_num(group, GSOCK_A_GROUP_BLOCKED_BY);
	unsigned int pid = gsock_rec_num(group, GSOCK_A_GROUP_SLOWEST_PID);
	uint64_t ms = gsock_rec_num(group, GSOCK_A_GROUP_HOLDUP_MS);
	const struct gsock_rec *before = group_before(r, group);
	char process[PROCESS_TEXT_MAX], ago[AGO_TEXT_MAX];

	if (ms < HOLDUP_MS || !before)
		return;

	ago_text(ms, ago);
	if (node && node != node_num(r, GSOCK_A_NODE_ID))
		note_remote_holdup(r, group, node, ago);
	if (pid && local_reader_blocks(r, group) &&
	    local_reader_blocks(r, before))
		add_msg(r->notes,
			"group %s has been held up for %s: senders wait for "
			"process %u (%s) here, which is %" PRIu64
			" bytes behind: make it read faster",
			gsock_rec_str(group, GSOCK_A_GROUP_NAME), ago, pid,
			process_text(pid, process),
			gsock_rec_num(group, GSOCK_A_GROUP_QUEUED_BYTES));
}

static void check_consumers(struct report *r, const struct gsock_rec *group)
{
	unsigned int self = node_num(r, GSOCK_A_NODE_ID);
	unsigned int slow_node = gsock_rec_num(group, GSOCK_A_GROUP_BLOCKED_BY);
	unsigned int reported = gsock_rec_num(group, GSOCK_A_GROUP_SLOW_NODE);
	bool blocks_others = gsock_rec_num(group, GSOCK_A_GROUP_BLOCKING);

	/* The blocked senders may all be on other nodes. */
	if (!slow_node)
		slow_node = reported;
	if (!slow_node && !blocks_others) {
		check_idle_reader(r, group);
		return;
	}

	/* Flow control is no problem as long as the group moves. */
	if (group_makes_progress(r, group)) {
		check_holdup(r, group);
		return;
	}

	/* Credit also runs out while data is in transit. Only its receiver can tell. */
	if (reported && reported != self)
		report_remote_consumer(r, group, reported);
	else if (slow_node && slow_node != self)
		note_awaited_credit(r, group, slow_node);
	if (blocks_others || slow_node == self)
		report_local_consumer(r, group);
}

void check_group(struct report *r, const struct gsock_rec *group)
{
	check_replicas(r, group);
	check_xfer(r, group);
	check_consumers(r, group);
}
