mq-cluster-finalize(1)

# NAME

mq-cluster-finalize - upgrade or downgrade feature levels

# SYNOPSIS

*mq cluster finalize* \[options] _FEATURE=LEVEL_...

# DESCRIPTION

The change is atomic: either all given levels are finalized, or none.

# ARGUMENTS

_FEATURE=LEVEL_
	a feature name from 'mq cluster features', and its new level

# OPTIONS

*--downgrade*
	allow a level below the finalized one

*--unsafe*
	with --downgrade: allow it even if metadata is lost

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

*mq cluster finalize transaction.version=2*
	raise a level after every broker has been upgraded

# SEE ALSO

*mq*(1), *mq-cluster*(1)
