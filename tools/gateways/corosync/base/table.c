// SPDX-License-Identifier: GPL-2.0
/* A sorted array of pointers; see table.h. */
#include <string.h>
#include "base/buffer.h"
#include "base/table.h"

size_t table_position(const struct table *table, table_compare_fn *compare,
		      const void *key)
{
	size_t low = 0, high = table->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (compare(table->items[middle], key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

void *table_find(const struct table *table, table_compare_fn *compare,
		 const void *key)
{
	size_t i = table_position(table, compare, key);

	if (i == table->n || compare(table->items[i], key))
		return NULL;
	return table->items[i];
}

void *table_after(const struct table *table, table_compare_fn *compare,
		  const void *key)
{
	size_t i = table_position(table, compare, key);

	if (i < table->n && !compare(table->items[i], key))
		i++;
	return i < table->n ? table->items[i] : NULL;
}

void table_insert(struct table *table, size_t index, void *item)
{
	table->items = resize(table->items, (table->n + 1) * sizeof(item));
	memmove(&table->items[index + 1], &table->items[index],
		(table->n - index) * sizeof(item));
	table->items[index] = item;
	table->n++;
}

void table_remove(struct table *table, size_t index)
{
	table->n--;
	memmove(&table->items[index], &table->items[index + 1],
		(table->n - index) * sizeof(*table->items));
}
