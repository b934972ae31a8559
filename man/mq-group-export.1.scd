mq-group-export(1)

# NAME

mq-group-export - print committed offsets as JSON lines

# SYNOPSIS

*mq group export* \[options] \[_GROUP_...]

# DESCRIPTION

Prints one line per partition with the fields group, topic, partition, offset, leaderEpoch and metadata. 'mq group import' reads this format.

# ARGUMENTS

_GROUP_
	one or more group ids

# OPTIONS

*--all*
	export all groups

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

*mq group export billing | mq group import --group billing-copy*
	copy the offsets to another group

# SEE ALSO

*mq*(1), *mq-group*(1)
