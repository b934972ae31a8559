mq-config-set(1)

# NAME

mq-config-set - change settings

# SYNOPSIS

*mq config set* \[options] \[_KEY=VALUE_...]

# ARGUMENTS

_KEY=VALUE_
	a setting and its value; times and sizes may have a unit (7d, 1GiB)

# OPTIONS

*-d*, *--delete* KEY
	reset this setting to its default (may be repeated)

*--dry-run*
	show what would happen without changing anything

*-t*, *--topic* TOPIC
	use the settings of this topic

*--broker* ID
	use the settings of this broker

*--all-brokers*
	use the cluster-wide defaults for all brokers

*-g*, *--group* GROUP
	use the settings of this group

*--client-metrics* NAME
	use the settings of this subscription to client metrics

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

*mq config set -t orders retention.ms=86400000*
	keep records for one day

# SEE ALSO

*mq*(1), *mq-config*(1), *mq.toml*(5)
