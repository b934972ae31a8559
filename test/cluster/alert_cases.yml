# For `promtool test rules`. Each alert must fire for the job mq, and not for its healthy twin mq-well.
rule_files: [../../etc/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="mq",instance="a"}', values: 0x90}
      - {series: 'up{job="mq-well",instance="a"}', values: 1x90}
      - {series: 'mq_cluster_quorum_lost{job="mq",instance="a"}', values: 1x90}
      - {series: 'mq_cluster_quorum_lost{job="mq-well",instance="a"}', values: 0x90}
      - {series: 'mq_cluster_leaderless_partitions{job="mq",instance="a"}', values: 2x90}
      - {series: 'mq_cluster_leaderless_partitions{job="mq-well",instance="a"}', values: 0x88 2 0}
      - {series: 'mq_partitions_under_min_isr{job="mq",instance="a"}', values: 1x90}
      - {series: 'mq_partitions_under_min_isr{job="mq-well",instance="a"}', values: 0x90}
      - {series: 'mq_log_directory_offline{job="mq",instance="a"}', values: 1x90}
      - {series: 'mq_log_directory_offline{job="mq-well",instance="a"}', values: 0x90}
      - {series: 'mq_partitions_damaged{job="mq",instance="a"}', values: 1x90}
      - {series: 'mq_partitions_damaged{job="mq-well",instance="a"}', values: 0x90}
      - {series: 'mq_log_directory_full{job="mq",instance="a"}', values: 1x90}
      - {series: 'mq_log_directory_full{job="mq-well",instance="a"}', values: 0x90}
      - {series: 'mq_cluster_unclean_elections_total{job="mq",instance="a"}', values: 0x85 1x4}
      - {series: 'mq_cluster_unclean_elections_total{job="mq-well",instance="a"}', values: 1x90}
      - {series: 'mq_health_problems{job="mq",instance="a"}', values: 1x90}
      - {series: 'mq_health_problems{job="mq-well",instance="a"}', values: 0x85 1x4}
      - {series: 'mq_partitions_under_replicated{job="mq",instance="a"}', values: 3x90}
      - {series: 'mq_partitions_under_replicated{job="mq-well",instance="a"}', values: 0x85 3x4}
      - {series: 'mq_cluster_balance_blocked{job="mq",instance="a"}', values: 0x73 1x16}
      - {series: 'mq_cluster_balance_blocked{job="mq-well",instance="a"}', values: 0x76 1x13}
      - {series: 'mq_cluster_isr_shrinks_total{job="mq",instance="a"}', values: 0+1x90}
      - {series: 'mq_cluster_isr_shrinks_total{job="mq-well",instance="a"}', values: 0x70 500x5 1000x5 1500x7}
      - {series: 'mq_cluster_controller_elections_total{job="mq",instance="a"}', values: 0+1x90}
      - {series: 'mq_cluster_controller_elections_total{job="mq-well",instance="a"}', values: 0x85 3x4}
      - {series: 'mq_log_directory_free_bytes{job="mq",instance="a"}', values: 200-1x90}
      - {series: 'mq_log_directory_free_bytes{job="mq-well",instance="a"}', values: 200x90}
      - {series: 'mq_log_directory_total_bytes{job="mq",instance="a"}', values: 1000x90}
      - {series: 'mq_log_directory_total_bytes{job="mq-well",instance="a"}', values: 1000x90}
      - {series: 'mq_produce_sync_seconds_bucket{job="mq",instance="a",le="0.1"}', values: 0+50x90}
      - {series: 'mq_produce_sync_seconds_bucket{job="mq-well",instance="a",le="0.1"}', values: 0+100x90}
      - {series: 'mq_produce_sync_seconds_bucket{job="mq",instance="a",le="1"}', values: 0+100x90}
      - {series: 'mq_produce_sync_seconds_bucket{job="mq-well",instance="a",le="1"}', values: 0+100x90}
      - {series: 'mq_produce_sync_seconds_bucket{job="mq",instance="a",le="+Inf"}', values: 0+100x90}
      - {series: 'mq_produce_sync_seconds_bucket{job="mq-well",instance="a",le="+Inf"}', values: 0+100x90}
      - {series: 'mq_produce_replication_seconds_bucket{job="mq",instance="a",le="0.1"}', values: 0+50x90}
      - {series: 'mq_produce_replication_seconds_bucket{job="mq-well",instance="a",le="0.1"}', values: 0+100x90}
      - {series: 'mq_produce_replication_seconds_bucket{job="mq",instance="a",le="1"}', values: 0+100x90}
      - {series: 'mq_produce_replication_seconds_bucket{job="mq-well",instance="a",le="1"}', values: 0+100x90}
      - {series: 'mq_produce_replication_seconds_bucket{job="mq",instance="a",le="+Inf"}', values: 0+100x90}
      - {series: 'mq_produce_replication_seconds_bucket{job="mq-well",instance="a",le="+Inf"}', values: 0+100x90}
      - {series: 'mq_group_lag_seconds{job="mq",instance="a",group="g",topic="t"}', values: 700x90}
      - {series: 'mq_group_lag_seconds{job="mq-well",instance="a",group="g",topic="t"}', values: 30x90}
      - {series: 'mq_tier_failing_partitions{job="mq",instance="a"}', values: 1x90}
      - {series: 'mq_tier_failing_partitions{job="mq-well",instance="a"}', values: 0x90}
      - {series: 'mq_link_unknown_lag_partitions{job="mq",instance="a"}', values: 1x90}
      - {series: 'mq_link_unknown_lag_partitions{job="mq-well",instance="a"}', values: 0x85 1x4}
      - {series: 'mq_link_lag_seconds{job="mq",instance="a",topic="t"}', values: 700x90}
      - {series: 'mq_link_lag_seconds{job="mq-well",instance="a",topic="t"}', values: 2x90}
      - {series: 'mq_tls_certificate_expiry_seconds{job="mq",instance="a"}', values: 86400x90}
      - {series: 'mq_tls_certificate_expiry_seconds{job="mq-well",instance="a"}', values: 8640000x90}
      - {series: 'process_open_fds{job="mq",instance="a"}', values: 95x90}
      - {series: 'process_open_fds{job="mq-well",instance="a"}', values: 10x90}
      - {series: 'process_max_fds{job="mq",instance="a"}', values: 100x90}
      - {series: 'process_max_fds{job="mq-well",instance="a"}', values: 100x90}
      - {series: 'mq_build_info{job="mq",instance="a"}', values: 1x90}
      - {series: 'mq_build_info{job="mq-well",instance="a"}', values: 1x90}
      - {series: 'mq_resource_used{job="mq",instance="b",resource="connections"}', values: 760x90}
      - {series: 'mq_resource_used{job="mq-well",instance="b",resource="connections"}', values: 400x90}
      - {series: 'mq_resource_limit{job="mq",instance="b",resource="connections"}', values: 780x90}
      - {series: 'mq_resource_limit{job="mq-well",instance="b",resource="connections"}', values: 780x90}
      - {series: 'mq_resource_severity{job="mq",instance="b",resource="connections"}', values: 2x90}
      - {series: 'mq_resource_severity{job="mq-well",instance="b",resource="connections"}', values: 0x85 1x4}
      - {series: 'mq_connections_refused_total{job="mq",instance="b"}', values: 0+5x90}
      - {series: 'mq_connections_refused_total{job="mq-well",instance="b"}', values: 3x90}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="MqNodeDown",job="mq"}', value: 1}
          - {labels: '{alertname="MqQuorumLost",job="mq"}', value: 1}
          - {labels: '{alertname="MqPartitionsOffline",job="mq"}', value: 1}
          - {labels: '{alertname="MqUnderMinIsr",job="mq"}', value: 1}
          - {labels: '{alertname="MqDiskFailed",job="mq"}', value: 1}
          - {labels: '{alertname="MqRecordsDamaged",job="mq"}', value: 1}
          - {labels: '{alertname="MqDiskFull",job="mq"}', value: 1}
          - {labels: '{alertname="MqUncleanElection",job="mq"}', value: 1}
          - {labels: '{alertname="MqUnhealthy",job="mq"}', value: 1}
          - {labels: '{alertname="MqUnderReplicated",job="mq"}', value: 1}
          - {labels: '{alertname="MqBalanceBlocked",job="mq"}', value: 1}
          - {labels: '{alertname="MqIsrFlapping",job="mq"}', value: 1}
          - {labels: '{alertname="MqControllerFlapping",job="mq"}', value: 1}
          - {labels: '{alertname="MqDiskFilling",job="mq"}', value: 1}
          - {labels: '{alertname="MqSlowDisk",job="mq"}', value: 1}
          - {labels: '{alertname="MqSlowReplication",job="mq"}', value: 1}
          - {labels: '{alertname="MqGroupLagging",job="mq"}', value: 1}
          - {labels: '{alertname="MqTierFailing",job="mq"}', value: 1}
          - {labels: '{alertname="MqLinkStalled",job="mq"}', value: 1}
          - {labels: '{alertname="MqLinkLagging",job="mq"}', value: 1}
          - {labels: '{alertname="MqCertificateExpiring",job="mq"}', value: 1}
          - {labels: '{alertname="MqDescriptorsLow",job="mq"}', value: 2}
          - {labels: '{alertname="MqResourceLow",job="mq"}', value: 1}
          - {labels: '{alertname="MqResourceExhausted",job="mq"}', value: 1}
          - {labels: '{alertname="MqConnectionsRefused",job="mq"}', value: 1}
    alert_rule_test:
      - alertname: MqGroupLagging
        eval_time: 90m
        exp_alerts:
          - exp_labels: {severity: warning, job: mq, group: g, topic: t}
            exp_annotations: {summary: The group g is more than ten minutes behind in t., next: mq group list}
