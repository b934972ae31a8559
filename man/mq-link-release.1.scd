mq-link-release(1)

# NAME

mq-link-release - let groups run in this cluster without waiting for the source

# SYNOPSIS

*mq link release* \[options] _GROUP_...

# DESCRIPTION

The link no longer copies their offsets. Members that still run at the source process the same records.

# ARGUMENTS

_GROUP_
	the groups

# OPTIONS

*--link* LINK
	the link, if the cluster has several

*--dry-run*
	show what would happen without changing anything

*-J*, *--json*
	print JSON lines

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

*mq*(1), *mq-link*(1)
