#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Check that a unit test catches each mutant of mutants.txt. Prints TAP.

`make check-all T=mutants/unit` passes the compiler, and the folder in which it has built the tests.
"""
import argparse
import os
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).parent.parent / 'lib'))
from mutate import parse


def run(program):
    """Run a cmocka program, in which a failed assertion only warns. Return its output."""
    return subprocess.run([program], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          env={**os.environ, 'GPE_ASSERT_WARNS': '1'}, check=False).stdout


def failed_cases(output):
    return set(re.findall(r'\[  FAILED  \] (\w+__\w+)', output))


def asserts_first(output):
    """Return whether an assertion of the engine has failed before any case."""
    return 'assertion warns: ' in output.partition('[  FAILED  ]')[0]


def catch(mutant, args, program):
    """Build the mutant's test as `program`, and return its output."""
    # The linker takes no object from the archive whose symbols are defined already.
    subprocess.run([*shlex.split(args.compile), '-w', '-O0', '-xc', '-', '-xnone',
                    args.build / f'obj/selftests/unit/{mutant.tests}.o',
                    args.build / 'engine.a', '-lcmocka', '-o', program],
                   input=mutant.source(), text=True, check=True)
    return run(program)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--compile', required=True)
    parser.add_argument('--build', required=True, type=Path)
    parser.add_argument('names', nargs='*', help='mutants; all by default')
    args = parser.parse_args()

    mutants = parse(Path(__file__).with_suffix('.txt'))
    if unknown := set(args.names) - {mutant.name for mutant in mutants}:
        sys.exit(f'there is no mutant {" ".join(sorted(unknown))}')
    mutants = [mutant for mutant in mutants if mutant.name in args.names or not args.names]
    for test in {mutant.tests for mutant in mutants}:
        if failed_cases(run(args.build / test)):
            sys.exit(f'{test} fails without a mutant')

    survived = False
    asserted = 0
    print(f'1..{len(mutants)}')
    for number, mutant in enumerate(mutants, 1):
        with tempfile.TemporaryDirectory() as tmp:
            output = catch(mutant, args, Path(tmp) / 'test')
        if asserts_first(output):
            asserted += 1
        if cases := failed_cases(output):
            print(f'ok {number} - {mutant.name} # {" ".join(sorted(cases))}', flush=True)
        else:
            print(f'not ok {number} - {mutant.name} survives {mutant.tests}', flush=True)
            survived = True
    print(f'# an assertion failed first for {asserted} mutants')
    return survived


if __name__ == '__main__':
    sys.exit(main())
