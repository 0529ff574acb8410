// SPDX-License-Identifier: GPL-2.0
/* unit: standalone. The member names that gsockctl cat prints. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <cmocka.h>
#include "../../../tools/gsockctl/names.c"

/* ---- stubs for libgsock ---- */

/* The identities that the stub returns, and the number of lookups. */
static const struct known {
	uint32_t node, port;
	const char *host, *label;
} * known;
static int queries;

/* The current view: its members, followed by those that have left. */
static struct group_member *read_members;
static unsigned int read_n, read_left;

const struct group_member *gsock_rx_members(const struct gsock_rx *rx,
					    unsigned int *n)
{
	(void)rx;
	*n = read_n;
	return read_members;
}

const struct group_member *gsock_rx_left(const struct gsock_rx *rx,
					 unsigned int *n)
{
	(void)rx;
	*n = read_left;
	return read_members + read_n;
}

int gsock_member_addr(int fd, const struct group_member *member,
		      struct sockaddr_group *addr)
{
	(void)fd;
	memset(addr, 0, sizeof(*addr));
	addr->sgr_node = member->node;
	addr->sgr_port = member->port;
	return 0;
}

int gsock_get_identity(int fd, const struct sockaddr_group *member,
		       struct group_identity *id, size_t size)
{
	const struct known *k;

	(void)fd;
	assert_int_equal(size, sizeof(*id));
	queries++;
	for (k = known; k->node; k++) {
		if (k->node != member->sgr_node || k->port != member->sgr_port)
			continue;
		memset(id, 0, sizeof(*id));
		strcpy(id->host, k->host);
		strcpy(id->label, k->label);
		return 0;
	}
	return -EHOSTUNREACH;
}

void *check_alloc(void *p)
{
	assert_non_null(p);
	return p;
}

/* ---- tests ---- */

#define VIEW(names, left, ...)                                \
	do {                                                  \
		struct group_member m_[] = { __VA_ARGS__ };   \
                                                              \
		read_members = m_;                            \
		read_left = left;                             \
		read_n = sizeof(m_) / sizeof(m_[0]) - (left); \
		names_update(names, NULL);                      \
	} while (0)
#define M(n, p)                                       \
	{                                             \
		.node = n, .port = p, .inc = 10 + (n) \
	}

static void assert_name(struct names *names, uint32_t node, uint32_t port,
			const char *text)
{
	char buf[NAME_TEXT_MAX];

	assert_string_equal(
		name_text(names_lookup(names, node, 10 + node, port), buf), text);
}

static void test_names(void **state)
{
	static const struct known hosts[] = { { 1, 1, "n1", "" },
					      { 1, 2, "n1", "web-1" },
					      { 2, 1, "n2.example", "" },
					      { 3, 1, "", "" },
					      { 4, 1, "3", "" },
					      { 5, 1, "a@n1", "" },
					      {} };
	struct names names = {};

	(void)state;
	known = hosts;
	VIEW(&names, 0, M(1, 1), M(1, 2), M(2, 1), M(3, 1), M(4, 1), M(5, 1));
	assert_name(&names, 1, 1, "n1/1");
	assert_name(&names, 1, 2, "web-1@n1/2");
	assert_name(&names, 2, 1, "n2.example/1");
	assert_name(&names, 3, 1, "3/1");
	/* These host names could be mistaken for a node id or a label. */
	assert_name(&names, 4, 1, "3#4/1");
	assert_name(&names, 5, 1, "a@n1#5/1");
	names_free(&names);
}

/* Node ids are appended while two nodes have the same host name. */
static void test_names_same_host(void **state)
{
	static const struct known hosts[] = {
		{ 1, 1, "web", "" }, { 2, 1, "web", "" }, { 3, 1, "db", "" }, {}
	};
	struct names names = {};

	(void)state;
	known = hosts;
	VIEW(&names, 0, M(1, 1), M(3, 1));
	assert_name(&names, 1, 1, "web/1");
	VIEW(&names, 0, M(1, 1), M(3, 1), M(2, 1));
	assert_name(&names, 1, 1, "web#1/1");
	assert_name(&names, 2, 1, "web#2/1");
	assert_name(&names, 3, 1, "db/1");
	VIEW(&names, 1, M(3, 1), M(2, 1), M(1, 1));
	assert_name(&names, 1, 1, "web#1/1");
	VIEW(&names, 0, M(3, 1), M(2, 1));
	assert_name(&names, 2, 1, "web/1");
	names_free(&names);
}

/* Each member is looked up once, and stays cached in the view that it leaves. */
static void test_names_left(void **state)
{
	static const struct known hosts[] = { { 1, 1, "n1", "" },
					      { 2, 1, "n2", "x" },
					      {} };
	static const struct known nobody[] = { {} };
	struct names names = {};

	(void)state;
	known = hosts;
	queries = 0;
	VIEW(&names, 0, M(1, 1), M(2, 1));
	assert_int_equal(queries, 2);
	known = nobody;
	VIEW(&names, 1, M(1, 1), M(2, 1));
	assert_name(&names, 1, 1, "n1/1");
	assert_name(&names, 2, 1, "x@n2/1");
	assert_int_equal(queries, 2);
	VIEW(&names, 0, M(1, 1));
	assert_name(&names, 2, 1, "2/1");
	names_free(&names);
}

/* A client is not in the view, and is looked up once for consecutive messages. */
static void test_names_client(void **state)
{
	static const struct known hosts[] = {
		{ 1, 1, "n1", "" }, { 1, 9, "n1", "c" }, { 2, 9, "n1", "" }, {}
	};
	struct names names = {};

	(void)state;
	known = hosts;
	VIEW(&names, 0, M(1, 1));
	queries = 0;
	assert_name(&names, 1, 9, "c@n1/9");
	assert_name(&names, 1, 9, "c@n1/9");
	assert_int_equal(queries, 1);
	assert_name(&names, 2, 9, "n1#2/9");
	names_free(&names);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_names),
		cmocka_unit_test(test_names_same_host),
		cmocka_unit_test(test_names_left),
		cmocka_unit_test(test_names_client),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
