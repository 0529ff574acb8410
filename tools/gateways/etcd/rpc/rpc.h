/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Remote procedure calls, between the protocols in net/ and the methods in api/.
 *
 * A protocol creates a call, adds its requests, sends its output, and frees it. A method
 * takes the requests, adds responses, and finishes the call. Methods also do so from
 * callbacks of the store, in which nothing may be freed. So they only wake the client, and
 * the server serves the clients that are awake after each step of the event loop.
 */
#ifndef ETCD_RPC_H
#define ETCD_RPC_H

#include <sys/queue.h>
#include "base/party.h"
#include "rpc/protobuf.h"

/* gRPC precedes a message by a byte for its compression and four for its length. */
#define MESSAGE_PREFIX_BYTES 5
/* The bytes in a request, as in etcd. The store takes less; see api/txn.c. */
#define MESSAGE_BYTES_MAX (2 << 20)

struct rpc;

/**
 * struct client - what the calls of one connection share
 * @account: pays for the connection and its calls
 * @party: its party; set by the server, and constant from the first call on
 * @rpcs: the calls
 * @runnable: those of them that client_run() is to run
 * @queued_calls: how many wait for room at the store, not counting expensive ones. Meanwhile
 *	the server reads no further requests from the connection.
 * @reads_large_values: it has done so, and its reads no longer join those of others
 * @awake: the client is in the queue of client_next_awake()
 * @link: in that queue
 */
struct client {
	struct account account;
	struct party *party;
	LIST_HEAD(, rpc) rpcs;
	TAILQ_HEAD(, rpc) runnable;
	unsigned int queued_calls;
	bool reads_large_values;
	bool awake;
	TAILQ_ENTRY(client) link;
};

/**
 * struct method - the implementation of a call; it has either @handle or @run
 * @request: the type of the requests
 * @state_size: the size of rpc.state
 * @handle: starts a call with one request and one response
 * @run: continues a call that streams in both directions. It runs after a request has
 *	arrived, after the output has drained, and after rpc_wake().
 * @tick: runs once a second; optional
 * @outcome_unknown: returns whether the store may still execute the request; optional
 * @release: the call has finished or is being freed: stop all that refers to it. This runs
 *	once, and never within a callback of the store; optional.
 */
struct method {
	const ProtobufCMessageDescriptor *request;
	size_t state_size;
	void (*handle)(struct rpc *rpc, const void *request);
	void (*run)(struct rpc *rpc);
	void (*tick)(struct rpc *rpc);
	bool (*outcome_unknown)(const struct rpc *rpc);
	void (*release)(struct rpc *rpc);
};

/**
 * struct rpc_protocol - how a protocol carries calls
 * @encode: appends @response to the output of @rpc
 * @output_ready: @rpc has new output, or has finished; optional
 */
struct rpc_protocol {
	void (*encode)(struct rpc *rpc, const ProtobufCMessage *response);
	void (*output_ready)(struct rpc *rpc);
};

/**
 * struct rpc - a call
 * @client: its client
 * @protocol: its protocol
 * @owner: for the protocol
 * @method: its method; NULL if the call was refused at once, or has been released
 * @state: for the method; initially zeroed
 * @link: in client.rpcs
 * @runnable: the call is in client.runnable
 * @run_link: in that queue
 * @yielded: the call is in the queue of rpc_wake_yielded()
 * @yield_link: in that queue
 * @input: the requests that have yet to be decoded, with gRPC's prefixes
 * @input_ended: no further request follows
 * @request: the current request, or NULL
 * @arena: has @request, and whatever the method needs as long as that
 * @output: the encoded responses that have yet to be sent
 * @finished: no further response follows
 * @code: once @finished, the code of the status
 * @text: its text, or NULL for CODE_OK
 */
struct rpc {
	struct client *client;
	const struct rpc_protocol *protocol;
	void *owner;
	const struct method *method;
	void *state;
	LIST_ENTRY(rpc) link;
	bool runnable;
	TAILQ_ENTRY(rpc) run_link;
	bool yielded;
	TAILQ_ENTRY(rpc) yield_link;
	struct buffer input;
	bool input_ended;
	void *request;
	struct arena arena;
	struct buffer output;
	bool finished;
	enum status_code code;
	char *text;
};

/* ---- for the server ---- */

void client_init(struct client *client);
/* Forget @client, whose calls have been freed. */
void client_destroy(struct client *client);
/* Have the server serve @client after this step of the loop. */
void client_wake(struct client *client);
/* Take the next client from the queue of those that are awake, or return NULL. */
struct client *client_next_awake(void);
/* Run the methods of the calls that can go on. */
void client_run(struct client *client);
/* Run the method.tick of all calls. */
void client_tick(struct client *client);
/* Return whether a call has yielded, so that the next step of the loop must not wait. */
bool rpc_any_yielded(void);
/* Wake the call that has yielded first, if there is one. */
void rpc_wake_yielded(void);
/* Finish all calls because the gateway cannot serve, and tell which may have an effect. */
void client_abort(struct client *client);

/* ---- for the protocols ---- */

/* Return the error for a call of @method that the gateway cannot serve, and has not begun. */
const struct status *method_unavailable(const struct method *method);
/* Write the MESSAGE_PREFIX_BYTES that precede a message of @len bytes. */
void set_message_prefix(uint8_t *prefix, size_t len);
/* Create a call. With a NULL @method, the caller must finish it at once. */
struct rpc *rpc_new(struct client *client, const struct method *method,
		    const struct rpc_protocol *protocol, void *owner);
/* Free @rpc, which may be NULL. A write that it has started may still take effect. */
void rpc_free(struct rpc *rpc);
/* Add @len bytes of requests. They need not end with a message. */
void rpc_add_input(struct rpc *rpc, const void *data, size_t len);
void rpc_end_input(struct rpc *rpc);
/* Remove @len bytes of output, which the protocol has taken. */
void rpc_output_sent(struct rpc *rpc, size_t len);

/* ---- for the methods ---- */

/* Return the current request of a stream, or NULL. An invalid one finishes the call. */
const void *rpc_request(struct rpc *rpc);
/* Go on to the next request, and clear the arena. */
void rpc_request_done(struct rpc *rpc);
/* Return whether the client has ended the stream, and all its requests are done. */
bool rpc_requests_ended(const struct rpc *rpc);
/* Return whether a stream is to produce no output until method.run is next called. */
bool rpc_congested(const struct rpc *rpc);
/* Have method.run called after this step of the loop. */
void rpc_wake(struct rpc *rpc);
/* Likewise after a later step, so that other clients are served meanwhile. */
void rpc_yield(struct rpc *rpc);
/* Send @response, a message that is encoded at once. A finished call ignores this. */
void rpc_send(struct rpc *rpc, const void *response);
/* Finish the call with @error, which is copied, or with NULL for success. Likewise. */
void rpc_finish(struct rpc *rpc, const struct status *error);
/* Send @response, and finish the call. */
void rpc_reply(struct rpc *rpc, const void *response);

#endif /* ETCD_RPC_H */
