mq-reassign-move(1)

# NAME

mq-reassign-move - move partitions to given brokers, or change their replication factor

# SYNOPSIS

*mq reassign move* \[options] \[_TOPIC\[:N,...]_...]

# DESCRIPTION

New replicas are added first. The old ones are removed once the new ones are in sync. The preferred leaders are spread over the given brokers.

# ARGUMENTS

_TOPIC\[:N,...]_
	a topic, or some of its partitions

# OPTIONS

*--to* ID,...
	the new replicas of each partition

*--throttle* BYTES|off
	limit replication to this many bytes per second and broker, such as 50M; stays in effect until changed

*--wait* TIME
	wait up to this long for the reassignment to finish; a bare number is seconds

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

*mq reassign move orders --to 1,2,4*
	place three replicas on brokers 1, 2 and 4

# SEE ALSO

*mq*(1), *mq-reassign*(1)
