/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Structures that can grow.
 *
 * Options and tables of operations begin with their size, so that a later release can
 * append fields. The library treats the fields that a shorter structure lacks as 0, which
 * selects the earlier behaviour. It accepts a longer structure if all bytes that it does
 * not know are 0, and otherwise fails with -E2BIG. Without a size, it fails with -EINVAL.
 *
 * Provisional: a later release may change this interface; see stability.rst.
 */
#ifndef GSOCK_INIT_H
#define GSOCK_INIT_H

/**
 * GSOCK_INIT() - initializer for a structure that begins with its size
 * @object: the structure, or its type
 * @...: designated initializers; all other fields are 0. C++ needs them in the order in
 *	which the structure declares its fields.
 *
 * For example::
 *
 *	struct gsock_loop_options options = GSOCK_INIT(options, .mode = 0660);
 */
#define GSOCK_INIT(object, ...) { .size = sizeof(object), __VA_ARGS__ }

#endif /* GSOCK_INIT_H */
