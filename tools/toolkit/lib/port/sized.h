/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Reading the structures of <gsock/init.h> for an object of a loop. */
#ifndef KIT_SIZED_H
#define KIT_SIZED_H

#include "core/sized.h"
#include "port/port.h"

/* Like copy_sized(), and describe a failure. @tag is the name of the structure. */
static inline int kit_copy_sized(struct gsock_loop *loop, const char *tag,
				 void *to, size_t to_size, const void *from)
{
	int err = copy_sized(to, to_size, from);

	if (err == -E2BIG)
		return kit_fail(loop, err,
				"struct %s sets a field that this library "
				"does not know: upgrade the library",
				tag);
	if (err)
		return kit_fail(loop, err,
				"struct %s has no valid size: "
				"initialize it with GSOCK_INIT()",
				tag);
	return 0;
}

#endif /* KIT_SIZED_H */
