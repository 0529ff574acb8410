// SPDX-License-Identifier: GPL-2.0
/*
 * cs_probe [--history] GROUP [MS [BYTES]]
 *
 * Prints the callbacks of cpg, quorum and votequorum as "TIME SERVICE TEXT". The text has
 * nothing that differs from run to run. It sends a numbered message every MS milliseconds.
 * At SIGTERM it leaves the group, and says whether all messages have come back in order.
 *
 * With --history it also prints "TIME history EVENT", where EVENT is "ring ID NODE...",
 * "message NODE NUMBER", or "join NODE" or "leave NODE" for the process on that node.
 */
#include <signal.h>
#include "client.h"

#define MESSAGE_MAX 100000

static uint32_t own_node, sent, received, disorders;
static bool prints_history;
static uint32_t message[MESSAGE_MAX / sizeof(uint32_t)];
static volatile sig_atomic_t must_leave;

static void begin_line(const char *service, const char *text)
{
	printf("%.3f %s %s", seconds(), service, text);
}

static void print_nodes(const char *mark, const uint32_t *nodes, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		printf(" %s%u", mark, nodes[i]);
}

/* Compare structures that begin with a small node id. */
static int by_node(const void *a, const void *b)
{
	return *(const int *)a - *(const int *)b;
}

/* Corosync's order of the changes depends on timing. */
static void print_changes(char mark, const struct cpg_address *list, size_t n)
{
	struct cpg_address sorted[CPG_MEMBERS_MAX];

	memcpy(sorted, list, n * sizeof(*list));
	qsort(sorted, n, sizeof(*sorted), by_node);
	for (size_t i = 0; i < n; i++)
		printf(" %c%u:%s", mark, sorted[i].nodeid,
		       reason_name(sorted[i].reason));
}

static bool is_self(uint32_t node, uint32_t pid)
{
	return node == own_node && pid == (uint32_t)getpid();
}

static void on_message(cpg_handle_t handle, const struct cpg_name *group,
		       uint32_t node, uint32_t pid, void *data, size_t len)
{
	uint32_t number = *(uint32_t *)data;

	if (is_self(node, pid) && number != ++received)
		disorders++;

	if (prints_history) {
		begin_line("history", "message");
		printf(" %u %u\n", node, number);
	}
}

/* A change that comes with a new ring is no event of the old one, and is omitted. */
static void print_history(const char *event, const struct cpg_address *list,
			  size_t n)
{
	if (!prints_history || !n || list->reason == CPG_REASON_NODEUP ||
	    list->reason == CPG_REASON_NODEDOWN)
		return;

	begin_line("history", event);
	printf(" %u\n", list->nodeid);
}

static void on_members(cpg_handle_t handle, const struct cpg_name *group,
		       const struct cpg_address *members, size_t n_members,
		       const struct cpg_address *left, size_t n_left,
		       const struct cpg_address *joined, size_t n_joined)
{
	begin_line("cpg", "members");
	for (size_t i = 0; i < n_members; i++)
		printf(" %u", members[i].nodeid);
	print_changes('-', left, n_left);
	print_changes('+', joined, n_joined);
	puts("");

	print_history("leave", left, n_left);
	print_history("join", joined, n_joined);
	if (n_left && is_self(left->nodeid, left->pid)) {
		begin_line("cpg", "end:");
		printf(" %u lost, %u out of order\n", sent - received, disorders);
		exit(0);
	}
}

static void on_ring(cpg_handle_t handle, struct cpg_ring_id ring, uint32_t n,
		    const uint32_t *nodes)
{
	begin_line("cpg", "ring");
	print_nodes("", nodes, n);
	printf(" led by %u\n", ring.nodeid);

	if (prints_history) {
		begin_line("history", "ring");
		printf(" %u.%llu", ring.nodeid, (unsigned long long)ring.seq);
		print_nodes("", nodes, n);
		puts("");
	}
}

static void on_quorum(quorum_handle_t handle, uint32_t quorate,
		      struct quorum_ring_id ring, uint32_t n,
		      const uint32_t *nodes)
{
	begin_line("quorum", quorate ? "yes" : "no");
	print_nodes("", nodes, n);
	puts("");
}

static void on_nodes(quorum_handle_t handle, struct quorum_ring_id ring,
		     uint32_t n, const uint32_t *nodes, uint32_t n_joined,
		     const uint32_t *joined, uint32_t n_left,
		     const uint32_t *left)
{
	begin_line("quorum", "nodes");
	print_nodes("", nodes, n);
	print_nodes("-", left, n_left);
	print_nodes("+", joined, n_joined);
	puts("");
}

static void on_votes(votequorum_handle_t handle, uint64_t context,
		     uint32_t quorate, uint32_t n, votequorum_node_t *nodes)
{
	/* Corosync has the own node last, and no order is documented. */
	qsort(nodes, n, sizeof(*nodes), by_node);
	begin_line("votes", quorate ? "yes" : "no");
	for (uint32_t i = 0; i < n; i++)
		printf(" %u:%u", nodes[i].nodeid, nodes[i].state);
	puts("");
}

static void on_expected(votequorum_handle_t handle, uint64_t context,
			uint32_t expected)
{
	begin_line("votes", "expected");
	printf(" %u\n", expected);
}

static void on_voters(votequorum_handle_t handle, uint64_t context,
		      votequorum_ring_id_t ring, uint32_t n, uint32_t *nodes)
{
	begin_line("votes", "nodes");
	print_nodes("", nodes, n);
	puts("");
}

static void on_signal(int signal)
{
	must_leave = true;
}

static int probe(int argc, char **argv)
{
	cpg_model_v1_data_t cpg_model = {
		CPG_MODEL_V1, on_message, on_members, on_ring,
		CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF
	};
	quorum_model_v1_data_t quorum_model = { QUORUM_MODEL_V1, on_quorum,
						on_nodes };
	votequorum_callbacks_t callbacks = { on_votes, on_expected, on_voters };
	struct pollfd fds[3] = { { .events = POLLIN },
				 { .events = POLLIN },
				 { .events = POLLIN } };
	int interval_ms = argc > 2 ? atoi(argv[2]) : 0;
	size_t size = argc > 3 ? (size_t)atoi(argv[3]) : sizeof(*message);
	struct cpg_name group = group_name(argv[1]);
	votequorum_handle_t votes;
	quorum_handle_t quorum;
	double send_at = 0;
	cpg_handle_t cpg;

	if (size < sizeof(*message) || size > MESSAGE_MAX)
		errx(2, "a message has 4 to %d bytes", MESSAGE_MAX);

	setlinebuf(stdout);
	signal(SIGTERM, on_signal);
	must(quorum_model_initialize(&quorum, QUORUM_MODEL_V1,
				     (void *)&quorum_model, NULL, NULL));
	must(quorum_trackstart(quorum, CS_TRACK_CHANGES));
	must(votequorum_initialize(&votes, &callbacks));
	must(votequorum_trackstart(votes, 0, CS_TRACK_CHANGES));
	must(cpg_model_initialize(&cpg, CPG_MODEL_V1, (void *)&cpg_model, NULL));
	must(cpg_local_get(cpg, &own_node));
	must(cpg_join(cpg, &group));
	cpg_fd_get(cpg, &fds[0].fd);
	quorum_fd_get(quorum, &fds[1].fd);
	votequorum_fd_get(votes, &fds[2].fd);

	while (quorum_dispatch(quorum, CS_DISPATCH_ALL) == CS_OK &&
	       votequorum_dispatch(votes, CS_DISPATCH_ALL) == CS_OK &&
	       cpg_dispatch(cpg, CS_DISPATCH_ALL) == CS_OK) {
		*message = sent + 1;
		if (must_leave) {
			must(cpg_leave(cpg, &group));
			must_leave = false;
			interval_ms = 0;
		}
		if (interval_ms && seconds() >= send_at &&
		    multicast(cpg, message, size) == CS_OK) {
			sent++;
			send_at = seconds() + interval_ms / 1e3;
		}
		poll(fds, 3, interval_ms ?: 1000);
	}
	begin_line("cpg", "disconnected\n");
	return 1;
}

int main(int argc, char **argv)
{
	prints_history = argc > 1 && !strcmp(argv[1], "--history");
	if (prints_history)
		return probe(argc - 1, argv + 1);
	return probe(argc, argv);
}
