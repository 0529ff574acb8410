/* SPDX-License-Identifier: GPL-2.0 */
/*
 * What the client libraries of Corosync 3 send and expect. Corosync does not install the
 * headers of this interface, which has only been extended since release 3.0.
 *
 * A request is a struct qb_ipc_request_header and a body; a response or an event is a
 * struct qb_ipc_response_header and a body. The structures here are the bodies, in the
 * byte order of the host. One that ends with a list is sent only as far as that is used.
 */
#ifndef SERVICE_PROTOCOL_H
#define SERVICE_PROTOCOL_H

#include <assert.h>
#include <corosync/cfg.h>
#include <corosync/cpg.h>
#include <corosync/votequorum.h>
#include <qb/qbipc_common.h>
#include "ring/ring.h"

/* The size of the libraries' buffers for a request, a response or an event. */
#define IPC_MESSAGE_MAX (1 << 20)

/* Most fields begin at a multiple of 8 bytes, whatever their size. */
typedef uint8_t ipc_u8 __attribute__((aligned(8)));
typedef uint16_t ipc_u16 __attribute__((aligned(8)));
typedef uint32_t ipc_u32 __attribute__((aligned(8)));
typedef uint64_t ipc_u64 __attribute__((aligned(8)));

/* The bytes of @body up to the first @n entries of its last field, @list. */
#define SIZE_WITH(body, list, n) \
	(offsetof(typeof(body), list) + (n) * sizeof((body).list[0]))

struct ipc_ring_id {
	ipc_u32 node;
	ipc_u64 seq;
};

/* The body of all requests and responses that have one number, or one handle. */
struct ipc_number {
	ipc_u32 value;
};

struct ipc_handle {
	ipc_u64 value;
};

/* ---- cpg ---- */

enum {
	CPG_REQUEST_JOIN = 0,
	CPG_REQUEST_LEAVE = 1,
	CPG_REQUEST_MCAST = 2,
	CPG_REQUEST_MEMBERSHIP = 3,
	CPG_REQUEST_LOCAL_GET = 4,
	CPG_REQUEST_ITERATION_INITIALIZE = 5,
	CPG_REQUEST_ITERATION_NEXT = 6,
	CPG_REQUEST_ITERATION_FINALIZE = 7,
	CPG_REQUEST_FINALIZE = 8,
	/* 9 to 11 are for zero-copy buffers. */
	CPG_REQUEST_FRAGMENT = 12,
};

enum {
	CPG_RESPONSE_JOIN = 0,
	CPG_RESPONSE_LEAVE = 1,
	CPG_RESPONSE_MEMBERSHIP = 3,
	CPG_EVENT_CONFCHG = 4,
	CPG_EVENT_DELIVER = 5,
	CPG_RESPONSE_LOCAL_GET = 7,
	CPG_RESPONSE_ITERATION_INITIALIZE = 9,
	CPG_RESPONSE_ITERATION_NEXT = 10,
	CPG_RESPONSE_ITERATION_FINALIZE = 11,
	CPG_RESPONSE_FINALIZE = 12,
	CPG_EVENT_RING = 13,
	CPG_EVENT_FRAGMENT = 17,
	CPG_RESPONSE_FRAGMENT = 18,
};

/* libcpg cuts a message into fragments if it is longer than this. */
#define CPG_FRAGMENT_MAX (IPC_MESSAGE_MAX - 1024)

enum { FRAGMENT_FIRST = 1, FRAGMENT_MIDDLE = 2, FRAGMENT_LAST = 3 };

struct ipc_cpg_name {
	ipc_u32 len;
	_Alignas(8) char bytes[CPG_MAX_NAME_LENGTH];
};

struct ipc_cpg_address {
	ipc_u32 node;
	ipc_u32 pid;
	ipc_u32 reason;
};

struct ipc_cpg_join {
	struct ipc_cpg_name group;
	ipc_u32 pid;
	ipc_u32 flags;
};

/* This request and the next have the longer header of a response, hence @unused. */
struct ipc_cpg_mcast {
	ipc_u32 unused;
	ipc_u32 guarantee;
	ipc_u32 len;
	_Alignas(8) char data[];
};

struct ipc_cpg_fragment {
	ipc_u32 unused;
	ipc_u32 guarantee;
	ipc_u32 total;
	ipc_u32 len;
	ipc_u32 type;
	_Alignas(8) char data[];
};

struct ipc_cpg_membership {
	ipc_u32 n;
	struct ipc_cpg_address members[CPG_MEMBERS_MAX];
};

struct ipc_cpg_iteration {
	struct ipc_cpg_name group;
	ipc_u32 type;
};

struct ipc_cpg_process {
	struct ipc_cpg_name group;
	uint32_t node;
	uint32_t pid;
};

/* The data follows this event, and the next. */
struct ipc_cpg_deliver {
	struct ipc_cpg_name group;
	ipc_u32 len;
	ipc_u32 node;
	ipc_u32 pid;
};

struct ipc_cpg_deliver_fragment {
	struct ipc_cpg_name group;
	ipc_u32 total;
	ipc_u32 len;
	ipc_u32 node;
	ipc_u32 pid;
	ipc_u32 type;
};

/* @list has the members, then those that have left, and then those that have joined. */
struct ipc_cpg_confchg {
	struct ipc_cpg_name group;
	ipc_u32 n_members;
	ipc_u32 n_joined;
	ipc_u32 n_left;
	struct ipc_cpg_address list[2 * CPG_MEMBERS_MAX];
};

struct ipc_cpg_ring {
	struct ipc_ring_id ring;
	ipc_u32 n;
	uint32_t nodes[RING_NODES_MAX];
};

static_assert(sizeof(struct ipc_cpg_join) == 152, "layout");
static_assert(sizeof(struct ipc_cpg_fragment) == 40, "layout");
static_assert(sizeof(struct ipc_cpg_process) == 144, "layout");
static_assert(sizeof(struct ipc_cpg_deliver_fragment) == 176, "layout");
static_assert(offsetof(struct ipc_cpg_confchg, list) == 160, "layout");
static_assert(offsetof(struct ipc_cpg_ring, nodes) == 20, "layout");

/* ---- quorum ---- */

enum {
	QUORUM_REQUEST_GETQUORATE = 0,
	QUORUM_REQUEST_TRACKSTART = 1,
	QUORUM_REQUEST_TRACKSTOP = 2,
	QUORUM_REQUEST_GETTYPE = 3,
	QUORUM_REQUEST_MODEL_GETTYPE = 4,
};

enum {
	QUORUM_RESPONSE_GETQUORATE = 0,
	QUORUM_RESPONSE_TRACKSTART = 1,
	QUORUM_RESPONSE_TRACKSTOP = 2,
	QUORUM_EVENT_V0 = 3,
	QUORUM_RESPONSE_GETTYPE = 4,
	QUORUM_RESPONSE_MODEL_GETTYPE = 5,
	QUORUM_EVENT_V1 = 6,
	QUORUM_EVENT_NODELIST = 7,
};

struct ipc_quorum_v0 {
	ipc_u32 quorate;
	ipc_u64 seq;
	ipc_u32 n;
	uint32_t nodes[RING_NODES_MAX];
};

struct ipc_quorum_v1 {
	ipc_u32 quorate;
	struct ipc_ring_id ring;
	ipc_u32 n;
	uint32_t nodes[RING_NODES_MAX];
};

/* @nodes has the members, then those that have joined, and then those that have left. */
struct ipc_quorum_nodelist {
	struct ipc_ring_id ring;
	ipc_u32 n_members;
	ipc_u32 n_joined;
	ipc_u32 n_left;
	uint32_t nodes[3 * RING_NODES_MAX];
};

static_assert(offsetof(struct ipc_quorum_v0, nodes) == 20, "layout");
static_assert(offsetof(struct ipc_quorum_v1, nodes) == 28, "layout");
static_assert(offsetof(struct ipc_quorum_nodelist, nodes) == 36, "layout");

/* ---- votequorum ---- */

enum {
	VOTES_REQUEST_GETINFO = 0,
	VOTES_REQUEST_SETEXPECTED = 1,
	VOTES_REQUEST_SETVOTES = 2,
	VOTES_REQUEST_TRACKSTART = 3,
	VOTES_REQUEST_TRACKSTOP = 4,
	VOTES_REQUEST_DEVICE_REGISTER = 5,
	VOTES_REQUEST_DEVICE_UNREGISTER = 6,
	VOTES_REQUEST_DEVICE_UPDATE = 7,
	VOTES_REQUEST_DEVICE_POLL = 8,
	VOTES_REQUEST_DEVICE_MASTER_WINS = 9,
};

enum {
	VOTES_RESPONSE_STATUS = 0,
	/* Its body is a struct votequorum_info. */
	VOTES_RESPONSE_GETINFO = 1,
	VOTES_EVENT_QUORUM = 3,
	VOTES_EVENT_EXPECTED = 4,
	VOTES_EVENT_NODELIST = 5,
};

#define DEVICE_NAME_SIZE VOTEQUORUM_QDEVICE_MAX_NAME_LEN
/* Nodes of which the daemon knows the votes, whether they are in the ring or not. */
#define VOTERS_MAX (2 * RING_NODES_MAX)

struct ipc_votes_set {
	uint32_t votes;
	uint32_t node;
};

struct ipc_votes_track {
	ipc_u64 context;
	uint32_t flags;
};

struct ipc_device_name {
	char name[DEVICE_NAME_SIZE];
};

struct ipc_device_update {
	char old_name[DEVICE_NAME_SIZE];
	char new_name[DEVICE_NAME_SIZE];
};

struct ipc_device_poll {
	char name[DEVICE_NAME_SIZE];
	uint32_t cast_vote;
	_Alignas(8) votequorum_ring_id_t ring;
};

struct ipc_device_master_wins {
	char name[DEVICE_NAME_SIZE];
	uint32_t allow;
};

/* The last of @nodes may be the quorum device. */
struct ipc_votes_quorum {
	ipc_u32 quorate;
	ipc_u64 context;
	ipc_u32 n;
	_Alignas(8) votequorum_node_t nodes[VOTERS_MAX + 1];
};

struct ipc_votes_nodelist {
	ipc_u64 context;
	_Alignas(8) votequorum_ring_id_t ring;
	ipc_u32 n;
	_Alignas(8) uint32_t nodes[RING_NODES_MAX];
};

struct ipc_votes_expected {
	ipc_u64 context;
	ipc_u32 expected_votes;
};

static_assert(offsetof(struct ipc_device_poll, ring) == 264, "layout");
static_assert(offsetof(struct ipc_votes_quorum, nodes) == 24, "layout");
static_assert(offsetof(struct ipc_votes_nodelist, nodes) == 32, "layout");

/* ---- cmap ---- */

enum {
	CMAP_REQUEST_SET = 0,
	CMAP_REQUEST_DELETE = 1,
	CMAP_REQUEST_GET = 2,
	CMAP_REQUEST_ADJUST = 3,
	CMAP_REQUEST_ITER_INIT = 4,
	CMAP_REQUEST_ITER_NEXT = 5,
	CMAP_REQUEST_ITER_FINALIZE = 6,
	CMAP_REQUEST_TRACK_ADD = 7,
	CMAP_REQUEST_TRACK_DELETE = 8,
	CMAP_REQUEST_SET_MAP = 9,
};

/* The other responses have the numbers of their requests. */
enum { CMAP_EVENT_NOTIFY = 9, CMAP_RESPONSE_SET_MAP = 10 };

struct ipc_cmap_key {
	ipc_u16 len;
	_Alignas(8) char text[CS_MAX_NAME_LENGTH];
};

/* The request to set a key, which its value follows, and the response of an iterator. */
struct ipc_cmap_item {
	struct ipc_cmap_key key;
	ipc_u64 len;
	ipc_u8 type;
	_Alignas(8) char value[];
};

/* A @capacity of 0 asks only for the length and the type. */
struct ipc_cmap_get {
	struct ipc_cmap_key key;
	ipc_u64 capacity;
};

/* The value follows. */
struct ipc_cmap_value {
	ipc_u64 len;
	ipc_u8 type;
};

struct ipc_cmap_adjust {
	struct ipc_cmap_key key;
	int32_t step;
};

/* @cookie is the library's own handle for the tracker. */
struct ipc_cmap_track {
	struct ipc_cmap_key key;
	ipc_u32 type;
	ipc_u64 cookie;
};

/* The new value follows, and then the old one. */
struct ipc_cmap_notify {
	ipc_u64 cookie;
	struct ipc_cmap_key key;
	ipc_u32 event;
	ipc_u8 new_type;
	ipc_u8 old_type;
	ipc_u64 new_len;
	ipc_u64 old_len;
};

static_assert(sizeof(struct ipc_cmap_item) == 280, "layout");
static_assert(sizeof(struct ipc_cmap_notify) == 312, "layout");

/* ---- cfg ---- */

enum {
	CFG_REQUEST_RING_STATUS = 0,
	CFG_REQUEST_KILL_NODE = 2,
	CFG_REQUEST_TRY_SHUTDOWN = 3,
	CFG_REQUEST_REPLY_TO_SHUTDOWN = 4,
	CFG_REQUEST_NODE_ADDRESSES = 5,
	CFG_REQUEST_LOCAL_GET = 6,
	CFG_REQUEST_RELOAD = 7,
	CFG_REQUEST_REOPEN_LOG = 8,
	CFG_REQUEST_NODE_STATUS = 9,
	CFG_REQUEST_TRACKSTART = 10,
	CFG_REQUEST_TRACKSTOP = 11,
};

enum {
	CFG_RESPONSE_RING_STATUS = 0,
	CFG_RESPONSE_TRACKSTART = 2,
	CFG_RESPONSE_TRACKSTOP = 3,
	CFG_RESPONSE_KILL_NODE = 8,
	CFG_RESPONSE_TRY_SHUTDOWN = 9,
	CFG_EVENT_SHUTDOWN = 10,
	CFG_RESPONSE_NODE_ADDRESSES = 11,
	CFG_RESPONSE_LOCAL_GET = 12,
	CFG_RESPONSE_REPLY_TO_SHUTDOWN = 13,
	CFG_RESPONSE_RELOAD = 14,
	CFG_RESPONSE_REOPEN_LOG = 15,
	/* Its body is a struct corosync_cfg_node_status_v1. */
	CFG_RESPONSE_NODE_STATUS = 16,
};

#define CFG_INTERFACES 16

struct ipc_cfg_ring_status {
	ipc_u32 n;
	_Alignas(8) char names[CFG_INTERFACES][128];
	char states[CFG_INTERFACES][512];
};

struct ipc_cfg_kill {
	ipc_u32 node;
	_Alignas(8) cs_name_t reason;
};

/* libcfg reads more than the last address, so a spare one follows. */
struct ipc_cfg_addresses {
	uint32_t family;
	uint32_t n;
	uint8_t addresses[CFG_MAX_LINKS + 1][sizeof(struct in6_addr)];
};

struct ipc_cfg_node_status {
	ipc_u32 node;
	ipc_u32 version;
};

static_assert(sizeof(struct ipc_cfg_ring_status) == 10248, "layout");
static_assert(sizeof(struct ipc_cfg_kill) == 272, "layout");

#endif /* SERVICE_PROTOCOL_H */
