#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Turn the rows of measure.sh into tables, bench.json and plots, or compare two runs."""
import argparse
import json
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

RATE = 'messages/s'
# A rate is sustained if the receivers get this share of what is offered.
SUSTAINED = 0.95
# --against fails if a figure is worse by more than this share.
TOLERANCE = 0.05


class Series(NamedTuple):
    """A table, with a line for each X and a column for each system."""
    title: str
    x_name: str
    unit: str
    factor: float = 1  # turns the figure of measure.sh into the unit
    log_axes: str | None = None  # the logarithmic axes of its plot; None for no plot

    @property
    def more_is_better(self):
        return self.unit.endswith('/s')


SERIES = {
    'size': Series('one sender, two receivers', 'bytes', RATE, log_axes='xy'),
    'mixed': Series('sizes that vary by a quarter', 'mean bytes', RATE),
    'senders': Series('three senders, in sum', 'bytes', RATE),
    'key': Series('encrypted', 'bytes', RATE, log_axes='xy'),
    'peers': Series('encrypted, from a node that is not the sequencer', 'bytes', RATE),
    'peertrip': Series('encrypted, one message at a time, by round trip', 'ms', RATE),
    'latency': Series('median latency at 64 B', 'offered/s', 'microseconds', log_axes='xy'),
    'p99': Series('99th percentile of the latency', 'offered/s', 'microseconds', log_axes='xy'),
    'rtt': Series('8,000 B by round trip', 'ms', 'MB/s', 8000 / 1e6, 'x'),
    'rtt64': Series('64 B by round trip', 'ms', RATE),
    'state': Series('state transfer by round trip', 'ms', 'MB/s', 65536 / 1e6),
    'keystate': Series('encrypted state transfer by round trip', 'ms', 'MB/s', 65536 / 1e6),
    'groups': Series('1,000 B by groups', 'groups', RATE),
    'loss': Series('1,000 B by loss, without GSO', '% lost', RATE),
    'nodes': Series('1,000 B by nodes', 'nodes', RATE),
    'join': Series('until all that join at once have the full view', 'nodes', 'ms'),
    'view': Series('from a failure to the next view', 'failure', 'ms'),
    'cpg': Series('libcpg', 'bytes', RATE),
    'roundtrip': Series('libcpg, one message at a time', 'bytes', RATE),
    'kill': Series('libcpg, from a kill to the next view', 'killed', 'ms'),
    'memory': Series('resident memory of the daemon for libcpg', 'when', 'MB'),
    'ring': Series('libcpg, 64 B in one large ring', 'nodes', RATE),
}

# The order of the columns. A system with a legend also has a curve in the plots.
SYSTEMS = {
    'none': None,
    'fifo': None,
    'causal': None,
    'total': 'AF_GROUP, total order',
    'safe': 'AF_GROUP, safe order',
    'batch': 'AF_GROUP, batches',
    'state': None,
    'tcp': 'TCP, default',
    'nodelay': 'TCP_NODELAY',
    'tcp-64k': 'TCP, writes of 64 KiB',
    'ktls': 'kTLS',
    'ktls-nagle': None,
    'ktls-64k': 'kTLS, writes of 64 KiB',
    'zmq': 'ZeroMQ',
    'udp': None,
    'tipc': None,
    'gsock-corosync': None,
    'corosync': None,
    'corosync-udp': None,
}


class Target(NamedTuple):
    """A bound for a row, or for its ratio to the best of the rows in `against`."""
    title: str
    row: str
    bound: float
    against: tuple[str, ...] = ()


def corosync_target(title, series, x, bound):
    return Target(f'gsock-corosync : Corosync, {title}', f'{series}/gsock-corosync/{x}', bound,
                  (f'{series}/corosync/{x}', f'{series}/corosync-udp/{x}'))


TARGETS = [
    Target('three senders : one, total order, 64 B', 'senders/total/64', 0.85, ('size/total/64',)),
    Target('three senders : one, safe order, 64 B', 'senders/safe/64', 0.75, ('size/safe/64',)),
    Target('mixed sizes : one size, 1,000 B', 'mixed/total/1000', 0.85, ('size/total/1000',)),
    Target('mixed sizes : one size, 8,000 B', 'mixed/total/8000', 0.85, ('size/total/8000',)),
    Target('batches : ZeroMQ, 64 B', 'size/batch/64', 1, ('size/zmq/64',)),
    Target('8,000 B at a round trip of 20 ms, MB/s', 'rtt/total/20', 120),
    Target('state transfer at a round trip of 20 ms, MB/s', 'state/state/20', 100),
    Target('with a key : kTLS, 1,000 B', 'key/total/1000', 1.7, ('key/ktls/1000',)),
    Target('with a key : kTLS, 8,000 B', 'key/total/8000', 0.75, ('key/ktls/8000',)),
    Target('1 % loss : no loss', 'loss/total/1', 0.8, ('loss/total/0',)),
    corosync_target('64 B', 'cpg', 64, 1),
    corosync_target('1,000 B', 'cpg', 1000, 1),
    corosync_target('100 kB', 'cpg', 100000, 5),
    corosync_target('round trips', 'roundtrip', 64, 3),
    corosync_target('idle memory', 'memory', 'idle', 1),
    corosync_target('peak memory', 'memory', 'peak', 1),
    Target('gsock-corosync notices a killed daemon, ms', 'kill/gsock-corosync/daemon', 50),
    Target('gsock-corosync, 32 nodes in one ring, messages/s', 'ring/gsock-corosync/32', 1),
]


def series_of(name):
    return SERIES[name.split('/')[0]]


def parse(path):
    """Return the description of the guest, and the figures by name in the units of SERIES.

    The latency is None at a rate that was not sustained, where it would only measure the
    length of the run.
    """
    guest, rows = '', {}
    for line in path.read_text().splitlines():
        if line.startswith('#'):
            guest = line[2:]
            continue

        name, *words = line.split()
        figures = [float(word) for word in words]
        series, system, x = name.split('/')
        if series != 'latency':
            rows[name] = figures[0] * SERIES[series].factor
            continue

        rate, median, tail = figures
        if rate < SUSTAINED * float(x):
            median = tail = None
        rows[name] = median
        rows[f'p99/{system}/{x}'] = tail

    if not rows:
        sys.exit(f'bench: {path} has no figures')
    return guest, rows


def number(value):
    if value is None:
        return '-'
    return f'{value:,.1f}' if value < 100 else f'{value:,.0f}'


# ---- tables and plots ----

def grid(rows, series):
    """Return the systems of a series, and for each X their values."""
    names = [name.split('/') for name in rows if name.startswith(series + '/')]
    systems = [s for s in SYSTEMS if any(name[1] == s for name in names)]
    xs = sorted({name[2] for name in names}, key=lambda x: x if x.isalpha() else float(x))
    return systems, {x: [rows.get(f'{series}/{s}/{x}') for s in systems] for x in xs}


def print_table(rows, name):
    series = SERIES[name]
    systems, lines = grid(rows, name)
    table = [[series.x_name, *systems]]
    table += [[x, *map(number, values)] for x, values in lines.items()]
    widths = [max(map(len, column)) + 2 for column in zip(*table)]

    print(f'\n{name}: {series.title}; {series.unit}')
    for line in table:
        print(''.join(cell.rjust(width) for cell, width in zip(line, widths)))


def curve(column, system):
    """A system has the same colour and symbol in all plots."""
    style = [s for s in SYSTEMS if SYSTEMS[s]].index(system) + 1
    return f'$rows using 1:{column} with linespoints linestyle {style} title "{SYSTEMS[system]}"'


def plot(rows, name, directory):
    series = SERIES[name]
    systems, lines = grid(rows, name)
    curves = [curve(i + 2, system) for i, system in enumerate(systems) if SYSTEMS[system]]
    if len(lines) < 2 or not curves:
        return

    script = [
        f'set output "{name}.svg"',
        f'set title "{series.title}"',
        f'set xlabel "{series.x_name}"',
        f'set ylabel "{series.unit}"',
        f'set logscale {series.log_axes}',
        '' if 'y' in series.log_axes else 'set yrange [0:]',
        'set xtics (' + ', '.join(f'"{float(x):,.7g}" {x}' for x in lines) + ')',
        '$rows << END',
        *(' '.join([x] + [str(v or 'NaN') for v in values]) for x, values in lines.items()),
        'END',
        'plot ' + ', '.join(curves),
    ]
    style = Path(__file__).with_name('style.gnuplot').read_text()
    (directory / f'{name}.gnuplot').write_text(style + '\n'.join(script) + '\n')
    subprocess.run(['gnuplot', f'{name}.gnuplot'], cwd=directory, check=True)


# ---- targets ----

def evaluate(target, rows):
    """Return the target's entry for bench.json, or None if a figure is lacking."""
    if not all(rows.get(name) for name in (target.row, *target.against)):
        return None

    more = series_of(target.row).more_is_better
    value = rows[target.row]
    if target.against:
        best = max if more else min
        value /= best(rows[name] for name in target.against)
    return {
        'name': target.title,
        'value': round(value, 3),
        'bound': target.bound,
        'better': 'more' if more else 'less',
        'met': value >= target.bound if more else value <= target.bound,
    }


def print_target(entry):
    print(f'{entry["name"]:50}{entry["value"]:9,.2f}  target {entry["bound"]:4} or '
          f'{entry["better"]}  {"met" if entry["met"] else "MISSED"}')


# ---- commands ----

def report(guest, new, build, merge):
    result, plots = build / 'bench.json', build / 'bench/plots'
    rows = new
    if merge and result.exists():
        old = json.loads(result.read_text())
        if old['guest'] == guest:
            rows = {**old.get('figures', {}), **new}
    print(guest + ('; some figures are from earlier runs' if len(rows) > len(new) else ''))

    plots.mkdir(parents=True, exist_ok=True)
    for name, series in SERIES.items():
        if any(row.startswith(name + '/') for row in new):
            print_table(rows, name)
            if series.log_axes:
                plot(rows, name, plots)

    print()
    entries = []
    for target in TARGETS:
        entry = evaluate(target, rows)
        if not entry:
            continue
        entries.append(entry)
        if new.keys() & {target.row, *target.against}:
            print_target(entry)

    result.write_text(json.dumps({'guest': guest, 'one_boot': len(rows) == len(new),
                                  'targets': entries, 'figures': rows}, indent=1) + '\n')
    print(f'The figures are in {result}, and the plots in {plots}.')


def compare(rows, base):
    """Print each row of `base` beside its present figure, and fail if one is much worse."""
    worse = []
    print(f'{"":24}{"base":>10}{"now":>10}')
    for name, before in base.items():
        # A few samples decide the 99th percentile.
        if name.startswith('p99/') or before is None:
            continue
        if not rows.get(name):
            sys.exit(f'bench: {name} has no figure now')

        change = rows[name] / before - 1
        loss = -change if series_of(name).more_is_better else change
        line = f'{name:24}{number(before):>10}{number(rows[name]):>10}{change:+8.1%}'
        if loss > TOLERANCE:
            worse.append(name)
            line += '  WORSE'
        print(line)

    if worse:
        sys.exit(f'bench: worse by more than {TOLERANCE:.0%}: {" ".join(worse)}')


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('rows', type=Path, help='the output of measure.sh')
    parser.add_argument('--build', type=Path, default=Path('build'),
                        help='the directory for bench.json and bench/plots')
    parser.add_argument('--merge', action='store_true',
                        help='take the rows that were not measured from bench.json')
    parser.add_argument('--against', type=Path, metavar='BASE',
                        help='only compare with this earlier output of measure.sh')
    args = parser.parse_args()

    guest, rows = parse(args.rows)
    if args.against:
        compare(rows, parse(args.against)[1])
    else:
        report(guest, rows, args.build, args.merge)


main()
