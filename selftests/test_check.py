#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Tests check.py with small tables, each in a tree of its own. Prints TAP."""
import contextlib
import io
import os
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


def test_cases_are_counted():
    tests = [Test('tap', r'printf "ok 1\r\nnot ok 2\nok 3 # SKIP\n"'), Test('silent', 'true'),
             Test('cmocka', 'echo "[       OK ] a"; echo "[  FAILED  ] b"')]
    assert result(tests) == (1, '3 passed, 2 failed')


def test_exit_status_and_time_limit_fail_a_test():
    tests = [Test('status', 'echo ok 1; false'), Test('hangs', 'sleep 600', limit=1)]
    assert result(tests) == (1, '1 passed, 2 failed')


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


def test_check_all_resumes_until_the_tree_changes():
    tests = [Test('good', 'echo >>build/runs'), Test('bad', 'test -e build/a', extended=True)]
    assert result(tests, '--all') == (1, '1 passed, 1 failed')
    Path('build/a').touch()
    assert result(tests, '--all') == (0, '2 passed, 0 failed')
    assert Path('build/runs').read_text() == '\n'
    Path('source').touch()
    run(tests, '--all')
    assert Path('build/runs').read_text() == '\n\n'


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
        except AssertionError:
            traceback.print_exc()
            failed += 1
            print('not ', end='')
        print(f'ok {number} - {case.__name__[5:].replace("_", " ")}', flush=True)
print(f'1..{len(cases)}')
sys.exit(failed > 0)
