#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# One binary runs on the libraries that it was built with, and on later ones; see abi/build.mk.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/../lib.sh"
needs_guest 'it uses files in /root'

subtest 'on its own libraries' /root/old_program
subtest 'on libraries whose structures have grown' \
	env GROWN=1 LD_LIBRARY_PATH=/root/grown /root/old_program
finish
