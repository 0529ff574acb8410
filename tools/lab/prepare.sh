# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# The set-up of the demos and of gsock-lab, with a report of its progress.
export VMKERNEL=${VMKERNEL:-6.12}
log=build/demo/prepare.log

# stage TITLE TARGET...: make the targets, and print a dot every few seconds meanwhile.
# The output of make is shown only if it fails.
stage() {
	local title=$1 began=$SECONDS
	shift
	make -s -q "$@" 2>/dev/null && return

	printf '%s ' "$title"
	if make -s "$@" 2>&1 | tee -a "$log" | dots; then
		echo " $((SECONDS - began)) s"
		return
	fi
	echo ' failed'
	tail -n 30 "$log" >&2
	exit 1
}

# Print a dot every three seconds, until the end of the input.
dots() {
	while timeout --foreground 3 cat >/dev/null; [ $? = 124 ]; do
		printf .
	done
}

# prepare PROGRAM...: get a guest's kernel, and build the module and these programs of build/bin.
prepare() {
	mkdir -p build/demo
	: >"$log"
	stage "Downloading Debian's Linux $VMKERNEL for the guest into build/" \
		"build/kernels/$VMKERNEL/release"
	stage 'Building the module' "build/$VMKERNEL/gsock.ko"
	stage 'Building the libraries and the commands' lib "${@/#/build/bin/}"

	export VMTESTS='' VMPROGRAMS=$*
}
