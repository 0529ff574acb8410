#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""GET /metrics has etcd's names, types and labels, and true values."""
import re
import subprocess
from pathlib import Path

from lib import BUILD, Etcd, Gateway, Grpc, Json, expect, revision_of, run_tests, wait_for


def scrape(server):
    connection = Json(server).connection
    connection.request('GET', '/metrics')
    response = connection.getresponse()
    expect(response.status, 200)
    assert response.headers['Content-Type'].startswith('text/plain; version=0.0.4')
    return response.read().decode()


def samples(server):
    return {name: float(value) for name, value in re.findall(r'(?m)^(\w.*) (\S+)$', scrape(server))}


def test_like_etcd():
    """promtool accepts the metrics, and the same calls give the same counts as in etcd"""
    with Etcd() as etcd, Gateway() as gateway:
        for server in etcd, gateway:
            for client in Grpc(server), Json(server):
                client.call('Put', key=b'a', value=b'x' * 5000)
                client.call('Put', key=b'a', lease=7)
                client.call('Range', key=b'a')
                client.call('Range', key=b'a', revision=99)

        text = scrape(gateway)
        subprocess.run([BUILD / 'prometheus/promtool', 'check', 'metrics'], input=text, text=True,
                       check=True)
        types = set(re.findall('# TYPE .*', text))
        expect(len(types), 10)
        expect(types - set(scrape(etcd).splitlines()), set())

        ours, theirs = samples(gateway), samples(etcd)
        for name, value in ours.items():
            if '_bytes' not in name:
                expect((name, value), (name, theirs[name]))
        # The two servers encode the calls in JSON differently.
        assert 10_000 < ours['etcd_network_client_grpc_received_bytes_total'] < 10_100
        assert 10_000 < ours['etcd_network_client_grpc_sent_bytes_total'] < 15_000


def test_gauges():
    """the gauges agree with Status and /proc, and a watch counts until its client leaves"""
    def open_watches():
        watch = {name: n for name, n in samples(gateway).items() if '"Watch"' in name}
        return sum(n if 'started' in name else -n for name, n in watch.items())

    with Gateway() as gateway:
        client = Grpc(gateway)
        client.call('Put', key=b'a', value=b'x' * 100_000)
        status, ours = client.call('Status'), samples(gateway)
        assert ours['etcd_mvcc_db_total_size_in_bytes'] == status['dbSize'] >= 100_000
        expect(ours['etcd_debugging_mvcc_current_revision'], revision_of(status))
        # Beside the value, Put has the key, two tags and four bytes of lengths.
        expect(ours['etcd_network_client_grpc_received_bytes_total'], 100_007)
        kib = re.search(r'VmRSS:\s*(\d+)', Path(f'/proc/{gateway.process.pid}/status').read_text())
        assert 0.5 < ours['process_resident_memory_bytes'] / 1024 / int(kib[1]) < 2

        watch = client.stream('Watch', {'create_request': {'key': b'a'}})
        watch.receive()
        expect(open_watches(), 1)
        watch.close()
        wait_for(lambda: open_watches() == 0, 'the end of the watch')


run_tests(globals())
