# SPDX-License-Identifier: GPL-2.0
# Alerting rules for the metrics of "gsockctl metrics" and "gsock store metrics".
# "Alerts" in monitoring.rst has the remedy for each.
groups:
- name: gsock-collection
  rules:
  - alert: GsockModuleNotLoaded
    expr: gsock_up == 0
    for: 2m
    labels: { severity: critical }
    annotations:
      summary: The gsock module on {{ $labels.instance }} is not loaded, or does not reply.
  - alert: GsockMetricsStale
    expr: >
      time() - gsock_metrics_timestamp_seconds > 120
      or time() - gsock_store_metrics_timestamp_seconds > 120
    for: 2m
    labels: { severity: warning }
    annotations:
      summary: Metrics of {{ $labels.instance }} are {{ $value | humanizeDuration }} old.
  - alert: GsockMetricsMissing
    expr: >
      (max_over_time(gsock_up[1h]) unless gsock_up)
      or (max_over_time(gsock_store_serving[1h]) unless gsock_store_serving)
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: Metrics of {{ $labels.instance }} have disappeared.

- name: gsock-cluster
  rules:
  - alert: GsockNodeStopped
    expr: gsock_bearers == 0 and gsock_standalone == 0
    for: 2m
    labels: { severity: critical }
    annotations:
      summary: The node {{ $labels.instance }} has no bearer, so its groups are suspended.
  - alert: GsockNoQuorum
    expr: gsock_quorate == 0 and gsock_bearers > 0
    for: 1m
    labels: { severity: critical }
    annotations:
      summary: The node {{ $labels.instance }} has no quorum, so its groups are suspended.
  - alert: GsockNodeNotDelivering
    expr: gsock_node_state{state="normal"} == 0 and ignoring(state) gsock_quorate == 1
    for: 2m
    labels: { severity: critical }
    annotations:
      summary: The node {{ $labels.instance }} has a quorum, but delivers no messages.
  - alert: GsockSplitBrain
    expr: gsock_split_brain == 1
    for: 1m
    labels: { severity: critical }
    annotations:
      summary: The node {{ $labels.instance }} and a peer are in different views with a quorum.
  - alert: GsockVotesMissing
    expr: gsock_votes_expected - gsock_votes_present > 0 and gsock_quorate == 1
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: The cluster of {{ $labels.instance }} lacks {{ $value }} of its votes.
  - alert: GsockRecordNotStored
    expr: gsock_record_stored == 0
    for: 2m
    labels: { severity: warning }
    annotations:
      summary: The host {{ $labels.instance }} has not stored the cluster record.
  - alert: GsockRecordChangeStuck
    expr: gsock_record_changing == 1 and gsock_quorate == 1
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: A change of the cluster record of {{ $labels.instance }} does not finish.
  - alert: GsockViewFlapping
    expr: sum without(cause) (increase(gsock_nodes_lost_total{cause!="goodbye"}[15m])) > 2.5
    labels: { severity: warning }
    annotations:
      summary: The node {{ $labels.instance }} keeps losing other nodes.
  - alert: GsockDegraded
    expr: gsock_problems > 0
    for: 15m
    labels: { severity: warning }
    annotations:
      summary: gsockctl status on {{ $labels.instance }} reports a problem.

- name: gsock-network
  rules:
  - alert: GsockPeerDown
    expr: gsock_peer_up * gsock_peer_two_way == 0
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: >-
        The path from {{ $labels.instance }} to {{ $labels.peer }} at {{ $labels.address }}
        is down.
  - alert: GsockPeerRelayed
    expr: gsock_peer_relayed == 1
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: >-
        The link between {{ $labels.instance }} and {{ $labels.peer }} has failed, and a
        third node relays their traffic.
  - alert: GsockRoundTripHigh
    expr: >
      gsock_peer_round_trip_seconds
      > ignoring(peer, address) group_left gsock_detection_time_seconds / 10
    for: 10m
    labels: { severity: warning }
    annotations:
      summary: >-
        A round trip from {{ $labels.instance }} to {{ $labels.peer }} takes
        {{ $value | humanizeDuration }}.
  - alert: GsockPeerSlow
    expr: gsock_peer_slow == 1
    for: 1m
    labels: { severity: warning }
    annotations:
      summary: >-
        The replies of {{ $labels.peer }} at {{ $labels.address }} are so late or few that
        {{ $labels.instance }} does not wait for them.
  - alert: GsockPeerLossy
    expr: gsock_peer_probes_lost > 4
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: >-
        The path from {{ $labels.instance }} to {{ $labels.peer }} at {{ $labels.address }}
        loses packets.
  - alert: GsockRetransmissions
    expr: >
      rate(gsock_retransmitted_items_total[5m]) > 1
      > 0.05 * rate(gsock_sent_items_total[5m])
    for: 10m
    labels: { severity: warning }
    annotations:
      summary: The node {{ $labels.instance }} retransmits over 5 % of its items.
  - alert: GsockPacketsRejected
    expr: >
      rate(gsock_rejected_packets_total{reason=~"key|plain|tag|version|malformed|dup_id"}[5m])
      > 0.1
    for: 10m
    labels: { severity: warning }
    annotations:
      summary: The node {{ $labels.instance }} rejects packets ({{ $labels.reason }}).

- name: gsock-groups
  rules:
  - alert: GsockGroupStalled
    expr: gsock_group_stalled == 1
    for: 1m
    labels: { severity: critical }
    annotations:
      summary: A slow consumer blocks the senders of the group {{ $labels.group }}.
  - alert: GsockGroupHeldUp
    expr: rate(gsock_group_blocked_seconds_total[5m]) > 0.5
    for: 10m
    labels: { severity: warning }
    annotations:
      summary: >-
        The senders of {{ $labels.group }} on {{ $labels.instance }} wait for a reader
        {{ $value | humanizePercentage }} of the time.
  - alert: GsockConsumerIdle
    expr: gsock_group_consumer_idle_seconds > 60
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: A member of {{ $labels.group }} on {{ $labels.instance }} does not read.
  - alert: GsockConsumerOverrun
    expr: increase(gsock_slow_consumers_total[15m]) > 0
    labels: { severity: warning }
    annotations:
      summary: A slow consumer on {{ $labels.instance }} was {{ $labels.outcome }}.
  - alert: GsockTransferFailing
    expr: gsock_group_transfer_attempts >= 3
    for: 2m
    labels: { severity: warning }
    annotations:
      summary: A member of {{ $labels.group }} has tried {{ $value }} times to get the state.
  - alert: GsockStateWaiting
    expr: gsock_group_state_waiting == 1
    for: 5m
    labels: { severity: critical }
    annotations:
      summary: The group {{ $labels.group }} waits for a member that has its state.
  - alert: GsockStateConflict
    expr: gsock_group_state_conflict == 1
    for: 1m
    labels: { severity: critical }
    annotations:
      summary: The state of a member of {{ $labels.group }} has diverged.

- name: gsock-stores
  rules:
  - alert: GsockStoreDown
    expr: gsock_store_serving == 0
    for: 1m
    labels: { severity: critical }
    annotations:
      summary: The store {{ $labels.store }} does not serve {{ $labels.instance }}.
  - alert: GsockStoreReplicaMissing
    expr: >
      gsock_store_replica_serving{role="voter"} == 0
      and ignoring(replica, role) gsock_store_serving == 1
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: The replica {{ $labels.replica }} of the store {{ $labels.store }} does not serve.
  - alert: GsockStoreReplicaSlow
    expr: gsock_store_replica_slow_seconds > 120
    labels: { severity: warning }
    annotations:
      summary: >-
        The replica {{ $labels.replica }} of the store {{ $labels.store }} has been slow for
        {{ $value | humanizeDuration }}. Cause: {{ $labels.cause }}.
  - alert: GsockStoreClientSlow
    expr: gsock_store_client_response_seconds > 1
    for: 2m
    labels: { severity: warning }
    annotations:
      summary: >-
        Process {{ $labels.pid }} on {{ $labels.node }} lags {{ $value | humanizeDuration }}
        behind the store {{ $labels.store }}.
  - alert: GsockStoreReplicaDamaged
    expr: gsock_store_replica_damaged == 1
    for: 5m
    labels: { severity: critical }
    annotations:
      summary: The replica {{ $labels.replica }} of the store {{ $labels.store }} is damaged.
  - alert: GsockStoreDamageFound
    expr: >
      gsock_store_replica_damage_timestamp_seconds > 0
      and time() - gsock_store_replica_damage_timestamp_seconds < 86400
    labels: { severity: warning }
    annotations:
      summary: >-
        The replica {{ $labels.replica }} of the store {{ $labels.store }} was found damaged
        within the last day.
  - alert: GsockStoreDiskLow
    expr: gsock_store_available_bytes < 2 * gsock_store_size_bytes
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: >-
        The replica of {{ $labels.store }} on {{ $labels.instance }} has only
        {{ $value | humanize1024 }}B of free space.
  - alert: GsockStoreNearQuota
    expr: gsock_store_data_bytes > 0.9 * gsock_store_quota_bytes
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: >-
        The store {{ $labels.store }} has {{ $value | humanize1024 }}B of data, which is
        close to its quota.
  - alert: GsockStoreFull
    expr: gsock_store_full == 1
    for: 1m
    labels: { severity: critical }
    annotations:
      summary: The store {{ $labels.store }} is full, and rejects writes that add data.
