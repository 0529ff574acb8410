// SPDX-License-Identifier: GPL-2.0
/*
 * The libFuzzer target. KIT_FUZZ names the test to fuzz; without it, the program lists
 * the names and kinds. KIT_TRACE=1 prints the trace. An input's first byte is the seed.
 */
#include "internal.h"

static const struct test *target;

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	const char *name = getenv("KIT_FUZZ");

	tracing = getenv("KIT_TRACE");
	for (const struct test *t = tests; t < tests + n_tests; t++) {
		if (t->kind == SIM_KIND_SCENARIO)
			continue;
		if (!name)
			printf("%s %s\n", t->name,
			       t->kind == SIM_KIND_FUZZER ? "decoder" : "cluster");
		else if (!strcmp(t->name, name))
			target = t;
	}
	if (name && !target)
		fprintf(stderr, "kit-fuzz: there is no target %s\n", name);
	if (!target)
		exit(name ? 2 : 0);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	if (len)
		run_test(target, data[0], data + 1, len - 1);
	return 0;
}
