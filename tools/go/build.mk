# SPDX-License-Identifier: GPL-2.0
# The Go package. It is installed as sources, where Debian keeps those of Go's libraries.
.PHONY: install-go

go_module := gsock.invalid/gsock
go_sources := tools/go/go.mod $(wildcard tools/go/*.go tools/go/internal/*/*.go)

install-lib: install-go
install-go:
	for f in $(go_sources) tools/go/go.sum tools/go/LICENSE; do \
		install -D -m 644 $$f $(dest)/share/gocode/src/$(go_module)/$${f#tools/go/} || exit; done
