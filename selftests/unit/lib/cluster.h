/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Runs whole nodes in a unit test: several engines, one clock, a network in
 * which the test decides about each packet, and a record of all that was
 * delivered.
 *
 * Path p of each node leads to node p. If there is a second network
 * (u_add_second_network()), path U_NODES + p leads to node p by that one. Nothing is random
 * unless the filter of a test makes it so.
 */
#ifndef UNIT_CLUSTER_H
#define UNIT_CLUSTER_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "gpe_info.h"
#include "gpe_step.h"
#include "gpe_view_diff.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/control.h"
#include "wire/item.h"
#include "wire/packet.h"
#include "wire/value.h"
#include "stream/ack.h"
#include "stream/cut.h"
#include "stream/retransmit.h"
#include "stream/receive.h"
#include "stream/region.h"
#include "stream/send.h"
#include "stream/store.h"
#include "detect/heartbeat.h"
#include "detect/discovery.h"
#include "detect/flap.h"
#include "detect/multihome.h"
#include "detect/lease.h"
#include "detect/pmtu.h"
#include "detect/path.h"
#include "detect/timeout.h"
#include "detect/failover.h"
#include "group/view_change.h"
#include "group/xfer.h"
#include "group/credit.h"
#include "group/deliver.h"
#include "group/grant.h"
#include "group/install.h"
#include "group/local.h"
#include "group/lossy.h"
#include "group/marker.h"
#include "group/total_order.h"
#include "group/stage.h"
#include "group/submit.h"
#include "group/table.h"
#include "group/dispatch.h"
#include "group/unread.h"
#include "directory/batch.h"
#include "directory/log.h"
#include "directory/epoch_change.h"
#include "directory/request.h"
#include "directory/quota.h"
#include "directory/snapshot.h"
#include "directory/donor.h"
#include "cluster/acceptor.h"
#include "cluster/proposer.h"
#include "cluster/clique.h"
#include "cluster/election.h"
#include "cluster/fsm.h"
#include "cluster/reasm.h"
#include "cluster/proposal.h"
#include "cluster/paxos.h"
#include "cluster/paxos_msg.h"

#define U_MS GPE_MS
#define U_NODES 8
/* A set of nodes as the engine has it: node i for each bit i of @mask. */
#define U_SET(mask) ((struct gpe_set){ mask })
/* Short, since tests often wait until a death is noticed. */
#define U_DETECT_NS (300 * U_MS)

struct u_net;
struct u_node;
struct u_host;

/* A record as a socket saw it. */
struct u_rec {
	u8 type;		/* enum gpe_rec_type */
	u8 level;
	u32 len;
	u64 tag;		/* first 8 bytes; U64_MAX: shorter, or damaged */
	u64 hash;		/* of all bytes */
	u64 position;
	u64 lamport;
	u8 rpc; /* enum gpe_rpc_kind */
	u32 number;
	u32 lost;		/* gpe_rec.lost */
	struct gpe_vid vid;
	struct gpe_addr sender;
	struct gpe_view *view;	/* with a reference */
	bool moves;		/* resumed: another view follows */
	struct gpe_xfer_rec xfer;
};

struct u_sock {
	struct u_sock *next;
	struct u_node *node;
	struct u_host *host;
	struct gpe_local *local;
	u32 port;
	char name[GPE_NAME_MAX + 1];
	bool bound;		/* GONE has not come */
	bool client;
	bool attached;		/* reads: between its first and last view */
	bool closing;
	int error;		/* of GONE */
	u32 query_number; /* see u_query() */
	u16 reason; /* of GONE */
	enum gpe_block block;	/* of the last send */
	struct gpe_vid vid;	/* of the last send */
	struct u_rec *rec;
	u32 n_recs;
};

/* A group's log on a node: what was not read yet. */
struct u_host {
	struct u_host *next;
	char name[GPE_NAME_MAX + 1];
	struct list_head log;
	u32 wakes;
};

struct u_node {
	struct u_net *net;
	u32 index;
	struct gpe_cfg cfg;
	struct gpe_node *engine; /* NULL: not running */
	struct gpe_out *out;
	u64 inc;
	u64 skew;		/* this node's clock is so far ahead */
	u64 slow;		/* its wall clock is so far behind */
	u64 paused_until;
	bool hold;		/* programs do not read */
	bool lazy;		/* what does not fit into a step is left */
	bool more;		/* something was left so */
	u32 max_work; /* highest gpe_out.work so far */
	u32 mtu;
	u32 next_port;
	/* The last GPE_ACT_FAULT of each type, and the number of that type. */
	struct gpe_fault fault[GPE_FAULT_RESUMED + 1];
	u32 n_faults[GPE_FAULT_RESUMED + 1];
	struct u_host *hosts;
	struct u_sock *socks;
	/* The n-th allocation from now on fails, 0: none does. */
	long fail_in;
	bool failed;
	/* Between these times all allocations in steps fail, or (@short_cells)
	 * the reserve gets no cells.
	 */
	u64 short_from;
	u64 short_to;
	bool short_cells;
};

/*
 * The fate of a packet, by a filter: how many copies arrive, and how much
 * later.
 */
struct u_fate {
	u32 copies;
	u64 delay_ns;
};

typedef void u_filter(struct u_net *net, u32 from, u32 to,
		      const struct gpe_shim_buf *buf, struct u_fate *fate);

struct u_packet {
	u64 at;
	u64 nr;
	u32 from;
	u32 to;
	struct gpe_shim_buf *buf;
};

struct u_net {
	u64 now;
	u32 n;
	bool quiet;		/* sockets keep no records */
	bool apart;		/* each socket has a process of its own */
	bool client;		/* sockets that join are clients */
	u8 xfer_flags; /* GPE_QUOTA_* of sockets that join */
	struct gpe_position saved_pos; /* the same */
	u16 umask;		/* bits that new groups do not have */
	struct gpe_cred cred; /* rights of sockets that join */
	u32 gid;		/* their group, 0: 7 */
	u64 rng;
	struct u_node node[U_NODES];
	bool cut[U_NODES][U_NODES];
	u32 dead;		/* networks that carry nothing, a mask */
	u32 network; /* for a filter: the packet's network */
	u_filter *filter;
	u64 filter_arg;
	struct u_packet *heap;
	u32 heap_n, heap_size;
	u64 heap_nr;
	u64 sent;
};

/* Makes nodes 0 to @n - 1, which do not run yet. */
struct u_net *u_new(u32 n);
/* Adds a second network for all nodes that run. */
void u_add_second_network(struct u_net *net);
/* Frees everything, and checks that no allocation and no buffer is left. */
void u_free(struct u_net *net);
/* Runs @n nodes until they are one view. */
struct u_net *u_cluster(u32 n);
void u_start(struct u_net *net, u32 i);
/* Starts a node without bearer and peers, which is a cluster of its own. */
void u_start_alone(struct u_net *net, u32 i);
void u_kill(struct u_net *net, u32 i);
void u_goodbye(struct u_net *net, u32 i);
/* Cuts or restores the link, both ways. */
void u_link(struct u_net *net, u32 a, u32 b, bool up);
/* The same for the links between @i and all others; @off: cut. */
void u_isolate(struct u_net *net, u32 i, bool off);

void u_event(struct u_net *net, u32 i, struct gpe_event *ev);
void u_inject(struct u_net *net, u32 to, u32 path, const u8 *p, u32 len);
/* Runs the next event that is due up to @until; false if there is none. */
bool u_turn(struct u_net *net, u64 until);
void u_run(struct u_net *net, u64 ns);

/* Runs until @cond is true, for at most @ms. Returns whether it is. */
#define u_until(net, cond, ms)						\
	({								\
		u64 u_end = (net)->now + (ms) * U_MS;			\
									\
		while (!(cond) && u_turn(net, u_end))			\
			;						\
		!!(cond);						\
	})
#define u_wait(net, cond, ms) assert_true(u_until(net, cond, ms))

u64 u_random(struct u_net *net, u32 below);
u64 u_count(const struct u_net *net, u32 i, enum gpe_counter c);
bool u_state_is(const struct u_net *net, u32 i, enum gpe_state state);
/* These nodes (a mask), and no others, are one node view, at each of them. */
bool u_one_view(const struct u_net *net, u32 mask);
enum gpe_node_reason u_reason(const struct u_net *net, u32 i);

/* ---- programs ---- */

struct u_sock *u_join(struct u_net *net, u32 i, const char *name);
int u_try_join(struct u_net *net, u32 i, const char *name,
	       const struct gpe_props *props, u32 limit, struct u_sock **out);
/* Connects as a client, and does not wait. */
struct u_sock *u_connect(struct u_net *net, u32 i, const char *name);
/* Joins, and waits for the first view of the member. */
struct u_sock *u_member(struct u_net *net, u32 i, const char *name);
void u_leave(struct u_net *net, struct u_sock *s);
/* Tries once. Returns 0 or -errno; s->block and s->vid say more. */
int u_send(struct u_net *net, struct u_sock *s, u8 level, u32 len, u64 tag);
/* Sends only if the current view is @vid. */
int u_send_in(struct u_net *net, struct u_sock *s, const struct gpe_vid *vid);
int u_send_to(struct u_net *net, struct u_sock *s, const struct gpe_addr *to,
	      u32 len, u64 tag);
/* Sends to the @n members in @to. */
int u_send_some(struct u_net *net, struct u_sock *s, const struct gpe_addr *to,
		u32 n, u8 level, u32 len, u64 tag);
/*
 * Node 0 has @max in group "g" by @join, which is u_join() or u_connect(). One more is
 * refused with @err, until another has left.
 */
void u_fill(struct u_net *net,
	    struct u_sock *(*join)(struct u_net *, u32, const char *), u32 max,
	    int err);
/* Declines to answer a question of @to: with @len bytes of text. */
int u_decline(struct u_net *net, struct u_sock *s, const struct gpe_addr *to,
	      u32 len);
/*
 * Asks all members question @number, or @any other one. @s->asked is then how many
 * it was for, if to all.
 */
int u_query(struct u_net *net, struct u_sock *s, bool any, u32 number, u32 len,
	    u64 tag);
struct gpe_addr u_addr(const struct u_sock *s);
/* Tries again after each WAKE until the message is accepted. */
void u_push(struct u_net *net, struct u_sock *s, u8 level, u32 len, u64 tag);
/* Programs of the node read at most @max records. */
u32 u_read(struct u_net *net, u32 i, u32 max);
u32 u_unread(const struct u_net *net, u32 i);
u64 u_hash(u64 tag, u32 len);

/* Records that @s has read. */
u32 u_msgs(const struct u_sock *s);
const struct u_rec *u_msg(const struct u_sock *s, u32 nr);
u32 u_recs(const struct u_sock *s, enum gpe_rec_type type);
const struct u_rec *u_last_view(const struct u_sock *s);
u32 u_members(const struct u_sock *s);
bool u_got(const struct u_sock *s, u64 tag);

/*
 * Checks V1 to V5 and V7 (kmod/docs/protocol.rst) for all sockets that there
 * ever were.
 */
void u_check(struct u_net *net);

#endif /* UNIT_CLUSTER_H */
