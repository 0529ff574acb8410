#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Turn the rows of measure.sh into tables, bench.json and plots.

    report.py ROWS_FILE BUILD_DIR [--merge]

With --merge, the rows that were not measured keep their figures from bench.json, for
the ratios. Only tables and targets with a new figure are printed.
"""
import json
import subprocess
import sys
from pathlib import Path

RATE = 'messages/s'
# The title, the meaning of X, and the unit of each series.
SERIES = {
    'size': ('three nodes', 'bytes', RATE),
    'nogso': ('without GSO', 'bytes', RATE),
    'key': ('with a key', 'bytes', RATE),
    'keynogso': ('with a key, without GSO', 'bytes', RATE),
    'state': ('state transfer', 'bytes', 'writes/s'),
    'keystate': ('state transfer with a key', 'bytes', 'writes/s'),
    'latency': ('latency at 64 B', 'offered/s', 'microseconds, median'),
    'nodes': ('1,000 B by nodes', 'nodes', RATE),
    'join': ('until all that join at once have the full view', 'nodes', 'ms'),
    'groups': ('1,000 B by groups', 'groups', RATE),
    'loss': ('1,000 B by loss, without GSO', '% lost', RATE),
    'view': ('from a failure to the next view', 'failure', 'ms'),
}
PLOTS = {'size': 'xy', 'nogso': 'xy', 'key': 'xy', 'latency': 'xy', 'nodes': 'xy',
         'groups': 'x', 'loss': ''}
SYSTEMS = 'none fifo causal total safe state tcp udp tipc corosync'.split()
SIZES = (64, 1000, 8000, 65000, 1048576)

# Each target bounds the ratio of two rows.
TARGETS = (
    [(f'size/total/{s}', f'size/tcp/{s}', bound, 'more')
     for s, bound in zip(SIZES, (4.5, 4, 1.5, 0.6, 0.6))] +
    [(f'nogso/total/{s}', f'nogso/tcp/{s}', 2, 'more') for s in SIZES] +
    [(f'size/safe/{s}', f'size/total/{s}', 0.9, 'more') for s in SIZES] +
    [('latency/total/300', 'latency/tcp/300', 0.9, 'less'),
     ('state/state/65536', 'state/tcp/65536', 0.45, 'more'),
     ('loss/total/1', 'loss/total/0', 0.8, 'more'),
     ('key/total/64', 'key/tipc/64', 1, 'more'),
     ('key/total/1000', 'key/tipc/1000', 0.8, 'more')] +
    # At 64 nodes a message is 9 times as many deliveries as at 8.
    [('nodes/total/64', 'nodes/total/8', round(0.7 / 9, 3), 'more'),
     ('nodes/total/64', 'nodes/tipc/64', 1, 'more'),
     ('nodes/total/64', 'nodes/udp/64', 1, 'more')] +
    [(f'key/total/{s}', f'key/corosync/{s}', bound, 'more')
     for s, bound in zip(SIZES, (3, 2, 2))])


def parse(path):
    """Return the description of the guest, and the rows by name."""
    guest, rows = '', {}
    for line in path.read_text().splitlines():
        if line.startswith('#'):
            guest = line[2:]
            continue
        name, *figures = line.split()
        if name.startswith('latency/'):
            rows[name] = dict(zip(('rate', 'value', 'p99'), map(float, figures)))
            # Beyond the capacity, latency only measures the length of the run.
            if rows[name]['rate'] < 0.9 * float(name.split('/')[2]):
                rows[name]['value'] = rows[name]['p99'] = None
        else:
            rows[name] = {'value': float(figures[0])}
    return guest, rows


def grid(rows, series):
    """Return the systems of a series, and for each X their values."""
    names = [name.split('/') for name in rows if name.startswith(series + '/')]
    systems = [s for s in SYSTEMS if any(name[1] == s for name in names)]
    xs = sorted({name[2] for name in names}, key=lambda x: x if x.isalpha() else float(x))
    return systems, {x: [rows.get(f'{series}/{s}/{x}', {}).get('value') for s in systems]
                     for x in xs}


def print_table(rows, series):
    title, x_name, unit = SERIES[series]
    systems, lines = grid(rows, series)
    print(f'\n{series}: {title}; {unit}')
    print(''.join(f'{word:>10}' for word in [x_name] + systems))
    for x, values in lines.items():
        cells = ['-' if v is None else f'{v:,.{int(v < 100)}f}' for v in values]
        print(''.join(f'{word:>10}' for word in [x] + cells))


def plot(rows, series, directory):
    title, x_name, unit = SERIES[series]
    systems, lines = grid(rows, series)
    data = '\n'.join(' '.join([x] + [str(v or 'NaN') for v in values])
                     for x, values in lines.items())
    curves = ', '.join(f'$rows using 1:{i + 2} with linespoints linewidth 2 title "{s}"'
                       for i, s in enumerate(systems)
                       if s not in ('none', 'fifo', 'causal'))
    if len(lines) < 2 or not curves:
        return
    script = directory / f'{series}.gnuplot'
    script.write_text(f'''set terminal svg size 720,420 background "white"
set output "{series}.svg"
set title "{title}"
set xlabel "{x_name}"
set ylabel "{unit}"
set key outside
set grid
{f"set logscale {PLOTS[series]}" if PLOTS[series] else ""}
{"" if "y" in PLOTS[series] else "set yrange [0:]"}
$rows << END
{data}
END
plot {curves}
''')
    subprocess.run(['gnuplot', script.name], cwd=directory, check=True)


def main():
    guest, new = parse(Path(sys.argv[1]))
    result, plots = Path(sys.argv[2], 'bench.json'), Path(sys.argv[2], 'bench/plots')
    if not new:
        sys.exit('bench: the guest has measured nothing')
    old = json.loads(result.read_text()) if '--merge' in sys.argv and result.exists() else {}
    rows = {**(old['rows'] if old.get('guest') == guest else {}), **new}
    print(guest + ('; some figures are from earlier runs' if len(rows) > len(new) else ''))
    plots.mkdir(parents=True, exist_ok=True)
    for series in SERIES:
        if any(name.startswith(series + '/') for name in new):
            print_table(rows, series)
            if series in PLOTS:
                plot(rows, series, plots)
    print()
    targets = []
    for a, b, bound, better in TARGETS:
        if not all(rows.get(name, {}).get('value') for name in (a, b)):
            continue
        value = round(rows[a]['value'] / rows[b]['value'], 3)
        targets.append({'name': f'{a} : {b}', 'value': value, 'bound': bound,
                        'better': better})
        met = value >= bound if better == 'more' else value <= bound
        if a in new or b in new:
            print(f'{targets[-1]["name"]:44}{value:6.2f}  target {bound:4} or {better}'
                  f'{"" if met else "  MISSED"}')
    result.write_text(json.dumps({'guest': guest, 'one_boot': len(rows) == len(new),
                                  'targets': targets, 'rows': rows}, indent=1) + '\n')
    print(f'The figures are in {result}, and the plots in {plots}.')


main()
