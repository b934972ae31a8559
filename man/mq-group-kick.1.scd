mq-group-kick(1)

# NAME

mq-group-kick - remove a member without waiting for its session to end

# SYNOPSIS

*mq group kick* \[options] _GROUP_ _MEMBER_

# DESCRIPTION

Its partitions go to the others. A member that still runs joins again.

# ARGUMENTS

_GROUP_
	the group

_MEMBER_
	its member id or instance id

# OPTIONS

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

# SEE ALSO

*mq*(1), *mq-group*(1)
