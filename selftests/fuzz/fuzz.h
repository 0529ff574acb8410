/* SPDX-License-Identifier: GPL-2.0 */
/* What both fuzzers share: libFuzzer's entry point, and checks. */
#ifndef FUZZ_H
#define FUZZ_H

#include "input.h"

int LLVMFuzzerTestOneInput(const u8 *data, size_t size);

/* Aborts unless @cond holds, so that libFuzzer saves the input. */
#define CHECK(cond) ((void)GPE_ASSERT(cond))

#endif /* FUZZ_H */
