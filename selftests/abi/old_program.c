// SPDX-License-Identifier: GPL-2.0
/*
 * A program that is built with today's headers. It runs on today's libraries and, with
 * GROWN=1, on those whose structures grow.awk has extended. Each structure that it passes
 * ends at an inaccessible page, so a library that uses its own sizeof crashes.
 */
#include <stdlib.h>
#include <sys/mman.h>
#include <gsock/admin.h>
#include <gsock/commit.h>
#include <gsock/kv.h>
#include <gsock/lock.h>
#include <gsock/replica.h>
#include "core/sized.h"
#include "harness.h"

/* Return a copy of @size bytes that an inaccessible page follows. */
static void *guarded_copy(const void *from, size_t size)
{
	size_t page = getpagesize();
	char *map = mmap(NULL, 2 * page, PROT_READ | PROT_WRITE,
			 MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (map == MAP_FAILED || mprotect(map + page, page, PROT_NONE))
		abort();
	return memcpy(map + page - size, from, size);
}

/* Declare the pointer @name to a guarded struct @tag with these initializers. */
#define GUARDED(tag, name, ...) \
	struct tag *name = guarded_copy(&(struct tag){ __VA_ARGS__ }, sizeof(struct tag))
#define GUARDED_SIZED(tag, name, ...) \
	GUARDED(tag, name, .size = sizeof(struct tag), __VA_ARGS__)

TEST(missing_fields_are_zero)
{
	const uint32_t shorter[2] = { sizeof(shorter), 7 };
	uint32_t copy[] = { 1, 1, 1, 1 };

	ASSERT_EQ(0, copy_sized(copy, sizeof(copy), guarded_copy(shorter, sizeof(shorter))));
	EXPECT_EQ(7, copy[1]);
	EXPECT_EQ(0, copy[2]);
	EXPECT_EQ(0, copy[3]);
}

TEST(size_is_required)
{
	struct gsock_lock_spec spec = { .name = "unsized", .count = 1 };
	struct gsock_loop_options options = { .mode = 0600 };
	struct gsock_loop *loop;
	struct gsock_lock *lock;

	EXPECT_EQ(-EINVAL, gsock_loop_new(&loop, &options));
	options.size = UINT32_MAX;
	EXPECT_EQ(-EINVAL, gsock_loop_new(&loop, &options));

	ASSERT_EQ(0, gsock_loop_new(&loop, NULL));
	EXPECT_EQ(-EINVAL, gsock_lock_request(loop, &spec, 1, 0, NULL, NULL, &lock));
	EXPECT_NE(NULL, strstr(gsock_loop_error(loop), "GSOCK_INIT"));
}

/* This also shows which of the libraries is in use. */
TEST(unknown_fields_must_be_zero)
{
	struct {
		struct gsock_loop_options known;
		uint64_t later;
	} options = { .known.size = sizeof(options) };
	struct gsock_loop *loop;

	EXPECT_EQ(0, gsock_loop_new(&loop, &options.known));
	options.later = 1;
	EXPECT_EQ(getenv("GROWN") ? 0 : -E2BIG, gsock_loop_new(&loop, &options.known));
}

TEST(socket_options)
{
	GUARDED(group_props, props, .msg_max = 1000, .mode = 0600);
	GUARDED(group_owner, owner, .uid = -1, .gid = -1, .mode = 0640);
	GUARDED(group_xfer, xfer, .flags = GROUP_XFER_DONATE);
	GUARDED(group_status, status, 0);
	int fd = gsock_open(0);

	ASSERT_EQ(0, gsock_set_props(fd, props, sizeof(*props)));
	ASSERT_EQ(0, gsock_set_xfer(fd, xfer, sizeof(*xfer)));
	ASSERT_EQ(0, gsock_join(fd, "old-options"));
	ASSERT_EQ(0, gsock_join_wait(fd, DEADLINE_MS));
	ASSERT_EQ(0, gsock_set_owner(fd, owner, sizeof(*owner)));

	memset(props, 0, sizeof(*props));
	memset(owner, 0, sizeof(*owner));
	EXPECT_EQ(0, gsock_get_props(fd, props, sizeof(*props)));
	EXPECT_EQ(1000, props->msg_max);
	EXPECT_EQ(0, gsock_get_owner(fd, owner, sizeof(*owner)));
	EXPECT_EQ(0640, owner->mode);
	EXPECT_EQ(0, gsock_get_status(fd, status, sizeof(*status)));
	EXPECT_EQ(GROUP_STATUS_JOINED, status->state);
}

TEST(views_and_queries)
{
	GUARDED(group_query, query, .id = 7);
	GUARDED(group_identity, identity, 0);
	GUARDED(group_view, view, 0);
	GUARDED(group_member, member, 0);
	GUARDED(group_nodes, nodes, 0);
	GUARDED(group_node, node, 0);
	struct {
		struct group_view known;
		uint64_t later;
	} newer = { .later = 1 };
	struct sockaddr_group self;
	int fd = gsock_open(0);
	struct gsock_rx *rx;
	unsigned int n;

	ASSERT_EQ(0, gsock_rx_new(&rx, 0));
	ASSERT_EQ(0, gsock_set_events(fd, GROUP_EV_VIEW));
	ASSERT_EQ(0, gsock_join(fd, "old-views"));
	ASSERT_EQ(GSOCK_EVENT, gsock_recv(fd, rx, 0));
	ASSERT_EQ(0, gsock_self(fd, &self));
	EXPECT_EQ(self.sgr_port, gsock_rx_members(rx, &n)->port);
	EXPECT_EQ(1, n);

	EXPECT_EQ(1, gsock_get_view(fd, view, sizeof(*view), member, 1));
	EXPECT_EQ(1, view->members);
	EXPECT_EQ(self.sgr_port, member->port);
	EXPECT_EQ(1, gsock_get_nodes(fd, nodes, sizeof(*nodes), node, 1));
	EXPECT_EQ(self.sgr_node, node->node);
	EXPECT_EQ(0, gsock_get_identity(fd, &self, identity, sizeof(*identity)));
	EXPECT_EQ(getpid(), identity->pid);

	/* The kernel's list must not spill into the fields of a longer header. */
	EXPECT_EQ(0, gsock_get_view(fd, &newer.known, sizeof(newer), NULL, 0));
	EXPECT_EQ(0, newer.later);

	ASSERT_EQ(0, gsock_query(fd, &self, query, sizeof(*query), "?", 1, 0, 0));
	ASSERT_EQ(GSOCK_MESSAGE, gsock_recv(fd, rx, 0));
	ASSERT_EQ(0, gsock_reply(fd, gsock_rx_query(rx), "!", 1, 0));
	ASSERT_EQ(GSOCK_MESSAGE, gsock_recv(fd, rx, 0));
	ASSERT_NE(NULL, gsock_rx_reply(rx));
	EXPECT_EQ(7, gsock_rx_reply(rx)->id);
}

TEST(bearer)
{
	GUARDED_SIZED(gsock_bearer_options, options, .dev = "absent");
	const uint8_t loopback[] = { 127, 0, 0, 1 };
	struct gsock_ctx *ctx;

	ASSERT_EQ(0, gsock_ctx_new(&ctx));
	EXPECT_EQ(-ENODEV, gsock_bearer_add(ctx, AF_INET, loopback, 0, options));
}

TEST(array_of_locks)
{
	const struct gsock_lock_spec specs[] = {
		GSOCK_INIT(*specs, .name = "first", .count = 1),
		GSOCK_INIT(*specs, .name = "second", .count = 3, .value = "v"),
	};
	GUARDED_SIZED(gsock_loop_options, options, .mode = 0600);
	const struct gsock_lock_entry *holder;
	struct gsock_lock *lock, *watch;
	struct gsock_loop *loop;

	ASSERT_EQ(0, gsock_loop_new(&loop, options));
	ASSERT_EQ(0, gsock_lock_request(loop, guarded_copy(specs, sizeof(specs)), 2, -1, NULL,
					NULL, &lock));
	ASSERT_EQ(0, gsock_lock_wait(lock, DEADLINE_MS));

	ASSERT_EQ(0, gsock_lock_watch(loop, "second", NULL, NULL, &watch));
	ASSERT_EQ(0, gsock_lock_wait(watch, DEADLINE_MS));
	ASSERT_EQ(1, gsock_lock_queue(watch, &holder));
	EXPECT_EQ(3, holder->count);
	EXPECT_STREQ("v", holder->value);
}

TEST(kv)
{
	GUARDED_SIZED(gsock_kv_bounds, bounds, .diff = -1);
	struct gsock_kv_op op = { .type = GSOCK_KV_GET, .key = "k", .reserved = 1 };
	struct gsock_kv_op keys = { .type = GSOCK_KV_GET, .flags = GSOCK_KV_PREFIX };
	struct gsock_kv_mirror *mirror;
	struct gsock_loop *loop;
	struct gsock_kv *kv;

	ASSERT_EQ(0, gsock_loop_new(&loop, NULL));
	ASSERT_EQ(0, gsock_kv_new(loop, "old", &kv));
	EXPECT_EQ(-EINVAL, gsock_kv_txn(kv, &op, 1, 0, 0, NULL));

	/* The last field has an effect. */
	EXPECT_EQ(-EINVAL, gsock_kv_mirror_new(kv, &keys, bounds, NULL, NULL, &mirror));
	bounds->diff = 1;
	EXPECT_EQ(0, gsock_kv_mirror_new(kv, &keys, bounds, NULL, NULL, &mirror));
}

static int apply(void *arg, uint64_t index, const void *data, size_t len,
		 const void **result, size_t *result_len)
{
	return 0;
}

static int count_call(void *calls, FILE *state)
{
	++*(int *)calls;
	return 0;
}

TEST(replica)
{
	char dir[] = "/tmp/replica.XXXXXX";
	GUARDED_SIZED(gsock_replica_config, config, .store = "old", .dir = dir, .name = "a");
	GUARDED_SIZED(gsock_replica_ops, ops, .apply = apply, .save = count_call,
		      .load = count_call);
	struct gsock_replica *replica;
	struct gsock_loop *loop;
	int calls = 0;

	ASSERT_NE(NULL, mkdtemp(dir));
	ASSERT_EQ(0, gsock_loop_new(&loop, NULL));
	ASSERT_EQ(0, gsock_replica_new(loop, config, ops, &calls, &replica));
	EXPECT_LT(0, calls);
}

static void hook(void *commit, int state, uint64_t id, const void *data, size_t len)
{
	gsock_commit_done(*(struct gsock_commit **)commit, NULL);
}

TEST(commit)
{
	char dir[] = "/tmp/commit.XXXXXX";
	struct gsock_commit *commit;
	GUARDED_SIZED(gsock_commit_config, config, .group = "old", .dir = dir, .name = "a",
		      .participants = "a", .hook = hook, .arg = &commit);
	const struct gsock_commit_result *result;
	struct gsock_commit_request *request;
	struct gsock_loop *loop;

	ASSERT_NE(NULL, mkdtemp(dir));
	ASSERT_EQ(0, gsock_loop_new(&loop, NULL));
	ASSERT_EQ(0, gsock_commit_serve(&commit, loop, config));
	ASSERT_EQ(0, gsock_commit_start(&request, loop, "old", GSOCK_COMMIT_RUN, 0, "x", 1,
					DEADLINE_MS));
	while (!(result = gsock_commit_result(request)))
		gsock_loop_step(loop, -1);

	EXPECT_EQ(0, result->error) TH_LOG("%s", gsock_loop_error(loop));
	EXPECT_STREQ("a", result->status[0].name);
}

TEST_HARNESS_MAIN
