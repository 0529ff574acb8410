/* SPDX-License-Identifier: GPL-2.0 */
/* Key files: one line with "gsock-key-1:" and the secret in hexadecimal. */
#ifndef GSOCKCTL_KEY_FILE_H
#define GSOCKCTL_KEY_FILE_H

#include "gsockctl.h"

/* The stored keys, from which restore loads. Each is the file ID.key. */
#define KEY_DIR "/etc/gsock/keys"

/**
 * struct key - a key with its secret; the owner wipes it with explicit_bzero()
 * @id: public identifier, which the kernel derives from @secret
 * @secret: random bytes
 */
struct key {
	uint32_t id;
	unsigned char secret[GSOCK_KEY_LEN];
};

/* Return true if @word looks like the contents of a key file, and must not be printed. */
bool keyfile_is_secret(const char *word);
/* Format the path of the stored key @id. Return @buf. */
#define KEY_PATH_MAX (sizeof(KEY_DIR) + 16)
const char *keyfile_path(uint32_t id, char *buf);

/* Return true if the kernel is in FIPS mode, in which the module accepts no key. */
bool fips_is_enabled(void);

/* Return true if a key is stored. A caller without permission cannot tell. */
bool keyfile_any(void);

/*
 * The following functions return 0 or -errno. On error they write a message to
 * @errbuf, which has KEY_ERR_MAX bytes. It names the file, but never its contents.
 */
#define KEY_ERR_MAX 512

/* Read @key from @path, or from standard input if that is "-". */
int keyfile_read(struct gsock_ctx *ctx, const char *path, struct key *key,
		 char *errbuf);
/* Read the stored key @id. It is an error if the file has another key. */
int keyfile_load(struct gsock_ctx *ctx, uint32_t id, struct key *key,
		 char *errbuf);
/*
 * Check that restore could load the key @id. A caller without permission cannot
 * tell, and gets 0.
 */
int keyfile_check(struct gsock_ctx *ctx, uint32_t id, char *errbuf);
/*
 * Write a random key to the new file @path, or store it if @path is NULL, and set
 * *@id. The file appears atomically, and is on disk when the call returns.
 */
int keyfile_generate(struct gsock_ctx *ctx, const char *path, uint32_t *id,
		     char *errbuf);

#endif /* GSOCKCTL_KEY_FILE_H */
