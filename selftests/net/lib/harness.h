/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The harness of kselftest, with a longer time limit for each test: 30 s are
 * too short for a kernel with debugging checks. The guest has a limit of its
 * own.
 */
#ifndef HARNESS_H
#define HARNESS_H

#include "kselftest_harness.h"
#include "deadline.h"

#undef TEST_TIMEOUT_DEFAULT
#define TEST_TIMEOUT_DEFAULT 600

#endif /* HARNESS_H */
