/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_KEY_H
#define GSK_TRANSPORT_KEY_H

#include <crypto/chacha20poly1305.h>
#include <crypto/poly1305.h>
#include <linux/rcupdate.h>
#include <linux/siphash.h>

struct gsk_net;
struct netlink_ext_ack;

/* Length of a secret, in bytes. */
#define GSK_SECRET_LEN 32
/* Maximum number of keys of a node, not counting id 0 (plain). */
#define GSK_KEYS_MAX 4

/**
 * struct gsk_key - the values derived from a secret; constant once published
 * @salt: SipHash key for the salt in the nonce
 * @hash: Poly1305 key for the digest from which the salt is computed
 * @cipher: XChaCha20-Poly1305 key
 * @id: public name of the key, not 0; big-endian on the wire
 * @rcu: wipes and frees the key
 */
struct gsk_key {
	siphash_key_t salt;
	u8 hash[POLY1305_KEY_SIZE];
	u8 cipher[CHACHA20POLY1305_KEY_SIZE];
	u32 id;
	struct rcu_head rcu;
};

/**
 * struct gsk_keys - the keys that a node accepts; written under cfg_lock
 * @slot: the keys, or NULL; read under RCU
 * @keyed: accept only sealed datagrams, else only plain ones; read without a lock
 * @linear: GPE_DGRAM_MAX bytes in which a datagram is sealed if its pages are not
 *	contiguous; allocated before the first key, used under gsk_sealq.seal_lock
 */
struct gsk_keys {
	struct gsk_key __rcu *slot[GSK_KEYS_MAX];
	bool keyed;
	u8 *linear;
};

void gsk_key_derive(struct gsk_key *key, const u8 *secret);
int gsk_key_add(struct gsk_net *gn, const u8 *secret, u32 *id,
		struct netlink_ext_ack *extack);
void gsk_key_set_keyed(struct gsk_net *gn, bool keyed);
void gsk_key_del(struct gsk_net *gn, u32 id);
const struct gsk_key *gsk_key_find(const struct gsk_keys *keys, u32 id);
void gsk_keys_free(struct gsk_keys *keys);

#endif /* GSK_TRANSPORT_KEY_H */
