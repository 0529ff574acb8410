// SPDX-License-Identifier: GPL-2.0
/*
 * The options of corosync.conf(5); see options.h. An option may be ignored only if no
 * client and no administrator can rely on its effect. Keep gsock-corosync(8) in step.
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
	{ "totem.transport", TEXT, "knet udpu" },
	{ "totem.token", U32 },
	{ "totem.token_coefficient", U32 },
	{ "totem.consensus", U32 },
	{ "totem.secauth", TEXT, "on off" },
	{ "totem.crypto_cipher", TEXT, "none aes128 aes192 aes256" },
	{ "totem.crypto_hash", TEXT, "none md5 sha1 sha256 sha384 sha512" },
	{ "totem.keyfile", TEXT },
	{ "totem.key", TEXT },
	{ "totem.link_mode", TEXT, "passive" },
	{ "totem.rrp_mode", TEXT, "none passive" },
	{ "totem.knet_compression_model", TEXT, "none" },
	{ "totem.block_unlisted_ips", TEXT, "yes" },
	{ "totem.interface.linknumber", U8, "0 1 2 3 4 5 6 7" },
	{ "totem.interface.ringnumber", U8, "0 1 2 3 4 5 6 7" },
	{ "totem.interface.mcastport", U16 },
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

	{ "uidgid.[ug]id", TEXT },
	{ "system.sched_rr", TEXT, "yes no" },
	{ "system.priority", TEXT },
	{ "system.qb_ipc_type", TEXT, "native shm" },
	{ "system.move_to_root_cgroup", TEXT, "no" },

	{ "logging.to_stderr", TEXT, "yes no on off" },
	{ "logging.to_syslog", TEXT, "yes no on off" },
	{ "logging.to_logfile", TEXT, "yes no on off" },
	{ "logging.logfile", TEXT },
	{ "logging.syslog_facility", TEXT, FACILITIES },
	{ "logging.syslog_priority", TEXT, PRIORITIES },
	{ "logging.logfile_priority", TEXT, PRIORITIES },

	{ "totem.token_retransmit", U32, .ignored = true },
	{ "totem.token_retransmits_before_loss_const", U32, .ignored = true },
	{ "totem.token_warning", U32, .ignored = true },
	{ "totem.hold", U32, .ignored = true },
	{ "totem.join", U32, .ignored = true },
	{ "totem.send_join", U32, .ignored = true },
	{ "totem.merge", U32, .ignored = true },
	{ "totem.downcheck", U32, .ignored = true },
	{ "totem.fail_recv_const", U32, .ignored = true },
	{ "totem.seqno_unchanged_const", U32, .ignored = true },
	{ "totem.miss_count_const", U32, .ignored = true },
	{ "totem.max_network_delay", U32, .ignored = true },
	{ "totem.window_size", U32, .ignored = true },
	{ "totem.max_messages", U32, .ignored = true },
	{ "totem.threads", U32, .ignored = true },
	{ "totem.netmtu", U32, .ignored = true },
	{ "totem.knet_pmtud_interval", U32, .ignored = true },
	{ "totem.cancel_token_hold_on_retransmit", TEXT, .ignored = true },
	{ "totem.clear_node_high_bit", TEXT, .ignored = true },
	{ "totem.crypto_model", TEXT, .ignored = true },
	/* Corosync too takes its addresses from the nodelist. */
	{ "totem.interface.bindnetaddr", TEXT, .ignored = true },
	{ "totem.interface.mcastaddr", TEXT, .ignored = true },
	{ "totem.interface.ttl", U8, .ignored = true },
	{ "totem.interface.knet_ping_interval", U32, .ignored = true },
	{ "totem.interface.knet_ping_timeout", U32, .ignored = true },
	{ "totem.interface.knet_ping_precision", U32, .ignored = true },
	{ "totem.interface.knet_pong_count", U32, .ignored = true },
	{ "system.state_dir", TEXT, .ignored = true },
	{ "system.allow_knet_handle_fallback", TEXT, .ignored = true },
	{ "logging.debug", TEXT, .ignored = true },
	{ "logging.timestamp", TEXT, .ignored = true },
	{ "logging.fileline", TEXT, .ignored = true },
	{ "logging.function_name", TEXT, .ignored = true },
	{ "logging.blackbox", TEXT, .ignored = true },
	{ "logging.logger_subsys.*", TEXT, .ignored = true },
};

const struct option_type *option_find(const char *path)
{
	for (size_t i = 0; i < ARRAY_SIZE(options); i++)
		if (!fnmatch(options[i].path, path, 0))
			return &options[i];
	return NULL;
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
