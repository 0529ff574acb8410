// SPDX-License-Identifier: LGPL-2.1-or-later
/* Reading and writing a nonblocking socket, with or without TLS. */
#include <errno.h>
#include <unistd.h>
#include <openssl/err.h>
#include "net/conn.h"

/*
 * OpenSSL reads one record at a time, which has at most 16 KiB. So with a buffer of this
 * size it never keeps data back, of which epoll would not tell.
 */
#define READ_BYTES (64 << 10)

/* Handle the result @ret of an SSL_read() that has read nothing. */
static void handle_tls_result(struct conn *conn, int ret)
{
	switch (SSL_get_error(conn->ssl, ret)) {
	case SSL_ERROR_WANT_READ:
		break;
	case SSL_ERROR_WANT_WRITE:
		conn->tls_wants_output = true;
		break;
	case SSL_ERROR_ZERO_RETURN:
		conn->input_ended = true;
		break;
	case SSL_ERROR_SSL:
		log_limited("%s: TLS has failed: %s", conn->peer,
			    tls_failure(conn->ssl));
		conn->broken = true;
		break;
	default:
		conn->broken = true;
		break;
	}
}

/* Likewise after a system call has failed. */
static void handle_errno(struct conn *conn)
{
	if (errno != EAGAIN && errno != EINTR)
		conn->broken = true;
}

void conn_read(struct conn *conn)
{
	static uint8_t data[READ_BYTES];
	ssize_t len;

	if (conn->ssl) {
		conn->tls_wants_output = false;
		ERR_clear_error();
		len = SSL_read(conn->ssl, data, sizeof(data));
		if (len <= 0)
			handle_tls_result(conn, len);
	} else {
		len = read(conn->watch.fd, data, sizeof(data));
		if (len == 0)
			conn->input_ended = true;
		if (len < 0)
			handle_errno(conn);
	}

	if (len > 0)
		buffer_append(&conn->input, data, len);
}

/* Return the number of bytes that were sent, or at most 0. */
static ssize_t write_some(struct conn *conn)
{
	const struct buffer *out = &conn->output;
	ssize_t len;

	if (conn->ssl) {
		ERR_clear_error();
		len = SSL_write(conn->ssl, out->data, out->len);
		if (len > 0)
			return len;
		if (SSL_get_error(conn->ssl, len) != SSL_ERROR_WANT_WRITE)
			conn->broken = true;
		return 0;
	}

	len = send(conn->watch.fd, out->data, out->len, MSG_NOSIGNAL);
	if (len < 0)
		handle_errno(conn);
	return len;
}

void conn_write(struct conn *conn)
{
	ssize_t len;

	while (conn->output.len && !conn->broken) {
		len = write_some(conn);
		if (len <= 0)
			return;
		buffer_consume(&conn->output, len);
	}
}
