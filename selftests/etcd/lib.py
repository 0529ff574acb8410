# SPDX-License-Identifier: GPL-2.0
"""Servers, clients and TAP for the tests of gsock-etcd.

Requests and responses are dictionaries in the form of etcd's JSON, but with keys and values as
bytes and numbers as integers. Fields with default values are absent from responses.
"""
import base64
import contextlib
import functools
import http.client
import json
import os
import queue
import re
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time
import traceback
import zlib
from pathlib import Path

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

BUILD = Path(__file__).resolve().parents[2] / 'build'
GATEWAY = os.environ.get('GATEWAY', BUILD / 'etcd-test/gsock-etcd')
ETCD = BUILD / 'etcd/usr/bin/etcd'
ETCDCTL = BUILD / 'etcd/usr/bin/etcdctl'
# No test expects anything to take this long.
TIMEOUT_S = 120
ALL_KEYS = {'key': b'\0', 'range_end': b'\0'}

JSON_PATHS = {
    'Range': 'kv/range', 'Put': 'kv/put', 'DeleteRange': 'kv/deleterange', 'Txn': 'kv/txn',
    'Compact': 'kv/compaction', 'Watch': 'watch', 'LeaseGrant': 'lease/grant',
    'LeaseRevoke': 'lease/revoke', 'LeaseKeepAlive': 'lease/keepalive',
    'LeaseTimeToLive': 'lease/timetolive', 'LeaseLeases': 'lease/leases',
    'MemberList': 'cluster/member/list', 'Status': 'maintenance/status',
}


def wait_for(condition, what):
    """Return the first true result of the condition."""
    deadline = time.monotonic() + TIMEOUT_S
    while not (result := condition()):
        assert time.monotonic() < deadline, f'timed out waiting for {what}'
        time.sleep(0.02)
    return result


def expect(got, expected):
    assert got == expected, f'\nexpected: {str(expected)[:2000]}\ngot:      {str(got)[:2000]}'


# ---- servers ----

class Server(contextlib.AbstractContextManager):
    """A process with a scratch directory, which listens on self.address."""

    def __init__(self):
        self.scratch = tempfile.TemporaryDirectory()
        self.dir = Path(self.scratch.name)

    def spawn(self, command):
        with open(self.dir / 'log', 'w') as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, env={})

    def log(self):
        return (self.dir / 'log').read_text(errors='replace')

    def check_alive(self):
        assert self.process.poll() is None, f'the server has exited:\n{self.log()}'

    def wait_for_log(self, pattern):
        return wait_for(lambda: re.search(pattern, self.log()) or self.check_alive(), pattern)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def connect(self, host='127.0.0.1'):
        """Connect from the loopback address `host`."""
        return socket.create_connection(self.address, TIMEOUT_S, (host, 0))

    @contextlib.contextmanager
    def stopped(self):
        """Have the server find all that is sent meanwhile at once."""
        self.process.send_signal(signal.SIGSTOP)
        os.waitpid(self.process.pid, os.WUNTRACED)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

    @property
    def endpoint(self):
        return '{}:{}'.format(*self.address)

    def __exit__(self, *failure):
        self.kill()
        self.scratch.cleanup()


class Gateway(Server):
    """gsock-etcd --dev. It must exit cleanly in the end, so the sanitizers have found nothing."""

    def __init__(self, *options):
        super().__init__()
        self.options = options
        self.start()

    def start(self, data='data'):
        self.spawn([GATEWAY, '--dev', self.dir / data, '--listen', '127.0.0.1:0', *self.options])
        self.address = '127.0.0.1', int(self.wait_for_log(r'listening on \S+:(\d+)\D')[1])
        self.wait_for_log('is available')

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        assert self.process.wait(TIMEOUT_S) == 0, self.log()

    def __exit__(self, *failure):
        try:
            if any(failure):
                print('\n'.join('# ' + line for line in self.log().splitlines()[-60:]))
            else:
                self.stop()
        finally:
            super().__exit__(*failure)


class Etcd(Server):
    """A new etcd with one member."""

    def __init__(self, *options):
        super().__init__()
        # etcd cannot choose its ports. On an address of our own, nobody else takes them.
        host = f'127.57.{os.getpid() >> 8 & 255}.{os.getpid() & 255}'
        with socket.create_server((host, 0)) as first, socket.create_server((host, 0)) as second:
            self.address, peer_port = first.getsockname(), second.getsockname()[1]

        url, peer = f'http://{self.endpoint}', f'http://{host}:{peer_port}'
        self.spawn([ETCD, '--data-dir', self.dir / 'data', '--unsafe-no-fsync',
                    '--listen-client-urls', url, '--advertise-client-urls', url,
                    '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer,
                    '--initial-cluster', f'default={peer}', *options])
        self.wait_for_log('serving client traffic')


@contextlib.contextmanager
def running(*command):
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, env={}) as process:
        try:
            yield
        finally:
            process.kill()


def etcdctl(endpoint, *arguments, stdin=''):
    """Return the exit status, the output, and the last line of the errors."""
    result = subprocess.run(
        [ETCDCTL, '--endpoints', endpoint, f'--dial-timeout={TIMEOUT_S}s',
         f'--command-timeout={TIMEOUT_S}s', *arguments],
        input=stdin, capture_output=True, text=True, env={}, timeout=2 * TIMEOUT_S)
    errors = [line for line in result.stderr.splitlines() if line.startswith('Error')]
    return result.returncode, result.stdout, errors[-1] if errors else ''


# ---- etcd's own definitions of its messages ----

@functools.cache
def etcd_definitions():
    """Return the descriptors of etcd's .proto files, which etcdctl has in compressed form."""
    program, files = ETCDCTL.read_bytes(), {}
    for match in re.finditer(b'\x1f\x8b\x08\0\0\0\0\0\x02\xff', program):
        data = zlib.decompressobj(31).decompress(memoryview(program)[match.start():])
        file = descriptor_pb2.FileDescriptorProto.FromString(data)
        files[file.name] = file

    pool, names = descriptor_pool.DescriptorPool(), ['kv.proto', 'auth.proto', 'rpc.proto']
    for name in names:
        # The other imports are only for options.
        files[name].dependency[:] = names[:names.index(name)]
        pool.AddSerializedFile(files[name].SerializeToString())
    return pool, message_factory.MessageFactory(pool)


@functools.cache
def etcd_methods():
    services = etcd_definitions()[0].FindFileByName('rpc.proto').services_by_name.values()
    return {method.name: method for service in services for method in service.methods}


def message_class(descriptor):
    return etcd_definitions()[1].GetPrototype(descriptor)


def grpc_path(name):
    return f'/{etcd_methods()[name].containing_service.full_name}/{name}'


def to_json(request):
    """Integers are strings, because not all of them fit into the numbers of JSON."""
    def convert(value):
        if isinstance(value, dict):
            return {name: convert(inner) for name, inner in value.items()}
        if isinstance(value, list):
            return [convert(inner) for inner in value]
        if isinstance(value, bytes):
            return base64.b64encode(value).decode()
        return str(value) if type(value) is int else value
    return json.dumps(convert(request)).encode()


def from_json(text):
    def convert(fields):
        for name, value in fields.items():
            if name in ('key', 'value'):
                fields[name] = base64.b64decode(value)
            elif name == 'keys':
                fields[name] = sorted(map(base64.b64decode, value))
            elif isinstance(value, str) and re.fullmatch(r'-?\d+', value):
                fields[name] = int(value)
        return fields
    return json.loads(text, object_hook=convert)


def serialize(name, request):
    message = message_class(etcd_methods()[name].input_type)()
    return json_format.Parse(to_json(request), message).SerializeToString()


def deserialize(name, data):
    message = message_class(etcd_methods()[name].output_type).FromString(data)
    return from_json(json_format.MessageToJson(message, preserving_proto_field_name=True))


# ---- clients ----

class Grpc:
    """A client for gRPC. An error is returned as {'code': number, 'message': text}.

    The constructor waits for the connection, unless the server is expected to refuse it.
    """

    def __init__(self, server, credentials=None, refused=False):
        options = [('grpc.enable_http_proxy', 0), ('grpc.max_receive_message_length', -1),
                   ('grpc.use_local_subchannel_pool', 1)]
        if credentials:
            self.channel = grpc.secure_channel(server.endpoint, credentials, options)
        else:
            self.channel = grpc.insecure_channel(server.endpoint, options)

        # gRPC 1.51 reads the errno of connect(2) after other calls that can overwrite it, and
        # then abandons a good connection. It connects again, but a call would fail meanwhile.
        if not refused:
            grpc.channel_ready_future(self.channel).result(TIMEOUT_S)

    def start(self, name, request):
        """Begin a call, whose request may be encoded already. Return a function that ends it."""
        data = request if isinstance(request, bytes) else serialize(name, request)
        future = self.channel.unary_unary(grpc_path(name)).future(data, timeout=TIMEOUT_S)

        def result():
            try:
                return deserialize(name, future.result())
            except grpc.RpcError as error:
                return {'code': error.code().value[0], 'message': error.details()}
        return result

    def call(self, name, **request):
        return self.start(name, request)()

    def stream(self, name, *requests):
        return GrpcStream(self.channel, name, requests)


class GrpcStream:
    def __init__(self, channel, name, requests):
        self.name, self.requests = name, queue.SimpleQueue()
        self.call = channel.stream_stream(grpc_path(name))(iter(self.requests.get, None),
                                                           timeout=5 * TIMEOUT_S)
        self.send(*requests)

    def send(self, *requests):
        for request in requests:
            self.requests.put(serialize(self.name, request))

    def half_close(self):
        self.requests.put(None)

    def receive(self):
        """Return the next response or the error, or None at the end."""
        try:
            return deserialize(self.name, next(self.call))
        except StopIteration:
            return None
        except grpc.RpcError as error:
            return {'code': error.code().value[0], 'message': error.details()}

    def close(self):
        self.call.cancel()
        self.half_close()


class Json:
    """A client for JSON, like Grpc. An error also has the 'status' of HTTP."""

    def __init__(self, server, context=None):
        if context:
            self.new = lambda: http.client.HTTPSConnection(server.endpoint, timeout=TIMEOUT_S,
                                                           context=context)
        else:
            self.new = lambda: http.client.HTTPConnection(server.endpoint, timeout=TIMEOUT_S)
        self.connection = self.new()

    def request(self, method, path, body=None, **headers):
        self.connection.request(method, path, body, headers)
        response = self.connection.getresponse()
        fields = from_json(response.read())
        return fields if response.status == 200 else {**fields, 'status': response.status}

    def call(self, name, **request):
        response = self.request('POST', f'/v3/{JSON_PATHS[name]}', to_json(request))
        # Only some builds of etcd repeat the message in this field.
        response.pop('error', None)
        return response

    def stream(self, name, *requests):
        return JsonStream(self.new(), name, requests)


class JsonStream:
    def __init__(self, connection, name, requests):
        self.connection = connection
        connection.request('POST', f'/v3/{JSON_PATHS[name]}', b'\n'.join(map(to_json, requests)))
        self.response = connection.getresponse()

    def receive(self):
        line = self.response.readline()
        if not line:
            return None
        fields = from_json(line)
        return fields.get('result', fields)

    def close(self):
        self.response.close()
        self.connection.close()


def revision_of(response):
    return response['header']['revision']


def without_header(response):
    return {name: value for name, value in response.items() if name != 'header'}


# ---- HTTP/2 by hand, for what no library would send ----

H2_PREFACE = b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, CONTINUATION = 0, 1, 3, 4, 6, 7, 9
END_STREAM, END_HEADERS = 1, 4
FRAME_BYTES_MAX = 16384


def frame(kind, flags, stream, payload=b''):
    return len(payload).to_bytes(3, 'big') + struct.pack('>BBI', kind, flags, stream) + payload


def header_block(headers):
    """Encode names and values of up to 126 bytes as literals (RFC 7541, section 6.2.2)."""
    return b''.join(b'\0' + b''.join(bytes([len(text)]) + text.encode() for text in pair)
                    for pair in headers.items())


def h2_call(stream, name, messages, end=True, **headers):
    """Return the frames of a call with these encoded messages."""
    block = header_block({':method': 'POST', ':scheme': 'http', ':path': grpc_path(name),
                          ':authority': 'etcd', 'content-type': 'application/grpc', **headers})
    body = b''.join(struct.pack('>BI', 0, len(message)) + message for message in messages)
    frames = [frame(HEADERS, END_HEADERS, stream, block)]
    frames += [frame(DATA, 0, stream, body[i:i + FRAME_BYTES_MAX])
               for i in range(0, len(body), FRAME_BYTES_MAX)]
    return b''.join(frames) + (frame(DATA, END_STREAM, stream) if end else b'')


H2_START = H2_PREFACE + frame(SETTINGS, 0, 0)


def read_frames(connection):
    """Yield the kind, the flags, the stream and the payload of each frame, until the end."""
    reader = connection.makefile('rb')
    with contextlib.suppress(ConnectionResetError):
        while head := reader.read(9):
            yield *struct.unpack('>BBI', head[3:]), reader.read(int.from_bytes(head[:3], 'big'))


def read_to_end(connection):
    data = b''
    with contextlib.suppress(ConnectionResetError):
        while more := connection.recv(1 << 20):
            data += more
    return data


# ---- TAP ----

def run_tests(names, may_fail=()):
    """Run the functions test_* of a module, or those that the arguments name, and exit.

    Those in may_fail are known to fail with etcd itself, and then count as skipped.
    """
    tests = [test for name, test in names.items()
             if name.startswith('test_') and (name in sys.argv or len(sys.argv) == 1)]
    failed = False
    print(f'1..{len(tests)}', flush=True)
    for number, test in enumerate(tests, 1):
        result, note = 'ok', ''
        try:
            test()
        except Exception:
            print('\n'.join('# ' + line for line in traceback.format_exc().splitlines()))
            if test in may_fail:
                note = ' # SKIP etcd fails this'
            else:
                result, failed = 'not ok', True
        print(f'{result} {number} - {test.__doc__.splitlines()[0]}{note}', flush=True)
    sys.exit(1 if failed else 0)
