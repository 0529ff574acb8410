# SPDX-License-Identifier: GPL-2.0
"""Fail each system call of a program on a group socket or a transfer once. Prints TAP.

    failed_calls.py [--all-errors] [PROGRAM...]

A first run counts the calls. Each further run fails one of them, by seccomp_unotify(2),
before it reaches the module. The program must then either complete its scenario correctly,
or exit with an error and a message. The calls take turns with the errors, unless each is to
get all of them. This process plays the other members.
"""
import asyncio
import collections
import contextlib
import ctypes
import errno
import fcntl
import gc
import itertools
import os
import select
import signal
import struct
import sys
import threading
import time
from functools import partial

import gsock

ERRORS = (errno.EMFILE, errno.ENOMEM, errno.EINTR)
GROUP = "auction"
# Seconds for a scenario. A transfer that was not accepted is repeated after ten.
DEADLINE = 45

# The numbers are those of x86-64. close() is missing, since it closes even if it fails.
CALLS = {0: "read", 1: "write", 7: "poll", 16: "ioctl", 41: "socket", 42: "connect",
         44: "sendto", 45: "recvfrom", 46: "sendmsg", 47: "recvmsg", 48: "shutdown", 49: "bind",
         51: "getsockname", 52: "getpeername", 54: "setsockopt", 55: "getsockopt", 72: "fcntl",
         270: "pselect6", 288: "accept4"}
WITHOUT_DESCRIPTOR = ("poll", "pselect6", "socket")

SYS_SECCOMP, SET_MODE_FILTER, FLAG_NEW_LISTENER = 317, 1, 8
BPF_LOAD, BPF_JEQ, BPF_RET = 0x20, 0x15, 0x06
RET_ALLOW, RET_USER_NOTIF = 0x7FFF0000, 0x7FC00000
NOTIF_RECV, NOTIF_SEND, FLAG_CONTINUE = 0xC0502100, 0xC0182101, 1
# Of struct seccomp_notif: the id, the thread, the call and its first argument.
NOTIF = struct.Struct("QI4xi12xi44x")


def intercept_calls():
    """Return a descriptor that reports the CALLS of this thread and of its children."""
    code = [(BPF_LOAD, 0, 0, 0)]
    for number in CALLS:
        code += [(BPF_JEQ, 0, 1, number), (BPF_RET, 0, 0, RET_USER_NOTIF)]
    code.append((BPF_RET, 0, 0, RET_ALLOW))

    array = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *op) for op in code))
    program = struct.pack("HP", len(code), ctypes.addressof(array))
    listener = ctypes.CDLL(None).syscall(SYS_SECCOMP, SET_MODE_FILTER, FLAG_NEW_LISTENER, program)
    assert listener >= 0, "seccomp() has failed"
    return listener


def is_group_socket(thread, fd):
    try:
        return os.getxattr(f"/proc/{thread}/fd/{fd}", "system.sockprotoname").startswith(b"GROUP")
    except OSError:
        return False


class Exited(Exception):
    """The program has ended before its scenario."""


class Run:
    """A child that runs main(). fault is (name of a call, its ordinal, errno), or None."""

    def __init__(self, main, fault):
        self.fault, self.injected = fault, False
        self.calls = collections.Counter()
        self.output, self.status = "", None
        self.deadline = time.monotonic() + DEADLINE

        stdin, self.stdin = os.pipe()
        self.stdout, stdout = os.pipe()
        self.fds = [stdin, self.stdin, self.stdout]

        # A filter cannot be removed, so a short-lived thread installs it.
        starter = threading.Thread(target=self._start, args=(main, stdin, stdout))
        starter.start()
        starter.join()
        os.close(stdout)
        self.supervisor = threading.Thread(target=self._supervise)
        self.supervisor.start()

    def _start(self, main, stdin, stdout):
        self.listener = intercept_calls()
        self.pid = os.fork()
        if self.pid:
            return

        try:
            for target, fd in enumerate((stdin, stdout, stdout)):
                os.dup2(fd, target)
            main()
            os._exit(0)
        except (OSError, SystemExit) as error:
            print(error)
            os._exit(1)
        except BaseException as error:
            print(repr(error))
        finally:
            os.abort()

    def _error_for(self, thread, name, fd):
        if name not in WITHOUT_DESCRIPTOR and not is_group_socket(thread, fd):
            return 0
        self.calls[name] += 1
        if not self.fault or self.fault[:2] != (name, self.calls[name]):
            return 0
        self.injected = True
        return self.fault[2]

    def _supervise(self):
        poll = select.poll()
        poll.register(self.listener, select.POLLIN)
        while not poll.poll()[0][1] & select.POLLHUP:
            # The caller may be killed at any time.
            with contextlib.suppress(FileNotFoundError):
                request = fcntl.ioctl(self.listener, NOTIF_RECV, bytes(NOTIF.size))
                cookie, thread, number, fd = NOTIF.unpack(request)
                error = self._error_for(thread, CALLS[number], fd)
                response = struct.pack("QqiI", cookie, 0, -error, 0 if error else FLAG_CONTINUE)
                fcntl.ioctl(self.listener, NOTIF_SEND, response)

    def until(self, done, peer, idle=lambda: None):
        """Serve peer until done(). Call idle() after each quiet second."""
        while not done():
            if self.status is not None:
                raise Exited
            assert time.monotonic() < self.deadline, "the program hangs"

            ready, _, _ = select.select([self.stdout, peer.group], [], [], 1)
            if peer.group in ready:
                peer.serve()
            elif not ready:
                idle()
            elif data := os.read(self.stdout, 4096):
                self.output += data.decode()
            else:
                self.status = os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])

    def expect(self, text, peer, **options):
        self.until(lambda: text in self.output, peer, **options)

    def close(self):
        if self.status is None:
            os.kill(self.pid, signal.SIGKILL)
            os.waitpid(self.pid, 0)
        self.supervisor.join()
        for fd in (*self.fds, self.listener):
            os.close(fd)


class Peer:
    """A member that donates the bytes of state, or receives a state if it has none."""

    def __init__(self, state=None, props=gsock.Props()):
        role = gsock.Xfer.RECEIVE if state is None else gsock.Xfer.DONATE
        self.group = gsock.join(GROUP, state=role, props=props, events=False, loopback=False)
        self.state, self.messages = state, []

    def serve(self):
        record = self.group.recv()
        if isinstance(record, gsock.Query):
            record.reply(b"[null, 0]")
        elif isinstance(record, gsock.Message):
            self.messages.append(record)
        elif record.kind in (gsock.StateKind.DONOR, gsock.StateKind.RECIPIENT):
            with contextlib.suppress(ConnectionResetError), record.open(DEADLINE) as file:
                if record.kind == gsock.StateKind.DONOR:
                    file.write(self.state)
                else:
                    self.state = file.read()

    def close(self):
        self.group.close()


# ---- scenarios ----

def donated_state(run, founder):
    """Leave the program as the only donor, and return the state that a new member gets."""
    founder.close()
    with contextlib.closing(Peer()) as joiner:
        run.until(lambda: joiner.state is not None, joiner)
        return joiner.state


def bids(run, founder):
    run.expect("joined", founder)
    os.write(run.stdin, b"20\n")
    run.until(lambda: "best bid: 20" in run.output or "not sent" in run.output, founder)
    if "not sent" in run.output:
        os.write(run.stdin, b"20\n")
    run.expect("best bid: 20", founder)


def bids_with_state(run, founder):
    run.expect("state: the best bid is 10", founder)
    bids(run, founder)
    assert struct.unpack("iI", donated_state(run, founder))[0] == 20


def serves_map(run, founder):
    run.until(lambda: founder.messages, founder, idle=lambda: founder.group.send(b"get key"))
    assert founder.messages[0].data == b"value"
    assert donated_state(run, founder) == founder.state


def asks_map(run, founder):
    run.until(lambda: founder.messages, founder)
    with contextlib.suppress(OSError):  # The client may have ended.
        founder.group.send(b"value", to=founder.messages[0].sender)
    run.expect("value", founder)


def adds(run, founder):
    run.expect("totals: [0, 15]", founder)
    assert donated_state(run, founder) == b"15"


def completes(run, founder):
    run.until(lambda: run.status == 0, founder)


# ---- programs ----

TYPED = gsock.Props(order=gsock.Order.SAFE, type=b"total")


def typed_member():
    group, state = gsock.TypedGroup(GROUP, props=TYPED), [0]

    @group.on_update
    def add(n: int) -> None:
        state[0] += n

    @group.on_save
    @group.on_query
    def total() -> int:
        return state[0]

    @group.on_load
    def load(n: int) -> None:
        state[0] = n

    with group:
        group.send(add, 5)
        print("totals:", sorted(group.query(total)))
        group.serve()


async def client():
    with await gsock.aconnect(GROUP) as group:
        assert await group.acall(b"?") == b"[null, 0]"
        await group.asend_batch([b"one", b"two"])
        group.send(b"three")
        group.flush()


def lock_holder():
    with gsock.lock("failed-calls") as held:
        held.check()


def service():
    with gsock.Service("failed-calls") as instance, gsock.ServiceWatch("failed-calls") as watch:
        listed = watch.recv()
        instance.renew()  # This raises the error that has ended the instance.
        assert len(listed) == 1


def command(*words):
    return partial(os.execvp, words[0], words)


def script(path):
    """Run a script without a new interpreter, whose start would take most of the time."""
    with open(path) as file:
        return partial(exec, compile(file.read(), path, "exec"), {"__name__": "__main__"})


# state and props are those of the member that founds the group.
Program = collections.namedtuple("Program", "main scenario state props",
                                 defaults=(b"", gsock.Props()))


def programs():
    for step in range(1, 6):
        name = f"auction{step}"
        rest = (bids if step < 3 else bids_with_state, struct.pack("iI", 10, 1),
                gsock.Props(slow_ms=2000 if step == 5 else 0))
        yield name, Program(command(f"/root/{name}"), *rest)
        yield f"{name}.py", Program(script(f"/root/tutorial/{name}.py"), *rest)

    pair = struct.pack("32s96s", b"key", b"value")
    yield "map", Program(command("map", GROUP), serves_map, pair)
    yield "map-client", Program(command("map", GROUP, "get", "key"), asks_map)
    yield "typed", Program(typed_member, adds, b"10", TYPED)
    yield "client", Program(lambda: asyncio.run(client()), completes)
    yield "lock", Program(lock_holder, completes)
    yield "service", Program(service, completes)


def attempt(program, fault):
    """Run a scenario. Return its outcome, and the numbers of the program's calls."""
    with contextlib.closing(Peer(program.state, program.props)) as founder:
        assert founder.group.recv().kind == gsock.StateKind.NONE
        with contextlib.closing(Run(program.main, fault)) as run:
            try:
                program.scenario(run, founder)
                # How often a program polls depends on timing.
                return "continued" if run.injected else "undisturbed", run.calls
            except (Exited, AssertionError, OSError) as error:
                if isinstance(error, Exited) and run.injected and run.status == 1 and run.output:
                    return "ended", run.calls
                print(f"# {fault}: {error!r}, status {run.status}, output {run.output!r}")
                return "wrong", run.calls


def check(program, all_errors):
    """Return how many runs have had each outcome."""
    outcome, calls = attempt(program, None)
    outcomes, turns = collections.Counter([outcome]), itertools.cycle(ERRORS)
    if outcome == "wrong":
        return outcomes

    for name, count in calls.items():
        for ordinal in range(1, count + 1):
            for error in ERRORS if all_errors else [next(turns)]:
                outcomes[attempt(program, (name, ordinal, error))[0]] += 1
    return outcomes


def main(args):
    sys.stdout.reconfigure(line_buffering=True)
    # A collection in a child would copy all pages.
    gc.freeze()

    table = dict(programs())
    names = [arg for arg in args if arg != "--all-errors"] or list(table)
    failed = False
    print(f"1..{len(names)}")
    for i, name in enumerate(names, 1):
        outcomes = check(table[name], "--all-errors" in args)
        passed = outcomes["ended"] and not outcomes["wrong"]
        print("ok" if passed else "not ok", i, "-", name, dict(outcomes))
        failed = failed or not passed
    return failed


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
