/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Background traffic for fuzz_packets.c: one thread drives a member on each of
 * three nodes. A payload is a function of its sender and sequence number, so
 * each receiver can verify the contents and the order. A gap is an error,
 * unless a suspension or a view without the sender has announced it.
 */
#ifndef FUZZ_TRAFFIC_H
#define FUZZ_TRAFFIC_H

#include "deadline.h"
#include "fuzz_packets.h"

#define TRAFFIC_GROUP "hostile"
#define TRAFFIC_PERIOD_MS 6

enum {
	TRAFFIC_HDR = 9,
	TRAFFIC_BUF_SIZE = 1 << 18,
	TRAFFIC_TOTAL_MAX = 1 << 20,
};

/**
 * struct traffic_member - a member that sends and verifies messages
 * @sent: number of messages sent, which is also the next sequence number
 * @next: next expected sequence number, by sender
 * @gap_allowed: the next message may skip sequence numbers, by sender
 * @total: totally ordered messages as delivered, each as sender << 28 | number
 * @disruptions: number of suspensions, evictions, and views with a departed
 *	member
 */
struct traffic_member {
	int fd;
	struct gsock_rx *rx;
	uint64_t sent;
	uint64_t next[HOSTILE_NODES];
	bool gap_allowed[HOSTILE_NODES];
	uint32_t *total;
	uint32_t n_total;
	uint64_t disruptions;
	uint64_t received;
	uint64_t corrupt;
	uint64_t reordered;
	uint64_t gaps;
};

static struct {
	struct traffic_member t[HOSTILE_NODES];
	pthread_mutex_t lock;
	pthread_t thread;
	atomic_bool sending;
	atomic_bool ending;
	uint64_t rng;
	uint64_t send_at;
	uint8_t buf[TRAFFIC_BUF_SIZE];
} traffic = { .lock = PTHREAD_MUTEX_INITIALIZER };

static void die(const char *what)
{
	printf("fail %s: %s\n", what, strerror(errno));
	exit(1);
}

static uint64_t now_ms(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return ts.tv_sec * 1000ULL + ts.tv_nsec / 1000000;
}

static void traffic_join(struct traffic_member *t)
{
	unsigned int all = GROUP_EV_VIEW | GROUP_EV_SUSPENDED |
			   GROUP_EV_RESUMED | GROUP_EV_EVICTED;

	if (gsock_set_events(t->fd, all) || gsock_set_info(t->fd, 1) ||
	    gsock_set_batch(t->fd, t == traffic.t) || gsock_join(t->fd, TRAFFIC_GROUP))
		die("join");
}

/* Open the member of node @i. The caller is in that node's namespace. */
static void traffic_open(int i)
{
	struct traffic_member *t = &traffic.t[i];

	t->fd = gsock_open(SOCK_CLOEXEC | SOCK_NONBLOCK);
	t->total = calloc(TRAFFIC_TOTAL_MAX, sizeof(*t->total));
	if (t->fd < 0 || !t->total || gsock_rx_new(&t->rx, TRAFFIC_BUF_SIZE))
		die("socket");
	/* Fault in the pages now, so that they do not distort the leak check. */
	memset(t->total, 0xff, TRAFFIC_TOTAL_MAX * sizeof(*t->total));
	traffic_join(t);
}

static uint8_t traffic_byte(uint32_t from, uint64_t n, uint32_t i)
{
	return from * 101 + n * 31 + i * 7;
}

static uint32_t traffic_rand(uint32_t limit)
{
	traffic.rng =
		traffic.rng * 6364136223846793005ULL + 1442695040888963407ULL;
	return (uint32_t)(traffic.rng >> 33) % limit;
}

static uint32_t traffic_len(void)
{
	switch (traffic_rand(64)) {
	case 0:
		return TRAFFIC_HDR + traffic_rand(100000);
	case 1:
	case 2:
	case 3:
		return TRAFFIC_HDR + traffic_rand(9000);
	default:
		return TRAFFIC_HDR + traffic_rand(300);
	}
}

/* Write message @n of member @from, which has @len bytes, to @p. */
static void traffic_fill(uint8_t *p, int from, uint64_t n, uint32_t len)
{
	uint32_t k;

	p[0] = from;
	memcpy(p + 1, &n, 8);
	for (k = TRAFFIC_HDR; k < len; k++)
		p[k] = traffic_byte(from, n, k);
}

/* Send a batch of short messages. Its table is then much of what can be mutated. */
static void traffic_send_batch(int i, int order)
{
	uint32_t n = 2 + traffic_rand(traffic_rand(8) ? 4 : GROUP_BATCH_MAX - 1), k;
	struct traffic_member *t = &traffic.t[i];
	struct iovec messages[GROUP_BATCH_MAX];
	uint8_t *p = traffic.buf;

	for (k = 0; k < n; k++) {
		messages[k] = (struct iovec){ p, TRAFFIC_HDR + traffic_rand(8) };
		traffic_fill(p, i, t->sent + k, messages[k].iov_len);
		p += messages[k].iov_len;
	}
	if (!gsock_send_batch(t->fd, messages, n, order, MSG_DONTWAIT))
		t->sent += n;
}

static void traffic_send(int i)
{
	struct traffic_member *t = &traffic.t[i];
	uint32_t len = traffic_len();
	int order = traffic_rand(2) ? GROUP_ORDER_FIFO : GROUP_ORDER_TOTAL;

	if (!traffic_rand(4)) {
		traffic_send_batch(i, order);
		return;
	}

	traffic_fill(traffic.buf, i, t->sent, len);
	if (gsock_send(t->fd, traffic.buf, len, order, MSG_DONTWAIT) >= 0)
		t->sent++;
}

/* ---- reading ---- */

static void traffic_message(struct traffic_member *t)
{
	const struct sockaddr_group *from = gsock_rx_sender(t->rx);
	const struct group_msg_info *info = gsock_rx_info(t->rx);
	size_t len, k;
	const uint8_t *p = gsock_rx_data(t->rx, &len);
	uint64_t n;

	t->received++;
	if (len < TRAFFIC_HDR || p[0] >= HOSTILE_NODES || !from || !info ||
	    from->sgr_node != p[0] + 1u) {
		t->corrupt++;
		return;
	}
	memcpy(&n, p + 1, 8);
	for (k = TRAFFIC_HDR; k < len; k++) {
		if (p[k] != traffic_byte(p[0], n, k)) {
			t->corrupt++;
			return;
		}
	}
	if (n < t->next[p[0]]) {
		t->reordered++;
		return;
	}
	t->gaps += n > t->next[p[0]] && !t->gap_allowed[p[0]];
	t->next[p[0]] = n + 1;
	t->gap_allowed[p[0]] = false;
	if (info->order == GROUP_ORDER_TOTAL && t->n_total < TRAFFIC_TOTAL_MAX)
		t->total[t->n_total++] = p[0] << 28 | (n & 0xfffffff);
}

static void traffic_allow_gaps(struct traffic_member *t)
{
	int i;

	t->disruptions++;
	for (i = 0; i < HOSTILE_NODES; i++)
		t->gap_allowed[i] = true;
}

static void traffic_event(struct traffic_member *t)
{
	const struct group_event *ev = gsock_rx_event(t->rx);
	const struct group_member *left;
	unsigned int n, i;

	if (ev->type != GROUP_EV_VIEW) {
		traffic_allow_gaps(t);
		return;
	}
	left = gsock_rx_left(t->rx, &n);
	t->disruptions += n > 0;
	for (i = 0; i < n; i++)
		if (left[i].node >= 1 && left[i].node <= HOSTILE_NODES)
			t->gap_allowed[left[i].node - 1] = true;
}

/* Process one record. Return false if there is none. */
static bool traffic_read(struct traffic_member *t)
{
	int kind = gsock_recv(t->fd, t->rx, MSG_DONTWAIT);

	switch (kind) {
	case GSOCK_MESSAGE:
		do {
			traffic_message(t);
		} while (gsock_rx_next(t->rx));
		return true;
	case GSOCK_EVENT:
		traffic_event(t);
		return true;
	default:
		/* After an eviction or the end of the membership, any gap is valid. */
		if (kind != -EAGAIN)
			traffic_allow_gaps(t);
		return false;
	}
}

static void *traffic_thread(void *arg)
{
	struct pollfd p[HOSTILE_NODES];
	int i;

	while (!traffic.ending) {
		for (i = 0; i < HOSTILE_NODES; i++)
			p[i] = (struct pollfd){ .fd = traffic.t[i].fd,
						.events = POLLIN };
		poll(p, HOSTILE_NODES, 3);
		pthread_mutex_lock(&traffic.lock);
		for (i = 0; i < HOSTILE_NODES; i++)
			while (traffic_read(&traffic.t[i]))
				;
		if (traffic.sending && now_ms() >= traffic.send_at) {
			/*
			 * Send less often in a slow guest, which the attack
			 * keeps busy.
			 */
			traffic.send_at = now_ms() + TRAFFIC_PERIOD_MS *
							     time_scale() *
							     time_scale();
			for (i = 0; i < HOSTILE_NODES; i++)
				traffic_send(i);
		}
		pthread_mutex_unlock(&traffic.lock);
	}
	return arg;
}

static void traffic_start(void)
{
	if (pthread_create(&traffic.thread, NULL, traffic_thread, NULL))
		die("thread");
}

static void traffic_stop(void)
{
	int i;

	traffic.ending = true;
	pthread_join(traffic.thread, NULL);
	for (i = 0; i < HOSTILE_NODES; i++) {
		close(traffic.t[i].fd);
		gsock_rx_free(traffic.t[i].rx);
		free(traffic.t[i].total);
	}
}

static void traffic_enable(bool on)
{
	pthread_mutex_lock(&traffic.lock);
	traffic.sending = on;
	pthread_mutex_unlock(&traffic.lock);
}

/* Reset the statistics. No message may be in flight. */
static void traffic_reset(void)
{
	int i, s;

	pthread_mutex_lock(&traffic.lock);
	for (i = 0; i < HOSTILE_NODES; i++) {
		struct traffic_member *t = &traffic.t[i];

		t->n_total = 0;
		t->received = 0;
		t->corrupt = 0;
		t->reordered = 0;
		t->gaps = 0;
		for (s = 0; s < HOSTILE_NODES; s++) {
			t->next[s] = traffic.t[s].sent;
			t->gap_allowed[s] = false;
		}
	}
	pthread_mutex_unlock(&traffic.lock);
}

/* ---- results ---- */

static bool traffic_all_delivered(void)
{
	bool all = true;
	int i, s;

	pthread_mutex_lock(&traffic.lock);
	for (i = 0; i < HOSTILE_NODES; i++)
		for (s = 0; s < HOSTILE_NODES; s++)
			all &= traffic.t[i].next[s] == traffic.t[s].sent;
	pthread_mutex_unlock(&traffic.lock);
	return all;
}

static uint64_t traffic_sum(size_t field)
{
	uint64_t sum = 0;
	int i;

	pthread_mutex_lock(&traffic.lock);
	for (i = 0; i < HOSTILE_NODES; i++)
		sum += *(uint64_t *)((char *)&traffic.t[i] + field);
	pthread_mutex_unlock(&traffic.lock);
	return sum;
}

#define TRAFFIC_SUM(field) traffic_sum(offsetof(struct traffic_member, field))

static uint64_t traffic_errors(void)
{
	return TRAFFIC_SUM(corrupt) + TRAFFIC_SUM(reordered) +
	       TRAFFIC_SUM(gaps);
}

static uint64_t traffic_disruptions(void)
{
	return TRAFFIC_SUM(disruptions);
}

static uint64_t traffic_delivered(void)
{
	return TRAFFIC_SUM(received) / HOSTILE_NODES;
}

/* Return true if no member has received a message for a second. */
static bool traffic_idle(void)
{
	static uint64_t received, since;
	uint64_t now = TRAFFIC_SUM(received);

	if (now != received || !since) {
		received = now;
		since = now_ms();
	}
	return now_ms() - since > 1000;
}

static bool traffic_same_order(void)
{
	const struct traffic_member *t = traffic.t;
	bool same;

	pthread_mutex_lock(&traffic.lock);
	same = t[0].n_total && t[0].n_total == t[1].n_total &&
	       t[0].n_total == t[2].n_total &&
	       !memcmp(t[0].total, t[1].total, 4ULL * t[0].n_total) &&
	       !memcmp(t[0].total, t[2].total, 4ULL * t[0].n_total);
	pthread_mutex_unlock(&traffic.lock);
	return same;
}

static void traffic_report(void)
{
	printf("# messages: %llu received, %llu corrupt, %llu reordered, %llu missing\n",
	       (unsigned long long)TRAFFIC_SUM(received),
	       (unsigned long long)TRAFFIC_SUM(corrupt),
	       (unsigned long long)TRAFFIC_SUM(reordered),
	       (unsigned long long)TRAFFIC_SUM(gaps));
}

#endif /* FUZZ_TRAFFIC_H */
