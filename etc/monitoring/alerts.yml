# Prometheus alert rules for mq. mq-monitoring(7) describes them.
# They take each scrape job as one cluster. Only MqNodeDown needs its name: it must be mq, or begin with mq-.
groups:
  - name: mq
    rules:
      - alert: MqNodeDown
        expr: up{job=~"mq|mq-.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer scrapes."
          next: mq doctor

      - alert: MqQuorumLost
        expr: max by (job) (mq_cluster_quorum_lost) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A node has no active controller, so it cannot follow elections or change topics.
          next: mq cluster quorum

      - alert: MqPartitionsOffline
        expr: max by (job) (mq_cluster_leaderless_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader."
          next: mq cluster health

      - alert: MqUnderMinIsr
        expr: sum by (job) (mq_partitions_under_min_isr) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions refuse acks=all because too few replicas are in sync."
          next: mq cluster health

      - alert: MqDiskFailed
        expr: mq_log_directory_offline > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.directory }} on {{ $labels.instance }} has failed, hangs or is missing."
          next: mq doctor

      - alert: MqRecordsDamaged
        expr: mq_partitions_damaged > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has damaged records that no other replica has repaired."
          next: mq doctor

      - alert: MqDiskFull
        expr: mq_log_directory_full > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes because its disk is full."
          next: mq broker disks

      - alert: MqUncleanElection
        expr: max by (job) (increase(mq_cluster_unclean_elections_total[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: An unclean election may have lost acknowledged records.
          next: mq cluster events --kind unclean

      # For the conditions of mq-causes(7) that have no rule of their own.
      - alert: MqUnhealthy
        expr: max by (job) (mq_health_problems) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A node has reported a problem for ten minutes.
          next: mq doctor

      - alert: MqUnderReplicated
        expr: sum by (job) (mq_partitions_under_replicated) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions have replicas outside the ISR."
          next: mq cluster events --kind isr

      - alert: MqBalanceBlocked
        expr: max by (job) (mq_cluster_balance_blocked) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The controller cannot repair some replicas or relieve a full broker.
          next: mq cluster balance --status

      # A rolling restart shrinks the ISRs once for each broker, so this counts the minutes that have a shrink.
      - alert: MqIsrFlapping
        expr: count_over_time((max by (job) (increase(mq_cluster_isr_shrinks_total[2m])) > 0)[1h:2m]) >= 15
        labels: {severity: warning}
        annotations:
          summary: Followers have left the ISR again and again in the last hour.
          next: mq cluster events --kind isr

      - alert: MqControllerFlapping
        expr: max by (job) (increase(mq_cluster_controller_elections_total[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: The active controller has changed more than five times in 15 minutes.
          next: mq cluster events --kind controller

      - alert: MqDiskFilling
        expr: >-
          predict_linear(mq_log_directory_free_bytes[6h], 86400) < 0
          and mq_log_directory_free_bytes / mq_log_directory_total_bytes < 0.3
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full within a day if it goes on filling at this rate."
          next: mq broker disks

      - alert: MqSlowDisk
        expr: histogram_quantile(0.99, rate(mq_produce_sync_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Producers wait for the disk of {{ $labels.instance }}."
          next: mq broker list

      - alert: MqSlowReplication
        expr: histogram_quantile(0.99, rate(mq_produce_replication_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Producers wait for the followers of {{ $labels.instance }}."
          next: mq broker list

      - alert: MqGroupLagging
        expr: max by (job, group, topic) (mq_group_lag_seconds) > 600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The group {{ $labels.group }} is more than ten minutes behind in {{ $labels.topic }}."
          next: mq group list

      - alert: MqTierFailing
        expr: sum by (job) (mq_tier_failing_partitions) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} tiered replicas cannot use their store."
          next: mq tier status

      - alert: MqLinkStalled
        expr: sum by (job) (mq_link_unknown_lag_partitions) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} linked partitions are stopped or cannot reach their source."
          next: mq link status

      - alert: MqLinkLagging
        expr: max by (job, topic) (mq_link_lag_seconds) > 600
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The copy of {{ $labels.topic }} is more than ten minutes behind its source."
          next: mq link status

      - alert: MqCertificateExpiring
        expr: mq_tls_certificate_expiry_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate or the last CA of {{ $labels.listener }} on {{ $labels.instance }} expires within 14 days."
          next: mq doctor

      # Clients get only a part of the descriptors. Dedicated controllers report only the total.
      - alert: MqDescriptorsLow
        expr: >-
          max by (job, instance) (
            mq_resource_used{resource=~"connections|descriptors"} / mq_resource_limit
            or process_open_fds / process_max_fds and on (job, instance) mq_build_info
          ) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 90 % of the connections or file descriptors that it may have."
          next: mq explain

      # The broker judges each row of its resource table, as mq explain does.
      - alert: MqResourceLow
        expr: mq_resource_severity > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The resource {{ $labels.resource }} of {{ $labels.instance }} is near its limit or keeps growing."
          next: mq explain

      - alert: MqResourceExhausted
        expr: mq_resource_severity > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The resource {{ $labels.resource }} of {{ $labels.instance }} is used up, or will be within 15 minutes."
          next: mq explain

      - alert: MqConnectionsRefused
        expr: increase(mq_connections_refused_total[5m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has refused clients because of a limit on connections."
          next: mq explain
