#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""Run the fuzzer of fuzz.c for each protocol, from valid requests. Prints TAP.

By default it makes a fixed number of runs with a fixed seed. With FUZZ_SECONDS in the
environment, it runs for that long with a random seed, and the store executes the requests.
A failing input is saved in build/etcd-test. To repeat it, pass it to the program `fuzz`
there, with FUZZ_DIR set to a new directory.
"""
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import lib

OUTPUT = lib.BUILD / 'etcd-test'
RUNS = 20_000
RANGE = {'key': b'a', 'range_end': b'z', 'limit': 2, 'sort_order': 'DESCEND', 'sort_target': 'MOD',
         'min_mod_revision': 1, 'keys_only': True}
PUT = {'key': b'b', 'value': b'value', 'prev_kv': True}
DELETE = {'key': b'c', 'range_end': b'\0', 'prev_kv': True}
COMPARE = {'key': b'a', 'target': 'VALUE', 'result': 'LESS', 'value': b'v'}
NESTED = {'compare': [{'key': b'b', 'target': 'MOD', 'mod_revision': 3}],
          'failure': [{'request_range': RANGE}]}
WATCH = {'key': b'a', 'range_end': b'z', 'start_revision': 2, 'filters': ['NODELETE'],
         'prev_kv': True, 'fragment': True, 'watch_id': 4}
CALLS = [
    ('Range', [RANGE]), ('Put', [PUT]), ('Put', [{'key': b'a', 'lease': 1}]),
    ('DeleteRange', [DELETE]), ('Compact', [{'revision': 2}]),
    ('Txn', [{'compare': [COMPARE], 'success': [{'request_put': PUT}],
              'failure': [{'request_delete_range': DELETE}, {'request_txn': NESTED}]}]),
    ('Watch', [{'create_request': WATCH}, {'create_request': {'key': b'b'}},
               {'progress_request': {}}, {'cancel_request': {'watch_id': 4}}]),
    ('LeaseGrant', [{'ID': 1, 'TTL': 9}]), ('LeaseKeepAlive', [{'ID': 1}, {'ID': 2}]),
    ('LeaseTimeToLive', [{'ID': 1, 'keys': True}]), ('LeaseRevoke', [{'ID': 1}]),
    ('LeaseLeases', [{}]), ('MemberList', [{}]), ('Status', [{}]),
]


def grpc_seeds():
    def frames(stream, name, requests):
        return lib.h2_call(stream, name, [lib.serialize(name, request) for request in requests])

    for call in CALLS:
        yield lib.H2_START + frames(1, *call)
    yield lib.H2_START + b''.join(frames(2 * n + 1, *call) for n, call in enumerate(CALLS[5:9])) + \
        lib.frame(lib.RST_STREAM, 0, 3, bytes(4)) + lib.frame(lib.PING, 0, 0, bytes(8))


def json_seeds():
    """Spaces follow the body, so that it stays complete if a mutation changes its length."""
    for name, requests in CALLS:
        head = f'POST /v3/{lib.JSON_PATHS[name]} HTTP/1.1\r\n'.encode()
        body = b'\n'.join(map(lib.to_json, requests))
        yield head + b'Content-Length: %d\r\n\r\n' % (len(body) + 16) + body + 32 * b' '
    yield (b'GET /health HTTP/1.1\r\n\r\nHEAD /version HTTP/1.1\r\nOrigin: x\r\n\r\n'
           b'POST /v3/watch HTTP/1.1\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n'
           b'2\r\n{}\r\n0\r\n\r\n')


def fuzz(name, seeds):
    corpus, seconds = OUTPUT / f'corpus-{name}', os.environ.get('FUZZ_SECONDS')
    shutil.rmtree(corpus, ignore_errors=True)
    corpus.mkdir()
    for number, seed in enumerate(seeds):
        (corpus / f'seed-{number}').write_bytes(seed)

    with tempfile.TemporaryDirectory() as scratch:
        env = {'FUZZ_DIR': str(Path(scratch) / 'data'), 'PATH': os.environ['PATH'],
               'ASAN_OPTIONS': 'quarantine_size_mb=16:malloc_context_size=6'}
        options = ['-seed=1', f'-runs={RUNS}']
        if seconds:
            env['FUZZ_STORE'] = '1'
            options = [f'-max_total_time={seconds}']
        # The target checks its own accounts, so LeakSanitizer need not run after each input.
        result = subprocess.run(
            [OUTPUT / 'fuzz', corpus, *options, '-max_len=2048', '-reload=0', '-detect_leaks=0',
             f'-artifact_prefix={OUTPUT}/{name}-'], env=env, capture_output=True, text=True,
            errors='replace')

    lines = result.stderr.splitlines()
    assert result.returncode == 0, '\n'.join(lines[-60:])
    print('#', *(line for line in lines if 'DONE' in line))


def test_grpc():
    """fuzzing gRPC over HTTP/2"""
    fuzz('grpc', grpc_seeds())


def test_json():
    """fuzzing JSON over HTTP/1.1"""
    fuzz('json', json_seeds())


lib.run_tests(globals())
