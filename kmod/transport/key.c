// SPDX-License-Identifier: GPL-2.0
/*
 * The key table of a node. Only values derived from a secret are stored, and
 * only the id of a key leaves the transport. The engine selects the key for
 * sending, by the id in each datagram. kmod/docs/packets.rst specifies the
 * derivation.
 *
 * A secret yields the cipher key, two keys for the salt in each nonce (seal.c),
 * and the id. The id 0 stands for plain datagrams, which are not sealed, that
 * is, neither encrypted nor authenticated.
 */
#include <crypto/algapi.h>
#include <linux/fips.h>
#include <linux/netlink.h>
#include <linux/slab.h>
#include "transport/key.h"
#include "transport/transport.h"
#include "compat/blake2s.h"

static void gsk_key_hash(const u8 *secret, const char *label, void *out)
{
	blake2s(secret, GSK_SECRET_LEN, label, strlen(label), out,
		BLAKE2S_HASH_SIZE);
}

/* Fill in @key from the GSK_SECRET_LEN bytes of @secret. The id may be 0. */
void gsk_key_derive(struct gsk_key *key, const u8 *secret)
{
	union {
		u8 bytes[BLAKE2S_HASH_SIZE];
		__le64 salt[2];
		__be32 id;
	} hash;

	static_assert(sizeof(key->cipher) == BLAKE2S_HASH_SIZE);
	gsk_key_hash(secret, "gsock 1 datagram", key->cipher);

	static_assert(sizeof(key->hash) == BLAKE2S_HASH_SIZE);
	gsk_key_hash(secret, "gsock 1 hash", key->hash);

	gsk_key_hash(secret, "gsock 1 salt", &hash);
	key->salt.key[0] = le64_to_cpu(hash.salt[0]);
	key->salt.key[1] = le64_to_cpu(hash.salt[1]);

	gsk_key_hash(secret, "gsock 1 id", &hash);
	key->id = be32_to_cpu(hash.id);

	memzero_explicit(&hash, sizeof(hash));
}

/* Return the key with @id, or NULL. Called under RCU. */
const struct gsk_key *gsk_key_find(const struct gsk_keys *keys, u32 id)
{
	int i;

	for (i = 0; i < GSK_KEYS_MAX; i++) {
		const struct gsk_key *key = rcu_dereference(keys->slot[i]);

		if (key && key->id == id)
			return key;
	}
	return NULL;
}

static struct gsk_key *gsk_key_at(struct gsk_net *gn, int i)
{
	return rcu_dereference_protected(gn->bearers->keys.slot[i],
					 lockdep_is_held(&gn->cfg_lock));
}

/* Return the slot for the new @key, -EALREADY if it is present, or an error. */
static int gsk_key_slot(struct gsk_net *gn, const struct gsk_key *key,
			struct netlink_ext_ack *extack)
{
	int i, slot = -ENOSPC;

	if (!key->id) {
		NL_SET_ERR_MSG(extack, "key has id 0; generate another key");
		return -EKEYREJECTED;
	}

	/* Backwards, so that the lowest free slot is chosen. */
	for (i = GSK_KEYS_MAX - 1; i >= 0; i--) {
		const struct gsk_key *old = gsk_key_at(gn, i);

		if (!old) {
			slot = i;
			continue;
		}
		if (old->id != key->id)
			continue;

		if (!crypto_memneq(old->cipher, key->cipher,
				   sizeof(key->cipher)))
			return -EALREADY;
		NL_SET_ERR_MSG(extack, "a different key has the same id; "
				       "generate another key");
		return -EEXIST;
	}

	if (slot < 0)
		NL_SET_ERR_MSG(extack, "too many keys; delete one first");
	return slot;
}

/**
 * gsk_key_add() - accept datagrams that are sealed with a key
 * @gn: a node that has been started; the caller holds cfg_lock
 * @secret: GSK_SECRET_LEN bytes, which the caller wipes
 * @id: out: the id of the key
 * @extack: receives the cause of an error
 *
 * Return: 0, also if the key is present already; -ENOSPC if the table is full;
 * -EKEYREJECTED if the id is 0; -EEXIST if a different key has the id;
 * -EOPNOTSUPP in FIPS mode; -ENOMEM.
 */
int gsk_key_add(struct gsk_net *gn, const u8 *secret, u32 *id,
		struct netlink_ext_ack *extack)
{
	struct gsk_keys *keys = &gn->bearers->keys;
	struct gsk_key *key;
	int slot;

	lockdep_assert_held(&gn->cfg_lock);

	if (fips_enabled) {
		NL_SET_ERR_MSG(extack, "XChaCha20-Poly1305 is not allowed in "
				       "FIPS mode; use IPsec");
		return -EOPNOTSUPP;
	}

	if (!keys->linear)
		keys->linear = kvmalloc(GPE_DGRAM_MAX, GFP_KERNEL_ACCOUNT);
	if (!keys->linear)
		return -ENOMEM;

	key = kzalloc(sizeof(*key), GFP_KERNEL_ACCOUNT);
	if (!key)
		return -ENOMEM;
	gsk_key_derive(key, secret);
	*id = key->id;

	slot = gsk_key_slot(gn, key, extack);
	if (slot < 0) {
		kfree_sensitive(key);
		return slot == -EALREADY ? 0 : slot;
	}

	rcu_assign_pointer(keys->slot[slot], key);
	return 0;
}

/* Accept only sealed datagrams if @keyed, and otherwise only plain ones. */
void gsk_key_set_keyed(struct gsk_net *gn, bool keyed)
{
	lockdep_assert_held(&gn->cfg_lock);
	WRITE_ONCE(gn->bearers->keys.keyed, keyed);
}

static void gsk_key_free_rcu(struct rcu_head *rcu)
{
	kfree_sensitive(container_of(rcu, struct gsk_key, rcu));
}

/**
 * gsk_key_del() - stop accepting a key, if it is present
 * @gn: a node that has been started; the caller holds cfg_lock
 * @id: the id of the key
 *
 * Datagrams that still have to be sealed with the key are dropped. Those that
 * were opened already are dropped by the engine, which knows the accepted ids.
 */
void gsk_key_del(struct gsk_net *gn, u32 id)
{
	int i;

	lockdep_assert_held(&gn->cfg_lock);
	for (i = 0; i < GSK_KEYS_MAX; i++) {
		struct gsk_key *key = gsk_key_at(gn, i);

		if (!key || key->id != id)
			continue;
		RCU_INIT_POINTER(gn->bearers->keys.slot[i], NULL);
		call_rcu(&key->rcu, gsk_key_free_rcu);
	}
}

/* Wipe and free all keys. The table has no readers any more. */
void gsk_keys_free(struct gsk_keys *keys)
{
	int i;

	for (i = 0; i < GSK_KEYS_MAX; i++)
		kfree_sensitive(rcu_dereference_protected(keys->slot[i], true));
	kvfree(keys->linear);
}
