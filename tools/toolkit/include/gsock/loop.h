/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The event loop of the toolkit; see gsock-toolkit(3).
 *
 * Every object of the toolkit belongs to a loop, and makes progress only while
 * gsock_loop_step() runs. A program with an event loop of its own polls the one
 * descriptor of gsock_loop_fd(). The toolkit starts no threads, installs no signal
 * handlers and prints nothing.
 *
 * Functions return 0 on success and -errno on failure, unless described otherwise.
 * A loop and its objects must be used by one thread at a time, and not in a child
 * after fork(2). Callbacks run only from gsock_loop_step(). They may start operations,
 * but must not call a function that blocks, or free the object that calls them.
 *
 * Options and operations begin with their size; <gsock/init.h> has the rules and the
 * errors. A later release may append fields to the results that the library owns, and may
 * give a meaning to the reserved fields of array elements.
 *
 * On a node that was never configured, and in a container that is not attached yet, objects
 * wait as they do for a quorum, within their timeouts. Meanwhile gsock_loop_error() gives
 * the remedy.
 *
 * Provisional: a later release may change this interface; see stability.rst.
 */
#ifndef GSOCK_LOOP_H
#define GSOCK_LOOP_H

#include <stdint.h>
#include <gsock/init.h>

#ifdef __cplusplus
extern "C" {
#endif

struct gsock_loop;

/* gsock_loop_options.flags: create and require encrypted groups; see GROUP_SECURE. */
#define GSOCK_LOOP_SECURE 1
/*
 * gsock_loop_options.flags: close the loop's group sockets in the child of fork(2), so
 * that no child keeps a lock or a membership alive. The child must not free the objects.
 */
#define GSOCK_LOOP_CLOFORK 2

/**
 * struct gsock_loop_options - settings for all objects of a loop; 0 is the default
 * @size: bytes in this structure; see GSOCK_INIT()
 * @mode: permissions of the groups that the objects create, a subset of 0666. The
 *	default is 0600. An object of the owner narrows a group whose mode is wider.
 * @owner: a user ID whose groups are trusted
 * @flags: GSOCK_LOOP_*
 *
 * Any user can create a group of any name, and could then pose as a lock holder or a
 * store. So an object fails with -EPERM unless its group belongs to root, to the
 * caller, to @owner, or to a user who could join a group with @mode. No mode lets
 * another user join the group of a store, a commit or a memory. Read permission
 * alone lets a user read a store, show a commit group, watch a lock and find a service.
 * For a name that an access rule reserves, only the rule counts, and neither @mode nor
 * @owner; see "Access rules" in group-access(7).
 */
struct gsock_loop_options {
	uint32_t size;
	uint32_t mode;
	uint32_t owner;
	uint32_t flags;
};

/**
 * gsock_loop_new() - create an event loop
 * @loop: receives the loop, which the caller frees with gsock_loop_free()
 * @options: the settings, or NULL for the defaults
 *
 * Return: 0; -EINVAL for an invalid size, mode or flag; -E2BIG; -EMFILE or -ENOMEM.
 */
int gsock_loop_new(struct gsock_loop **loop,
		   const struct gsock_loop_options *options);

/**
 * gsock_loop_free() - free a loop, after all its objects
 * @loop: the loop, or NULL
 */
void gsock_loop_free(struct gsock_loop *loop);

/**
 * gsock_loop_fd() - get the descriptor to poll
 * @loop: the loop
 *
 * Return: a descriptor that belongs to @loop, and is readable while
 * gsock_loop_step() has work to do. Poll it level-triggered.
 */
int gsock_loop_fd(const struct gsock_loop *loop);

/**
 * gsock_loop_step() - wait for work, and do a bounded amount of it
 * @loop: the loop
 * @timeout_ms: the longest wait in milliseconds; 0 for none, -1 for no limit
 *
 * SIGSTOP and SIGCONT do not end the wait.
 *
 * Return: 0, also after a timeout; -EINTR if a signal handler has run; -EDEADLK if
 * the caller is a callback of this loop.
 */
int gsock_loop_step(struct gsock_loop *loop, int timeout_ms);

/**
 * gsock_loop_error() - describe the last failure of an object of the loop
 * @loop: the loop
 *
 * Return: the condition and its remedy as one line, or "". The string belongs to
 * @loop. Read it right after the call or callback that reported the failure.
 */
const char *gsock_loop_error(const struct gsock_loop *loop);

#ifdef __cplusplus
}
#endif

#endif /* GSOCK_LOOP_H */
