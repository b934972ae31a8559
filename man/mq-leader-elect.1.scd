mq-leader-elect(1)

# NAME

mq-leader-elect - run a preferred or unclean leader election

# SYNOPSIS

*mq leader elect* \[options] \[_TOPIC\[:N,...]_...]

# DESCRIPTION

The preferred replica is the first in a partition's replica list. It is elected if it is in sync.

\--unclean is for partitions that have no leader because every replica with all acknowledged records is lost. It elects the online replica with the most complete log. Records that this replica lacks are lost; --dry-run names them for each partition. A replica that returns with such records sets them aside (mq help quarantine).

# ARGUMENTS

_TOPIC\[:N,...]_
	a topic, or some of its partitions

# OPTIONS

*--all*
	all partitions that need an election

*--unclean*
	elect an out-of-sync replica and accept the loss of acknowledged records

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

*mq leader elect orders:3*
	elect the preferred leader of partition 3

# SEE ALSO

*mq*(1), *mq-leader*(1)
