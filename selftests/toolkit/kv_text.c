// SPDX-License-Identifier: GPL-2.0
/* Fuzz the parser of "gsock kv txn", with its exit() as a jump and with simple options. */
#include <setjmp.h>
#include <stdlib.h>
#include "port/wire.h"
#include "sim.h"

static jmp_buf refused;

#define exit(status) longjmp(refused, status)
#include "cmd/kv_text.c"

int cmd_error(const struct cmd *cmd, int status, const char *fmt, ...)
{
	return status;
}

void *check_alloc(void *data)
{
	return data;
}

const char *cmd_opt(const struct cmd *cmd, const char *name)
{
	for (const struct given *g = cmd->given; g->opt; g++)
		if (!strcmp(g->opt->name, name))
			return g->value;
	return NULL;
}

uint64_t cmd_num(const struct cmd *cmd, const char *name, uint64_t min,
		 uint64_t max, uint64_t absent)
{
	return cmd_opt(cmd, name) ? strlen(cmd_opt(cmd, name)) : absent;
}

int cmd_time(const struct cmd *cmd, const char *name, int absent)
{
	return cmd_num(cmd, name, 0, 0, absent);
}

/* A byte from 0x80 on stands for a word, which the fuzzer would take long to find. */
static char *expand(const uint8_t *input, size_t len)
{
	static const char *const words[] = {
		"\nif k ", "\nelse\n", "\nget ", "\nput ", "\ndel ", "\nadd ",
		"\ntxn\n", "\nend\n", "version ", "value ", "mod ", "lease ",
		"= ", "!= ", "< ", "--prefix ", "--from-key ", "--ttl ",
		"--lease ", "--rev ", "--limit ", "--prev-kv ", "\\x", "\\x00",
		"7 ",
	};
	struct wbuf b = {};
	const char *word;
	char *text;

	for (; len--; input++) {
		word = words[*input % ARRAY_SIZE(words)];
		if (*input >= 0x80)
			put_bytes(&b, word, strlen(word));
		else
			put_num(&b, *input, 1);
	}
	put_num(&b, 0, 1);
	/* The exact size lets AddressSanitizer see a read beyond the end. */
	text = strcpy(sim_alloc(strlen((char *)b.data) + 1), (char *)b.data);
	free(b.data);
	return text;
}

SIM_FUZZER(kv, text)
{
	static struct gsock_kv_op ops[GSOCK_KV_OPS_MAX];
	static struct given none;
	struct cmd cmd = { .given = &none };
	struct wbuf copy = {};
	size_t count, i;
	int depth = 0;

	if (setjmp(refused))
		return;
	count = kv_parse_txn(&cmd, expand(sim->input, sim->input_len), ops);

	for (i = 0; i < count; i++) {
		const struct gsock_kv_op *op = &ops[i];

		if (op->type == GSOCK_KV_TXN)
			depth++;
		else if (op->type == GSOCK_KV_END)
			depth--;
		else if (op->type != GSOCK_KV_ELSE && !op->key_len && !kv_is_range(op))
			abort();
		if (depth < 0 || !op->type || op->type > GSOCK_KV_ADD)
			abort();

		/* AddressSanitizer checks that the lengths are within the text. */
		if (op->key_len)
			put_bytes(&copy, op->key, op->key_len);
		if (op->end_len)
			put_bytes(&copy, op->end, op->end_len);
		if (op->len)
			put_bytes(&copy, op->value, op->len);
	}
	if (depth)
		abort();
	free(copy.data);
}
