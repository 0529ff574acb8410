#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""lock_mutants.py DIR COMPILE OBJECTS LIBS MUTANTS PROGRAM: build DIR/NAME/PROGRAM.

There is one for each mutant in the file MUTANTS.
DIR/list gets a line "NAME REGEX" for each mutant, which lock_mutants.sh reads.
"""
import shlex
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, 'selftests/lib')
from mutate import parse

top, compiler, objects, libs = Path(sys.argv[1]), *map(shlex.split, sys.argv[2:5])
source, program = sys.argv[5:]
mutants = parse(Path(source))
for mutant in mutants:
    folder = top / mutant.name
    folder.mkdir(parents=True, exist_ok=True)
    others = [o for o in objects if not o.endswith(f'/{mutant.file.with_suffix(".o")}')]
    # The linker warns about getpwnam() in a static program.
    result = subprocess.run([*compiler, f'-I{mutant.file.parent}', '-w', '-static', '-s',
                             '-xc', '-', '-xnone', *others, *libs, '-o', folder / program],
                            input=mutant.source(), text=True, capture_output=True, check=False)
    if result.returncode:
        sys.exit(f'{mutant.name} does not build\n{result.stderr}')
(top / 'list').write_text(''.join(f'{m.name} {m.tests}\n' for m in mutants))
