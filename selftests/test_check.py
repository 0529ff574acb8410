#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Tests check.py with small tables, each in a tree of its own. Prints TAP."""
import contextlib
import io
import os
import re
import shutil
import subprocess
import sys
import tempfile
import traceback
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
import check
from check import Test, main

TOP = Path(__file__).resolve().parent.parent

MAKEFILE = '''
build/a build/b:
\ttouch $@
build/broken:
\tfalse
build/far/release:
\tmkdir -p $(@D); echo no mirror >$(@D)/unavailable; false
'''
# A stub for a guest: runs the commands as net/run.sh would, then ends with $END.
VMRUN = '''#!/bin/bash
for t in $RUN; do echo "# begin $t"; $t; echo "# end $t: status $?, 0 s"; done
exit $END
'''


def run(tests, *argv, goal=('--full',)):
    """Returns the exit status, or the message of an exit, and the lines printed."""
    with contextlib.redirect_stdout(io.StringIO()) as out:
        try:
            status = main(tests, 'build', goal + argv)
        except SystemExit as stop:
            status = stop.code
    return status, out.getvalue().splitlines()


def result(tests, *argv):
    status, lines = run(tests, *argv)
    return status, lines[-1]


def in_guest(commands, end):
    env = {'RUN': '', 'END': str(end)}
    return [Test(c, c, env=env, shared='guest') for c in commands]


def printing(*lines, status=0):
    """A table with one test, which prints these lines and exits with this status."""
    return [Test('one', ''.join(f'echo "{line}"; ' for line in lines) + f'exit {status}')]


def sequential(names, then='true', **more):
    """Tests that append their names to build/runs. They run one at a time."""
    return [Test(n, f'echo {n} >>build/runs; {then}', realtime=True, **more) for n in names]


def take_runs():
    """The names of the sequential tests that have run since the last call, in order."""
    names = ''.join(Path('build/runs').read_text().split())
    Path('build/runs').unlink()
    return names


def test_cases_are_counted():
    tests = [Test('tap', r'printf "ok 1\r\nnot ok 2\nok 3 # SKIP\n1..3\n"'),
             Test('silent', 'true'),
             Test('cmocka', 'echo "[       OK ] a"; echo "[  FAILED  ] b"')]
    assert result(tests) == (1, '3 passed, 2 failed')


def test_exit_status_and_time_limit_fail_a_test():
    tests = [Test('status', 'echo ok 1; false'), Test('hangs', 'sleep 600', limit=1)]
    assert result(tests) == (1, '1 passed, 2 failed')


def test_skip_is_not_a_pass():
    for tests in (printing('1..0 # SKIP no VRF'), printing('1..0 # SKIP no VRF', status=4),
                  printing(status=4), printing('ok 1 # skip no VRF', '1..1', status=4),
                  printing('[ RUN      ] a', '[  SKIPPED ] a', '[  SKIPPED ] a')):
        status, lines = run(tests)
        assert (status, lines[-2:]) == (0, ['# 1 skipped', '0 passed, 0 failed'])


def test_skip_is_reported_with_its_reason():
    lines = run(printing('1..0 # SKIP no VRF', status=4))[1]
    assert lines[1].startswith('[  1/1] ok - one # SKIP')
    assert '# skipped in one: no VRF' in lines


def test_skip_hides_no_failure():
    assert result(printing('not ok 1', '1..1', status=4)) == (1, '0 passed, 1 failed')
    assert result(printing('1..0 # SKIP', status=1)) == (1, '0 passed, 1 failed')


def test_skip_in_a_shared_guest():
    Path('skips').write_text('exit 4')
    Path('skips').chmod(0o755)
    assert run(in_guest(['true', './skips'], 0))[1][-2:] == ['# 1 skipped', '1 passed, 0 failed']
    assert result(in_guest(['./skips'], 4)) == (0, '0 passed, 0 failed')


def test_missed_plan_fails():
    for lines in (['1..40', 'ok 1'], ['ok 1', '1..2'], ['ok 1', '1..0'], ['ok 1'],
                  ['[==========] Running 2 test(s).', '[       OK ] a']):
        assert result(printing(*lines)) == (1, '1 passed, 1 failed')
    assert result(printing('1..3')) == (1, '0 passed, 1 failed')
    assert result(printing('1..0')) == (1, '0 passed, 1 failed')
    assert any('planned 40' in line for line in run(printing('1..40', 'ok 1'))[1])


def test_plans_of_several_programs_add_up():
    assert result(printing('1..2', 'ok 1', 'ok 2', 'ok 1', '1..1')) == (0, '3 passed, 0 failed')


def test_subtests_count_as_their_parent():
    subtests = ['    1..2', '    ok 1', '    ok 2']
    assert result(printing(*subtests, 'ok 1', '1..1')) == (0, '1 passed, 0 failed')
    assert result(printing(*subtests[:2], 'ok 1', '1..1')) == (1, '1 passed, 1 failed')


def test_each_level_includes_the_lower_ones():
    tests = sequential('a', basic=True) + sequential('b') + sequential('c', extended=True)
    for goal, names in [((), 'a'), (('--full',), 'ab'), (('--all',), 'abc'),
                        (('--full', '--rest'), 'b')]:
        run(tests, goal=goal)
        assert take_runs() == names


def test_shards_divide_the_tests_and_keep_their_logs():
    tests = sequential('a') + sequential('bc', extended=True, shard=2)
    for shard, names in [(1, 'a'), (2, 'bc')]:
        run(tests, '--all', f'--shard={shard}')
        assert take_runs() == names
    assert Path('build/check-all/shard-1/a.log').exists()


def test_wrong_shard_is_an_error():
    tests = sequential('a') + sequential('b', extended=True, shard=2)
    for shard in ('0', '3', '1/2'):
        assert 'from 1 to 2' in run(tests, '--all', f'--shard={shard}')[0]
    assert 'check-all SHARD' in run(tests, '--shard=2')[0]


def test_silent_test_shows_progress():
    with open('out', 'w', buffering=1) as out, contextlib.redirect_stdout(out), \
            mock.patch.object(check, 'PROGRESS_SECONDS', 0):
        waits = Test('waits', 'until grep "running waits" out; do sleep 0.1; done', limit=120)
        assert main([waits], 'build', ['--full']) == 0


def test_pattern_selects_tests_and_prerequisites():
    tests = [Test('a', 'test -e build/a', 'build/a'), Test('b', 'false', 'build/b')]
    assert result(tests, '^a') == (0, '1 passed, 0 failed')
    assert not Path('build/b').exists()


def test_pattern_without_a_match_is_an_error():
    tests = [Test('slow', 'true', extended=True)]
    assert 'make check-list' in run(tests, 'other')[0]
    assert 'make check-all' in run(tests, 'slow')[0]


def test_failed_build_fails_only_the_tests_that_need_it():
    tests = [Test('one', 'true', 'build/broken'), Test('two', 'true', 'build/a')]
    assert result(tests) == (1, '1 passed, 1 failed')


def test_unavailable_kernel_is_skipped_with_the_reason():
    status, lines = run([Test('far', 'false', 'build/far/release'), Test('near', 'true')])
    assert any(line.endswith('] ok - far # SKIP no mirror') for line in lines)
    assert (status, lines[-1]) == (0, '1 passed, 0 failed')


def test_shared_guest_names_the_failed_test():
    assert run(in_guest(['true', 'false'], 1))[1][-2:] == ['# failed: false', '1 passed, 1 failed']


def test_guest_that_ends_early_or_badly_fails():
    assert result(in_guest(['true', 'exit'], 0)) == (1, '1 passed, 1 failed')
    assert result(in_guest(['true'], 92)) == (1, '1 passed, 1 failed')


def test_minutes_reach_each_test_although_all_fail():
    tests = sequential('abc', 'false', extended=True)
    for seed in range(10):
        status, lines = run(tests, '--all', '--minutes=1e-9', f'--seed={seed}')
        assert (status, lines[-1]) == (1, '0 passed, 1 failed')
        assert any('2 tests were not started' in line for line in lines)
    assert set(take_runs()) == set('abc')


def test_printed_seed_repeats_the_order():
    tests = sequential('abcdefgh', 'echo $VMSEED >build/seed', extended=True)
    seed = re.search(r'SEED=(\d+)', ''.join(run(tests, '--all', '--minutes=60')[1]))[1]
    order = take_runs()
    assert Path('build/seed').read_text().strip() == seed
    run(tests, '--all', '--minutes=60', f'--seed={seed}')
    assert take_runs() == order


def test_minutes_leave_out_lower_levels_and_compiled_kernels():
    tests = sequential('a') + sequential('b', extended=True)
    tests += sequential('c', extended=True, compiles_kernel=True)
    run(tests, '--all', '--minutes=60')
    assert take_runs() == 'b'
    assert 'Omit MINUTES' in run(tests, '--all', '--minutes=60', 'c')[0]


def test_ci_adds_up_its_three_commands():
    def ci(demo, basic, full):
        Path('Makefile').write_text(f'demo:;@{demo}\ncheck:;@{basic}\ncheck-full:;@{full}\n')
        done = subprocess.run('.ci/run', stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        return done.returncode, done.stdout.splitlines()[-1]

    shutil.copytree(TOP / '.ci', '.ci')
    good, bad = 'echo 10 passed, 0 failed', 'echo 5 passed, 2 failed; false'
    assert ci('true', good, good) == (0, '21 passed, 0 failed')
    assert ci('false', good, good) == (1, '20 passed, 1 failed')
    assert ci('true', bad, good) == (1, '16 passed, 2 failed')
    assert ci('true', good, 'false') == (1, '11 passed, 1 failed')


cases = [value for name, value in globals().items() if name.startswith('test_')]
failed = 0
for number, case in enumerate(cases, 1):
    with tempfile.TemporaryDirectory() as tree:
        os.chdir(tree)
        Path('Makefile').write_text(MAKEFILE)
        Path('selftests/vm').mkdir(parents=True)
        Path('selftests/vm/vmrun.sh').write_text(VMRUN)
        Path('selftests/vm/vmrun.sh').chmod(0o755)
        try:
            case()
        except Exception:
            traceback.print_exc()
            failed += 1
            print('not ', end='')
        print(f'ok {number} - {case.__name__[5:].replace("_", " ")}', flush=True)
print(f'1..{len(cases)}')
sys.exit(failed > 0)
