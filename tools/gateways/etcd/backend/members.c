// SPDX-License-Identifier: LGPL-2.1-or-later
#include <errno.h>
#include <limits.h>
#include <unistd.h>
#include <gsock/service.h>
#include "backend/members.h"
#include "base/options.h"
#include "client/digest.h"
#include "port/port.h"

/* How often an instance or a search that has failed is started again. */
#define RETRY_MS 1000

static struct gsock_loop *loop;
static struct kit_timer timer;
static struct gsock_service *instance, *search;
static char service[sizeof("etcd:") + GROUP_NAME_MAX];
static char own_attrs[GSOCK_SERVICE_ATTRS_MAX + 1];
static uint64_t own_id;

/* ---- the service ---- */

/* Log the last error of the loop, unless it is the same as before. */
static void report_failure(void)
{
	static uint64_t reported;
	const char *text = gsock_loop_error(loop);
	uint64_t digest = store_digest(text, strlen(text));

	if (digest != reported)
		log_line("the member list may be incomplete: %s", text);
	reported = digest;
}

/* Free *@object if it has ended, for example by an eviction. */
static void drop_if_failed(struct gsock_service **object)
{
	int state = *object ? gsock_service_state(*object) : 0;

	if (!state || state == -EINPROGRESS)
		return;

	report_failure();
	gsock_service_free(*object);
	*object = NULL;
}

static void maintain(struct kit_timer *unused)
{
	kit_timer_start(loop, &timer, RETRY_MS);
	drop_if_failed(&instance);
	drop_if_failed(&search);

	if (!instance && gsock_service_add(loop, service, own_attrs, 0, NULL,
					   NULL, &instance))
		report_failure();
	if (!search &&
	    gsock_service_find(loop, service, "", NULL, NULL, &search))
		report_failure();
}

static uint64_t id_of(const char *attrs)
{
	return store_digest(attrs, strlen(attrs));
}

void members_start(struct gsock_loop *event_loop, const char *urls)
{
	char host[HOST_NAME_MAX + 1] = "";
	int len;

	gethostname(host, sizeof(host) - 1);
	len = snprintf(own_attrs, sizeof(own_attrs), "name=%s\nurls=%s\n",
		       options.name ? options.name : host, urls);
	if (len > GSOCK_SERVICE_ATTRS_MAX)
		die(EXIT_USAGE, "the name and the URLs exceed 1,000 bytes: "
				"advertise fewer");
	own_id = id_of(own_attrs);

	loop = event_loop;
	snprintf(service, sizeof(service), "etcd:%s", options.store);
	timer.fn = maintain;
	if (!options.dev_dir)
		kit_timer_start(loop, &timer, 0);
}

void members_stop(void)
{
	kit_timer_stop(loop, &timer);
	gsock_service_free(instance);
	gsock_service_free(search);
	instance = NULL;
	search = NULL;
}

/* ---- the list ---- */

uint64_t members_own_id(void)
{
	return own_id;
}

static void set_urls(struct arena *arena, Etcd__Member *member, char *urls)
{
	size_t count = 1;
	const char *c;

	for (c = urls; *c; c++)
		if (*c == ',')
			count++;

	member->clienturls = arena_alloc(arena, count * sizeof(char *));
	while (urls)
		member->clienturls[member->n_clienturls++] = strsep(&urls, ",");

	/* A gateway has no address for peers, but clients expect one. */
	member->peerurls = member->clienturls;
	member->n_peerurls = member->n_clienturls;
}

static Etcd__Member *new_member(struct arena *arena, const char *attrs)
{
	char *lines = strcpy(arena_alloc(arena, strlen(attrs) + 1), attrs);
	Etcd__Member *member = NEW_MESSAGE(arena, member);
	char *value, *key;

	member->id = id_of(attrs);
	while (lines) {
		value = strsep(&lines, "\n");
		key = strsep(&value, "=");
		if (value && !strcmp(key, "name"))
			member->name = value;
		else if (value && !strcmp(key, "urls") && !member->n_clienturls)
			set_urls(arena, member, value);
	}
	return member;
}

static bool is_listed(Etcd__Member **members, size_t count, uint64_t id)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (members[i]->id == id)
			return true;
	return false;
}

size_t members_list(struct arena *arena, Etcd__Member ***out)
{
	const struct gsock_service_entry *entries = NULL;
	size_t found = search ? gsock_service_list(search, &entries) : 0;
	Etcd__Member **members;
	size_t count = 0, i;

	/* Gateways behind one load balancer may have the same name and URLs. */
	members = arena_alloc(arena, (found + 1) * sizeof(*members));
	for (i = 0; i < found; i++)
		if (!is_listed(members, count, id_of(entries[i].attrs)))
			members[count++] = new_member(arena, entries[i].attrs);

	if (!is_listed(members, count, own_id))
		members[count++] = new_member(arena, own_attrs);
	*out = members;
	return count;
}
