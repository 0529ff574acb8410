// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * etcd's JSON interface over HTTP/1.1. A connection has one exchange at a time. A call
 * starts when its request is complete, so the body has all requests of a stream. The
 * responses of a stream are chunks, each with one object and a newline.
 */
#include <sys/param.h>
#include "api/methods.h"
#include "api/metrics.h"
#include "backend/health.h"
#include "net/conn.h"
#include "net/http_request.h"
#include "rpc/json.h"
#include "rpc/stats.h"

/* The time from the first byte of a request to the last. */
#define REQUEST_TIMEOUT_S 30
#define CHUNKED SIZE_MAX

struct http_status {
	int code;
	const char *text;
};

static const struct http_status http_ok = { 200, "OK" };
static const struct http_status http_unavailable = { 503,
						     "Service Unavailable" };

/**
 * struct exchange - the state of a connection
 * @request: the current request
 * @rpc: its call, once it is complete
 * @is_stream: the method streams
 * @is_metrics: the response is text for Prometheus, instead of JSON
 * @head_sent: the head of the response is in the output
 */
struct exchange {
	struct http_request *request;
	struct rpc *rpc;
	bool is_stream;
	bool is_metrics;
	bool head_sent;
};

/* This is the mapping of grpc-gateway, with which etcd is built. */
static struct http_status http_status_of(enum status_code code)
{
	switch (code) {
	case CODE_OK:
		return http_ok;
	case CODE_INVALID_ARGUMENT:
	case CODE_FAILED_PRECONDITION:
	case CODE_OUT_OF_RANGE:
		return (struct http_status){ 400, "Bad Request" };
	case CODE_PERMISSION_DENIED:
		return (struct http_status){ 403, "Forbidden" };
	case CODE_NOT_FOUND:
		return (struct http_status){ 404, "Not Found" };
	case CODE_RESOURCE_EXHAUSTED:
		return (struct http_status){ 429, "Too Many Requests" };
	case CODE_UNIMPLEMENTED:
		return (struct http_status){ 501, "Not Implemented" };
	case CODE_UNAVAILABLE:
		return http_unavailable;
	default:
		return (struct http_status){ 500, "Internal Server Error" };
	}
}

/* ---- responses ---- */

/* Send the head of a response whose body has @len bytes, or is CHUNKED. */
static void send_head(struct conn *conn, struct http_status status, size_t len)
{
	struct exchange *x = conn->state;
	struct buffer *out = &conn->output;

	buffer_printf(out, "HTTP/1.1 %d %s\r\n", status.code, status.text);
	buffer_printf(out, "Content-Type: %s\r\n",
		      x->is_metrics ? METRICS_CONTENT_TYPE :
				      "application/json");
	if (len != CHUNKED)
		buffer_printf(out, "Content-Length: %zu\r\n", len);
	else if (!x->request->is_1_0)
		buffer_puts(out, "Transfer-Encoding: chunked\r\n");

	if (!x->request->keep_alive)
		buffer_puts(out, "Connection: close\r\n");
	buffer_puts(out, "\r\n");
	x->head_sent = true;
}

/* The response is in the output. Go on to the next request, if there can be one. */
static void end_exchange(struct conn *conn)
{
	struct exchange *x = conn->state;

	if (!x->request->keep_alive)
		conn->closing = true;

	rpc_free(x->rpc);
	http_request_free(x->request);
	*x = (struct exchange){ http_request_new(&conn->client.account) };

	if (conn->input.len || conn->input_ended)
		client_wake(&conn->client);
}

/* Send a whole response, and clear @body. */
static void respond(struct conn *conn, struct http_status status,
		    struct buffer *body)
{
	const struct exchange *x = conn->state;

	send_head(conn, status, body->len);
	if (!x->request->is_head)
		buffer_append(&conn->output, body->data, body->len);
	buffer_clear(body);
	end_exchange(conn);
}

/* Builds of etcd differ in whether they have "error", and clients in which field they read. */
static void respond_error(struct conn *conn, const struct status *error)
{
	struct buffer body = { .account = &conn->client.account };

	buffer_puts(&body, "{\"error\":");
	json_put_string(&body, error->text);
	buffer_printf(&body, ",\"code\":%d,\"message\":", error->code);
	json_put_string(&body, error->text);
	buffer_puts(&body, "}");
	respond(conn, http_status_of(error->code), &body);
}

/* Append @line to @out as a chunk, and clear it. An empty one ends the body. */
static void put_chunk(const struct exchange *x, struct buffer *out,
		      struct buffer *line)
{
	if (!x->request->is_1_0)
		buffer_printf(out, "%zx\r\n", line->len);
	buffer_append(out, line->data, line->len);
	if (!x->request->is_1_0)
		buffer_puts(out, "\r\n");
	buffer_clear(line);
}

static void encode(struct rpc *rpc, const ProtobufCMessage *response)
{
	struct buffer line = { .account = &rpc->client->account };
	const struct exchange *x = rpc->owner;

	if (!x->is_stream) {
		json_put_message(&rpc->output, response);
		return;
	}

	buffer_puts(&line, "{\"result\":");
	json_put_message(&line, response);
	buffer_puts(&line, "}\n");
	put_chunk(x, &rpc->output, &line);
}

static const struct rpc_protocol rpc_protocol = { .encode = encode };

/* The head has said 200, so an error is the last object of the stream. */
static void end_stream(struct conn *conn)
{
	struct buffer line = { .account = &conn->client.account };
	const struct exchange *x = conn->state;
	struct http_status status = http_status_of(x->rpc->code);

	if (x->rpc->code != CODE_OK) {
		buffer_printf(&line,
			      "{\"error\":{\"grpc_code\":%d,\"http_code\":%d,"
			      "\"http_status\":\"%s\",\"message\":",
			      x->rpc->code, status.code, status.text);
		json_put_string(&line, x->rpc->text);
		buffer_puts(&line, "}}\n");
		put_chunk(x, &conn->output, &line);
	}
	put_chunk(x, &conn->output, &line);
}

/* Move output of the call to the connection. */
static void send_output(struct conn *conn)
{
	struct exchange *x = conn->state;
	struct rpc *rpc = x->rpc;
	size_t len = MIN(rpc->output.len, CONN_OUTPUT_BYTES);

	if (!x->head_sent) {
		if (!len && !rpc->finished)
			return;
		if (!len && rpc->code != CODE_OK) {
			respond_error(conn,
				      &(struct status){ rpc->code, rpc->text });
			return;
		}
		send_head(conn, http_ok,
			  x->is_stream ? CHUNKED : rpc->output.len);
	}

	buffer_append(&conn->output, rpc->output.data, len);
	rpc_output_sent(rpc, len);
	if (!rpc->finished || rpc->output.len)
		return;

	if (x->is_stream)
		end_stream(conn);
	end_exchange(conn);
}

static void http_produce(struct conn *conn)
{
	struct exchange *x = conn->state;

	if (x->rpc && conn->output.len < CONN_OUTPUT_BYTES)
		send_output(conn);

	/* A client may shut its side down after a request. One that has a stream has left. */
	if (conn->input_ended && x->rpc && x->is_stream && !x->rpc->finished)
		conn->closing = true;
}

/* ---- requests ---- */

static void respond_version(struct conn *conn)
{
	struct buffer body = { .account = &conn->client.account };

	buffer_puts(&body, "{\"etcdserver\":\"" ETCD_VERSION "\","
			   "\"etcdcluster\":\"" ETCD_CLUSTER_VERSION "\"}");
	respond(conn, http_ok, &body);
}

static void respond_health(struct conn *conn, bool healthy)
{
	struct buffer body = { .account = &conn->client.account };

	buffer_printf(&body, "{\"health\":\"%s\",\"reason\":",
		      healthy ? "true" : "false");
	json_put_string(&body, healthy ? "" : health_reason());
	buffer_puts(&body, "}");
	respond(conn, healthy ? http_ok : http_unavailable, &body);
}

/* A gateway that cannot serve must still report that, so it does not ask the store. */
static void respond_metrics(struct conn *conn)
{
	static const uint8_t empty_request[MESSAGE_PREFIX_BYTES];
	struct buffer body = { .account = &conn->client.account };
	struct exchange *x = conn->state;

	x->is_metrics = true;
	if (health_state() != HEALTH_SERVING || x->request->is_head) {
		metrics_put_gateway(&body);
		respond(conn, http_ok, &body);
		return;
	}

	x->rpc = rpc_new(&conn->client, &metrics_method, &rpc_protocol, x);
	rpc_add_input(x->rpc, empty_request, sizeof(empty_request));
}

/* Return why the request cannot become a call, or NULL and its *@method. */
static const struct status *find_method(const struct http_request *request,
					const struct method **method)
{
	const struct status *error;

	*method = method_for_json(request->path, &error);
	if (!*method)
		return error;
	if (!request->is_post)
		return status_of(CODE_UNIMPLEMENTED, "this path needs POST");
	if (request->too_large)
		return &status_request_too_large;
	if (health_state() != HEALTH_SERVING)
		return method_unavailable(*method);
	return NULL;
}

static void start_call(struct conn *conn)
{
	struct exchange *x = conn->state;
	struct buffer *body = &x->request->body;
	const struct method *method;
	const struct status *error;

	error = find_method(x->request, &method);
	if (error) {
		stats_of(method)->started++;
		stats_of(method)->handled[error->code]++;
		respond_error(conn, error);
		return;
	}

	x->rpc = rpc_new(&conn->client, method, &rpc_protocol, x);
	x->is_stream = method->run != NULL;
	error = json_read_requests(x->rpc, rbuf_of(body->data, body->len));
	if (error)
		rpc_finish(x->rpc, error);
	buffer_clear(body);
}

static bool gets(const struct http_request *request, const char *path)
{
	return request->is_get && !strcmp(request->path, path);
}

static void dispatch(struct conn *conn, const struct http_request *request)
{
	if (request->has_origin)
		respond_error(conn, status_from_browser());
	else if (gets(request, "/version"))
		respond_version(conn);
	else if (gets(request, "/health") || gets(request, "/readyz"))
		respond_health(conn, health_state() == HEALTH_SERVING);
	else if (gets(request, "/livez"))
		respond_health(conn, true);
	else if (gets(request, "/metrics"))
		respond_metrics(conn);
	else
		start_call(conn);
}

static void http_receive(struct conn *conn)
{
	struct exchange *x = conn->state;
	struct http_request *request = x->request;
	const char *problem;

	/* A client that does not read its responses gets no more. */
	if (x->rpc || conn->output.len >= CONN_OUTPUT_BYTES)
		return;

	problem = http_request_parse(request, &conn->input);
	if (problem) {
		request->keep_alive = false;
		respond_error(conn, status_of(CODE_INVALID_ARGUMENT,
					      "the request is not HTTP: %s",
					      problem));
		return;
	}

	if (request->complete) {
		conn->timeout_s = 0;
		dispatch(conn, request);
		return;
	}

	if (request->wants_continue)
		buffer_puts(&conn->output, "HTTP/1.1 100 Continue\r\n\r\n");
	request->wants_continue = false;
	if (request->begun && !conn->timeout_s)
		conn->timeout_s = REQUEST_TIMEOUT_S;
	conn->closing = conn->input_ended;
}

static void http_open(struct conn *conn)
{
	struct exchange *x = conn->state;

	x->request = http_request_new(&conn->client.account);
}

static void http_close(struct conn *conn)
{
	struct exchange *x = conn->state;

	rpc_free(x->rpc);
	http_request_free(x->request);
}

const struct protocol http_protocol = {
	.state_size = sizeof(struct exchange),
	.open = http_open,
	.receive = http_receive,
	.produce = http_produce,
	.close = http_close,
};
