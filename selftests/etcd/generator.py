# SPDX-License-Identifier: GPL-2.0
"""Random requests of etcd's API, for test_random.py."""
import random

# etcd keeps equal keys in order only if it sorts at most 12.
KEYS = [b'\0', b'a', b'a\0', b'a/', b'a/1', b'a0', b'a\xff', b'b', b'b' * 1024, b'b\x80',
        b'\xff', b'\xff\xff']
VALUES = [b'', b'x', b'xy', b'y', b'\0z', b'\xff', b'10', b'9']
LEASES = [1, 2, -3, 2**63 - 1, -2**63]
NO_END = b'\0'


def prefix_end(key):
    """Return the range_end with which etcd's clients select the prefix key."""
    key = key.rstrip(b'\xff')
    return key[:-1] + bytes([key[-1] + 1]) if key else NO_END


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
                **self.some(0.1, keys_only=True, count_only=True),
                **self.some(0.08, min_mod_revision=self.recent(), max_mod_revision=self.recent(),
                            min_create_revision=self.recent(), max_create_revision=self.recent(),
                            serializable=True),
                **self.some(0.02, limit=-1),
                **self.some(0.4, sort_order=self.random.choice(['NONE', 'ASCEND', 'DESCEND']),
                            sort_target=self.random.choice(['KEY', 'VERSION', 'CREATE', 'MOD',
                                                            'VALUE']))}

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
        """The operand may belong to another target."""
        target, field, operand = self.random.choice([
            ('VERSION', 'version', self.random.randint(-1, 4)),
            ('CREATE', 'create_revision', self.random.choice([0, self.recent()])),
            ('MOD', 'mod_revision', self.random.choice([0, self.revision, self.recent()])),
            ('LEASE', 'lease', self.random.choice([0, self.lease()])),
            ('VALUE', 'value', self.random.choice(VALUES))])
        return {**self.keys(0.3), 'target': target, field: operand,
                'result': self.random.choice(['EQUAL', 'NOT_EQUAL', 'LESS', 'GREATER']),
                **self.some(0.05, target=self.random.choice(['VERSION', 'MOD', 'VALUE']))}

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
        request = {**self.keys(0.8), **self.some(0.6, prev_kv=True),
                   **self.some(0.3, filters=[self.random.choice(['NOPUT', 'NODELETE'])])}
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
