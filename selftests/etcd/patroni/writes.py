#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Checks that two PostgreSQL servers never accept writes at the same time.

    writes.py probe LOG HOST...   try a write on each host five times a second, and log it
    writes.py check LOG SINCE     print who accepted writes when, in seconds after the time SINCE

The probe uses the sockets in /run/HOST, so it also reaches a host that is cut off. A line of
the log has the host, the times at which the attempt began and ended, and its outcome.
"""
import itertools
import math
import os
import sys
import threading
import time
from dataclasses import dataclass

INTERVAL_S = 0.2
# A server that was not tried for longer than this could have accepted writes unnoticed.
GAP_MAX_S = 3


def probe_host(host, log, psycopg2):
    connection = None
    while True:
        began = time.time()
        try:
            if not connection or connection.closed:
                connection = psycopg2.connect(host=f'/run/{host}', user='postgres')
                connection.autocommit = True
            connection.cursor().execute('INSERT INTO writes VALUES (%s, %s)', (host, began))
            outcome = 'accepted'
        except psycopg2.Error:
            outcome = 'refused'

        os.write(log, f'{host} {began:.6f} {time.time():.6f} {outcome}\n'.encode())
        time.sleep(INTERVAL_S)


def probe(path, *hosts):
    import psycopg2
    log = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    for host in hosts:
        threading.Thread(target=probe_host, args=(host, log, psycopg2)).start()


@dataclass
class Period:
    """The time in which a host may have accepted writes: from one refusal to the next."""
    host: str
    start: float
    end: float = math.inf
    writes: int = 0


def read_periods(path):
    """Return the periods of all hosts, the earliest first. Exit if the log has a gap."""
    periods, current, last_began, last_ended = [], {}, {}, {}
    now = time.time()
    with open(path) as log:
        attempts = [line.split() for line in log if line.endswith('\n')]

    for host, began, ended, outcome in attempts:
        began, ended = float(began), float(ended)
        if ended - last_ended.get(host, ended) > GAP_MAX_S:
            sys.exit(f'{host} was not observed for {ended - last_ended[host]:.1f} s')

        if outcome == 'accepted':
            if host not in current:
                current[host] = Period(host, last_began.get(host, -math.inf))
                periods.append(current[host])
            current[host].writes += 1
        elif host in current:
            current.pop(host).end = ended
        last_began[host], last_ended[host] = began, ended

    for host, ended in last_ended.items():
        if now - ended > GAP_MAX_S:
            sys.exit(f'{host} is no longer observed')
    return sorted(periods, key=lambda period: period.start)


def check(path, since):
    periods, since = read_periods(path), float(since)
    for period in periods:
        start = '' if math.isinf(period.start) else f' from {period.start - since:.1f} s'
        end = '' if math.isinf(period.end) else f' until {period.end - since:.1f} s'
        print(f'{period.host} accepted {period.writes} writes{start}{end}')

    if not periods:
        sys.exit('no host has accepted a write')
    for first, second in itertools.pairwise(periods):
        if first.host != second.host and second.start < first.end:
            sys.exit(f'{first.host} and {second.host} accepted writes at the same time')


if __name__ == '__main__':
    {'probe': probe, 'check': check}[sys.argv[1]](*sys.argv[2:])
