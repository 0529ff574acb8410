# SPDX-License-Identifier: GPL-2.0
"""events.py GROUP: translate the kernel's trace of a lab into the input of diagram.py.

The trace has the module's tracepoints for views and messages, its log messages for
suspensions, and the lab's marks for faults. The members of one node share a line. If GROUP is
empty, the group with the most views is taken.
"""
import re
import sys
from collections import Counter, defaultdict
from typing import NamedTuple

# More arrows than this would hide the views.
MESSAGES_MAX = 40


class Record(NamedTuple):
    """An entry of the trace. kind and id are those of diagram.py; a fault has no group."""
    time: float
    node: str
    kind: str
    id: str = ''
    group: str = ''


def parse(line):
    """Return the record in a line of the trace, or None."""
    match = re.search(r' (\d+\.\d+): (\w+): (.*)', line)
    if not match:
        return None
    time, source, text = float(match[1]), match[2], match[3]

    if source == 'console':
        match = re.search(r'gsock: node (\d+): (suspend|resume)', text)
        return match and Record(time, match[1], match[2])

    fields = dict(re.findall(r'(\w+)=(\S+)', text))
    if 'fault' in fields:
        return Record(time, fields['node'], fields['fault'])
    if source in ('group_send', 'group_deliver'):
        name = '{sender_node}/{sender_port}/{lamport}'.format(**fields)
    elif source == 'group_view' and fields['local'] == '0':
        return Record(time, fields['node'], 'leave', group=fields['group'])
    # The view that precedes a state transfer changes no member.
    elif source == 'group_view' and (fields['joined'], fields['left']) != ('0', '0'):
        name = '{epoch}.{seq}'.format(**fields)
    else:
        return None
    return Record(time, fields['node'], source.removeprefix('group_'), name, fields['group'])


def choose_group(records, wanted):
    views = Counter(record.group for record in records if record.kind == 'view')
    if not views:
        sys.exit('gsock-lab: there is no diagram, because no program has joined a group')
    if wanted and wanted not in views:
        sys.exit(f'gsock-lab: there is no group "{wanted}" to draw, only: {" ".join(views)}')
    return wanted or views.most_common(1)[0][0]


def too_many_messages(records, trace):
    counts = re.findall(r'entries-written: (\d+)/(\d+)', trace)
    overflowed = any(kept != written for kept, written in counts)
    return overflowed or sum(record.kind == 'send' for record in records) > MESSAGES_MAX


def of_members(records):
    """Yield the records, with suspensions only for members, and a "leave" for each departure."""
    readers = defaultdict(set)
    for record in records:
        if record.kind == 'view':
            readers[record.id].add(record.node)

    # Whether each node that has a member is suspended.
    suspended = {}
    for record in records:
        if record.kind in ('suspend', 'resume', 'leave') and record.node not in suspended:
            continue

        # A node whose last socket was closed does not see the view that says so.
        if record.kind == 'view' and record.id in readers:
            for absent in sorted(suspended.keys() - readers.pop(record.id)):
                if not suspended[absent]:
                    del suspended[absent]
                    yield Record(record.time, absent, 'leave')

        if record.kind in ('view', 'suspend', 'resume'):
            suspended[record.node] = record.kind == 'suspend'
        elif record.kind in ('leave', 'crash'):
            suspended.pop(record.node, None)
        yield record


def main():
    trace = sys.stdin.buffer.read().decode(errors='replace')
    records = sorted(filter(None, map(parse, trace.splitlines())), key=lambda record: record.time)
    group = choose_group(records, sys.argv[1])
    records = [record for record in records if record.group in ('', group)]

    note = ''
    if too_many_messages(records, trace):
        records = [record for record in records if record.kind not in ('send', 'deliver')]
        note = ', without its many messages'
    print(f'gsock-lab: drawing the group "{group}"{note}', file=sys.stderr)

    for record in of_members(records):
        print(record.time, f'n{record.node}', record.kind, record.id)


if __name__ == '__main__':
    main()
