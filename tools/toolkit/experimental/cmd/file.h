/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The protocol of gsock file. The servers are the members of the group "file:NAME", and a
 * writer is a client. A change is a two-phase commit, all of it multicast in safe order:
 *
 *	BEGIN	query	u8 kind, u64 offset, u64 size: reserve the space
 *	DATA		u64 position, the bytes of change_piece()
 *	PREPARE	query	make the data durable; the replies name the generation
 *	COMMIT	query	u64 generation: apply the change, and reply with the version
 *
 * Until COMMIT, the data is private to each server, so writers need no lock, and a failure
 * changes nothing. Each view begins a new generation, and voids all uncommitted changes, whose
 * writers then start again. So a joiner needs only committed state, and all servers agree on
 * whether a COMMIT counts, because they read it in the same view.
 *
 * A server without a current copy gets no multicasts or queries, but these unicasts:
 *
 *	REPORT		u64 epoch, u64 seq, history, u8 damaged, u64 digest, u8 rank of an heir:
 *			from each such server, for that view; see file_history.h
 *	INIT, FORCE	from the administrator; the response is a unicast too
 *
 * Each message begins with its type as a u8. A response is u8 result, u64 number, u8 members
 * of the server's view, and a text.
 */
#ifndef EXPERIMENTAL_CMD_FILE_H
#define EXPERIMENTAL_CMD_FILE_H

#include <errno.h>
#include <inttypes.h>
#include "file_copy.h"
#include "listing.h"

/* The changes that a server receives at a time. */
#define FILE_CHANGES_MAX 16
/* The size of a file. Each change writes its hashes, which then have 32 MiB. */
#define FILE_BYTES_MAX (UINT64_C(1) << 40)

#define FILE_EXIT_STALE 3
#define FILE_EXIT_UNKNOWN 4
#define FILE_EXIT_UNUSABLE 5
#define FILE_START_AFRESH                                                    \
	"to fetch the group's copy, move this one and its directory .gsock " \
	"away"

enum file_message {
	FILE_BEGIN = 1,
	FILE_DATA,
	FILE_PREPARE,
	FILE_COMMIT,
	FILE_REPORT,
	FILE_INIT,
	FILE_FORCE,
};

/* If the servers' results differ, the greatest counts. */
enum file_result {
	RESULT_NONE, /* no server has responded */
	RESULT_OK,
	RESULT_RETRY, /* nothing has changed, and another attempt may succeed */
	RESULT_FAILED, /* nothing has changed */
};

/* Report the error @err of the socket, and return the exit status. */
static inline int file_socket_failed(const struct cmd *cmd, int err)
{
	int status = cmd_failed(cmd);

	if (err != -EPROTOTYPE)
		return status;
	return cmd_error(cmd, status,
			 "the running servers may be of another release; all "
			 "servers and writers of a file need the same one");
}

/* Open a socket in the group of the file that @cmd names, or end the process. */
static inline struct kit_sock *file_socket(struct cmd *cmd,
					   struct kit_sock_config config,
					   const struct kit_sock_ops *ops,
					   void *arg)
{
	char group[GROUP_NAME_MAX + 1];
	struct kit_sock *sock;
	int err;

	snprintf(group, sizeof(group), FILE_GROUP_PREFIX "%s", cmd->argv[0]);
	config.group = group;
	config.type = "gsock-file/2";
	config.owner_joins = true;
	err = kit_open(cmd->loop, &config, ops, arg, &sock);
	if (err)
		exit(file_socket_failed(cmd, err));
	return sock;
}

/* End the process if @message is incomplete for lack of memory. */
static inline void check_message(const struct wbuf *message)
{
	check_alloc(message->failed ? NULL : message->data);
}

/* Return PATH.gsock for @path, followed by @rest. The caller frees the result. */
static inline char *file_beside(const char *path, const char *rest)
{
	char *text;

	if (asprintf(&text, "%s" FILE_DIR_SUFFIX "%s", path, rest) < 0)
		text = NULL;
	return check_alloc(text);
}

#define FILE_HOSTS_SIZE 256
/* Append @host to the list @hosts, as far as it fits. */
static inline void file_list_host(char hosts[FILE_HOSTS_SIZE], const char *host)
{
	size_t len = strlen(hosts);

	snprintf(hosts + len, FILE_HOSTS_SIZE - len, "%s%s", len ? ", " : "",
		 host);
}

#define FILE_PROGRESS_SIZE 64
/* Format @done of @total bytes in @text, and return it. */
static inline const char *file_progress(uint64_t done, uint64_t total,
					char text[FILE_PROGRESS_SIZE])
{
	const double mib = 1 << 20;

	snprintf(text, FILE_PROGRESS_SIZE, "%.1f of %.1f MiB", done / mib,
		 total / mib);
	return text;
}

/* Serve the copy that @cmd names, with the permissions @mode. This never returns. */
void file_run_server(struct cmd *cmd, mode_t mode) __attribute__((noreturn));

#endif /* EXPERIMENTAL_CMD_FILE_H */
