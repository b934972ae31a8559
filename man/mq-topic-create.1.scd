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
	how many (default: the broker's num.partitions)

*-r*, *--replication-factor* N
	replicas of each partition (default: the broker's)

*-c*, *--config* KEY=VALUE
	a setting of the topic (may be repeated)

*--if-not-exists*
	a topic that is there already is no error

*--dry-run*
	check and say what would happen, change nothing

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	where to ask first (default: $MQ\_BROKERS, a profile, localhost:9092)

*--request-timeout* MS
	for a connection and for each answer (default 10000)

*--profile* PROFILE
	take brokers and properties from it (mq help profiles)

*-X*, *--property* KEY=VALUE
	a property of the client; -X list names them, -X dump shows what is set (may be repeated)

*-v*, *--verbose*
	show each request on stderr

# EXAMPLES

*mq topic create invoices -p 12 -c retention.ms=86400000*
	twelve partitions, kept for a day

# SEE ALSO

*mq*(1), *mq-topic*(1)
