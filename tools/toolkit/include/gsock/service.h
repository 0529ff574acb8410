/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Service discovery; see gsock-service(3), and <gsock/loop.h> for conventions.
 *
 * Attributes are a string of lines "KEY=VALUE\n" without other control characters.
 *
 * Provisional: a later release may change this interface; see stability.rst.
 */
#ifndef GSOCK_SERVICE_H
#define GSOCK_SERVICE_H

#include <gsock/loop.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Bytes in a string of attributes, without the null byte. */
#define GSOCK_SERVICE_ATTRS_MAX 1023
/* The shortest time to live. */
#define GSOCK_SERVICE_TTL_MIN_MS 100

/* An instance of a service, or a search for instances. */
struct gsock_service;

/**
 * struct gsock_service_entry - an instance that was found
 * @node: node id
 * @pid: process ID on that node
 * @uid: user ID
 * @host: host name; "" if unknown
 * @attrs: the attributes
 * @reserved: 0; room for later fields
 */
struct gsock_service_entry {
	uint32_t node;
	uint32_t pid;
	uint32_t uid;
	char host[68];
	char attrs[GSOCK_SERVICE_ATTRS_MAX + 1];
	uint64_t reserved[4];
};

/**
 * gsock_service_add() - announce an instance; only a loop that is stepped can be found
 * @loop: the loop
 * @name: the service; any string but ""
 * @attrs: the attributes, which are copied; may be ""
 * @ttl_ms: if not 0, the instance is listed only for this long after each
 *	gsock_service_renew()
 * @changed: runs when gsock_service_state() has changed; may be NULL
 * @arg: the argument of @changed
 * @service: receives the instance, which the caller frees
 *
 * Return: 0; -EINVAL; an error of bind(2).
 */
int gsock_service_add(struct gsock_loop *loop, const char *name,
		      const char *attrs, uint32_t ttl_ms,
		      void (*changed)(void *arg), void *arg,
		      struct gsock_service **service);

/**
 * gsock_service_renew() - start the time to live again
 * @service: an instance. To stay listed, renew it at least twice per time to live.
 */
void gsock_service_renew(struct gsock_service *service);

/**
 * gsock_service_find() - find the instances of a service, and follow them
 * @loop: the loop
 * @name: the service
 * @match: the attributes that an instance must have; "" for all instances
 * @changed: runs when the state or gsock_service_list() has changed; may be NULL
 * @arg: the argument of @changed
 * @service: receives the search, which the caller frees
 *
 * While the service has no instance, the search looks for one only four times a second.
 *
 * Return: 0; -EINVAL; -ENOMEM.
 */
int gsock_service_find(struct gsock_loop *loop, const char *name,
		       const char *match, void (*changed)(void *arg), void *arg,
		       struct gsock_service **service);

/**
 * gsock_service_state() - get the state as of the last step of the loop
 * @service: an instance or a search
 *
 * Return: -EINPROGRESS until an instance has joined or a search has its first list;
 * then 0. An instance returns to -EINPROGRESS while its node has no quorum.
 * A search returns to -EINPROGRESS while it does not know the instances: its node
 * has no quorum, or none is listed and one has yet to reply. gsock_loop_error() then tells
 * why, as it does for the final errors. -ECONNRESET: evicted.
 * -EACCES: the group's mode excludes the caller. -EPERM: its owner is not trusted; see
 * <gsock/loop.h>.
 */
int gsock_service_state(struct gsock_service *service);

/**
 * gsock_service_wait() - step the loop until the state is not -EINPROGRESS
 * @service: an instance or a search
 * @timeout_ms: the longest wait; -1 for no limit
 *
 * Return: the state; -EINTR; -EDEADLK.
 */
int gsock_service_wait(struct gsock_service *service, int timeout_ms);

/**
 * gsock_service_list() - get the instances that match, oldest first
 * @service: a search
 * @entries: receives an array that is valid until the next step of the loop
 *
 * The list is current only while gsock_service_state() is 0; otherwise it is the last one.
 *
 * Return: the number of entries.
 */
unsigned int gsock_service_list(const struct gsock_service *service,
				const struct gsock_service_entry **entries);

/**
 * gsock_service_free() - withdraw an instance, or end a search
 * @service: the object, or NULL. No callback follows.
 */
void gsock_service_free(struct gsock_service *service);

#ifdef __cplusplus
}
#endif

#endif /* GSOCK_SERVICE_H */
