/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What flows and channels share, as they run rounds on a group socket. */
#ifndef FLOW_RUN_H
#define FLOW_RUN_H

#include "round/round.h"

#define FLOW_TEXT_MAX 320

/* Return the name of a valid @aggregation, which may be FLOW_STAR. */
const char *flow_aggregation_name(enum gsock_flow_aggregation aggregation);
/* Do what a flow_send_fn must do. */
int flow_send(struct kit_sock *sock, const struct kit_addr *to,
	      const void *data, size_t len);
/* Set gsock_loop_error() for an error of the rounds. Return @err. */
int flow_describe(struct gsock_loop *loop, const char *group, int err);
/* Write what keeps @round from making progress, or "". */
void flow_explain(const struct flow_round *round, struct kit_sock *sock,
		  const char *group, bool suspended,
		  char reason[FLOW_TEXT_MAX]);

#endif /* FLOW_RUN_H */
