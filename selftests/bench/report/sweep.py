# SPDX-License-Identifier: GPL-2.0
"""The sweep of scale/bench.sh: its plot, and the places where the throughput jumps.

The sweep varies pairs of variables. A row has the name sweep-NETWORK-FIRST-SECOND/Y/X, where X
is the value of the first variable, and Y that of the second.
"""
import subprocess
from itertools import groupby, pairwise
from pathlib import Path
from typing import NamedTuple

# Neighbouring points whose throughputs differ by more than this factor need an explanation.
CLIFF = 2
ORDERS = {1: 'FIFO', 2: 'causal', 3: 'total', 4: 'safe'}
AXES = {'nodes': 'nodes', 'size': 'bytes of a message', 'senders': 'senders'}


class Pair(NamedTuple):
    """The two variables of a grid, and its network: unicast or multicast."""
    network: str
    first: str
    second: str


def grids(figures):
    """Return the payload in MB/s as {Pair: {(X, Y): throughput}}."""
    result = {}
    for key, mbytes in figures.items():
        row, field = key.split(':')
        if row.startswith('sweep-') and field == 'mbytes':
            series, y, x = row.split('/')
            pair = Pair(*series.split('-')[1:])
            result.setdefault(pair, {})[int(x), int(y)] = mbytes
    return result


def curves(grid):
    """Return the points of a grid as {Y: [(X, throughput), ...]}, both in ascending order."""
    result = {}
    for x, y in sorted(grid, key=lambda point: point[::-1]):
        result.setdefault(y, []).append((x, grid[x, y]))
    return result


def transposed(grid):
    return {(y, x): mbytes for (x, y), mbytes in grid.items()}


def label(variable, value):
    if variable == 'order':
        return ORDERS[value]
    if variable == 'share':
        return f'{value} %'
    return f'{value:,}'


def span(low, high):
    return low if low == high else f'{low} to {high}'


def is_cliff(factor):
    return not 1 / CLIFF <= round(factor, 2) <= CLIFF


def steps(grid):
    """Return the factor of each step in X as {(X, next X): [(Y, factor), ...]}."""
    result = {}
    for y, points in curves(grid).items():
        for (left, before), (right, after) in pairwise(points):
            result.setdefault((left, right), []).append((y, after / before))
    return result


def cliffs_along(pair, grid):
    """Yield the cliffs in the first variable. Consecutive values of the second share a line."""
    for (left, right), factors in sorted(steps(grid).items()):
        for steep, run in groupby(factors, lambda point: is_cliff(point[1])):
            if not steep:
                continue
            ys, values = zip(*run)
            yield [f'{pair.first} {span(label(pair.first, left), label(pair.first, right))}',
                   f'{pair.second} {span(label(pair.second, ys[0]), label(pair.second, ys[-1]))}',
                   pair.network, span(f'{min(values):.2f}', f'{max(values):.2f}')]


def cliffs(figures):
    """Return the table of all neighbouring points that differ by more than CLIFF."""
    lines = [['step of the sweep', 'where', 'network', 'factor of the MB/s']]
    for pair, grid in grids(figures).items():
        lines += cliffs_along(pair, grid)
        lines += cliffs_along(Pair(pair.network, pair.second, pair.first), transposed(grid))
    return lines


def panel(pair, grid):
    """Return the commands of gnuplot for one grid."""
    styles, data = [], []
    for number, (y, points) in enumerate(curves(grid).items(), 1):
        styles.append(f'"-" with linespoints linestyle {number} title "{label(pair.second, y)}"')
        data += [f'{x} {mbytes}' for x, mbytes in points] + ['e']

    base = 16 if pair.first == 'size' else 2
    return [f'set title "{pair.network}"', f'set key title "{pair.second}"',
            f'set xlabel "{AXES[pair.first]}"', f'set logscale x {base}',
            'plot ' + ', '.join(styles), *data]


def plot(figures, path):
    script = [Path(__file__).with_name('style.gnuplot').read_text()]
    for pair, grid in grids(figures).items():
        script += panel(pair, grid)
    script.append('unset multiplot\n')

    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(subprocess.check_output(['gnuplot'], input='\n'.join(script), text=True))
