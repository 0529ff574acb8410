# SPDX-License-Identifier: GPL-2.0
"""The table of all tests. check.py runs it; `make check-list` prints the names.

These files are tests without an entry here:
  unit/*/test_*.c a unit test
  net/*/test_*.sh a script for the guest
  net/api/*.c     a program for the guest, unless a script or an entry runs it
A guest has one CPU and runs in virtual time. To change that, put a line such as
"check: VMICOUNT=0" or "check: VMICOUNT= VMSMP=2" into the file's first comment.
"check: extended" leaves the test to `make check-all`.

There are three levels. `make check` runs the basic tests, which must pass on any user's
machine. So they use only the demo's kernel, no linter and no peer, and nothing in real time.
`make check-full` has each kind of fault at least once. Further seeds, larger volumes, and
the same faults on other kernels or against other programs are extended. SHARDS divides all
tests by their names, for `make check-all SHARD=n`.

Some commands read variables, as in `make check-full T=^fuzz FUZZ_SECONDS=600`; testing.rst
names them.

The order of the table is the order of building and starting: long tests come first,
so that short ones fill the processors at the end.
"""
import os
import re
import shlex
import subprocess
from dataclasses import replace
from functools import cache
from pathlib import Path

from check import PROCESSORS, Test

# `make check` runs BASIC on MAIN. `make check-full` runs the other tests of a guest there, and
# SMOKE on SHIPPED. `make check-all` runs KERNEL_DEPENDENT on the OTHERS too.
MAIN = '6.12'
BASIC = ('test_cluster', 'test_lease', 'test_xfer', 'test_query', 'test_gsockctl', 'test_sysfs',
         'test_readme', 'test_rmmod', 'test_kit_lock', 'test_kit_store')
OTHERS = ('6.1', 'newest')
SMOKE = ('api_socket', 'test_rmmod')
# The engine and user space behave alike on all kernels. These tests exercise the facilities that
# the module takes from the kernel.
KERNEL_DEPENDENT = (
    # Loading, sysfs, netlink, sock_diag and tracing.
    'test_module', 'test_rmmod', 'test_unload', 'test_sysfs', 'test_trace', 'test_drops',
    'api_diag', 'ynl', 'inspect',
    # System calls and signals.
    'api_socket', 'api_signal', 'test_syscalls', 'test_batch', 'test_dgram', 'test_random',
    # Credentials, namespaces and cgroups.
    'test_access', 'test_permissions', 'test_identity', 'test_container', 'test_quota',
    'test_slow_consumer', 'test_autotune',
    # UDP, routing, offloads and ciphers.
    'test_bearer', 'test_discover', 'test_nat', 'test_vrf', 'test_xfer_ipv6', 'test_seal',
    'test_splice', 'test_tree', 'test_receive_sockets',
    # Timers, work queues and preemption.
    'test_lease', 'test_kit_lock', 'test_attack', 'test_tenants', 'test_chaos', 'stall',
    'test_busy_host',
)
# The module for this kernel is built as it is shipped; see NODEBUG_KERNELS in vm/build.mk.
SHIPPED = '6.1'
# MAIN again, with the module as it is shipped.
BENCH = '6.12-production'
REALTIME_KERNELS = ('6.1-rt', 'newest-rt')
# The module is only built for these.
CONFIGURATIONS = ('6.1-i386', '6.1-noipv6')

# Shard 1 is `make check-full`. An extended test is in the first of these shards whose pattern
# matches the start of its name. The tests of a shard share most of their builds.
SHARDS = {
    2: r'sim/|mutants/|scale/|fuzz/|model|checker|shellcheck|cost|coverage|guards',
    3: r'kit/(?!power)',
    4: r'.*etcd/',
    5: r'.*corosync-|lab/|demo|bench|upgrade|kit/power',
    6: r'6\.1[/-]|newest|arm64|in-tree|two-guests|vm/',
    7: r'kasan/(races|access|groups|locks|messages|module|socket|random)',
    8: r'kcsan/(?!transport)',
    9: r'deb|dkms|machines|resize|failover|switch|etcd-unit',
    10: r'distros/|trixie-libraries',
    11: r'6\.12/(?!wide|many|stall-full|test_kit_gossip_crowd)',
    12: r'6\.12/',
    13: r'kasan/',
    14: r'kcsan/',
}

# These tests run the real Corosync or etcd, to confirm what other tests expect of our daemons.
# They need to be repeated only when those expectations change, so they run only with PEERS=1.
# The story pacemaker_three always runs, because it also tests a store beside Corosync.
PEER_TESTS = r'.*corosync-oracle-(?!pacemaker_three)|etcd/kubernetes-members'

# These tests are repeated in a Debian 13, because they depend on the versions of the
# distribution's libraries.
LIBRARY_DEPENDENT = (
    # SQLite.
    'kit/sim/.*', f'{MAIN}/test_kit_(store|damage)',
    # Python.
    'python-.*', f'{MAIN}/test_.*python',
    # Go, and its package x/sys.
    'go/offline',
    # libnl, json-c and the C library, in the commands.
    f'{MAIN}/test_gsockctl', 'gsock-(usage|flow)', 'install',
    # llhttp, nghttp2, protobuf-c and OpenSSL; Corosync's libraries.
    'etcd/(api|limits|metrics|security)', 'corosync-config',
    # Rust, Clippy and Tokio.
    'rust-crate',
)

# Virtual time: the guest's clock counts instructions. Host load causes no timeouts,
# and idle time is skipped.
COUNTED = {'VMICOUNT': '2', 'VMSMP': '1'}
# Two CPUs that run in parallel, in real time.
PARALLEL = {'VMICOUNT': '', 'VMSMP': '2'}
# A user may have a quarter of the memory, and 4,096 members need that much.
STALL = {**COUNTED, 'VMICOUNT': '0', 'VMAPPEND': 'preempt=full', 'VMMEM': '3G'}
# A guest that plays a host of a cluster, on which someone has built this tree.
REAL_HOST = {**COUNTED, 'VMSTANDALONE': '0', 'VMUNLOAD': '0',
             'VMFILES': '/usr/bin/make /usr/bin/timeout selftests/Makefile '
                        'selftests/settings selftests/run_kselftest.sh '
                        'tools/python tools/examples'}

# With one of these variables, the user asks for a longer run, so the time limits do not apply.
LENGTHS = {'FUZZ_SECONDS', 'GUARDS', 'SEEDS', 'KIT_SEEDS', 'ROUNDS', 'CHAOS_SECONDS',
           'LOAD_SECONDS', 'TEST_PROGS'}

NET = Path('selftests/net')
NET_SCRIPTS = sorted(NET.rglob('test_*.sh'), key=lambda path: path.name)
PROGRAMS = {p.stem for d in (NET / 'helpers', 'tools/examples') for p in Path(d).glob('*.c')}
PROGRAMS |= {f'api_{p.stem}' for p in NET.glob('api/*.c')}
PROGRAMS |= {'gsock', 'gsockctl.bash'}
PROGRAMS |= {'api_abi_layout32', 'bench_latency', 'bench_throughput', 'checker', 'readme'}
PROGRAMS |= {'bench_kv', 'linearizable'}
# The programs of the documents, which are made together with build/bin/readme.
EXTRACTED = {'man_*', 'readme.py'}
# The replicated service of group-examples(7) in Go and Rust.
METERS = 'build/go-module/meter-go build/examples/meter-rs'
# Scripts that a guest may run. Those named run.sh cannot be told apart by name, and
# lib.sh does not run sandbox.sh in a guest.
SCRIPTS = [p for pattern in ('*/*.sh', 'net/*/*.sh') for p in Path('selftests').glob(pattern)
           if p.name not in ('run.sh', 'sandbox.sh')]


def test_name(path):
    """The name of a test in selftests/net. For a C file, this is also its program."""
    return path.stem if path.suffix == '.sh' else f'api_{path.stem}'


def words(command):
    """The words of a guest's command, and of the scripts that it runs or sources."""
    scripts = {p.name: p for p in SCRIPTS}
    scripts.update((p.name, p) for p in NET.glob('*/*.py'))
    found, texts = set(), [command]
    while texts:
        new = set(re.findall(r'\w+(?:\.\w+)?', texts.pop())) - found
        found |= new
        texts += [re.sub(r'(?m)^\s*#.*', '', scripts[w].read_text()) for w in new & set(scripts)]
    return found


def guest_needs(kernel, command, settings):
    """The targets and the variables for a guest with just the programs that it uses."""
    used = words(command)
    programs = used & PROGRAMS
    env = {'VMKERNEL': kernel, 'VMTESTS': '', 'VMTIMEOUT': '2400', **settings}
    if used & {'test_container.sh', 'test_kit_text.sh'}:
        programs.add('gsock-etcd')
    if 'gsock' in programs:
        programs.add('gsock-experimental')
    if 'python3' in used:
        env['VMPYTHON'] = '1'
    if any(w == 'readme' or w.startswith('man_') for w in used):
        programs |= {'readme', *EXTRACTED}
    env['VMPROGRAMS'] = ' '.join(sorted(programs | {'gsockctl'}))
    needs = [f'build/kernels/{kernel}/release', f'build/{kernel}/gsock.ko', 'lib', 'tools',
             'build/guest/gsockctl', *(f'build/bin/{p}' for p in sorted(programs - EXTRACTED))]
    if 'gsock' in programs:
        needs += ['build/guest/gsock', 'build/guest/gsock-experimental']
    if not env['VMICOUNT'] and env['VMSMP'] != '1':
        needs.append(f'build/{kernel}/int3/stale_int3.ko')
    return ' '.join(needs), env


def guest(kernel, name, run, settings, command='selftests/vm/vmrun.sh', needs='', **more):
    """A test with a guest of its own, in which it runs `run`."""
    targets, env = guest_needs(kernel, run, {**settings, 'RUN': run})
    return Test(f'{kernel}/{name}', command, f'{targets} {needs}', env, limit=2500,
                realtime=not env['VMICOUNT'], **more)


def driver(name, command, script, settings, kernels=('6.1',), needs='', **more):
    """A test whose command starts the guests itself, and has them run `script`."""
    wanted = [guest_needs(k, script, settings) for k in kernels]
    env = {key: wanted[0][1][key] for key in ('VMKERNEL', 'VMTESTS', 'VMPROGRAMS')}
    return Test(name, command, ' '.join([w[0] for w in wanted] + [needs]), env,
                realtime=not settings['VMICOUNT'], **more)


def check_options(path):
    """The words of the "check:" line of a file."""
    line = re.search(r'(?m)^[#/* ]+check: (.*?)[ */]*$', path.read_text()[:2000])
    return shlex.split(line[1]) if line else []


def net_test(kernel, path, **overrides):
    """A file of selftests/net, which shares a guest with others."""
    options = check_options(path)
    variables = [o.split('=', 1) for o in options if o != 'extended']
    settings = {**COUNTED, **dict(variables), **overrides}
    realtime = not settings['VMICOUNT']
    command = path.name if path.suffix == '.sh' else test_name(path)
    needs, env = guest_needs(kernel, command, settings)
    # In virtual time, polling is expensive and sleeping is free.
    poll = '' if realtime else 'POLL_MS=400 '
    env['RUN'] = f'VOLUME_DIV=4 {poll}/selftests/net/run.sh'
    return Test(f'{kernel}/{test_name(path)}', command, needs, env, 'extended' in options,
                limit=2500, realtime=realtime, basic=test_name(path) in BASIC,
                shared=f'{kernel}/{"smp" if realtime else "guest"}')


def chaos_guest(kernel, name, seconds, **more):
    """Random faults for at least that long, and until every kind of fault has been injected."""
    histories = f'build/vm/{kernel}-{name}.out'
    command = ('selftests/vm/vmrun.sh && '
               f'selftests/engine/checker/guest_histories.sh build/checker {histories}')
    run = f'CHAOS_KEEP=1 CHAOS_SECONDS={seconds} bash /selftests/net/cluster/test_chaos.sh'
    return guest(kernel, name, run, {**PARALLEL, 'VMAPPEND': 'preempt=full'}, command,
                 'build/checker', **more)


def cards_on_hub(*models):
    """QEMU's options for a network card of each model, all connected to each other."""
    return ' '.join(f'-netdev hubport,id=card{i},hubid=0 -device {model},netdev=card{i},romfile='
                    for i, model in enumerate(models))


def failed_calls_guest(kernel, name, args, **more):
    """Failed system calls in the tutorial's programs, map.c and the Python package."""
    auctions = ' '.join(f'build/guest/auction{step}' for step in range(1, 6))
    return guest(kernel, name, f'python3 /selftests/net/api/failed_calls.py {args}',
                 {**COUNTED, 'VMFILES': f'{auctions} tools/examples/tutorial'},
                 needs=auctions, **more)


def tunnel_guest(kernel, name, release, **more):
    """The recipe for TCP tunnels, with the OpenVPN of that release of Debian."""
    openvpn = f'build/openvpn/{release}/openvpn'
    return guest(kernel, name, 'POLL_MS=400 bash /selftests/net/transport/tunnel.sh',
                 {**COUNTED, 'VMMODULES': 'tun',
                  'VMFILES': f'{openvpn} tools/packaging tools/docs/networks.rst'},
                 needs=openvpn, **more)


def own_guests(kernel):
    """The tests that do not share a guest."""
    load_seconds = os.environ.get('LOAD_SECONDS', 120)
    return [
        chaos_guest(kernel, 'test_chaos', 10),
        chaos_guest(kernel, 'chaos-long', os.environ.get('CHAOS_SECONDS', 150), extended=True),
        guest(kernel, 'test_operations',
              'DAY_SECONDS=600 POLL_MS=400 bash /selftests/net/cluster/test_operations.sh',
              COUNTED, extended=True),
        guest(kernel, 'xfer-long',
              'STATE_LONG=1 POLL_MS=400 bash /selftests/net/socket/test_xfer.sh',
              COUNTED, extended=True),
        failed_calls_guest(kernel, 'failed-calls', 'auction5 map typed'),
        failed_calls_guest(kernel, 'failed-calls-all', '--all-errors', extended=True),
        guest(kernel, 'ynl', 'python3 /selftests/net/helpers/ynl_client.py',
              {**COUNTED, 'VMFILES': 'build/ynl/tools/net/ynl uapi/specs/gsock.yaml '
                                     '/usr/lib/python3/dist-packages/yaml'},
              needs='build/ynl/stamp'),
        guest(kernel, 'capture', 'POLL_MS=200 bash /selftests/net/transport/capture.sh', COUNTED,
              f'selftests/vm/vmrun.sh && selftests/lib/decode_capture.py build/vm/{kernel}-capture.out'
              f' && selftests/lib/dissect_capture.py build/vm/{kernel}-capture.out'),
        guest(kernel, 'cards', 'POLL_MS=200 bash /selftests/net/transport/cards.sh',
              {**COUNTED, 'VMMODULES': 'vmxnet3',
               'VMQEMU': cards_on_hub('virtio-net-pci', 'vmxnet3')}),
        tunnel_guest(kernel, 'tunnel', 'bookworm', extended=True),
        tunnel_guest(kernel, 'tunnel-trixie', 'trixie', extended=True),
        guest(kernel, 'inspect', 'POLL_MS=200 /selftests/net/run.sh inspect.sh no_ipv6.sh',
              {**COUNTED, 'VMAPPEND': 'ipv6.disable=1',
               'VMFILES': '/usr/bin/ss /usr/bin/strace kmod/docs/ABI'}),
        guest(kernel, 'metrics', 'POLL_MS=400 bash /selftests/net/gsockctl/metrics.sh',
              {**COUNTED, 'VMFILES': '/usr/bin/script'},
              'selftests/vm/vmrun.sh && selftests/lib/alerts.py build/prometheus/promtool '
              f'build/vm/{kernel}-metrics.out', 'build/prometheus/promtool'),
        guest(kernel, 'abi-growth', 'bash /selftests/net/toolkit/old_program.sh',
              {**COUNTED, 'VMFILES': 'build/abi/old_program build/abi/grown'},
              needs='build/abi/old_program'),
        guest(kernel, 'oci', 'POLL_MS=400 bash /selftests/net/security/oci.sh /root/runc',
              {**COUNTED, 'VMFILES': 'build/guest/runc'}, needs='build/guest/runc', extended=True),
        guest(kernel, 'podman', 'POLL_MS=400 unshare -m bash /selftests/net/security/podman.sh',
              {**COUNTED, 'VMICOUNT': '0',
               'VMMODULES': 'overlay tun nft_chain_nat nft_ct nft_fib_inet nft_masq nft_nat',
               'VMFILES': 'build/podman/debian.tar tools/packaging tools/docs/admin-guide.rst '
                          'tools/docs/containers.rst tools/docs/troubleshooting.rst '
                          'build/guest/gsock build/guest/gsockctl'},
              needs='build/podman/debian.tar', extended=True),
        guest(kernel, 'real-host', 'POLL_MS=400 bash /selftests/net/real_host.sh', REAL_HOST),
        guest(kernel, 'stall', 'POLL_MS=200 bash /selftests/net/module/stall.sh 0', STALL),
        guest(kernel, 'stall-full', 'POLL_MS=200 bash /selftests/net/module/stall.sh 0 full', STALL,
              extended=True),
        # One slow processor under full load.
        guest(kernel, 'load',
              f'LOAD_SECONDS={load_seconds} LOAD_PAUSE_MS=100000 '
              'bash /selftests/net/cluster/long_load.sh',
              {**COUNTED, 'VMICOUNT': '6'}, extended=True),
        guest(kernel, 'wide', 'POLL_MS=500 bash /selftests/net/cluster/long_wide.sh',
              {**COUNTED, 'VMICOUNT': '0', 'VMMEM': '2G'}, extended=True),
        # The script comes last. After it has ended, the kernel needs seconds to destroy its
        # namespaces, which would take half of the processor from a program that measures time.
        guest(kernel, 'many',
              'mass_exit 4000 1000 && api_lock_latency && '
              'POLL_MS=200 bash /selftests/net/cluster/long_many_groups.sh',
              COUNTED, extended=True),
    ]


def net_files():
    """The files of selftests/net that are tests and have no entry of their own."""
    entries = ' '.join(t.env['RUN'] for t in own_guests(MAIN))
    helpers = words(' '.join([entries] + [p.name for p in SCRIPTS]))
    programs = [p for p in NET.glob('api/*.c') if test_name(p) not in helpers - set(SMOKE)]
    own = [t.name.split('/')[1] for t in own_guests(MAIN)]
    return sorted(programs) + [p for p in NET_SCRIPTS if p.stem not in own]


def extended(tests):
    return [replace(t, extended=True) for t in tests]


def kernel_tests(kernel):
    shared = [net_test(kernel, p) for p in net_files()]
    return sorted(shared + own_guests(kernel), key=lambda t: not t.realtime)


def kernel_dependent_tests(kernel):
    by_name = {t.name: t for t in kernel_tests(kernel)}
    return extended(by_name[f'{kernel}/{name}'] for name in KERNEL_DEPENDENT)


def basic_socket_test():
    """The test of the socket API in virtual time. Its usual entry looks for races in real time."""
    test = net_test(MAIN, NET / 'api/socket.c', **COUNTED)
    return replace(test, name=f'{test.name}-counted', basic=True)


def smoke_tests(kernel, names):
    """Tests in virtual time, whatever their files specify."""
    files = [f'{n}.sh' if n.startswith('test_') else n for n in names]
    run = f'POLL_MS=200 /selftests/net/run.sh {" ".join(files)}'
    if kernel == SHIPPED:
        # Only a module with CONFIG_GSOCK_DEBUG creates this directory.
        run = f'! ls -d /sys/kernel/debug/gsock 2>/dev/null && {run}'
    return guest(kernel, 'smoke', run, COUNTED)


def stored_test(release):
    """The files that a release has stored, on a disk that is unpacked for each run."""
    disk = f'build/vm/stored-{release}.img'
    command = (f'mkdir -p build/vm && xz -dc selftests/stored/{release}/disk.img.xz >{disk} && '
               'selftests/vm/vmrun.sh')
    # Unlike VMDISKS, this leaves the guest its fixed date.
    settings = {**COUNTED, 'VMQEMU': f'-drive file={disk},format=raw,if=virtio',
                'VMFILES': 'selftests/stored tools/packaging'}
    return guest(MAIN, f'stored-{release}', f'POLL_MS=400 bash /root/stored/stored_read.sh {release}',
                 settings, command, basic=True)


def make(name, arguments, needs, **more):
    """A test whose command is a recipe, because it needs the flags or the files of the build."""
    return Test(name, f'make -s {arguments}', needs, **more)


def as_root(name, command, needs, **more):
    """A test that builds a Debian root, and so is skipped for an ordinary user."""
    if os.geteuid() != 0:
        return Test(name, "echo '1..0 # SKIP it needs root'")
    return Test(name, command, needs, **more)


def on_machines(name, script, packages=''):
    """A script of packaging/ for QEMU machines with systemd, our packages and these."""
    command = f'selftests/packaging/machines.sh update {packages} && selftests/packaging/{script}'
    return as_root(name, command, 'deb deps-machines', limit=3600, realtime=True)


def debian_13_tests(table):
    """The tests that repeat the LIBRARY_DEPENDENT tests of this table."""
    for entry in LIBRARY_DEPENDENT:
        if not any(re.fullmatch(entry, t.name) and not t.extended for t in table):
            raise SystemExit(f'No test of check-full matches {entry}. Correct LIBRARY_DEPENDENT.')

    pattern = shlex.quote(f'^({"|".join(LIBRARY_DEPENDENT)})$')
    command = f'selftests/packaging/trixie.sh {pattern}'
    return extended([as_root('trixie-libraries', command, 'dist', limit=3600)])


def host_tests():
    sims = 'build/sim build/sim-mutants'
    source = 'build/source/linux-source-6.12.tar.xz'
    # Runs of the fuzzers share their directories.
    fuzz = 'exec 9>build/fuzz.lock && flock 9 && selftests/engine/fuzz/run.sh build/fuzz "$FUZZ_SECONDS"'
    return [
        Test('static', 'selftests/static/style.sh', 'build/man/gsock.3 build/man/gsock-admin.3'),
        Test('checkpatch', 'selftests/static/style.sh checkpatch', 'build/linux/stamp'),
        make('gcc-12', 'gcc-12-syntax', ''),
        Test('mutants/apply', 'selftests/lib/mutate.py'),
        Test('mutants/format', 'selftests/lib/test_mutate.sh'),
        make('mutants/syntax', 'mutants-syntax', 'build/mutants/stamp'),
        Test('ynl', 'selftests/static/ynl.sh', 'build/ynl/stamp'),
        make(f'{MAIN}/sparse', f'sparse KERNELS={MAIN}', f'build/{MAIN}/gsock.ko'),
        Test('sim/scenarios', 'build/sim --scenario all --seeds 1', 'build/sim', basic=True),
        Test('sim/seeds', 'build/sim --seeds 500 --first 1', 'build/sim', basic=True),
        make('scale/small', 'scale ONLY=small', 'build/scale/scale'),
        Test('bench-usage', 'selftests/bench/test_usage.sh', 'build/scale/scale'),
        Test('fuzz', f'{fuzz} $FUZZERS', 'fuzz-programs'),
        Test('layers', 'selftests/static/layers.sh',
             'build/unit/engine.a build/6.12/gsock.ko lib tools'),
        Test('install', 'selftests/packaging/install.sh', 'lib tools build/bin/gsock-etcd'),
        Test('gsock-usage', 'selftests/lib/gsock_usage.sh', 'lib tools'),
        Test('gsock-flow', 'selftests/lib/gsock_flow.sh', 'lib tools'),
        Test('abi/diff', 'selftests/abi/abidiff.sh', 'lib tools'),
        Test('abi/wire', 'selftests/abi/wire.sh'),
        Test('abi/static-symbols', 'selftests/abi/static_symbols.sh',
             'lib build/obj/libgsock-internal.a'),
        Test('python-abi', 'selftests/lib/python_abi.py', 'lib'),
        Test('python-package', 'selftests/packaging/python.sh'),
        make('html', 'html', 'build/manual/kernel-doc'),
        Test('dist', 'selftests/packaging/dist.sh', 'dist'),
        Test('apt', 'selftests/packaging/apt.sh'),
        Test('install-private', 'selftests/packaging/private.sh', 'lib tools'),
        Test('runner', 'selftests/test_check.py'),
    ] + [
        Test(name, f'build/{name}', f'build/{name}', basic=True)
        for name in sorted(f'unit/{p.parent.name}/{p.stem}'
                           for pattern in ('unit/*/test_*.c', 'engine/checker/test_*.c')
                           for p in Path('selftests').glob(pattern))
    ] + extended([
        Test('shellcheck-hints', 'selftests/static/style.sh hints'),
        Test('cost', 'selftests/bench/cost.sh build/cost/cost', 'build/cost/cost'),
        Test('bench-report', 'selftests/bench/test_report.sh'),
        make('scale/all', 'scale', 'build/scale/scale'),
        Test('coverage', 'selftests/unit/coverage.sh build/coverage ${SEEDS:-300} 95',
             'coverage-programs'),
        make('6.1/sparse', 'sparse KERNELS=6.1', 'build/6.1/gsock.ko'),
        Test('sim/more-scenarios', 'build/sim --scenario all --seeds 9 --first 2', 'build/sim'),
        Test('sim/asan', 'build/sim-asan --seeds ${SEEDS:-60} --first ${FIRST:-10001}',
             'build/sim-asan'),
        Test('sim/slices', 'build/sim-slices --seeds ${SEEDS:-300} --first ${FIRST:-20001}',
             'build/sim-slices'),
        Test('sim/big', 'selftests/engine/sim/big.sh', 'build/sim'),
        # These test the checkers, with deliberate faults in the engine or in histories.
        Test('sim/self', f'selftests/engine/sim/test_sim.sh {sims}', sims),
        Test('sim/mutants', f'selftests/engine/sim/mutants/run.sh {sims} $MUTANTS', sims),
        make('mutants/unit', 'unit-mutants', 'build/unit/engine.a'),
        make('guards', 'guards', 'build/guards/sim build/guards/kit-sim', limit=3600),
        Test('checker', f'selftests/engine/checker/test_checker.sh build/checker {sims}',
             f'build/checker {sims}'),
        Test('fuzz/coverage', f'{fuzz} && selftests/engine/fuzz/coverage.sh build/fuzz 80',
             'fuzz-programs build/fuzz/replay_step'),
        Test('model', 'selftests/model/run.sh build/model', limit=7200),
        Test('in-tree', f'selftests/packaging/in_tree.sh {source} build/in-tree', source,
             {'MAKEFLAGS': f'-j{PROCESSORS}'}, limit=3600),
        as_root('dkms', 'selftests/packaging/dkms.sh', 'deps-chroot', limit=3600),
        as_root('dkms-rules', 'selftests/packaging/dkms_rules.sh', 'deps-chroot'),
        *(as_root(f'distros/{suite}', f'SUITES={suite} selftests/packaging/distros.sh',
                  'dist deps-chroot', limit=7200) for suite in ('bookworm', 'trixie')),
        as_root('deb', 'selftests/packaging/deb.sh', 'deb deps-lint', limit=3600),
        on_machines('machines', 'reboot.sh'),
        as_root('machines-trixie', 'export SUITE=trixie && selftests/packaging/machines.sh update && '
                'selftests/packaging/units.sh', 'deps-machines', limit=3600, realtime=True),
        on_machines('machines-copies', 'copies.sh'),
        on_machines('resize', 'resize.sh'),
        on_machines('failover', 'failover.sh'),
        on_machines('switch', 'switch.sh', 'corosync pacemaker pacemaker-cli-utils libsodium23'),
    ])


def toolkit_tests():
    """The toolkit's simulator has a test for each part that defines scripts."""
    sources = ''.join(p.read_text() for p in Path('selftests/toolkit').glob('*.c'))
    parts = sorted(set(re.findall(r'(?m)^SIM_(?:SCENARIO|RANDOM)\((\w+),', sources)))
    # A run with disk faults or a steady load costs several times as much as any other.
    options = {'faults': '--seeds 4 ', 'progress': '--seeds 6 '}
    fuzz = 'selftests/toolkit/fuzz.sh build/kit-fuzz build/kit/fuzz "$KIT"'
    return [Test(f'kit/sim/{part}', f'build/kit-sim {options.get(part, "")}^{part}/',
                 'build/kit-sim', basic=True) for part in parts] + [
        Test('kit/linear', 'build/kit/test_linear', 'build/kit/test_linear', basic=True),
        Test('kit/fuzz', f'{fuzz} "$FUZZ_SECONDS"', 'build/kit-fuzz'),
    ] + extended([
        Test('kit/harness', 'selftests/toolkit/test_harness.sh', 'build/kit-sim'),
        make('kit/mutants', 'kit-mutants', 'build/kit-sim', limit=3600),
        Test('kit/figures', 'build/bench/bench_kit', 'build/bench/bench_kit', limit=3600),
        Test('kit/more-fuzz', f'{fuzz} 5', 'build/kit-fuzz'),
        Test('kit/more-seeds', 'build/kit-sim --seeds ${KIT_SEEDS:-12} --first ${FIRST:-1001}',
             'build/kit-sim', limit=7200),
    ])


def etcd_tests():
    """gsock-etcd: natively with --dev, and on three nodes."""
    etcd, gateway = 'build/etcd/usr/bin/etcd', 'build/bin/gsock-etcd'
    return [
        guest(MAIN, 'etcd/gateways', 'POLL_MS=400 bash /root/gateways.sh',
              {**COUNTED, 'VMFILES': 'selftests/etcd/gateways.sh selftests/etcd/isolate.sh '
                                     f'{gateway} {etcd}ctl'},
              needs=f'{gateway} {etcd}'),
        guest(MAIN, 'etcd/chaos', 'POLL_MS=400 bash /root/gateway_chaos.sh',
              {**COUNTED, 'VMFILES': 'selftests/etcd/gateway_chaos.sh selftests/etcd/history.py '
                                     f'selftests/etcd/isolate.sh {gateway}'},
              needs=gateway, extended=True),
        replace(driver('etcd/random-gateways',
                       'selftests/etcd/testbed.sh gateways selftests/etcd/test_random.py',
                       'testbed_guest.sh', {'VMICOUNT': '', 'VMSMP': '1'}, (MAIN,),
                       f'{gateway} {etcd}', limit=2400), extended=True),
        Test('etcd/soak', 'selftests/etcd/soak.py', f'{gateway} {etcd} build/bench/bench_store',
             limit=3600, extended=True),
        Test('etcd/fuzz', 'selftests/etcd/fuzz.py', f'build/etcd-test/fuzz {etcd}'),
    ] + [
        Test(f'etcd/{path.stem.removeprefix("test_")}', str(path),
             f'build/etcd-test/gsock-etcd {etcd} build/prometheus/promtool')
        for path in sorted(Path('selftests/etcd').glob('test_*.py'))
    ]


def etcd_client_tests():
    """Unchanged programs of other projects on gsock-etcd, and the examples in other languages."""
    etcd, gateway = 'build/etcd/usr/bin/etcd', 'build/bin/gsock-etcd'
    clients = 'build/etcd-clients'
    conda, patroni = f'{clients}/conda/release', f'{clients}/patroni-root'
    examples = ' '.join(f'build/examples/{name}' for name in ('group-go', 'group-rs', 'counter-go'))

    failover = guest(MAIN, 'etcd/patroni', 'bash /root/patroni/test.sh',
                     {**COUNTED, 'VMICOUNT': '0',
                      'VMFILES': 'selftests/etcd/patroni selftests/etcd/certify.sh '
                                 f'selftests/etcd/isolate.sh tools/docs/etcd.rst {patroni}'},
                     needs=f'{gateway} build/guest/gsock {patroni}/bin')
    return extended([
        Test('etcd/patroni-suite', 'selftests/etcd/suites.py test_patroni',
             f'{gateway} {etcd} {clients}/patroni {patroni}/bin', limit=7200, realtime=True),
        replace(failover, env={**failover.env, 'VMPROGRAMS': 'gsock gsock-etcd gsockctl'}),
        guest(MAIN, 'etcd/languages', 'POLL_MS=400 bash /root/languages.sh',
              {**COUNTED, 'VMFILES': f'selftests/etcd/languages.sh {gateway} {examples}'},
              needs=f'{gateway} etcd-examples'),
        Test('etcd/suites', 'selftests/etcd/suites.py test_etcd3gw test_etcd3', 'etcd-suites',
             realtime=True),
        Test('etcd/coredns', 'selftests/etcd/coredns.py', f'{conda} {gateway} {etcd} {clients}/root',
             {'GATEWAY': gateway}),
        # This one needs root, so its name keeps it out of T=etcd/.
        on_machines('etcd-unit', 'etcd_unit.sh'),
    ] + [
        driver(f'etcd/kubernetes-{servers}',
               f'selftests/etcd/testbed.sh {servers} selftests/etcd/kubernetes.py',
               'testbed_guest.sh', {'VMICOUNT': '', 'VMSMP': '1'}, (MAIN,),
               f'{conda} {gateway} {etcd}', limit=2400)
        for servers in ('gateways', 'members')
    ])


def go_tests():
    """The Go package. T=go/ selects all of them."""
    def go_guest(name, script, programs, files='', **settings):
        built = ' '.join(f'build/{program}' for program in programs.split())
        return guest(MAIN, f'go/{name}', f'POLL_MS=200 bash /selftests/net/go/{script}',
                     {**COUNTED, 'VMFILES': f'{built} {files}', **settings}, needs=built)

    # The package must ask for these numbers.
    numbers = 'family=27 level=400'
    # This test has the loops of the Rust crate and the Python package too.
    loops = ('build/go-module/loops-go build/go-module/group-go build/examples/loops-rs '
             'build/examples/group-rs build/guest/auction5 build/go-module/auction5-go '
             'build/examples/auction5-rs')
    scripts = 'selftests/net/python/loops.py tools/examples/tutorial/auction5.py'
    return [
        guest(MAIN, 'go/loops', 'POLL_MS=200 bash /selftests/net/examples/loops.sh',
              {**COUNTED, 'VMFILES': f'{loops} {scripts}'}, needs=loops),
        go_guest('package', 'go_package.sh test-race', 'go-module/test-race', VMPARAM=numbers),
        go_guest('examples', 'go_examples.sh',
                 'go-module/group-go go-module/auction5-go guest/auction5',
                 'tools/examples/tutorial/auction5.py'),
        make('go/static', 'go-static', 'build/go-module/go.work'),
        Test('go/offline', 'selftests/bindings/go_offline.sh', 'build/deps-go.stamp'),
    ] + extended([
        go_guest('package-386', 'go_package.sh test-386', 'go-module/test-386'),
    ])


def corosync_guest(name, run, debian=False, managers=False):
    """A script of corosync/guest. With `debian`, the guest has Corosync and its clients,
    and with `managers` also pcs and crmsh."""
    clients = [f'cs_{p.stem}' for p in sorted(Path('selftests/corosync/clients').glob('*.c'))]
    tools = [f'corosync-{t}' for t in ('cfgtool', 'cmapctl', 'cpgtool', 'quorumtool')]
    files = ['selftests/corosync/guest', *(f'build/corosync/guest/{f}' for f in clients + tools)]
    needs = 'build/corosync/guest/stamp'
    programs = 'gsock-corosync gsockctl'
    settings = COUNTED
    if debian:
        files.append('build/corosync/debian')
        needs += ' build/corosync/debian/usr build/bin/gsock build/guest/gsock'
        programs += ' gsock'
        settings = {**COUNTED, 'VMICOUNT': '1', 'VMMEM': '3G', 'VMMODULES': 'softdog'}
    if managers:
        files.append('build/corosync/managers')
        needs += ' build/corosync/managers/usr'

    test = guest(MAIN, f'corosync-{name}', f'bash /root/guest/{run}',
                 {**settings, 'VMFILES': ' '.join(files)}, needs=needs)
    return replace(test, env={**test.env, 'VMPROGRAMS': programs})


def corosync_tests():
    """The tests of gsock-corosync. T=corosync- selects all of them."""
    daemon = 'build/bin/gsock-corosync'
    sim = 'build/corosync/sim'
    gfs2_needs = ('build/6.12-generic/gsock.ko lib tools build/corosync/guest/stamp '
                  'build/corosync/debian/usr')
    # The stories that need only Corosync's libraries and tools, and the others.
    short, further = 'calls three two', 'tools weights tie five halves slow reboots'
    operator = 'minority rescue after_rescue replace last more_votes'
    with_clients = ('pacemaker_three', 'pacemaker_two', 'pacemaker_five', 'sbd', 'qdevice')

    long_tests = [
        corosync_guest('further', f'oracle.sh gsock-corosync {further}'),
        corosync_guest('managers', 'managers.sh', debian=True, managers=True),
        corosync_guest('chaos', 'chaos.sh'),
        corosync_guest('oracle-callbacks', f'oracle.sh corosync {short} {further}', debian=True),
        corosync_guest('oracle-operator', f'oracle.sh corosync {operator}', debian=True),
    ]
    for prefix, stack in (('', 'gsock-corosync'), ('oracle-', 'corosync')):
        long_tests += [corosync_guest(prefix + story, f'oracle.sh {stack} {story}', debian=True)
                       for story in with_clients]
        long_tests.append(Test(f'corosync-{prefix}gfs2', f'selftests/corosync/gfs2.sh {stack}',
                               gfs2_needs, limit=2500, realtime=True))
    return [
        corosync_guest('basic', 'basic.sh'),
        corosync_guest('starts', 'starts.sh'),
        corosync_guest('callbacks', f'oracle.sh gsock-corosync {short}'),
        corosync_guest('operator', f'oracle.sh gsock-corosync {operator}'),
        Test('corosync-config', f'selftests/corosync/conf_file.sh {daemon}', daemon),
        Test('corosync-sim', sim + ' --seeds=${SEEDS:-200} --first=${FIRST:-1}', sim),
        Test('corosync-fuzz', 'selftests/corosync/fuzz/run.sh build/corosync "$FUZZ_SECONDS"',
             'build/corosync/fuzz_daemon build/corosync/fuzz_config'),
    ] + extended(long_tests + [
        Test('corosync-more-seeds', f'{sim} --seeds=10000 --first=201', sim),
        make('corosync-mutants', 'corosync-mutants', sim),
    ])


def rust_tests():
    """The Rust crate. T=rust selects all of them."""
    def rust_guest(name, script, programs, files='', **settings):
        return guest(MAIN, name, f'POLL_MS=200 bash /selftests/net/rust/{script}',
                     {**COUNTED, 'VMFILES': f'{programs} {files}', **settings}, needs=programs)

    return [
        rust_guest('rust', 'rust_module.sh',
                   'build/examples/features-rs build/examples/group-rs '
                   'build/examples/auction5-rs build/guest/auction5',
                   'tools/examples/tutorial/auction5.py', VMPARAM='family=27 level=400'),
        Test('rust-crate', 'selftests/bindings/rust_crate.sh', 'build/examples/group-rs'),
    ]


def lab_tests():
    """gsock-lab and the tutorial. The lab's clock follows the host's while the guest is idle."""
    def lab(name, script, needs=''):
        return Test(f'lab/{name}', f'selftests/lab/{script}',
                    f'build/{MAIN}/gsock.ko build/lab/virtiofsd build/lab/installed {needs}',
                    realtime=True)

    return [
        lab('run', 'test_run.sh'),
        lab('tutorial-c', 'test_tutorial.sh c'),
    ] + extended([
        lab('faults', 'test_faults.sh'),
        lab('seeds', 'test_seeds.sh', 'build/bin/scheduler recipe-mutants'),
        lab('meters', 'test_meters.sh',
            f'build/bin/meter build/bin/linearizable recipe-mutants {METERS}'),
        lab('tutorial-python', 'test_tutorial.sh python'),
        lab('prompts', 'test_prompts.sh'),
        lab('end', 'test_end.sh'),
        lab('go', 'test_languages.sh go', 'build/deps-go.stamp'),
        lab('rust', 'test_languages.sh rust', 'build/deps-rust.stamp'),
        lab('python', 'test_languages.sh python'),
        as_root('lab/image', 'selftests/lab/test_image.sh', 'dist deps-chroot', limit=3600,
                realtime=True),
    ])


def driver_tests():
    """Tests of the commands that start guests themselves."""
    single = {**PARALLEL, 'VMSMP': '1'}
    return extended([
        driver('demo', 'make -s demo', 'demo_guest.sh', COUNTED, (MAIN,)),
        driver('two-guests', 'selftests/vm/two.sh', 'two_guest.sh', single, ('6.1', '6.12'),
               'build/checker'),
        driver('upgrade', 'selftests/vm/upgrade.sh', 'upgrade_guest.sh', single, (MAIN,),
               'build/next/gsock.ko'),
        guest(MAIN, 'upgrade-store', 'POLL_MS=400 bash /root/upgrade_store.sh',
              {**COUNTED, 'VMFILES': 'build/next-store/gsock-next selftests/vm/upgrade_store.sh'},
              needs='build/next-store/gsock-next'),
        driver('bench', 'make -s bench PARTS=socket SECONDS_EACH=0.02 NODES=4',
               Path('selftests/bench/fan/measure.sh').read_text(), COUNTED, (BENCH,),
               'deps-bench build/bin/gsock-corosync build/bench/bench_fan build/guest/gsock '
               'build/bench/bench_flood build/bench/bench_sniff '
               'build/bench/corosync/usr/sbin/corosync', limit=3000),
        driver('bench-receive', 'make -s bench PARTS=receive', 'receive.sh', COUNTED, (BENCH,),
               f'build/{MAIN}/probe/receive_probe.ko'),
        driver(f'{MAIN}/clone', 'selftests/vm/clone.py', 'clone_guest.sh', COUNTED, (MAIN,)),
        driver('kit/power', 'selftests/vm/power.sh', 'power_guest.sh', COUNTED, (MAIN,),
               limit=3700),
        driver('kit/power-file', 'selftests/vm/power_file.sh', 'power_file_guest.sh', COUNTED,
               (MAIN,), limit=3700),
        driver('vm/watchdog', 'selftests/vm/test_watchdog.sh', '', PARALLEL),
        guest(MAIN, 'static-keys', 'bash /root/static_keys.sh',
              {**PARALLEL, 'VMFILES': 'selftests/vm/static_keys.sh'}),
        guest(MAIN, 'fips', 'POLL_MS=400 bash /selftests/net/security/fips.sh',
              {**COUNTED, 'VMAPPEND': 'fips=1', 'VMMODULES': 'libchacha20poly1305'}),
        guest(MAIN, 'unseeded', 'bash /root/unseeded.sh',
              {**COUNTED, 'VMCPU': 'Nehalem,-cx16', 'VMSTANDALONE': '0',
               'VMFILES': 'selftests/vm/unseeded.sh'}),
        make('arm64/tests', 'arm64-guest', 'deps-arm64 build/kernels/arm64/release '
             'build/arm64/gsock.ko build/arm64/bin/gsockctl build/linux/stamp lib tools',
             limit=2500),
        driver('arm64/cluster', 'selftests/vm/mixed.sh', 'mixed_guest.sh', single, (MAIN,),
               'deps-arm64 build/kernels/arm64/release build/arm64/gsock.ko build/checker '
               'build/arm64/bin/gsockctl build/arm64/bin/chaos_member '
               'build/arm64/bin/state_member', limit=1900),
    ])


def last_release_tests():
    """The tests that build the last release, and so are skipped without the git history."""
    def old_programs(libraries):
        return guest(MAIN, f'old-programs-{libraries}-libraries',
                     f'VOLUME_DIV=4 POLL_MS=400 bash /root/old_programs.sh {libraries}',
                     {**COUNTED, 'VMFILES': 'selftests/upgrade/old_programs.sh build/last-release/old'},
                     needs='build/last-release/stamp')

    def rolling_upgrade(name, args=''):
        return driver(name, f'selftests/upgrade/rolling_upgrade.sh {args}',
                      'rolling_upgrade_guest.sh', {**PARALLEL, 'VMSMP': '1'}, (MAIN,),
                      'build/last-release/writer', limit=1800)

    table = [
        rolling_upgrade('rolling-upgrade'),
        old_programs('new'),
    ] + extended([
        rolling_upgrade('upgrade-and-back', 'back'),
        old_programs('old'),
        as_root('machines-upgrade', 'selftests/packaging/upgrade.sh',
                'deb deps-machines build/last-release/packages/build/deb/build.log',
                limit=7200, realtime=True),
    ])

    commit = Path('selftests/releases.txt').read_text().split()[-1]
    lookup = subprocess.run(f'git --git-dir=.git cat-file -e {commit}', shell=True,
                            capture_output=True, check=False)
    if lookup.returncode == 0:
        return table
    reason = 'the last release is built from the git history, which this tree lacks'
    return [Test(t.name, f"echo '1..0 # SKIP {reason}'", extended=t.extended) for t in table]


@cache
def script_files():
    """The files that any test of selftests/net needs in its guest."""
    return {f for p in net_files() for f in net_test(MAIN, p).env.get('VMFILES', '').split()}


def more_kselftests():
    """`make -C selftests run_tests`, with a test for each thing that the sandbox must provide."""
    names = os.environ.get('TEST_PROGS') or (
        'api_socket test_readme.sh test_python.sh test_intruder.sh test_kit_tutorial.sh '
        'test_nat.sh test_vrf.sh test_look.sh test_kit_job.sh test_kit_disks.sh')
    files = ' '.join([REAL_HOST['VMFILES'], *sorted(script_files())])
    env = {**REAL_HOST, 'VMKERNEL': MAIN, 'VMTIMEOUT': '7200', 'VMPYTHON': '1', 'VMFILES': files,
           'RUN': 'VOLUME_DIV=4 POLL_MS=400 bash /selftests/net/real_host.sh all '
                  f'TEST_PROGS="{names}"'}
    return Test(f'{MAIN}/real-host-more', 'selftests/vm/vmrun.sh',
                f'build/{MAIN}/gsock.ko lib tools selftests', env, extended=True, limit=7300)


def debug_guest(kernel, name, run, limit, files='', check_history=False, volume_div=1, **settings):
    """A guest with a debug kernel. vmrun.sh knows how to emulate these."""
    poll = 2000 if kernel == 'kasan' else 500
    command = 'selftests/vm/vmrun.sh'
    if check_history:
        command += f' && selftests/engine/checker/guest_histories.sh build/checker build/vm/{kernel}-{name}.out'
    files = ' '.join(sorted(script_files() | set(files.split())))
    env = {'VMKERNEL': kernel, 'VMUNLOAD': '0', 'VMTIMEOUT': str(limit), 'VMPYTHON': '1',
           'VMFILES': f'selftests/debug {files}', **settings,
           'RUN': f'export TIMESCALE=5 POLL_MS={poll} VOLUME_DIV={volume_div} CHAOS_KEEP=1; '
                  f'bash /root/debug/guest.sh {run}'}
    needs = f'build/{kernel}/gsock.ko lib tools selftests build/checker'
    if 'test_container.sh' in run:
        needs += ' build/bin/gsock-etcd'
    if kernel == 'kasan':
        needs += ' build/kasan/failsite/failsite.ko build/kasan/sites'
    if 'VMSMP' in settings:
        needs += f' build/{kernel}/int3/stale_int3.ko'
    return Test(f'{kernel}/{name}', command, needs, env, limit=limit + 900,
                realtime=kernel == 'kcsan' or 'VMSMP' in settings)


def random_syscalls():
    """Random system calls under KASAN, for ROUNDS rounds from the seed FIRST."""
    command = (': ${ROUNDS:=8} ${FIRST:=1}; VMTIMEOUT=$((600 + 300 * ROUNDS)) '
               'RUN="$RUN $FIRST $ROUNDS 700" selftests/vm/vmrun.sh')
    env = {'VMKERNEL': 'kasan', 'VMUNLOAD': '0', 'VMSCARCE': '1',
           'VMAPPEND': 'oops=panic panic_on_warn=1', 'VMPROGRAMS': 'fuzz_syscalls gsockctl',
           'VMFILES': 'selftests/debug/guest.sh',
           'RUN': 'TIMESCALE=15 bash guest.sh bash /selftests/net/security/test_random.sh'}
    return Test('kasan/random', command, 'build/kasan/gsock.ko build/bin/fuzz_syscalls lib tools',
                env, limit=13000)


def debug_scripts(kernel, name, scripts, files='', **settings):
    """A guest with a debug kernel, which runs test_NAME.sh for each of the blank-separated names."""
    tests = [s if s.startswith('api_') else f'test_{s}.sh' for s in scripts.split()]
    return debug_guest(kernel, name, ' '.join(['/selftests/net/run.sh'] + tests), 5400, files,
                       check_history='test_chaos.sh' in tests, **settings)


def debug_tests():
    """The sanitizers get the tests that reach each part of the module around the engine.

    The engine and the toolkit have sanitizers in their simulators, at a fraction of the cost.
    The debug kernels have no VRFs.
    """
    # Lockdep slows KASAN down further, so the heavier scripts have it only under KCSAN.
    no_lockdep = 'build/kasan/failsite/nolockdep.ko'
    return [
        debug_scripts('kasan', 'access', 'access container permissions secure keys'),
        debug_scripts('kasan', 'groups', 'groups kit_flow_nested', no_lockdep),
        debug_scripts('kasan', 'locks', 'kit_lock kit_lock_times api_signal'),
        debug_scripts('kasan', 'messages', 'batch autotune syscalls departure loss nodes api_tap'),
        debug_scripts('kasan', 'module',
                      'sysfs trace drops identity wrap mem_fragmented rmmod unload'),
        debug_scripts('kasan', 'socket', 'client dgram query xfer slow_consumer', no_lockdep),
        debug_scripts('kasan', 'bearer', 'bearer', no_lockdep),
        debug_scripts('kasan', 'transport', 'discover failover nat detour tree', no_lockdep),
        debug_scripts('kasan', 'hostile', 'fuzz flood seal outsider hostile quota', no_lockdep),
        debug_scripts('kasan', 'control', 'gsockctl key_rotation module chaos', no_lockdep),
        debug_scripts('kasan', 'races', 'api_socket access_races splice receive_sockets',
                      **PARALLEL),
        # Each allocation of the module fails once.
        debug_guest('kasan', 'fail-alloc',
                    'bash /root/debug/fail_alloc.sh /lib/gsock.ko /root/failsite.ko /root/sites', 3600,
                    'build/kasan/failsite/failsite.ko build/kasan/sites', VMSCARCE='1'),
        random_syscalls(),
        debug_scripts('kcsan', 'socket',
                      'api_socket batch client dgram query xfer slow_consumer kit_lock', volume_div=4),
        debug_scripts('kcsan', 'transport',
                      'bearer nat detour tree seal splice key_rotation receive_sockets', volume_div=4),
        debug_scripts('kcsan', 'control', 'gsockctl sysfs access_races module chaos', volume_div=4),
        # The fuzzer's nodes have a sixth of the usual detection time.
        debug_guest('kcsan', 'random', 'env TIMESCALE=15 /selftests/net/run.sh test_random.sh', 2400),
    ]


def shard_of(test):
    if not test.extended:
        return 1
    for number, pattern in SHARDS.items():
        if re.match(pattern, test.name):
            return number
    raise SystemExit(f'The test {test.name} is in no shard. Add it to SHARDS in suite.py.')


def tests():
    table = last_release_tests() + kernel_tests(MAIN) + [basic_socket_test()]
    table += driver_tests() + lab_tests()
    table.append(smoke_tests(SHIPPED, SMOKE))
    table += [stored_test(p.parent.name) for p in sorted(Path('selftests/stored').glob('*/*.xz'))]
    table += etcd_tests() + etcd_client_tests() + corosync_tests()
    table += go_tests() + rust_tests()
    table += host_tests() + toolkit_tests()
    table[:0] = debian_13_tests(table)
    table.append(guest(MAIN, 'full-volume',
                       'POLL_MS=200 /selftests/net/run.sh test_bearer.sh test_congestion.sh '
                       'test_fuzz.sh test_outsider.sh test_tree.sh test_attack.sh test_client.sh',
                       COUNTED, extended=True))
    table.append(guest(MAIN, 'newest-sqlite',
                       'POLL_MS=400 bash /selftests/net/toolkit/newest_sqlite.sh /root/newest',
                       {**COUNTED, 'VMFILES': 'build/sqlite/newest'},
                       needs='build/sqlite/release build/sqlite/newest/gsock'))
    table.append(more_kselftests())
    recipes = {**COUNTED, 'VMPYTHON': '1', 'VMFILES': f'build/recipe-mutants {METERS}'}
    table.append(guest(MAIN, 'recipes', 'POLL_MS=50 /selftests/net/run.sh recipes.sh meters.sh',
                       recipes, needs=f'recipe-mutants {METERS}'))
    table.append(guest(MAIN, 'meters-long',
                       'METERS_LONG=1 POLL_MS=50 /selftests/net/run.sh meters.sh',
                       recipes, needs=f'recipe-mutants {METERS}', extended=True))
    table.append(guest(MAIN, 'lock-mutants',
                       'POLL_MS=400 bash /selftests/net/toolkit/lock_mutants.sh',
                       {**COUNTED, 'VMFILES': 'build/lock-mutants'},
                       needs='build/lock-mutants/gsock/list '
                             'build/lock-mutants/gsock-experimental/list', extended=True))
    table.append(guest(MAIN, 'vote-mutants',
                       'POLL_MS=400 bash /selftests/net/toolkit/vote_mutants.sh',
                       {**COUNTED, 'VMFILES': 'build/vote-mutants'},
                       needs='build/vote-mutants/list', extended=True))
    success = {**COUNTED, 'VMICOUNT': '0', 'VMFILES': 'tools/packaging'}
    table.append(guest(MAIN, 'success-long',
                       f'ROUNDS={os.environ.get("ROUNDS", 12)} '
                       'bash /selftests/net/success/test_success.sh', success, extended=True))
    table.append(guest(MAIN, 'success-mutants', 'bash /selftests/net/success/success_mutants.sh',
                       {**success, 'VMFILES': 'tools/packaging build/success-mutants/modules'},
                       needs='build/success-mutants/modules/list', extended=True))
    table.append(guest(MAIN, 'outsider-mutants',
                       'POLL_MS=400 bash /selftests/net/security/outsider_mutants.sh',
                       {**COUNTED, 'VMFILES': 'build/mutant-module/gsock.ko'},
                       needs='build/mutant-module/gsock.ko', extended=True))
    table.append(guest(MAIN, 'bpftrace', 'POLL_MS=400 bash /selftests/net/module/bpftrace.sh',
                       {**COUNTED, 'VMFILES': '/usr/bin/bpftrace tools/bpftrace/latency.bt '
                                              'tools/bpftrace/stalls.bt'}, extended=True))
    # With a key, so many nodes form no cluster on their one processor.
    table.append(guest(MAIN, 'widest',
                       'KEYED=0 WIDE_NODES=256 WIDE_HEARTBEAT=7500 POLL_MS=2000 '
                       'bash /selftests/net/cluster/long_wide.sh',
                       {**COUNTED, 'VMICOUNT': '0', 'VMMEM': '4G'}, extended=True))
    table.append(guest(MAIN, 'key-rotation-long',
                       'ROTATIONS=30 POLL_MS=400 bash /selftests/net/security/test_key_rotation.sh',
                       COUNTED, extended=True))
    table.append(guest(MAIN, 'kit-chaos-long',
                       'CHAOS_ROUNDS=4 CHAOS_SEED=$((VMSEED + 1)) POLL_MS=400 '
                       'bash /selftests/net/toolkit/test_kit_chaos.sh',
                       COUNTED, extended=True))
    for kernel in OTHERS:
        table += kernel_dependent_tests(kernel)
    table += extended(smoke_tests(k, ('api_socket', 'test_cluster')) for k in REALTIME_KERNELS)
    table += extended(Test(f'{k}/build', 'true', f'build/{k}/gsock.ko') for k in CONFIGURATIONS)
    table += extended(replace(t, compiles_kernel=True) for t in debug_tests())
    table = [replace(t, shard=shard_of(t)) for t in table]

    if not os.environ.get('PEERS'):
        table = [t for t in table if not re.match(PEER_TESTS, t.name)]

    if LENGTHS & os.environ.keys():
        return [replace(t, limit=0, env={**(t.env or {}), 'VMTIMEOUT': '0'}) for t in table]
    return table
