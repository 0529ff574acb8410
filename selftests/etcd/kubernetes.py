#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""An unchanged kube-apiserver on three nodes with mutual TLS, one of which is isolated.

Run it with `testbed.sh gateways`, or with `testbed.sh members` for etcd as the reference. Each
test builds on the earlier ones. The log of the server is build/etcd-clients/kube-apiserver.log.
"""
import contextlib
import http.client
import json
import os
import ssl
import subprocess
import time
from pathlib import Path

from lib import BUILD, TIMEOUT_S, expect, run_tests

CLIENTS = BUILD / 'etcd-clients'
TLS, HOME = Path(os.environ['TLS']), Path.home()
NODES = 1, 2, 3
PORT = 6443
MAPS = '/api/v1/namespaces/default/configmaps'
EVENTS = '/api/v1/namespaces/default/events'
UPDATES = 40
REQUEST_TIMEOUT_S = 3
# A busy host needs minutes to start the server.
START_TIMEOUT_S = 600
# What a test leaves for later ones.
saved = {}


def eventually(condition, what, timeout_s=TIMEOUT_S):
    """Return the first true result of the condition, which may fail to connect meanwhile."""
    deadline = time.monotonic() + timeout_s
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            if result := condition():
                return result
        time.sleep(1)
    raise AssertionError(f'timed out waiting for {what}')


# ---- the nodes ----

def in_guest(command):
    Path(os.environ['GUEST']).write_text(command + '\n')


def is_healthy(node, certificate=True):
    context = ssl.create_default_context(cafile=TLS / 'ca.crt')
    if certificate:
        context.load_cert_chain(TLS / 'client.crt', TLS / 'client.key')
    server = http.client.HTTPSConnection(f'127.0.0.{node}:2379', timeout=TIMEOUT_S, context=context)
    server.request('GET', '/health')
    return server.getresponse().status == 200


def healthy_nodes():
    return [node for node in NODES if is_healthy(node)]


# ---- the API of Kubernetes ----

def start_server():
    (HOME / 'tokens').write_text('test,admin,1,system:masters\n')
    options = {
        'etcd-servers': ','.join(f'https://127.0.0.{node}:2379' for node in NODES),
        'etcd-cafile': TLS / 'ca.crt',
        'etcd-certfile': TLS / 'client.crt',
        'etcd-keyfile': TLS / 'client.key',
        'etcd-compaction-interval': '20s',
        'event-ttl': '10s',
        # The lists and watches of ConfigMaps are to reach the store.
        'watch-cache-sizes': 'configmaps#0',
        'bind-address': '127.0.0.1',
        'secure-port': PORT,
        'advertise-address': '192.0.2.1',
        'tls-cert-file': TLS / 'host.crt',
        'tls-private-key-file': TLS / 'host.key',
        'token-auth-file': HOME / 'tokens',
        'authorization-mode': 'RBAC',
        'service-account-key-file': TLS / 'host.crt',
        'service-account-signing-key-file': TLS / 'host.key',
        'service-account-issuer': 'https://test',
        'service-cluster-ip-range': '10.96.0.0/24',
    }
    with open(CLIENTS / 'kube-apiserver.log', 'w') as log:
        return subprocess.Popen([CLIENTS / 'conda/bin/kube-apiserver',
                                 *(f'--{name}={value}' for name, value in options.items())],
                                stdout=log, stderr=log)


def send(method, path, body=None):
    assert apiserver.poll() is None, 'kube-apiserver has exited'
    context = ssl.create_default_context(cafile=TLS / 'ca.crt')
    server = http.client.HTTPSConnection('127.0.0.1', PORT, timeout=TIMEOUT_S, context=context)
    server.request(method, path, body and json.dumps(body),
                   {'Authorization': 'Bearer test', 'Content-Type': 'application/json'})
    return server.getresponse()


def call(*request):
    response = send(*request)
    return response.status, json.load(response)


def create(name, value):
    return call('POST', MAPS, {'metadata': {'name': name}, 'data': {'v': value}})


def watch_after(config_map):
    return send('GET', f'{MAPS}?watch=1&resourceVersion={config_map["metadata"]["resourceVersion"]}')


def attempt(method, path, body=None):
    """Like call(), with a short timeout, after which the server may just close the connection."""
    try:
        return call(method, f'{path}?timeout={REQUEST_TIMEOUT_S}s', body)
    except (ConnectionError, http.client.IncompleteRead):
        return None, None


def count_to(target):
    """Raise the counter by conditional updates, any of which may fail. Return how many have.

    kube-apiserver goes on sending every third request to a member of etcd that is isolated. So
    each request has a short timeout, and only a lack of progress is a failure.
    """
    failures, progress_at = 0, time.monotonic()
    while time.monotonic() < progress_at + TIMEOUT_S:
        status, counter = attempt('GET', f'{MAPS}/counter')
        if status == 200:
            if int(counter['data']['v']) == target:
                return failures
            counter['data']['v'] = str(int(counter['data']['v']) + 1)
            status, _ = attempt('PUT', f'{MAPS}/counter', counter)

        if status == 200:
            progress_at = time.monotonic()
        else:
            failures += 1
    raise AssertionError(f'the counter has not reached {target}')


# ---- tests ----

def test_certificates():
    """the nodes serve only clients that have a certificate"""
    eventually(lambda: len(healthy_nodes()) == len(NODES), 'the nodes')
    with contextlib.suppress(ssl.SSLError, ConnectionError):
        is_healthy(1, certificate=False)
        raise AssertionError('a client without a certificate was served')


def test_ready():
    """kube-apiserver becomes ready"""
    eventually(lambda: send('GET', '/readyz').status == 200, 'readiness', START_TIMEOUT_S)
    eventually(lambda: send('GET', '/api/v1/namespaces/default').status == 200, 'the namespace')


def test_create():
    """objects are created, but not twice"""
    for number in range(30):
        expect(create(f'm{number:02}', 'x' * 100_000)[0], 201)
    expect(create('m00', '')[0], 409)


def test_list():
    """a list of 3 MB is complete"""
    expect(len(call('GET', MAPS)[1]['items']), 30)


def test_pages():
    """the pages of a list are one snapshot"""
    page = call('GET', f'{MAPS}?limit=10')[1]['metadata']
    saved['next page'] = f'{MAPS}?limit=50&continue={page["continue"]}'
    expect(call('DELETE', f'{MAPS}/m29')[0], 200)
    expect(page['remainingItemCount'], 20)
    expect(len(call('GET', saved['next page'])[1]['items']), 20)


def test_cached_list():
    """a consistent list comes from the cache, after a progress notification"""
    expect(call('GET', '/api/v1/secrets')[0], 200)


def test_isolation():
    """updates go on while the leading node is isolated"""
    saved['counter'] = create('counter', '0')[1]
    saved['watch'] = watch_after(saved['counter'])
    count_to(UPDATES // 2)

    began = time.monotonic()
    in_guest('isolate "$(leading_node)"')
    failures = count_to(UPDATES - 1)
    eventually(lambda: len(healthy_nodes()) == 2, 'the isolation')
    failures += count_to(UPDATES)
    print(f'# {UPDATES // 2} updates through the isolation took {time.monotonic() - began:.1f} s, '
          f'and {failures} requests failed')


def test_watch():
    """a watch has each of these updates once"""
    seen, last, stream = [], saved['counter'], saved['watch']
    deadline = time.monotonic() + TIMEOUT_S
    while len(seen) < UPDATES and time.monotonic() < deadline:
        event = json.loads(stream.readline() or '{}')
        if event.get('type') == 'MODIFIED':
            last = event['object']
            seen.append(int(last['data']['v']))
        else:
            # The server may end a watch at any time, and its clients then resume it.
            stream = watch_after(last)
    expect(seen, list(range(1, UPDATES + 1)))


def test_return():
    """the node returns, and updates go on"""
    in_guest('for i in 1 2 3; do rejoin $i 2>/dev/null; done; true')
    eventually(lambda: len(healthy_nodes()) == len(NODES), 'the node', START_TIMEOUT_S)
    count_to(UPDATES + 10)
    eventually(lambda: send('GET', '/readyz').status == 200, 'readiness')


def test_conflict():
    """a stale update is refused"""
    expect(call('PUT', f'{MAPS}/counter', saved['counter'])[0], 409)


def test_large_update():
    """an update of 900 kB is watched"""
    large = create('large', 'x' * 900_000)[1]
    stream = watch_after(large)
    large['data']['v'] = 'y' * 900_000
    expect(call('PUT', f'{MAPS}/large', large)[0], 200)
    expect(json.loads(stream.readline())['object']['data'], large['data'])


def test_largest():
    """the largest valid ConfigMap is stored, or refused as too large"""
    status, reply = create('largest', 'x' * 2**20)
    print('# it is', 'stored' if status == 201 else 'refused')
    if status != 201:
        expect(reply['message'], 'etcdserver: request is too large')


def test_expiry():
    """an event expires with its lease"""
    event = {'metadata': {'name': 'e'}, 'involvedObject': {'namespace': 'default'}}
    expect(call('POST', EVENTS, event)[0], 201)
    expect(send('GET', f'{EVENTS}/e').status, 200)
    eventually(lambda: send('GET', f'{EVENTS}/e').status == 404, 'the expiry')


def test_compaction():
    """compaction ends an old list"""
    eventually(lambda: send('GET', saved['next page']).status == 410, 'the compaction')


# It ends with the test bed.
apiserver = start_server()
# An isolated member of etcd keeps its connections, so the updates may stall until it returns.
run_tests(globals(), (test_isolation, test_watch) if os.environ['SERVERS'] == 'members' else ())
