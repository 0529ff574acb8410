// SPDX-License-Identifier: GPL-2.0
/*
 * Key configuration. The transport has the secrets, and the engine decides
 * whether a change is safe. A datagram is accepted only if both have its key, so
 * each change takes effect with the engine's event.
 *
 * A node accepts several keys, and uses one of them to send. The key "none"
 * stands for plain packets, which are not authenticated. A change is safe if it
 * cuts off no other node; @force skips that check. A secure group may exist
 * only on nodes that refuse plain packets.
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
				enum gpe_key_op op, int err)
{
	switch (err) {
	case -EAGAIN:
		NL_SET_ERR_MSG(extack, "waiting for other nodes; try again");
		break;
	case -EHOSTDOWN:
		NL_SET_ERR_MSG(extack,
			       "expected nodes are absent, and could be "
			       "locked out; start them, or force it");
		break;
	case -ENOKEY:
		NL_SET_ERR_MSG(extack, "no such key; add it first");
		break;
	case -EBUSY:
		if (op == GPE_KEY_USE)
			NL_SET_ERR_MSG(extack,
				       "another node lacks the key, or is "
				       "deleting it; add it there first");
		else if (op == GPE_KEY_ADD)
			NL_SET_ERR_MSG(extack,
				       "a secure group exists, or a program is "
				       "joining one; stop its programs first");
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
	gsk_keys_set_extack(extack, op, ev.key.ret);
	return ev.key.ret;
}

/*
 * Add the key @secret, or the key "none" if that is NULL, and store its id.
 *
 * Whoever can refuse is asked first, so that nothing has to be undone. That is the
 * engine for the key "none", and the transport for any other.
 */
int gsk_keys_add(struct gsk_net *gn, const u8 *secret, u32 *id,
		 struct netlink_ext_ack *extack)
{
	int err;

	if (!secret) {
		err = gsk_keys_event(gn, GPE_KEY_ADD, GSOCK_KEY_NONE, false,
				     extack);
		if (err)
			return err;
	}

	err = gsk_key_add(gn, secret, id, extack);
	if (err)
		return err;

	/* Senders that were rejected so far may have this key. */
	gsk_rejected_flush(gn);

	if (!secret)
		return 0;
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

	/* A node that gets its key before its bearers never accepts plain packets. */
	if (id != GSOCK_KEY_NONE && !gn->bearers->n_bearers)
		return gsk_keys_del(gn, GSOCK_KEY_NONE, true, extack);
	return 0;
}
