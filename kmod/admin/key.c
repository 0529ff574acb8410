// SPDX-License-Identifier: GPL-2.0
/*
 * Key configuration. The transport has the secrets, and the engine decides
 * whether a change is safe. A datagram is accepted only if both have its key, so
 * each change takes effect with the engine's event.
 *
 * A change is safe if it cuts off no other node; @force skips that check. A node
 * that uses GSOCK_KEY_NONE is plain: it sends and accepts only unauthenticated
 * packets.
 */
#include <linux/netlink.h>
#include <linux/random.h>
#include "admin/key.h"
#include "node/run.h"
#include "transport/key.h"
#include "transport/rejected.h"

static_assert(GSK_KEYS_MAX == GPE_KEYS_MAX && GSK_SECRET_LEN == GSOCK_KEY_LEN);

/* Explain why the engine has refused @op with @err. */
static void gsk_keys_set_extack(struct netlink_ext_ack *extack,
				enum gpe_key_op op, u32 id, int err)
{
	switch (err) {
	case -EAGAIN:
		NL_SET_ERR_MSG(extack, "waiting for other nodes; try again");
		break;
	case -EHOSTDOWN:
		NL_SET_ERR_MSG(extack, "some hosts are absent, and could be "
				       "locked out; start them, or force it");
		break;
	case -ENOKEY:
		NL_SET_ERR_MSG(extack, "no such key; add it first");
		break;
	case -EISCONN:
		NL_SET_ERR_MSG(extack, "encryption cannot be turned on or off "
				       "while the node has a bearer");
		break;
	case -EBUSY:
		if (op == GPE_KEY_USE && id == GSOCK_KEY_NONE)
			NL_SET_ERR_MSG(extack,
				       "a socket of a secure group is open; "
				       "stop its program first");
		else if (op == GPE_KEY_USE)
			NL_SET_ERR_MSG(extack,
				       "another node lacks the key, or is "
				       "deleting it; add it there first");
		else
			NL_SET_ERR_MSG(extack,
				       "the key is in use; use another first");
		break;
	}
}

/* Ask the engine to apply @op to the key @id. */
static int gsk_keys_event(struct gsk_net *gn, enum gpe_key_op op, u32 id,
			  bool force, struct netlink_ext_ack *extack)
{
	struct gpe_event ev = {
		.type = GPE_EV_KEY,
		.random = get_random_u64(),
		.key = { .op = op, .id = id, .force = force, .ret = -ESHUTDOWN },
	};

	lockdep_assert_held(&gn->cfg_lock);

	gsk_run_task(gn, &ev);
	gsk_keys_set_extack(extack, op, id, ev.key.ret);
	return ev.key.ret;
}

/* Add the key @secret, and store its id. Only the transport can refuse that. */
int gsk_keys_add(struct gsk_net *gn, const u8 *secret, u32 *id,
		 struct netlink_ext_ack *extack)
{
	int err;

	err = gsk_key_add(gn, secret, id, extack);
	if (err)
		return err;

	/* Senders that were rejected so far may have this key. */
	gsk_rejected_flush(gn);

	return gsk_keys_event(gn, GPE_KEY_ADD, *id, false, extack);
}

/* Stop accepting the key @id. */
int gsk_keys_del(struct gsk_net *gn, u32 id, bool force,
		 struct netlink_ext_ack *extack)
{
	int err;

	err = gsk_keys_event(gn, GPE_KEY_DEL, id, force, extack);
	if (err)
		return err;

	gsk_key_del(gn, id);
	return 0;
}

/* Send with the key @id from now on. */
int gsk_keys_use(struct gsk_net *gn, u32 id, bool force,
		 struct netlink_ext_ack *extack)
{
	int err;

	err = gsk_keys_event(gn, GPE_KEY_USE, id, force, extack);
	if (err)
		return err;

	gsk_key_set_keyed(gn, id != GSOCK_KEY_NONE);
	return 0;
}
