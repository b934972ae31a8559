mq-topic-create(1)

# NAME

mq-topic-create - create topics

# SYNOPSIS

*mq topic create* \[options] _TOPIC_...

# ARGUMENTS

_TOPIC_
	one or more topics

# OPTIONS

*-p*, *--partitions* N
	number of partitions (default: the broker's num.partitions)

*-r*, *--replication-factor*, *--replicas* N
	number of replicas per partition (default: chosen by the broker)

*-c*, *--config* KEY=VALUE
	a topic setting; times and sizes may have a unit (7d, 1GiB) (may be repeated)

*--if-not-exists*
	succeed if the topic already exists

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

# EXAMPLES

*mq topic create invoices -p 12 -c retention.ms=86400000*
	create a topic with twelve partitions that keeps records for a day

# SEE ALSO

*mq*(1), *mq-topic*(1)
