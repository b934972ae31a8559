mq-topic-alter(1)

# NAME

mq-topic-alter - change settings or add partitions

# SYNOPSIS

*mq topic alter* \[options] _TOPIC_

# ARGUMENTS

_TOPIC_
	the topic

# OPTIONS

*-p*, *--partitions* N
	the new total; partitions cannot be taken away

*-c*, *--config* KEY=VALUE
	set it (may be repeated)

*-d*, *--delete* KEY
	back to the default (may be repeated)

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

# SEE ALSO

*mq*(1), *mq-topic*(1)
