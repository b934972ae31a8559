mq-quota-check(1)

# NAME

mq-quota-check - show which quotas apply to a client

# SYNOPSIS

*mq quota check* \[options]

# DESCRIPTION

For each quota the most specific entry wins: the user, the default user, no user; within each, the client id, the default client id, no client id.

# OPTIONS

*--user* USER
	this user; ANONYMOUS is a client without a login

*--client-id* ID
	this client id, alone or with a user

*--ip* ADDRESS
	this IP address

*--format* text|json|yaml|csv
	output format (default text)

*-J*, *--json*
	print JSON lines

*--no-headers*
	omit the column headers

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

*mq quota check --user alice --client-id billing*
	show the limits of one application

# SEE ALSO

*mq*(1), *mq-quota*(1)
