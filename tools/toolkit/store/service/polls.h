/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The long polls that wait for a result. */
#ifndef STORE_SERVICE_POLLS_H
#define STORE_SERVICE_POLLS_H

#include <stdbool.h>

struct poll_list;
struct request;
struct rsm;

/* Try the poll @rq, and hold it unless it has a result. Decline it at the limits. */
int polls_hold(struct rsm *r, const struct request *rq);

/* Try the held polls again; those of readers in their next turns. */
int polls_retry(struct rsm *r);

/* Try the next poll of the current pass over @list, if there is one. */
int polls_try_next(struct rsm *r, struct poll_list *list);

/* Age the held polls by a tick, or with @all, end them. */
void polls_expire(struct rsm *r, bool all);

#endif /* STORE_SERVICE_POLLS_H */
