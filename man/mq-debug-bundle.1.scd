mq-debug-bundle(1)

# NAME

mq-debug-bundle - save the state of the cluster and of this machine in an archive

# SYNOPSIS

*mq debug bundle* \[options]

# DESCRIPTION

The archive contains the cluster's health, quorum, transactions, topics and groups, and the settings and metrics of each broker. Up to 200 topics and 200 groups are described in detail. From this machine it contains the configuration file, the last 10,000 log lines, and memory and disk usage. index.txt lists each command and its exit code. Exits with 10 if the archive was written but the brokers could not be reached.

The archive contains no records. Passwords, secrets, tokens and private keys are removed. Host, topic and group names remain, so review the archive before you share it.

# OPTIONS

*-o*, *--output* FILE
	the archive to write; - is stdout (default mq-bundle-TIME.tar.gz)

*--config* FILE
	the node's configuration file (default /etc/mq/mq.toml)

*--log* FILE
	the node's log file (default: the systemd journal of the service)

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	bootstrap brokers (default: $MQ\_BROKERS, then a profile, then localhost:9092)

*--request-timeout* TIME
	how long to wait for a connection or a response (default 10s; a bare number is ms)

*--profile* PROFILE
	use the brokers and properties of this profile (mq help profiles)

*--command-config* FILE
	read client properties from this file, with Java's or librdkafka's names; flags and -X override it

*-X*, *--property* KEY=VALUE
	set a client property; -X list lists the properties, -X dump shows those that are set (may be repeated)

*-v*, *--verbose*
	log each request to stderr

# EXAMPLES

*mq debug bundle -o report.tar.gz && tar tf report.tar.gz*
	create an archive for a bug report and list its files

# SEE ALSO

*mq*(1), *mq-debug*(1)
