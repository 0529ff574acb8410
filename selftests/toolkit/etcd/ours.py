# SPDX-License-Identifier: GPL-2.0
"""Our store behind driver.c, with requests and replies in the form of etcd's JSON gateway.

Keys and values are bytes, numbers are integers, and fields with a default value are absent.
A refusal is {'error': name}, with the name of an errno.
"""
import collections
import errno
import json
import subprocess

# From <gsock/kv.h>.
(IF_VERSION, IF_CREATE_REVISION, IF_MOD_REVISION, IF_LEASE, IF_VALUE, ELSE, TXN, END, GET, PUT,
 DEL, ADD, GRANT, RENEW, REVOKE, TIME_TO_LIVE, LEASES, COMPACT) = range(1, 19)
(PREFIX, FROM_KEY, NOT_EQUAL, LESS, GREATER, PREV, KEYS_ONLY, COUNT, COUNT_ONLY, IGNORE_VALUE,
 IGNORE_LEASE) = (1 << bit for bit in range(11))

FLAGS = {'prev_kv': PREV, 'keys_only': KEYS_ONLY, 'count_only': COUNT_ONLY,
         'ignore_value': IGNORE_VALUE, 'ignore_lease': IGNORE_LEASE}
RELATIONS = {'EQUAL': 0, 'NOT_EQUAL': NOT_EQUAL, 'LESS': LESS, 'GREATER': GREATER}
TARGETS = {'VERSION': (IF_VERSION, 'version'), 'CREATE': (IF_CREATE_REVISION, 'create_revision'),
           'MOD': (IF_MOD_REVISION, 'mod_revision'), 'LEASE': (IF_LEASE, 'lease'),
           'VALUE': (IF_VALUE, None)}
NO_END = b'\0'

Op = collections.namedtuple('Op', 'type flags key end value num revision lease',
                            defaults=(0, b'', b'', b'', 0, 0, 0))


def prefix_end(key):
    """Return the range_end with which etcd's clients select the prefix key."""
    key = key.rstrip(b'\xff')
    return key[:-1] + bytes([key[-1] + 1]) if key else NO_END


def present(**fields):
    return {name: value for name, value in fields.items() if value}


def key_op(kind, request, flags=0, **fields):
    """Return an operation with the range, the value and the flags of an etcd request."""
    key, end = request['key'], request.get('range_end', b'')
    for name, flag in FLAGS.items():
        if request.get(name):
            flags |= flag
    if end == prefix_end(key):
        flags, end = flags | PREFIX, b''
    elif end == NO_END:
        flags, end = flags | FROM_KEY, b''
    return Op(kind, flags, key, end, request.get('value', b''), **fields)


def request_ops(kind, request):
    if kind == 'request_range':
        return [key_op(GET, request, COUNT, num=request.get('limit', 0),
                       revision=request.get('revision', 0))]
    if kind == 'request_put':
        return [key_op(PUT, request, lease=request.get('lease', 0))]
    if kind == 'request_delete_range':
        return [key_op(DEL, request)]
    return [Op(TXN), *txn_ops(request), Op(END)]


def txn_ops(txn):
    ops = []
    for compare in txn['compare']:
        kind, field = TARGETS[compare['target']]
        ops.append(key_op(kind, compare, RELATIONS[compare['result']], num=compare.get(field, 0)))
    for branch in txn['success'], txn['failure']:
        for request in branch:
            ops += request_ops(*next(iter(request.items())))
        ops.append(Op(ELSE))
    return ops[:-1]


def key_value(item):
    return present(key=bytes.fromhex(item['key']), value=bytes.fromhex(item['value']),
                   **{name: item[name] for name in
                      ('create_revision', 'mod_revision', 'version', 'lease')})


def event(item):
    return present(type=item['flags'] and 'DELETE', kv=key_value(item),
                   prev_kv=item['prev'] and key_value(item['prev']))


def header(result):
    return {'revision': result['revision']}


def refusal(result):
    return {'error': errno.errorcode[-result['error']]}


def take_reply(kind, request, responses):
    """Make the reply to one request of a transaction from the iterator of our responses."""
    response = next(responses)
    kvs = [key_value(item) for item in response['items']]
    if kind == 'request_range':
        return present(header=header(response), kvs=kvs, more=response['more'],
                       count=response['keys'])
    if kind == 'request_put':
        return present(header=header(response), prev_kv=kvs and kvs[0])
    if kind == 'request_delete_range':
        return present(header=header(response), prev_kvs=kvs, deleted=response['keys'])
    # etcd leaves the header of a nested transaction empty.
    return {'header': {}, **take_branch(request, response['failed'], responses)}


def take_branch(txn, failed, responses):
    replies = [{kind.replace('request', 'response'): take_reply(kind, request, responses)}
               for entry in txn['failure' if failed else 'success']
               for kind, request in entry.items()]
    return present(succeeded=not failed, responses=replies)


class Ours:
    """A new store. The methods are those of the class Etcd in differential.py."""

    def __init__(self, driver, seed):
        self.process = subprocess.Popen([driver, str(seed)], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)

    def close(self):
        self.process.kill()
        self.process.wait()

    def command(self, *words, ops=()):
        fields = ['x' + f.hex() if isinstance(f, bytes) else f for op in ops for f in op]
        print(*words, *fields, file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())

    def run(self, ops, make_reply):
        result = self.command('txn', ops=ops)
        if result['error']:
            return refusal(result)
        return {**make_reply(result), 'header': header(result)}

    def sleep(self, seconds):
        self.command('sleep', int(seconds * 1000))

    def txn(self, txn):
        def make_reply(result):
            responses = iter(result['responses'])
            reply = take_branch(txn, result['failed'], responses)
            assert not list(responses), 'there are more responses than operations'
            return reply
        return self.run(txn_ops(txn), make_reply)

    def single(self, kind, request):
        return self.run(request_ops(kind, request),
                        lambda result: take_reply(kind, request, iter(result['responses'])))

    def compact(self, revision):
        return self.run([Op(COMPACT, revision=revision)], lambda result: {})

    def lease_op(self, op):
        def make_reply(result):
            response = result['responses'][0]
            assert 0 < response['num'] <= response['ttl_ms'], response
            return {'ID': response['lease'], 'TTL': response['ttl_ms'] // 1000}
        return self.run([op], make_reply)

    def grant(self, lease, seconds):
        return self.lease_op(Op(GRANT, num=seconds * 1000, lease=lease))

    def renew(self, lease):
        return self.lease_op(Op(RENEW, lease=lease))

    def revoke(self, lease):
        return self.run([Op(REVOKE, lease=lease)], lambda result: {})

    def time_to_live(self, lease):
        def make_reply(result):
            times, keys = result['responses']
            assert 0 < times['num'] <= times['ttl_ms'], times
            return present(ID=times['lease'], grantedTTL=times['ttl_ms'] // 1000,
                           keys=[bytes.fromhex(item['key']) for item in keys['items']])
        return self.run([Op(TIME_TO_LIVE, lease=lease), Op(GET, PREFIX | KEYS_ONLY, lease=lease)],
                        make_reply)

    def leases(self):
        return self.run([Op(LEASES)], lambda result: present(
            leases=[response['lease'] for response in result['responses']]))

    def watch(self, number, request):
        op = key_op(GET, request, revision=request.get('start_revision', 0))
        first, *later = self.command('watch', number, ops=[op])
        assert not later and not first['items'], 'the first result of a watch has events'
        if first['error'] == -errno.ERANGE:
            return {**refusal(first), 'compact_revision': first['oldest']}
        return refusal(first) if first['error'] else {}

    def events(self, number, revision):
        results = self.command('events', number, revision)
        if results and results[-1]['error']:
            return refusal(results[-1])
        return [event(item) for result in results for item in result['items']]

    def unwatch(self, number):
        self.command('unwatch', number)
