/* SPDX-License-Identifier: GPL-2.0 */
/* Declarations common to both fuzzers. */
#ifndef FUZZ_H
#define FUZZ_H

#include "input.h"

int LLVMFuzzerTestOneInput(const u8 *data, size_t size);

/* Abort unless @cond holds, so that libFuzzer saves the input. */
#define CHECK(cond) ((void)WARN_ON_ONCE(!(cond)))

#endif /* FUZZ_H */
