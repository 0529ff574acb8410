// SPDX-License-Identifier: GPL-2.0
/*
 * System call fuzzer: fuzz_syscalls SEED ROUNDS MS MODULE
 *
 * Each round is a process that forms a cluster of three nodes, as root or, for
 * odd seeds, as an unprivileged user in a user namespace. For MS milliseconds
 * its threads make random calls: on group sockets, to netlink and sysfs, with
 * splice(), in containers, and in nested user namespaces. Then the module is
 * unloaded under traffic and reloaded from the file MODULE, while the calls continue.
 * Every third round starts with a key.
 *
 * The oracle is the kernel log, which must stay clean (vmrun.sh checks it). The
 * program itself fails if a cluster does not form, a process does not exit, or
 * the module cannot be unloaded. Round n uses the seed SEED + n. A seed
 * determines each thread's choices, but not the interleaving.
 */
#define _GNU_SOURCE
#include <err.h>
#include <glob.h>
#include <pthread.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>

/* UAPI structures are initialized by position, and omitted fields are 0. */
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"
#include "fuzz_network.h"
#include "fuzz_socket.h"
#include "confined.h"

NEEDS_GUEST("it fuzzes the kernel")

#define THREADS 4
#define NOBODY	65534

static bool call_sysfs(void);
static bool call_sysctl(void);
static bool call_child(void);
static bool call_contained(void);
static bool call_container(void);

static const struct action actions[] = {
	{ "send", 3000, call_send },
	{ "receive", 2500, call_receive },
	{ "splice", 500, call_splice },
	{ "get", 500, call_get },
	{ "set", 400, call_set },
	{ "poll", 200, call_poll },
	{ "accept", 400, call_accept },
	{ "join", 400, call_join },
	{ "contained", 100, call_contained },
	{ "hold", 150, call_hold },
	{ "bind", 30, call_bind },
	{ "leave", 30, call_leave },
	{ "query", 200, call_query, UNLOADED },
	{ "monitor", 300, call_monitor },
	{ "configure", 60, call_configure, UNLOADED | DISRUPTS },
	{ "record", 30, call_record, UNLOADED | DISRUPTS },
	{ "access", 60, call_access, UNLOADED },
	{ "attach", 60, call_attach, UNLOADED },
	{ "container", 2, call_container, UNLOADED },
	{ "rekey", 100, call_rekey, UNLOADED },
	{ "sysfs", 20, call_sysfs, UNLOADED },
	{ "sysctl", 10, call_sysctl, UNLOADED | DISRUPTS },
	{ "scribble", 200, call_scribble, DISRUPTS },
	{ "move", 300, call_move, UNLOADED },
	{ "link", 5, call_link, UNLOADED | DISRUPTS },
	{ "repair", 10, call_repair, UNLOADED },
	{ "child", 5, call_child, UNLOADED },
	{ "replace", 1, call_replace, UNLOADED | DISRUPTS },
};

enum phase { FORMING, CALLING, UNLOADING, RELOADED };

/* Shared between the supervisor and the round's process. The statistics are racy. */
static volatile struct {
	enum phase phase;
	unsigned long tried[ARRAY_SIZE(actions)], accepted[ARRAY_SIZE(actions)];
	unsigned long spliced;
} *shared;

static unsigned int seed;
/* Only one in this many of the DISRUPTS actions is run; chosen per round. */
static unsigned int disrupt_every;

static bool unprivileged(void)
{
	return seed & 1;
}

/* ---- further actions ---- */

/* Read a sysfs file of the first node, which may be removed concurrently. */
static bool call_sysfs(void)
{
	static const char *const dirs[] = { "node", "node/nodes", "node/record",
					    "node/host*", "group*" };
	char pattern[64];
	bool ok = false;
	glob_t files;

	snprintf(pattern, sizeof(pattern), "/sys/class/group/%s/*",
		 dirs[below(ARRAY_SIZE(dirs))]);
	if (!glob(pattern, GLOB_NOSORT, NULL, &files)) {
		int fd = open(files.gl_pathv[below(files.gl_pathc)], O_RDONLY);

		usleep(below(1000));
		ok = read(fd, area, 4096) > 0;
		close(fd);
	}
	globfree(&files);
	return ok;
}

static bool call_sysctl(void)
{
	static const char *const names[] = { "members", "user_members", "user_groups",
					     "user_kbytes" };
	char path[64], value[16];

	snprintf(path, sizeof(path), "/proc/sys/net/group/max_%s", names[below(4)]);
	snprintf(value, sizeof(value), "%ld", ONE_OF(2, 500, 4000, 60000));
	return !put_file(path, value);
}

/*
 * Replace the namespace of a container, and try to attach it to some node. The old one
 * ends with its last socket.
 */
static bool create_container(int which)
{
	if (unshare(CLONE_NEWNET) ||
	    !move_fd(open("/proc/thread-self/ns/net", O_RDONLY), FD_CONTAINER + which) ||
	    !call_move())
		return false;

	request_container(GSOCK_CMD_CONTAINER_DETACH, which);
	request_container(GSOCK_CMD_CONTAINER_ATTACH, which);
	return true;
}

static bool call_container(void)
{
	return create_container(below(CONTAINERS));
}

/* Join or connect from a container. Unless it is attached, its node refuses that. */
static bool call_contained(void)
{
	bool ok;

	if (setns(FD_CONTAINER + below(CONTAINERS), CLONE_NEWNET))
		return false;

	ok = call_join();
	call_query();
	return call_move() && ok;
}

static bool enter_user_namespace(void)
{
	char uid_map[32], gid_map[32];

	snprintf(uid_map, sizeof(uid_map), "0 %u 1", geteuid());
	snprintf(gid_map, sizeof(gid_map), "0 %u 1", getegid());
	/* Changing the UID has made root the owner of /proc/self; undo that. */
	return !prctl(PR_SET_DUMPABLE, 1) && !unshare(CLONE_NEWUSER) &&
	       !put_file("/proc/self/setgroups", "deny") &&
	       !put_file("/proc/self/uid_map", uid_map) &&
	       !put_file("/proc/self/gid_map", gid_map);
}

/*
 * Fork a child that uses the inherited sockets from its own user namespace,
 * where it may also have a node with a bearer. It is killed, or exits with its
 * sockets open.
 */
static bool call_child(void)
{
	static bool (*const calls[])(void) = { call_send, call_receive, call_get, call_set,
					       call_join, call_query, call_monitor,
					       call_configure };
	pid_t pid = fork();
	int n, status = -1;

	if (!pid) {
		long us = 1 + below(100000 * time_scale());
		struct itimerval life = { .it_value = { us / 1000000, us % 1000000 } };

		signal(SIGALRM, SIG_DFL);
		if (setitimer(ITIMER_REAL, &life, NULL))
			err(1, "setitimer");
		if (!one_in(4))
			enter_user_namespace();
		if (one_in(3) && !unshare(CLONE_NEWNET))
			configure_node(0);
		for (n = below(40); n; n--)
			calls[below(ARRAY_SIZE(calls))]();
		_exit(0);
	}
	while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return !status;
}

/* ---- the threads of a round ---- */

static unsigned int choose(void)
{
	unsigned int i, sum = 0, at;

	for (i = 0; i < ARRAY_SIZE(actions); i++)
		sum += actions[i].weight;
	for (i = 0, at = below(sum); at >= actions[i].weight; i++)
		at -= actions[i].weight;
	return i;
}

/*
 * Run @action, occasionally as another user or with an allocation failure. The
 * kernel prints a call trace for some such failures, so the guest needs
 * VMSCARCE=1.
 */
static bool run_action(const struct action *action, int fail_nth)
{
	bool other = !unprivileged() && one_in(8), ok;
	/*
	 * The rare actions set up namespaces, where an allocation failure
	 * causes a warning.
	 */
	bool fail = fail_nth >= 0 && action->weight >= 30 && one_in(30);

	/* Use the raw system call: libc would change the UID of all threads. */
	if (other)
		syscall(SYS_setresuid, -1, 1 + below(2), -1);
	if (fail)
		dprintf(fail_nth, "%u", 1 + below(ONE_OF(3, 20)));
	ok = action->run();
	if (fail)
		dprintf(fail_nth, "0");
	if (other)
		syscall(SYS_setresuid, -1, 0, -1);
	return ok;
}

static void *caller(void *number)
{
	int fail_nth = getenv("RANDOM_NO_FAULTS") ? -1 :
		       open("/proc/thread-self/fail-nth", O_WRONLY);

	random_seed(seed, (long)number);
	for (;;) {
		unsigned int i = choose();

		if (actions[i].flags & DISRUPTS && !one_in(disrupt_every))
			continue;
		if (shared->phase == CALLING) {
			shared->tried[i]++;
			if (run_action(&actions[i], fail_nth))
				shared->accepted[i]++;
		} else {
			if (actions[i].flags & UNLOADED)
				run_action(&actions[i], fail_nth);
			usleep(1000 * time_scale());
		}
		/*
		 * Sleep, so that on a single CPU the wakeup preempts another
		 * thread's call.
		 */
		if (one_in(4))
			usleep(below(500 * time_scale()));
	}
	return NULL;
}

static void *relay(void *unused)
{
	struct pollfd p[NODES * NODES];
	int i, pipe_fd[2];

	random_seed(seed, THREADS + 1);
	if (pipe2(pipe_fd, O_NONBLOCK))
		err(1, "pipe");
	for (i = 0; i < ARRAY_SIZE(p); i++)
		p[i] = (struct pollfd){ FD_WIRE + i, POLLIN };
	for (;;) {
		poll(p, ARRAY_SIZE(p), 10);
		for (i = 0; i < ARRAY_SIZE(p); i++)
			if (p[i].revents && relay_one(i / NODES, i % NODES, pipe_fd))
				shared->spliced++;
	}
	return NULL;
}

/* Print the state of every node, then exit: step @what has failed on @node. */
static void fail_formation(const char *what, int node)
{
	int i, error = errno;

	for (i = 0; i < NODES; i++)
		if (!enter_node(i) ||
		    system("for o in node peer group counters; do gsockctl -d $o show; done >&2"))
			warnx("cannot show node %d", i);
	errno = error;
	err(1, "seed %u: %s on node %d", seed, what, node);
}

/* Join on every node, and wait until a message from the last node reaches the first. */
static void await_cluster(void)
{
	char text[8];
	int i;

	for (i = 0; i < 2 * NODES; i++)
		if (!enter_node(i % NODES) || !move_fd(join("a"), FD_SOCKET + i))
			fail_formation("join", i % NODES);
	if (send(FD_SOCKET + i - 1, "formed", 6, 0) != 6 ||
	    next(FD_SOCKET, text, sizeof(text), NULL) != 6)
		fail_formation("first message", 0);
}

static void create_cluster(void)
{
	pthread_t thread;
	int node;

	if (unprivileged() && (setgid(NOBODY) || setuid(NOBODY) || !enter_user_namespace()))
		err(1, "user namespace");
	over_ipv6 = one_in(3);
	keyed = seed % 3 == 0;
	for (node = 0; node < NODES; node++)
		if (!create_node(node))
			errx(1, "seed %u: cannot configure node %d", seed, node);
	for (node = 0; node < CONTAINERS; node++)
		if (!create_container(node))
			err(1, "seed %u: container", seed);
	if (!create_veth() || !enter_node(0) || unshare(CLONE_NEWNS) ||
	    mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) ||
	    mount("sysfs", "/sys", "sysfs", 0, NULL))
		err(1, "seed %u: veth pair or sysfs", seed);
	/*
	 * Delay this node's datagrams, so that some are queued when the module
	 * is unloaded.
	 */
	if (seed & 2 && system("/usr/bin/tc qdisc add dev lo root netem delay 10ms 5ms"))
		errx(1, "seed %u: netem", seed);
	pthread_create(&thread, NULL, relay, NULL);
	await_cluster();
}

static void interrupt(int sig)
{
}

/* Run the process of one round, until it is killed. */
static void run_round(void)
{
	struct sigaction no_restart = { .sa_handler = interrupt };
	pthread_t thread[THREADS];
	long i;

	random_seed(seed, 0);
	create_cluster();
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	lose_every = ONE_OF(0, 0, 100, 10);
	disrupt_every = ONE_OF(1, 10, 100, 1000);
	corrupt_every = disrupt_every == 1 ? ONE_OF(0, 30) : 0;
	sigaction(SIGALRM, &no_restart, NULL);
	signal(SIGPIPE, SIG_IGN);
	signal(SIGIO, SIG_IGN);
	for (i = 0; i < THREADS; i++)
		pthread_create(&thread[i], NULL, caller, (void *)(i + 1));
	shared->phase = CALLING;
	for (;;) {
		usleep(2000 * time_scale());
		/* Interrupt blocking calls. */
		pthread_kill(thread[below(THREADS)], SIGALRM);
		if (shared->phase == UNLOADING)
			close_range(FD_SOCKET, FD_NETNS - 1, 0);
		if (shared->phase != RELOADED)
			continue;
		for (i = 0; i < NODES; i++)
			if (enter_node(i))
				configure_node(i);
		shared->phase = CALLING;
	}
}

/* ---- the supervisor ---- */

/* Wait until @cond is true. On timeout, exit with the message @what. */
#define AWAIT(cond, what)							\
	do {									\
		uint64_t end = now_ms() + 3 * DEADLINE_MS;			\
										\
		while (!(cond)) {						\
			if (now_ms() > end)					\
				errx(1, "seed %u: %s", seed, what);		\
			usleep(1000 * time_scale());				\
		}								\
	} while (0)

/* Return true if netem holds no packet on the first node of the round's process @pid. */
static bool netem_empty(pid_t pid)
{
	char command[160];

	snprintf(command, sizeof(command),
		 "q=$(/bin/nsenter -n/proc/%d/fd/%d /usr/bin/tc -s qdisc show dev lo) && "
		 "! echo $q | grep -q 'backlog [1-9]'", pid, FD_NETNS);
	return !system(command);
}

static void reload(pid_t pid, const char *module)
{
	int fd = open(module, O_RDONLY);

	shared->phase = UNLOADING;
	AWAIT(!syscall(SYS_delete_module, "gsock", O_NONBLOCK), "cannot unload the module");
	/* Packets that have outlived the module must be freed while it is absent. */
	AWAIT(!(seed & 2) || netem_empty(pid), "netem does not drain");
	if (syscall(SYS_finit_module, fd, "", 0))
		err(1, "seed %u: %s", seed, module);
	close(fd);
	put_file("/proc/sys/net/group/userns_sockets", "1");
	put_file("/proc/sys/net/group/userns_bearers", "1");
	shared->phase = RELOADED;
}

/* Exit if the round's process @pid has ended, which only the supervisor may cause. */
static void require_alive(pid_t pid)
{
	int status;

	if (waitpid(pid, &status, WNOHANG))
		errx(1, "seed %u: the process exited early, status %#x", seed, status);
}

static void supervise(unsigned int ms, const char *module)
{
	int status;
	pid_t pid;

	shared->phase = FORMING;
	pid = fork();
	if (pid < 0)
		err(1, "fork");
	if (!pid) {
		setpgid(0, 0);
		run_round();
	}
	AWAIT(shared->phase == CALLING || waitpid(pid, NULL, WNOHANG), "no cluster forms");
	if (shared->phase != CALLING)
		exit(1);
	usleep(ms * 900);
	require_alive(pid);
	reload(pid, module);
	usleep(ms * 100);
	kill(-pid, SIGKILL);
	AWAIT(waitpid(pid, &status, WNOHANG), "the process does not exit");
	if (!WIFSIGNALED(status) || WTERMSIG(status) != SIGKILL)
		errx(1, "seed %u: the process exited early, status %#x", seed, status);
}

int main(int argc, char **argv)
{
	unsigned int i, rounds;

	if (argc != 5)
		errx(2, "usage: fuzz_syscalls SEED ROUNDS MS MODULE");
	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE,
		      MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	area = mmap(NULL, AREA_SIZE + 4096, PROT_READ | PROT_WRITE,
		    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (shared == MAP_FAILED || area == MAP_FAILED ||
	    mprotect(area + AREA_SIZE, 4096, PROT_NONE))
		err(1, "mmap");
	/* Configure failslab for /proc/thread-self/fail-nth, if the kernel has it. */
	put_file("/sys/kernel/debug/failslab/verbose", "0");
	put_file("/sys/kernel/debug/failslab/ignore-gfp-wait", "N");
	seed = atoi(argv[1]);
	for (rounds = atoi(argv[2]); rounds; rounds--, seed++) {
		char text[64];

		snprintf(text, sizeof(text), "fuzz_syscalls: seed %u\n", seed);
		put_file("/dev/kmsg", text);
		supervise(atoi(argv[3]), argv[4]);
	}
	for (i = 0; i < ARRAY_SIZE(actions); i++)
		printf("# %-10s %9lu calls, %9lu accepted\n", actions[i].name,
		       shared->tried[i], shared->accepted[i]);
	printf("# %lu datagrams relayed by splice()\n", shared->spliced);
	return !shared->spliced;
}
