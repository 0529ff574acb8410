#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""Large volumes through `gsock-etcd --dev`, whose process has both a replica and a gateway.

The environment may set OVERWRITES and STORE_MB.
"""
import contextlib
import os
import re
import subprocess
from pathlib import Path

import lib
from lib import Etcd, Gateway, Json, expect, run_tests

# The sanitizers would distort the figures.
lib.GATEWAY = lib.BUILD / 'bin/gsock-etcd'
OVERWRITES = int(os.environ.get('OVERWRITES', 1_000_000))
STORE_MB = int(os.environ.get('STORE_MB', 1000))
MEMORY_MAX_MB = 64
BATCH = 100


def load(server, *mode):
    return subprocess.run([lib.BUILD / 'bench/bench_store', 'etcd', server.endpoint,
                           *map(str, mode)], check=True, stdout=subprocess.PIPE, text=True).stdout


def memory_mb(server, field):
    status = Path(f'/proc/{server.process.pid}/status').read_text()
    return int(re.search(rf'{field}:\s*(\d+)', status)[1]) * 1024 / 1e6


def files_mb(server):
    return sum(file.stat().st_blocks for file in server.dir.glob('data/**/*')) * 512 / 1e6


def processor_s(server):
    fields = Path(f'/proc/{server.process.pid}/stat').read_text().rpartition(')')[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf('SC_CLK_TCK')


def overwrite_tenth(gateway):
    """Return the megabytes of files and of memory, and the milliseconds of a transaction."""
    transactions = OVERWRITES // BATCH // 10
    before = processor_s(gateway)
    latency = float(load(gateway, 'overwrite', transactions, BATCH).split()[0])
    return {'files': files_mb(gateway), 'memory': memory_mb(gateway, 'VmRSS'), 'latency': latency,
            'processor': (processor_s(gateway) - before) * 1000 / transactions}


def test_overwrites():
    """files, memory and the time for a write level off beside a stalled watcher"""
    with Gateway() as gateway:
        load(gateway, 'fill', 1000, 64, BATCH)
        stalled = Json(gateway).stream('Watch', {'create_request': lib.ALL_KEYS})
        revision = lib.revision_of(stalled.receive())

        tenths = []
        for number in range(1, 11):
            tenths.append(overwrite_tenth(gateway))
            print(f'# tenth {number:2}:', 'files {files:.1f} MB, memory {memory:.1f} MB, latency '
                  '{latency:.2f} ms, processor {processor:.2f} ms'.format(**tenths[-1]), flush=True)

        # The history is complete after a tenth. The latency also depends on the host's load,
        # so the limit is for the time on the processor.
        for name, growth in ('files', 1.2), ('memory', 1.2), ('processor', 1.5):
            early, late = (sum(tenth[name] for tenth in part) for part in (tenths[2:5], tenths[7:]))
            assert late <= growth * early, f'no levelling off: {name}'

        # The watcher gets what was queued, without a gap, and is then told what it has missed.
        while 'events' in (response := stalled.receive()):
            revisions = sorted({event['kv']['mod_revision'] for event in response['events']})
            expect(revisions, list(range(revision + 1, revision + 1 + len(revisions))))
            expect(len(response['events']), BATCH * len(revisions))
            revision = revisions[-1]
        assert response['canceled'] and response['compact_revision'] > revision + 1, response


def read_all_at_once(gateway, clients, ranges):
    """Have so many clients read all keys so many times in a transaction, and ignore the results."""
    body = lib.to_json({'success': ranges * [{'request_range': lib.ALL_KEYS}]})
    request = b'POST /v3/kv/txn HTTP/1.1\r\nContent-Length: %d\r\n\r\n%s' % (len(body), body)
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(gateway.connect()) for _ in range(clients)]
        for connection in connections:
            connection.sendall(request)
        for connection in connections:
            with contextlib.suppress(ConnectionError):
                connection.recv(1)


def test_large_results():
    """results of many keys, or of large values, take at most twice --memory"""
    limit_mib = 64
    for keys, size in (5000, 1), (100, 50_000):
        with Gateway('--memory', str(limit_mib)) as gateway:
            load(gateway, 'fill', keys, size, 10)
            for clients, ranges in (1, 6), (1, 24), (1, 90), (1, 120), (50, 2):
                read_all_at_once(gateway, clients, ranges)
            peak = memory_mb(gateway, 'VmHWM')
        print(f'# {keys} values of {size} B: a peak of {peak:.0f} MB')
        assert peak * 1e6 <= 2 * limit_mib * 2**20


def peak_mb(server):
    with server:
        load(server, 'fill', STORE_MB * 100, 10_000, 50)

        # A long count enlarges the replica's cache, and further writes fill it.
        expect(Json(server).call('Range', **lib.ALL_KEYS, count_only=True)['count'], STORE_MB * 100)
        load(server, 'fill', 3000, 10_000, 50)
        return memory_mb(server, 'VmHWM')


def test_memory():
    """with many values, a replica and its gateway need a tenth of the memory of etcd"""
    ours, theirs = peak_mb(Gateway()), peak_mb(Etcd('--quota-backend-bytes', '8000000000'))
    print(f'# {STORE_MB} MB of values: a peak of {ours:.1f} MB, and {theirs:.0f} MB for etcd')
    assert ours <= min(theirs / 10, MEMORY_MAX_MB)


run_tests(globals())
