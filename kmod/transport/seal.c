// SPDX-License-Identifier: GPL-2.0
/*
 * Authenticated encryption of one datagram with XChaCha20-Poly1305
 * (draft-irtf-cfrg-xchacha); kmod/docs/packets.rst specifies the format.
 *
 * The nonce is the sender's incarnation, the packet number and a salt. A cloned
 * or restored machine repeats the first two, and its random numbers too, with
 * other data. The salt is therefore a keyed hash of the datagram, like the
 * synthetic IV of RFC 5297.
 *
 * The incarnation is a random number that identifies one run of a node. The
 * start of the header (struct gpe_w_clear) is authenticated but not encrypted,
 * and ends with the nonce.
 */
#include "transport/seal.h"

#define GSK_CLEAR_LEN sizeof(struct gpe_w_clear)
#define GSK_NONCE_OFF offsetof(struct gpe_w_clear, src_inc)

static_assert(GSK_CLEAR_LEN - GSK_NONCE_OFF == XCHACHA20POLY1305_NONCE_SIZE);
static_assert((int)GPE_AUTH_TAG_LEN == (int)CHACHA20POLY1305_AUTHTAG_SIZE);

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
	clear->salt = cpu_to_le64(siphash(dgram, len, &key->salt));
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

/* The test vector of packets.rst, which libsodium computed. */
static const u8 gsk_vector[] __initconst = {
	0x47, 0x53, 0x11, 0x00, 0x52, 0xeb, 0x32, 0xea, 0x11, 0x22, 0x33,
	0x44, 0x55, 0x66, 0x77, 0x88, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
	0x00, 0x01, 0xee, 0xa3, 0x3f, 0xe0, 0xea, 0xcb, 0x71, 0x07, 0xa6,
	0xf3, 0x32, 0x9f, 0x58, 0xf5, 0xe8, 0x8d, 0x40, 0xb2, 0x37, 0xc5,
	0x8b, 0xa0, 0x1d, 0x25, 0x6f, 0x2a, 0x25, 0xca,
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
