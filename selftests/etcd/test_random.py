#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""Give the same random requests to a new etcd and a new gateway, by gRPC and by JSON.

All fields, codes and texts must be equal, apart from the IDs of the cluster and the member,
the term, and the differences that gsock-etcd(8) lists. Those are counted. The environment
may set REQUESTS, SEEDS and FIRST.

In `testbed.sh gateways`, each request goes to any of its three gateways, and there is one seed.
"""
import collections
import contextlib
import os
import ssl
import time
import types
from pathlib import Path

import grpc

from generator import KEYS, NO_END, Generator, etcd_overlooks_duplicate, requests_of
from lib import TIMEOUT_S, Etcd, Gateway, Grpc, Json, expect, run_tests

METHODS = {'request_range': 'Range', 'request_put': 'Put', 'request_delete_range': 'DeleteRange'}
DUPLICATE = 'etcdserver: duplicate key given in txn request'
WATCHES = 4
EXPIRING_LEASE = 77


def comparable(value):
    if isinstance(value, list):
        return [comparable(inner) for inner in value]
    if not isinstance(value, dict):
        return value
    fields = {name: comparable(inner) for name, inner in value.items()
              if name not in ('cluster_id', 'member_id', 'raft_term')}
    if 'leases' in fields:
        fields['leases'].sort(key=lambda lease: lease['ID'])
    # The time that is left depends on the moment.
    if 'grantedTTL' in fields:
        assert 0 < fields['grantedTTL'] - fields.pop('TTL') < 10_000
    return fields


def may_lag(name, response):
    """Such a response has the last revision that its gateway has learned."""
    if name == 'Watch':
        return response.get('canceled', False)
    if name == 'LeaseKeepAlive':
        return 'header' in response and 'TTL' not in response
    return name == 'LeaseTimeToLive' and response.get('TTL') == -1


class Run:
    def __init__(self, etcd, clients, seed, counts):
        """`clients` are those of the gateways. The first one is for gRPC."""
        self.pairs = [(type(client)(etcd), client) for client in clients]
        self.several_gateways = len(clients) > 2
        self.make, self.counts = Generator(seed), counts
        self.compacted = 0
        self.watches = []

    def clients(self):
        return self.make.random.choice(self.pairs)

    def agree(self, name, request, expected, got):
        if self.several_gateways and may_lag(name, got):
            ours, theirs = got['header']['revision'], expected['header']['revision']
            if 0 < ours < theirs:
                self.counts['known difference: an older revision in a header'] += 1
                got['header']['revision'] = theirs

        expect((name, comparable(got), request), (name, comparable(expected), request))
        self.counts[f'{name}: {got.get("message", "ok")}'] += 1
        self.make.revision = max(self.make.revision, got.get('header', {}).get('revision', 0))
        return got

    def both(self, name, **request):
        return self.agree(name, request, *(c.call(name, **request) for c in self.clients()))

    def etcd_errors(self, kind, request):
        """Return the errors that etcd has for a part of a transaction, without running it."""
        etcd = self.pairs[0][0]
        if kind == 'request_range':
            return {etcd.call('Range', **request).get('message')}
        if kind != 'request_put':
            return set()

        # etcd checks the put before the read, whose error prevents any effect.
        refused = {'request_range': {'key': b'a', 'revision': 2**62}}
        only_lease = {'key': request['key'], 'lease': request.get('lease', 0)}
        errors = {etcd.call('Txn', success=[{kind: put}, refused])['message']
                  for put in (request, only_lease)}
        return {error for error in errors if 'future' not in error}

    def agree_on_keys(self, name, request, parts, expected, got):
        both_fail = 'message' in expected and 'message' in got
        if both_fail and expected['message'] != got['message']:
            if any(got['message'] in self.etcd_errors(*part[:2]) for part in parts):
                self.counts['known difference: another of several errors'] += 1
                return
        self.agree(name, request, expected, got)

    def single(self):
        kind, request = self.make.single()
        responses = [client.call(METHODS[kind], **request) for client in self.clients()]
        self.agree_on_keys(METHODS[kind], request, [(kind, request)], *responses)

    def txn(self):
        txn = self.make.txn()
        etcd, ours = self.clients()
        got = ours.call('Txn', **txn)
        if got.get('message') == DUPLICATE and etcd_overlooks_duplicate(txn):
            self.counts['known difference: a duplicate key that etcd may overlook'] += 1
            return
        self.agree_on_keys('Txn', txn, requests_of(txn), etcd.call('Txn', **txn), got)

    def first_responses(self, name, request):
        """Start a stream with both servers. Return the streams and their common response."""
        streams = [client.stream(name, request) for client in self.clients()]
        return streams, self.agree(name, request, *(stream.receive() for stream in streams))

    def renew(self):
        for stream in self.first_responses('LeaseKeepAlive', {'ID': self.make.lease()})[0]:
            stream.close()

    def lease(self):
        make = self.make
        name, request = make.random.choices([
            ('LeaseGrant', {'ID': make.lease(), 'TTL': make.random.randint(100_000, 200_000)}),
            ('LeaseTimeToLive', {'ID': make.lease(), 'keys': make.chance(0.7)}),
            ('LeaseLeases', {}), ('LeaseRevoke', {'ID': make.lease()})], [6, 3, 1, 1])[0]
        self.both(name, **request)

    def expire(self):
        """Let a lease with some keys expire. A watch then compares the deletions."""
        request = {'key': min(KEYS), 'range_end': NO_END, 'prev_kv': True}
        streams, _ = self.first_responses('Watch', {'create_request': request})
        self.watches.append((request, streams))

        keys = self.make.random.sample(KEYS, 4)
        for client in self.clients():
            await_expiry(client, keys)
        self.both('LeaseTimeToLive', ID=EXPIRING_LEASE, keys=True)

    def watch(self):
        """Start a watch that is live, replays the history, is too late, or is of the future."""
        starts = [self.make.recent(), self.compacted, max(0, self.compacted - 1),
                  self.make.revision + 3]
        start = self.make.random.choice([0, 0, *starts])
        request = {**self.make.watch(), 'start_revision': start}
        # Whether the previous values of that revision are still there depends on the moment.
        if start and start == self.compacted:
            request.pop('prev_kv', None)

        streams, response = self.first_responses('Watch', {'create_request': request})
        if not response.get('canceled'):
            if not start or start >= self.compacted:
                self.watches.append((request, streams))
                return
            self.agree('Watch compacted', request, *(stream.receive() for stream in streams))
        for stream in streams:
            stream.close()

    def end_watches(self):
        """Give each watch a last event of both types, and compare all that they have got."""
        keys = sorted({request['key'] for request, _ in self.watches})
        latest_start = max((request.get('start_revision', 0) for request, _ in self.watches),
                           default=0)
        while self.make.revision < latest_start:
            self.both('Put', key=KEYS[0])
        self.both('Txn', success=[{'request_put': {'key': key}} for key in keys])
        self.both('Txn', success=[{'request_delete_range': {'key': key}} for key in keys])

        for request, streams in self.watches:
            last = self.make.revision
            if request.get('filters') == ['NODELETE']:
                last -= 1
            expected, got = (events_until(stream, last) for stream in streams)
            expect((got, request), (expected, request))
            self.counts['events'] += len(got)
        self.watches = []

    def compact(self):
        """etcd looks up previous values when it sends an event, so the events come first."""
        self.end_watches()
        revision = self.make.random.choice([self.make.recent(), self.make.recent(),
                                            self.make.revision, self.make.revision + 1,
                                            max(1, self.compacted)])
        if 'message' not in self.both('Compact', revision=revision, physical=True):
            self.compacted = revision

        self.make.large_values = 6 if self.make.chance(0.15) else 0
        for _ in range(WATCHES):
            self.watch()

    def run(self, requests):
        for _ in range(requests):
            self.make.random.choices([self.single, self.txn, self.lease, self.renew, self.compact],
                                     [70, 60, 14, 3, 1])[0]()
        self.expire()
        self.end_watches()


def await_expiry(client, keys):
    """Put the keys with a short lease, and wait until the server has deleted them."""
    deadline = time.monotonic() + TIMEOUT_S
    puts = [{'request_put': {'key': key, 'lease': EXPIRING_LEASE}} for key in keys]

    # On a busy host the lease may expire before the puts, which then have no effect.
    while True:
        client.call('LeaseGrant', ID=EXPIRING_LEASE, TTL=2)
        response = client.call('Txn', success=puts)
        if 'message' not in response:
            break
        assert time.monotonic() < deadline, response

    while client.call('Range', key=keys[0]).get('kvs'):
        assert time.monotonic() < deadline, 'the lease does not expire'
        time.sleep(0.1)


def events_until(stream, revision):
    events = []
    while not events or events[-1]['kv']['mod_revision'] < revision:
        batch = stream.receive()['events']
        assert not events or events[-1]['kv']['mod_revision'] < batch[0]['kv']['mod_revision'], \
            'a revision was split or repeated'
        events += batch
    stream.close()
    return events


def testbed_clients():
    tls = Path(os.environ['TLS'])
    ca, cert, key = tls / 'ca.crt', tls / 'client.crt', tls / 'client.key'
    credentials = grpc.ssl_channel_credentials(ca.read_bytes(), key.read_bytes(), cert.read_bytes())
    context = ssl.create_default_context(cafile=ca)
    context.load_cert_chain(cert, key)

    for node in 1, 2, 3:
        gateway = types.SimpleNamespace(endpoint=f'127.0.0.{node}:2379')
        yield Grpc(gateway, credentials)
        yield Json(gateway, context)


@contextlib.contextmanager
def gateway_clients():
    if 'GUEST' in os.environ:
        yield list(testbed_clients())
        return
    with Gateway() as gateway:
        yield [Grpc(gateway), Json(gateway)]


def test_random():
    """random requests get the same responses as from etcd"""
    first, seeds = int(os.environ.get('FIRST', 1)), int(os.environ.get('SEEDS', 1))
    counts = collections.Counter()
    for seed in range(first, first + seeds):
        print(f'# seed {seed}', flush=True)
        with Etcd() as etcd, gateway_clients() as clients:
            Run(etcd, clients, seed, counts).run(int(os.environ.get('REQUESTS', 2000)))
    for what, count in sorted(counts.items()):
        print(f'# {count:8} {what}')


run_tests(globals())
