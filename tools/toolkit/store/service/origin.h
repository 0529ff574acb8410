/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The origin of a store's numbers, and renumbering. */
#ifndef STORE_SERVICE_ORIGIN_H
#define STORE_SERVICE_ORIGIN_H

#include <stdbool.h>
#include <stdint.h>

struct entry;
struct request;
struct rsm;
struct store_origin;
struct store_position;

/* Return whether a roster entry with the origin @next renumbers an existing store. */
bool origin_renumbers(const struct rsm *r, const struct store_origin *next);

/* Return the index that @entry gets. It jumps if the entry renumbers the store. */
uint64_t origin_next_index(const struct rsm *r, const struct entry *entry);

/* A roster entry with the origin @next is being applied. */
int origin_apply(struct rsm *r, const struct store_origin *next);

/* Return whether a hold keeps @client from a request of @type. */
bool origin_holds_back(const struct rsm *r, const struct request *rq,
		       unsigned int type, uint64_t client);

/* Find out whether this log includes what a client has @seen. */
int origin_includes(struct rsm *r, const struct store_position *seen,
		    bool *includes);

#endif /* STORE_SERVICE_ORIGIN_H */
