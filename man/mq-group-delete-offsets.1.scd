mq-group-delete-offsets(1)

# NAME

mq-group-delete-offsets - delete the committed offsets of a group for some topics

# SYNOPSIS

*mq group delete-offsets* \[options] _GROUP_ _TOPIC_...

# DESCRIPTION

Offsets cannot be deleted for a topic that an active member subscribes to.

A share group must have no members, and loses its state in whole topics. It then starts there by share.auto.offset.reset: by default after the present records.

# ARGUMENTS

_GROUP_
	the group id

_TOPIC_
	TOPIC or TOPIC:0,3; one or more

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
