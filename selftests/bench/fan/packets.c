// SPDX-License-Identifier: GPL-2.0
/* Counts the packets that enter the bridge through its ports v1, v2 and so on. */
#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include "fan.h"

#define DEVICES "/proc/net/dev"

/* The open file keeps showing its namespace when the process enters another. */
static FILE *devices;

void packets_open(void)
{
	devices = fopen(DEVICES, "r");
	if (!devices)
		err(2, DEVICES);
}

uint64_t packets_sent(void)
{
	uint64_t sum = 0, packets;
	char line[512];

	rewind(devices);
	while (fgets(line, sizeof(line), devices))
		if (sscanf(line, " v%*u: %*u %" SCNu64, &packets) == 1)
			sum += packets;
	return sum;
}
