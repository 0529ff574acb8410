// SPDX-License-Identifier: GPL-2.0
/*
 * Random workload for the chaos tests. Its members log all their actions and
 * deliveries for the history checker (selftests/engine/checker).
 *
 *	chaos_member -n NAME -d DIR -g "GROUP ..." -o "ORDER ..." -s SEED
 *	chaos_member -n NAME -d DIR -k
 *
 * A process has up to four members at a time. They join and leave groups, send
 * messages of many sizes and order levels, and read quickly, slowly or not at
 * all for a while. Some messages go to a single member, some are restricted to
 * the sender's current view, and some sends block. SEED determines all choices.
 *
 * The members are called NAME.1, NAME.2, ..., and each has a log of JSON lines
 * in DIR. A line is written with one write(2), so SIGKILL truncates at most the
 * last line. The log NAME.0 has the node views. The checker ignores the send
 * time ("ms", since boot), which is for selftests/vm/late.py.
 *
 * The script starts each final phase by creating a file in DIR, and each
 * process acknowledges with a file of its own:
 *
 *	quiesce	Stop joining, leaving and sending. Create idle.NAME when all
 *		members are in a view.
 *	fence	Send a last message at each order level, and again in each new
 *		view. done.NAME exists while those of all members have arrived.
 *	end	Complete the logs, and create ended.NAME.
 *
 * With -k, complete the logs of the killed process NAME with a crash event.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <glob.h>
#include <poll.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
#include <gsock/admin.h>
#include "deadline.h"
#include "view_tracker.h"

#define SLOTS		4
#define GROUPS		8
#define VIEW_MAX	128
#define SIZE_MAX_MSG	300000
#define LINE_MAX_LEN	16384
#define LIST_MAX_LEN	5200
#define NAME_LEN	48
#define ID_LEN		72

enum state {
	VACANT,
	JOINING,
	JOINED,
	LEAVING,
};

/* One member: its socket, its log, and the times of its next actions, in ms. */
struct slot {
	enum state state;
	bool suspended;
	bool blocked;		/* send failed with EAGAIN; wait for POLLOUT */
	bool gap_unread;	/* send failed with ECONNRESET, and will until the gap is read */
	int fd;
	int log;
	const char *group;
	char m[NAME_LEN];
	unsigned int sent;
	uint64_t next_send, next_read, next_churn, next_pace;
	unsigned int gap_ms;	/* mean interval between sends */
	unsigned int read_ms;	/* interval between reads; 0: no delay */
	bool has_view;
	struct group_view_id view;
	unsigned int n;
	struct sockaddr_group self;	/* own address in this view */
	struct group_member member[VIEW_MAX];
	unsigned int fences[VIEW_MAX];	/* by rank: mask of fences received */
	unsigned int fences_due;	/* mask of fences to send */
	struct view_tracker list;
};

static struct {
	const char *name;
	const char *dir;
	const char *group[GROUPS];
	unsigned int n_groups;
	int order[8];
	unsigned int n_orders;
	unsigned int orders;	/* order[] as a mask */
	uint64_t random;
	unsigned int n_created;	/* members created so far */
	bool quiesce, fence, end;
	bool reported_idle, reported_done;
	struct gsock_mon *mon;
	struct gsock_ctx *ctx;
	bool resync;		/* a notification was lost; query the node */
	int epochs;		/* log of node views */
	uint64_t epoch;		/* last epoch logged */
	struct gsock_rx *rx;
	char *data;
	struct slot slot[SLOTS];
} me;

/* ---- utilities ---- */

static void die(const char *what, int err)
{
	fprintf(stderr, "chaos_member %s: %s: %s\n", me.name, what,
		strerror(-err));
	exit(1);
}

static uint64_t clock_ms(clockid_t clock)
{
	struct timespec t;

	clock_gettime(clock, &t);
	return t.tv_sec * 1000ULL + t.tv_nsec / 1000000;
}

static uint64_t now_ms(void)
{
	return clock_ms(CLOCK_MONOTONIC);
}

/* xorshift64 (Marsaglia). */
static uint64_t next_random(uint64_t *x)
{
	*x ^= *x << 13;
	*x ^= *x >> 7;
	*x ^= *x << 17;
	return *x;
}

static unsigned int random_below(unsigned int n)
{
	return (next_random(&me.random) >> 11) % n;
}

static bool chance(unsigned int percent)
{
	return random_below(100) < percent;
}

/* Generate the payload. It is a function of the ID at the start of the message. */
static void fill(char *data, size_t from, size_t len, const char *id)
{
	uint64_t x = 14695981039346656037ULL;
	size_t i;

	for (; *id; id++)
		x = (x ^ (unsigned char)*id) * 1099511628211ULL;
	x ^= len;
	if (!x)
		x = 1;
	for (i = from; i < len; i++)
		data[i] = next_random(&x) >> 24;
}

static bool payload_valid(const char *data, size_t from, size_t len,
			  const char *id)
{
	static char expected[SIZE_MAX_MSG];

	if (len > sizeof(expected))
		return false;
	fill(expected, from, len, id);
	return !memcmp(expected + from, data + from, len - from);
}

static bool phase_started(const char *what)
{
	char path[512];

	snprintf(path, sizeof(path), "%s/%s", me.dir, what);
	return !access(path, F_OK);
}

/* Create or remove the file which shows that this process has reached a phase. */
static void report_phase(const char *what, bool reached)
{
	char path[512];

	snprintf(path, sizeof(path), "%s/%s.%s", me.dir, what, me.name);
	if (reached ? mknod(path, S_IFREG | 0644, 0) : unlink(path))
		die(path, -errno);
}

/* ---- the log ---- */

static void put_line(int fd, const char *line, size_t len)
{
	ssize_t n = write(fd, line, len);

	if (n != (ssize_t)len)
		die("log", n < 0 ? -errno : -ENOSPC);
}

/* Log one line: {"e":@event,"m":the member's name, followed by @fmt}. */
static void log_event(struct slot *s, const char *event, const char *fmt, ...)
{
	char line[LINE_MAX_LEN];
	va_list ap;
	int n;

	n = snprintf(line, sizeof(line), "{\"e\":\"%s\",\"m\":\"%s\"", event,
		     s->m);
	va_start(ap, fmt);
	n += vsnprintf(line + n, sizeof(line) - n, fmt, ap);
	va_end(ap);
	if (n > (int)sizeof(line) - 3)
		die("a line is too long", -ENOSPC);
	line[n++] = '}';
	line[n++] = '\n';
	put_line(s->log, line, n);
}

static const char *addr_text(char *buf, uint32_t node, uint64_t inc,
			     uint32_t port)
{
	sprintf(buf, "%u:%llx:%u", node, (unsigned long long)inc, port);
	return buf;
}

/* Format the addresses of the members whose change is @change, or of all if -1. */
static const char *list_text(char *buf, const struct group_member *m,
			     unsigned int count, int change)
{
	char addr[64];
	unsigned int i;
	int n = 0;

	*buf = 0;
	for (i = 0; i < count && n < LIST_MAX_LEN - 64; i++)
		if (change < 0 || m[i].change == change)
			n += sprintf(buf + n, "%s\"%s\"", n ? "," : "",
				     addr_text(addr, m[i].node, m[i].inc,
					       m[i].port));
	return buf;
}

static void log_view(struct slot *s)
{
	char all[LIST_MAX_LEN], joined[LIST_MAX_LEN], left[LIST_MAX_LEN];
	const struct group_member *departed;
	char addr[64];
	unsigned int n;

	departed = gsock_rx_left(me.rx, &n);
	log_event(
		s, "view",
		",\"g\":\"%s\",\"view\":\"%llu.%llu\",\"self\":\"%s\",\"members\":[%s],\"joined\":[%s],\"left\":[%s]",
		s->group, s->view.epoch, s->view.seq,
		addr_text(addr, s->self.sgr_node, s->self.sgr_inc,
			  s->self.sgr_port),
		list_text(all, s->member, s->n, -1),
		list_text(joined, s->member, s->n, GROUP_JOINED),
		list_text(left, departed, n, -1));
}

/* Check the joins and leaves of a view. Exit on error; later views would repeat it. */
static void check_view(struct slot *s)
{
	const struct group_member *left;
	const char *error;
	unsigned int n;

	left = gsock_rx_left(me.rx, &n);
	error = view_tracker_apply(&s->list, s->member, s->n, left, n);
	if (error)
		die(error, -EPROTO);
}

/* ---- joining and leaving ---- */

static void vacate(struct slot *s, const char *event)
{
	if (event)
		log_event(s, event, "");
	close(s->fd);
	close(s->log);
	free(s->list.m);
	memset(&s->list, 0, sizeof(s->list));
	s->state = VACANT;
	s->next_churn = now_ms() + random_below(3000);
}

static int open_socket(void)
{
	unsigned int all = GROUP_EV_VIEW | GROUP_EV_SUSPENDED |
			   GROUP_EV_RESUMED | GROUP_EV_EVICTED;
	struct timeval timeout = { .tv_usec = 200000 };
	int fd = gsock_open(SOCK_CLOEXEC), err;

	if (fd < 0)
		return fd;
	err = gsock_set_events(fd, all);
	if (!err)
		err = gsock_set_info(fd, 1);
	if (!err &&
	    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)))
		err = -errno;
	if (err)
		die("socket", err);
	return fd;
}

static int open_log(const char *m)
{
	char path[512];
	int fd;

	snprintf(path, sizeof(path), "%s/%s.log", me.dir, m);
	fd = open(path, O_CREAT | O_EXCL | O_WRONLY | O_APPEND, 0644);
	if (fd < 0)
		die(path, -errno);
	return fd;
}

static void join(struct slot *s)
{
	int fd = open_socket(), err;

	if (fd < 0) {
		s->next_churn = now_ms() + 100;
		return;
	}
	memset(s, 0, sizeof(*s));
	s->fd = fd;
	snprintf(s->m, sizeof(s->m), "%s.%u", me.name, ++me.n_created);
	s->log = open_log(s->m);
	s->group = me.group[random_below(me.n_groups)];
	s->gap_ms = 50 + random_below(1000);
	s->next_churn = now_ms() + 500 + random_below(30000);
	s->state = JOINING;
	/* Log first: the join may take effect before gsock_join() returns. */
	log_event(s, "join", ",\"g\":\"%s\"", s->group);
	err = gsock_join(s->fd, s->group);
	if (!err)
		return;
	if (err != -ENOMEM && err != -ENOSPC)
		die("join", err);
	vacate(s, "crash");
}

/* Leave the group, or sometimes just close the socket, which is logged as a crash. */
static void leave(struct slot *s)
{
	if (chance(20)) {
		vacate(s, "crash");
		return;
	}
	s->state = LEAVING;
	gsock_leave(s->fd);
}

static void churn(struct slot *s, uint64_t now)
{
	if (now < s->next_churn)
		return;
	if (s->state == VACANT && !me.quiesce)
		join(s);
	else if (s->state == JOINED && !me.quiesce && !s->suspended)
		leave(s);
}

/* ---- receiving ---- */

/* Update the member's own address. Its incarnation changes when the node rejoins. */
static void find_self(struct slot *s, const struct group_event *ev)
{
	const struct group_member *m = ev->rank < s->n ? &s->member[ev->rank] : NULL;
	int err;

	if (!s->self.sgr_port) {
		err = gsock_self(s->fd, &s->self);
		if (err)
			die("getsockname", err);
	}
	if (m && m->port == s->self.sgr_port &&
	    m->node == s->self.sgr_node)
		s->self.sgr_inc = m->inc;
	else if (s->state != LEAVING)
		die("a view has another member at this rank", -EPROTO);
}

static void handle_view(struct slot *s)
{
	const struct group_event *ev = gsock_rx_event(me.rx);
	const struct group_member *m;
	unsigned int n;

	m = gsock_rx_members(me.rx, &n);
	if (n > VIEW_MAX || n != ev->members)
		die("the member list of a view is truncated", -EPROTO);
	memcpy(s->member, m, n * sizeof(*m));
	memset(s->fences, 0, sizeof(s->fences));
	s->n = n;
	s->view = ev->view;
	find_self(s, ev);
	s->has_view = true;
	s->fences_due = me.orders;
	if (s->state == JOINING)
		s->state = JOINED;
	log_view(s);
	check_view(s);
}

static void log_view_event(struct slot *s, const char *event)
{
	const struct group_event *ev = gsock_rx_event(me.rx);
	bool continued = ev->type == GROUP_EV_RESUMED &&
			 ev->resumed != GROUP_RESUMED_REJOINED;

	log_event(s, event, ",\"view\":\"%llu.%llu\"%s", ev->view.epoch,
		  ev->view.seq, continued ? ",\"missed\":false" : "");
}

static void handle_event(struct slot *s)
{
	switch (gsock_rx_event(me.rx)->type) {
	case GROUP_EV_VIEW:
		handle_view(s);
		break;
	case GROUP_EV_SUSPENDED:
		s->suspended = true;
		log_view_event(s, "suspended");
		break;
	case GROUP_EV_RESUMED:
		s->suspended = false;
		s->blocked = false;
		if (gsock_rx_event(me.rx)->resumed == GROUP_RESUMED_REJOINED)
			s->gap_unread = false;
		log_view_event(s, "resumed");
		break;
	case GROUP_EV_EVICTED:
		log_view_event(s, "evicted");
		break;
	}
}

/* Return the length of a message's ID including the NUL, or 0 if the ID is invalid. */
static size_t id_length(const char *data, size_t len)
{
	size_t n = strnlen(data, len < ID_LEN ? len : ID_LEN), i;

	for (i = 0; i < n; i++)
		if (data[i] < '!' || data[i] > '~' || data[i] == '"' ||
		    data[i] == '\\')
			return 0;
	return n && n < len && n < ID_LEN ? n + 1 : 0;
}

static void count_fence(struct slot *s, const char *id,
			const struct sockaddr_group *from, unsigned int order)
{
	unsigned int i;

	if (!strstr(id, ":F"))
		return;
	for (i = 0; i < s->n; i++)
		if (s->member[i].node == from->sgr_node &&
		    s->member[i].inc == from->sgr_inc &&
		    s->member[i].port == from->sgr_port)
			s->fences[i] |= 1 << order;
}

static void handle_message(struct slot *s)
{
	const struct sockaddr_group *from = gsock_rx_sender(me.rx);
	const struct group_msg_info *info = gsock_rx_info(me.rx);
	const char *data, *id = "?";
	char addr[64];
	size_t len, n;
	bool ok;

	data = gsock_rx_data(me.rx, &len);
	n = id_length(data, len);
	ok = n && !gsock_rx_truncated(me.rx) &&
	     payload_valid(data, n, len, data);
	if (n)
		id = data;
	log_event(
		s, "deliver",
		",\"g\":\"%s\",\"id\":\"%s\",\"from\":\"%s\",\"view\":\"%llu.%llu\",\"order\":\"%s\",\"pos\":%llu,\"lamport\":%llu,\"len\":%zu,\"ok\":%s%s",
		s->group, id,
		addr_text(addr, from->sgr_node, from->sgr_inc, from->sgr_port),
		info->view.epoch, info->view.seq, gsock_order_name(info->order),
		info->position, info->lamport, len, ok ? "true" : "false",
		info->position ? "" : ",\"to_one\":true");
	if (n && info->position)
		count_fence(s, id, from, info->order);
}

/* Read one record. Return false if there is none, or if the membership has ended. */
static bool receive_one(struct slot *s)
{
	int kind = gsock_recv(s->fd, me.rx, MSG_DONTWAIT);

	if (kind == -EAGAIN || kind == -EINTR)
		return false;
	if (kind == GSOCK_MESSAGE) {
		handle_message(s);
		return true;
	}
	if (kind == GSOCK_EVENT) {
		handle_event(s);
		return true;
	}
	if (kind == GSOCK_END && s->state == LEAVING)
		vacate(s, "left");
	else if (kind == -ECONNRESET)
		vacate(s, NULL);	/* the eviction is already logged */
	else if (s->state == JOINING && (kind == -ENOMEM || kind == -ENOSPC))
		vacate(s, "crash");
	else
		die("receive", kind);
	return false;
}

static void change_pace(struct slot *s, uint64_t now)
{
	unsigned int n = random_below(100);

	s->next_pace = now + 200 + random_below(2000);
	s->read_ms = 0;
	if (n >= 95)
		s->read_ms = s->next_pace - now;
	else if (n >= 75)
		s->read_ms = 1 + random_below(20);
	if (chance(20))
		s->gap_ms = chance(10) ? 1 + random_below(10) :
					 50 + random_below(1000);
}

static void receive(struct slot *s, uint64_t now)
{
	int i;

	if (now >= s->next_pace)
		change_pace(s, now);
	if (me.quiesce || s->state == LEAVING)
		s->read_ms = 0;
	if (s->read_ms && now < s->next_read)
		return;
	s->next_read = now + s->read_ms;
	/* Limit the batch, so that the other members of this process do not starve. */
	for (i = 0; i < (s->read_ms ? 1 : 64) && receive_one(s); i++)
		;
}

/* ---- sending ---- */

static size_t random_size(void)
{
	unsigned int n = random_below(1000);

	if (n < 600)
		return random_below(200);
	if (n < 900)
		return random_below(3000);
	if (n < 995)
		return random_below(20000);
	return random_below(SIZE_MAX_MSG);
}

static int do_send(struct slot *s, size_t len, int order, int flags,
		   const struct sockaddr_group *to, bool in_view)
{
	if (to)
		return gsock_send_to(s->fd, to, me.data, len, order, flags);
	if (in_view)
		return gsock_send_in_view(s->fd, &s->view, me.data, len, order,
					  flags);
	return gsock_send(s->fd, me.data, len, order, flags);
}

static void pick_member(const struct slot *s, struct sockaddr_group *to)
{
	const struct group_member *m = &s->member[random_below(s->n)];

	memset(to, 0, sizeof(*to));
	to->sgr_family = gsock_family();
	to->sgr_kind = GROUP_ADDR_MEMBER;
	to->sgr_node = m->node;
	to->sgr_inc = m->inc;
	to->sgr_port = m->port;
	strcpy(to->sgr_name, s->group);
}

static bool is_expected_error(int err)
{
	switch (-err) {
	case EAGAIN:
	case EDEADLK:
	case ESTALE:
	case EHOSTUNREACH:
	case EPIPE:
	case ECONNRESET:
	case EINTR:
	case ENOMEM:
		return true;
	}
	return false;
}

/* Build a message, try to send it, and log the result. Return 0 or a negative errno. */
static int send_logged(struct slot *s, const char *kind, size_t len, int order,
		       int flags, const struct sockaddr_group *to, bool in_view)
{
	char id[ID_LEN], where[80] = "", addr[64];
	int err;

	snprintf(id, sizeof(id), "%s:%s%u", s->m, kind, ++s->sent);
	if (len <= strlen(id))
		len = strlen(id) + 1;
	strcpy(me.data, id);
	fill(me.data, strlen(id) + 1, len, id);
	if (to)
		snprintf(where, sizeof(where), ",\"to\":\"%s\"",
			 addr_text(addr, to->sgr_node, to->sgr_inc,
				   to->sgr_port));
	log_event(
		s, "send",
		",\"g\":\"%s\",\"id\":\"%s\",\"order\":\"%s\",\"len\":%zu,\"ms\":%llu%s",
		s->group, id, gsock_order_name(order), len,
		(unsigned long long)clock_ms(CLOCK_BOOTTIME), where);
	err = do_send(s, len, order, flags, to, in_view);
	if (err && !is_expected_error(err))
		die("send", err);
	if (!err && s->gap_unread)
		die("a send failed with ECONNRESET, but no gap followed", -EPROTO);
	if (err == -ECONNRESET)
		s->gap_unread = true;
	if (err)
		log_event(s, "refused", ",\"id\":\"%s\",\"errno\":\"%s\"", id,
			  strerrorname_np(-err));
	else if (in_view)
		log_event(s, "sent", ",\"id\":\"%s\",\"view\":\"%llu.%llu\"",
			  id, s->view.epoch, s->view.seq);
	else
		log_event(s, "sent", ",\"id\":\"%s\"", id);
	return err;
}

static void send_one(struct slot *s, uint64_t now)
{
	int order = me.order[random_below(me.n_orders)];
	struct sockaddr_group to;
	bool single = chance(10), in_view = !single && chance(10);
	int flags = chance(10) ? 0 : MSG_DONTWAIT;
	int err;

	s->next_send = now + random_below(2 * s->gap_ms) * time_scale() + 1;
	if (single)
		pick_member(s, &to);
	err = send_logged(s, "", random_size(), order, flags,
			  single ? &to : NULL, in_view);
	s->blocked = err == -EAGAIN;
	if (err == -ENOMEM || err == -EDEADLK)
		s->next_send = now + 50;
}

static void send_fences(struct slot *s)
{
	int order, err;

	while (s->fences_due && !s->blocked) {
		order = __builtin_ctz(s->fences_due);
		err = send_logged(s, "F", 0, order, MSG_DONTWAIT, NULL, false);
		if (!err)
			s->fences_due &= s->fences_due - 1;
		else if (err == -EAGAIN)
			s->blocked = true;
		else if (err != -ENOMEM)
			return;
	}
}

static void send_some(struct slot *s, uint64_t now)
{
	if (s->state != JOINED || !s->has_view || s->suspended || s->blocked)
		return;
	if (me.fence)
		send_fences(s);
	else if (!me.quiesce && now >= s->next_send)
		send_one(s, now);
}

/* ---- node views ---- */

static void log_epoch(const struct gsock_rec *rec)
{
	uint64_t epoch = gsock_rec_num(rec, GSOCK_A_NODE_EPOCH);
	struct gsock_rec *node = gsock_rec_nested(rec);
	char line[LINE_MAX_LEN];
	int n;

	if (!node || !epoch || epoch == me.epoch ||
	    gsock_rec_num(rec, GSOCK_A_NODE_STATE) != GSOCK_NODE_STATE_NORMAL)
		return;
	me.epoch = epoch;
	n = sprintf(line,
		    "{\"e\":\"epoch\",\"n\":%u,\"inc\":\"%llx\",\"epoch\":%llu,"
		    "\"before\":%llu,\"nodes\":[",
		    (unsigned int)gsock_rec_num(rec, GSOCK_A_NODE_ID),
		    (unsigned long long)gsock_rec_num(rec, GSOCK_A_NODE_INC),
		    (unsigned long long)epoch,
		    (unsigned long long)gsock_rec_num(rec,
						      GSOCK_A_NODE_PREV_EPOCH));
	for (; node && n < LINE_MAX_LEN - 64; node = gsock_rec_next(node))
		n += sprintf(line + n, "%s\"%u:%llx\"",
			     line[n - 1] == '[' ? "" : ",",
			     (unsigned int)gsock_rec_num(node, GSOCK_A_NODE_ID),
			     (unsigned long long)gsock_rec_num(
				     node, GSOCK_A_NODE_INC));
	n += sprintf(line + n, "]}\n");
	put_line(me.epochs, line, n);
}

static void watch_node(void)
{
	struct gsock_rec *rec;
	int ret;

	while ((ret = gsock_mon_next(me.mon, &rec)) != -EAGAIN) {
		if (ret)
			me.resync = true;
		else if (gsock_rec_cmd(rec) == GSOCK_CMD_NODE_NTF)
			log_epoch(rec);
		gsock_rec_free(rec);
		if (ret && ret != -ENOBUFS)
			break;
	}
	if (me.resync && !gsock_node_get(me.ctx, &rec)) {
		me.resync = false;
		log_epoch(rec);
		gsock_rec_free(rec);
	}
}

/* ---- final phases ---- */

static bool slot_idle(const struct slot *s)
{
	return s->state == VACANT || (s->state == JOINED && !s->suspended);
}

static bool slot_done(const struct slot *s)
{
	unsigned int i;

	if (s->state == VACANT)
		return true;
	if (s->state != JOINED || s->suspended || s->fences_due)
		return false;
	for (i = 0; i < s->n; i++)
		if (s->fences[i] != me.orders)
			return false;
	return true;
}

static bool all_slots(bool (*is)(const struct slot *s))
{
	unsigned int i;

	for (i = 0; i < SLOTS; i++)
		if (!is(&me.slot[i]))
			return false;
	return true;
}

static bool slot_vacant(const struct slot *s)
{
	return s->state == VACANT;
}

static void update_phase(void)
{
	me.quiesce = me.quiesce || phase_started("quiesce");
	me.fence = me.fence || (me.quiesce && phase_started("fence"));
	me.end = me.fence && phase_started("end");
	/* A process without members joins a group, to take part in the fence. */
	if (me.quiesce && !me.reported_idle && all_slots(slot_vacant))
		join(&me.slot[0]);
	if (me.quiesce && !me.reported_idle && all_slots(slot_idle)) {
		me.reported_idle = true;
		report_phase("idle", true);
	}
	/* After a late view, the logs must not end amid the new fence messages. */
	if (me.fence && me.reported_done != all_slots(slot_done)) {
		me.reported_done = !me.reported_done;
		report_phase("done", me.reported_done);
	}
}

/* Complete the logs. Keep the sockets open, so that no further view is installed. */
static void finish(void)
{
	struct slot *s;
	int i;

	watch_node();
	for (i = 0; i < 100 && me.resync; i++) {
		poll(NULL, 0, 10);
		watch_node();
	}
	for (s = me.slot; s < me.slot + SLOTS; s++) {
		if (s->state == VACANT)
			continue;
		while (receive_one(s))
			;
		if (s->state == JOINED)
			log_event(s, "end", "");
	}
	report_phase("ended", true);
	for (;;)
		pause();
}

static void run(void)
{
	/* A shorter period would saturate the CPUs of a slow guest. */
	int period_ms = 20 * time_scale();
	struct pollfd p[SLOTS];
	uint64_t now, last_update = 0;
	int i;

	while (!me.end) {
		for (i = 0; i < SLOTS; i++) {
			struct slot *s = &me.slot[i];

			p[i].fd = s->state == VACANT ? -1 : s->fd;
			p[i].events = s->read_ms && !me.quiesce ? 0 : POLLIN;
			if (s->blocked)
				p[i].events |= POLLOUT;
		}
		/* The phase files do not wake poll(), so it needs a timeout. */
		if (poll(p, SLOTS, period_ms) < 0 && errno != EINTR)
			die("poll", -errno);
		now = now_ms();
		for (i = 0; i < SLOTS; i++) {
			struct slot *s = &me.slot[i];

			if (p[i].fd >= 0 && p[i].revents & POLLOUT)
				s->blocked = false;
			if (s->state != VACANT)
				receive(s, now);
			send_some(s, now);
			churn(s, now);
		}
		if (now - last_update >= 2 * (uint64_t)period_ms) {
			last_update = now;
			watch_node();
			update_phase();
		}
	}
	finish();
}

/* ---- logs of a killed process ---- */

static bool is_final_event(const char *line)
{
	return strstr(line, "{\"e\":\"left\"") == line ||
	       strstr(line, "{\"e\":\"crash\"") == line ||
	       strstr(line, "{\"e\":\"evicted\"") == line ||
	       strstr(line, "{\"e\":\"end\"") == line;
}

/* Remove a partial last line, and append a crash event unless the log is complete. */
static void complete_log(const char *path)
{
	const char *name = strrchr(path, '/') + 1;
	char *text, *last, line[128];
	struct stat st;
	off_t len;
	int fd, n;

	fd = open(path, O_RDWR | O_APPEND);
	if (fd < 0 || fstat(fd, &st))
		die(path, -errno);
	text = calloc(1, st.st_size + 1);
	if (!text || pread(fd, text, st.st_size, 0) != st.st_size)
		die(path, -EIO);
	len = st.st_size;
	while (len && text[len - 1] != '\n')
		len--;
	if (ftruncate(fd, len))
		die(path, -errno);
	last = len > 1 ? memrchr(text, '\n', len - 1) : NULL;
	/* The log is empty if the member was killed before it logged "join". */
	if (len && !is_final_event(last ? last + 1 : text)) {
		n = snprintf(line, sizeof(line),
			     "{\"e\":\"crash\",\"m\":\"%.*s\"}\n",
			     (int)strlen(name) - 4, name);
		put_line(fd, line, n);
	}
	free(text);
	close(fd);
}

static void complete_logs(void)
{
	char pattern[512];
	glob_t found;
	size_t i;

	snprintf(pattern, sizeof(pattern), "%s/%s.*.log", me.dir, me.name);
	if (glob(pattern, 0, NULL, &found))
		return;
	for (i = 0; i < found.gl_pathc; i++)
		if (!strstr(found.gl_pathv[i], ".0.log"))
			complete_log(found.gl_pathv[i]);
	globfree(&found);
}

/* ---- setup ---- */

static void parse_orders(char *list)
{
	char *word;
	int order;

	for (word = strtok(list, " ,"); word; word = strtok(NULL, " ,")) {
		order = gsock_order_from_name(word);
		if (order < 0)
			die(word, order);
		me.order[me.n_orders++ % 8] = order;
		me.orders |= 1 << order;
	}
}

static void parse_groups(char *list)
{
	char *word;

	for (word = strtok(list, " ,"); word; word = strtok(NULL, " ,")) {
		if (me.n_groups == GROUPS)
			die("too many groups", -E2BIG);
		me.group[me.n_groups++] = word;
	}
}

static void start(void)
{
	char log[NAME_LEN];
	int i, err;

	for (i = 0; i < 16; i++)
		next_random(&me.random);
	me.data = malloc(SIZE_MAX_MSG);
	err = gsock_rx_new(&me.rx, GROUP_MSG_MAX);
	if (err || !me.data)
		die("memory", -ENOMEM);
	err = gsock_mon_new(&me.mon);
	if (!err)
		err = gsock_ctx_new(&me.ctx);
	if (err)
		die("monitor", err);
	snprintf(log, sizeof(log), "%s.0", me.name);
	me.epochs = open_log(log);
	/* The current epoch may predate the monitor, so query it. */
	me.resync = true;
	join(&me.slot[0]);
}

int main(int argc, char **argv)
{
	bool killed = false;
	int c;

	while ((c = getopt(argc, argv, "n:d:g:o:s:k")) != -1) {
		if (c == 'n')
			me.name = optarg;
		else if (c == 'd')
			me.dir = optarg;
		else if (c == 'g')
			parse_groups(optarg);
		else if (c == 'o')
			parse_orders(optarg);
		else if (c == 's')
			me.random = strtoull(optarg, NULL, 0) * 2654435769U + 1;
		else if (c == 'k')
			killed = true;
		else
			return 2;
	}
	if (!me.name || !me.dir ||
	    (!killed && (!me.n_groups || !me.n_orders || !me.random))) {
		fprintf(stderr, "chaos_member: -n, -d and -g, -o, -s or -k are needed\n");
		return 2;
	}
	if (killed) {
		complete_logs();
		return 0;
	}
	start();
	run();
	return 0;
}
