// SPDX-License-Identifier: GPL-2.0
/* cs_hostile CASE: misbehave, and exit with 0 if the daemon copes. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <gsock.h>
#include <qb/qbipcc.h>
#include "client.h"
#include "service/protocol.h"

#define BUFFER_SIZE (1 << 20)

static void require(bool condition, const char *what)
{
	if (!condition)
		errx(1, "expected that %s", what);
}

/* Send a bare header. Return the error of the response, or 0 if the connection ends. */
static int raw_call(const char *service, int id, int size)
{
	qb_ipcc_connection_t *connection =
		qb_ipcc_connect(service, BUFFER_SIZE);
	struct qb_ipc_request_header request = { id, size };
	struct iovec iov = { &request, sizeof(request) };
	struct qb_ipc_response_header response = {};

	require(connection, "a connection is accepted");
	qb_ipcc_sendv_recv(connection, &iov, 1, &response, sizeof(response),
			   -1);
	qb_ipcc_disconnect(connection);
	return response.error;
}

static void bad_requests(void)
{
	const int size = sizeof(struct qb_ipc_request_header);
	const int zero_copy = 11, join = 0;

	require(raw_call("cpg", zero_copy, size) == CS_ERR_NOT_SUPPORTED,
		"a zero-copy request is refused");
	require(raw_call("cfg", -7, size) == CS_ERR_NOT_SUPPORTED,
		"a negative id is refused");
	require(!raw_call("cpg", join, size),
		"a short request ends the connection");
	require(!raw_call("cpg", join, BUFFER_SIZE),
		"a false size ends the connection");
}

/* Open many connections, send half a greeting on each, and wait for a signal. */
static void idle_connections(void)
{
	struct sockaddr_un address = { AF_UNIX, "\0quorum" };

	for (int i = 0; i < 200; i++) {
		int fd = socket(AF_UNIX, SOCK_STREAM, 0);

		require(!connect(fd, (void *)&address, sizeof(address)),
			"the socket can be reached");
		send(fd, "half", 4, MSG_NOSIGNAL);
	}
	puts("connected");
	fflush(stdout);
	pause();
}

static void ignore_change(cmap_handle_t handle, cmap_track_handle_t tracker,
			  int32_t event, const char *key,
			  struct cmap_notify_value new_value,
			  struct cmap_notify_value old_value, void *context)
{
}

/* Each change is 8 MiB of events for a client that never reads them. */
static void never_read(void)
{
	cmap_handle_t reader, writer;
	cmap_track_handle_t tracker;
	static char value[16000];
	int changes = 0;

	must(cmap_initialize(&reader));
	must(cmap_initialize(&writer));
	while (cmap_track_add(reader, "hostile.key", CMAP_TRACK_MODIFY,
			      ignore_change, NULL, &tracker) == CS_OK)
		;

	while (cmap_set_uint8(reader, "hostile.alive", 1) == CS_OK) {
		require(++changes < 40,
			"the reader is disconnected at 256 MiB");
		value[0] = changes;
		must(cmap_set(writer, "hostile.key", value, sizeof(value),
			      CMAP_VALUETYPE_BINARY));
	}
	require(changes > 25, "the reader may fall behind by 200 MiB");
	must(cmap_delete(writer, "hostile.key"));
}

/* Open connections until one is refused, say how many, and wait for a signal. */
static void many_connections(void)
{
	unsigned int n = 0;

	while (qb_ipcc_connect("cfg", BUFFER_SIZE))
		n++;
	printf("%u connections\n", n);
	fflush(stdout);
	pause();
}

/* ---- requests that take long ---- */

static qb_ipcc_connection_t *open_service(const char *service)
{
	qb_ipcc_connection_t *connection =
		qb_ipcc_connect(service, BUFFER_SIZE);

	require(connection, "a connection is accepted");
	return connection;
}

/* The daemon is stopped while a test prepares what it is to find all at once. */
static void signal_daemon(qb_ipcc_connection_t *connection, int number)
{
	struct ucred daemon;
	socklen_t len = sizeof(daemon);
	int fd;

	qb_ipcc_fd_get(connection, &fd);
	require(!getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &daemon, &len) &&
			!kill(daemon.pid, number),
		"the daemon can be signalled");
}

/* Send a request, and do not wait for its response. */
static void send_request(qb_ipcc_connection_t *connection, int id, void *body,
			 size_t len)
{
	struct qb_ipc_request_header header = { id, sizeof(header) + len };
	struct iovec iov[] = { { &header, sizeof(header) }, { body, len } };

	require(qb_ipcc_sendv(connection, iov, 2) > 0, "a request is sent");
}

/* Each reload stops every daemon of the ring while it runs gsockctl. */
static void many_reloads(void)
{
	qb_ipcc_connection_t *cfg = open_service("cfg");
	struct qb_ipc_response_header response;
	int reloads = 0;

	signal_daemon(cfg, SIGSTOP);
	for (int i = 0; i < 20; i++)
		send_request(cfg, CFG_REQUEST_RELOAD, NULL, 0);
	signal_daemon(cfg, SIGCONT);

	for (int i = 0; i < 20; i++) {
		require(qb_ipcc_recv(cfg, &response, sizeof(response), -1) > 0,
			"each request has a response");
		if (response.error == CS_OK)
			reloads++;
		else
			require(response.error == CS_ERR_TRY_AGAIN,
				"the other requests can be repeated");
	}
	require(reloads == 1, "a node requests one reload at a time");
}

/* Have 4,096 trackers compare their prefixes with each key that changes. */
static void add_trackers(const char *prefix)
{
	cmap_track_handle_t tracker;
	cmap_handle_t handle;

	for (int i = 0; i < 16; i++) {
		must(cmap_initialize(&handle));
		while (cmap_track_add(handle, prefix,
				      CMAP_TRACK_MODIFY | CMAP_TRACK_PREFIX,
				      ignore_change, NULL, &tracker) == CS_OK)
			;
	}
}

/* A counter shows how many slow requests of one client precede that of another. */
static void slow_requests(void)
{
	qb_ipcc_connection_t *greedy = open_service("cmap");
	qb_ipcc_connection_t *other = open_service("cmap");
	struct ipc_cmap_adjust adjust = { .step = 1 };
	struct ipc_cmap_get get = { .capacity = 1 };
	char *key = adjust.key.text;
	cmap_handle_t handle;
	uint8_t response[256];
	ssize_t len;

	adjust.key.len = CMAP_KEYNAME_MAXLEN - 1;
	memset(key, 'x', adjust.key.len - 1);
	key[adjust.key.len - 1] = '1';
	add_trackers(key);
	key[adjust.key.len - 1] = '2';
	get.key = adjust.key;
	must(cmap_initialize(&handle));
	must(cmap_set_uint8(handle, key, 0));

	signal_daemon(other, SIGSTOP);
	for (int i = 0; i < 30; i++)
		send_request(greedy, CMAP_REQUEST_ADJUST, &adjust,
			     sizeof(adjust));
	send_request(other, CMAP_REQUEST_GET, &get, sizeof(get));
	signal_daemon(other, SIGCONT);

	len = qb_ipcc_recv(other, response, sizeof(response), -1);
	require(len > 0 && response[len - 1] < 10,
		"a client with slow requests gets few in a turn");
}

/* ---- descriptors ---- */

#define NOBODY 65534

/* Return a socket whose last close blocks for an hour. Its peer stays open, and never reads. */
static int lingering_socket(void)
{
	struct sockaddr_in address = { AF_INET, 0, { htonl(INADDR_LOOPBACK) } };
	const struct linger hour = { .l_onoff = 1, .l_linger = 3600 };
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	socklen_t len = sizeof(address);
	static const char data[65536];

	require(!bind(listener, (void *)&address, len) &&
			!listen(listener, 1) &&
			!getsockname(listener, (void *)&address, &len) &&
			!connect(fd, (void *)&address, len),
		"the loopback interface works");
	while (send(fd, data, sizeof(data), MSG_DONTWAIT) > 0)
		;
	setsockopt(fd, SOL_SOCKET, SO_LINGER, &hour, sizeof(hour));
	return fd;
}

/* Send a byte, together with the only reference to such a socket. */
static void pass_lingering_socket(int to, int flags)
{
	union {
		struct cmsghdr header;
		char bytes[CMSG_SPACE(sizeof(int))];
	} control = { { CMSG_LEN(sizeof(int)), SOL_SOCKET, SCM_RIGHTS } };
	struct msghdr message = {
		.msg_iov = &(struct iovec){ "", 1 },
		.msg_iovlen = 1,
		.msg_control = &control,
		.msg_controllen = sizeof(control),
	};
	int fd = lingering_socket();

	memcpy(CMSG_DATA(&control.header), &fd, sizeof(fd));
	require(sendmsg(to, &message, flags) == 1, "a descriptor is sent");
	close(fd);
}

/* Connect as a user who is not admitted, and send the first @len bytes of a greeting. */
static int connect_as_nobody(size_t len)
{
	struct sockaddr_un address = { AF_UNIX, "\0cfg" };
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);
	static const char greeting[64];

	require(!setegid(NOBODY) && !seteuid(NOBODY) &&
			!connect(fd, (void *)&address, sizeof(address)) &&
			!seteuid(0) && !setegid(0),
		"the socket can be reached");
	send(fd, greeting, len, 0);
	return fd;
}

static void wait_for_end(int fd)
{
	struct pollfd end = { fd, POLLRDHUP };

	poll(&end, 1, -1);
}

/* The daemon drops a descriptor when it reads its byte, or closes the connection unread. */
static void pass_descriptors(void)
{
	qb_ipcc_connection_t *admitted = open_service("cfg");
	int fds[4];

	alarm(10);
	signal_daemon(admitted, SIGSTOP);
	fds[0] = connect_as_nobody(0);
	fds[1] = connect_as_nobody(64);
	qb_ipcc_fd_get(admitted, &fds[2]);
	for (int i = 0; i < 3; i++)
		pass_lingering_socket(fds[i], 0);
	fds[3] = connect_as_nobody(0);
	pass_lingering_socket(fds[3], MSG_OOB);
	send(fds[3], "", 1, 0);
	signal_daemon(admitted, SIGCONT);

	for (int i = 0; i < 4; i++)
		wait_for_end(fds[i]);
	open_service("cfg");
}

/* ---- names ---- */

static void take_socket_name(void)
{
	struct sockaddr_un address = { AF_UNIX, "\0cmap" };
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);

	require(!bind(fd, (void *)&address, sizeof(address)) && !listen(fd, 1),
		"the name is free");
	puts("listening");
	fflush(stdout);
	pause();
}

/* A group with state transfer does not yield to the access rule of another node. */
static void take_group_name(void)
{
	struct group_xfer xfer = { .flags = GROUP_XFER_DONATE };
	char record[4096];

	/* Come back at once after an eviction. */
	for (;;) {
		int fd = gsock_open(0);

		require(fd >= 0 && !gsock_set_xfer(fd, &xfer, sizeof(xfer)),
			"a socket can be opened");
		if (gsock_join(fd, "corosync"))
			usleep(100000);
		while (recv(fd, record, sizeof(record), 0) > 0)
			;
		close(fd);
	}
}

/* ---- shared memory ---- */

/* The offsets in the header file of one of libqb's ring buffers. */
enum {
	WRITE_POSITION = 0,
	READ_POSITION = 4,
	SIZE = 8,
	HEADER_PATH = 12,
	DATA_PATH = HEADER_PATH + PATH_MAX,
	SEMAPHORE = DATA_PATH + PATH_MAX + 4,
};

/* A file that only root can remove. */
#define VICTIM "/run/victim"
/* glibc would turn FUTEX_WAKE into FUTEX_WAIT for this value of a semaphore's third word. */
#define FUTEX_WAITS "\x81\0\0\0"
#define BYTES(text) text, sizeof(text) - 1

/* Bytes to write to a file of a buffer. Without any, the file is truncated. */
static const struct damage {
	const char *file;
	off_t offset;
	const char *bytes;
	size_t len;
} damages[][2] = {
	{ { "header", HEADER_PATH, BYTES(VICTIM "\0") },
	  { "header", DATA_PATH, BYTES(VICTIM "\0") } },
	{ { "header" } },
	{ { "data" }, { "header", SEMAPHORE, BYTES("\1") } },
	{ { "header", WRITE_POSITION, BYTES("\xf0\xff\xff\x7f") } },
	{ { "header", READ_POSITION, BYTES("\xf0\xff\xff\x7f") },
	  { "header", SEMAPHORE, BYTES("\1") } },
	{ { "header", SIZE, BYTES("\0\0\0\0") } },
	{ { "header", SIZE, BYTES("\xff\xff\xff\xff") } },
	{ { "header", SEMAPHORE, BYTES("\0\0\0\0\1\0\0\0" FUTEX_WAITS) } },
	{ { "header", SEMAPHORE, BYTES("\xff\xff\xff\x7f") } },
};

static bool find_file(pid_t client, const char *buffer, const char *file,
		      char path[PATH_MAX])
{
	glob_t found;

	snprintf(path, PATH_MAX, "/dev/shm/qb-*-%d-*", client);
	if (glob(path, 0, NULL, &found))
		return false;

	snprintf(path, PATH_MAX, "%s/qb-%s-%s", found.gl_pathv[0], buffer,
		 file);
	globfree(&found);
	return true;
}

static void apply_damage(const char *buffer, const struct damage *damage)
{
	char path[PATH_MAX];
	int fd;

	require(find_file(getpid(), buffer, damage->file, path),
		"the buffers are in /dev/shm");
	fd = open(path, damage->len ? O_WRONLY : O_WRONLY | O_TRUNC);
	require(fd >= 0 && pwrite(fd, damage->bytes, damage->len,
				  damage->offset) >= 0,
		"a client can write its buffers");
	close(fd);
}

static void give_up(int number)
{
	_exit(0);
}

/* Damage a new connection, and make the daemon use all its buffers. */
static void damage_connection(cmap_handle_t intact, const char *buffer,
			      const struct damage damage[2])
{
	cmap_track_handle_t tracker;
	cmap_handle_t damaged;

	must(cmap_initialize(&damaged));
	must(cmap_track_add(damaged, "hostile.count", CMAP_TRACK_MODIFY,
			    ignore_change, NULL, &tracker));
	for (int i = 0; i < 2 && damage[i].file; i++)
		apply_damage(buffer, &damage[i]);
	must(cmap_inc(intact, "hostile.count"));

	/* The library of this process does not cope. */
	signal(SIGSEGV, give_up);
	signal(SIGBUS, give_up);
	signal(SIGFPE, give_up);
	signal(SIGABRT, give_up);
	signal(SIGALRM, give_up);
	alarm(1);
	cmap_inc(damaged, "hostile.count");
	_exit(0);
}

static void corrupt_buffer(cmap_handle_t intact, const char *buffer)
{
	char path[PATH_MAX];
	int status;

	for (size_t i = 0; i < sizeof(damages) / sizeof(*damages); i++) {
		pid_t child;

		warnx("damage %zu to the %s buffer", i, buffer);
		child = fork();
		if (!child)
			damage_connection(intact, buffer, damages[i]);
		require(wait(&status) == child && !status,
			"the damage is done");

		do {
			must(cmap_inc(intact, "hostile.count"));
		} while (find_file(child, buffer, "header", path));
		require(!access(VICTIM, F_OK), "the daemon leaves " VICTIM);
	}
}

static void corrupt_memory(void)
{
	cmap_handle_t intact;

	/* The daemon must not hang either. */
	alarm(120);
	must(cmap_initialize(&intact));
	must(cmap_set_uint32(intact, "hostile.count", 0));
	corrupt_buffer(intact, "request");
	corrupt_buffer(intact, "response");
	corrupt_buffer(intact, "event");
	must(cmap_delete(intact, "hostile.count"));
}

/* ---- flow control ---- */

static unsigned int received;

static void count_message(cpg_handle_t handle, const struct cpg_name *group,
			  uint32_t node, uint32_t pid, void *data, size_t len)
{
	received++;
}

/*
 * While another daemon is stopped, send until flow control refuses for half a second.
 * Another client must still be served. Then say so, and wait for all messages.
 */
static void flood(void)
{
	cpg_callbacks_t callbacks = { count_message };
	cpg_handle_t flooder = join_group("flood", &callbacks, NULL);
	cpg_handle_t other = join_group("other", &callbacks, NULL);
	static const char data[200000];
	unsigned int sent = 0, node;

	for (int refusals = 0; refusals < 10;) {
		cs_error_t error = multicast(flooder, data, sizeof(data));

		if (error == CS_OK) {
			require(++sent < 500, "flow control stops a flood");
			refusals = 0;
			continue;
		}
		require(error == CS_ERR_TRY_AGAIN, "a flood is told to retry");
		refusals++;
		usleep(50000);
	}

	require(multicast(other, data, 1) == CS_OK, "another client can send");
	must(cpg_local_get(other, &node));
	puts("throttled");
	fflush(stdout);

	while (received < sent)
		must(cpg_dispatch(flooder, CS_DISPATCH_ONE));
	while (received == sent)
		must(cpg_dispatch(other, CS_DISPATCH_ONE));
	must(multicast(flooder, data, sizeof(data)));
}

int main(int argc, char **argv)
{
	if (!strcmp(argv[1], "requests"))
		bad_requests();
	else if (!strcmp(argv[1], "idle"))
		idle_connections();
	else if (!strcmp(argv[1], "never-read"))
		never_read();
	else if (!strcmp(argv[1], "connections"))
		many_connections();
	else if (!strcmp(argv[1], "memory"))
		corrupt_memory();
	else if (!strcmp(argv[1], "reloads"))
		many_reloads();
	else if (!strcmp(argv[1], "slow"))
		slow_requests();
	else if (!strcmp(argv[1], "descriptors"))
		pass_descriptors();
	else if (!strcmp(argv[1], "socket-name"))
		take_socket_name();
	else if (!strcmp(argv[1], "group-name"))
		take_group_name();
	else if (!strcmp(argv[1], "flood"))
		flood();
	else
		errx(2, "no such case");
	return 0;
}
