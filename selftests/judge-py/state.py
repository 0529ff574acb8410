# SPDX-License-Identifier: GPL-2.0
"""V12: a view has one state, and only a member that has it is told to give it."""

from __future__ import annotations

from finding import Findings, some
from run import Run, view_text


def check(run: Run, findings: Findings) -> None:
    """Compares the states that programs say they have."""
    for (_, view), holders in run.states.items():
        kinds = {total: member.name for member, total, _ in holders}
        if len(kinds) > 1:
            findings.add(12, holders[-1][2],
                         f"members {some(kinds.values())} begin view"
                         f" {view_text(view)} with different states")
    for donor, view, line in run.donors:
        holders = run.states.get((donor.group, view), [])
        if all(member is not donor for member, _, _ in holders):
            findings.add(12, line,
                         f"member {donor.name} is a donor in view"
                         f" {view_text(view)}, and has no state there")
