mq-group-export(1)

# NAME

mq-group-export - print what groups have committed as JSON lines

# SYNOPSIS

*mq group export* \[options] \[_GROUP_...]

# DESCRIPTION

One line an offset, with everything it has: group, topic, partition, offset, leaderEpoch, metadata. mq group import reads them.

# ARGUMENTS

_GROUP_
	which groups

# OPTIONS

*--all*
	all groups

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

*mq group export billing | mq group import --group billing-copy*
	a copy

# SEE ALSO

*mq*(1), *mq-group*(1)
