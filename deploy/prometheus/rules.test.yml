# Runs by promtool test rules: for each alert the figures that raise it, and a day on which none is raised.
rule_files: [rules.yml]
evaluation_interval: 15s
tests:
  - interval: 1m
    input_series:
      - series: 'up{job="respcast", instance="a:8081"}'
        values: '0x30'
    alert_rule_test:
      - alertname: RespcastDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'critical' }
            exp_annotations:
              summary: 'a:8081 is down or cannot be scraped.'
  - interval: 1m
    input_series:
      - series: 'respcast_durable_log_problem{job="respcast", instance="a:8081", log="audit"}'
        values: '1x30'
    alert_rule_test:
      - alertname: RespcastRevocationsNotDurable
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'a:8081', log: 'audit', severity: 'critical' }
            exp_annotations:
              summary: 'a:8081 cannot write its audit log. Revocations are in effect but will not survive a restart.'
  - interval: 1m
    input_series:
      - series: 'respcast_revocations_usage_ratio{instance="a:8081", quota="routine"}'
        values: '0.9x30'
      - series: 'respcast_revocations_usage_ratio{instance="a:8081", quota="bans"}'
        values: '0.8x30'
    alert_rule_test:
      - alertname: RespcastRevocationsNearLimit
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'a:8081', quota: 'routine', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 is near its limit of active revocations in the quota routine.'
  - interval: 1m
    input_series:
      - series: 'respcast_backplane_ready{job="respcast", instance="a:8081"}'
        values: '0x30'
    alert_rule_test:
      - alertname: RespcastUpstreamDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'critical' }
            exp_annotations:
              summary: 'a:8081 has lost its upstream connection and cannot exchange messages with it.'
  - interval: 1m
    input_series:
      - series: 'respcast_fenced{job="respcast", instance="a:8081"}'
        values: '1x30'
    alert_rule_test:
      - alertname: RespcastFenced
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'critical' }
            exp_annotations:
              summary: 'a:8081 is fenced: it has stopped delivering messages because it cannot sync revocations.'
  - interval: 1m
    input_series:
      - series: 'respcast_upstream_wanted{job="respcast", instance="a:8081"}'
        values: '7x30'
      - series: 'respcast_upstream_confirmed{job="respcast", instance="a:8081"}'
        values: '4x30'
    alert_rule_test:
      - alertname: RespcastUpstreamUnconfirmed
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 has 3 unconfirmed upstream subscriptions and receives no messages on those channels.'
  - interval: 1m
    input_series:
      - series: 'respcast_upstream_gaps_total{job="respcast", instance="a:8081", cause="closed"}'
        values: '0+1x30'
    alert_rule_test:
      - alertname: RespcastGaps
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'The upstream links of a:8081 are flapping or overloaded. Subscribers are missing messages and receive gap notifications.'
  - interval: 1m
    input_series:
      - series: 'respcast_upstream_lag_seconds{job="respcast", instance="a:8081"}'
        values: '2x30'
      - series: 'respcast_upstream_lag_seconds{job="respcast", instance="b:8081"}'
        values: '0.2x30'
    alert_rule_test:
      - alertname: RespcastDeliveryLag
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 delivers messages more than a second late.'
  - interval: 1m
    input_series:
      - series: 'respcast_control_lag_entries{job="respcast", instance="a:8081"}'
        values: '1x30'
    alert_rule_test:
      - alertname: RespcastControlBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 has not applied admin commands issued on another gateway.'
  - interval: 1m
    input_series:
      - series: 'respcast_control_rejected_total{job="respcast", instance="a:8081", reason="forged"}'
        values: '0x15 1x15'
    alert_rule_test:
      - alertname: RespcastEntriesRefused
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'a:8081', reason: 'forged', severity: 'critical' }
            exp_annotations:
              summary: 'a:8081 rejected a control log entry: forged.'
  - interval: 1m
    input_series:
      - series: 'respcast_control_mismatched_nodes{job="respcast", instance="a:8081"}'
        values: '1x30'
    alert_rule_test:
      - alertname: RespcastConfigurationMismatch
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 has other token keys or settings than another gateway. One of them may still accept an old secret.'
  - interval: 1m
    input_series:
      - series: 'respcast_connected_clients{job="respcast", instance="a:8081", transport="websocket", listener="public"}'
        values: '600x30'
      - series: 'respcast_connected_clients{job="respcast", instance="a:8081", transport="tcp", listener="resp"}'
        values: '350x30'
      - series: 'respcast_max_clients{job="respcast", instance="a:8081"}'
        values: '1000x30'
    alert_rule_test:
      - alertname: RespcastNearlyFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 is near maxclients.'
  - interval: 1m
    input_series:
      - series: 'respcast_connections_rejected_total{job="respcast", instance="a:8081", reason="maxclients"}'
        values: '0+10x30'
    alert_rule_test:
      - alertname: RespcastFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'a:8081', severity: 'critical' }
            exp_annotations:
              summary: 'a:8081 has reached maxclients and is rejecting connections.'
  - interval: 1m
    input_series:
      - series: 'process_open_fds{job="respcast", instance="a:8081"}'
        values: '950x30'
      - series: 'process_max_fds{job="respcast", instance="a:8081"}'
        values: '1000x30'
    alert_rule_test:
      - alertname: RespcastOpenFiles
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 is near its open file limit.'
  - interval: 1m
    input_series:
      - series: 'nodejs_eventloop_lag_p99_seconds{job="respcast", instance="a:8081"}'
        values: '0.2x30'
    alert_rule_test:
      - alertname: RespcastEventLoopSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 has high event-loop lag. Its CPU core is saturated and messages are delayed.'
  - interval: 1m
    input_series:
      - series: 'respcast_output_limit_disconnections_total{job="respcast", instance="a:8081"}'
        values: '0+120x30'
    alert_rule_test:
      - alertname: RespcastSlowConsumers
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 is disconnecting slow consumers, which lose messages.'
  - interval: 1m
    input_series:
      - series: 'respcast_messages_too_large_total{job="respcast", instance="a:8081"}'
        values: '0x15 1x15'
    alert_rule_test:
      - alertname: RespcastMessagesTooLarge
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'Messages on a:8081 exceed ws-max-message-out and are not delivered to WebSocket clients.'
  - interval: 1m
    input_series:
      - series: 'respcast_token_logins_total{job="respcast", instance="a:8081", result="refused"}'
        values: '0+60x30'
      - series: 'respcast_token_logins_total{job="respcast", instance="a:8081", result="accepted"}'
        values: '0+30x30'
    alert_rule_test:
      - alertname: RespcastTokensRefused
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 is rejecting more than half of all token logins.'
  - interval: 1m
    input_series:
      - series: 'respcast_origins_refused_total{job="respcast", instance="a:8081"}'
        values: '0+120x30'
    alert_rule_test:
      - alertname: RespcastOriginsRefused
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 is rejecting requests from origins that are not allowed.'
  - interval: 1m
    input_series:
      - series: 'respcast_internal_errors_total{job="respcast", instance="a:8081"}'
        values: '0x15 1x15'
    alert_rule_test:
      - alertname: RespcastInternalErrors
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'critical' }
            exp_annotations:
              summary: 'A command failed on a:8081 with an internal server error.'
  - interval: 1m
    input_series:
      - series: 'respcast_draining{job="respcast", instance="a:8081"}'
        values: '1x30'
    alert_rule_test:
      - alertname: RespcastDrainsTooLong
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 has been draining for more than five minutes.'
  - interval: 1m
    input_series:
      - series: 'respcast_history_heartbeat_age_seconds{job="respcast", instance="a:8081"}'
        values: '0+60x30'
    alert_rule_test:
      - alertname: RespcastHistoryNotRecorded
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'critical' }
            exp_annotations:
              summary: 'a:8081 sees no working history recorder. Followers receive no messages.'
  - interval: 1m
    input_series:
      - series: 'respcast_history_paused{job="respcast", instance="a:8081"}'
        values: '1x30'
      - series: 'respcast_history_paused{job="respcast", instance="b:8081"}'
        values: '0x30'
    alert_rule_test:
      - alertname: RespcastHistoryPaused
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'critical' }
            exp_annotations:
              summary: 'History is paused at a:8081: the upstream is reachable, but nothing is recorded. /readyz names the cause.'
  - interval: 1m
    input_series:
      - series: 'respcast_history_recorders{job="respcast", instance="a:8081"}'
        values: '1x30'
      - series: 'respcast_cluster_nodes{job="respcast", instance="a:8081"}'
        values: '2x30'
    alert_rule_test:
      - alertname: RespcastHistorySingleRecorder
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 sees only one history recorder among several gateways. If it stops, every follower gets a gap.'
  - interval: 1m
    input_series:
      - series: 'respcast_history_recorder_lag_seconds{job="respcast", instance="a:8081"}'
        values: '5x30'
    alert_rule_test:
      - alertname: RespcastHistoryRecorderLag
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'The history recorder on a:8081 is more than a second behind. Followers receive messages late.'
  - interval: 1m
    input_series:
      - series: 'respcast_history_rules_differ{job="respcast", instance="a:8081"}'
        values: '1x60'
    alert_rule_test:
      - alertname: RespcastHistoryRulesDiffer
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'The history rules of a:8081 are not in effect, because other gateways have different ones.'
  - interval: 1m
    input_series:
      - series: 'respcast_history_evictions_total{job="respcast", instance="a:8081"}'
        values: '0+60x30'
    alert_rule_test:
      - alertname: RespcastHistoryEvictions
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', severity: 'warning' }
            exp_annotations:
              summary: 'History is at history-max-memory, and channels are being evicted.'
  - interval: 1m
    input_series:
      - series: 'respcast_history_gaps_total{job="respcast", instance="a:8081"}'
        values: '0+120x30'
    alert_rule_test:
      - alertname: RespcastHistoryGaps
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'Followers on a:8081 keep getting gaps instead of the messages that they missed.'
  - interval: 1m
    input_series:
      - series: 'respcast_hook_messages_total{job="respcast", instance="a:8081", hook="room:*", outcome="passed"}'
        values: '0+100x30'
      - series: 'respcast_hook_messages_total{job="respcast", instance="a:8081", hook="room:*", outcome="failed"}'
        values: '0+4x30'
      - series: 'respcast_hook_messages_total{job="respcast", instance="a:8081", hook="room:*", outcome="timeout"}'
        values: '0+4x30'
      - series: 'respcast_hook_messages_total{job="respcast", instance="a:8081", hook="news", outcome="passed"}'
        values: '0+9000x30'
    alert_rule_test:
      - alertname: RespcastHookFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'a:8081', hook: 'room:*', severity: 'critical' }
            exp_annotations:
              summary: 'More than 5% of the calls to the publish hook room:* on a:8081 fail or time out. Those messages are not published.'
  - interval: 1m
    input_series:
      - series: 'respcast_hook_messages_total{job="respcast", instance="a:8081", hook="room:*", outcome="overloaded"}'
        values: '0+10x30'
    alert_rule_test:
      - alertname: RespcastHookOverloaded
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'a:8081', hook: 'room:*', severity: 'warning' }
            exp_annotations:
              summary: 'The publish hook room:* on a:8081 cannot keep up, and messages get TRYAGAIN without a call.'
  - interval: 1m
    input_series:
      - series: 'respcast_publish_ids_evicted_total{job="respcast", instance="a:8081"}'
        values: '0+10x30'
    alert_rule_test:
      - alertname: RespcastPublishIdsEvicted
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: 'respcast', instance: 'a:8081', severity: 'warning' }
            exp_annotations:
              summary: 'a:8081 evicts publish ids before their window ends, so a late retry can deliver a message twice.'
  - interval: 1m
    input_series:
      - series: 'respcast_outbox_held{instance="a:8081"}'
        values: '1x30'
      - series: 'respcast_outbox_oldest_seconds{instance="a:8081"}'
        values: '45x30'
      - series: 'respcast_outbox_errors_total{instance="a:8081", kind="set_aside"}'
        values: '0x15 1x15'
    alert_rule_test:
      - alertname: RespcastOutboxHeld
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'a:8081', severity: 'critical' }
            exp_annotations:
              summary: 'a:8081 cannot relay its outbox. Messages and revocations wait in the database.'
      - alertname: RespcastOutboxLate
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'a:8081', severity: 'critical' }
            exp_annotations:
              summary: 'The oldest call in the outbox of a:8081 has waited for 45s.'
      - alertname: RespcastOutboxErrors
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'a:8081', kind: 'set_aside', severity: 'warning' }
            exp_annotations:
              summary: 'The outbox of a:8081 has errors of the kind set_aside.'
  - interval: 1m
    input_series:
      - series: 'up{job="respcast", instance="a:8081"}'
        values: '1x30'
      - series: 'respcast_durable_log_problem{job="respcast", instance="a:8081", log="audit"}'
        values: '0x30'
      - series: 'respcast_backplane_ready{job="respcast", instance="a:8081"}'
        values: '1x30'
      - series: 'respcast_fenced{job="respcast", instance="a:8081"}'
        values: '0x30'
      - series: 'respcast_upstream_wanted{job="respcast", instance="a:8081"}'
        values: '7x30'
      - series: 'respcast_upstream_confirmed{job="respcast", instance="a:8081"}'
        values: '7x30'
      - series: 'respcast_upstream_gaps_total{job="respcast", instance="a:8081", cause="closed"}'
        values: '0x15 1x15'
      - series: 'respcast_control_lag_entries{job="respcast", instance="a:8081"}'
        values: '0x30'
      - series: 'respcast_control_rejected_total{job="respcast", instance="a:8081", reason="forged"}'
        values: '0x30'
      - series: 'respcast_connected_clients{job="respcast", instance="a:8081", transport="tcp", listener="resp"}'
        values: '800x30'
      - series: 'respcast_max_clients{job="respcast", instance="a:8081"}'
        values: '1000x30'
      - series: 'respcast_connections_rejected_total{job="respcast", instance="a:8081", reason="maxclients"}'
        values: '3x30'
      - series: 'process_open_fds{job="respcast", instance="a:8081"}'
        values: '500x30'
      - series: 'process_max_fds{job="respcast", instance="a:8081"}'
        values: '1000x30'
      - series: 'nodejs_eventloop_lag_p99_seconds{job="respcast", instance="a:8081"}'
        values: '0.02x30'
      - series: 'respcast_output_limit_disconnections_total{job="respcast", instance="a:8081"}'
        values: '0+1x30'
      - series: 'respcast_messages_too_large_total{job="respcast", instance="a:8081"}'
        values: '0x30'
      - series: 'respcast_token_logins_total{job="respcast", instance="a:8081", result="refused"}'
        values: '0+1x30'
      - series: 'respcast_token_logins_total{job="respcast", instance="a:8081", result="accepted"}'
        values: '0+30x30'
      - series: 'respcast_origins_refused_total{job="respcast", instance="a:8081"}'
        values: '0+1x30'
      - series: 'respcast_internal_errors_total{job="respcast", instance="a:8081"}'
        values: '0x30'
      - series: 'respcast_draining{job="respcast", instance="a:8081"}'
        values: '0x10 1x2 0x18'
      - series: 'respcast_history_heartbeat_age_seconds{job="respcast", instance="a:8081"}'
        values: '1x30'
      - series: 'respcast_history_recorders{job="respcast", instance="a:8081"}'
        values: '1x30'
      - series: 'respcast_cluster_nodes{job="respcast", instance="a:8081"}'
        values: '1x30'
      - series: 'respcast_history_recorder_lag_seconds{job="respcast", instance="a:8081"}'
        values: '0.02x30'
      - series: 'respcast_history_rules_differ{job="respcast", instance="a:8081"}'
        values: '0x10 1x15 0x5'
      - series: 'respcast_control_mismatched_nodes{job="respcast", instance="a:8081"}'
        values: '0x15 1x5 0x10'
      - series: 'respcast_history_evictions_total{job="respcast", instance="a:8081"}'
        values: '0x10 5x20'
      - series: 'respcast_history_gaps_total{job="respcast", instance="a:8081"}'
        values: '0x15 5000x15'
      - series: 'respcast_hook_messages_total{job="respcast", instance="a:8081", hook="room:*", outcome="passed"}'
        values: '0+100x30'
      - series: 'respcast_hook_messages_total{job="respcast", instance="a:8081", hook="room:*", outcome="rejected"}'
        values: '0+100x30'
      - series: 'respcast_hook_messages_total{job="respcast", instance="a:8081", hook="room:*", outcome="failed"}'
        values: '0+1x30'
      - series: 'respcast_hook_messages_total{job="respcast", instance="a:8081", hook="room:*", outcome="overloaded"}'
        values: '0x17 50x12'
      - series: 'respcast_publish_ids_evicted_total{job="respcast", instance="a:8081"}'
        values: '0x15 500x15'
      - series: 'respcast_outbox_held{job="respcast", instance="a:8081"}'
        values: '0x30'
      - series: 'respcast_outbox_oldest_seconds{job="respcast", instance="a:8081"}'
        values: '0.05x30'
      - series: 'respcast_outbox_errors_total{job="respcast", instance="a:8081", kind="split"}'
        values: '1x30'
    alert_rule_test:
      - { alertname: RespcastDown, eval_time: 20m }
      - { alertname: RespcastRevocationsNotDurable, eval_time: 20m }
      - { alertname: RespcastRevocationsNearLimit, eval_time: 20m }
      - { alertname: RespcastUpstreamDown, eval_time: 20m }
      - { alertname: RespcastFenced, eval_time: 20m }
      - { alertname: RespcastUpstreamUnconfirmed, eval_time: 20m }
      - { alertname: RespcastGaps, eval_time: 20m }
      - { alertname: RespcastDeliveryLag, eval_time: 20m }
      - { alertname: RespcastControlBehind, eval_time: 20m }
      - { alertname: RespcastEntriesRefused, eval_time: 20m }
      - { alertname: RespcastConfigurationMismatch, eval_time: 20m }
      - { alertname: RespcastNearlyFull, eval_time: 20m }
      - { alertname: RespcastFull, eval_time: 20m }
      - { alertname: RespcastOpenFiles, eval_time: 20m }
      - { alertname: RespcastEventLoopSlow, eval_time: 20m }
      - { alertname: RespcastSlowConsumers, eval_time: 20m }
      - { alertname: RespcastMessagesTooLarge, eval_time: 20m }
      - { alertname: RespcastTokensRefused, eval_time: 20m }
      - { alertname: RespcastOriginsRefused, eval_time: 20m }
      - { alertname: RespcastInternalErrors, eval_time: 20m }
      - { alertname: RespcastDrainsTooLong, eval_time: 20m }
      - { alertname: RespcastHistoryNotRecorded, eval_time: 20m }
      - { alertname: RespcastHistoryPaused, eval_time: 20m }
      - { alertname: RespcastHistorySingleRecorder, eval_time: 20m }
      - { alertname: RespcastHistoryRecorderLag, eval_time: 20m }
      - { alertname: RespcastHistoryRulesDiffer, eval_time: 20m }
      - { alertname: RespcastHistoryEvictions, eval_time: 20m }
      - { alertname: RespcastHistoryGaps, eval_time: 20m }
      - { alertname: RespcastHookFailing, eval_time: 20m }
      - { alertname: RespcastHookOverloaded, eval_time: 20m }
      - { alertname: RespcastPublishIdsEvicted, eval_time: 20m }
      - { alertname: RespcastOutboxHeld, eval_time: 20m }
      - { alertname: RespcastOutboxLate, eval_time: 20m }
      - { alertname: RespcastOutboxErrors, eval_time: 20m }
