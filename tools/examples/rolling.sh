#!/bin/bash
# SPDX-License-Identifier: MIT
# A rolling restart. Start this on each host:
#
#	rolling.sh upgrade 5 systemctl restart nginx
#
# The command runs on one host at a time, and only while all five hosts are there. If it
# fails on a host, or a host is lost, the others wait until the script runs there again,
# and that host goes first. The script succeeds when the command has succeeded on all hosts.
set -u
if [ $# -lt 3 ]; then
	echo "usage: $0 NAME HOSTS COMMAND..." >&2
	exit 2
fi
coproc gsock flow run "$(dirname "$0")/rolling.flow" "$1" stage=0 "hosts=$2"
shift 2
stage=0
while read -r line <&"${COPROC[0]}"; do
	case $stage:$line in
	0:next=true)
		echo "stage=$((++stage))" >&"${COPROC[1]}"
		;;
	1:go=true)
		"$@" || exit
		echo "stage=$((++stage))" >&"${COPROC[1]}"
		;;
	*:missing=[1-9]*)
		echo "$0: waiting until this script runs on ${line#*=} more of the hosts" >&2
		;;
	*:finished=true) exit 0 ;;
	esac
done
exit 1
