// SPDX-License-Identifier: GPL-2.0
/* Fuzzes corosync.conf. A file is either refused with its name, or usable by a daemon. */
#include <stdlib.h>
#include <string.h>
#include "fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct config *config = config_new("fuzz.conf");
	static struct daemon daemon;

	log_configure(&(struct log_settings){});
	fixture_self = 1;
	if (!config_parse(config, &fixture_host, config->file,
			  (const char *)data, len) ||
	    !config_finish(config, &fixture_host)) {
		if (!has_prefix(config->error, "fuzz.conf:"))
			abort();
		config_free(config);
		return 0;
	}

	config_log_ignored(config);
	daemon_init(&daemon, NULL, NULL, config);
	daemon_free(&daemon);
	return 0;
}
