mq-leader-elect(1)

# NAME

mq-leader-elect - elect leaders: the preferred replica, or with --unclean any that lives

# SYNOPSIS

*mq leader elect* \[options] \[_TOPIC\[:N,...]_...]

# DESCRIPTION

The preferred replica is the first of a partition's list; it is elected when it is in sync. --unclean is for partitions that have no leader because every replica that holds all acknowledged records is gone: what the elected one lacks is lost.

# ARGUMENTS

_TOPIC\[:N,...]_
	a topic, or some of its partitions

# OPTIONS

*--all*
	every partition that needs it

*--unclean*
	accept the loss of acknowledged records

*-y*, *--yes*
	do not ask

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

*mq leader elect orders:3*
	one partition

# SEE ALSO

*mq*(1), *mq-leader*(1)
