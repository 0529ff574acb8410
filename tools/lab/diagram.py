#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Draw the events of one group as a space-time diagram, and print it as SVG.

    make demo
    tools/lab/diagram.py build/vm/demo.out >tools/docs/demo.svg

Each line of the input is "SECONDS MEMBER KIND [ID]", as in "12.5 n1 send apple-3". All times
are of one clock, and the lines may have any order. Empty lines and those that begin with "#"
are ignored. A member and an id are any single words. The kinds are:

    view ID       The member reads this view. Its line begins here, also after a crash.
    send ID       It submits a message, whose id no other message has.
    deliver ID    It reads that message.
    suspend       It is suspended, until "resume" or its next view.
    resume        It continues in the same view.
    leave         It leaves the group.
    crash         Its node crashes.
    cut, slow     Its node loses the network, or its link becomes slow.
    heal          The network of its node works again.
    pause         Its process is frozen, until "unpause" or its end.
    unpause       Its process continues.
    respawn       Its process is killed, and started again.

The diagram keeps the order of the events, but not their distances: a message takes about a
thousandth of the time in which a failure is detected.
"""
import argparse
import sys
from collections import defaultdict
from html import escape
from typing import NamedTuple

# The room before an event of each kind, in relative units.
ROOM = {'view': 1, 'send': 1.5, 'deliver': 1, 'suspend': 2, 'resume': 2, 'crash': 3, 'cut': 2,
        'heal': 2, 'slow': 2, 'leave': 1, 'pause': 2, 'unpause': 2, 'respawn': 3}
# The additional room before a new view, for its label.
VIEW_ROOM = 5
KINDS_WITH_ID = ('view', 'send', 'deliver')
CAPTIONS = {'crash': 'crashes', 'cut': 'is cut off', 'slow': 'is slow', 'heal': 'is healed',
            'pause': 'is paused', 'unpause': 'continues', 'respawn': 'respawns'}

# In pixels.
MIN_WIDTH = 880
MIN_UNIT = 3
LETTER = 8
LEFT, RIGHT, TOP, BOTTOM = 40, 24, 84, 84
LANE = 76
OVERHANG = 16

# The picture has a background of its own, so that it suits light and dark pages.
PAPER, INK, GREY, FAULT = '#ffffff', '#1f2328', '#656d76', '#cf222e'
LINK_COLOURS = {'cut': '#ffe3e0', 'slow': '#fff1c2'}
PAUSE_COLOUR = '#cfe3f7'
SENDER_COLOURS = ('#0072b2', '#c77c00', '#00875f', '#a8508a')


class Event(NamedTuple):
    """A line of the input, and its horizontal position in pixels."""
    time: float
    member: str
    kind: str
    id: str = ''
    x: float = 0


def parse(file):
    """Return the events of a file in the order of time. Exit at an invalid line."""
    events = []
    for number, row in enumerate(file, 1):
        if not row.strip() or row.startswith('#'):
            continue
        try:
            time, member, kind, *ids = row.split()
            if kind not in ROOM or len(ids) != (1 if kind in KINDS_WITH_ID else 0):
                raise ValueError
            events.append(Event(float(time), member, kind, *ids))
        except ValueError:
            sys.exit(f'{file.name}:{number}: not an event; --help describes the format')

    if not events:
        sys.exit(f'{file.name} has no events')
    return sorted(events, key=lambda event: event.time)


def place(events):
    """Return the events with positions that fill the picture, which is wider for a long run."""
    positions, views, position = [], set(), 0
    for event in events:
        position += ROOM[event.kind]
        if event.kind == 'view' and event.id not in views:
            views.add(event.id)
            position += VIEW_ROOM
        positions.append(position)

    scale = max((MIN_WIDTH - LEFT - RIGHT) / position, MIN_UNIT)
    return make_room([e._replace(x=LEFT + at * scale) for e, at in zip(events, positions)])


def make_room(events):
    """Move events to the right where the labels of views or of faults would overlap."""
    labels = {view: label_of(readers) for view, readers in by_id(events, 'view').items()}
    label_ends, caption_end = [0, 0], 0
    moved, shift = [], 0
    for event in events:
        x = event.x + shift
        if event.kind == 'view' and event.id in labels:
            # The labels alternate between two rows.
            x = max(x, label_ends[-2])
            label_ends.append(x + LETTER * (len(labels.pop(event.id)) + 2))
        elif event.kind in CAPTIONS:
            x = max(x, caption_end)
            caption_end = x + LETTER * len(caption_of(event))
        shift = x - event.x
        moved.append(event._replace(x=x))
    return moved


def label_of(readers):
    return ' '.join(sorted(event.member for event in readers))


def caption_of(fault):
    return f'{fault.member} {CAPTIONS[fault.kind]}'


def width_of(events):
    """Return the width of the picture, including the texts of the last events."""
    ends = [readers[-1].x + LETTER * len(label_of(readers))
            for readers in by_id(events, 'view').values()]
    ends += [e.x + LETTER * len(caption_of(e)) for e in events if e.kind in CAPTIONS]
    return round(max(ends + [events[-1].x + RIGHT]))


def by_id(events, kind):
    """Return a list of the events of this kind for each id."""
    found = defaultdict(list)
    for event in events:
        if event.kind == kind:
            found[event.id].append(event)
    return found


def end_of(start, events, kinds):
    """Return the position of the member's next event of these kinds, or the right edge."""
    later = (e.x for e in events if e.member == start.member and e.x > start.x and e.kind in kinds)
    return next(later, None) or width_of(events) - RIGHT / 2


# ---- shapes ----

def line(points, colour, width, more=''):
    path = ' '.join(f'{x:.1f},{y:.1f}' for x, y in points)
    print(f'<polyline points="{path}" fill="none" stroke="{colour}" stroke-width="{width}"{more}/>')


def text(x, y, words, colour=INK, anchor='middle'):
    print(f'<text x="{x:.1f}" y="{y}" fill="{colour}" text-anchor="{anchor}">{escape(words)}</text>')


def dot(x, y, colour, fill, radius=3):
    print(f'<circle cx="{x:.1f}" cy="{y}" r="{radius}" stroke="{colour}" fill="{fill}"/>')


def arrow(start, end, colour):
    line([start, end], colour, 1.1, f' marker-end="url(#head{colour[1:]})"')


def dashes(points):
    line(points, GREY, 2, ' stroke-dasharray="3 4"')


def view_cut(points):
    line(points, INK, 3, ' stroke-linejoin="round" stroke-linecap="round"')


# ---- the parts of the picture; `lanes` has the vertical position of each member ----

def draw_head(width, height):
    print(f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
          f'viewBox="0 0 {width} {height}" font-family="sans-serif" font-size="14">')
    print('<title>The views and messages of a group, from left to right</title>')
    for colour in SENDER_COLOURS:
        print(f'<marker id="head{colour[1:]}" markerWidth="7" markerHeight="6" refX="7" refY="3" '
              f'orient="auto"><path d="M0,0 7,3 0,6z" fill="{colour}"/></marker>')
    print(f'<rect width="{width}" height="{height}" rx="8" fill="{PAPER}"/>')


def draw_members(events, lanes):
    """Draw the line of each member, and its faults with their captions."""
    caption_y = max(lanes.values()) + OVERHANG + 18
    for fault in (e for e in events if e.kind in CAPTIONS):
        colour = GREY if fault.kind in ('heal', 'unpause') else FAULT
        text(fault.x, caption_y, caption_of(fault), colour, 'start')
        if fault.kind in LINK_COLOURS:
            y, end = lanes[fault.member], end_of(fault, events, ('heal', 'crash'))
            line([(fault.x, y), (end, y)], LINK_COLOURS[fault.kind], 2 * OVERHANG)

    # These lie on top of the faults of the links.
    for fault in events:
        x, y = fault.x, lanes[fault.member]
        if fault.kind == 'pause':
            end = end_of(fault, events, ('unpause', 'respawn', 'leave', 'crash'))
            line([(x, y), (end, y)], PAUSE_COLOUR, OVERHANG)
        elif fault.kind == 'respawn':
            dot(x, y, FAULT, FAULT, 6)

    for member, y in lanes.items():
        text(LEFT, y + 5, member, anchor='end')

    changes = ('view', 'suspend', 'resume', 'leave', 'crash')
    first_send = min((e.x for e in events if e.kind == 'send'), default=events[-1].x)
    running = set()
    for event in (e for e in events if e.kind in changes):
        x, y = event.x, lanes[event.member]
        stretch = [(x, y), (end_of(event, events, changes), y)]
        if event.kind == 'crash':
            running.discard(event.member)
            for slope in (-7, 7):
                line([(x - 7, y - slope), (x + 7, y + slope)], FAULT, 3)
        elif event.kind == 'leave':
            running.discard(event.member)
            line([(x, y - 6), (x, y + 6)], GREY, 2)
        elif event.kind == 'suspend':
            dashes(stretch)
        else:
            line(stretch, GREY, 2)
            if event.member not in running and x > first_send:
                text(x - 8, y + 18, 'joins', anchor='end')
            running.add(event.member)


def draw_messages(events, lanes):
    """Draw an arrow from the sender of each message to each other member that has read it."""
    colours = {member: SENDER_COLOURS[i % len(SENDER_COLOURS)] for i, member in enumerate(lanes)}
    deliveries = by_id(events, 'deliver')
    for send in (e for e in events if e.kind == 'send'):
        start, colour = (send.x, lanes[send.member]), colours[send.member]
        for delivery in deliveries[send.id]:
            if delivery.member != send.member:
                arrow(start, (delivery.x, lanes[delivery.member]), colour)
        dot(*start, colour, colour if deliveries[send.id] else PAPER)


def draw_views(events, lanes):
    """Draw each view as a cut through its members. The labels alternate between two rows."""
    for number, readers in enumerate(by_id(events, 'view').values()):
        readers.sort(key=lambda event: event.member)
        points = [(event.x, lanes[event.member]) for event in readers]
        (first_x, _), (last_x, last_y) = points[0], points[-1]
        top = TOP - OVERHANG - 10 - 22 * (number % 2)

        view_cut([(first_x, top), *points, (last_x, last_y + OVERHANG)])
        for point in points:
            dot(*point, INK, INK, 4.5)
        text(first_x - 4, top - 8, label_of(readers), anchor='start')


def draw_legend(events, y):
    colour = SENDER_COLOURS[0]
    view_cut([(30, y - 8), (30, y + 8)])
    text(40, y + 5, 'view, with its members', GREY, 'start')
    arrow((230, y), (256, y), colour)
    text(264, y + 5, 'message', GREY, 'start')
    dashes([(356, y), (382, y)])
    text(390, y + 5, 'suspended', GREY, 'start')
    if by_id(events, 'send').keys() - by_id(events, 'deliver').keys():
        dot(500, y, colour, PAPER)
        text(510, y + 5, 'lost message', GREY, 'start')
    text(MIN_WIDTH - RIGHT, y + 5, 'time runs right, not to scale', GREY, 'end')


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('events', type=argparse.FileType(), help='the input, or - for a pipe')
    events = place(parse(parser.parse_args().events))
    members = sorted({event.member for event in events})
    lanes = {member: TOP + i * LANE for i, member in enumerate(members)}
    height = max(lanes.values()) + BOTTOM

    draw_head(width_of(events), height)
    draw_members(events, lanes)
    draw_messages(events, lanes)
    draw_views(events, lanes)
    draw_legend(events, height - 20)
    print('</svg>')


if __name__ == '__main__':
    main()
