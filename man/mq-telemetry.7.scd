mq-telemetry(7)

# NAME

mq-telemetry - collect the metrics of producers and consumers

# DESCRIPTION

Clients can push their own metrics to a broker (KIP-714), such as their request latency, retries and time between polls. The Java client does so from version 3.7 and librdkafka from 2.5, unless *enable.metrics.push* is false. mq needs no plugin for it.

A client pushes only what a subscription asks for. It learns of a change at the end of its interval, which is five minutes without a subscription.

# SUBSCRIPTIONS

Change a subscription with *mq config set --client-metrics* NAME, in the console, or with Kafka's kafka-client-metrics and kafka-configs. That needs AlterConfigs on the cluster. A subscription exists while it has a setting. During an upgrade, a controller of a release without telemetry refuses the change.

*metrics*
	Prefixes of metric names, separated by commas, or \* for all metrics.

*interval.ms*
	The time between two pushes, from 100 to 3600000. The default is 300000.

*match*
	Items of the form SELECTOR=RE2, separated by commas. Each expression must match the whole value. Without items, the subscription applies to all clients. The selectors are client_id, client_instance_id, client_software_name, client_software_version, client_source_address and client_source_port.

A client gets the metrics of all subscriptions that match it, at the shortest of their intervals.

# READING THE METRICS

*mq explain client* shows up to 20 values of the three instances that pushed last, with errors, latency and lag first. The console and the route /telemetry/clients/{client} of *mq-api*(7) show all values. A user without Describe on the cluster sees only its own clients.

The broker that receives the pushes also has them in /metrics, with the labels client_id, client_instance_id, metric and attributes:

*mq_client_reported_value*
	The latest value of a gauge.

*mq_client_reported_total*
	The total of a counter. It may start again when the client reconnects.

The series of an instance end when it closes, or when it has not pushed for three intervals and at least a minute. Pushing needs no ACL, and mq does not verify the values.

# LIMITS

- mq keeps gauges and sums, and skips histograms.
- A push may have *telemetry.max.bytes* (1 MiB), also after decompression. A push that comes early is refused.
- An instance may have 1,000 values. A name may have 512 bytes, and so may the attributes.
- A broker keeps 32 MiB of values in memory, and drops the oldest first. It keeps those of an ended instance for 15 minutes.
- /metrics has at most 10,000 client series, within *metrics.series.max*. mq_metrics_dropped_series counts the rest.

# EXAMPLES

*mq config set --client-metrics billing metrics=org.apache.kafka.consumer. interval.ms=30s 'match=client_id=billing-.+'*
	collect the consumer metrics of some clients

*mq config subscriptions*
	list the subscriptions

*mq config unset --client-metrics billing metrics interval.ms match*
	delete the subscription

# SEE ALSO

*mq-config*(1), *mq-explain*(7), *mq-monitoring*(7), *mq-console*(7)
