#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""The clients of gateway_chaos.sh. They use random gateways, and record what they are told.

    history.py record DIR ADDRESS...    run until SIGTERM, and then write the files below
    history.py check DIR                check DIR/record.json

DIR/operations is the input of `linearizable`. DIR/record.json has what the watchers have got,
what the writers were told, and the store's history as a new watch replays it in the end.
An event is [revision, key, value], with the value 0 for a deletion; a progress notification
is [revision]. No value is written twice.
"""
import base64
import itertools
import json
import os
import random
import signal
import socket
import sys
import threading
import time

WORKERS = 6
THINK_S = 0.4
# This exceeds the gateway's own timeout, and the interval of its progress notifications.
TIMEOUT_S = 8
SINGLE_KEYS = ['a', 'b']
TXN_KEYS = ['t0', 't1', 't2', 't3']
# The watcher of this key has mostly progress notifications.
RARE_KEY = 'r'
ALL_KEYS = SINGLE_KEYS + TXN_KEYS + [RARE_KEY]
WATCHED_RANGES = [('a', 'z'), ('a', 'z'), ('t1', 't3'), (RARE_KEY, 's')]

gateways = []
random.seed(os.environ.get('VMSEED', '1'))
values = itertools.count(1)
stopping = threading.Event()


class Refused(Exception):
    """The request has had no effect."""


class Unknown(Exception):
    """The request may take effect."""


def encode(text):
    return base64.b64encode(str(text).encode()).decode()


def decode(kv):
    return base64.b64decode(kv['key']).decode(), int(base64.b64decode(kv.get('value', '')) or 0)


def revision_of(response):
    return int(response['header']['revision'])


def now():
    return time.monotonic_ns() // 1000


def responses(path, *requests):
    """Yield the responses of a random gateway. Raise Refused or Unknown in place of another."""
    body = '\n'.join(map(json.dumps, requests))
    with socket.socket() as connection:
        connection.settimeout(1)
        if connection.connect_ex((random.choice(gateways), 2379)):
            raise Refused

        connection.settimeout(TIMEOUT_S)
        try:
            connection.sendall(
                f'POST /v3/{path} HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode())
            for line in connection.makefile('rb'):
                if line.startswith(b'{'):
                    yield accept(json.loads(line))
        except (OSError, json.JSONDecodeError):
            pass
    raise Unknown


def accept(response):
    if 'error' not in response:
        return response.get('result', response)

    message = response.get('message') or response['error']['message']
    if message in ('etcdserver: no leader', 'etcdserver: server stopped'):
        raise Refused
    assert message == 'etcdserver: request timed out', response
    raise Unknown


class Operations:
    """Transactions, with the steps of selftests/toolkit/linear/linear.h."""

    def __init__(self):
        self.lines = []
        self.seen = dict.fromkeys(ALL_KEYS, 0)
        self.acknowledged, self.without_effect, self.reads = [], [], []
        self.unknown = 0

    def run(self, test=None, put=(), delete=(), get=()):
        """If the key `test` is as last seen, run the rest. Return the revision, or None."""
        puts = [(key, next(values)) for key in put]
        old = self.seen.get(test)
        request = {'success': [
            *({'request_put': {'key': encode(key), 'value': encode(new)}} for key, new in puts),
            *({'request_delete_range': {'key': encode(key)}} for key in delete),
            *({'request_range': {'key': encode(key)}} for key in get)]}
        steps = [f'w {key} {new}' for key, new in puts] + [f'd {key}' for key in delete]
        if test:
            operand = {'target': 'VALUE', 'value': encode(old)} if old else {'version': 0}
            request['compare'] = [{'key': encode(test), **operand}]
            steps.insert(0, f'r {test} {old}')

        begin = now()
        try:
            response = next(responses('kv/txn', request))
        except Refused:
            self.without_effect += puts
            return None
        except Unknown:
            if steps:
                self.unknown += 1
                self.lines.append(f'{begin} ? {" ".join(steps)}')
            return None

        revision = revision_of(response)
        if response.get('succeeded'):
            self.acknowledged += [[revision, key, new] for key, new in puts]
            self.seen.update(puts)
            steps += [self.note_read(revision, key, inner['response_range'])
                      for key, inner in zip(get, response['responses'])]
        else:
            self.without_effect += puts
            steps = [f'n {test} {old}']
        self.lines.append(f'{begin} {now()} {" ".join(steps)}')
        return revision

    def note_read(self, revision, key, response):
        value = decode(response['kvs'][0])[1] if 'kvs' in response else 0
        self.seen[key] = value
        self.reads.append([revision, key, value])
        return f'r {key} {value}'

    def work(self):
        while not stopping.wait(random.uniform(0, THINK_S)):
            key, (x, y) = random.choice(SINGLE_KEYS), random.sample(TXN_KEYS, 2)
            self.run(**random.choices(
                [dict(get=[key]), dict(put=[key]), dict(test=key, put=[key]), dict(delete=[key]),
                 dict(get=TXN_KEYS), dict(put=[x, y]), dict(test=x, put=[y]),
                 dict(put=[RARE_KEY])], [30, 10, 10, 10, 20, 10, 10, 0.3])[0])


class Watcher:
    """A watch that resumes after the highest revision that it was told, as etcd's clients do."""

    def __init__(self, key, end, first=0):
        self.key, self.end = key, end
        self.first = self.next = first
        self.log = []
        self.streams = 0

    def take(self, response):
        assert not response.get('canceled'), response
        if response.get('created'):
            self.streams += 1
            if not self.first:
                self.first = self.next = revision_of(response) + 1
        elif 'events' in response:
            self.log += [[int(event['kv']['mod_revision']), *decode(event['kv'])]
                         for event in response['events']]
            self.next = self.log[-1][0] + 1
        else:
            self.log.append([revision_of(response)])
            self.next = max(self.next, revision_of(response) + 1)

    def follow(self, finished):
        """Change the gateway after a failure, and also now and then."""
        while not finished(self):
            create = {'key': encode(self.key), 'range_end': encode(self.end),
                      'start_revision': self.next, 'progress_notify': True}
            try:
                for response in responses('watch', {'create_request': create},
                                          {'progress_request': {}}):
                    self.take(response)
                    if finished(self) or random.random() < 0.02:
                        break
            except (Refused, Unknown):
                time.sleep(0.3)


def start(function, *arguments):
    thread = threading.Thread(target=function, args=arguments)
    thread.start()
    return thread


def die(failure):
    sys.__excepthook__(*failure[:3])
    os._exit(1)


def record(directory):
    threading.excepthook = die
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    operations, last = Operations(), None
    watchers = [Watcher(*keys) for keys in WATCHED_RANGES]

    def finished(watcher):
        return last and watcher.next > last

    watching = [start(watcher.follow, finished) for watcher in watchers]
    working = [start(operations.work) for _ in range(WORKERS)]
    print('ready', flush=True)

    signal.sigwait([signal.SIGTERM])
    stopping.set()
    for thread in working:
        thread.join()

    while not last:
        last = operations.run(get=ALL_KEYS)
    replay = Watcher('a', 'z', first=1)
    replay.follow(finished)
    for thread in watching:
        thread.join()

    with open(f'{directory}/operations', 'w') as file:
        print(*operations.lines, sep='\n', file=file)
    with open(f'{directory}/record.json', 'w') as file:
        file.write(json.dumps({**vars(operations), 'last': last, 'history': events_of(replay.log),
                               'watchers': [vars(watcher) for watcher in watchers]}))


# ---- checks ----

def events_of(log):
    return [entry for entry in log if len(entry) > 1]


def check_history(facts):
    """The history is what the writers and the readers were told."""
    history = facts['history']
    revisions = {event[0] for event in history}
    assert revisions >= set(range(2, facts['last'] + 1)), 'the history has a gap'

    lost = set(map(tuple, facts['acknowledged'])) - set(map(tuple, history))
    assert not lost, f'acknowledged writes are lost: {lost}'
    refused = set(map(tuple, facts['without_effect'])) & {tuple(event[1:]) for event in history}
    assert not refused, f'refused writes have taken effect: {refused}'

    state, position = {}, 0
    for revision, key, value in sorted(facts['reads']):
        while position < len(history) and history[position][0] <= revision:
            state[history[position][1]] = history[position][2]
            position += 1
        assert state.get(key, 0) == value, f'a read of {key} does not show revision {revision}'


def check_watcher(facts, watcher, log):
    """The watcher has each event of its range once, and none after its progress notification."""
    progress = 0
    for entry in log:
        if len(entry) == 1:
            progress = max(progress, entry[0])
        else:
            assert entry[0] > progress, f'the event {entry} follows the progress {progress}'

    expected = [event for event in facts['history']
                if watcher['first'] <= event[0] <= facts['last']
                and watcher['key'] <= event[1] < watcher['end']]
    got = [event for event in events_of(log) if event[0] <= facts['last']]
    for wanted, event in itertools.zip_longest(expected, got):
        assert event == wanted, f'the watcher has {event} in place of {wanted}'


def check_checker(facts):
    """Each kind of error is found, if it is put into the log of a watcher."""
    watcher = facts['watchers'][0]
    log = watcher['log']
    at = log.index(events_of(log)[10])
    event = log[at]
    errors = {'a gap': [], 'a duplicate': [event, event],
              'an undone event': [[event[0], event[1], -1], event],
              'early progress': [[event[0]], event]}

    for name, entries in errors.items():
        try:
            check_watcher(facts, watcher, log[:at] + entries + log[at + 1:])
        except AssertionError:
            continue
        raise AssertionError(f'{name} is not found')


def check(directory):
    with open(f'{directory}/record.json') as file:
        facts = json.load(file)

    check_history(facts)
    for watcher in facts['watchers']:
        check_watcher(facts, watcher, watcher['log'])
    check_checker(facts)

    # A run in which little has happened would prove nothing.
    entries = [entry for watcher in facts['watchers'] for entry in watcher['log']]
    events = len(events_of(entries))
    streams = sum(watcher['streams'] for watcher in facts['watchers'])
    done = len(facts['lines']) - facts['unknown']
    print(f'{done} operations done, {facts["unknown"]} unknown; {events} events and '
          f'{len(entries) - events} progress notifications in {streams} streams')
    assert done >= 300 and events >= 300 and len(entries) - events >= 10 and streams >= 20


if sys.argv[1] == 'record':
    gateways += sys.argv[3:]
    record(sys.argv[2])
else:
    check(sys.argv[2])
