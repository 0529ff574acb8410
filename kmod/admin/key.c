// SPDX-License-Identifier: GPL-2.0
/*
 * Key configuration. The transport has the secrets, and the engine decides
 * whether a change is safe. A datagram is accepted only if both have its key, so
 * each change takes effect with the engine's event.
 */
#include <linux/netlink.h>
#include <linux/random.h>
#include "admin/key.h"
#include "node/run.h"
#include "transport/key.h"
#include "transport/rejected.h"

static_assert(GSK_KEYS_MAX == GPE_KEYS_MAX && GSK_SECRET_LEN == GSOCK_KEY_LEN);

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
	if (ev.key.ret == -EAGAIN)
		NL_SET_ERR_MSG(extack, "waiting for other nodes; try again");
	else if (ev.key.ret == -EHOSTDOWN)
		NL_SET_ERR_MSG(extack,
			       "expected nodes are absent, and could be "
			       "locked out; start them, or force it");
	else if (ev.key.ret == -ENOKEY)
		NL_SET_ERR_MSG(extack, "no such key; add it first");
	else if (ev.key.ret == -EBUSY && op == GPE_KEY_USE)
		NL_SET_ERR_MSG(extack, "another node lacks the key, or is "
				       "deleting it; add it there first");
	else if (ev.key.ret == -EBUSY && op == GPE_KEY_ADD)
		NL_SET_ERR_MSG(extack, "a secure group exists, or a program is "
				       "joining one; stop its programs first");
	else if (ev.key.ret == -EBUSY)
		NL_SET_ERR_MSG(extack, "the key is in use; use another first");
	return ev.key.ret;
}

/* Add the key @secret, or the key none if that is NULL, and store its id. */
int gsk_keys_add(struct gsk_net *gn, const u8 *secret, u32 *id,
		 struct netlink_ext_ack *extack)
{
	/* The engine may refuse the key none, and the transport any other. */
	int err = secret ? 0 : gsk_keys_event(gn, GPE_KEY_ADD, 0, false, extack);

	err = err ?: gsk_key_add(gn, secret, id, extack);
	if (err)
		return err;
	gsk_rejected_flush(gn);
	return secret ? gsk_keys_event(gn, GPE_KEY_ADD, *id, false, extack) : 0;
}

/* Use or delete the key @id, as @op says. */
int gsk_keys_change(struct gsk_net *gn, enum gpe_key_op op, u32 id, bool force,
		    struct netlink_ext_ack *extack)
{
	int err = gsk_keys_event(gn, op, id, force, extack);

	/* A node that gets its key before its bearers never accepts plain packets. */
	if (!err && op == GPE_KEY_USE && id && !gn->bearers->n_bearers)
		return gsk_keys_change(gn, GPE_KEY_DEL, 0, true, extack);
	if (!err && op == GPE_KEY_DEL)
		gsk_key_del(gn, id);
	return err;
}
