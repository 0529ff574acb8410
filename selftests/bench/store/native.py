#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""The part "native" of `make bench`: gsock-etcd --dev beside one etcd, on this host's disk.

Both servers run throughout, and take turns at each row, so that a change in the host's load
affects both. The output is the table of performance.rst, followed by the targets.
$DATA names the directory for the servers' files, and $ROUNDS the number of rounds.
"""
import collections
import contextlib
import ctypes
import functools
import os
import platform
import random
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
os.environ.setdefault('GATEWAY', str(ROOT / 'build/bin/gsock-etcd'))
sys.path.insert(0, str(ROOT / 'selftests/etcd'))
import lib  # noqa: E402

KEYS = 100_000
PAGE_KEYS = 500
TXN_KEYS = 100
# The keys that bench_store writes.
KEY_FORMAT = b'/bench/%08d'
BENCH_KEYS = {'key': b'/bench/', 'range_end': b'/bench0'}
OVERWRITES = 30_000
# etcd commits its database up to 100 ms after a write, which belongs to the write's cost.
SETTLE_S = 0.15
# The store begins to purge up to 5 s after a compaction.
COMPACTION_S = 6
PROBE_INTERVAL_S = 0.01

PERF_EVENT_OPEN = {'x86_64': 298, 'aarch64': 241}
PERF_TYPE_TRACEPOINT = 2
PERF_ATTR_BYTES = 64
PERF_ATTR_INHERIT = 2
LIBC = ctypes.CDLL(None)

# The columns of the table, which are per operation apart from the rate.
COLUMNS = {'rate': 'per second', 'cpu': 'us of CPU', 'syncs': 'syncs', 'kib': 'KiB written'}
COMPACTION = 'longest put during a compaction'
# A row, a figure, and the bound on the ratio of gsock's figure to etcd's.
TARGETS = [
    ('put 256 B, 32 clients', 'rate', 'at least', 0.8),
    ('put 256 B, 500 clients', 'rate', 'at least', 0.7),
    ('count 100,000 keys', 'cpu', 'at most', 0.5),
    ('page of 500 at a revision', 'cpu', 'at most', 1),
    (COMPACTION, 'ms', 'at most', 4),
]


def open_sync_counters(pid):
    """Return perf events that count fsync and fdatasync in a process, or [] if forbidden."""
    try:
        tracepoints = [int(Path(f'/sys/kernel/tracing/events/syscalls/sys_enter_{call}/id')
                           .read_text()) for call in ('fsync', 'fdatasync')]
        syscall = PERF_EVENT_OPEN[platform.machine()]
    except (OSError, KeyError):
        return []

    counters = []
    for tracepoint in tracepoints:
        attr = struct.pack('IIQ24xQ16x', PERF_TYPE_TRACEPOINT, PERF_ATTR_BYTES, tracepoint,
                           PERF_ATTR_INHERIT)
        for thread in os.listdir(f'/proc/{pid}/task'):
            fd = LIBC.syscall(syscall, attr, int(thread), -1, -1, 0)
            if fd < 0:
                return []
            counters.append(open(fd, 'rb', buffering=0))
    return counters


class Subject:
    """A running server. Its measurements are appended to `samples[row, figure]`."""

    def __init__(self, server, samples):
        self.server, self.samples = server, samples
        self.client = lib.Grpc(server)
        self.pid = server.process.pid
        with server.stopped():
            self.sync_counters = open_sync_counters(self.pid)

    def call(self, name, **request):
        """Return the response as a message. Converting a page would take longer than reading it."""
        method = self.client.channel.unary_unary(lib.grpc_path(name))
        data = method(lib.serialize(name, request), timeout=lib.TIMEOUT_S)
        return lib.message_class(lib.etcd_methods()[name].output_type).FromString(data)

    def load(self, *mode):
        subprocess.run([lib.BUILD / 'bench/bench_store', 'etcd', self.server.endpoint,
                        *map(str, mode)], check=True)

    def proc_field(self, file, name):
        words = Path(f'/proc/{self.pid}/{file}').read_text().split()
        return int(words[words.index(name + ':') + 1])

    def usage(self):
        clock = ctypes.c_int()
        LIBC.clock_getcpuclockid(self.pid, ctypes.byref(clock))
        usage = {'cpu': time.clock_gettime(clock.value) * 1e6,
                 'kib': self.proc_field('io', 'write_bytes') / 1024}
        if self.sync_counters:
            usage['syncs'] = sum(int.from_bytes(counter.read(8), sys.byteorder)
                                 for counter in self.sync_counters)
        return usage

    @contextlib.contextmanager
    def measure(self, row, operations, writes=True):
        before, start = self.usage(), time.monotonic()
        yield
        self.samples[row, 'rate'].append(operations / (time.monotonic() - start))

        time.sleep(SETTLE_S)
        for figure, after in self.usage().items():
            if writes or figure == 'cpu':
                self.samples[row, figure].append((after - before[figure]) / operations)


# ---- the rows ----

def put(subject, row, clients, calls, size):
    with subject.measure(row, calls):
        subject.load('put-random', clients, calls, KEYS, size)


def get(subject, row, clients, calls):
    with subject.measure(row, calls, writes=False):
        subject.load('get-random', clients, calls, KEYS)


def renew(subject, row, calls):
    lease = subject.call('LeaseGrant', TTL=600).ID
    with contextlib.closing(subject.client.stream('LeaseKeepAlive')) as stream:
        with subject.measure(row, calls):
            for _ in range(calls):
                stream.send({'ID': lease})
                assert stream.receive()['TTL']
    subject.call('LeaseRevoke', ID=lease)


@functools.cache
def fill_requests():
    """Return encoded transactions that create all keys, in a random order."""
    order, value = random.Random(0).sample(range(KEYS), KEYS), os.urandom(1000)
    requests = []
    for start in range(0, KEYS, TXN_KEYS):
        txn = lib.message_class(lib.etcd_methods()['Txn'].input_type)()
        for key in order[start:start + TXN_KEYS]:
            txn.success.add(request_put={'key': KEY_FORMAT % key, 'value': value})
        requests.append(txn.SerializeToString())
    return requests


def fill(subject, row, clients):
    requests, txn = fill_requests(), subject.client.channel.unary_unary(lib.grpc_path('Txn'))
    with subject.measure(row, KEYS), ThreadPoolExecutor(clients) as pool:
        list(pool.map(functools.partial(txn, timeout=lib.TIMEOUT_S), requests))


def count(subject, row, calls):
    with subject.measure(row, calls, writes=False):
        for _ in range(calls):
            lib.expect(subject.call('Range', **BENCH_KEYS, count_only=True).count, KEYS)


def list_pages(subject, row):
    """Read every fourth page of a list, after 1 % of its keys have changed."""
    revision = subject.call('Range', key=b'none').header.revision
    subject.load('put-random', 32, KEYS // 100, KEYS, 1000)
    time.sleep(SETTLE_S)

    starts = range(0, KEYS, 4 * PAGE_KEYS)
    with subject.measure(row, len(starts), writes=False):
        for start in starts:
            page = subject.call('Range', **{**BENCH_KEYS, 'key': KEY_FORMAT % start},
                                limit=PAGE_KEYS, revision=revision)
            lib.expect((len(page.kvs), page.count), (PAGE_KEYS, KEYS - start))


def compact(subject, row):
    """Time single puts until the server has freed the overwritten values."""
    status = subject.call('Status')
    finish = subject.client.start('Compact', {'revision': status.header.revision, 'physical': True})
    longest, start = 0, time.monotonic()
    size, end = status.dbSizeInUse, start + lib.TIMEOUT_S

    while time.monotonic() < end:
        for _ in range(20):
            began = time.monotonic()
            subject.call('Put', key=b'probe')
            longest = max(longest, time.monotonic() - began)
            time.sleep(PROBE_INTERVAL_S)

        if (new_size := subject.call('Status').dbSizeInUse) < size:
            size, end = new_size, max(start + COMPACTION_S, time.monotonic() + 1)

    assert 'header' in finish() and size < status.dbSizeInUse, 'nothing was compacted'
    subject.samples[row, 'ms'].append(longest * 1000)


def memory(subject, row):
    subject.samples[row, 'MB'].append(subject.proc_field('status', 'VmHWM') * 1024 / 1e6)


# Each series begins with empty servers. A row has a function, a name and further arguments.
SERIES = [
    [(put, 'put 256 B, 1 client', 1, 1000, 256),
     (put, 'put 256 B, 32 clients', 32, 5000, 256),
     (put, 'put 256 B, 500 clients', 500, 10_000, 256),
     (put, 'put 64 kB, 32 clients', 32, 500, 64_000),
     (renew, 'renew a lease, 1 client', 500)],
    [(fill, 'load 100,000 keys of 1 kB', 8),
     (get, 'get, 1 client', 1, 2000),
     (get, 'get, 32 clients', 32, 10_000),
     (count, 'count 100,000 keys', 20),
     (list_pages, 'page of 500 at a revision'),
     (put, 'overwrite 1 kB, 500 clients', 500, OVERWRITES, 1000),
     (compact, COMPACTION),
     (memory, 'peak resident memory')],
]


def run_series(rows, our_samples, etcd_samples, etcd_first):
    with lib.Gateway() as gateway, lib.Etcd('--unsafe-no-fsync=false') as etcd:
        subjects = [Subject(gateway, our_samples), Subject(etcd, etcd_samples)]
        if etcd_first:
            subjects.reverse()

        for function, *arguments in rows:
            for subject in subjects:
                function(subject, *arguments)


# ---- the report ----

def number(value):
    return f'{value:,.0f}' if value >= 10 else f'{round(value, 3):.2g}'


def print_table(lines):
    widths = [max(map(len, column)) for column in zip(*lines)]
    rule = ['=' * width for width in widths]
    for line in rule, lines[0], rule, *lines[1:], rule:
        print('  '.join(map(str.ljust, line, widths)).rstrip())
    print()


def report(ours, etcd):
    def cell(*key):
        if key not in ours:
            return ''
        return ' / '.join(number(statistics.median(samples[key])) for samples in (ours, etcd))

    print_table([['gsock / etcd', *COLUMNS.values()]] +
                [[row, *(cell(row, column) for column in COLUMNS)]
                 for row, figure in ours if figure == 'rate'])
    print_table([['with 100,000 keys of 1 kB', 'gsock / etcd']] +
                [[f'{row}, {unit}', cell(row, unit)] for row, unit in ours if unit not in COLUMNS])

    lines = [['ratio to etcd', 'of medians', 'in the rounds', 'target', 'result']]
    for row, figure, relation, bound in TARGETS:
        ratio = statistics.median(ours[row, figure]) / statistics.median(etcd[row, figure])
        rounds = [a / b for a, b in zip(ours[row, figure], etcd[row, figure])]
        met = ratio >= bound if relation == 'at least' else ratio <= bound
        lines.append([f'{row}: {COLUMNS.get(figure, figure)}', f'{ratio:.2f}',
                      f'{min(rounds):.2f} to {max(rounds):.2f}', f'{relation} {bound}',
                      'met' if met else 'missed'])
    print_table(lines)

    if not any(figure == 'syncs' for _, figure in ours):
        print('Syncs were not counted: run as root, with tracefs on /sys/kernel/tracing.')


def main():
    tempfile.tempdir = os.environ.get('DATA') or str(lib.BUILD / 'bench')
    rounds = int(os.environ.get('ROUNDS') or 3)
    ours, etcd = collections.defaultdict(list), collections.defaultdict(list)

    for turn in range(rounds):
        for rows in SERIES:
            run_series(rows, ours, etcd, etcd_first=turn % 2 == 1)

    report(ours, etcd)
    print(f'Medians of {rounds} rounds in {tempfile.tempdir}; {os.cpu_count()} processors, '
          f'load average {os.getloadavg()[0]:.1f}.')


if __name__ == '__main__':
    main()
