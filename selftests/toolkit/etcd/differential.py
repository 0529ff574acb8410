#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Give the same random requests to a new etcd and to our store, and compare. Prints TAP.

Each seed starts both from scratch. Results, revisions, events and the classes of errors must be
equal, apart from the differences that gsock-kv(1) lists. Those are counted.
"""
import argparse
import base64
import collections
import contextlib
import http.client
import json
import random
import socket
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
from ours import NO_END, Ours, prefix_end, present

TIMEOUT_S = 120
DUPLICATE = 'duplicate key given in txn request'
ERRORS = {
    DUPLICATE: 'EINVAL',
    'key is not provided': 'EINVAL',
    'value is provided': 'EINVAL',
    'lease is provided': 'EINVAL',
    'key not found': 'ENOENT',
    'requested lease not found': 'ESRCH',
    'lease already exists': 'EEXIST',
    'mvcc: required revision has been compacted': 'ERANGE',
    'mvcc: required revision is a future revision': 'ENXIO',
}
PATHS = {'request_range': 'kv/range', 'request_put': 'kv/put',
         'request_delete_range': 'kv/deleterange'}

KEYS = [b'\0', b'\0\0', b'a', b'a\0', b'a\0b', b'a/', b'a/1', b'a/2', b'a0', b'a\xff', b'b',
        b'b' * 1024, b'b\x7f', b'b\x80', b'b\xff\xff', b'c', b'\xff', b'\xff\xff']
VALUES = [b'', b'x', b'xy', b'y', b'\0z', b'\xff', b'10', b'9']
LEASES = [1, 2, -3, 2**63 - 1, -2**63]
EXPIRING_LEASE = 77
WATCHES = 6


class Difference(Exception):
    pass


def decode(fields):
    """Give the fields of one of etcd's JSON objects their real types."""
    for name in 'cluster_id', 'member_id', 'raft_term':
        fields.pop(name, None)
    for name, value in fields.items():
        if name in ('key', 'value'):
            fields[name] = base64.b64decode(value)
        elif name == 'keys':
            fields[name] = sorted(map(base64.b64decode, value))
        elif isinstance(value, str) and value.lstrip('-').isdigit():
            fields[name] = int(value)
    return fields


def encode(body):
    return json.dumps(body, default=lambda data: base64.b64encode(data).decode())


def free_ports(count):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(('127.0.0.1', 0))).getsockname()[1]
                for _ in range(count)]


class Etcd:
    """A new etcd with one member, on the loopback interface."""

    def __init__(self, program):
        self.port, peer_port = free_ports(2)
        url, peer = f'http://127.0.0.1:{self.port}', f'http://127.0.0.1:{peer_port}'
        self.dir = tempfile.TemporaryDirectory()
        self.process = subprocess.Popen(
            [program, '--data-dir', f'{self.dir.name}/data', '--unsafe-no-fsync',
             '--log-level', 'fatal', '--listen-client-urls', url, '--advertise-client-urls', url,
             '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer,
             '--initial-cluster', f'default={peer}'], env={}, stderr=subprocess.DEVNULL)
        self.server = self.connect()
        self.streams = {}

    def connect(self):
        return http.client.HTTPConnection('127.0.0.1', self.port, timeout=TIMEOUT_S)

    def wait_until_ready(self):
        deadline = time.monotonic() + TIMEOUT_S
        while self.process.poll() is None and time.monotonic() < deadline:
            with contextlib.suppress(ConnectionError):
                return self.leases()
            self.server.close()
            time.sleep(0.1)
        sys.exit('differential.py: etcd does not start')

    def close(self):
        self.process.kill()
        self.process.wait()
        self.dir.cleanup()

    def post(self, path, body):
        self.server.request('POST', f'/v3/{path}', encode(body).encode())
        response = self.server.getresponse()
        reply = json.loads(response.read(), object_hook=decode)
        if response.status == 200:
            return reply
        message = reply['message'].removeprefix('etcdserver: ')
        return {'error': ERRORS.get(message, message)}

    def txn(self, txn):
        return self.post('kv/txn', txn)

    def single(self, kind, request):
        return self.post(PATHS[kind], request)

    def compact(self, revision):
        return self.post('kv/compaction', {'revision': revision, 'physical': True})

    def grant(self, lease, seconds):
        return self.post('lease/grant', {'ID': str(lease), 'TTL': seconds})

    def renew(self, lease):
        reply = self.post('lease/keepalive', {'ID': str(lease)})['result']
        return reply if 'TTL' in reply else {'error': 'ESRCH'}

    def revoke(self, lease):
        return self.post('lease/revoke', {'ID': str(lease)})

    def time_to_live(self, lease):
        reply = self.post('lease/timetolive', {'ID': str(lease), 'keys': True})
        return {'error': 'ESRCH'} if reply.pop('TTL', 0) == -1 else reply

    def leases(self):
        reply = self.post('lease/leases', {})
        return present(header=reply['header'],
                       leases=sorted(lease['ID'] for lease in reply.get('leases', [])))

    def next_result(self, number):
        return json.loads(self.streams[number][1].readline(), object_hook=decode)['result']

    def watch(self, number, request, compacted):
        """etcd cancels a compacted watch later, so the caller says whether to wait for that."""
        server = self.connect()
        server.request('POST', '/v3/watch', encode({'create_request': request}).encode())
        self.streams[number] = server, server.getresponse()
        if self.next_result(number).get('canceled'):
            return {'error': 'EINVAL'}
        if compacted:
            return {'error': 'ERANGE',
                    'compact_revision': self.next_result(number).get('compact_revision')}
        return {}

    def events(self, number, revision):
        """Return the events up to that of the revision, which must exist."""
        events = []
        while not events or events[-1]['kv']['mod_revision'] < revision:
            result = self.next_result(number)
            if result.get('canceled'):
                return {'error': 'ERANGE'}
            events += result['events']
        return events

    def unwatch(self, number):
        for part in self.streams.pop(number):
            part.close()


class Generator:
    """Makes requests. Its owner keeps the revision up to date."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.revision = 1
        self.large_values = 0

    def chance(self, probability):
        return self.random.random() < probability

    def some(self, probability, **fields):
        return {name: value for name, value in fields.items() if self.chance(probability)}

    def recent(self):
        return max(1, self.revision + 1 - int(self.random.expovariate(0.05)))

    def lease(self):
        return self.random.choice(LEASES)

    def value(self):
        # A few of these make results and events of several pages.
        if self.large_values and self.chance(0.05):
            self.large_values -= 1
            return self.random.randbytes(self.random.randrange(150_000))
        return self.random.choice(VALUES)

    def keys(self, range_probability):
        if self.chance(0.001):
            return {'key': b''}
        key = self.random.choice(KEYS)
        if not self.chance(range_probability):
            return {'key': key}
        ends = [NO_END, prefix_end(key), key + b'\0', *self.random.choices(KEYS, k=4)]
        return {'key': key, 'range_end': self.random.choice(ends)}

    def get(self):
        return {**self.keys(0.8),
                **self.some(0.3, limit=self.random.randint(1, 5), revision=self.recent()),
                **self.some(0.1, keys_only=True, count_only=True)}

    def put(self):
        request = {**self.keys(0), **self.some(0.4, prev_kv=True),
                   **self.some(0.05, ignore_value=True, ignore_lease=True)}
        if self.chance(0.05 if 'ignore_value' in request else 0.9):
            request['value'] = self.value()
        if self.chance(0.03 if 'ignore_lease' in request else 0.15):
            request['lease'] = self.lease()
        return request

    def delete(self):
        return {**self.keys(0.3), **self.some(0.5, prev_kv=True)}

    def compare(self):
        target, field, operand = self.random.choice([
            ('VERSION', 'version', self.random.randint(-1, 4)),
            ('CREATE', 'create_revision', self.random.choice([0, self.recent()])),
            ('MOD', 'mod_revision', self.random.choice([0, self.revision, self.recent()])),
            ('LEASE', 'lease', self.random.choice([0, self.lease()])),
            ('VALUE', 'value', self.random.choice(VALUES))])
        return {**self.keys(0.3), 'target': target, field: operand,
                'result': self.random.choice(['EQUAL', 'NOT_EQUAL', 'LESS', 'GREATER'])}

    def single(self):
        kind, make = self.random.choices(
            [('request_range', self.get), ('request_put', self.put),
             ('request_delete_range', self.delete)], [3, 4, 1])[0]
        return kind, make()

    def branch(self, depth):
        return [{'request_txn': self.txn(depth + 1)} if depth < 3 and self.chance(0.2)
                else dict([self.single()]) for _ in range(self.random.randint(0, 3))]

    def txn(self, depth=0):
        return {'compare': [self.compare() for _ in range(self.random.choice([0, 1, 1, 2, 3]))],
                'success': self.branch(depth), 'failure': self.branch(depth)}

    def watch(self):
        request = {**self.keys(0.8), **self.some(0.6, prev_kv=True)}
        return request if request['key'] else self.watch()


def requests_of(txn, path=()):
    """Yield the kind, the fields and the path of each request that is no transaction.

    A path has a pair of a branch and a position for each transaction around the request.
    """
    for branch in 'success', 'failure':
        for position, entry in enumerate(txn[branch]):
            (kind, request), = entry.items()
            here = (*path, (branch, position))
            if kind == 'request_txn':
                yield from requests_of(request, here)
            else:
                yield kind, request, here


def etcd_overlooks_duplicate(txn):
    """Return whether txn puts and deletes a key in one of the two ways that etcd accepts."""
    requests = list(requests_of(txn))
    puts = [(r['key'], path) for kind, r, path in requests if kind == 'request_put']
    deletes = [(r, path) for kind, r, path in requests if kind == 'request_delete_range']
    for key, put_path in puts:
        for delete, delete_path in deletes:
            level = next(i for i, step in enumerate(put_path) if step != delete_path[i])
            if put_path[level][0] != delete_path[level][0] or key < delete['key']:
                continue
            end = delete.get('range_end', delete['key'] + b'\0')
            both_nested = level + 1 < min(len(put_path), len(delete_path))
            if end == NO_END or (key < end and both_nested and put_path < delete_path):
                return True
    return False


class Run:
    """One seed."""

    def __init__(self, etcd, ours, seed, counts):
        self.etcd, self.ours, self.counts = etcd, ours, counts
        self.make = Generator(seed)
        self.compacted = 0
        self.watches = {}

    def agree(self, what, request, expected, got):
        if expected != got:
            raise Difference('\n'.join(line[:3000] for line in (
                f'{what} {request}', f'etcd: {expected}', f'ours: {got}')))
        if isinstance(got, dict):
            self.counts[f'{what}: {got.get("error", "ok")}'] += 1
            self.make.revision = got.get('header', {}).get('revision', self.make.revision)
        return got

    def both(self, method, *args):
        return self.agree(method, args, getattr(self.etcd, method)(*args),
                          getattr(self.ours, method)(*args))

    def etcd_errors(self, kind, request):
        """Return each error that etcd has for this request alone, without running it."""
        if kind != 'request_put':
            probes = [[{kind: request}]] if kind == 'request_range' else []
        else:
            # etcd checks the put before the read, whose error prevents any effect.
            refused = {'request_range': {'key': b'a', 'revision': 2**62}}
            only_lease = present(key=request['key'], lease=request.get('lease'))
            probes = [[{kind: put}, refused] for put in (request, only_lease)]
        errors = {self.etcd.txn({'success': probe}).get('error') for probe in probes}
        return errors - {'ENXIO'} if kind == 'request_put' else errors

    def agree_on_keys(self, what, request, parts, expected, got):
        """If a request has several faults, etcd and we may name different ones."""
        if 'error' in expected and 'error' in got and expected != got:
            if any(got['error'] in self.etcd_errors(*part[:2]) for part in parts):
                self.counts['known difference: another of several errors'] += 1
                return
        self.agree(what, request, expected, got)

    def single(self):
        request = self.make.single()
        self.agree_on_keys(request[0], request, [request], self.etcd.single(*request),
                           self.ours.single(*request))

    def txn(self):
        txn = self.make.txn()
        got = self.ours.txn(txn)
        if got == {'error': 'EINVAL'} and etcd_overlooks_duplicate(txn):
            self.counts['known difference: a duplicate key that etcd may overlook'] += 1
            return
        self.agree_on_keys('txn', txn, requests_of(txn), self.etcd.txn(txn), got)

    def lease(self):
        method = self.make.random.choices(['grant', 'renew', 'time_to_live', 'leases', 'revoke'],
                                          [6, 2, 3, 1, 1])[0]
        args = {'grant': (self.make.lease(), self.make.random.randint(100_000, 200_000)),
                'leases': ()}.get(method, (self.make.lease(),))
        self.both(method, *args)

    def expire(self):
        """Let a lease with some keys run out. The watches then compare the deletions."""
        self.both('grant', EXPIRING_LEASE, 5)
        puts = [{'request_put': {'key': key, 'lease': EXPIRING_LEASE}}
                for key in self.make.random.sample(KEYS, 4)]
        self.both('txn', {'compare': [], 'success': puts, 'failure': []})
        self.ours.sleep(4.5)
        self.both('time_to_live', EXPIRING_LEASE)

        self.ours.sleep(2)
        deadline = time.monotonic() + TIMEOUT_S
        while EXPIRING_LEASE in self.etcd.leases().get('leases', []):
            assert time.monotonic() < deadline, "etcd's lease does not end"
            time.sleep(0.1)
        self.both('time_to_live', EXPIRING_LEASE)

    def unwatch(self, number):
        self.etcd.unwatch(number)
        self.ours.unwatch(number)
        self.watches.pop(number, None)

    def watch(self, number):
        """Start a live watch, or one that replays the history, or one of the future."""
        request = self.make.watch()
        first = self.make.random.choice([0, 0, self.make.recent(), self.make.revision + 3,
                                         self.compacted, max(0, self.compacted - 1)])
        request.update(present(start_revision=first))
        reply = self.agree('watch', request,
                           self.etcd.watch(number, request, 0 < first < self.compacted),
                           self.ours.watch(number, request))
        self.watches[number] = request
        if 'error' in reply:
            self.unwatch(number)

    def agree_on_event(self, request, expected, got):
        if got['kv']['mod_revision'] == self.compacted and 'prev_kv' not in expected:
            if got.pop('prev_kv', None):
                self.counts['known difference: a previous value that etcd has compacted'] += 1
        self.agree('event', request, expected, got)

    def compare_events(self):
        """Give each watch a last event, so that it is known when etcd has sent all."""
        keys = sorted({request['key'] for request in self.watches.values()})
        puts = [{'request_put': {'key': key}} for key in keys]
        self.both('txn', {'compare': [], 'success': puts, 'failure': []})

        for number, request in self.watches.items():
            if request.get('start_revision', 0) > self.make.revision:
                continue
            expected = self.etcd.events(number, self.make.revision)
            got = self.ours.events(number, self.make.revision)
            if 'error' in expected or 'error' in got:
                raise Difference(f'the watch {request} has ended')
            for pair in zip(expected, got):
                self.agree_on_event(request, *pair)
            self.agree('number of events', request, len(expected), len(got))

    def compact(self):
        """etcd looks up previous values when it sends an event, so the events come first."""
        self.compare_events()
        revision = self.make.random.choice([self.make.recent(), self.make.recent(),
                                            self.make.revision, self.make.revision + 1,
                                            max(1, self.compacted)])
        if 'error' not in self.both('compact', revision):
            self.compacted = revision
        if self.make.chance(0.5):
            self.ours.sleep(7)

        self.make.large_values = 6 if self.make.chance(0.15) else 0
        for number in range(WATCHES):
            if number in self.watches and self.make.chance(0.4):
                self.unwatch(number)
            if number not in self.watches:
                self.watch(number)

    def run(self, requests):
        for number in range(WATCHES):
            self.watch(number)
        for step in range(requests):
            self.make.random.choices([self.single, self.txn, self.lease, self.compact],
                                     [60, 70, 18, 1])[0]()
            if step == requests // 2:
                self.expire()
        self.compare_events()


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('etcd', help='the program of etcd 3.5')
    parser.add_argument('driver', help='the program of driver.c')
    parser.add_argument('--requests', type=int, default=10_000, help='for each seed')
    parser.add_argument('--seeds', type=int, default=5)
    parser.add_argument('--first', type=int, default=1, help='the first seed')
    args = parser.parse_args()

    counts = collections.Counter()
    print(f'1..{args.seeds}')
    for number, seed in enumerate(range(args.first, args.first + args.seeds), 1):
        with contextlib.closing(Etcd(args.etcd)) as etcd, \
                contextlib.closing(Ours(args.driver, seed)) as ours:
            etcd.wait_until_ready()
            try:
                Run(etcd, ours, seed, counts).run(args.requests)
            except Difference as difference:
                print(f'not ok {number} - seed {seed}\n{difference}'.replace('\n', '\n# '))
                return 1
        print(f'ok {number} - seed {seed}, {args.requests} requests', flush=True)

    for what, count in sorted(counts.items()):
        print(f'# {count:8} {what}')
    return 0


if __name__ == '__main__':
    sys.exit(main())
