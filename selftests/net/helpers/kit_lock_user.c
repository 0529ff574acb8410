// SPDX-License-Identifier: GPL-2.0
/*
 * kit_lock_user hold NAME TOLERANCE_MS STOP_MS FILE: take the lock, and append the token to FILE
 * every 20 ms until gsock_lock_deadline(). A child does the writing, so it goes on until the
 * last deadline if this process is killed. SIGTERM releases the lock.
 *
 * kit_lock_user queue NAME N DIR: N processes take the lock once each; the holder creates DIR.
 *
 * kit_lock_user many N: hold N different locks at once, and check that none has been lost.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <gsock/lock.h>

#define TICK_MS 20

static struct gsock_loop *loop;
static volatile sig_atomic_t stopping;

static void stop(int sig)
{
	stopping = 1;
}

static uint64_t now_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_BOOTTIME, &t);
	return t.tv_sec * 1000ULL + t.tv_nsec / 1000000;
}

static struct gsock_lock *take(const char *name, int tolerance_ms, int stop_ms)
{
	struct gsock_lock_spec spec =
		GSOCK_INIT(spec, .name = name, .count = 1,
			   .tolerance_ms = tolerance_ms, .stop_ms = stop_ms);
	struct gsock_lock *lock;

	if (!loop && gsock_loop_new(&loop, NULL))
		exit(2);
	if (gsock_lock_request(loop, &spec, 1, -1, NULL, NULL, &lock) ||
	    gsock_lock_wait(lock, -1)) {
		puts(gsock_loop_error(loop));
		exit(1);
	}
	return lock;
}

static void write_until(const volatile uint64_t *deadline, const char *token,
			const char *path)
{
	FILE *f;

	/* The writer must not keep the lock's socket open. */
	closefrom(3);
	f = fopen(path, "a");
	while (now_ms() < *deadline) {
		fprintf(f, "%s\n", token);
		fflush(f);
		usleep(TICK_MS * 1000);
	}
	_exit(0);
}

static int hold(char **argv)
{
	struct gsock_lock *lock = take(argv[0], atoi(argv[1]), atoi(argv[2]));
	uint64_t *deadline = mmap(NULL, sizeof(*deadline), PROT_READ | PROT_WRITE,
				  MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	int state;

	*deadline = gsock_lock_deadline(lock);
	if (!fork())
		write_until(deadline, gsock_lock_token(lock, 0), argv[3]);
	signal(SIGTERM, stop);
	puts("held");

	do {
		gsock_loop_step(loop, TICK_MS);
		state = gsock_lock_state(lock);
		*deadline = stopping ? 0 : gsock_lock_deadline(lock);
	} while (!state && *deadline);

	if (state)
		puts(gsock_loop_error(loop));
	wait(NULL);
	gsock_lock_release(lock);
	return state ? 1 : 0;
}

static int queue(char **argv)
{
	int status, failed = 0;

	for (int i = 0; i < atoi(argv[1]); i++) {
		if (fork())
			continue;
		take(argv[0], 0, 0);
		return mkdir(argv[2], 0700) || usleep(500) || rmdir(argv[2]);
	}

	while (wait(&status) > 0)
		failed |= status;
	return failed ? 1 : 0;
}

static int many(int count)
{
	struct gsock_lock *locks[count];
	char name[32];

	for (int i = 0; i < count; i++) {
		snprintf(name, sizeof(name), "row-%d", i);
		locks[i] = take(name, 0, 0);
	}

	for (int i = 0; i < count; i++) {
		if (gsock_lock_state(locks[i]))
			return 1;
	}
	return 0;
}

int main(int argc, char **argv)
{
	setlinebuf(stdout);
	if (argc == 6 && !strcmp(argv[1], "hold"))
		return hold(argv + 2);
	if (argc == 5 && !strcmp(argv[1], "queue"))
		return queue(argv + 2);
	if (argc == 3 && !strcmp(argv[1], "many"))
		return many(atoi(argv[2]));
	return 2;
}
