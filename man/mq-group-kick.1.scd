mq-group-kick(1)

# NAME

mq-group-kick - remove a member from a group without waiting for its session timeout

# SYNOPSIS

*mq group kick* \[options] _GROUP_ _MEMBER_

# DESCRIPTION

The member's partitions are assigned to the other members. A member that is still running will rejoin. A member of a share group keeps its locks until they expire or its connections close.

# ARGUMENTS

_GROUP_
	the group id

_MEMBER_
	a member id or a group instance id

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

# SEE ALSO

*mq*(1), *mq-group*(1)
