mq-user-delete(1)

# NAME

mq-user-delete - delete users

# SYNOPSIS

*mq user delete* \[options] _USER_...

# DESCRIPTION

The ACLs and quotas of a user stay, and apply to a new user of the same name. Open connections stay logged in until connections.max.reauth.ms makes them log in again; remove the ACLs to stop them at once.

# ARGUMENTS

_USER_
	one or more users

# OPTIONS

*--mechanism* NAME
	delete only the credential of this mechanism (may be repeated)

*--if-exists*
	ignore users that do not exist

*-y*, *--yes*
	do not ask for confirmation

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

*mq*(1), *mq-user*(1)
