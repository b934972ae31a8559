mq-monitoring(7)

# NAME

mq-monitoring - metrics, alerts, the Grafana dashboard, and the history that brokers keep

# PROMETHEUS

A node with *http.listen* serves /metrics without a login, unless *http.metrics.login.required* is set (*mq-security*(7)). Each metric has a help text there. Scrape every node, dedicated controllers too, with one job for each cluster:

```
rule_files: [/usr/share/mq/alerts.yml]
scrape_configs:
  - job_name: mq
    static_configs:
      - targets: [kafka1:9644, kafka2:9644, kafka3:9644]
```

The package listens on 127.0.0.1 only. For a Prometheus on another machine, see *http.listen* and *http.api.enable* in *mq.toml*(5). The tarball has the files of this page in share/mq.

Metrics of logs and of group lag are summed by topic. /metrics?detail=partition has a series for each partition.

# METRICS TO WATCH

*mq_health_problems*
	Zero on a healthy node. *mq-health*(7) lists what it counts.

*mq_resource_used*, *mq_resource_limit*, *mq_resource_severity*
	The resource table of *mq-explain*(7). Severity 1 is a warning, and 2 a problem. mq\_resource\_left\_seconds has the forecast, if there is one.

*mq_group_lag_records*, *mq_group_lag_seconds*
	How far each group is behind, by group and topic. The group's coordinator reports them.

*mq_link_lag_seconds*, *mq_link_unknown_lag_partitions*
	How far each linked topic is behind its source (*mq-migration*(7)). A lag that is unknown has no series, and the second metric counts its partitions.

*mq_produce_queue_seconds*
	From reading a Produce request to writing its batch. It grows when a shard is busy or writes block.

*mq_produce_sync_seconds*
	From there until the batch is durable on the leader. It grows when the leader's disk is slow.

*mq_disk_throughput_limited*, *mq_disk_iops_limited*
	1 while a disk is at that limit. The counters that begin with mq\_disk and end in \_bytes\_total show who uses it; see *mq-sizing*(7).

*mq_produce_replication_seconds*
	From there until all in-sync followers have the batch, for acks=all. Followers sync at the same time as the leader, so this is only the wait for the slowest one. *mq explain topic* names it.

Every node reports the metrics that begin with mq\_cluster for the whole cluster. Combine them with max(), not with sum().

# ALERTS

/usr/share/mq/alerts.yml has rules for Prometheus. Each has a *severity* label, and the annotations *summary* and *next*, which is a command to begin with. Copy the file to change a threshold.

Critical alerts mean that clients fail or that data is at risk: MqNodeDown, MqQuorumLost, MqPartitionsOffline, MqUnderMinIsr, MqDiskFailed, MqDiskFull, MqResourceExhausted and MqUncleanElection. MqNodeDown needs a job name that is mq or begins with mq-.

Warnings mean that something needs attention soon: MqUnhealthy, MqUnderReplicated, MqIsrFlapping, MqControllerFlapping, MqDiskFilling, MqSlowDisk, MqSlowReplication, MqGroupLagging, MqTierFailing, MqLinkStalled, MqLinkLagging, MqCertificateExpiring, MqResourceLow, MqConnectionsRefused and MqDescriptorsLow. *mq explain* has the cause. Its silences do not affect these alerts.

# GRAFANA

Import /usr/share/mq/grafana.json, and select the data source and the cluster at the top.

# EVENTS

Each broker records the changes of brokers, topics, leaders and ISRs with their reasons. It also records the rebalances of its groups, and the clients that it denied or throttled. *mq cluster events*, *mq explain*, the console and /events read the events of all brokers.

A broker keeps the newest 2,000 events of each kind, or 1 MiB of them, in the file events.jsonl of its data directory. They survive a restart. A crash can lose those of the last second, and a power loss those that the system had not written yet. If the file cannot be written, the broker logs *events-not-saved* and goes on. You may delete the file while the broker is stopped.

A broker records no changes while it is down. The other brokers have those.

# SAMPLES

The console's charts need no Prometheus. Each broker keeps the last hour of its throughput, latency and free space in memory, and the traffic of its 500 busiest partitions. A restart clears them.

The days of disk left come from each replica's recent growth, which ends where *retention.ms* or *retention.bytes* limits the replica. Other files count once their steady growth threatens to fill the disk. The estimate does not count what compaction frees.

# SEE ALSO

*mq*(1), *mq-explain*(1), *mq-api*(7), *mq-health*(7)
