// SPDX-License-Identifier: GPL-2.0
/* The toolkit's port on real sockets: the promises of port.h that its parts rely on. */
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <gsock.h>
#include <gsock/client.h>
#include "port/loop.h"
#include "harness.h"

#define NOBODY 65534

/* A socket, and what its callbacks have reported. */
struct probe {
	struct kit_sock *sock;
	int members, messages, unsafe, replies, reason, closed, misordered;
	bool connected, empty, close_at_message;
};

static void on_connected(void *arg)
{
	((struct probe *)arg)->connected = true;
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	((struct probe *)arg)->members = ev->members;
}

static void on_message(void *arg, const struct kit_msg *msg)
{
	struct probe *p = arg;

	if (msg->len > sizeof(int))
		p->misordered += *(const int *)msg->data != p->messages;
	p->messages++;
	p->unsafe += !msg->safe;
	p->empty = false;
	if (msg->query)
		kit_reply(p->sock, msg->from, msg->query, !msg->len, msg->data,
			  msg->len);
	if (p->close_at_message)
		kit_close(p->sock);
}

static void on_reply(void *arg, const struct kit_msg *msg)
{
	struct probe *p = arg;

	p->replies++;
	p->reason = msg->reply.reason;
}

static void on_flush(void *arg, bool empty)
{
	((struct probe *)arg)->empty = empty;
}

static void on_closed(void *arg, int err)
{
	((struct probe *)arg)->closed = err;
}

static const struct kit_sock_ops ops = {
	.connected = on_connected,
	.view = on_view,
	.message = on_message,
	.reply = on_reply,
	.flush = on_flush,
	.closed = on_closed,
};

static const struct kit_dest safe = { .order = GROUP_ORDER_SAFE };

static int open_probe(struct gsock_loop *loop, struct probe *p, bool client)
{
	struct kit_sock_config config = { "port", "test", .client = client };

	return kit_open(loop, &config, &ops, p, &p->sock);
}

/* Step only when the descriptor is readable, as a foreign event loop does. */
static bool step(struct gsock_loop *loop)
{
	struct pollfd p = { gsock_loop_fd(loop), POLLIN };

	return poll(&p, 1, DEADLINE_MS) == 1 && !gsock_loop_step(loop, 0);
}

#define AWAIT(loop, condition)                                          \
	for (uint64_t end = kit_now(loop) + DEADLINE_MS; !(condition);) \
	ASSERT_TRUE(step(loop) && kit_now(loop) < end)

TEST(queries_wait_for_the_connect_and_can_be_cancelled)
{
	struct kit_dest query = { .order = GROUP_ORDER_SAFE, .query.id = 1 };
	struct probe member = {}, client = {};
	struct gsock_loop *loop;

	ASSERT_EQ(0, gsock_loop_new(&loop, NULL));
	ASSERT_EQ(0, open_probe(loop, &member, false));
	AWAIT(loop, member.members);
	ASSERT_EQ(0, open_probe(loop, &client, true));
	ASSERT_EQ(0, kit_send(client.sock, &query, "x", 1));
	ASSERT_TRUE(kit_cancel(client.sock, 1));
	ASSERT_EQ(0, kit_send(client.sock, &query, "y", 1));
	AWAIT(loop, client.replies);
	EXPECT_TRUE(client.connected);
	EXPECT_EQ(0, client.reason);
	EXPECT_EQ(1, member.messages);
	EXPECT_EQ(0, member.unsafe);

	/* A unicast is not safe, whatever its order. The empty query is declined. */
	query.any = true;
	ASSERT_EQ(0, kit_send(client.sock, &query, NULL, 0));
	AWAIT(loop, client.replies == 2);
	EXPECT_EQ(GROUP_REASON_DECLINED, client.reason);
	EXPECT_EQ(1, member.unsafe);

	kit_close(member.sock);
	AWAIT(loop, client.closed);
	EXPECT_EQ(-ECONNRESET, client.closed);
}

TEST(the_backlog_is_bounded_and_keeps_its_order)
{
	static int data[16384];
	struct probe a = {}, b = {};
	struct gsock_loop *loop;
	int err;

	ASSERT_EQ(0, gsock_loop_new(&loop, NULL));
	ASSERT_EQ(0,
		  open_probe(loop, &a, false) ?: open_probe(loop, &b, false));
	AWAIT(loop, a.members == 2 && b.members == 2);
	while (!(err = kit_send(a.sock, &safe, data, sizeof(data))))
		data[0]++;
	EXPECT_EQ(-ENOBUFS, err);
	AWAIT(loop, b.messages == data[0]);
	EXPECT_EQ(0, b.misordered);
}

TEST(an_empty_queue_is_reported_after_a_full_batch)
{
	struct probe p = {};
	struct gsock_loop *loop;
	int i;

	ASSERT_EQ(0, gsock_loop_new(&loop, NULL));
	ASSERT_EQ(0, open_probe(loop, &p, false));
	AWAIT(loop, p.members);
	for (i = 0; i < 256; i++)
		ASSERT_EQ(0, gsock_send(kit_sock_fd(p.sock), "x", 1,
					GROUP_ORDER_SAFE, 0));
	AWAIT(loop, p.messages == 256 && p.empty);

	p.close_at_message = true;
	ASSERT_EQ(0, kit_send(p.sock, &safe, "x", 1) ?:
			     kit_send(p.sock, &safe, "x", 1));
	AWAIT(loop, p.messages > 256);
	EXPECT_EQ(257, p.messages);
}

TEST(a_socket_can_be_closed_while_its_event_waits)
{
	struct probe p[2] = {}, *closed;
	struct gsock_loop *loop;

	ASSERT_EQ(0, gsock_loop_new(&loop, NULL));
	ASSERT_EQ(0, open_probe(loop, &p[0], false));
	ASSERT_EQ(0, open_probe(loop, &p[1], false));
	AWAIT(loop, p[0].members == 2 && p[1].members == 2);
	ASSERT_EQ(0, gsock_send(kit_sock_fd(p[0].sock), "x", 1,
				GROUP_ORDER_FIFO, 0));
	AWAIT(loop, p[0].messages || p[1].messages);
	ASSERT_LT(loop->next, loop->nready);
	closed = &p[p[0].messages];
	kit_close(closed->sock);
	EXPECT_EQ(NULL, loop->ready[loop->next].data.ptr);
	AWAIT(loop, p[0].members == 1 || p[1].members == 1);
	EXPECT_EQ(0, closed->messages);
}

TEST(the_group_of_another_user_is_refused)
{
	struct gsock_loop_options shared = GSOCK_INIT(shared, .mode = 0666);
	struct gsock_loop_options trusting =
		GSOCK_INIT(trusting, .owner = NOBODY);
	struct probe squatter = {}, member = {}, client = {}, friend = {};
	struct gsock_loop *theirs, *ours, *other;
	struct group_owner owner = {};

	ASSERT_EQ(0, gsock_loop_new(&theirs, &shared)	 ?:
			     gsock_loop_new(&ours, NULL) ?:
			     gsock_loop_new(&other, &trusting));
	ASSERT_EQ(0, seteuid(NOBODY));
	ASSERT_EQ(0, open_probe(theirs, &squatter, false));
	AWAIT(theirs, squatter.members);
	ASSERT_EQ(0, seteuid(0));

	ASSERT_EQ(0, open_probe(ours, &member, false));
	ASSERT_EQ(0, kit_send(member.sock, &safe, "x", 1));
	AWAIT(ours, member.closed);
	EXPECT_EQ(-EPERM, member.closed);
	EXPECT_EQ(0, member.members);

	/* The node of a client knows the owner, and need not ask the coordinator. */
	EXPECT_EQ(-EPERM, open_probe(ours, &client, true));

	ASSERT_EQ(0, open_probe(other, &friend, false));
	AWAIT(other, friend.members);
	EXPECT_EQ(0, gsock_get_owner(kit_sock_fd(friend.sock), &owner,
				     sizeof(owner)));
	EXPECT_EQ(0666, owner.mode);
}

static void on_result(void *arg, const struct gsock_result *result)
{
	*(int *)arg = result->error;
}

/* Other users cannot join a store whatever its mode, so they cannot own it either. */
TEST(a_wide_mode_does_not_trust_the_store_of_another_user)
{
	struct kit_sock_config config = { "store:s", "store1:custom" };
	struct gsock_loop_options shared = GSOCK_INIT(shared, .mode = 0666);
	struct probe squatter = {};
	struct gsock_client *client;
	struct gsock_loop *loop;
	int err = 0;

	ASSERT_EQ(0, gsock_loop_new(&loop, &shared));
	ASSERT_EQ(0, seteuid(NOBODY));
	ASSERT_EQ(0, kit_open(loop, &config, &ops, &squatter, &squatter.sock));
	AWAIT(loop, squatter.members);
	ASSERT_EQ(0, seteuid(0));
	ASSERT_EQ(0, gsock_client_new(loop, "s", &client));
	ASSERT_EQ(0, gsock_call_start(client, "secret", 6, 0, -1, on_result,
				      &err));
	AWAIT(loop, err || squatter.messages);
	EXPECT_EQ(-EPERM, err);
}

TEST(a_group_of_another_type_is_refused)
{
	struct kit_sock_config config = { "port", "other", .client = true };
	struct probe member = {}, client = {};
	struct gsock_loop *loop;

	ASSERT_EQ(0, gsock_loop_new(&loop, NULL));
	ASSERT_EQ(0, open_probe(loop, &member, false));
	AWAIT(loop, member.members);
	client.closed = kit_open(loop, &config, &ops, &client, &client.sock);
	AWAIT(loop, client.closed || client.connected);
	EXPECT_EQ(-EPROTOTYPE, client.closed);
}

static void ignore_expiry(struct kit_timer *timer)
{
}

TEST(timers_expire_in_order)
{
	struct kit_timer late = { ignore_expiry }, early = late, stopped = late;
	struct gsock_loop *loop;

	ASSERT_EQ(0, gsock_loop_new(&loop, NULL));
	kit_timer_start(loop, &late, 1000);
	kit_timer_start(loop, &stopped, 10);
	kit_timer_start(loop, &early, 50);
	kit_timer_stop(loop, &stopped);
	AWAIT(loop, !early.pending);
	EXPECT_GE(kit_now(loop), early.expires);
	EXPECT_EQ(late.pending, kit_now(loop) < late.expires);
	AWAIT(loop, !late.pending);
}

/* Wait until the process @pid sleeps in a system call, or has ended. */
static void await_sleep(pid_t pid)
{
	char path[32], state = 'R';
	FILE *stat;

	snprintf(path, sizeof(path), "/proc/%d/stat", pid);
	while (state != 'S' && state != 'Z') {
		usleep(1000);
		stat = fopen(path, "re");
		if (fscanf(stat, "%*d %*s %c", &state) != 1)
			state = 'Z';
		fclose(stat);
	}
}

static volatile sig_atomic_t handled;

static void note_signal(int sig)
{
	handled = true;
}

/* Call a store that does not exist. Return 0 if only a handler has ended the call. */
static int call_until_handled(void)
{
	struct gsock_client *client;
	struct gsock_loop *loop;
	void *result;
	size_t len;
	int err;

	signal(SIGUSR1, note_signal);
	if (gsock_loop_new(&loop, NULL) ||
	    gsock_client_new(loop, "absent", &client))
		return 2;

	err = gsock_call(client, "", 0, 0, -1, &result, &len);
	return err == -EINTR && handled ? 0 : 1;
}

TEST(only_a_handler_interrupts_a_call)
{
	pid_t child = fork();
	int i, status;

	if (!child)
		_exit(call_until_handled());

	for (i = 0; i < 3; i++) {
		await_sleep(child);
		kill(child, SIGSTOP);
		ASSERT_EQ(child, waitpid(child, &status, WUNTRACED));
		ASSERT_TRUE(WIFSTOPPED(status));
		kill(child, SIGCONT);
	}

	/* A signal that arrives between two waits interrupts neither. */
	do {
		await_sleep(child);
		kill(child, SIGUSR1);
	} while (!waitpid(child, &status, WNOHANG));
	EXPECT_EQ(0, status);
}

TEST_HARNESS_MAIN
