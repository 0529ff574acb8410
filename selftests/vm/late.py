#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Checks that a paused node delivered no stale message after it resumed.

    late.py HISTORY PAUSES

Node 3 runs alone in a guest that was paused several times while the other nodes
continued. PAUSES has a line for each pause: the epoch that the pause ended, a time
just after the pause began (on the other guest's clock), and a time just before (on
the clock of node 3). A message sent in that epoch after the pause began may be
delivered on the other nodes, but not on node 3, which resumes after the epoch ended.
"""

import json
import sys

# The resolution of the clocks and the minimum length of a pause, in ms.
TICK = 10
MIN_PAUSE = 10000


def main() -> int:
    """Reads both files; returns the exit status."""
    with open(sys.argv[1], "rb") as stream:
        lines = [json.loads(line) for line in stream]
    with open(sys.argv[2], "rb") as stream:
        pauses = [[int(word) for word in line.split()] for line in stream]
    sent = {line["id"]: line for line in lines if line["e"] == "send"}
    exercised = False
    status = 0
    for epoch, others, own in pauses:
        late = {ident for ident, line in sent.items()
                if line["ms"] > (own + MIN_PAUSE if is_on_3(line)
                                 else others + TICK)}
        delivered = [line for line in lines if line["e"] == "deliver"
                and line["id"] in late
                and line["view"].startswith(f"{epoch}.")]
        wrong = [line for line in delivered if is_on_3(line)]
        print(f"messages sent to epoch {epoch} after node 3 had stopped:"
              f" {len(delivered) - len(wrong)} deliveries to others,"
              f" {len(wrong)} to its members")
        for line in wrong[:10]:
            print(json.dumps(line))
        exercised = exercised or bool(delivered)
        if wrong:
            status = 1
    # Without any such message nothing was tested.
    return status if exercised else 1


def is_on_3(line: dict) -> bool:
    """Returns true if the line comes from a member on node 3."""
    return line["m"].startswith("n3-")


if __name__ == "__main__":
    sys.exit(main())
