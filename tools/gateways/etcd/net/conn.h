/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A connection of a client, and the protocols that it can speak. */
#ifndef ETCD_CONN_H
#define ETCD_CONN_H

#include <netinet/in.h>
#include "net/tls.h"
#include "port/loop.h"
#include "rpc/rpc.h"

/* A protocol fills the output of a connection up to about this size. */
#define CONN_OUTPUT_BYTES (256 << 10)
/* The size of an address with its port, as text. */
#define ADDRESS_TEXT_MAX 80

struct conn;

/**
 * struct protocol - gRPC over HTTP/2, or JSON over HTTP/1.1
 * @state_size: the size of conn.state
 * @open: initializes that state
 * @receive: takes what it can from conn.input
 * @produce: appends to conn.output, until that has CONN_OUTPUT_BYTES
 * @close: frees the calls, and all else that the state refers to
 */
struct protocol {
	size_t state_size;
	void (*open)(struct conn *conn);
	void (*receive)(struct conn *conn);
	void (*produce)(struct conn *conn);
	void (*close)(struct conn *conn);
};

extern const struct protocol grpc_protocol, http_protocol;

/**
 * struct conn - a connection; only net/server.c creates and frees it
 * @client: its calls and its account
 * @link: in the list of the server, oldest first
 * @watch: the socket
 * @ssl: the state of TLS, or NULL
 * @peer: the address of the client
 * @protocol: NULL until the first bytes have shown it, which with TLS follow the handshake
 * @state: for the protocol
 * @input: the bytes that the protocol has yet to take
 * @input_ended: the client has shut its side down
 * @tls_wants_output: a read can go on only when the socket is writable
 * @output: the bytes that the socket has yet to take
 * @closing: the protocol has nothing more to send or to receive
 * @broken: nothing more can be sent
 * @timeout_s: if not 0, the seconds after which the connection is closed
 */
struct conn {
	struct client client;
	TAILQ_ENTRY(conn) link;
	struct kit_watch watch;
	SSL *ssl;
	char peer[ADDRESS_TEXT_MAX];
	const struct protocol *protocol;
	void *state;
	struct buffer input;
	bool input_ended;
	bool tls_wants_output;
	struct buffer output;
	bool closing;
	bool broken;
	unsigned int timeout_s;
};

/* Append what has arrived, up to a bound, to @conn->input. */
void conn_read(struct conn *conn);
/* Send as much of @conn->output as the socket takes. */
void conn_write(struct conn *conn);

/* Return the refusal for a request that has an Origin header. */
static inline const struct status *status_from_browser(void)
{
	/* Any web page can make a browser send a request to the loopback address. */
	return status_of(CODE_PERMISSION_DENIED,
			 "requests from web pages are refused");
}

#endif /* ETCD_CONN_H */
