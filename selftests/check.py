#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Builds and runs the tests of suite.py, for `make check` and `make check-all`.

One make at a time builds the prerequisites, in the order of the table, and a test
starts as soon as its own are there. The last line is "N passed, N failed". It counts
the cases that the tests report as TAP or through cmocka; a test that reports none is
one case.
"""
import argparse
import hashlib
import json
import os
import re
import shutil
import signal
import sys
import time
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

PROCESSORS = len(os.sched_getaffinity(0))
# A boot takes some seconds, so this many tests share a guest.
TESTS_PER_GUEST = 10
BUILD_LIMIT = 7200
# Lists of what a guest contains. A shared guest gets what any of its tests asks for.
CONTENTS = ('VMPROGRAMS', 'VMFILES', 'VMPYTHON')

PASSED = re.compile(r' *(ok \d|\[       OK \])')
SKIPPED = re.compile(r' *ok \d.*# SKIP')
FAILED = re.compile(r' *(not ok \d|\[  FAILED  \] \w+$)')


@dataclass
class Test:
    """A row of the table."""
    name: str
    # For bash, in the top directory. With `shared`: the argument of net/run.sh.
    command: str
    # Targets of make, separated by blanks.
    needs: str = ''
    env: dict = None
    # Only `make check-all` runs the test.
    extended: bool = False
    # Seconds, after which the test has failed.
    limit: int = 1200
    # The test has deadlines on the host's clock. Only one such test runs at a time,
    # and all other work has a lower priority.
    realtime: bool = False
    # Tests with the same `shared` name and the same `env`, but for CONTENTS, can run in
    # one guest.
    shared: str = ''


class Job:
    """One process, which runs a test or the tests that share a guest."""

    def __init__(self, name, tests):
        first = tests[0]
        self.name, self.tests = name, tests
        self.needs = list(dict.fromkeys(n for t in tests for n in t.needs.split()))
        self.realtime, self.shared = first.realtime, first.shared
        self.limit = max(t.limit for t in tests)
        self.command, self.env = first.command, dict(first.env or {})
        self.env.setdefault('VMNAME', name.replace('/', '-'))
        if self.shared:
            self.command = 'selftests/vm/vmrun.sh'
            self.env['RUN'] += ' ' + ' '.join(t.command for t in tests)
            for key in CONTENTS:
                words = {w for t in tests for w in t.env.get(key, '').split()}
                self.env[key] = ' '.join(sorted(words))


def make_jobs(tests):
    """Distributes the tests that can share a guest over as few guests as possible."""
    groups = {}
    for t in tests:
        settings = sorted(item for item in (t.env or {}).items() if item[0] not in CONTENTS)
        key = (t.shared, *settings) if t.shared else t.name
        groups.setdefault(key, []).append(t)
    jobs, guests = [], Counter()
    for group in groups.values():
        n = -(-len(group) // TESTS_PER_GUEST)
        for part in (group[i::n] for i in range(n)):
            name = part[0].name
            if len(part) > 1:
                guests[part[0].shared] += 1
                name = f'{part[0].shared}-{guests[part[0].shared]}'
            jobs.append(Job(name, part))
    return jobs


def count(lines, status):
    """The cases of one test, from its output and its exit status."""
    cases = Counter()
    for line in lines:
        if SKIPPED.match(line):
            cases['skipped'] += 1
        elif PASSED.match(line):
            cases['passed'] += 1
        elif FAILED.match(line):
            cases['failed'] += 1
    if status and not cases['failed']:
        cases['failed'] = 1
    return cases or Counter(passed=1)


def count_shared(lines, test):
    """The same for a test of a shared guest, between the marks of net/run.sh."""
    start = None
    for i, line in enumerate(lines):
        if line == f'# begin {test.command}':
            start = i
        end = re.search(rf'# end {re.escape(test.command)}: status (\d+)', line)
        if end and start is not None:
            return count(lines[start:i], int(end[1]))
    return Counter(failed=1)


def tree_digest():
    """Identifies the contents of the source tree."""
    digest = hashlib.sha256()
    for top, dirs, files in os.walk('.'):
        ignored = ('.git', '__pycache__') + (('build',) if top == '.' else ())
        dirs[:] = sorted(d for d in dirs if d not in ignored)
        for path in (Path(top, f) for f in sorted(files)):
            if path.is_file():
                digest.update(f'{path} {os.access(path, os.X_OK)}\0'.encode())
                digest.update(hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


class Journal:
    """The tests that have passed on this tree, so that a later run can omit them."""

    def __init__(self, path):
        self.path, self.tree, self.passed = path, tree_digest(), {}
        if path.exists():
            old = json.loads(path.read_text())
            if old['tree'] == self.tree:
                self.passed = old['passed']

    def add(self, results):
        if tree_digest() != self.tree:
            return
        self.passed.update(results)
        new = self.path.with_suffix('.new')
        new.write_text(json.dumps({'tree': self.tree, 'passed': self.passed}))
        new.replace(self.path)


def summary(cases):
    return ', '.join(f'{cases[k]} {k}' for k in ('passed', 'failed', 'skipped') if cases[k])


def explain(lines, log):
    """Prints the context of the first failures, and the end of the log."""
    first = [i for i, line in enumerate(lines) if FAILED.match(line)][:3]
    shown = {j for i in first for j in range(max(i - 20, 0), i + 1)}
    shown.update([i for i, line in enumerate(lines) if re.search('violated|rror', line)][:10])
    shown.update(range(max(len(lines) - 20, 0), len(lines)))
    for i in sorted(shown):
        if not PASSED.match(lines[i]):
            print('    ' + lines[i])
    print(f'    The whole log is {log}')


class Runner:
    """Schedules the builds and the jobs, and adds up the results."""

    def __init__(self, jobs, logs, journal):
        self.jobs, self.unbuilt, self.ready = jobs, list(jobs), []
        self.logs, self.journal = logs, journal
        self.built = set()
        # Process ID: (lane, job, log, start time). A lane is build, realtime or batch.
        self.running = {}
        self.niceness = 10 if any(job.realtime for job in jobs) else 0
        self.total, self.cpu = Counter(), Counter()
        self.failed, self.skipped = [], []

    def spawn(self, lane, job, command, limit, env):
        suffix = '.build.log' if lane == 'build' else '.log'
        log = self.logs / (job.name.replace('/', '-') + suffix)
        nice = 0 if lane == 'realtime' else self.niceness
        argv = ['nice', '-n', str(nice), 'timeout', '-v', '-k', '10', str(limit), *command]
        pid = os.posix_spawnp(argv[0], argv, {**os.environ, **env}, file_actions=[
            (os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0),
            (os.POSIX_SPAWN_OPEN, 1, log, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o666),
            (os.POSIX_SPAWN_DUP2, 1, 2)], setsigdef=[signal.SIGPIPE, signal.SIGXFSZ])
        self.running[pid] = (lane, job, log, time.monotonic())

    def busy(self, lane):
        return sum(entry[0] == lane for entry in self.running.values())

    def start(self):
        """Starts whatever has its prerequisites and a free lane."""
        for job in list(self.unbuilt):
            missing = [n for n in job.needs if n not in self.built]
            if not missing:
                self.unbuilt.remove(job)
                self.ready.append(job)
            elif not self.busy('build'):
                self.unbuilt.remove(job)
                self.spawn('build', job, ['make', '-s', *missing], BUILD_LIMIT, {})
        for job in sorted(self.ready, key=self.jobs.index):
            lane, width = ('realtime', 1) if job.realtime else ('batch', PROCESSORS)
            if self.busy(lane) < width:
                self.ready.remove(job)
                self.spawn(lane, job, ['bash', '-c', job.command], job.limit, job.env)

    def build_ended(self, job, status, lines, log):
        if not status:
            self.built.update(job.needs)
            self.ready.append(job)
            return
        # The script that fetches a kernel leaves the reason if the kernel is unavailable.
        for release in (Path(n) for n in job.needs if n.endswith('/release')):
            reason = release.with_name('unavailable')
            if reason.exists() and not release.exists():
                self.skip(job, str(release), reason.read_text().strip())
                return
        self.total['failed'] += len(job.tests)
        self.failed += [t.name for t in job.tests]
        print(f'not ok - {job.name}: the build of its prerequisites failed')
        explain(lines, log)

    def skip(self, job, target, reason):
        """Skips the job and all others that need the target, without trying again."""
        others = [j for j in self.unbuilt if target in j.needs]
        self.unbuilt = [j for j in self.unbuilt if j not in others]
        tests = [t.name for j in (job, *others) for t in j.tests]
        self.total['skipped'] += len(tests)
        self.skipped.append(f'# skipped {" ".join(tests)}: {reason}')
        for name in tests:
            print(f'ok - {name} # SKIP {reason}')

    def job_ended(self, job, status, lines, log, times):
        results = {t.name: count_shared(lines, t) if job.shared else count(lines, status)
                   for t in job.tests}
        bad = [name for name, cases in results.items() if cases['failed']]
        cases = sum(results.values(), Counter())
        if status and not bad:
            # The guest failed as a whole, for example with a warning of the kernel.
            cases['failed'] += 1
            bad = list(results)
        self.total += cases
        self.failed += bad
        print(f'{"not ok" if bad else "ok"} - {job.name}: {summary(cases)} ({times})')
        if bad:
            explain(lines, log)
        elif self.journal:
            self.journal.add(results)

    def reap(self):
        pid, status, usage = os.wait4(-1, 0)
        lane, job, log, began = self.running.pop(pid)
        cpu = usage.ru_utime + usage.ru_stime
        self.cpu['builds' if lane == 'build' else 'tests'] += cpu
        times = f'{time.monotonic() - began:.0f} s, CPU {cpu:.0f} s'
        lines = log.read_text(errors='replace').splitlines()
        if lane != 'build':
            self.job_ended(job, status, lines, log, times)
            return
        if not status and cpu >= 5:
            print(f'# built for {job.name} ({times})')
        self.build_ended(job, status, lines, log)

    def run(self):
        began = time.monotonic()
        try:
            self.start()
            while self.running:
                self.reap()
                self.start()
        finally:
            for pid in self.running:
                os.kill(pid, signal.SIGTERM)
            for pid in self.running:
                os.waitpid(pid, 0)
        print(f'# {time.monotonic() - began:.0f} s; CPU: builds {self.cpu["builds"]:.0f} s,',
              f'tests {self.cpu["tests"]:.0f} s')
        for line in self.skipped:
            print(line)
        if self.failed:
            print('# failed:', *self.failed)


def select(tests, args):
    """The tests to run or list. Exits with a message if there is none."""
    try:
        matching = [t for t in tests if re.search(args.pattern, t.name)]
    except re.error as error:
        sys.exit(f'T={args.pattern} is not a regular expression: {error}')
    if not matching:
        sys.exit(f'No test matches T={args.pattern}. `make check-list` prints the names.')
    chosen = [t for t in matching if args.all or args.list or not t.extended]
    if not chosen:
        sys.exit(f'Only tests of check-all match T={args.pattern}. Run them with '
                 '`make check-all T=...`; `make check-list` prints the names.')
    return chosen


def main(tests, logs, argv=None):
    """Runs the tests that the arguments select; returns the exit status."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--all', action='store_true',
                        help='add the extended tests, omit those that have passed on this tree')
    parser.add_argument('--list', action='store_true', help='only print the names')
    parser.add_argument('pattern', nargs='?', default='', help='regular expression for names')
    args = parser.parse_args(argv)
    tests = select(tests, args)
    if args.list:
        for t in tests:
            print(f'{t.name:40} {"check-all" if t.extended else "check"}')
        return 0

    logs, journal, earlier = Path(logs + ('-all' if args.all else '')), None, {}
    if args.all:
        journal = Journal(logs / 'passed.json')
        earlier = {t.name: journal.passed[t.name] for t in tests if t.name in journal.passed}
    if earlier:
        print(f'# {len(earlier)} of {len(tests)} tests have passed on this tree already;',
              f'remove {logs} to run them again')
    elif not args.pattern and not (journal and journal.passed):
        shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True, exist_ok=True)
    runner = Runner(make_jobs([t for t in tests if t.name not in earlier]), logs, journal)
    runner.run()
    total = sum(map(Counter, earlier.values()), runner.total)
    if total['skipped']:
        print(f'# {total["skipped"]} skipped')
    print(f'{total["passed"]} passed, {total["failed"]} failed')
    return 1 if total['failed'] or not total['passed'] + total['skipped'] else 0


if __name__ == '__main__':
    os.chdir(Path(__file__).resolve().parent.parent)
    sys.dont_write_bytecode = True
    sys.stdout.reconfigure(line_buffering=True)
    # The makes of the tests inherit neither the caller's options nor its variables.
    for variable in ('MAKEFLAGS', 'MAKELEVEL', 'MFLAGS', 'MAKEOVERRIDES', 'T'):
        os.environ.pop(variable, None)
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    import suite
    sys.exit(main(suite.tests(), 'build/check'))
