/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Conversion of the kernel's lists, whose headers and entries may be longer than
 * this library's structures, into a structure and an array.
 */
#ifndef GSOCK_LIST_H
#define GSOCK_LIST_H

#include <string.h>
#include <sys/param.h>

/**
 * struct list - an event, or the value of GROUP_VIEW or GROUP_NODES
 * @record: the header, followed by the entries
 * @len: bytes of @record that were read
 * @header_len: bytes before the first entry
 * @entry_len: bytes in each entry
 * @entries: number of entries to convert, of which fewer may have been read
 */
struct list {
	char *record;
	size_t len;
	size_t header_len;
	size_t entry_len;
	size_t entries;
};

/* Copy the header to the @size bytes at @to. Fields that the kernel lacks become 0. */
static inline void list_header(const struct list *list, void *to, size_t size)
{
	size_t known = MIN(list->header_len, size);

	memset(to, 0, size);
	memcpy(to, list->record, MIN(known, list->len));
}

/*
 * Copy the first @size bytes of each entry that was read to the array @to, which may
 * be the record itself. Return their number.
 */
static inline size_t list_pack(const struct list *list, void *to, size_t size)
{
	size_t i, offset = list->header_len;

	if (!size || list->entry_len < size)
		return 0;

	for (i = 0; i < list->entries; i++) {
		if (offset + list->entry_len > list->len)
			break;

		memmove((char *)to + i * size, list->record + offset, size);
		offset += list->entry_len;
	}
	return i;
}

#endif /* GSOCK_LIST_H */
