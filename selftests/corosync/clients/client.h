/* SPDX-License-Identifier: GPL-2.0 */
/* Helpers of the test programs that use Debian's client libraries. */
#ifndef CLIENT_H
#define CLIENT_H

#include <err.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <corosync/votequorum.h>

/* The result of @call, which is repeated for as long as the daemon asks for that. */
#define retry(call)                                           \
	({                                                    \
		cs_error_t result;                            \
		while ((result = (call)) == CS_ERR_TRY_AGAIN) \
			usleep(1000);                         \
		result;                                       \
	})

/* Like retry(), but exit if the call fails. */
#define must(call)                                                     \
	do {                                                           \
		cs_error_t failure = retry(call);                      \
		if (failure != CS_OK)                                  \
			errx(1, "%s: %s", #call, cs_strerror(failure)); \
	} while (0)

static inline double seconds(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return now.tv_sec + now.tv_nsec / 1e9;
}

static inline struct cpg_name group_name(const char *text)
{
	struct cpg_name name = { .length = strlen(text) };

	memcpy(name.value, text, name.length);
	return name;
}

static inline cpg_handle_t join_group(const char *text,
				      cpg_callbacks_t *callbacks, void *context)
{
	struct cpg_name name = group_name(text);
	cpg_handle_t handle;

	must(cpg_initialize(&handle, callbacks));
	must(cpg_context_set(handle, context));
	must(cpg_join(handle, &name));
	return handle;
}

static inline cs_error_t multicast(cpg_handle_t handle, const void *data,
				   size_t len)
{
	struct iovec iov = { (void *)data, len };

	return cpg_mcast_joined(handle, CPG_TYPE_AGREED, &iov, 1);
}

static inline const char *reason_name(uint32_t reason)
{
	static const char *const names[] = { "",	 "join",   "leave",
					     "nodedown", "nodeup", "procdown" };

	return reason <= CPG_REASON_PROCDOWN ? names[reason] : "?";
}

#endif /* CLIENT_H */
