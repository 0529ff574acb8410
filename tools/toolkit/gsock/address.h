/* SPDX-License-Identifier: GPL-2.0 */
/*
 * A floating IPv4 or IPv6 address, which the holder of a lock has. It is added with a
 * lifetime and then renewed, so the kernel removes it even if gsock is killed.
 *
 * The address is always added as a /32 or /128. With the length of its subnet, it would
 * share a route with the host's own address. In IPv4 it could also become the primary
 * address of that subnet, whose removal deletes the others.
 */
#ifndef GSOCK_ADDRESS_H
#define GSOCK_ADDRESS_H

#include <net/if.h>
#include <netinet/in.h>
#include "cmd.h"

/**
 * struct address - the value of one option --address
 * @text: that value
 * @family: AF_INET or AF_INET6
 * @bytes: the address in network byte order; the first 4 for IPv4
 * @prefix_len: the length of its subnet in bits, as given; otherwise 32 or 128
 * @device: the name of its network interface
 * @device_given: the option names @device; otherwise address_locate() sets it
 * @in_own_subnet: at the last address_locate(), a subnet of @device contained the address
 * @announcer: a raw socket for ARP or for ICMPv6
 */
struct address {
	const char *text;
	int family;
	uint8_t bytes[sizeof(struct in6_addr)];
	unsigned int prefix_len;
	char device[IF_NAMESIZE];
	bool device_given;
	bool in_own_subnet;
	int announcer;
};

/*
 * Parse @text, which is ADDRESS[/LENGTH][%DEVICE], and find the interface. Return 0, or
 * an exit status after a message.
 */
int address_init(struct address *addr, const struct cmd *cmd, const char *text);

/*
 * Examine the host's present addresses and interfaces; call this before each renewal.
 * Return 0; -EADDRINUSE if @addr has become one of the host's own; -ENETUNREACH if no
 * interface is in its subnet; -ENETDOWN if the interface is down; or another -errno.
 */
int address_locate(struct address *addr);

/*
 * Add or renew @addr so that it is gone within @within_ms. Return 0; -ETIME if that time
 * is too short; -ENETDOWN if the interface has no carrier; or another -errno.
 */
int address_renew(const struct address *addr, int within_ms);

/* Announce @addr if its interface is an Ethernet. The next call makes up for a loss. */
void address_announce(const struct address *addr);

/* Remove @addr wherever gsock has added it. Return 0, also if it was absent, or -errno. */
int address_remove(const struct address *addr);

#endif /* GSOCK_ADDRESS_H */
