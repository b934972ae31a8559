mq-quota-delete(1)

# NAME

mq-quota-delete - delete quotas of a user, a client id or an IP address

# SYNOPSIS

*mq quota delete* \[options] \[_QUOTA_...]

# ARGUMENTS

_QUOTA_
	the quotas to delete (default: all)

# OPTIONS

*--user* USER
	this user; ANONYMOUS is a client without a login

*--client-id* ID
	this client id, alone or with a user

*--ip* ADDRESS
	this IP address

*--default-user*
	each user that has no quota of its own

*--default-client-id*
	each client id that has no quota of its own

*--default-ip*
	each IP address that has no quota of its own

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

*mq*(1), *mq-quota*(1)
