#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# sites.sh MODULE.ko: lists the module's allocation sites. Each line has the return
# address of a call, as the kernel prints it, and the allocator. The list comes from
# the machine code, so it is complete; an inlined function has a line for each
# instance.
set -euo pipefail

dir=$(cd "$(dirname "$0")" && pwd)
pattern=$(grep -v '^#' "$dir/allocators" | awk '{print $1}' | paste -sd '|')
objdump -dr --no-show-raw-insn "$1" | awk -v pattern="^($pattern)\$" '
	# Before relocation, the target of a call is its own return address:
	# "  1b: call 20 <name+0x20>". The relocation on the next line names the callee.
	/\tcall / {
		at = $0
		sub(/.*</, "", at)
		sub(/>.*/, "", at)
		next
	}
	/R_X86_64_(PLT|PC)32/ && at {
		to = $NF
		sub(/[-+]0x[0-9a-f]+$/, "", to)
		if (to ~ pattern)
			print at, to
	}
	{ at = "" }'
