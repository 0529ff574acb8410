# SPDX-License-Identifier: GPL-2.0
# Print the figures of faults.sh. A line is "SYSTEM fault_NAME ROLE OFFERED BYTES RATE MEDIAN
# PAUSE"; of several for one system and row, the last counts. The variable "rows", unless it
# is empty, is a pattern for the names.

$2 == "detect" { detect = $3 }

sub(/^fault_/, "", $2) && $2 ~ "^(" (rows == "" ? ".*" : rows) ")$" {
	if (!($2 in role))
		names[count++] = $2
	role[$2] = $3
	offered[$2] = $4
	bytes[$2] = $5
	rate[$1, $2] = $6
	median[$1, $2] = $7
	pause[$1, $2] = $8
}

function figures(store, name) {
	if (!((store, name) in rate))
		return sprintf(columns, "-", "-", "-")
	return sprintf(columns, rate[store, name], median[store, name], pause[store, name])
}

# A fault of the sequencer may cost the detection time and one recovery.
function result(store, name,    limit) {
	if (!((store, name) in rate))
		return "-"
	limit = role[name] == "leader" ? detect + 300 : 100
	if (rate[store, name] < 0.9 * offered[name] || median[store, name] >= 20)
		return "missed"
	return pause[store, name] <= limit ? "met" : "missed"
}

END {
	columns = "%6s %7s %6s"
	format = "%-24s %14s  %21s  %-6s  %21s  %-6s  %21s\n"
	titles = sprintf(columns, "rate", "median", "pause")
	print "writes/s, and ms; the target is 90 % of the rate, a median below 20 ms,"
	print "and no pause above 100 ms, or " detect + 300 " ms if the sequencer fails"
	printf format, "", "", "gsock", "", "gateway", "", "etcd"
	printf format, "fault", "offered", titles, "target", titles, "target", titles
	for (i = 0; i < count; i++) {
		name = names[i]
		printf format, name, offered[name] " of " bytes[name] " B", figures("gsock", name),
			result("gsock", name), figures("gateway", name), result("gateway", name),
			figures("etcd", name)
	}
}
