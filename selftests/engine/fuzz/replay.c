// SPDX-License-Identifier: GPL-2.0
/* Runs a fuzz target on files without libFuzzer, for coverage measurement. */
#include "fuzz.h"

int main(int argc, char **argv)
{
	static u8 data[FUZZ_OPS_MAX * sizeof(struct fuzz_op)];
	int i;

	for (i = 1; i < argc; i++) {
		FILE *file = fopen(argv[i], "rb");

		if (!file) {
			perror(argv[i]);
			return 1;
		}
		LLVMFuzzerTestOneInput(data, fread(data, 1, sizeof(data), file));
		fclose(file);
	}
	return 0;
}
