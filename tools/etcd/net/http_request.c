// SPDX-License-Identifier: LGPL-2.1-or-later
/* http-parser passes each part of a request in pieces. It limits the headers to 80 KiB. */
#include <http_parser.h>
#include <sys/param.h>
#include "net/http_request.h"
#include "port/port.h"

/* This is longer than the names of the headers that matter. */
#define NAME_MAX_BYTES 16

/**
 * struct parser - a request, and the state of its parser
 * @request: the request
 * @http: the state of the library
 * @name: the beginning of the name of the current header, or "" within its value
 * @has_expect: there is a header Expect, which can only be "100-continue"
 */
struct parser {
	struct http_request request;
	http_parser http;
	char name[NAME_MAX_BYTES];
	bool has_expect;
};

static struct parser *parser_of(http_parser *http)
{
	return container_of(http, struct parser, http);
}

/* Append to the string @text, as far as its @size allows. */
static void append(char *text, size_t size, const char *piece, size_t len)
{
	size_t used = strlen(text);

	len = MIN(len, size - used - 1);
	memcpy(text + used, piece, len);
	text[used + len] = 0;
}

static int on_url(http_parser *http, const char *piece, size_t len)
{
	struct http_request *request = &parser_of(http)->request;

	append(request->path, sizeof(request->path), piece, len);
	return 0;
}

static int on_header_name(http_parser *http, const char *piece, size_t len)
{
	struct parser *p = parser_of(http);

	append(p->name, sizeof(p->name), piece, len);
	return 0;
}

static int on_header_value(http_parser *http, const char *piece, size_t len)
{
	struct parser *p = parser_of(http);

	if (!strcasecmp(p->name, "Origin"))
		p->request.has_origin = true;
	if (!strcasecmp(p->name, "Expect"))
		p->has_expect = true;
	*p->name = 0;
	return 0;
}

static int on_headers_complete(http_parser *http)
{
	struct parser *p = parser_of(http);
	struct http_request *request = &p->request;

	request->path[strcspn(request->path, "?")] = 0;
	request->is_head = http->method == HTTP_HEAD;
	request->is_get = http->method == HTTP_GET || request->is_head;
	request->is_post = http->method == HTTP_POST;
	request->is_1_0 = http->http_major < 1 || http->http_minor < 1;
	request->wants_continue = p->has_expect && !request->is_1_0;
	request->keep_alive = !request->is_1_0 && !http->upgrade &&
			      http_should_keep_alive(http);
	return 0;
}

static int on_body(http_parser *http, const char *piece, size_t len)
{
	struct http_request *request = &parser_of(http)->request;

	/* Read on: closing with unread input would reset the connection, and lose the error. */
	if (request->body.len + len > HTTP_BODY_MAX)
		request->too_large = true;

	if (request->too_large)
		buffer_clear(&request->body);
	else
		buffer_append(&request->body, piece, len);
	return 0;
}

static int on_message_complete(http_parser *http)
{
	parser_of(http)->request.complete = true;
	http_parser_pause(http, 1);
	return 0;
}

static const http_parser_settings callbacks = {
	.on_url = on_url,
	.on_header_field = on_header_name,
	.on_header_value = on_header_value,
	.on_headers_complete = on_headers_complete,
	.on_body = on_body,
	.on_message_complete = on_message_complete,
};

const char *http_request_parse(struct http_request *request,
			       struct buffer *input)
{
	struct parser *p = container_of(request, struct parser, request);
	enum http_errno error;
	size_t len;

	if (!input->len || request->complete)
		return NULL;

	request->begun = true;
	len = http_parser_execute(&p->http, &callbacks,
				  (const char *)input->data, input->len);
	buffer_consume(input, len);

	error = HTTP_PARSER_ERRNO(&p->http);
	if (error == HPE_OK || error == HPE_PAUSED)
		return NULL;
	return http_errno_description(error);
}

struct http_request *http_request_new(struct account *account)
{
	struct parser *p = account_alloc(account, sizeof(*p));

	p->request.body.account = account;
	http_parser_init(&p->http, HTTP_REQUEST);
	return &p->request;
}

void http_request_free(struct http_request *request)
{
	buffer_clear(&request->body);
	account_free(request->body.account,
		     container_of(request, struct parser, request));
}
