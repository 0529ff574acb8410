/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Applying the entries of the log. */
#ifndef STORE_SERVICE_APPLY_H
#define STORE_SERVICE_APPLY_H

struct entry;
struct rsm;

/* Apply and log @entry in the open transaction; set @r->result and @r->rejection. */
int apply_entry(struct rsm *r, const struct entry *entry);

#endif /* STORE_SERVICE_APPLY_H */
