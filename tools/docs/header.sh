#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# header.sh KERNEL_DOC HEADER: prints the page of the manual for a public C header. It fails
# if kernel-doc has a warning, for example about a parameter that is not described.
set -eu
kernel_doc=$1 header=$2
title="\`\`<$(basename "$(dirname "$header")")/$(basename "$header")>\`\`"

cat <<END
$title
${title//?/=}

\`The header itself\`_ has the constants and the conventions.

END
# Sphinx changed its directives for C in version 3.
text=$("$kernel_doc" -rst -sphinx-version 5.3 -Werror "$header")

# Unlike C, Sphinx does not let a function have the name of a structure. So such a function
# goes into a namespace, which the reader does not see.
while read -r name; do
	text=$(sed "/^\.\. c:function:: .*[ *]$name (/,/^\*\*Parameters/ {
		s/^\.\. c:function::/.. c:namespace-push:: functions\n\n&/
		s/^\*\*Parameters/.. c:namespace-pop::\n\n&/
	}" <<<"$text")
done < <(sed -n 's/^\.\. c:struct:: //p' <<<"$text")
echo "$text"
echo
cat <<END

The header itself
-----------------

.. literalinclude:: /$header
   :language: c
END
