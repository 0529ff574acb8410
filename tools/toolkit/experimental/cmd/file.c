// SPDX-License-Identifier: GPL-2.0
/*
 * gsock file: a file of which each host keeps a copy for its programs to map.
 *
 * This file has the verbs that are clients of the servers; file.h has their protocol.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include <gsock.h>
#include "file.h"
#include "file_status.h"
#include "experiments.h"

/* After this time without a response, a command says what it waits for. */
#define PATIENCE_MS 3000
#define PROGRESS_INTERVAL_MS 1000
#define RETRY_MS 200
#define ADMIN_TIMEOUT_MS 30000
/* How often a writer sends all its data in vain before it gives up. */
#define ATTEMPTS_MAX 10

/**
 * struct client - a connection to the servers, with one request at a time
 * @cmd: the command
 * @sock: the socket
 * @timeout_ms: how long to wait beyond PATIENCE_MS, or -1
 * @connected: the socket has connected
 * @waiting: a response is outstanding
 * @committing: the request is COMMIT
 * @missed: this node was cut off before all servers had responded
 * @responded: the number of @responders
 * @responders: the servers that have responded to the request
 * @result: the worst of their results
 * @number: the number of a response with that result
 * @members: the size of the view in which it was sent
 * @text: its host and its text
 */
struct client {
	struct cmd *cmd;
	struct kit_sock *sock;
	int timeout_ms;
	bool connected;
	bool waiting;
	bool committing;
	bool missed;
	unsigned int responded;
	struct kit_addr responders[FILE_SERVERS_MAX];
	enum file_result result;
	uint64_t number;
	unsigned int members;
	char text[KIT_ERROR_MAX + GROUP_HOST_MAX + sizeof(": ")];
};

/**
 * struct source - the data of a change, which a further attempt can read again
 * @name: for messages
 * @fd: a regular file
 * @start: where the data begins in that file
 * @st: the file's size and time when it was opened
 */
struct source {
	const char *name;
	int fd;
	off_t start;
	struct stat st;
};

/* ---- requests and responses ---- */

static const char *host_of(struct client *c, struct kit_addr server,
			   char host[GROUP_HOST_MAX + 1])
{
	struct group_identity identity = {};

	kit_identity(c->sock, server, &identity);
	return kit_node_text(server.node, identity.host, host);
}

static void on_response(void *arg, const struct kit_msg *msg)
{
	struct rbuf in = rbuf_of(msg->data, msg->len);
	enum file_result result = get_num(&in, 1);
	uint64_t number = get_num(&in, 8);
	unsigned int members = get_num(&in, 1);
	const char *text = get_text(&in, KIT_ERROR_MAX);
	unsigned int reason = msg->reply.reason;
	bool is_member = !reason || reason == GROUP_REASON_DECLINED;
	char host[GROUP_HOST_MAX + 1];
	struct client *c = arg;

	c->waiting = msg->reply.remaining;
	if (is_member && c->responded < FILE_SERVERS_MAX)
		c->responders[c->responded++] = msg->from;

	if (reason == GROUP_REASON_MISSED)
		c->missed = true;

	/* A server that has declined or left is no longer current, and has no say. */
	if (!rbuf_done(&in) || result > RESULT_FAILED || result <= c->result)
		return;
	c->result = result;
	c->number = number;
	c->members = members;
	snprintf(c->text, sizeof(c->text), "%s: %s",
		 host_of(c, msg->from, host), text);
}

static void on_connected(void *arg)
{
	struct client *c = arg;

	c->connected = true;
}

static int report_unknown(const struct client *c)
{
	return cmd_error(
		c->cmd, FILE_EXIT_UNKNOWN,
		"the servers were lost during the commit, so the change "
		"may or may not have been made; check the file");
}

static void on_closed(void *arg, int err)
{
	struct client *c = arg;

	file_socket_failed(c->cmd, err);
	exit(c->committing ? report_unknown(c) : EXIT_REFUSED);
}

static bool has_responded(const struct client *c, struct kit_addr server)
{
	unsigned int i;

	for (i = 0; i < c->responded; i++)
		if (kit_addr_equal(c->responders[i], server))
			return true;
	return false;
}

static void explain_delay(struct client *c)
{
	struct kit_addr servers[FILE_SERVERS_MAX];
	int count = kit_members(c->sock, servers, FILE_SERVERS_MAX);
	char host[GROUP_HOST_MAX + 1];
	char hosts[FILE_HOSTS_SIZE] = "";
	int i;

	if (kit_lacks_quorum(c->cmd->loop) || !count) {
		cmd_error(c->cmd, 0,
			  "waiting for a quorum; see 'gsockctl status'");
		return;
	}

	for (i = 0; i < count; i++)
		if (!c->waiting || !has_responded(c, servers[i]))
			file_list_host(hosts, host_of(c, servers[i], host));
	cmd_error(c->cmd, 0, "waiting for %s; see 'gsock file status' there",
		  hosts);
}

static bool is_idle(void *arg)
{
	struct client *c = arg;

	return c->connected && !c->waiting && !kit_backlog(c->sock, NULL);
}

/* Wait until the last message has been sent, and the last request has its responses. */
static void await_idle(struct client *c)
{
	kit_wait(c->cmd->loop, is_idle, c, PATIENCE_MS);
	if (is_idle(c))
		return;

	explain_delay(c);
	kit_wait(c->cmd->loop, is_idle, c, c->timeout_ms);
	if (!is_idle(c))
		exit(cmd_error(c->cmd, FILE_EXIT_UNKNOWN,
			       "the server has not responded; see 'gsock file "
			       "status'"));
}

/* Check the name of the file, and end the process if it is invalid. */
static void check_name(const struct cmd *cmd)
{
	const size_t max = GROUP_NAME_MAX - strlen(FILE_GROUP_PREFIX);
	const char *name = cmd->argv[0];
	const char *problem = parse_group(name);

	if (problem)
		exit(cmd_error(cmd, EXIT_USAGE, "the name '%s' %s", name,
			       problem));
	if (strlen(name) > max)
		exit(cmd_error(cmd, EXIT_USAGE,
			       "the name is longer than %zu characters", max));
}

static void connect_client(struct client *c, struct cmd *cmd)
{
	static const struct kit_sock_ops ops = {
		.connected = on_connected,
		.message = on_response,
		.reply = on_response,
		.closed = on_closed,
	};
	const struct kit_sock_config config = { .client = true };

	*c = (struct client){ .cmd = cmd, .timeout_ms = -1 };
	c->sock = file_socket(cmd, config, &ops, c);
	await_idle(c);
}

/* Send @message, and empty it. */
static void transmit(struct client *c, const struct kit_dest *dest,
		     struct wbuf *message)
{
	int err;

	check_message(message);
	err = kit_send(c->sock, dest, message->data, message->len);
	if (err)
		exit(cmd_error(c->cmd, EXIT_REFUSED,
			       "cannot send to the servers: %s; nothing has "
			       "changed",
			       strerror(-err)));
	message->len = 0;
	await_idle(c);
}

/* Like transmit(), to the server @to, or with NULL to all. Return the worst result. */
static enum file_result request(struct client *c, const struct kit_addr *to,
				struct wbuf *message)
{
	const struct kit_dest all = { .order = GROUP_ORDER_SAFE,
				      .query.id = 1 };
	const struct kit_dest one = { .order = GROUP_ORDER_FIFO, .to = to };

	c->waiting = true;
	c->missed = false;
	c->responded = 0;
	c->result = RESULT_NONE;
	transmit(c, to ? &one : &all, message);
	return c->result;
}

static bool never(void *arg)
{
	return false;
}

/* Pause before the attempt with this @number, and give the reason if there have been many. */
static void pause_before(struct client *c, unsigned int number)
{
	if (number == PATIENCE_MS / RETRY_MS)
		cmd_error(c->cmd, 0, "waiting: %s",
			  c->result ? c->text : "no copy is current");
	kit_wait(c->cmd->loop, never, NULL, RETRY_MS);
}

/* Print the version that a request has made, or its error. Return the exit status. */
static int conclude(const struct client *c)
{
	struct json_object *obj;

	if (c->result != RESULT_OK)
		return cmd_error(c->cmd, EXIT_REFUSED,
				 "%s; nothing has changed",
				 c->result ? c->text : "no copy is current");

	if (!c->cmd->json) {
		printf("version %" PRIu64 "\n", c->number);
		return EXIT_OK;
	}
	obj = json_object_new_object();
	json_add_num(obj, "version", c->number);
	json_line(obj);
	return EXIT_OK;
}

/* ---- put and write ---- */

static long check_source(const struct cmd *cmd, const char *name, long ret)
{
	if (ret < 0)
		exit(cmd_error(cmd, EXIT_REFUSED, "%s: %s", name,
			       strerror(errno)));
	return ret;
}

static const char *temporary_directory(void)
{
	const char *dir = getenv("TMPDIR");

	if (dir && *dir)
		return dir;

	/* Prefer a disk, since /tmp is often in memory. */
	return access("/var/tmp", W_OK) ? "/tmp" : "/var/tmp";
}

/* Copy the rest of @source to a temporary file, which takes its place. */
static void spool(const struct cmd *cmd, struct source *source)
{
	const char *dir = temporary_directory();
	int fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	static char data[FILE_CHUNK];
	uint64_t done = 0;
	ssize_t n;

	check_source(cmd, dir, fd);
	while ((n = read(source->fd, data, sizeof(data))) > 0) {
		check_source(cmd, dir, write_at(fd, data, n, done));
		done += n;
	}
	check_source(cmd, source->name, n);

	source->fd = fd;
	check_source(cmd, dir, fstat(fd, &source->st));
}

static void open_source(const struct cmd *cmd, const char *path,
			struct source *source)
{
	bool is_stream;

	*source = (struct source){ .name = "standard input" };
	if (strcmp(path, "-")) {
		source->name = path;
		source->fd = open(path, O_RDONLY | O_CLOEXEC);
		check_source(cmd, path, source->fd);
	}
	check_source(cmd, source->name, fstat(source->fd, &source->st));

	is_stream = !S_ISREG(source->st.st_mode) && strcmp(path, "/dev/null");

	/* A file in /proc claims to be empty. */
	if (S_ISREG(source->st.st_mode) && source->st.st_size)
		source->start =
			MIN(lseek(source->fd, 0, SEEK_CUR), source->st.st_size);
	else
		spool(cmd, source);

	if (is_stream && !source->st.st_size)
		exit(cmd_error(cmd, EXIT_REFUSED,
			       "%s is empty, as after a failed command, so "
			       "nothing has changed; if you mean no data, name "
			       "/dev/null as the source",
			       source->name));
}

static bool is_unchanged(const struct source *source)
{
	struct stat st;

	return !fstat(source->fd, &st) && st.st_size == source->st.st_size &&
	       mtime_of(&st) == mtime_of(&source->st);
}

static void send_data(struct client *c, const struct source *source,
		      const struct change *change, struct wbuf *message)
{
	const struct kit_dest all = { .order = GROUP_ORDER_SAFE };
	bool shown = cmd_opt(c->cmd, "progress") || isatty(STDERR_FILENO);
	uint64_t due = kit_now(c->cmd->loop) + PROGRESS_INTERVAL_MS;
	char progress[FILE_PROGRESS_SIZE];
	static char data[FILE_CHUNK];
	uint64_t size = change->size;
	uint64_t done;
	ssize_t n;

	for (done = 0; done < size; done += n) {
		ssize_t len = change_piece(change, done);

		n = pread(source->fd, data, len, source->start + done);
		if (check_source(c->cmd, source->name, n) != len)
			break;

		put_num(message, FILE_DATA, 1);
		put_num(message, done, 8);
		put_bytes(message, data, n);
		transmit(c, &all, message);

		if (shown && kit_now(c->cmd->loop) >= due) {
			cmd_error(c->cmd, 0, "sent %s",
				  file_progress(done + n, size, progress));
			due = kit_now(c->cmd->loop) + PROGRESS_INTERVAL_MS;
		}
	}

	if (done < size || !is_unchanged(source))
		exit(cmd_error(c->cmd, EXIT_REFUSED,
			       "%s was modified while it was read; nothing has "
			       "changed",
			       source->name));
}

/* Try to make @change. Return RESULT_OK, RESULT_RETRY or RESULT_FAILED. */
static enum file_result attempt(struct client *c, const struct change *change,
				const struct source *source)
{
	static struct wbuf message;
	unsigned int tries;

	for (tries = 1;; tries++) {
		put_num(&message, FILE_BEGIN, 1);
		put_num(&message, change->kind, 1);
		put_num(&message, change->offset, 8);
		put_num(&message, change->size, 8);
		if (request(c, NULL, &message) == RESULT_FAILED)
			return RESULT_FAILED;
		if (c->result == RESULT_OK)
			break;
		pause_before(c, tries);
	}

	send_data(c, source, change, &message);

	put_num(&message, FILE_PREPARE, 1);
	if (request(c, NULL, &message) == RESULT_FAILED)
		return RESULT_FAILED;

	/* A query does not wait for a server of which this node has yet to learn. */
	if (c->result != RESULT_OK || c->responded < c->members)
		return RESULT_RETRY;

	put_num(&message, FILE_COMMIT, 1);
	put_num(&message, c->number, 8);
	c->committing = true;
	if (request(c, NULL, &message) == RESULT_NONE ||
	    (c->result == RESULT_OK && c->missed))
		exit(report_unknown(c));
	c->committing = false;
	return c->result;
}

/* Make @change with the data of the file @path. */
static int run_change(struct cmd *cmd, struct change change, const char *path)
{
	unsigned int attempts = 1;
	struct source source;
	struct client c;

	check_name(cmd);
	open_source(cmd, path, &source);
	change.size = source.st.st_size - source.start;
	if (change.size > FILE_BYTES_MAX)
		return cmd_error(cmd, EXIT_REFUSED,
				 "%s is larger than 1 TiB: split it into "
				 "several shared files",
				 source.name);

	connect_client(&c, cmd);

	while (attempt(&c, &change, &source) == RESULT_RETRY) {
		if (attempts++ == ATTEMPTS_MAX)
			return cmd_error(
				cmd, EXIT_REFUSED,
				"the servers keep changing, so look for "
				"one that restarts; nothing has changed");
		cmd_error(cmd, 0, "the servers have changed; starting again");
	}
	return conclude(&c);
}

static int file_put(struct cmd *cmd)
{
	const struct change change = { .kind = CHANGE_REPLACE };

	return run_change(cmd, change, cmd->argv[1]);
}

static int file_write(struct cmd *cmd)
{
	struct change change = { .kind = CHANGE_WRITE };
	char errbuf[PARSE_ERR_MAX];
	const char *problem;

	problem =
		parse_size(cmd->argv[1], 0, INT64_MAX, &change.offset, errbuf);
	if (problem)
		return cmd_error(cmd, EXIT_USAGE, "the offset '%s' %s",
				 cmd->argv[1], problem);
	return run_change(cmd, change, cmd->argv[2]);
}

/* ---- init and force ---- */

/* Return the number of servers on this node, and store the address of one in @server. */
static int find_local(struct client *c, struct kit_addr *server)
{
	struct kit_addr servers[FILE_SERVERS_MAX];
	int count = kit_members(c->sock, servers, FILE_SERVERS_MAX);
	struct sockaddr_group self = {};
	int found = 0, i;

	gsock_self(kit_sock_fd(c->sock), &self);
	for (i = 0; i < count; i++) {
		if (servers[i].node == self.sgr_node) {
			*server = servers[i];
			found++;
		}
	}
	return found;
}

static int ask_local_server(struct cmd *cmd, enum file_message type)
{
	struct wbuf message = {};
	struct kit_addr server;
	unsigned int tries;
	struct client c;

	check_name(cmd);
	connect_client(&c, cmd);

	/* The request is no query, so nothing reports that the server has ended. */
	c.timeout_ms = ADMIN_TIMEOUT_MS;

	for (tries = 1;; tries++) {
		if (find_local(&c, &server) != 1)
			return cmd_error(
				cmd, EXIT_REFUSED,
				"this host must run exactly one server "
				"of the file; see 'gsock file serve'");
		put_num(&message, type, 1);
		if (request(&c, &server, &message) != RESULT_RETRY)
			return conclude(&c);
		pause_before(&c, tries);
	}
}

static int file_init(struct cmd *cmd)
{
	return ask_local_server(cmd, FILE_INIT);
}

static int file_force(struct cmd *cmd)
{
	int status = ask_local_server(cmd, FILE_FORCE);

	if (status != EXIT_OK)
		return status;

	/* To a server that was given up, its return looks like an ordinary restart. */
	return cmd_error(cmd, EXIT_OK,
			 "the absent copies are given up, but could still "
			 "serve old data and accept writes: move each, and its "
			 "directory .gsock, away before its server starts "
			 "again");
}

/* ---- serve ---- */

static int file_serve(struct cmd *cmd)
{
	const char *readers = cmd_opt(cmd, "readers") ?: "owner";
	mode_t mode;

	if (!strcmp(readers, "owner"))
		mode = 0600;
	else if (!strcmp(readers, "group"))
		mode = 0640;
	else if (!strcmp(readers, "all"))
		mode = 0644;
	else
		return cmd_error(cmd, EXIT_USAGE,
				 "--readers: '%s' is not owner, group or all",
				 readers);

	check_name(cmd);
	if (!*cmd->argv[1])
		return cmd_error(cmd, EXIT_USAGE, "the path is empty");
	file_run_server(cmd, mode);
}

static const struct opt serve_opts[] = {
	{ "readers", 0, "WHO",
	  "who may read the copy: owner (default), group or all" },
	{}
};

static const struct opt change_opts[] = {
	{ "progress", 0, NULL, "show the progress, even without a terminal" },
	{}
};

static const struct opt status_opts[] = {
	{ "watch", 'w', NULL, "print the status again at each change" }, {}
};

static const struct verb verbs[] = {
	{ "status", file_status, "PATH",
	  "Print the version of a copy, and whether it is current.", 1, 1,
	  status_opts },
	{ "serve", file_serve, "NAME PATH",
	  "Keep a copy of the shared file at PATH.", 2, 2, serve_opts },
	{ "init", file_init, "NAME", "Create the shared file, empty.", 1, 1 },
	{ "put", file_put, "NAME SOURCE",
	  "Replace the whole file with SOURCE; - is standard input.", 2, 2,
	  change_opts },
	{ "write", file_write, "NAME OFFSET SOURCE",
	  "Overwrite a range of the file with SOURCE.", 3, 3, change_opts },
	{ "force", file_force, "NAME",
	  "Continue from this host's copy, although another may be newer.", 1,
	  1, .destructive = true },
	{}
};

EXPERIMENT(file, verbs);
