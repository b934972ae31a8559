mq-group-delete-offsets(1)

# NAME

mq-group-delete-offsets - delete what a group has committed for topics

# SYNOPSIS

*mq group delete-offsets* \[options] _GROUP_ _TOPIC_...

# DESCRIPTION

A topic that members of the group read keeps its offsets.

# ARGUMENTS

_GROUP_
	the group

_TOPIC_
	TOPIC or TOPIC:0,3; one or more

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
