mq-reassign-cancel(1)

# NAME

mq-reassign-cancel - cancel reassignments and restore the previous replicas

# SYNOPSIS

*mq reassign cancel* \[options] \[_TOPIC\[:N,...]_...]

# ARGUMENTS

_TOPIC\[:N,...]_
	a topic, or some of its partitions

# OPTIONS

*--all*
	cancel all reassignments in progress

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

*mq reassign cancel --all*
	cancel every reassignment

# SEE ALSO

*mq*(1), *mq-reassign*(1)
