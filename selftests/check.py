#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Builds and runs the tests of suite.py, for `make check`, `check-full` and `check-all`.

One make at a time builds the prerequisites, in the order of the table, and a test
starts as soon as its own are there. The last line is "N passed, N failed". It counts
the cases that the tests report as TAP or through cmocka; a test that reports none is
one case. A skipped case is neither passed nor failed.
"""
import argparse
import contextlib
import math
import os
import random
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
TESTS_PER_GUEST = 15
BUILD_LIMIT = 7200
# After this many seconds without a result, the runner says what it is waiting for.
PROGRESS_SECONDS = 30
# The goals of make. Each runs the tests of its own level and of the earlier ones.
LEVELS = ('check', 'check-full', 'check-all')
# Lists of what a guest contains. A shared guest gets what any of its tests asks for.
CONTENTS = ('VMPROGRAMS', 'VMFILES', 'VMMODULES', 'VMPYTHON')

# The exit status with which a kselftest skips itself.
KSFT_SKIP = 4

# Lines of TAP, and their counterparts in the output of cmocka.
PLAN = re.compile(r' *1\.\.(\d+) *(?:#|$)|\[=+\] .*Running (\d+) test')
PASSED = re.compile(r' *(ok \d|\[       OK \])')
FAILED = re.compile(r' *(not ok \d|\[  FAILED  \] \w+$)')
SKIPPED = re.compile(r' *ok \d.*# (?i:SKIP)|\[  SKIPPED \] \w+$')
SKIPPED_ALL = re.compile(r' *1\.\.0 *# (?i:SKIP)')
SKIP_REASON = re.compile(r' *(?:ok \d.*|1\.\.0 *)# (?i:SKIP) +(.+)')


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
    # Seconds, after which the test is taken to hang, and has failed; 0 for no limit.
    limit: int = 1200
    # The test has deadlines on the host's clock. Only one such test runs at a time,
    # and all other work has a lower priority.
    realtime: bool = False
    # Tests with the same `shared` name and the same `env`, but for CONTENTS, can run in
    # one guest.
    shared: str = ''
    # `make check` runs the test. One that is neither basic nor extended is in `check-full`.
    basic: bool = False
    # The test needs a kernel that is compiled from source, so MINUTES leaves it out.
    compiles_kernel: bool = False
    # `make check-all SHARD=n` runs the tests with this number.
    shard: int = 1

    @property
    def level(self):
        """The first of LEVELS that runs the test."""
        if self.extended:
            return 'check-all'
        return 'check' if self.basic else 'check-full'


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
        # A test has the same neighbours whichever goal runs it.
        key = (t.shared, t.level, *settings) if t.shared else t.name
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


def results_of(lines):
    """The lines that report a case. cmocka repeats some in its summary; those count once."""
    results = []
    for line in lines:
        repeated = line.startswith(('[  FAILED', '[  SKIPPED')) and line in results
        if not repeated and any(kind.match(line) for kind in (PASSED, FAILED, SKIPPED)):
            results.append(line)
    return results


def missed_plan(lines):
    """Describes how the results of a test differ from its plan, or returns None.

    A test may run several programs, whose plans add up. TAP without any plan is an
    error, because that is the output of a script that has exited before its end.
    """
    plans = [int(plan[1] or plan[2]) for plan in map(PLAN.match, lines) if plan]
    results = results_of(lines)
    if not plans:
        has_tap = any(not line.lstrip().startswith('[') for line in results)
        return 'it printed no plan ("1..N")' if has_tap else None
    if sum(plans) != len(results):
        return f'it planned {sum(plans)} cases and reported {len(results)}'
    if not results and not any(map(SKIPPED_ALL.match, lines)):
        return 'it planned no case, and did not skip itself'
    return None


def count(lines, status):
    """The numbers of passed, failed and skipped cases, from a test's output and exit status."""
    cases = Counter()
    for line in results_of(lines):
        if SKIPPED.match(line):
            cases['skipped'] += 1
        elif FAILED.match(line):
            cases['failed'] += 1
        # An indented line is a subtest, whose parent reports the pass again.
        elif not line.startswith(' '):
            cases['passed'] += 1
    cases.update('skipped' for line in lines if SKIPPED_ALL.match(line))

    if cases['failed']:
        return cases
    if status not in (0, KSFT_SKIP) or missed_plan(lines):
        cases['failed'] = 1
    elif status == KSFT_SKIP and not cases['skipped']:
        cases['skipped'] = 1
    return cases or Counter(passed=1)


def shared_output(lines, test):
    """The output and exit status of a test in a shared guest, from the marks of net/run.sh."""
    start = None
    for i, line in enumerate(lines):
        if line == f'# begin {test.command}':
            start = i
        end = re.search(rf'# end {re.escape(test.command)}: status (\d+)', line)
        if end and start is not None:
            return lines[start:i], int(end[1])
    # The guest has ended before the test did.
    return [], 1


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

    def __init__(self, jobs, logs, minutes):
        self.jobs, self.unbuilt, self.ready = jobs, list(jobs), []
        self.logs = logs
        self.tests_ended, self.tests_planned = 0, sum(len(job.tests) for job in jobs)
        self.built = set()
        # Process ID: (lane, job, log, start time). A lane is build, realtime or batch.
        self.running = {}
        self.niceness = 10 if any(job.realtime for job in jobs) else 0
        self.total, self.cpu = Counter(), Counter()
        self.failed, self.skipped = [], []
        # No job starts after the deadline, except the first. Running jobs may finish.
        self.deadline = time.monotonic() + 60 * minutes
        self.any_started = False

    def report(self, tests, text):
        """Prints the result of these tests, after the number of all that have ended."""
        self.tests_ended += len(tests)
        print(f'[{self.tests_ended:3}/{self.tests_planned}] {text}')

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

    def out_of_time(self):
        return self.any_started and time.monotonic() > self.deadline

    def may_build(self):
        # With a deadline, a build far ahead of the tests would probably be wasted.
        far_ahead = self.deadline < math.inf and len(self.ready) >= PROCESSORS
        return not (self.busy('build') or far_ahead or self.out_of_time())

    def start(self):
        """Starts whatever has its prerequisites and a free lane."""
        for job in list(self.unbuilt):
            missing = [n for n in job.needs if n not in self.built]
            if not missing:
                self.unbuilt.remove(job)
                self.ready.append(job)
            elif self.may_build():
                self.unbuilt.remove(job)
                self.spawn('build', job, ['make', '-s', *missing], BUILD_LIMIT, {})
            elif self.deadline < math.inf:
                # Later jobs must not use up the time merely because they need no build.
                break

        for job in sorted(self.ready, key=self.jobs.index):
            lane, width = ('realtime', 1) if job.realtime else ('batch', PROCESSORS)
            if self.busy(lane) < width and not self.out_of_time():
                self.ready.remove(job)
                self.any_started = True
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
        self.report(job.tests, f'not ok - {job.name}: the build of its prerequisites failed')
        explain(lines, log)

    def skip(self, job, target, reason):
        """Skips the job and all others that need the target, without trying again."""
        others = [j for j in self.unbuilt if target in j.needs]
        self.unbuilt = [j for j in self.unbuilt if j not in others]
        tests = [t.name for j in (job, *others) for t in j.tests]
        self.total['skipped'] += len(tests)
        self.skipped.append(f'# skipped {" ".join(tests)}: {reason}')
        for name in tests:
            self.report([name], f'ok - {name} # SKIP {reason}')

    def test_ended(self, name, lines, status):
        """Counts the cases of one test, and notes what it skipped."""
        cases = count(lines, status)
        if cases['skipped']:
            reasons = dict.fromkeys(m[1] for m in map(SKIP_REASON.match, lines) if m)
            self.skipped.append(f'# skipped in {name}: {"; ".join(reasons) or "no reason given"}')
        return cases

    def job_ended(self, job, status, lines, log, times):
        outputs = {t.name: shared_output(lines, t) if job.shared else (lines, status)
                   for t in job.tests}
        results = {name: self.test_ended(name, *output) for name, output in outputs.items()}
        bad = [name for name, cases in results.items() if cases['failed']]
        cases = sum(results.values(), Counter())
        if status not in (0, KSFT_SKIP) and not bad:
            # The guest failed as a whole, for example with a warning of the kernel.
            cases['failed'] += 1
            bad = list(results)
        self.total += cases
        self.failed += bad

        if bad:
            self.report(job.tests, f'not ok - {job.name}: {summary(cases)} ({times})')
            for name in bad:
                if problem := missed_plan(outputs[name][0]):
                    print(f'    {name}: {problem}')
            explain(lines, log)
            return

        if cases['passed']:
            self.report(job.tests, f'ok - {job.name}: {summary(cases)} ({times})')
        else:
            self.report(job.tests, f'ok - {job.name} # SKIP ({times})')

    def activities(self):
        """Describes each running process. For a shared guest, that includes its current test."""
        for lane, job, log, _ in self.running.values():
            if lane == 'build':
                yield f'building for {job.name}'
            elif begun := re.findall(r'(?m)^# begin (\S+)', log.read_text(errors='replace')):
                yield f'running {begun[-1]} in {job.name}'
            else:
                yield f'running {job.name}'

    def wait(self):
        """Waits for a process to end, and shows the progress meanwhile. Returns as wait4()."""
        silent_since = time.monotonic()
        while True:
            pid, status, usage = os.wait4(-1, os.WNOHANG)
            if pid:
                return pid, status, usage
            if time.monotonic() - silent_since > PROGRESS_SECONDS:
                print('#', ', '.join(self.activities()), '...')
                silent_since = time.monotonic()
            time.sleep(0.02)

    def reap(self):
        pid, status, usage = self.wait()
        lane, job, log, began = self.running.pop(pid)
        status = os.waitstatus_to_exitcode(status)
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
        left = sum(len(job.tests) for job in self.unbuilt + self.ready)
        if left:
            print(f'# The time is over; {left} tests were not started.')
        for line in self.skipped:
            print(line)
        if self.failed:
            print('# failed:', *self.failed)


def select(tests, args):
    """The tests to run or list. Exits with a message if there is none."""
    if args.shard:
        shards = max(t.shard for t in tests)
        tests = [t for t in tests if str(t.shard) == args.shard]
        if not tests:
            sys.exit(f'There is no SHARD={args.shard}. Use a number from 1 to {shards}.')
        if args.goal != 'check-all' and not args.list:
            sys.exit(f'`make {args.goal}` has no shards. Use `make check-all SHARD=n`.')

    try:
        matching = [t for t in tests if re.search(args.pattern, t.name)]
    except re.error as error:
        sys.exit(f'T={args.pattern} is not a regular expression: {error}')
    if not matching:
        sys.exit(f'No test matches T={args.pattern}. `make check-list` prints the names.')
    if args.list:
        return matching

    chosen = [t for t in matching if LEVELS.index(t.level) <= LEVELS.index(args.goal)]
    if not chosen:
        goal = min((t.level for t in matching), key=LEVELS.index)
        sys.exit(f'No test of `make {args.goal}` matches T={args.pattern}. '
                 f'Use `make {goal} T=...`.')

    if args.minutes:
        chosen = [t for t in chosen if t.level == args.goal and not t.compiles_kernel]
    if args.rest:
        chosen = [t for t in chosen if t.level == args.goal]
    if not chosen:
        variable = 'MINUTES' if args.minutes else 'REST'
        sys.exit(f'{variable} leaves out all tests that match T={args.pattern}. Omit {variable}.')
    return chosen


def shuffle(jobs, seed):
    """Puts the jobs into the order that the seed determines, and seeds their guests."""
    print(f'# The order is random; SEED={seed} repeats it.')
    random.Random(seed).shuffle(jobs)
    for job in jobs:
        job.env.setdefault('VMSEED', str(seed))


def duration(text):
    """Parses the value of MINUTES."""
    with contextlib.suppress(ValueError):
        if float(text) > 0:
            return float(text)
    sys.exit(f'MINUTES={text} is not a positive number.')


def parse_arguments(argv):
    parser = argparse.ArgumentParser(description=__doc__)
    parser.set_defaults(goal='check')
    parser.add_argument('--full', dest='goal', action='store_const', const='check-full',
                        help='run the tests of `make check-full`')
    parser.add_argument('--all', dest='goal', action='store_const', const='check-all',
                        help='run the tests of `make check-all`')
    parser.add_argument('--rest', action='store_true',
                        help='leave out the tests of the lower levels')
    parser.add_argument('--minutes', type=duration,
                        help='like --rest, in a random order; start no test after this time')
    parser.add_argument('--seed', type=int, default=random.randrange(1, 10**6),
                        help='the seed of that order')
    parser.add_argument('--shard', help='run only the tests of the shard with this number')
    parser.add_argument('--list', action='store_true',
                        help='only print the names, levels and shards')
    parser.add_argument('pattern', nargs='?', default='', help='regular expression for names')
    return parser.parse_args(argv)


def main(tests, build, argv=None):
    """Runs the tests that the arguments select, and returns the exit status.

    The logs go into a folder of the directory `build` that is named after the goal.
    """
    args = parse_arguments(argv)
    tests = select(tests, args)
    if args.list:
        for t in tests:
            print(f'{t.name:40} {t.level:12} shard {t.shard}')
        return 0

    logs = Path(build, args.goal)
    if args.shard:
        logs /= f'shard-{args.shard}'
    if not args.pattern:
        shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True, exist_ok=True)
    print(f'# The output of each test is in {logs}.')

    jobs = make_jobs(tests)
    if args.minutes:
        shuffle(jobs, args.seed)
    runner = Runner(jobs, logs, args.minutes or math.inf)
    runner.run()

    total = runner.total
    if total['skipped']:
        print(f'# {total["skipped"]} skipped')
    print(f'{total["passed"]} passed, {total["failed"]} failed')
    return 1 if total['failed'] or not total['passed'] + total['skipped'] else 0


if __name__ == '__main__':
    os.chdir(Path(__file__).resolve().parent.parent)
    sys.dont_write_bytecode = True
    sys.stdout.reconfigure(line_buffering=True)
    # The makes of the tests inherit neither the caller's options nor its variables.
    for variable in ('MAKEFLAGS', 'MAKELEVEL', 'MFLAGS', 'MAKEOVERRIDES', 'T', 'MINUTES', 'REST',
                     'SHARD'):
        os.environ.pop(variable, None)
    # A guest prints its seed only if the variable is set.
    os.environ['VMSEED'] = os.environ.get('VMSEED') or '1'
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    import suite
    sys.exit(main(suite.tests(), 'build'))
