/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Shared registers on quorums; see gsock-register(3), and <gsock/loop.h> for conventions.
 *
 * A *memory* is a named set of registers, which its servers keep in RAM. A register has
 * a key and a value, and can be read and written. It cannot be deleted.
 *
 * Experimental: any release may change this interface. Link with libgsock-experimental.
 */
#ifndef GSOCK_REGISTER_H
#define GSOCK_REGISTER_H

#include <stddef.h>
#include <gsock/loop.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Bytes in a key, without the null byte, and in a value. */
#define GSOCK_REGISTER_KEY_MAX 40
#define GSOCK_REGISTER_VALUE_MAX 900
/* Registers in a memory. Concurrent writers may create a few more. */
#define GSOCK_REGISTER_COUNT_MAX 256
/* Replicas of a memory with majorities. */
#define GSOCK_REGISTER_REPLICAS_MAX 7
/* Operations that one handle can have in progress. */
#define GSOCK_REGISTER_OPS_MAX 1024

/* A handle of a memory: a client, or a server, which can also read and write. */
struct gsock_register;

/**
 * struct gsock_register_options - settings of a server; 0 is the default
 * @quorums: the quorum system, the same for all servers: "majority" (NULL), "square"
 *	or "timed"
 * @capacity: for "square", the operations per second that a server begins before it
 *	passes them on, and at last splits its zone; 1,000
 * @refresh_ms: for "timed", the longest time between two refreshes of a register; at
 *	least 100; 60,000
 * @miss: for "timed", the probability that an operation misses the last write; 1e-9 to
 *	0.5; 0.001. Such a memory is not linearizable; see gsock-register(1).
 * @churn: for "timed", the share of the servers that may be replaced between two
 *	refreshes; up to 0.9; 0.1
 */
struct gsock_register_options {
	const char *quorums;
	unsigned int capacity;
	unsigned int refresh_ms;
	double miss;
	double churn;
};

/**
 * struct gsock_register_result - the outcome of an operation, valid during its callback
 * @error: 0, or an error that gsock_loop_error() describes:
 *	-ENOENT: the register has never been written.
 *	-ENOSPC: the register is new, and the memory is full. Nothing was written.
 *	-ECONNREFUSED: no quorum has replied in time. Nothing was written.
 *	-ENODATA: the servers have not been initialized. Nothing was written.
 *	-ETIMEDOUT: the outcome is unknown, and the operation may still take effect.
 *	A write cannot take effect after a later successful write of the same handle.
 *	-ESTALE: the memory was initialized again; open another client.
 *	Any final error of gsock_register_state(), if nothing was written.
 * @value: the value that was read or written
 * @len: bytes in @value
 */
struct gsock_register_result {
	int error;
	const void *value;
	size_t len;
};

typedef void gsock_register_fn(void *arg,
			       const struct gsock_register_result *result);

/**
 * gsock_register_open() - connect to a memory as a client, which holds no registers
 * @loop: the loop
 * @name: the memory; any string but ""
 * @reg: receives the handle, which the caller frees. Operations may start at once.
 *
 * Return: 0; -EINVAL; -ENOMEM; an error of connect(2).
 */
int gsock_register_open(struct gsock_loop *loop, const char *name,
			struct gsock_register **reg);

/**
 * gsock_register_serve() - become a server of a memory, for as long as @loop is stepped
 * @loop: the loop
 * @name: the memory
 * @options: the settings, or NULL for the defaults
 * @reg: receives the handle. Call gsock_register_leave() before freeing it.
 *
 * Return: 0; -EINVAL; -ENOMEM; an
 * error of bind(2).
 */
int gsock_register_serve(struct gsock_loop *loop, const char *name,
			 const struct gsock_register_options *options,
			 struct gsock_register **reg);

/**
 * gsock_register_start() - start a read or a write
 * @reg: the handle
 * @key: the register; 1 to GSOCK_REGISTER_KEY_MAX bytes
 * @value: the value to write, which is copied; NULL to read
 * @len: bytes in @value, up to GSOCK_REGISTER_VALUE_MAX
 * @timeout_ms: the longest wait; -1 for no limit
 * @done: runs once, if this function succeeds
 * @arg: the argument of @done
 *
 * The protocol is that of Attiya, Bar-Noy and Dolev (JACM 1995).
 *
 * Return: 0; -EINVAL; -EMSGSIZE; -ENOMEM; -EAGAIN if GSOCK_REGISTER_OPS_MAX operations
 * are in progress; a final error of gsock_register_state().
 */
int gsock_register_start(struct gsock_register *reg, const char *key,
			 const void *value, size_t len, int timeout_ms,
			 gsock_register_fn *done, void *arg);

/**
 * gsock_register_start_init() - start to initialize a memory whose servers are running
 * @reg: the handle
 * @replicas: how many servers are to hold the registers, if the quorum system is
 *	"majority"; up to GSOCK_REGISTER_REPLICAS_MAX, and 0 for 3
 * @force: if not 0, also accept a memory that has lost its quorum. It continues with
 *	the registers of one server, which may lack acknowledged writes.
 * @timeout_ms: the longest wait; -1 for no limit
 * @done: runs once, if this function succeeds. The error is -EEXIST if the memory has
 *	been initialized, unless it has lost its quorum and @force is set. Without @force,
 *	it is -EHOSTDOWN if nodes of the cluster, which may have the registers, are absent.
 * @arg: the argument of @done
 *
 * Servers cannot tell their first start from the loss of all registers, so they never
 * begin with an empty memory by themselves.
 *
 * Return: as gsock_register_start().
 */
int gsock_register_start_init(struct gsock_register *reg, unsigned int replicas,
			      int force, int timeout_ms,
			      gsock_register_fn *done, void *arg);

/**
 * gsock_register_cancel() - abandon operations; a write may still take effect
 * @reg: the handle
 * @arg: the argument of their callbacks, which do not run
 */
void gsock_register_cancel(struct gsock_register *reg, void *arg);

/**
 * gsock_register_get() - read a register, and step the loop until that has ended
 * @reg: the handle
 * @key: the register
 * @value: receives the value; must have room for GSOCK_REGISTER_VALUE_MAX bytes
 * @timeout_ms: the longest wait; -1 for no limit
 *
 * Return: the length of the value; an error of gsock_register_start() or of its result;
 * -EINTR; -EDEADLK.
 */
int gsock_register_get(struct gsock_register *reg, const char *key, void *value,
		       int timeout_ms);

/**
 * gsock_register_put() - write a register, and step the loop until that has ended
 * @reg: the handle
 * @key: the register
 * @value: the value
 * @len: bytes in @value
 * @timeout_ms: the longest wait; -1 for no limit
 *
 * Return: 0, or an error as for gsock_register_get(). After -EINTR the outcome is unknown.
 */
int gsock_register_put(struct gsock_register *reg, const char *key,
		       const void *value, size_t len, int timeout_ms);

/**
 * gsock_register_leave() - have a server hand its registers over to the other servers
 * @reg: the handle. Step the loop until gsock_register_state() is not 0. The last
 *	server waits until another server has started.
 */
void gsock_register_leave(struct gsock_register *reg);

/**
 * gsock_register_state() - get the state as of the last step of the loop
 * @reg: the handle
 *
 * Return: 0, or a final error, which also sets gsock_loop_error(). -ESHUTDOWN: the
 * handle has left in order. -ECONNREFUSED: a client has found no server. -ECONNRESET: a
 * client has lost all servers, or a server was evicted. -EPROTOTYPE: the servers have
 * another quorum system. -EACCES, -EPERM: see <gsock/loop.h>. A server opens its second
 * socket in a step of the loop, with the credentials and network namespace of that moment.
 * So errors of socket(2) and bind(2), such as -EMFILE, can appear here too.
 */
int gsock_register_state(struct gsock_register *reg);

/**
 * gsock_register_free() - close a handle; for a server that has not left, this is a crash
 * @reg: the handle, or NULL. No callback follows.
 */
void gsock_register_free(struct gsock_register *reg);

#ifdef __cplusplus
}
#endif

#endif /* GSOCK_REGISTER_H */
