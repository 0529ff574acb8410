// SPDX-License-Identifier: GPL-2.0
/*
 * The options of corosync.conf(5); see options.h. What is not supported is refused if it
 * would change quorum, fencing or security, and otherwise ignored. The first entry that
 * matches applies. Keep gsock-corosync(8) in step.
 */
#include <fnmatch.h>
#include <string.h>
#include "base/map.h"
#include "config/options.h"

#define U8 CMAP_VALUETYPE_UINT8
#define U16 CMAP_VALUETYPE_UINT16
#define U32 CMAP_VALUETYPE_UINT32
#define U64 CMAP_VALUETYPE_UINT64
#define TEXT CMAP_VALUETYPE_STRING

#define NO_VALUE ""
#define PRIORITIES "emerg alert crit err warning notice info debug"
#define FACILITIES \
	"daemon local0 local1 local2 local3 local4 local5 local6 local7"

static const struct option_type options[] = {
	{ "totem.version", U32, "2" },
	{ "totem.cluster_name", TEXT },
	/* pcs writes this, for its own use. */
	{ "totem.cluster_uuid", TEXT },
	{ "totem.config_version", U64 },
	{ "totem.ip_version", TEXT, "ipv4 ipv6 ipv4-6 ipv6-4" },
	{ "totem.transport", TEXT, "knet udpu", .may_ignore = true },
	{ "totem.token", U32 },
	{ "totem.token_coefficient", U32 },
	{ "totem.consensus", U32 },
	{ "totem.secauth", TEXT, "on off yes no" },
	{ "totem.crypto_cipher", TEXT, "none aes128 aes192 aes256" },
	{ "totem.crypto_hash", TEXT, "none md5 sha1 sha256 sha384 sha512" },
	{ "totem.keyfile", TEXT },
	{ "totem.key", TEXT },
	{ "totem.link_mode", TEXT, "passive", .may_ignore = true },
	{ "totem.rrp_mode", TEXT, "none passive", .may_ignore = true },
	{ "totem.knet_compression_model", TEXT, "none", .may_ignore = true },
	{ "totem.block_unlisted_ips", TEXT, "yes" },
	{ "totem.interface.linknumber", U8, "0 1 2 3 4 5 6 7" },
	{ "totem.interface.ringnumber", U8, "0 1 2 3 4 5 6 7" },
	{ "totem.interface.mcastport", U16 },
	/* Firewalls and tunnels that were set up for SCTP would not apply to UDP. */
	{ "totem.interface.knet_transport", TEXT, "udp" },

	{ "nodelist.node.nodeid", U32 },
	{ "nodelist.node.name", TEXT },
	{ "nodelist.node.quorum_votes", U32 },
	{ "nodelist.node.ring[0-7]_addr", TEXT },

	{ "quorum.provider", TEXT, "corosync_votequorum" },
	{ "quorum.expected_votes", U32 },
	{ "quorum.two_node", U8, "0 1" },
	{ "quorum.wait_for_all", U8, "0 1" },
	{ "quorum.last_man_standing", U8, "0" },
	{ "quorum.auto_tie_breaker", U8, "0 1" },
	{ "quorum.auto_tie_breaker_node", TEXT, "lowest highest" },
	{ "quorum.allow_downscale", U8, "0" },
	{ "quorum.expected_votes_tracking", U8, "0" },
	{ "quorum.device.model", TEXT },
	{ "quorum.device.votes", U32 },
	{ "quorum.device.timeout", U32 },
	{ "quorum.device.sync_timeout", U32 },
	/* corosync-qdevice reads these from cmap. */
	{ "quorum.device.net.*", TEXT },
	{ "quorum.device.heuristics.*", TEXT },
	{ "quorum.last_man_standing_window", U32, NO_VALUE,
	  .may_ignore = true },
	{ "quorum.*", TEXT, NO_VALUE },

	/* With these, Corosync resets its host. */
	{ "resources.watchdog_device", TEXT, "off" },
	{ "resources.*.recovery", TEXT, "none" },

	{ "uidgid.[ug]id", TEXT },
	{ "uidgid.*", TEXT, NO_VALUE },

	{ "system.sched_rr", TEXT, "yes no" },
	{ "system.priority", TEXT },
	{ "system.qb_ipc_type", TEXT, "native shm", .may_ignore = true },
	{ "system.move_to_root_cgroup", TEXT, "no", .may_ignore = true },

	{ "logging.to_stderr", TEXT, "yes no on off" },
	{ "logging.to_syslog", TEXT, "yes no on off" },
	{ "logging.to_logfile", TEXT, "yes no on off" },
	{ "logging.logfile", TEXT },
	{ "logging.syslog_facility", TEXT, FACILITIES, .may_ignore = true },
	{ "logging.syslog_priority", TEXT, PRIORITIES },
	{ "logging.logfile_priority", TEXT, PRIORITIES },
};

static const struct option_type other_option = { "*", TEXT, NO_VALUE,
						 .may_ignore = true };

const struct option_type *option_find(const char *path)
{
	for (size_t i = 0; i < ARRAY_SIZE(options); i++)
		if (!fnmatch(options[i].path, path, 0))
			return &options[i];
	return &other_option;
}

bool option_supports(const struct option_type *option, const char *value)
{
	const char *word = option->values;

	if (!word)
		return true;

	while (*word) {
		size_t len = strcspn(word, " ");

		if (len == strlen(value) && !memcmp(word, value, len))
			return true;
		word += len;
		word += strspn(word, " ");
	}
	return false;
}
