/* SPDX-License-Identifier: GPL-2.0 */
/*
 * A deterministic simulator of a cluster. Each node runs the engine of the
 * kernel module. Everything else, that is time, network, programs and faults,
 * is made from one seed, so a seed that fails will fail again. The judge
 * (selftests/judge) is told only what programs would see.
 */
#ifndef SIM_H
#define SIM_H

#include "gpe_info.h"
#include "gpe_step.h"

enum {
	SIM_NODES = GPE_NODES_MAX,
	SIM_NODES_TYPICAL = 7, /* 99 of 100 seeds have no more nodes */
	SIM_GROUPS = 200,
	SIM_NETWORKS = 3, /* networks; a node has an address in each */
	SIM_SOCKS = 48, /* sockets of a node, at most */
	SIM_MSGS = 1 << 16,
	SIM_SOME = 3, /* receivers of a message to some */
	SIM_LIMIT = GPE_MSG_MAX + GPE_LIMIT_SLACK, /* limit of a socket */
	/* Order levels that programs use, 1 << enum gpe_level. */
	SIM_LEVELS = (1 << GPE_LOSSY) - 1,
};

#define SIM_MS 1000000ULL
#define SIM_S (1000 * SIM_MS)
/* A quarter of the default, for four times as many views a second. */
#define SIM_DETECT_NS (300 * SIM_MS)

struct sim_host;
struct sim_member;

/* State transfer of a socket's program, see check/xfer.c. */
struct sim_xfer {
	u8 share; /* GPE_QUOTA_* */
	bool has;
	bool takes;		/* a copy is under way since @since */
	bool waits;		/* was told that nobody can give it */
	bool first;		/* has made its group, which has no state yet */
	bool lost;		/* has given up its state, and not asked again */
	bool stale;		/* may be named as a donor of the state it gave up */
	bool ever;		/* has had a state at some time */
	u64 kept;		/* epoch in which it got the one it keeps, 0: none */
	u64 sum;		/* of what it has read since the cut */
	u64 since;
	struct gpe_vid vid;
	struct gpe_addr taker;
};

/* A socket of a node. The entry is free while @bound is false. */
struct sim_sock {
	struct sim_node *node;
	struct sim_host *host;
	struct gpe_local *local;
	struct sim_member *member;
	u32 group;
	u32 port;
	bool bound;
	bool client;		/* of the group, not a member */
	bool closing;
	bool reads_on;		/* leaves by shutdown: reads its last view */
	bool attached;
	bool pending;		/* a refused send: waits to be woken */
	bool woken;
	struct gpe_addr peer;	/* another member of the view it is in */
	struct gpe_addr some[SIM_SOME]; /* the same, and those behind it */
	u32 n_some;
	struct gpe_ev_submit submit;
	u64 submit_id;
	struct sim_xfer copy;
	u64 lossy[2][SIM_NODES]; /* see lossy_got() */
};

/* A group on a node: what its members there have not read yet. */
struct sim_host {
	struct list_head log;
	u32 group;
	u64 unread;		/* bytes of messages in the log */
	bool wide;		/* its view has members of other nodes */
};

/*
 * The clock that the engine of a node sees, see clock.c. It shows @shows at
 * the simulated time @at, and runs from there. While @at is in the future, the
 * clock stands still.
 */
struct sim_clock {
	u64 at;
	u64 shows;
	s32 ppm;		/* runs so much too fast */
	s64 wall;		/* error of the wall clock, ns */
};

struct sim_node {
	u32 index;
	u64 inc;
	struct gpe_node *engine;
	struct gpe_out *out;
	struct sim_clock clock;
	u64 luck;		/* random numbers for host and network */
	u64 tick_at;
	u64 ticked;		/* when its timer went off last */
	u32 ticks;		/* how often in a row that was at once */
	u64 paused_until;
	bool loses;		/* drops what comes while it is paused */
	bool bearer;
	u32 id;			/* 0: @index + 1 */
	u64 knows;		/* paths that its engine has */
	u64 lost;		/* paths that its engine wants removed */
	u64 narrow;		/* paths whose MTU has to be reduced */
	bool absent;		/* left out of a run that is made small */
	bool more;
	bool backlog;		/* its last step delivered as much as one may */
	u32 starts;
	u32 votes;
	u32 works;
	u32 flaps;		/* how often its links still change */
	u32 nomem;		/* chance that an allocation fails */
	u64 bytes;		/* memory that its engine holds */
	u64 payload;		/* memory of messages, with those in logs */
	u64 busy_until;		/* when its queue of packets is empty */
	u64 last_epoch;
	u64 last_ballots;
	u32 last_n;
	struct gpe_node_entry last_nodes[SIM_NODES];
	u8 left[SIM_NODES];	/* how often each left, or was not ready */
	struct sim_host *host;
	struct sim_sock *sock;
	u32 next_port;
	/* For check/primary.c: its epoch, 0 if it has none that could go on. */
	u64 chain_epoch;
	u64 chain_inc;
	/* For check/lease.c: the epoch that others have left without this node,
	 * and when.
	 */
	u64 over_epoch;
	u64 over_at;
	/* For check/pause.c. */
	u64 ran_at;
	u64 woke_at;		/* 0: it may still be in its epoch */
	u64 answered;
};

/* One direction of the link between two nodes. */
struct sim_link {
	u16 loss;		/* of 1000, besides sim_mix.loss */
	u32 mtu;		/* bytes of a datagram that pass in one piece */
	u32 hole;		/* larger pieces are lost, 0: none are */
	u32 delay;		/* ns */
	u32 eats;		/* types of packets that are lost, a mask */
	u32 eaten;		/* how many of these, of 1000 */
	u32 rate;		/* bytes of data a second, more are lost; 0: any */
	u32 burst;		/* bytes that may come at once all the same */
	u64 paid_at;		/* when the rate has covered all that passed */
	u32 policed;		/* packets lost for the rate */
};

/* Chances in 1/1000, drawn for each seed. */
struct sim_mix {
	u32 loss;
	u32 dup;
	u32 reorder;
	u32 flip;	/* for each 64 bytes, of a million: a bit flips */
	u32 crash;
	u32 bye;	/* of crashes: the node says goodbye before */
	u32 pause;
	u32 suspend;	/* a node stops, and what is sent to it is lost */
	u32 freeze;	/* a node stops, and its clock with it */
	u32 jump;
	u32 wall;
	u32 cut;
	u32 oneway;
	u32 link;
	u32 deaf;
	u32 mute;
	u32 flap;
	u32 cable;
	u32 mtu;
	u32 bearer;
	u32 peer;	/* an address is removed for a while */
	u32 nomem;
	u32 hole;
	u32 card;	/* the card of a node in one network fails */
	u32 eat;	/* a link loses packets of some types */
	u32 stale;	/* a packet is seconds late */
	u32 leave;
	u32 client;	/* a socket connects instead of joining */
	u32 crowd;	/* all sockets of a node leave, or join, at once */
	u32 big;
	u32 huge;	/* a message of the largest size; in scenes */
	u32 slow;
	u32 send;
	u32 one;
	u32 lazy;	/* the engine's next step is left for later */
	u32 late;	/* how much later, ms; this is not a chance */
	u32 level[GPE_LOSSY];	/* weights */
	u32 lossy;	/* a message is best effort */
};

/* The most that one node has had at the same time. */
struct sim_max {
	u32 nodes;
	u32 groups;
	u32 regions;
};

/* How a scene treats a packet. */
enum sim_tap {
	SIM_PASS,
	SIM_DROP,
	SIM_TWICE,
	SIM_KEEP,	/* until sim_release() */
	SIM_COPY,	/* it passes, and a copy is kept */
};

enum sim_trace_level {
	SIM_TRACE_NONE,
	SIM_TRACE_STORY,	/* nodes, and members of one group */
	SIM_TRACE_ALL,
};

struct sim {
	u64 seed;
	u64 rng;
	u64 now;
	u64 steps;
	bool hashed;
	u64 hash;		/* of all that the engines did, if @hashed */
	u32 n_nodes;
	u32 n_votes;		/* of all nodes */
	u32 n_groups;
	u32 n_socks;
	u64 heartbeat_ns;
	u64 detect_ns;
	u64 rate;		/* bytes/s that a node can send, 0: no limit */
	u64 queue;		/* bytes that can wait to be sent */
	u64 rtt_ns;		/* the longest round trip without a queue */
	bool faults;
	bool working;
	u64 stopped;		/* nodes whose programs do not run */
	enum sim_trace_level trace;
	u32 focus;		/* group + 1 that the story is about, 0: any */
	u32 at_group;		/* group + 1 that a violation would be about */
	u32 focus_found;
	bool none;		/* no votes are expected */
	bool copies;		/* programs of some groups transfer their state */
	bool find;		/* no peers configured: nodes find each other */
	u32 n_ways;		/* networks that all nodes are in */
	bool together;		/* nodes know which addresses are of one node */
	bool own;		/* peers include the node's own addresses */
	u64 off[SIM_NETWORKS]; /* nodes whose card in that network is dead */
	bool bad;
	const char *property;
	char what[200];
	struct sim_mix mix;
	struct sim_max most;
	struct sim_node node[SIM_NODES];
	bool cut[SIM_NODES][SIM_NODES];
	struct sim_link link[SIM_NODES][SIM_NODES];
	enum sim_tap (*tap)(u32 from, u32 to, const struct gpe_shim_buf *buf);
	u64 spans[SIM_GROUPS];	/* nodes whose programs join the group */
	u64 empty[SIM_GROUPS];	/* one of these joins first; 0: one has */
	u32 n_msgs;
	u32 n_faults;
	u64 healed;		/* when faults ended; 0: not yet */
	u64 late_at;		/* packets kept for a paused node arrive then */
	u64 hold_until;		/* until then nodes may be held off */
	struct sim_check *check;
	struct sim_began {	/* when each epoch was first entered */
		u64 epoch;
		u64 at;
	} *began;
	u32 n_began;
};

extern struct sim S;

/* main.c */
u32 sim_rand(u32 below);
bool sim_chance(u32 per_mille);
u32 sim_draw(u64 *rng, u32 below);
bool sim_luck(struct sim_node *n, u32 per_mille);
void sim_violation(const char *property, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
void sim_trace(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void sim_trace_group(u32 group, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

/*
 * Each decision has random numbers of its own. They follow from the seed and
 * from what is decided, not from earlier decisions. So a decision can be left
 * out, and no other one changes.
 */
enum sim_kind {
	SIM_SETUP,
	SIM_MIX,
	SIM_NODE,
	SIM_START,
	SIM_FAULT,
	SIM_WORK,
	SIM_JOIN,
	SIM_LEAVE,
	SIM_SEND,
	SIM_UNDO,
	SIM_LUCK,
	SIM_OWN,
};
u64 sim_stream(enum sim_kind kind, u32 a, u32 b, u32 c);

struct sim_scenario;

/*
 * One run. @nodes and @groups are 0 if the seed draws them. Without @scene,
 * faults are random.
 */
struct sim_case {
	u64 seed;
	u32 nodes;
	u32 groups;
	const struct sim_scenario *scenario;
};

/* shrink.c */
void sim_watch(void);
bool sim_do(enum sim_kind kind, u32 a, u32 b, u32 c);
void sim_shrink(const struct sim_case *bad);

/* run.c: runs a seed */
void sim_seed(const struct sim_case *c);
void sim_run(u64 until);

/* network.c: events in the order of time, and the network */
enum sim_ev_type {
	SIM_EV_PACKET,
	SIM_EV_TICK,
	SIM_EV_WORK,
	SIM_EV_WAKE,
	SIM_EV_START,
	SIM_EV_FAULT,
	SIM_EV_UNDO,
};
void sim_at(u64 when, enum sim_ev_type type, u32 node, u32 path,
	    struct gpe_shim_buf *buf);
bool sim_next(u64 until);
void sim_net_clear(void);
void sim_release(void);
void sim_send(struct sim_node *from, const struct gpe_act_send *send);
void sim_delays(u64 ns);
u32 sim_path(u32 to, u32 way);
u32 sim_path_node(u32 path);
u32 sim_path_network(u32 path);

/* clock.c: the clocks of nodes */
u64 sim_clock(const struct sim_node *n);
u64 sim_wall(const struct sim_node *n);
u64 sim_when(const struct sim_node *n, u64 shows);
void sim_clock_start(struct sim_node *n);
void sim_clock_jump(struct sim_node *n, u64 ns);
void sim_clock_stop(struct sim_node *n, u64 until);
void sim_clock_go(struct sim_node *n);

/* host.c: hosts of the engine */
void sim_node_start(struct sim_node *n);
void sim_node_crash(struct sim_node *n);
void sim_node_step(struct sim_node *n, struct gpe_event *ev);
void sim_node_tick(struct sim_node *n);
void sim_node_rearm(struct sim_node *n);
void sim_node_packet(struct sim_node *n, u32 path, struct gpe_shim_buf *buf);
void sim_node_bearer(struct sim_node *n, bool there);
void sim_node_peer(struct sim_node *n, u32 to, bool there);
const char *sim_node_busy(const struct sim_node *n);
void sim_sock_free(struct sim_sock *s);

/* workload.c: programs */
const u8 *sim_bytes(u64 id);
void sim_work(struct sim_node *n, u32 start);
void sim_wake(struct sim_node *n);
void sim_retry(struct sim_sock *s);
/* The number by which the judges know the copy of message @id that @s gets. */
u64 sim_copy_id(const struct sim_sock *s, u64 id);
void sim_read(struct sim_node *n, bool all);

/* faults.c */
u32 sim_alive(void);
u32 sim_there(void);
void sim_fault(void);
void sim_undo(struct sim_node *n, u32 what);
void sim_heal(void);

/*
 * check/bounds.c: limits of time after the last fault, of memory, and of steps in
 * a row
 */
void sim_bound_observe(struct sim_node *n, const struct gpe_node_info *info);
u64 sim_bound(void);
void sim_bound_quiet(struct sim_node *n);
u32 sim_bound_rounds(void);

/* hash.c */
void sim_hash(const struct sim_node *n, const struct gpe_event *ev,
	      const struct gpe_out *out);

/* corpus.c */
bool sim_corpus_to(const char *dir);
void sim_corpus(const struct sim_node *n, const struct gpe_event *ev);

/* pause_study.c */
int sim_pauses(void);

/* replay.c */
int sim_replay(const char *path);

/* check/pause.c */
void pause_epoch(u64 epoch);
void pause_ran(struct sim_node *n);
void pause_heard(struct sim_node *n, u32 path, u64 sent);
void pause_acts(struct sim_node *n, const char *what);

/* check/lease.c */
void lease_sent(u64 id);
void lease_epoch(const struct gpe_node_info *info);
void lease_total(const struct sim_node *n, u64 id);

/*
 * check/lossy.c: a message is about to be sent, was sent, and is read by a program
 * that is in @view.
 */
void lossy_send(const struct sim_sock *s, u64 id);
void lossy_sent(u64 id, const struct gpe_ev_submit *sub);
void lossy_got(struct sim_sock *s, const struct gpe_msg_info *info, u64 id,
	       const struct gpe_vid *view);

/* check/xfer.c */
void copy_reset(void);
bool copy_group(u32 group);
void copy_join(struct sim_sock *s, struct gpe_ev_join *join);
void copy_message(struct sim_sock *s, u64 id);
void copy_view(struct sim_sock *s, const struct gpe_view *view, bool anew);
void copy_told(struct sim_sock *s, const struct gpe_xfer_rec *rec);
void copy_work(struct sim_node *n);
bool copy_due(const struct sim_sock *s);

/* check/primary.c */
void chain_reset(void);
void chain_look(struct sim_node *n, const struct gpe_node_info *info);
bool chain_quorum(const struct gpe_node_entry *node, u32 n, u32 expected,
		  u64 mask);

/* check/observe.c: what the judge is told */
void check_init(void);
void check_free(void);
struct sim_member *check_join(const struct sim_sock *s);
void check_send(struct sim_member *m, u64 id, const struct gpe_ev_submit *sub);
void check_sent(struct sim_member *m, u64 id, const struct gpe_ev_submit *sub);
void check_view(struct sim_member *m, const struct gpe_view *view);
void check_client(struct sim_member *m, const struct gpe_view *view);
void check_sender(const struct sim_member *m, const struct gpe_msg_info *info);
void check_deliver(struct sim_member *m, const struct gpe_msg_info *info,
		   u64 id);
void check_suspended(struct sim_member *m);
void check_stayed(const struct sim_member *m,
		  const struct gpe_quorum_rec *note);
void check_nodes(struct sim_member *m, const struct gpe_nodes *nodes);
void check_resumed(struct sim_member *m);
void check_state(struct sim_member *m, const struct gpe_vid *vid, u64 sum);
void check_gives(struct sim_member *m, const struct gpe_vid *vid);
bool check_away(const struct sim_member *m);
/* The view that it has read last; not for clients. */
const struct gpe_vid *check_vid(const struct sim_member *m);
void check_left(struct sim_member *m);
void check_gone(struct sim_member *m);
void check_epoch(const struct gpe_node_info *info);
void check_end(void);
void check_unsettled(void);
u32 check_group(u32 node, u32 port);

#endif /* SIM_H */
