#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""The client of failover.sh, which runs on machine 4.

    poll              append a line "KIND HOST BEGIN END" to the log for each reply
    report            check the log since the last report, and print the longest outage
    report-address    the same, while nginx runs on all hosts

A reply of the kind "client" came through the floating address. The other two kinds use the
second link, which no fault cuts: "nginx" is a reply to a request at a host's own address, and
"address" a reply to an ARP request for the floating one.
"""
import socket
import struct
import sys
import threading
import time
from pathlib import Path

FLOATING = '192.0.2.100'
LOG = Path('/run/replies')
POSITION = Path('/run/replies.position')
INTERVAL = 0.2
TIMEOUT = 0.5
ETH_P_ARP = 0x806


def record(kind, host, begin):
    with LOG.open('a') as log:
        log.write(f'{kind} {host} {begin:.3f} {time.monotonic():.3f}\n')


def poll_http(kind, address):
    """Each host's page has its name."""
    while True:
        time.sleep(INTERVAL)
        begin = time.monotonic()
        try:
            with socket.create_connection((address, 80), TIMEOUT) as server:
                server.sendall(b'GET / HTTP/1.0\r\n\r\n')
                reply = server.makefile().read()
        except OSError:
            continue
        if reply.startswith('HTTP/1.1 200'):
            record(kind, reply.split()[-1], begin)


def poll_arp():
    """Linux replies on any link. The last byte of a machine's MAC address is its number."""
    link = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
    link.bind(('eth1', ETH_P_ARP))
    link.settimeout(INTERVAL)
    floating = socket.inet_aton(FLOATING)
    request = struct.pack('!HHBBH6s4s6s4s', 1, 0x800, 6, 4, 1, link.getsockname()[4],
                          socket.inet_aton('198.51.100.4'), b'', floating)
    while True:
        try:
            reply = link.recv(64)
        except TimeoutError:
            link.sendto(request, ('eth1', ETH_P_ARP, 0, 0, b'\xff' * 6))
            continue
        if reply[7] == 2 and reply[14:18] == floating:
            record('address', f'n{reply[13]}', time.monotonic())


def poll():
    for n in 1, 2, 3:
        threading.Thread(target=poll_http, args=('nginx', f'198.51.100.{n}')).start()
    threading.Thread(target=poll_arp).start()
    poll_http('client', FLOATING)


def report(*probes):
    """Check the replies of the kinds `probes`. The service may have moved once."""
    lines = LOG.read_text().splitlines()
    start = int(POSITION.read_text()) if POSITION.exists() else 0
    POSITION.write_text(str(len(lines)))
    replies = [(k, h, float(b), float(e)) for k, h, b, e in map(str.split, lines[start:])
               if k in probes]
    hosts = list(dict.fromkeys(host for _, host, _, _ in replies))

    if not 1 <= len(hosts) <= 2:
        sys.exit(f'the hosts that have served are {hosts}')
    if len(hosts) == 2:
        old_last = max(begin for _, host, begin, _ in replies if host == hosts[0])
        new_first = min(end for _, host, _, end in replies if host == hosts[1])
        if old_last > new_first:
            sys.exit(f'{hosts} have both served for {old_last - new_first:.1f} s')

    # A probe that does not work would see no overlap.
    for host in hosts:
        kinds = {kind for kind, who, _, _ in replies if who == host}
        if len(kinds) < len(probes):
            sys.exit(f'{host} was seen only by the probes {kinds}')

    served = [end for kind, _, _, end in replies if kind == 'client']
    outage = max(later - earlier for earlier, later in zip(served, served[1:]))
    print(f'{" to ".join(hosts)}, {outage:.1f} s without a reply')


{
    'poll': poll,
    'report': lambda: report('client', 'address', 'nginx'),
    'report-address': lambda: report('client', 'address'),
}[sys.argv[1]]()
