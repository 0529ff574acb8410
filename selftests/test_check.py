#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Tests check.py with small tables, each in a tree of its own. Prints TAP."""
import contextlib
import io
import os
import subprocess
import sys
import tempfile
import traceback
from pathlib import Path

sys.dont_write_bytecode = True
from check import Test, main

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


def run(tests, *argv):
    """Returns the exit status, or the message of an exit, and the lines printed."""
    with contextlib.redirect_stdout(io.StringIO()) as out:
        try:
            status = main(tests, 'build/check', argv)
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


def commit():
    """Commits the tree, and returns the abbreviated name of the commit."""
    subprocess.run('git init -q && git add Makefile && '
                   'git -c user.name=a -c user.email=a@example.org -c commit.gpgsign=false '
                   'commit -q --allow-empty -m a', shell=True, check=True)
    return subprocess.check_output(['git', 'rev-parse', '--short', 'HEAD'], text=True).strip()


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
    assert lines[0].startswith('ok - one # SKIP')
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


def test_quick_runs_only_its_tests():
    run(sequential('a', quick=True) + sequential('b'), '--quick')
    assert take_runs() == 'a'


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
    assert 'ok - far # SKIP no mirror' in lines
    assert (status, lines[-1]) == (0, '1 passed, 0 failed')


def test_shared_guest_names_the_failed_test():
    assert run(in_guest(['true', 'false'], 1))[1][-2:] == ['# failed: false', '1 passed, 1 failed']


def test_guest_that_ends_early_or_badly_fails():
    assert result(in_guest(['true', 'exit'], 0)) == (1, '1 passed, 1 failed')
    for _ in range(2):
        assert result(in_guest(['true'], 92), '--all') == (1, '1 passed, 1 failed')


def test_check_all_begins_with_the_longest_without_a_pass():
    tests = sequential('abc') + sequential('d', 'false')
    for name in 'cad':
        run(tests, name)
    take_runs()
    assert result(tests, '--all') == (1, '3 passed, 1 failed')
    assert take_runs() == 'bdca'


def test_minutes_rotate_through_the_tests_in_spite_of_edits():
    tests = sequential('abc', extended=True)
    for name in 'abca':
        Path('README').write_text(name)
        status, lines = run(tests, '--all', '--minutes=1e-9')
        assert (status, lines[-1], take_runs()) == (0, '1 passed, 0 failed', name)
        assert any('2 tests were not started' in line for line in lines)
    assert result(tests, '--all', '--minutes=60') == (0, '3 passed, 0 failed')


def test_journal_has_the_commit_of_the_last_pass():
    tests = [Test('a', 'test ! -e build/broken'), Test('skips', 'exit 4')]
    good = commit()
    run(tests)
    assert commit() != good
    Path('build/broken').touch()
    assert any('last pass' in line and good in line for line in run(tests)[1])
    passed, skipped = run(tests, '--list')[1]
    assert passed.endswith(good) and skipped.endswith('never')


def test_damaged_journal_is_replaced():
    Path('build').mkdir()
    Path('build/journal.json').write_text('{"a')
    run([Test('a', 'true')])
    assert 'never' not in run([Test('a', 'true')], '--list')[1][0]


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
