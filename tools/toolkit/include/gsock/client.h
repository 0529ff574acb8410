/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The client of a durable replicated state machine; see gsock-replica(3). The
 * conventions of <gsock/loop.h> apply. Link with libgsock-toolkit.
 *
 * Provisional: a later release may change this interface; see stability.rst.
 */
#ifndef GSOCK_CLIENT_H
#define GSOCK_CLIENT_H

#include <stddef.h>
#include <stdint.h>
#include <gsock/loop.h>

#ifdef __cplusplus
extern "C" {
#endif

struct gsock_client;

/* The greatest size of a command, a request or a result, in bytes. */
#define GSOCK_CALL_MAX (1024 * 1024 - 512)
/* The greatest number of outstanding calls of a client. */
#define GSOCK_CALLS_MAX 1024
/* The highest version of a state machine. */
#define GSOCK_STORE_VERSION_MAX 65535

/* A linearizable read: it goes to the query callback, and is not logged. */
#define GSOCK_CALL_READ 1
/*
 * A read from any one replica, even without a majority. It can miss acknowledged
 * calls, and can see calls that are never acknowledged.
 */
#define GSOCK_CALL_STALE 2

/**
 * struct gsock_result - the outcome of a call, valid until its callback returns
 * @error: 0 if the call has taken effect, exactly once. -ETIMEDOUT if it is unknown
 *	whether the call has taken effect, or will. -EBADMSG if no majority returned
 *	the same result, and -EOVERFLOW if the result exceeds GSOCK_CALL_MAX; the
 *	call was executed. With any other error the call has no effect: -ECONNREFUSED
 *	means that the store did not serve in time, -ENOSPC that it is full, and
 *	-EPROTONOSUPPORT that the client is too new or too old for it. -ESTALE means that
 *	the store was recovered or created again, and may lack what earlier calls have
 *	returned; calls that start after this error work again. See gsock_loop_error().
 * @index: the log index of the call, or of the state that a read has seen
 * @data: the result
 * @len: bytes in @data
 * @store: the id of the store. It changes when the store is forced, renumbered or
 *	created again. In the first two cases @index jumps ahead, so that none is reused.
 */
struct gsock_result {
	int error;
	uint64_t index;
	const void *data;
	size_t len;
	uint64_t store;
};

typedef void gsock_result_fn(void *arg, const struct gsock_result *result);

/**
 * gsock_client_new() - create a client of the replicas of gsock_replica_new()
 * @loop: the loop
 * @name: the name of the store: 1 to 57 printable ASCII characters, but no space or colon
 * @client: receives the client, which the caller frees with gsock_client_free()
 *
 * The client connects at its first call, and reconnects as needed.
 *
 * Return: 0, -EINVAL or -ENOMEM.
 */
int gsock_client_new(struct gsock_loop *loop, const char *name,
		     struct gsock_client **client);

/**
 * gsock_client_free() - free a client, and abandon its calls without callbacks
 * @client: the client, or NULL
 */
void gsock_client_free(struct gsock_client *client);

/**
 * gsock_client_set_version() - declare which version of the state machine calls need
 * @client: the client
 * @version: 1, which is the default, to GSOCK_STORE_VERSION_MAX
 *
 * This applies to the calls that start afterwards. They fail with -EPROTONOSUPPORT while
 * the store has a lower version, or if it no longer serves this one.
 *
 * Return: 0 or -EINVAL.
 */
int gsock_client_set_version(struct gsock_client *client, uint32_t version);

/**
 * gsock_client_errmsg() - describe what makes the client repeat its calls
 * @client: the client
 *
 * Return: what the store waits for, or "" if the last attempt has succeeded. After
 * a success it names the replicas whose results were outvoted, if there were any. The
 * string belongs to @client, and changes during gsock_loop_step().
 */
const char *gsock_client_errmsg(struct gsock_client *client);

/**
 * gsock_call_start() - start a call
 * @client: the client
 * @data: the command or request, which is copied
 * @len: bytes in @data, up to GSOCK_CALL_MAX
 * @flags: 0 for a command, GSOCK_CALL_READ or GSOCK_CALL_STALE
 * @timeout_ms: how long to repeat the call, or -1 for no limit
 * @done: runs once with the outcome, unless this function fails
 * @arg: the argument of @done
 *
 * Calls that are outstanding at the same time can take effect in any order.
 *
 * Return: 0; -EMSGSIZE; -ENOBUFS at GSOCK_CALLS_MAX; -EINVAL or -ENOMEM.
 */
int gsock_call_start(struct gsock_client *client, const void *data, size_t len,
		     unsigned int flags, int timeout_ms, gsock_result_fn *done,
		     void *arg);

/**
 * gsock_call_cancel() - abandon calls, which may still take effect
 * @client: the client
 * @arg: selects the calls that were started with this argument; their callbacks do
 *	not run
 */
void gsock_call_cancel(struct gsock_client *client, void *arg);

/**
 * gsock_call() - make a call, and run the loop until it is complete
 * @client: the client
 * @data: the command or request
 * @len: bytes in @data
 * @flags: as for gsock_call_start()
 * @timeout_ms: as for gsock_call_start()
 * @result: receives the result, followed by a null byte; the caller frees it
 * @result_len: receives the size of the result, without the null byte
 *
 * Return: 0, or an error of gsock_call_start() or of struct gsock_result. After
 * -EINTR or -ENOMEM it is unknown whether the call takes effect.
 */
int gsock_call(struct gsock_client *client, const void *data, size_t len,
	       unsigned int flags, int timeout_ms, void **result,
	       size_t *result_len);

#ifdef __cplusplus
}
#endif

#endif /* GSOCK_CLIENT_H */
