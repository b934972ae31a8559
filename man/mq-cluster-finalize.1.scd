mq-cluster-finalize(1)

# NAME

mq-cluster-finalize - put a level of a feature into force

# SYNOPSIS

*mq cluster finalize* \[options] _FEATURE=LEVEL_...

# DESCRIPTION

All of a request are put into force, or none.

# ARGUMENTS

_FEATURE=LEVEL_
	a feature of mq cluster features

# OPTIONS

*--downgrade*
	the level is lower than the one in force

*--unsafe*
	with --downgrade: also when that loses something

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

*mq cluster finalize transaction.version=2*
	when every broker has been upgraded

# SEE ALSO

*mq*(1), *mq-cluster*(1)
