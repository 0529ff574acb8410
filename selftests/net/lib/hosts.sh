# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# Hosts as an operator sees them, for scripts that have sourced lib.sh and have
# VMFILES=tools/packaging. Host N has the name ${names[N]}, the network of node N, and its
# own /etc, /var/lib and /run/gsock. It has systemctl, ssh and modprobe.

dir=$(mktemp -d)
names=('' db1 db2 db3 db4)
mkdir -p "$dir/bin" /etc /var/lib /run/gsock
cp "${BASH_SOURCE[0]%/*}/systemctl.sh" "$dir/bin/systemctl"
cat >"$dir/bin/ssh" <<-END
	#!/bin/sh
	read -r pid <$dir/\$1.pid && shift && exec /bin/nsenter -t \$pid -m -u -n sh -c "\$*"
END
# All hosts share the module. Its parameter would apply to all of them at once.
cat >"$dir/bin/modprobe" <<-'END'
	#!/bin/sh
	[ "$*" = 'gsock standalone=0' ] || exit
	[ -e /run/gsock/loaded ] || gsockctl node set standalone off && : >/run/gsock/loaded
END
chmod +x "$dir"/bin/*
PATH=$dir/bin:$PATH

on() { /bin/nsenter -t "${pid[host$1]}" -m -u -n "${@:2}"; }
explain() {
	local i
	for i in "${!names[@]}"; do
		[ -z "${pid[host$i]-}" ] || { on "$i" gsockctl; tail -n 5 "$dir/$i/lib/journal"; }
	done
}

# dns N [NAME=ADDRESS...]: the names that host N can resolve, besides its own as on Debian.
dns() {
	local entry
	{
		echo "127.0.1.1 ${names[$1]}"
		for entry in "${@:2}"; do echo "${entry#*=} ${entry%=*}"; done
	} >"$dir/$1/etc/hosts"
}

# install_host N: a new disk with the packages.
install_host() {
	rm -rf "${dir:?}/$1"
	mkdir -p "$dir/$1"/{etc,lib}
	echo 'hosts: files' >"$dir/$1/etc/nsswitch.conf"
	echo 'multi on' >"$dir/$1/etc/host.conf"
	cp /etc/passwd "$dir/$1/etc"
}

# power_on N: start host N, but none of its units.
power_on() {
	local file=$dir/${names[$1]}.pid
	rm -f "$file"
	bridge_up && link_up "$1" || return
	/bin/nsenter "-n/run/netns/n$1" /bin/unshare -m -u sh -c "
		hostname ${names[$1]} && mount --bind $dir/$1/etc /etc &&
		mount --bind $dir/$1/lib /var/lib && mount -t tmpfs run /run/gsock &&
		echo \$\$ >$file && exec sleep 99999" &
	pid[host$1]=$!
	poll=0.02 wait_for 10 test -s "$file"
}

# power_off N...: no node can say goodbye.
power_off() {
	local i
	printf 'link del v%s\n' "$@" | ip -batch - || return
	for i; do
		# shellcheck disable=SC2046
		kill -9 $(ip netns pids "n$i")
		kill_bg "host$i"
		ip netns del "n$i" || return
	done
} 2>/dev/null

healthy() {
	local i
	for i; do on "$i" gsockctl status || return; done
}
