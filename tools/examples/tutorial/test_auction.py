# SPDX-License-Identifier: MIT
"""Tests of the auction of group-tutorial(7): gsock-lab run pytest-3 test_auction.py

pytest itself runs in the lab, so all tests share one boot.
"""
import os
import queue
import subprocess
import threading
from pathlib import Path

import pytest

PROGRAM = Path(__file__).with_name("auction5.py")
TIMEOUT = 60


def lab(*words):
    subprocess.run(["gsock-lab", *words], check=True)


class Member:
    """The program on one node. "gsock-lab on" passes on its input, output and signals."""

    def __init__(self, node):
        self.node = node
        self.process = subprocess.Popen(["gsock-lab", "on", node, PROGRAM], text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.lines = queue.Queue()
        threading.Thread(target=self.read_lines, daemon=True).start()

    def read_lines(self):
        for line in self.process.stdout:
            print(f"{self.node}: {line}", end="")  # pytest shows this after a failure.
            self.lines.put(line.strip())

    def bid(self, amount):
        print(amount, file=self.process.stdin, flush=True)

    def expect(self, prefix):
        """Return the next line of output that begins with prefix."""
        try:
            while not (line := self.lines.get(timeout=TIMEOUT)).startswith(prefix):
                pass
        except queue.Empty:
            pytest.fail(f"{self.node} has not printed {prefix!r}")
        return line


@pytest.fixture
def members():
    """A member on each of three nodes, oldest first. Each test leaves a whole cluster."""
    if "GSOCK_LAB_NODES" not in os.environ:
        pytest.exit("these tests need the lab: gsock-lab run pytest-3", returncode=1)

    started = []
    try:
        for node in ("n1", "n2", "n3"):
            started.append(Member(node))
            started[-1].expect("I am the auctioneer" if node == "n1" else "state:")
        yield started
    finally:
        for member in started:
            member.process.kill()
            member.process.wait()
        lab("calm")


def test_equal_bids_have_one_winner(members):
    lab("slow", "all", "50ms")
    for member in members[1:]:
        member.bid(10)
    assert len({member.expect("best bid:") for member in members}) == 1


def test_an_accepted_bid_survives_a_crash(members):
    first, second, _ = members
    first.bid(20)
    first.expect("best bid: 20")

    lab("crash", "n1")
    second.expect("I am the auctioneer")

    lab("restart", "n1")
    members.append(Member("n1"))
    assert members[-1].expect("state:") == "state: the best bid is 20"
