// SPDX-License-Identifier: GPL-2.0
/*
 * offload DEVICE on|off FEATURE...: enable or disable offloads, like "ethtool -K".
 * The guest has no ethtool. A feature is "tx" or "rx" for the checksums, or has the
 * kernel's name, such as "rx-gro".
 */
#include <err.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <net/if.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>

enum { FEATURES_MAX = 256, FEATURES_PER_BLOCK = 32 };

static struct ifreq device;
static int fd;

/* Return the ETHTOOL_F_* flags of @request, or exit if it fails. */
static int ethtool(void *request)
{
	int flags;

	device.ifr_data = request;
	flags = ioctl(fd, SIOCETHTOOL, &device);
	if (flags < 0)
		err(1, "%s", device.ifr_name);
	return flags;
}

static void set_feature(const char *name, bool on)
{
	struct ethtool_gstrings *names;
	struct ethtool_sfeatures *set;
	struct ethtool_set_features_block *block;
	unsigned int i;

	names = calloc(1, sizeof(*names) + FEATURES_MAX * ETH_GSTRING_LEN);
	set = calloc(1, sizeof(*set) + FEATURES_MAX / FEATURES_PER_BLOCK * sizeof(*block));
	if (!names || !set)
		err(1, "calloc");

	names->cmd = ETHTOOL_GSTRINGS;
	names->string_set = ETH_SS_FEATURES;
	ethtool(names);
	for (i = 0; i < names->len; i++)
		if (!strncmp((char *)names->data + i * ETH_GSTRING_LEN, name, ETH_GSTRING_LEN))
			break;
	if (i == names->len)
		errx(1, "there is no feature %s", name);

	set->cmd = ETHTOOL_SFEATURES;
	set->size = (names->len + FEATURES_PER_BLOCK - 1) / FEATURES_PER_BLOCK;
	block = &set->features[i / FEATURES_PER_BLOCK];
	block->valid = 1U << (i % FEATURES_PER_BLOCK);
	block->requested = on ? block->valid : 0;
	if (ethtool(set))
		errx(1, "%s cannot change %s", device.ifr_name, name);

	free(set);
	free(names);
}

int main(int argc, char **argv)
{
	bool on;
	int i;

	if (argc < 4 || (strcmp(argv[2], "on") && strcmp(argv[2], "off")))
		errx(2, "usage: offload DEVICE on|off FEATURE...");
	strncpy(device.ifr_name, argv[1], IFNAMSIZ - 1);
	on = !strcmp(argv[2], "on");
	fd = socket(AF_INET, SOCK_DGRAM, 0);

	for (i = 3; i < argc; i++) {
		if (!strcmp(argv[i], "tx"))
			ethtool(&(struct ethtool_value){ ETHTOOL_STXCSUM, on });
		else if (!strcmp(argv[i], "rx"))
			ethtool(&(struct ethtool_value){ ETHTOOL_SRXCSUM, on });
		else
			set_feature(argv[i], on);
	}
	return 0;
}
