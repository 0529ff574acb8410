/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Reading the structures of the socket interface, which may grow at their end; see
 * "Compatibility" in group(7). The rules are those of copy_struct_from_user().
 */
#ifndef GSK_MEMBER_EXTENSIBLE_H
#define GSK_MEMBER_EXTENSIBLE_H

#include <linux/sockptr.h>

/**
 * gsk_copy_struct() - read a structure from a program of any age
 * @to: the kernel's structure; fields that the program lacks are set to 0
 * @size: bytes in @to
 * @first_size: bytes in the first version of the structure
 * @from: the program's structure
 * @len: bytes in @from
 *
 * Return: 0, -EFAULT, -EINVAL if @len is below @first_size, or -E2BIG if the program
 * sets a field that this kernel does not know, or @len exceeds a page.
 */
static inline int gsk_copy_struct(void *to, size_t size, size_t first_size,
				  sockptr_t from, size_t len)
{
	if (len < first_size)
		return -EINVAL;
	if (len > PAGE_SIZE)
		return -E2BIG;

	if (len > size) {
		int zeroed = check_zeroed_sockptr(from, size, len - size);

		if (zeroed < 0)
			return zeroed;
		if (!zeroed)
			return -E2BIG;
	}

	memset(to, 0, size);
	return copy_from_sockptr(to, from, min(size, len)) ? -EFAULT : 0;
}

/*
 * Call gsk_copy_struct() for the structure *@to. @last is the last field of its
 * first version, and must not change when fields are added.
 */
#define gsk_read_struct(to, last, from, len)                                 \
	gsk_copy_struct(to, sizeof(*(to)), offsetofend(typeof(*(to)), last), \
			from, len)

#endif /* GSK_MEMBER_EXTENSIBLE_H */
