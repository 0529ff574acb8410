/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The parser of HTTP/1.1 requests (RFC 9112). Only its .c file knows the library. */
#ifndef ETCD_HTTP_REQUEST_H
#define ETCD_HTTP_REQUEST_H

#include "base/memory.h"

/* No path that the gateway knows is as long. */
#define HTTP_PATH_MAX 64
/* The bytes in the request line and the headers. */
#define HTTP_HEAD_MAX (16 << 10)
/* This has room for the largest request of the store in base64. */
#define HTTP_BODY_MAX (3 << 20)

/**
 * struct http_request - a request, as far as it has been parsed
 * @begun: its first byte has arrived
 * @path: the path without the query; one that is too long is cut short
 * @is_get: the method is GET or HEAD
 * @is_head: the method is HEAD
 * @is_post: the method is POST
 * @is_1_0: the client knows no chunks
 * @has_origin: there is a header Origin
 * @wants_continue: the client waits for "100 Continue"; the owner clears this
 * @keep_alive: another request may follow
 * @body: the body, unless it is @too_large
 * @too_large: the body has more than HTTP_BODY_MAX bytes, and is discarded
 * @complete: its last byte has arrived
 */
struct http_request {
	bool begun;
	char path[HTTP_PATH_MAX];
	bool is_get;
	bool is_head;
	bool is_post;
	bool is_1_0;
	bool has_origin;
	bool wants_continue;
	bool keep_alive;
	struct buffer body;
	bool too_large;
	bool complete;
};

/* Return an empty request, whose memory is charged to @account. */
struct http_request *http_request_new(struct account *account);
void http_request_free(struct http_request *request);
/* Take bytes from @input, up to the end of @request. Return NULL, or what is malformed. */
const char *http_request_parse(struct http_request *request,
			       struct buffer *input);

#endif /* ETCD_HTTP_REQUEST_H */
