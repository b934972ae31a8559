mq-cluster-leave(1)

# NAME

mq-cluster-leave - remove a node from the voters of the controller quorum

# SYNOPSIS

*mq cluster leave* \[options] _ID_

# DESCRIPTION

The command refuses unless most of the remaining voters are live, so remove dead voters first. The node stays an observer until 'mq cluster join', even if it is listed in --controllers.

# ARGUMENTS

_ID_
	a node id

# OPTIONS

*-y*, *--yes*
	do not ask for confirmation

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

*mq cluster leave 2*
	run this before shutting node 2 down permanently

# SEE ALSO

*mq*(1), *mq-cluster*(1)
