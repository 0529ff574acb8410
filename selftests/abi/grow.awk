# SPDX-License-Identifier: GPL-2.0
# Copies a public header, and appends a field to each structure that may grow: those that
# begin with their size, the results that a library owns, and those of the socket that are
# not part of another structure or of an array.
/^struct gsock_(kv_|commit_)?result \{/ { grows = 1 }
/^struct group_.* \{/ && !/group_(view_id|member|node|diag_.*) / { grows = 1 }
/^\tuint32_t size;/ { grows = 1 }

/^\};/ && grows {
	print "\tunsigned long long later[2];"
	grows = 0
}
{ print }
