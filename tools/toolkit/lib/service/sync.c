// SPDX-License-Identifier: LGPL-2.1-or-later
/* The function of services that blocks. */
#include <errno.h>
#include "port/loop.h"
#include "service/service.h"

static bool settled(void *service)
{
	return gsock_service_state(service) != -EINPROGRESS;
}

int gsock_service_wait(struct gsock_service *service, int timeout_ms)
{
	int err = kit_wait(service_loop(service), settled, service, timeout_ms);

	if (err)
		return err;
	return gsock_service_state(service);
}
