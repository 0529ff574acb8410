/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Reading the structures of <gsock/init.h>, for all libraries. Not installed. */
#ifndef GSOCK_SIZED_H
#define GSOCK_SIZED_H

#include <errno.h>
#include <stdint.h>
#include <string.h>

/* No structure will grow beyond this, so a greater size was never initialized. */
#define SIZED_MAX 4096

/**
 * copy_sized() - copy a caller's structure, which another release may have defined
 * @to: the library's structure, or all zeros after an error. Its size field becomes
 *	that of the caller.
 * @to_size: bytes in @to
 * @from: the caller's structure, whose first field is its size in bytes as a uint32_t;
 *	or NULL, which stands for all zeros
 *
 * The rules are those of the kernel's copy_struct_from_user(). Nothing beyond the
 * caller's size is read.
 *
 * Return: 0; -EINVAL if the size is not set; -E2BIG if @from has a nonzero byte beyond
 * @to_size.
 */
static inline int copy_sized(void *to, size_t to_size, const void *from)
{
	const unsigned char *bytes = from;
	uint32_t from_size;
	size_t i;

	memset(to, 0, to_size);
	if (!from)
		return 0;

	memcpy(&from_size, from, sizeof(from_size));
	if (from_size < sizeof(from_size) || from_size > SIZED_MAX)
		return -EINVAL;

	/* To ignore a setting of a later release would change what the program means. */
	for (i = to_size; i < from_size; i++)
		if (bytes[i])
			return -E2BIG;

	memcpy(to, from, from_size < to_size ? from_size : to_size);
	return 0;
}

#endif /* GSOCK_SIZED_H */
