mq-quota-set(1)

# NAME

mq-quota-set - set quotas of a user, a client id or an IP address

# SYNOPSIS

*mq quota set* \[options] _QUOTA=VALUE_...

# DESCRIPTION

Each broker applies a quota separately. Users and client ids take producer\_byte\_rate and consumer\_byte\_rate (bytes per second, or a size such as 10M), request\_percentage (100 is one thread) and controller\_mutation\_rate (partitions created or deleted per second). IP addresses take connection\_creation\_rate (connections per second).

# ARGUMENTS

_QUOTA=VALUE_
	one or more quotas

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

# EXAMPLES

*mq quota set --user alice producer\_byte\_rate=10M*
	let alice produce 10 MiB/s to each broker

# SEE ALSO

*mq*(1), *mq-quota*(1)
