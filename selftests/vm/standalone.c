// SPDX-License-Identifier: GPL-2.0
/* Make the node standalone, in a guest that has no gsockctl. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <err.h>
#include "netns.h"

int main(void)
{
	if (make_standalone())
		err(1, "node set");
	return 0;
}
