/* SPDX-License-Identifier: GPL-2.0 */
/*
 * A floating IPv4 or IPv6 address, which the holder of a lock has. It is added with a
 * lifetime and then renewed, so the kernel removes it even if gsock is killed.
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
 * @prefix_len: the length of its prefix in bits
 * @device: the name of its network interface
 * @needs_route: its prefix is one that the interface does not have otherwise
 * @announcer: a raw socket for ARP or for ICMPv6
 */
struct address {
	const char *text;
	int family;
	uint8_t bytes[sizeof(struct in6_addr)];
	unsigned int prefix_len;
	char device[IF_NAMESIZE];
	bool needs_route;
	int announcer;
};

/*
 * Parse @text, which is ADDRESS[/LENGTH][%DEVICE], and find the interface. Return 0, or
 * an exit status after a message.
 */
int address_init(struct address *addr, const struct cmd *cmd, const char *text);

/*
 * Add or renew @addr so that it is gone within @within_ms, and announce it. Return 0;
 * -ETIME if that time is too short; -ENETDOWN if the interface has no carrier; or
 * another -errno.
 */
int address_renew(const struct address *addr, int within_ms);

/* Remove @addr. Return 0, also if it was absent, or -errno. */
int address_remove(const struct address *addr);

#endif /* GSOCK_ADDRESS_H */
