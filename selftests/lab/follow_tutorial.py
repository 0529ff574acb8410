# SPDX-License-Identifier: GPL-2.0
"""follow_tutorial.py PAGE listings|c|python: compare group-tutorial(7) with its programs.

The current directory has the programs. "listings" checks that the page shows their text, and
omits no line that a step adds. "c" and "python" run in the lab. They type the page's sessions,
and check that each node prints the lines that the page shows, with no other line between them.
"""
import re
import select
import signal
import subprocess
import sys
import time
from collections import defaultdict
from pathlib import Path

TIMEOUT = 60
# A person needs at least this long to type a line, and meanwhile stray output can appear.
TYPING_SECONDS = 0.2
SIGNALS = {'Ctrl-C': signal.SIGINT, 'Ctrl-Z': signal.SIGSTOP, 'fg': signal.SIGCONT}


def examples(page, kind):
    """Yield the argument and the text of each example that follows the comment "KIND: ..."."""
    for match in re.finditer(rf'(?ms)^\.\\" {kind}: (\S+)\n\.EX\n(.*?)^\.EE', page):
        yield match[1], match[2].replace(r'\-', '-').replace(r'\(aq', "'").replace(r'\e', '\\')


def lines_of(text):
    """Return the lines without their indentation, and without the comments that head a file."""
    return [' '.join(line.split()) for line in text.splitlines()
            if line.strip() and not re.search('SPDX|group-tutorial', line)]


def check_listings(page):
    shown = defaultdict(set)
    for name, text in examples(page, 'listing'):
        source = '\n'.join(lines_of(Path(name).read_text()))
        for paragraph in text.split('\n\n'):
            if '\n'.join(lines_of(paragraph)) not in source:
                sys.exit(f'{name} does not have this text:\n{paragraph}')
        shown[name].update(lines_of(text))

    for suffix in ('c', 'py'):
        previous = set()
        for path in sorted(Path().glob(f'auction?.{suffix}')):
            lines = set(lines_of(path.read_text()))
            if omitted := lines - previous - shown[path.name]:
                sys.exit(f'the page omits lines of {path}: {omitted}')
            previous = lines


def read_line(process, timeout):
    """Return the next line of output, or '' if there is none."""
    if not select.select([process.stdout], [], [], timeout)[0]:
        return ''
    return process.stdout.readline().decode().strip().replace('.py:', ':')


def follow(session, suffix):
    running = {}
    for line in lines_of(session):
        print(line, flush=True)
        node, mark, text = re.fullmatch(r'(\w+)([#<:]) (.*)', line).groups()
        if mark == ':':
            if (printed := read_line(running[node], TIMEOUT)) != text:
                sys.exit(f'instead, {node} has printed {printed!r}')
            continue

        time.sleep(TYPING_SECONDS)
        check_silence(running)
        if node == 'lab':
            subprocess.run(text.split(), check=True, timeout=TIMEOUT)
        elif text in SIGNALS:
            running[node].send_signal(SIGNALS[text])
        elif mark == '<':
            running[node].stdin.write(f'{text}\n'.encode())
        else:
            program = text if text.endswith('.py') else text + suffix
            running[node] = subprocess.Popen(
                ['gsock-lab', 'on', node, program], bufsize=0, stdin=subprocess.PIPE,
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    check_silence(running)
    for process in running.values():
        process.kill()
        process.wait()
    subprocess.run(['gsock-lab', 'calm'], check=True)


def check_silence(running):
    for node, process in running.items():
        if printed := read_line(process, 0):
            sys.exit(f'{node} has also printed {printed!r}')


def main():
    page, mode = Path(sys.argv[1]).read_text(), sys.argv[2]
    if mode == 'listings':
        check_listings(page)
        return

    # The examples of one name are the parts of one session.
    sessions = defaultdict(str)
    for name, text in examples(page, 'session'):
        sessions[name] += text
    if not sessions:
        sys.exit('the page has no session')
    for session in sessions.values():
        follow(session, '.py' if mode == 'python' else '')


if __name__ == '__main__':
    main()
