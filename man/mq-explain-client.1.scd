mq-explain-client(1)

# NAME

mq-explain-client - explain why a client was refused, denied or throttled

# SYNOPSIS

*mq explain client* \[options] _CLIENT_

# DESCRIPTION

A user without Describe on the cluster sees only the requests of its own principal, and neither the deciding ACLs nor failed logins.

# ARGUMENTS

_CLIENT_
	a client id, a user, or an IP address

# OPTIONS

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

# EXAMPLES

*mq explain client billing-app*
	ask about a client id

*mq explain client User:alice*
	ask about all clients of a user

# SEE ALSO

*mq*(1), *mq-explain*(1)
