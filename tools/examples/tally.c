// SPDX-License-Identifier: MIT
/*
 * A counter on three hosts that is right although one replica lies; see gsock-vote(3).
 *
 *	cc tally.c -o tally $(pkg-config --cflags --libs gsock-experimental)
 *	./tally serve [lie]		on each of the hosts
 *	./tally init			once, as root or as the owner of the group
 *	./tally add NUMBER		on any node: print the new total
 *
 * If fewer than two replicas have kept the total, the owner decides how to go on:
 *
 *	./tally init HOST		with the total of that host
 *	./tally init --discard		from 0
 */
#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <gsock/vote.h>

#define TIMEOUT_MS 10000
#define DIGITS_MAX 9
/* The exit status if the number may or may not have been added. */
#define EXIT_UNKNOWN 3

static const struct gsock_vote_config config = {
	.size = sizeof(config),
	.name = "tally",
	.faults = 1,
};

static struct gsock_loop *loop;
static struct gsock_vote_replica *replica;
static unsigned long long total;
static bool lies;

static int fail(int err)
{
	fprintf(stderr, "tally: %s\n", gsock_loop_error(loop));
	return err == -ETIMEDOUT ? EXIT_UNKNOWN : 1;
}

/* Parse the @len bytes of @text, which need not end with a null byte. */
static bool parse(const char *text, size_t len, unsigned int *number)
{
	if (!len || len > DIGITS_MAX)
		return false;

	*number = 0;
	for (size_t i = 0; i < len; i++) {
		if (text[i] < '0' || text[i] > '9')
			return false;
		*number = 10 * *number + (text[i] - '0');
	}
	return true;
}

/* ---- the replica ---- */

static int apply(void *arg, const void *request, size_t len,
		 const void **answer, size_t *answer_len)
{
	static char text[24];
	unsigned int number;

	(void)arg;
	if (parse(request, len, &number)) {
		total += number;
		sprintf(text, "%llu", lies ? 666 : total);
	} else {
		strcpy(text, "invalid");
	}

	*answer = text;
	*answer_len = strlen(text);
	return 0;
}

static int save(void *arg, FILE *out)
{
	(void)arg;
	return fprintf(out, "%llu\n", total) < 0 ? -EIO : 0;
}

static int load(void *arg, FILE *in)
{
	(void)arg;
	return fscanf(in, "%llu", &total) == 1 ? 0 : -EINVAL;
}

static void changed(void *arg, int error)
{
	const char *errmsg = gsock_vote_errmsg(replica);

	(void)arg;
	if (error)
		exit(fail(error));
	fprintf(stderr, "tally: %s\n", *errmsg ? errmsg : "serving");
}

static int serve(void)
{
	const struct gsock_vote_ops ops = {
		.size = sizeof(ops),
		.apply = apply,
		.save = save,
		.load = load,
		.changed = changed,
	};
	int err = gsock_vote_replica_new(loop, &config, &ops, NULL, &replica);

	while (!err)
		err = gsock_loop_step(loop, -1);
	return fail(err);
}

/* ---- the client ---- */

static int add(struct gsock_vote_client *client, const char *number)
{
	static const char *const verdicts[] = {
		[GSOCK_VOTE_DISSENTED] = "dissents",
		[GSOCK_VOTE_UNCONFIRMED] = "has an answer that nobody confirms",
		[GSOCK_VOTE_DECLINED] = "has no current state",
		[GSOCK_VOTE_SILENT] = "is silent",
	};
	const struct gsock_vote_result *result;
	int err = gsock_vote_call(client, number, strlen(number), TIMEOUT_MS,
				  &result);

	for (unsigned int i = 0; i < result->count; i++)
		if (result->nodes[i].verdict != GSOCK_VOTE_AGREED)
			fprintf(stderr, "tally: %s %s\n", result->nodes[i].host,
				verdicts[result->nodes[i].verdict]);
	if (err)
		return fail(err);

	puts(result->answer);
	return 0;
}

/* @choice is NULL, a host, or the option. */
static int init(struct gsock_vote_client *client, const char *choice)
{
	int err;

	if (choice && !strcmp(choice, "--discard"))
		err = gsock_vote_init(client, NULL, GSOCK_VOTE_DISCARD,
				      TIMEOUT_MS);
	else
		err = gsock_vote_init(client, choice, 0, TIMEOUT_MS);
	return err ? fail(err) : 0;
}

int main(int argc, char **argv)
{
	const char *verb = argc == 2 || argc == 3 ? argv[1] : "";
	const char *word = argc == 3 ? argv[2] : NULL;
	struct gsock_vote_client *client;
	unsigned int number;
	int err;

	if (gsock_loop_new(&loop, NULL))
		return 1;

	lies = word && !strcmp(word, "lie");
	if (!strcmp(verb, "serve") && (!word || lies))
		return serve();

	err = gsock_vote_client_new(loop, &config, &client);
	if (err)
		return fail(err);
	if (!strcmp(verb, "init"))
		return init(client, word);
	if (!strcmp(verb, "add") && word && parse(word, strlen(word), &number))
		return add(client, word);

	fputs("usage: tally serve [lie] | init [HOST|--discard] | add NUMBER\n"
	      "NUMBER has up to nine digits.\n",
	      stderr);
	return 2;
}
