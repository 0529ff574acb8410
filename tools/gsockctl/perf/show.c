// SPDX-License-Identifier: GPL-2.0
/* The output of gsockctl perf client. Rates count the payload once, however many receive it. */
#include <inttypes.h>
#include <stdio.h>
#include "perf/result.h"
#include "print.h"

static double per_second(uint64_t count, uint64_t ns)
{
	return ns ? (double)count * NS_PER_S / ns : 0;
}

static double bits_per_second(const struct session *s, uint64_t messages,
			      uint64_t ns)
{
	return per_second(messages, ns) * s->options->size * 8;
}

static double in_seconds(uint64_t ns)
{
	return (double)ns / NS_PER_S;
}

/* Format a percentile of @rtt in ms, or "-" if there is no sample. Return @buf. */
#define RTT_TEXT_MAX 32
static const char *rtt_text(const struct histogram *rtt, unsigned int percent,
			    char *buf)
{
	if (!rtt->n)
		return "-";
	snprintf(buf, RTT_TEXT_MAX, "%.3f",
		 (double)histogram_percentile(rtt, percent) / NS_PER_MS);
	return buf;
}

/* ---- JSON ---- */

static struct json_object *event_json(const char *event)
{
	struct json_object *obj = json_object_new_object();

	json_add_str(obj, "event", event);
	return obj;
}

static void add_rates(struct json_object *obj, const struct session *s,
		      uint64_t messages, uint64_t ns)
{
	json_add_num(obj, "messages", messages);
	json_add_num(obj, "messages_per_s", per_second(messages, ns) + 0.5);
	json_add_num(obj, "bits_per_s", bits_per_second(s, messages, ns));
}

static void add_rtt(struct json_object *obj, const struct histogram *rtt)
{
	json_add_num(obj, "rtt_samples", rtt->n);
	if (!rtt->n)
		return;

	json_add_num(obj, "rtt_min_ns", rtt->min);
	json_add_num(obj, "rtt_p50_ns", histogram_percentile(rtt, 50));
	json_add_num(obj, "rtt_p99_ns", histogram_percentile(rtt, 99));
	json_add_num(obj, "rtt_max_ns", rtt->max);
}

static struct json_object *side_json(const struct side *side)
{
	struct json_object *obj = json_object_new_object();

	json_add_str(obj, "name", side->name);
	json_add_num(obj, "busy_percent", side->load.busy);
	json_add_num(obj, "cpus_percent", side->load.cpus);
	json_add_num(obj, "kernel_percent", side->load.kernel);
	json_add_num(obj, "items", side->load.items);
	json_add_num(obj, "retransmits", side->load.retransmits);
	return obj;
}

static void json_start(const struct session *s, const struct result *result)
{
	struct json_object *obj = event_json("start");
	struct json_object *servers = json_object_new_array();

	json_add_str(obj, "group", s->options->group);
	json_add_num(obj, "size", s->options->size);
	json_add_str(obj, "order", gsock_order_name(s->options->order));
	json_add_num(obj, "offered_per_s", s->options->rate);

	for (size_t i = 1; i < result->n_sides; i++)
		json_object_array_add(
			servers, json_object_new_string(result->side[i].name));
	json_object_object_add(obj, "servers", servers);
	json_line(obj);
}

static void json_interval(const struct session *s,
			  const struct interval *interval)
{
	struct json_object *obj = event_json("interval");

	json_add_num(obj, "start_ns", interval->start_ns);
	json_add_num(obj, "end_ns", interval->end_ns);
	add_rates(obj, s, interval->messages,
		  interval->end_ns - interval->start_ns);
	add_rtt(obj, &interval->rtt);
	json_add_num(obj, "blocked_ns", interval->blocked_ns);
	json_add_num(obj, "retransmits", interval->retransmits);
	json_line(obj);
}

static void json_result(const struct session *s, const struct result *result,
			const struct verdict *verdict)
{
	struct json_object *obj = event_json("summary");
	struct json_object *servers = json_object_new_array();

	json_add_num(obj, "duration_ns", result->duration_ns);
	add_rates(obj, s, result->messages, result->duration_ns);
	add_rtt(obj, &result->side->rtt);
	json_add_num(obj, "blocked_ns", result->blocked_ns);
	json_add_num(obj, "credit_ns", result->credit_ns);
	json_add_bool(obj, "interrupted", result->interrupted);
	json_add_str(obj, "limit", verdict->limit);
	json_add_str(obj, "limit_at", verdict->at->name);
	json_add_str(obj, "evidence", verdict->evidence);

	json_object_object_add(obj, "client", side_json(result->side));
	for (size_t i = 1; i < result->n_sides; i++) {
		struct json_object *server = side_json(&result->side[i]);

		add_rtt(server, &result->side[i].rtt);
		json_object_array_add(servers, server);
	}
	json_object_object_add(obj, "servers", servers);
	json_line(obj);
}

/* ---- text ---- */

static void text_start(const struct session *s, const struct result *result)
{
	size_t servers = result->n_sides - 1;

	printf("sending %u bytes in order '%s' to %zu server%s\n",
	       s->options->size, gsock_order_name(s->options->order), servers,
	       servers == 1 ? "" : "s");
	printf("%15s %11s %9s %10s %10s %8s %12s\n", "SECONDS", "MESSAGES/S",
	       "MBIT/S", "P50 MS", "P99 MS", "BLOCKED", "RETRANSMITS");
}

static void text_interval(const struct session *s,
			  const struct interval *interval)
{
	uint64_t ns = interval->end_ns - interval->start_ns;
	char span[64], median[RTT_TEXT_MAX], tail[RTT_TEXT_MAX];

	snprintf(span, sizeof(span), "%.2f-%.2f",
		 in_seconds(interval->start_ns), in_seconds(interval->end_ns));
	printf("%15s %11.0f %9.1f %10s %10s %7u%% %12" PRIu64 "\n", span,
	       per_second(interval->messages, ns),
	       bits_per_second(s, interval->messages, ns) / 1e6,
	       rtt_text(&interval->rtt, 50, median),
	       rtt_text(&interval->rtt, 99, tail),
	       percent_of(interval->blocked_ns, ns), interval->retransmits);
}

static void text_sides(const struct result *result)
{
	static const char *const headers[] = {
		"MEMBER", "ROLE", "P50 MS", "P99 MS",
		"BUSY",	  "CPUS", "KERNEL", "RETRANSMITS",
	};
	struct table *t = table_with_headers(headers, ARRAY_SIZE(headers));
	char buf[RTT_TEXT_MAX];

	for (size_t i = 0; i < result->n_sides; i++) {
		const struct side *side = &result->side[i];

		table_cell(t, "%s", side->name);
		table_cell(t, "%s", i ? "server" : "client");
		table_cell(t, "%s", rtt_text(&side->rtt, 50, buf));
		table_cell(t, "%s", rtt_text(&side->rtt, 99, buf));
		table_cell(t, "%u%%", side->load.busy);
		table_cell(t, "%u%%", side->load.cpus);
		table_cell(t, "%u%%", side->load.kernel);
		table_cell(t, "%" PRIu64, side->load.retransmits);
	}
	table_print(t);
}

static void text_result(const struct session *s, const struct result *result,
			const struct verdict *verdict)
{
	const struct histogram *rtt = &result->side->rtt;
	char median[RTT_TEXT_MAX], tail[RTT_TEXT_MAX];

	putchar('\n');
	text_sides(result);

	printf("\ndelivered: %" PRIu64
	       " messages in %.2f s%s: %.0f messages/s, "
	       "%.1f Mbit/s\n",
	       result->messages, in_seconds(result->duration_ns),
	       result->interrupted ? " (interrupted)" : "",
	       per_second(result->messages, result->duration_ns),
	       bits_per_second(s, result->messages, result->duration_ns) / 1e6);
	printf("round trip: median %s ms, 99th percentile %s ms, of %" PRIu64
	       " samples\n",
	       rtt_text(rtt, 50, median), rtt_text(rtt, 99, tail), rtt->n);
	printf("limit: %s at %s: %s\n", verdict->limit, verdict->at->name,
	       verdict->evidence);
}

/* ---- either ---- */

void show_start(const struct session *s, const struct result *result)
{
	if (s->cmd->json)
		json_start(s, result);
	else
		text_start(s, result);
	fflush(stdout);
}

void show_interval(const struct session *s, const struct interval *interval)
{
	if (s->cmd->json)
		json_interval(s, interval);
	else
		text_interval(s, interval);
	fflush(stdout);
}

void show_result(const struct session *s, const struct result *result)
{
	struct verdict verdict;

	find_limit(&verdict, result, s->options);
	if (s->cmd->json)
		json_result(s, result, &verdict);
	else
		text_result(s, result, &verdict);
	fflush(stdout);
}
