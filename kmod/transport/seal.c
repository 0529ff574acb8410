// SPDX-License-Identifier: GPL-2.0
/*
 * Authenticated encryption of one datagram with XChaCha20-Poly1305
 * (draft-irtf-cfrg-xchacha); kmod/docs/packets.rst specifies the format.
 *
 * The nonce is the sender's incarnation, the packet number and a salt. A cloned
 * or restored machine repeats the first two, and its random numbers too, with
 * other data. The salt is therefore a keyed hash of the datagram, like the
 * synthetic IV of RFC 5297; see "Nonces after a snapshot" in kmod/docs/security.rst.
 *
 * The start of the header (struct gpe_w_clear) is authenticated but not encrypted,
 * and ends with the nonce.
 */
#include "transport/seal.h"

#define GSK_CLEAR_LEN sizeof(struct gpe_w_clear)
#define GSK_NONCE_OFF offsetof(struct gpe_w_clear, src_inc)

static_assert(GSK_CLEAR_LEN - GSK_NONCE_OFF == XCHACHA20POLY1305_NONCE_SIZE);
static_assert((int)GPE_AUTH_TAG_LEN == (int)CHACHA20POLY1305_AUTHTAG_SIZE);

/**
 * struct gsk_salt_input - what SipHash turns into the salt
 * @position: the incarnation and the packet number, as in the header. They confine the
 *	effect of a collision of @digest to datagrams that have both in common
 * @digest: Poly1305 of the datagram. It must stay secret: its key is used for every
 *	datagram, and two digests would disclose that key
 */
struct gsk_salt_input {
	u8 position[offsetof(struct gpe_w_clear, salt) - GSK_NONCE_OFF];
	u8 digest[POLY1305_DIGEST_SIZE];
} __aligned(SIPHASH_ALIGNMENT);

/* Return the salt for the plain datagram of @len bytes at @dgram. */
static u64 gsk_salt(const struct gsk_key *key, const u8 *dgram, u32 len)
{
	struct poly1305_desc_ctx poly;
	struct gsk_salt_input input;
	u64 salt;

	memcpy(input.position, dgram + GSK_NONCE_OFF, sizeof(input.position));

	/* poly1305_final() wipes the state. */
	poly1305_init(&poly, key->hash);
	poly1305_update(&poly, dgram, len);
	poly1305_final(&poly, input.digest);

	salt = siphash(&input, sizeof(input), &key->salt);
	memzero_explicit(&input, sizeof(input));
	return salt;
}

/**
 * gsk_seal() - encrypt and authenticate a datagram in place
 * @key: the key that the datagram's header names
 * @dgram: the datagram with a salt of 0, followed by room for the tag
 * @len: its length in bytes, including the tag
 */
void gsk_seal(const struct gsk_key *key, u8 *dgram, u32 len)
{
	struct gpe_w_clear *clear = (struct gpe_w_clear *)dgram;
	u8 *body = dgram + GSK_CLEAR_LEN;

	len -= GPE_AUTH_TAG_LEN;
	clear->salt = cpu_to_le64(gsk_salt(key, dgram, len));
	xchacha20poly1305_encrypt(body, body, len - GSK_CLEAR_LEN, dgram,
				  GSK_CLEAR_LEN, dgram + GSK_NONCE_OFF,
				  key->cipher);
}

/**
 * gsk_open() - authenticate and decrypt a datagram in place
 * @key: the key
 * @dgram: a private copy: the body is read again after the tag is verified
 * @len: its length in bytes, including the tag; any value
 *
 * Return: true if the datagram names @key and was sealed with it.
 */
bool gsk_open(const struct gsk_key *key, u8 *dgram, u32 len)
{
	u8 *body = dgram + GSK_CLEAR_LEN;

	return gsk_dgram_key_id(dgram, len) == key->id &&
	       xchacha20poly1305_decrypt(body, body, len - GSK_CLEAR_LEN, dgram,
					 GSK_CLEAR_LEN, dgram + GSK_NONCE_OFF,
					 key->cipher);
}

/* The test vector of packets.rst, computed with gsock-decode and libsodium. */
static const u8 gsk_vector[] __initconst = {
	0x47, 0x53, 0x11, 0x00, 0x52, 0xeb, 0x32, 0xea, 0x11, 0x22, 0x33,
	0x44, 0x55, 0x66, 0x77, 0x88, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
	0x00, 0x01, 0xe3, 0x5c, 0xa2, 0x7b, 0x02, 0x29, 0x00, 0xb5, 0x30,
	0x5a, 0xed, 0xed, 0xd3, 0x58, 0x91, 0x66, 0x9f, 0x50, 0xdc, 0x3a,
	0x5d, 0xef, 0xae, 0xf2, 0x35, 0xa7, 0x10, 0xc6,
};

/* Check key derivation, sealing and opening. Return 0 or -ENOTRECOVERABLE. */
int __init gsk_seal_selftest(void)
{
	u8 secret[GSK_SECRET_LEN], dgram[sizeof(gsk_vector)] = {};
	struct gsk_key key;
	bool ok;
	int i;

	for (i = 0; i < GSK_SECRET_LEN; i++)
		secret[i] = i;
	gsk_key_derive(&key, secret);

	memcpy(dgram, gsk_vector, offsetof(struct gpe_w_clear, salt));
	memcpy(dgram + GSK_CLEAR_LEN, "body", 4);
	gsk_seal(&key, dgram, sizeof(dgram));

	ok = !memcmp(dgram, gsk_vector, sizeof(dgram)) &&
	     gsk_open(&key, dgram, sizeof(dgram)) &&
	     !memcmp(dgram + GSK_CLEAR_LEN, "body", 4);

	/* The body no longer matches the tag. */
	if (ok && !gsk_open(&key, dgram, sizeof(dgram)))
		return 0;

	pr_err("gsock: the encryption self-test failed\n");
	return -ENOTRECOVERABLE;
}
