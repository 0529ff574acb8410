// SPDX-License-Identifier: LGPL-2.1-or-later
/* The names, types and labels are those of etcd. A value that is unknown is left out. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "api/metrics.h"
#include "api/api.h"
#include "api/methods.h"
#include "backend/health.h"
#include "client/summary.h"
#include "rpc/stats.h"

static const char *const code_names[CODE_COUNT] = {
	[CODE_OK] = "OK",
	[CODE_CANCELED] = "Canceled",
	[CODE_INVALID_ARGUMENT] = "InvalidArgument",
	[CODE_NOT_FOUND] = "NotFound",
	[CODE_PERMISSION_DENIED] = "PermissionDenied",
	[CODE_RESOURCE_EXHAUSTED] = "ResourceExhausted",
	[CODE_FAILED_PRECONDITION] = "FailedPrecondition",
	[CODE_OUT_OF_RANGE] = "OutOfRange",
	[CODE_UNIMPLEMENTED] = "Unimplemented",
	[CODE_INTERNAL] = "Internal",
	[CODE_UNAVAILABLE] = "Unavailable",
};

static void put_head(struct buffer *out, const char *type, const char *name,
		     const char *help)
{
	buffer_printf(out, "# HELP %s %s\n", name, help);
	buffer_printf(out, "# TYPE %s %s\n", name, type);
}

static void put_metric(struct buffer *out, const char *type, const char *name,
		       const char *help, uint64_t value)
{
	put_head(out, type, name, help);
	buffer_printf(out, "%s %" PRIu64 "\n", name, value);
}

/* End a sample with the labels of @method, whose @path is "/SERVICE/NAME", and @value. */
static void end_sample(struct buffer *out, const char *path,
		       const struct method *method, uint64_t value)
{
	const char *service = path + 1, *slash = strchr(service, '/');

	buffer_printf(out, "grpc_method=\"%s\",grpc_service=\"%.*s\",",
		      slash + 1, (int)(slash - service), service);
	buffer_printf(out, "grpc_type=\"%s\"} %" PRIu64 "\n",
		      method->run ? "bidi_stream" : "unary", value);
}

static void put_started(void *out, const char *path,
			const struct method *method)
{
	buffer_puts(out, "grpc_server_started_total{");
	end_sample(out, path, method, stats_of(method)->started);
}

/* A rate shows the first error only if its counter has been 0 before. */
static void put_handled(void *out, const char *path,
			const struct method *method)
{
	for (int code = 0; code < CODE_COUNT; code++) {
		if (!code_names[code])
			continue;
		buffer_printf(out,
			      "grpc_server_handled_total{grpc_code=\"%s\",",
			      code_names[code]);
		end_sample(out, path, method, stats_of(method)->handled[code]);
	}
}

static void put_memory(struct buffer *out)
{
	FILE *file = fopen("/proc/self/statm", "re");
	uint64_t pages;

	if (!file)
		return;
	if (fscanf(file, "%*s %" SCNu64, &pages) == 1)
		put_metric(out, "gauge", "process_resident_memory_bytes",
			   "Resident memory of the gateway.",
			   pages * sysconf(_SC_PAGESIZE));
	fclose(file);
}

void metrics_put_gateway(struct buffer *out)
{
	put_metric(out, "gauge", "etcd_server_has_leader",
		   "1 while the gateway can serve, else 0.",
		   health_state() == HEALTH_SERVING);
	put_memory(out);

	put_metric(out, "counter",
		   "etcd_network_client_grpc_received_bytes_total",
		   "Bytes of requests.", traffic_stats.received);
	put_metric(out, "counter", "etcd_network_client_grpc_sent_bytes_total",
		   "Bytes of responses.", traffic_stats.sent);

	put_head(out, "counter", "grpc_server_started_total",
		 "Calls that have begun.");
	methods_for_each(put_started, out);
	put_head(out, "counter", "grpc_server_handled_total",
		 "Calls that have ended.");
	methods_for_each(put_handled, out);
}

static void put_store(struct buffer *out, const struct gsock_result *status)
{
	struct rbuf reply = rbuf_of(status->data, status->len);
	uint64_t quota = store_get_summary(&reply).quota_bytes;
	uint64_t size = store_size_of(status);

	if (reply.failed)
		return;

	put_metric(out, "gauge", "etcd_debugging_mvcc_current_revision",
		   "Highest revision that the gateway has seen.",
		   store_revision());
	put_metric(out, "gauge", "etcd_mvcc_db_total_size_in_bytes",
		   "Data and history of the store.", size);
	put_metric(out, "gauge", "etcd_mvcc_db_total_size_in_use_in_bytes",
		   "The same, because a store needs no defragmentation.", size);
	if (quota)
		put_metric(out, "gauge", "etcd_server_quota_backend_bytes",
			   "Quota of the store.", quota);
}

static void respond_metrics(void *arg, const struct gsock_result *status)
{
	struct rpc *rpc = arg;

	metrics_put_gateway(&rpc->output);
	if (!status->error)
		put_store(&rpc->output, status);
	rpc_finish(rpc, NULL);
}

static void handle_metrics(struct rpc *rpc, const void *request)
{
	int err = store_read_status(respond_metrics, rpc);

	if (err)
		respond_metrics(rpc, &(struct gsock_result){ .error = err });
}

static void release_metrics(struct rpc *rpc)
{
	store_cancel_status(rpc);
}

const struct method metrics_method = {
	.request = &etcd__status_request__descriptor,
	.handle = handle_metrics,
	.release = release_metrics,
};
