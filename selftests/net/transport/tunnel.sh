#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Follows "TCP tunnels" in networks.rst, with OpenVPN and its own units, from ../../vm/openvpn.sh.
# The witness is 20 ms away, behind a firewall that drops all UDP and all connections to it.
set -u
# Functions that are only called through check look unreachable.
# shellcheck disable=SC2317
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it installs OpenVPN'
# shellcheck source=selftests/net/lib/hosts.sh
. "$(dirname "$0")/../lib/hosts.sh"
# shellcheck source=selftests/net/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"
guide=/root/networks.rst troubleshooting=''
openvpn=/root/openvpn

install_openvpn() {
	local program
	mkdir -p /usr/sbin /run/openvpn-server
	cp "$openvpn"/*.service /root/packaging
	for program in /usr/sbin/openvpn /usr/bin/openssl; do
		cat >"$program" <<-END
			#!/bin/sh
			export OPENSSL_CONF=$openvpn/openssl.cnf
			exec $openvpn/ld-linux-x86-64.so.2 --library-path $openvpn $openvpn/${program##*/} "\$@"
		END
		chmod +x "$program"
	done
	/usr/sbin/openvpn --version | grep '^OpenVPN'
}

# drop_udp N: drop all UDP from and to host N, at its port of the bridge.
drop_udp() {
	local direction
	tc qdisc add dev "v$1" clsact || return
	for direction in ingress egress; do
		tc filter add dev "v$1" "$direction" protocol ip flower ip_proto udp action drop &&
			tc filter add dev "v$1" "$direction" protocol ipv6 flower ip_proto udp action drop ||
			return
	done
}

firewall() {
	local only_syn=0x02/0x12
	drop_udp 3 &&
		tc filter add dev v3 egress protocol ip flower ip_proto tcp tcp_flags "$only_syn" action drop &&
		tc qdisc add dev v3 root netem delay 20ms
}

new_hosts() { new_host 1 db1 && new_host 2 db2 && new_host 3 arbiter && firewall; }

# form N...: make these hosts a cluster, with the default settings.
form() {
	local i hosts=()
	for i; do hosts+=("${names[i]}"); done
	on 1 gsockctl cluster init "${hosts[@]}" | grep ssh | on 1 sh -e || return
	for i; do on "$i" systemctl enable --now gsock || return; done
}

status_is() { wait_for 60 shows "$2" on "$1" gsockctl status; }
all_healthy() { wait_for 60 healthy 1 2 3; }

# ---- the control ----

check 'OpenVPN runs' verbosely install_openvpn || finish
check 'three hosts are configured without a tunnel' eval 'new_hosts && form 1 2 3'
check 'they form no cluster' no wait_for 15 shows '^(healthy|degraded)' on 3 gsockctl status
tc qdisc del dev v3 clsact
check 'until the firewall passes UDP' all_healthy
power_off 1 2 3

# ---- the recipe ----

fingerprint() {
	on "$1" openssl x509 -in /etc/openvpn/gsock.crt -noout -fingerprint -sha256 | cut -d = -f 2
}

# write_file HOST DIRECTORY PEER N: give HOST the file that the recipe shows for that directory of
# /etc/openvpn, as for the tunnel of dbN, and with the fingerprint of the host PEER.
write_file() {
	local text path
	text=$(sed -n "\,^    # /etc/openvpn/$2/,,/^\$/s/^    //p" "$guide" |
		sed "s/db1/db$4/; s/10.8.0.1/10.8.0.$4/; s/FINGERPRINT-OF-${names[$3]}/$(fingerprint "$3")/")
	read -r _ path <<<"$text"
	on "$1" tee "$path" <<<"$text"
}

# The recipe lets the reader wait for each tunnel.
after_command() {
	[[ $1 != *openvpn-client@db[12] ]] || wait_for 20 on 3 ping -c 1 -w 1 "10.8.0.${1: -1}"
}

write_files() {
	local i
	for i in 1 2; do write_file "$i" server 3 "$i" && write_file 3 client "$i" "$i" || return; done
}

check 'a pair forms a cluster' eval 'new_hosts && form 1 2 && wait_for 60 healthy 1 2' || finish
mkdir -p "$dir"/{1,2,3}/etc/openvpn/{server,client}
check 'the recipe creates certificates' follow Certificates || finish
check 'its files can be written' write_files || finish
check 'it starts the tunnels' follow 'The tunnels' || finish
check 'it adds the witness' follow 'The node behind the firewall' || finish

# ---- faults ----

# serves FROM TO: a safe message of over 100 kB from host FROM reaches a member on host TO.
serves() {
	launch member "$dir/member" exec_on "$2" gsockctl cat -k "group$tests"
	wait_for 20 group_has "$1" "group$tests" 1 &&
		{ seq 30000 | tr '\n' ' ' && echo end; } |
		on "$1" gsockctl cat "group$tests" --client --order safe --timeout 20s &&
		wait_for 20 grep ' 30000 end$' "$dir/member" && kill_bg member
}

check 'messages pass the tunnels in both directions' eval 'serves 1 3 && serves 3 2'

for i in 1 2; do
	other=$((3 - i))
	power_off $i
	check "after a crash of db$i, db$other and the witness go on" \
		eval "status_is $other '^degraded: 2 of 3' && serves $other 3"
	check "db$i returns" eval "boot $i && all_healthy"
done

link_cut 3
check 'the witness is suspended when it is cut off' status_is 3 '^no quorum'
check 'the pair goes on' eval "status_is 1 '^degraded: 2 of 3' && serves 1 2"
pause 120
link_heal 3
check 'the witness returns by itself after a long cut' wait_for 30 healthy 1 2 3

power_off 3
check 'and after a crash' eval 'power_on 3 && firewall && start_programs 3 && all_healthy'

relayed() { drop_udp 1 && drop_udp 2 && pause 10 && serves 1 2 && all_in_view 3 1 2 3; }
check 'with no UDP between any two hosts, the witness relays for the pair' relayed
tc qdisc del dev v1 clsact
tc qdisc del dev v2 clsact

# ---- authentication ----

# impostor N UNIT REFUSER: host N gets another certificate, which host REFUSER must reject.
impostor() {
	: >"$dir/$3/lib/journal"
	follow Certificates "s/^all#/${names[$1]}#/" && on "$1" systemctl restart "$2" &&
		wait_for 60 grep -i 'verif.*fail' "$dir/$3/lib/journal" &&
		no on 3 ping -c 1 -w 10 "10.8.0.$(($1 + $3 - 3))"
}
check 'the witness refuses a server with another certificate' impostor 1 openvpn-server@gsock 3
check 'a server refuses a witness with another certificate' impostor 3 openvpn-client@db2 2

check 'all nodes can be removed' nodes_down
finish
