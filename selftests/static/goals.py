#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Checks the make commands that documents, comments and messages quote.

The goal must exist, and a pattern T= must select a test that the goal runs.
"""
import os
import re
import sys
from pathlib import Path

sys.dont_write_bytecode = True
os.chdir(Path(__file__).resolve().parents[2])
sys.path.insert(0, 'selftests')
# The documents also name the tests that run only with this variable.
os.environ['PEERS'] = '1'
import suite
from check import LEVELS

FOLDERS = ('kmod', 'libgsock', 'tools', 'selftests')
DOCUMENTS = ('.md', '.rst')
SOURCES = ('.c', '.h', '.mk', '.py', '.sh')
# A command follows a backquote. In a document it may also be a line of a listing.
COMMAND = r"make\s+([a-z][a-z0-9-]*)(?![\w/-])(?:\s+T='?([^\s`']+))?"
QUOTED = re.compile('`' + COMMAND)
LISTED = re.compile(r'(?m)^ {3,}' + COMMAND + r'(?=$| +[#A-Z])')
PLACEHOLDERS = ('', '...', 'NAME', 'REGEX')


def problem_of(goal, pattern, goals, tests):
    if goal not in goals:
        return f'there is no goal {goal}'
    if goal not in LEVELS or pattern in PLACEHOLDERS:
        return None
    levels = LEVELS[:LEVELS.index(goal) + 1]
    if not any(t.level in levels and re.search(pattern, t.name) for t in tests):
        return f'T={pattern} selects no test of {goal}'
    return None


def problems():
    files = [*Path().glob('*.md'), *(p for folder in FOLDERS for p in Path(folder).rglob('*'))]
    makefiles = [Path('Makefile'), *(p for p in files if p.name == 'build.mk')]
    rules = ''.join(p.read_text() for p in makefiles)
    goals, tests = re.findall(r'(?m)^([\w-]+):', rules), suite.tests()

    for path in files:
        if path.suffix not in DOCUMENTS + SOURCES:
            continue
        commands = QUOTED.findall(path.read_text())
        if path.suffix in DOCUMENTS:
            commands += LISTED.findall(path.read_text())
        for goal, pattern in commands:
            if problem := problem_of(goal, pattern, goals, tests):
                yield f'{path}: {problem}'


sys.exit('\n'.join(problems()) or 0)
