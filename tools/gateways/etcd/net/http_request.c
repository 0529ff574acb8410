// SPDX-License-Identifier: LGPL-2.1-or-later
/* llhttp passes each part of a request in pieces. It keeps nothing, and limits nothing. */
#include <llhttp.h>
#include <sys/param.h>
#include "net/http_request.h"
#include "port/port.h"

/* This is longer than the names of the headers that matter. */
#define NAME_MAX_BYTES 16

/**
 * struct parser - a request, and the state of its parser
 * @request: the request
 * @http: the state of the library
 * @name: the beginning of the name of the current header
 * @has_expect: there is a header Expect, which can only be "100-continue"
 * @has_head: the request line and the headers are complete
 * @head_bytes: until then, their size
 */
struct parser {
	struct http_request request;
	llhttp_t http;
	char name[NAME_MAX_BYTES];
	bool has_expect;
	bool has_head;
	size_t head_bytes;
};

static struct parser *parser_of(llhttp_t *http)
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

static int on_url(llhttp_t *http, const char *piece, size_t len)
{
	struct http_request *request = &parser_of(http)->request;

	append(request->path, sizeof(request->path), piece, len);
	return 0;
}

static int on_header_name(llhttp_t *http, const char *piece, size_t len)
{
	struct parser *p = parser_of(http);

	append(p->name, sizeof(p->name), piece, len);
	return 0;
}

static int on_header_name_complete(llhttp_t *http)
{
	struct parser *p = parser_of(http);

	if (!strcasecmp(p->name, "Origin"))
		p->request.has_origin = true;
	if (!strcasecmp(p->name, "Expect"))
		p->has_expect = true;
	*p->name = 0;
	return 0;
}

static int on_headers_complete(llhttp_t *http)
{
	struct parser *p = parser_of(http);
	struct http_request *request = &p->request;

	p->has_head = true;
	request->path[strcspn(request->path, "?")] = 0;
	request->is_head = http->method == HTTP_HEAD;
	request->is_get = http->method == HTTP_GET || request->is_head;
	request->is_post = http->method == HTTP_POST;
	request->is_1_0 = http->http_major < 1 || http->http_minor < 1;
	request->wants_continue = p->has_expect && !request->is_1_0;
	request->keep_alive = !request->is_1_0 && !http->upgrade &&
			      llhttp_should_keep_alive(http);
	return 0;
}

static int on_body(llhttp_t *http, const char *piece, size_t len)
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

static int on_message_complete(llhttp_t *http)
{
	parser_of(http)->request.complete = true;
	return HPE_PAUSED;
}

static const llhttp_settings_t callbacks = {
	.on_url = on_url,
	.on_header_field = on_header_name,
	.on_header_field_complete = on_header_name_complete,
	.on_headers_complete = on_headers_complete,
	.on_body = on_body,
	.on_message_complete = on_message_complete,
};

/* Take up to @len bytes from @input. Return NULL, or what is malformed. */
static const char *parse(struct parser *p, struct buffer *input, size_t len)
{
	const char *text = (const char *)input->data;
	llhttp_errno_t error = llhttp_execute(&p->http, text, len);

	if (error == HPE_PAUSED)
		len = llhttp_get_error_pos(&p->http) - text;
	else if (error != HPE_OK)
		return llhttp_get_error_reason(&p->http);

	buffer_consume(input, len);
	return NULL;
}

const char *http_request_parse(struct http_request *request,
			       struct buffer *input)
{
	struct parser *p = container_of(request, struct parser, request);
	const char *problem = NULL;
	size_t len;

	while (input->len && !request->complete && !problem) {
		request->begun = true;
		len = input->len;
		if (!p->has_head) {
			len = MIN(len, HTTP_HEAD_MAX - p->head_bytes);
			p->head_bytes += len;
		}

		problem = len ? parse(p, input, len) : "Headers too long";
	}
	return problem;
}

struct http_request *http_request_new(struct account *account)
{
	struct parser *p = account_alloc(account, sizeof(*p));

	p->request.body.account = account;
	llhttp_init(&p->http, HTTP_REQUEST, &callbacks);
	return &p->request;
}

void http_request_free(struct http_request *request)
{
	buffer_clear(&request->body);
	account_free(request->body.account,
		     container_of(request, struct parser, request));
}
