/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Replicas that mask wrong answers; see gsock-vote(3).
 *
 * Replicas on 2f + 1 nodes apply the same requests in safe order, and a client accepts the
 * answer on which f + 1 nodes agree. That masks corrupt or compromised processes on f nodes
 * (F. Schneider, "Implementing fault-tolerant services using the state machine approach",
 * ACM Computing Surveys 1990). The kernel and root of every host are trusted.
 * <gsock/loop.h> has the conventions of all functions.
 *
 * Experimental: any release may change or remove this interface; see stability.rst.
 */
#ifndef GSOCK_VOTE_H
#define GSOCK_VOTE_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/socket.h>
#include <linux/group.h>
#include <gsock/loop.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Bytes in a request, and in an answer. */
#define GSOCK_VOTE_DATA_MAX 65536
/* The largest f. */
#define GSOCK_VOTE_FAULTS_MAX 15

struct gsock_vote_client;
struct gsock_vote_replica;

/**
 * struct gsock_vote_config - the settings of a replica or a client
 * @size: bytes in this structure; see GSOCK_INIT()
 * @faults: f, the number of nodes whose replicas may be faulty; 0 selects 1. All replicas
 *	and clients of a service must have the same value.
 * @name: the name of the service, up to 58 characters; it is copied. Its group is
 *	"vote:" followed by @name.
 * @grace_ms: for a client, how long a call waits for the remaining replicas after it has
 *	accepted an answer; 0 selects 200
 */
struct gsock_vote_config {
	uint32_t size;
	uint32_t faults;
	const char *name;
	uint64_t grace_ms;
};

/* ---- replicas ---- */

/**
 * struct gsock_vote_ops - a deterministic state machine; only @changed is optional
 * @size: bytes in this structure; see GSOCK_INIT()
 * @apply: executes the @len bytes of @request, which may be hostile. It points *@answer to
 *	*@answer_len bytes that stay valid until the next callback; the answer is initially
 *	empty. It must report an invalid request in the answer.
 * @save: writes the state to @out. Equal states must give the same bytes on every host.
 * @load: replaces the state by one that @save has written
 * @changed: gsock_vote_errmsg() has changed. If @error is not 0, the replica has stopped
 *	for good.
 *
 * A negative errno from @apply or @load stops the replica, and one from @save only denies a
 * joiner its snapshot. @save and @load must not close the stream.
 * A callback that keeps senders waiting for 5 s gets the replica evicted.
 */
struct gsock_vote_ops {
	uint32_t size;
	int (*apply)(void *arg, const void *request, size_t len,
		     const void **answer, size_t *answer_len);
	int (*save)(void *arg, FILE *out);
	int (*load)(void *arg, FILE *in);
	void (*changed)(void *arg, int error);
};

/**
 * gsock_vote_replica_new() - start a replica
 * @loop: the loop
 * @config: the settings
 * @ops: the state machine, which must be in its initial state; @ops is copied
 * @arg: the argument of the callbacks
 * @replica: receives the replica, which the caller frees with gsock_vote_replica_free()
 *
 * This function calls save, to record the initial state. The replica answers no request
 * until it has a state that f + 1 nodes confirm, or until gsock_vote_init() gives it one.
 * It joins again by itself after a partition, an eviction or a refusal.
 *
 * Return: 0; -EINVAL or -ENAMETOOLONG for invalid settings; -EACCES if an access rule
 * excludes the caller; -ENOMEM; an error of save. See gsock_loop_error().
 */
int gsock_vote_replica_new(struct gsock_loop *loop,
			   const struct gsock_vote_config *config,
			   const struct gsock_vote_ops *ops, void *arg,
			   struct gsock_vote_replica **replica);

/**
 * gsock_vote_replica_free() - leave the group, and free a replica
 * @replica: the replica, or NULL
 */
void gsock_vote_replica_free(struct gsock_vote_replica *replica);

/**
 * gsock_vote_errmsg() - tell why a replica does not serve
 * @replica: the replica
 *
 * Return: the condition and its remedy as one line, or "" if the replica serves. The string
 * is valid until the next gsock_loop_step().
 */
const char *gsock_vote_errmsg(const struct gsock_vote_replica *replica);

/* ---- clients ---- */

/**
 * enum gsock_vote_verdict - what the replicas of one node did in a call
 * @GSOCK_VOTE_AGREED: each answer from the node was the accepted one
 * @GSOCK_VOTE_DISSENTED: an answer from the node differed from the accepted one
 * @GSOCK_VOTE_UNCONFIRMED: the node answered, but the call accepted no answer
 * @GSOCK_VOTE_DECLINED: the node declined, as a replica without a state does
 * @GSOCK_VOTE_SILENT: the node did not reply in time, or its replica has left
 */
enum gsock_vote_verdict {
	GSOCK_VOTE_AGREED,
	GSOCK_VOTE_DISSENTED,
	GSOCK_VOTE_UNCONFIRMED,
	GSOCK_VOTE_DECLINED,
	GSOCK_VOTE_SILENT,
};

/**
 * struct gsock_vote_node - a node that had a replica when a request was sent
 * @id: the id of the node
 * @verdict: an &enum gsock_vote_verdict
 * @host: its host name or, if that is unknown, @id in decimal
 */
struct gsock_vote_node {
	uint32_t id;
	uint32_t verdict;
	char host[GROUP_HOST_MAX + 1];
};

/**
 * struct gsock_vote_result - the outcome of a call, valid until the client's next call
 * @answer: the accepted answer, followed by a null byte; NULL if the call has failed
 * @len: bytes in @answer
 * @nodes: the nodes in the order of their ids, also if the call has failed
 * @count: entries in @nodes, at most 256
 */
struct gsock_vote_result {
	const void *answer;
	size_t len;
	const struct gsock_vote_node *nodes;
	unsigned int count;
};

/**
 * gsock_vote_client_new() - create a client, which connects when it makes a call
 * @loop: the loop
 * @config: the settings
 * @client: receives the client, which the caller frees with gsock_vote_client_free()
 *
 * Return: 0; -EINVAL or -ENAMETOOLONG for invalid settings; -ENOMEM.
 */
int gsock_vote_client_new(struct gsock_loop *loop,
			  const struct gsock_vote_config *config,
			  struct gsock_vote_client **client);

/**
 * gsock_vote_client_free() - free a client
 * @client: the client, or NULL
 */
void gsock_vote_client_free(struct gsock_vote_client *client);

/**
 * gsock_vote_call() - send a request, and accept the answer on which f + 1 nodes agree
 * @client: the client
 * @request: the request
 * @len: bytes in @request, at most GSOCK_VOTE_DATA_MAX
 * @timeout_ms: the longest wait, from 1 on. Collecting the verdicts can add 0.1 s.
 * @result: receives the outcome in every case; it belongs to @client
 *
 * This function runs the loop until the call has ended. It sends the request once. Of the
 * replies, it keeps the accepted answer and one digest for each node.
 *
 * Return: 0 if the request has taken effect, exactly once. -ETIMEDOUT or -EINTR if no
 * answer was accepted; it is then unknown whether the request has taken effect, or will.
 * -EOVERFLOW if it has taken effect, but its answer is too long. After any other error it
 * was not sent: -ECONNREFUSED if no replica runs; -EAGAIN if the node has no quorum, or the
 * group is blocked; -EPROTOTYPE if the group has another f; -EMSGSIZE, -EINVAL, -ENOMEM;
 * -EACCES or -EPERM as in <gsock/loop.h>.
 */
int gsock_vote_call(struct gsock_vote_client *client, const void *request,
		    size_t len, int timeout_ms,
		    const struct gsock_vote_result **result);

/* A flag of gsock_vote_init(): start afresh even if a replica has, or may have, a state. */
#define GSOCK_VOTE_DISCARD 1

/**
 * gsock_vote_init() - decide on the state of a service
 * @client: a client with the owner's role
 * @host: NULL for the initial state; or the name or id of a node, whose state all other
 *	replicas then take on trust, in place of their own
 * @flags: 0, or GSOCK_VOTE_DISCARD if @host is NULL
 * @timeout_ms: the longest wait, from 2 on
 *
 * A service needs this at its first start, and when fewer than f + 1 nodes have kept its state.
 * This function runs the loop until it has ended.
 *
 * Return: 0; -EPERM without the owner's role; -EEXIST if a replica claims to have a state;
 * -ENOENT if @host has none; -ENOTUNIQ if it names two nodes with replicas; -EAGAIN if too few
 * nodes reply, or one is silent. Nothing has changed in these cases.
 * Otherwise an error of gsock_vote_call().
 */
int gsock_vote_init(struct gsock_vote_client *client, const char *host,
		    unsigned int flags, int timeout_ms);

#ifdef __cplusplus
}
#endif

#endif /* GSOCK_VOTE_H */
