// SPDX-License-Identifier: GPL-2.0
/* gsockctl perf: the command lines of the two sides, which are in ../perf. */
#include "cmd/perf.h"
#include "args.h"
#include "perf/client.h"
#include "perf/server.h"

#define RATE_MAX 100000000
#define SERVERS_MAX 4096

static const struct perf_options defaults = {
	.group = "perf",
	.size = 1000,
	.order = GROUP_ORDER_TOTAL,
	.time_ms = 10000,
	.interval_ms = 1000,
	.timeout_ms = 10000,
};

/* Parse the number after @option, which has its two dashes, if that was given. */
static int parse_count(const struct cmd *cmd, const char *option, uint32_t min,
		       uint32_t max, uint32_t *num)
{
	const char *text = cmd_opt(cmd, option + 2);

	return text ? args_num(cmd, option, text, min, max, num) : 0;
}

static int parse_message_size(const struct cmd *cmd, uint32_t *size)
{
	const char *bad, *text = cmd_opt(cmd, "size");
	char errbuf[PARSE_ERR_MAX];
	uint64_t bytes;

	if (!text)
		return 0;

	bad = parse_size(text, sizeof(struct perf_header), GROUP_MSG_MAX,
			 &bytes, errbuf);
	if (bad)
		return usage_error(cmd, "--size: '%s' %s", text, bad);
	*size = bytes;
	return 0;
}

static int parse_options(const struct cmd *cmd, struct perf_options *options)
{
	const char *bad;

	*options = defaults;
	options->once = cmd_opt(cmd, "once");
	if (cmd->argc)
		options->group = cmd->argv[0];
	bad = parse_group(options->group);
	if (bad)
		return usage_error(cmd, "'%s' %s", options->group, bad);

	if (parse_message_size(cmd, &options->size) ||
	    parse_count(cmd, "--rate", 1, RATE_MAX, &options->rate) ||
	    parse_count(cmd, "--servers", 1, SERVERS_MAX, &options->servers) ||
	    args_order(cmd, &options->order) ||
	    args_time(cmd, "time", &options->time_ms) ||
	    args_time(cmd, "interval", &options->interval_ms) ||
	    args_time(cmd, "timeout", &options->timeout_ms))
		return EXIT_USAGE;
	return 0;
}

int perf_server_run(struct cmd *cmd)
{
	struct perf_options options;
	int ret = parse_options(cmd, &options);

	return ret ? ret : perf_serve(cmd, &options);
}

int perf_client_run(struct cmd *cmd)
{
	struct perf_options options;
	int ret = parse_options(cmd, &options);

	return ret ? ret : perf_measure(cmd, &options);
}
