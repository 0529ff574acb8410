// SPDX-License-Identifier: GPL-2.0
/* The tables of nouns, verbs and options, with their help texts. */
#include <limits.h>
#include "commands.h"
#include "args.h"
#include "cmd/access.h"
#include "cmd/bearer.h"
#include "cmd/cat.h"
#include "cmd/cluster.h"
#include "cmd/config.h"
#include "cmd/container.h"
#include "cmd/counters.h"
#include "cmd/group.h"
#include "cmd/key.h"
#include "cmd/member.h"
#include "cmd/metrics.h"
#include "cmd/monitor.h"
#include "cmd/node.h"
#include "cmd/peer.h"
#include "cmd/perf.h"
#include "cmd/ping.h"
#include "cmd/reconfigure.h"
#include "cmd/record.h"
#include "cmd/repair.h"
#include "cmd/socket.h"
#include "cmd/status.h"
#include "cmd/tap.h"
#include "cmd/top.h"
#include "cmd/track.h"
#include "cmd/why.h"

/* The parser of statements counts the arguments of a changing command itself. */
#define STATEMENT_ARGS INT_MAX

/* clang-format off */

static const struct opt status_opts[] = {
	{ .name = "watch", .letter = 'w',
	  .what = "keep running, and print each change" },
	{}
};

static const struct verb status_verbs[] = {
	{ .name = "", .run = status_run,
	  .opts = status_opts,
	  .syntax = "[-w]",
	  .what =
	  "Report the health of this node: each problem with its remedy, then\n"
	  "the node, its view and its groups. This is the default command.\n"
	  "For stores, locks and failover units, see 'gsock status'.\n"
	  "Exit status: 0 healthy, 1 degraded, 2 no quorum, 3 unknown",
	  .example = "gsockctl status" },
	{}
};

static const struct verb why_verbs[] = {
	{ .name = "", .run = why_run, .min = 1, .max = 1,
	  .missing = "the id of a node, or the name of its host,",
	  .syntax = "NODE|HOST",
	  .what =
	  "Show the most recent fault of a node, and its reason: the node was\n"
	  "suspected by the failure detector, or lost from the node view; this\n"
	  "node was suspended; or a slow consumer on the node was evicted.\n"
	  "Then show the members of that node that have left lately, and why.",
	  .example = "gsockctl why 3\n"
		     "gsockctl why db3\n"
		     "gsockctl why 192.0.2.3" },
	{}
};

static const struct opt ping_opts[] = {
	{ .name = "count", .letter = 'c', .value = "COUNT",
	  .what = "stop after this many probes" },
	{ .name = "interval", .letter = 'i', .value = "TIME",
	  .what = "between probes; the default is 1s" },
	{ .name = "timeout", .letter = 'W', .value = "TIME",
	  .what = "to wait for a reply; the default is 1s" },
	{}
};

static const struct verb ping_verbs[] = {
	{ .name = "", .run = ping_run, .min = 1, .max = 1,
	  .opts = ping_opts,
	  .missing = "the id, host name or address of a node",
	  .syntax = "NODE [-c COUNT] [-i TIME] [-W TIME]",
	  .what =
	  "Probe each address of a node with the cluster's own packets, and\n"
	  "print the round trips, or why there is no reply. NODE is an id, a\n"
	  "host name or an address. Needs CAP_NET_ADMIN.\n"
	  "Exit status: 0 if there was any reply, else 1",
	  .example = "gsockctl ping -c 3 db3" },
	{}
};

static const struct opt perf_server_opts[] = {
	{ .name = "rate", .letter = 'r', .value = "N",
	  .what = "read at most N messages a second, as a slow\n"
		  "application would" },
	{ .name = "once",
	  .what = "exit after one measurement" },
	{}
};

static const struct opt perf_client_opts[] = {
	{ .name = "size", .letter = 's', .value = "SIZE",
	  .what = "of a message: 16 to 1M; the default is 1000" },
	{ .name = "order", .letter = 'o', .value = "ORDER",
	  .what = "fifo, causal, total (the default) or safe",
	  .missing = "--order: nothing " NOT_AN_ORDER },
	{ .name = "rate", .letter = 'r', .value = "N",
	  .what = "offer N messages a second; the default is as many\n"
		  "as possible" },
	{ .name = "time", .letter = 't', .value = "TIME",
	  .what = "to send for; the default is 10s" },
	{ .name = "interval", .letter = 'i', .value = "TIME",
	  .what = "between lines; the default is 1s" },
	{ .name = "servers", .letter = 'n', .value = "N",
	  .what = "first wait until N servers have joined" },
	{ .name = "timeout", .letter = 'W', .value = "TIME",
	  .what = "to wait without progress; the default is 10s" },
	{}
};

static const struct verb perf_verbs[] = {
	{ .name = "server", .run = perf_server_run, .max = 1,
	  .opts = perf_server_opts,
	  .syntax = "[GROUP] [-r N] [--once]",
	  .what =
	  "Receive the messages of gsockctl perf client, until SIGINT or SIGTERM.\n"
	  "Run it on each node that is to receive. The default GROUP is perf.",
	  .example = "gsockctl perf server" },
	{ .name = "client", .run = perf_client_run, .max = 1,
	  .opts = perf_client_opts,
	  .syntax = "[GROUP] [-s SIZE] [-o ORDER] [-r N] [-t TIME]\n"
		    "[-i TIME] [-n N] [-W TIME]",
	  .what =
	  "Multicast to all servers of the group. Print the rate, the round\n"
	  "trips, and what has limited them: the processor, a receiver, loss or\n"
	  "the window. Without --rate, this loads the cluster fully, and the\n"
	  "round trips are those of full queues.",
	  .example = "gsockctl perf client\n"
		     "gsockctl perf client -s 64 -o safe -r 1000" },
	{}
};

#define YES_OPT { .name = "yes", .letter = 'y', \
		  .what = "do not ask for a confirmation" }

static const struct opt repair_opts[] = {
	{ .name = "force", .letter = 'f',
	  .what = "do without the hosts that are not heard, which\n"
		  "must never start with their disks again" },
	YES_OPT,
	{}
};

static const struct verb node_verbs[] = {
	{ .name = "show", .run = node_show,
	  .syntax = "",
	  .what =
	  "Show the settings and state of this node, the reason if it is not\n"
	  "operating normally, and the nodes of its view in rank order.",
	  .example = "gsockctl node show" },
	{ .name = "set", .run = change_run, .max = STATEMENT_ARGS,
	  .syntax = "[id N] [cluster NAME] [bootstrap-expect N]\n"
		    "[heartbeat TIME] [detect TIME]\n"
		    "[standalone on|off] [volatile on|off] [epoch-floor N]\n"
		    "[epoch-limit N] [version N|auto] [dscp N]\n"
		    "[bulk-dscp N]",
	  .what =
	  "Change settings of this node. If one is rejected, none changes.\n"
	  "  id                1 to 2147483647, unique in the cluster\n"
	  "  cluster           1 to 63 bytes. Nodes of other clusters are\n"
	  "                    ignored\n"
	  "  bootstrap-expect  0 to 256: hosts that form the cluster for the\n"
	  "                    first time. 0: this one and its peers.\n"
	  "                    Discovery without peers needs it\n"
	  "  heartbeat         10ms to 10s: heartbeat interval of a new\n"
	  "                    cluster. Later, use cluster set\n"
	  "  detect            30ms to 1m: likewise the detection time, at\n"
	  "                    least 3 heartbeats. The default of 1200ms\n"
	  "                    tolerates virtual machines that pause for a\n"
	  "                    second\n"
	  "  standalone        on: be a cluster of one; needs no bearer, peer\n"
	  "                    or bootstrap-expect. Any of those turns it off.\n"
	  "                    off: the node is suspended without a bearer\n"
	  "  volatile          only in a file. on: store no cluster record,\n"
	  "                    because /var/lib does not outlast a reboot\n"
	  "  epoch-floor       later epochs, and so view ids, exceed this\n"
	  "  epoch-limit       highest epoch that is safe on disk; node track\n"
	  "                    raises it. 0: none; only on a volatile host\n"
	  "  version           protocol version that the cluster must not rise\n"
	  "                    above, so that nodes can be rolled back. auto:\n"
	  "                    the highest that all nodes speak, once all are\n"
	  "                    present. A number on all nodes does not wait\n"
	  "                    for absent nodes\n"
	  "  dscp              0 to 63: DSCP of heartbeats and small messages\n"
	  "  bulk-dscp         0 to 63: DSCP of state transfers and bulk\n"
	  "                    senders\n"
	  "Each of these times needs its unit.\n"
	  "After a change of the id or the cluster name, the node leaves its\n"
	  "view and joins as a new node.",
	  .example = "gsockctl node set id 1 cluster demo bootstrap-expect 3 heartbeat 100ms detect 1200ms" },
	{ .name = "forget", .run = node_forget,
	  .destructive = true,
	  .syntax = "",
	  .what =
	  "Give up the state that the nodes outside the current view may have.\n"
	  "Groups that wait for these nodes then continue from the best state\n"
	  "that is present, which may be older or empty. If such a node returns\n"
	  "with a newer state, its member reports a conflict. Run this once, on\n"
	  "any node with a quorum.",
	  .example = "gsockctl node forget" },
	{ .name = "repair", .run = repair_run,
	  .destructive = true,
	  .opts = repair_opts,
	  .syntax = "[-f] [-y]",
	  .what =
	  "Replace the stored epoch of this host, if it is damaged or missing,\n"
	  "by the highest that any host knows. The clock of this one must be\n"
	  "right. If hosts are not heard, the command refuses; with --force, it\n"
	  "names them, and asks for a confirmation. A host that a quorum of others\n"
	  "admits needs no such command.",
	  .example = "gsockctl node repair" },
	{ .name = "track", .run = track_run,
	  .syntax = "",
	  .what =
	  "Store the cluster record and each epoch of this node in /var/lib/gsock,\n"
	  "until SIGINT or SIGTERM. restore loads both, so that the host keeps its\n"
	  "place and view ids grow across reboots. Report a disk that fails. Also\n"
	  "look up the configured names again, and add the bearers that were\n"
	  "late. gsock-track.service runs this command.",
	  .example = "gsockctl node track" },
	{}
};

static const struct opt cluster_init_opts[] = {
	{ .name = "force", .letter = 'f',
	  .what = "accept names that do not resolve yet" },
	{}
};

#define TIMEOUT_OPT { .name = "timeout", .letter = 'W', .value = "TIME", \
		      .what = "stop waiting after this time, and fail" }

static const struct opt cluster_change_opts[] = {
	TIMEOUT_OPT,
	{}
};

static const struct opt cluster_force_opts[] = { YES_OPT, TIMEOUT_OPT, {} };
static const struct opt confirm_opts[] = { YES_OPT, {} };

static const struct verb cluster_verbs[] = {
	{ .name = "show", .run = cluster_show,
	  .syntax = "",
	  .what =
	  "Show the cluster record: the hosts with their votes, and the settings\n"
	  "that they share. The STATE of a host is one of:\n"
	  "  present  it is in the view of this node\n"
	  "  heard    it is running, but is not in that view\n"
	  "  absent   this node does not hear it",
	  .example = "gsockctl cluster show" },
	{ .name = "init", .run = cluster_init, .max = INT_MAX,
	  .opts = cluster_init_opts,
	  .syntax = "[HOST...] [-f]",
	  .what =
	  "Mark this host as the founder of a new cluster; all others only join.\n"
	  "Run it once, on one host. It marks no host that is in a cluster.\n"
	  "With HOSTs, also write /etc/gsock.conf and a key, and print how to\n"
	  "copy both. Without, use the file that exists, which is never\n"
	  "overwritten. HOST is a name or an address, with an optional :PORT;\n"
	  "commas separate those of one host.",
	  .example = "gsockctl cluster init db1 db2 db3" },
	{ .name = "standalone", .run = cluster_standalone,
	  .destructive = true,
	  .syntax = "",
	  .what =
	  "Make this machine a cluster of its own, now and after every boot:\n"
	  "write /etc/gsock.conf, and enable and start gsock.service. Another\n"
	  "configuration is never overwritten. In a network namespace that\n"
	  "shares /etc with its host, change only the node of that namespace.",
	  .example = "gsockctl cluster standalone" },
	{ .name = "add", .run = cluster_add, .min = 1, .max = 3,
	  .opts = cluster_change_opts,
	  .missing = "a host",
	  .syntax = "HOST [votes N] [-W TIME]",
	  .what =
	  "Add a host that is running, and is a peer of this node. It gets its\n"
	  "votes, 0 to 16 and by default 1, when it has joined. Run this once, on\n"
	  "any host with a quorum; if it is interrupted, run it again. HOST is a\n"
	  "host name, an address or a node id.",
	  .example = "gsockctl cluster add db4" },
	{ .name = "remove", .run = cluster_remove, .min = 1, .max = 1,
	  .destructive = true,
	  .opts = cluster_change_opts,
	  .missing = "a host",
	  .syntax = "HOST [-W TIME]",
	  .what =
	  "Remove a host, which may be absent, or this one. It loses its votes,\n"
	  "and leaves the view. HOST may also be an ID from cluster show. First\n"
	  "remove its replicas from the stores, with gsock store del.",
	  .example = "gsockctl cluster remove db4" },
	{ .name = "replace", .run = cluster_replace, .min = 1, .max = 2,
	  .destructive = true,
	  .opts = cluster_change_opts,
	  .missing = "a host",
	  .syntax = "HOST [NEW] [-W TIME]",
	  .what =
	  "Give the place and the votes of a host to the running host NEW. By\n"
	  "default that is the new or reinstalled machine with the same name.",
	  .example = "gsockctl cluster replace db3" },
	{ .name = "set", .run = cluster_set, .min = 1, .max = 6,
	  .opts = cluster_change_opts,
	  .missing = "a setting",
	  .syntax = "HOST votes N | [heartbeat TIME] [detect TIME]\n"
		    "[open on|off] [-W TIME]",
	  .what =
	  "Change the votes of a host, or the settings of all hosts.\n"
	  "  votes      0 to 16\n"
	  "  heartbeat  10ms to 10s: heartbeat interval\n"
	  "  detect     30ms to 1m: detection time, at least 3 heartbeats\n"
	  "  open       on: admit nodes that are not listed, without a vote",
	  .example = "gsockctl cluster set db3 votes 2\n"
		     "gsockctl cluster set detect 2s" },
	{ .name = "force", .run = cluster_force, .min = 1, .max = INT_MAX,
	  .destructive = true,
	  .opts = cluster_force_opts,
	  .missing = "the list of the remaining hosts",
	  .syntax = "HOST... [-y] [-W TIME]",
	  .what =
	  "After a majority is lost for good, go on with these hosts only. List\n"
	  "all that are left, including this one. The others must be off, and\n"
	  "stay off, or there can be two clusters. The command names them, and\n"
	  "asks for a confirmation.",
	  .example = "gsockctl cluster force db1" },
	{ .name = "leave", .run = cluster_leave,
	  .destructive = true,
	  .opts = confirm_opts,
	  .syntax = "[-y]",
	  .what =
	  "Discard the cluster record and the id of this host, so that it can\n"
	  "join another cluster as a new host. The host must have been removed,\n"
	  "be stopped, or be standalone. If it has replicas of stores, the\n"
	  "command names them, and asks for a confirmation.",
	  .example = "gsockctl cluster leave" },
	{ .name = "keep", .run = cluster_keep,
	  .destructive = true,
	  .opts = confirm_opts,
	  .syntax = "[-y]",
	  .what =
	  "Confirm that this host was only renamed, or that its disk has moved\n"
	  "to this machine, so that it keeps its id and its votes. Never run this\n"
	  "on a clone. It needs no quorum, and asks for a confirmation.",
	  .example = "gsockctl cluster keep" },
	{}
};

static const struct opt bearer_add_opts[] = {
	{ .name = "force", .letter = 'f',
	  .what = "send plain packets if this node uses no key" },
	{}
};

static const struct verb bearer_verbs[] = {
	{ .name = "add", .run = change_run, .max = STATEMENT_ARGS,
	  .opts = bearer_add_opts,
	  .syntax = "ADDRESS [port N] [dev NAME] [discover on|off] [-f]",
	  .what =
	  "Send and receive over UDP at a local address. ADDRESS is an IP\n"
	  "address, a device or a host name, with an optional :PORT. The\n"
	  "default port is 7018. The node needs a key first; see key use.\n"
	  "  self         as ADDRESS: all addresses of the peer that is this\n"
	  "               host, so that all nodes can have the same file\n"
	  "  dev          send and receive only through this device, or in\n"
	  "               this VRF. An address in a VRF needs it\n"
	  "  discover on  discover nodes of the same cluster, link and port\n"
	  "               by multicast. Without peers, also set\n"
	  "               bootstrap-expect",
	  .example = "gsockctl bearer add 10.0.0.1" },
	{ .name = "del", .run = change_run, .max = STATEMENT_ARGS,
	  .destructive = true,
	  .syntax = "ADDRESS [port N]",
	  .what =
	  "Close a bearer. Without any bearer the node leaves its cluster, and\n"
	  "its members are suspended.",
	  .example = "gsockctl bearer del 10.0.0.1" },
	{ .name = "show", .run = bearer_show,
	  .syntax = "",
	  .what =
	  "Show all bearers, and the state of their addresses:\n"
	  "  ready      the address is configured on this host\n"
	  "  tentative  IPv6 duplicate address detection is in progress\n"
	  "  duplicate  IPv6 duplicate address detection failed\n"
	  "  removed    the address was removed from this host; the bearer\n"
	  "             works again when the address returns",
	  .example = "gsockctl bearer show" },
	{}
};

static const struct verb peer_verbs[] = {
	{ .name = "add", .run = change_run, .max = STATEMENT_ARGS,
	  .syntax = "ADDRESS [port N] [alias ADDRESS [port N]]...",
	  .what =
	  "Add the address of another node; cluster add admits a new host. The\n"
	  "addresses of this node are accepted and ignored, so all nodes can be\n"
	  "given the same list. ADDRESS is an IP address or a host name, with an\n"
	  "optional :PORT.\n"
	  "  alias  a further address of the same node, up to 7. Together they\n"
	  "         count as one host, even before that node is up",
	  .example = "gsockctl peer add 10.0.0.2 alias fd00::2" },
	{ .name = "del", .run = change_run, .max = STATEMENT_ARGS,
	  .destructive = true,
	  .syntax = "ADDRESS [port N]",
	  .what =
	  "Delete a peer. Its host keeps its votes; see cluster remove.",
	  .example = "gsockctl peer del fd00::2 port 7018" },
	{ .name = "show", .run = peer_show,
	  .syntax = "",
	  .what =
	  "Show all peers: node, up or down, when last seen, and round-trip\n"
	  "time; with -d also the traffic counters. At the end of the line:\n"
	  "  with ADDRESS  the peer is the same multihomed node as ADDRESS;\n"
	  "                together they are one host\n"
	  "  discovered    discovered by multicast, not configured\n"
	  "followed by the fault of the path, if there is one.",
	  .example = "gsockctl -j peer show" },
	{}
};

static const struct opt key_use_opts[] = {
	{ .name = "force", .letter = 'f',
	  .what = "even if another node lacks the key, or is absent" },
	{}
};

static const struct opt key_del_opts[] = {
	{ .name = "force", .letter = 'f',
	  .what = "even if another node sends with the key, or is\n"
		  "absent" },
	{}
};

static const struct verb key_verbs[] = {
	{ .name = "add", .run = change_run, .max = STATEMENT_ARGS,
	  .syntax = "ID|FILE|-",
	  .what =
	  "Accept packets that are encrypted with a key. A node has up to four.\n"
	  "  ID    the key in /etc/gsock/keys/ID.key\n"
	  "  FILE  the key in this file, or with - in standard input\n"
	  "To replace a key, run key add on all nodes, then key use on all nodes,\n"
	  "then key del on all nodes, and save.",
	  .example = "gsockctl key add 52eb32ea" },
	{ .name = "use", .run = change_run, .max = STATEMENT_ARGS,
	  .opts = key_use_opts,
	  .syntax = "ID|FILE|-|none [-f]",
	  .what =
	  "Send with a key, and add it if necessary. With none, delete all keys\n"
	  "and send plain packets, like a new node. Only a node without a bearer\n"
	  "can turn encryption on or off.",
	  .example = "gsockctl key use 52eb32ea" },
	{ .name = "del", .run = change_run, .max = STATEMENT_ARGS,
	  .destructive = true,
	  .opts = key_del_opts,
	  .syntax = "ID [-f]",
	  .what =
	  "Stop accepting a key. The key's file is kept.",
	  .example = "gsockctl key del 52eb32ea" },
	{ .name = "show", .run = key_show,
	  .syntax = "",
	  .what =
	  "Show the keys of this node and of the other nodes of its view: which\n"
	  "nodes send with each key, and which accept it.",
	  .example = "gsockctl key show" },
	{ .name = "generate", .run = key_generate, .max = 1,
	  .syntax = "[FILE]",
	  .what =
	  "Write a new random key to FILE, by default /etc/gsock/keys/ID.key,\n"
	  "and print its id. Copy the file to all nodes, for example with scp.",
	  .example = "gsockctl key generate" },
	{}
};

static const struct opt access_add_opts[] = {
	{ .name = "source", .letter = 's', .value = "PROGRAM",
	  .what = "a rule of this program, which restore keeps" },
	{ .name = "if-free", .letter = 'n',
	  .what = "with --source: only if no rule applies yet" },
	{}
};

static const struct opt access_del_opts[] = {
	{ .name = "source", .letter = 's', .value = "PROGRAM",
	  .what = "the rule of this program" },
	{}
};

static const struct verb access_verbs[] = {
	{ .name = "add", .run = access_change, .max = STATEMENT_ARGS,
	  .opts = access_add_opts,
	  .syntax = "NAME [ROLE user|group ACCOUNT]... [-s PROGRAM] [-n]",
	  .what =
	  "Reserve the name of a group for root and these accounts of this host,\n"
	  "or replace its rule. A NAME that ends in * is a prefix; only the\n"
	  "longest match applies. Sockets that lose their role are evicted. To\n"
	  "keep the rule, add it to /etc/gsock.conf on all hosts. ROLE is one of:\n"
	  "  owner   also evict and administer, as to run a store or break a lock\n"
	  "  member  join, as to hold a lock or offer a service\n"
	  "  client  connect, as to read and write a store\n"
	  "  reader  read a store, watch a lock, or find a service",
	  .example = "gsockctl access add store:conf owner user root reader group staff" },
	{ .name = "del", .run = access_change, .max = STATEMENT_ARGS,
	  .destructive = true,
	  .opts = access_del_opts,
	  .syntax = "NAME [-s PROGRAM]",
	  .what =
	  "Delete a rule. Sockets that lose their role are evicted.",
	  .example = "gsockctl access del store:conf" },
	{ .name = "show", .run = access_show, .max = 1,
	  .syntax = "[NAME]",
	  .what =
	  "Show the rules of this node, or the one that applies to a group.",
	  .example = "gsockctl access show" },
	{}
};

static const struct verb container_verbs[] = {
	{ .name = "attach", .run = container_attach, .min = 3, .max = INT_MAX,
	  .missing = "the name of the container, or its namespace,",
	  .syntax = "CONTAINER pid PID|netns NETNS [ROLE NAME]...",
	  .what =
	  "Let the network namespace of a process, or one of ip-netns(8), use this\n"
	  "node; or replace its roles. Its processes have only these roles,\n"
	  "whatever their user. ROLE and NAME are as for access add.",
	  .example = "gsockctl container attach web netns web member lock:web reader store:conf" },
	{ .name = "detach", .run = container_detach, .min = 1, .max = 1,
	  .destructive = true,
	  .missing = "the name of the container",
	  .syntax = "CONTAINER",
	  .what =
	  "Detach a container, and evict its sockets. A container is also\n"
	  "detached when its network namespace ends.",
	  .example = "gsockctl container detach web" },
	{ .name = "hook", .run = container_hook, .max = INT_MAX,
	  .syntax = "[ROLE NAME]...",
	  .what =
	  "Run as an OCI hook, with the state of a container on standard input:\n"
	  "attach it at the stage createRuntime, and detach it at poststop.",
	  .example = "gsockctl container hook member lock:web" },
	{ .name = "show", .run = container_show,
	  .syntax = "",
	  .what =
	  "Show the attached containers and their roles. A container sees only\n"
	  "itself.",
	  .example = "gsockctl container show" },
	{}
};

static const struct verb group_verbs[] = {
	{ .name = "show", .run = group_show, .max = 1,
	  .syntax = "[NAME]",
	  .what =
	  "Show all groups of the cluster, or one: view, members, local\n"
	  "members, delivery order, the number of messages and events that the\n"
	  "slowest local consumer has not read, and whether flow control is\n"
	  "blocking the senders.",
	  .example = "gsockctl group show" },
	{ .name = "set", .run = group_set, .min = 1, .max = 7,
	  .missing = "the name of a group",
	  .syntax = "NAME [mode MODE] [user USER] [group GROUP]",
	  .what =
	  "Change the owner or mode of a group, like chown and chmod. If one\n"
	  "change is rejected, none is made. Members and clients that lose their\n"
	  "access are evicted.\n"
	  "  mode   three digits, for the owner, the group and all others: the\n"
	  "         sum of 4 (read) and 2 (connect). A member needs both\n"
	  "  user   name or number. Needs CAP_NET_ADMIN; the owner may set the\n"
	  "         others\n"
	  "  group  name or number",
	  .example = "gsockctl group set chat mode 660 group staff" },
	{ .name = "del", .run = group_del, .min = 1, .max = 1,
	  .destructive = true,
	  .missing = "the name of a group",
	  .syntax = "NAME",
	  .what =
	  "End a group, whoever owns it: evict its members and clients on all\n"
	  "nodes, and wait until they have stopped. State that is only in their\n"
	  "memory is lost. Programs may create the group again; to prevent that,\n"
	  "first reserve the name with access add.",
	  .example = "gsockctl group del chat" },
	{}
};

static const struct verb member_verbs[] = {
	{ .name = "show", .run = member_show, .min = 1, .max = 1,
	  .missing = "the name of a group",
	  .syntax = "GROUP",
	  .what =
	  "Show the members of a group in rank order, and its clients, with the\n"
	  "process id, user id and label that each has on its own host.\n"
	  "STATE shows whether a replica has the state of the group. Restart a\n"
	  "node only while another node has a \"synced donor\".",
	  .example = "gsockctl member show chat" },
	{ .name = "evict", .run = member_evict, .min = 2, .max = 2,
	  .destructive = true,
	  .missing = "the group or the member",
	  .syntax = "GROUP MEMBER",
	  .what =
	  "Remove a hung member, or a client, from its group. MEMBER is\n"
	  "NODE/PORT or HOST/PORT, from member show. The group's owner may do\n"
	  "this without CAP_NET_ADMIN.",
	  .example = "gsockctl member evict chat db2/7" },
	{}
};

static const struct opt counters_show_opts[] = {
	{ .name = "all", .letter = 'a',
	  .what = "include counters that are 0" },
	{}
};

static const struct verb counters_verbs[] = {
	{ .name = "show", .run = counters_show,
	  .opts = counters_show_opts,
	  .syntax = "[-a]",
	  .what =
	  "Show the nonzero counters of this node.",
	  .example = "gsockctl counters show" },
	{}
};

static const struct verb socket_verbs[] = {
	{ .name = "show", .run = socket_show,
	  .syntax = "",
	  .what =
	  "Show the open group sockets of all network namespaces: process,\n"
	  "group, state, unread records, and bytes in the receive and send\n"
	  "queues. The module cannot be unloaded while a socket is open. Only\n"
	  "root sees all processes, namespaces and private groups.",
	  .example = "gsockctl socket show" },
	{}
};

static const struct verb monitor_verbs[] = {
	{ .name = "", .run = monitor_run,
	  .syntax = "",
	  .what =
	  "Print a line when the node changes its state or view, when a peer\n"
	  "goes up or down, when a group with local members has a new view,\n"
	  "and for each member that leaves such a group, with the reason.\n"
	  "Runs until SIGINT or SIGTERM.",
	  .example = "gsockctl -j monitor" },
	{}
};

static const struct opt metrics_opts[] = {
	{ .name = "output", .letter = 'o', .value = "FILE",
	  .what = "replace this file atomically instead" },
	{ .name = "groups", .letter = 'g', .value = "N",
	  .what = "0 to 10000: the most groups that have series; the\n"
		  "default is 100" },
	{}
};

static const struct verb metrics_verbs[] = {
	{ .name = "", .run = metrics_run,
	  .opts = metrics_opts,
	  .syntax = "[-o FILE] [-g N]",
	  .what =
	  "Print the metrics of this node in the text format of Prometheus.\n"
	  "gsock-metrics.timer runs this command for node_exporter.",
	  .example = "gsockctl metrics -o /var/lib/prometheus/node-exporter/gsock.prom" },
	{}
};

static const struct opt top_opts[] = {
	{ .name = "batch", .letter = 'b',
	  .what = "print one table after another, as for a pipe" },
	{ .name = "delay", .letter = 'd', .value = "TIME",
	  .what = "time between tables; the default is 2s" },
	{ .name = "iterations", .letter = 'n', .value = "N",
	  .what = "exit after this many tables" },
	{}
};

static const struct verb top_verbs[] = {
	{ .name = "", .run = top_run,
	  .opts = top_opts,
	  .syntax = "[-b] [-d TIME] [-n N]",
	  .what =
	  "Show the groups that this node uses, stalled and busy ones first:\n"
	  "messages and bytes sent and delivered here, attempts to send that\n"
	  "flow control has blocked, and the slowest local consumer with its\n"
	  "unread records and its time without a read. The key q quits.",
	  .example = "gsockctl top -b -n 1 -d 0.5" },
	{}
};

static const struct opt cat_opts[] = {
	{ .name = "keep", .letter = 'k',
	  .what = "stay in the group after the end of the input" },
	{ .name = "secure", .letter = 's',
	  .what = "create or require a secure group, which exists\n"
		  "only in an encrypted cluster" },
	{ .name = "mode", .letter = 'm', .value = "MODE",
	  .what = "of a new group; the default is 600" },
	{ .name = "owner", .letter = 'u', .value = "USER",
	  .what = "also enter a group that belongs to this user" },
	{ .name = "order", .letter = 'o', .value = "ORDER",
	  .what = "delivery order; the default is the group's\n"
		  "  fifo    as each sender sent them\n"
		  "  causal  after what their sender had read\n"
		  "  total   one order for all members\n"
		  "  safe    total, once all members' nodes have them",
	  .missing = "--order: nothing " NOT_AN_ORDER },
	{ .name = "reply", .letter = 'r', .value = "TEXT",
	  .what = "reply to each query, instead of declining it" },
	{ .name = "client", .letter = 'c',
	  .what = "send without joining the group" },
	{ .name = "query", .letter = 'q',
	  .what = "like --client, but send each line as a query, and\n"
		  "print each member's reply, or why it is missing;\n"
		  "exit with 3 if one is missing" },
	{ .name = "first", .letter = 'n', .value = "N",
	  .what = "with --query, wait only for this many replies" },
	{ .name = "timeout", .letter = 'W', .value = "TIME",
	  .what = "limit each wait for the group; the default is 10s\n"
		  "with --query, and none with --client" },
	{}
};

static const struct verb cat_verbs[] = {
	{ .name = "", .run = cat_run, .min = 1, .max = 1,
	  .opts = cat_opts,
	  .missing = "the name of a group",
	  .syntax = "GROUP [-k] [-s] [-m MODE] [-u USER] [-o ORDER]\n"
		    "[-r TEXT] [-c|-q] [-n N] [-W TIME]",
	  .what =
	  "Join a group, send it the lines of standard input, and print its\n"
	  "messages and views. Leave when the input has ended and all lines\n"
	  "were delivered. A member is HOST/PORT, or LABEL@HOST/PORT if it has\n"
	  "a label; HOST#NODE distinguishes hosts with the same name. In a\n"
	  "view, '*' marks this member.\n"
	  "Control characters are printed as \\xNN. With -j, a message that\n"
	  "is not UTF-8 has its bytes in \"hex\" and not in \"text\".\n"
	  "To join a group called help: gsockctl cat -- help",
	  .example = "gsockctl cat workers --keep --reply idle\n"
		     "echo load | gsockctl cat workers --query" },
	{}
};

static const struct opt tap_opts[] = {
	{ .name = "count", .letter = 'c', .value = "COUNT",
	  .what = "stop after this many records" },
	{}
};

static const struct verb tap_verbs[] = {
	{ .name = "", .run = tap_run, .min = 1, .max = 1,
	  .opts = tap_opts,
	  .missing = "the name of a group",
	  .syntax = "GROUP [-c COUNT]",
	  .what =
	  "Print the messages and views that the members of a group on this\n"
	  "node receive, without joining it. No member can notice. Unicasts\n"
	  "are shown only with CAP_NET_ADMIN. What is not printed in time is\n"
	  "dropped, and counted.",
	  .example = "gsockctl tap chat" },
	{}
};

static const struct verb save_verbs[] = {
	{ .name = "", .run = save_run, .max = 1,
	  .syntax = "[FILE]",
	  .what =
	  "Print the configuration of this node as commands for restore and -b,\n"
	  "or replace FILE by it atomically. FILE is left alone if the node is\n"
	  "stopped. Names stay names. Discovered peers are not included, and\n"
	  "keys only by their ids.",
	  .example = "gsockctl save /etc/gsock.conf" },
	{}
};

static const struct opt restore_opts[] = {
	{ .name = "force", .letter = 'f',
	  .what = "start although this host lacks the first\n"
		  "address of its own peer, and reload although\n"
		  "the file lacks a running host" },
	{ .name = "test", .what = "only check the lines of the file" },
	{}
};

static const struct verb restore_verbs[] = {
	{ .name = "", .run = restore_run, .max = 1,
	  .destructive = true,
	  .opts = restore_opts,
	  .syntax = "[FILE] [-f] [--test]",
	  .what =
	  "Apply the configuration in FILE, by default /etc/gsock.conf: run its\n"
	  "commands, and delete the bearers, peers and rules that it lacks.\n"
	  "Existing ones that it lists are not disturbed. Settings that it omits\n"
	  "get their defaults, except the id, standalone and epoch-*. A file\n"
	  "with a bearer needs \"key use ID\", or for plain packets \"key use\n"
	  "none\". If a line is invalid or rejected, a node with a bearer is\n"
	  "unchanged. Any other node keeps what was applied, and is no longer\n"
	  "standalone.",
	  .example = "gsockctl restore" },
	{}
};

/* An ambiguous abbreviation selects the first matching noun. */
static const struct noun nouns[] = {
	{ "status", .what = "health of the nodes", .verbs = status_verbs },
	{ "why", .what = "the last fault of a node", .verbs = why_verbs },
	{ "node", .what = "the node of this network namespace", .verbs = node_verbs },
	{ "bearer", .what = "the addresses of this node", .verbs = bearer_verbs },
	{ "peer", .what = "the addresses of other nodes", .verbs = peer_verbs },
	{ "key", .what = "the keys that encrypt the packets", .verbs = key_verbs },
	{ "group", .what = "the groups of the cluster", .verbs = group_verbs },
	{ "member", .what = "the members of a group", .verbs = member_verbs },
	{ "counters", .what = "the counters of this node", .verbs = counters_verbs },
	{ "socket", .what = "the sockets of processes", .verbs = socket_verbs },
	{ "monitor", .what = "changes, as they happen", .verbs = monitor_verbs },
	{ "metrics", .what = "metrics for Prometheus", .verbs = metrics_verbs },
	{ "top", .what = "rates and lag by group", .verbs = top_verbs },
	{ "cat", .what = "a group as a pipe", .verbs = cat_verbs },
	{ "tap", .what = "the messages of a group, unnoticed", .verbs = tap_verbs },
	{ "ping", .what = "the round trip to a node", .verbs = ping_verbs },
	{ "perf", .what = "the rate and latency of a group", .verbs = perf_verbs },
	{ "save", .what = "the configuration as text", .verbs = save_verbs },
	{ "restore", .what = "the configuration from a file", .verbs = restore_verbs },
	{ "cluster", .what = "the hosts, and their votes", .verbs = cluster_verbs },
	{ "access", .what = "who may use which names", .verbs = access_verbs },
	{ "container", .what = "the namespaces that use this node", .verbs = container_verbs },
};

static const struct opt common_opts[] = {
	{ .name = "batch", .letter = 'b', .value = "FILE", .alone = true,
	  .what = "run the commands in FILE, all or none: node set,\n"
		  "key, bearer, peer and access commands, one per\n"
		  "line, without the word gsockctl",
	  .missing = "--batch: the name of a file is missing" },
	{ .name = "json", .letter = 'j',
	  .what = "print JSON; for cat and monitor, one object per\n"
		  "line" },
	{ .name = "details", .letter = 'd',
	  .what = "print all fields, including epochs and\n"
		  "incarnations" },
	{ .name = "help", .letter = 'h',
	  .what = "show help for the preceding words" },
	{ .name = "version", .letter = 'V', .alone = true,
	  .what = "show the version" },
	{}
};

const struct opt *const batch_option = &common_opts[0];

static const char *const toolkit_nouns[] = {
	"backup", "channel", "commit", "file", "flow", "gossip", "kv", "lease",
	"lock", "register", "service", "store", NULL
};

const struct program gsockctl = {
	.name = "gsockctl",
	.what = "gsockctl shows and changes group sockets (AF_GROUP) of this network namespace.",
	.notes =
	"The default command is status, and the default verb is show. The word help may\n"
	"follow any command.\n"
	"Any user may inspect; changes need CAP_NET_ADMIN.\n"
	"Exit status: 0 success, 1 rejected by the kernel, 2 invalid command line or\n"
	"file; for status: 0 healthy, 1 degraded, 2 no quorum, 3 unknown.",
	.section = 8,
	.nouns = nouns,
	.n_nouns = sizeof(nouns) / sizeof(nouns[0]),
	.opts = common_opts,
	.default_noun = "status",
	.default_verb = "show",
	.sibling = "gsock",
	.sibling_nouns = toolkit_nouns,
};

/* clang-format on */
