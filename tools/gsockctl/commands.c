// SPDX-License-Identifier: GPL-2.0
/* All nouns and verbs of the command line, with their help texts. */
#include <stdio.h>
#include "gsockctl.h"

static const struct verb status_verbs[] = {
	{ NULL, status, "w", "[-w]",
	  "Says whether all is well: first what is wrong, and what to do; then\n"
	  "this node, its view and its groups. Without any words gsockctl does\n"
	  "the same.\n"
	  "  -w, --watch  goes on, and prints each change\n"
	  "Exit status: 0 well, 1 degraded, 2 no quorum, 3 cannot tell",
	  "gsockctl status" },
};

static const struct verb why_verbs[] = {
	{ NULL, why, "", "NODE|HOST",
	  "Shows what happened to a node last, and the evidence: suspected,\n"
	  "since it was silent; lost from the view of nodes; suspended, for\n"
	  "this node; or evicted, for a member that had too much unread.",
	  "gsockctl why 3\n  gsockctl why db3\n  gsockctl why 192.0.2.3" },
};

static const struct verb node_verbs[] = {
	{ "show", node_show, "", "",
	  "Shows this node: its settings, its state and, if it waits, why;\n"
	  "and the nodes of its view in rank order.",
	  "gsockctl node show" },
	{ "set", node_set, "",
	  "[id N] [cluster NAME] [votes N] [expected-votes N]\n"
	  "                         [partition primary|none] [heartbeat MS] [detect MS]",
	  "Changes settings of this node. If one is refused, none changes.\n"
	  "  id              1 to 2147483647, unique in the cluster\n"
	  "  cluster         1 to 63 bytes. Nodes of other clusters are\n"
	  "                  ignored\n"
	  "  votes           0 to 16: votes of this node in a quorum\n"
	  "  expected-votes  0 to 1024: votes of the whole cluster. 0: one\n"
	  "                  for this node and one for each other node that\n"
	  "                  is a peer; none if there is no such peer and a\n"
	  "                  bearer discovers\n"
	  "  partition       what nodes without a quorum do. primary: they\n"
	  "                  suspend their groups. none: they go on as a\n"
	  "                  cluster of their own\n"
	  "  heartbeat       10 to 10000: milliseconds between two of them\n"
	  "  detect          30 to 60000: a node that is silent for so many\n"
	  "                  milliseconds counts as dead. At least 3\n"
	  "                  heartbeats; 1200 unless set, since guests stand\n"
	  "                  still for up to a second\n"
	  "With another id or cluster it counts as another node: it leaves\n"
	  "its cluster and joins anew.",
	  "gsockctl node set id 1 cluster demo votes 1 expected-votes 3 heartbeat 100 detect 1200" },
};

static const struct verb bearer_verbs[] = {
	{ "add", bearer_add, "", "ADDRESS [port N] [discover on|off]",
	  "Has this node send and listen at an address of this host, over\n"
	  "UDP. ADDRESS is IPv4 or IPv6 in digits, the port is 7018 unless\n"
	  "given.\n"
	  "  discover on  nodes of the same cluster, link and port find\n"
	  "               each other by multicast. Unless expected-votes is\n"
	  "               set or peers are configured, there is no quorum:\n"
	  "               if the cluster falls apart, each part goes on",
	  "gsockctl bearer add 10.0.0.1" },
	{ "del", bearer_del, "", "ADDRESS [port N]",
	  "Closes a bearer. Without its last one the node leaves its cluster,\n"
	  "and its members go on alone, without a quorum: end them first.",
	  "gsockctl bearer del 10.0.0.1" },
	{ "show", bearer_show, "", "",
	  "Shows all bearers, and the state of their addresses:\n"
	  "  ready      this host has the address\n"
	  "  checking   IPv6: this host checks that no other host has it\n"
	  "  duplicate  IPv6: another host has it\n"
	  "  gone       this host does not have it any more; when it comes\n"
	  "             back the bearer works again",
	  "gsockctl bearer show" },
};

static const struct verb peer_verbs[] = {
	{ "add", peer_add, "", "ADDRESS... [port N]",
	  "Names the addresses where another node of the cluster listens,\n"
	  "up to 8 at once. Together they count as one node with one vote,\n"
	  "even before it is heard. A port is for the addresses before it.\n"
	  "Addresses of this node itself are accepted and ignored, so all\n"
	  "nodes can be given the same list.",
	  "gsockctl peer add 10.0.0.2 fd00::2" },
	{ "del", peer_del, "", "ADDRESS [port N]", "Forgets a peer.",
	  "gsockctl peer del fd00::2 port 7018" },
	{ "show", peer_show, "", "",
	  "Shows all peers: node, up or down, when last heard and round trip;\n"
	  "with -d also what was sent and received. At the end of the line:\n"
	  "  with ADDRESS  this address is of the same node as ADDRESS;\n"
	  "                together they have one vote\n"
	  "  found         found by multicast, and not configured\n"
	  "and what is wrong with the path, if anything is.",
	  "gsockctl -j peer show" },
};

static const struct verb group_verbs[] = {
	{ "show", group_show, "", "[NAME]",
	  "Shows all groups of the cluster, or one: view, members, members\n"
	  "on this node, order, and how many messages and events the slowest\n"
	  "reader on this node has not read. Says also if members cannot\n"
	  "send until others have read.",
	  "gsockctl group show" },
	{ "set", group_set, "", "NAME [mode MODE] [user USER] [group GROUP]",
	  "Gives a group another owner or mode, as chown and chmod do with a\n"
	  "file. If one is refused, none changes. Those who are in the group\n"
	  "keep their rights.\n"
	  "  mode   three digits, for the owner, the group and all others: the\n"
	  "         sum of 4 (join and read) and 2 (send)\n"
	  "  user   name or number. Needs CAP_NET_ADMIN; the owner may set the\n"
	  "         others\n"
	  "  group  name or number",
	  "gsockctl group set chat mode 660 group staff" },
};

static const struct verb member_verbs[] = {
	{ "show", member_show, "", "GROUP",
	  "Shows the members of a group in rank order, and its clients, with the\n"
	  "process, user and label of each, as its own host numbers them.",
	  "gsockctl member show chat" },
};

static const struct verb counters_verbs[] = {
	{ "show", counters_show, "a", "[-a]",
	  "Shows the counters of this node that are not 0.\n"
	  "  -a, --all  also those that are 0",
	  "gsockctl counters show" },
};

static const struct verb socket_verbs[] = {
	{ "show", socket_show, "", "",
	  "Shows the group sockets that processes have open, in all network\n"
	  "namespaces: process, group, state, and how many records it has\n"
	  "not read. The module cannot be removed while there is one. Only\n"
	  "root sees the sockets of all users.",
	  "gsockctl socket show" },
};

static const struct verb monitor_verbs[] = {
	{ NULL, monitor, "", "",
	  "Prints a line when the node changes its state or view, when a peer\n"
	  "goes up or down, and when a group with members here has a new view.\n"
	  "Ends with SIGINT or SIGTERM.",
	  "gsockctl -j monitor" },
};

static const struct verb cat_verbs[] = {
	{ NULL, cat, "ko", "GROUP [-k] [-o ORDER]",
	  "Joins a group and sends it the lines of standard input; prints\n"
	  "its messages and views. Leaves when the input is at its end and\n"
	  "all lines have come back. A member is HOST/PORT, or LABEL@HOST/PORT\n"
	  "if it has a label; HOST#NODE where hosts have the same name. In a\n"
	  "view, '*' marks this member.\n"
	  "  -k, --keep         stays in the group at the end of the input\n"
	  "  -o, --order ORDER  order of the messages; the group's unless\n"
	  "                     given\n"
	  "                       none    as they arrive\n"
	  "                       fifo    as each sender sent them\n"
	  "                       causal  after what their sender had read\n"
	  "                       total   one order for all members\n"
	  "                       safe    total, once all nodes have them\n"
	  "Control characters are printed as \\xNN. With -j, a message that\n"
	  "is not UTF-8 has its bytes in \"hex\" and not in \"text\".\n"
	  "To join a group called help: gsockctl cat -- help",
	  "gsockctl cat chat" },
};

static const struct verb save_verbs[] = {
	{ NULL, save, "", "",
	  "Prints the configuration of this node: commands for restore and -b.\n"
	  "Nodes that were found by multicast are not a part of it.",
	  "gsockctl save >/etc/gsock.conf" },
};

static const struct verb restore_verbs[] = {
	{ NULL, restore, "", "[FILE]",
	  "Makes the configuration that FILE describes, /etc/gsock.conf unless\n"
	  "given: runs its commands, and deletes bearers and peers that it does\n"
	  "not name. Those that are there stay untouched, and so do settings\n"
	  "of the node that FILE does not name. If a line is wrong or refused,\n"
	  "nothing changes.",
	  "gsockctl restore" },
};

#define VERBS(v) sizeof(v) / sizeof((v)[0]), v

/* Where a short word fits several nouns it stands for the first of them. */
const struct noun nouns[] = {
	{ "status", "is all well?", VERBS(status_verbs) },
	{ "why", "what happened to a node", VERBS(why_verbs) },
	{ "node", "this network namespace: it is a node", VERBS(node_verbs) },
	{ "bearer", "the addresses of this node", VERBS(bearer_verbs) },
	{ "peer", "the addresses of other nodes", VERBS(peer_verbs) },
	{ "group", "the groups of the cluster", VERBS(group_verbs) },
	{ "member", "the members of a group", VERBS(member_verbs) },
	{ "counters", "the counters of this node", VERBS(counters_verbs) },
	{ "socket", "the sockets of processes", VERBS(socket_verbs) },
	{ "monitor", "changes, as they happen", VERBS(monitor_verbs) },
	{ "cat", "a group as a pipe", VERBS(cat_verbs) },
	{ "save", "the configuration as text", VERBS(save_verbs) },
	{ "restore", "the configuration from a file", VERBS(restore_verbs) },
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
	     "  -b, --batch F  runs the commands of file F, all or none: those of node set,\n"
	     "                 bearer and peer, one a line, without the word gsockctl\n"
	     "  -j, --json     JSON: an array or object, one object a line for cat, monitor\n"
	     "  -d, --details  more of everything, also numbers of 20 digits\n"
	     "  -h, --help     help for the words before it\n"
	     "  -V, --version  the version\n"
	     "  --             the words after it are neither options nor \"help\"\n\n"
	     "Without words it is status, and without a verb it is show. Words may be\n"
	     "shortened: gsockctl p s is peer show. If several words begin like that, the\n"
	     "first one of this list counts.\n"
	     "Everybody may look; changes need CAP_NET_ADMIN.\n"
	     "Exit status: 0 success, 1 refused by the kernel, 2 wrong command line or\n"
	     "line of a file; of status: 0 well, 1 degraded, 2 no quorum, 3 cannot tell.");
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
