#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# The archive of `make dist` is reproducible, also from its own contents and without git.
# distros.sh builds from the archive. Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit
# shellcheck source=selftests/lib/tap.sh
. selftests/lib/tap.sh

archive=$(echo "$PWD"/build/dist/gsock-*.tar.gz)
name=$(basename "$archive" .tar.gz)
tree=$tmp/$name

unpack_privately() (
	umask 077
	tar -xf "$archive" -C "$tmp" --no-same-permissions
)

reproduced() {
	TZ=Asia/Tokyo make -s -C "$tree" dist && cmp "$archive" "$tree/build/dist/$name.tar.gz"
}

enclose_in_repository() {
	git init -q "$tmp" &&
		git -C "$tmp" -c user.name=test -c user.email=test@example.org \
			-c commit.gpgsign=false commit -q --allow-empty -m unrelated
}

states_version() {
	local version=${name#gsock-}
	grep "^## $version " "$tree/CHANGELOG.md" &&
		grep -F "This is version $version," "$tree/README.md"
}

check 'the archive can be unpacked' unpack_privately || finish
check 'it has neither build results nor the repository' \
	test ! -e "$tree/build" -a ! -e "$tree/.git"
check 'its documents state its version' states_version

touch "$tree"/kmod/main.{c,o}
check 'other modes, other times and build results do not change it' reproduced
check 'the tree is put into an unrelated repository' enclose_in_repository
check 'that does not change the archive either' reproduced
finish
