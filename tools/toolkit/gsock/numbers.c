// SPDX-License-Identifier: GPL-2.0
/* The number from which a store continues; see NUMBERS in gsock-store(1). */
#include <stdio.h>
#include <time.h>
#include "client/origin.h"
#include "numbers.h"

uint64_t cmd_next_number(const struct cmd *cmd)
{
	struct timespec now;
	uint64_t now_us;

	if (cmd_opt(cmd, "number"))
		return cmd_num(cmd, "number", 1, STORE_NUMBER_MAX, 0);

	clock_gettime(CLOCK_REALTIME, &now);
	now_us = now.tv_sec * UINT64_C(1000000) + now.tv_nsec / 1000;
	if (now_us > STORE_NUMBER_MAX)
		exit(cmd_error(cmd, EXIT_REFUSED,
			       "the clock of this host is centuries ahead: set "
			       "it"));
	return now_us;
}

void cmd_print_renumbered(const struct cmd *cmd, const char *store,
			  uint64_t number)
{
	struct json_object *result;

	if (!cmd->json) {
		printf("%s serves with a new id, and its numbers continue from "
		       "%" PRIu64 "\n",
		       store, number);
		return;
	}

	result = check_alloc(json_object_new_object());
	json_add_num(result, "number", number);
	json_show(result);
}
