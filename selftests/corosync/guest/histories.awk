# SPDX-License-Identifier: GPL-2.0
# Compares the outputs of "cs_probe --history", one file for each node.
#
# The events of a ring form one sequence, which is kept as the successor of each event. A client
# sees a part of it without gaps, from the start of the ring or from its own join. A client that
# goes on with other nodes has seen the end. So a message that only an isolated node has received
# (uniform delivery), or only some survivors (virtual synchrony), contradicts that end.

function violation(text) {
	print "# " FILENAME ", ring " ring ": " text
	violations++
}

function record(event) {
	if (!((ring, last) in successor))
		successor[ring, last] = event
	else if (successor[ring, last] != event)
		violation("after " last " comes " event ", but elsewhere " successor[ring, last])
	else
		agreements++
	last = event
}

function number_of(id) {
	return substr(id, index(id, ".") + 1) + 0
}

function enter_ring(id, nodes, size) {
	if (id in nodes_of && nodes_of[id] != nodes)
		violation("the next ring, " id ", has the nodes" nodes ", but elsewhere" nodes_of[id])
	nodes_of[id] = nodes

	# A client is told of its first ring after its join.
	if (ring == "") {
		ring = id
		return
	}

	if (number_of(id) <= number_of(ring))
		violation("the number of the next ring, " id ", is not higher")
	if (size > 1) {
		record("the end")
		has_survivors[ring] = 1
	} else {
		isolations[ring]++
	}
	ring = id
	last = "the start"
}

FNR == 1 { ring = "" }
$2 != "history" { next }

$3 == "ring" {
	nodes = ""
	for (i = 5; i <= NF; i++)
		nodes = nodes " " $i
	# The id must not be compared as a number, for which 1.1 and 1.10 are the same.
	enter_ring($4 "", nodes, NF - 4)
	next
}

{
	event = substr($0, index($0, $3))
	if (ring == "")
		last = event
	else
		record(event)
}

END {
	for (ring in has_survivors)
		compared += isolations[ring]
	print "# " agreements + 0 " events and " compared + 0 " isolations compared"
	exit violations || !agreements || !compared
}
