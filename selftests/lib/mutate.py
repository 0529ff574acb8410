#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""The format of all mutants. Without options, check that each of them still applies.

A mutant is a deliberate bug, written as a replacement of text in one file:

    # Why the rule is needed.
    mutant NAME FILE TESTS
    -if (term < r->promised)
    +if (false)

The "-" lines are replaced by the "+" lines. Lines that begin with a space may precede
and follow them. They are context, which stays: use it to tell equal texts apart, or to
insert "+" lines without removing any. A "-" line after a "+" line begins a further
replacement.

The context and the "-" lines together must occur exactly once in FILE. They are compared
token by token, so white space, line breaks and comments do not matter, and they may begin
and end in the middle of a line.

A mutant of the toolkit is built alone, and TESTS selects the tests of which one must fail.
So is a mutant of unit/mutants.txt, whose TESTS is a unit test.

The other mutants of the engine are all built into one program, so each of them acts only if
GPE_BROKEN(GPE_MUTANT_NAME) is true. They have no TESTS, because sim/mutants/mutants.h says
what they violate. Such a mutant may have several entries, and mutants that change the same
text share an entry, whose NAME is a list with commas. All texts are looked up in the
unchanged file, and insertions at the same place keep the order of their entries.
"""
import argparse
import functools
import re
import shutil
import sys
from collections import defaultdict
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

ENGINE = Path('kmod/engine')
# The engine's simulator also runs this file of the toolkit.
LOCK_RULES = Path('tools/toolkit/lib/lock/grant.c')
ENGINE_MUTANTS = Path('selftests/engine/sim/mutants')
SEPARATE_MUTANTS = ('selftests/toolkit/mutants/*.txt', 'selftests/net/*/*_mutants.txt',
                    'selftests/unit/mutants.txt', 'selftests/corosync/mutants/*.txt')

# A literal is matched too, because it may contain what looks like a comment.
LITERAL_OR_COMMENT = re.compile(r'''("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')|/\*.*?\*/|//[^\n]*''',
                                re.DOTALL)
TOKEN = re.compile(r'\w+|[^\s\\]|\\(?!\n)')


class MutantError(ValueError):
    """A mutant is malformed, or does not fit the source. The message says where and why."""


def blank_comments(text):
    """Return the C text with spaces in place of its comments, so that offsets stay valid."""
    return LITERAL_OR_COMMENT.sub(lambda m: m[1] or re.sub(r'.', ' ', m[0]), text)


def tokens(lines):
    return TOKEN.findall(blank_comments('\n'.join(lines)))


class Source:
    """A C file, with the text and the position of each token."""

    def __init__(self, path):
        self.text = path.read_text()
        matches = list(TOKEN.finditer(blank_comments(self.text)))
        self.tokens = [m[0] for m in matches]
        self.spans = [m.span() for m in matches]

    def find(self, wanted):
        """Return the index of the first token of each occurrence of the tokens."""
        return [i for i, token in enumerate(self.tokens)
                if token == wanted[0] and self.tokens[i:i + len(wanted)] == wanted]

    def line(self, index):
        return self.text.count('\n', 0, self.spans[index][0]) + 1


read_source = functools.cache(Source)


@dataclass
class Edit:
    """One replacement. `origin` is its FILE:LINE, and the other fields are lists of lines."""
    origin: str
    before: list[str] = field(default_factory=list)
    old: list[str] = field(default_factory=list)
    new: list[str] = field(default_factory=list)
    after: list[str] = field(default_factory=list)


class Splice(NamedTuple):
    """An edit that has been located: `text` replaces the characters from `start` to `end`."""
    start: int
    end: int
    text: str
    label: str


@dataclass
class Mutant:
    """One entry. `part` is the name of the file that lists it, without the suffix."""
    part: str
    name: str
    file: Path
    tests: str | None
    edits: list[Edit]

    def locate(self, edit):
        label = f'{edit.origin}: mutant {self.name}'
        lines = edit.before + edit.old + edit.after
        anchor = tokens(lines)
        if not anchor or not (edit.old or edit.new):
            raise MutantError(f'{label}: it needs a text to look for, and a change')
        if not self.file.is_file():
            raise MutantError(f'{label}: the file {self.file} is missing')

        source = read_source(self.file)
        found = source.find(anchor)
        quoted = ' '.join(' '.join(lines).split())
        if not found:
            raise MutantError(f'{label}: the text is missing from {self.file}: {quoted}')
        if len(found) > 1:
            where = ', '.join(str(source.line(index)) for index in found)
            raise MutantError(f'{label}: the text is ambiguous in {self.file} '
                              f'(lines {where}): {quoted}')

        first = found[0] + len(tokens(edit.before))
        removed = len(tokens(edit.old))
        new = '\n'.join(edit.new)
        if removed:
            return Splice(source.spans[first][0], source.spans[first + removed - 1][1], new, label)
        offset = source.spans[first - 1][1] if edit.before else source.spans[first][0]
        return Splice(offset, offset, f'\n{new}\n', label)

    def source(self):
        """Return the text of the file with this mutant alone."""
        return apply([self])


def parse(path):
    """Return the entries of a file of mutants."""
    mutants = []
    for number, line in enumerate(path.read_text().splitlines(), 1):
        origin = f'{path}:{number}'
        words = line.split()
        if not words or line.startswith('#'):
            continue
        if line.startswith('mutant ') and len(words) in (3, 4):
            tests = words[3] if len(words) == 4 else None
            mutants.append(Mutant(path.stem, words[1], Path(words[2]), tests, [Edit(origin)]))
            continue
        if not mutants or line[0] not in ' -+':
            raise MutantError(f'{origin}: expected "mutant NAME FILE [TESTS]", " ", "-" or "+"')

        kind, text = line[0], line[1:]
        edits = mutants[-1].edits
        if kind == '-' and (edits[-1].new or edits[-1].after):
            edits.append(Edit(origin))
        edit = edits[-1]
        if kind == '-':
            edit.old.append(text)
        elif kind == '+' and edit.after:
            raise MutantError(f'{origin}: "+" lines must not follow the closing context')
        elif kind == '+':
            edit.new.append(text)
        elif edit.old or edit.new:
            edit.after.append(text)
        else:
            edit.before.append(text)
    return mutants


def find(path, name):
    """Return the entry with this name in a file of mutants."""
    for mutant in parse(path):
        if mutant.name == name:
            return mutant
    raise MutantError(f'{path} has no mutant {name}')


def apply(mutants):
    """Return the text of the file that all these mutants change, with all their changes."""
    splices, errors = [], []
    for mutant in mutants:
        for edit in mutant.edits:
            try:
                splices.append(mutant.locate(edit))
            except MutantError as error:
                errors.append(str(error))
    if errors:
        raise MutantError('\n'.join(errors))

    text = read_source(mutants[0].file).text
    pieces = []
    previous = Splice(0, 0, '', '')
    for splice in sorted(splices, key=lambda s: (s.start, s.end)):
        if splice.start < previous.end:
            raise MutantError(f'{splice.label}: it overlaps {previous.label}')
        pieces += [text[previous.end:splice.start], splice.text]
        previous = splice
    return ''.join(pieces) + text[previous.end:]


def parse_engine():
    """Return the engine's entries, as a list for each file that they change."""
    by_file = defaultdict(list)
    for path in sorted(ENGINE_MUTANTS.glob('*.txt')):
        for mutant in parse(path):
            by_file[mutant.file].append(mutant)
    return by_file


def engine_name_errors(mutants):
    """Compare the names of the entries with their code, and with the list in mutants.h."""
    header = ENGINE_MUTANTS / 'mutants.h'
    listed = set(re.findall(r'(?m)^\tX\((\w+),', header.read_text()))
    implemented = set()
    for mutant in mutants:
        origin = mutant.edits[0].origin
        names = set(mutant.name.split(','))
        code = '\n'.join(line for edit in mutant.edits for line in edit.new)
        tested = set(re.findall(r'GPE_BROKEN\(\s*GPE_MUTANT_(\w+)', code))
        implemented |= tested
        for name in sorted(names - listed):
            yield f'{origin}: mutant {name} is not listed in {header}'
        for name in sorted(tested - names):
            yield f'{origin}: the entry has code for {name}, but does not name it'
    for name in sorted(listed - implemented):
        yield f'{header}: no entry has code for mutant {name}'


def apply_errors(groups):
    """Yield what prevents each list of mutants from being applied together."""
    for group in groups:
        try:
            apply(group)
        except MutantError as error:
            yield str(error)


def all_errors():
    engine = parse_engine().values()
    yield from engine_name_errors([mutant for group in engine for mutant in group])
    yield from apply_errors(engine)
    for pattern in SEPARATE_MUTANTS:
        for path in sorted(Path().glob(pattern)):
            yield from apply_errors([mutant] for mutant in parse(path))


def write_engine(folder):
    """Replace `folder` by a copy of the engine with all its mutants; put LOCK_RULES beside it."""
    engine = parse_engine()
    if errors := list(apply_errors(engine.values())):
        raise MutantError('\n'.join(errors))
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(ENGINE, folder, copy_function=shutil.copyfile)
    for file, mutants in engine.items():
        if file == LOCK_RULES:
            copy = folder.parent / file.name
        else:
            copy = folder / file.relative_to(ENGINE)
        copy.write_text(apply(mutants))


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--engine', type=Path, metavar='DIR',
                        help='write the engine with all its mutants to DIR/engine')
    parser.add_argument('--print', nargs=2, metavar=('LIST', 'NAME'),
                        help='print the source with one mutant of the file LIST')
    args = parser.parse_args()
    if not ENGINE.is_dir():
        sys.exit('Run this in the top directory of the sources.')
    try:
        if args.engine:
            write_engine(args.engine / 'engine')
        elif args.print:
            print(find(Path(args.print[0]), args.print[1]).source(), end='')
        elif errors := list(all_errors()):
            sys.exit('\n'.join(errors))
    except MutantError as error:
        sys.exit(str(error))


if __name__ == '__main__':
    main()
