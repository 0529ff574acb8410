// SPDX-License-Identifier: GPL-2.0
/* The table of nouns and verbs, with their help texts. */
#include <stdio.h>
#include "commands.h"
#include "cmd/batch.h"
#include "cmd/bearer.h"
#include "cmd/cat.h"
#include "cmd/cluster.h"
#include "cmd/epoch.h"
#include "cmd/expel.h"
#include "cmd/group.h"
#include "cmd/key.h"
#include "cmd/metrics.h"
#include "cmd/monitor.h"
#include "cmd/node.h"
#include "cmd/peer.h"
#include "cmd/ping.h"
#include "cmd/socket.h"
#include "cmd/status.h"
#include "cmd/tap.h"
#include "cmd/top.h"
#include "cmd/why.h"

static const struct verb status_verbs[] = {
	{ NULL, status_run, "w", "[-w]",
	  "Report the health of this node: each problem with its remedy, then\n"
	  "the node, its view and its groups. This is the default command.\n"
	  "  -w, --watch  keep running, and print each change\n"
	  "Exit status: 0 healthy, 1 degraded, 2 no quorum, 3 unknown",
	  "gsockctl status" },
};

static const struct verb why_verbs[] = {
	{ NULL, why_run, "", "NODE|HOST",
	  "Show the most recent fault of a node, and its reason: the node was\n"
	  "suspected by the failure detector, or lost from the node view; "
	  "this\n"
	  "node was suspended; or a slow consumer on the node was evicted.\n"
	  "Then show the members of that node that have left lately, and why.",
	  "gsockctl why 3\n  gsockctl why db3\n  gsockctl why 192.0.2.3" },
};

static const struct verb ping_verbs[] = {
	{ NULL, ping_run, "ciW", "NODE [-c COUNT] [-i SECONDS] [-W SECONDS]",
	  "Probe each address of a node with the cluster's own packets, and\n"
	  "print the round trips, or why there is no reply. NODE is an id, a\n"
	  "host name or an address. Needs CAP_NET_ADMIN.\n"
	  "  -c, --count COUNT       stop after this many probes\n"
	  "  -i, --interval SECONDS  between probes; the default is 1\n"
	  "  -W, --timeout SECONDS   to wait for a reply; the default is 1\n"
	  "Exit status: 0 if there was any reply, else 1",
	  "gsockctl ping -c 3 db3" },
};

static const struct verb node_verbs[] = {
	{ "show", node_show, "", "",
	  "Show the settings and state of this node, the reason if it is not\n"
	  "operating normally, and the nodes of its view in rank order.",
	  "gsockctl node show" },
	{ "set", node_set, "f",
	  "[id N] [cluster NAME] [votes N] [expected-votes N]\n"
	  "                         [partition primary|none] [heartbeat MS] "
	  "[detect MS]\n"
	  "                         [standalone on|off|auto] [epoch-floor N]\n"
	  "                         [epoch-limit N] [version N|auto] [-f]",
	  "Change settings of this node. If one is rejected, none changes.\n"
	  "  id              1 to 2147483647, unique in the cluster\n"
	  "  cluster         1 to 63 bytes. Nodes of other clusters are\n"
	  "                  ignored\n"
	  "  votes           0 to 16: votes of this node in a quorum. More\n"
	  "                  than 1 needs expected-votes\n"
	  "  expected-votes  0 to 4096: votes of the whole cluster. 0: one\n"
	  "                  for this node and one for each other node that\n"
	  "                  is a peer; none if there is no such peer and\n"
	  "                  discovery is on\n"
	  "  partition       what nodes without a quorum do. primary: suspend\n"
	  "                  their groups. none: continue as a separate\n"
	  "                  cluster, which permits split brain\n"
	  "  heartbeat       10 to 10000: heartbeat interval in milliseconds\n"
	  "  detect          30 to 60000: detection time in milliseconds,\n"
	  "                  at least 3 heartbeats. The default of 1200\n"
	  "                  tolerates virtual machines that pause for a\n"
	  "                  second\n"
	  "  standalone      on: be a cluster of one; needs no bearer, peer "
	  "or\n"
	  "                  expected-votes. Any of those turns it off. off:\n"
	  "                  the node is suspended while it has no bearer.\n"
	  "                  auto, the default in a container: on unless the\n"
	  "                  host belongs to a cluster\n"
	  "  epoch-floor     later epochs, and so view ids, exceed this "
	  "number\n"
	  "  epoch-limit     highest epoch that is safe on disk; node track\n"
	  "                  raises it. 0: do not wait for the disk\n"
	  "  version         protocol version that the cluster must not rise\n"
	  "                  above, so that nodes can be rolled back. auto:\n"
	  "                  the highest that all nodes speak, once all are\n"
	  "                  present. A number on all nodes does not wait for\n"
	  "                  absent nodes\n"
	  "  -f, --force     accept expected votes that do not match the\n"
	  "                  configured nodes, votes of which the view has no\n"
	  "                  majority, or new votes without a quorum\n"
	  "After a change of the id or the cluster name, the node leaves its\n"
	  "cluster and joins as a new node.",
	  "gsockctl node set id 1 cluster demo votes 1 expected-votes 3 "
	  "heartbeat 100 detect 1200" },
	{ "forget", node_forget, "", "",
	  "Give up the state that the nodes outside the current view may "
	  "have.\n"
	  "Groups that wait for these nodes then continue from the best state\n"
	  "that is present, which may be older or empty. If such a node "
	  "returns\n"
	  "with a newer state, its member reports a conflict. Run this once, "
	  "on\n"
	  "any node with a quorum.",
	  "gsockctl node forget" },
	{ "expel", expel_run, "f", "NODE [-f]",
	  "Keep a node out of the cluster until it is readmitted, also across\n"
	  "restarts. Its groups are suspended. It is recognized by its host\n"
	  "name, and its vote is still expected. Run this on any node.\n"
	  "  -f, --force  even if no quorum remains, or the host is unknown",
	  "gsockctl node expel db3" },
	{ "readmit", readmit_run, "", "NODE",
	  "Let an expelled node join again. Run this on any node.",
	  "gsockctl node readmit db3" },
	{ "track", epoch_track, "", "",
	  "Store each epoch of this node in /var/lib/gsock/epoch, until "
	  "SIGINT\n"
	  "or SIGTERM. restore sets epoch-floor from that file, so that view "
	  "ids\n"
	  "grow across reboots. Likewise store the expelled hosts in\n"
	  "/var/lib/gsock/expelled. gsock-epoch.service runs this command.",
	  "gsockctl node track" },
};

static const struct verb cluster_verbs[] = {
	{ "init", cluster_init, "f", "HOST... [-f]",
	  "Write /etc/gsock.conf and a key for a new cluster, and print how "
	  "to\n"
	  "copy both to the other hosts. Run it once, on one of the hosts. An\n"
	  "existing configuration is never overwritten. HOST is a name or an\n"
	  "address, with an optional :PORT; commas separate those of one "
	  "host.\n"
	  "  -f, --force  accept names that do not resolve yet",
	  "gsockctl cluster init db1 db2 db3" },
	{ "retry", cluster_retry, "", "",
	  "Keep trying what restore had to leave out at boot: names that did\n"
	  "not resolve, and bearers whose networks were not up. Exit when\n"
	  "nothing is left. gsock-retry.service runs this command.",
	  "gsockctl cluster retry" },
};

static const struct verb bearer_verbs[] = {
	{ "add", bearer_add, "f",
	  "ADDRESS [port N] [dev NAME] [discover on|off] [-f]",
	  "Send and receive over UDP at a local address. ADDRESS is an IP\n"
	  "address, a device or a host name, with an optional :PORT. The\n"
	  "default port is 7018.\n"
	  "  self         as ADDRESS: all addresses of the peer that is this\n"
	  "               host, so that all nodes can have the same file\n"
	  "  dev          send and receive only through this device, or in\n"
	  "               this VRF. An address in a VRF needs it\n"
	  "  discover on  discover nodes of the same cluster, link and port\n"
	  "               by multicast. Unless expected-votes is set or peers\n"
	  "               are configured, quorums do not apply, and a network\n"
	  "               partition causes a split brain\n"
	  "  -f, --force  send plain packets although this host has a key",
	  "gsockctl bearer add 10.0.0.1" },
	{ "del", bearer_del, "", "ADDRESS [port N]",
	  "Close a bearer. Without any bearer the node leaves its cluster, "
	  "and\n"
	  "its members are suspended.",
	  "gsockctl bearer del 10.0.0.1" },
	{ "show", bearer_show, "", "",
	  "Show all bearers, and the state of their addresses:\n"
	  "  ready      the address is configured on this host\n"
	  "  tentative  IPv6 duplicate address detection is in progress\n"
	  "  duplicate  IPv6 duplicate address detection failed\n"
	  "  removed    the address was removed from this host; the bearer\n"
	  "             works again when the address returns",
	  "gsockctl bearer show" },
};

static const struct verb peer_verbs[] = {
	{ "add", peer_add, "f",
	  "ADDRESS [port N] [alias ADDRESS [port N]]... [-f]",
	  "Add one other node. Addresses of this node are accepted and "
	  "ignored,\n"
	  "so all nodes can be given the same list. ADDRESS is an IP address\n"
	  "or a host name, with an optional :PORT.\n"
	  "  alias  a further address of the same node, up to 7. Together "
	  "they\n"
	  "         have one vote, even before that node is up\n"
	  "  -f, --force  add a node although this node has lost its quorum",
	  "gsockctl peer add 10.0.0.2 alias fd00::2" },
	{ "del", peer_del, "f", "ADDRESS [port N] [-f]",
	  "Delete a peer.\n"
	  "  -f, --force  delete a node although this node has lost its quorum",
	  "gsockctl peer del fd00::2 port 7018" },
	{ "show", peer_show, "", "",
	  "Show all peers: node, up or down, when last seen, and round-trip\n"
	  "time; with -d also the traffic counters. At the end of the line:\n"
	  "  with ADDRESS  the peer is the same multihomed node as ADDRESS;\n"
	  "                together they have one vote\n"
	  "  discovered    discovered by multicast, not configured\n"
	  "followed by the fault of the path, if there is one.",
	  "gsockctl -j peer show" },
};

static const struct verb key_verbs[] = {
	{ "add", key_add, "", "ID|FILE|-|none",
	  "Accept packets that are encrypted with a key. A node has up to "
	  "four.\n"
	  "  ID    the key in /etc/gsock/keys/ID.key\n"
	  "  FILE  the key in this file, or with - in standard input\n"
	  "  none  plain packets, which a new node accepts and sends\n"
	  "To turn encryption on or off, or to replace a key, run key add on "
	  "all\n"
	  "nodes, then key use on all nodes, then key del on all nodes, and "
	  "save.",
	  "gsockctl key add 52eb32ea" },
	{ "use", key_use, "f", "ID|FILE|-|none [-f]",
	  "Send with a key, and add it if necessary. A node without a bearer\n"
	  "also stops accepting plain packets.\n"
	  "  -f, --force  even if another node lacks the key, or is absent",
	  "gsockctl key use 52eb32ea" },
	{ "del", key_del, "f", "ID|none [-f]",
	  "Stop accepting a key, or plain packets. The key's file is kept.\n"
	  "  -f, --force  even if another node sends with the key, or is "
	  "absent",
	  "gsockctl key del none" },
	{ "show", key_show, "", "",
	  "Show the keys of this node and of the other nodes of its view: "
	  "which\n"
	  "nodes send with each key, and which accept it.",
	  "gsockctl key show" },
	{ "generate", key_generate, "", "[FILE]",
	  "Write a new random key to FILE, by default /etc/gsock/keys/ID.key,\n"
	  "and print its id. Copy the file to all nodes, for example with scp.",
	  "gsockctl key generate" },
};

static const struct verb group_verbs[] = {
	{ "show", group_show, "", "[NAME]",
	  "Show all groups of the cluster, or one: view, members, local\n"
	  "members, delivery order, the number of messages and events that the\n"
	  "slowest local consumer has not read, and whether flow control is\n"
	  "blocking the senders.",
	  "gsockctl group show" },
	{ "set", group_set, "", "NAME [mode MODE] [user USER] [group GROUP]",
	  "Change the owner or mode of a group, like chown and chmod. If one\n"
	  "change is rejected, none is made. Current members keep their access\n"
	  "rights.\n"
	  "  mode   three digits, for the owner, the group and all others: the\n"
	  "         sum of 4 (join and read) and 2 (send)\n"
	  "  user   name or number. Needs CAP_NET_ADMIN; the owner may set the\n"
	  "         others\n"
	  "  group  name or number",
	  "gsockctl group set chat mode 660 group staff" },
};

static const struct verb member_verbs[] = {
	{ "show", member_show, "", "GROUP",
	  "Show the members of a group in rank order, and its clients, with the\n"
	  "process id, user id and label that each has on its own host.\n"
	  "STATE shows whether a replica has the state of the group. Restart a\n"
	  "node only while another node has a \"synced donor\".",
	  "gsockctl member show chat" },
	{ "evict", member_evict, "", "GROUP MEMBER",
	  "Remove a hung member, or a client, from its group. MEMBER is\n"
	  "NODE/PORT or HOST/PORT, from member show. The group's owner may do\n"
	  "this without CAP_NET_ADMIN.",
	  "gsockctl member evict chat db2/7" },
};

static const struct verb counters_verbs[] = {
	{ "show", counters_show, "a", "[-a]",
	  "Show the nonzero counters of this node.\n"
	  "  -a, --all  include counters that are 0",
	  "gsockctl counters show" },
};

static const struct verb socket_verbs[] = {
	{ "show", socket_show, "", "",
	  "Show the open group sockets of all network namespaces: process,\n"
	  "group, state, unread records, and bytes in the receive and send\n"
	  "queues. The module cannot be unloaded while a socket is open. Only\n"
	  "root sees all processes, namespaces and private groups.",
	  "gsockctl socket show" },
};

static const struct verb monitor_verbs[] = {
	{ NULL, monitor_run, "", "",
	  "Print a line when the node changes its state or view, when a peer\n"
	  "goes up or down, when a group with local members has a new view,\n"
	  "and for each member that leaves such a group, with the reason.\n"
	  "Runs until SIGINT or SIGTERM.",
	  "gsockctl -j monitor" },
};

static const struct verb metrics_verbs[] = {
	{ NULL, metrics_run, OWN_OPTIONS, "[-o FILE] [-g N]",
	  "Print the metrics of this node in the text format of Prometheus.\n"
	  "  -o, --output FILE  replace this file atomically instead\n"
	  "  -g, --groups N     0 to 10000: the most groups that have series;\n"
	  "                     the default is 100\n"
	  "gsock-metrics.timer runs this command for node_exporter.",
	  "gsockctl metrics -o /var/lib/prometheus/node-exporter/gsock.prom" },
};

static const struct verb top_verbs[] = {
	{ NULL, top_run, OWN_OPTIONS, "[-b] [-d SECONDS] [-n N]",
	  "Show the groups that this node uses, stalled and busy ones first:\n"
	  "messages and bytes sent and delivered here, attempts to send that\n"
	  "flow control has blocked, and the slowest local consumer with its\n"
	  "unread records and its time without a read. The key q quits.\n"
	  "  -b, --batch          print one table after another, as for a "
	  "pipe\n"
	  "  -d, --delay SECONDS  time between tables; the default is 2\n"
	  "  -n, --iterations N   exit after this many tables",
	  "gsockctl top -b -n 1 -d 0.5" },
};

static const struct verb cat_verbs[] = {
	{ NULL, cat_run, "kos", "GROUP [-k] [-s] [-o ORDER]",
	  "Join a group, send it the lines of standard input, and print its\n"
	  "messages and views. Leave when the input has ended and all lines\n"
	  "were delivered. A member is HOST/PORT, or LABEL@HOST/PORT if it has\n"
	  "a label; HOST#NODE distinguishes hosts with the same name. In a\n"
	  "view, '*' marks this member.\n"
	  "  -k, --keep         stay in the group after the end of the input\n"
	  "  -s, --secure       create or require a secure group, which exists\n"
	  "                     only while no node accepts plain packets\n"
	  "  -o, --order ORDER  delivery order; the default is the group's\n"
	  "                       none    as they arrive\n"
	  "                       fifo    as each sender sent them\n"
	  "                       causal  after what their sender had read\n"
	  "                       total   one order for all members\n"
	  "                       safe    total, once all members' nodes have them\n"
	  "Control characters are printed as \\xNN. With -j, a message that\n"
	  "is not UTF-8 has its bytes in \"hex\" and not in \"text\".\n"
	  "To join a group called help: gsockctl cat -- help",
	  "gsockctl cat chat" },
};

static const struct verb tap_verbs[] = {
	{ NULL, tap_run, "c", "GROUP [-c COUNT]",
	  "Print the messages and views that the members of a group on this\n"
	  "node receive, without joining it. No member can notice. Unicasts\n"
	  "are shown only with CAP_NET_ADMIN. What is not printed in time is\n"
	  "dropped, and counted.\n"
	  "  -c, --count COUNT  stop after this many records",
	  "gsockctl tap chat" },
};

static const struct verb save_verbs[] = {
	{ NULL, save_run, "", "",
	  "Print the configuration of this node as commands for restore and "
	  "-b.\n"
	  "Names stay names. Discovered peers are not included, and keys only\n"
	  "by their ids.",
	  "gsockctl save >/etc/gsock.conf" },
};

static const struct verb restore_verbs[] = {
	{ NULL, restore_run, "", "[FILE]",
	  "Apply the configuration in FILE, by default /etc/gsock.conf: run "
	  "its\n"
	  "commands, and delete the bearers and peers that it does not list.\n"
	  "Existing ones that it lists are not disturbed. Settings that it "
	  "omits\n"
	  "get their defaults, except the id, standalone and epoch-*. A file\n"
	  "without key lines leaves the keys unchanged. If a line is invalid "
	  "or\n"
	  "rejected, a node with a bearer is unchanged. Any other node keeps "
	  "what\n"
	  "was applied, and is no longer standalone.",
	  "gsockctl restore" },
};

#define VERBS(v) sizeof(v) / sizeof((v)[0]), v

/* An ambiguous abbreviation selects the first matching noun. */
const struct noun nouns[] = {
	{ "status", "health report", VERBS(status_verbs) },
	{ "why", "the last fault of a node", VERBS(why_verbs) },
	{ "node", "the node of this network namespace", VERBS(node_verbs) },
	{ "bearer", "the addresses of this node", VERBS(bearer_verbs) },
	{ "peer", "the addresses of other nodes", VERBS(peer_verbs) },
	{ "key", "the keys that encrypt the packets", VERBS(key_verbs) },
	{ "group", "the groups of the cluster", VERBS(group_verbs) },
	{ "member", "the members of a group", VERBS(member_verbs) },
	{ "counters", "the counters of this node", VERBS(counters_verbs) },
	{ "socket", "the sockets of processes", VERBS(socket_verbs) },
	{ "monitor", "changes, as they happen", VERBS(monitor_verbs) },
	{ "metrics", "metrics for Prometheus", VERBS(metrics_verbs) },
	{ "top", "rates and lag by group", VERBS(top_verbs) },
	{ "cat", "a group as a pipe", VERBS(cat_verbs) },
	{ "tap", "the messages of a group, unnoticed", VERBS(tap_verbs) },
	{ "ping", "the round trip to a node", VERBS(ping_verbs) },
	{ "save", "the configuration as text", VERBS(save_verbs) },
	{ "restore", "the configuration from a file", VERBS(restore_verbs) },
	{ "cluster", "one configuration for all nodes", VERBS(cluster_verbs) },
};

const size_t n_nouns = sizeof(nouns) / sizeof(nouns[0]);

static void syntax_line(const struct noun *noun, const struct verb *verb)
{
	printf("  gsockctl %s%s%s%s%s\n", noun->name, verb->name ? " " : "",
	       verb->name ? verb->name : "", *verb->syntax ? " " : "",
	       verb->syntax);
}

void help_all(void)
{
	size_t i, v;

	puts("gsockctl shows and changes group sockets (AF_GROUP) of this network namespace.\n");
	for (i = 0; i < n_nouns; i++)
		for (v = 0; v < nouns[i].n; v++)
			syntax_line(&nouns[i], &nouns[i].verb[v]);
	puts("  gsockctl help [NOUN [VERB]], or help after any of these\n\n"
	     "  -b, --batch F  run the commands in file F, all or none: node "
	     "set, key, bearer\n"
	     "                 and peer commands, one per line, without the "
	     "word gsockctl\n"
	     "  -j, --json     print JSON; for cat and monitor, one object per "
	     "line\n"
	     "  -d, --details  print all fields, including epochs and "
	     "incarnations\n"
	     "  -h, --help     show help for the preceding words\n"
	     "  -V, --version  show the version\n"
	     "  --             treat the following arguments as neither "
	     "options nor \"help\"\n\n"
	     "The default command is status, and the default verb is show. "
	     "Words may be\n"
	     "abbreviated: gsockctl p s is peer show. An ambiguous "
	     "abbreviation selects the\n"
	     "first match in this list.\n"
	     "Any user may inspect; changes need CAP_NET_ADMIN.\n"
	     "Exit status: 0 success, 1 rejected by the kernel, 2 invalid "
	     "command line or\n"
	     "file; for status: 0 healthy, 1 degraded, 2 no quorum, 3 "
	     "unknown.");
}

void help_noun(const struct noun *noun)
{
	size_t v;

	if (noun->n == 1 && !noun->verb[0].name) {
		help_verb(noun, &noun->verb[0]);
		return;
	}
	printf("gsockctl %s: %s\n\n", noun->name, noun->what);
	for (v = 0; v < noun->n; v++)
		syntax_line(noun, &noun->verb[v]);
	printf("\nMore: gsockctl %s VERB help\n", noun->name);
}

void help_verb(const struct noun *noun, const struct verb *verb)
{
	syntax_line(noun, verb);
	printf("\n%s\n\nExample:\n  %s\n", verb->what, verb->example);
}
