# Alerts for Respcast, scraped as the job `respcast`. docs/operate/monitoring.md says what to do for each.
# Check: promtool check rules rules.yml; promtool test rules rules.test.yml
groups:
  - name: respcast
    rules:
      - alert: RespcastDown
        expr: up{job="respcast"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is down or cannot be scraped.'
      - alert: RespcastRevocationsNotDurable
        expr: max by (instance, log) (respcast_durable_log_problem) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot write its {{ $labels.log }} log. Revocations are in effect but will not survive a restart.'
      - alert: RespcastRevocationsNearLimit
        expr: respcast_revocations_usage_ratio >= 0.9
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is near its limit of active revocations in the quota {{ $labels.quota }}.'
      - alert: RespcastUpstreamDown
        expr: respcast_backplane_ready == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has lost its upstream connection and cannot exchange messages with it.'
      - alert: RespcastFenced
        expr: respcast_fenced == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is fenced: it has stopped delivering messages because it cannot sync revocations.'
      - alert: RespcastUpstreamUnconfirmed
        expr: respcast_upstream_wanted - respcast_upstream_confirmed > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} unconfirmed upstream subscriptions and receives no messages on those channels.'
      - alert: RespcastGaps
        expr: sum by (instance) (increase(respcast_upstream_gaps_total[10m])) > 3
        labels: { severity: warning }
        annotations:
          summary: 'The upstream links of {{ $labels.instance }} are flapping or overloaded. Subscribers are missing messages and receive gap notifications.'
      - alert: RespcastDeliveryLag
        expr: avg_over_time(respcast_upstream_lag_seconds[2m]) > 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} delivers messages more than a second late.'
      - alert: RespcastControlBehind
        expr: respcast_control_lag_entries > 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has not applied admin commands issued on another gateway.'
      - alert: RespcastEntriesRefused
        expr: sum by (instance, reason) (increase(respcast_control_rejected_total[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} rejected a control log entry: {{ $labels.reason }}.'
      - alert: RespcastConfigurationMismatch
        expr: respcast_control_mismatched_nodes > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has other token keys or settings than another gateway. One of them may still accept an old secret.'
      - alert: RespcastNearlyFull
        expr: sum by (instance) (respcast_connected_clients) > 0.9 * sum by (instance) (respcast_max_clients)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is near maxclients.'
      - alert: RespcastFull
        expr: sum by (instance) (rate(respcast_connections_rejected_total{reason="maxclients"}[5m])) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has reached maxclients and is rejecting connections.'
      - alert: RespcastOpenFiles
        expr: process_open_fds{job="respcast"} > 0.9 * process_max_fds{job="respcast"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is near its open file limit.'
      - alert: RespcastEventLoopSlow
        expr: nodejs_eventloop_lag_p99_seconds{job="respcast"} > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has high event-loop lag. Its CPU core is saturated and messages are delayed.'
      - alert: RespcastSlowConsumers
        expr: rate(respcast_output_limit_disconnections_total[5m]) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is disconnecting slow consumers, which lose messages.'
      - alert: RespcastMessagesTooLarge
        expr: increase(respcast_messages_too_large_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'Messages on {{ $labels.instance }} exceed ws-max-message-out and are not delivered to WebSocket clients.'
      - alert: RespcastTokensRefused
        expr: sum by (instance) (rate(respcast_token_logins_total{result="refused"}[5m])) > 0.5 * sum by (instance) (rate(respcast_token_logins_total[5m]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is rejecting more than half of all token logins.'
      - alert: RespcastOriginsRefused
        expr: rate(respcast_origins_refused_total[5m]) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is rejecting requests from origins that are not allowed.'
      - alert: RespcastInternalErrors
        expr: increase(respcast_internal_errors_total[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: 'A command failed on {{ $labels.instance }} with an internal server error.'
      - alert: RespcastDrainsTooLong
        expr: respcast_draining == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has been draining for more than five minutes.'
      - alert: RespcastHistoryNotRecorded
        expr: respcast_history_heartbeat_age_seconds > 10
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} sees no working history recorder. Followers receive no messages.'
      - alert: RespcastHistoryPaused
        expr: respcast_history_paused == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: 'History is paused at {{ $labels.instance }}: the upstream is reachable, but nothing is recorded. /readyz names the cause.'
      - alert: RespcastHistorySingleRecorder
        expr: respcast_history_recorders == 1 and respcast_cluster_nodes > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} sees only one history recorder among several gateways. If it stops, every follower gets a gap.'
      - alert: RespcastHistoryRecorderLag
        expr: respcast_history_recorder_lag_seconds > 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The history recorder on {{ $labels.instance }} is more than a second behind. Followers receive messages late.'
      - alert: RespcastHistoryRulesDiffer
        expr: respcast_history_rules_differ == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'The history rules of {{ $labels.instance }} are not in effect, because other gateways have different ones.'
      - alert: RespcastHistoryEvictions
        expr: max by (job) (rate(respcast_history_evictions_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'History is at history-max-memory, and channels are being evicted.'
      - alert: RespcastHistoryGaps
        expr: rate(respcast_history_gaps_total[5m]) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Followers on {{ $labels.instance }} keep getting gaps instead of the messages that they missed.'
      - alert: RespcastHookFailing
        expr: sum by (instance, hook) (rate(respcast_hook_messages_total{outcome=~"failed|timeout"}[2m])) > 0.05 * sum by (instance, hook) (rate(respcast_hook_messages_total{outcome!="overloaded"}[2m]))
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'More than 5% of the calls to the publish hook {{ $labels.hook }} on {{ $labels.instance }} fail or time out. Those messages are not published.'
      - alert: RespcastHookOverloaded
        expr: sum by (instance, hook) (rate(respcast_hook_messages_total{outcome="overloaded"}[2m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The publish hook {{ $labels.hook }} on {{ $labels.instance }} cannot keep up, and messages get TRYAGAIN without a call.'
      - alert: RespcastPublishIdsEvicted
        expr: rate(respcast_publish_ids_evicted_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} evicts publish ids before their window ends, so a late retry can deliver a message twice.'
      - alert: RespcastOutboxHeld
        expr: respcast_outbox_held == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot relay its outbox. Messages and revocations wait in the database.'
      - alert: RespcastOutboxLate
        expr: respcast_outbox_oldest_seconds >= 30
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'The oldest call in the outbox of {{ $labels.instance }} has waited for {{ $value | humanizeDuration }}.'
      - alert: RespcastOutboxErrors
        expr: increase(respcast_outbox_errors_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'The outbox of {{ $labels.instance }} has errors of the kind {{ $labels.kind }}.'
