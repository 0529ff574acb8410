/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The operator's requests. */
#ifndef STORE_REPLICA_ADMIN_H
#define STORE_REPLICA_ADMIN_H

struct request;
struct rsm;

/* Execute @rq, an operator's request, and queue its reply. */
int admin_request(struct rsm *r, const struct request *rq);

#endif /* STORE_REPLICA_ADMIN_H */
