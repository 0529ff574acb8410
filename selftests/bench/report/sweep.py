# SPDX-License-Identifier: GPL-2.0
"""The sweep of scale/bench.sh: its plot, and the places where the rate jumps.

A curve is named ORDER,one or ORDER,all after its senders, or ORDER if X is their number.
"""
import subprocess
from itertools import groupby, pairwise
from pathlib import Path

from figures import rates

# Neighbouring points whose rates differ by more than this factor need an explanation.
CLIFF = 2
# From weak to strong. Each order is the neighbour of the next.
ORDERS = ['fifo', 'causal', 'total', 'safe']
# For each variable, the label of its axis and the ticks.
AXES = {
    'nodes': ('nodes (1,000 B)', (2, 3, 4, 8, 16, 32)),
    'size': ('bytes of a message (8 nodes)', (64, 250, 1000, 4000, 16000, 64000)),
    'mtu': ('MTU (8 nodes, 8,000 B)', (1500, 2500, 4000, 6000, 9000)),
    'senders': ('senders (16 nodes, 1,000 B)', (1, 2, 4, 8, 16)),
}


def is_cliff(factor):
    return not 1 / CLIFF <= round(factor, 2) <= CLIFF


def span(low, high, form):
    if low == high:
        return format(low, form)
    return f'{low:{form}} to {high:{form}}'


def describe(curve):
    return curve.replace(',one', ', one sender').replace(',all', ', all send')


def cliffs_along(variable, curves):
    for curve, points in curves.items():
        for left, right in pairwise(sorted(points)):
            factor = points[right] / points[left]
            if is_cliff(factor):
                yield [f'{variable} {left:,} to {right:,}', describe(curve), f'{factor:.2f}']


def cliffs_between(variable, curves, weak, strong):
    """Consecutive values of X at which the two orders differ share a line."""
    for curve, points in curves.items():
        if not curve.startswith(weak):
            continue

        other = curves[curve.replace(weak, strong)]
        factors = [(x, other[x] / points[x]) for x in sorted(points)]
        for differs, run in groupby(factors, lambda point: is_cliff(point[1])):
            if not differs:
                continue
            xs, values = zip(*run)
            place = describe(curve).replace(weak, f'{variable} {span(xs[0], xs[-1], ",")}')
            yield [f'{weak} to {strong}', place, span(min(values), max(values), '.2f')]


def cliffs(figures):
    """Return the table of all neighbouring points that differ by more than CLIFF."""
    lines = []
    for variable in AXES:
        curves = rates(figures, f'sweep-{variable}')
        lines += cliffs_along(variable, curves)
        for weak, strong in pairwise(ORDERS):
            lines += cliffs_between(variable, curves, weak, strong)
    return [['step of the sweep', 'where', 'factor of the rate'], *sorted(lines)]


def panel(variable, curves):
    """Return the commands of gnuplot for one variable."""
    label, ticks = AXES[variable]
    styles, data = [], []
    for curve, points in curves.items():
        order, _, senders = curve.partition(',')
        dashes = 2 if senders == 'one' else 1
        styles.append(f'"-" with linespoints linestyle {ORDERS.index(order) + 1} '
                      f'dashtype {dashes} title "{describe(curve)}"')
        data += [f'{x} {rate}' for x, rate in sorted(points.items())] + ['e']

    # The legend of the first panel serves all.
    return [f'set xlabel "{label}"', f'set xtics {ticks}', 'plot ' + ', '.join(styles), *data,
            'unset key']


def plot(figures, path):
    script = [Path(__file__).with_name('style.gnuplot').read_text()]
    for variable in AXES:
        script += panel(variable, rates(figures, f'sweep-{variable}'))
    script.append('unset multiplot\n')

    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(subprocess.check_output(['gnuplot'], input='\n'.join(script), text=True))
