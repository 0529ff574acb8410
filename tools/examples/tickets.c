// SPDX-License-Identifier: MIT
/*
 * A durable counter that never gives out a number twice, whatever crashes.
 *
 *	cc tickets.c -o tickets $(pkg-config --cflags --libs gsock-store)
 *	./tickets serve DIR [NAME]		on each of the hosts a, b and c
 *	gsock store init tickets a,b,c	once
 *	./tickets take				on any node: print the next number
 *	./tickets last				print the last number
 *
 * Its user needs a rule in /etc/gsock.conf: access add store:tickets owner user USER
 *
 * The program keeps its state in memory, and says how to change, read, save and load it.
 * The library does the rest; see gsock-replica(3). `gsock store status tickets` works.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <gsock/replica.h>

static struct gsock_loop *loop;
static struct gsock_replica *replica;
static unsigned long long last;

static int query(void *arg, const void *data, size_t len, const void **result,
		 size_t *result_len)
{
	static char text[24];

	(void)arg, (void)data, (void)len;
	*result_len = sprintf(text, "%llu", last);
	*result = text;
	return 0;
}

/* There is only one command, so its bytes do not matter. */
static int apply(void *arg, uint64_t index, const void *data, size_t len,
		 const void **result, size_t *result_len)
{
	(void)index;
	last++;
	return query(arg, data, len, result, result_len);
}

static int save(void *arg, FILE *out)
{
	(void)arg;
	return fprintf(out, "%llu\n", last) < 0 ? -EIO : 0;
}

static int load(void *arg, FILE *in)
{
	(void)arg;
	return fscanf(in, "%llu", &last) == 1 ? 0 : -EINVAL;
}

static int fail(void)
{
	fprintf(stderr, "tickets: %s\n", gsock_loop_error(loop));
	return 1;
}

static void changed(void *arg, int error)
{
	const char *errmsg = gsock_replica_errmsg(replica);

	(void)arg;
	if (error)
		exit(fail());
	fprintf(stderr, "tickets: %s\n", *errmsg ? errmsg : "serving");
}

static int serve(const char *dir, const char *name)
{
	const struct gsock_replica_config config = {
		.size = sizeof(config),
		.store = "tickets",
		.dir = dir,
		.name = name,
	};
	const struct gsock_replica_ops ops = {
		.size = sizeof(ops),
		.apply = apply,
		.query = query,
		.save = save,
		.load = load,
		.changed = changed,
	};

	if (gsock_replica_new(loop, &config, &ops, NULL, &replica))
		return fail();
	/* Any signal may end the process: what was acknowledged is on the disk. */
	for (;;)
		gsock_loop_step(loop, -1);
}

static int call(unsigned int flags)
{
	struct gsock_client *client;
	void *result;
	size_t len;

	if (gsock_client_new(loop, "tickets", &client) ||
	    gsock_call(client, "", 0, flags, 10000, &result, &len))
		return fail();
	puts(result);
	free(result);
	gsock_client_free(client);
	return 0;
}

int main(int argc, char **argv)
{
	if (gsock_loop_new(&loop, NULL))
		return 1;
	if (argc >= 3 && !strcmp(argv[1], "serve"))
		return serve(argv[2], argv[3]);
	if (argc == 2 && !strcmp(argv[1], "take"))
		return call(0);
	if (argc == 2 && !strcmp(argv[1], "last"))
		return call(GSOCK_CALL_READ);
	fputs("usage: tickets serve DIR [NAME] | take | last\n", stderr);
	return 2;
}
