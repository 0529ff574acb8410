// SPDX-License-Identifier: MIT

module gsock.invalid/gsock

go 1.19

require golang.org/x/sys v0.3.0
