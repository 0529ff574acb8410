// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * gsock-etcd: etcd's v3 API on top of a store; see gsock-etcd(8). The gateway has one
 * thread and no disk, and is an ordinary client of the store. Each folder uses only those
 * that follow it here:
 *
 *	net/		sockets, TLS, gRPC and HTTP/1.1
 *	api/		etcd's methods, in terms of the store's transactions and watches
 *	backend/	the store, whether it is available, and the other gateways
 *	rpc/		calls, statuses, and the two encodings of messages
 *	base/		options, the log, parties, and the accounting of memory
 *
 * OpenSSL 3 is under Apache-2.0, so this program links nothing that is GPL-2.0-only.
 */
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <unistd.h>
#include "backend/dev.h"
#include "backend/health.h"
#include "backend/members.h"
#include "backend/store.h"
#include "base/options.h"
#include "net/listener.h"
#include "net/server.h"
#include "net/tls.h"
#include "port/loop.h"

/* Descriptors besides --connections: listeners, spare handshakes, the store and its files. */
#define OTHER_DESCRIPTORS (OPTION_VALUES_MAX + SPARE_HANDSHAKES + 32)
/* How long the requests that are under way may delay the exit. */
#define DRAIN_MS 2000

static struct gsock_loop *loop;
static struct kit_watch signals;
static bool stopping;

static void signal_arrived(struct kit_watch *watch, uint32_t events)
{
	struct signalfd_siginfo info;

	if (read(watch->fd, &info, sizeof(info)) != sizeof(info))
		return;

	if (info.ssi_signo != SIGHUP)
		stopping = true;
	else if (options.cert && tls_load())
		log_line("the certificates were reloaded");
	else if (options.cert)
		log_line("the former certificates stay in use");
}

static void catch_signals(void)
{
	sigset_t set;

	/* Neither a closed connection nor a limit on the file size is to kill the process. */
	signal(SIGPIPE, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN);

	sigemptyset(&set);
	sigaddset(&set, SIGHUP);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGTERM);
	sigprocmask(SIG_BLOCK, &set, NULL);

	signals.fd = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
	signals.fn = signal_arrived;
	if (signals.fd < 0 || kit_watch(loop, &signals, EPOLLIN))
		die(EXIT_FAILURE, "cannot catch signals: %m");
}

/* Connections must not take the descriptors that are needed to reach the store. */
static void reserve_descriptors(void)
{
	rlim_t wanted = options.connections + OTHER_DESCRIPTORS;
	struct rlimit limit;

	getrlimit(RLIMIT_NOFILE, &limit);
	limit.rlim_cur = MIN(MAX(limit.rlim_cur, wanted), limit.rlim_max);
	setrlimit(RLIMIT_NOFILE, &limit);
	if (limit.rlim_cur >= wanted)
		return;

	options.connections =
		MAX(limit.rlim_cur, OTHER_DESCRIPTORS + 1) - OTHER_DESCRIPTORS;
	log_line("the limit on open files permits only %zu connections",
		 options.connections);
}

static void start(void)
{
	char *urls;

	reserve_descriptors();
	if (options.cert && !tls_load())
		exit(EXIT_USAGE);
	if (gsock_loop_new(&loop, NULL))
		die(EXIT_FAILURE, "cannot create the event loop");
	catch_signals();

	store_open(loop);
	listeners_open(loop);
	if (options.dev_dir)
		dev_start(loop);
	health_start(loop);
	server_start(loop);

	urls = listeners_urls();
	members_start(loop, urls);
	free(urls);
	listeners_log();
}

static void run(void)
{
	enum health before, now = HEALTH_UNKNOWN;

	while (!stopping) {
		gsock_loop_step(loop, rpc_any_yielded() ? 0 : -1);
		before = now;
		now = health_state();

		/* Clients that come during the start wait, instead of being refused. */
		if (before == HEALTH_UNKNOWN && now != HEALTH_UNKNOWN)
			listeners_accept();
		if (before == HEALTH_SERVING && now != HEALTH_SERVING)
			server_disconnect_all();
		server_run();
	}
}

/* Refuse new calls, but let the writes that have started end with a known outcome. */
static void drain(void)
{
	uint64_t deadline = kit_now(loop) + DRAIN_MS;

	listeners_close();
	members_stop();
	health_stop();

	/* The tick of the server ends each step. */
	while (!store_idle() && kit_now(loop) < deadline) {
		gsock_loop_step(loop, -1);
		server_run();
	}
}

static void stop(void)
{
	server_stop();
	store_close();
	if (options.dev_dir)
		dev_stop();
	tls_unload();
	gsock_loop_free(loop);
}

int main(int argc, char **argv)
{
	options_parse(argc, argv);
	start();
	run();
	drain();
	stop();
	return EXIT_SUCCESS;
}
