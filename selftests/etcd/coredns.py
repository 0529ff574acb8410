#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""An unchanged CoreDNS resolves the same names from the gateway as from etcd."""
import contextlib
import json
import socket
import sys

from lib import BUILD, TIMEOUT_S, Etcd, Gateway, Grpc, Server, expect, run_tests, wait_for

CLIENTS = BUILD / 'etcd-clients'
sys.path.append(str(CLIENTS / 'root/usr/lib/python3/dist-packages'))
import dns.message
import dns.query
import dns.rcode

# The keys have the labels of a name in reverse order.
ZONE = b'/skydns/test/example/'
RECORDS = {
    b'www/1': {'host': '192.0.2.1'},
    b'www/2': {'host': '192.0.2.2'},
    b'www/3': {'host': '2001:db8::3'},
    b'alias': {'host': 'www.example.test'},
    b'db/1': {'host': '192.0.2.9', 'port': 5432, 'priority': 10},
    b'note': {'text': 'hello'},
}


class CoreDns(Server):
    def __init__(self, store):
        super().__init__()
        with socket.create_server(('127.0.0.1', 0)) as free:
            self.address = free.getsockname()
        (self.dir / 'Corefile').write_text(
            f'example.test:{self.address[1]} {{\n bind 127.0.0.1\n errors\n'
            f' etcd {{\n endpoint http://{store.endpoint}\n }}\n}}\n')
        self.spawn([CLIENTS / 'conda/bin/coredns', '-conf', self.dir / 'Corefile'])
        self.wait_for_log('CoreDNS-')

    def resolve(self, name, kind):
        """Return the status, and the data of the records in order."""
        query = dns.message.make_query(f'{name}.example.test', kind)
        response = dns.query.tcp(query, self.address[0], TIMEOUT_S, self.address[1])
        # The sections are those of RFC 1035, section 4.1.
        return (dns.rcode.to_text(response.rcode()),
                sorted(str(record) for records in response.sections[1] for record in records))


@contextlib.contextmanager
def serving(kind):
    with kind() as store, CoreDns(store) as coredns:
        client = Grpc(store)
        for key, record in RECORDS.items():
            client.call('Put', key=ZONE + key, value=json.dumps(record).encode())
        wait_for(lambda: coredns.resolve('www', 'A')[0] == 'NOERROR', 'the connection')
        yield client, coredns


def check_names(kind):
    with serving(kind) as (client, coredns):
        expect(coredns.resolve('www', 'A'), ('NOERROR', ['192.0.2.1', '192.0.2.2']))
        expect(coredns.resolve('www', 'AAAA'), ('NOERROR', ['2001:db8::3']))
        expect(coredns.resolve('alias', 'CNAME'), ('NOERROR', ['www.example.test.']))
        expect(coredns.resolve('db', 'SRV'), ('NOERROR', ['10 100 5432 1.db.example.test.']))
        expect(coredns.resolve('note', 'TXT'), ('NOERROR', ['"hello"']))
        expect(coredns.resolve('1.*', 'A'), ('NOERROR', ['192.0.2.1', '192.0.2.9']))
        expect(coredns.resolve('missing', 'A'), ('NXDOMAIN', []))

        client.call('DeleteRange', key=ZONE + b'www/1')
        expect(coredns.resolve('www', 'A'), ('NOERROR', ['192.0.2.2']))

        client.call('LeaseGrant', ID=1, TTL=100_000)
        client.call('Put', key=ZONE + b'guest', value=b'{"host": "192.0.2.7"}', lease=1)
        expect(coredns.resolve('guest', 'A'), ('NOERROR', ['192.0.2.7']))
        client.call('LeaseRevoke', ID=1)
        expect(coredns.resolve('guest', 'A'), ('NXDOMAIN', []))


def test_gateway():
    """CoreDNS resolves names from the gateway, and sees changes at once"""
    check_names(Gateway)


def test_etcd():
    """it does the same with etcd"""
    check_names(Etcd)


run_tests(globals())
