#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Check that the toolkit's simulator catches each mutant of mutants/PART.txt. Prints TAP.

A mutant replaces lines of one C file, and names the tests of which one must then fail:

    # Why the rule is needed.
    mutant NAME FILE REGEX
    -if (term < r->promised)
    +if (false)

The "-" lines must occur once in FILE; their first and last may be parts of lines, and
the amount of white space does not matter. Further "-" and "+" lines make further
replacements. `make kit-mutants` passes the commands that build the simulator.
"""
import argparse
import re
import shlex
import subprocess
import sys
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

# Most mutants fail at once, so all tests get a few seeds before any gets many.
SEEDS = (10, 100, 2000)


@dataclass
class Mutant:
    part: str
    name: str
    file: Path
    tests: str
    edits: list[tuple[list[str], list[str]]] = field(default_factory=list)

    def source(self):
        """The mutated text of the file."""
        text = self.file.read_text()
        if not self.edits or self.file.suffix != '.c':
            raise ValueError('a mutant must change a .c file')
        for old, new in self.edits:
            pattern = r'\s+'.join(map(re.escape, ' '.join(old).split()))
            text, n = re.subn(pattern, lambda _: '\n'.join(new), text)
            if n != 1:
                raise ValueError(f'"{old[0].strip()}" occurs {n} times in {self.file}')
        return text


def parse(path):
    mutants = []
    for number, line in enumerate(path.read_text().splitlines(), 1):
        words = line.split()
        edits = mutants[-1].edits if mutants else None
        if len(words) == 4 and words[0] == 'mutant':
            mutants.append(Mutant(path.stem, words[1], Path(words[2]), words[3]))
        elif line.startswith('-') and mutants:
            if not edits or edits[-1][1]:
                edits.append(([], []))
            edits[-1][0].append(line[1:])
        elif line.startswith('+') and edits:
            edits[-1][1].append(line[1:])
        elif words and not line.startswith('#'):
            sys.exit(f'{path}:{number}: expected "mutant NAME FILE REGEX", "-" or "+"')
    return mutants


def run(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          errors='replace', check=False)


def build(mutant, args, tmp):
    """Compile the mutated file, and link it in place of the original."""
    (tmp / 'mutant.c').write_text(mutant.source())
    others = [o for o in args.objects.split()
              if not o.endswith(f'/{mutant.file.with_suffix(".o")}')]
    for command in ([*shlex.split(args.compile), '-w', '-O0', f'-I{mutant.file.parent}', '-c',
                     tmp / 'mutant.c', '-o', tmp / 'mutant.o'],
                    [*shlex.split(args.link), *others, tmp / 'mutant.o', '-o', tmp / 'sim']):
        if (result := run(*command)).returncode:
            raise ValueError(f'it does not build\n{result.stdout}')


def catch(mutant, args, tmp):
    """Return a failure that the mutant causes, and that the product does not have."""
    build(mutant, args, tmp)
    first = 1
    for seeds in SEEDS:
        result = run(tmp / 'sim', '--stop', f'--first={first}', f'--seeds={seeds}', mutant.tests)
        if found := re.search(r'(?m)^not ok.*? - ((\S+), seed (\d+): .*)', result.stdout):
            if run(args.sim, f'--first={found[3]}', '--seeds=1', f'^{found[2]}$').returncode:
                raise ValueError(f'this fails without the mutant too: {found[1]}')
            return found[1]
        if result.returncode:
            raise ValueError(result.stdout)
        first += seeds
    raise ValueError(f'it survives {first - 1} seeds')


def all_apply(mutants):
    """Print the mutants that no longer apply. This runs none of them, so it reports no case."""
    stale = 0
    for mutant in mutants:
        try:
            mutant.source()
        except (OSError, ValueError) as error:
            print(f'{mutant.part}: {mutant.name}: {error}')
            stale += 1
    return not stale


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--apply', action='store_true', help='only check that they apply')
    parser.add_argument('--dir', type=Path, default=Path(__file__).parent / 'mutants')
    for option in ('--compile', '--link', '--objects', '--sim'):
        parser.add_argument(option)
    parser.add_argument('names', nargs='*', help='mutants or parts; all by default')
    args = parser.parse_args()
    mutants = [m for path in sorted(args.dir.glob('*.txt')) for m in parse(path)]
    if unknown := set(args.names) - {word for m in mutants for word in (m.name, m.part)}:
        sys.exit(f'there is no mutant or part {" ".join(sorted(unknown))}')
    mutants = [m for m in mutants if not args.names or {m.name, m.part} & set(args.names)]
    if args.apply:
        return not all_apply(mutants)

    failed = False
    print(f'1..{len(mutants)}')
    for n, mutant in enumerate(mutants, 1):
        title = f'{n} - {mutant.part}: {mutant.name}'
        try:
            with tempfile.TemporaryDirectory() as tmp:
                how = catch(mutant, args, Path(tmp))
            print(f'ok {title} # {how}', flush=True)
        except (OSError, ValueError) as error:
            print(f'not ok {title}: ' + str(error).replace('\n', '\n# '), flush=True)
            failed = True
    return failed


if __name__ == '__main__':
    sys.exit(main())
