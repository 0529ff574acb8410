#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""dissect_capture.py ARCHIVE: checks gsock.lua with tshark on the captures of net/transport/capture.sh.

Run it from the top directory. Prints TAP.
"""
import random
import re
import struct
import subprocess
import sys
import tarfile
import tempfile
from collections import Counter, defaultdict
from pathlib import Path
from xml.etree import ElementTree

sys.path.insert(0, 'tools/decode')
import gsock_decode as decode

PORT = 7018
# The dissector's names for the fields of decode.Datagram.
CLEAR = {'inc': 'incarnation', 'number': 'number'}
HEADER = {**CLEAR, 'src': 'node', 'epoch': 'epoch'}
results = []


def check(name, passed, details=''):
    results.append(bool(passed))
    if not passed:
        print(f'# {details}'[:1000])
    print('ok' if passed else 'not ok', len(results), '-', name)


def tshark(path, *arguments):
    """The plugin directory is replaced, since it may have an installed dissector."""
    home = str(path.parent)
    return subprocess.run(['tshark', '-n', '-X', 'lua_script:tools/decode/gsock.lua', '-r', path,
                           *arguments], check=True, capture_output=True, encoding='utf-8',
                          env={'PATH': '/usr/bin', 'HOME': home, 'WIRESHARK_PLUGIN_DIR': home}).stdout


def columns(path, *fields):
    text = tshark(path, '-T', 'fields', *(f'-e{field}' for field in fields))
    return [line.split('\t') for line in text.split('\n')[:-1]]


class Dissected:
    """One datagram of tshark's PDML."""

    def __init__(self, element):
        self.title, self.fields = element.get('showname'), defaultdict(list)
        at, self.complete = int(element.get('pos')), True
        end = at + int(element.get('size'))
        for field in element.iter('field'):
            name = field.get('name')
            self.fields[name.removeprefix('gsock.')].append(field)
            # The parts of a field have a mask.
            if name[:6] == 'gsock.' and field.get('size') != '0' and not field.get('unmaskedvalue'):
                self.complete &= int(field.get('pos')) == at
                at += int(field.get('size'))
        self.complete &= at == end

    def numbers(self, name):
        return [int(field.get('show'), 0) for field in self.fields[name]]

    def bytes(self, name):
        return b''.join(bytes.fromhex(field.get('value')) for field in self.fields[name])

    def items(self):
        """The descriptions of the items, without the operation of a LOG or REQ."""
        return [re.sub('^(LOG|REQ)/.*', r'\1', field.get('showname'))
                for field in self.fields['_ws.lua.text']
                if field.find('field[@name="gsock.item.type"]') is not None]


def dissect(name, path, keys):
    """Returns each datagram of a capture as bytes, as decoded and as dissected."""
    decoder = decode.Decoder(keys)
    with open(path, 'rb') as file:
        raw = [packet.data for packet in decode.read_packets(file, PORT)]
    text = tshark(path, '-T', 'pdml', '-J', 'gsock', '-Y', f'udp.port == {PORT} && !icmp && !icmpv6')
    seen = [Dissected(e) for e in ElementTree.fromstring(text).iterfind('*/proto[@name="gsock"]')]
    check(f'{name}: tshark finds the {len(raw)} datagrams', raw and len(seen) == len(raw), len(seen))
    check(f'{name}: none is malformed, and Lua reports no error',
          '_ws.lua.error' not in text and not any(d.fields['_ws.expert'] for d in seen),
          [d.title for d in seen if d.fields['_ws.expert']] or re.findall('Lua Error[^"]*', text))
    check(f'{name}: each byte belongs to exactly one field', all(d.complete for d in seen),
          [d.title for d in seen if not d.complete])
    return list(zip(raw, map(decoder.decode, raw), seen))


def differences(datagrams, names):
    return [(name, s.title) for _, d, s in datagrams for name, attribute in names.items()
            if s.numbers(name) != [getattr(d, attribute)]]


def check_plain(name, datagrams):
    wrong = differences(datagrams, HEADER) + [
        s.title for _, d, s in datagrams
        if ([decode.TYPES[t] for t in s.numbers('type')], s.bytes('cluster'), s.items(),
            s.bytes('payload')) != ([d.type], d.cluster, d.items, d.payload)]
    check(f'{name}: headers, items and payloads agree with gsock-decode', not wrong, wrong)
    missing = set(decode.TYPES.values()) - {d.type for _, d, _ in datagrams}
    missing |= set(decode.ITEMS) - {t for _, _, s in datagrams for t in s.numbers('item.type')}
    check(f'{name}: every type of packet and item occurs', not missing, missing)

    def values(field):
        return {f.get('show') for _, _, s in datagrams for f in s.fields[field]}
    check(f'{name}: the bodies have the names and numbers that the guest used',
          values('hb.host') == {'SecretHost'} and 'SecretGroup' in values('group.name') and
          values('record.hosts') == {'2', '3'} and values('snapshot.members') and
          values('node.id') - {'0', str(2**32 - 1)} == {'1', '2', '3'} and
          any('region={0,1,2}' in s.title for _, _, s in datagrams),
          [values(f) for f in ('hb.host', 'group.name', 'record.hosts', 'node.id')])


def check_sealed(datagrams):
    wrong = differences(datagrams, CLEAR) + [
        s.title for data, d, s in datagrams
        if (s.bytes('key_id'), s.bytes('tag'), s.fields['type']) != (d.key_id, data[-16:], [])]
    check('sealed: the clear header and the tag agree with gsock-decode', not wrong, wrong)


def write_capture(path, packets, port=PORT):
    """Each packet is the payload of UDP, and how many of its bytes are captured."""
    with open(path, 'wb') as file:
        file.write(struct.pack('<IHH8xII', 0xa1b2c3d4, 2, 4, 1 << 18, 101))
        for data, captured in packets:
            head = struct.pack('!BxH4xBB10x3H2x', 0x45, 28 + len(data), 64, 17, port, port,
                               8 + len(data))
            file.write(struct.pack('<8xII', 28 + captured, 28 + len(data)) + head + data[:captured])
    return path


def check_damage(path, datagrams):
    """Damages one datagram of each shape."""
    samples = list({frozenset(name for name in s.fields if s.fields[name]): data
                    for data, _, s in datagrams}.values())
    rng, cases = random.Random(1), []
    for data in samples:
        header = 80 if data[4:8] != decode.PLAIN else int.from_bytes(data[34:36], 'big')
        for _ in range(10):
            cases.append(('truncated', data, rng.randrange(1, min(len(data), header + 8))))
            size = rng.randrange(1, header)
            cases.append(('malformed', data[:size], size))
        for _ in range(30):
            changed = bytearray(data)
            for _ in range(rng.choice((1, 2, 8))):
                changed[rng.randrange(32, header)] = rng.choice((0, 1, 255, rng.randrange(256)))
            cases.append((None, changed, len(data)))
    cases += [('malformed', rng.randbytes(size), size) for size in range(1, 100)]
    cases.append(('unknown_version', b'GS\xff' + bytes(61), 64))
    kinds = ['truncated', 'malformed', 'unknown_version']
    rows = columns(write_capture(path, [case[1:] for case in cases]), '_ws.lua.error',
                   '_ws.expert.message', *(f'gsock.{kind}' for kind in kinds))
    errors = Counter(row[1] for row in rows if row[0])
    check(f'{len(cases)} damaged packets of {len(samples)} shapes cause no Lua error',
          len(rows) == len(cases) and not errors, errors)
    wrong = [(kind, data.hex(), size, row) for (kind, data, size), row in zip(cases, rows)
             if kind and [k for k, flag in zip(kinds, row[2:]) if flag] != [kind]]
    check('short captures, short datagrams, garbage and other versions are flagged as such',
          not wrong, wrong)


def check_other_port(path, datagrams):
    heartbeat = next(data for data, d, _ in datagrams if d.type == 'HB')
    write_capture(path, [(heartbeat, len(heartbeat)), (b'GS' + bytes(98), 100)], 47018)
    rows = columns(path, '_ws.col.Protocol', '_ws.col.Info')
    check('on another port, a heartbeat is recognized and summarized, and other data is not',
          [row[0] for row in rows] == ['GSOCK', 'UDP'] and
          re.fullmatch(r'HB node=\d epoch=\d+ host=SecretHost \w+ record=0\.\d+', rows[0][1]), rows)


def main(directory):
    with tarfile.open(sys.argv[1]) as archive:
        archive.extractall(directory)
    files = [directory / 'cluster.key', directory / 'next.key']
    plain = dissect('plain', directory / 'plain.pcap', [])
    check_plain('plain', plain)
    sealed = dissect('sealed', directory / 'sealed.pcap', list(map(decode.Key.from_file, files)))
    check_sealed(sealed)
    check('both captures have GSO packets',
          all(any(n > 1 for _, _, s in datagrams for n in s.numbers('datagrams'))
              for datagrams in (plain, sealed)))
    subprocess.run([decode.__file__, '-k', files[0], '-k', files[1], '-w', directory / 'open.pcap',
                    directory / 'sealed.pcap'], check=True)
    opened = dissect('decrypted', directory / 'open.pcap', [])
    check_plain('decrypted', opened)
    check('gsock-decode -w keeps every datagram, in a private file',
          [d[1:-1] for _, d, _ in opened] == [d[1:-1] for _, d, _ in sealed] and
          (directory / 'open.pcap').stat().st_mode & 0o777 == 0o600)
    check_damage(directory / 'damaged.pcap', plain + sealed)
    check_other_port(directory / 'port.pcap', plain)
    print(f'1..{len(results)}')
    return not all(results)


with tempfile.TemporaryDirectory() as scratch:
    sys.exit(main(Path(scratch)))
