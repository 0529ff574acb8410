/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* TLS, with the certificates that the options name. */
#ifndef ETCD_TLS_H
#define ETCD_TLS_H

#include <stdbool.h>
#include <openssl/ssl.h>

/*
 * Read the files, and use them for all later connections. If that fails, log why, keep the
 * former ones, and return false.
 */
bool tls_load(void);
void tls_unload(void);
/* Return the server's side of a connection on @fd, which the caller frees with SSL_free(). */
SSL *tls_accept(int fd);
/* Describe why the last operation on @ssl has failed. */
const char *tls_failure(const SSL *ssl);
/* Write the SHA-256 of the client's certificate as @text. Return false if it has none. */
bool tls_fingerprint(const SSL *ssl, char *text, size_t size);

#endif /* ETCD_TLS_H */
