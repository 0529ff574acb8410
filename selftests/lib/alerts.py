#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""alerts.py PROMTOOL ARCHIVE: checks the alerting rules, and the metrics of net/gsockctl/metrics.sh.

Run it from the top directory. Prints TAP.
"""
import json
import re
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

RULES = Path('tools/packaging/alerts.yml').resolve()
GUIDE = Path('tools/docs/monitoring.rst').read_text()
ALERTS = re.findall(r'- alert: Gsock(\w+)', RULES.read_text())
MINUTES = 20
STEP = '0x9 1x10'

# For each alert: series that fire it and no other, then changes that each silence it.
# A value is a constant, +N for a counter that grows by N a minute, or promtool's notation.
CASES = [
    ('ModuleNotLoaded', {'up': 0}, {'up': 1}, {'up': '1x18 0 0'}),
    ('MetricsStale', {'metrics_timestamp_seconds': 60}, {'metrics_timestamp_seconds': '+60'}),
    ('MetricsStale', {'store_metrics_timestamp_seconds{store="s"}': 60},
     {'store_metrics_timestamp_seconds{store="s"}': '+60'}),
    ('MetricsMissing', {'up': '1x5 stale'}, {'up': '1x17 stale'}),
    ('MetricsMissing', {'store_serving{store="s"}': '1x5 stale'}, {'store_serving{store="s"}': 1}),
    ('NodeStopped', {'bearers': 0, 'standalone': 0, 'quorate': 0}, {'standalone': 1},
     {'bearers': 1}),
    ('NoQuorum', {'quorate': 0, 'bearers': 1}, {'quorate': 1}, {'quorate': '1x19 0'}),
    ('NodeNotDelivering', {'node_state{state="normal"}': 0, 'quorate': 1}, {'quorate': 0},
     {'node_state{state="normal"}': 1, 'node_state{state="changing"}': 0}),
    ('SplitBrain', {'split_brain': 1}, {'split_brain': 0}),
    ('VotesMissing', {'votes_expected': 3, 'votes_present': 2, 'quorate': 1},
     {'votes_present': 3}, {'votes_expected': 0}, {'quorate': 0}),
    ('RecordNotStored', {'record_stored': 0}, {'record_stored': 1}, {'record_stored': '1x18 0 0'}),
    ('RecordChangeStuck', {'record_changing': 1, 'quorate': 1}, {'quorate': 0},
     {'record_changing': '0x17 1 1 1'}),
    ('ViewFlapping', {'nodes_lost_total{cause="timeout"}': '0x9 1 2x9',
                      'nodes_lost_total{cause="link"}': STEP},
     {'nodes_lost_total{cause="link"}': 0, 'nodes_lost_total{cause="goodbye"}': '+1'}),
    ('Degraded', {'problems': 1}, {'problems': STEP}),
    ('PeerDown', {'peer_up{peer="b"}': 1, 'peer_two_way{peer="b"}': 0},
     {'peer_two_way{peer="b"}': 1}),
    ('PeerRelayed', {'peer_relayed{peer="b"}': 1}, {'peer_relayed{peer="b"}': '0x17 1 1 1'}),
    ('RoundTripHigh', {'peer_round_trip_seconds{peer="b",address="x"}': 0.2,
                       'peer_round_trip_seconds{peer="c",address="y"}': 0.001,
                       'detection_time_seconds': 1.2}, {'detection_time_seconds': 3}),
    ('PeerSlow', {'peer_slow{peer="b"}': 1}, {'peer_slow{peer="b"}': '0x19 1'}),
    ('PeerLossy', {'peer_probes_lost{peer="b",address="x"}': 8},
     {'peer_probes_lost{peer="b",address="x"}': 2},
     {'peer_probes_lost{peer="b",address="x"}': '0x18 8 8'}),
    ('Retransmissions', {'retransmitted_items_total': '+600', 'sent_items_total': '+6000'},
     {'sent_items_total': '+60000'},
     {'retransmitted_items_total': '+6', 'sent_items_total': '+6'}),
    ('PacketsRejected', {'rejected_packets_total{reason="key"}': '+60'},
     {'rejected_packets_total{reason="key"}': STEP,
      'rejected_packets_total{reason="epoch"}': '+60'}),
    ('GroupStalled', {'group_stalled{group="g"}': 1}, {'group_stalled{group="g"}': '0x19 1'}),
    ('GroupHeldUp', {'group_blocked_seconds_total{group="g"}': '+50'},
     {'group_blocked_seconds_total{group="g"}': '+10'}),
    ('ConsumerIdle', {'group_consumer_idle_seconds{group="g"}': '+60'},
     {'group_consumer_idle_seconds{group="g"}': 30}),
    ('ConsumerOverrun', {'slow_consumers_total{outcome="evicted"}': STEP},
     {'slow_consumers_total{outcome="evicted"}': 1}),
    ('TransferFailing', {'group_transfer_attempts{group="g"}': 3},
     {'group_transfer_attempts{group="g"}': 2}),
    ('StateWaiting', {'group_state_waiting{group="g"}': 1}, {'group_state_waiting{group="g"}': 0}),
    ('StateConflict', {'group_state_conflict{group="g"}': 1},
     {'group_state_conflict{group="g"}': 0}),
    ('StoreDown', {'store_serving{store="s"}': 0}, {'store_serving{store="s"}': 1}),
    ('StoreReplicaMissing', {'store_replica_serving{store="s",replica="a",role="voter"}': 0,
                             'store_serving{store="s"}': 1},
     {'store_replica_serving{store="s",replica="a",role="voter"}': 1,
      'store_replica_serving{store="s",replica="b",role="spare"}': 0},
     {'store_serving{store="s"}': 0}),
    *[('StoreReplicaSlow', {series: '+60'}, {series: 30})
      for cause in ('disk', 'link', 'processor', 'process', 'silent')
      for series in [f'store_replica_slow_seconds{{store="s",replica="a",cause="{cause}"}}']],
    ('StoreClientSlow', {'store_client_response_seconds{store="s",node="n",pid="7"}': 3},
     {'store_client_response_seconds{store="s",node="n",pid="7"}': 0.3},
     {'store_client_response_seconds{store="s",node="n",pid="7"}': '0x18 3 3'}),
    ('StoreReplicaDamaged', {'store_replica_damaged{store="s",replica="a"}': 1},
     {'store_replica_damaged{store="s",replica="a"}': 0}),
    ('StoreDamageFound', {'store_replica_damage_timestamp_seconds{store="s",replica="a"}': 1},
     {'store_replica_damage_timestamp_seconds{store="s",replica="a"}': 0}),
    ('StoreDiskLow', {'store_available_bytes{store="s"}': 15, 'store_size_bytes{store="s"}': 10},
     {'store_available_bytes{store="s"}': 25}),
    ('StoreNearQuota', {'store_data_bytes{store="s"}': 95, 'store_quota_bytes{store="s"}': 100},
     {'store_data_bytes{store="s"}': 85}),
    ('StoreFull', {'store_full{store="s"}': 1}, {'store_full{store="s"}': 0}),
]

# The alerts that fire if the guest's metrics stay as they are.
GUEST = {
    'healthy': '', 'stalled': 'GroupStalled Degraded',
    'degraded': 'VotesMissing PeerDown Degraded', 'minority': 'NoQuorum PeerDown Degraded',
    'stopped': 'NodeStopped Degraded', 'unloaded': 'ModuleNotLoaded', 'store-healthy': '',
    'store-degraded': 'StoreReplicaMissing', 'store-down': 'StoreDown',
    'store-slow-client': 'StoreClientSlow',
}
results = []


def check(name, passed, details=''):
    results.append(bool(passed))
    if not passed:
        print(re.sub('(?m)^', '# ', str(details)[:2000]))
    print('ok' if passed else 'not ok', len(results), '-', name)


def promtool(name, *arguments, text=''):
    result = subprocess.run([sys.argv[1], *arguments], input=text, capture_output=True, text=True)
    check(name, result.returncode == 0, result.stdout + result.stderr)


def notation(value):
    text = str(value)
    return text if ' ' in text else f'0{text}x{MINUTES}' if text[0] == '+' else f'{text}+0x{MINUTES}'


def scenario(series, firing, among='.*'):
    """A test for promtool: of the alerts that match a pattern, exactly these fire."""
    return {
        'name': f'{among}: {firing}', 'interval': '1m',
        'input_series': [{'series': f'gsock_{name}', 'values': notation(value)}
                         for name, value in series.items()],
        'promql_expr_test': [{
            'expr': f'group by(alertname) (ALERTS{{alertstate="firing",alertname=~"Gsock{among}"}})',
            'eval_time': f'{MINUTES}m',
            'exp_samples': [{'labels': f'{{alertname="Gsock{name}"}}', 'value': 1}
                            for name in firing]}]}


def test_rules(name, tests):
    with tempfile.NamedTemporaryFile('w') as file:
        json.dump({'rule_files': [str(RULES)], 'evaluation_interval': '1m', 'tests': tests}, file)
        file.flush()
        promtool(name, 'test', 'rules', file.name)


def check_rules():
    promtool('promtool accepts the rules', 'check', 'rules', '--lint-fatal', RULES)
    check('each alert has a test', set(ALERTS) == {case[0] for case in CASES})
    test_rules(f'each of the {len(ALERTS)} alerts fires, and alone',
               [scenario(series, [name]) for name, series, *_ in CASES])
    test_rules('none fires if a part of its condition is missing',
               [scenario(series | change, [], name)
                for name, series, *changes in CASES for change in changes])
    explained = re.findall(r'(?m)^``Gsock(\w+)``\n  \S', GUIDE)
    check('the guide explains exactly these alerts', explained == ALERTS,
          set(explained) ^ set(ALERTS))


def check_metrics(files):
    check('the guest has exported all its metrics', set(files) == set(GUEST), set(files))
    for name, text in files.items():
        promtool(f'{name}: promtool accepts the metrics', 'check', 'metrics', text=text)
        samples = re.findall(r'(?m)^gsock_(\S+) (\S+)$', text)
        series = {s: '+60' if 'metrics_timestamp' in s else value for s, value in samples}
        check(f'{name}: no series occurs twice', len(series) == len(samples))
        test_rules(f'{name}: the alerts are: {GUEST[name] or "none"}',
                   [scenario(series, GUEST[name].split())])
    lines = ''.join(files.values())
    exported = set(re.findall(r'(?m)^(?:# TYPE )?(gsock_\w+)', lines))
    missing = set(re.findall(r'gsock_\w+', RULES.read_text()))
    missing -= set(re.findall(r'(?m)^gsock_\w+', lines))
    missing |= {f'{label}="{value}"'
                for label, values in re.findall(r'(\w+)(?:=|!=|=~)"(.*?)"', RULES.read_text())
                for value in values.split('|') if f'{label}="{value}"' not in lines}
    check('each metric and label value that a rule uses exists', not missing, missing)
    section = re.search(r'(?s)\nMonitoring\n=+\n(.*?)\nAlerts\n=', GUIDE)[1]
    missing = set(re.findall(r'``(gsock_\w+)``', section)) - exported
    check('so does each metric that the guide names', not missing, missing)


check_rules()
with tarfile.open(sys.argv[2]) as archive:
    check_metrics({Path(m.name).stem: archive.extractfile(m).read().decode() for m in archive})
print(f'1..{len(results)}')
sys.exit(not all(results))
