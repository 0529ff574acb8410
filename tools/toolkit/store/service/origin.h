/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The origin of a store's numbers, and renumbering. */
#ifndef STORE_SERVICE_ORIGIN_H
#define STORE_SERVICE_ORIGIN_H

#include "client/origin.h"
#include "port/wire.h"
#include "replica/constants.h"

struct entry;
struct request;
struct rsm;

/* Return the index that @entry gets. It jumps if the entry renumbers the store. */
uint64_t origin_next_index(const struct rsm *r, const struct entry *entry);

/* A roster entry with the origin @next is being applied. */
int origin_apply(struct rsm *r, const struct store_origin *next);

/* Return whether a hold keeps @client from a request of @type. */
bool origin_holds_back(const struct rsm *r, const struct request *rq,
		       unsigned int type, uint64_t client);

/* If @reason is empty and the store is on hold, say so. */
void origin_explain_hold(const struct rsm *r, char reason[REASON_MAX]);

/* Find out whether this log includes what a client has @seen. */
int origin_includes(struct rsm *r, const struct store_position *seen,
		    bool *includes);

/* If the store is known to have reached @number, refuse @rq and return true. */
bool origin_refuses_number(struct rsm *r, const struct request *rq,
			   uint64_t number);

/* Execute STORE_GET_ORIGIN or STORE_SET_ORIGIN, while the roster is settled. */
void origin_get(struct rsm *r, const struct request *rq);
int origin_set(struct rsm *r, const struct request *rq, struct rbuf args);

#endif /* STORE_SERVICE_ORIGIN_H */
