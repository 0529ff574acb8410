#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""The test suites of other projects, unchanged, against etcd and against `gsock-etcd --dev`.

Each test that passes with etcd must pass with the gateway, unless it needs an unsupported call.
The output of the suites is in build/etcd-clients.
"""
import shutil
import subprocess
import tempfile
from pathlib import Path
from xml.etree import ElementTree

from lib import BUILD, expect, run_tests

CLIENTS = BUILD / 'etcd-clients'
TESTBED = Path(__file__).resolve().with_name('testbed.sh')
PYTEST = 'python3 -m pytest -p no:cacheprovider -c /dev/null --junitxml "$0/results.xml"'


def run_suite(server, name, command):
    """Run a command in a copy of the sources. Return the names of its passed and all its tests."""
    with tempfile.TemporaryDirectory() as scratch, \
            open(CLIENTS / f'{name}-{server}.log', 'w') as log:
        shutil.copytree(CLIENTS / name, f'{scratch}/source', symlinks=True)
        script = f'cd "$0/source" && export PYTHONPATH=$PWD:$PYTHONPATH && {command}'
        subprocess.run([TESTBED, server, 'sh', '-c', script, scratch], stdout=log, stderr=log)
        cases = [case for report in Path(scratch).glob('*.xml')
                 for case in ElementTree.parse(report).iter('testcase')]

    ran = [case for case in cases if case.find('skipped') is None]
    return {case.get('name') for case in ran
            if case.find('failure') is None and case.find('error') is None}, ran


def compare(name, command, at_least, unsupported=()):
    """The number at_least shows that the suite works here."""
    passed = {}
    for server in 'etcd', 'dev':
        passed[server], ran = run_suite(server, name, command)
        print(f'# {name} with {server}: {len(passed[server])} of {len(ran)}', flush=True)
    assert len(passed['etcd']) >= at_least, 'the suite fails with etcd itself'
    expect(passed['etcd'] - passed['dev'] - set(unsupported), set())


def test_etcd3gw():
    """the tests of etcd3gw"""
    compare('etcd3gw', f'PBR_VERSION=0 {PYTEST} etcd3gw/tests/test_etcd3gw.py', 23)


def test_etcd3():
    """the tests of python3-etcd3"""
    # The tests of serializable reads stop processes by name. The classes that are left out
    # need users and alarms. Some others fail with Debian's Hypothesis and tenacity.
    compare('etcd3', f"{PYTEST} tests/test_etcd3.py "
                     "-k 'not serializable and not TestClient and not TestAlarms'",
            50, unsupported=('test_hash', 'test_snapshot'))


run_tests(globals())
