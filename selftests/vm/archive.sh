#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Takes packages from Debian's archive without installing them, and without root.
#
#	archive.sh SUITE unpack DIR PACKAGE...	download the packages, and unpack them into DIR
#	archive.sh SUITE source DIR PACKAGE	unpack the upstream sources of a package as DIR
#	archive.sh SUITE closure PACKAGE...	print their names and those of their dependencies
#	archive.sh SUITE apt-cache ARGUMENT...	query the package lists
#
# SUITE is a release such as bookworm, the backports of one, or sid. It need not be the
# release of this machine: apt gets private package lists in build/apt, and verifies them
# with Debian's keys. FOREIGN=ARCHITECTURE adds packages of the form NAME:ARCHITECTURE.
# The mirror is the one that this machine uses, unless MIRROR is set to a URL that has
# /debian and /debian-security. The exit status is 4 if the archive cannot be reached.
set -euo pipefail

readonly UNREACHABLE=4
# Older lists may name files that have left the archive.
readonly LISTS_MAX_MINUTES=60
keyring=/usr/share/keyrings/debian-archive-keyring.gpg

usage() {
	echo 'usage: archive.sh SUITE unpack DIR PACKAGE... | source DIR PACKAGE |' \
		'closure PACKAGE... | apt-cache ARGUMENT...' >&2
	exit 2
}

[ $# -ge 3 ] || usage
suite=$1 verb=$2
shift 2
state=$(cd "$(dirname "$0")/../.." && pwd -P)/build/apt/$suite${FOREIGN:+-$FOREIGN}
[ "$verb" != source ] || state+=-source
architectures=amd64${FOREIGN:+,$FOREIGN}

# mirror LABEL PATH: print the URL of the archive with this label.
mirror() {
	local url=
	# shellcheck disable=SC2016 # apt expands the field.
	[ -n "${MIRROR-}" ] ||
		url=$(apt-get indextargets --format '$(REPO_URI)' "Label: $1" 2>/dev/null |
			awk '!/^cdrom:/ && !found++') || true
	echo "${url:-${MIRROR:-http://deb.debian.org}/$2}"
}

print_sources() {
	local deb="deb [signed-by=$keyring]" main
	main=$(mirror Debian debian)
	[ "$verb" != source ] || deb="deb-src [signed-by=$keyring]"

	echo "$deb $main $suite main"
	case $suite in
	sid) ;;
	*-backports) echo "$deb $main ${suite%-backports} main" ;;
	*) echo "$deb $(mirror Debian-Security debian-security) $suite-security main" ;;
	esac
}

# The machine's settings for proxies apply, but not its sources, pins and hooks.
print_configuration() {
	local default_release=
	[[ $suite != *-backports ]] || default_release=$suite

	cat <<-END
		Dir::Etc::SourceList "$state/sources.list";
		Dir::Etc::SourceParts "$state/empty";
		Dir::Etc::Preferences "$state/empty/preferences";
		Dir::Etc::PreferencesParts "$state/empty";
		Dir::State "$state";
		Dir::State::Lists "$state/lists";
		Dir::State::Status "/dev/null";
		Dir::Cache "$state";
		Dir::Cache::pkgcache "pkgcache.bin";
		#clear APT::Update;
		#clear Acquire::IndexTargets::deb::Contents-deb;
		#clear Acquire::IndexTargets::deb::DEP-11;
		Acquire::GzipIndexes "false";
		Acquire::Languages "none";
		Acquire::PDiffs "false";
		Acquire::Retries "2";
		APT::Architecture "amd64";
		APT::Architectures "$architectures";
		APT::Default-Release "$default_release";
		APT::Install-Recommends "false";
		APT::Sandbox::User "root";
		APT::Update::Error-Mode "any";
	END
}

apt_get() { apt-get -c "$state/conf" -q "$@"; }

unreachable() {
	echo "cannot $1 from Debian's $suite: check the network, or set MIRROR" >&2
	exit $UNREACHABLE
}

update_lists() {
	[ -z "$(find "$state/updated" -mmin -$LISTS_MAX_MINUTES 2>/dev/null)" ] || return 0

	mkdir -p "$state"/{lists/partial,archives/partial,empty}
	print_sources >"$state/sources.list"
	print_configuration >"$state/conf"
	apt_get update >&2 || unreachable 'read the package lists'
	touch "$state/updated"
}

unpack() {
	local into=$1
	shift
	downloads=$(mktemp -d "$state/download.XXXXXX")
	trap 'rm -rf "$downloads"' EXIT

	(cd "$downloads" && apt_get download "$@" >&2) || unreachable "download $1"
	mkdir -p "$into"
	find "$downloads" -name '*.deb' -print0 |
		xargs -0 -P "$(nproc)" -I {} dpkg-deb -x {} "$into"
}

unpack_source() {
	downloads=$(mktemp -d "$state/download.XXXXXX")
	trap 'rm -rf "$downloads"' EXIT

	(cd "$downloads" && apt_get source --tar-only "$2" >&2) || unreachable "download $2"
	mkdir "$downloads/tree"
	tar -xf "$downloads"/*.orig.tar.?z -C "$downloads/tree" --strip-components=1 --no-same-owner
	mkdir -p "$(dirname "$1")"
	mv -T "$downloads/tree" "$1"
}

# Parallel jobs of make share the lists.
mkdir -p "$state"
{ flock 9 && update_lists; } 9>"$state/update.lock"

case $verb in
unpack) unpack "$@" ;;
source) unpack_source "$@" ;;
closure) apt_get -q install --print-uris "$@" | awk '{ sub(/_.*/, "", $2); print $2 }' ;;
apt-cache) apt-cache -c "$state/conf" "$@" ;;
*) usage ;;
esac
