mq-topic-alter(1)

# NAME

mq-topic-alter - change settings or add partitions

# SYNOPSIS

*mq topic alter* \[options] _TOPIC_

# ARGUMENTS

_TOPIC_
	the topic name

# OPTIONS

*-p*, *--partitions* N
	the new number of partitions; it can only grow

*-c*, *--config* KEY=VALUE
	change a topic setting; times and sizes may have a unit (7d, 1GiB) (may be repeated)

*-d*, *--delete* KEY
	reset this setting to its default (may be repeated)

*--dry-run*
	show what would happen without changing anything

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

# SEE ALSO

*mq*(1), *mq-topic*(1)
