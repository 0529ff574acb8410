# SPDX-License-Identifier: LGPL-2.1-or-later
# Writes the section FUNCTIONS of gsock(3) or gsock-admin(3) from the comments of its header.
# ../build.mk puts it in the place of @FUNCTIONS@ in the page's source.
function escaped(s) {
	gsub(/\\/, "\\e", s)
	gsub(/-/, "\\-", s)
	gsub(/'/, "\\(aq", s)
	return s
}

BEGIN { print ".SH FUNCTIONS" }

/^\/\* ---- .* ---- \*\/$/ {
	sub(/^\/\* ---- /, "")
	sub(/ ---- \*\/$/, "")
	print ".SS " $0
	next
}

# A comment: one line, or several that begin with " * ".
/^\/\* .* \*\/$/ {
	text = substr($0, 4, length($0) - 6) "\n"
	next
}
/^\/\*$/ { text = "" }
/^ \* / { text = text substr($0, 4) "\n" }

# A function, up to its semicolon, with the comment before it.
/^[a-z].*gsock_[a-z_]*\(/ { proto = "" }
/^[a-z].*gsock_[a-z_]*\(/ || proto != "" {
	sub(/^[ \t]+/, "")
	proto = proto (proto == "" || proto ~ /\($/ ? "" : " ") $0
	if (proto !~ /;$/)
		next
	printf ".TP\n.B %s\n%s", escaped(proto), escaped(text)
	proto = text = ""
}
