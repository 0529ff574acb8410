// SPDX-License-Identifier: GPL-2.0
/*
 * Batches: several messages in one sendmsg() or recvmsg(). The sender is on this
 * node, or in the network namespace that the environment variable SENDER names.
 *
 * A batch is written as a text, in which spaces separate the messages.
 */
#define _GNU_SOURCE
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <gsock.h>
#include "harness.h"
#include "sockets.h"

static char buf[GROUP_MSG_MAX + 1];

/* Send @len bytes of buf, with @size bytes of lengths. Return as sendmsg(), or -errno. */
static int send_raw(int fd, const struct sockaddr_group *to, size_t len,
		    const uint32_t *lens, size_t size)
{
	uint64_t control[GROUP_BATCH_MAX] = {};
	struct cmsghdr *cmsg = (void *)control;
	struct iovec iov = { buf, len };
	struct msghdr msg = {
		.msg_name = (void *)to,
		.msg_namelen = to ? sizeof(*to) : 0,
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = control,
		.msg_controllen = CMSG_SPACE(size),
	};
	ssize_t n;

	*cmsg = (struct cmsghdr){ CMSG_LEN(size), SOL_GROUP, GROUP_CMSG_BATCH };
	memcpy(CMSG_DATA(cmsg), lens, size);
	n = sendmsg(fd, &msg, 0);
	return n < 0 ? -errno : n;
}

/* Send the words of @text as one batch. Return 0 or -errno. */
static int send_words(int fd, const char *text)
{
	struct iovec words[GROUP_BATCH_MAX];
	unsigned int n = 0;

	do {
		size_t len = strcspn(text, " ");

		words[n++] = (struct iovec){ (void *)text, len };
		text += len;
	} while (*text++);

	return gsock_send_batch(fd, words, n, GROUP_ORDER_DEFAULT, 0);
}

/*
 * Receive once, with @len bytes for data and @control_len for control messages.
 * Return the messages as a text, which ends with "..." if it was truncated.
 */
static const char *recv_some(int fd, size_t len, size_t control_len, int flags)
{
	static char text[1024];
	uint64_t control[GROUP_BATCH_MAX];
	struct iovec iov = { buf, len };
	struct msghdr msg = {
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = control,
		.msg_controllen = control_len,
	};
	const struct cmsghdr *cmsg;
	const char *data = buf;
	uint32_t whole, *lens = &whole;
	size_t i, n = 1;
	char *end = text;

	if (!wait_for(fd, POLLIN))
		return "timeout";
	whole = recvmsg(fd, &msg, flags | MSG_DONTWAIT);
	if (whole > len || msg.msg_flags & MSG_CTRUNC)
		return "error";

	cmsg = CMSG_FIRSTHDR(&msg);
	if (cmsg) {
		lens = (uint32_t *)CMSG_DATA(cmsg);
		n = (cmsg->cmsg_len - CMSG_LEN(0)) / sizeof(*lens);
	}

	for (i = 0; i < n; data += lens[i++])
		end += sprintf(end, "%s%.*s", i ? " " : "", lens[i], data);
	if (msg.msg_flags & MSG_TRUNC)
		strcpy(end, "...");
	return data == buf + whole ? text : "wrong lengths";
}

static const char *recv_words(int fd)
{
	return recv_some(fd, 500, CMSG_SPACE(GROUP_BATCH_MAX * sizeof(uint32_t)), 0);
}

static struct group_status status(int fd)
{
	struct group_status st = {};

	status_of(fd, &st);
	return st;
}

/* Join on the sender's node, with loopback off. */
static int sender(const char *group)
{
	const char *name = getenv("SENDER");
	int fd, here = -1, there = -1;
	char path[64];

	if (name) {
		snprintf(path, sizeof(path), "/run/netns/%s", name);
		here = open("/proc/self/ns/net", O_RDONLY);
		there = open(path, O_RDONLY);
		if (setns(there, CLONE_NEWNET))
			return -1;
	}
	fd = join(group);
	if (name && setns(here, CLONE_NEWNET))
		return -1;
	close(here);
	close(there);
	return fd < 0 || set_int(fd, GROUP_LOOPBACK, 0) ? -1 : fd;
}

FIXTURE(batch) {
	char name[32];
	int from;
	int to;
};

FIXTURE_SETUP(batch)
{
	snprintf(self->name, sizeof(self->name), "batch%d", getpid());
	self->to = join(self->name);
	ASSERT_LE(0, self->to);
	self->from = sender(self->name);
	ASSERT_LE(0, self->from);
	set_timeo(self->from, SO_SNDTIMEO, DEADLINE_MS);
}

FIXTURE_TEARDOWN(batch)
{
	close(self->from);
	close(self->to);
}

TEST_F(batch, is_read_as_single_messages)
{
	int len;

	ASSERT_EQ(0, send_words(self->from, "one  three fourth"));
	ASSERT_EQ(0, send_words(self->from, "alone"));
	ASSERT_EQ(0, send_words(self->from, " "));

	EXPECT_STREQ("one", recv_words(self->to));
	EXPECT_STREQ("", recv_words(self->to));
	EXPECT_STREQ("three", recv_some(self->to, 99, 0, MSG_PEEK));
	ASSERT_EQ(0, ioctl(self->to, FIONREAD, &len));
	EXPECT_EQ(5, len);
	EXPECT_STREQ("thr...", recv_some(self->to, 3, 0, 0));
	EXPECT_EQ(6, recv(self->to, buf, 1, MSG_TRUNC));
	EXPECT_STREQ("alone", recv_words(self->to));
	EXPECT_STREQ("", recv_words(self->to));
	EXPECT_STREQ("", recv_words(self->to));

	EXPECT_EQ(0, polled(self->to, POLLIN));
	EXPECT_EQ(7, status(self->from).sent);
	EXPECT_EQ(7, status(self->to).received);
}

TEST_F(batch, read_returns_as_many_as_both_buffers_take)
{
	ASSERT_EQ(0, set_int(self->to, GROUP_BATCH, 1));
	ASSERT_EQ(0, send_words(self->from, "a bb c d e f g long h  i"));
	ASSERT_EQ(0, send_words(self->from, "j k"));

	EXPECT_STREQ("a bb", recv_some(self->to, 3, 256, MSG_PEEK));
	EXPECT_STREQ("a", recv_some(self->to, 2, 256, 0));
	EXPECT_STREQ("bb c d", recv_some(self->to, 99, CMSG_LEN(12), 0));
	EXPECT_STREQ("e", recv_some(self->to, 99, CMSG_LEN(7), 0));
	EXPECT_EQ(1, recv(self->to, buf, 99, 0));
	EXPECT_STREQ("g", recv_some(self->to, 4, 256, 0));
	EXPECT_STREQ("lo...", recv_some(self->to, 2, 256, 0));
	EXPECT_STREQ("h  i", recv_words(self->to));
	EXPECT_STREQ("j k", recv_words(self->to));
	EXPECT_EQ(13, status(self->to).received);
}

TEST_F(batch, failed_read_loses_nothing)
{
	void *bad = mmap(NULL, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	struct iovec iov = { buf, 99 };
	struct msghdr msg = { .msg_iov = &iov, .msg_iovlen = 1,
			      .msg_control = bad, .msg_controllen = 256 };

	ASSERT_EQ(0, set_int(self->to, GROUP_BATCH, 1));
	ASSERT_EQ(0, send_words(self->from, "a b c d"));
	EXPECT_STREQ("a", recv_some(self->to, 1, 0, 0));

	EXPECT_EQ(-1, recv(self->to, bad, 99, 0));
	EXPECT_EQ(-1, recvmsg(self->to, &msg, 0));
	EXPECT_EQ(EFAULT, errno);

	/* A length without a buffer leaves no room either. */
	msg.msg_control = NULL;
	EXPECT_EQ(1, recvmsg(self->to, &msg, 0));
	EXPECT_STREQ("c d", recv_words(self->to));
}

/* test_batch.sh also runs this with the table of the batch altered on the wire. */
TEST_F(batch, all_readers_split_it_alike)
{
	char singly[128] = "", together[128] = "";
	int other = join(self->name);

	ASSERT_EQ(0, set_int(other, GROUP_BATCH, 1));
	ASSERT_EQ(0, send_words(self->from, "before"));
	ASSERT_STREQ("before", recv_words(other));
	ASSERT_STREQ("before", recv_words(self->to));
	ASSERT_EQ(0, send_words(self->from, "QQQQ RRRR SSSS TTTT"));

	for (int i = 0; i < 4; i++) {
		strcat(singly, recv_words(self->to));
		strcat(singly, " ");
	}
	while (strlen(together) < strlen(singly)) {
		strcat(together, recv_words(other));
		strcat(together, " ");
	}
	EXPECT_STREQ(singly, together);
	close(other);
}

/* Message @nr has this length, and all its bytes are the low byte of @nr. */
static size_t len_of(unsigned int nr)
{
	return nr % 7 ? nr * 37 % 200 : nr * 1013 % 9000;
}

/* Send the @n messages from number @nr on as a batch. */
static int send_numbered(int fd, unsigned int nr, unsigned int n, int order)
{
	struct iovec messages[GROUP_BATCH_MAX];
	char *at = buf;
	unsigned int i;

	for (i = 0; i < n; i++, nr++) {
		messages[i] = (struct iovec){ memset(at, nr, len_of(nr)), len_of(nr) };
		at += len_of(nr);
	}
	return gsock_send_batch(fd, messages, n, order, 0);
}

/* Return true if @rx holds message @nr, with a later timestamp than *@lamport. */
static bool is_numbered(const struct gsock_rx *rx, unsigned int nr, uint64_t *lamport)
{
	const struct group_msg_info *info = gsock_rx_info(rx);
	size_t i, len;
	const uint8_t *data = gsock_rx_data(rx, &len);

	if (len != len_of(nr) || info->position != nr || info->lamport <= *lamport)
		return false;
	*lamport = info->lamport;

	for (i = 0; i < len; i++)
		if (data[i] != (uint8_t)nr)
			return false;
	return true;
}

/* Every size of a batch and every order; the receiver changes its mode in between. */
TEST_F(batch, keeps_boundaries_positions_and_timestamps)
{
	unsigned int n, nr = 1;
	uint64_t lamport = 0;
	struct gsock_rx *rx;

	ASSERT_EQ(0, gsock_rx_new(&rx, 20000));
	ASSERT_EQ(0, gsock_set_info(self->to, 1));
	set_timeo(self->to, SO_RCVTIMEO, DEADLINE_MS);

	for (n = 1; n <= GROUP_BATCH_MAX; n++) {
		unsigned int end = nr + n;

		ASSERT_EQ(0, send_numbered(self->from, nr, n, GROUP_ORDER_FIFO + n % 4));
		while (nr < end) {
			ASSERT_EQ(0, gsock_set_batch(self->to, nr % 3 != 0));
			ASSERT_EQ(GSOCK_MESSAGE, gsock_recv(self->to, rx, 0));
			do {
				ASSERT_TRUE(is_numbered(rx, nr++, &lamport));
			} while (gsock_rx_next(rx));
		}
		ASSERT_EQ(end, nr);
	}
	gsock_rx_free(rx);
}

TEST_F(batch, client_can_send_one)
{
	int client = group_socket();

	ASSERT_EQ(0, gsock_connect(client, self->name));
	ASSERT_EQ(0, send_words(client, "from client"));
	EXPECT_STREQ("from", recv_words(self->to));
	EXPECT_STREQ("client", recv_words(self->to));
	close(client);
}

TEST_F(batch, nothing_comes_between_its_messages)
{
	struct sockaddr_group to;
	struct group_event ev;
	int other;

	ASSERT_EQ(0, gsock_self(self->to, &to));
	ASSERT_EQ(0, set_int(self->to, GROUP_EVENTS, GROUP_EV_VIEW));
	ASSERT_EQ(0, send_words(self->to, "a b c"));
	while (strcmp(recv_words(self->to), "a"))
		;

	ASSERT_EQ(0, gsock_send_to(self->to, &to, "u", 1, GROUP_ORDER_DEFAULT, 0));
	other = join(self->name);
	EXPECT_STREQ("b", recv_words(self->to));
	EXPECT_STREQ("c", recv_words(self->to));
	EXPECT_STREQ("u", recv_words(self->to));
	EXPECT_EQ(0, next_view(self->to, &ev));
	close(other);
}

/* The rest of a batch is skipped, and that does not affect the next one. */
TEST_F(batch, loopback_ends_within_one)
{
	ASSERT_EQ(0, send_words(self->to, "a b c"));
	EXPECT_STREQ("a", recv_words(self->to));
	ASSERT_EQ(0, set_int(self->to, GROUP_LOOPBACK, 0));

	ASSERT_EQ(0, send_words(self->from, "d e"));
	EXPECT_STREQ("d", recv_words(self->to));
	EXPECT_STREQ("e", recv_words(self->to));
}

TEST_F(batch, is_sent_whole_or_not_at_all)
{
	struct iovec messages[] = { { buf, 30000 }, { buf, 1 }, { buf, 30000 } };
	int err, n = 0;

	/* Fill the receiver's queue. The send buffer alone may refuse a batch too. */
	do {
		ASSERT_EQ(0, gsock_flush(self->from, DEADLINE_MS));
		err = gsock_send_batch(self->from, messages, 3, 0, MSG_DONTWAIT);
		n += err ? 0 : 3;
	} while (!err);
	EXPECT_EQ(-EAGAIN, err);
	EXPECT_EQ(n, status(self->from).sent);

	/* Reading returns the credit. */
	for (; n; n--)
		ASSERT_EQ(messages[n % 3 == 2].iov_len, next(self->to, buf, sizeof(buf), NULL));
	ASSERT_EQ(0, gsock_send_batch(self->from, messages, 3, 0, 0));
	EXPECT_EQ(30000, next(self->to, buf, sizeof(buf), NULL));
}

TEST_F(batch, bad_requests_are_refused)
{
	uint32_t lens[GROUP_BATCH_MAX + 1] = { 1, 2 };
	uint32_t wrapping[] = { UINT32_MAX, 4 };
	uint32_t largest[] = { GROUP_MSG_MAX - 8, 0 };
	struct sockaddr_group to;

	EXPECT_EQ(-EINVAL, send_raw(self->from, NULL, 0, lens, 0));
	EXPECT_EQ(-EINVAL, send_raw(self->from, NULL, 3, lens, 9));
	EXPECT_EQ(-EINVAL, send_raw(self->from, NULL, 3, lens, sizeof(lens)));
	EXPECT_EQ(-EINVAL, send_raw(self->from, NULL, 2, lens, 8));
	EXPECT_EQ(-EINVAL, send_raw(self->from, NULL, 4, lens, 8));
	EXPECT_EQ(-EINVAL, send_raw(self->from, NULL, 3, wrapping, 8));

	ASSERT_EQ(0, gsock_self(self->to, &to));
	EXPECT_EQ(-EOPNOTSUPP, send_raw(self->from, &to, 3, lens, 8));
	EXPECT_EQ(-EOPNOTSUPP, send_raw(self->from, &to, 1, lens, 4));
	ASSERT_EQ(0, set_int(self->from, GROUP_ORDER, GROUP_ORDER_LOSSY));
	EXPECT_EQ(-EOPNOTSUPP, send_raw(self->from, NULL, 3, lens, 8));
	ASSERT_EQ(0, set_int(self->from, GROUP_ORDER, GROUP_ORDER_DEFAULT));

	largest[1] = 1;
	EXPECT_EQ(-EMSGSIZE, send_raw(self->from, NULL, GROUP_MSG_MAX - 7, largest, 8));
	EXPECT_EQ(0, status(self->from).sent);

	largest[1] = 0;
	EXPECT_EQ(GROUP_MSG_MAX - 8, send_raw(self->from, NULL, GROUP_MSG_MAX - 8, largest, 8));
	EXPECT_EQ(GROUP_MSG_MAX - 8, next(self->to, buf, sizeof(buf), NULL));
	EXPECT_EQ(0, next(self->to, buf, sizeof(buf), NULL));
}

TEST_F(batch, tap_sees_each_message)
{
	int tap = socket(AF_GROUP, SOCK_RAW, 0);
	const char *data = buf + sizeof(struct group_tap);

	ASSERT_EQ(0, try_join(tap, self->name));
	ASSERT_EQ(0, send_words(self->from, "one three"));
	do {
		ASSERT_LT(0, next(tap, buf, sizeof(buf), NULL));
	} while (((struct group_tap *)buf)->type != GROUP_TAP_MESSAGE);
	EXPECT_EQ(3, ((struct group_tap *)buf)->len);
	EXPECT_EQ(0, memcmp(data, "one", 3));

	EXPECT_EQ(sizeof(struct group_tap) + 5, next(tap, buf, sizeof(buf), NULL));
	EXPECT_EQ(0, memcmp(data, "three", 5));
	close(tap);
}

TEST_HARNESS_MAIN
