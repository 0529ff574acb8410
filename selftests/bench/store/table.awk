# SPDX-License-Identifier: GPL-2.0
# Print the figures of measure.sh beside their targets. Of several lines for one figure,
# the last counts. The variable "parts" selects the rows.

{ value[$1, $2] = $3 }

function show(number) {
	return number == "" ? "-" : sprintf(number < 100 ? "%.1f" : "%.0f", number)
}

# The target is a bound on gsock's value, or with the unit "x" on the ratio.
function row(part, name, text, relation, bound, unit,    ours, etcd, ratio, x, result) {
	if (!index(" " parts " ", " " part " "))
		return
	ours = value["gsock", name]
	etcd = value["etcd", name]
	ratio = ours != "" && etcd > 0 ? ours / etcd : ""
	x = unit == "x" ? ratio : ours
	if (x == "")
		result = "-"
	else
		result = (relation == ">=" ? x + 0 >= bound : x + 0 <= bound) ? "met" : "missed"
	printf format, text, show(ours), show(etcd), ratio == "" ? "-" : sprintf("%.3g", ratio),
		relation " " bound " " unit, result
}

function rates(place, where) {
	row("rate", "put1_" place, "writes/s, 1 client " where, ">=", 2, "x")
	row("rate", "put32_" place, "writes/s, 32 clients " where, ">=", 3.5, "x")
	row("rate", "get32_" place, "linear. reads/s, 32 clients " where, ">=", 3.5, "x")
}

END {
	format = "%-50s %7s %7s %8s  %-11s %s\n"
	detect = value["cluster", "detect"]
	printf format, "", "gsock", "etcd", "ratio", "target", "result"
	rates("local", "on a replica's node")
	rates("remote", "on a fourth node")
	row("memory", "memory", "resident MB of a replica, 100,000 keys", "<=", 0.2, "x")
	row("lock", "lock_kill", "lock handover, ms: kill -9 of the holder", "<=", 10, "ms")
	row("lock", "lock_cut", "lock handover, ms: holder's node cut off", "<=", detect + 500, "ms")
	row("pause", "pause_client", "longest pause, ms: idle client's node dies", "<=", 50, "ms")
	row("pause", "pause_follower", "longest pause, ms: replica's node (etcd: follower)",
	    "<=", detect + 200, "ms")
	row("pause", "pause_leader", "longest pause, ms: replica's node (etcd: leader)",
	    "<=", detect + 200, "ms")
	row("restart", "restart", "kB to restart after 100 missed writes, 100 MB", "<=", 1000, "kB")
}
