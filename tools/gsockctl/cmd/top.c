// SPDX-License-Identifier: GPL-2.0
/* gsockctl top: the rates and the lag of the groups that this node uses. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>
#include "cmd/top.h"
#include "args.h"
#include "wait.h"
#include "cmd/group.h"
#include "diagnose/diagnose.h"

#define DELAY_DEFAULT_MS 2000
#define DELAY_MIN_MS 100
#define DELAY_MAX_MS (24 * 3600 * 1000)
/* On a terminal, the first screen comes after at most this time. */
#define FIRST_DELAY_MS 300
/* The summary, an empty line, the column headers, and the line of the cursor. */
#define OTHER_LINES 5

/* Escape sequences of the VT100. */
#define CLEAR_SCREEN "\033[H\033[J"
#define WRAP_OFF "\033[?7l"
#define WRAP_ON "\033[?7h"

/* The kernel's records at the time @seconds. */
struct sample {
	struct snapshot snap;
	struct gsock_rec *counters;
	double seconds;
};

enum { SENT, SENT_BYTES, DELIVERED, DELIVERED_BYTES, STALLS, N_RATES };

static const struct {
	const char *header;
	const char *key;
	int attr;
} group_rates[N_RATES] = {
	{ "SENT/s", "sent_rate", GSOCK_A_GROUP_SENT },
	{ "BYTES/s", "sent_bytes_rate", GSOCK_A_GROUP_SENT_BYTES },
	{ "DELIV/s", "delivered_rate", GSOCK_A_GROUP_DELIVERED },
	{ "BYTES/s", "delivered_bytes_rate", GSOCK_A_GROUP_DELIVERED_BYTES },
	{ "STALL/s", "stall_rate", GSOCK_A_GROUP_STALLS },
};

/* Each is the sum of the counters whose names begin with @prefix. */
static const struct {
	const char *text;
	const char *key;
	const char *prefix;
} node_rates[] = {
	{ "packets sent", "tx_packet_rate", "tx_packets" },
	{ "received", "rx_packet_rate", "rx_packets" },
	{ "rejected", "reject_rate", "drop_" },
	{ "items retransmitted", "retransmit_rate", "tx_retransmits" },
};
#define N_NODE_RATES ARRAY_SIZE(node_rates)

struct row {
	const struct gsock_rec *group;
	double rate[N_RATES];
};

/**
 * struct frame - the difference between two samples
 * @now: the later sample
 * @seconds: the time between them
 * @rate: see node_rates
 * @n: number of @rows
 * @rows: the groups, in the order of the output
 */
struct frame {
	const struct snapshot *now;
	double seconds;
	double rate[N_NODE_RATES];
	size_t n;
	struct row *rows;
};

static double now_seconds(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec + now.tv_nsec / 1e9;
}

static void sample_free(struct sample *s)
{
	snapshot_free(&s->snap);
	gsock_rec_free(s->counters);
	s->counters = NULL;
}

static int sample_take(struct gsock_ctx *ctx, struct sample *s)
{
	int err;

	sample_free(s);
	err = snapshot_take(ctx, &s->snap);
	if (!err)
		err = gsock_counters_get(ctx, &s->counters);
	s->seconds = now_seconds();
	return err;
}

/* ---- rates ---- */

/* A counter that has decreased has begun again from 0. */
static double rate_of(const struct frame *f, uint64_t before, uint64_t now)
{
	return (now < before ? now : now - before) / f->seconds;
}

static uint64_t counter_sum(const struct sample *s, const char *prefix)
{
	const struct gsock_rec *rec = gsock_rec_nested(s->counters);
	uint64_t sum = 0;

	for (; rec; rec = gsock_rec_next(rec))
		if (!strncmp(gsock_rec_str(rec, GSOCK_A_COUNTER_NAME), prefix,
			     strlen(prefix)))
			sum += gsock_rec_num(rec, GSOCK_A_COUNTER_VALUE);
	return sum;
}

static uint64_t id_of(const struct gsock_rec *group)
{
	return gsock_rec_num(group, GSOCK_A_GROUP_ID);
}

/* Return the node whose consumer blocks the senders of @group, or 0. */
static uint64_t stalled_by(const struct gsock_rec *group)
{
	uint64_t node = gsock_rec_num(group, GSOCK_A_GROUP_SLOW_NODE);

	return node ? node : gsock_rec_num(group, GSOCK_A_GROUP_BLOCKED_BY);
}

/* Stalled groups come first, then the busiest, then the oldest. */
static int compare_rows(const void *left, const void *right)
{
	const struct row *a = left, *b = right;
	bool a_stalled = stalled_by(a->group), b_stalled = stalled_by(b->group);
	double b_excess = b->rate[SENT] + b->rate[DELIVERED] - a->rate[SENT] -
			  a->rate[DELIVERED];

	if (a_stalled != b_stalled)
		return a_stalled ? -1 : 1;
	if (b_excess != 0)
		return b_excess > 0 ? 1 : -1;
	return id_of(a->group) > id_of(b->group) ? 1 : -1;
}

/* Add a row for @group. @before is the group in the earlier sample, or NULL if it is new. */
static void add_row(struct frame *f, const struct gsock_rec *before,
		    const struct gsock_rec *group)
{
	struct row *row = &f->rows[f->n++];

	row->group = group;
	for (size_t i = 0; i < N_RATES; i++) {
		int attr = group_rates[i].attr;
		uint64_t start = before ? gsock_rec_num(before, attr) : 0;

		row->rate[i] = rate_of(f, start, gsock_rec_num(group, attr));
	}
}

/* Fill @f; the caller frees @f->rows. */
static void frame_fill(struct frame *f, const struct sample *before,
		       const struct sample *now)
{
	const struct gsock_rec *old = before->snap.groups, *group;
	size_t groups = count_recs(now->snap.groups);

	*f = (struct frame){
		.now = &now->snap,
		.seconds = now->seconds - before->seconds,
		.rows = check_alloc(calloc(groups + 1, sizeof(*f->rows))),
	};

	for (size_t i = 0; i < N_NODE_RATES; i++) {
		const char *prefix = node_rates[i].prefix;

		f->rate[i] = rate_of(f, counter_sum(before, prefix),
				     counter_sum(now, prefix));
	}

	/* Both lists of groups ascend by id, so one pass pairs them. */
	for (group = now->snap.groups; group; group = gsock_rec_next(group)) {
		if (!group_is_used(group))
			continue;
		while (old && id_of(old) < id_of(group))
			old = gsock_rec_next(old);
		if (old && id_of(old) == id_of(group))
			add_row(f, old, group);
		else
			add_row(f, NULL, group);
	}
	qsort(f->rows, f->n, sizeof(*f->rows), compare_rows);
}

/* ---- output ---- */

/* Format @value in at most 5 characters, with a decimal prefix such as k. */
#define SI_TEXT_MAX 16
static const char *si_text(double value, char *buf)
{
	static const char *const prefixes[] = {
		"", "k", "M", "G", "T", "P", "E"
	};
	size_t scale = 0;
	int decimals;

	/* The limits are the values that would round up to one more digit. */
	while (value >= 999.5 && scale + 1 < ARRAY_SIZE(prefixes)) {
		value /= 1000;
		scale++;
	}
	decimals = value != 0 && value < 99.95 ? 1 : 0;

	snprintf(buf, SI_TEXT_MAX, "%.*f%s", decimals, value, prefixes[scale]);
	return buf;
}

static void print_summary(const struct frame *f)
{
	char text[NODE_TEXT_MAX], votes[VOTES_TEXT_MAX], rate[SI_TEXT_MAX];
	const struct gsock_rec *node = f->now->node;
	size_t i;

	printf("node %s: %s, %s; ", node_rec_text(node, text),
	       gsock_node_state_name(gsock_rec_num(node, GSOCK_A_NODE_STATE)),
	       votes_text(node, votes));
	if (f->now->groups_unknown)
		fputs("groups unknown", stdout);
	else
		printf("%zu group%s", f->n, f->n == 1 ? "" : "s");

	fputs("\nper second:", stdout);
	for (i = 0; i < N_NODE_RATES; i++)
		printf("%s %s %s", i ? "," : "", si_text(f->rate[i], rate),
		       node_rates[i].text);

	printf("\n\n%7s", "MEMBERS");
	for (i = 0; i < N_RATES; i++)
		printf(" %7s", group_rates[i].header);
	printf(" %6s %6s %7s GROUP\n", "UNREAD", "IDLE", "PID");
}

static void print_row(const struct frame *f, const struct row *row)
{
	const struct gsock_rec *group = row->group;
	uint64_t pid = gsock_rec_num(group, GSOCK_A_GROUP_SLOWEST_PID);
	uint64_t idle_ms = gsock_rec_num(group, GSOCK_A_GROUP_SLOWEST_IDLE_MS);
	int idle_decimals = idle_ms < 99950 ? 1 : 0;
	uint64_t slow_node = stalled_by(group);
	char rate[SI_TEXT_MAX], name[NODE_TEXT_MAX];

	printf("%7" PRIu64, gsock_rec_num(group, GSOCK_A_GROUP_MEMBERS));
	for (size_t i = 0; i < N_RATES; i++)
		printf(" %7s", si_text(row->rate[i], rate));

	printf(" %6" PRIu64, gsock_rec_num(group, GSOCK_A_GROUP_QUEUED));
	if (pid)
		printf(" %5.*fs %7" PRIu64, idle_decimals, idle_ms / 1e3, pid);
	else
		printf(" %6s %7s", "-", "-");

	printf(" %s", gsock_rec_str(group, GSOCK_A_GROUP_NAME));
	if (slow_node)
		printf(" (waits for node %s)",
		       view_node_text(f->now->node, slow_node, name));
	putchar('\n');
}

/* On the @screen, replace the last frame, and cut this one to the window. */
static void print_frame(const struct frame *f, bool screen)
{
	struct winsize window = {};
	size_t i;

	if (screen) {
		ioctl(STDOUT_FILENO, TIOCGWINSZ, &window);
		fputs(CLEAR_SCREEN WRAP_OFF, stdout);
	}

	print_summary(f);
	for (i = 0; i < f->n; i++)
		if (!window.ws_row || i + OTHER_LINES < window.ws_row)
			print_row(f, &f->rows[i]);
	fputs(screen ? WRAP_ON : "\n", stdout);
}

static void add_decimal(struct json_object *obj, const char *key, double value)
{
	char text[32];

	snprintf(text, sizeof(text), "%.3f", value);
	json_object_object_add(obj, key, json_object_new_double_s(value, text));
}

static struct json_object *frame_json(const struct frame *f)
{
	struct json_object *obj = json_object_new_object(), *group;
	struct json_object *groups = json_object_new_array();
	size_t i, k;

	add_decimal(obj, "interval", f->seconds);
	for (i = 0; i < N_NODE_RATES; i++)
		add_decimal(obj, node_rates[i].key, f->rate[i]);

	for (i = 0; i < f->n; i++) {
		group = rec_json(f->rows[i].group, group_fields);
		for (k = 0; k < N_RATES; k++)
			add_decimal(group, group_rates[k].key,
				    f->rows[i].rate[k]);
		json_object_array_add(groups, group);
	}
	if (f->now->groups_unknown) {
		json_object_put(groups);
		groups = NULL;
	}
	json_object_object_add(obj, "groups", groups);
	return obj;
}

/* ---- the command ---- */

/**
 * struct top - the settings of a run
 * @frames: number of frames to print; 0: no limit
 * @delay_ms: time between two frames
 * @screen: each frame replaces the last
 * @stop: see stop_fd()
 * @keys: the terminal from which keys are read, or -1
 * @saved: its original mode
 */
struct top {
	uint32_t frames;
	int delay_ms;
	bool screen;
	int stop;
	int keys;
	struct termios saved;
};

/* Wait for the next frame, which a key brings forward. Return false to quit. */
static bool top_wait(const struct top *t, int ms)
{
	enum { FD_STOP, FD_KEYS, FD_N };
	struct pollfd fds[FD_N] = {
		[FD_STOP] = { .fd = t->stop, .events = POLLIN },
		[FD_KEYS] = { .fd = t->keys, .events = POLLIN },
	};
	struct termios mode = t->saved;
	char key = 0;

	/* Set the mode each time, because the shell resets it while this job is stopped. */
	if (t->keys >= 0) {
		mode.c_lflag &= ~(ICANON | ECHO);
		mode.c_cc[VMIN] = 1;
		tcsetattr(t->keys, TCSANOW, &mode);
	}

	poll(fds, FD_N, ms);
	if (fds[FD_KEYS].revents && read(t->keys, &key, 1) != 1)
		return false;
	return !fds[FD_STOP].revents && key != 'q';
}

static void show_frame(const struct cmd *cmd, const struct top *t,
		       const struct sample *before, const struct sample *now)
{
	struct frame f;

	frame_fill(&f, before, now);
	if (cmd->json)
		json_line(frame_json(&f));
	else
		print_frame(&f, t->screen);
	free(f.rows);
}

static int top_loop(const struct cmd *cmd, const struct top *t,
		    struct gsock_ctx *ctx)
{
	struct sample samples[2] = {};
	int delay_ms = t->delay_ms;
	uint64_t shown = 0;
	int err;

	if (t->screen && delay_ms > FIRST_DELAY_MS)
		delay_ms = FIRST_DELAY_MS;

	err = sample_take(ctx, &samples[0]);
	while (!err && top_wait(t, delay_ms)) {
		struct sample *before = &samples[shown % 2];
		struct sample *now = &samples[(shown + 1) % 2];

		err = sample_take(ctx, now);
		if (err)
			break;

		show_frame(cmd, t, before, now);
		shown++;
		if (fflush(stdout) || shown == t->frames)
			break;
		delay_ms = t->delay_ms;
	}

	sample_free(&samples[0]);
	sample_free(&samples[1]);
	return err ? kernel_error(cmd, ctx, err) : EXIT_OK;
}

static int parse_options(const struct cmd *cmd, struct top *t)
{
	const char *frames = cmd_opt(cmd, "iterations");
	int ret;

	ret = cmd_opt_time(cmd, "delay", DELAY_MIN_MS, DELAY_MAX_MS,
			   &t->delay_ms);
	if (ret)
		return ret;
	if (!frames)
		return 0;
	return args_num(cmd, "--iterations", frames, 1, UINT32_MAX, &t->frames);
}

int top_run(struct cmd *cmd)
{
	struct top t = { .delay_ms = DELAY_DEFAULT_MS, .keys = -1 };
	struct gsock_ctx *ctx;
	int ret;

	ret = parse_options(cmd, &t);
	if (ret)
		return ret;
	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	t.stop = stop_fd();
	t.screen = !cmd_opt(cmd, "batch") && !cmd->json &&
		   isatty(STDOUT_FILENO);
	if (t.screen && !tcgetattr(STDIN_FILENO, &t.saved))
		t.keys = STDIN_FILENO;

	ret = top_loop(cmd, &t, ctx);
	if (t.keys >= 0)
		tcsetattr(t.keys, TCSANOW, &t.saved);
	gsock_ctx_free(ctx);
	return ret;
}
