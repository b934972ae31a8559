mq-leader-transfer(1)

# NAME

mq-leader-transfer - move the leadership of partitions to a given broker

# SYNOPSIS

*mq leader transfer* \[options] _TOPIC\[:N,...]_...

# DESCRIPTION

The broker must hold an in-sync replica and must not be drained. It becomes the preferred replica, so leader balancing does not undo the change. No data is copied.

# ARGUMENTS

_TOPIC\[:N,...]_
	a topic, or some of its partitions

# OPTIONS

*--to* ID
	the new leader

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

*mq reassign move orders:0 --to 1,2,3 --wait 60 && mq leader transfer orders:0 --to 2*
	place partition 0 on three brokers and make broker 2 its leader

# SEE ALSO

*mq*(1), *mq-leader*(1)
