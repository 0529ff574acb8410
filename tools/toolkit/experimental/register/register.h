/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * What the quorum systems of a memory share; experimental.rst has the rules.
 *
 * An operation has a query phase, which finds the highest tag in a quorum, and a
 * propagation phase, which stores a value in a quorum. The common code chooses the
 * tags, and runs the phases with retransmission and deadlines. A quorum system only
 * carries out single phases.
 */
#ifndef KIT_REGISTER_H
#define KIT_REGISTER_H

#include <gsock/register.h>
#include "port/port.h"
#include "port/wire.h"

/* ---- the table (table.c) ---- */

/* Registers that a table can hold. They fit into one reliable message. */
#define REGISTER_TABLE_MAX 1024

/* The version of a value. The counter is 0 for a register that was never written. */
struct register_tag {
	uint64_t counter;
	uint64_t writer;
};

/*
 * Return the highest valid counter. It rises with time, so that even a forged tag gets a
 * successor. With a fixed bound, such a tag could end all writes to its register (RG6).
 */
static inline uint64_t register_counter_max(void)
{
	return (UINT64_C(1) << 62) + kit_wall_us();
}

/*
 * A register. The encoding has up to 959 bytes, which leaves 56 in a datagram. It omits
 * @stable, with which a quorum system may note that the value is in a quorum, and
 * @due, the time at which timed quorums refresh the register.
 */
struct register_entry {
	char key[GSOCK_REGISTER_KEY_MAX + 1];
	struct register_tag tag;
	uint16_t len;
	uint8_t value[GSOCK_REGISTER_VALUE_MAX];
	bool stable;
	uint64_t due;
};

/* The registers of a server, in no order. Zeroed memory is an empty table. */
struct register_table {
	struct register_entry **entries;
	unsigned int count;
};

/* Return a number below, equal to or above 0 if @a is older than, is, or is newer than @b. */
int register_tag_cmp(struct register_tag a, struct register_tag b);
void register_put_entry(struct wbuf *b, const struct register_entry *e);
/* An invalid entry sets @b->failed. */
void register_get_entry(struct rbuf *b, struct register_entry *e);
/* Return the register @key, which stays in place until register_clear(), or NULL. */
struct register_entry *register_lookup(const struct register_table *t,
				       const char *key);
/* Replace @e by the register of the same key in @t, if that is newer. */
void register_load(const struct register_table *t, struct register_entry *e);
/*
 * Store @e unless @t has the same or a newer tag. Return false if @t has neither
 * afterwards, for lack of room or memory; then @e must not be acknowledged.
 */
bool register_store(struct register_table *t, const struct register_entry *e);
/* Append all registers of @t, as the end of a message. */
void register_put_table(struct wbuf *b, const struct register_table *t);
/* Store the registers in the rest of @b. Return whether all were valid, and stored. */
bool register_merge_table(struct rbuf *b, struct register_table *t);
void register_clear(struct register_table *t);

/* Return whether writers must create no further register; see struct register_op. */
static inline bool register_full(const struct register_table *t)
{
	return t->count >= GSOCK_REGISTER_COUNT_MAX;
}

/* The era of a memory whose quorum system needs no initialization. */
#define REGISTER_FIXED_ERA 1

/* ---- operations (op.c) ---- */

enum register_kind {
	REGISTER_READ,
	REGISTER_WRITE,
	REGISTER_PROXY, /* one phase, on behalf of a client */
	REGISTER_INIT,
};

/**
 * struct register_op - an operation; a quorum system uses the fields up to @state
 * @reg: the handle
 * @serial: identifies this attempt at the phase, also among those of other handles
 * @propagate: the phase stores @entry; otherwise it is the query phase
 * @creates: the phase is a write's, whose query has found no value
 * @sends: how often the attempt was sent before
 * @entry: the key, with the newest value that was found or the value to store
 * @full: set by the quorum system if it has met a table that is register_full(). A write
 *	that would create a register then fails.
 * @state: register_quorums.op_size bytes, which are zeroed for each attempt
 * @link: in @reg->ops
 * @kind: what the operation does
 * @era: the era in which the operation was first sent, or 0; for REGISTER_INIT, the
 *	era to begin
 * @value: the value of a write
 * @len: bytes in @value
 * @replicas: of REGISTER_INIT
 * @force: of REGISTER_INIT
 * @complete: REGISTER_INIT has found no node absent
 * @client: of REGISTER_PROXY
 * @client_serial: the client's @serial
 * @began: when the attempt began
 * @resend: sends the attempt again
 * @deadline: ends the operation
 * @done: the callback, or NULL
 * @arg: its argument
 */
struct register_op {
	struct gsock_register *reg;
	uint64_t serial;
	bool propagate;
	bool creates;
	unsigned int sends;
	struct register_entry entry;
	bool full;
	void *state;
	TAILQ_ENTRY(register_op) link;
	enum register_kind kind;
	uint64_t era;
	uint8_t value[GSOCK_REGISTER_VALUE_MAX];
	uint16_t len;
	uint8_t replicas;
	bool force;
	bool complete;
	struct kit_addr client;
	uint64_t client_serial;
	uint64_t began;
	struct kit_timer resend;
	struct kit_timer deadline;
	gsock_register_fn *done;
	void *arg;
};

/* Start a copy of @init, in the phase that it names. Return as gsock_register_start(). */
int register_start_op(struct gsock_register *r, const struct register_op *init,
		      int timeout_ms);
/* Return the operation whose current attempt is @serial, or NULL. */
struct register_op *register_find(struct gsock_register *r, uint64_t serial);
/* In the query phase, keep @e if it is the newest so far. Return register_tag_cmp(). */
int register_found(struct register_op *op, const struct register_entry *e);
/*
 * A quorum has replied. After a query phase, @stable tells that @op->entry is known to be
 * in a quorum, so that a read is complete. This may free @op and run its callback.
 */
void register_phase_done(struct register_op *op, bool stable);
/* Begin another attempt at the phase in the next step, with a new serial. */
void register_restart(struct register_op *op);
void register_restart_all(struct gsock_register *r);

struct register_info;

/* For register.c: handle a request, a result or a report, and end all operations. */
void register_proxy(struct gsock_register *r, struct kit_addr from,
		    unsigned int type, struct rbuf *b);
void register_init_reported(struct gsock_register *r,
			    const struct register_info *info);
void register_expire_all(struct gsock_register *r);
void register_free_ops(struct gsock_register *r);

/* ---- the handle (register.c) ---- */

/* A datagram begins with a type of 1 byte, and the sender's era of 8 bytes. */
enum register_type {
	REGISTER_MSG_PROBE,
	REGISTER_MSG_INFO,
	REGISTER_MSG_INIT,
	REGISTER_MSG_REQUEST,
	REGISTER_MSG_RESULT,
	REGISTER_MSG_QUORUMS = 16, /* and above: of the quorum system */
};

/**
 * struct register_info - what a server reports about itself
 * @replica: the server is a part of quorums, and not a spare
 * @available: as far as the server knows, the memory has a quorum
 * @changing: the set of replicas is being replaced, or is about to be
 * @text: one line for the operator: the state, or what the server waits for
 * @quorums: the quorum system; this and the following are set by the common code
 * @era: see struct gsock_register
 * @registers: entries in the server's table
 */
struct register_info {
	bool replica;
	bool available;
	bool changing;
	char text[200];
	const struct register_quorums *quorums;
	uint64_t era;
	unsigned int registers;
};

/**
 * struct register_quorums - a quorum system; @send and @describe are required
 * @name: for gsock_register_options.quorums
 * @type: the type tag of the groups
 * @size: bytes of gsock_register.state, which begins zeroed
 * @op_size: bytes of register_op.state
 * @direct: clients run @send and @datagram too, but no other callback. Otherwise a
 *	client has any server carry out each phase for it.
 * @resend_ms: the initial gsock_register.resend_ms
 * @ordered: if not NULL, servers also join an ordinary group with these callbacks, whose
 *	argument is the handle. kit_sock_ops.closed must end the handle or rejoin. That join
 *	begins after the first view of the datagram group.
 * @start: prepare a server, before its sockets open. Return 0 or kit_fail().
 * @stop: stop the timers of a server, and free its memory; also runs if @start has
 *	failed. The state stays allocated, but no other callback follows.
 * @view: a view of the datagram group. Without this callback, views are not read.
 * @send: send an attempt at a phase, for the first time or again. It may complete the
 *	phase at once. Runs only while the handle has an era.
 * @datagram: a datagram of this era, with a type from REGISTER_MSG_QUORUMS on
 * @foreign: sees each datagram of a server first, and returns true if it has consumed it
 * @init: an operator wants to replace the current era, which may be 0, by @era. Do so
 *	unless the memory is available. The request is repeated until a server reports
 *	@era, or that the memory is available. Without this callback, the era is 1.
 * @leave: hand the registers over, and then call register_closed() with -ESHUTDOWN.
 *	Without this callback, a server leaves at once.
 * @describe: fill in @info, which is zeroed
 */
struct register_quorums {
	const char *name;
	const char *type;
	size_t size;
	size_t op_size;
	bool direct;
	unsigned int resend_ms;
	const struct kit_sock_ops *ordered;
	int (*start)(struct gsock_register *r,
		     const struct gsock_register_options *options);
	void (*stop)(struct gsock_register *r);
	void (*view)(struct gsock_register *r, const struct group_event *ev,
		     const struct group_member *members);
	void (*send)(struct register_op *op);
	void (*datagram)(struct gsock_register *r, struct kit_addr from,
			 unsigned int type, struct rbuf *b);
	bool (*foreign)(struct gsock_register *r, const struct kit_msg *msg);
	void (*init)(struct gsock_register *r, uint64_t era,
		     unsigned int replicas);
	void (*leave)(struct gsock_register *r);
	void (*describe)(struct gsock_register *r, struct register_info *info);
};

extern const struct register_quorums majority_quorums;
extern const struct register_quorums square_quorums;
extern const struct register_quorums timed_quorums;

/**
 * struct gsock_register - a client or a server; a quorum system uses the fields up to @table
 * @loop: the loop
 * @state: see register_quorums.size
 * @server: the handle is a server
 * @id: a random number other than 0, which outlasts changes of the addresses
 * @era: a random number that names an initialization of the memory; 0 while none is
 *	known. The quorum system sets that of a server, and clears the table if need
 *	be. Operations of another era fail, and datagrams of another era are dropped.
 * @resend_ms: the least time until an attempt is sent again
 * @dgram: member or client of the datagram group
 * @ordered: member of the ordinary group, or NULL
 * @table: the registers of a server
 * @quorums: the quorum system; NULL until a client has heard from a server
 * @reported: the era that a server has last reported to a client
 * @ordered_name: the name of the ordinary group
 * @error: see gsock_register_state()
 * @reason: describes @error
 * @counter: the highest counter that this handle has put into a tag
 * @serial: the last serial
 * @ops: the operations in progress
 * @nops: their number
 * @on_info: if not NULL, gets the reports of servers, which REGISTER_MSG_PROBE requests
 */
struct gsock_register {
	struct gsock_loop *loop;
	void *state;
	bool server;
	uint64_t id;
	uint64_t era;
	unsigned int resend_ms;
	struct kit_sock *dgram;
	struct kit_sock *ordered;
	struct register_table table;
	const struct register_quorums *quorums;
	uint64_t reported;
	char ordered_name[GROUP_NAME_MAX + 1];
	int error;
	char reason[256];
	uint64_t counter;
	uint64_t serial;
	TAILQ_HEAD(, register_op) ops;
	unsigned int nops;
	void (*on_info)(struct gsock_register *r, struct kit_addr from,
			const struct register_info *info);
};

/* Return a datagram that consists of its header. */
struct wbuf register_datagram(const struct gsock_register *r,
			      unsigned int type);
/* Send @b on the datagram group, to all servers if @to is NULL, and free it. */
void register_send(struct gsock_register *r, const struct kit_addr *to,
		   struct wbuf *b);
/* Likewise, but to any one server. */
void register_send_any(struct gsock_register *r, struct wbuf *b);
/* Fill in the report of the server @r, which has not ended. */
void register_describe(struct gsock_register *r, struct register_info *info);
/*
 * End the handle @arg with the final error @err, whose text is gsock_loop_error(). This
 * closes the sockets, and runs register_quorums.stop. The operations fail in a later step.
 */
void register_closed(void *arg, int err);
/* Join the ordinary group again, after kit_sock_ops.closed. If that fails, the handle ends. */
void register_rejoin(struct gsock_register *r);

#endif /* KIT_REGISTER_H */
