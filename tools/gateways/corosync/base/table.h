/* SPDX-License-Identifier: GPL-2.0 */
/* A sorted array of pointers. */
#ifndef BASE_TABLE_H
#define BASE_TABLE_H

#include <stddef.h>

/* A zeroed table is empty. It does not own its @n items; its owner frees @items. */
struct table {
	void **items;
	size_t n;
};

/* Compare the key of @item with @key, like strcmp(). */
typedef int table_compare_fn(const void *item, const void *key);

/* Return the index of the first item that does not precede @key, or the table's size. */
size_t table_position(const struct table *table, table_compare_fn *compare,
		      const void *key);
/* Return the item with @key, or NULL. */
void *table_find(const struct table *table, table_compare_fn *compare,
		 const void *key);
/* Return the first item that follows @key, or NULL. */
void *table_after(const struct table *table, table_compare_fn *compare,
		  const void *key);
void table_insert(struct table *table, size_t index, void *item);
void table_remove(struct table *table, size_t index);

#endif /* BASE_TABLE_H */
