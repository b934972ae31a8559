mq-config-get(1)

# NAME

mq-config-get - print the values of settings, one per line

# SYNOPSIS

*mq config get* \[options] _KEY_...

# ARGUMENTS

_KEY_
	a setting, such as retention.ms

# OPTIONS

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

*mq config get -t orders retention.ms*
	print the retention time of a topic

# SEE ALSO

*mq*(1), *mq-config*(1), *mq.toml*(5)
