// SPDX-License-Identifier: GPL-2.0
/* gsock-corosync: the command line and the event loop; see gsock-corosync(8). */
#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <unistd.h>
#include "host/clock.h"
#include "host/files.h"
#include "host/server.h"
#include "host/socket.h"
#include "manager.h"

#define DEFAULT_FILE "/etc/corosync/corosync.conf"
#define EXIT_USAGE 2
/* Descriptors besides those of the server. */
#define OTHER_FDS 64

#define USAGE                                                    \
	"usage: gsock-corosync [-c FILE] [-t]\n"                 \
	"Serve the clients of Corosync on group sockets.\n\n"    \
	"  -c, --config FILE  read FILE, not " DEFAULT_FILE "\n" \
	"  -t, --test         only check the configuration\n"    \
	"  -v, --version      print the release\n"

enum { POLL_GROUP, POLL_SIGNALS, POLL_SERVER };

static struct {
	struct daemon daemon;
	struct server server;
	struct node node;
	struct group_socket socket;
	int signals;
	bool is_stopping;
} process;

/* ---- the process ---- */

static bool configure_log(const struct config *config)
{
	int err = log_configure(&config->log);

	if (err)
		log_error("cannot open %s: %s", config->log.file,
			  strerror(-err));
	return !err;
}

/* This comes before set_priority(), since the log needs no real-time priority. */
static bool start_log(const struct config *config)
{
	int err = log_start_thread();

	if (err)
		log_error("cannot start the log: %s", strerror(-err));
	return !err && configure_log(config);
}

/* Like Corosync, keep the normal priority if real-time priority is not permitted. */
static void set_priority(const struct config *config)
{
	struct sched_param param = {};
	int policy = SCHED_OTHER;

	if (config->realtime) {
		policy = SCHED_RR;
		param.sched_priority = sched_get_priority_max(policy);
	}
	if (sched_setscheduler(0, policy | SCHED_RESET_ON_FORK, &param))
		log_warning("cannot get real-time priority: %s",
			    strerror(errno));
	if (config->nice && setpriority(PRIO_PROCESS, 0, config->nice))
		log_warning("cannot set the priority: %s", strerror(errno));
}

/*
 * The daemon must not wait for a disk. But memory is locked only if there is no limit
 * for that, since an allocation beyond the limit would fail.
 */
static void reserve_resources(void)
{
	struct rlimit limit = { RLIM_INFINITY, RLIM_INFINITY };

	if (setrlimit(RLIMIT_MEMLOCK, &limit) ||
	    mlockall(MCL_CURRENT | MCL_FUTURE))
		log_warning("cannot lock the memory: %s", strerror(errno));

	getrlimit(RLIMIT_NOFILE, &limit);
	limit.rlim_cur = MAX(limit.rlim_cur, SERVER_FDS_MAX + OTHER_FDS);
	limit.rlim_cur = MIN(limit.rlim_cur, limit.rlim_max);
	setrlimit(RLIMIT_NOFILE, &limit);
}

static bool catch_signals(void)
{
	sigset_t set;

	signal(SIGPIPE, SIG_IGN);
	signal(SIGCHLD, SIG_DFL);
	sigemptyset(&set);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGTERM);
	sigprocmask(SIG_BLOCK, &set, NULL);

	process.signals = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
	if (process.signals < 0)
		log_error("cannot catch signals: %s", strerror(errno));
	return process.signals >= 0;
}

/* The first signal waits for the messages that are queued, and the second does not. */
static void read_signal(void)
{
	struct signalfd_siginfo info;

	if (read(process.signals, &info, sizeof(info)) < 0)
		return;

	if (process.is_stopping)
		process.daemon.state = DAEMON_STOPPED;
	else
		daemon_stop(&process.daemon);
	process.is_stopping = true;
}

/* ---- the services' host ---- */

static bool may_replace(const struct config *old, const struct config *new)
{
	if (old->self->id == new->self->id &&
	    !strcmp(old->cluster, new->cluster) &&
	    old->encrypted == new->encrypted)
		return true;

	log_error("a reload cannot change the own nodeid, the cluster_name or "
		  "whether to encrypt; that takes a restart");
	return false;
}

static struct config *reload(struct daemon *daemon)
{
	struct config *config = load_config(daemon->config->file);

	if (config && may_replace(daemon->config, config) &&
	    daemon_may_reload(daemon, config) &&
	    node_reload(&process.node, config)) {
		configure_log(config);
		set_priority(config);
		config_log_ignored(config);
		return config;
	}

	log_error("the configuration was not reloaded");
	if (config)
		config_free(config);
	return NULL;
}

static void get_links(struct daemon *daemon, const struct config_node *node,
		      struct link_status status[CONFIG_LINKS_MAX])
{
	node_get_links(&process.node, node, status);
}

static bool get_peers(struct daemon *daemon,
		      struct peer_status status[CONFIG_NODES_MAX])
{
	return node_get_peers(&process.node, daemon->config, status);
}

static bool get_record(struct daemon *daemon, struct kernel_record *record)
{
	return node_get_record(&process.node, record);
}

static void change_record(struct daemon *daemon,
			  const struct kernel_record *record)
{
	node_change_record(&process.node, daemon->config, record);
}

static bool force_record(struct daemon *daemon,
			 const struct kernel_record *record)
{
	return node_force_record(&process.node, daemon->config, record);
}

static struct daemon_host host = {
	.respond = server_respond,
	.notify = server_notify,
	.disconnect = server_disconnect,
	.reload = reload,
	.get_links = get_links,
	.get_peers = get_peers,
	.change_record = change_record,
	.force_record = force_record,
};

/* ---- the event loop ---- */

/* Wait until there is work, and leave the events in @fds. */
static void wait_for_work(struct pollfd *fds)
{
	int64_t deadline = daemon_deadline(&process.daemon);
	unsigned int n = POLL_SERVER;
	int64_t timeout_ms;

	fds[POLL_GROUP] = (struct pollfd){ process.socket.fd, POLLIN };
	if (process.daemon.ring.awaits_output)
		fds[POLL_GROUP].events |= POLLOUT;
	fds[POLL_SIGNALS] = (struct pollfd){ process.signals, POLLIN };
	n += server_poll_fds(&process.server, fds + n, &deadline);

	/* A negative timeout would mean no limit. */
	timeout_ms = deadline - now_ms();
	if (timeout_ms < 0)
		timeout_ms = 0;
	poll(fds, n, MIN(timeout_ms, INT_MAX));
}

static void run(void)
{
	static struct pollfd fds[POLL_SERVER + SERVER_FDS_MAX];
	struct daemon *daemon = &process.daemon;
	int64_t now;

	while (daemon->state == DAEMON_RUNNING) {
		wait_for_work(fds);
		now = now_ms();

		if (fds[POLL_SIGNALS].revents)
			read_signal();
		server_run(&process.server, fds + POLL_SERVER, now);
		if (fds[POLL_GROUP].revents || now >= daemon_deadline(daemon))
			daemon_run(daemon, now_ms());
		server_flush(&process.server);
	}
}

/* Run the daemon, which takes over @config, and return the exit status. */
static int serve(struct config *config)
{
	/* The sockets come first: they keep a second daemon away from the kernel's node. */
	if (!catch_signals() || !server_start(&process.server, &process.daemon))
		return EXIT_FAILURE;
	if (!node_start(&process.node, config) ||
	    group_socket_init(&process.socket, &process.node)) {
		node_stop(&process.node);
		return EXIT_FAILURE;
	}

	if (process.node.is_derived)
		host.get_record = get_record;

	set_priority(config);
	reserve_resources();
	daemon_init(&process.daemon, &host, &process.socket.ops, config);
	manager_report("READY=1");
	run();

	/* The clients learn of the end before the other nodes can exclude this one. */
	server_disconnect_all(&process.server);
	group_socket_free(&process.socket);
	node_stop(&process.node);
	server_stop(&process.server);
	daemon_free(&process.daemon);
	log_notice("exiting");
	return process.daemon.state == DAEMON_STOPPED ? EXIT_SUCCESS :
							EXIT_FAILURE;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "config", required_argument, NULL, 'c' },
		{ "test", no_argument, NULL, 't' },
		{ "version", no_argument, NULL, 'v' },
		{ "help", no_argument, NULL, 'h' },
		{},
	};
	const char *file = DEFAULT_FILE;
	struct config *config;
	bool only_test = false;
	int option;

	while ((option = getopt_long(argc, argv, "c:tvh", options, NULL)) > 0) {
		switch (option) {
		case 'c':
			file = optarg;
			break;
		case 't':
			only_test = true;
			break;
		case 'v':
			puts("gsock-corosync " VERSION);
			return EXIT_SUCCESS;
		case 'h':
			fputs(USAGE, stdout);
			return EXIT_SUCCESS;
		default:
			fputs(USAGE, stderr);
			return EXIT_USAGE;
		}
	}
	if (optind < argc) {
		fputs(USAGE, stderr);
		return EXIT_USAGE;
	}

	config = load_config(file);
	if (!config || (!only_test && !start_log(config)))
		return EXIT_USAGE;
	config_log_ignored(config);
	if (!only_test)
		return serve(config);

	config_free(config);
	return EXIT_SUCCESS;
}
