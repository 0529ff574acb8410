#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# dist.sh NAME TIME: print a gzip archive of the sources, whose top directory is NAME.
# All files get the time TIME, in seconds since 1970. The archive does not depend on the user,
# the umask or the file system, so anyone can verify a release by making it again.
set -euo pipefail
cd "$(dirname "$0")/../.."
name=$1 time=$2
unset TAR_OPTIONS GZIP

# Print the names of the source files, each followed by a null byte.
sources() {
	local pattern ignored=(-name __pycache__)

	if [ -e .git ]; then
		git ls-files -z
		return
	fi

	# An unpacked archive has no index. Each pattern of .gitignore matches a plain name.
	while read -r pattern; do
		ignored+=(-o -name "${pattern%/}")
	done <.gitignore
	find . \( "${ignored[@]}" \) -prune -o -type f -printf '%P\0'
}

if [[ -e .git && -n $(git status --porcelain --untracked-files=no) ]]; then
	echo 'dist: the archive includes uncommitted changes; for a release, commit them first' >&2
fi

sources | LC_ALL=C sort -z |
	tar --create --format=ustar --hard-dereference --mtime="@$time" --mode=u=rwX,go=rX \
		--owner=0 --group=0 --numeric-owner --transform="s,^,$name/," \
		--null --files-from=- |
	gzip --best --no-name
