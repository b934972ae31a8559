mq(1)

# NAME

mq - a distributed log that speaks Kafka's protocol

# SYNOPSIS

*mq* _COMMAND_ \[options] \[arguments]

# COMMANDS

*mq-acl*(1)
	Manage who may do what.

*mq-apply*(1)
	Bring topics, users, ACLs and quotas to what files declare.

*mq-bench*(1)
	Measure produce, consume and end-to-end latency.

*mq-broker*(1)
	List, drain and decommission brokers.

*mq-client*(1)
	Inspect the connected clients.

*mq-cluster*(1)
	Inspect the cluster and manage its controller quorum.

*mq-completion*(1)
	Print the completion script for a shell.

*mq-config*(1)
	Show, explain and change the settings of topics, brokers, groups and client metrics.

*mq-consume*(1)
	Print the records of a topic, alone or as a member of a group.

*mq-debug*(1)
	Collect diagnostic information.

*mq-disk*(1)
	List, drain, replace and measure disks.

*mq-doctor*(1)
	Diagnose a cluster and suggest fixes.

*mq-explain*(1)
	Explain why something lags, fails or is slow.

*mq-export*(1)
	Print topics, users, ACLs and quotas as a file for mq apply.

*mq-group*(1)
	Inspect consumer groups and change their offsets.

*mq-help*(1)
	Show help for a command or a topic.

*mq-kcat*(1)
	Run as a drop-in replacement for kcat 1.7.1.

*mq-leader*(1)
	Elect and move partition leaders.

*mq-link*(1)
	Copy another cluster with its offsets, and switch over to the copy.

*mq-log*(1)
	Inspect the log files in a data directory.

*mq-plugin*(1)
	List, check and create plugins.

*mq-produce*(1)
	Write records from stdin or files to a topic.

*mq-profile*(1)
	Save connection settings and switch between clusters.

*mq-quarantine*(1)
	List, restore and delete the records that a node has set aside.

*mq-quota*(1)
	Limit the throughput, requests and connections of clients.

*mq-ready*(1)
	Check whether one node is ready, as a health check of a container.

*mq-reassign*(1)
	Move partition replicas between brokers.

*mq-security*(1)
	Create certificates and settings for a secured cluster.

*mq-serve*(1)
	Run a node.

*mq-share*(1)
	Work with the records of share groups.

*mq-tier*(1)
	Inspect tiered storage, and restore from it.

*mq-topic*(1)
	Create, list, describe, alter and delete topics.

*mq-txn*(1)
	Inspect and abort transactions.

*mq-user*(1)
	Manage the users who log in with a password.

*mq-version*(1)
	Print the version.

# GUIDES

*mq-api*(7)
	The JSON API over HTTP, and the console.

*mq-cluster*(7)
	Start a cluster, and add, remove and replace its nodes.

*mq-concepts*(7)
	How mq stores and replicates records, with a glossary.

*mq-console*(7)
	The web console.

*mq-declarations*(7)
	Topics, users, ACLs and quotas in files.

*mq-delivery*(7)
	At-most-once, at-least-once and exactly-once delivery.

*mq-disks*(7)
	Use several disks in a node, and add, drain and replace them.

*mq-explain*(7)
	Find the cause of lag, denials, slow writes and full disks.

*mq-health*(7)
	The conditions that make a cluster unhealthy.

*mq-install*(7)
	Install mq from a package, a tarball or the source.

*mq-kafka*(7)
	Differences from Apache Kafka, and moving data between the two.

*mq-kubernetes*(7)
	Run a cluster on Kubernetes or under Compose.

*mq-migration*(7)
	Move a running Kafka cluster to mq, with its offsets, and back.

*mq-monitoring*(7)
	Metrics, alerts, the Grafana dashboard, and the history that brokers keep.

*mq-plugin*(7)
	Writing, installing and configuring plugins.

*mq-production*(7)
	A checklist for a cluster that holds real data.

*mq-queues*(7)
	Use a topic as a work queue, with retries and dead letters.

*mq-recovery*(7)
	Restore a node, rebuild the quorum, and get records back.

*mq-s3*(7)
	Connect tiered storage to S3 or to a directory.

*mq-schemas*(7)
	Read Avro, Protobuf and JSON records as JSON.

*mq-security*(7)
	Secure a cluster with TLS, logins, ACLs and quotas.

*mq-sizing*(7)
	Estimate the cores, memory, disk and network of a cluster.

*mq-telemetry*(7)
	Collect the metrics of producers and consumers.

*mq-testing*(7)
	Use mq as the Kafka of tests, Compose files and CI.

*mq-tiering*(7)
	Keep old records in S3 or in a directory.

*mq-troubleshooting*(7)
	What to run when a disk is full, a node is down or a group lags.

*mq-upgrading*(7)
	Upgrade a cluster without downtime, and what stays compatible.

# TOPICS

*mq-intro*(7)
	Produce and consume your first records.

*mq-offsets*(7)
	Positions and ranges in a partition.

*mq-format*(7)
	Format strings of mq consume and mq produce.

*mq-json*(7)
	Records as JSON lines.

*mq-tables*(7)
	Output formats of --format.

*mq-profiles*(7)
	How a command chooses its cluster.

*mq-service*(7)
	Running a node under systemd.

*mq-exit-codes*(7)
	Exit codes of all commands.

*mq-environment*(7)
	Environment variables.

# EXIT CODES

_0_
	success

_1_
	failure: a record was not delivered, or the operation could not be completed

_2_
	invalid command line

_3_
	nothing matched, or a time limit expired

_4_
	authentication failed or permission denied

_5_
	not found

_6_
	already exists, conflicts, or differs

_10_
	unhealthy: something is corrupt, missing or unavailable

_130, 143_
	interrupted by SIGINT or SIGTERM

_141_
	stdout was closed by its reader; no message is printed

# ENVIRONMENT

_MQ\_BROKERS_
	the bootstrap brokers, as HOST:PORT,...

_MQ\_PROFILE_
	the profile to use

_MQ\_PASSWORD_
	the SASL password, if sasl.password is not set

_MQ\_LOGIN\_FILE_
	a file with the line USER:PASSWORD, for a SASL login without sasl.username

_XDG\_CONFIG\_HOME_
	the directory that contains mq/profiles.toml (default ~/.config)

_VISUAL, EDITOR_
	the editor for 'mq profile edit'

_NO\_COLOR_
	turns off colored output

_KAFKA\_NAME, CLUSTER\_ID_
	a setting for 'mq serve --kafka-env'; see mq.toml(5)

_MQ\_DEFAULT\_CONFIG_
	the file that 'mq serve' reads without --config, if it exists

_MQ\_DEFAULT\_LISTENERS, MQ\_DEFAULT\_ADVERTISED\_LISTENERS_
	the defaults of those two settings, unless the file or --kafka-env sets listeners

_MQ\_DEFAULT\_AUTO\_CREATE\_TOPICS\_ENABLE_
	the default of that setting

_MQ\_KAFKA\_FILES_
	set by the image: Kafka's properties files that 'mq serve' reads or names

_MQ\_HEALTH\_FILE_
	a file that 'mq serve' touches every second while it serves; keep it on a tmpfs

_MQ\_CFG\_NAME_
	a setting for 'mq serve', such as MQ\_CFG\_NUM\_PARTITIONS=3

# SEE ALSO

*mq.toml*(5)
