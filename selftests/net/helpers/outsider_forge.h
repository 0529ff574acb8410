/* SPDX-License-Identifier: GPL-2.0 */
/* The outsider's datagrams and keys, according to kmod/docs/packets.rst. */
#ifndef OUTSIDER_FORGE_H
#define OUTSIDER_FORGE_H

#include <blake2.h>
#include <sodium.h>
#include "outsider_link.h"

/* Offsets in a datagram. */
enum {
	AT_FLAGS = 3,
	AT_KEY_ID = 4,
	AT_NONCE = 8,
	AT_NUMBER = 16,
	AT_SALT = 24,
	AT_TYPE = 32,
	AT_HOP = 33,
	AT_HEADER_LEN = 34,
	AT_DESTINATION = 48,
	AT_BODY = 64,
	AT_ITEM_COUNT = AT_BODY + 26,
	AT_ITEM = AT_BODY + 28,
};

#define CLEAR_LEN AT_TYPE
#define TAG_LEN 16

enum {
	HB = 1,
	GOODBYE = 3,
	HELLO = 5,
	CHALLENGE = 6,
	RESPONSE = 7,
	DATA = 17,
	LOSSY = 22,
};

struct key {
	uint8_t id[32]; /* the first four bytes count */
	uint8_t cipher[32];
};

struct bytes {
	uint8_t at[DATAGRAM_MAX];
	size_t len;
};

/**
 * struct datagram - a datagram that a node has sent
 * @from: source node
 * @to: destination node, or EVERYONE
 * @sent: the datagram as it was on the link
 * @plain: the same, decrypted and without a tag; its header is unchanged
 */
struct datagram {
	int from, to;
	struct bytes sent, plain;
};

/* The ways to present a forgery. In a cluster without a key there is only the first. */
enum disguise {
	STRIPPED, /* plain, with the key id 0 */
	OWN_KEY, /* sealed with the outsider's key */
	CLAIMED_ID, /* likewise, but with the cluster's key id */
	FLIPPED, /* the genuine ciphertext and tag, with bits flipped */
	DISGUISES
};

static struct key cluster_key, own_key;

static void key_load(struct key *key, const char *path)
{
	static const char id[] = "gsock 1 id", cipher[] = "gsock 1 datagram";
	FILE *file = fopen(path, "r");
	uint8_t secret[32];
	char hex[65];

	if (!file || fscanf(file, "gsock-key-1:%64s", hex) != 1 ||
	    sodium_hex2bin(secret, 32, hex, 64, NULL, NULL, NULL))
		errx(1, "%s is not a key file", path);
	fclose(file);
	blake2s(key->id, id, secret, 32, strlen(id), 32);
	blake2s(key->cipher, cipher, secret, 32, strlen(cipher), 32);
}

static bool is_sealed(const struct bytes *b)
{
	return !sodium_is_zero(b->at + AT_KEY_ID, 4);
}

/* Decrypt @b in place. Return false, and leave it unchanged, if @key is wrong. */
static bool unseal(struct bytes *b, const struct key *key)
{
	uint8_t text[DATAGRAM_MAX];

	if (crypto_aead_xchacha20poly1305_ietf_decrypt(
		    text, NULL, NULL, b->at + CLEAR_LEN, b->len - CLEAR_LEN,
		    b->at, CLEAR_LEN, b->at + AT_NONCE, key->cipher))
		return false;
	b->len -= TAG_LEN;
	memcpy(b->at + CLEAR_LEN, text, b->len - CLEAR_LEN);
	return true;
}

static void seal(struct bytes *b, const struct key *key)
{
	crypto_aead_xchacha20poly1305_ietf_encrypt(
		b->at + CLEAR_LEN, NULL, b->at + CLEAR_LEN, b->len - CLEAR_LEN,
		b->at, CLEAR_LEN, NULL, b->at + AT_NONCE, key->cipher);
	b->len += TAG_LEN;
}

/* Return @text, which is an altered copy of @d->plain and no longer, in a disguise. */
static struct bytes disguised(const struct datagram *d,
			      const struct bytes *text, enum disguise how)
{
	struct bytes b = *text;

	if (how == STRIPPED) {
		memset(b.at + AT_KEY_ID, 0, 4);
		memset(b.at + AT_SALT, 0, 8);
	} else if (how == FLIPPED) {
		for (size_t i = CLEAR_LEN; i < b.len; i++)
			b.at[i] ^= d->plain.at[i] ^ d->sent.at[i];
		memcpy(b.at + b.len, d->sent.at + d->plain.len, TAG_LEN);
		b.len += TAG_LEN;
	} else {
		if (how == OWN_KEY)
			memcpy(b.at + AT_KEY_ID, own_key.id, 4);
		seal(&b, &own_key);
	}
	return b;
}

static int disguises(const struct datagram *d)
{
	return is_sealed(&d->sent) ? DISGUISES : 1;
}

/*
 * Return the length of the datagram at @p->data + @off. In a GSO packet, the next one
 * begins with the same magic, version and key id. From a relay, its incarnation may differ.
 */
static size_t segment_len(const struct packet *p, size_t off)
{
	const uint8_t *first = p->data + off;
	const uint8_t *next =
		memmem(first + 1, p->len - off - 1, first, AT_NONCE);

	return next ? next - first : p->len - off;
}

/* Wait for the next datagram of a node. Return false if a signal interrupts. */
static bool next_datagram(struct datagram *d)
{
	static struct packet p;
	static size_t off;

	while (off == p.len) {
		off = 0;
		if (!wire_receive(&p)) {
			p.len = 0;
			return false;
		}
	}
	d->from = p.from;
	d->to = p.to;
	d->sent.len = segment_len(&p, off);
	if (d->sent.len < AT_BODY || d->sent.len > DATAGRAM_MAX)
		errx(1, "a datagram has %zu bytes", d->sent.len);
	memcpy(d->sent.at, p.data + off, d->sent.len);
	off += d->sent.len;
	d->plain = d->sent;
	/* The tests ignore the nodes that have another key. */
	if (is_sealed(&d->sent) && !unseal(&d->plain, &cluster_key))
		d->plain.at[AT_TYPE] = 0;
	return true;
}

static int type_of(const struct datagram *d)
{
	return d->plain.at[AT_TYPE];
}

static size_t header_len(const struct bytes *b)
{
	return b->at[AT_HEADER_LEN] << 8 | b->at[AT_HEADER_LEN + 1];
}

/* Shorten @b to a header part of @len bytes, without a payload. */
static void cut_to(struct bytes *b, size_t len)
{
	b->at[AT_HEADER_LEN] = len >> 8;
	b->at[AT_HEADER_LEN + 1] = len;
	b->len = len;
}

#endif /* OUTSIDER_FORGE_H */
