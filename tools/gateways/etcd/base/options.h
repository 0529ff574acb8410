/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The command line; see gsock-etcd(8). */
#ifndef ETCD_OPTIONS_H
#define ETCD_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>

/* How often an option can be repeated. */
#define OPTION_VALUES_MAX 64

/* The values of an option that can be repeated. */
struct option_values {
	size_t count;
	const char *values[OPTION_VALUES_MAX];
};

/**
 * struct options - the settings; a string is NULL if its option was not given
 * @store: the name of the store
 * @dev_dir: the directory of a store that runs in this process
 * @name: the name of the gateway in the member list
 * @listen: the addresses to listen on, as HOST:PORT; there is at least one
 * @advertise: the URLs of the gateway in the member list
 * @cert: the file with the certificate chain; without it there is no TLS
 * @key: the file with the private key
 * @client_ca: the file with the authorities of the clients; without it they are not checked
 * @allow: the names of which the certificate of a client must have one, if there are any
 * @insecure: serve without TLS, on any address
 * @read_only: refuse all requests that can change the store
 * @memory: the bytes that may be held for all clients together
 * @connections: the most connections at a time
 */
struct options {
	const char *store;
	const char *dev_dir;
	const char *name;
	struct option_values listen;
	struct option_values advertise;
	const char *cert;
	const char *key;
	const char *client_ca;
	struct option_values allow;
	bool insecure;
	bool read_only;
	size_t memory;
	size_t connections;
};

/* The settings of this process, which are constant once it serves. */
extern struct options options;

/* Fill in the settings, which then point into @argv. Exit if the arguments are wrong. */
void options_parse(int argc, char **argv);

#endif /* ETCD_OPTIONS_H */
