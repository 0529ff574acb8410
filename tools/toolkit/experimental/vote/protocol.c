// SPDX-License-Identifier: LGPL-2.1-or-later
/* The group of a service; see protocol.h. */
#include <errno.h>
#include <sodium.h>
#include "port/sized.h"
#include "vote/protocol.h"

#define GROUP_PREFIX "vote:"
#define NAME_MAX_LEN (GROUP_NAME_MAX - (int)strlen(GROUP_PREFIX))
#define DEFAULT_GRACE_MS 200

static bool is_valid_name(const char *name)
{
	const char *c;

	for (c = name; *c; c++)
		if (*c <= ' ' || *c > '~' || *c == '/')
			return false;
	return c > name;
}

int vote_service_init(struct vote_service *service, struct gsock_loop *loop,
		      const struct gsock_vote_config *config)
{
	struct gsock_vote_config copy;
	uint8_t faults;
	int err;

	err = kit_copy_sized(loop, "gsock_vote_config", &copy, sizeof(copy),
			     config);
	if (err)
		return err;

	if (!copy.name || !is_valid_name(copy.name))
		return kit_fail(loop, -EINVAL,
				"the name of a service must have printable "
				"characters other than a space and a slash");
	if (strlen(copy.name) > NAME_MAX_LEN)
		return kit_fail(loop, -ENAMETOOLONG,
				"the name of a service has at most %d "
				"characters",
				NAME_MAX_LEN);
	if (copy.faults > GSOCK_VOTE_FAULTS_MAX)
		return kit_fail(loop, -EINVAL,
				"a service masks at most %d faulty nodes",
				GSOCK_VOTE_FAULTS_MAX);
	if (sodium_init() < 0)
		return kit_fail(loop, -EIO, "libsodium fails to start");

	faults = copy.faults ?: 1;
	service->loop = loop;
	service->faults = faults;
	service->grace_ms = copy.grace_ms ?: DEFAULT_GRACE_MS;
	snprintf(service->group, sizeof(service->group), GROUP_PREFIX "%s",
		 copy.name);
	snprintf(service->type, sizeof(service->type), "gsock-vote-1/%u",
		 faults);
	return 0;
}

int vote_open(const struct vote_service *service, bool client,
	      const struct kit_sock_ops *ops, void *arg, struct kit_sock **sock)
{
	/* A faulty replica may have created the group, so leave it no choice that matters. */
	const struct kit_sock_config config = {
		.group = service->group,
		.type = service->type,
		.client = client,
		.owner_joins = true,
		.props = { .order = GROUP_ORDER_SAFE,
			   .orders = 1 << GROUP_ORDER_SAFE |
				     1 << GROUP_ORDER_FIFO,
			   .msg_max = VOTE_MSG_MAX,
			   .slow_ms = VOTE_SLOW_MS },
	};

	return kit_open(service->loop, &config, ops, arg, sock);
}

int vote_send(struct kit_sock *sock, const struct kit_dest *dest,
	      struct wbuf *msg)
{
	int err = -ENOMEM;

	if (!msg->failed)
		err = kit_send(sock, dest, msg->data, msg->len);
	free(msg->data);
	return err;
}

void vote_digest(uint8_t digest[VOTE_DIGEST_LEN], const void *data, size_t len)
{
	crypto_generichash(digest, VOTE_DIGEST_LEN, data, len, NULL, 0);
}

const char *vote_host(struct kit_sock *sock, struct kit_addr member,
		      char host[GROUP_HOST_MAX + 1])
{
	struct group_identity identity;

	if (!sock || kit_identity(sock, member, &identity))
		*identity.host = 0;
	return kit_node_text(member.node, identity.host, host);
}
