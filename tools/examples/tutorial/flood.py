#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Send 6 MB of worthless bids to the auction of group-tutorial(7), and then a bid of 90."""
import gsock

with gsock.connect("auction") as client:
    for _ in range(100):
        client.send(b"0".ljust(60000))
    client.send(b"90")
    client.flush()
